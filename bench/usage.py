"""What a cluster's processes use on a lab node, read from outside so as not to disturb it."""

import contextlib
import os
from pathlib import Path
from typing import NamedTuple

from paceline.adapters.process.diagnosis import find_process
from paceline.api.main import HTTPS_PROCESS, WATCH_PROCESS
from paceline.lab.chassis import processes_in
from paceline.lab.lab import Member

DAEMON, SCHEDULER, HISTORY, API = "daemon", "scheduler", "history", "API service"
HTTPS, WATCH = "HTTPS server", "alerts and checks"
API_PARTS = {HTTPS_PROCESS: HTTPS, WATCH_PROCESS: WATCH}
"""By the name of the process."""
PARTS = {
    "paceline-daemon": DAEMON,
    "paceline.adapters.scheduler.worker": SCHEDULER,
    "paceline.adapters.history.worker": HISTORY,
    "paceline.adapters.watchdog.worker": "watchdog",
    "paceline-api": API,
}
"""By the program or module that Python runs. The API service's commands are forks of it."""
EXECUTOR, PACEMAKER, PCSD = "pacemaker-execd", "Pacemaker", "pcsd"
PCSD_PROGRAMS = ("/usr/sbin/pcsd", "/usr/share/pcsd/pcsd")
"""Those of the units pcsd and pcsd-ruby; the first requires the second."""
STARTS_AGENTS = (DAEMON, EXECUTOR)


class Process(NamedTuple):
    """One of Paceline's processes, or of Pacemaker's or pcsd's where they have taken over."""

    part: str
    pid: int
    is_fork: bool
    start_ticks: int
    pss_mib: float
    """Proportional set size. It is lower if other processes on the host map the same libraries."""
    private_mib: float
    """The anonymous part of that: shared at most with its forks, so independent of the host."""
    anonymous_mib: float
    """All its anonymous pages. Unlike the other two, it does not change when a fork ends."""
    descriptors: int
    threads: int
    cpu_s: float
    children_cpu_s: float
    """Of the children that have ended."""


class NodeUsage:
    """A node until it boots again."""

    def __init__(self, node: Member) -> None:
        """Find the node's processes."""
        self._namespace = node.shell("readlink /proc/self/ns/pid").check().out.strip()
        # The lowest number is not always the oldest: they wrap around.
        found = filter(None, map(find_process, processes_in(self._namespace)))
        first = min(found, key=lambda facts: facts.start_time)
        self.root = Path(f"/proc/{first.pid}/root")
        """The node's files."""

    def processes(self) -> list[Process]:
        """Return the cluster's processes, without Corosync, agents and the lab's own."""
        found = []
        for pid in processes_in(self._namespace):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # It has ended.
                if part := _part_of(pid):
                    found.append(_read_process(part, pid))
        # Until an agent is loaded, its process looks like a second daemon.
        return [each for each in found if not (each.part in STARTS_AGENTS and each.is_fork)]

    def disk_mib(self, folder: str, *, without: str = "") -> float:
        """Return the space that the files in a folder take, except in its subfolder `without`."""
        blocks = 0
        for parent, folders, names in os.walk(self.root / folder.lstrip("/")):
            folders[:] = [name for name in folders if name != without]
            for name in names:
                with contextlib.suppress(FileNotFoundError):
                    blocks += os.lstat(f"{parent}/{name}").st_blocks
        return blocks * 512 / 2**20


def _part_of(pid: int) -> str:
    program, *arguments = Path(f"/proc/{pid}/cmdline").read_text(errors="replace").split("\0")
    target = next((each for each in arguments if not each.startswith("-")), "")
    name = Path(program).name
    if name.startswith("pacemaker"):
        return EXECUTOR if name == EXECUTOR else PACEMAKER
    if target in PCSD_PROGRAMS or program.rstrip().endswith("[pcsd]"):  # Puma renames its process.
        return PCSD
    part = PARTS.get(Path(target).name, "") if "python" in name else ""
    return part and API_PARTS.get(Path(f"/proc/{pid}/comm").read_text().strip(), part)


def _read_process(part: str, pid: int) -> Process:
    """Source: proc_pid_stat(5) and proc_pid_smaps(5)."""
    folder = Path(f"/proc/{pid}")
    lines = (folder / "smaps_rollup").read_text().splitlines()[1:]
    mib = {name: int(kib) / 1024 for name, kib, _ in map(str.split, lines)}
    fields = (folder / "stat").read_text().rpartition(")")[2].split()
    seconds = [int(ticks) / os.sysconf("SC_CLK_TCK") for ticks in fields[11:15]]
    return Process(
        part=part,
        pid=pid,
        is_fork=part == _part_of(int(fields[1])),
        start_ticks=int(fields[19]),
        pss_mib=mib.get("Pss:", 0.0),
        private_mib=mib.get("Pss_Anon:", 0.0),
        anonymous_mib=mib.get("Anonymous:", 0.0),
        descriptors=len(os.listdir(folder / "fd")),
        threads=int(fields[17]),
        cpu_s=sum(seconds[:2]),
        children_cpu_s=sum(seconds[2:]),
    )
