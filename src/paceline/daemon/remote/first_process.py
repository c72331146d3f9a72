"""Process 1 of a container inherits every service that an agent starts, and must bury it.

An unburied one still answers `kill -0`: its monitor would call it well, and its stop never end.
"""

import os
import signal

_AWAITED = frozenset({signal.SIGCHLD, signal.SIGTERM, signal.SIGINT})
_BY_SIGNAL = 128
"""Added to the number of the signal that ended a program, as shells do."""


def leave_reaper_behind() -> None:
    """As process 1, return in a child; the parent passes signals on, and ends when that does.

    Call it before there are threads. Raises OSError.
    """
    if os.getpid() != 1:
        return
    before = signal.pthread_sigmask(signal.SIG_BLOCK, _AWAITED)
    child = os.fork()
    while child:
        if (number := signal.sigwait(_AWAITED)) != signal.SIGCHLD:
            os.kill(child, number)
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            if ended[0] == child:
                status = os.waitstatus_to_exitcode(ended[1])
                os._exit(status if status >= 0 else _BY_SIGNAL - status)
    signal.pthread_sigmask(signal.SIG_SETMASK, before)
