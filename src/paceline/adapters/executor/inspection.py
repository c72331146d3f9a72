"""Look at the node right after a failed start or stop, for what the agent does not say.

It finds who holds a port or a mount point, a missing program or file, and a full disk. The lines
are added to the agent's output. This only reads, but a dead NFS server can block a read for good.
So it runs in a thread of its own, one at a time, and a result that is late is dropped.
"""

import asyncio
import contextlib
import os
import re
import threading
from collections.abc import Callable, Iterator, Mapping
from itertools import islice
from pathlib import Path

from paceline.model.agents.diagnosis import FailureKind
from paceline.model.agents.symptoms import INSPECTED, explaining_lines, find_port, find_symptoms

SECONDS_MAX = 3.0
"""How long the recovery may wait for this. Listing all open files of a busy node takes seconds."""
HOLDERS_MAX = 3
FIRST_FILES = 64
"""Servers open their ports early, so a first search skips the rest of each process's files."""
_PROGRAM = r"bin(?:file|ary|path)?$|exe(?:cutable)?$|program$|script$"
_INPUT = r"conf(?:ig)?(?:_?file)?$"
"""Names of parameters whose file must exist before a start, unlike a pid file or a log."""
_LISTENING = {"tcp": "0A", "tcp6": "0A", "udp": "07", "udp6": "07"}
"""The tables in /proc/net, and the state of a socket that waits for clients."""


class Inspector:
    """Runs the inspections of one daemon."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        """Deliver results through `loop`."""
        self._loop = loop
        self._turn = threading.Lock()

    async def inspect(self, task: str, parameters: Mapping[str, str], output: str) -> str:
        """Return the lines to add to the output of a failed run; "" if nothing was found."""
        result: asyncio.Future[str] = self._loop.create_future()

        def work() -> None:
            text = ""
            if self._turn.acquire(timeout=SECONDS_MAX):
                try:
                    text = "".join(f"{INSPECTED}{x}\n" for x in findings(task, parameters, output))
                finally:
                    self._turn.release()
            with contextlib.suppress(RuntimeError):  # The daemon has ended meanwhile.
                self._loop.call_soon_threadsafe(result.set_result, text)

        try:
            threading.Thread(target=work, name="inspection", daemon=True).start()
        except RuntimeError:  # No thread can be started. The failure must still be reported.
            return ""
        await asyncio.wait([result], timeout=SECONDS_MAX)
        return result.result() if result.done() else ""


def findings(task: str, parameters: Mapping[str, str], output: str) -> Iterator[str]:
    """Yield what this node shows about a failure. Blocks."""
    symptom = next(find_symptoms(explaining_lines(output)), None)
    if symptom is None:
        if task == "start":
            yield from _missing_files(parameters)
            yield from _full_disks(parameters)
    elif symptom.kind in (FailureKind.SYNTAX_ERROR, FailureKind.BAD_PARAMETER):
        if task == "start":  # Agents also say "cannot parse" of a file that is not there.
            yield from _missing_files(parameters)
    elif symptom.kind is FailureKind.PORT_IN_USE:
        if port := find_port(symptom.line, parameters):
            sockets = set(_sockets(int(port)))
            holders = sockets and (
                _holders(sockets.__contains__, FIRST_FILES) or _holders(sockets.__contains__)
            )
            if holders:
                yield f"port {port} is held by {holders}"
    elif symptom.kind is FailureKind.BUSY_MOUNT and (top := parameters.get("directory")):
        inside = f"{top.rstrip('/')}/"
        if holders := _holders(lambda target: f"{target}/".startswith(inside)):
            yield f"{top} is held by {holders}"


def _missing_files(parameters: Mapping[str, str]) -> Iterator[str]:
    for name, path in parameters.items():
        is_program = bool(re.search(_PROGRAM, name))
        if not re.fullmatch(r"/\S+", path) or not (is_program or re.search(_INPUT, name)):
            continue
        what = "the program" if is_program else "the file"
        if not os.access(path, os.F_OK):
            yield f"{what} {path} does not exist"
        elif is_program and not os.access(path, os.X_OK):
            yield f"{what} {path} is not executable"


def _full_disks(parameters: Mapping[str, str]) -> Iterator[str]:
    named = (value for value in parameters.values() if value.startswith("/"))
    for path in (*named, "/var/log", "/var/lib", "/run"):
        with contextlib.suppress(OSError, ValueError):
            disk = os.statvfs(path)
            is_full = (disk.f_blocks and not disk.f_bavail) or (disk.f_files and not disk.f_favail)
            if is_full and not disk.f_flag & os.ST_RDONLY:
                yield f"no space left for {path}"
                return


def _sockets(port: int) -> Iterator[str]:
    """Yield the sockets that listen on a port, as /proc/PID/fd names them."""
    for table, state in _LISTENING.items():
        with contextlib.suppress(OSError), Path("/proc/net", table).open(encoding="ascii") as file:
            for fields in map(str.split, file):
                if fields[3] == state and fields[1].endswith(f":{port:04X}"):
                    yield f"socket:[{fields[9]}]"


def _holders(is_wanted: Callable[[str], bool], files_max: int | None = None) -> str:
    """Return the programs that have such a file open, each with its lowest process id.

    Only names are given: arguments may hold passwords.
    """
    found: dict[str, int] = {}
    for pid in sorted(int(each.name) for each in Path("/proc").glob("[0-9]*")):
        with contextlib.suppress(OSError):
            if any(map(is_wanted, _open_files(pid, files_max))):
                name = Path(f"/proc/{pid}/comm").read_text(encoding="utf-8", errors="replace")
                found.setdefault(name.strip(), pid)
    return ", ".join(f"{name} (pid {pid})" for name, pid in list(found.items())[:HOLDERS_MAX])


def _open_files(pid: int, files_max: int | None) -> Iterator[str]:
    folder = Path(f"/proc/{pid}")
    with os.scandir(folder / "fd") as entries:
        files = [Path(each.path) for each in islice(entries, files_max)]
    for link in (folder / "cwd", folder / "exe", *files):
        with contextlib.suppress(OSError):
            yield str(link.readlink())
