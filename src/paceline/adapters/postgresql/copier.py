"""Rebuild a standby from the primary, by pg_rewind or a base backup.

Only `discard` deletes old data. These paths beside the data directory survive a crash:

    DATA.rewinding    exists from the start of a rewind until the data is consistent again
    DATA.discarding   a link to the WAL folder of discarded data, until a base backup is complete
    DATA.incoming     a base backup, or a copy of the old data, that is not complete
"""

import contextlib
import json
import os
import re
import shutil
import time
from collections import Counter
from collections.abc import Callable, Iterable
from pathlib import Path

from paceline.adapters.postgresql import wal_folders
from paceline.adapters.postgresql.instance import LocalInstance
from paceline.adapters.postgresql.queries import SESSION_OPTIONS, Psql
from paceline.adapters.postgresql.wal_folders import device_of, has_entries, nearest_existing
from paceline.adapters.storage.durable_files import replace_file, sync_folder
from paceline.model.postgresql.wal import Server
from paceline.ports.postgresql.settings import ERR_INSTALLED, AgentError
from paceline.ports.postgresql.storage import CONTROL_FILE, LOSS_FILE

CHECKPOINT_WAIT_S = 600
SIZE_WAIT_S = 300
"""The primary looks at each of its files, and may have millions."""
MARGIN_PERCENT = 5
"""For the files other than tables and indexes, and for growth during the copy."""
WAL_SEGMENTS = 3
"""The least that a base backup and the first start need. A busy primary sends more."""
LOSS_LENGTH_MAX = 400
"""The text goes to all nodes with the report."""
_COMPRESSING = ("zfs", "btrfs")
"""On these file systems, the size of the files does not say how much room they take."""
_NO_FOLDER = "none"
_PROGRESS = re.compile(r"\d+/(\d+) kB \((\d+)%\)")
# pg_database_size() would count temporary and unlogged tables, which a base backup leaves out.
_SIZES_SQL = """
select coalesce(sum(bytes), 0), pg_size_bytes(current_setting('wal_segment_size')) from (
  select sum((pg_stat_file(concat_ws('/', 'base', folder, file), true)).size) as bytes
  from (select folder from pg_ls_dir('base', true, false) as folder where folder ~ '^[0-9]+$') as d,
    pg_ls_dir('base/' || folder, true, false) as file
  where file ~ '^[0-9]' group by folder, substring(file from '^[0-9]+')
  having not bool_or(file ~ '_init$')) as relations
"""
_TABLESPACES_SQL = """
select to_json(array(select place from pg_tablespace, pg_tablespace_location(oid) as place
  where place like '/%' order by 1))
"""


class LocalCopier:
    """The `Copier` for the local data directory."""

    def __init__(self, instance: LocalInstance, queries: Psql) -> None:
        """Change nothing yet."""
        self._instance, self._queries, self._path = instance, queries, instance.path
        self._rewinding = instance.beside("rewinding")
        self._discarding = instance.beside("discarding")
        self._incoming = instance.beside("incoming")

    def is_unfinished(self) -> bool:
        """Say whether a rewind or `discard` has begun, and has left the data unusable."""
        return self._rewinding.exists() or self._discarding.is_symlink()

    def record_loss(self, kept: str, text: str) -> None:
        """Write the `LOSS_FILE` of the old data at a path."""
        with self._instance.as_owner():
            replace_file(Path(kept, LOSS_FILE), f"{text}\n".encode(), mode=0o600)

    def read_losses(self) -> dict[str, str]:
        """Return the text of each `LOSS_FILE` that is still there, by the path of its data."""
        found = {}
        with self._instance.as_owner():
            for kept in sorted(self._path.parent.glob(f"{self._path.name}.*-*")):
                with (
                    contextlib.suppress(OSError),
                    (kept / LOSS_FILE).open(errors="replace") as file,
                ):
                    found[str(kept)] = file.readline(LOSS_LENGTH_MAX).strip()
        return found

    # ---- pg_rewind ----

    def keep_copy(self) -> str:
        """Copy the whole directory if half of the disk stays free, and otherwise only its WAL."""
        instance, source, copy = self._instance, self._path, self._aside("diverged")
        partial = self._incoming
        with instance.as_owner():
            self._remove_partial_copy()
        size = int(instance.run("/usr/bin/du", "-sLB1", source).split()[0])
        disk = shutil.disk_usage(source)
        if disk.free - size < disk.total // 2:
            source, copy = source / "pg_wal", self._aside("diverged-wal")
        try:
            # Follow links, or the copy would share pg_wal and the tablespaces with the server.
            instance.run(
                "/bin/cp", "-aL", "--reflink=auto", "--sparse=always", f"{source}/.", partial
            )
            instance.run("/bin/sync", "--file-system", partial)
        except AgentError:
            with instance.as_owner():
                shutil.rmtree(partial, ignore_errors=True)
            raise
        with instance.as_owner():
            sync_folder(partial.rename(copy).parent)
        return str(copy)

    def rewind(self, primary: Server, say: Callable[[str], None]) -> None:
        """Run pg_rewind. The data counts as unusable until `finish_rewind`."""
        self._wait_for_checkpoint(primary)
        with self._instance.as_owner():
            replace_file(self._rewinding, b"", mode=0o600)
        self._instance.follow(
            _progress(say), "pg_rewind", "--progress", "--target-pgdata", self._path,
            "--source-server", f"{self._source(primary)} dbname=postgres",
        )  # fmt: skip

    def finish_rewind(self) -> None:
        """Declare the data usable again."""
        with self._instance.as_owner():
            self._rewinding.unlink(missing_ok=True)
            sync_folder(self._path.parent)

    def _wait_for_checkpoint(self, primary: Server) -> None:
        """Wait for the primary's first checkpoint: only then does pg_rewind see its timeline."""
        sql = "select timeline_id from pg_control_checkpoint()"
        for _ in range(CHECKPOINT_WAIT_S):
            if int(self._queries.run(sql, primary.node)) >= primary.position.timeline:
                return
            time.sleep(1)

    # ---- room ----

    def check_room(self, primary: Server, *, is_discarding: bool) -> None:
        """Raise AgentError unless a base backup fits. This changes nothing."""
        self._check_places(primary)
        sizes = self._queries.run(_SIZES_SQL, primary.node, SIZE_WAIT_S)
        table_bytes, segment_bytes = map(int, sizes.split("|"))
        with self._instance.as_owner():
            home = self._path.parent
            wal = nearest_existing(Path(self._wal_folder() or home))
            needed = Counter({home: table_bytes * (100 + MARGIN_PERCENT) // 100})
            needed[home if device_of(wal) == device_of(home) else wal] += (
                WAL_SEGMENTS * segment_bytes
            )
            is_deleted = is_discarding or self._discarding.is_symlink()
            freed = _bytes_by_device(self._partial_copy() + (self._data() if is_deleted else []))
            free = {x: shutil.disk_usage(x).free + freed[device_of(x)] for x in needed}
        for folder, size in needed.items():
            if size > free[folder] and not self._may_compress(folder):
                state = "would be free without the old data" if is_discarding else "are free"
                raise AgentError(
                    f"a base backup needs {(size >> 20) + 1} MB in {folder}, and only "
                    f"{free[folder] >> 20} MB {state}"
                )

    def _may_compress(self, folder: Path) -> bool:
        kind = self._instance.run("/usr/bin/stat", "--file-system", "--format=%T", folder)
        return kind.strip() in _COMPRESSING

    def _check_places(self, primary: Server) -> list[Path]:
        """Return the folders of the primary's tablespaces. Raise if a copy cannot go in place."""
        if os.path.ismount(self._path) or self._path.is_symlink():
            raise AgentError(
                f"{self._path} is a mount point or a link: use a directory in it", ERR_INSTALLED
            )
        folders = [Path(x) for x in json.loads(self._queries.run(_TABLESPACES_SQL, primary.node))]
        with self._instance.as_owner():
            if taken := next(filter(has_entries, folders), None):
                raise AgentError(
                    f"a base backup needs the tablespace folder {taken} to be empty", ERR_INSTALLED
                )
        return folders

    def discard(self) -> None:
        """Delete the data and its WAL. If this is interrupted, `clone` deletes the rest."""
        with self._instance.as_owner():
            # The marker is a link because a short one needs no block, and the disk may be full.
            if not self._discarding.is_symlink():
                self._discarding.symlink_to(self._wal_folder() or _NO_FOLDER)
            sync_folder(self._path.parent)
            if (control := self._path / CONTROL_FILE).exists():
                control.unlink()  # Now nobody can start what is left by hand either.
                sync_folder(control.parent)
            _delete(self._data())

    def _data(self) -> list[Path]:
        wal = self._wal_folder()
        return [*(wal_folders.wal_entries(Path(wal)) if wal else ()), self._path]

    def _wal_folder(self, default: str = "") -> str:
        """Return where `pg_wal` leads or led: "" if it is no link, `default` if there is none."""
        if self._discarding.is_symlink():
            target = os.readlink(self._discarding)
            return default if target == _NO_FOLDER else target
        link = self._path / "pg_wal"
        if not link.exists():
            return default
        return str(link.resolve()) if link.is_symlink() else ""

    # ---- base backup ----

    def clone(self, primary: Server, wal_folder: str, say: Callable[[str], None]) -> str:
        """Take a base backup, and only then move any old data aside. Return its path, or ""."""
        instance, tablespaces = self._instance, self._check_places(primary)
        if self._discarding.is_symlink():
            self.discard()
        with instance.as_owner():
            self._remove_partial_copy()
            wanted = self._wal_folder(wal_folder)
            wal = wal_folders.make_folder(Path(wanted)) if wanted else None
        try:
            instance.follow(
                _progress(say), "pg_basebackup", "--dbname", self._source(primary), "--pgdata",
                self._incoming, "--no-password", "--wal-method=stream", "--checkpoint=fast",
                "--progress", *(("--waldir", wal) if wal else ()),
            )  # fmt: skip
        except (AgentError, OSError):
            # pg_basebackup cleans up only after some errors, and never in the tablespaces.
            with instance.as_owner():
                copied = [each for folder in tablespaces for each in folder.glob("PG_*")]
                self._remove_partial_copy(*copied, *((wal,) if wal else ()))
            raise
        with instance.as_owner():
            return self._put_in_place(wal)

    def _put_in_place(self, wal: Path | None) -> str:
        kept = str(self._path.rename(self._aside("replaced"))) if has_entries(self._path) else ""
        if wal is not None:
            for link in sorted(self._path.parent.glob(f"{self._path.name}.replaced-*/pg_wal")):
                wal_folders.separate(link, wal)
        self._discarding.unlink(missing_ok=True)
        self._incoming.rename(self._path)
        sync_folder(self._path.parent)  # Half-rewound data must not return without its marker.
        self._rewinding.unlink(missing_ok=True)
        sync_folder(self._path.parent)
        return kept

    def _partial_copy(self) -> list[Path]:
        link = self._incoming / "pg_wal"
        return [link.resolve(), self._incoming] if link.is_symlink() else [self._incoming]

    def _remove_partial_copy(self, *more: Path) -> None:
        for folder in (*self._partial_copy(), *more):
            shutil.rmtree(folder, ignore_errors=True)  # A mount point can only be emptied.

    def _source(self, primary: Server) -> str:
        host = self._instance.settings.nodes[primary.node]
        return f"{self._queries.conninfo(host)} {SESSION_OPTIONS}"

    def _aside(self, kind: str) -> Path:
        while (path := self._instance.beside(f"{kind}-{wal_folders.stamp()}")).exists():
            time.sleep(0.1)
        return path


def _progress(say: Callable[[str], None]) -> Callable[[str], None]:
    def read(line: str) -> None:
        if found := _PROGRESS.search(line):
            say(f"{found[2]}% of {int(found[1]) >> 10} MB")

    return read


def _delete(paths: Iterable[Path]) -> None:
    for path in paths:
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink(missing_ok=True)


def _bytes_by_device(paths: Iterable[Path]) -> Counter[int]:
    """Return the room that deleting these would free. A running server removes files meanwhile."""
    found = Counter[int]()
    for path in paths:
        inside = (Path(folder, name) for folder, _, names in os.walk(path) for name in names)
        for each in (path, *inside):
            with contextlib.suppress(FileNotFoundError):
                state = each.lstat()
                found[state.st_dev] += state.st_blocks * 512 if state.st_nlink == 1 else 0
    return found
