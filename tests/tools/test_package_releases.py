"""The packages' scripts refuse a release before the last one, and name the steps."""

import subprocess
from pathlib import Path

import pytest
from package_scripts import CHECK_RELEASES, WARN_IF_TOO_OLD

from paceline import PREVIOUS_RELEASE, __version__

OLD, LAST = "0.6.0+20270101.g1a2b3c4d", f"{PREVIOUS_RELEASE}+20270108.g1a2b3c4d"


def run(folder: Path, script: str) -> tuple[int, str]:
    script = script.replace("/opt/paceline/bin/", "").replace("/run/systemd/system", str(folder))
    done = subprocess.run(["sh", "-ec", script], capture_output=True, text=True, check=False)
    return done.returncode, done.stderr


@pytest.mark.parametrize(
    ("installed", "partner", "status", "names_steps"),
    [
        (LAST, __version__, 0, False),
        (LAST, "", 0, False),
        (OLD, OLD, 1, True),
        (OLD, "", 0, True),
        (LAST, OLD, 1, True),
    ],
)
def test_upgrade_in_place_needs_the_last_release_on_all_members(
    tmp_path: Path, installed: str, partner: str, status: int, names_steps: bool
) -> None:
    """Without a partner, the cluster is stopped."""
    versions = f"echo node-versions: a=paceline-{installed} b=paceline-{partner}"
    programs = f"systemctl() {{ [ '{partner}' ]; }}; paceline() {{ systemctl && {versions}; }}"
    found, said = run(tmp_path, f"{programs}\n{CHECK_RELEASES}\ncheck_releases {installed}")
    assert (found, "has 0.6.0.\nRun 'pcs cluster stop --all'" in said) == (status, names_steps)


@pytest.mark.parametrize(("version", "warns"), [(LAST, False), (OLD, True)])
def test_going_back_too_far_is_named(tmp_path: Path, version: str, warns: bool) -> None:
    status, said = run(tmp_path, f"{WARN_IF_TOO_OLD}\nwarn_if_too_old {version}")
    assert (status, "can go back only to" in said) == (0, warns)
