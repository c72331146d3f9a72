"""The throughput of a cluster of three nodes.

    ./dev bench ring [--nodes N] [--seconds S] [--clients C]

C clients on each node set transient attributes for S seconds, each waiting for its answer: entries
that all members accepted, by the log's position, and how long a client waits. Then changes of a
small configuration, one by one, until they are acknowledged.

The row goes to bench/results/ring.json and into its own section of bench/RESULTS.md.
"""

import argparse
import concurrent.futures
import json
import os
import statistics
import time

import msgspec
from msgspec.structs import asdict
from numbers_given import positive
from origin import RESULTS, Origin, origin_now
from scale import SOURCE, internal, wait_idle, write_times

from paceline.lab import Lab
from paceline.lab.cluster import set_up
from paceline.lab.lab import Member
from paceline.lab.members import member_python

KEPT = RESULTS / "ring.json"
HEADING = "## Throughput"
NODES_DEFAULT, SECONDS_DEFAULT, CLIENTS_DEFAULT = 3, 10.0, 16
SLACK_SECONDS = 60.0
SET = """
import sys, threading, time
from paceline.adapters.clients.daemon import DaemonClient
node, seconds, clients = sys.argv[1], float(sys.argv[2]), int(sys.argv[3])
until = time.monotonic() + seconds
waited = []
def work(number):
    client, value = DaemonClient(), 0
    while time.monotonic() < until:
        value += 1
        begun = time.monotonic()
        ask = {"do": "set-attributes", "node": node, "values": {f"bench-{number}": str(value)}}
        assert client.ask(ask).get("outcome") == "acknowledged"
        waited.append((time.monotonic() - begun) * 1000)
threads = [threading.Thread(target=work, args=(number,)) for number in range(clients)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(" ".join(map(str, waited)))
"""


class Found(Origin, frozen=True, kw_only=True):
    """What was measured: `*_ms` in milliseconds."""

    nodes: int
    clients: int
    entries_per_second: float
    answers_per_second: float
    answer_median_ms: float
    answer_p99_ms: float
    write_median_ms: float
    write_p99_ms: float
    stall_ms: int
    work_ms: int


def main(words: list[str]) -> int:
    """Measure, and write the results down."""
    parser = argparse.ArgumentParser(prog="./dev bench ring", description=__doc__.split("\n")[0])
    parser.add_argument("--nodes", type=positive, default=NODES_DEFAULT)
    parser.add_argument("--seconds", type=float, default=SECONDS_DEFAULT)
    parser.add_argument("--clients", type=positive, default=CLIENTS_DEFAULT)
    given = parser.parse_args(words)
    found = measure(given.nodes, given.seconds, given.clients)
    found = msgspec.structs.replace(found, **asdict(origin_now("bench", "ring", *words)))
    KEPT.parent.mkdir(exist_ok=True)
    KEPT.write_text(json.dumps(msgspec.to_builtins(found), indent=1) + "\n", encoding="utf-8")
    print(section())
    return 0


def measure(nodes: int, seconds: float, clients: int) -> Found:
    """Make a cluster and load it; the lab is removed in any case."""
    lab = Lab(f"ring-{os.getpid()}"[:16], nodes=nodes)
    lab.up()
    try:
        set_up(lab, lambda line: None)
        first = lab.nodes[0]
        first.shell("pcs property set stonith-enabled=false").check()
        wait_idle(first)
        position = int(internal(first, "position"))
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(nodes) as threads:
            parts = threads.map(lambda node: set_attributes(node, seconds, clients), lab.nodes)
            waited = [each for part in parts for each in part]
        took = time.monotonic() - began
        entries = int(internal(first, "position")) - position
        wait_idle(first)
        writes = write_times(first)
        return Found(
            nodes=nodes,
            clients=clients,
            entries_per_second=entries / took,
            answers_per_second=len(waited) / took,
            answer_median_ms=statistics.median(waited),
            answer_p99_ms=statistics.quantiles(waited, n=100)[98],
            write_median_ms=statistics.median(writes),
            write_p99_ms=statistics.quantiles(writes, n=100)[98],
            stall_ms=max(int(internal(node, "loop-longest-stall-ms")) for node in lab.nodes),
            work_ms=max(int(internal(node, "loop-longest-work-ms")) for node in lab.nodes),
        )
    finally:
        lab.down()


def set_attributes(node: Member, seconds: float, clients: int) -> list[float]:
    """Let clients of a node set attributes; return how long each answer took, in ms."""
    done = node.run(
        [*member_python(), "-c", SET, node.name, str(seconds), str(clients)],
        environment={"PYTHONPATH": str(SOURCE)},
        timeout_s=seconds + SLACK_SECONDS,
    )
    return [float(word) for word in done.check().out.split()]


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    if not KEPT.exists():
        return ""
    found = msgspec.json.decode(KEPT.read_bytes(), type=Found)
    of_clients = f"{found.clients} clients on each node"
    waits = both(found.answer_median_ms, found.answer_p99_ms)
    writes = both(found.write_median_ms, found.write_p99_ms)
    turn = f"{found.stall_ms} ({found.work_ms})"
    rows = [
        (
            f"entries accepted by {found.nodes} members, per second",
            f"{found.entries_per_second:.0f}",
        ),
        (f"answers to {of_clients}, per second", f"{found.answers_per_second:.0f}"),
        ("latency of an answer, median / p99, ms", waits),
        ("a change of a small configuration, median / p99, ms", writes),
        ("longest iteration of the event loop (CPU time), ms", turn),
    ]
    return "\n".join(
        [
            HEADING,
            "",
            "Clients set transient node attributes as fast as they can.",
            "",
            "| measurement | result |",
            "| --- | --- |",
            *(f"| {what} | {figure} |" for what, figure in rows),
            "",
            f"Measured with {found.sentence}.",
            "",
        ]
    )


def both(median: float, p99: float) -> str:
    """Return two figures as one cell."""
    return f"{median:.1f} / {p99:.1f}"
