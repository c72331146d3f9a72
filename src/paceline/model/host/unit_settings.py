"""A systemd unit's settings, as `systemctl show` prints them.

Sources: systemctl(1) for `show`, systemd.exec(5), and systemd.service(5) for command lines.
"""

import re
import shlex
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass

OWN_FOLDERS = ("StateDirectory", "RuntimeDirectory", "CacheDirectory", "LogsDirectory")
NEEDS = ("Wants", "Requires", "BindsTo")
_PROPERTIES = (
    "LoadState", "ActiveState", "Type", "FragmentPath", "DropInPaths", "ExecStart", "User", "Group",
    "DynamicUser", "Environment", "EnvironmentFiles", "WorkingDirectory", "RootDirectory",
    "RootImage", *OWN_FOLDERS, *NEEDS, "TimeoutStartUSec", "TimeoutStopUSec", "TimeoutUSec",
    "NotifyAccess", "ExecCondition", "ExecStartPre", "ExecStartPost", "ExecStop", "ExecStopPost",
    "ReadWritePaths", "ReadOnlyPaths", "InaccessiblePaths", "BindPaths", "BindReadOnlyPaths",
    "ProtectSystem", "ProtectHome", "ConsistsOf", "BoundBy", "MainPID",
)  # fmt: skip
_SPAN_UNITS_MS = {
    "y": 31_557_600_000, "month": 2_629_800_000, "w": 604_800_000, "d": 86_400_000, "h": 3_600_000,
    "min": 60_000, "s": 1000, "ms": 1,
}  # fmt: skip
"""Source: systemd.time(7)."""
_COMMAND = re.compile(r"\{ path=(.*?) ; argv\[\]=(.*?) ; ignore_errors=")
_FILE = re.compile(r"^(/.*) \(ignore_errors=(yes|no)\)$", re.MULTILINE)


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
        return _expand(found[2] if found else "", variables)[1:]

    def commands(self, variables: Mapping[str, str]) -> list[list[str]]:
        """Return the words of all commands of a start, including each one of a shell's list."""
        found = _COMMAND.findall(f"{self.get('ExecStartPre')}\n{self.get('ExecStart')}")
        parts = (part for _, line in found for part in re.split(r";|&&|\|\|", line))
        return [words for each in parts if (words := _expand(each, variables))]


def _expand(line: str, variables: Mapping[str, str]) -> list[str]:
    expanded = re.sub(r"\$\{?(\w+)\}?", lambda x: variables.get(x[1], ""), line)
    return [each.strip("\"'") for each in expanded.split()]


def show_words(*units: str) -> tuple[str, ...]:
    """Return the command line that prints a paragraph for each unit."""
    return ("systemctl", "show", f"--property={','.join(_PROPERTIES)}", "--", *units)
