"""The one monitor in a switchover that the agent's shell script answers by itself."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from paceline.adapters import own_agents
from paceline.ports.postgresql.settings import ERR_ARGS, RUNNING_PROMOTED, SUCCESS

SCRIPT = Path(own_agents.__file__).parent / "paceline" / "postgresql"
FULL_MONITOR = ERR_ARGS
"""Only the Python program notices that parameters are missing."""


@pytest.fixture
def run(tmp_path):
    def run_script(action, **meta):
        environment = {
            "PATH": f"{Path(sys.executable).parent}:{os.defpath}",
            "HA_RSCTMP": str(tmp_path),
            "OCF_RESOURCE_INSTANCE": "db:0",
            "OCF_RESKEY_pgdata": str(tmp_path),
            **{f"OCF_RESKEY_CRM_meta_{name}": value for name, value in meta.items()},
        }
        return subprocess.run([SCRIPT, action], env=environment, check=False).returncode

    (tmp_path / "paceline-db").mkdir()
    (tmp_path / "postmaster.pid").write_text(f"{os.getpid()}\n")
    run_script("notify", notify_type="pre", notify_operation="demote", notify_demote_uname="a")
    return run_script


@pytest.mark.parametrize(("file", "role"), [("standby.signal", SUCCESS), ("x", RUNNING_PROMOTED)])
def test_only_the_first_recurring_monitor_is_brief(run, tmp_path, file, role):
    (tmp_path / file).touch()
    statuses = [run("monitor", interval=each) for each in ("0", "5000", "5000")]
    assert statuses == [FULL_MONITOR, role, FULL_MONITOR]


@pytest.mark.parametrize("text", ["", "99999999\n"])
def test_server_that_is_gone_gets_the_full_monitor(run, tmp_path, text):
    (tmp_path / "postmaster.pid").write_text(text)
    assert run("monitor", interval="5000") == FULL_MONITOR
