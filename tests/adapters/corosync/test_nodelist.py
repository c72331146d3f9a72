"""Names, ids and votes of the nodes, as Corosync's table of keys has them."""

import pytest

from paceline.adapters.corosync.nodelist import (
    RELOAD_KEY,
    is_reloading,
    read_link_addresses,
    read_node_list,
)
from paceline.model.identifiers import NodeId


class Keys:
    """A table of keys."""

    def __init__(self, **known: int | str) -> None:
        self._known = {name.replace("__", "."): value for name, value in known.items()}

    def find(self, key: str) -> int | str | None:
        return self._known.get(key)


@pytest.mark.parametrize(
    ("name", "address", "expected"),
    [
        ("alpha", "beta", "alpha"),
        ("", "beta", "beta"),
        ("", "10.0.0.1", "host"),
        ("", "fe80::1%eth0", "host"),
        ("", "", "host"),
    ],
)
def test_node_is_called_by_its_name_else_by_its_address_else_as_its_host(
    name: str, address: str, expected: str
) -> None:
    keys = Keys(
        nodelist__node__0__nodeid=1,
        nodelist__node__0__name=name,
        nodelist__node__0__ring0_addr=address,
    )
    nodes = read_node_list(keys, NodeId(1), "host").configured.nodes
    assert nodes == ((1, expected),)
    others = read_node_list(keys, NodeId(2), "host").configured.nodes
    assert others == ((1, expected if expected != "host" else ""),), "that one knows itself"


def test_votes_are_one_each_unless_they_are_named() -> None:
    keys = Keys(
        totem__cluster_name="demo",
        quorum__device__votes=2,
        quorum__two_node=1,
        nodelist__node__0__nodeid=7,
        nodelist__node__0__name="b",
        nodelist__node__1__nodeid=3,
        nodelist__node__1__name="a",
        nodelist__node__1__quorum_votes=4,
        nodelist__node__1__ring1_addr="x",
        nodelist__node__2__name="without an id",
    )
    found = read_node_list(keys, NodeId(3), "host")
    assert found.configured.cluster_name == "demo"
    assert found.configured.nodes == ((3, "a"), (7, "b"))
    assert found.votes == ((3, 4), (7, 1))
    assert (found.device_votes, found.is_two_node) == (2, True)
    none = read_node_list(Keys(quorum__two_node="1"), NodeId(3), "")
    assert (none.device_votes, none.is_two_node, none.configured.cluster_name) == (0, False, "")


def test_nodes_after_an_empty_section_are_read():
    ids = [number for number in range(1, 41) if number != 3]
    keys = Keys(**{f"nodelist__node__{number - 1}__nodeid": number for number in ids})
    assert list(dict(read_node_list(keys, NodeId(1), "host").votes)) == ids


def test_links_are_those_of_the_local_node():
    keys = Keys(
        nodelist__local_node_pos=1,
        nodelist__node__0__ring1_addr="other",
        nodelist__node__1__ring1_addr="a",
        nodelist__node__1__ring7_addr="b",
    )
    assert read_link_addresses(keys) == {1: "a", 7: "b"}


def test_node_may_have_no_vote() -> None:
    keys = Keys(
        nodelist__node__0__nodeid=1,
        nodelist__node__0__quorum_votes=0,
        nodelist__node__1__nodeid=0,
        nodelist__node__1__quorum_votes=1,
    )
    assert read_node_list(keys, NodeId(1), "host").votes == ((1, 0),)


def test_list_is_not_whole_while_corosync_reads_its_file() -> None:
    for value, expected in ((1, True), (0, False)):
        assert is_reloading(Keys(**{RELOAD_KEY: value})) is expected
    assert not is_reloading(Keys())
