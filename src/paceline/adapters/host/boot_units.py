"""Which systemd units start at boot, read from the links that `systemctl enable` makes.

This is polled, and running `systemctl` would cost a hundred times as much.
"""

import contextlib
import os
from pathlib import Path

from paceline.adapters.executor.service import UNIT_FOLDERS

SYSTEM_UNITS = UNIT_FOLDERS[0]


def boot_links(folder: Path = SYSTEM_UNITS) -> frozenset[str] | None:
    """Return the units that a target wants or requires; None on a host without systemd."""
    found: set[str] = set()
    try:
        names = os.listdir(folder)
    except OSError:
        return None
    for name in names:
        if name.endswith((".target.wants", ".target.requires")):
            with contextlib.suppress(OSError):
                found.update(os.listdir(f"{folder}/{name}"))
    return frozenset(found)


def is_enabled(unit: str, links: frozenset[str], folders: tuple[Path, ...] = UNIT_FOLDERS) -> bool:
    """Say whether a unit starts at boot, also if `unit` is an alias. A masked one does not."""
    for folder in folders:
        path = f"{folder}/{unit}"
        if os.path.lexists(path):
            target = os.readlink(path) if os.path.islink(path) else path
            return target != os.devnull and not links.isdisjoint((unit, os.path.basename(target)))
    return unit in links
