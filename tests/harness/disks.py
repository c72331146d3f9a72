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


def count_loop_devices(folder: Path) -> int:
    """Return how many loop devices have their image in a folder."""
    return subprocess.check_output(["losetup", "--list", "--raw"], text=True).count(f"{folder}/")
