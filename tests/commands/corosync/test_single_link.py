"""When Corosync depends on one interface, and the advice for it."""

from msgspec.structs import replace
from tests.commands.nodes_in_memory import MemoryNetwork

from paceline.commands.corosync.single_link import find_single_link
from paceline.model.corosync.corosync_conf import (
    ClusterConf,
    ConfNode,
    build_corosync_conf,
    parse_corosync_conf,
)
from paceline.ports.node_calls import Interface


def examine(links, layout, *, names="ab", answering="ab", transport="knet"):
    """In a layout, `|` separates interfaces. N is the node's number."""
    network, nodes, facts = MemoryNetwork(), [], {}
    network.add(*names)
    for number, name in enumerate(names, start=1):
        addresses = tuple(links.replace("N", str(number)).split())
        nodes.append(ConfNode(name=name, nodeid=number, addresses=addresses))
        interfaces = tuple(
            Interface(name=f"eth{index}", mtu=1500, is_up=True, addresses=tuple(own.split()))
            for index, own in enumerate(layout.replace("N", str(number)).split("|"))
        )
        if name in answering:
            facts[name] = replace(network.nodes[name].facts(()), interfaces=interfaces)
    text = build_corosync_conf(ClusterConf(name="c", nodes=tuple(nodes), transport=transport))
    return find_single_link(parse_corosync_conf(text), facts)


def test_two_links_on_one_interface_are_a_risk():
    found = examine("10.0.0.N fd00::N", "10.0.0.N/24 fd00::N/64")
    assert found.title == "Corosync's links all use one interface (eth0 on a, eth0 on b)"
    assert "link add a=ADDRESS b=ADDRESS" in found.fix[0]


def test_links_on_two_or_unknown_interfaces_and_a_lone_node_are_no_risk():
    assert examine("10.0.0.N fd01::N", "10.0.0.N/24 | fd01::N/64", answering="a") is None
    assert examine("oneN twoN", "10.0.0.N/24") is None
    assert examine("10.0.0.N", "10.0.0.N/24", names="a") is None


def test_each_free_interface_is_offered():
    one, other = examine("10.0.0.N", "10.0.0.N/24 | 10.1.0.N/24 fd01::N/64 | fd02::N/64").fix
    assert "a=10.1.0.1 b=10.1.0.2" in one
    assert "a=fd02::1 b=fd02::2" in other


def test_no_addresses_are_offered_while_a_node_does_not_answer():
    assert "b=ADDRESS" in examine("10.0.0.N", "10.0.0.N/24 | 10.1.0.N/24", answering="a").fix[0]


def test_transport_without_further_links_gets_no_command():
    assert "link add" not in examine("10.0.0.N", "10.0.0.N/24", transport="udpu").fix[0]
