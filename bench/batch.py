"""How the processor time of `config batch` and `cluster apply` grows with the commands.

    ./dev bench batch [COUNT ...] [--no-record]

One real node, on which no resource is probed or started. Each command runs in a process of its
own, as without the API service, and the time is that of this process.
"""

import argparse
import json
import os

import msgspec
from numbers_given import positive
from origin import RESULTS, Origin, origin_now
from scale import SOURCE

from paceline.lab import Lab
from paceline.lab.cluster import set_up
from paceline.lab.lab import Member
from paceline.lab.members import member_python

KEPT = RESULTS / "batch.json"
COUNTS = (100, 250, 500, 1000)
LIMIT_S = 900
QUIET = "pcs property set stonith-enabled=false enable-startup-probes=false stop-all-resources=true"
TIMED = """
import json, sys, time
from paceline.cli.local import run_locally
status = run_locally("pcs", json.load(sys.stdin))
print(time.process_time())
sys.exit(status)
"""
CREATE = "resource create r{n} ocf:heartbeat:Dummy state=/run/r{n}"
EDITS = (
    "constraint colocation add r{n} with r{previous}",
    "constraint location r{n} prefers worker1=50",
    "resource meta r{n} priority={n}",
    "resource update r{n} fake={n}",
)


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """Processor seconds by what was run, one for each of `counts`."""

    counts: list[int]
    seconds: dict[str, list[float]]
    origin: Origin


def timed(node: Member, *words: str) -> float:
    """Run a command, and return its processor seconds."""
    done = node.run(
        [*member_python(), "-c", TIMED],
        text=json.dumps(words),
        environment={"PYTHONPATH": str(SOURCE)},
        timeout_s=LIMIT_S,
    )
    done.check()
    return round(float(done.out.split()[-1]), 1)


def measure(node: Member, count: int) -> dict[str, float]:
    """Return the seconds of each way to run so many commands, and leave no resource behind."""
    creates = [CREATE.format(n=n) for n in range(count)]
    edits = [EDITS[n % len(EDITS)].format(n=n, previous=(n - 1) % count) for n in range(count)]
    node.run(["tee", "/tmp/c.yaml"], text=json.dumps({"commands": creates})).check()
    node.shell("pcs cluster cib /tmp/empty.xml && cp /tmp/empty.xml /tmp/file.xml").check()
    batch, preview = ("config", "batch"), ("--dry-run", "--no-forecast")
    found = {
        "`cluster apply -f`, creating": timed(
            node, "-f", "/tmp/file.xml", "cluster", "apply", "/tmp/c.yaml"
        ),
        "`config batch --dry-run --no-forecast`, creating": timed(node, *batch, *preview, *creates),
        "`config batch`, creating": timed(node, *batch, *creates),
        "`config batch`, constraints, meta and update": timed(node, *batch, *edits),
    }
    node.shell("pcs cluster cib-push /tmp/empty.xml --config", timeout_s=LIMIT_S).check()
    return found


def main(words: list[str]) -> int:
    """Measure, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench batch", description=__doc__)
    parser.add_argument("counts", nargs="*", type=positive, default=list(COUNTS), metavar="COUNT")
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    seconds: dict[str, list[float]] = {}
    with Lab(f"batch-{os.getpid()}", nodes=1) as lab:
        set_up(lab, lambda _line: None)
        lab.nodes[0].shell(f"{QUIET} --force").check()
        for count in given.counts:
            for what, taken_s in measure(lab.nodes[0], count).items():
                seconds.setdefault(what, []).append(taken_s)
                print(f"{count} commands, {what}: {taken_s} s", flush=True)
    origin = origin_now("bench", "batch", *words)
    measured = Measured(counts=given.counts, seconds=seconds, origin=origin)
    if not given.no_record:
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(measured), indent=1) + b"\n")
    return 0


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    if not KEPT.exists():
        return ""
    measured = msgspec.json.decode(KEPT.read_bytes(), type=Measured)
    rows = [
        ["commands", *map(str, measured.counts)],
        ["---"] * (1 + len(measured.counts)),
        *([what, *map(str, row)] for what, row in measured.seconds.items()),
    ]
    table = "\n".join(f"| {' | '.join(row)} |" for row in rows)
    return f"""## Many commands as one change

Processor seconds of the command, including the start of Python. `config batch` runs on a live
cluster, and its last row edits as many resources as it has commands.

{table}

Measured with {measured.origin.sentence}.
"""
