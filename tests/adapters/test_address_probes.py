"""Probes and announcements of stateless addresses, with the real kernel in network namespaces."""

import asyncio
import threading

import pytest
from tests.harness.namespaces import hosts
from tests.harness.waiting import wait_until

from paceline.adapters.host import address_probes
from paceline.adapters.host.address_probes import AddressProbes
from paceline.adapters.host.client_network import ClientNetworks
from paceline.model.address_probe import AddressProbe, Obstacle

pytestmark = pytest.mark.lab


class Network:
    """Two hosts at the ends of one cable. Threads inherit the namespace of their creator."""

    def __init__(self, make_host, prefix, length):
        self.make_host, self.node, self.other = make_host, make_host(), make_host()
        self.address, self.gateway, self.length = f"{prefix}30", f"{prefix}1", length
        self.other.connect("eth0", self.node)
        self.give(self.node, f"{prefix}31")
        self.give(self.other, f"{prefix}32")
        self.prefix, self.ignored = prefix, []
        with self.node.entered():
            self.networks = ClientNetworks(self.ignored.append)

    def give(self, host, address, device="eth0"):
        host.run(f"ip address add {address}/{self.length} dev {device}")

    async def ask(self, host, *, has_rival=True, claim_ms=0, **more):
        answers = asyncio.Queue()
        self.probes = probes = AddressProbes(
            answers.put_nowait, asyncio.get_running_loop(), self.networks
        )
        with host.entered():
            probes.probe(AddressProbe(number=1, address=self.address, has_rival=has_rival, **more))
        self.answer = answer = await asyncio.wait_for(answers.get(), 20)
        probes.claim(self.address, claim_ms)
        return answer.obstacle

    def probe(self, **more):
        return asyncio.run(self.ask(self.node, **more))


@pytest.fixture(params=[("198.51.100.", 24), ("fd00::", 64)], ids=["IPv4", "IPv6"])
def net(request):
    with hosts() as make_host:
        yield Network(make_host, *request.param)


def test_address_is_free_until_a_host_has_it(net):
    assert net.probe() is Obstacle.NONE
    net.give(net.other, net.address)
    assert net.probe() is Obstacle.ANSWERED


@pytest.mark.parametrize("setting", ["arp_ignore=1", "arp_ignore=2", "arp_filter=1", "rp_filter=1"])
@pytest.mark.parametrize("net", [("198.51.100.", 32)], indirect=True, ids=["IPv4"])
def test_holder_with_strict_arp_settings_answers(net, setting):
    name, value = setting.split("=")
    net.node.run("ip address add 198.51.100.33/24 dev eth0")
    net.other.run(f"echo {value} >/proc/sys/net/ipv4/conf/all/{name}")
    net.give(net.other, net.address)
    assert net.probe() is Obstacle.ANSWERED


def test_only_a_node_with_a_rival_needs_the_gateway(net):
    net.node.run(f"ip route add default via {net.gateway}")
    assert (net.probe(), net.probe(has_rival=False)) == (Obstacle.NO_GATEWAY, Obstacle.NONE)
    net.give(net.other, net.gateway)
    assert net.probe() is Obstacle.NONE


@pytest.mark.parametrize("kind", ["", "macvlan"])
def test_host_stands_in_for_the_gateway_unless_it_could_be_a_guest(net, kind):
    if kind:
        net.node.run(f"ip address delete {net.prefix}31/{net.length} dev eth0")
        net.node.run(f"ip link add mac0 link eth0 up type {kind}; ip link show mac0")
        net.give(net.node, f"{net.prefix}31", "mac0")
    net.node.run(f"ip route add default via {net.gateway}")
    net.node.run(f"bash -c 'echo >/dev/udp/{net.prefix}32/9'")
    assert net.probe() is (Obstacle.NO_GATEWAY if kind else Obstacle.NONE)


def test_only_a_node_with_a_rival_needs_a_carrier(net):
    net.other.run("ip link set eth0 down; ip link show eth0")
    net.node.run("ip link show eth0")
    assert (net.probe(), net.probe(has_rival=False)) == (Obstacle.CUT_OFF, Obstacle.NONE)


@pytest.mark.parametrize("net", [("198.51.100.", 24)], indirect=True, ids=["IPv4"])
def test_probe_gives_way_to_a_node_that_is_starting_the_address(net, monkeypatch):
    monkeypatch.setattr(address_probes, "CLAIM_MS", 60_000)

    async def story():
        assert await net.ask(net.other, claim_ms=60_000) is Obstacle.NONE
        first = net.probes
        monkeypatch.setattr(address_probes, "REQUESTS", 200)  # The first may be slow to repeat.
        try:
            assert await net.ask(net.node) is Obstacle.CLAIMED
        finally:
            first.claim(net.address, 0)

    asyncio.run(story())


@pytest.mark.parametrize("net", [("198.51.100.", 24)], indirect=True, ids=["IPv4"])
def test_probe_whose_thread_dies_is_answered(net, monkeypatch):
    died = threading.Event()
    monkeypatch.setattr(threading, "excepthook", lambda _: died.set())
    monkeypatch.setattr(net.networks, "known_hosts", lambda *_: 1 / 0)
    assert net.probe() is Obstacle.CUT_OFF
    assert died.wait(20)


def test_probe_asks_on_the_configured_interface_and_not_on_another_in_the_network(net):
    net.node.run("ip address flush dev eth0 scope global; ip link set eth0 down")
    net.node.run("ip link set eth0 name eth1; ip link set eth1 up; ip link show eth1")
    net.other.run("ip link show eth0")
    net.make_host().connect("eth0", net.node)
    net.give(net.node, net.gateway)
    assert net.probe(interface="eth1") is Obstacle.NONE
    net.give(net.other, net.address)
    assert net.probe(interface="eth1") is Obstacle.ANSWERED
    assert net.probe(interface="eth9") is Obstacle.CUT_OFF


@pytest.mark.parametrize("is_in_own_network", [True, False])
def test_announcement_replaces_the_mac_that_a_client_knows(net, is_in_own_network):
    if not is_in_own_network:
        net.node.run("ip address flush dev eth0 scope global")
    old = "02:00:00:00:00:09"
    net.other.run(f"ip neighbor add {net.address} dev eth0 lladdr {old} nud stale")
    net.node.run(f"ip address add {net.address} dev eth0")

    async def story():
        with net.node.entered():
            AddressProbes(print, asyncio.get_running_loop(), net.networks).announce(net.address)

    asyncio.run(story())
    wait_until(lambda: old not in net.other.run("ip neighbor"), "the new MAC")


def test_holder_is_heard_only_if_a_host_answers_and_no_other_holder_does(net):
    def is_heard():
        net.probe(is_held=True)
        return net.answer.is_heard

    net.give(net.node, net.address)
    net.node.run("ip neighbor flush all")
    assert not is_heard()
    net.other.run(f"ping -c1 {net.address}")
    assert is_heard()
    net.give(net.other, net.address)
    assert not is_heard()


def test_any_known_host_stands_in_for_a_silent_gateway(net):
    net.node.run(f"ip route add default via {net.gateway}")
    net.node.run(f"ip neighbor add {net.prefix}32 dev eth0 lladdr 02:00:00:00:00:32 nud stale")
    for dead in range(10, 15):
        entry = f"{net.prefix}{dead} dev eth0 lladdr 02:00:00:00:00:{dead}"
        net.node.run(f"ip neighbor add {entry} nud reachable")
    assert Obstacle.NONE in (net.probe() for _ in range(3))
    assert net.answer.is_heard


def test_node_that_knows_no_host_asks_a_client_that_looks_for_the_address(net):
    net.node.run(f"ip route add default via {net.gateway}")
    assert net.probe() is Obstacle.NO_GATEWAY

    def is_free():
        net.other.run(f"ping -c1 -W0.1 {net.address} || true")
        return net.probe() is Obstacle.NONE

    wait_until(is_free, "the client's answer")


@pytest.mark.parametrize("is_forgotten", [False, True])
def test_guest_of_a_node_that_is_cut_off_does_not_count(net, is_forgotten):
    guest = net.make_host()
    net.node.connect("guest", guest)
    net.node.run(
        "ip address flush dev eth0; ip link add br0 up type bridge;"
        "ip link set eth0 master br0; ip link set guest master br0; ip link show br0"
    )
    net.give(net.node, f"{net.prefix}31", "br0")
    net.give(guest, f"{net.prefix}40")
    net.give(net.other, net.gateway)
    net.node.run(f"ip route add default via {net.gateway}")
    net.node.run(f"ping -c1 {net.prefix}40; ping -c1 {net.prefix}32")
    with net.node.entered():
        net.networks.survey([])
    net.other.run(f"ip address delete {net.gateway}/{net.length} dev eth0")
    assert net.probe() is Obstacle.NONE
    net.other.run("ip address flush dev eth0")
    if is_forgotten:
        net.node.run("ip link set guest type bridge_slave fdb_flush")
    assert net.probe() is Obstacle.NO_GATEWAY


def probe_many(net, addresses, then=lambda _: None):
    async def story():
        answers = asyncio.Queue()
        probes = AddressProbes(answers.put_nowait, asyncio.get_running_loop(), net.networks)
        with net.node.entered():
            for address in addresses:
                probes.probe(AddressProbe(number=1, address=address, has_rival=True))
        found = [await asyncio.wait_for(answers.get(), 20) for _ in addresses]
        then(probes)
        return {each.probe.address: each.obstacle for each in found}

    return asyncio.run(story())


def test_many_addresses_share_a_socket_and_each_gets_its_own_answer(net, monkeypatch):
    monkeypatch.setattr(address_probes, "GATHER_S", 0.5)
    opened, open_link = [], address_probes.Solicitor
    monkeypatch.setattr(address_probes, "Solicitor", lambda *x: opened.append(x) or open_link(*x))
    taken, free = ([f"{net.prefix}{n}" for n in range(start, 200, 2)] for start in (100, 101))
    net.other.run(";".join(f"ip address add {each}/{net.length} dev eth0" for each in taken))
    own, distant = f"{net.prefix}31", "203.0.113.9"
    assert probe_many(net, [*taken, own, distant, *free]) == {
        **dict.fromkeys(taken, Obstacle.ANSWERED),
        **dict.fromkeys((own, *free), Obstacle.NONE),
        distant: Obstacle.CUT_OFF,
    }
    assert len(opened) == 1


@pytest.mark.parametrize("net", [("198.51.100.", 24)], indirect=True, ids=["IPv4"])
def test_addresses_that_were_probed_together_are_claimed_one_by_one(net, monkeypatch):
    monkeypatch.setattr(address_probes, "CLAIM_MS", 60_000)
    ended, claimed = addresses = f"{net.prefix}40", f"{net.prefix}41"
    first = []
    probe_many(net, addresses, first.append)
    first[0].claim(ended, 0)
    net.node, net.other = net.other, net.node
    try:
        wanted = {ended: Obstacle.NONE, claimed: Obstacle.CLAIMED}
        monkeypatch.setattr(address_probes, "CLAIM_MS", 0)
        wait_until(lambda: probe_many(net, addresses) == wanted, "one claim to end")
    finally:
        first[0].claim(claimed, 0)


@pytest.mark.parametrize("net", [("198.51.100.", 24)], indirect=True, ids=["IPv4"])
def test_address_whose_turn_is_far_off_is_claimed_when_another_node_probes(net, monkeypatch):
    monkeypatch.setattr(address_probes, "CLAIM_MS", 60_000)
    monkeypatch.setattr(address_probes, "CLAIMS_PER_GAP", 0)
    addresses, first = [f"{net.prefix}{number}" for number in range(40, 90)], []
    probe_many(net, addresses, first.append)
    net.node, net.other = net.other, net.node
    monkeypatch.setattr(address_probes, "REQUESTS", 200)  # The first may be slow to answer.
    try:
        assert probe_many(net, addresses) == dict.fromkeys(addresses, Obstacle.CLAIMED)
    finally:
        for each in addresses:
            first[0].claim(each, 0)
