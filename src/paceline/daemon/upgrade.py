"""The daemon's part in a package upgrade that moves no service.

    SIGUSR1, before the files are replaced: let running agents end, start no others, create `paused`
    SIGUSR2, afterwards: announce the restart, and exit as soon as no agent runs, without leaving

Agents call our tools, which must not load files of two versions. After the exit, systemd starts
the new daemon, and that takes the services over as it does after a crash. Only the `announcement`
tells the two apart. The pause also ends when `paused` is removed, or lasts too long. Packages of
all later releases rely on this.
"""

import asyncio
import contextlib
import signal
from collections.abc import Callable, Coroutine
from functools import partial
from pathlib import Path

from paceline.adapters.executor.executor import AgentExecutor
from paceline.adapters.node_paths import EXIT_RESTART, PAUSE_WAIT_SECONDS_MAX, PAUSED_FILE
from paceline.daemon.announcement import Announcement
from paceline.daemon.notes import NoteLog

LOOK_SECONDS = 0.05
IDLE_WAIT_SECONDS_MAX = 30
"""How long work on other nodes is waited for. A failing resource can keep them busy for ever."""
PAUSE_SECONDS_MAX = 120
"""apt may unpack many other packages before it completes ours. Our files are whole by then."""


class Upgrade:
    """Pauses the agents, and ends the daemon, at the signals of the package's scripts."""

    def __init__(
        self,
        executor: AgentExecutor,
        runtime: Path,
        notes: NoteLog,
        *,
        is_idle: Callable[[], bool],
        is_stopping: Callable[[], bool],
        leave: Callable[[int], None],
        announcement: Announcement | None = None,
    ) -> None:
        """Listen for the signals. `leave` ends the daemon with this exit status.

        A remote node makes no announcement: its cluster node just connects again.
        """
        self._announcement = announcement
        self._executor, self._notes = executor, notes
        self._is_idle, self._is_stopping, self._leave = is_idle, is_stopping, leave
        self._file = runtime / PAUSED_FILE
        self._task: asyncio.Task[None] | None = None
        self._loop = asyncio.get_running_loop()
        self._loop.add_signal_handler(signal.SIGUSR1, partial(self._begin, self._pause))
        self._loop.add_signal_handler(signal.SIGUSR2, partial(self._begin, self._restart))
        self._resume()

    def close(self) -> None:
        """Stop waiting; the daemon is exiting."""
        if self._task is not None:
            self._task.cancel()

    def _begin(self, work: Callable[[], Coroutine[None, None, None]]) -> None:
        self.close()
        self._resume()
        self._task = self._loop.create_task(work())

    def _resume(self) -> None:
        self._executor.set_paused(False)
        with contextlib.suppress(OSError):
            self._file.unlink()

    async def _pause(self) -> None:
        # Without the file, the package refuses the upgrade.
        with contextlib.suppress(TimeoutError, OSError):
            async with asyncio.timeout(PAUSE_WAIT_SECONDS_MAX):
                await self._end_agents()
            self._file.touch()
            self._notes.say("notice", "upgrade-paused", "no agents are started during the upgrade")
            async with asyncio.timeout(PAUSE_SECONDS_MAX):
                await self._wait(lambda: self._is_stopping() or not self._file.exists())
        self._notes.say("notice", "upgrade-resumed", "agents are started again")
        self._resume()

    async def _restart(self) -> None:
        self._notes.say("notice", "restart-asked", "restart requested: waiting until no agent runs")
        if self._announcement is not None:
            await asyncio.to_thread(self._announcement.tell_members)
        await self._end_agents()
        if self._announcement is not None and not self._is_stopping():
            await asyncio.to_thread(self._announcement.tell_clients)
        if not self._is_stopping():  # Else it would leave its services behind.
            self._leave(EXIT_RESTART)
            return
        self._resume()
        if self._announcement is not None:
            self._announcement.file.remove()

    async def _end_agents(self) -> None:
        """Return when the executor is paused and no agent runs. Monitors go on during a start."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(IDLE_WAIT_SECONDS_MAX):
                await self._wait(self._is_idle)
        await self._wait(lambda: not self._executor.has_single_operations())
        self._executor.set_paused(True)
        await self._wait(self._executor.is_quiet)

    async def _wait(self, is_reached: Callable[[], bool]) -> None:
        while not is_reached():  # noqa: ASYNC110  # a file, or the state of several parts
            await asyncio.sleep(LOOK_SECONDS)
