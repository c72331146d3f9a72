"""A process of the daemon's own that takes frames and answers with frames; nothing here waits."""

import asyncio
import contextlib
import os
import signal
import sys
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

import paceline
from paceline.adapters.process.frames import FRAME_BYTES_MAX, LENGTH
from paceline.adapters.process.spawn import spawn_worker

CLOSE_SECONDS_MAX = 1.0
READ_BYTES = 1 << 20


class WorkerProcess:
    """One process with its two pipes."""

    def __init__(
        self,
        module: Sequence[str],
        loop: asyncio.AbstractEventLoop,
        *,
        on_frame: Callable[[bytes], None],
        on_end: Callable[[], None],
        niceness: int = 0,
    ) -> None:
        """Start a module with its arguments. Raises OSError.

        `on_end` is called once, unless it is killed or closed.
        """
        self._loop = loop
        self._on_frame = on_frame
        self._on_end = on_end
        self._frames: deque[Iterator[bytes]] = deque()
        self._to_send = memoryview(b"")
        self._received = bytearray()
        self._is_over = False
        environment = {**os.environ, "PYTHONPATH": str(Path(paceline.__file__).parents[1])}
        self._pid, self._output, self._input = spawn_worker(
            (sys.executable, "-m", *module), environment
        )
        if niceness:  # Now, so that it counts while the process loads.
            with contextlib.suppress(OSError):
                os.setpriority(os.PRIO_PROCESS, self._pid, niceness)
        self._pidfd = os.pidfd_open(self._pid)
        self._gone: asyncio.Future[None] = loop.create_future()
        loop.add_reader(self._input, self._read)
        loop.add_reader(self._pidfd, self._exited)

    def send(self, frames: Iterator[bytes]) -> None:
        """Send frames, as fast as the process takes them; each is made when its turn comes."""
        if not self._is_over:
            self._frames.append(frames)
            self._loop.add_writer(self._output, self._write)

    def kill(self) -> None:
        """End the process at once; nothing more is said of it."""
        self._end()
        if not self._gone.done():  # Else its number may be another's by now.
            os.kill(self._pid, signal.SIGKILL)

    async def close(self) -> None:
        """End its input and wait until it is gone; kill it where it does not go."""
        self._end()
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(asyncio.shield(self._gone), CLOSE_SECONDS_MAX)
            return
        self.kill()
        await self._gone

    def _write(self) -> None:
        """The pipe has room: fill it with one frame, or with more of it."""
        while self._frames and not self._to_send:
            self._to_send = memoryview(next(self._frames[0], b""))
            if not self._to_send:
                self._frames.popleft()
        if not self._to_send:
            self._loop.remove_writer(self._output)
            return
        try:
            self._to_send = self._to_send[os.write(self._output, self._to_send) :]
        except BlockingIOError:
            pass
        except OSError:  # it is gone; its exit says so
            self._frames, self._to_send = deque(), memoryview(b"")

    def _read(self) -> None:
        try:
            part = os.read(self._input, READ_BYTES)
        except BlockingIOError:
            return
        self._received += part
        while len(self._received) >= LENGTH.size:
            (length,) = LENGTH.unpack_from(self._received)
            end = LENGTH.size + length
            if length > FRAME_BYTES_MAX:
                self.kill()
                self._on_end()
                return
            if len(self._received) < end:
                break
            frame = bytes(self._received[LENGTH.size : end])
            del self._received[:end]
            self._on_frame(frame)
            if self._is_over:
                return
        if not part:
            self._loop.remove_reader(self._input)

    def _exited(self) -> None:
        self._loop.remove_reader(self._pidfd)
        os.waitid(os.P_PIDFD, self._pidfd, os.WEXITED)
        os.close(self._pidfd)
        was_over = self._is_over
        self._end()
        if not self._gone.done():
            self._gone.set_result(None)
        if not was_over:
            self._on_end()

    def _end(self) -> None:
        """Take the pipes off the loop; the process sees the end of its input."""
        if self._is_over:
            return
        self._is_over = True
        self._loop.remove_writer(self._output)
        self._loop.remove_reader(self._input)
        os.close(self._output)
        os.close(self._input)
