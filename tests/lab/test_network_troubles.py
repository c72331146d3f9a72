"""Network troubles under a virtual IP, judged by a client outside the cluster."""

import time
from collections.abc import Iterator

import pytest
from real_things import run
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab import layout
from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab, Member

pytestmark = [pytest.mark.lab, pytest.mark.long]

ADDRESS, DEVICE = layout.virtual_address(), layout.PUBLIC.device
ROUTE = f"ip route replace default via {layout.address(layout.CLIENT, layout.PUBLIC)}"
SERVER = f"""set -e
{ROUTE}
mkdir -p /tmp/site; hostname >/tmp/site/index.html
setsid -f python3 -m http.server -d /tmp/site 8080 >/dev/null 2>&1 </dev/null
"""
SETUP = f"""set -e
pcs stonith create power fence_lab
pcs resource create vip ocf:heartbeat:IPaddr2 ip={ADDRESS} cidr_netmask=24 nic={DEVICE}
pcs resource meta vip resource-stickiness=100
paceline service check add vip http://{ADDRESS}:8080/
paceline service check failover vip on
"""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with CheckedLab("moves", nodes=2) as lab:
        set_up(lab, lambda _: None)
        for node in lab.nodes:
            run(node, SERVER)
        run(lab.nodes[0], SETUP)
        yield lab


def server_of(lab: Lab) -> str:
    return lab.client.shell(f"curl -s --noproxy '*' -m 0.3 http://{ADDRESS}:8080/").out.strip()


def at_rest(lab: Lab) -> tuple[Member, Member]:
    """Return the active node and the standby, once no node is marked."""
    one = lab.nodes[0]
    wait_until(lambda: "passing" in run(one, "paceline service list"), "the check")
    wait_until(lambda: "paceline-avoid" not in run(one, "crm_mon -1 -A"), "no marks")
    return (
        lab.nodes
        if f"running on {one.name}" in run(one, "paceline service show vip")
        else lab.nodes[::-1]
    )


def wait_until_served(lab: Lab, node: Member, trouble: str) -> None:
    began = time.monotonic()
    wait_until(lambda: server_of(lab) == node.name, f"an answer from {node.name}")
    print(f"{trouble}: served again after {time.monotonic() - began:.1f} s")


def test_standby_that_is_cut_off_raises_no_alarm(lab: Lab) -> None:
    active, standby = at_rest(lab)
    lab.cut(standby.name, device=DEVICE)
    wait_until(lambda: "cut-off" in run(active, "crm_mon -1 -A"), "the standby's mark")
    wait_until(lambda: "which runs it" in run(active, "paceline service show vip"), "a local check")
    assert "DOWN" not in active.shell("paceline overview").out
    assert "could not reach" not in run(active, "paceline history")
    lab.heal()
    assert at_rest(lab)[0].name == active.name


def test_address_leaves_an_interface_that_is_down(lab: Lab) -> None:
    active, standby = at_rest(lab)
    run(active, f"ip link set {DEVICE} down")
    wait_until_served(lab, standby, "no carrier")
    assert "no-carrier" in run(standby, "crm_mon -1 -A")
    run(active, f"ip link set {DEVICE} up; {ROUTE}")
    assert at_rest(lab)[0].name == standby.name


def test_address_leaves_a_dead_path(lab: Lab) -> None:
    active, standby = at_rest(lab)
    lab.cut(active.name, device=DEVICE)
    wait_until_served(lab, standby, "dead path")
    lab.heal()
    wait_until(lambda: f"avoids {active.name}" in standby.shell("paceline overview").out, "warning")
    wait_until(lambda: "cut-off" not in run(standby, "crm_mon -1 -A"), "the repair")
    run(standby, f"paceline service move vip {active.name}")
    assert at_rest(lab)[0].name == server_of(lab) == active.name
