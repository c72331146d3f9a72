"""The packages' script that undoes an installation, with its paths moved into a folder."""

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from package_scripts import UNDO
from tests.adapters.test_installation import Tools, in_sbin, make_installation, put

from paceline.adapters.host.installation import MANIFEST, WATCHDOG_DRIVER

ENABLED = "etc/systemd/system/sysinit.target.wants/paceline-watchdog@softdog.service"
DOWNGRADE, REMOVE = "undo_for_older_release", "undo"


@pytest.fixture
def root(tmp_path: Path) -> Path:
    made, installation = make_installation(tmp_path, Tools())
    installation.install()
    (made / ENABLED).parent.mkdir(parents=True)
    return made


def run(root: Path, function: str) -> None:
    """Run a function of the script, without the programs that would change this machine."""
    script = re.sub(r"""(?<=[\s="'])/(?=usr|opt|etc|run|var|\$name)""", f"{root}/", UNDO)
    assert not re.findall(r"""[\s="'(]/[\w$]{2,}""", script.replace(f"{root}/", "ROOT/"))
    programs = root.parent / "bin"
    programs.mkdir(exist_ok=True)
    for name in ("find", "grep", "ls", "readlink", "rm", "rmdir", "sed"):
        if not (programs / name).exists():
            (programs / name).symlink_to(shutil.which(name) or name)
    words = ["/bin/sh", "-ec", f"{script}\n{function}"]
    subprocess.run(words, env={"PATH": str(programs)}, check=True)


def test_enabled_watchdog_driver_outlasts_a_downgrade_but_not_a_removal(root: Path) -> None:
    (root / ENABLED).symlink_to(root / WATCHDOG_DRIVER)
    run(root, DOWNGRADE)
    assert "modprobe %i" in (root / ENABLED).read_text()
    assert WATCHDOG_DRIVER in json.loads((root / MANIFEST).read_text())["made"]
    run(root, REMOVE)
    assert not (root / ENABLED).is_symlink()
    assert not (root / WATCHDOG_DRIVER).exists()


def test_downgrade_removes_an_unused_watchdog_unit(root: Path) -> None:
    run(root, DOWNGRADE)
    assert not (root / WATCHDOG_DRIVER).exists()


@pytest.mark.parametrize("function", [DOWNGRADE, REMOVE])
def test_links_for_sudo_go_and_a_pcs_that_came_later_stays(root: Path, function: str) -> None:
    put(root, "usr/sbin/pcs", "theirs")
    run(root, function)
    assert in_sbin(root) == {"pcs": "theirs"}
