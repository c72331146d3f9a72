"""A lab that is made with umask 077, from a checkout that only its owner can read."""

import os
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from tests.harness.labs import need_lab
from tests.private_installation import install_privately, run_from

pytestmark = pytest.mark.lab

BUILD = Path(__file__).resolve().parents[2] / "build"
"""Not /tmp: a node has its own, and would not see the private folders above the checkout."""
AS_HACLUSTER = """
from paceline.lab.lab import Lab
with Lab(sys.argv[1], nodes=1) as lab:
    user = "setpriv --reuid hacluster --regid haclient --clear-groups"
    line = f"cat {sys.path[0]}/paceline/__init__.py >/dev/null && pcs resource standards"
    print(lab.nodes[0].run([*user.split(), "sh", "-c", line], folder="/").check().out)
"""


@pytest.mark.smoke
def test_users_of_a_node_run_pcs_and_the_checkout_stays_private() -> None:
    need_lab()
    BUILD.mkdir(exist_ok=True)
    with TemporaryDirectory(dir=BUILD) as name:
        home = Path(name)
        assert "ocf" in run_from(install_privately(home), AS_HACLUSTER, f"private-{os.getpid()}")
        assert not [path for path in (home, *home.rglob("*")) if path.stat().st_mode & 0o077]
