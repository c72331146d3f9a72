"""Signing keys and small RPM packages for the tests of `./dev repository`."""

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

import pytest
from package_repository import TOOL_PACKAGES

KEY, OTHER_KEY = "Our packages", "Their packages"


@contextmanager
def keyring() -> Iterator[None]:
    """Give gpg a temporary keyring with both keys, and one named Expired. Skips without tools."""
    if os.geteuid() != 0 or not all(map(shutil.which, (*TOOL_PACKAGES, "dnf"))):
        pytest.skip("needs root, dnf and the tools for repositories (./dev test --everything)")
    # Not below pytest's folder: the path of the agent's socket has a limit.
    with tempfile.TemporaryDirectory() as home, patch.dict(os.environ, GNUPGHOME=home):
        making = ("gpg", "--batch", "--quiet", "--passphrase=")
        try:
            for name in (KEY, OTHER_KEY):
                subprocess.run([*making, "--quick-gen-key", name, "rsa2048", "sign"], check=True)
            expired = ("--quick-gen-key", "Expired", "ed25519", "sign", "1d")
            subprocess.run([*making, "--faked-system-time=20200101T000000", *expired], check=True)
            yield
        finally:
            subprocess.run(["gpgconf", "--kill", "gpg-agent"], check=False)


def make_rpm(
    folder: Path, name: str, version: str, *, tags: str = "", body: str = "%files"
) -> Path:
    """Build an .rpm in `folder`, from further tags and the sections of its spec file."""
    spec = folder / f"{name}.spec"
    spec.write_text(
        f"Name: {name}\nVersion: {version}\nRelease: 1\nSummary: x\nLicense: x\n"
        f"BuildArch: noarch\nAutoReqProv: no\n{tags}\n%description\n{body}\n"
    )
    subprocess.run(["rpmbuild", "-bb", "--quiet", f"--define=_topdir {folder}", spec], check=True)
    return folder / f"RPMS/noarch/{name}-{version}-1.noarch.rpm"


def node_lines(printed: str, tool: str) -> str:
    """Return the commands for a node with apt or dnf from the output of `./dev repository`."""
    [lines] = re.findall(rf"run as root:\n\n((?:.+\n)+{tool} install paceline\n)", printed)
    return lines
