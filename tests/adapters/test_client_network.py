"""The test of carrier and gateway before a fence race, with the real kernel in namespaces."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from ipaddress import ip_address
from types import SimpleNamespace

import pytest
from tests.adapters.test_address_probes import net
from tests.daemon.test_driver import FakeClock
from tests.daemon.test_server import ask, talk

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.host.client_network import ClientNetworks, is_unreachable
from paceline.adapters.host.known_hosts import KnownHosts
from paceline.adapters.host.places import find_place
from paceline.api.service_checks import PROBES_MAX, WatchDriver
from paceline.daemon.stateless import StatelessAddresses
from paceline.model.address_probe import Obstacle
from paceline.model.client_network import Connection, VirtualAddress
from paceline.model.service.observation import Hearing
from paceline.replica.effects import ProbeNetwork
from paceline.services.questions import AskNetwork

__all__ = ["net"]
pytestmark = pytest.mark.lab


def watch(net, *addresses):
    """Return a function that runs the test on the node."""
    with net.node.entered():
        networks = ClientNetworks()

    def run():
        with net.node.entered():
            return networks.test(addresses)

    return run


@pytest.mark.parametrize("kind", ["address", "nic", "none", "foreign", "invalid"])
def test_gateway_and_carrier_decide(net, kind):
    addresses = {
        "address": [VirtualAddress(ip=net.address)],
        "nic": [VirtualAddress(ip=net.address, interface="eth0")],
        "none": [],
        "foreign": [VirtualAddress(ip="203.0.113.9")],
        "invalid": [VirtualAddress(ip="web"), VirtualAddress(ip=net.address, interface="gone")],
    }
    connection = watch(net, *addresses[kind])
    assert connection() is Connection.CONNECTED
    net.node.run(f"ip route add default via {net.gateway}")
    assert connection() is Connection.NO_GATEWAY
    net.give(net.other, net.gateway)
    assert connection() is Connection.CONNECTED
    net.node.run("ip link set eth0 down")
    assert connection() is Connection.NO_CARRIER


def test_pulled_cable_is_noticed_without_a_gateway(net):
    net.other.run("ip link set eth0 down; ip link show eth0")
    net.node.run("ip link show eth0")
    assert watch(net, VirtualAddress(ip=net.address))() is Connection.NO_CARRIER


def test_other_network_counts_only_if_it_has_a_virtual_ip(net):
    net.node.connect("eth1", net.make_host())
    net.node.run("ip address add 203.0.113.2/24 dev eth1; ip route add default via 203.0.113.1")
    first, second = VirtualAddress(ip=net.address), VirtualAddress(ip="203.0.113.9")
    assert watch(net, first)() is Connection.CONNECTED
    assert watch(net, first, second)() is Connection.NO_GATEWAY


def test_device_is_unreachable_only_if_it_is_local_and_silent(net):
    def unreachable():
        with net.node.entered():
            hosts = (net.gateway, net.address, "203.0.113.9", "localhost")
            return [each for each in hosts if is_unreachable(each, ())]

    net.give(net.node, net.address)
    assert unreachable() == [net.gateway]
    net.give(net.other, net.gateway)
    assert unreachable() == []


@pytest.mark.smoke
@pytest.mark.parametrize("net", [("198.51.100.", 24)], indirect=True, ids=["IPv4"])
def test_daemon_tells_the_replica_what_it_has_found(net):
    async def probe_network(**more):
        events = asyncio.Queue()
        probe = ProbeNetwork(
            operation_id="1", addresses=(), target="n", devices=(net.address,), **more
        )
        with net.node.entered():
            StatelessAddresses(
                events.put_nowait, FakeClock(), net.networks, print, print
            ).carry_out(probe)
        return await asyncio.wait_for(events.get(), 60)

    net.node.run(f"ip route add default via {net.gateway}")
    found = asyncio.run(probe_network())
    assert (found.connection, found.is_device_unreachable) == (Connection.NO_GATEWAY, True)
    found = asyncio.run(probe_network(is_for_clients=False))
    assert (found.connection, found.is_device_unreachable) == (Connection.CONNECTED, True)


def judge(net):
    """Return what the survey, the probe and the fence race find, after the holder has gone."""
    addresses = [VirtualAddress(ip=net.address)]
    net.give(net.other, net.address)
    with net.node.entered():
        surveyed = net.networks.survey(addresses).get(net.address, Obstacle.NONE)
        net.other.run(f"ip address delete {net.address}/{net.length} dev eth0")
        raced = net.networks.test(addresses)
    return surveyed, net.probe(), raced


@pytest.mark.parametrize("is_default", [True, False])
def test_gateway_counts_only_once_it_has_answered(net, is_default):
    far = "fd09::/64" if ":" in net.address else "203.0.113.0/24"
    net.node.run(f"ip route add {'default' if is_default else far} via {net.gateway}")
    # After 5 s, the other host would introduce its link-local address, which then counts as a host.
    net.other.run("echo 3600 >/proc/sys/net/ipv6/neigh/eth0/delay_first_probe_time")
    connected = (Obstacle.NONE, Obstacle.NONE, Connection.CONNECTED)
    assert judge(net) == connected
    net.give(net.other, net.gateway)
    assert judge(net) == connected
    net.other.run(f"ip address delete {net.gateway}/{net.length} dev eth0")
    assert judge(net) == (Obstacle.NO_GATEWAY, Obstacle.NO_GATEWAY, Connection.NO_GATEWAY)
    assert list(map(str, net.ignored)) == [net.gateway] * is_default


def test_node_that_hears_nobody_still_needs_its_default_gateway(net):
    net.node.run(f"ip route add default via {net.gateway}")
    with net.node.entered():
        found = net.networks.survey([VirtualAddress(ip=x) for x in (net.address, "203.0.113.9")])
    assert found == {net.address: Obstacle.NO_GATEWAY, "203.0.113.9": Obstacle.CUT_OFF}


def test_another_host_allows_a_takeover_but_does_not_open_the_fence_gate(net):
    addresses = [VirtualAddress(ip=net.address)]
    net.give(net.other, net.gateway)
    net.node.run(f"ip route add default via {net.gateway}; ping -c1 {net.prefix}32")
    with net.node.entered():
        net.networks.survey(addresses)
        net.other.run(f"ip address delete {net.gateway}/{net.length} dev eth0")
        assert net.networks.survey(addresses) == {}
        assert net.networks.test(addresses) is Connection.NO_GATEWAY
        net.give(net.other, net.address)  # That host is the holder now, and would be lost with it.
        assert net.networks.survey(addresses) == {net.address: Obstacle.NO_GATEWAY}


def test_gateway_that_has_answered_only_the_watch_counts_in_a_fence_race(net):
    far = "fd09::/64" if ":" in net.address else "203.0.113.0/24"
    net.node.run(f"ip route add {far} via {net.gateway}")
    net.give(net.other, net.gateway)
    net.give(net.node, net.address)
    with net.node.entered():
        assert net.networks.hear(ip_address(net.address)).gateway
        net.other.run(f"ip address delete {net.gateway}/{net.length} dev eth0")
        assert net.networks.test([VirtualAddress(ip=net.address)]) is Connection.NO_GATEWAY


@pytest.mark.smoke
@pytest.mark.parametrize("net", [("198.51.100.", 24)], indirect=True, ids=["IPv4"])
def test_watch_gets_its_answers_from_the_probe_of_the_daemon(net, tmp_path):
    daemon = DaemonClient({"PACELINE_RUNTIME_DIR": str(tmp_path)})
    watch = WatchDriver(daemon, tmp_path, None)

    def hear(address):
        return watch._reply_to(AskNetwork(resource="web", address=address), print)

    async def say(reader, writer, _notes):
        heard = Hearing(gateway=True, others=True, address=True)
        assert await asyncio.to_thread(hear, net.address) == heard
        assert await asyncio.to_thread(hear, "203.0.113.9") is None
        assert (await ask(reader, writer, {"do": "hear", "address": "x"}))["code"] == "bad-request"

    net.node.run(f"ip route add default via {net.gateway}")
    net.give(net.other, net.gateway)
    net.give(net.other, net.address)
    with net.node.entered():
        talk(tmp_path, say, surveys=True)
    assert hear(net.address) is None


def test_questions_of_the_watch_do_not_change_whom_the_first_takeover_asks(net):
    net.node.run(f"ip route add default via {net.gateway}")
    for each in (net.gateway, net.address):
        net.give(net.other, each)
    for number in range(40, 50):
        dead = f"{net.prefix}{number} dev eth0 lladdr 02:00:00:00:00:{number}"
        net.node.run(f"ip neighbor add {dead} nud stale")
    with net.node.entered():
        assert net.networks.hear(ip_address(net.address)).gateway
        place = find_place(ip_address(net.address), set())
        assert net.networks.known_hosts(place).choose(place, set()) == KnownHosts().choose(
            place, set()
        )


def test_question_about_an_own_address_does_not_wait_behind_those_of_a_standby(net, tmp_path):
    asked, ended = threading.Semaphore(0), threading.Event()

    def hear(address):
        if address == net.address:
            asked.release()
            ended.wait()
        return {"others": True}

    watch = WatchDriver(SimpleNamespace(hear=hear), tmp_path, None)
    with net.node.entered(), ThreadPoolExecutor(PROBES_MAX + 1) as threads:
        try:
            for _ in range(PROBES_MAX):
                threads.submit(watch._hear, net.address)
                assert asked.acquire(timeout=20)
            assert threads.submit(watch._hear, f"{net.prefix}31").result(20).others
        finally:
            ended.set()
