"""Detect what this machine runs on, from the kernel's files alone: no network request is made."""

import re
from pathlib import Path

from paceline.model.corosync.platforms import BARE_METAL, DMI_FIELDS, detect_platform

_GUEST_CPU = re.compile(
    r"^(flags\s*:.*\bhypervisor\b|vendor_id\s*: (User Mode Linux|IBM/S390)|platform\s*: pSeries)",
    re.MULTILINE,
)
"""In /proc/cpuinfo. Linux on IBM Z and on pSeries always runs in a partition."""
_GUEST_FILES = ("sys/hypervisor/type", "proc/device-tree/hypervisor/compatible")


def read_platform(root: Path = Path("/")) -> str:
    """Return one of `model.corosync.platforms.PLATFORMS`."""
    dmi = {name: _read(root / "sys/class/dmi/id" / name) for name in DMI_FIELDS}
    has_hypervisor = bool(_GUEST_CPU.search(_read(root / "proc/cpuinfo"))) or any(
        _read(root / name) for name in _GUEST_FILES
    )
    return detect_platform(dmi, has_hypervisor=has_hypervisor)


def is_guest(root: Path = Path("/")) -> bool:
    """Say whether this is a virtual machine, whatever PACELINE_PLATFORM says."""
    return read_platform(root) != BARE_METAL


def _read(path: Path) -> str:
    try:
        return path.read_text(encoding="ascii", errors="replace").strip()
    except OSError:
        return ""
