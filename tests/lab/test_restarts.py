"""Real nodes whose daemons restart, and that start without one of them or on blank disks.

The logic is tested on virtual time, in tests/sim/admins. These tests show that the files in /run,
the real quorum device and the commands work with it.
"""

import pytest
from real_things import need_programs, run, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_password, set_up

pytestmark = pytest.mark.lab

DAEMON = "pgrep -o -f '[b]in/paceline-daemon'"
FENCING = "pcs stonith create power fence_lab --wait"
LOG = "/var/log/paceline/paceline.log"


def create(name):
    return f"pcs resource create {name} ocf:lab:Logged --wait"


def restart_daemons(lab, *names):
    """Kill these daemons, and wait until their successors have done all that they are going to."""
    nodes = [lab.node(name) for name in names]
    killed = [run(node, DAEMON).strip() for node in nodes]
    for node, pid in zip(nodes, killed, strict=True):
        run(node, f"kill -9 {pid}")
    for node, pid in zip(nodes, killed, strict=True):
        wait_until(lambda: node.shell(DAEMON).out.strip() not in ("", pid), "a new daemon")  # noqa: B023  # called at once
    wait_until(lambda: nodes[0].shell("crm_resource --wait --timeout 5s").is_ok, "idleness")


@pytest.mark.expects("paceline")
def test_restarted_daemons_know_attributes_and_stopped_nodes():
    with CheckedLab("restart", nodes=2) as lab:
        set_up(lab, print)
        one = lab.node("worker1")
        for line in (FENCING, create("A"), "pcs property set dc-deadtime=1s"):
            run(one, line)
        run(one, "attrd_updater --name colour --update blue")
        restart_daemons(lab, "worker1", "worker2")
        assert "blue" in run(one, "attrd_updater --name colour --query")
        run(one, "pcs cluster stop worker2")
        restart_daemons(lab, "worker1")
        assert "OFFLINE: [ worker2 ]" in status(lab)
        assert "fencing-began" not in run(one, f"cat {LOG}")


@pytest.mark.large
def test_node_with_a_quorum_device_serves_alone_after_a_power_cut():
    need_programs("/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    with CheckedLab("alone", nodes=3) as lab:
        lab.wait_for_node_services()
        set_password(lab)
        one = lab.node("worker1")
        run(lab.node("worker3"), "pcs qdevice setup model net --enable --start")
        for line in (
            "pcs host auth worker1 worker2 worker3 -u hacluster -p paceline",
            "pcs cluster setup shop worker1 worker2 totem token=5000 --enable --start --wait=60",
            "pcs quorum device add model net host=worker3 algorithm=ffsplit",
            FENCING,
            "pcs property set dc-deadtime=3s",
            create("A"),
        ):
            run(one, line)
        lab.crash("worker1")
        lab.crash("worker2")
        lab.boot("worker1")
        where = "crm_resource --locate --resource A"
        wait_until(lambda: "worker1" in one.shell(where).out, lambda: status(lab))
        assert "worker2 was fenced" in run(one, f"cat {LOG}")
        assert "may have a newer configuration" in run(one, "pcs status")
        assert "stonith confirm" in one.shell(create("B")).err
        run(one, "pcs quorum unblock --force")
        run(one, create("B"))
        assert "may have a newer configuration" not in run(one, "pcs status")


def test_old_node_gives_way_to_a_rebuilt_cluster_and_says_so():
    with CheckedLab("rebuilt", nodes=3) as lab:
        set_up(lab, print)
        one = lab.node("worker1")
        for line in (FENCING, create("Old"), "pcs cluster stop --all"):
            run(one, line)
        for name in ("worker1", "worker2"):
            run(lab.node(name), "rm -r /var/lib/paceline/journal* /var/lib/paceline/cib*")
        for line in (
            "pcs cluster start worker1 worker2 --wait=60",
            "pcs stonith confirm worker3 --force",
            FENCING,
            create("Later"),
            "pcs cluster start worker3 --wait=60",
        ):
            run(one, line)
        assert "Later" in run(lab.node("worker3"), "pcs resource config")

        def problems():
            return one.shell("paceline overview").out

        wait_until(lambda: "changes of worker3 were set aside" in problems(), problems)
        saved = "/var/lib/paceline/cib.superseded/*"
        assert "Old" in run(lab.node("worker3"), f"pcs -f {saved} config")
        run(lab.node("worker3"), f"rm {saved}")
        wait_until(lambda: "set aside" not in problems(), problems)
