"""The judge of the pair, on records that no product has made."""

import pytest

from paceline.sim.pair.history import NODES, Fault, Fencing, History, Kind, Service, Setup
from paceline.sim.pair.judge import Harm, judge
from paceline.sim.pair.record import Record, Scene

ONE, TWO, NOBODY, BOTH = Scene(serving="node1"), Scene(serving="node2"), Scene(), frozenset(NODES)


def fault(kind, node="", at_s=10, lasts_s=60):
    return Fault(kind=kind, node=node, at_ms=at_s * 1000, lasts_ms=int(lasts_s * 1000))


def harms(scenes, *faults, setup=None, **seen):
    """`scenes` are by second. node1 serves at first."""
    setup = Setup(**{"fencing": Fencing.BMC, "service": Service.WARM, **(setup or {})})
    timed = tuple((at_s * 1000, scene) for at_s, scene in {0: ONE, **scenes}.items())
    found = judge(History(setup=setup, faults=faults), Record(scenes=timed, end_ms=500_000, **seen))
    return {harm: count for harm, count in found.items() if count}


def test_outage_counts_only_while_a_node_could_serve():
    outage = {10: NOBODY, 100: ONE}
    assert harms(outage, fault(Kind.HANG, "node1")) == {Harm.DOWN_S: 90}
    assert harms(outage, fault(Kind.SWITCH)) == {Harm.DOWN_S: 30}
    assert harms(outage, *(fault(Kind.UNPLUG, each) for each in NODES)) == {Harm.DOWN_S: 10}


def test_only_an_unbroken_outage_needs_a_person():
    assert harms({10: NOBODY}) == {Harm.DOWN_S: 490, Harm.CALLS: 1}
    assert harms({10: NOBODY, 110: ONE, 120: NOBODY, 220: ONE}) == {Harm.DOWN_S: 200}


@pytest.mark.parametrize(
    ("at_s", "node", "count"), [(20, "node2", 0), (20, "node1", 1), (71, "node2", 1)]
)
def test_reset_counts_unless_that_node_is_faulty_then(at_s, node, count):
    found = harms({}, fault(Kind.RACK, "node2"), resets=((at_s * 1000, node),))
    assert found.get(Harm.RESETS, 0) == count


@pytest.mark.parametrize(
    ("cause", "count"),
    [
        (fault(Kind.ERRORS, "node1"), 0),
        (fault(Kind.MOVE, "node2", lasts_s=0), 0),
        (fault(Kind.ERRORS, "node1", lasts_s=0.5), 1),
        (fault(Kind.ERRORS, "node1", at_s=30), 1),
        (fault(Kind.ERRORS, "node2"), 1),
        (fault(Kind.GATEWAY), 1),
    ],
)
def test_move_needs_a_request_or_a_fault_of_the_node_that_served(cause, count):
    assert harms({20: TWO}, cause).get(Harm.MOVES, 0) == count


def test_return_to_the_preferred_node_is_expected():
    assert harms({20: TWO}, setup={"preferred": "node2"}) == {}
    assert harms({}, setup={"preferred": "node2"}) == {Harm.NO_FAILBACK: 1}


def test_only_a_stateless_address_may_be_on_two_nodes():
    shared = {10: Scene(serving="node1", holding=BOTH, connected=BOTH), 13: ONE}
    assert harms(shared) == {Harm.SECOND_COPIES: 1, Harm.TWO_HOLDERS_S: 3}
    assert harms(shared, setup={"service": Service.STATELESS}) == {Harm.TWO_HOLDERS_S: 3}
    assert harms({10: Scene(serving="node1", writing=BOTH)}) == {Harm.SECOND_COPIES: 1}


def test_second_copy_counts_also_when_a_node_is_started_in_the_end():
    assert harms({}, last_scenes=(Scene(writing=BOTH), ONE)) == {Harm.SECOND_COPIES: 1}


def test_last_hook_must_match_the_address():
    stale = {10: Scene(serving="node1", hooked=BOTH, connected=BOTH), 15: ONE}
    assert harms(stale, setup={"has_commands": True}) == {Harm.WRONG_HOOK_S: 5}


def test_acknowledged_change_must_be_kept():
    assert harms({}, acknowledged=frozenset("ab"), kept=frozenset("bc")) == {Harm.LOST_CHANGES: 1}
