"""Reset or power off this machine at once, without stopping services or syncing disks.

reboot(2) first stops the watchdog and shuts the devices down, while programs keep running. That can
hang on a dead disk, so a reset uses SysRq. But in a container or a lab node, which has a PID
namespace of its own, SysRq would reset the host, whereas reboot(2) ends only that namespace.
"""

import contextlib
import ctypes
import os
from pathlib import Path

_COMMANDS = {"reboot": 0x01234567, "off": 0x4321FEDC}
"""RB_AUTOBOOT and RB_POWER_OFF of reboot(2)."""
_HOST_NAMESPACE = "pid:[4026531836]"
"""PROC_PID_INIT_INO, which is the same in every kernel."""


def reset_machine(task: str) -> OSError:
    """Carry out `reboot` or `off`. It returns only on failure, with the reason."""
    with contextlib.suppress(OSError):  # A kernel may be built without SysRq.
        if task == "reboot" and os.readlink("/proc/self/ns/pid") == _HOST_NAMESPACE:
            Path("/proc/sysrq-trigger").write_bytes(b"b")
    ctypes.CDLL(None, use_errno=True).reboot(_COMMANDS[task])
    number = ctypes.get_errno()
    return OSError(number, os.strerror(number))
