"""A node installs the last release from `./dev repository`, and upgrades to this checkout.

It serves the repository to itself, on its own loopback address.
"""

import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from make_package import BUNDLED, CHECKOUT, SYSTEM_LIBRARIES
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until
from tests.repositories import KEY, keyring, make_rpm, node_lines

from paceline import __version__
from paceline.lab.systemd_node import SystemdNode, why_not
from paceline.lab.upgrade.history import RELEASES, unpack
from paceline.lab.upgrade.packages import get_old_package

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.extra]

URL = "http://127.0.0.1:8072"
MAINTAINER = "Zoë 100%{name} Ng <zoe@example.org>"
PREPARE = """
rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/* /etc/yum.repos.d
mkdir -p /etc/yum.repos.d /etc/dnf/vars /etc/apt/keyrings
echo 'APT::Get::Assume-Yes "1"; APT::Install-Recommends "0";' >/etc/apt/apt.conf
printf '[main]\\nassumeyes=1\\n' >/etc/dnf/dnf.conf
echo 9 >/etc/dnf/vars/releasever
: >/var/lib/dpkg/triggers/File
ln -s /mnt/first /mnt/served
systemd-run -q python3 -m http.server --bind 127.0.0.1 --directory /mnt/served 8072
"""
LOAD_COMPILED = """
import importlib, importlib.machinery, pathlib
libraries = pathlib.Path("/opt/paceline/libraries")
for suffix in importlib.machinery.EXTENSION_SUFFIXES[:-1]:
    for path in libraries.rglob("*" + suffix):
        name = str(path.relative_to(libraries)).removesuffix(suffix).replace("/", ".")
        print(importlib.import_module(name).__file__)
"""
SONAMES = {
    "libc.so.6", "libm.so.6", "libdl.so.2", "libpthread.so.0", "librt.so.1",
    *(name.partition("(")[0] for name in SYSTEM_LIBRARIES.values()),
}  # fmt: skip
"""Those of glibc, and of the other dependencies."""


def add(folder: Path, *packages: Path) -> str:
    words = [CHECKOUT / "dev", "repository", folder.name, *packages, "--key", KEY, "--url", URL]
    words = ["env", "-u", "DEBFULLNAME", f"DEBEMAIL={MAINTAINER}", *words]
    return subprocess.check_output(words, cwd=folder.parent, text=True)


@pytest.fixture(scope="module")
def published(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, str]:
    """A folder with the repository before and after the second release, and what was printed."""
    if reason := why_not():
        pytest.skip(reason)
    folder = tmp_path_factory.mktemp("published")
    with keyring():
        old = [get_old_package(unpack(RELEASES[-1]), kind) for kind in ("deb", "rpm")]
        printed = add(folder / "second", *old)
        shutil.copytree(folder / "second", folder / "first")
        add(folder / "second")
    return folder, printed


@pytest.fixture
def node(published: tuple[Path, str], tmp_path: Path) -> Iterator[SystemdNode]:
    shutil.copytree(published[0], tmp_path / "node")
    with CheckedSystemdNode(tmp_path / "node") as made:
        done(made, PREPARE)
        wait_until(lambda: made.run(f"curl -f {URL}").returncode == 0, "the web server")
        yield made


def done(node: SystemdNode, script: str) -> str:
    tools = Path(shutil.which("dnf")).parent
    result = node.run(f"set -e; PATH=$PATH:{tools}\n{script}", timeout_s=600)
    assert result.returncode == 0, f"{script}\n{result.stdout}{result.stderr}"
    return result.stdout


def install_and_upgrade(node: SystemdNode, install: str, upgrade: str) -> None:
    done(node, f"{install}systemctl start paceline-api")
    assert not done(node, "paceline --version").startswith(__version__)
    done(node, f"ln -sfn second /mnt/served; {upgrade}")
    assert done(node, "paceline --version").startswith(__version__)
    done(node, "systemctl is-active paceline-api")
    assert "_rust.abi3.so" in done(node, f"/opt/paceline/bin/python - <<'END'{LOAD_COMPILED}END")
    assert re.search(r"(?s) openssl \d.* libxml2 \d", done(node, f"cat /{BUNDLED}"))


def test_apt_installs_and_upgrades(node: SystemdNode, published: tuple[Path, str]) -> None:
    install_and_upgrade(node, node_lines(published[1], "apt"), "apt update; apt install paceline")
    assert done(node, "dpkg-query -W -f '${Maintainer}' paceline") == MAINTAINER
    assert f"\n -- {MAINTAINER}  " in done(node, "zcat /usr/share/doc/paceline/changelog.gz")
    assert "/opt/" not in done(node, "dpkg --verify paceline")
    done(node, "echo >>/opt/paceline/pyvenv.cfg")
    assert "pyvenv.cfg" in done(node, "dpkg --verify paceline || true")

    objects = done(node, "find /opt/paceline -name '*.so' -exec readelf -SdW {} +")
    assert ".symtab" not in objects
    needed = set(re.findall(r"Shared library: \[(lib.*)\]", objects))
    assert "libc.so.6" in needed and needed <= SONAMES


def test_dnf_installs_and_upgrades(
    node: SystemdNode, published: tuple[Path, str], tmp_path: Path
) -> None:
    """Debian has the dependencies, but not in rpm's database: a stand-in provides their names."""
    names = "python3.11, corosync = 3.1, resource-agents, iproute, kmod, procps-ng, psmisc"
    tags = f"Provides: {names}, shadow-utils, /bin/sh, {', '.join(SYSTEM_LIBRARIES.values())}"
    shutil.copy(make_rpm(tmp_path, "system", "1", tags=tags), tmp_path / "node/system.rpm")
    done(node, "dnf install /mnt/system.rpm")
    install_and_upgrade(node, node_lines(published[1], "dnf"), "dnf upgrade --refresh paceline")
    assert f" {MAINTAINER} - {__version__}" in done(node, "dnf repoquery --changelogs paceline")
