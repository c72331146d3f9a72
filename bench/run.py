"""The benchmarks: what they are, and running them.

    ./dev bench                          list them
    ./dev bench failover [--pairs N]     every fail-over figure, beside the real Pacemaker
    ./dev bench failover crash stop      only these; NAME brings NAME-tuned along
    ./dev bench keepalived               a virtual IP, beside keepalived
    ./dev bench patroni                  PostgreSQL, beside Patroni with etcd
    ./dev bench machines                 fail-overs on machines with kernels of their own
    ./dev bench scale                    many resources
    ./dev bench ring                     entries, writes and a cluster at rest
    ./dev bench scheduler, small_files   the scheduler alone
    ./dev bench remote_nodes             what 1000 remote nodes cost a member
    ./dev bench simulation               crm_simulate -S and --dry-run with many resources
    ./dev bench foresee                  every double fault of 5 nodes and 50 resources
    ./dev bench cli                      the command line
    ./dev bench spawning                 how long a start of an agent holds the daemon
    ./dev bench history                  what keeping the past costs in a fail-over
    ./dev bench crowd                    calls while others want all of a node
    ./dev bench monitoring               what 100 health checks a second cost a node
    ./dev bench web                      the web UI with 500 resources, and ten browsers
    ./dev bench soak                     memory, descriptors and disk over two busy hours
    ./dev bench false_alarms             hours under load and loss, with each step of timers

Each pair measures one side and then the other on this machine, in turn, so that what else runs on
it touches both. The rows of each scenario go to bench/results/NAME.json, with the command that made
them, and bench/RESULTS.md is made of all of these.
"""

import argparse
import signal
import sys
from importlib import import_module
from pathlib import Path

import peer
from msgspec.structs import asdict
from origin import code_now, origin_now
from results import SIDES, Measured, table, write
from scenarios import SCENARIOS, Row, Scenario, find_scenario
from stacks import Paceline, Pacemaker
from web_cluster import WebCluster
from whole_report import rewrite_report

HERE = Path(__file__).resolve().parent
PAIRS_DEFAULT = 10
PROGRAMS = (
    "keepalived",
    "patroni",
    "machines",
    "scale",
    "ring",
    "scheduler",
    "remote_nodes",
    "small_files",
    "simulation",
    "foresee",
    "cli",
    "spawning",
    "crowd",
    "monitoring",
    "history",
    "web",
    "soak",
    "false_alarms",
)
"""Benchmarks of their own, each with its own words."""


def main(words: list[str]) -> int:
    """Obey the command line; return the exit status."""
    # As an interrupt from the keyboard: the labs are taken down on the way out.
    signal.signal(signal.SIGTERM, lambda _number, _frame: sys.exit(1))
    # Before measuring: the files may be edited while a benchmark runs.
    code_now()
    if words and words[0] in PROGRAMS:
        status: int = import_module(words[0]).main(words[1:])
        rewrite_report()
        return status
    parser = argparse.ArgumentParser(prog="./dev bench", description=__doc__.split("\n")[0])
    parser.add_argument("what", nargs="?", default="")
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO")
    parser.add_argument("--pairs", type=int, default=PAIRS_DEFAULT)
    peer.add_arguments(parser)
    parser.add_argument(
        "--output", type=Path, default=HERE, help="folder of results and RESULTS.md"
    )
    given = parser.parse_args(words)
    if not given.what:
        print(listing())
        return 0
    wanted = [*given.scenarios] if given.what == "failover" else [given.what, *given.scenarios]
    unknown = [name for name in wanted if find_scenario(name) is None]
    if unknown:
        parser.error(f"there is no {', '.join(unknown)}; there is\n{listing()}")
    wanted = list(dict.fromkeys(each for name in wanted for each in (name, f"{name}-tuned")))
    chosen = [find_scenario(name) for name in wanted] if wanted else list(SCENARIOS)
    if not given.without_peer:
        peer.install()
    for scenario in filter(None, chosen):
        rows = measure(scenario, given.pairs, has_peer=not given.without_peer)
        measured = Measured(
            scenario=scenario.name, rows=rows, **asdict(origin_now("bench", *words))
        )
        write(given.output / "results", measured)
        print(table([(scenario, measured)]), flush=True)
        rewrite_report(given.output)
    print(f"Written to {given.output / 'RESULTS.md'}")
    return 0


def listing() -> str:
    """Return what can be run."""
    lines = ["failover: all of these, beside the real Pacemaker"]
    for scenario in SCENARIOS:
        titles = "; ".join(figure.title for figure in scenario.figures)
        lines.append(f"  {scenario.name:19} {titles}")
    lines.append(f"{', '.join(PROGRAMS)}: each has a --help of its own")
    return "\n".join(lines)


def measure(scenario: Scenario, pairs: int, *, has_peer: bool) -> dict[str, list[Row]]:
    """Measure one scenario on both sides, in turn; which side begins alternates."""
    clusters: dict[str, WebCluster] = {}
    rows: dict[str, list[Row]] = {side: [] for side in SIDES}
    try:
        ours = clusters["paceline"] = WebCluster(scenario, Paceline())
        if has_peer:
            clusters["pacemaker"] = WebCluster(scenario, Pacemaker(ours.corosync_conf()))
        for number in range(pairs):
            order = list(clusters) if number % 2 else list(reversed(clusters))
            for side in order:
                row = clusters[side].measure(scenario.act)
                rows[side].append(row)
                shown = ", ".join(f"{key} {value:.3f}" for key, value in row.items())
                print(f"{scenario.name} {number + 1}/{pairs} {side}: {shown}", flush=True)
    finally:
        for cluster in clusters.values():
            cluster.close()
    return rows


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
