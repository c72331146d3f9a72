"""Folders for WAL that is kept outside the data directory, where `pg_wal` is a link.

A base backup needs an empty one on the same disk. Call these functions as the user `postgres`.
"""

import contextlib
import re
import time
from pathlib import Path

from paceline.adapters.storage.durable_files import sync_folder
from paceline.ports.postgresql.settings import AgentError

_WAL_ENTRY = re.compile(
    r"[0-9A-F]{24}(\..+)?|[0-9A-F]{8}\.history|archive_status|summaries|xlogtemp\.\d+"
    r"|RECOVERY(XLOG|HISTORY)"
)


def make_folder(wanted: Path) -> Path:
    """Return an empty folder: this one, one beside it, or one inside it. Raises AgentError."""
    base, name = Path(re.sub(r"[./]wal-\d{8}T\d{6}$", "", str(wanted))), f"wal-{stamp()}"
    for place in (wanted, Path(f"{base}.{name}"), base / name):
        with contextlib.suppress(OSError):
            is_on_disk = not wanted.exists() or device_of(place) == device_of(wanted)
            if is_on_disk and not has_entries(place):
                place.mkdir(mode=0o700, parents=True, exist_ok=True)
                return place
    raise AgentError(f"pg_wal belongs in {wanted}, which the user postgres cannot create here")


def separate(link: Path, live: Path) -> None:
    """Give replaced data a WAL folder of its own, if its `pg_wal` leads to the live one's parent.

    The user deletes the old WAL sooner or later, and must not take the live WAL along. So the link
    changes before the files move.
    """
    shared = live.resolve().parent
    if not link.is_symlink() or link.resolve() != shared:
        return
    own = shared / link.parent.name
    own.mkdir(mode=0o700, exist_ok=True)
    link.unlink()
    link.symlink_to(own)
    sync_folder(link.parent)
    for entry in wal_entries(shared):
        entry.rename(own / entry.name)
    sync_folder(own)
    sync_folder(shared)


def wal_entries(folder: Path) -> list[Path]:
    """Return what PostgreSQL has put into a WAL folder. The top of a disk has other things too."""
    return [each for each in folder.glob("*") if _WAL_ENTRY.fullmatch(each.name)]


def stamp() -> str:
    """Return the present time, for the name of a folder."""
    return time.strftime("%Y%m%dT%H%M%S")


def has_entries(folder: Path) -> bool:
    """Say whether a folder exists and is not empty."""
    return folder.exists() and any(folder.iterdir())


def nearest_existing(path: Path) -> Path:
    """Return the path, or else its closest parent that exists."""
    return next(each for each in (path, *path.parents) if each.exists())


def device_of(path: Path) -> int:
    """Return the file system that a path is on, or would be made on."""
    return nearest_existing(path).stat().st_dev
