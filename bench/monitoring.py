"""The cost of a load balancer's health checks on a node.

    ./dev bench monitoring [--seconds N] [--no-record]

A lab of one node with 20 resources. Another host requests `/resource/NAME` 100 times a second: over
open connections, then with a full TLS handshake each time. A wrong answer ends it with an error.
"""

import argparse
import os

import msgspec
from numbers_given import positive
from origin import RESULTS, Origin, origin_now
from usage import NodeUsage

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab

KEPT = RESULTS / "monitoring.json"
ASKS_A_SECOND = 100
WAYS = {"keep-alive": "on an open connection", "close": "with a full TLS handshake"}
SETUP = """set -e
pcs property set stonith-enabled=false
for n in $(seq 20); do pcs resource create R$n ocf:lab:Logged op monitor interval=1h; done
pcs monitoring allow 192.168.222.1 --wait
"""
ASKER = """
import concurrent.futures, http.client, ssl, sys, time
count, rate, way = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
context, began, took = ssl._create_unverified_context(), time.monotonic(), []
def ask(first):
    link = http.client.HTTPSConnection("worker1", 2224, context=context)
    for number in range(first, count, 20):
        time.sleep(max(0, began + number / rate - time.monotonic()))
        asked = time.monotonic()
        link.request("GET", "/resource/R1", headers={"Connection": way})
        assert link.getresponse().read() == b"running here\\n"
        took.append((time.monotonic() - asked) * 1000)
list(concurrent.futures.ThreadPoolExecutor(20).map(ask, range(20)))
took.sort()
print(count / (time.monotonic() - began), took[count // 2], took[-1])
"""


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """By kind of request: the rate, the median and longest latency, and CPU milliseconds."""

    rows: dict[str, list[float]]
    origin: Origin


def processor_ms(usage: NodeUsage) -> float:
    """Return the CPU time of Paceline's processes, and of their children that have ended."""
    return 1000 * sum(each.cpu_s + each.children_cpu_s for each in usage.processes())


def main(words: list[str]) -> int:
    """Measure, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench monitoring", description=__doc__)
    parser.add_argument("--seconds", type=positive, default=10)
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    if given.seconds < 1:
        parser.error("--seconds must be at least 1")
    count, rows = given.seconds * ASKS_A_SECOND, {}
    with Lab(f"monitoring-{os.getpid()}", nodes=1) as lab:
        set_up(lab, lambda _: None)
        (node,) = lab.nodes
        node.shell(SETUP).check()
        # The first request may load code or start a process.
        lab.client.shell("curl -fsk https://worker1:2224/resource/R1").check()
        usage = NodeUsage(node)
        for way, title in WAYS.items():
            before_ms = processor_ms(usage)
            asker = ["python3", "-c", ASKER, str(count), str(ASKS_A_SECOND), way]
            timed = map(float, lab.client.run(asker, timeout_s=count).check().out.split())
            each_ms = (processor_ms(usage) - before_ms) / count
            rows[title] = [round(figure, 2) for figure in (*timed, each_ms)]
    measured = Measured(rows=rows, origin=origin_now("bench", "monitoring", *words))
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
    rows = "\n".join(
        f"| {title} | {rate:.0f} | {median:.1f} | {longest:.0f} | {cpu:.2f} |"
        for title, (rate, median, longest, cpu) in measured.rows.items()
    )
    return f"""## Cost of health checks

A load balancer asks one node whether a resource runs there. The CPU time is that of all of
Paceline's processes.

| request | per second | median latency, ms | longest, ms | CPU time per request, ms |
| --- | --- | --- | --- | --- |
{rows}

Measured with {measured.origin.sentence}.
"""
