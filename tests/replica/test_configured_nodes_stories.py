"""Every node of the cluster stands once in the configuration, whoever wrote that."""

import re

from replica_bus import Bus, Node
from replica_stories import ORIGIN, started

from paceline.replica.member.requests.cib_root import EMPTY_CIB
from paceline.replica.requests import Configure, Outcome


def _nodes(bus: Bus, name: str = "worker1") -> list[tuple[str, str]]:
    """Return id and name of each `<node>` as that member has them."""
    found = re.findall(rb'<node id="(.*?)" uname="(.*?)"', bus.replica(name).configuration)
    return [(node_id.decode(), uname.decode()) for node_id, uname in found]


def test_nodes_that_corosync_has_no_names_for_are_called_as_they_call_themselves() -> None:
    bus = Bus("worker1", "worker2", "worker3")
    bus.has_names = False
    bus.start("worker1", "worker2")
    bus.settle()
    assert _nodes(bus) == [("1", "worker1"), ("2", "worker2")]
    bus.start("worker3")
    bus.settle()
    assert _nodes(bus) == [("1", "worker1"), ("2", "worker2"), ("3", "worker3")]
    bus.crash("worker3")
    bus.settle()
    shown = [(node.name, node.is_online) for node in bus.replica("worker1").status().nodes]
    assert shown == [("worker1", True), ("worker2", True), ("worker3", False)]


def test_nodes_are_entered_again_when_a_configuration_without_them_takes_its_place() -> None:
    bus = started(Bus("worker1", "worker2", "worker3"), "worker1", "worker2", "worker3")
    bus.crash("worker3")
    bus.settle()
    pushed = EMPTY_CIB.replace(b'epoch="0"', b'epoch="90"')
    asked = bus.ask(
        "worker2",
        Configure(based_on=bus.replica("worker2").version, configuration=pushed, origin=ORIGIN),
    )
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    assert _nodes(bus) == [("1", "worker1"), ("2", "worker2"), ("3", "worker3")]


def test_a_node_that_is_away_stays_removed() -> None:
    bus = started(Bus("worker1", "worker2", "worker3"), "worker1", "worker2", "worker3")
    bus.crash("worker3")
    bus.settle()
    replica = bus.replica("worker1")
    without = replica.configuration.replace(b'<node id="3" uname="worker3"/>', b"")
    assert without != replica.configuration
    bus.ask("worker1", Configure(based_on=replica.version, configuration=without, origin=ORIGIN))
    bus.settle()
    bus.tick(1000)
    assert _nodes(bus) == [("1", "worker1"), ("2", "worker2")]


def test_an_old_name_is_no_member_when_another_has_its_id() -> None:
    bus = started(Bus("worker1", "worker2", "old"), "worker1", "worker2", "old")
    bus.crash("old")
    del bus.nodes["old"]
    bus.nodes["new"] = Node("new", 3)
    bus.settle()
    bus.start("new")
    bus.settle()
    nodes = {node.name: node for node in bus.replica("worker1").status().nodes}
    assert (nodes["old"].is_member, nodes["new"].is_member) == (False, True)
