"""No agent runs while the package's files are replaced, and none is cut off by the restart."""

import asyncio
import signal
from unittest.mock import Mock

import pytest

from paceline.daemon import upgrade
from paceline.daemon.upgrade import Upgrade

GLANCE_SECONDS = 0.3
"""How long a test watches for something that must not happen."""


async def until(is_reached):
    async with asyncio.timeout(20):
        while not is_reached():  # noqa: ASYNC110  # files
            await asyncio.sleep(0.01)


class Daemon:
    def __init__(self, site):
        site.folders.runtime.mkdir()
        self.calls, self.go = site.folder / "calls", site.folder / "go"
        site.agent("agent", f"echo $1 >> {self.calls}; until [ -e {self.go} ]; do sleep 0.01; done")
        self.paused = site.folders.runtime / "paused"
        self.executor = site.executor()
        self.exits = []
        self.is_stopping = False
        Upgrade(
            self.executor,
            site.folders.runtime,
            Mock(),
            is_idle=lambda: True,
            is_stopping=lambda: self.is_stopping,
            leave=self.exits.append,
        )


@pytest.mark.parametrize("end", ["file removed", "timeout", "shutdown"])
def test_pause_begins_after_the_running_agent_and_holds_the_next(
    site, make_operation, monkeypatch, end
):
    if end == "timeout":
        monkeypatch.setattr(upgrade, "PAUSE_SECONDS_MAX", 2)

    async def play():
        daemon = Daemon(site)
        daemon.executor.execute(make_operation("start"))
        signal.raise_signal(signal.SIGUSR1)
        await asyncio.sleep(GLANCE_SECONDS)
        assert not daemon.paused.exists()
        daemon.go.touch()
        await until(daemon.paused.exists)
        daemon.executor.execute(make_operation("stop"))
        await asyncio.sleep(GLANCE_SECONDS)
        assert daemon.calls.read_text() == "start\n" or not daemon.paused.exists()
        if end == "file removed":
            daemon.paused.unlink()
        daemon.is_stopping = end == "shutdown"
        await site.wait_for(2)
        assert (daemon.paused.exists(), daemon.exits) == (False, [])

    asyncio.run(play())


@pytest.mark.parametrize("is_stopping", [False, True])
def test_restart_waits_for_the_running_agent_and_never_ends_a_shutdown(
    site, make_operation, is_stopping
):
    async def play():
        daemon = Daemon(site)
        daemon.is_stopping = is_stopping
        daemon.executor.execute(make_operation("monitor", interval_ms=60_000))
        await until(daemon.calls.exists)
        signal.raise_signal(signal.SIGUSR2)
        await asyncio.sleep(GLANCE_SECONDS)
        assert daemon.exits == []
        daemon.go.touch()
        await site.wait_for(1)
        await asyncio.sleep(GLANCE_SECONDS)
        await until(lambda: daemon.exits == ([] if is_stopping else [75]))

    asyncio.run(play())
