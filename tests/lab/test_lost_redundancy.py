"""Each node notices lost redundancy by itself; the others show it, and one sends the alert."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest
from real_things import run
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab, Member

pytestmark = pytest.mark.lab

HOOK = Path(__file__).parents[1] / "alert_servers.py"
SETUP = """set -e
pcs stonith create power fence_lab
pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.168.222.30 cidr_netmask=24
pcs constraint location vip prefers worker1
pcs alert webhook http://127.0.0.1:8099/hook --wait=60
"""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with CheckedLab("spare", nodes=2) as lab:
        set_up(lab, lambda _: None)
        for node in lab.nodes:
            node.run(["tee", "/root/hook.py"], text=HOOK.read_text()).check()
            run(node, "setsid -f python3 /root/hook.py 8099 >>/tmp/told 2>/dev/null </dev/null")
        run(lab.nodes[0], SETUP)
        yield lab


def problems_on(node: Member) -> dict[str, dict]:
    listed = json.loads(run(node, "paceline problem list --json"))["problems"]
    return {each["id"]: each for each in listed}


def wait_for(node: Member, *ids: str) -> dict[str, dict]:
    wait_until(lambda: set(problems_on(node)) == set(ids), lambda: str(problems_on(node)))
    return problems_on(node)


def wait_for_alert(lab: Lab, text: str) -> None:
    def told() -> str:
        return "".join(run(node, "cat /tmp/told") for node in lab.nodes)

    wait_until(lambda: text in told(), told)


def test_other_node_knows_the_troubles_and_their_first_commands_cure_them(lab: Lab) -> None:
    one, two = lab.nodes
    cured_on = {
        "link-down:worker2:1": two,
        "not-at-boot:worker2": one,
        "file-differs:worker2:corosync-key": one,
    }
    run(two, "ip link set ens37 down; pcs cluster disable; rm /etc/corosync/authkey")
    found = wait_for(one, *cured_on)
    wait_for_alert(lab, "WARNING: Corosync link 1 of worker2 is down: ens37 is disabled")
    doctor = one.shell("paceline doctor").out
    assert [name for name in cured_on if f"[{name}]" not in doctor] == []
    assert "firewall-cmd" not in doctor
    assert "Checked: " in doctor
    assert 'paceline_problems{severity="warning"} 3' in run(one, "pcs monitoring metrics")
    assert "paceline-report" not in run(one, "pcs status --full; pcs cluster cib; crm_mon -1 -A")
    for name, node in cured_on.items():
        run(node, found[name]["remedies"][0]["command"])
    wait_for(one)


def test_node_with_a_full_disk_can_still_say_so(lab: Lab) -> None:
    lab.fill("worker2")
    wait_for(lab.nodes[0], "disk-full:worker2:/var")
    wait_for_alert(lab, "PROBLEM: the disk /var of worker2 is full")
    lab.heal()
    wait_for(lab.nodes[0])


@pytest.mark.long
def test_other_node_sends_the_alert_when_the_sender_has_no_api_service(lab: Lab) -> None:
    for node, other in (lab.nodes, lab.nodes[::-1]):
        run(node, "systemctl stop paceline-api")
        wait_for_alert(lab, f"WARNING: the API service is not running on {node.name}")
        run(node, "systemctl start paceline-api")
        wait_for(other)
