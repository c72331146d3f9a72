"""Check docs/internals/protocol.pml with the model checker Spin.

The specification must hold in each set-up. It must fail when a rule is taken back, and each of its
goals must be reachable. A search that ends early proves nothing, and counts as a failure.
"""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

SPECIFICATION = Path(__file__).resolve().parents[1] / "docs/internals/protocol.pml"
MEMORY_MB_MAX = 4000
DEPTH_MAX = 10_000


@dataclass(frozen=True, slots=True)
class Case:
    """One search. The specification explains the fields, and defines the names."""

    nodes: int
    fencing: str
    troubles: int
    slow_disks: int = 0
    has_shared_disk: bool = False
    without: str = ""
    goal: str = ""

    def __str__(self) -> str:
        """Describe the case in a line."""
        words = [f"{self.nodes} nodes", self.fencing, f"{self.troubles} troubles"]
        words += [f"{self.slow_disks} slow disks"] * bool(self.slow_disks)
        words += ["shared disk"] * self.has_shared_disk
        words += [f"without {self.without}"] * bool(self.without)
        return ", ".join(words + [f"goal {self.goal}"] * bool(self.goal))


FENCINGS = ("WATCHDOG", "SBD")
SMALL_BOUNDS = ((2, 2, 2), (3, 1, 3), (3, 2, 0))
"""The nodes, troubles and slow disks with which the specification must hold in CI."""
LARGE_BOUNDS = ((2, 3, 2), (3, 2, 1))
"""Those that a release adds."""
FAULTS = (
    (Case(2, "WATCHDOG", 1, without="STALE_RESET"), "one_copy_in_view"),
    (Case(2, "WATCHDOG", 2, without="CONNECTION"), "no_old_data"),
    (Case(2, "WATCHDOG", 1, has_shared_disk=True, without="HYPERVISOR"), "no_stale_write"),
    (Case(2, "WATCHDOG", 1, without="TIMELY_RESET"), "never_twice"),
    (Case(2, "SBD", 2, 1, without="DISK_FIRST"), "never_twice"),
    (Case(2, "WATCHDOG", 2, without="BINDING_FIRST"), "never_twice"),
    (Case(2, "SBD", 1, without="DISARMED_SET"), "never_twice"),
    (Case(2, "SBD", 2, without="SBD_QUORUM"), "never_twice"),
    (Case(2, "SBD", 2, without="LEAVER_WAITS"), "never_twice"),
    (Case(2, "SBD", 3, without="NOTE_FIRST"), "never_twice"),
    (Case(2, "WATCHDOG", 2, without="AWAITED_NODES"), "never_twice"),
    (Case(3, "WATCHDOG", 2, 1, without="SAFE_RETURN"), "never_twice"),
    (Case(2, "WATCHDOG", 3, without="SAFE_RELEASE"), "never_twice"),
    (Case(2, "WATCHDOG", 2, 1, without="PROOF_ON_DISK"), "no_old_data"),
    (Case(2, "WATCHDOG", 3, 1, without="CURRENT_WORD"), "one_copy_in_view"),
    (Case(2, "SBD", 3, 1, without="UNWRITTEN_LEAVE"), "no_old_data"),
    (Case(2, "SBD", 3, 1, without="LEFT_FOR_GOOD"), "no_old_data"),
    (Case(3, "WATCHDOG", 3, without="LATER_COUNT"), "one_copy_in_view"),
)
"""Each rule, with a small case that needs it, and the assertion that must fail without it."""
GOALS = (
    *(
        Case(nodes, fencing, 1, goal=goal)
        for nodes in (2, 3)
        for fencing in FENCINGS
        for goal in ("FAILOVER", "DISARMING", "REARMING")
    ),
    *(Case(2, fencing, 1, goal="GOING_ALONE") for fencing in FENCINGS),
    *(Case(nodes, "WATCHDOG", 1, goal="SELF_RESET") for nodes in (2, 3)),
)


def compile_checker(nodes: int, folder: Path) -> Path:
    """Return the folder of a checker for that many nodes."""
    folder = folder / str(nodes)
    folder.mkdir()
    subprocess.run(["spin", f"-DN={nodes}", "-a", SPECIFICATION], cwd=folder, check=True)
    # Every step touches shared variables, so the partial order reduction would gain nothing.
    options = ["-O1", "-w", "-DSAFETY", "-DNOREDUCE", f"-DMEMLIM={MEMORY_MB_MAX}"]
    subprocess.run(["cc", *options, "-o", "pan", "pan.c"], cwd=folder, check=True)
    return folder


def search(folder: Path, case: Case, *options: str) -> str:
    """Run the checker, and return what it prints."""
    numbers = dict(re.findall(r"(?m)^#define ([A-Z_]+) +(\d+)", SPECIFICATION.read_text()))
    environment = {
        "FENCING": numbers[case.fencing],
        "SHARED_DISK": str(int(case.has_shared_disk)),
        "TROUBLES": str(case.troubles),
        "SLOW_DISKS": str(case.slow_disks),
        "WITHOUT": numbers[case.without] if case.without else "0",
        "GOAL": numbers[case.goal] if case.goal else "0",
    }
    # -E: a run may end anywhere. -n: do not list the steps that were never taken.
    command = ["./pan", "-E", "-n", f"-m{DEPTH_MAX}", *options]
    return subprocess.run(
        command, cwd=folder, env=os.environ | environment, capture_output=True, text=True
    ).stdout


def find_problem(output: str, expected: str) -> str:
    """Return what is wrong with a search, in which the assertion `expected` must fail, or none."""
    if violated := re.search(r"assertion violated +(.*)", output):
        return "" if expected and expected in violated[1] else f"this fails: {violated[1]}"
    if "errors: 0" not in output or re.search("not completed|too small|MEMLIM|out of mem", output):
        return f"the search is incomplete:\n{output}"
    return f"no run violates {expected}" if expected else ""


def make_cases(*, is_release: bool) -> list[tuple[Case, str]]:
    """Return each case, with the assertion that must fail in it."""
    bounds = SMALL_BOUNDS + LARGE_BOUNDS * is_release
    holding = [Case(nodes, fencing, *rest) for nodes, *rest in bounds for fencing in FENCINGS]
    holding.append(Case(2, "WATCHDOG", 2, 2, has_shared_disk=True))
    return [*((x, "") for x in holding), *FAULTS, *((x, "goal_not_reached") for x in GOALS)]


def check(folders: Mapping[int, Path], case: Case, expected: str, *, shows_steps: bool) -> bool:
    """Print the result of a case, and return whether it is the right one."""
    folder = folders[case.nodes]
    output = search(folder, case)
    problem = find_problem(output, expected)
    figures = re.search(r"(?s)(\S+) states, stored.*elapsed time (\S+)", output)
    cost = f" ({float(figures[1]):,.0f} states, {figures[2]} s)" if figures else ""
    print(f"{case}: {problem or ('found' if expected else 'holds')}{cost}", flush=True)
    if "assertion violated" in output and (problem or shows_steps):
        print(search(folder, case, "-S", f"{SPECIFICATION.name}.trail").partition("pan:")[0])
    return not problem


def main(words: Sequence[str]) -> int:
    """Return 0 if every case has the right result."""
    parser = argparse.ArgumentParser(prog="./dev specification", description=__doc__)
    parser.add_argument("--release", action="store_true", help="use the larger bounds")
    parser.add_argument("--steps", action="store_true", help="print the run of each fault and goal")
    given = parser.parse_args(words)
    with tempfile.TemporaryDirectory() as name:
        folders = {n: compile_checker(n, Path(name)) for n in (2, 3)}
        results = [
            check(folders, case, expected, shows_steps=given.steps)
            for case, expected in make_cases(is_release=given.release)
        ]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
