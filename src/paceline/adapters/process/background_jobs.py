"""Let the jobs that an administrator's program leaves in the background go on writing.

They have inherited its output, which is a pipe. Without a reader, their next line would end them
with SIGPIPE. So a small process (`job_relay`) takes the pipe over.
"""

import os
import select
import sys
import threading
from contextlib import suppress

from paceline.adapters.process import job_relay
from paceline.adapters.process.sched_priority import loading_first, make_ordinary

DYING_MS = 20
"""Processes that have just been killed close the pipe within this time, and need no relay."""
RELAYS_MAX = 16
"""A check may leave a process behind in every run, such as one that is stuck on a disk. A relay
for each would use up the node's memory."""
_WAITER = "job-relay"


def start_relay(pipe: int, label: str) -> int | None:
    """Start a relay that reads the pipe once the returned descriptor is closed.

    Returns None if the node cannot start another process.
    """
    try:
        gate, ours = os.pipe2(os.O_CLOEXEC)
    except OSError:
        return None
    with suppress(OSError, RuntimeError), loading_first() as loading:
        pid = os.posix_spawn(
            sys.executable,
            (sys.executable, "-IS", job_relay.__file__, label),
            {},
            file_actions=(
                (os.POSIX_SPAWN_DUP2, pipe, job_relay.OUTPUT),
                (os.POSIX_SPAWN_DUP2, gate, job_relay.GATE),
                (os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0),
                (os.POSIX_SPAWN_DUP2, 1, 2),
            ),
            setsid=True,
            setsigmask=(),
            **loading,
        )
        make_ordinary(pid)
        threading.Thread(target=os.waitpid, args=(pid, 0), name=_WAITER, daemon=True).start()
    os.close(gate)
    return ours


def relay_if_held(pipe: int, label: str) -> None:
    """Start a relay if a process can still write to the pipe of a program that has exited."""
    if sum(each.name == _WAITER for each in threading.enumerate()) >= RELAYS_MAX:
        return
    hangup = select.poll()
    hangup.register(pipe, select.POLLHUP)
    if not hangup.poll(DYING_MS) and (gate := start_relay(pipe, label)) is not None:
        os.close(gate)
