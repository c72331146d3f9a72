"""Run the steps that prove a release, and skip what has passed on this product source.

docs/internals/releasing.md is the checklist. After a step has failed, the others still run.
"""

import argparse
import os
import shlex
import signal
import subprocess
import sys
import time
import zlib
from collections.abc import Mapping, Sequence
from pathlib import Path

from run_tests_progress import Progress, source_digest

from paceline import __version__
from paceline.lab.upgrade.history import RELEASES

PRODUCT = (
    "src/paceline", ":!src/paceline/lab", ":!src/paceline/sim", "package-requirements.txt",
    "tools/make_package.py", "tools/package_*.py", "tools/stamp_wheel.py",
)  # fmt: skip
"""What users install, as git's pathspecs. Tests, documents and results may change meanwhile."""
RECORDS, LOGS = Path("build/tests/progress/release"), Path("build/release")
DONE = ("passed", "accepted")
SEED_MIN, SEED_RANGES, SEEDS_PER_RANGE = 100_000_000, 90_000, 10_000
"""Seeds are derived from the version: fresh ones for each release, and the same after a fix."""
DISK_FAULTS = (
    "disk-altered,disk-old,disk-gone,kill-daemon,kill-daemons,crash,power-all,cut,split,add-node,"
    "remove-node,ambush,freeze-daemon,release"
)
Steps = Mapping[str, Sequence[str]]
"""The commands of each step."""


def make_steps(version: str) -> Steps:
    """Return the steps, the quick ones first."""
    first = SEED_MIN + zlib.crc32(version.encode()) % SEED_RANGES * SEEDS_PER_RANGE

    def seeds(count: int) -> str:
        return f"--seeds {first}..{first + count - 1}"

    sim, tests = ".venv/bin/paceline sim", "./dev test --everything"
    return {
        "lint": ("./dev lint", "./dev conformance --check --failures 0"),
        "protocol": ("./dev specification --release",),
        "upgrade": (
            f"{tests} --parallel tests/lab/test_upgrade_from_last_release.py"
            " tests/released/test_stored.py",
        ),
        "packages": (f"{tests} --parallel tests/lab/test_installed_clusters.py",),
        "seeds": (
            f"{sim} --no-shrink {seeds(600)}",
            f"{sim} --no-shrink {seeds(200)} --no-swarm",
            f"{sim} --no-shrink {seeds(200)} --basic --remotes 1 --guests 1 --count 8",
            f"{sim} --no-shrink {seeds(200)} --faults {DISK_FAULTS}",
            f"{sim} --no-shrink {seeds(100)} --forecasts",
            f"{sim} --no-shrink {seeds(500)} --pair --basic",
            f"{sim} postgresql {seeds(2000)}",
            # In 0.6.0, 26 of 1000 seeds showed the harm that its policy accepts.
            f"{sim} services {seeds(1000)} --allow 40",
        ),
        "stories": (f"./dev stories --length 4 --seed {first} --resume",),
        "regress": (
            f"./dev regress {seeds(400)}",
            f"./dev regress {seeds(100)} --against {RELEASES[-2]}",
        ),
        "tests": (tests,),
        "bench": ("./dev bench all --skip long",),
        "soak": ("./dev bench all long",),
    }


def main(words: Sequence[str]) -> int:
    """Return 0 if all chosen steps are done."""
    parser = argparse.ArgumentParser(prog="./dev release", description=__doc__)
    parser.add_argument("only", nargs="*", metavar="STEP", help="only these (default: all)")
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--list", action="store_true", help="show each step's state and duration; run nothing")
    mode("--accept", action="store_true", help="count these steps as done, without running them")
    given = parser.parse_args(words)
    digest = source_digest(*PRODUCT)
    steps, progress = make_steps(__version__), Progress(RECORDS / f"{digest}.tsv")
    if unknown := [name for name in given.only if name not in steps]:
        parser.error(f"there is no step {', '.join(unknown)}; choose from {', '.join(steps)}")
    if given.accept and not given.only:
        parser.error("--accept needs the names of steps")
    chosen = {name: steps[name] for name in given.only or steps}
    try:
        for name, commands in {} if given.list else chosen.items():
            for command in (each for each in commands if progress.outcome(each) not in DONE):
                if source_digest(*PRODUCT) != digest:
                    sys.exit("The product's source has changed meanwhile. Run this command again.")
                if given.accept:
                    progress.add({command: "accepted"}, progress.seconds(command))
                else:
                    _run(name, command, progress)
    except KeyboardInterrupt:
        print("Interrupted. The same command continues.")
    print(f"Product source {digest[:12]}:\n{format_steps(chosen, progress)}")
    is_done = all(progress.outcome(x) in DONE for each in chosen.values() for x in each)
    return 0 if given.list or is_done else 1


def _run(name: str, command: str, progress: Progress) -> None:
    """Run a command and record its outcome. An interruption is passed on, and records nothing."""
    LOGS.mkdir(parents=True, exist_ok=True)
    path, began = LOGS / f"{name}.log", time.monotonic()
    print(f"{time.strftime('%H:%M:%S')} {name}: {command} >>{path}", flush=True)
    with path.open("a") as log:
        print(f"\n===== {time.strftime('%F %T')} {command}", file=log, flush=True)
        # In a session of its own: Ctrl-C reaches it once, and it removes its labs.
        process = subprocess.Popen(
            shlex.split(command),
            stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
        )  # fmt: skip
    try:
        outcome = "failed" if process.wait() else "passed"
    except KeyboardInterrupt:
        os.killpg(process.pid, signal.SIGINT)
        process.wait()
        raise
    progress.add({command: outcome}, round(time.monotonic() - began))
    print(f"{time.strftime('%H:%M:%S')} {name}: {outcome}", flush=True)


def format_steps(steps: Steps, progress: Progress) -> str:
    """Return a row for each command: its step, its state, and how long its last run took."""
    rows = []
    for name, commands in steps.items():
        for command in commands:
            outcome, seconds = progress.outcome(command) or "to do", progress.seconds(command)
            took = f"{seconds // 3600}:{seconds // 60 % 60:02}:{seconds % 60:02}" if seconds else ""
            rows.append(f"{name:9} {outcome:8} {took:>8}  {command}")
    return "\n".join(rows)


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # Under nohup.
            signal.signal(number, signal.default_int_handler)
    sys.exit(main(sys.argv[1:]))
