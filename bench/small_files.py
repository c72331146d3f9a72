"""How much CPU a decision on a small configuration takes, one process each and all in one.

    ./dev bench small_files [FOLDER | ARCHIVE] [--every N] [--runs N] [--no-record]

FOLDER holds CIBs (`NAME.xml`), ARCHIVE is a `.tar.xz` of them; without either the conformance
kit's cases are taken. Each is given to ours and to the installed crm_simulate in turn; of several
runs the middle one counts. The result goes to bench/results/small-files.json and into its own
section of bench/RESULTS.md.
"""

import argparse
import json
import os
import shutil
import statistics
import sys
import tarfile
import tempfile
from collections.abc import Sequence
from pathlib import Path

import msgspec
from best_of import once
from msgspec.structs import asdict
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

HERE = Path(__file__).resolve().parent
KIT = HERE.parent.parent / "shared" / "conformance" / "scheduler" / "cases.tar.xz"
OURS = Path(sys.executable).parent
HEADING = "## Small configurations"
KEPT = RESULTS / "small-files.json"
SYSTEM = "/usr/sbin:/usr/bin"
"""Where the peer's is: the search path may have ours first."""
BATCH = ("simulate", "--json", "--batch")


class Measured(Origin, frozen=True, kw_only=True):
    """CPU milliseconds of each file's process, ours and the peer's, and of all in one process."""

    json_ms: Sequence[float]
    tool_ms: Sequence[float]
    peer_ms: Sequence[float]
    python_ms: float
    batch_ms: float


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    parser = argparse.ArgumentParser(prog="./dev bench small_files", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("source", nargs="?", type=Path, default=KIT, metavar="FOLDER | ARCHIVE")
    parser.add_argument("--every", type=positive, default=1, metavar="N", help="each Nth file only")
    parser.add_argument(
        "--runs", type=positive, default=1, metavar="N", help="how often each is run"
    )
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    if not given.source.exists():
        parser.error(f"there is no {given.source}; name a folder of CIBs")
    with tempfile.TemporaryDirectory(prefix="bench-small-") as scratch:
        folder = given.source
        if folder.is_file():
            with tarfile.open(folder) as archive:
                # Debian 12 has Python 3.11.2, whose extractall() takes no filter.
                archive.extraction_filter = getattr(tarfile, "data_filter", None)
                archive.extractall(scratch)
            folder = Path(scratch, "xml")
        measured = measure(
            sorted(folder.glob("*.xml"))[:: given.every],
            folder,
            given.runs,
            origin_now("bench", "small_files", *words),
        )
    print(section_of(measured))
    if not given.no_record:
        KEPT.write_text(json.dumps(msgspec.to_builtins(measured)) + "\n", encoding="utf-8")
    return 0


def measure(files: Sequence[Path], folder: Path, runs: int, origin: Origin) -> Measured:
    """Run every side on each file, in turn."""
    sides = {
        "json_ms": [str(OURS / "paceline"), "simulate", "--json"],
        "tool_ms": [str(OURS / "crm_simulate"), "-S", "-x"],
        "peer_ms": [peer, "-S", "-x"]
        if (peer := shutil.which("crm_simulate", path=SYSTEM))
        else [],
    }
    # As installed: compiled once. The first call of each does that.
    environment = {k: v for k, v in os.environ.items() if k != "PYTHONDONTWRITEBYTECODE"}

    def cpu_ms(*program: str) -> float:
        return once(program, environment)[0]

    for program in filter(None, sides.values()):
        cpu_ms(*program, str(files[0]))
    found: dict[str, list[float]] = {name: [] for name in sides}
    for file in files:  # Every side at once: the machine's pace may change meanwhile.
        times: dict[str, list[float]] = {name: [] for name, program in sides.items() if program}
        for _ in range(runs):
            for name, each in times.items():
                each.append(cpu_ms(*sides[name], str(file)))
        for name, each in times.items():
            found[name].append(statistics.median(each))
    with tempfile.TemporaryDirectory(prefix="bench-small-") as target:
        batch_ms = cpu_ms(sides["json_ms"][0], *BATCH, str(folder), target)
    python_ms = min(cpu_ms(sys.executable, "-c", "pass") for _ in range(10))
    return Measured(python_ms=python_ms, batch_ms=batch_ms, **found, **asdict(origin))


def section() -> str:
    """Return the section of RESULTS.md, of what was measured last; empty where nothing was."""
    return (
        section_of(msgspec.json.decode(KEPT.read_bytes(), type=Measured)) if KEPT.exists() else ""
    )


def section_of(measured: Measured) -> str:
    """Return one measurement as a section."""
    rows = (
        ("`paceline simulate --json FILE`", measured.json_ms),
        ("`crm_simulate -S -x FILE`, Paceline's", measured.tool_ms),
        ("`crm_simulate -S -x FILE`, Pacemaker's", measured.peer_ms),
    )
    lines = [
        HEADING,
        "",
        f"CPU milliseconds per file for {len(measured.json_ms)} small CIBs, with a new process for",
        f"each. Starting an empty Python takes {measured.python_ms:.0f} ms. One process for all"
        f" files takes {measured.batch_ms / 1000:.1f} s.",
        "",
        "| command | median | longest |",
        "| --- | --- | --- |",
        *(
            f"| {name} | {statistics.median(times):.0f} | {max(times):.0f} |"
            for name, times in rows
            if times
        ),
        "",
        f"Measured with {measured.sentence}.",
    ]
    return "\n".join(lines) + "\n"
