"""Small files that must outlive the daemon but not the boot, also when /run is full.

A file is in /run if it fits there. Otherwise it goes to a spare folder on the disk, which is named
after the boot id, so no later boot reads it. A copy in the spare folder is always the newer one.
Nothing is synced: a power loss ends the boot anyway.
"""

import contextlib
import os
import shutil
from pathlib import Path

from paceline.adapters.storage.durable_files import replacing

SPARE_FOLDER = ".run"
"""In the state folder. With the dot, no release takes it for the remains of a cluster."""
PAGE_BYTES = 4096
"""A write of this size at the start of a file is never interrupted halfway."""


def spare_folder(state: Path, boot_id: str) -> Path:
    """Return the folder that stands in for the runtime folder during this boot."""
    return state / SPARE_FOLDER / f"boot-{boot_id.replace('/', '_')}"


def remove_other_boots(spare: Path) -> None:
    """Remove the spare folders of earlier boots, as far as the disk allows."""
    for folder in spare.parent.glob("boot-*"):
        if folder != spare:
            shutil.rmtree(folder, ignore_errors=True)


class BootFiles:
    """The files of one folder in /run. Only one object may write a given name."""

    def __init__(self, folder: Path, spare: Path | None = None) -> None:
        """Use `folder`, and `spare` when that is full. Both are made when they are needed."""
        self._folder = folder
        self._spare = {name: spare / name for name in _names_in(spare)} if spare else {}
        self._spare_folder = spare

    def names(self) -> list[str]:
        """Return the names of all files, sorted."""
        return sorted({*_names_in(self._folder), *self._spare})

    def read(self, name: str) -> bytes | None:
        """Return the content, or None if there is no such file. Raises OSError."""
        try:
            return self._spare.get(name, self._folder / name).read_bytes()
        except (FileNotFoundError, NotADirectoryError):
            return None

    def write(self, name: str, content: bytes) -> Path:
        """Replace a file as a whole, and return where it is. Raises OSError if it fits nowhere.

        The content must allow trailing spaces, as JSON does.
        """
        path = self._folder / name
        try:
            _replace(path, content)
        except OSError:
            if self._spare_folder is None:
                raise
            with contextlib.suppress(OSError):  # For scripts that only test whether it exists.
                os.close(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600))
            path = self._spare_folder / name
            _replace(path, content)
            self._spare[name] = path
        else:
            self._remove_spare(name)
        return path

    def remove(self, name: str) -> None:
        """Remove a file if it exists. Raises OSError."""
        with contextlib.suppress(FileNotFoundError, NotADirectoryError):
            (self._folder / name).unlink()
        self._remove_spare(name)

    def _remove_spare(self, name: str) -> None:
        if name in self._spare:
            self._spare[name].unlink(missing_ok=True)
            del self._spare[name]


def _names_in(folder: Path) -> list[str]:
    try:
        return os.listdir(folder)
    except (FileNotFoundError, NotADirectoryError):
        return []


def _replace(path: Path, content: bytes) -> None:
    """Write aside and rename; without room for that, reuse the page that a small file has."""
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with replacing(path, aside=f"{path.name}.new", syncs=False) as file:
            file.write(content)
    except OSError:
        size = path.stat().st_size if path.is_file() else 0
        if not size or max(size, len(content)) > PAGE_BYTES:
            raise
        with path.open("r+b") as file:
            file.write(content.ljust(size))
            file.truncate(max(1, len(content)))
