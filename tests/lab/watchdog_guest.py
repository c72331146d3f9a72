"""Runs in the guests of `test_real_watchdogs`, and plays a daemon whose last proof is at time 0."""

import asyncio
import os
import signal
import sys
from pathlib import Path

from paceline.adapters.clock import SystemClock
from paceline.adapters.host.reset import reset_machine
from paceline.adapters.watchdog.feeder import WatchdogFeeder
from paceline.adapters.watchdog.inventory import choose_devices
from paceline.adapters.watchdog.last_reset import take_last_reset

PROMISED_S = 7
FOLDER = Path("/run")


async def starve() -> None:
    """Print the time until the reset. The feeder is killed long after its deadline."""
    clock, armed = SystemClock(), asyncio.Event()
    devices = choose_devices(Path("/dev/watchdog"))
    print("devices:", [each.identity for each in devices])
    feeder = WatchdogFeeder(
        [Path(each.path) for each in devices],
        PROMISED_S,
        state_dir=FOLDER,
        on_armed=lambda reset_ms: (print("promised:", reset_ms), armed.set()),
        on_problem=print,
        loop=asyncio.get_running_loop(),
    )
    while not armed.is_set():
        feeder.feed(clock.now_ms() + 1000)
        await asyncio.sleep(0.2)
    began_ms, pid = clock.now_ms(), feeder._pid
    feeder.feed(began_ms + 1000 * PROMISED_S)
    asyncio.get_running_loop().call_later(1.5 * PROMISED_S, os.kill, pid, signal.SIGKILL)
    while (passed_ms := clock.now_ms() - began_ms) < 6000 * PROMISED_S:
        print("alive:", passed_ms)
        await asyncio.sleep(0.05)


if __name__ == "__main__":
    if not os.environ.get("PACELINE_TEST_GUEST"):
        sys.exit("this resets the machine, so it runs only in a test's guest")
    if reset := take_last_reset(FOLDER, FOLDER, "", booted_ms=0):
        print("last reset:", reset.why)
    elif os.environ["PACELINE_TEST_GUEST"] == "itself":
        print(reset_machine("reboot"))
    else:
        asyncio.run(starve())
