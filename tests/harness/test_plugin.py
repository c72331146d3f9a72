"""The harness itself, tried on a file of tests in which things go wrong on real nodes."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
from tests.harness.incidents import find_incidents
from tests.harness.labs import need_lab
from tests.harness.waiting import wait_until

from paceline.lab.members import LabError, NodeDownError

TESTS = """
import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until
from paceline.lab.cluster import set_up

@pytest.fixture(scope="module")
def lab():
    with CheckedLab("harness") as lab:
        set_up(lab, print)
        lab.nodes[0].shell("pcs stonith create power fence_lab --wait").check()
        yield lab

def test_corosync_dies(lab):
    # The daemon would start Corosync again before the other node has lost it.
    lab.nodes[1].shell("kill -STOP $(cat /run/paceline/daemon.lock)").check()
    lab.nodes[1].shell("touch /root/spoiled; kill -9 $(pidof corosync)")
    wait_until(lambda: lab.state.held, "the fencing")

@pytest.mark.in_order
def test_builds_on_it(lab):
    pass

def test_crash_was_asked_for_in_a_new_lab(lab):
    assert not lab.nodes[1].shell("ls /root/spoiled").is_ok
    lab.crash("worker2")
    lab.boot_fenced("worker2")

@pytest.mark.expects("paceline")
def test_kill_was_asked_for(lab):
    lab.nodes[0].shell("kill -9 $(cat /run/paceline/daemon.lock)").check()
    wait_until(lambda: "paceline.service" in lab.console("worker1"), "the death")

def test_traceback_in_a_lab_of_its_own():
    with CheckedLab("own", nodes=1) as lab:
        lab.nodes[0].shell("python3 -c 1/0 2>>/var/log/lab/paceline-api.log")
"""


@pytest.mark.lab
@pytest.mark.long
def test_only_what_was_not_asked_for_fails_and_the_next_test_gets_a_new_lab(tmp_path):
    need_lab()
    (tmp_path / "test_a.py").write_text(TESTS)
    options = ["-p", "tests.suite_plugin", "-p", "tests.harness.plugin", f"--rootdir={tmp_path}"]
    options += [f"--reports-to={tmp_path}/reports", str(tmp_path)]
    root = Path(__file__).parents[2]
    subprocess.run([sys.executable, "-m", "pytest", *options], cwd=root, check=False)
    rows = [json.loads(line) for line in (tmp_path / "reports").read_text().splitlines()]
    died, not_run, traceback = (row["reason"] for row in rows if row["outcome"] == "failed")
    for text in ("Corosync on worker2 died of SIGKILL", "worker1 lost worker2", "2 was fenced"):
        assert text in died
    assert "not run: it builds on test_corosync_dies" in not_run
    assert "worker1 logged a traceback in lab/paceline-api.log: ZeroDivisionError" in traceback
    saved = tmp_path / "build/tests/labs/test_a-test_corosync_dies"
    assert "TOTEM" in (saved / "1-worker2/lab/corosync.log").read_text()


@pytest.mark.parametrize(
    ("line", "texts"),
    [
        (
            "systemd[1]: corosync.service: Main process exited, code=dumped, status=11/SEGV",
            ["Corosync on a died of SIGSEGV"],
        ),
        (
            "paceline-api.service: Main process exited, code=exited, status=1",
            ["the API service on a died with exit status 1"],
        ),
        ("my-paceline.service: Main process exited, code=exited, status=1", []),
        ("node-changed: node b: present -> lost", ["the membership changed: a lost b"]),
        ("node-changed: node b: present -> left", []),
    ],
)
def test_incident_is_described_in_plain_words(line, texts):
    assert [each.text for each in find_incidents("a", "journal", line)] == texts


def test_wait_outlasts_a_node_that_is_down_but_does_not_retry_a_failed_command():
    errors = [NodeDownError("off"), LabError("exit status 1")]

    def look():
        raise errors.pop(0)

    with pytest.raises(LabError, match="exit status 1"):
        wait_until(look, "anything")
