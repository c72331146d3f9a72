"""Lifetimes of addresses, with the real kernel in network namespaces."""

from ipaddress import ip_address

import pytest
from tests.adapters.test_address_probes import net
from tests.harness.waiting import wait_until

from paceline.adapters.host import netlink
from paceline.adapters.host.address_lifetime import set_lifetime
from paceline.adapters.host.address_renewer import AddressRenewer

__all__ = ["net"]
pytestmark = pytest.mark.lab


def shown(net):
    return net.node.run(f"ip -o address show to {net.address}")


def limit(net, lifetime_s):
    with net.node.entered():
        set_lifetime(ip_address(net.address), lifetime_s)


def test_address_expires_without_the_route_of_its_network(net):
    routes = net.node.run("ip route; ip -6 route")
    net.give(net.node, net.address)
    limit(net, 1)
    wait_until(lambda: not shown(net), "the address to expire")
    assert net.node.run("ip route; ip -6 route") == routes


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
