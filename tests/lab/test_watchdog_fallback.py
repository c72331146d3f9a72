"""A pair gets a third vote and watchdogs behind its BMCs, and then survives a pulled plug."""

import pytest
from real_things import need_programs, run, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import WAIT_SECONDS_MAX, wait_until

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.layout import controller_of
from paceline.lab.machines import controller

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

BMCS = ",".join(f"{name}={controller_of(name)}" for name in ("worker1", "worker2"))
INIT = (
    "paceline init worker1 worker2 --password-file /root/password --fencing ipmi"
    f" --fence-address {BMCS} --fence-user {controller.USER} --fence-password-file /root/bmc"
)
CONF = "/etc/corosync/corosync.conf"


def test_resource_is_recovered_although_the_bmc_has_lost_power_too():
    need_programs("/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    with CheckedLab("fallback", nodes=3, controllers=True, watchdogs=True) as lab:
        first = lab.nodes[0]
        set_password(lab)
        first.write_text("/root/password", PASSWORD)
        first.write_text("/root/bmc", controller.PASSWORD)
        said = first.shell(INIT, timeout_s=2 * WAIT_SECONDS_MAX).check()
        assert "--qdevice" in said.out + said.err
        assert "consensus: 2200" in first.read_text(CONF)

        again = f"{INIT} --qdevice worker3 --watchdog-fallback"
        print(first.shell(again, timeout_s=3 * WAIT_SECONDS_MAX).check())
        assert "consensus: 2200" not in first.read_text(CONF), "only for a pair without a device"

        run(first, "pcs resource create data ocf:heartbeat:Dummy")
        run(first, "pcs constraint location data prefers worker2 && pcs status wait 60")
        lab.crash(controller_of("worker2"))
        lab.crash("worker2")

        def is_recovered():
            return "worker1" in run(first, "crm_resource --locate -r data")

        wait_until(is_recovered, lambda: status(lab))
        assert lab.watchdog_resets() == []
