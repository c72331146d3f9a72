"""Tell a process from every other that had or will have its pid, also after a reboot."""

import zlib
from pathlib import Path

_STATE, _START_TIME = 0, 19
"""Fields of /proc/PID/stat, counted from the one after the program's name (proc(5))."""


def stamp_of_process(boot_id: str, pid: int) -> str:
    """Return eight hex digits for a running process, and "" if there is none.

    The pid 0 stands for a process of another pid namespace: its stamp lasts as long as the boot.
    Raises OSError if /proc cannot be read.
    """
    started = b""
    if pid:
        try:
            fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
        except (FileNotFoundError, ProcessLookupError):
            return ""
        if not fields or fields[_STATE] in (b"Z", b"X"):
            return ""
        started = fields[_START_TIME]
    return f"{zlib.crc32(boot_id.encode() + b' ' + started):08x}"
