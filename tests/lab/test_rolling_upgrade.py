"""Real nodes are upgraded one by one from the last release, and with a stop from older ones."""

import os

import pytest
from tests.harness.labs import need_lab
from tests.released.old_release import old_release

from paceline.lab.main import main
from paceline.lab.upgrade.history import RELEASES

pytestmark = [pytest.mark.lab, pytest.mark.long]


def upgrade(commit: str, *options: str, capsys: pytest.CaptureFixture[str]) -> str:
    need_lab()
    if os.geteuid() != 0:
        pytest.skip("installing packages in a lab's nodes needs root")
    old_release(commit)
    status = main(["upgrade", "--from", commit, *options, "--name", f"up-{os.getpid()}"])
    output = capsys.readouterr().out
    print(output)
    assert status == 0, [line for line in output.splitlines() if line.startswith("Failed")]
    return output


def test_upgrade_interrupts_only_the_node_that_is_stopped_or_lost(
    capsys: pytest.CaptureFixture[str],
) -> None:
    output = upgrade(RELEASES[-1], "--short", capsys=capsys)
    assert "worker3 is upgraded in place" in output
    assert "worker1 is downgraded" in output
    assert "worker4 is upgraded" in output


@pytest.mark.extra
@pytest.mark.timeout(3600)
def test_all_nodes_go_back_after_an_upgrade_with_faults_at_every_stage(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert "worker3 is downgraded" in upgrade(RELEASES[-1], capsys=capsys)


@pytest.mark.parametrize("commit", RELEASES[:-1])
def test_older_release_is_refused_and_then_upgraded_with_a_stop(
    commit: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert "all are stopped, upgraded and started" in upgrade(commit, capsys=capsys)
