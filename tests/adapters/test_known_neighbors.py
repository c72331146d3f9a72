"""Who answers ARP and neighbor discovery, with the real kernel in network namespaces."""

import time
from ipaddress import ip_address

import pytest
from tests.harness.namespaces import hosts

from paceline.adapters.host import client_network, neighbors, segment
from paceline.model.service.observation import Hearing

pytestmark = pytest.mark.lab

ALL = Hearing(gateway=True, others=True, address=True)


class Network:
    """A node, and one other machine that has the gateway's address, a host's and the service's."""

    def __init__(self, make_host, prefix, length):
        self.make_host, self.node, self.outside = make_host, make_host(), make_host()
        self.gateway, self.host, self.guest, self.service, self.own = (
            f"{prefix}{each}" for each in (1, 7, 8, 30, 31)
        )
        self.length, self.networks = length, client_network.ClientNetworks()
        self.outside.connect("eth0", self.node)
        self.give(self.node, self.own)
        for each in (self.host, self.gateway, self.service):
            self.give(self.outside, each)

    def give(self, host, address, device="eth0"):
        host.run(f"ip address add {address}/{self.length} dev {device}")

    def take(self, host, address):
        host.run(f"ip address delete {address}/{self.length} dev eth0")

    def meet(self, address):
        self.node.run(f"bash -c 'echo >/dev/udp/{address}/9'")

    def cut(self):
        self.outside.run("ip address flush dev eth0")

    def hear(self):
        with self.node.entered():
            return self.networks.hear(ip_address(self.service))


@pytest.fixture(params=[("198.51.100.", 24), ("fd00::", 64)], ids=["IPv4", "IPv6"])
def net(request, monkeypatch):
    monkeypatch.setattr(client_network, "SHARED_S", 0)
    monkeypatch.setattr(segment, "TABLES_S", 0)
    with hosts() as make_host:
        yield Network(make_host, *request.param)


@pytest.mark.parametrize(
    "set_up",
    [
        "ip route add default via {0} table 7",
        "ip route add default nexthop via {0}9 nexthop via {0}",
        "ip route add default via {0}; ip neighbor add {0} dev eth0 lladdr 02:00:00:00:00:09",
    ],
    ids=["other table", "multipath", "static entry"],
)
def test_gateway_is_heard_and_the_neighbor_table_stays(net, set_up):
    net.node.run(set_up.format(net.gateway))
    before = net.node.run("ip neighbor")
    assert net.hear() == ALL
    assert net.node.run("ip neighbor") == before


def test_gateway_outside_the_prefix_is_heard(net):
    gateway = "fe80::1" if ":" in net.own else "10.9.9.1"
    net.give(net.outside, gateway)
    net.node.run(f"ip route add default via {gateway} dev eth0 onlink")
    assert net.hear() == ALL


def test_gateway_and_hosts_are_still_asked_after_the_kernel_forgot_them(net):
    net.node.run(f"ip route add default via {net.gateway}")
    net.meet(net.host)
    assert net.hear() == ALL
    net.node.run(f"ip route delete default via {net.gateway}; ip neighbor flush all")
    net.take(net.outside, net.gateway)
    assert net.hear() == Hearing(gateway=False, others=True, address=True)


def test_living_host_is_found_among_many_dead_ones_and_then_always_asked(net, monkeypatch):
    monkeypatch.setattr(segment, "WAITS_S", (0.1, 0.2))
    for number in (2, 3, 4, 5, 6):
        dead = f"{net.gateway[:-1]}{number} dev eth0 lladdr 02:00:00:00:00:0{number}"
        net.node.run(f"ip neighbor add {dead} nud reachable")
    net.node.run(f"ip neighbor add {net.host} dev eth0 lladdr 02:00:00:00:00:07 nud stale")
    assert any(net.hear().others for _ in range(3))
    assert all(net.hear().others for _ in range(3))


def test_host_that_answered_last_is_heard_as_soon_as_an_outage_ends(net, monkeypatch):
    monkeypatch.setattr(segment, "WAITS_S", (0.1, 0.2))
    net.meet(net.host)
    assert net.hear().others
    net.node.run(f"ip neighbor delete {net.host} dev eth0")
    for number in range(40, 50):
        dead = f"{net.gateway[:-1]}{number} dev eth0 lladdr 02:00:00:00:00:{number}"
        net.node.run(f"ip neighbor add {dead} nud stale")
    net.take(net.outside, net.host)
    assert not net.hear().others
    net.give(net.outside, net.host)
    assert net.hear().others


def test_hosts_count_on_a_macvlan_interface(net):
    net.take(net.node, net.own)
    net.node.run("ip link add mac0 link eth0 up type macvlan; ip link show mac0")
    net.give(net.node, net.own, "mac0")
    net.meet(net.host)
    assert net.hear() == Hearing(others=True, address=True)


def test_holder_neither_waits_for_its_address_nor_asks_in_its_name(net, monkeypatch):
    monkeypatch.setattr(segment, "WAITS_S", (3600,))
    net.take(net.outside, net.service)
    net.take(net.node, net.own)
    net.give(net.node, net.service)
    net.node.run(f"ip route add default via {net.gateway}")
    assert net.hear() == Hearing(gateway=True, others=True)
    assert net.service not in net.outside.run("ip neighbor")


def test_guest_on_the_own_bridge_does_not_count(net):
    net.node.connect("guest0", guest := net.make_host())
    net.take(net.node, net.own)
    net.node.run("""
        ip link add br0 type bridge mcast_snooping 0
        ip link set eth0 master br0; ip link set guest0 master br0
        ip link set br0 up; ip link show br0
    """)
    net.give(net.node, net.own, "br0")
    net.give(guest, net.guest)
    net.meet(net.guest)
    assert net.hear() == Hearing(address=True)
    net.meet(net.host)
    assert net.hear() == Hearing(others=True, address=True)
    net.cut()
    assert net.hear() == Hearing()


@pytest.mark.parametrize("change", ["ip link set eth0 arp off", "ip address flush dev eth0"])
def test_network_without_arp_or_beyond_a_router_cannot_be_asked(net, change):
    net.node.run(change)
    assert net.hear() is None


def test_many_questions_stay_below_the_rate_that_switches_allow(net):
    began_s = time.monotonic()
    assert all(net.hear().address for _ in range(16))
    assert time.monotonic() - began_s > 1


def test_hardware_address_of_another_host_is_found(net):
    hardware = net.outside.run("ip -brief link show eth0").split()[2]
    with net.node.entered():
        host = ip_address(net.host)
        free = [host + 100 + number for number in range(20)]
        assert neighbors.find_hardware([ip_address(net.own), *free, host]) == {host: hardware}
        assert neighbors.read_interfaces() == {f"{net.own}/{net.length}": "eth0"}
