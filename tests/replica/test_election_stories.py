"""No merge loses an election that was acted on, whichever configuration wins."""

import pytest
from replica_bus import Bus, no_plan
from replica_stories import ORIGIN, configure, options, started

from paceline.daemon.stored_attributes import with_stored
from paceline.model.identifiers import NodeName
from paceline.replica.member.requests.cib_root import node_attributes
from paceline.replica.requests import Configure, ConfirmOff, Outcome

pytestmark = pytest.mark.safety("0.8.0")

ORDERS = [("worker1", "worker2"), ("worker2", "worker1")]
FIRST = {"db-election": "timeline=1 time=1 follows=none", "master-db": "1001"}
FORCED = {"db-election": "timeline=2 time=3 follows=none", "db-election-era": "1"}


def successor_of(node: str) -> dict[str, str]:
    election = f"timeline=2 time=2 follows={node}:1"
    return {"db-election": election, "db-guarantee": "alone", "master-db": "1001"}


def store(bus: Bus, node: str, values: dict[str, str | None], *, is_safe: bool = True) -> None:
    replica = bus.replica(node)
    document = with_stored(replica.configuration, node, values)
    asked = bus.ask(
        node, Configure(based_on=replica.version, configuration=document, origin=ORIGIN)
    )
    bus.settle()
    assert not is_safe or bus[node].replies[asked].outcome is Outcome.ACKNOWLEDGED


def stored(document: bytes, node: str) -> dict[str, str]:
    return {name: value for (x, name), value in node_attributes(document).items() if x == node}


def edit(bus: Bus, node: str) -> None:
    bus.ask(node, configure(bus, node, properties=options(stonith_enabled="false", word=node)))
    bus.settle()


def confirm_off(bus: Bus, node: str, target: str) -> None:
    bus.settle()
    bus.ask(node, ConfirmOff(target=NodeName(target), user="root"))
    bus.settle()


def alone_in_turn(first: str, second: str) -> Bus:
    """`second` was elected and is off. `first` runs alone, and has not heard of that."""
    bus = started(Bus("worker1", "worker2", is_two_node=True), "worker1", "worker2")
    store(bus, first, FIRST)
    bus.crash(first)
    confirm_off(bus, second, first)
    store(bus, second, successor_of(first))
    bus.crash(second)
    bus.start(first)
    confirm_off(bus, first, second)
    return bus


def meet(bus: Bus, *returning: str) -> list[bytes]:
    """Return the configuration of each plan from now on."""
    planned: list[bytes] = []
    bus.scheduler = lambda status, document: planned.append(document) or no_plan(status, document)
    bus.start(*returning)
    bus.settle()
    bus.tick(1000)
    assert planned
    assert len({bus.replica(name)._state.digest() for group in bus.groups for name in group}) == 1
    return planned


@pytest.mark.parametrize(("first", "second"), ORDERS)
@pytest.mark.parametrize("change", ["none", "score", "edit", "score, and an edit of the other"])
def test_first_plan_has_the_later_election(first, second, change):
    bus = alone_in_turn(first, second)
    if "score" in change:
        store(bus, first, {"master-db": "-1000000"})
    if change == "edit":
        edit(bus, first)
    if "other" in change:
        bus.crash(first)
        bus.start(second)
        bus.settle()
        edit(bus, second)
        bus.crash(second)
        bus.start(first)
    for document in meet(bus, second):
        assert stored(document, second) == successor_of(first)
        assert stored(document, first)["db-election"] == FIRST["db-election"]
        assert (b'name="word"' in document) == ("edit" in change)


@pytest.mark.parametrize(("first", "second"), ORDERS)
def test_rival_elections_are_both_kept_and_outlast_a_power_cut(first, second):
    bus = alone_in_turn(first, second)
    store(bus, first, FORCED)
    planned = meet(bus, second)
    assert "elections-adopted" in bus[first].codes()
    bus.crash(first)
    bus.crash(second)
    for document in (*planned, *meet(bus, first, second)):
        assert stored(document, first) == FIRST | FORCED
        assert stored(document, second) == successor_of(first)


def test_rival_election_is_kept_if_its_node_returns_to_the_other():
    bus = alone_in_turn("worker1", "worker2")
    store(bus, "worker1", FORCED)
    bus.crash("worker1")
    bus.start("worker2")
    confirm_off(bus, "worker2", "worker1")
    edit(bus, "worker2")
    for document in meet(bus, "worker1"):
        assert stored(document, "worker1") == FIRST | FORCED
        assert stored(document, "worker2") == successor_of("worker1")


def test_records_that_were_removed_do_not_return_with_an_older_configuration():
    bus = alone_in_turn("worker1", "worker2")
    store(bus, "worker1", dict.fromkeys(FIRST))
    meet(bus, "worker2")
    store(bus, "worker1", dict.fromkeys(FIRST))
    bus.crash("worker1")
    confirm_off(bus, "worker2", "worker1")
    store(bus, "worker2", dict.fromkeys(successor_of("worker1")))
    assert not any(map(node_attributes, meet(bus, "worker1")))


def test_election_that_was_never_acknowledged_is_no_rival():
    bus = started(Bus("worker1", "worker2", "worker3"), "worker1", "worker2", "worker3")
    store(bus, "worker1", FIRST)
    bus.dropped = lambda sender, receiver: sender == "worker2" and receiver != "worker2"
    store(bus, "worker2", successor_of("worker1"), is_safe=False)
    assert stored(bus.replica("worker2").configuration, "worker2")
    bus.dropped = lambda sender, receiver: False
    bus.crash("worker2")
    bus.settle()
    store(bus, "worker3", successor_of("worker1"))
    assert not any(stored(document, "worker2") for document in meet(bus, "worker2"))
