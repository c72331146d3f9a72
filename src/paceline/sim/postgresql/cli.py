"""`paceline sim postgresql`: run a range of seeds, and print the story of each that fails."""

import argparse
import traceback
from collections import Counter
from collections.abc import Collection, Sequence
from functools import partial

from paceline.model.postgresql.guarantee import Mode
from paceline.sim.options import seed_range
from paceline.sim.postgresql.faults import FAULTS
from paceline.sim.postgresql.history import ROUND_KINDS, Options, Result, run_history


def main(arguments: Sequence[str]) -> int:
    """Run the command. Returns 0 if all seeds pass, 1 if not, and 2 for invalid arguments."""
    try:
        chosen = _parser().parse_args(list(arguments))
    except SystemExit as error:
        return 2 if error.code else 0
    options = Options(
        nodes=chosen.nodes, mode=chosen.mode, rounds=chosen.rounds, faults=chosen.faults
    )
    totals, failed, count = Counter[str](), list[int](), 0
    for seed in chosen.seeds:
        count += 1
        try:
            result = run_history(seed, options)
        except Exception:  # One seed must not end a long run.
            print(f"seed {seed}: raised\n{traceback.format_exc()}", flush=True)
            failed.append(seed)
        else:
            totals.update(result.counts)
            verdict = "; ".join(map(str, result.violations)) or "passed"
            print(f"seed {seed} ({result.nodes} nodes, {result.mode}): {verdict}", flush=True)
            if result.violations:
                failed.append(seed)
            if result.violations or chosen.story:
                print(format_story(result, is_whole=chosen.story))
        if failed and chosen.stop:
            break
    sums = ", ".join(f"{total} {name}" for name, total in totals.items())
    print(f"{len(failed)} of {count} seeds violated an invariant; {sums}")
    if failed:
        print("failing seeds:", *failed)
    return 1 if failed else 0


def format_story(result: Result, *, is_whole: bool = False) -> str:
    """Return the whole story, or that of the last round up to its first violation."""
    lines = list(result.story)
    if result.violations and not is_whole:
        lines = [each for each in lines if each[0] <= result.violations[0].at_s]
        starts = (index for index, each in enumerate(lines) if each[2].startswith("ROUND"))
        lines = lines[:1] + lines[max(starts, default=1) :]
    return "\n".join(f"{at_s:9.2f} {who:<7} {text}" for at_s, who, text in lines)


def _names(known: Collection[str], text: str) -> tuple[str, ...]:
    if unknown := [each for each in text.split(",") if each not in known]:
        raise argparse.ArgumentTypeError(f"'{unknown[0]}' is not one of {', '.join(known)}")
    return tuple(text.split(","))


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="paceline sim postgresql",
        description="Run the PostgreSQL agent in a deterministic simulation with injected faults.",
    )
    add = parser.add_argument
    add("--seeds", type=seed_range, default="1..12", metavar="A..B", help="a range, or one seed")
    add("--nodes", type=int, choices=(2, 3), default=0, help="default: chosen by the seed")
    add("--mode", type=Mode, choices=list(Mode), help="default: chosen by the seed")
    for name, known in (("rounds", ROUND_KINDS), ("faults", FAULTS)):
        text = f"choose only among these {name}: {', '.join(known)}"
        add(f"--{name}", type=partial(_names, known), default=(), metavar="LIST", help=text)
    add("--story", action="store_true", help="print the whole trace, also of seeds that pass")
    add("--stop", action="store_true", help="stop at the first failing seed")
    return parser
