"""Follow the advice about units, the journal and the clock, which needs a real systemd."""

import shlex
import sys
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until
from tests.problems.advice import following
from tests.problems.advice.following import Step, do, follow, wait_for
from two_systemd_nodes import ADDRESS, INSTALL, two_nodes

from paceline.lab.systemd_node import NAME, SystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.long]

Case = partial(following.Case, on="worker1")
PREPARE = (
    INSTALL,
    "echo hacluster:secret | chpasswd",
    "systemctl enable --now paceline-api.service",
)
UNIT = "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
DROP_IN = "/etc/systemd/system/paceline.service.d/advice.conf"
DAEMON = "$(systemctl show -P MainPID paceline)"
CLUSTER = "/var/lib/paceline/cluster"
AHEAD = "/run/clock-is-ahead"
SKEWED_DAEMON = f"""
import os, runpy, time
real = time.time_ns
time.time_ns = lambda: real() + 90 * 10**9 * os.access("{AHEAD}", os.F_OK)
runpy.run_path("{Path(sys.executable).parent}/paceline-daemon", run_name="__main__")
"""
"""The nodes share this machine's clock, so only the daemon's reading of it can be wrong."""
NTP_CLIENT = f"""
[Service]
ExecStart=/bin/rm -f {AHEAD}
RemainAfterExit=yes
[Install]
WantedBy=multi-user.target
"""
"""It takes the place of systemd-timesyncd, which must not set this machine's clock."""
RESTLESS_AGENT = """#!/bin/sh
[ "$1" = notify ] || exec /usr/lib/ocf/resource.d/heartbeat/Stateful "$@"
[ "$OCF_RESKEY_CRM_meta_notify_type" = pre ] || exit 0
case $OCF_RESKEY_CRM_meta_notify_promote_uname in
    *worker1*) other=worker2 ;;
    *worker2*) other=worker1 ;;
    *) exit 0 ;;
esac
echo "$other should be promoted instead"
[ "$(hostname)" != $other ] && crm_attribute --promotion -v 1 || crm_attribute --promotion -v 100
sleep 2
"""
"""Whichever node is about to be promoted, it prefers the other one."""


class Cluster:
    def __init__(self, *nodes: SystemdNode) -> None:
        self.nodes = {each.name: each for each in nodes}

    def type(self, line: str, on: str) -> tuple[int, str]:
        done = self.nodes[on].run(line)
        return done.returncode, done.stdout + done.stderr

    def wait(self, seconds: float) -> None:
        time.sleep(seconds)


def on(node: str, *lines: str) -> Step:
    return lambda cluster: do(cluster, lines, node)


def everywhere(*lines: str) -> Step:
    return lambda cluster: [do(cluster, lines, each) for each in cluster.nodes]


def write(path: str, text: str) -> str:
    return f"printf %s {shlex.quote(text)} | install -D /dev/stdin {path}"


def write_unit(name: str, text: str) -> str:
    path = name if "/" in name else f"/etc/systemd/system/{name}"
    return f"{write(path, text)} && chmod 644 {path} && systemctl daemon-reload"


def set_up(cluster: Cluster) -> None:
    names = " ".join(cluster.nodes)
    steps = (
        everywhere(*PREPARE, write_unit("app.service", UNIT)),
        f"paceline host auth {names} -u hacluster -p secret",
        f"paceline cluster setup one {names} --start --enable --wait",
        "paceline property set stonith-enabled=false --force",
    )
    do(cluster, steps, next(iter(cluster.nodes)))


def certificate_ends(days: int) -> Step:
    """Sign worker2's certificate again."""
    path = f"{CLUSTER}/node.crt"
    authority = f"-CA {CLUSTER}/ca.crt -CAkey {CLUSTER}/ca.key"
    request = f"openssl x509 -x509toreq -copy_extensions copy -in {path} -key {CLUSTER}/../node.key"
    sign = f"openssl x509 -req -copy_extensions copy {authority} -days {days} -out /run/new.crt"
    return on("worker2", f"{request} | {sign}", f"cat /run/new.crt >{path}")


CASES = {
    "unit enabled again": Case(
        "unit-enabled",
        ["paceline resource create app systemd:app --wait", "systemctl enable app"],
        then="fencing-disabled",
        undo=["paceline resource delete app"],
    ),
    "timer stopped by hand": Case(
        "readiness-hint",
        [
            everywhere(
                write_unit("job.service", "[Service]\nExecStart=/bin/true\n"),
                write_unit("job.timer", "[Timer]\nOnCalendar=yearly\n"),
            ),
            "paceline service add unit app --unit app --timer job",
            "paceline service move app worker1",
            "systemctl stop job.timer",
            "paceline service verify",
        ],
        steps=(0, 1),
        then="fencing-disabled",
        undo=["paceline service remove app --yes"],
    ),
    "agent interrupts every plan": Case(
        "no-progress",
        [
            everywhere(write("/usr/lib/ocf/resource.d/advice/Restless", RESTLESS_AGENT)),
            "paceline resource create db ocf:advice:Restless promotable notify=true",
        ],
        shows="should be promoted instead",
        undo=["paceline resource delete db"],
    ),
    "daemon has too many open files": Case(
        "agents-postponed",
        [
            on("worker2", f"prlimit --nofile=3: --pid {DAEMON}"),
            "paceline resource create probed ocf:heartbeat:Dummy",
        ],
        run_on="worker2",
        then="fencing-disabled",
        undo=["paceline resource delete probed"],
    ),
    "certificate expires": Case("certificate-expiring", [certificate_ends(5)]),
    "certificate has expired": Case("certificate-expiring", [certificate_ends(-1)]),
    "clock is ahead": Case(
        "clock-skew",
        [
            on(
                "worker2",
                write("/root/daemon.py", SKEWED_DAEMON),
                write("/etc/systemd/ntp-units.d/00-advice.list", "ntp-client.service\n"),
                write_unit("ntp-client.service", NTP_CLIENT),
                "systemctl mask systemd-timesyncd",
                write_unit(
                    DROP_IN, f"[Service]\nExecStart=\nExecStart={sys.executable} /root/daemon.py\n"
                ),
                f"systemctl restart paceline && touch {AHEAD}",
            )
        ],
        run_on="worker2",
    ),
    "daemon killed": Case(
        "node-silent",
        [on("worker2", write_unit(DROP_IN, "[Service]\nRestart=no\n"), f"kill -KILL {DAEMON}")],
        run_on="worker2",
        shows="Main process exited, code=killed, status=9/KILL",
        undo=[on("worker2", f"rm {DROP_IN}; systemctl daemon-reload; systemctl start paceline")],
    ),
    "successor has no carrier": Case(
        "address-awaited",
        [
            f"paceline service add address vip --address {ADDRESS}/24 --stateless",
            "paceline service move vip worker2",
            lambda x: x.nodes["worker2"].power_off(),
        ],
        shows=f"{ADDRESS} cannot start here: this node is not connected",
    ),
}
"""The last case leaves only one node."""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with two_nodes(tmp_path_factory) as nodes:
        set_up(made := Cluster(*nodes))
        yield made


EXPECTED = {
    "daemon has too many open files": ("traceback",),  # asyncio logs a failed accept, and retries.
    "daemon killed": ("paceline", "node loss"),
    "successor has no carrier": ("node loss",),
}


@pytest.mark.parametrize(
    "name", [pytest.param(x, marks=pytest.mark.expects(*EXPECTED.get(x, ()))) for x in CASES]
)
def test_first_step_works(cluster: Cluster, name: str) -> None:
    wait_for(cluster, "worker1", lambda found: not found)
    try:
        follow(cluster, CASES[name])
    finally:
        do(cluster, CASES[name].undo, "worker1")


def test_history_names_a_manual_stop_and_its_command_prevents_the_restart(tmp_path: Path) -> None:
    maintenance = "paceline service maintenance app"
    with CheckedSystemdNode(tmp_path) as node:
        cluster = Cluster(node)

        def history() -> str:
            return node.run("paceline history").stdout

        add = "paceline service add unit app --unit app"
        do(cluster, (set_up, add, "systemctl stop app"), NAME)
        wait_until(lambda: "was started again" in history(), history)
        assert "app.service was stopped outside the cluster" in history()
        assert f"Before such work, run: {maintenance}" in history()
        do(cluster, (maintenance, "systemctl stop app", "sleep 15"), NAME)
        assert node.run("systemctl is-active app").stdout == "inactive\n"
