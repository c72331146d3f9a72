"""The watchdog's feeder: a process that feeds until a moment, and no longer.

Its device is the lab's, which behaves like the kernel's.
"""

import asyncio
import contextlib
import os
import signal
import subprocess
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path

import pytest

from paceline.adapters.watchdog import worker
from paceline.adapters.watchdog.device import open_device
from paceline.adapters.watchdog.feeder import WatchdogFeeder
from paceline.adapters.watchdog.holders import end_own_holders
from paceline.adapters.watchdog.last_reset import take_last_reset
from paceline.adapters.watchdog.reset_record import BY_WATCHDOG
from paceline.lab import watchdogs
from paceline.model.host.watchdog_feeding import Feeding

WAIT_SECONDS_MAX = 60
LONG_MS = WAIT_SECONDS_MAX * 1000


def now_ms() -> int:
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000


async def until(is_so: Callable[[], object]) -> None:
    async with asyncio.timeout(WAIT_SECONDS_MAX):
        while not is_so():  # noqa: ASYNC110  # a file of another process says nothing by itself
            await asyncio.sleep(0.02)


class Machine:
    """A lab's watchdog, with a record of its feedings, and the daemon's end of its feeders."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.path = folder, folder / "watchdog"
        self.fed_ms: list[int] = []
        self.armed: list[int] = []
        self.problems: list[str] = []
        self.feeders: list[WatchdogFeeder] = []
        self.device = watchdogs._Device(self.path, folder / "none", list, countdowns=1)
        feed = self.device._feed
        self.device._feed = lambda: (self.fed_ms.append(now_ms()), feed())

    @property
    def is_counting(self) -> bool:
        return self.device._timer is not None

    def start(self) -> WatchdogFeeder:
        feeder = WatchdogFeeder(
            (self.path,),
            30,
            state_dir=self.folder,
            on_armed=self.armed.append,
            on_problem=self.problems.append,
            loop=asyncio.get_running_loop(),
        )
        self.feeders.append(feeder)
        return feeder

    async def start_fed(self) -> WatchdogFeeder:
        feeder, before = self.start(), len(self.armed)
        feeder.feed(now_ms() + LONG_MS)
        await until(lambda: len(self.armed) > before and self.is_counting)
        return feeder

    async def wait_for_reason(self) -> str:
        """Return what the next boot would say."""
        await until((self.folder / BY_WATCHDOG).exists)
        reset = take_last_reset(self.folder, self.folder, "next", booted_ms=0, root=self.folder)
        assert reset is not None and reset.is_by_watchdog
        return reset.why


def run(folder: Path, story: Callable[[Machine], Awaitable[None]]) -> None:
    @contextlib.asynccontextmanager
    async def switched_on() -> AsyncIterator[Machine]:
        machine = Machine(folder)
        try:
            yield machine
        finally:
            for feeder in machine.feeders:
                if not feeder._is_closed:
                    await feeder.close(is_clean=True)
            end_own_holders(machine.path)

    async def whole() -> None:
        async with switched_on() as machine:
            await story(machine)

    asyncio.run(whole())


def test_watchdog_is_armed_when_there_is_time_left_and_disarmed_at_a_clean_end(tmp_path):
    async def story(machine: Machine) -> None:
        feeder = await machine.start_fed()
        await until(lambda: len(machine.fed_ms) > 2)
        await feeder.close(is_clean=True)
        await until(lambda: not machine.is_counting)
        assert (machine.armed, machine.problems) == ([30_000], [])

    run(tmp_path, story)


def test_watchdog_is_not_even_opened_when_the_time_is_over(tmp_path):
    async def story(machine: Machine) -> None:
        feeder = machine.start()
        feeder.feed(now_ms() - 1)
        await feeder.close(is_clean=False)
        await until(feeder._gone.done)
        assert (machine.armed, machine.fed_ms) == ([], [])

    run(tmp_path, story)


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize("end", ["daemon ends", "feeder is killed"])
def test_nothing_feeds_or_opens_the_device_after_the_deadline(tmp_path, end):
    """A close feeds it, and at a reboot systemd would give it ten minutes."""

    async def story(machine: Machine) -> None:
        feeder = await machine.start_fed()
        gone = feeder._gone
        feeder.feed(now_ms())
        assert await machine.wait_for_reason() == worker.NO_QUORUM
        feedings = len(machine.fed_ms)
        if end == "daemon ends":
            await feeder.close(is_clean=False)
        else:
            os.kill(feeder._pid, signal.SIGKILL)
        await until(gone.done)
        machine.device._look()
        with pytest.raises(OSError, match="busy"):
            open_device(machine.path)
        assert (len(machine.fed_ms), machine.is_counting) == (feedings, True)

    run(tmp_path, story)


def test_next_daemon_takes_the_device_over_and_withdraws_the_record(tmp_path):
    async def story(machine: Machine) -> None:
        await (await machine.start_fed()).close(is_clean=False, why="restarting")
        await until((tmp_path / BY_WATCHDOG).exists)
        assert (
            "ended, and was not back in time (restarting)" in (tmp_path / BY_WATCHDOG).read_text()
        )
        second = await machine.start_fed()
        await until(lambda: not (tmp_path / BY_WATCHDOG).exists())
        await second.close(is_clean=True)
        await until(lambda: not machine.is_counting)
        assert machine.problems == []

    run(tmp_path, story)


@pytest.mark.parametrize("why", [worker.HUNG, worker.DIED, worker.CONDEMNED])
def test_record_says_why_the_feeding_ended(tmp_path, why):
    async def story(machine: Machine) -> None:
        feeder = await machine.start_fed()
        if why == worker.DIED:
            await feeder.close(is_clean=False)
        else:
            asyncio.get_running_loop().remove_reader(feeder._input)  # It answers nothing.
            feeder.feed(now_ms() if why == worker.HUNG else 0)
        assert await machine.wait_for_reason() == why
        asyncio.get_running_loop().add_reader(feeder._input, feeder._read)

    run(tmp_path, story)


def test_busy_device_is_reported_with_its_holder_who_is_left_alone(tmp_path):
    async def story(machine: Machine) -> None:
        device = open_device(machine.path)
        with subprocess.Popen(["sleep", "600"], stdin=device._file) as other:  # noqa: ASYNC220  # it returns at once
            os.close(device._file)
            machine.start().feed(now_ms() + LONG_MS)
            try:
                await until(lambda: machine.problems)
                assert ") has it open" in machine.problems[0]
                assert other.poll() is None
            finally:
                other.kill()
        await until(lambda: machine.armed)

    run(tmp_path, story)


def test_feeder_does_not_start_when_there_is_no_such_device(tmp_path):
    async def story(machine: Machine) -> None:
        machine.path.unlink()
        with pytest.raises(OSError, match="the watchdog device is missing or not writable"):
            machine.start()

    run(tmp_path, story)


@pytest.mark.parametrize(("at_ms", "pause_ms"), [(0, 500), (6502, 448), (6950, 500), (9000, 500)])
def test_last_feeding_comes_just_before_the_deadline(at_ms: int, pause_ms: int) -> None:
    feeding = Feeding()
    feeding.allow(7000)
    assert feeding.pause_ms(at_ms) == pause_ms
