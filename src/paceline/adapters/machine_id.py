"""Identify this machine across its boots."""

import hashlib
import os
from pathlib import Path

SOURCES = (Path("/etc/machine-id"), Path("/sys/class/dmi/id/product_uuid"))
"""Cloned disks share the first, and the containers of one host the second."""
ID_CHARACTERS = 16


def read_machine_id() -> str:
    """Return a digest of the installation's id, the hardware's id and the host name.

    A reinstalled or renamed machine counts as another one. That errs on the safe side: the cluster
    then asks an administrator instead of assuming a reboot.
    """
    parts = (*map(_read, SOURCES), os.fsencode(os.uname().nodename.partition(".")[0]))
    return hashlib.sha256(b"\0".join((b"paceline", *parts))).hexdigest()[:ID_CHARACTERS]


def _read(path: Path) -> bytes:
    try:
        return path.read_bytes().strip().lower()
    except OSError:
        return b""
