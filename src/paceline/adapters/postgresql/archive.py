"""WAL that a former primary has not archived yet.

No other node archives it: a standby marks what it receives as done. So it is copied aside before
this node becomes a standby or is rewound, and a background job hands it to `archive_command`.

The same job archives the placeholder for a skipped timeline, because a restore looks for later
timelines only up to the first missing history file. The server's archiver cannot do that: if the
archive had the real file already, it would fail forever, and archive nothing else.
"""

import contextlib
import re
import shutil
from pathlib import Path

from paceline.adapters.postgresql.instance import LocalInstance
from paceline.adapters.postgresql.jobs import log
from paceline.adapters.storage.durable_files import replace_file, sync_folder
from paceline.model.postgresql.report import Fault
from paceline.model.postgresql.wal import parse_history
from paceline.ports.postgresql.settings import AgentError

SKIPPED_HISTORY = "# Reserved by a promotion that this node did not follow.\n"
"""The placeholder. It names no parent: a guess could make pg_rewind begin too late."""
_STATUS = "archive_status"


class LocalArchive:
    """The files that wait in `DATA.unarchived`, which is laid out like `pg_wal`."""

    def __init__(self, instance: LocalInstance) -> None:
        """Change nothing yet."""
        self._instance = instance
        self._wal, self._aside = instance.path / "pg_wal", instance.beside("unarchived")

    def _ready(self, folder: Path) -> list[str]:
        with self._instance.as_owner():
            return sorted(path.stem for path in (folder / _STATUS).glob("*.ready"))

    def has_work(self) -> bool:
        """Say whether files wait for the job."""
        return bool(self._ready(self._aside) or self._placeholders())

    def find_fault(self, *, is_stopped: bool) -> Fault | None:
        """Return a warning if the archive lacks files that only this node can give it."""
        folder = self._wal if is_stopped and not self._ready(self._aside) else self._aside
        if not (count := len(self._ready(folder))):
            return None
        node = self._instance.settings.node
        return Fault(
            code="unarchived",
            text=f"{count} WAL files in {folder} on {node} are not archived yet",
            advice=f"Start PostgreSQL on {node}" if is_stopped else "If this lasts, see why",
            command="" if is_stopped else "paceline agent-log",
            is_error=False,
        )

    def keep_pending(self) -> None:
        """Copy aside what the stopped server has left. A failure is only logged."""
        instance = self._instance
        try:
            names = self._ready(self._wal)
            if not names or instance.read_setting("archive_mode") != "on":
                return  # With `always`, a standby archives by itself.
            with instance.as_owner():
                (self._aside / _STATUS).mkdir(mode=0o700, parents=True, exist_ok=True)
            instance.run("/bin/cp", "--reflink=auto", *(self._wal / x for x in names), self._aside)
            instance.run("/bin/sync", "--file-system", self._aside)
            with instance.as_owner():
                for name in names:
                    (self._aside / _STATUS / f"{name}.ready").touch()
                sync_folder(self._aside / _STATUS)
                for ready in (self._wal / _STATUS / f"{name}.ready" for name in names):
                    ready.rename(ready.with_suffix(".done"))
                sync_folder(self._wal / _STATUS)
        except (AgentError, OSError) as error:
            log(f"Cannot keep the WAL that is not archived yet: {error}")

    def push(self) -> None:
        """Archive the files in order, as the server would, until one fails."""
        template = self._instance.read_setting("archive_command")
        for name in self._placeholders():
            if self._fill_gap(template, name):
                with self._instance.as_owner():
                    (self._wal / _STATUS / f"{name}.done").touch(mode=0o600)
        if not self._ready(self._aside):
            return
        if template:
            self._push_kept(template)
        else:
            log(f"There is no archive_command. Archive the files in {self._aside}, and remove it.")

    def _push_kept(self, template: str) -> None:
        instance = self._instance
        for name in self._ready(self._aside):
            path = self._aside / name
            if not self._archive(template, path):
                if not self._is_abandoned(name):
                    return
                kept = instance.beside(name)
                with instance.as_owner():
                    replace_file(kept, path.read_bytes(), mode=0o600)
                log(f"The archive may have a placeholder for {name}. The real file is {kept}.")
            with instance.as_owner(), contextlib.suppress(FileNotFoundError):
                (self._aside / _STATUS / f"{name}.ready").unlink()
                sync_folder(self._aside / _STATUS)  # The archive may refuse it a second time.
                path.unlink()
        with instance.as_owner():
            if not any((self._aside / _STATUS).glob("*.ready")):
                shutil.rmtree(self._aside)

    def _archive(self, template: str, path: Path) -> bool:
        status, said = self._run(template, path, path.name)
        if status:
            log(f"archive_command failed for {path.name} with status {status}: {said}")
        return not status

    def _run(self, template: str, path: Path, name: str) -> tuple[int, str]:
        values = {"%p": str(path), "%f": name, "%r": "0" * 24, "%%": "%"}
        command = "".join(values.get(part, part) for part in re.split("(%[pfr%])", template))
        # PostgreSQL defines these settings as shell commands.
        process = self._instance.spawn("/bin/sh", "-c", command, folder=self._instance.path)
        said = " ".join("".join(process.communicate()).split())[-500:]
        return process.returncode, said

    # ---- skipped timelines ----

    def _histories(self) -> list[Path]:
        return sorted(self._wal.glob("[0-9A-F]" * 8 + ".history"))

    def _placeholders(self) -> list[str]:
        """Return those that are due, the highest first: a restore must never end at one."""
        due, has_successor = [], False
        with self._instance.as_owner():
            for path in reversed(self._histories()):
                if (self._wal / _STATUS / f"{path.name}.done").exists():
                    has_successor = True
                elif has_successor and path.read_bytes() == SKIPPED_HISTORY.encode():
                    due.append(path.name)
        return due

    def _fill_gap(self, template: str, name: str) -> bool:
        """Archive a placeholder, unless the real file is there. Say whether that is settled."""
        instance, path = self._instance, self._wal / name
        if instance.read_setting("archive_mode") == "off":
            return True
        if restore := instance.read_setting("restore_command"):
            fetched = self._wal / "xlogtemp.0"  # PostgreSQL removes it after a crash.
            status, _ = self._run(restore, fetched, name)
            with instance.as_owner():
                fetched.unlink(missing_ok=True)
            if not status:
                return True
        if template and self._archive(template, path):
            return True
        if template and restore:
            return False
        # The archive has taken the next history file, so it probably refuses to overwrite this one.
        log(f"If the archive lacks {name}, add {path}: a restore finds no timeline after a gap.")
        return True

    def _is_abandoned(self, name: str) -> bool:
        """Say whether a file is the history of a timeline that the newest one has left out."""
        with self._instance.as_owner():
            later = [each for each in self._histories() if each.name > name]
            if not name.endswith(".history") or not later:
                return False
            ancestors = dict(parse_history(later[-1].read_text(errors="replace")))
        return int(name[:8], 16) not in ancestors
