"""WAL that a former primary has not archived yet.

No other node archives it: a standby marks what it receives as done. So it is copied aside before
this node becomes a standby or is rewound, and a background job hands it to `archive_command`.
"""

import contextlib
import re
import shutil
from pathlib import Path

from paceline.adapters.postgresql.instance import Instance
from paceline.adapters.postgresql.settings import AgentError, log
from paceline.adapters.storage.durable_files import sync_folder
from paceline.model.postgresql.report import Fault

_STATUS = "archive_status"


class Archive:
    """The files that wait in `DATA.unarchived`, which is laid out like `pg_wal`."""

    def __init__(self, instance: Instance) -> None:
        """Change nothing yet."""
        self._instance = instance
        self._wal, self._aside = instance.path / "pg_wal", instance.beside("unarchived")

    def _ready(self, folder: Path) -> list[str]:
        with self._instance.as_owner():
            return sorted(path.stem for path in (folder / _STATUS).glob("*.ready"))

    @property
    def has_work(self) -> bool:
        """Whether files wait for the job."""
        return bool(self._ready(self._aside))

    def find_fault(self, *, is_stopped: bool) -> Fault | None:
        """Return a warning if the archive lacks files that only this node can give it."""
        folder = self._wal if is_stopped and not self.has_work else self._aside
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
        except (AgentError, OSError) as error:
            log(f"Cannot keep the WAL that is not archived yet: {error}")

    def push(self) -> None:
        """Archive the files in order, as the server would, until one fails."""
        instance = self._instance
        template = instance.read_setting("archive_command")
        if not template:
            log(f"There is no archive_command. Archive the files in {self._aside}, and remove it.")
            return
        for name in self._ready(self._aside):
            values = {"%p": str(self._aside / name), "%f": name, "%%": "%"}
            command = "".join(values.get(part, part) for part in re.split("(%[pf%])", template))
            # PostgreSQL defines the setting as a shell command.
            process = instance.spawn("/bin/sh", "-c", command, folder=instance.path)
            said = " ".join("".join(process.communicate()).split())[-500:]
            if process.returncode:
                log(f"archive_command failed for {name} with status {process.returncode}: {said}")
                return
            with instance.as_owner(), contextlib.suppress(FileNotFoundError):
                (self._aside / _STATUS / f"{name}.ready").unlink()
                (self._aside / name).unlink()
        with instance.as_owner():
            if not any((self._aside / _STATUS).glob("*.ready")):
                shutil.rmtree(self._aside)
