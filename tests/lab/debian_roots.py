"""Root file systems of Debian 13, made once from this machine's apt mirror and kept in build/roots.

`./dev test --everything` installs mmdebstrap. Remove that folder to get Debian's updates.
"""

import fcntl
import hashlib
import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

import pytest

SUITE = "trixie"
ROOTS = Path(__file__).resolve().parents[2] / "build/roots"
KEYRING = Path("/usr/share/keyrings/debian-archive-keyring.gpg")


def get_root(name: str, options: Sequence[str], *, within: Sequence[str] = ()) -> Path:
    """Return the root file system that mmdebstrap makes with these options. Do not change it.

    `within` is a command that runs mmdebstrap. Skips the test where none can be made.
    """
    mirror = _find_mirror()
    if os.geteuid() != 0 or not (shutil.which("mmdebstrap") and KEYRING.exists() and mirror):
        pytest.skip("needs root, Debian's apt sources and mmdebstrap (./dev test --everything)")
    root = ROOTS / f"{name}-{hashlib.sha256(repr((SUITE, *options)).encode()).hexdigest()[:12]}"
    ROOTS.mkdir(parents=True, exist_ok=True)
    with (ROOTS / f"{name}.lock").open("wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not root.exists():
            for outdated in ROOTS.glob(f"{name}-*"):
                shutil.rmtree(outdated)
            unfinished = root.with_suffix(".new")
            # Its mounts of /dev and /proc must end with it, even if it is killed.
            words = [*within, "unshare", "--mount", "mmdebstrap", "--mode=root", *options]
            words += [f"--keyring={KEYRING}", SUITE, str(unfinished), mirror]
            subprocess.run(words, check=True, stdin=subprocess.DEVNULL)
            unfinished.rename(root)
    return root


def _find_mirror() -> str:
    """Return where this machine gets Debian's packages; empty on another distribution."""
    if shutil.which("apt-get") is None:
        return ""
    words = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"]
    return subprocess.check_output(words, text=True).partition("\n")[0]
