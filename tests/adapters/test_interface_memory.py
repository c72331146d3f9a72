"""Which changes of the interfaces take a node out of a virtual IP's network."""

from ipaddress import ip_interface

import pytest

from paceline.adapters.interfaces import Interface, InterfaceMemory
from paceline.model.health.node_report import DeadInterface

OWN, VIRTUAL, NETWORKS = "192.0.2.1/24", "192.0.2.30/24", ("192.0.2.0/24",)
MISSING = (DeadInterface(name="e", networks=NETWORKS, is_missing=True),)


def working(*addresses):
    packed = frozenset((x.ip.packed, x.netmask.packed) for x in map(ip_interface, addresses))
    return Interface(is_enabled=True, has_carrier=True, addresses=packed)


def remember(*addresses):
    memory = InterfaceMemory()
    memory.update({"e": working(*addresses), "docker0": working("172.17.0.1/16")})
    memory.follow_virtual(["192.0.2.30", "no address"])
    return memory


@pytest.mark.parametrize(
    ("after", "dead"),
    [
        ({}, MISSING),
        ({"e": working(VIRTUAL)}, ()),
        ({"e": working(OWN)}, ()),
        ({"f": working("192.0.2.2/23")}, ()),
        ({"br0": working(OWN)}, ()),
    ],
)
def test_deleted_interface_is_dead_until_another_has_its_network(after, dead):
    memory = remember(OWN, VIRTUAL)
    memory.update({"e": working()})  # ifdown removes the addresses first.
    for _ in range(2):
        memory.update(after)
        assert memory.dead() == dead
    memory.update({"e": working(OWN)})
    assert memory.dead() == ()


def test_virtual_ip_that_was_alone_in_its_network_may_leave():
    memory = remember("10.0.0.1/24", VIRTUAL)
    memory.follow_virtual(["192.0.2.31"])
    memory.update({})
    assert memory.dead() == ()


def test_loss_is_forgotten_with_the_last_virtual_ip_of_its_network():
    memory = remember(OWN)
    memory.update({})
    memory.follow_virtual([])
    assert memory.dead() == ()
