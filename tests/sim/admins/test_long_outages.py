"""Long and repeated outages switch no node off, if the nodes can tell that they are outages."""

import pytest
from outage_stories import Story, draw, play
from tests.released.old_release import old_release
from tests.released.old_replica import Classes, OldReplica, modules_of

RELEASE = "8f639dd6"
"""0.5.0 lost no node to a long or repeated outage."""
long = pytest.mark.long
WHERE = [("switch", "node1"), ("rack", "node1"), ("rack", "node2")]


@pytest.mark.parametrize(("part", "node"), WHERE)
@pytest.mark.parametrize(
    "seconds", [645, *(pytest.param(x, marks=long) for x in (*range(660, 920, 15), 3600, 7200))]
)
@pytest.mark.safety("0.7.0")
def test_end_of_a_long_outage_switches_no_node_off(seconds, part, node):
    assert play(Story(outages_s=(seconds,), part=part, node=node)) == []


@pytest.mark.parametrize("seconds", [645, *(pytest.param(x, marks=long) for x in (715, 7200))])
def test_silent_gateway_alone_shows_a_long_outage(seconds):
    assert play(Story(outages_s=(seconds,), is_local=False)) == []


@pytest.mark.parametrize(("part", "node"), WHERE)
@pytest.mark.parametrize("has_gateway", [True, pytest.param(False, marks=long)])
@pytest.mark.safety("0.7.0")
def test_repeated_outage_switches_no_node_off(part, node, has_gateway):
    assert play(Story(outages_s=(14,) * 4, part=part, node=node, has_gateway=has_gateway)) == []


@pytest.mark.parametrize(
    "seconds", [4, 130, *(pytest.param(x, marks=long) for x in (*range(5, 300, 11), 7200))]
)
def test_majority_does_not_switch_off_a_node_that_returns_with_its_bmc(seconds):
    assert play(Story(outages_s=(seconds,), nodes=3, part="rack", node="node2")) == []


@pytest.mark.parametrize(
    "seconds", [23.2, *(pytest.param(x / 2, marks=long) for x in range(40, 52))]
)
def test_outage_that_ends_just_before_the_second_level_is_tried_switches_no_node_off(seconds):
    assert play(Story(outages_s=(seconds,), setup="levels", has_gateway=False)) == []


@pytest.mark.parametrize(
    "seconds", [185, *(pytest.param(x, marks=long) for x in range(60, 400, 7))]
)
def test_outage_that_ends_during_a_long_question_switches_no_node_off(seconds):
    assert play(Story(outages_s=(seconds,), setup="levels", agent="tcp")) == []


@long
@pytest.mark.parametrize("part", ["switch", "rack", "cable"])
def test_random_outages_cost_no_more_nodes_than_with_an_earlier_release(part):
    """`-s` shows the totals. A node whose BMC can be reached is rightly fenced when it is lost."""
    today = Classes()
    with modules_of(old_release(RELEASE)):
        old = Classes()
    stories = [draw(seed, part) for seed in range(60)]
    now = [len(play(each)) for each in stories]
    before = [len(play(each, lambda *start: OldReplica(old, today, *start))) for each in stories]
    print(f"{part}: {sum(now)} nodes switched off, and {sum(before)} with {RELEASE}")
    assert sum(now) <= sum(before)
