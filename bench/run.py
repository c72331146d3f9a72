"""The benchmarks: what they are, and running them.

    ./dev bench                          list them
    ./dev bench all                      everything on the page, in parts that can be resumed
    ./dev bench failover [--pairs N]     every fail-over figure, beside the real Pacemaker
    ./dev bench failover crash stop      only these; NAME brings NAME-slow and NAME-tuned along
    ./dev bench web_service              the README's cluster, beside keepalived
    ./dev bench web_service outages      the same after a pulled cable, a dead port or a boot
    ./dev bench idle_services            the processor time of 1 to 30 services
    ./dev bench idle_commands            the processor time of ten check commands
    ./dev bench file_sync                `service sync` beside rsync, and the cost of watching
    ./dev bench resolver                 a DNS resolver with a check script, beside keepalived
    ./dev bench keepalived               a virtual IP, beside keepalived
    ./dev bench addresses                one service with 1, 30 and 300 addresses, beside keepalived
    ./dev bench patroni                  PostgreSQL, beside Patroni with etcd
    ./dev bench commits                  what a commit costs in each mode, beside a single server
    ./dev bench machines                 fail-overs on machines with kernels of their own
    ./dev bench scale                    many resources
    ./dev bench ring                     throughput of entries and changes
    ./dev bench scheduler, small_files   the scheduler alone
    ./dev bench remote_nodes             what 1000 remote nodes cost a member
    ./dev bench simulation               crm_simulate -S and --dry-run with many resources
    ./dev bench batch                    config batch and cluster apply with up to 1000 commands
    ./dev bench foresee                  every double fault of 5 nodes and 50 resources
    ./dev bench cli                      the command line
    ./dev bench spawning                 how long a start of an agent holds the daemon
    ./dev bench history                  what keeping the past costs in a fail-over
    ./dev bench crowd                    calls while others want all of a node
    ./dev bench monitoring               what 100 health checks a second cost a node
    ./dev bench web                      the web UI with 500 resources, and ten browsers
    ./dev bench soak                     memory, descriptors and disk over two busy hours
    ./dev bench false_alarms             hours under load and loss, with each step of timers
    ./dev bench agreement                ./dev conformance --record
    ./dev bench report                   only generate bench/RESULTS.md and the README's table

Each pair measures one side and then the other on this machine, in turn, so that what else runs on
it touches both. The rows of each scenario go to bench/results/NAME.json, with the command that made
them, and bench/RESULTS.md is made of all of these.
"""

import argparse
import os
import signal
import sys
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from importlib import import_module
from pathlib import Path

import everything
import peer
from drafts import Draft
from msgspec.structs import asdict
from numbers_given import positive
from origin import FOLDER, IS_DRAFT, RESULTS, code_now, origin_now
from results import SIDES, Measured, table, write
from scenarios import SCENARIOS, VARIANTS, Row, Scenario, find_scenario
from stacks import Paceline, Pacemaker
from web_cluster import WebCluster
from whole_report import find_problems, rewrite_report

PAIRS_DEFAULT = 5
PROGRAMS = (
    "web_service",
    "idle_services",
    "idle_commands",
    "file_sync",
    "keepalived",
    "addresses",
    "resolver",
    "patroni",
    "commits",
    "machines",
    "scale",
    "ring",
    "scheduler",
    "remote_nodes",
    "small_files",
    "simulation",
    "batch",
    "foresee",
    "cli",
    "spawning",
    "crowd",
    "monitoring",
    "history",
    "web",
    "soak",
    "false_alarms",
    "agreement",
)
"""Benchmarks of their own, each with its own words."""


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    # As an interrupt from the keyboard: the labs are taken down on the way out.
    signal.signal(signal.SIGTERM, lambda _number, _frame: sys.exit(1))
    # Before measuring: the files may be edited while a benchmark runs.
    code_now()
    if words[:1] == ["all"]:
        return everything.main(words[1:])
    if words[:1] == ["report"]:
        return write_or_check_report(words[1:])
    if words and not IS_DRAFT:
        return run_in_draft(words)
    if words and words[0] in PROGRAMS:
        status: int = import_module(words[0]).main(words[1:])
        rewrite_report()
        return status
    parser = argparse.ArgumentParser(prog="./dev bench", description=listing())
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("what", nargs="?", default="")
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO")
    parser.add_argument("--pairs", type=positive, default=PAIRS_DEFAULT, help="runs of each side")
    peer.add_arguments(parser)
    parser.add_argument(
        "--output", type=Path, default=FOLDER, help="folder of results and RESULTS.md"
    )
    given = parser.parse_args(words)
    if not given.what:
        print(listing())
        return 0
    wanted = [*given.scenarios] if given.what == "failover" else [given.what, *given.scenarios]
    unknown = [name for name in wanted if find_scenario(name) is None]
    if unknown:
        parser.error(f"there is no {', '.join(unknown)}; there is\n{listing()}")
    wanted = [name + suffix for name in wanted for suffix in ("", *VARIANTS)]
    chosen = [each for each in SCENARIOS if not wanted or each.name in wanted]
    peer.install()
    origin = asdict(origin_now("bench", *words))
    for kind in dict.fromkeys(each.cluster for each in chosen):
        scenarios = [each for each in chosen if each.cluster == kind]
        with open_clusters(scenarios[0], has_peer=not given.without_peer) as clusters:
            timers = {side: cluster.timers() for side, cluster in clusters.items()}
            for scenario in scenarios:
                rows = measure(scenario, clusters, given.pairs)
                measured = Measured(scenario=scenario.name, timers=timers, rows=rows, **origin)
                write(given.output / "results", measured)
                print(table([(scenario, measured)]), flush=True)
                rewrite_report(given.output)
    if given.output != FOLDER:
        print(f"Written to {given.output / 'RESULTS.md'}")
    return 0


def write_or_check_report(words: list[str]) -> int:
    """Obey `./dev bench report`."""
    about = "Generate bench/RESULTS.md and the README's table."
    parser = argparse.ArgumentParser(prog="./dev bench report", description=about)
    parser.add_argument(
        "--check", action="store_true", help="write nothing; fail if a section is empty or stale"
    )
    if not parser.parse_args(words).check:
        rewrite_report()
    elif problems := find_problems():
        print(*problems, sep="\n", file=sys.stderr)
        return 1
    return 0


def run_in_draft(words: list[str]) -> int:
    """Run this command again on a copy of the results, and keep them if it succeeds."""
    draft = Draft(everything.LOGS / f"draft-{os.getpid()}", RESULTS)
    with draft.running([*everything.RUNNER, *words]) as process:
        status = process.wait()
    has_figures = bool(draft.changed())
    if status and has_figures:
        print(f"It failed, so its figures are only in {draft.results}.", file=sys.stderr)
        return status
    draft.publish()
    if has_figures:
        rewrite_report()
        print(f"Written to {FOLDER / 'RESULTS.md'}")
    return status


def listing() -> str:
    """Return what can be run."""
    lines = [
        "all: everything in bench/RESULTS.md; --list shows the parts and how long they take",
        "failover: all of these, beside the real Pacemaker",
    ]
    for scenario in SCENARIOS:
        title = scenario.figures[0].title
        lines.append(f"  {scenario.name:19} {title} (timers: {scenario.timers})")
    lines.append(f"{', '.join(PROGRAMS)}: each has a --help of its own")
    lines.append("report: generate bench/RESULTS.md and the README's table, and measure nothing")
    return "\n".join(lines)


@contextmanager
def open_clusters(scenario: Scenario, *, has_peer: bool) -> Iterator[dict[str, WebCluster]]:
    """Make a scenario's cluster for each side, and remove them afterwards."""
    with ExitStack() as stack:
        ours = stack.enter_context(closing(WebCluster(scenario, Paceline())))
        clusters = {"paceline": ours}
        if has_peer:
            theirs = WebCluster(scenario, Pacemaker(ours.corosync_conf()))
            clusters["pacemaker"] = stack.enter_context(closing(theirs))
        yield clusters


def measure(
    scenario: Scenario, clusters: dict[str, WebCluster], pairs: int
) -> dict[str, list[Row]]:
    """Measure one scenario on both sides, in turn; which side begins alternates."""
    rows: dict[str, list[Row]] = {side: [] for side in SIDES}
    for number in range(pairs):
        for side in clusters if number % 2 else reversed(clusters):
            rows[side].append(row := clusters[side].measure(scenario.act))
            shown = ", ".join(f"{key} {value:.3f}" for key, value in row.items())
            print(f"{scenario.name} {number + 1}/{pairs} {side}: {shown}", flush=True)
    return rows


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
