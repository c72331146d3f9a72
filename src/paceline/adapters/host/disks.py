"""Find the file systems under the cluster's folders that are full, nearly full or read-only."""

import contextlib
import os
import threading
import time
from collections.abc import Iterable, Sequence
from pathlib import Path

from msgspec.structs import replace

from paceline.model.health.node_report import (
    DISK_FULL_BYTES,
    DISK_LOW_BYTES,
    DISK_LOW_PERCENT,
    Disk,
    WrittenFolder,
)

INODES_FREE_MIN = 16
ANSWER_S_MAX = 0.2
"""How long a look waits for all file systems of resources. A later answer counts for the next."""


def short_disks(folders: Iterable[Path], of_resources: Iterable[Disk] = ()) -> tuple[Disk, ...]:
    """Return one entry for each such file system, under the first of its folders.

    `of_resources` are those that `ResourceDisks` has found.
    """
    found: dict[str, Disk] = {}
    for disk in filter(None, (*of_resources, *map(_short_disk, folders))):
        first = found.setdefault(disk.mount, disk)
        resources = tuple(sorted({*first.resources, *disk.resources}))
        found[disk.mount] = replace(first, resources=resources)
    return tuple(found.values())


class ResourceDisks:
    """Looks at the file systems of resources. One that hangs only holds a thread of its own."""

    def __init__(self) -> None:
        """Know none yet."""
        self._threads: dict[WrittenFolder, threading.Thread] = {}
        self._found: dict[WrittenFolder, Disk | None] = {}

    def look(self, folders: Sequence[WrittenFolder]) -> list[Disk]:
        """Return those that are short of something."""
        self._threads = {key: each for key, each in self._threads.items() if each.is_alive()}
        new = [each for each in dict.fromkeys(folders) if each not in self._threads]
        with contextlib.suppress(RuntimeError):  # There is no room for another thread.
            for folder in new:
                thread = threading.Thread(target=self._ask, args=(folder,), daemon=True)
                thread.start()
                self._threads[folder] = thread
        deadline_s = time.monotonic() + ANSWER_S_MAX
        for thread in filter(None, map(self._threads.get, new)):
            thread.join(max(0.0, deadline_s - time.monotonic()))
        for gone in self._found.copy().keys() - {*folders}:
            del self._found[gone]
        return [disk for each in folders if (disk := self._found.get(each))]

    def _ask(self, folder: WrittenFolder) -> None:
        is_there = not folder.is_mount_point or os.path.ismount(os.path.realpath(folder.path))
        self._found[folder] = _short_disk(Path(folder.path), folder.resource) if is_there else None


def _short_disk(folder: Path, *resources: str) -> Disk | None:
    with contextlib.suppress(OSError):
        if shortage := shortage_of(os.statvfs(folder), has_data=bool(resources)):
            lacks, is_full = shortage
            real = folder.resolve()
            mount = str(next(each for each in (real, *real.parents) if os.path.ismount(each)))
            return Disk(
                folder=str(folder), mount=mount, lacks=lacks, is_full=is_full, resources=resources
            )
    return None


def shortage_of(usage: os.statvfs_result, *, has_data: bool = False) -> tuple[str, bool] | None:
    """Return what a file system lacks, and whether none of it is left; None if it has room.

    The blocks reserved for root do not count as free: the services that share the disk fail first.
    """
    free, size = usage.f_bavail * usage.f_frsize, usage.f_blocks * usage.f_frsize
    is_low = (has_data or free < DISK_LOW_BYTES) and 100 * free < DISK_LOW_PERCENT * size
    if usage.f_flag & os.ST_RDONLY:
        return "writes", True
    if usage.f_files and usage.f_favail < INODES_FREE_MIN:
        return "inodes", True
    if is_low:
        return "space", free < DISK_FULL_BYTES
    has_few_inodes = has_data and 100 * usage.f_favail < DISK_LOW_PERCENT * usage.f_files
    return ("inodes", False) if has_few_inodes else None
