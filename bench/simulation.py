"""How the CPU time of `crm_simulate -S` and of `--dry-run` grows with the resources.

    ./dev bench simulation [--runs N] [--no-record] [COUNT ...]

Each is a whole process on a file with three nodes. Results go to bench/results/simulation.json and
into their own section of bench/RESULTS.md.
"""

import argparse
import sys
import tempfile
from pathlib import Path

import msgspec
from numbers_given import positive
from origin import RESULTS, Origin, origin_now
from scheduler_clusters import Cluster, make_states

from scheduler import OURS, run_process

KEPT = RESULTS / "simulation.json"
COUNTS = (1000, 2000, 3000)
NODES = 3
LIMIT_S = 300


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """CPU seconds by what was asked, one for each of `counts`."""

    counts: list[int]
    seconds: dict[str, list[float]]
    origin: Origin


def main(words: list[str]) -> int:
    """Obey the command line."""
    parser = argparse.ArgumentParser(prog="./dev bench simulation", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("counts", nargs="*", type=positive, default=list(COUNTS), metavar="COUNT")
    parser.add_argument("--runs", type=positive, default=3, help="the least of so many counts")
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    if min(given.runs, *given.counts) < 1:
        parser.error("--runs and COUNT are 1 or more")
    seconds: dict[str, list[float]] = {}
    for count in given.counts:
        for what, taken_s in measure(count, given.runs).items():
            seconds.setdefault(what, []).append(round(taken_s, 2))
    origin = origin_now("bench", "simulation", *words)
    measured = Measured(counts=given.counts, seconds=seconds, origin=origin)
    print("\n".join(_table(measured)))
    if not given.no_record:
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(measured), indent=1) + b"\n")
    return 0


def measure(count: int, runs: int) -> dict[str, float]:
    """Return the CPU seconds of each question about so many resources."""
    states = make_states(Cluster(name="", kind="primitive", count=count, nodes=NODES))
    simulate = [sys.executable, "-c", OURS, "-S", "-x"]
    pcs = str(Path(sys.executable).with_name("pcs"))
    standby = [pcs, "node", "standby", "node1", "--dry-run", "-f"]
    found = {}
    with tempfile.TemporaryDirectory() as scratch:
        path = Path(scratch) / "cib.xml"
        for what, state, words in (
            ("`crm_simulate -S`, nothing probed or started yet", "fresh", simulate),
            ("`crm_simulate -S`, a node is lost", "nodeloss", simulate),
            ("`pcs node standby --dry-run`, nothing runs yet", "fresh", standby),
            ("`pcs node standby --dry-run`, everything runs", "settled", standby),
        ):
            path.write_bytes(states[state])
            done = [run_process([*words, str(path)], LIMIT_S) for _ in range(runs)]
            found[what] = min(each.seconds for each in done)
    return found


def _table(measured: Measured) -> list[str]:
    rows = [
        ["resources", *map(str, measured.counts)],
        ["---"] * (1 + len(measured.counts)),
        *([what, *(f"{each:.2f}" for each in row)] for what, row in measured.seconds.items()),
    ]
    return [f"| {' | '.join(row)} |" for row in rows]


def section() -> str:
    """Return the section of RESULTS.md, of what was measured last; empty where nothing was."""
    if not KEPT.exists():
        return ""
    measured = msgspec.json.decode(KEPT.read_bytes(), type=Measured)
    lines = [
        "## Simulating many resources",
        "",
        f"CPU seconds of one command on a CIB file with {NODES} nodes.",
        "",
        *_table(measured),
        "",
        f"Measured with {measured.origin.sentence}.",
    ]
    return "\n".join(lines) + "\n"
