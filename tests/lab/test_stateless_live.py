"""A stateless address on real nodes, with the unchanged IPaddr2 and a client that only pings."""

import time

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.layout import CLIENT, PUBLIC, address

pytestmark = pytest.mark.lab

IPV4, IPV6 = "192.168.222.30", "fd00:222::30"
TOKEN_MS = 10_000
"""So long that a takeover cannot be the work of a new ring, and that a pause loses no node."""


def connect(lab, member):
    """Give a member an IPv6 address, and a node the client as its gateway."""
    number = address(member.name, PUBLIC).rpartition(".")[2]
    member.shell(f"ip address replace fd00:222::{number}/64 dev {PUBLIC.device} nodad").check()
    if member.name != CLIENT:
        member.shell(
            f"ip route replace default via {address(CLIENT, PUBLIC)}"
            " && ip -6 route replace default via fd00:222::1"
        ).check()


@pytest.fixture(scope="module")
def lab():
    with CheckedLab("stateless", nodes=2, token_ms=TOKEN_MS) as made:
        for member in (*made.nodes, made.client):
            connect(made, member)
        set_up(made, print)
        made.nodes[0].shell(
            "set -e; pcs stonith create power fence_lab; pcs cluster cib new.xml\n"
            f"pcs -f new.xml resource create v4 IPaddr2 ip={IPV4} cidr_netmask=24 group web\n"
            f"pcs -f new.xml resource create v6 IPaddr2 ip={IPV6} cidr_netmask=64 group web\n"
            "pcs -f new.xml resource meta web paceline-stateless=true resource-stickiness=100\n"
            "pcs cluster cib-push new.xml --config --wait"
        ).check()
        yield made


def has_both(node):
    shown = node.shell("ip -o address").out
    return f" {IPV4}/" in shown and f" {IPV6}/" in shown


def has_any(node):
    shown = node.shell("ip -o address").out
    return f" {IPV4}/" in shown or f" {IPV6}/" in shown


def at_rest(lab):
    """Return the holder and its successor."""
    lab.nodes[0].shell("pcs status wait 120").check()
    holder, other = sorted(lab.nodes, key=has_both, reverse=True)
    assert has_both(holder) and not has_any(other)
    return holder, other


def clients_reach(lab, node):
    """Say whether both addresses answer, and the client has the node's MAC for them."""
    mac = node.shell(f"cat /sys/class/net/{PUBLIC.device}/address").check().out.strip()
    script = "ping -c1 -W1 {0} >/dev/null && ip neighbour show {0}"
    return all(mac in lab.client.shell(script.format(each)).out for each in (IPV4, IPV6))


def count_in_log(lab, node, code):
    return sum(text.count(code) for text in lab.logs(node.name).values())


def test_after_a_pause_one_node_holds_the_addresses_and_nobody_is_fenced(lab):
    holder, successor = at_rest(lab)
    assert clients_reach(lab, holder)
    lab.hang(holder.name)
    wait_until(lambda: has_both(successor), "the takeover")
    lab.thaw(holder.name)
    wait_until(lambda: not has_any(holder), "the old holder to give the addresses up")
    assert at_rest(lab)[0].name == successor.name
    assert clients_reach(lab, successor)
    assert count_in_log(lab, successor, "without waiting for fencing") >= 2
    assert [each for each in lab.ledger() if each.verb in ("off", "reboot")] == []


def test_frozen_programs_do_not_lose_the_addresses_that_their_kernel_answers_for(lab):
    holder, successor = at_rest(lab)
    before = count_in_log(lab, successor, "another host answers")
    lab.freeze(holder.name)
    wait_until(lambda: count_in_log(lab, successor, "another host answers") > before, "a probe")
    assert not has_any(successor)
    lab.thaw(holder.name)
    assert at_rest(lab)[0].name == holder.name


@pytest.mark.expects("node loss")
def test_cut_of_corosync_alone_gives_one_holder_without_fencing(lab):
    holder, other = at_rest(lab)
    holder.shell("pcs property set stonith-enabled=false --force").check()
    chain = "type filter hook input priority 0; udp dport 5405-5412 drop;"
    rules = f"table inet cut {{ chain in {{ {chain} }}; }}"
    for node in lab.nodes:
        node.shell(f"echo '{rules}' | nft -f -").check()

    def is_alone():
        assert not has_any(other)
        return f"OFFLINE: [ {holder.name} ]" in other.shell("crm_mon -1").out

    wait_until(is_alone, "a partition")
    for _ in range(5):
        time.sleep(1)
        assert is_alone()
    lab.shell_everywhere("nft delete table inet cut")
    wait_until(lambda: "[ worker1 worker2 ]" in other.shell("crm_mon -1").out, "one cluster")
    holder.shell("pcs property set stonith-enabled=true").check()
    assert at_rest(lab)[0].name == holder.name


def test_pulled_plug_moves_the_addresses_although_fencing_fails(lab):
    holder, successor = at_rest(lab)
    lab.break_power(holder.name)
    lab.crash(holder.name)
    wait_until(lambda: clients_reach(lab, successor), "the takeover")
    assert "UNCLEAN" not in successor.shell("crm_mon -1").out
    wait_until(lambda: "failed" in successor.shell("pcs stonith history").out, "a failed fencing")
    assert clients_reach(lab, successor)
    assert successor.shell("pcs status").out.count("Failed Resource Actions") == 0
