"""Write down why this machine is about to be reset. A disk that hangs delays nobody.

The feeder and the daemon have a file each, in the state folder. `last_reset` reads them.
"""

import contextlib
import json
import queue
import threading
from pathlib import Path

from paceline.adapters.storage.durable_files import replace_file, sync_folder

BY_DAEMON, BY_WATCHDOG = "reset-by-daemon.json", "reset-by-watchdog.json"


class ResetRecord:
    """One of those files. A thread changes it, and ignores a disk that fails."""

    def __init__(self, path: Path, boot_id: str) -> None:
        """Start the thread."""
        self._path, self._boot_id = path, boot_id
        self._wanted: queue.SimpleQueue[bytes | threading.Event] = queue.SimpleQueue()
        threading.Thread(target=self._keep_writing, name="reset-record", daemon=True).start()

    def write(self, why: str, time_ms: int) -> None:
        """Have the reason, and the time of the reset, written. The time is 0 if it is not known."""
        record = {"boot_id": self._boot_id, "time_ms": time_ms, "why": why}
        self._wanted.put(json.dumps(record).encode())

    def withdraw(self) -> None:
        """Have the file removed: the reset does not come."""
        self._wanted.put(b"")

    def wait(self, seconds_max: float) -> None:
        """Wait until the disk has all of that, or the time is over."""
        self._wanted.put(done := threading.Event())
        done.wait(seconds_max)

    def _keep_writing(self) -> None:
        while True:
            wanted = self._wanted.get()
            with contextlib.suppress(OSError):
                if isinstance(wanted, threading.Event):
                    wanted.set()
                elif wanted:
                    replace_file(self._path, wanted, mode=0o600)
                else:
                    self._path.unlink()
                    sync_folder(self._path.parent)
