"""Make small mistakes in the code, one at a time, and list those that no quick test notices.

    ./dev mutate --seed S --count N [--in FOLDER]   N mistakes, drawn by the seed
    ./dev mutate --again                            those that went unnoticed the last time

`docs/mutations.md` says what to do with the list. The mutation testers that are kept well (mutmut,
cosmic-ray) never forget a statement, which is what hurts here most, and run what they change with
all rights of the user; so the mistakes are our own, and made in an enclosure.
"""

import argparse
import ast
import hashlib
import json
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from itertools import count
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from coverage import CoverageData

REPO = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(Path(__file__).resolve().parent)]

from mutate_places import Mistake, find_mistakes  # noqa: E402  # needs the path

PATHS = (
    "src/paceline/adapters",
    "src/paceline/api",
    "src/paceline/daemon",
    "src/paceline/commands/acl.py",
    "src/paceline/commands/host.py",
    "src/paceline/commands/node.py",
    "src/paceline/commands/cluster/node.py",
    "src/paceline/commands/corosync",
    "src/paceline/commands/dispatch",
    "src/paceline/commands/peers",
    "src/paceline/commands/stonith",
)
"""What surrounds the pure core, and of the commands those that decide on rights, votes, fencing."""
TESTS = tuple(
    f"tests/{name}"
    for name in (
        "adapters", "api", "cib", "cli", "commands", "daemon", "display", "foresight", "model",
        "replica", "scheduler",
    )
)  # fmt: skip
MARKS = "not (lab or real_corosync or large or long or seeds)"
KEPT = REPO / "build" / "mutations"
"""Which tests call which function, and what went unnoticed."""
TESTS_MAX = 60
"""How many tests a mistake is shown to, beside those of its own module."""
CASES_MAX = 3
"""How many cases of one test are among them."""
SECONDS_MAX = 120
"""How long these may take together; far more than they need without the mistake."""
MEMORY_MAX = 4 << 30
FILE_MAX = 1 << 30
NO_TESTS = 5
"""pytest's exit status where all tests have marks that leave them out."""
NO_END, BROKEN_OFF = "a test that did not end", "the end of all tests"
FAILED = re.compile(r"^(?:FAILED|ERROR) (.+?)(?: - .*)?$", re.MULTILINE)
RIGHTS = ("CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "SETGID", "SETUID")
"""What root keeps in the enclosure: the tests run agents as other users."""


def main(words: list[str]) -> int:
    """Obey the command line; 0 where every mistake was noticed, else 1."""
    parser = argparse.ArgumentParser(prog="./dev mutate", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--seed", type=int, default=1, help="chooses the mistakes")
    parser.add_argument("--count", type=int, default=20, help="how many")
    parser.add_argument("--in", dest="paths", nargs="+", default=PATHS, metavar="FOLDER")
    parser.add_argument("--again", action="store_true", help="those that went unnoticed last")
    given = parser.parse_args(words)
    possible = [
        each
        for path in _modules_in(given.paths)
        for each in find_mistakes(path, (REPO / path).read_bytes())
    ]
    unnoticed = KEPT / "unnoticed.json"
    if given.again:
        drawn = [each for each in possible if _name(each) in json.loads(unnoticed.read_text())]
    else:
        drawn = random.Random(given.seed).sample(possible, min(given.count, len(possible)))
    with tempfile.TemporaryDirectory(prefix="paceline-mutate-") as folder:
        enclosure = Enclosure(Path(folder))
        tests = record_calls(enclosure, KEPT / "calls.json")
        print(f"{len(drawn)} of {len(possible)} mistakes, seed {given.seed}", flush=True)
        left = []
        for each in sorted(drawn, key=lambda each: (each.path, each.start)):
            chosen = choose_tests(each, tests)
            noticed_by = enclosure.show(each, chosen) if chosen else ""
            print(f"{each}\n    {noticed_by or f'UNNOTICED by {len(chosen)} tests'}", flush=True)
            if not noticed_by:
                left.append(each)
    unnoticed.write_text(json.dumps([_name(each) for each in left]))
    _tell(drawn, left)
    return 1 if left else 0


class Enclosure:
    """A copy of the checkout, and rooms in which it stands at the checkout's place.

    What a mistake does there (it may kill, remove, send) reaches nothing else: no network, no
    process of others, nothing to write on but the copy.
    """

    def __init__(self, folder: Path) -> None:
        """Copy what git knows or would take."""
        self._folder = folder
        self._times = count(1)
        listed = ("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
        names = subprocess.run(listed, cwd=REPO, check=True, capture_output=True, text=True).stdout
        for name in filter(None, names.split("\0")):
            if (REPO / name).is_file():
                (folder / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(REPO / name, folder / name)
        (folder / ".venv").mkdir()

    def record(self, files: Sequence[str]) -> "tuple[CoverageData, list[str]]":
        """Run files of tests; return which lines each test executes, and which tests fail."""
        from coverage import CoverageData

        wanted = ("--cov=src/paceline", "--cov-context=test", "--cov-report=")
        done = self._run(("-n", "2", "-m", MARKS, *wanted, *files), seconds_max=None)
        recorded = CoverageData(str(self._folder / ".coverage"))
        recorded.read()
        return recorded, FAILED.findall(done.stdout)

    def show(self, mistake: Mistake, tests: Sequence[str]) -> str:
        """Make a mistake, run the tests, mend it; return the test that noticed it, or "".

        Tests that break off, or do not end, have noticed it only if they pass without it.
        """
        path = self._folder / mistake.path
        source = path.read_bytes()
        path.write_bytes(mistake.made_in(source))
        # Python takes compiled code of the same size and second for that of this text.
        os.utime(path, (next(self._times),) * 2)
        try:
            found = self._first_failure(tests)
        finally:
            path.write_bytes(source)
        return "" if found in (NO_END, BROKEN_OFF) and self._first_failure(tests) else found

    def _first_failure(self, tests: Sequence[str]) -> str:
        """Run tests until one fails; return it, or ""."""
        try:
            done = self._run(("-x", "-p", "no:xdist", "-m", MARKS, *tests), seconds_max=SECONDS_MAX)
        except subprocess.TimeoutExpired:
            return NO_END
        if done.returncode in (0, NO_TESTS):
            return ""
        failed = FAILED.findall(done.stdout)
        return str(failed[0]) if failed else BROKEN_OFF

    def _run(
        self, words: Sequence[str], *, seconds_max: int | None
    ) -> subprocess.CompletedProcess[str]:
        """Run pytest. Raises TimeoutExpired."""
        venv = REPO / ".venv"
        rights = [word for each in RIGHTS for word in ("--cap-add", f"CAP_{each}")]
        enclosure = (
            "bwrap", "--unshare-pid", "--unshare-net", "--unshare-ipc", "--die-with-parent",
            "--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc",
            "--tmpfs", "/tmp", "--tmpfs", "/run",
            "--bind", str(self._folder), str(REPO), "--ro-bind", str(venv), str(venv),
            "--chdir", str(REPO), "--cap-drop", "ALL", *(rights if os.geteuid() == 0 else ()),
            "prlimit", f"--as={MEMORY_MAX}", f"--fsize={FILE_MAX}",
        )  # fmt: skip
        # Compiled code is kept in the copy, the libraries' too: else each run compiles for long.
        kept = {**os.environ, "PYTHONPYCACHEPREFIX": str(REPO / ".compiled")}
        kept.pop("PYTHONDONTWRITEBYTECODE", None)
        return subprocess.run(
            (*enclosure, str(venv / "bin" / "python"), "-m", "pytest", "--tb=no", *words),
            env=kept,
            capture_output=True,
            text=True,
            timeout=seconds_max,
            check=False,
        )


Calls = dict[str, list[str]]
"""For each test, the functions that it calls, as `FILE:QUALIFIED.NAME`; none where it fails."""


def record_calls(enclosure: Enclosure, kept: Path) -> Calls:
    """Return what the quick tests call; only files that have changed since are run again."""
    files = [path for path in _modules_in(TESTS) if Path(path).name.startswith("test_")]
    digests = {path: hashlib.sha256((REPO / path).read_bytes()).hexdigest() for path in files}
    known = json.loads(kept.read_text()) if kept.exists() else {}
    changed = [path for path in files if known.get(path, {}).get("digest") != digests[path]]
    if changed:
        print(f"Writing down what {len(changed)} files of tests call ...", flush=True)
        recorded, failed = enclosure.record(changed)
        if failed:
            print("Fail without a mistake, so they show nothing:", *failed, sep="\n  ")
        called = functions_called(recorded)
        for path in changed:
            own = {test: found for test, found in called.items() if test.startswith(f"{path}::")}
            own |= {test: [] for test in failed if test.startswith(f"{path}::")}
            known[path] = {"digest": digests[path], "calls": own}
        kept.parent.mkdir(parents=True, exist_ok=True)
        kept.write_text(json.dumps(known))
    return {test: found for path in files for test, found in known[path]["calls"].items()}


def functions_called(recorded: "CoverageData") -> Calls:
    """Return the functions of which a test executed a line."""
    called: dict[str, set[str]] = defaultdict(set)
    for file in recorded.measured_files():
        path = Path(file).relative_to(REPO)
        at = {line: name for name, span in _functions((REPO / path).read_text()) for line in span}
        for line, contexts in recorded.contexts_by_lineno(file).items():
            for context in filter(None, contexts):
                if line in at:
                    called[context.rpartition("|")[0]].add(f"{path}:{at[line]}")
    return {test: sorted(found) for test, found in sorted(called.items())}


def _functions(source: str) -> Iterator[tuple[str, range]]:
    """Give the functions with the lines of their bodies, inner ones after those around them."""

    def below(node: ast.AST, before: str) -> Iterator[tuple[str, range]]:
        for each in ast.iter_child_nodes(node):
            name = before
            if isinstance(each, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
                name = f"{before}.{each.name}".lstrip(".")
                if not isinstance(each, ast.ClassDef):
                    yield name, range(each.body[0].lineno, (each.end_lineno or 0) + 1)
            yield from below(each, name)

    return below(ast.parse(source), "")


def choose_tests(mistake: Mistake, calls: Calls) -> list[str]:
    """Return what to show it to: the file of tests that mirrors its module, then other callers.

    Those come first that call least. What no test calls runs in a process of its own, or is read
    where a module is loaded: then all count that call its module, or one that names it.
    """
    module = Path(mistake.path).relative_to("src/paceline")
    mirror = f"tests/{module.parent}/test_{module.stem}.py"
    wanted = f"{mistake.path}:{mistake.function}"
    callers = [test for test, called in calls.items() if wanted in called]
    if not callers:
        near = {mistake.path, *_naming(module)}
        callers = [
            test
            for test, called in calls.items()
            if any(one.partition(":")[0] in near for one in called)
        ]
    others: list[str] = []
    seen: Counter[str] = Counter()
    for test in sorted(callers, key=lambda test: (len(calls[test]), test)):
        name = test.partition("[")[0]
        if not test.startswith(f"{mirror}::") and seen[name] < CASES_MAX:
            seen[name] += 1
            others.append(test)
    failing = [test for test, called in calls.items() if test.startswith(mirror) and not called]
    own = [mirror] if (REPO / mirror).exists() else []
    return [*(f"--deselect={test}" for test in failing), *own, *others[:TESTS_MAX]]


def _naming(module: Path) -> list[str]:
    """Return the modules that name this one."""
    name = ".".join(("paceline", *module.with_suffix("").parts))
    return [path for path in _modules_in(["src/paceline"]) if name in (REPO / path).read_text()]


def _modules_in(paths: Sequence[str]) -> list[str]:
    """Return the Python files at or below these paths of the checkout, sorted."""
    places = [REPO / path for path in paths]
    found = {file for each in places for file in ([each] if each.is_file() else each.rglob("*.py"))}
    return sorted(str(each.relative_to(REPO)) for each in found)


def _name(mistake: Mistake) -> list[str]:
    """Return what finds it again when lines have moved."""
    return [mistake.path, mistake.function, mistake.old, mistake.new]


def _tell(drawn: Sequence[Mistake], left: Sequence[Mistake]) -> None:
    """Print what was not noticed, and how many were, by package."""
    print("\nUnnoticed:", *left, sep="\n  ")
    made, missed = (Counter(Path(each.path).parts[2] for each in some) for some in (drawn, left))
    print("\nNoticed:")
    for package, all_made in sorted(made.items()):
        print(f"  {package:10} {all_made - missed[package]} of {all_made}")
    print(f"  {'all':10} {len(drawn) - len(left)} of {len(drawn)}")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
