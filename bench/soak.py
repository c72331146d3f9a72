"""A soak test: do memory, file descriptors and disk use stay flat on a busy cluster?

    ./dev bench soak [--minutes N] [--browsers N] [--no-record]

Three nodes repeat one round of changes and failures, while browsers, a metrics scraper and a
webhook watch. After each round the configuration is the same again, and the two nodes that never
fail are sampled. Beside them, a client writes to the database of a pair with a witness, which
suffers faults too. The exit status is 1 if something grows, a commit is lost or a watchdog fires.
Results go to bench/results/soak.json and into their own section of bench/RESULTS.md; every sample
goes to build/soak.tsv.
"""

import argparse
import os
import statistics
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from itertools import count, cycle
from pathlib import Path
from typing import NamedTuple

import msgspec
from numbers_given import positive
from origin import RESULTS, Origin, origin_now
from scale import dummies
from scenarios import VIRTUAL_IP
from usage import API, DAEMON, HISTORY, HTTPS, SCHEDULER, WATCH, NodeUsage, Process
from web import Browser, open_browser

from paceline.adapters.executor import agent_log
from paceline.adapters.node_paths import HISTORY_FOLDER
from paceline.daemon.settings import Settings
from paceline.lab import Lab
from paceline.lab.cluster import set_up
from paceline.lab.page import PageDoors
from paceline.lab.postgresql.database import DISK_MIB, Database
from paceline.lab.postgresql.faults import Fault, Kind
from paceline.lab.postgresql.main import play

HERE = Path(__file__).resolve().parent
KEPT = RESULTS / "soak.json"
SAMPLES = HERE.parent / "build" / "soak.tsv"
RESOURCES = 30
TOKEN_MS = 3000
"""Corosync's default: browsers and nodes share the processors, and must cause no false alarm."""
VICTIM = "worker3"
"""The node that fails. It is not sampled, because each boot would hide a leak."""
ROUNDS_PER_CRASH = 3
ROUNDS_PER_DATABASE_FAULT = 15
"""Several minutes, in which the pair must bear the load without a reset."""
DATABASE_FAULTS = tuple(
    Fault(kind=kind, hits_primary=hits_primary, standby=0, lagging=0)
    for hits_primary in (True, False)
    for kind in Kind
)
ROUNDS_MIN = 4
"""One for each quarter of the run."""
WAIT_SECONDS_MAX = 300
REST_SECONDS = 2
VIEWS = ("", "#resources", "#nodes", "#history", "#resource/s0007")
HISTORY_MIB = 2
"""Far below the default, so that the run reaches the limit and old history is deleted."""
_SETTINGS = Settings()
LOGS_MIB = (
    _SETTINGS.log_bytes_max * (_SETTINGS.log_files_max + 1) + 2 * agent_log.FILE_BYTES_MAX
) / 2**20
SET_UP = """set -e
cibadmin --replace --scope resources --xml-file /tmp/resources.xml
pcs stonith create power fence_lab
paceline service add web --server apache --address {address}/24
pcs monitoring allow {client}
pcs alert webhook http://{client}:8080/ quiet=0
pcs status wait
"""
ROUND = """set -e
pcs resource create job{n} ocf:pacemaker:Dummy op monitor interval=1s --disabled
pcs constraint location job{n} prefers worker1
pcs constraint order s0000 then job{n}
pcs resource enable job{n} --wait
pcs resource update s0001 fake={n}
pcs node attribute worker2 round={n}
attrd_updater --name load --update {n}
pcs status wait
rm /run/Dummy-job{n}.state
until [ -e /run/Dummy-job{n}.state ]; do sleep 0.2; done
pcs status wait
pcs status --full
crm_mon -1 --output-as=xml
pcs resource cleanup job{n}
pcs node standby worker2 --wait
pcs node unstandby worker2 --wait
pcs resource delete job{n}
pcs status wait
"""
"""Each round's resource has a new name, so that anything kept by name shows as growth."""
WATCHERS = """
import http.server, ssl, sys, threading, time, urllib.request
counts = {"alerts": 0, "scrapes": 0, "failed": 0}
class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        counts["alerts"] += 1
        self.send_response(204)
        self.end_headers()
    def log_message(self, *_):
        pass
def scrape():
    context = ssl._create_unverified_context()
    while True:
        for node in sys.argv[1:]:
            try:
                url = f"https://{node}:2224/metrics"
                with urllib.request.urlopen(url, context=context, timeout=60) as answer:
                    answer.read()
                counts["scrapes"] += 1
            except OSError:
                counts["failed"] += 1
        time.sleep(2)
for work in (http.server.HTTPServer(("", 8080), Webhook).serve_forever, scrape):
    threading.Thread(target=work, daemon=True).start()
sys.stdin.read()
print(*counts.values())
"""
"""Runs on the lab's client until its input ends."""

Sample = Mapping[str, float]


class Measure(NamedTuple):
    """What is sampled. It may rise by `noise`, or up to `limit` if it is meant to fill up."""

    title: str
    noise: float = 0.0
    limit: float = 0.0


MEMORY = {
    part: Measure(f"memory of the {part}, MiB", noise=1.0)
    for part in (DAEMON, SCHEDULER, HISTORY, API, HTTPS, WATCH)
}
PROCESSES = Measure("processes, with running commands", noise=2)
THREADS = Measure("threads", noise=3)
DESCRIPTORS = Measure("file descriptors", noise=4)
STATE = Measure("/var/lib/paceline without the history, MiB", noise=1.0)
RUNTIME = Measure("/run/paceline, MiB", noise=0.3)
KEPT_HISTORY = Measure("history, MiB", limit=HISTORY_MIB + 1)  # It is trimmed after each write.
LOGS = Measure("/var/log/paceline, MiB", limit=LOGS_MIB)
MEASURES = (*MEMORY.values(), PROCESSES, THREADS, DESCRIPTORS, STATE, RUNTIME, KEPT_HISTORY, LOGS)


class Trend(msgspec.Struct, frozen=True, kw_only=True):
    """One measure on the node where it did worst: the median of each quarter of the run."""

    title: str
    quarters: tuple[float, ...]
    verdict: str
    is_good: bool


class Committed(msgspec.Struct, frozen=True, kw_only=True):
    """What came of the pair with a witness. `violations` has lost commits and second primaries."""

    faults: int
    acknowledged: int
    resets: int
    violations: tuple[str, ...]


class Pair:
    """Two nodes with watchdogs, a witness and PostgreSQL in adaptive mode."""

    def __init__(self, lab: Lab) -> None:
        """Make the cluster and the service. Raises LabError."""
        self.database = Database(lab, has_witness=True)
        self.database.set_up_cluster()
        self.database.add("--mode=adaptive", "--rejoin=auto")
        self._faults, self._count = cycle(DATABASE_FAULTS), 0
        self._violations: list[str] = []

    def suffer(self) -> None:
        """Inject the next fault, and wait until the pair is whole again. Raises LabError."""
        self._count += 1
        self._violations += play(self.database, [next(self._faults)], print)

    def judge(self) -> Committed:
        """Look for each commit that was acknowledged so far on both nodes. Raises LabError."""
        acknowledged = len(self.database.acknowledged())
        return Committed(
            faults=self._count,
            acknowledged=acknowledged,
            resets=len(self.database.lab.watchdog_resets()),
            violations=tuple(dict.fromkeys(self._violations + self.database.judge())),
        )


class Soaked(msgspec.Struct, frozen=True, kw_only=True):
    """What a run did, and what came of it."""

    minutes: int
    rounds: int
    crashes: int
    browsers: int
    scrapes: int
    failed_scrapes: int
    alerts: int
    trends: tuple[Trend, ...]
    origin: Origin
    pair: Committed | None = None
    """None in the results of releases before 0.7.0."""


def main(words: list[str]) -> int:
    """Run, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench soak", description=__doc__.split("\n")[0])
    parser.add_argument("--minutes", type=positive, default=120, help="how long to run (120)")
    parser.add_argument("--browsers", type=int, default=2, help="how many stay open (2)")
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    with ExitStack() as stack:
        lab = stack.enter_context(Lab(f"soak-{os.getpid()}", nodes=3, token_ms=TOKEN_MS))
        _fill(lab)
        other = Lab(f"soak-db-{os.getpid()}", nodes=3, disk_mib=DISK_MIB, watchdogs=True)
        pair = Pair(stack.enter_context(other))
        stack.enter_context(pair.database.clients())
        names = [node.name for node in lab.nodes if node.name != VICTIM]
        watchers = stack.enter_context(lab.client.start(["python3", "-c", WATCHERS, *names]))
        urls = stack.enter_context(PageDoors(lab, 0)).urls
        browsers = [
            stack.enter_context(
                open_browser(urls[names[at % len(names)]], "hacluster", is_elsewhere=True)
            )
            for at in range(given.browsers)
        ]
        nodes = _soak(lab, names, browsers, pair, given.minutes)
        committed = pair.judge()
        counts = watchers.communicate("", timeout_s=WAIT_SECONDS_MAX).check().out
    alerts, scrapes, failed_scrapes = map(int, counts.split())
    soaked = Soaked(
        minutes=given.minutes,
        rounds=len(nodes[0]),
        crashes=len(nodes[0]) // ROUNDS_PER_CRASH,
        browsers=given.browsers,
        scrapes=scrapes,
        failed_scrapes=failed_scrapes,
        alerts=alerts,
        trends=tuple(judge(measure, nodes) for measure in MEASURES),
        origin=origin_now("bench", "soak", *words),
        pair=committed,
    )
    print(_report(soaked))
    if not given.no_record:
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(soaked), indent=1) + b"\n")
    is_flat = all(trend.is_good for trend in soaked.trends)
    return 0 if is_flat and not (committed.violations or committed.resets) else 1


def _fill(lab: Lab) -> None:
    for node in lab.nodes:
        node.write_text("/etc/paceline/paceline.conf", f"PACELINE_HISTORY_MIB={HISTORY_MIB}\n")
    set_up(lab, lambda _: None)
    lab.nodes[0].write_text("/tmp/resources.xml", dummies(RESOURCES))
    _run(lab, SET_UP.format(client=lab.client.address, address=VIRTUAL_IP))


def _run(lab: Lab, script: str) -> None:
    lab.nodes[0].shell(script, timeout_s=WAIT_SECONDS_MAX).check()


def _soak(
    lab: Lab, names: Sequence[str], browsers: Sequence[Browser], pair: Pair, minutes: int
) -> list[list[Sample]]:
    """Repeat the round until the time is over. Return each node's samples."""
    usages = {name: NodeUsage(lab.node(name)) for name in names}
    samples: dict[str, list[Sample]] = {name: [] for name in names}
    pids: dict[str, set[int]] = {}
    began_s = time.monotonic()
    SAMPLES.parent.mkdir(exist_ok=True)
    with SAMPLES.open("w", encoding="utf-8", buffering=1) as table:
        print("seconds", "node", *(each.title for each in MEASURES), sep="\t", file=table)
        for number in count(1):
            if number % ROUNDS_PER_DATABASE_FAULT == 1:
                pair.suffer()
            _do_round(lab, browsers, number)
            seconds = round(time.monotonic() - began_s)
            for name, usage in usages.items():
                now = {each.pid for each in _lasting(usage).values()}
                if now != pids.setdefault(name, now):  # A restart would hide a leak.
                    raise SystemExit(f"Error: a process of Paceline was restarted on {name}")
                samples[name].append(sample := _sample(usage))
                values = (f"{sample[each.title]:.2f}" for each in MEASURES)
                print(seconds, name, *values, sep="\t", file=table)
            print(f"round {number} ended after {seconds} s", flush=True)
            if seconds >= minutes * 60 and number >= ROUNDS_MIN:
                break
    return list(samples.values())


def _do_round(lab: Lab, browsers: Sequence[Browser], number: int) -> None:
    for at, browser in enumerate(browsers):
        browser.go(VIEWS[(number + at) % len(VIEWS)])
    _run(lab, ROUND.format(n=number))
    if number % ROUNDS_PER_CRASH == 0:
        lab.crash(VICTIM)
        _wait_for_reboot(lab)
    for browser in browsers:
        browser.go(VIEWS[0])  # Each view has its own commands running, and samples must compare.
        browser.sees("#link", "^live")
    time.sleep(REST_SECONDS)


def _wait_for_reboot(lab: Lab) -> None:
    """Wait until fencing has powered the node on again, and it has rejoined."""
    deadline_s = time.monotonic() + WAIT_SECONDS_MAX
    while lab.state.power(VICTIM) != "on":
        if time.monotonic() > deadline_s:
            raise SystemExit(f"Error: {VICTIM} was not fenced within {WAIT_SECONDS_MAX} s")
        time.sleep(0.5)
    _run(lab, f"until pcs status nodes | grep -q 'Online:.* {VICTIM}'; do sleep 1; done")
    _run(lab, "pcs status wait")


def _lasting(usage: NodeUsage) -> dict[str, Process]:
    """Return the oldest process of each part. Those that run commands come and go."""
    newest_first = sorted(usage.processes(), key=lambda each: -each.start_ticks)
    return {each.part: each for each in newest_first}


def _sample(usage: NodeUsage) -> Sample:
    lasting = _lasting(usage)
    found = {
        **{measure: lasting[part].anonymous_mib for part, measure in MEMORY.items()},
        PROCESSES: len(usage.processes()),
        THREADS: sum(each.threads for each in lasting.values()),
        DESCRIPTORS: sum(each.descriptors for each in lasting.values()),
        STATE: usage.disk_mib("/var/lib/paceline", without=HISTORY_FOLDER),
        RUNTIME: usage.disk_mib("/run/paceline"),
        KEPT_HISTORY: usage.disk_mib(f"/var/lib/paceline/{HISTORY_FOLDER}"),
        LOGS: usage.disk_mib("/var/log/paceline"),
    }
    return {measure.title: value for measure, value in found.items()}


def judge(measure: Measure, nodes: Sequence[Sequence[Sample]]) -> Trend:
    """Compare the last quarter with the second; in the first, caches and buffers fill."""
    series = [[sample[measure.title] for sample in samples] for samples in nodes]
    if measure.limit:
        worst = max(series, key=max)
        is_good = max(worst) <= measure.limit
        verdict = f"{'within' if is_good else '**exceeds**'} its limit of {measure.limit:g}"
    else:
        worst = max(series, key=_rise)
        is_good = _rise(worst) <= measure.noise
        verdict = f"flat (within {measure.noise:g})" if is_good else "**grows**"
    return Trend(title=measure.title, quarters=_quarters(worst), verdict=verdict, is_good=is_good)


def _quarters(values: Sequence[float]) -> tuple[float, ...]:
    parts = (values[at * len(values) // 4 : (at + 1) * len(values) // 4] for at in range(4))
    return tuple(round(statistics.median(part), 2) for part in parts)


def _rise(values: Sequence[float]) -> float:
    _, second, _, last = _quarters(values)
    return last - second


def _report(soaked: Soaked) -> str:
    rows = (
        f"| {each.title} | {' | '.join(f'{x:g}' for x in each.quarters)} | {each.verdict} |\n"
        for each in soaked.trends
    )
    return (
        f"In {soaked.minutes} minutes: {soaked.rounds} rounds, {soaked.crashes} power cuts,"
        f" {soaked.browsers} open browsers, {soaked.scrapes} metric scrapes"
        f" ({soaked.failed_scrapes} more failed) and {soaked.alerts} alerts.\n\n"
        "| | first quarter | second | third | last | verdict |\n"
        f"| --- | --- | --- | --- | --- | --- |\n{''.join(rows)}"
        f"{_describe_pair(soaked.pair) if soaked.pair else ''}"
    )


def _describe_pair(pair: Committed) -> str:
    verdict = "; ".join(pair.violations) or "both nodes have all, and were never primaries at once"
    return (
        "\nBeside them, a client wrote to PostgreSQL in adaptive mode, on a pair with a witness and"
        f" watchdogs.\nPower cuts, partitions and switchovers: {pair.faults}."
        f" Resets by a watchdog: {pair.resets}.\n"
        f"Acknowledged commits: {pair.acknowledged:,}; {verdict}.\n"
    )


def section() -> str:
    """Return the section of RESULTS.md, or nothing if it was never measured."""
    if not KEPT.exists():
        return ""
    soaked = msgspec.json.decode(KEPT.read_bytes(), type=Soaked)
    return (
        "## Soak test\n\n"
        f"Three nodes with {RESOURCES} resources and a web service repeat one round: a resource"
        " with a new name is created, fails and is\ndeleted, attributes and a parameter change,"
        f" and a node goes into standby and back. Once in {ROUNDS_PER_CRASH} rounds,\none node"
        " loses power and is fenced. The other two are sampled after each round. A row has the"
        " medians of the\nnode that did worse."
        " *Flat* compares the last quarter with the second. The history and the"
        f" logs are meant\nto grow up to their limits; the history's is set to {HISTORY_MIB} MiB,"
        " and one write may exceed that.\nMemory is anonymous and resident; the API service's three"
        " processes share part of theirs.\n\n"
        f"{_report(soaked)}\nMeasured with {soaked.origin.sentence}.\n"
    )
