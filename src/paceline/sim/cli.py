"""`paceline sim`: run seeds, tell what broke, as a story that is as short as it could be made."""

import argparse
import sys
import traceback
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from importlib.util import find_spec

from paceline.sim.cibs import CONFIGS, DEVICES, SHAPES, STATELESS
from paceline.sim.failover import cli as failover_cli
from paceline.sim.faults import (
    COMMAND_KINDS,
    KINDS,
    NETWORK_KINDS,
    QDEVICE_KINDS,
    REMOTE_KINDS,
    SWARM_KINDS,
    read_kinds,
)
from paceline.sim.forecasts.world import TRIAL_COUNT
from paceline.sim.options import FAULTS, read_seeds
from paceline.sim.pair import cli as pair_cli
from paceline.sim.quorum_device import CHOICES
from paceline.sim.run import run_seed, shrink_seed
from paceline.sim.trace import format_story
from paceline.sim.wiring import FORECAST_PLANTS, KEEPS_ALL, PLANTS
from paceline.sim.world import RunOptions, RunResult

NOT_WITH_PAIR = (
    "nodes", "remotes", "guests", "forecasts", "faults", "plant", "no-interlock", "watchdogs",
    "shapes", "config", "admins",
)  # fmt: skip
STORY_BEFORE_S = 60
"""How much of the story before the first broken promise is printed, in virtual seconds."""


def main(words: Sequence[str]) -> int:
    """Run what the words say. Returns 0 if every promise held, 1 if not, 2 for bad words."""
    if words and words[0] == "postgresql":
        return _simulate_postgresql(words[1:])
    if words and words[0] == "services":
        return failover_cli.main(words[1:])
    parser = _parser()
    try:
        chosen = parser.parse_args(list(words))
        first, last = read_seeds(chosen.seeds)
        options = _options(chosen)
    except SystemExit as wrong:
        return 0 if wrong.code in (0, None) else 2
    except ValueError as wrong:
        print(f"paceline sim: {wrong}", file=sys.stderr)
        return 2
    totals: Counter[str] = Counter()
    failed: list[int] = []
    for seed in range(first, last + 1):
        try:
            has_held = _run(seed, options, chosen, totals)
        except Exception:  # One seed must not end a night's run.
            print(f"seed {seed}: raised\n{traceback.format_exc()}", flush=True)
            has_held = False
        if not has_held:
            failed.append(seed)
            if chosen.stop:
                break
    figures = ", ".join(f"{count} {name}" for name, count in totals.items())
    print(f"{len(failed)} of {last - first + 1} seeds violated an invariant; {figures}")
    if failed:
        print(f"failing seeds: {' '.join(str(seed) for seed in failed)}")
    return 1 if failed else 0


def _run(seed: int, options: RunOptions, chosen: argparse.Namespace, totals: Counter[str]) -> bool:
    """Run one seed and print what came of it; say whether it held."""
    if _is_whole_pair(chosen):
        return pair_cli.run_seed(seed, chosen, totals)
    result = run_seed(seed, options)
    _add(totals, result)
    print(_line(result), flush=True)
    if result.violations:
        _tell_failure(result, options, is_whole=chosen.whole, is_shrunk=not chosen.no_shrink)
    elif chosen.story:
        print(format_story(result.lines, result.names))
    return not result.violations


def _is_whole_pair(chosen: argparse.Namespace) -> bool:
    return chosen.pair and not (chosen.basic or chosen.devices or chosen.quorum_device)


def read_seed(text: str) -> tuple[int, RunOptions]:
    """Return the seed and the options that words like `17 --nodes 2` stand for.

    Raises ValueError where they are wrong.
    """
    chosen = _parser().parse_args(["--seeds", *text.split()])
    return read_seeds(chosen.seeds)[0], _options(chosen)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="paceline sim",
        description="Run the replica and the scheduler in a deterministic simulation with injected"
        " faults.",
        epilog="'paceline sim postgresql' simulates the PostgreSQL agent instead, and"
        " 'paceline sim services' the failover of a service by its checks.",
    )
    add = parser.add_argument
    add("--seeds", default="1..10", metavar="A..B", help="range of seeds to run, or a single seed")
    add(
        "--nodes", type=int, default=0, help="number of nodes, 2 to 5 (default: chosen by the seed)"
    )
    add(
        "--remotes",
        type=int,
        default=0,
        help=f"number of remote nodes; adds the faults {','.join(REMOTE_KINDS)}",
    )
    add(
        "--guests",
        type=int,
        default=0,
        help="number of guest nodes; adds the same faults as --remotes",
    )
    add(
        "--count",
        type=int,
        help=f"faults per seed (default: chosen by the seed; {FAULTS} with --no-swarm;"
        f" {TRIAL_COUNT} with --forecasts)",
    )
    add(
        "--forecasts",
        action="store_true",
        help="compare --dry-run, foresee and the headline with what happens, one event at a time",
    )
    add(
        "--faults",
        default="",
        metavar="LIST",
        help="inject only these kinds of fault:"
        f" classic,{','.join(KINDS | SWARM_KINDS | COMMAND_KINDS | NETWORK_KINDS)}",
    )
    add(
        "--no-swarm",
        action="store_true",
        help="mix the common faults and all commands in every run, instead of a few chosen by the"
        " seed (implied by --basic, --faults, --plant and --forecasts)",
    )
    add(
        "--plant",
        default="",
        metavar="NAME",
        help=f"inject a bug, to test the invariant checks: {', '.join(PLANTS)}; with"
        f" --forecasts: {', '.join(FORECAST_PLANTS)}",
    )
    add("--no-interlock", action="store_true", help="also disable the interlock")
    add("--watchdogs", action="store_true", help="use watchdog fencing instead of a fence device")
    add(
        "--fencing",
        choices=("on", "off"),
        help="enable or disable fencing (default: chosen by the seed)",
    )
    add(
        "--shapes",
        metavar="LIST",
        help=f"resources to configure: none or {','.join(SHAPES)} (default: chosen by the seed)",
    )
    add(
        "--stateless",
        action="store_true",
        help="add stateless addresses, and the faults of their network",
    )
    add(
        "--pair",
        action="store_true",
        help="two nodes as 'init' and 'service add' set them up, judged by what clients get;"
        " --count is the number of incidents. With --basic, --devices or --quorum-device: built-in"
        " resources, and all invariants",
    )
    add("--uncut", action="store_true", help="with --pair: play all quiet time, even a whole day")
    add("--devices", choices=DEVICES, help="which fence devices to configure")
    add("--config", choices=CONFIGS, help="use built-in or generated resources and options")
    add(
        "--quorum-device",
        choices=CHOICES,
        help=f"algorithm of the quorum device; adds the faults {','.join(QDEVICE_KINDS)}",
    )
    add(
        "--admins",
        choices=("commands", "edits"),
        help="how administrators change the cluster: real commands, or six kinds of CIB edit",
    )
    add(
        "--basic",
        action="store_true",
        help="same as --admins edits --config builtin --quorum-device none",
    )
    add("--story", action="store_true", help="also print the trace of seeds that pass")
    add("--whole", action="store_true", help="print the whole trace of a failing seed")
    add("--no-shrink", action="store_true", help="do not minimize a failing seed")
    add("--stop", action="store_true", help="stop at the first failing seed")
    return parser


def _simulate_postgresql(arguments: Sequence[str]) -> int:
    if find_spec("greenlet") is None:
        print(
            "paceline sim postgresql: the Python package greenlet is missing. Run this command"
            " from a source checkout, after 'pip install -e .[dev]'.",
            file=sys.stderr,
        )
        return 2
    from paceline.sim.postgresql import cli

    return cli.main(arguments)


def _options(chosen: argparse.Namespace) -> RunOptions:
    """Return the run's options. Raises ValueError where a name or number cannot be."""
    if chosen.uncut and not _is_whole_pair(chosen):
        raise ValueError("--uncut needs --pair, without --basic, --devices and --quorum-device")
    if chosen.pair:
        return _pair_options(chosen)
    kinds = read_kinds(chosen.faults)
    shapes = None if chosen.shapes is None else _shapes(chosen.shapes)
    strange = [shape for shape in shapes or () if shape not in SHAPES]
    if strange:
        raise ValueError(f"no such shape: {', '.join(strange)} (valid shapes: {', '.join(SHAPES)})")
    if chosen.stateless or (chosen.plant in PLANTS and PLANTS[chosen.plant].is_stateless):
        shapes = (*(shapes or ()), STATELESS)
    plants = FORECAST_PLANTS if chosen.forecasts else PLANTS
    if chosen.plant and chosen.plant not in plants:
        raise ValueError(f"no such injected bug: {chosen.plant} (valid names: {', '.join(plants)})")
    if chosen.forecasts and (kinds or chosen.basic or chosen.admins == "edits"):
        raise ValueError(
            "--forecasts has its own faults and commands: omit --faults, --basic and --admins"
        )
    if chosen.forecasts and (chosen.remotes or chosen.guests):
        raise ValueError("--forecasts does not simulate remote or guest nodes")
    wiring = FORECAST_PLANTS.get(chosen.plant, KEEPS_ALL)
    if chosen.nodes and not 2 <= chosen.nodes <= 5:
        raise ValueError(f"{chosen.nodes} nodes: the simulator supports 2 to 5")
    plant = PLANTS.get(chosen.plant)
    remotes = chosen.remotes or (plant.remotes if plant else 0)
    if min(remotes, chosen.guests) < 0:
        raise ValueError("--remotes and --guests must be 0 or more")
    if not remotes + chosen.guests and any(kind in REMOTE_KINDS for kind in kinds):
        raise ValueError("faults of remote nodes need --remotes or --guests")
    if remotes and chosen.watchdogs:
        raise ValueError("remote nodes need a fence device: omit --watchdogs")
    if remotes and chosen.devices == "sbd":
        raise ValueError("remote nodes need a power switch: omit --devices sbd")
    is_basic = chosen.basic or plant is not None
    admins = chosen.admins or ("edits" if is_basic else "commands")
    if admins != "commands" and any(kind in COMMAND_KINDS for kind in kinds):
        raise ValueError(f"the fault {', '.join(COMMAND_KINDS)} needs --admins commands")
    config = chosen.config or ("builtin" if is_basic or shapes is not None else "any")
    quorum_device = chosen.quorum_device or ("none" if is_basic else "any")
    if shapes is not None and config != "builtin":
        raise ValueError("--shapes and --stateless select built-in resources: omit --config")
    if quorum_device in ("any", "none") and any(kind in QDEVICE_KINDS for kind in kinds):
        raise ValueError("faults of a quorum device need --quorum-device ffsplit or lms")
    return RunOptions(
        config=config,
        quorum_device=quorum_device,
        remotes=remotes,
        guests=chosen.guests,
        nodes=chosen.nodes,
        count=chosen.count,
        is_swarm=not (chosen.no_swarm or is_basic or kinds or chosen.forecasts),
        has_forecasts=chosen.forecasts,
        kinds=kinds or (plant.kinds if plant else ()),
        wiring=replace(plant.wiring if plant else wiring, has_interlock=not chosen.no_interlock),
        shapes=shapes,
        devices=chosen.devices,
        has_watchdogs=chosen.watchdogs or (plant is not None and plant.has_watchdogs),
        admins=admins,
        fencing=None if chosen.fencing is None else chosen.fencing == "on",
    )


def _pair_options(chosen: argparse.Namespace) -> RunOptions:
    if given := [f"--{name}" for name in NOT_WITH_PAIR if getattr(chosen, name.replace("-", "_"))]:
        raise ValueError(f"--pair has its own cluster and faults: omit {', '.join(given)}")
    return RunOptions(
        is_pair=True,
        nodes=2,
        shapes=(STATELESS,),
        has_clients=False,
        count=chosen.count,
        devices=chosen.devices,
        quorum_device=chosen.quorum_device or "any",
        fencing=None if chosen.fencing is None else chosen.fencing == "on",
    )


def _shapes(text: str) -> tuple[str, ...]:
    return () if text == "none" else tuple(shape for shape in text.split(",") if shape)


def _line(result: RunResult) -> str:
    verdict = "; ".join(sorted({violation.rule for violation in result.violations})) or "passed"
    return (
        f"seed {result.seed}: {verdict} ({result.nodes} nodes, {len(result.faults)} faults, "
        f"{result.virtual_ms // 1000} s, {result.events} events, {result.starts} starts, "
        f"{result.fencings} fencings, {result.acknowledged}/{result.changes} changes) "
        f"{result.digest}"
    )


def _describe(options: RunOptions) -> str:
    fencing = (
        "watchdogs" if options.has_watchdogs else f"{options.devices or 'plain'} fence devices"
    )
    return f"{fencing}, {options.remotes} remote and {options.guests} guest nodes"


def _add(totals: Counter[str], result: RunResult) -> None:
    totals["faults"] += len(result.faults)
    totals["starts"] += result.starts
    totals["fencings"] += result.fencings
    totals["changes acknowledged"] += result.acknowledged
    totals["messages delivered in one partition only"] += result.one_sided
    totals["simulated seconds"] += result.virtual_ms // 1000
    totals.update(dict(sorted(result.counts.items())))


def _tell_failure(
    result: RunResult, options: RunOptions, *, is_whole: bool, is_shrunk: bool
) -> None:
    """Print the broken promises, the faults that are needed, and the story before the first."""
    if is_shrunk:
        result = shrink_seed(result, options)
    print(f"seed {result.seed} violates:")
    for violation in result.violations:
        print(f"  {violation}")
    print(f"in a cluster with {_describe(result.options)}")
    print("with these faults:" if result.faults else "without any fault")
    for fault in result.faults:
        print(f"  {fault.at_ms / 1000:.3f} {fault}")
    until_us = result.violations[0].at_us
    from_us = 0 if is_whole else until_us - STORY_BEFORE_S * 1_000_000
    lines = [
        line for line in result.lines if from_us <= line[0] and (is_whole or line[0] <= until_us)
    ]
    print(format_story(lines, result.names))
    print(f"seed {result.seed}: end of trace")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
