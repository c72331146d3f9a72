"""`lab up --watchdogs`: a node's /dev/watchdog resets it unless it is fed or disarmed."""

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.lab


@pytest.mark.expects("node loss")
def test_only_an_armed_watchdog_resets_its_node_and_needs_no_power_switch():
    with CheckedLab("dog", nodes=3, watchdogs=True) as lab:
        settings = "echo PACELINE_WATCHDOG_TIMEOUT={} >>/etc/paceline/paceline.conf"
        disarmed, rebooted, hung = lab.nodes
        disarmed.shell(f"{settings.format(4)}; (printf .; printf V) >/dev/watchdog").check()
        rebooted.shell(f"{settings.format(4)}; printf . >/dev/watchdog").check()
        lab.crash(rebooted.name)
        lab.boot(rebooted.name)
        lab.break_power(hung.name)
        hung.shell(f"{settings.format(5)}; printf . >/dev/watchdog").check()
        lab.hang(hung.name)
        wait_until(lab.watchdog_resets, "a reset")
        lab.boot_fenced(hung.name)
        assert lab.watchdog_resets() == [hung.name]
        assert '"watchdog":"/dev/watchdog"' in hung.shell("paceline host call machine <<<{}").out
