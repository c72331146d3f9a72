"""`paceline sim --pair`: play seeds, and print the harm of each and of all."""

import argparse
from collections import Counter

from paceline.sim.pair.drawing import draw_history
from paceline.sim.pair.history import NODES, Fencing, Service
from paceline.sim.pair.judge import FORBIDDEN
from paceline.sim.pair.shrinking import shrink
from paceline.sim.pair.world import play
from paceline.sim.trace import format_story

_FENCINGS = {
    None: tuple(Fencing),
    "on": tuple(each for each in Fencing if each is not Fencing.NONE),
    "off": (Fencing.NONE,),
}


def run_seed(seed: int, chosen: argparse.Namespace, totals: Counter[str]) -> bool:
    """Play one seed and print its result. Say whether it is free of forbidden harm."""
    history = draw_history(
        seed,
        fencings=_FENCINGS[chosen.fencing],
        services=(Service.STATELESS,) if chosen.stateless else tuple(Service),
        incidents=chosen.count,
        is_uncut=chosen.uncut,
    )
    run = play(history)
    seconds = run.record.end_ms // 1000
    totals.update({harm.value: count for harm, count in run.harms.items()})
    totals["simulated seconds"] += seconds
    found = [each for each in FORBIDDEN if run.harms[each]]
    harms = "".join(f"; {harm}: {count}" for harm, count in run.harms.items() if count)
    verdict = "; ".join(found) or "passed"
    print(f"seed {seed}: {verdict} ({len(history.faults)} faults, {seconds} s{harms})", flush=True)
    if found and not chosen.no_shrink:
        history = shrink(history, lambda simpler: bool(play(simpler).harms[found[0]]))
        run = play(history)
    if found or chosen.story:
        print(history, *run.record.exceptions, format_story(run.lines, NODES), sep="\n")
    return not found
