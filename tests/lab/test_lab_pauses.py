"""`lab pause`: a plain node stands still as a virtual machine does, and can reset itself."""

import re
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

import paceline
from paceline.lab.lab import LabError

pytestmark = pytest.mark.lab

ONE = "worker1"
WATCHDOG_S = 3
WATCH_CLOCK = """
import time
print("ready", flush=True)
last = time.clock_gettime(time.CLOCK_BOOTTIME)
while True:
    time.sleep(0.05)
    now = time.clock_gettime(time.CLOCK_BOOTTIME)
    print(f"step {now - last:.2f}", flush=True)
    last = now
"""
AS_DAEMON = "from paceline.lab import clocks; clocks.follow()\n"
AS_ITS_WORKER = (
    f"{AS_DAEMON}import os, sys; os.execv(sys.executable, [sys.executable, '-c', {WATCH_CLOCK!r}])"
)


@pytest.fixture(scope="module")
def lab() -> Iterator[CheckedLab]:
    with CheckedLab("pause", nodes=1, watchdogs=True, stoppable_clocks=True) as made:
        yield made


def answers_ping(lab: CheckedLab) -> bool:
    return lab.client.run(["ping", "-c", "1", "-W", "1", ONE]).is_ok


@pytest.mark.parametrize("stops_clock", [False, True], ids=["jump", "stopped"])
def test_clock_jumps_over_a_pause_unless_it_is_stopped(lab: CheckedLab, stops_clock: bool):
    node, pause_s = lab.node(ONE), 4
    source = {"PYTHONPATH": str(Path(paceline.__file__).parents[1])}
    logs = ("/root/daemon", "/root/worker")
    node.run(["rm", "-f", *logs]).check()

    def start(script: str, log: str):
        words = ["sh", "-c", f'exec "$0" -c "$1" >{log}', sys.executable, script]
        return node.start(words, environment=source)

    def steps(log: str) -> list[float]:
        return [float(x) for x in re.findall(r"step (\S+)\n", node.run(["cat", log]).out)]

    with start(AS_DAEMON + WATCH_CLOCK, logs[0]), start(AS_ITS_WORKER, logs[1]):
        wait_until(lambda: all(map(steps, logs)), "the first readings")
        lab.pause(ONE, stops_clock=stops_clock)
        time.sleep(pause_s)
        lab.thaw(ONE)
        for log in logs:
            wanted = len(steps(log)) + 3
            wait_until(lambda log=log, wanted=wanted: len(steps(log)) > wanted, "more readings")
            assert (max(steps(log)) >= pause_s) != stops_clock
            assert min(steps(log)) >= 0


def test_paused_node_answers_no_packet_and_its_watchdog_counts_on_afterwards(lab: CheckedLab):
    settings = f"echo PACELINE_WATCHDOG_TIMEOUT={WATCHDOG_S} >>/etc/paceline/paceline.conf"
    lab.node(ONE).shell(f"{settings}; printf . >/dev/watchdog").check()
    lab.pause(ONE)
    lab.heal()
    assert not answers_ping(lab)
    time.sleep(2 * WATCHDOG_S)
    assert (lab.state.power(ONE), lab.watchdog_resets()) == ("paused", [])
    with pytest.raises(LabError, match="worker1 is paused; thaw it first"):
        lab.pause(ONE)
    lab.thaw(ONE)
    lab.boot_fenced(ONE)
    assert lab.watchdog_resets() == [ONE]
    assert answers_ping(lab)


def test_node_that_resets_itself_boots_again(lab: CheckedLab):
    boot_id = lab.node(ONE).read_text("/run/paceline-lab/boot-id")
    reset = "import ctypes; ctypes.CDLL(None).reboot(0x01234567)"
    with lab.node(ONE).start([sys.executable, "-c", reset]):
        wait_until(lambda: dict(lab.state.self_resets)[ONE] == 1, "the reset")
    wait_until(lambda: lab.node(ONE).read_text("/run/paceline-lab/boot-id") != boot_id, "the boot")


def test_clock_that_cannot_stop_is_refused(lab: CheckedLab):
    with pytest.raises(LabError, match="paceline lab up --stoppable-clocks"):
        lab.pause("client", stops_clock=True)
    assert lab.state.power("client") == "on"
