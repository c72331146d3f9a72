"""What tests on machines share. A machine is slow: a module makes one lab, and waits patiently."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from tests.guide_pages import section
from tests.harness import waiting
from tests.harness.labs import CheckedLab

from paceline.lab import cluster
from paceline.lab.lab import Lab, Member
from paceline.lab.ssh import allow_ssh

PATIENCE_S = 420.0
POLL_S = 1.0
"""Every look takes the machine's one processor from what is waited for."""
SOFTDOG = "/dev/watchdog1"
LOAD_SOFTDOG = """cat >/etc/systemd/system/softdog.service <<END
[Service]
Type=oneshot
ExecStart=modprobe softdog nowayout=0
[Install]
RequiredBy=resource-agents-deps.target sbd.service
[Unit]
Before=resource-agents-deps.target sbd.service
END
systemctl enable --now softdog"""
"""The lab's machines do not read modules-load.d."""
WITNESS = """corosync-qnetd-certutil -i -G
chgrp -R coroqnetd /etc/corosync/qnetd/nssdb
systemctl enable --now corosync-qnetd"""
"""As Debian's package leaves it."""
QUICK_RESYNC = "common { disk { c-plan-ahead 0; c-min-rate 0; resync-rate 20M; } }"
"""Beside a client's writes, DRBD's defaults need minutes after each reset."""
SOFTDOG_FIRES = "softdog: Initiating system reboot"


def machines(nodes: int = 2, *, is_installed: bool = True, stoppable_clocks: bool = False) -> Lab:
    """Return machines without a cluster, for a `with`."""
    return CheckedLab(
        "m",
        nodes=nodes,
        machines=True,
        is_installed=is_installed,
        stoppable_clocks=stoppable_clocks,
    )


@contextmanager
def cluster_of_machines(nodes: int = 2, *, has_ipmi: bool = True) -> Iterator[Lab]:
    """A running cluster that starts at boot, with the fence devices `ipmi-worker1`, ..."""
    with machines(nodes) as lab:
        cluster.set_up(lab, print)
        for name in lab.spec.node_names if has_ipmi else ():
            done(lab.nodes[0], cluster.fence_device_command(name))
        yield lab


@contextmanager
def pair_with_witness(prepare: str, *, stoppable_clocks: bool = False) -> Iterator[Lab]:
    """The guide's cluster with a witness, after this script has run on both nodes.

    The machines' own /dev/watchdog cannot report its timeout, so they use `softdog`.
    """
    with machines(3, stoppable_clocks=stoppable_clocks) as lab:
        *pair, witness = lab.nodes
        done(witness, WITNESS)
        for node in pair:
            done(node, f"{prepare}\nsystemctl enable --now paceline-watchdog@softdog")
        allow_ssh(pair[0], lab.nodes[1:])
        (init,) = section("witness", "Two machines and a witness")
        print(done(pair[0], f"{init.text.strip()} --watchdog {SOFTDOG} 2>&1"))
        yield lab


def done(node: Member, script: str) -> str:
    """Run lines that must all succeed; return what they print."""
    result = node.shell(f"set -e\n{script}", timeout_s=PATIENCE_S)
    assert result.is_ok, f"{node.name}: {script}\n{result.out}{result.err}"
    return result.out


wait_until = partial(waiting.wait_until, seconds=PATIENCE_S, pause_s=POLL_S)


def wait_for(node: Member, script: str, pattern: str) -> str:
    """Run lines until what they print matches, also through a reboot; return that."""
    text = ""

    def matches() -> object:
        nonlocal text
        result = node.shell(script, timeout_s=PATIENCE_S)
        text = result.out + result.err
        return re.search(pattern, text, re.MULTILINE)

    wait_until(matches, lambda: f"{node.name}: {script}: no /{pattern}/ in\n{text}")
    return text


def boots(lab: Lab, name: str) -> int:
    """Return how often a machine was switched on or reset."""
    return dict(lab.state.boots)[name]


class Writer:
    """Writes 1, 2, ... on a machine, each by a command; remembers which of them succeeded."""

    def __init__(self, node: Member, command: str, notes: Path) -> None:
        self._notes = notes
        script = f"for i in $(seq 10000); do {command} || exit; echo $i; sleep 0.2; done"
        with open("/dev/null", "r+b") as nothing, notes.open("wb") as out:
            files = (nothing.fileno(), out.fileno(), nothing.fileno())
            self.running = node.begin(["sh", "-c", script], files=files)

    def acknowledged(self) -> set[str]:
        return set(self._notes.read_text().split())

    def wait_for_more(self) -> None:
        wanted = len(self.acknowledged()) + 10
        wait_until(lambda: len(self.acknowledged()) >= wanted, f"more writes in {self._notes}")
