"""On real nodes: a slow stop, an edited neighbour and an old configuration do no harm.

The variants run on virtual time, in tests/sim/admins. These tests add the real feeder, Corosync's
own quorum, `quorum unblock`, the commands' output, and the files in /run and on the disk.
"""

import time

import pytest
from real_things import run, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up

pytestmark = [pytest.mark.lab, pytest.mark.long]

RESET_SECONDS = 12
STOP_SECONDS = 35
"""Longer than a watchdog lets a node live without quorum."""
AGENT = """#!/bin/sh
state=/run/volume-$OCF_RESKEY_vgname
case $1 in
    start) touch $state ;;
    stop) [ ! -e $state ] || sleep ${OCF_RESKEY_seconds:-0}; rm -f $state ;;
    monitor) [ -e $state ] || exit 7 ;;
    meta-data) echo "<resource-agent name=\\"volume\\"><parameters>"
        for name in vgname mode tag seconds; do
            echo "<parameter name=\\"$name\\"><content type=\\"string\\"/></parameter>"
        done
        echo "</parameters><actions><action name=\\"stop\\" timeout=\\"20s\\"/></actions>"
        echo "</resource-agent>" ;;
esac"""


def install_agent(lab):
    """The nodes cannot write to the host's agents, so this one takes the place of another."""
    lab.shell_everywhere(
        f"echo '{AGENT}' | install /dev/stdin /root/volume"
        " && mount --bind /root/volume /usr/lib/ocf/resource.d/heartbeat/LVM-activate"
    )


def create(lab, name, node, options=""):
    run(
        lab.node("worker1"),
        f"pcs resource create {name} ocf:heartbeat:LVM-activate vgname={name} mode=own {options}"
        f" --disabled && pcs constraint location {name} prefers {node}=50"
        f" && pcs resource enable {name} --wait=60",
    )


def is_active(lab, name, node):
    return lab.node(node).shell(f"test -e /run/volume-{name}").is_ok


def test_no_watchdog_resets_a_node_during_a_slow_stop():
    settings = f"PACELINE_WATCHDOG=/dev/watchdog\nPACELINE_WATCHDOG_TIMEOUT={RESET_SECONDS}\n"
    with CheckedLab("slowstop", nodes=3, watchdogs=True) as lab:
        for node in lab.nodes:
            node.run(["tee", "-a", "/etc/paceline/paceline.conf"], text=settings).check()
        install_agent(lab)
        set_up(lab, print)
        one = lab.node("worker1")
        run(one, f"pcs property set stonith-watchdog-timeout={2 * RESET_SECONDS}s")

        def are_guarded():
            return "count: worker1, worker2, worker3" in run(one, "paceline status --internals")

        wait_until(are_guarded, lambda: status(lab))
        create(lab, "R", "worker1", f"seconds={STOP_SECONDS} op stop timeout=120s")
        done = lab.node("worker2").shell("pcs cluster stop --all", timeout_s=180).check()
        print(done.out, done.err)
        assert lab.watchdog_resets() == []
        assert not is_active(lab, "R", "worker1")
        assert "R: its stop on worker1 is in progress" in done.err
        assert "worker3 stays until the other nodes have finished" in done.err

        run(one, "pcs cluster start --all --wait=60")
        wait_until(lambda: are_guarded() and is_active(lab, "R", "worker1"), lambda: status(lab))
        for name in ("worker3", "worker2"):
            lab.node(name).shell("systemctl stop paceline", timeout_s=180).check()
        assert not is_active(lab, "R", "worker1")
        time.sleep(2 * RESET_SECONDS + 2)  # An empty node without quorum must not be reset.
        assert lab.watchdog_resets() == []


def test_neighbour_of_an_edited_resource_fails_over_after_a_restart_of_the_cluster():
    with CheckedLab("beside", nodes=3) as lab:
        install_agent(lab)
        set_up(lab, print)
        one = lab.node("worker1")
        run(one, "pcs stonith create power fence_lab --wait")
        create(lab, "A", "worker1")
        create(lab, "R", "worker2")
        run(one, "pcs resource unmanage A && pcs resource update A tag=new && crm_resource --wait")
        run(one, "pcs cluster stop --all")
        run(one, "pcs cluster start --all --wait=60")
        wait_until(lambda: is_active(lab, "R", "worker2"), lambda: status(lab))
        lab.crash("worker2")
        wait_until(
            lambda: is_active(lab, "R", "worker1") or is_active(lab, "R", "worker3"),
            lambda: status(lab),
        )
        assert is_active(lab, "A", "worker1")
        assert "may be the same service" not in one.shell("paceline overview").out


def test_newer_configuration_outlasts_the_reboots_of_an_unblocked_node():
    with CheckedLab("ancestor", nodes=2) as lab:
        set_up(lab, print)
        one, two = lab.nodes
        run(one, "pcs stonith create power fence_lab --wait && pcs cluster stop worker2")
        run(one, "pcs resource create Later ocf:lab:Logged --wait")
        lab.crash("worker1")
        for _ in range(4):
            lab.crash("worker2")
            lab.boot("worker2")
            wait_until(lambda: two.shell("pcs quorum unblock --force").is_ok, "the unblocking")
            wait_until(lambda: two.shell("pcs stonith confirm worker1 --force").is_ok, "quorum")
            run(two, "crm_resource --wait")
        assert "Later" not in run(two, "pcs resource config")
        lab.boot("worker1")
        wait_until(lambda: two.shell("crm_resource --locate -r Later").out, lambda: status(lab))
        assert "configuration-adopted" in run(two, "cat /var/log/paceline/paceline.log")
        assert "set aside" not in two.shell("paceline overview").out
