"""Two real nodes with one link: a pulled cable, a slow fence device, and a node that stalls."""

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.layout import CLIENT, PUBLIC, address

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.expects("node loss")]

VIP = "192.168.222.30"


@pytest.fixture
def lab():
    """worker1 is active, and would win a race by 15 s."""
    with CheckedLab("gate", nodes=2, token_ms=3000) as lab:
        lab.shell_everywhere(f"ip route replace default via {address(CLIENT, PUBLIC)}")
        set_up(lab, print)
        lab.node("worker1").shell(
            "set -e; pcs cluster link remove 1\n"
            "pcs stonith create power fence_lab pcmk_host_list='worker1 worker2'"
            " pcmk_delay_base=worker1:15s op monitor timeout=60s start timeout=60s\n"
            f"pcs resource create vip IPaddr2 ip={VIP} cidr_netmask=24\n"
            "pcs constraint location vip prefers worker1=10; pcs status wait 60"
        ).check()
        yield lab


def wait_for_failover(lab):
    two = lab.node("worker2")
    wait_until(lambda: lab.ledger(), "a fencing")
    assert {each.plug for each in lab.ledger()} == {"worker1"}
    wait_until(lambda: f" {VIP}/" in two.shell("ip -o address").out, "the address on worker2")


@pytest.mark.parametrize("fault", ["port", "interface"])
def test_favoured_node_loses_without_the_clients_network(lab, fault):
    if fault == "port":
        lab.cut("worker1", device=PUBLIC.device)
    else:
        lab.node("worker1").shell(f"ip link set {PUBLIC.device} down").check()
    wait_for_failover(lab)


def test_device_that_takes_25_s_for_each_call_fences(lab):
    lab.slow_fencing(25)
    lab.freeze("worker1")
    wait_for_failover(lab)
    assert "NOT able" not in lab.node("worker2").shell("pcs stonith history").out


def history(lab, node="worker2"):
    return lab.node(node).shell("pcs stonith history").out


def test_node_is_fenced_at_its_third_stall_although_it_is_back(lab):
    for _ in range(3):
        wait_until(lambda: "will reboot" not in history(lab), "the end of the last fencing")
        assert not lab.ledger()
        lab.freeze("worker1")
        wait_until(lambda: "will reboot" in history(lab), "a pending fencing")
        lab.thaw("worker1")
    wait_for_failover(lab)
    wait_until(lambda: "worker1 stalled 3 times" in history(lab), "the reason")


def test_node_whose_cable_keeps_failing_fences_nobody(lab):
    def count_failed_tests():
        return lab.logs("worker1")["paceline/paceline.log"].count("fencing-gives-way")

    for number in range(3):
        lab.cut("worker1", device=PUBLIC.device)
        wait_until(lambda: "will reboot" in history(lab), "a pending fencing")
        wait_until(lambda x=number: count_failed_tests() > x, "a failed test of the network")
        lab.heal()
        wait_until(lambda: "will reboot" not in history(lab), "the end of the fencing")
    assert not lab.ledger()


def test_node_that_wakes_up_before_its_link_does_not_fence_the_other(lab):
    one = lab.node("worker1")
    one.shell("pcs stonith update power pcmk_delay_base=worker1:60s; pcs status wait 60").check()
    lab.freeze("worker1")
    wait_until(lambda: "will reboot" in history(lab), "a pending fencing")
    lab.cut("worker2", "worker1")
    lab.thaw("worker1")
    wait_until(lambda: "will reboot" in history(lab, "worker1"), "its own fencing")
    lab.heal()
    wait_until(lambda: "will reboot" not in history(lab), "the end of both")
    assert not lab.ledger()
