"""A small file system in memory that a test can fill up or make read-only."""

import contextlib
import subprocess
from collections.abc import Iterator
from itertools import count
from pathlib import Path

import pytest


class SmallDisk:
    """A tmpfs, as /run is."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def fill(self, *, inodes: bool = False) -> None:
        """Use up all space, and if asked also all inodes. Call it again to take what was freed."""
        with contextlib.suppress(OSError), (self.folder / "filler").open("ab", buffering=0) as file:
            while True:
                file.write(bytes(4096))
        with contextlib.suppress(OSError):
            for number in count() if inodes else ():
                (self.folder / f"filler{number}").touch()

    def empty(self) -> None:
        for path in self.folder.glob("filler*"):
            path.unlink()

    def make_read_only(self) -> None:
        subprocess.run(["mount", "--bind", "-o", "ro", self.folder, self.folder], check=True)


@contextlib.contextmanager
def small_disk(folder: Path) -> Iterator[SmallDisk]:
    folder.mkdir(parents=True, exist_ok=True)
    words = ["mount", "-t", "tmpfs", "-o", "size=4m,nr_inodes=3000", "tmpfs", str(folder)]
    if subprocess.run(words, capture_output=True, check=False).returncode:
        pytest.skip("only root can mount a file system")
    try:
        yield SmallDisk(folder)
    finally:
        while folder.is_mount():
            subprocess.run(["umount", "--lazy", str(folder)], check=True)
