"""Lifetimes of addresses, with the real kernel in network namespaces."""

import os
import re
import shutil
import signal
import subprocess
import sys
from ipaddress import ip_address
from itertools import permutations
from unittest.mock import Mock

import pytest
from tests.adapters.test_address_probes import net
from tests.harness.waiting import wait_until

from paceline.adapters.host import netlink, network_tables
from paceline.adapters.host.address_lifetime import FOREVER, set_lifetimes
from paceline.adapters.host.address_renewer import FOLDER, AddressRenewer
from paceline.model.client_network import VirtualAddress

__all__ = ["net"]
pytestmark = pytest.mark.lab
ONLY_IPV4 = pytest.mark.parametrize("net", [("198.51.100.", 24)], indirect=True, ids=["IPv4"])
ONLY_IPV6 = pytest.mark.parametrize("net", [("fd00::", 64)], indirect=True, ids=["IPv6"])
ROUTE = "ip route add fd07::/64 dev eth0 metric 100"
OWN_SETTINGS = {
    "NetworkManager": f"ip address add fd07::1/64 dev eth0 noprefixroute; {ROUTE} proto kernel",
    "DHCPv6": f"ip address add fd07::1/128 dev eth0; {ROUTE} proto kernel",
    "advertised": f"{ROUTE} proto ra expires 900 pref high",
    "static": f"{ROUTE} proto static mtu 1400",
    "SLAAC": f"ip address add fd07::1/64 dev eth0 valid_lft 900 preferred_lft 900; {ROUTE}",
}
"""Ways in which a node gets its own route to the network of a virtual IP."""


def shown(net):
    return net.node.run(f"ip -o address show to {net.address}")


def limit(net, lifetime_s, *addresses):
    with net.node.entered():
        set_lifetimes(set(map(ip_address, addresses or [net.address])), lifetime_s)


def test_address_expires_without_the_route_of_its_network(net):
    routes = net.node.run("ip route; ip -6 route")
    net.give(net.node, net.address)
    limit(net, 1)
    wait_until(lambda: not shown(net), "the address to expire")
    assert net.node.run("ip route; ip -6 route") == routes


def own_route(net):
    """Return the route with metric 100, without the seconds that it has left."""
    return re.sub(r"expires \d\d\dsec", "expires", net.node.run("ip -6 route show metric 100"))


@ONLY_IPV6
@pytest.mark.parametrize(
    "lifetimes_s",
    [pytest.param((8, 8), marks=pytest.mark.smoke), (8, FOREVER), (FOREVER,)],
    ids=str,
)
@pytest.mark.parametrize("metric", [100, 256])
@pytest.mark.parametrize("setting", OWN_SETTINGS)
def test_lifetime_changes_no_route_that_the_node_had_before(net, setting, metric, lifetimes_s):
    """IPaddr2 gives the address the metric of that route, from resource-agents 4.15 on."""
    net.node.run(f"{OWN_SETTINGS[setting]}; ip address add fd07::30/64 dev eth0 metric {metric}")
    before = own_route(net)
    for lifetime_s in lifetimes_s:
        limit(net, lifetime_s, "fd07::30")
    assert before.startswith("fd07::/64") and own_route(net) == before


@ONLY_IPV6
def test_route_stops_expiring_when_the_node_gets_an_address_of_its_own(net):
    net.give(net.node, "fd07::30")
    limit(net, 8, "fd07::30")
    net.node.run("ip address add fd07::1/64 dev eth0 noprefixroute")
    limit(net, 8, "fd07::30")
    route = net.node.run("ip -6 route show fd07::/64")
    assert route and "expires" not in route


@ONLY_IPV6
@pytest.mark.smoke
@pytest.mark.parametrize("is_later", [False, True])
def test_only_a_static_route_is_left_after_the_virtual_ip(net, is_later):
    net.give(net.node, "fd07::30")
    if is_later:
        limit(net, 8, "fd07::30")
    net.node.run("ip route add fd07::/64 dev eth0 mtu 1400")
    limit(net, 8, "fd07::30")
    net.node.run("ip address delete fd07::30/64 dev eth0")
    (route,) = net.node.run("ip -6 route show fd07::/64").splitlines()
    assert "mtu 1400" in route and "expires" not in route


@ONLY_IPV6
def test_route_that_only_the_virtual_ip_needs_expires_with_it(net):
    net.node.run("ip route add fd07::/64 dev eth0 table 7")
    net.give(net.node, "fd07::30")
    limit(net, 60, "fd07::30")
    assert "expires" in net.node.run("ip -6 route show fd07::/64")


def test_deprecated_address_stays_deprecated(net):
    net.node.run(f"ip address add {net.address}/{net.length} dev eth0 preferred_lft 0")
    limit(net, 600)
    assert "preferred_lft 0sec" in shown(net)


def test_renewal_does_not_bring_back_an_address_that_has_just_stopped(net, monkeypatch):
    def stop_first(*arguments, **options):
        monkeypatch.undo()
        net.node.run(f"sleep 0.1; ip address delete {net.address}/{net.length} dev eth0")
        netlink.change(*arguments, **options)

    net.give(net.node, net.address)
    monkeypatch.setattr(netlink, "change", stop_first)
    limit(net, 600)
    assert not shown(net)


def test_process_makes_a_released_address_permanent_and_ends(net, tmp_path):
    net.give(net.node, net.address)
    renewer = AddressRenewer(tmp_path)
    with net.node.entered():
        renewer.choose([net.address])
        try:
            assert renewer.keep_running()
            wait_until(lambda: "dynamic" in shown(net), "a lifetime")
        finally:
            AddressRenewer(tmp_path).choose([])
        wait_until(lambda: not renewer.keep_running(), "the process to end")
    assert "valid_lft forever preferred_lft forever" in shown(net)


@pytest.mark.parametrize("end", ["terminated", "folder removed"])
def test_process_leaves_no_lifetime_behind(net, tmp_path, end):
    net.give(net.node, net.address)
    renewer = AddressRenewer(tmp_path)
    with net.node.entered():
        renewer.choose([net.address])
        renewer.keep_running()
    (pid,) = renewer._children
    try:
        wait_until(lambda: "dynamic" in shown(net), "a lifetime")
    finally:
        if end == "terminated":
            os.kill(pid, signal.SIGTERM)
        else:
            shutil.rmtree(tmp_path / FOLDER)
        os.waitpid(pid, 0)
    assert "valid_lft forever" in shown(net)


@ONLY_IPV4
def test_renewal_keeps_labels_routes_and_the_same_address_with_another_mask(net):
    net.node.run(
        f"ip address add {net.address}/24 dev eth0 broadcast + label eth0:web; sleep 0.1\n"
        f"ip address add {net.address}/28 dev eth0 metric 7"
    )
    before = shown(net), net.node.run("ip route show table all root 198.51.100.0/24")
    limit(net, 600)
    limit(net, FOREVER)
    assert (shown(net), net.node.run("ip route show table all root 198.51.100.0/24")) == before


@ONLY_IPV6
@pytest.mark.parametrize(("staying", "leaving"), list(permutations(("fd07::1", "fd07::2"))))
def test_route_of_two_virtual_ips_is_renewed_by_the_one_that_stays(net, staying, leaving):
    for each in (staying, leaving):
        net.give(net.node, each)
    limit(net, 60, "fd07::1", "fd07::2")
    net.node.run(f"ip address delete {leaving}/64 dev eth0")
    limit(net, FOREVER, staying)
    route = net.node.run("ip -6 route show fd07::/64")
    assert route and "expires" not in route


@ONLY_IPV4
def test_work_does_not_grow_with_the_square_of_the_addresses(net, monkeypatch):
    def count_reads(addresses):
        query.reset_mock()
        limit(net, 600, *addresses)
        with net.node.entered():
            net.networks.test([VirtualAddress(ip=each) for each in addresses])
        return query.call_count

    many = [f"198.51.100.{number}" for number in range(100, 105)]
    for each in many:
        net.give(net.node, each)
    monkeypatch.setattr(network_tables, "query", query := Mock(wraps=netlink.query))
    assert count_reads(many) == count_reads(many[:1])


@ONLY_IPV4
def test_no_address_is_overlooked_because_another_goes_while_the_table_is_read(net, monkeypatch):
    """An address that a renewal has brought back would otherwise stay."""
    gone, *staying = (f"10.9.{number // 200}.{number % 200 + 1}" for number in range(600))
    add = "".join(f"address add {each}/32 dev eth0\n" for each in (gone, *staying))
    net.node.run(f"echo '{add}' | ip -batch -")
    removals, split = [f"ip address delete {gone}/32 dev eth0"], netlink.split_messages

    def split_after_a_removal(datagram):
        if removals:
            net.node.run(removals.pop())
        return split(datagram)

    monkeypatch.setattr(netlink, "split_messages", split_after_a_removal)
    with net.node.entered():
        assert {*staying} <= {str(each.address) for each in network_tables.read_addresses(4)}


def test_renewing_process_loads_no_library():
    """It runs on every node that holds a stateless address, and each would cost it megabytes."""
    code = f"import sys, {AddressRenewer.__module__}; print(*sys.modules)"
    loaded = subprocess.run([sys.executable, "-c", code], capture_output=True, check=True).stdout
    assert not {b"msgspec", b"lxml", b"asyncio"} & {*loaded.split()}
