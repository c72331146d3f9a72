"""The origin of figures: the command, the date, the product code and the machine.

A benchmark stores `origin_now("bench", NAME, *words)` with its figures in bench/results, and ends
its section with that origin's `sentence`, or with `made_by` if there are several.
"""

import gzip
import hashlib
import json
import os
import platform
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

import msgspec
from msgspec import Struct

from paceline import __version__

CHECKOUT = Path(__file__).resolve().parents[1]
DRAFT_VARIABLE = "PACELINE_BENCH_DRAFT"
IS_DRAFT = DRAFT_VARIABLE in os.environ
FOLDER = Path(os.environ.get(DRAFT_VARIABLE, CHECKOUT / "bench"))
"""Has the results and their page. For a running benchmark it is a draft: see drafts.py."""
RESULTS = FOLDER / "results"
UNPACKED = Path("/usr/local/lib/paceline-alternatives")
"""Where tools/install-packages.sh unpacks keepalived, Patroni and etcd."""
PACKAGES = ("corosync", "pacemaker", "pcs", "postgresql", "fence-agents", "resource-agents")
UNPACKED_PACKAGES = ("keepalived", "patroni", "etcd-server")
DIGEST_LENGTH = 10


class Origin(Struct, frozen=True, kw_only=True):
    """Stored with figures. A field is empty if it was not recorded."""

    command: str = ""
    date: str = ""
    code: str = ""
    machine: str = ""
    software: str = ""

    @property
    def setting(self) -> str:
        """The code and the machine. The report removes this where it is the whole page's."""
        return f" (**Paceline {self.code or 'of unknown age'} on {self.machine}**)"

    @property
    def sentence(self) -> str:
        """The origin as it appears in the report."""
        return f"`{self.command}`, {self.date}{self.setting}"


def origin_now(*words: str) -> Origin:
    """Return the origin of what `./dev WORDS` measures here today."""
    return Origin(
        command=shlex.join(("./dev", *words)),
        date=time.strftime("%Y-%m-%d"),
        code=code_now(),
        machine=machine_now(),
        software=software_now(),
    )


@cache
def code_now(checkout: Path = CHECKOUT) -> str:
    """Return the version and a digest of the product's files, as they were at the first call.

    The lab and the simulators are left out: they are equipment, and may change after a freeze.
    """
    package = checkout / "src/paceline"
    files = [checkout / "package-requirements.txt"]
    files += (
        path
        for path in package.rglob("*")
        if path.is_file()
        and path.relative_to(package).parts[0] not in ("lab", "sim")
        and "__pycache__" not in path.parts
        and path.name != "commit.txt"
    )
    digest = hashlib.sha256()
    for path in sorted(files):
        digest.update(bytes(path.relative_to(checkout)))
        digest.update(hashlib.sha256(path.read_bytes()).digest())
    return f"{__version__}+{digest.hexdigest()[:DIGEST_LENGTH]}"


def machine_now() -> str:
    """Return the number of cores and the processor's model."""
    model = re.search(r"^model name\s*: (.+)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return f"{os.cpu_count()} cores of {model[1] if model else platform.machine()}"


@cache
def software_now() -> str:
    """Return the upstream versions of Python and of the Debian packages that are compared."""
    found = [("Python", platform.python_version())]
    if shutil.which("dpkg-query"):
        words = ["dpkg-query", "--show", "--showformat=${Package} ${Version}\n", *PACKAGES]
        listed = subprocess.run(words, capture_output=True, text=True, check=False).stdout
        found += re.findall(r"^(\S+) (?:\d+:)?([\d.]+)", listed, re.MULTILINE)
    for name in UNPACKED_PACKAGES:
        if (path := UNPACKED / f"usr/share/doc/{name}/changelog.Debian.gz").exists():
            with gzip.open(path, "rt") as changelog:
                found += re.findall(r"^(\S+) \((?:\d+:)?([\d.]+)", changelog.readline())
    return ", ".join(map(" ".join, found))


def read_origins(path: Path) -> set[Origin]:
    """Return the origins in a file of results, at any depth."""
    return set(_origins(json.loads(path.read_bytes())))


def _origins(value: object) -> Iterator[Origin]:
    if isinstance(value, dict):
        if {"command", "date", "machine"} <= value.keys():
            yield msgspec.convert(value, Origin)
        value = list(value.values())
    if isinstance(value, list):
        for each in value:
            yield from _origins(each)


def made_by(figures: Iterable[tuple[str, str]]) -> list[str]:
    """Return the last lines of a section, from its figures' names and their origins' sentences."""
    names: dict[str, dict[str, None]] = {}
    for name, sentence in figures:
        names.setdefault(sentence, {})[name] = None
    if len(names) == 1:
        return [f"Measured with {next(iter(names))}."]
    return [
        "Measured with:",
        "",
        *(f"- {', '.join(of)}: {sentence}" for sentence, of in names.items()),
    ]
