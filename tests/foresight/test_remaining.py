"""The remaining work includes the following plans, but only where they are certain."""

from tests.foresight.test_simulation import cib, history

from paceline.commands.request.snapshots import cluster_of
from paceline.foresight.remaining import UNDECIDED, Remaining, remaining_work
from paceline.ports.cib_store import CibSnapshot

LEAVING = cib(
    meta='<meta_attributes id="m"><nvpair id="m1" name="target-role" value="Stopped"/>'
    '<nvpair id="m2" name="resource-stickiness" value="500"/></meta_attributes>',
    constraints='<rsc_colocation id="apart" rsc="A" with-rsc="B" score="-INFINITY"/>'
    '<rsc_location id="better" rsc="B" node="n1" score="200"/>',
).decode()
"""One plan stops A, whose stickiness keeps B from n1. The next one moves B there."""


def work_in(document: str) -> Remaining:
    return remaining_work(cluster_of(CibSnapshot(document.encode(), "1"), 0))


def test_work_of_the_following_plan_is_included() -> None:
    assert work_in(LEAVING).keys() == {"A", "B"}


def test_nothing_is_foreseen_after_a_probe() -> None:
    assert UNDECIDED in work_in(LEAVING.replace(history("A", "monitor", 7), ""))
