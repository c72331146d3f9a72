"""Measure all of bench/RESULTS.md again, one part after the other.

A part that has already been measured on this code and machine is skipped, so the same command
resumes an interrupted run. A part that fails keeps its old results; the others
still run, and the exit status is 1. Its output is in build/bench/PART.log.
"""

import argparse
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from itertools import chain
from pathlib import Path

import peer
from drafts import Draft, Process, stop
from origin import CHECKOUT, RESULTS, origin_now, read_origins
from scenarios import VARIANTS

LOGS = CHECKOUT / "build/bench"
KITS = CHECKOUT.parent / "shared/conformance"
RUNNER = (sys.executable, "-u", str(CHECKOUT / "bench/run.py"))
TIMEOUT_FACTOR, TIMEOUT_MINUTES_EXTRA = 2, 15
"""A command that takes this much longer than its estimate is stopped as hung."""
TAIL_LINES = 15


@dataclass(frozen=True, slots=True, kw_only=True)
class Part:
    """Commands of `./dev bench`, and the files in bench/results that they write."""

    name: str
    commands: tuple[str, ...]
    trial: str
    """The command with the smallest settings."""
    files: tuple[str, ...]
    minutes: int
    """On an idle machine with two cores."""
    packages: str = "--pacemaker"
    needs_kits: bool = False
    is_long: bool = False
    """The long parts run last and side by side: they count events, and time nothing."""

    @property
    def paths(self) -> list[Path]:
        """Its files of results."""
        return [RESULTS / f"{name}.json" for name in self.files]

    @property
    def log(self) -> Path:
        """The output of its commands."""
        return LOGS / f"{self.name}.log"

    @property
    def stamp(self) -> Path:
        """Written when it has succeeded. Its results alone may be of other settings."""
        return LOGS / f"{self.name}.done"


def _part(name: str, minutes: int, full: str = "", trial: str = "", **more: object) -> Part:
    given = {"commands": (f"{name} {full}".strip(),), "files": (name,), **more}
    return Part(name=name, minutes=minutes, trial=f"{name} {trial}".strip(), **given)


def _failover(name: str, minutes: int, *scenarios: str) -> Part:
    command = " ".join(("failover", *(each for each in scenarios if not each.endswith(VARIANTS))))
    return Part(
        name=f"failover-{name}",
        minutes=minutes,
        commands=(f"{command} --pairs 3",),
        trial=f"{command} --pairs 1",
        files=scenarios,
    )


PARTS = (
    _part("web_service", 28, "--pairs 3", "--pairs 1", packages="--alternatives"),
    Part(
        name="web_outages",
        minutes=5,
        commands=("web_service outages --pairs 3",),
        trial="web_service outages --pairs 1",
        files=("web_outages",),
        packages="--alternatives",
    ),
    _failover("fenced", 12, "crash-fenced", "crash-fenced-slow", "crash-fenced-tuned"),
    _failover("unfenced", 4, "crash-default", "crash-default-tuned"),
    _failover("apache", 7, "crash", "stop", "move", "coldstart"),
    _failover("small", 3, "stop-vip", "move-vip", "kill"),
    _part("cli", 14, "--runs 15", "--runs 1"),
    _part("batch", 2, "", "10"),
    _part("ring", 1, "", "--seconds 1"),
    _part("scheduler", 6, "--limit 30", "--quick"),
    _part("remote_nodes", 1, "", "10"),
    _part(
        "patroni",
        65,
        trial="--pairs 1",
        packages="--alternatives",
        commands=(
            "patroni paceline-witness patroni-witness --pairs 3",
            "patroni paceline patroni paceline-synchronous patroni-synchronous --pairs 2",
            (
                "patroni paceline-witness-bmcs paceline-witness-virtual paceline-witness-tuned"
                " patroni-witness-tuned --pairs 2"
            ),
        ),
    ),
    _part("commits", 2, "--rounds 5", "--rounds 1 --seconds 1"),
    _part("resolver", 4, "--pairs 3", "--pairs 1", packages="--alternatives"),
    _part("keepalived", 9, "--pairs 4", "--pairs 1", packages="--alternatives"),
    _part("addresses", 30, "--pairs 3", "--pairs 1", packages="--alternatives"),
    _part(
        "scale",
        35,
        trial="10",
        # Pacemaker needs another 20 minutes for 1000 resources.
        commands=("scale 10 200", "scale 1000 1000x3 1000x5 200x16 --without-peer"),
    ),
    _part("web", 6, "--pairs 5", "--pairs 1", packages="--pacemaker --browser"),
    _part("machines", 8, "--rounds 1", "--rounds 1", packages="--machines"),
    _part("simulation", 1, "--runs 1 1000 3000", "--runs 1 10"),
    _part("foresee", 1),
    _part("history", 1, "", "4"),
    _part("idle_commands", 3, "--pairs 1", "--pairs 1", packages="--alternatives"),
    _part("idle_services", 8, "", "2 --seconds 1", packages="--tests"),
    _part("file_sync", 6, "", "100 --runs 1", packages="--tests --alternatives"),
    _part("monitoring", 1, "", "--seconds 1"),
    _part("small_files", 3, "", "--every 100", files=("small-files",), needs_kits=True),
    _part("agreement", 3, needs_kits=True),
    _part(
        "soak", 122, "--minutes 120", "--minutes 2", packages="--pacemaker --tests", is_long=True
    ),
    _part(
        "false_alarms",
        122,
        # The soak test is the rest of the load.
        "--minutes 120 --burners 1 --disk 2",
        "--minutes 1 --burners 0 --disk 1",
        is_long=True,
    ),
)
"""The most important first, in case the run is cut short."""


def main(words: list[str]) -> int:
    """Run the chosen parts; return 1 if one failed."""
    parser = argparse.ArgumentParser(prog="./dev bench all", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    names = "'failover' stands for all its parts, and 'long' for soak and false_alarms"
    parser.add_argument("only", nargs="*", metavar="PART", help=f"only these; {names}")
    parser.add_argument("--skip", nargs="+", default=[], metavar="PART", help="not these")
    parser.add_argument("--list", action="store_true", help="show the plan, and run nothing")
    parser.add_argument("--again", action="store_true", help="also parts that are done")
    parser.add_argument(
        "--trial", action="store_true", help="use the smallest settings, and keep no results"
    )
    given = parser.parse_args(words)
    if unknown := [name for name in (*given.only, *given.skip) if not _named([name])]:
        parser.error(f"there is no part {', '.join(unknown)}; --list shows them")
    chosen = _named(given.only) if given.only else PARTS
    chosen = [part for part in chosen if part not in _named(given.skip)]
    parts = _plan(chosen, is_resuming=not (given.again or given.trial), is_trial=given.trial)
    if given.list or not parts:
        return 0
    peer.install(" ".join(part.packages for part in parts))
    LOGS.mkdir(parents=True, exist_ok=True)
    failed = run_parts(parts, is_trial=given.trial)
    print(f"FAILED: {' '.join(failed)}" if failed else "All parts succeeded.")
    return 1 if failed else 0


def _named(names: Sequence[str]) -> list[Part]:
    return [
        part
        for part in PARTS
        if {part.name, part.name.partition("-")[0], "long" if part.is_long else None} & {*names}
    ]


def _plan(chosen: Sequence[Part], *, is_resuming: bool, is_trial: bool) -> list[Part]:
    """Print the parts with their state, and return those to run."""
    parts = []
    for part in chosen:
        if part.needs_kits and not KITS.exists():
            state = "skipped: it needs the conformance kits (see tests/README.md)"
        elif is_resuming and is_done(part):
            state = "skipped: already measured on this code"
        else:
            state = part.trial if is_trial else "; ".join(part.commands)
            parts.append(part)
        print(f"{part.name:18} {part.minutes:4} min  {state}")
    print(f"About {_minutes(parts)} minutes with the full settings.", flush=True)
    return parts


def _minutes(parts: Sequence[Part]) -> int:
    return sum(max(part.minutes for part in batch) for batch in _batches(parts))


def _batches(parts: Sequence[Part]) -> list[list[Part]]:
    batches = [[part] for part in parts if not part.is_long]
    return [*batches, *filter(None, [[part for part in parts if part.is_long]])]


def is_done(part: Part) -> bool:
    """Say whether the part has succeeded, and its results are of this code and machine."""
    if not all(path.exists() for path in (part.stamp, *part.paths)):
        return False
    settings = {origin.setting for path in part.paths for origin in read_origins(path)}
    return settings == {origin_now().setting}


def run_parts(parts: Sequence[Part], *, is_trial: bool) -> list[str]:
    """Run the parts, and return the names of those that failed."""
    failed, left = [], list(parts)
    trial = Draft(LOGS / "trial", RESULTS) if is_trial else None
    for batch in _batches(parts):
        names = " and ".join(part.name for part in batch)
        estimate = f"about {_minutes(batch)} of the remaining {_minutes(left)} minutes"
        _say(f"{names}: {'trial' if is_trial else estimate}")
        began = time.monotonic()
        with ExitStack() as stack:
            drafts = {part: trial or Draft(LOGS / part.name, RESULTS) for part in batch}
            runs = [stack.enter_context(_started(x, drafts[x], is_trial=is_trial)) for x in batch]
            for part, processes in zip(batch, runs, strict=True):
                problem = _wait(part, drafts[part], processes, began)
                took = f"after {(time.monotonic() - began) / 60:.1f} minutes"
                if problem:
                    failed.append(part.name)
                    _say(f"{part.name}: FAILED {took}: {problem}. The end of {part.log}:")
                    lines = part.log.read_text(errors="replace").splitlines()[-TAIL_LINES:]
                    print(*(f"    {line}" for line in lines), sep="\n", flush=True)
                else:
                    _say(f"{part.name}: done {took}")
                    if not is_trial:
                        drafts[part].publish()
                        part.stamp.touch()
                left.remove(part)
    if trial:
        print(f"The trial's page is {trial.folder / 'RESULTS.md'}.")
    elif subprocess.run([*RUNNER, "report"], check=False).returncode:
        failed.append("report")
    return failed


@contextmanager
def _started(part: Part, draft: Draft, *, is_trial: bool) -> Iterator[Iterator[Process]]:
    """Start the part's first command. Yield its processes: each further one starts when taken."""
    for path in part.paths:
        (draft.results / path.name).unlink(missing_ok=True)
    with part.log.open("wb") as log, ExitStack() as stack:

        def start(command: str) -> Process:
            return stack.enter_context(draft.running([*RUNNER, *command.split()], log))

        first, *others = (part.trial,) if is_trial else part.commands
        yield chain([start(first)], map(start, others))


def _wait(part: Part, draft: Draft, processes: Iterator[Process], began: float) -> str:
    """Run the part to its end; return what went wrong, or nothing."""
    deadline = began + 60 * (TIMEOUT_FACTOR * part.minutes + TIMEOUT_MINUTES_EXTRA)
    problems = []
    for process in processes:
        try:
            if status := process.wait(max(0, deadline - time.monotonic())):
                problems.append(f"exit status {status}")
        except subprocess.TimeoutExpired:
            stop(process)
            return "it timed out"
    problems += (f"no {x.name}" for x in part.paths if not (draft.results / x.name).exists())
    return ", ".join(problems)


def _say(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)
