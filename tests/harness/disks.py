"""Disks that lose their unflushed writes in a power cut."""

import subprocess
from pathlib import Path

import pytest

from paceline.lab import disk_image


def need_disk_images() -> None:
    """Skip the test without root or loop devices."""
    if reason := disk_image.why_unavailable():
        pytest.skip(reason)


def power_cycle(disk: disk_image.DiskImage) -> None:
    disk.cut_power()
    disk.restore_power()


def bind(source: Path, target: Path) -> None:
    """Make a bind mount. Call this only within `private_disks`."""
    for each in (each for each in (source, target) if not each.exists()):
        each.mkdir(parents=True)
    subprocess.run(["mount", "--bind", source, target], check=True)


def unmount(target: Path) -> None:
    subprocess.run(["umount", target], check=True)


def count_loop_devices(folder: Path) -> int:
    """Return how many loop devices have their image in a folder."""
    return subprocess.check_output(["losetup", "--list", "--raw"], text=True).count(f"{folder}/")
