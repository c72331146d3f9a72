"""Many resources: how fast they start and fail over, beside the real Pacemaker on this machine.

    ./dev bench scale [COUNT[xNODES] ...] [--without-peer]

Each cell makes a cluster of its own (two nodes without an `xNODES`), loads COUNT `ocf:pacemaker:
Dummy` with a monitor every 60 s at once, waits until all run, takes the power of a node, and waits
until all run again. They are counted from outside of the product, by the files that the agents
make. In between the cluster is left alone, to measure its processor time and memory. The peer is
measured the same way, on two nodes only.

Rows go to bench/results/scale.json and into their own section of bench/RESULTS.md.
"""

import argparse
import json
import os
import re
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec
import peer
from msgspec.structs import asdict
from origin import RESULTS, Origin, made_by, origin_now
from standstill import Turn, felt_percent, longest_apart, look_out, now
from usage import HISTORY, HTTPS, PCSD, STARTS_AGENTS, NodeUsage, Process

from paceline.lab import Lab, pacemaker
from paceline.lab.cluster import run_in_real_time, set_up
from paceline.lab.lab import Member
from paceline.lab.layout import OCF_AGENTS
from paceline.lab.members import member_python

HERE = Path(__file__).resolve().parent
SOURCE = HERE.parent / "src"
KEPT = RESULTS / "scale.json"
HEADING = "## Many resources"
TURN = re.compile(r"(\d+) ms \((\d+) of processor\) until ([\d.]+) s")
CELL = re.compile(r"[1-9]\d*(x[1-9]\d*)?")
CELLS_DEFAULT = ("200", "1000")
AGENT = OCF_AGENTS / "pacemaker" / "Dummy"
LIMIT_SECONDS = 1800.0
"""Pacemaker has needed 870 s to start 1000 resources."""
POLL_SECONDS = 0.1
MONITOR_SECONDS = 60
"""Also how long an idle node is measured, so that each monitor counts once."""
REST_SECONDS = 140
"""Before that. Paceline's HTTPS server and history process end after about two idle minutes, and no
monitor is due for half an interval after its first run."""
IDLE_TRIES = 4
HTTPS_REQUEST = "curl -sk --max-time 60 -o /dev/null https://127.0.0.1:2224/health"
WRITES = 40
PACKETS = "awk '/ens33|ens37/ {s += $3 + $11} END {print s}' /proc/net/dev"
WRITE = """
import sys, time
from paceline.adapters.clients.daemon import DaemonClient
client = DaemonClient()
for number in range(int(sys.argv[1])):
    state = client.ask({"do": "state", "parts": ["configuration"]})
    text = state["configuration"].replace("<crm_config/>", "<crm_config></crm_config>")
    name = 'name="scale-written" value="'
    if name in text:
        head, _, rest = text.partition(name)
        text = head + name + str(number) + rest[rest.index('"'):]
    else:
        row = f'<nvpair id="scale-written" {name}{number}"/></cluster_property_set>'
        text = text.replace("</cluster_property_set>", row, 1)
    begun = time.monotonic()
    done = client.ask({"do": "configure", "configuration": text, "based_on": state["version"]})
    assert done.get("outcome") == "acknowledged", done
    print((time.monotonic() - begun) * 1000)
"""


class Use(msgspec.Struct, frozen=True, kw_only=True):
    """What some processes of an idle node use: the mean of the nodes, in % of one processor."""

    cpu_percent: float
    agents_percent: float
    pss_mib: float
    private_mib: float
    active_pss_mib: float
    """Before the rest: right after the last change and an HTTPS request."""


class Idle(msgspec.Struct, frozen=True, kw_only=True):
    """An idle cluster. `packets` are per node and second; pcsd runs only beside Pacemaker."""

    cluster: Use
    pcsd: Use | None
    packets: float


class Cell(Origin, frozen=True, kw_only=True):
    """One cluster, in one run. Seconds; `write_*` in milliseconds; 0 is not measured."""

    count: int
    nodes: int
    started: float
    failed_over: float
    moved: int
    stall_ms: int = 0
    """Of the turns that felt no standstill of the machine; `all_stall_ms`: of all."""
    all_stall_ms: int = 0
    work_ms: int = 0
    standstill_ms: int = 0
    felt_percent: float = 0.0
    write_median_ms: float = 0.0
    write_p99_ms: float = 0.0
    idle: Idle | None = None
    peer_started: float = 0.0
    peer_failed_over: float = 0.0
    peer_moved: int = 0
    peer_idle: Idle | None = None


def main(words: list[str]) -> int:
    """Measure what is asked for."""
    parser = argparse.ArgumentParser(prog="./dev bench scale", description=__doc__.split("\n")[0])
    parser.add_argument("cells", nargs="*", metavar="COUNT[xNODES]", default=list(CELLS_DEFAULT))
    peer.add_arguments(parser)
    given = parser.parse_args(words)
    if wrong := [text for text in given.cells if not CELL.fullmatch(text)]:
        parser.error(f"'{wrong[0]}' is not a number of resources, as in 200 or 200x3")
    if not given.without_peer:
        peer.install()
    if not AGENT.exists():
        print(f"{AGENT} is not there: apt-get install pacemaker-resource-agents", file=sys.stderr)
        return 1
    for text in given.cells:
        count, _, nodes = text.partition("x")
        cell = measure_ours(int(count), int(nodes or 2))
        origin = asdict(origin_now("bench", "scale", *words))
        cell = msgspec.structs.replace(cell, **origin)
        record(cell)
        if not given.without_peer and cell.nodes == 2:
            cell = with_peer(cell)
            record(cell)
        print(row(cell), *idle_rows(cell), sep="\n", flush=True)
    return 0


# Ours


def measure_ours(count: int, nodes: int) -> Cell:
    """Measure a cell, and how the machine itself stood still meanwhile."""
    began = now()
    with look_out() as standstills:
        cell, turns = measure_lab(count, nodes)
    apart = max(longest_apart(each, standstills) for each in turns)
    return msgspec.structs.replace(
        cell,
        stall_ms=round(apart.took * 1000),
        all_stall_ms=round(max(max(each).took for each in turns) * 1000),
        standstill_ms=round(max((e.ended - e.began for e in standstills), default=0) * 1000),
        felt_percent=felt_percent(standstills, began, now()),
    )


def measure_lab(count: int, nodes: int) -> tuple[Cell, list[list[Turn]]]:
    """Make a cluster, load it, cut a node's power; the lab is removed in any case.

    Returns the longest turns of each daemon's loop, too.
    """
    lab = Lab(f"scale-{os.getpid()}"[:16], nodes=nodes)
    lab.up()
    try:
        set_up(lab, lambda line: None)
        first = lab.nodes[0]
        if nodes <= (os.cpu_count() or 1):  # more would keep one another from their processors
            run_in_real_time(lab)
        started = start_dummies(lab, count)
        wait_idle(first)
        writes = write_times(first)
        rest = idle(lab)
        turns = [longest_turns(node) for node in lab.nodes]
        moved, failed_over = fail_over(lab, first.name, count)  # It is the coordinator.
        turns += [longest_turns(node) for node in lab.nodes[1:]]
    finally:
        lab.down()
    cell = Cell(
        count=count,
        nodes=nodes,
        started=started,
        failed_over=failed_over,
        moved=moved,
        work_ms=round(max(turn.worked for each in turns for turn in each) * 1000),
        write_median_ms=statistics.median(writes),
        write_p99_ms=statistics.quantiles(writes, n=100)[98],
        idle=rest,
    )
    return cell, turns


def start_dummies(lab: Lab, count: int) -> float:
    """Add the resources at once; return the seconds until all run."""
    first = lab.nodes[0]
    first.shell("pcs property set stonith-enabled=false").check()
    first.write_text("/root/resources.xml", dummies(count))
    folders = [run_folder(node) for node in lab.nodes]
    began = time.monotonic()
    first.shell("cibadmin --replace -o resources --xml-file /root/resources.xml").check()
    return wait_for(began, lambda: sum(map(running, folders)) >= count)


def fail_over(lab: Lab, victim: str, count: int) -> tuple[int, float]:
    """Cut a node's power; return how many resources it had, and the seconds until all run."""
    folders = {node.name: run_folder(node) for node in lab.nodes}
    moved = running(folders.pop(victim))
    began = time.monotonic()
    lab.crash(victim)
    return moved, wait_for(began, lambda: sum(map(running, folders.values())) >= count)


def dummies(count: int) -> str:
    """Return the resources' section."""
    return "<resources>" + "".join(
        f'<primitive id="s{i:04d}" class="ocf" provider="pacemaker" type="Dummy"><operations>'
        f'<op id="s{i:04d}-m" name="monitor" interval="{MONITOR_SECONDS}s" timeout="20s"/>'
        "</operations></primitive>"
        for i in range(count)
    ) + "</resources>"  # fmt: skip


def run_folder(node: Member) -> Path:
    """Return a node's /run as seen from here: a command there would disturb the nodes."""
    return NodeUsage(node).root / "run"


def running(folder: Path) -> int:
    """Return how many Dummies run on the node of this /run."""
    return sum(1 for _ in folder.glob("Dummy-s*.state"))


def number(node: Member, line: str) -> float:
    """Return the number that a line prints in a node."""
    return float(node.shell(line).out or 0)


def wait_for(began: float, is_so: Callable[[], bool]) -> float:
    """Wait until it is so; return the seconds since `began`."""
    while not is_so():
        if time.monotonic() - began > LIMIT_SECONDS:
            raise TimeoutError(f"not done after {LIMIT_SECONDS:g} s")
        time.sleep(POLL_SECONDS)
    return time.monotonic() - began


def wait_idle(node: Member) -> None:
    """Wait until the cluster has nothing left to do."""
    line = f"crm_resource --wait --timeout {LIMIT_SECONDS:.0f}"
    node.shell(line, timeout_s=LIMIT_SECONDS).check()


def write_times(node: Member) -> list[float]:
    """Return how long each of some changes of the configuration took to be acknowledged, in ms."""
    command = [*member_python(), "-c", WRITE, str(WRITES)]
    done = node.run(command, environment={"PYTHONPATH": str(SOURCE)}, timeout_s=LIMIT_SECONDS)
    return [float(line) for line in done.check().out.split()]


def idle(lab: Lab) -> Idle:
    """Leave the cluster alone for a whole monitor interval, and return what it used."""
    wait_idle(lab.nodes[0])
    usages = [NodeUsage(node) for node in lab.nodes]

    def counters() -> tuple[list[Process], float]:
        processes = [each for usage in usages for each in usage.processes()]
        return processes, sum(number(node, PACKETS) for node in lab.nodes)

    for node in lab.nodes:
        node.shell(HTTPS_REQUEST).check()
    active, _ = counters()
    time.sleep(REST_SECONDS)
    for _ in range(IDLE_TRIES):
        (before, packets_before), began = counters(), time.monotonic()
        time.sleep(MONITOR_SECONDS)
        seconds = time.monotonic() - began
        after, packets = counters()
        # The time of a worker that ends is added to its parent's children, and looks like agents'.
        is_same = {each.pid for each in before} == {each.pid for each in after}
        if is_same and not any(each.part in (HISTORY, HTTPS) for each in after):
            break
    else:
        raise TimeoutError("the processes of the idle cluster did not come to rest")

    def use(*, of_pcsd: bool) -> Use:
        def total(processes: list[Process], figure: Callable[[Process], float]) -> float:
            return sum(figure(x) for x in processes if (x.part == PCSD) == of_pcsd) / len(usages)

        def percent(cpu_s: Callable[[Process], float]) -> float:
            return 100 * (total(after, cpu_s) - total(before, cpu_s)) / seconds

        agents = percent(lambda each: each.children_cpu_s if each.part in STARTS_AGENTS else 0)
        return Use(
            cpu_percent=percent(lambda each: each.cpu_s + each.children_cpu_s) - agents,
            agents_percent=agents,
            pss_mib=total(after, lambda each: each.pss_mib),
            private_mib=total(after, lambda each: each.private_mib),
            active_pss_mib=total(active, lambda each: each.pss_mib),
        )

    return Idle(
        cluster=use(of_pcsd=False),
        pcsd=use(of_pcsd=True) if any(each.part == PCSD for each in after) else None,
        packets=(packets - packets_before) / seconds / len(usages),
    )


def internal(node: Member, wanted: str) -> str:
    """Return one figure of the daemon's inside, 0 where it says none."""
    for line in node.shell("paceline status --internals").check().out.splitlines():
        name, _, value = line.partition(": ")
        if name == wanted:
            return value
    return "0"


def longest_turns(node: Member) -> list[Turn]:
    """Return the longest turns of the daemon's loop so far."""
    return [
        Turn(took=int(took) / 1000, worked=int(worked) / 1000, ended=float(ended))
        for took, worked, ended in TURN.findall(internal(node, "loop-longest-turns"))
    ]


# The peer


def with_peer(cell: Cell) -> Cell:
    """Return the cell with the peer's figures beside ours."""
    with Lab(f"scale-{os.getpid()}"[:16], nodes=cell.nodes) as lab:
        is_real_time = cell.nodes <= (os.cpu_count() or 1)
        pacemaker.set_up(lab, token_ms=lab.spec.token_ms, is_real_time=is_real_time)
        pacemaker.start_all(lab)
        started = start_dummies(lab, cell.count)
        wait_idle(lab.nodes[0])
        for node in lab.nodes:
            peer.start_pcsd(node)
        rest = idle(lab)
        coordinator = lab.nodes[0].shell("crmadmin --dc_lookup --quiet").check()
        moved, failed_over = fail_over(lab, (coordinator.out + coordinator.err).strip(), cell.count)
    return msgspec.structs.replace(
        cell,
        peer_started=started,
        peer_failed_over=failed_over,
        peer_moved=moved,
        peer_idle=rest,
    )


# What is kept


def record(cell: Cell) -> None:
    """Keep a cell beside the others, and rewrite the section of RESULTS.md."""
    kept = [each for each in recorded() if (each.count, each.nodes) != (cell.count, cell.nodes)]
    kept = sorted([*kept, cell], key=lambda each: (each.nodes, each.count))
    KEPT.parent.mkdir(exist_ok=True)
    text = json.dumps(msgspec.to_builtins(kept), indent=1) + "\n"
    KEPT.write_text(text, encoding="utf-8")


def recorded() -> list[Cell]:
    """Return what was measured last."""
    if not KEPT.exists():
        return []
    return msgspec.json.decode(KEPT.read_bytes(), type=list[Cell])


def section() -> str:
    """Return the section of RESULTS.md; empty where nothing was measured."""
    found = recorded()
    if not found:
        return ""
    lines = [
        HEADING,
        "",
        "`ocf:pacemaker:Dummy` resources with a monitor every 60 s, all added at once. A bold",
        "figure is Paceline's, and the one after it Pacemaker's.",
        "",
        "- *Failover*: from a power cut of the coordinator until all resources run again. The",
        "  token timeout is 1000 ms, so Corosync needs about 2.1 s of it.",
        "- *Change*: until a change of this configuration is acknowledged.",
        "- *Longest iteration* of the daemon's event loop. With two nodes, Corosync and the daemon",
        "  have real-time priority. With more they do not, and mostly wait for a processor.",
        "- *Host pauses*: the longest time for which the host stopped a processor, the share of",
        "  the run that pauses affected, and the longest iteration including them. Where they were",
        "  measured, the column before leaves those iterations out.",
        "",
        "| resources x nodes | start all, s | failover, s | resources moved"
        " | change, median / p99, ms | longest iteration (CPU time), ms | host pauses |",
        "| --- | --- | --- | --- | --- | --- | --- |",
        *map(row, found),
        "",
        *idle_table(found),
        *made_by((f"{each.count} x {each.nodes}", each.sentence) for each in found),
    ]
    return "\n".join(lines) + "\n"


def idle_table(cells: list[Cell]) -> list[str]:
    """Return the part of the section about idle nodes; nothing where none was measured."""
    rows = [row for cell in cells for row in idle_rows(cell)]
    if not rows:
        return []
    return [
        f"An idle node of these clusters, from {REST_SECONDS} s after the last change, over a",
        "whole monitor interval, with no alert, end-to-end check or browser. Corosync is left out,",
        "except for its packets. Paceline includes its API service, which takes the place of pcsd.",
        "",
        "- *CPU*: the share of one processor, for the product's own processes and for the agents.",
        "- *Memory* is the proportional set size. The nodes share their libraries, which lowers",
        "  it. *Private* is the anonymous part, which does not depend on that. *Active* is the",
        "  memory right after a change and an HTTPS request: with Paceline's HTTPS server and",
        "  history process, which end while they are not needed.",
        "",
        "| resources x nodes | processes | CPU, % | agents' CPU, % | memory, MiB | private, MiB"
        " | active, MiB | packets/s |",
        "| --- | --- | --- | --- | --- | --- | --- | --- |",
        *rows,
        "",
    ]


def idle_rows(cell: Cell) -> Iterator[str]:
    """Yield a cell's lines of the table of idle nodes."""

    def line(name: str, use: Use, agents: str = "-", packets: str = "-") -> str:
        return (
            f"| {cell.count} x {cell.nodes} | {name} | {use.cpu_percent:.2f} | {agents}"
            f" | {use.pss_mib:.0f} | {use.private_mib:.0f} | {use.active_pss_mib:.0f} | {packets} |"
        )

    for name, rest in (("**Paceline**", cell.idle), ("Pacemaker", cell.peer_idle)):
        if rest is not None:
            agents = f"{rest.cluster.agents_percent:.2f}"
            yield line(name, rest.cluster, agents, f"{rest.packets:.0f}")
            if rest.pcsd is not None:
                yield line("pcsd", rest.pcsd)


def row(cell: Cell) -> str:
    """Return a cell's line of the table."""
    return (
        f"| {cell.count} x {cell.nodes} | {beside(cell.started, cell.peer_started)}"
        f" | {beside(cell.failed_over, cell.peer_failed_over)} | {cell.moved}"
        f" | {cell.write_median_ms:.0f} / {cell.write_p99_ms:.0f}"
        f" | {cell.stall_ms} ({cell.work_ms}) | {standstills(cell)} |"
    )


def standstills(cell: Cell) -> str:
    """Return how the machine stood still, and the longest turn with that."""
    if not cell.all_stall_ms:
        return "-"
    return f"{cell.standstill_ms} ms, {cell.felt_percent:.0f} %, {cell.all_stall_ms} ms"


def beside(ours: float, theirs: float) -> str:
    """Return ours and, where there is one, the peer's."""
    return f"**{ours:.1f}** / {theirs:.1f}" if theirs else f"**{ours:.1f}**"
