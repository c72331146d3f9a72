"""Find the file systems under the cluster's folders that are full, nearly full or read-only."""

import contextlib
import os
from collections.abc import Iterable
from pathlib import Path

from paceline.model.health.node_report import (
    DISK_FULL_BYTES,
    DISK_LOW_BYTES,
    DISK_LOW_PERCENT,
    Disk,
)

INODES_FREE_MIN = 16


def short_disks(folders: Iterable[Path]) -> tuple[Disk, ...]:
    """Return one entry for each such file system, under the first of its folders."""
    found: dict[int, Disk] = {}
    for folder in folders:
        with contextlib.suppress(OSError):
            if shortage := shortage_of(os.statvfs(folder)):
                lacks, is_full = shortage
                real = folder.resolve()
                mount = next(each for each in (real, *real.parents) if os.path.ismount(each))
                disk = Disk(folder=str(folder), mount=str(mount), lacks=lacks, is_full=is_full)
                found.setdefault(folder.stat().st_dev, disk)
    return tuple(found.values())


def shortage_of(usage: os.statvfs_result) -> tuple[str, bool] | None:
    """Return what a file system lacks, and whether none of it is left; None if it has room.

    The blocks reserved for root do not count as free: the services that share the disk fail first.
    """
    free, size = usage.f_bavail * usage.f_frsize, usage.f_blocks * usage.f_frsize
    is_low = free < DISK_LOW_BYTES and 100 * free < DISK_LOW_PERCENT * size
    if usage.f_flag & os.ST_RDONLY:
        return "writes", True
    if usage.f_files and usage.f_favail < INODES_FREE_MIN:
        return "inodes", True
    return ("space", free < DISK_FULL_BYTES) if is_low else None
