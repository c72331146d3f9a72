"""Watchdogs that would not outlast a quorum device's vote are refused, by every way in."""

import pytest
from real_things import need_programs, run, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import Shape, set_up

pytestmark = [pytest.mark.lab, pytest.mark.large]

SETTINGS = "PACELINE_WATCHDOG=/dev/watchdog\nPACELINE_WATCHDOG_TIMEOUT=10\n"
ADD = "pcs quorum device add model net host=worker4 algorithm=lms"


def test_device_and_short_watchdog_times_never_come_together() -> None:
    need_programs("/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    with CheckedLab("qdogs", nodes=4, watchdogs=True) as lab:
        first, members = lab.node("worker1"), lab.nodes[:3]
        for node in members:
            node.run(["tee", "-a", "/etc/paceline/paceline.conf"], text=SETTINGS).check()
        set_up(lab, print, Shape(names={node.name: node.name for node in members}))
        run(lab.node("worker4"), "pcs qdevice setup model net --enable --start")
        run(first, "pcs host auth worker4 -u hacluster -p paceline")
        run(first, "pcs property set stonith-watchdog-timeout=20s")
        internals = "paceline status --internals"
        wait_until(lambda: "watchdog-bound: yes" in run(first, internals), lambda: status(lab))
        assert "too short" in first.shell(ADD).err

        run(first, "pcs property set stonith-watchdog-timeout=0")
        assert "too short" in first.shell(ADD).err, "the daemons keep their promise"

        run(first, f"pcs cluster stop --all && pcs cluster start --all --wait=60 && {ADD}")
        assert "too short" in first.shell("crm_attribute -n stonith-watchdog-timeout -v 20s").err
