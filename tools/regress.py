"""Play the same histories of the README's pair with this checkout and with an earlier release.

Prints both sets of totals, and the smallest stories that became worse. The exit status is 1 if
there is such a story, or if this checkout makes a second copy, loses a change or raises an
exception. Results are kept in build/regress, so a run that was interrupted goes on where it was.
docs/internals/simulator.md explains the histories and the harms.
"""

import argparse
import os
import secrets
import sys
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from regress_releases import CHECKOUT, CannotRunError, Release

from paceline.lab.upgrade.history import RELEASES, HistoryError, unpack
from paceline.sim.options import read_seeds
from paceline.sim.pair.comparing import MARGIN_S, Regression, find_regression, find_worse_harms
from paceline.sim.pair.drawing import draw_history
from paceline.sim.pair.history import History
from paceline.sim.pair.judge import FORBIDDEN, Harm, Harms

FRESH_SEEDS = 100
UNCOMPARED_PERCENT_MAX = 10
"""A bug of the control may end a few histories. If more end, it does not fit today's world."""
_T = TypeVar("_T")


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """The two releases, and how to run them."""

    new: Release
    old: Release
    jobs: int
    folder: Path

    def play_both(self, history: History) -> tuple[Harms, Harms]:
        """Return both releases' harms. Nothing is compared if the control cannot play it."""
        new, old = self.new.harms_of(history), self.old.harms_of(history)
        if new.error:
            return {**_NO_HARM, **old.harms, Harm.EXCEPTIONS: 1}, {**_NO_HARM, **old.harms}
        return new.harms, old.harms or new.harms


_NO_HARM = dict.fromkeys(Harm, 0)


def main(arguments: Sequence[str]) -> int:
    """Compare the releases. Returns 2 if one cannot be run."""
    parser = _make_parser()
    chosen = parser.parse_args(arguments)
    fresh = 1_000_000 + secrets.randbelow(1_000_000) * 1_000
    try:
        first, last = read_seeds(chosen.seeds or f"{fresh + 1}..{fresh + FRESH_SEEDS}")
    except ValueError as error:
        parser.error(str(error))
    if chosen.jobs < 1:
        parser.error("--jobs must be 1 or more")
    histories = {seed: draw_history(seed) for seed in range(first, last + 1)}
    try:
        with _open(chosen.of, chosen.folder) as new, _open(chosen.against, chosen.folder) as old:
            print(f"Seeds {first}..{last}: {new.name} against {old.name}", flush=True)
            both = Comparison(new=new, old=old, jobs=chosen.jobs, folder=chosen.folder)
            return 0 if _compare(both, histories, is_shrunk=not chosen.no_shrink) else 1
    except (CannotRunError, HistoryError) as error:
        print(f"./dev regress: {error}", file=sys.stderr)
        return 2


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="./dev regress", description=__doc__)
    add = parser.add_argument
    add("--against", default=RELEASES[-1], metavar="COMMIT", help="default: the last release")
    add("--of", metavar="COMMIT", help="judge this commit or folder, and not the checkout")
    add("--seeds", metavar="A..B", help=f"default: {FRESH_SEEDS} fresh ones")
    add("--jobs", type=int, default=os.cpu_count() or 1, help="histories at a time")
    add("--no-shrink", action="store_true", help="only list worse seeds, even if it is by chance")
    add("--folder", type=Path, default=CHECKOUT / "build/regress", help="for results and timelines")
    return parser


def _open(given: str | None, results: Path) -> Release:
    if given is None:
        return Release("this checkout", CHECKOUT, results)
    is_folder = Path(given, "src/paceline").is_dir()
    return Release(given, Path(given).resolve() if is_folder else unpack(given).folder, results)


def _compare(both: Comparison, histories: Mapping[int, History], *, is_shrunk: bool) -> bool:
    """Print the report, and say whether the new release passes."""
    harms = _map_seeds(both, "Played", both.play_both, histories)
    _print_totals(both, list(harms.values()))
    _check_control(both.old, histories)
    forbidden = [seed for seed, (new, _) in harms.items() if any(new[x] for x in FORBIDDEN)]
    for seed in forbidden:
        print(f"\nSeed {seed}: {', '.join(x for x in FORBIDDEN if harms[seed][0][x])}")
        _print_story(both, f"{seed}-whole", histories[seed])
    worse = {seed: histories[seed] for seed, each in harms.items() if find_worse_harms(*each)}
    better = sum(bool(find_worse_harms(old, new)) for new, old in harms.values())
    print(f"\nSeeds with less of some harm: {better}. With more: {len(worse)} {list(worse)}")
    if not is_shrunk:
        return not forbidden and not worse
    found = _map_seeds(both, "Shrunk", lambda x: find_regression(x, both.play_both), worse)
    regressions = {seed: each for seed, each in found.items() if each}
    print(f"Of these, {len(worse) - len(regressions)} are not worse with other timings.")
    _print_regressions(both, regressions)
    return not forbidden and not regressions


def _check_control(old: Release, histories: Mapping[int, History]) -> None:
    """Name the seeds that the control could not play. Raises CannotRunError if they are many."""
    errors = {seed: x for seed, each in histories.items() if (x := old.harms_of(each).error)}
    for seed, error in errors.items():
        print(f"Seed {seed} is not compared. {old.name}: {error.splitlines()[-1]}")
    if len(errors) * 100 > len(histories) * UNCOMPARED_PERCENT_MAX:
        raise CannotRunError(f"{old.name} could not play {len(errors)} of {len(histories)} seeds")


def _map_seeds(
    both: Comparison, verb: str, work: Callable[[History], _T], histories: Mapping[int, History]
) -> dict[int, _T]:
    """Do the work for each seed, and show the progress on standard error."""
    results: dict[int, _T] = {}
    pool = ThreadPoolExecutor(both.jobs)
    try:
        for seed, result in zip(histories, pool.map(work, histories.values()), strict=True):
            results[seed] = result
            if len(results) % max(len(histories) // 10, 1) == 0:
                print(f"{verb} {len(results)} of {len(histories)}", file=sys.stderr, flush=True)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    return results


def _print_totals(both: Comparison, harms: Sequence[tuple[Harms, Harms]]) -> None:
    width = max(map(len, Harm))
    print(f"\n{'':{width}}  {both.new.name:>14}  {both.old.name:>14}")
    for harm in Harm:
        new, old = (sum(each[side][harm] for each in harms) for side in (0, 1))
        is_worse = new > old + MARGIN_S * harm.is_time  # Times are rounded.
        print(f"{harm:{width}}  {new:14,}  {old:14,}{'  worse' if is_worse else ''}")


def _print_regressions(both: Comparison, regressions: Mapping[int, Regression]) -> None:
    """Print the smallest story of each kind, the worst harm first."""

    def rank(seed: int) -> tuple[int, int, int]:
        found = regressions[seed]
        return list(Harm).index(found.harm), len(found.history.faults), found.history.end_ms

    kinds: dict[object, list[int]] = {}
    for seed in sorted(regressions, key=rank):
        kinds.setdefault(regressions[seed].kind, []).append(seed)
    for seed, *others in kinds.values():
        found, alike = regressions[seed], "".join(f", {each}" for each in others)
        new, old = (" ".join(map(str, side)) for side in zip(*found.counts, strict=True))
        print(f"\nWorse in seed {seed}{alike}: {found.harm}")
        print(f"  with {len(found.counts)} other timings: {new}; {both.old.name}: {old}")
        _print_story(both, str(seed), found.history)


def _print_story(both: Comparison, name: str, history: History) -> None:
    files = [both.folder / f"{name}-{side}.txt" for side in ("new", "old")]
    for file, release in zip(files, (both.new, both.old), strict=True):
        played = release.play(history)
        file.write_text(f"{history}\n{played.error or played.timeline}\n")
    print(f"{history}\n  timelines: {' '.join(map(os.path.relpath, files))}", flush=True)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
