"""No short sequence of stops, crashes and cuts makes a second copy, or loses a change."""

import subprocess
import sys
from pathlib import Path

import pytest

from paceline.replica.log import apply_requests
from paceline.replica.member.storage.journal import JournalKeeper
from paceline.replica.requests import Outcome
from paceline.sim.stories import CLUSTERS, PACES, Story
from paceline.sim.wiring import KEEPS_ALL, Wiring

TOOL = Path(__file__).parents[2] / "tools/stories.py"


def play(arguments):
    command = [sys.executable, TOOL, *arguments.split()]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def check_passes(arguments):
    done = play(arguments)
    assert done.returncode == 0 and ": 0 of " in done.stdout, done.stdout + done.stderr


@pytest.mark.seeds
@pytest.mark.parametrize("cluster", CLUSTERS)
def test_every_story_of_two_steps_beside_an_unmanaged_resource(cluster):
    check_passes(f"--cluster {cluster} --pace calm --length 3 unmanage")


@pytest.mark.long
@pytest.mark.parametrize("pace", PACES)
@pytest.mark.parametrize("cluster", CLUSTERS)
def test_every_story_of_three_steps(cluster, pace):
    check_passes(f"--cluster {cluster} --pace {pace} --length 3")


def test_leave_that_is_answered_before_the_journal_has_it_is_found():
    done = play("--cluster three --pace calm --plant early-sync unmanage fail-disks")
    [failure] = [line for line in done.stdout.splitlines() if "fail-disks stop-home " in line]
    assert done.returncode == 1 and "S1 on" in failure
    assert "S1 VIOLATED" in play(failure.partition("#")[0].removeprefix("./dev stories")).stdout


def test_node_that_serves_with_an_old_journal_is_found():
    story = Story("three", "calm", 1, Wiring(syncs_before_saying=False))
    story.take("fail-disks")
    story.take("crash-home")
    story.end()
    assert "S14" in {each.rule for each in story.judge.violations}


def test_sbd_resets_a_node_that_stops_uncleanly():
    story = Story("three", "calm", 1, KEEPS_ALL)
    for step in ("unmanage", "fail-disks", "stop-home"):
        story.take(step)
    assert [machine.boots for machine in story.machines] == [1, 1, 2]


def test_step_that_cannot_apply_is_refused():
    done = play("--cluster pair start-home")
    assert done.returncode == 2 and "'start-home' is not possible here" in done.stderr


def test_failed_check_of_the_log_refuses_the_change_and_is_found(monkeypatch):
    story = Story("pair", "calm", 1, KEEPS_ALL)
    daemons = [machine.daemon for machine in story.machines]
    monkeypatch.setattr(apply_requests, "advance_lineage", lambda *_, **__: "")
    story.take("unmanage")
    assert "moves the lineage" in story.judge.violations[0].what
    assert story.clients.changes[-1].outcome is Outcome.REFUSED
    assert [machine.daemon for machine in story.machines] == daemons


def test_failed_check_of_a_member_ends_its_daemon_without_a_promise(monkeypatch):
    story = Story("pair", "calm", 1, KEEPS_ALL)
    monkeypatch.setattr(JournalKeeper, "written", lambda self, _: self._unconfirmed.clear())
    story.clients.add_marker(story.machines[0])
    story.clock.run_until_us(story.clock.now_us + 1_000_000)
    assert "reported as durable" in story.judge.violations[0].what
    assert story.clients.changes[-1].outcome is None
