"""End the other processes of `paceline-api.service`.

systemd ends only the main process (`KillMode=process`), so that the others can outlast a restart
(`handover`). After a stop or a crash they must go: commands, the programs that those have started,
and a part that hangs and still holds the port. Many are not children of this process, so they are
found by their control group.
"""

import contextlib
import os
import select
import signal
import time
from pathlib import Path

from paceline.adapters.clients.command_socket import UNDO_S_MAX
from paceline.adapters.process.stamps import stamp_of_process
from paceline.api.handover import UNIT

KILL_S_MAX = 5.0


def end_other_processes() -> None:
    """End them, but give commands time to undo their temporary changes.

    Does nothing unless systemd runs this process as that unit.
    """
    # A process that looks dead in /proc may still hold the port. Its pidfd knows when that is over.
    with contextlib.ExitStack() as opened:
        living: list[int] = []
        for number, wait_s in ((signal.SIGTERM, UNDO_S_MAX), (signal.SIGKILL, KILL_S_MAX)):
            for pid in _find_others():
                with contextlib.suppress(ProcessLookupError):
                    living.append(os.pidfd_open(pid))
                    opened.callback(os.close, living[-1])
                    signal.pidfd_send_signal(living[-1], number)
            until_s = time.monotonic() + wait_s
            while living and (left_s := until_s - time.monotonic()) > 0:
                ended = select.select(living, [], [], left_s)[0]
                living = [each for each in living if each not in ended]


def _find_others() -> list[int]:
    me = os.getpid()
    own = _find_unit_groups(me)
    pids = (int(each.name) for each in Path("/proc").iterdir() if each.name.isdecimal())
    return [pid for pid in pids if pid != me and _find_unit_groups(pid) == own] if own else []


def _find_unit_groups(pid: int) -> list[str]:
    """Return the control groups of a living process that are named after the unit."""
    try:
        groups = [line for line in _read_cgroup(pid).splitlines() if line.endswith(f"/{UNIT}")]
        return groups if groups and stamp_of_process("", pid) else []
    except OSError:
        return []


def _read_cgroup(pid: int) -> str:
    return Path(f"/proc/{pid}/cgroup").read_text(errors="replace")
