"""`cluster patch` on three real nodes, with reboots, while a client pings the virtual address."""

import re

import pytest
from real_things import run, settle
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_password

pytestmark = [pytest.mark.lab, pytest.mark.long]

ADDRESS = "192.168.222.30"
NODES = ("worker1", "worker2", "worker3")
SETUP = (
    "pcs host auth worker1 worker2 worker3 -u hacluster -p paceline",
    "pcs cluster setup shop worker1 worker2 worker3 totem token=5000 --start --wait=90",
    "pcs stonith create power fence_lab",
    "pcs resource defaults update resource-stickiness=100",
    f"pcs resource create vip IPaddr2 ip={ADDRESS} cidr_netmask=24",
    "pcs resource create other ocf:heartbeat:Dummy",
    "pcs resource move vip worker1",
    "pcs resource move other worker2",
)
UPDATE = (
    "echo updating; test ! -e /root/broken && ip -o address >>/root/addresses && echo >>/root/n"
)
PATCH = f"paceline cluster patch --reboot --yes --patience=3min -- '{UPDATE}'"
UNFINISHED = "paceline cluster patch"


def started_as(node):
    return run(node, "cut -d' ' -f22 /proc/1/stat")


def wait_for_progress(node, pattern):
    def shown():
        return node.shell(f"{UNFINISHED}; cat /var/log/paceline-patch-run.log").out

    wait_until(lambda: bool(re.search(f"{pattern}|No patch", shown())), shown)


def test_a_run_stops_at_a_failure_resumes_and_moves_the_address_once() -> None:
    with CheckedLab("patch", nodes=3) as lab:
        lab.wait_for_node_services()
        set_password(lab)
        one, two, three = nodes = [lab.node(name) for name in NODES]
        for line in SETUP:
            run(one, line)
        settle(one)
        boots = [started_as(each) for each in nodes]

        run(one, "pcs constraint location other avoids worker1 worker3")
        assert "other cannot run on any other node" in one.shell(PATCH).err
        run(one, "pcs constraint delete location-other-worker1--INFINITY")
        run(one, "pcs constraint delete location-other-worker3--INFINITY")
        planned = run(one, PATCH.replace("--yes", "--dry-run"))
        assert planned.index("standby worker3") < planned.index("standby worker1")
        assert "No patch run" in run(one, UNFINISHED)

        with lab.client.probe(ADDRESS, interval_ms=100, silence_ms=5000) as probe:
            run(two, "touch /root/broken")
            stopped = one.shell(PATCH, timeout_s=400)
            assert "stopped at worker2: the command failed with exit status 1" in stopped.err, (
                stopped
            )
            assert "worker2: updating" in stopped.out
            assert "worker1: waiting" in run(three, UNFINISHED)
            assert "worker1" in run(three, "crm_resource --locate -r vip")
            assert "is not finished" in one.shell("paceline cluster patch --yes -- true").err

            run(two, "rm /root/broken")
            run(one, f"setsid --fork {PATCH} >/root/patch.out 2>&1")  # It reboots its own node.
            for reached in ("worker2: done", "worker1: rebooting", "No patch"):
                wait_for_progress(three, reached)
            outages = probe.stop()

        assert "The run continues on" in one.read_text("/root/patch.out")
        assert all(started_as(each) != boot for each, boot in zip(nodes, boots, strict=True))
        assert [each.read_text("/root/n") for each in nodes] == ["\n"] * 3
        assert not any(ADDRESS in each.read_text("/root/addresses") for each in nodes)
        assert len([each for each in outages if each.duration_ms > 5000]) <= 1
        assert "paceline-patch" not in run(three, "pcs cluster cib")
        assert "standby" not in run(three, "pcs status")
        assert run(three, "pcs stonith history").count("worker") == 0
