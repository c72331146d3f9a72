"""The daemon's end of the watchdog's feeder (`worker`): it only says until when to feed.

running --its process ended by itself--> a new one, told so; the device counts on meanwhile
"""

import asyncio
import contextlib
import errno
import os
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

import paceline
from paceline.adapters.process.spawn import spawn_worker

WORKER_MODULE = "paceline.adapters.watchdog.worker"
RESTART_SECONDS = 0.2
CLOSE_SECONDS_MAX = 2.0
READ_BYTES = 4096


class WatchdogFeeder:
    """The node's watchdog, fed by a process of its own."""

    def __init__(
        self,
        paths: Sequence[Path],
        seconds: int,
        *,
        state_dir: Path,
        on_armed: Callable[[int], None],
        on_problem: Callable[[str], None],
        loop: asyncio.AbstractEventLoop,
    ) -> None:
        """Start the feeder; the device is not opened before the first feeding.

        `seconds` is the time in which the devices are to reset the machine, 0 for their own.
        `on_armed` gets the time that can be promised, in ms, at each opening. Raises OSError: there
        is no such device.
        """
        if not os.access(path := paths[0], os.W_OK):
            raise OSError(errno.ENODEV, "the watchdog device is missing or not writable", str(path))
        self._argv = (sys.executable, "-m", WORKER_MODULE, *map(str, (path, seconds, *paths[1:])))
        self._variables = {
            "PYTHONPATH": str(Path(paceline.__file__).parents[1]),
            "PACELINE_STATE_DIR": str(state_dir),
        }
        self._last_line = ""
        self._on_armed = on_armed
        self._on_problem = on_problem
        self._loop = loop
        self._is_closed = False
        self._start()

    def feed(self, until_ms: int) -> None:
        """Let it feed until this moment of the boot-time clock, and no longer."""
        self._last_line = f"{until_ms}\n"
        self._write(self._last_line)

    async def close(self, *, is_clean: bool, why: str = "") -> None:
        """End the feeder; disarm the device only where nothing is left that it should guard.

        Otherwise the feeder stays for a moment, to record `why` the daemon has ended.
        """
        self._is_closed = True
        if is_clean:
            self._write("V\n")
        elif why:
            self._write(f"leaves {' '.join(why.split())}\n")
        if self._gone.done():  # No feeder is running.
            return
        os.close(self._output)
        if is_clean:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(asyncio.shield(self._gone), CLOSE_SECONDS_MAX)

    def _restart(self) -> None:
        if self._is_closed:
            return
        try:
            self._start()
        except OSError:  # No process can be started at the moment, and the device counts on.
            self._loop.call_later(RESTART_SECONDS, self._restart)

    def _start(self) -> None:
        environment = {**os.environ, **self._variables}
        self._pid, self._output, self._input = spawn_worker(self._argv, environment)
        self._gone: asyncio.Future[None] = self._loop.create_future()
        self._rest = b""
        self._loop.add_reader(self._input, self._read)
        self._write(self._last_line)

    def _write(self, line: str) -> None:
        if self._gone.done():  # Its descriptor's number may belong to another file by now.
            return
        with contextlib.suppress(BlockingIOError, BrokenPipeError):  # Its end is seen in `_read`.
            os.write(self._output, line.encode())

    def _read(self) -> None:
        part = os.read(self._input, READ_BYTES)
        *lines, self._rest = (self._rest + part).split(b"\n")
        for line in lines:
            word, _, rest = line.decode(errors="replace").partition(" ")
            if word == "armed":
                self._on_armed(int(rest) * 1000)
            elif word == "starving":
                if not self._is_closed:
                    self._write("alive\n")
            else:
                self._on_problem(rest)
        if not part:
            self._ended()

    def _ended(self) -> None:
        self._loop.remove_reader(self._input)
        os.close(self._input)
        os.waitpid(self._pid, 0)  # It has closed its output: it is ending, or has ended.
        self._gone.set_result(None)
        if not self._is_closed:
            os.close(self._output)
            self._on_problem("the watchdog feeder process exited unexpectedly; starting a new one")
            self._loop.call_later(RESTART_SECONDS, self._restart)
