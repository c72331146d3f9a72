"""`paceline sim services`: run a range of seeds, and say which rules they violate."""

import argparse
import traceback
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from paceline.sim.failover.run import Result, run_seed
from paceline.sim.options import seed_range


def main(arguments: Sequence[str]) -> int:
    """Run the command. Returns 0 if all seeds pass, 1 if not, and 2 for invalid arguments."""
    try:
        chosen = _parser().parse_args(list(arguments))
    except SystemExit as error:
        return 2 if error.code else 0
    failed, results = list[int](), dict[int, Result]()
    for seed in chosen.seeds:
        try:
            result = run_seed(seed)
        except Exception:  # One seed must not end a long run.
            print(f"seed {seed}: raised\n{traceback.format_exc()}", flush=True)
            failed.append(seed)
            continue
        results[seed] = replace(result, story=())
        kinds = " ".join(dict.fromkeys(each.kind for each in result.troubles))
        shape = f"{result.layout.size} nodes, {'warm' if result.layout.is_warm else 'cold'}"
        verdict = "; ".join(map(str, result.violations)) or "passed"
        cost = f"{result.failed} failed requests, {result.failed_without} without failover"
        print(f"seed {seed} ({shape}, {kinds}): {verdict}; {cost}", flush=True)
        if result.violations:
            failed.append(seed)
        if chosen.story:
            print(format_story(result))
    moves = sum(len(each.moves) for each in results.values())
    downtime_ms = sum(each.downtime_ms for each in results.values())
    without_ms = sum(each.downtime_without_ms for each in results.values())
    print(
        f"{len(failed)} of {len(chosen.seeds)} seeds violated a rule; {moves} moves;"
        f" {downtime_ms // 1000} s of downtime with failover, {without_ms // 1000} s without"
    )
    if results:
        print(_format_costs(results))
    if failed:
        print("failing seeds:", *failed)
    has_raised = len(results) < len(chosen.seeds)
    return 1 if has_raised or len(failed) > chosen.allow else 0


def _format_costs(results: Mapping[int, Result]) -> str:
    def worst(measure: Callable[[Result], int]) -> str:
        seed = max(results, key=lambda each: measure(results[each]))
        return f"{measure(results[seed])} (seed {seed})"

    return (
        f"failed requests with failover: {sum(x.failed for x in results.values())},"
        f" at most {worst(lambda x: x.failed)}\n"
        f"failed requests without: {sum(x.failed_without for x in results.values())},"
        f" at most {worst(lambda x: x.failed_without)}\n"
        f"most requests that failover added: {worst(lambda x: x.failed - x.failed_without)}\n"
        f"longest outage beside a working warm standby, in ms: {worst(lambda x: x.warm_wait_ms)}"
    )


def format_story(result: Result) -> str:
    """Return the layout, and what happened in the play with failover."""
    lines = (f"{at_ms / 1000:7.2f} {who:<7} {text}" for at_ms, who, text in result.story)
    return "\n".join((str(result.layout), *lines))


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="paceline sim services",
        description="Run the failover of a service in a deterministic simulation with injected"
        " faults, and compare what its clients get with and without it.",
    )
    add = parser.add_argument
    add("--seeds", type=seed_range, default="1..10", metavar="A..B", help="a range, or one seed")
    add("--story", action="store_true", help="print the troubles, decisions, marks and actions")
    add("--allow", type=int, default=0, metavar="N", help="pass if at most N seeds violate a rule")
    return parser
