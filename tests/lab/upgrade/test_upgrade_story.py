"""What a rolling upgrade consists of, and what counts as an outage that nobody planned."""

import pytest

from paceline.lab.campaign.evidence import Mark, PowerLoss
from paceline.lab.outages import Outage
from paceline.lab.upgrade.story import (
    Act,
    Result,
    Step,
    disturbances,
    table,
    tell_story,
    unplanned,
    wrong_records,
)

NODES = ("worker1", "worker2", "worker3")


def outage(begun_ms: float, ended_ms: float) -> Outage:
    return Outage(begun_ms=begun_ms, ended_ms=ended_ms, is_over=True, reason="no answer")


def stopped(node: str, begun_ms: float, *, moved: bool) -> Result:
    """A step of ten seconds in which a node was stopped."""
    step = Step(act=Act.UPGRADE, node=node)
    return Result(step=step, node=node, begun_ms=begun_ms, ended_ms=begun_ms + 10_000, moved=moved)


@pytest.mark.parametrize("is_short", [True, False])
def test_every_node_is_upgraded_and_faults_come_while_releases_are_mixed(is_short: bool) -> None:
    steps = tell_story(NODES, is_short=is_short)
    acts = [step.act for step in steps]
    assert [step.node for step in steps if step.act is Act.UPGRADE][:3] == list(NODES)
    assert acts.index(Act.UPGRADE) < acts.index(Act.CRASH) < acts.index(Act.UPGRADE, 1)
    assert acts[acts.index(Act.RESTART) - 1] is Act.UPGRADE
    assert Act.DOWNGRADE in acts[acts.index(Act.FINISH) :]
    assert [step.node for step in steps if step.is_in_place] == ["worker3"]


def test_missing_stale_and_wrong_records_are_named() -> None:
    recorded = {"Right": False, "Stale": False, "Store": False}
    running = {"Right": False, "Missing": False, "Store": True}
    assert wrong_records("worker1", recorded, running) == [
        "Missing is started on worker1, and recorded as stopped",
        "Stale is stopped on worker1, and recorded as started",
        "Store is promoted on worker1, and recorded as started",
    ]


def test_long_story_goes_back_before_and_after_the_upgrade_is_finished() -> None:
    steps = tell_story(NODES, is_short=False)
    acts = [step.act for step in steps]
    finished = acts.index(Act.FINISH)
    assert Act.DOWNGRADE in acts[:finished]
    assert [step.node for step in steps[finished + 1 : -1]] == list(NODES)
    assert acts[finished + 1 :] == [*[Act.DOWNGRADE] * len(NODES), Act.RESTART]


def test_dark_page_is_planned_only_while_its_own_node_is_stopped() -> None:
    moves = [stopped("worker1", 0, moved=True), stopped("worker2", 20_000, moved=False)]
    assert unplanned([outage(100, 900)], moves) == []
    [other] = unplanned([outage(20_100, 20_400)], moves)
    assert other == ("the web server was down for 300 ms (no answer) while worker2 is upgraded")


def test_dark_page_between_two_steps_or_for_too_long_is_told() -> None:
    moves = [stopped("worker1", 0, moved=True)]
    assert "between two" in unplanned([outage(15_000, 15_300)], moves)[0]
    assert "the limit is" in unplanned([outage(100, 70_000)], moves)[0]


def test_remote_node_changes_its_release_while_the_members_are_mixed() -> None:
    steps = tell_story(NODES, remote="far", is_short=False)
    changes = [(step.act, step.node) for step in steps]
    for act in (Act.UPGRADE, Act.DOWNGRADE):
        assert changes[changes.index((act, "far")) - 1] == (act, "worker1")


def test_only_the_stopped_node_may_stop_services_and_nobody_may_be_fenced_for_it() -> None:
    in_place = Step(act=Act.UPGRADE, node="worker3", is_in_place=True)
    results = [
        stopped("worker1", 0, moved=True),
        Result(step=in_place, node="worker3", begun_ms=20_000, ended_ms=30_000, moved=False),
    ]
    marks = [
        Mark(at_ms=at_ms, node=node, boot="b", resource="R", event=event)
        for at_ms, node, event in (
            (100, "worker1", "stopped"),
            (200, "worker2", "started"),
            (15_000, "worker2", "demoted"),
            (21_000, "worker3", "stopped"),
        )
    ]
    fencing = PowerLoss(node="worker1", begun_ms=300, ended_ms=400, is_fence=True)
    assert disturbances(marks, [fencing], results) == [
        "R was demoted on worker2 while worker1 is upgraded",
        "worker1 was fenced in step 1, while worker1 is upgraded",
        "R was stopped on worker3 while worker3 is upgraded in place",
    ]


def test_table_has_a_line_for_each_step_with_its_dark_time() -> None:
    lines = table([stopped("worker1", 0, moved=True)], [outage(100, 900)]).splitlines()
    assert lines[1].split() == ["worker1", "is", "upgraded", "10.0", "0.800"]
