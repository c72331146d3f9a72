"""This machine's clocks, and the life of this node's daemon: boot id, incarnation, single run."""

import contextlib
import fcntl
import os
import time
from pathlib import Path

from paceline.adapters.storage.boot_files import BootFiles, remove_other_boots
from paceline.model.errors import UnreachableError
from paceline.model.identifiers import NodeId, NodeName

KERNEL_BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
FIRST_PROCESS_STAT = Path("/proc/1/stat")
START_TIME_FIELD = 19
"""Where the start time stands in /proc/PID/stat after the name. Source: proc(5), field 22."""
BOOT_ID_FILE_VARIABLE = "PACELINE_BOOT_ID_FILE"
"""Names a file to read instead."""
BOOT_ID_CHARACTERS_MAX = 64


class SystemClock:
    """The boot-time clock (it counts suspended time too) and the wall clock."""

    def now_ms(self) -> int:
        """Return the boot-time clock, in milliseconds."""
        return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000

    def wall_ms(self) -> int:
        """Return milliseconds since 1970."""
        return time.time_ns() // 1_000_000


def read_boot_id() -> str:
    """Return the name of this node's boot; equal as long as it runs, never equal to another.

    The kernel's own, and when the node's first process began: where a node is a container or a
    namespace of a lab, the kernel outlives it, and the end of its first process is its power cut.

    Raises UnreachableError where it cannot be read: without it no life can be told from another.
    """
    named = os.environ.get(BOOT_ID_FILE_VARIABLE)
    path = Path(named or KERNEL_BOOT_ID)
    try:
        boot_id = path.read_text(encoding="ascii").strip()[:BOOT_ID_CHARACTERS_MAX]
        if boot_id and not named:
            first = FIRST_PROCESS_STAT.read_text(encoding="ascii").rpartition(")")[2].split()
            boot_id = f"{boot_id}.{first[START_TIME_FIELD]}"
    except (OSError, UnicodeDecodeError, IndexError) as error:
        raise UnreachableError(f"cannot read the boot id from {path}: {error}") from error
    if not boot_id:
        raise UnreachableError(f"the boot id in {path} is empty")
    return boot_id


class DaemonLife:
    """The right to be this node's daemon, and the number of this life within the boot.

    The lock is the kernel's (flock): it ends with the process, however that ends.
    """

    def __init__(self, folder: Path, boot_id: str, spare: Path | None = None) -> None:
        """Take the lock in `folder` (made where absent) and count this life.

        `spare` stands in for `folder` when that is full.
        Raises UnreachableError where another daemon holds the lock, or the folder cannot be used.
        """
        try:
            folder.mkdir(mode=0o755, parents=True, exist_ok=True)
            self._lock = os.open(folder / "daemon.lock", os.O_RDWR | os.O_CREAT, 0o600)
        except OSError as error:
            raise UnreachableError(f"cannot use {folder}: {error}") from error
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            os.close(self._lock)
            raise UnreachableError("another daemon is already running on this node") from error
        with contextlib.suppress(OSError):  # The pid is only for people.
            os.truncate(self._lock, 0)
            os.write(self._lock, f"{os.getpid()}\n".encode())
        if spare is not None:
            remove_other_boots(spare)
        self._boot_id = boot_id
        self._files = BootFiles(folder, spare)
        self.incarnation = (self._read_number("incarnation") or 0) + 1
        self._write("incarnation", str(self.incarnation))
        promised = self._read_number("standing")
        self.was_current, self.promised = promised is not None, promised or 0
        self.connection = " ".join(self._read("device-connection"))

    def find_node(self) -> tuple[NodeId, NodeName] | None:
        """Return who this node was for a daemon of this boot that did not leave cleanly.

        None where there was none: then nothing of ours runs here.
        """
        try:
            number, name = self._read("node")
            return NodeId(int(number)), NodeName(name)
        except (OSError, ValueError):
            return None

    def keep_node(self, node_id: NodeId, node: NodeName) -> None:
        """Keep who this node is, for a daemon that starts when Corosync cannot say it."""
        with contextlib.suppress(OSError):  # Then the next daemon waits for Corosync.
            self._write("node", f"{node_id} {node}")

    def forget_node(self) -> None:
        """We left cleanly: nothing of ours runs here."""
        with contextlib.suppress(OSError):
            self._files.remove("node")

    def keep_standing(self, is_current: bool, promised: int, connection: str = "") -> None:
        """Keep, until this boot ends, whether its daemon took part in an opened view.

        `promised` is the epoch that its disk had promised by then. Where it cannot be kept,
        the next daemon of this boot waits for the others' copies. It also does with an older
        `connection` to the quorum device.
        """
        if connection != self.connection:
            with contextlib.suppress(OSError):
                self._write("device-connection", connection)
                self.connection = connection
        if is_current:
            with contextlib.suppress(OSError):
                self._write("standing", str(promised))
                return
        with contextlib.suppress(OSError):
            self._files.remove("standing")

    def close(self) -> None:
        """Let the lock go."""
        os.close(self._lock)

    def _write(self, name: str, text: str) -> None:
        self._files.write(name, f"{self._boot_id} {text}\n".encode())

    def _read(self, name: str) -> list[str]:
        """Return the words that `_write` stored in this boot."""
        words = (self._files.read(name) or b"").decode(errors="replace").split()
        return words[1:] if words[:1] == [self._boot_id] else []

    def _read_number(self, name: str) -> int | None:
        text = " ".join(self._read(name))
        return int(text) if text.isdecimal() else None
