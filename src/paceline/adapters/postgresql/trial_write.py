"""Try a write on each file system of a database. Call this as the user `postgres`.

Only that user's write meets its quota, and stays out of the blocks that are reserved for root.
"""

import contextlib
import errno
import os
from pathlib import Path
from typing import BinaryIO

from paceline.adapters.postgresql.wal_reader import is_unused
from paceline.ports.postgresql.storage import DiskTrouble, WriteFailure

_PROBE = "pgsql_tmp.paceline"
"""PostgreSQL's backups and checks ignore files whose names begin so."""
_SEGMENTS = "[0-9A-F]" * 24
_PAGE = b"\n" * 8192
"""Some file systems keep a smaller file in its inode, also when they have no block left."""
_TROUBLES = {
    errno.ENOSPC: DiskTrouble.FULL,
    errno.EDQUOT: DiskTrouble.QUOTA,
    errno.EROFS: DiskTrouble.READ_ONLY,
    errno.EIO: DiskTrouble.ERRORS,
    errno.EUCLEAN: DiskTrouble.ERRORS,
    errno.ESTALE: DiskTrouble.ERRORS,
}
"""Other errors, such as a lack of memory, say nothing about the disk."""


def find_write_failure(data: Path, *, is_stopped: bool, may_recycle: bool) -> WriteFailure | None:
    """Return the first failure. The data and the WAL are tried before the tablespaces.

    With `may_recycle`, an unused WAL segment is as good as room for a new one.
    """
    wal, tried = data / "pg_wal", set[tuple[int, int]]()
    own, tablespaces = [wal, data, data / "base"], list[Path]()
    with contextlib.suppress(OSError):
        tablespaces = sorted(data.glob("pg_tblspc/*/PG_*"))
    for folder in (*own, *tablespaces):
        try:
            # A folder with a project quota has its own size.
            disk = folder.stat().st_dev, os.statvfs(folder).f_blocks
            if disk not in tried:
                size = _bytes_to_allocate(wal, is_stopped) if folder is wal else 0
                _write(folder, 0 if size and may_recycle and _has_unused_segment(wal) else size)
                tried.add(disk)
        except OSError as error:
            if trouble := _TROUBLES.get(error.errno or 0):
                return _describe(folder, trouble, is_tablespace=folder not in own)
    return None


def _bytes_to_allocate(wal: Path, is_stopped: bool) -> int:
    """Return the size of a WAL segment if there may be no room for one, and otherwise 0.

    PostgreSQL deletes a segment that it could not complete, so small writes still work on the disk
    that has stopped it. Allocating is costly on some file systems, but only that shows a quota.
    """
    size = 0
    with contextlib.suppress(FileNotFoundError):  # A checkpoint has just removed it.
        size = next((each.stat().st_size for each in wal.glob(_SEGMENTS)), 0)
    usage = os.statvfs(wal)
    return size if is_stopped or usage.f_bavail * usage.f_frsize < size else 0


def _has_unused_segment(wal: Path) -> bool:
    with contextlib.suppress(FileNotFoundError):
        return is_unused(max(wal.glob(_SEGMENTS)))
    return False


def _write(folder: Path, allocated_bytes: int) -> None:
    with _open_unnamed(folder) as file:
        file.write(_PAGE)
        file.flush()
        os.fdatasync(file.fileno())
        if allocated_bytes:
            os.posix_fallocate(file.fileno(), 0, allocated_bytes)


def _open_unnamed(folder: Path) -> BinaryIO:
    """The module `tempfile` would add several milliseconds to the start of every action."""
    try:
        descriptor = os.open(folder, os.O_TMPFILE | os.O_WRONLY, 0o600)
    except OSError:  # NFS and some other file systems need a name.
        descriptor = os.open(folder / _PROBE, os.O_CREAT | os.O_WRONLY, 0o600)
        (folder / _PROBE).unlink()
    return open(descriptor, "wb")


def _describe(folder: Path, trouble: DiskTrouble, *, is_tablespace: bool) -> WriteFailure:
    real = Path(os.path.realpath(folder))
    with contextlib.suppress(OSError):
        usage = os.statvfs(real)
        if trouble is DiskTrouble.FULL and usage.f_files and not usage.f_favail:
            trouble = DiskTrouble.NO_INODES
    mount = next(each for each in (real, *real.parents) if os.path.ismount(each))
    return WriteFailure(str(real), str(mount), trouble, is_tablespace)
