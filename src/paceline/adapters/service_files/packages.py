"""Ask dpkg or rpm which packages own some files, and which versions are installed."""

import os
import re
from collections.abc import Iterable

from paceline.adapters.service_files.tree import Tree
from paceline.ports.host_calls import HostSystem, RunProgram

PATHS_MAX = 200
"""Each makes the question slower, and a few of a package's files are enough to name it."""
ASK_MS_MAX, VERIFY_MS_MAX = 5_000, 120_000
_PLAIN_PATH = re.compile(rb"/(?!etc/)[\w/ .+@~-]+")
"""Users edit a package's files in /etc. dpkg would take some other characters for a pattern."""
_VERSION = re.compile(r"^(\w[\w.+-]*)\t(\S+)(?:\t(?!config-files)\S+)?$", re.MULTILINE)
_OWNER = re.compile(r"^(\w[\w.+-]*)(?::\w+)?: /", re.MULTILINE)
_EDITED = re.compile(r"^(?:..5\S{6}|missing) +(?:[a-z] +)?(/.*)$", re.MULTILINE)
"""Both tools have this format, in which 5 stands for another digest."""
_RPM = ("rpm", "--query", "--queryformat", "%{NAME}\t%{VERSION}-%{RELEASE}\n")
_RPM_VERIFY = ("rpm", "--verify", "--nodeps", "--noscripts")
_DPKG = ("dpkg-query", "--show", "--showformat", "${Package}\t${Version}\t${db:Status-Status}\n")


class Packages:
    """The package manager of this node. Without dpkg or rpm, no file belongs to a package."""

    def __init__(self, tree: Tree, system: HostSystem) -> None:
        """Find out which of the two it has."""
        self._system = system
        self._has_dpkg = bool(tree.find_status(b"/var/lib/dpkg/status"))
        self._has_rpm = not self._has_dpkg and bool(tree.find_status(b"/var/lib/rpm"))

    def find_owners(self, files: Iterable[bytes]) -> set[str]:
        """Return the packages that own these files. Many uploads do not hide the usual places."""
        paths = [os.fsdecode(each) for each in files if _PLAIN_PATH.fullmatch(each)]
        usual = [each for each in paths if each.startswith(("/usr/", "/opt/"))]
        asked = sorted({x for each in (paths, usual) for x in each[:: len(each) // PATHS_MAX + 1]})
        if self._has_dpkg:
            return {*_OWNER.findall(self._ask(("dpkg-query", "--search"), asked))}
        return {name for name, _ in _VERSION.findall(self._ask((*_RPM, "--file"), asked))}

    def find_versions(self, names: Iterable[str]) -> dict[str, str]:
        """Return the versions of those of these packages that are installed."""
        return dict(_VERSION.findall(self._ask(_DPKG if self._has_dpkg else _RPM, sorted(names))))

    def find_edited(self, names: Iterable[str]) -> list[bytes]:
        """Return the files of these packages that somebody has changed or deleted."""
        command = ("dpkg", "--verify") if self._has_dpkg else _RPM_VERIFY
        text = self._ask(command, sorted(names), VERIFY_MS_MAX)
        return [each.encode() for each in _EDITED.findall(text)]

    def _ask(
        self, command: tuple[str, ...], subjects: list[str], timeout_ms: int = ASK_MS_MAX
    ) -> str:
        program = RunProgram(argv=(*command, "--", *subjects), timeout_ms=timeout_ms)
        can_ask = subjects and (self._has_dpkg or self._has_rpm)
        return self._system.change(program).out if can_ask else ""
