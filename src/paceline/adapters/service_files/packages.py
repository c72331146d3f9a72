"""Ask dpkg or rpm which packages own some files, and which versions are installed."""

import os
import re
from collections.abc import Iterable

from paceline.adapters.service_files.tree import Tree
from paceline.ports.host_calls import HostSystem, RunProgram

PATHS_MAX = 200
"""Each makes the question slower, and a few of a package's files are enough to name it."""
ASK_MS_MAX = 5_000
_PLAIN_PATH = re.compile(rb"/(?!etc/)[\w/ .+@~-]+")
"""Users edit a package's files in /etc. dpkg would take some other characters for a pattern."""
_VERSION = re.compile(r"^(\w[\w.+-]*)\t(\S+)$", re.MULTILINE)
_OWNER = re.compile(r"^(\w[\w.+-]*)(?::\w+)?: /", re.MULTILINE)
_RPM = ("rpm", "--query", "--queryformat", "%{NAME}\t%{VERSION}-%{RELEASE}\n")
_DPKG = ("dpkg-query", "--show", "--showformat", "${Package}\t${Version}\n")


def find_versions(
    tree: Tree, system: HostSystem, files: Iterable[bytes], names: Iterable[str]
) -> dict[str, str]:
    """Return the versions of the packages that own these files or have these names."""

    def ask(command: tuple[str, ...], *subjects: str) -> str:
        program = RunProgram(argv=(*command, "--", *subjects), timeout_ms=ASK_MS_MAX)
        return system.change(program).out if subjects else ""

    paths = [os.fsdecode(each) for each in files if _PLAIN_PATH.fullmatch(each)]
    paths, text = paths[:: len(paths) // PATHS_MAX + 1], ""
    if tree.find_status(b"/var/lib/dpkg/status"):
        owners = _OWNER.findall(ask(("dpkg-query", "--search"), *paths))
        text = ask(_DPKG, *sorted({*names, *owners}))
    elif tree.find_status(b"/var/lib/rpm"):
        text = ask((*_RPM, "--file"), *paths) + ask(_RPM, *names)
    return dict(_VERSION.findall(text))
