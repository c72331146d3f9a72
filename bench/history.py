"""The cost of the history during a failover, in processor time and on the disk.

    ./dev bench history [COUNT ...] [--no-record]

Two nodes with COUNT `ocf:pacemaker:Dummy`; one loses its power. It is measured on the other.
"""

import argparse
import json
import os
import time

import msgspec
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

from paceline.lab import Lab
from paceline.lab.cluster import set_up
from paceline.lab.members import Member

KEPT = RESULTS / "history.json"
WAIT_SECONDS_MAX = 600
RESOURCE = (
    '<primitive id="r{0}" class="ocf" provider="pacemaker" type="Dummy"><operations>'
    '<op id="r{0}-monitor" name="monitor" interval="600s"/></operations></primitive>'
)


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """The cells of the table's rows."""

    rows: list[list[str]]
    origin: Origin


def run(node: Member, line: str) -> str:
    """Return what a line that must succeed prints."""
    return node.shell(line, timeout_s=WAIT_SECONDS_MAX).check().out


def wait_for_episode(node: Member, kind: str) -> int:
    """Wait until the newest episode has such a cause, and is over; return its length in ms."""
    for _ in range(WAIT_SECONDS_MAX):
        time.sleep(1)
        listed = run(node, "pcs status wait >/dev/null; paceline history --json")
        for last in json.loads(listed)["episodes"][-1:]:
            if last["ended_ms"] and kind in [cause["kind"] for cause in last["causes"]]:
                return int(last["ended_ms"] - last["began_ms"])
    raise TimeoutError(f"no episode of the kind {kind} has ended")


def read_costs(node: Member) -> dict[str, float]:
    """Return what the history has cost so far."""
    lines = run(node, "pcs status --internals").splitlines()
    figures = {name.strip(): value for name, _, value in (line.partition(":") for line in lines)}
    worker_ns = run(node, "cat /proc/$(pgrep -f '[a]dapters.history.worker')/schedstat").split()[0]
    return {
        "loop": int(figures["history-work-us"]) / 1000,
        "step": int(figures["history-longest-step-us"]) / 1000,
        "worker": int(worker_ns) / 1e6,
        "disk": int(run(node, "stat -c %s /var/lib/paceline/history/*.sqlite")) / 1024,
    }


def measure(count: int) -> list[str]:
    """Return a row of the table."""
    with Lab(f"history-{os.getpid()}", nodes=2) as lab:
        set_up(lab, lambda line: None)
        node = lab.nodes[0]
        resources = "".join(map(RESOURCE.format, range(count)))
        node.write_text("/tmp/all.xml", f"<resources>{resources}</resources>")
        run(node, "pcs property set stonith-enabled=false")
        run(node, "cibadmin --replace --scope resources --xml-file /tmp/all.xml")
        wait_for_episode(node, "configured")
        before = read_costs(node)
        lab.crash(lab.nodes[1].name)
        whole_ms = wait_for_episode(node, "node-lost")
        after = read_costs(node)
    loop, worker, disk = (after[name] - before[name] for name in ("loop", "worker", "disk"))
    cells = (whole_ms / 1000, loop, after["step"], worker)
    return [str(count), *(f"{each:.1f}" for each in cells), f"{disk:.0f}"]


def main(words: list[str]) -> int:
    """Measure, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench history", description=__doc__)
    parser.add_argument("counts", nargs="*", type=positive, default=[4, 100], metavar="COUNT")
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    rows = [measure(count) for count in given.counts]
    measured = Measured(rows=rows, origin=origin_now("bench", "history", *words))
    print(_section_of(measured))
    if not given.no_record:
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(measured), indent=1) + b"\n")
    return 0


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    if not KEPT.exists():
        return ""
    return _section_of(msgspec.json.decode(KEPT.read_bytes(), type=Measured))


def _section_of(measured: Measured) -> str:
    rows = "\n".join(f"| {' | '.join(row)} |" for row in measured.rows)
    return f"""## Cost of the history

CPU time on the surviving node while one of two nodes loses power.

| resources | failover, s | in the daemon, ms | longest step there, ms \
| in the history process, ms | file growth, KiB |
| --- | --- | --- | --- | --- | --- |
{rows}

Measured with {measured.origin.sentence}.
"""
