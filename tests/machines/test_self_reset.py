"""A node's reset of itself keeps its reason, and flushes no other file system."""

import shlex

import pytest
from on_machines import boots, done, machines, wait_for, wait_until

pytestmark = [pytest.mark.machines, pytest.mark.long, pytest.mark.safety("0.8.0")]

RESET = """
import time
from pathlib import Path
from paceline.adapters.host.reset import reset_machine
from paceline.adapters.watchdog.reset_record import BY_DAEMON, ResetRecord
record = ResetRecord(Path("/var/lib/paceline", BY_DAEMON), "first")
record.write("it was counted as off", 1)
record.wait(60)
time.sleep(3)  # The command that started this returns first.
Path("/mnt/stale").write_text("never flushed")
reset_machine("reboot")
"""
PREPARE = """test $(systemd-detect-virt) = uml
mkfs.ext4 -qF /dev/vdb; mount -o commit=3600 /dev/vdb /mnt; sync"""
PYTHON = "$(dirname $(readlink -f $(command -v paceline-daemon)))/python"


@pytest.mark.expects("node loss")
def test_machine_resets_at_once_and_only_the_record_is_on_disk() -> None:
    with machines(1) as lab:
        (node,) = lab.nodes
        done(node, PREPARE)
        before = boots(lab, node.name)
        done(node, f"systemd-run -q {PYTHON} -c {shlex.quote(RESET)}")
        wait_until(lambda: boots(lab, node.name) > before, "the reset")
        wait_for(node, "cat /var/lib/paceline/reset-by-daemon.json", "counted as off")
        assert "stale" not in done(node, "mount /dev/vdb /mnt; ls /mnt")
