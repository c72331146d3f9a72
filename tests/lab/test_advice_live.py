"""Follow the advice about the nodes' hosts, which only real daemons report."""

import time
from collections.abc import Iterator
from functools import partial

import pytest
from real_things import need_programs
from tests.harness.labs import CheckedLab
from tests.problems.advice import following
from tests.problems.advice.following import Step, do, follow, wait_for

from paceline.lab.cluster import PASSWORD, Shape, set_up

pytestmark = [pytest.mark.lab, pytest.mark.long]

Case = partial(following.Case, on="worker1")
COMMAND_S_MAX = 300
VIP = "192.168.222.30"
ADD = f"paceline service add address vip --address {VIP}/24 --stateless"
AUTHENTICATE = f"paceline host auth worker3 -u hacluster -p {PASSWORD}"
UPDATE = "paceline service update vip"
SCRIPT = "/etc/check-vip"
HOARD = "/var/hoard"
FREE_MIB = "$(df -m --output=avail /var | tail -n 1)"
WAIT_FOR_EXIT = "while systemctl is-active corosync; do sleep 0.2; done"
ADD_WITNESS = (
    "grep -q 'model: net' /etc/corosync/corosync.conf || { "
    f"{AUTHENTICATE} && "
    "paceline quorum device add model net host=worker3 algorithm=ffsplit; }"
)


class Cluster:
    def __init__(self, lab: CheckedLab) -> None:
        self.lab = lab

    def type(self, line: str, on: str) -> tuple[int, str]:
        done = self.lab.node(on).shell(line, timeout_s=COMMAND_S_MAX)
        return done.code, done.out + done.err

    def wait(self, seconds: float) -> None:
        time.sleep(seconds)


def on(node: str, *lines: str) -> Step:
    return lambda cluster: do(cluster, lines, node)


def script(text: str) -> Step:
    line = f"printf '#!/bin/sh\\n{text}\\n' >{SCRIPT}; chmod 755 {SCRIPT}"
    return lambda x: x.lab.shell_everywhere(line)


def heal(cluster: Cluster) -> None:
    cluster.lab.heal()


def worker2_drops(rule: str) -> Step:
    chain = "nft add chain inet advice in '{ type filter hook input priority 0; }'"
    return on(
        "worker2", f"nft add table inet advice; {chain}; nft add rule inet advice in {rule} drop"
    )


ACCEPT = on("worker2", "nft delete table inet advice")
CASES = {
    "stopped": Case("status-unavailable", ["paceline cluster stop"], on="worker2"),
    "API service stopped": Case(
        "api-down", [on("worker2", "systemctl stop paceline-api")], run_on="worker2"
    ),
    "disk full": Case(
        "disk-full",
        [lambda x: x.lab.fill("worker2")],
        run_on="worker2",
        shows=r"\dM\s+/var",
        undo=[heal],
    ),
    "disk nearly full": Case(
        "disk-low",
        [on("worker2", f"mkdir {HOARD}; fallocate -l $(({FREE_MIB} - 18))M {HOARD}/file")],
        run_on="worker2",
        shows=rf"\d{{3}}M\s+{HOARD}",
        undo=[on("worker2", f"rm -r {HOARD}")],
    ),
    "moved after failed checks": Case(
        "check-moved",
        [
            "paceline service move vip worker2",
            f"paceline service check add vip tcp://{VIP}:2224",
            lambda x: x.wait(10),
            worker2_drops(f"ip daddr {VIP} tcp dport 2224"),
        ],
        shows=r"vip [^.]*on worker2.*moved\s+to\s+worker1",
        undo=[ACCEPT, "paceline service check remove vip", "paceline resource cleanup vip"],
    ),
    "hook fails": Case(
        "hook-failed",
        [f"{UPDATE} --on-active /bin/false", "paceline service move vip"],
        shows="/bin/false",
        undo=[f"{UPDATE} --on-active /bin/true", "paceline service move vip"] * 2,
    ),
    "check command never passes": Case(
        "check-never-passed",
        [script("echo no backend; exit 1"), f"{UPDATE} --check-command {SCRIPT} --force"],
        shows="no backend",
        undo=[script("true")],
    ),
    "check command is gone": Case(
        "checker-failed",
        [
            script("true"),
            f"{UPDATE} --check-command {SCRIPT}",
            lambda x: x.wait(10),
            lambda x: x.lab.shell_everywhere(f"rm {SCRIPT}"),
        ],
        shows=SCRIPT,
        undo=[script("true")],
    ),
    "interface disabled": Case(
        "interface-down",
        ["paceline service move vip worker1", on("worker2", "ip link set ens33 down")],
        run_on="worker2",
    ),
    "Corosync's port is closed": Case(
        "address-held",
        ["paceline service move vip worker2", worker2_drops("udp dport 5405-5412")],
        shows="5405/udp",
        undo=[ACCEPT],
    ),
    "changes on both sides of a partition": Case(
        "configuration-superseded",
        [
            worker2_drops("udp dport 5405-5412"),
            lambda x: x.wait(20),
            on("worker1", "paceline resource defaults update side=one"),
            on("worker2", "paceline resource defaults update side=two"),
            on("worker2", "paceline node attribute worker2 rack=7"),
            "paceline resource defaults update more=one",
            "paceline resource defaults update most=one",
            ACCEPT,
        ],
        run_on="worker2",
        shows="side=two.*rack=7",
        undo=[on("worker2", "rm -f /var/lib/paceline/cib.superseded/*")],
    ),
    "Corosync stopped under the daemon": Case(
        "corosync-down",
        ["paceline service move vip worker1", "corosync-cfgtool -H --force", WAIT_FOR_EXIT],
        on="worker2",
    ),
    "key for remote nodes deleted": Case(
        "remote-key-missing",
        [
            f"{AUTHENTICATE} && paceline cluster node add-remote worker3 --wait",
            "paceline resource move worker3 worker1",
            on("worker2", "rm /etc/pacemaker/authkey /var/lib/paceline/cluster/remote-authkey"),
        ],
        then="fencing-disabled",
        undo=["paceline cluster node remove-remote worker3"],
    ),
    "one of three nodes has no route": Case(
        "check-partly-failed",
        [
            f"{AUTHENTICATE} && paceline cluster node add worker3 --start --wait",
            "paceline service move vip worker1",
            lambda x: x.lab.node("worker2").shell(f"ip route add prohibit {VIP}").check(),
            f"paceline service check add vip tcp://{VIP}:2224",
        ],
        run_on="worker2",
        shows="Permission denied",
        undo=[
            on("worker2", f"ip route del prohibit {VIP}"),
            "paceline cluster node remove worker3",
        ],
    ),
    "quorum device client stopped": Case(
        "qdevice-stopped",
        [ADD_WITNESS, on("worker2", "systemctl stop corosync-qdevice")],
        run_on="worker2",
    ),
    "witness stopped": Case(
        "quorum-device-down",
        [ADD_WITNESS, on("worker3", "systemctl stop corosync-qnetd"), lambda x: x.wait(20)],
        run_on="worker3",
    ),
    "witness out of reach": Case(
        "qdevice-not-voting",
        [ADD_WITNESS, worker2_drops("tcp sport 5403")],
        run_on="worker2",
        shows="Connect failed|Connecting",
        undo=[ACCEPT],
    ),
}


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    """worker3 is a spare machine, and the witness of the last cases."""
    need_programs("/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    with CheckedLab("advice", nodes=3) as lab:
        set_up(lab, lambda _: None, Shape(names={"worker1": "worker1", "worker2": "worker2"}))
        made = Cluster(lab)
        do(made, ["paceline property set stonith-enabled=false --force", ADD], "worker1")
        do(made, ["paceline qdevice setup model net --enable --start"], "worker3")
        yield made


@pytest.mark.expects("node loss")
@pytest.mark.parametrize("name", CASES)
def test_first_step_works(cluster: Cluster, name: str) -> None:
    wait_for(cluster, "worker1", lambda found: not found)
    try:
        follow(cluster, CASES[name], is_of_service=True)
    finally:
        do(cluster, CASES[name].undo, "worker1")
