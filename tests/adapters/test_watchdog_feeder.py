"""The watchdog's feeder: a process that feeds until a moment, and no longer."""

import asyncio
import os
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path

import pytest

from paceline.adapters.watchdog.feeder import WatchdogFeeder
from paceline.adapters.watchdog.worker import Feeder

WAIT_SECONDS_MAX = 60


def now_ms() -> int:
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000


async def until(is_so: Callable[[], bool]) -> None:
    async with asyncio.timeout(WAIT_SECONDS_MAX):
        while not is_so():  # noqa: ASYNC110  # a file of another process says nothing by itself
            await asyncio.sleep(0.02)


def is_open(path: Path) -> bool:
    """Say whether any process has this file open."""
    for process in filter(str.isdigit, (each.name for each in Path("/proc").iterdir())):
        with suppress(OSError):  # it has ended, or is somebody else's
            if any(each.readlink() == path for each in Path("/proc", process, "fd").iterdir()):
                return True
    return False


def run(path: Path, story: Callable[[WatchdogFeeder, list[int]], Awaitable[None]]) -> None:
    async def whole() -> None:
        armed: list[int] = []
        feeder = WatchdogFeeder(
            path,
            5,
            on_armed=armed.append,
            on_problem=pytest.fail,
            loop=asyncio.get_running_loop(),
        )
        await story(feeder, armed)

    asyncio.run(whole())


def test_watchdog_is_armed_and_fed_when_there_is_time_left_and_disarmed_at_a_clean_end(
    tmp_path: Path,
) -> None:
    path = tmp_path / "watchdog"
    os.mkfifo(path)
    written = bytearray()

    def read() -> bytearray:
        written.extend(keeper.read() or b"")
        return written

    async def story(feeder: WatchdogFeeder, armed: list[int]) -> None:
        feeder.feed(now_ms() - 1)
        feeder.feed(now_ms() + WAIT_SECONDS_MAX * 1000)
        await until(lambda: len(read()) > 2)
        assert armed == [5000]
        await feeder.close(is_clean=True)

    with open(os.open(path, os.O_RDWR | os.O_NONBLOCK), "rb", buffering=0) as keeper:
        run(path, story)
        assert read().endswith(b".V")


def test_watchdog_is_not_even_opened_when_the_time_is_over(tmp_path: Path) -> None:
    path = tmp_path / "watchdog"
    path.touch()

    async def story(feeder: WatchdogFeeder, armed: list[int]) -> None:
        feeder.feed(now_ms() - 1)
        await feeder.close(is_clean=False)
        assert armed == []

    run(path, story)
    assert path.read_bytes() == b""


def test_watchdog_stays_armed_when_the_daemon_is_gone(tmp_path: Path) -> None:
    path = tmp_path / "watchdog"
    path.touch()

    async def story(feeder: WatchdogFeeder, armed: list[int]) -> None:
        feeder.feed(now_ms() + WAIT_SECONDS_MAX * 1000)
        await until(lambda: bool(armed))
        assert is_open(path)
        await feeder.close(is_clean=False)

    run(path, story)
    assert b"V" not in path.read_bytes()
    assert not is_open(path)  # nobody is left who would go on feeding


def test_feeder_does_not_start_when_there_is_no_such_device(tmp_path: Path) -> None:
    with pytest.raises(OSError, match="the watchdog device is missing or not writable"):
        run(tmp_path / "watchdog", lambda feeder, armed: asyncio.sleep(0))


@pytest.mark.parametrize(("at_ms", "pause_ms"), [(0, 500), (6502, 448), (6950, 500), (9000, 500)])
def test_last_feeding_comes_just_before_the_deadline(at_ms: int, pause_ms: int) -> None:
    feeder = Feeder(Path("unused"), 7)
    feeder.take([b"7000"])
    assert feeder.pause_ms(at_ms) == pause_ms
