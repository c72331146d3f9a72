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
ADD = "paceline service add address vip --address 192.168.222.30/24 --stateless"
UPDATE = "paceline service update vip"
SCRIPT = "/etc/check-vip"
ADD_WITNESS = (
    "grep -q 'model: net' /etc/corosync/corosync.conf || { "
    f"paceline host auth worker3 -u hacluster -p {PASSWORD} && "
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
            "paceline resource defaults update more=one",
            ACCEPT,
        ],
        run_on="worker2",
        shows="side=two",
        undo=[on("worker2", "rm -f /var/lib/paceline/cib.superseded/*")],
    ),
    "Corosync stopped under the daemon": Case(
        "corosync-down",
        ["paceline service move vip worker1", "corosync-cfgtool -H --force"],
        on="worker2",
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
    """worker3 is the witness of the last cases."""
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
