"""Two real nodes, fence_ipmilan and BMCs that act after 2 s, all behind a switch that fails."""

import re
import time

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import fence_device_command, set_up
from paceline.lab.layout import CLIENT, PUBLIC, BmcSpec, address

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.expects("node loss")]

NODES = ("worker1", "worker2")
BMCS = BmcSpec(delay_ms=2000, shares_network=True, shares_power=True)
NOTICED_S = 12
"""An outage that ends before the nodes have tested their network can cost worker2 a reboot."""


@pytest.fixture
def lab():
    with CheckedLab("switch", nodes=2, token_ms=3000, controllers=True, bmcs=BMCS) as lab:
        set_up(lab, print)
        lab.node("worker1").shell(
            f"{fence_device_command('worker1')} pcmk_delay_base=worker1:6s"
            f" && {fence_device_command('worker2')}"
            " && pcs resource create R ocf:heartbeat:Dummy meta resource-stickiness=100 --wait"
        ).check()
        with lab.booting_at_once():
            yield lab


def is_calm(lab):
    """Say whether both nodes are in the cluster, R runs, and no fencing is under way."""
    if any(lab.state.power(name) != "on" for name in NODES):
        return False
    status = lab.node("worker1").shell("pcs status").out
    is_whole = "Online: [ worker1 worker2 ]" in status and "Pending Fencing" not in status
    return is_whole and re.search(r"Dummy\):\s+Started", status) is not None


def switched_off(lab, since):
    return [each.plug for each in lab.ledger()[since:] if each.verb != "on"]


@pytest.mark.parametrize(
    ("seconds", "has_gateway"),
    [*((x, True) for x in (4, 9, 13, 18, 28, 47)), *((x, False) for x in (7, 12, 23, 36, 60))],
)
def test_outage_leaves_a_survivor(lab, seconds, has_gateway):
    if has_gateway:
        lab.shell_everywhere(f"ip route replace default via {address(CLIENT, PUBLIC)}")
    wait_until(lambda: is_calm(lab), "a calm cluster")
    since = len(lab.ledger())
    for name in NODES:
        lab.cut(name)
    time.sleep(seconds)  # The length of the outage is the subject.
    lab.heal()
    time.sleep(BMCS.delay_ms / 1000)
    wait_until(lambda: is_calm(lab), "a calm cluster")
    rebooted = switched_off(lab, since)
    print(f"outage of {seconds} s: rebooted {', '.join(rebooted) or 'nobody'}")
    assert rebooted in ([[]] if seconds >= NOTICED_S else [[], ["worker2"]])


@pytest.mark.parametrize("outages_s", [(14, 14, 14), (645,)], ids=["repeated", "long"])
def test_node_that_is_unplugged_with_its_bmc_switches_nobody_off(lab, outages_s):
    lab.shell_everywhere(f"ip route replace default via {address(CLIENT, PUBLIC)}")
    for seconds in outages_s:
        wait_until(lambda: is_calm(lab), "a calm cluster")
        lab.cut("worker1")
        lab.cut("bmc1")
        time.sleep(seconds)
        lab.heal()
        time.sleep(20)  # An agent that is still retrying would get through by then.
    wait_until(lambda: is_calm(lab), "a calm cluster")
    assert switched_off(lab, 0) == []
    assert "cancelled" in lab.node("worker2").shell("pcs stonith history").out


def test_favoured_node_survives_if_only_the_bmcs_come_back(lab):
    wait_until(lambda: is_calm(lab), "a calm cluster")
    since = len(lab.ledger())
    for name in ("bmc1", "bmc2"):
        lab.cut(name)
    lab.cut("worker1", "worker2")
    time.sleep(18)
    for name in ("bmc1", "bmc2"):
        lab.heal(name)
    wait_until(lambda: switched_off(lab, since), "a fencing")
    lab.heal()
    wait_until(lambda: is_calm(lab), "a calm cluster")
    assert switched_off(lab, since) == ["worker2"]


def test_bmc_loses_power_in_a_crash_and_the_returning_node_is_not_fenced(lab):
    def count_failures():
        return lab.node("worker1").shell("pcs stonith history").out.count("NOT able")

    wait_until(lambda: is_calm(lab), "a calm cluster")
    since, failures = len(lab.ledger()), count_failures()
    lab.crash("worker2")
    assert lab.state.power("bmc2") == "off"
    wait_until(lambda: count_failures() > failures, "a failed attempt")
    lab.boot("worker2")
    assert lab.state.power("bmc2") == "on"
    wait_until(lambda: is_calm(lab), "a calm cluster")
    assert switched_off(lab, since) == []
