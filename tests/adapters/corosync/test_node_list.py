"""The node list, from the keys that Corosync makes of its file."""

from paceline.adapters.corosync.nodelist import read_node_list
from paceline.model.identifiers import NodeId


class Keys:
    """A configuration map in memory."""

    def __init__(self, **of_nodes: dict[str, str | int]) -> None:
        """Hold the keys of nodes `_0`, `_1` and so on."""
        self._values = {
            f"nodelist.node{number.replace('_', '.')}.{key}": value
            for number, of_node in of_nodes.items()
            for key, value in of_node.items()
        }

    def find(self, key: str) -> str | int | None:
        return self._values.get(key)


def test_a_node_is_called_by_its_name_else_by_its_address_that_is_one_else_as_its_host() -> None:
    keys = Keys(
        _0={"nodeid": 1, "ring0_addr": "192.168.222.31"},
        _1={"nodeid": 2, "ring0_addr": "192.168.222.32"},
        _2={"nodeid": 3, "ring0_addr": "worker3"},
        _3={"nodeid": 4, "ring0_addr": "fd00::4", "name": "worker4"},
    )
    found = read_node_list(keys, NodeId(1), "worker1.example.com")
    names = ((1, "worker1.example.com"), (2, ""), (3, "worker3"), (4, "worker4"))
    assert found.configured.nodes == names
