"""The environment of agents: what the administrator set for them, and where programs are."""

import contextlib
import os
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from paceline.adapters.storage.boot_files import BootFiles

SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_PASSED_PREFIXES = ("PACELINE_",)
_PASSED = ("TZ",)
_OF_SYSTEMD = (
    "NOTIFY_SOCKET", "WATCHDOG_", "LISTEN_", "INVOCATION_ID", "JOURNAL_STREAM", "SYSTEMD_EXEC_PID",
    "MEMORY_PRESSURE_", "SHELL",
)  # fmt: skip
"""What systemd sets for the daemon itself. An agent's service must not answer in its place."""
OPERATION_VARIABLE = "PACELINE_OPERATION_ID"
"""Names the operation to what it starts: an orphan can be told from a stranger by it."""
SETTLED_NS = 2_000_000_000
"""A folder that changed more recently can change again and keep its date: clocks are coarse."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AgentFolders:
    """Where things are for agents, and what of ours stands first in their PATH."""

    tools: Path
    """Holds `crm_attribute`, `crm_node`, ... for agents that call them."""
    ocf_root: Path = Path("/usr/lib/ocf")
    lsb: Path = Path("/etc/init.d")
    fence: tuple[Path, ...] = (Path("/usr/sbin"), Path("/sbin"), Path("/usr/local/sbin"))
    runtime: Path = Path("/run/paceline")
    spare: Path | None = None
    """Stands in for `runtime` when that is full: see `adapters.storage.boot_files`."""
    diagnosis: Path = Path("/var/log/paceline/diagnosis")
    secrets: Path = Path("/var/lib/paceline/cluster/secrets")
    remote_key: Path = Path("/etc/pacemaker/authkey")
    """The cluster's key for remote nodes, of which those of containers are made."""
    systemd: Path = Path("/run/systemd/system")
    """Where systemd keeps what is only for this boot; it exists where systemd is pid 1."""
    sbin: Path = Path("/usr/sbin")
    """What HA_SBIN_DIR is under Pacemaker."""
    variables: Mapping[str, str] = field(default_factory=dict, repr=False)
    """What the administrator set for agents, such as a proxy."""

    @property
    def programs(self) -> Path:
        """HA_SBIN_DIR: see `ProgramLinks`."""
        return self.runtime / "sbin"

    def boot_files(self, folder: str) -> BootFiles:
        """Return the files of a folder below `runtime`."""
        return BootFiles(self.runtime / folder, self.spare and self.spare / folder)


class ProgramLinks:
    """Keeps HA_SBIN_DIR complete: our tools, and a link to every other program in /usr/sbin.

    Agents find both `crm_attribute` and `sm-notify` there. It cannot be /usr/sbin itself, which may
    hold Pacemaker's own tools.
    """

    def __init__(self, folders: AgentFolders) -> None:
        """Link nothing yet."""
        self._folders = folders
        self._linked: dict[str, Path] = {}
        self._stamps: tuple[tuple[int, int], ...] | None = None

    def update(self) -> None:
        """Link what was installed since the last call. What fails is tried again next time."""
        folders = self._folders.sbin, self._folders.tools
        stamps = _settled_stamps(folders)
        if stamps is not None and stamps == self._stamps:
            return
        wanted: dict[str, Path] = {}
        for folder in folders:
            try:
                wanted |= dict.fromkeys(os.listdir(folder), folder)
            except OSError:
                stamps = None
        with contextlib.suppress(OSError):
            if wanted != self._linked:
                self._folders.programs.mkdir(mode=0o755, parents=True, exist_ok=True)
                for name, folder in wanted.items():
                    _link(f"{self._folders.programs}/{name}", f"{folder}/{name}")
            self._linked, self._stamps = wanted, stamps


def _settled_stamps(folders: tuple[Path, ...]) -> tuple[tuple[int, int], ...] | None:
    """Return what changes whenever a folder's entries do; None if that is not certain."""
    try:
        stamps = tuple((each.st_ino, each.st_ctime_ns) for each in map(os.stat, folders))
    except OSError:
        return None
    now_ns = time.time_ns()
    return stamps if all(abs(now_ns - at_ns) > SETTLED_NS for _, at_ns in stamps) else None


def _link(path: str, target: str) -> None:
    """Make or correct a link; one that is right stays, as agents may be using it."""
    try:
        os.symlink(target, path)
    except FileExistsError:
        if os.readlink(path) != target:
            os.unlink(path)
            os.symlink(target, path)


def unit_variables(own: Mapping[str, str]) -> dict[str, str]:
    """Return what the daemon's unit and its drop-ins set; nothing if a shell started it."""
    if "INVOCATION_ID" not in own or "NOTIFY_SOCKET" not in own:
        return {}
    prefixes = tuple(name for name in _OF_SYSTEMD if name.endswith("_"))
    return {
        name: value
        for name, value in own.items()
        if name not in _OF_SYSTEMD and not name.startswith(prefixes)
    }


def base_environment(folders: AgentFolders, own: Mapping[str, str]) -> dict[str, str]:
    """Return what every agent gets: where our tools are, and what is passed on of `own`.

    OCF agents call them by the path HA_SBIN_DIR, the others by PATH.
    """
    passed = {
        name: value
        for name, value in sorted(own.items())
        if name.startswith(_PASSED_PREFIXES) or name in _PASSED
    }
    return {
        "HOME": "/root",
        **folders.variables,
        **passed,
        "HA_SBIN_DIR": str(folders.programs),
        "PATH": f"{folders.tools}{os.pathsep}{folders.variables.get('PATH') or SYSTEM_PATH}",
        "LC_ALL": "C",
    }
