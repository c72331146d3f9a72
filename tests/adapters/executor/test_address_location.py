"""Which interface and netmask IPaddr2 is given for a stop or a probe."""

from ipaddress import ip_interface
from types import SimpleNamespace

import pytest

from paceline.adapters.executor.virtual_ip import locate
from paceline.adapters.interfaces import Interface


def interface(*addresses, has_arp=True):
    packed = frozenset((x.ip.packed, x.netmask.packed) for x in map(ip_interface, addresses))
    return Interface(is_enabled=False, has_carrier=False, has_arp=has_arp, addresses=packed)


INTERFACES = {
    "eth0": interface("192.0.2.30/24", "192.0.2.50/24", "2001:db8::30/64"),
    "eth1": interface("192.0.2.32/32", "192.0.2.50/25"),
    "dummy0": interface("192.0.2.30/32", "192.0.2.40/32", has_arp=False),
}


@pytest.mark.parametrize(
    ("given", "found"),
    [
        ("ip=192.0.2.30", "eth0 24"),
        ("ip=2001:DB8:0::30", "eth0 64"),
        ("ip=192.0.2.30 nic=eth0:web", "eth0:web 24"),
        ("ip=192.0.2.30 netmask=32", "eth0 32"),
        ("ip=192.0.2.30 unique_clone_address=true", "eth1 32"),
        ("ip=192.0.2.40 nic=dummy0", "dummy0 32"),
        ("ip=192.0.2.40", ""),
        ("ip=192.0.2.30 nic=eth1", ""),
        ("ip=192.0.2.50", ""),
        ("ip=192.0.2.99", ""),
    ],
)
def test_only_an_unambiguous_address_is_located_and_given_values_stay(given, found):
    parameters = [each.split("=") for each in given.split()]
    action = SimpleNamespace(parameters=parameters, meta=[("clone", "2")])
    assert " ".join(locate(action, INTERFACES).values()) == found
