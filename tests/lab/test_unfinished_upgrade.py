"""An upgrade that is never completed does not hold the API service back for ever.

The package's script runs under a real systemd, beside a stand-in for the service.
"""

import shlex
from pathlib import Path

import pytest
from package_scripts import API_LINK, API_PROGRAM, FIND_DAEMON, RETIRE_API
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until

pytestmark = [pytest.mark.lab, pytest.mark.long]

INSTALL = f"""set -e
mkdir -p {Path(API_PROGRAM).parent}; touch {API_PROGRAM}; ln -sf {API_PROGRAM} /{API_LINK}
systemd-run --unit=paceline-api --property=KillMode=process sleep infinity
"""


def test_link_returns_by_itself_and_at_a_shutdown(tmp_path: Path) -> None:
    with CheckedSystemdNode(tmp_path) as node:

        def has_link() -> bool:
            return node.run(f"readlink /{API_LINK}").stdout == f"{API_PROGRAM}\n"

        def retire(script: str) -> None:
            done = node.run(shlex.join(("sh", "-ec", f"{FIND_DAEMON}\n{script}")))
            assert (done.returncode, done.stderr, has_link()) == (0, "", False)

        assert node.run(INSTALL).returncode == 0
        retire(RETIRE_API)
        node.run("systemctl stop 'paceline-api*'")  # As a shutdown does.
        assert has_link()
        node.run(INSTALL)
        retire(RETIRE_API.replace("sleep 120", "sleep 5"))
        wait_until(has_link, "the link")
