"""Ask systemd for a unit's settings.

Sources: systemctl(1) for `show`, systemd.exec(5), and systemd.service(5) for command lines.
"""

import re
import shlex
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass

from paceline.commands.service.recipe import Job
from paceline.ports.host_calls import InspectHost, RunProgram

OWN_FOLDERS = ("StateDirectory", "RuntimeDirectory", "CacheDirectory", "LogsDirectory")
_NEEDS = ("Wants", "Requires", "BindsTo")
_PROPERTIES = (
    "LoadState", "ActiveState", "Type", "FragmentPath", "DropInPaths", "ExecStart", "User", "Group",
    "DynamicUser", "Environment", "EnvironmentFiles", "WorkingDirectory", "RootDirectory",
    "RootImage", *OWN_FOLDERS, *_NEEDS, "TimeoutStartUSec", "TimeoutStopUSec", "TimeoutUSec",
    "NotifyAccess", "ExecCondition", "ExecStartPre", "ExecStartPost", "ExecStop", "ExecStopPost",
)  # fmt: skip
_SPAN_UNITS_MS = {
    "y": 31_557_600_000, "month": 2_629_800_000, "w": 604_800_000, "d": 86_400_000, "h": 3_600_000,
    "min": 60_000, "s": 1000, "ms": 1,
}  # fmt: skip
"""Source: systemd.time(7)."""
_COMMAND = re.compile(r"\{ path=(.*?) ; argv\[\]=(.*?) ; ignore_errors=")
_FILE = re.compile(r"^(/.*) \(ignore_errors=(yes|no)\)$", re.MULTILINE)
_ASSIGNMENT = re.compile(r"""^[ \t]*(\w+)[ \t]*=[ \t]*(?:"([^"]*)"|'([^']*)'|(.*))""", re.MULTILINE)


@dataclass(frozen=True, slots=True, repr=False)
class UnitSettings:
    """A unit's properties, with its drop-ins applied and its specifiers resolved."""

    shown: str = ""

    def get(self, name: str) -> str:
        """Return a property, or "". One with several values has a line for each."""
        return "\n".join(re.findall(rf"(?m)^{name}=(.*)", self.shown))

    def words(self, name: str) -> list[str]:
        """Return a property that is a list."""
        with suppress(ValueError):
            return shlex.split(self.get(name).replace(r"\$", "$"))
        return []

    def count(self, name: str) -> int:
        """Return how many commands a property such as `ExecStartPre` has."""
        return len(self.get(name).splitlines())

    def timeout_ms(self, task: str) -> int | None:
        """Return the timeout of `start` or `stop`: None if it is unlimited, 0 if none is shown.

        systemd writes a time like `1min 30s`. Sockets and mounts have one timeout for both.
        """
        span = self.get(f"Timeout{task.capitalize()}USec") or self.get("TimeoutUSec")
        parts = re.findall(r"(\d+(?:\.\d+)?)([a-z]+)", span)
        total_ms = sum(float(number) * _SPAN_UNITS_MS.get(unit, 0) for number, unit in parts)
        return None if span == "infinity" else round(total_ms)

    @property
    def program(self) -> str:
        """The program of the main command, or ""."""
        found = _COMMAND.search(self.get("ExecStart"))
        return found[1] if found else ""

    @property
    def environment_files(self) -> dict[str, bool]:
        """Each path or pattern, and whether the unit fails without it."""
        return {path: x == "no" for path, x in _FILE.findall(self.get("EnvironmentFiles"))}

    def arguments(self, variables: Mapping[str, str]) -> list[str]:
        """Return the main command's arguments. systemd shows no quotes, so spaces always split."""
        found = _COMMAND.search(self.get("ExecStart"))
        line = re.sub(
            r"\$\{?(\w+)\}?", lambda x: variables.get(x[1], ""), found[2] if found else ""
        )
        return [each.strip("\"'") for each in line.split()[1:]]


def show_command(*units: str) -> RunProgram:
    """Return the command that prints a paragraph for each unit."""
    return RunProgram(
        argv=("systemctl", "show", f"--property={','.join(_PROPERTIES)}", "--", *units)
    )


def read_settings(job: Job, node: str, unit: str) -> UnitSettings:
    """Return a unit's settings; none on a node without systemd."""
    return UnitSettings(job.hosts.query(node, show_command(unit)).out)


def read_variables(job: Job, node: str, settings: UnitSettings) -> dict[str, str]:
    """Return a unit's environment. systemd reads the files only at a start, and cannot be asked."""
    variables = dict(each.split("=", 1) for each in settings.words("Environment") if "=" in each)
    wanted = InspectHost(files=tuple(settings.environment_files))
    for state in job.hosts.inspect((node,), wanted)[node].paths.values() if wanted.files else ():
        for name, *values in _ASSIGNMENT.findall(state.text.replace("\\\n", "")):
            variables[name] = "".join(values).strip()
    return variables


def read_pulled_in(job: Job, node: str, settings: UnitSettings) -> Sequence[UnitSettings]:
    """Return the services and sockets that are not running, and would start with a unit."""
    names = [
        x for need in _NEEDS for x in settings.words(need) if x.endswith((".service", ".socket"))
    ]
    shown = job.hosts.query(node, show_command(*names)).out if names else ""
    units = map(UnitSettings, shown.split("\n\n"))
    return [x for x in units if x.get("LoadState") == "loaded" and x.get("ActiveState") != "active"]
