"""The addresses of links: a second link needs exactly one other interface on each node."""

import pytest
from msgspec.structs import replace
from tests.commands.nodes_in_memory import MemoryNetwork, ask

from paceline.commands.corosync.link_addresses import find_addresses_like, find_second_link
from paceline.model.corosync.corosync_conf import ConfNode
from paceline.ports.node_calls import Interface

FIRST = {"a": "192.168.222.31", "b": "192.168.222.32"}


def _interfaces(*addresses: str, is_up: bool = True) -> tuple[Interface, ...]:
    return tuple(
        Interface(name=f"eth{number}", mtu=1500, is_up=is_up, addresses=tuple(address.split()))
        for number, address in enumerate(addresses)
    )


def test_the_other_network_is_taken_when_there_is_one() -> None:
    found = find_second_link(
        {
            "a": _interfaces("192.168.222.31/24", "172.16.1.31/24"),
            "b": _interfaces("192.168.222.32/24", "172.16.1.32/24"),
        },
        FIRST,
    )
    assert found == {"a": "172.16.1.31", "b": "172.16.1.32"}


@pytest.mark.parametrize(
    ("of_a", "of_b"),
    [
        ((), ()),
        (("172.16.1.31/24",), ()),
        (("172.16.1.31/24",), ("172.16.2.32/24",)),
        # Both have a bridge of their own with the same address (containers).
        (("172.17.0.1/16",), ("172.17.0.1/16",)),
        # Two addresses in one network: which is the node's own cannot be known.
        (("172.16.1.31/24", "172.16.1.30/24"), ("172.16.1.32/24",)),
        # Two candidates.
        (("172.16.1.31/24", "10.0.0.1/24"), ("172.16.1.32/24", "10.0.0.2/24")),
        # A host route is no network.
        (("172.16.1.31/32",), ("172.16.1.32/32",)),
    ],
)
def test_nothing_is_taken_when_it_is_not_clear(
    of_a: tuple[str, ...], of_b: tuple[str, ...]
) -> None:
    interfaces = {
        "a": _interfaces("192.168.222.31/24", *of_a),
        "b": _interfaces("192.168.222.32/24", *of_b),
    }
    assert find_second_link(interfaces, FIRST) is None


def test_interfaces_that_are_down_do_not_count() -> None:
    interfaces = {
        "a": _interfaces("172.16.1.31/24", is_up=False),
        "b": _interfaces("172.16.1.32/24"),
    }
    assert find_second_link(interfaces, FIRST) is None


def _on_both(address: str) -> dict[str, str]:
    return {"a": address.replace("N", "1"), "b": address.replace("N", "2")}


def _alike(layout: str) -> dict[str, tuple[Interface, ...]]:
    """In a layout, `|` separates interfaces, and N is the node's number."""
    return {name: _interfaces(*own.split("|")) for name, own in _on_both(layout).items()}


@pytest.mark.parametrize(
    ("layout", "first", "second"),
    [
        ("10.0.0.N/24 fd00::N/64 | 10.1.0.N/24", "10.0.0.N", "10.1.0.N"),
        ("10.0.0.N/24 | fd01::N/64 10.1.0.N/24", "10.0.0.N", "10.1.0.N"),
        ("10.0.0.N/24 fd00::N/64 | 10.1.0.N/24 fd01::N/64", "10.0.0.N", "10.1.0.N"),
        ("10.0.0.N/24 10.2.0.N/24 | 10.1.0.N/24", "10.0.0.N", "10.1.0.N"),
        ("10.0.0.N/24 | 10.10.0.N/24 10.2.0.N/24", "10.0.0.N", "10.2.0.N"),
        ("10.0.0.N/24 fd00::N/64 | fd01::N/64", "10.0.0.N", "fd01::N"),
        ("10.0.0.N/24 fd00::N/64 | 10.1.0.N/24", "fd00::N", "10.1.0.N"),
        ("fd00::N/64 | fd01::N/64", "FD00:0::N", "fd01::N"),
        ("10.0.0.N/24 | 10.1.0.N/24 fd01::N/64 fd01::aN/64", "10.0.0.N", "10.1.0.N"),
        ("10.0.0.N/24 | fd01::N/64 fd01::aN/64", "10.0.0.N", None),
        ("10.0.0.N/24 fd00::N/64", "10.0.0.N", None),
        ("10.0.0.N/24 fd00::N/64", "fd00::N", None),
        ("10.0.0.N/32 fd00::N/64", "10.0.0.N", None),
        ("10.0.0.N/24 10.2.0.N/24", "10.0.0.N", None),
        ("10.0.0.N/24 | 10.0.0.1N/24", "10.0.0.N", None),
        ("10.0.0.N/24", "nodeN.example.org", None),
    ],
)
def test_interfaces_count_and_not_prefixes(layout: str, first: str, second: str | None) -> None:
    assert find_second_link(_alike(layout), _on_both(first)) == (second and _on_both(second))


def test_names_of_interfaces_may_differ_between_nodes() -> None:
    interfaces = {
        "a": _interfaces("10.0.0.1/24 fd00::1/64", "10.1.0.1/24 fd01::1/64"),
        "b": _interfaces("10.1.0.2/24 fd01::2/64", "10.0.0.2/24 fd00::2/64"),
    }
    assert find_second_link(interfaces, _on_both("10.0.0.N")) == _on_both("10.1.0.N")


def test_second_link_keeps_to_the_ip_version_of_the_transport() -> None:
    interfaces = _alike("fd00::N/64 | 10.1.0.N/24 fd01::N/64")
    assert find_second_link(interfaces, _on_both("fd00::N"), "ipv6") == _on_both("fd01::N")


@pytest.mark.parametrize(("static", "chosen"), [("fd01::2/64", "fd01::2"), ("", "fd01::a")])
def test_new_cluster_and_new_node_use_the_most_stable_address(static: str, chosen: str) -> None:
    of_a = _interfaces("10.0.0.1/24", "fd01::1/64")
    one, two = _interfaces("10.0.0.2/24", f"fd01::b/64 fd01::a/64 {static}")
    of_b = (one, replace(two, automatic=two.addresses[:2], temporary=two.addresses[:1]))
    found = find_second_link({"a": of_a, "b": of_b}, _on_both("10.0.0.N"))
    assert found == {"a": "fd01::1", "b": chosen}

    network = MemoryNetwork()
    network.add("a")
    a, b = (replace(network.nodes["a"].facts(()), interfaces=each) for each in (of_a, of_b))
    members = [ConfNode(name="a", nodeid=1, addresses=("10.0.0.1", "FD01:0::1"))]
    findings = ask("cluster node add", "b").request.findings
    assert find_addresses_like(findings, members, {"a": a}, "b", b) == ["10.0.0.2", chosen]
