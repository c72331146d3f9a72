"""A guest node with a kernel of its own, and a systemd unit in it.

Two members, and a third machine that an agent switches on and off by IPMI, as another would ask a
hypervisor: the machine counts as being where that agent started it.
"""

from collections.abc import Iterator

import pytest
from on_machines import boots, done, machines, wait_for, wait_until

from paceline.lab import cluster
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.machines, pytest.mark.long, pytest.mark.in_order]

GUEST = "worker3"
PATIENT = "op start timeout=120s stop timeout=120s monitor timeout=120s"
AGENT = """set -e; mkdir -p /srv/agents; cd /srv/agents
cat >Machine <<'END'
#!/bin/sh
power() { ipmitool -I lanplus -C 3 -H bmc3 -U admin -P secret chassis power $1; }
switch() { until power status | grep -q "is $1"; do power $1; sleep 1; done; }
case $1 in
meta-data) echo '<resource-agent name="Machine"><version>1.0</version></resource-agent>';;
start) touch /run/hosted; switch on;;
stop) [ ! -e /run/hosted ] || switch off; rm -f /run/hosted;;
monitor) [ -e /run/hosted ] && ! power status | grep -q "is off" || exit 7;;
esac
END
chmod +x Machine
printf '[Service]\\nExecStart=sleep infinity\\n' >/etc/systemd/system/shop.service
sync"""
SETUP = f"""pcs host auth worker1 worker2 {GUEST} -u hacluster -p {cluster.PASSWORD}
pcs cluster setup shop worker1 worker2 totem token=10000 --start --wait=200
{cluster.fence_device_command("worker2")} op monitor interval=1h timeout=120s
pcs resource create vm ocf:own:Machine {PATIENT} interval=5s --disabled --force
pcs constraint location vm prefers worker1=10
pcs resource enable vm --wait=200
pcs cluster node add-guest {GUEST} vm remote-connect-timeout=200s
pcs resource create shop systemd:shop {PATIENT} interval=1h --disabled
pcs constraint location shop prefers {GUEST}=100
pcs resource enable shop"""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with machines(3) as lab:
        lab.wait_for_node_services()
        cluster.set_password(lab)
        lab.shell_everywhere(AGENT)
        for line in SETUP.splitlines():
            done(lab.nodes[0], line)
        wait_for_shop(lab, boot=1)
        done(lab.node(GUEST), "sync")
        yield lab


def wait_for_shop(lab: Lab, *, boot: int) -> None:
    wait_until(lambda: boots(lab, GUEST) >= boot, f"boot {boot} of the guest")
    done(lab.nodes[0], "crm_resource --wait --timeout 220s")
    wait_for(lab.node(GUEST), "systemctl is-active shop", "^active")
    assert [boots(lab, name) for name in lab.spec.node_names] == [1, 1, boot]


def test_a_guest_that_loses_its_power_is_started_anew(lab: Lab) -> None:
    before = boots(lab, GUEST)
    lab.crash(GUEST)
    wait_for_shop(lab, boot=before + 1)


@pytest.mark.expects("node loss")
def test_a_guest_moves_with_its_connection_and_its_service(lab: Lab) -> None:
    before = boots(lab, GUEST)
    done(lab.nodes[0], "pcs constraint location vm prefers worker2=1000")
    wait_for_shop(lab, boot=before + 1)
    assert "on: worker2" in done(lab.nodes[0], f"crm_resource --locate -r {GUEST}")


def test_a_hung_guest_is_fenced_by_its_stop_before_its_service_runs_elsewhere(lab: Lab) -> None:
    before = boots(lab, GUEST)
    lab.hang(GUEST)
    done(lab.nodes[0], "pcs constraint location shop prefers worker2=1000")
    wait_for(lab.node("worker2"), "systemctl is-active shop", "^active")
    log = done(lab.node("worker2"), "grep operation-began /var/log/paceline/paceline.log")
    assert log.index("stop vm") < log.index("start shop")
    wait_until(lambda: boots(lab, GUEST) == before + 1, "the guest's next boot")
    assert GUEST not in done(lab.nodes[0], "pcs stonith history")
