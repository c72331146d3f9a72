"""Make small mistakes in the code, one at a time, and list those that no quick test notices.

    ./dev mutate --seed S --count N [--in FOLDER]   N mistakes, drawn by the seed
    ./dev mutate --again [--in FOLDER]              those that went unnoticed the last time

`docs/internals/mutations.md` says what to do with the list.
The mutation testers that are kept well (mutmut,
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
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from itertools import accumulate
from pathlib import Path

from coverage import CoverageData

REPO = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(Path(__file__).resolve().parent)]

from mutate_places import Mistake, find_mistakes  # noqa: E402  # needs the path
from mutate_plugin import LOG_VARIABLE, WITHOUT_CLOCK  # noqa: E402

PATHS = (
    "src/paceline/adapters",
    "src/paceline/api",
    "src/paceline/runtime",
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
        "adapters", "api", "history", "cib", "cli", "commands", "daemon", "display", "foresight",
        "model", "replica", "scheduler", "released/test_stored.py", "sim/test_remote_world.py",
        "sim/test_simulated_world.py", "sim/test_fence_devices_world.py", "services",
    )
)  # fmt: skip
"""Not the simulator's injected bugs: any change of a seed's course may hide one, and fail."""
MARKS = "not (lab or real_corosync or large or long or machines or seeds)"
KEPT = REPO / "build" / "mutations"
"""Which tests execute which lines, compiled code, and what went unnoticed."""
FIRST_TESTS = 15
"""How many tests are run first, by themselves: collecting all costs more than running these."""
SECONDS_PER_MISTAKE = 25
"""Recorded processor time of the tests for one mistake; recording slows them by about half."""
PROCESSOR_SECONDS_MAX = 30
"""A run that uses more is in an endless loop."""
MEMORY_MAX = 4 << 30
FILE_MAX = 1 << 30
IMPORT = "the import of the tests"
RIGHTS = ("CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "SETGID", "SETUID")
"""What root keeps in the enclosure: the tests run agents as other users."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Recorded:
    """A test that passes without a mistake: its processor time, and its lines by module."""

    seconds: float
    lines: Mapping[str, frozenset[int]]


def main(words: list[str]) -> int:
    """Obey the command line; 0 where every mistake was noticed, else 1."""
    parser = argparse.ArgumentParser(prog="./dev mutate", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--seed", type=int, default=1, help="chooses the mistakes")
    parser.add_argument("--count", type=int, default=20, help="how many")
    parser.add_argument("--in", dest="paths", nargs="+", default=PATHS, metavar="FOLDER")
    parser.add_argument("--tests", nargs="+", default=TESTS, metavar="FOLDER", help="only these")
    parser.add_argument("--jobs", type=int, default=1, help="how many mistakes at a time")
    parser.add_argument("--again", action="store_true", help="those that went unnoticed last")
    given = parser.parse_args(words)
    for path in (*given.paths, *given.tests):
        if not _modules_in([path]):
            parser.error(f"there is no Python file at {path}")
    modules = _modules_in(given.paths)
    possible = [each for path in modules for each in find_mistakes(path, _read(path))]
    unnoticed = KEPT / "unnoticed.json"
    if given.again:
        names = json.loads(unnoticed.read_text())
        drawn = [each for each in possible if _name(each) in names]
    else:
        drawn = random.Random(given.seed).sample(possible, min(given.count, len(possible)))
    drawn.sort(key=lambda each: (each.path, each.start))
    with tempfile.TemporaryDirectory(prefix="paceline-mutate-") as folder:
        enclosure = Enclosure(Path(folder))
        recorded = record_tests(enclosure, given.tests, modules)
        print(f"{len(drawn)} of {len(possible)} mistakes, seed {given.seed}", flush=True)

        def is_noticed(mistake: Mistake, chosen: list[str]) -> bool:
            found = enclosure.show(mistake, chosen)
            print(f"{mistake}\n    {found or f'UNNOTICED by {len(chosen)} tests'}", flush=True)
            return bool(found)

        with ThreadPoolExecutor(given.jobs) as jobs:
            tests = [choose_tests(each, recorded) for each in drawn]
            results = list(jobs.map(is_noticed, drawn, tests))
    left = [each for each, noticed in zip(drawn, results, strict=True) if not noticed]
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
        listed = ("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
        names = subprocess.run(listed, cwd=REPO, check=True, capture_output=True, text=True).stdout
        for name in filter(None, names.split("\0")):
            if (REPO / name).is_file():
                (folder / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(REPO / name, folder / name)
        (folder / ".venv").mkdir()
        (KEPT / "compiled").mkdir(parents=True, exist_ok=True)

    def record(self, files: Sequence[str], modules: Sequence[str]) -> dict[str, Recorded]:
        """Run files of tests; return those that pass, with the lines they execute in `modules`."""
        (self._folder / "measured.ini").write_text("\n  ".join(("[run]\ninclude =", *modules)))
        wanted = ("--cov", "--cov-config=measured.ini", "--cov-context=test", "--cov-report=")
        status, seconds = self._run((*wanted, *files), limits=())
        if status not in (0, 1, 5):  # passed, some failed, all left out by their marks
            raise SystemExit(
                f"pytest ended with status {status} without a mistake: run ./dev check"
            )
        if failed := [test for test, took in seconds.items() if took is None]:
            print("Fail without a mistake, so they show nothing:", *failed, sep="\n  ")
        lines: dict[str, dict[str, set[int]]] = defaultdict(lambda: defaultdict(set))
        measured = CoverageData(str(self._folder / ".coverage"))
        measured.read()
        for file in measured.measured_files():
            path = str(Path(file).relative_to(REPO))
            for line, contexts in measured.contexts_by_lineno(file).items():
                for context in contexts:
                    lines[context.rpartition("|")[0]][path].add(line)
        return {
            test: Recorded(seconds=took, lines={p: frozenset(n) for p, n in lines[test].items()})
            for test, took in seconds.items()
            if took is not None
        }

    def show(self, mistake: Mistake, tests: Sequence[str]) -> str:
        """Run the tests with the mistake; return the first that notices it, or "".

        On a busy machine a test that reads a clock may fail by itself. It has noticed the mistake
        only if it then passes without the mistake, and fails with it once more.
        """
        for some in (list(tests[:FIRST_TESTS]), list(tests[FIRST_TESTS:])):
            while some and (found := self._first_failure(some, mistake)):
                if found == IMPORT:
                    if self._first_failure(some, None) == IMPORT:
                        raise SystemExit(f"pytest cannot collect {some[0]} or a test after it")
                    return found
                if found.startswith(WITHOUT_CLOCK) or (
                    not self._first_failure([found], None) and self._first_failure([found], mistake)
                ):
                    return found
                some.remove(found)
        return ""

    def _first_failure(self, tests: Sequence[str], mistake: Mistake | None) -> str:
        """Run tests until one fails, hangs or ends the process; return it, or ""."""
        limits = (f"--cpu={PROCESSOR_SECONDS_MAX}",)
        status, seconds = self._run(("-x", "--end-hangs", *tests), limits=limits, mistake=mistake)
        failed = [test for test, took in seconds.items() if took is None]
        return failed[0] if failed else IMPORT if status and not seconds else ""

    def command(self, *mounts: str) -> tuple[str, ...]:
        """Return the arguments that run a program, named after them, in the enclosure."""
        venv, compiled = str(REPO / ".venv"), str(REPO / ".compiled")
        rights = [word for each in RIGHTS for word in ("--cap-add", f"CAP_{each}")]
        return (
            "bwrap", "--unshare-pid", "--unshare-net", "--unshare-ipc", "--die-with-parent",
            "--new-session", "--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc",
            "--tmpfs", "/tmp", "--tmpfs", "/run",
            "--bind", str(self._folder), str(REPO), "--ro-bind", venv, venv,
            # Compiled code is kept, the libraries' too: else each run compiles for long.
            "--ro-bind" if mounts else "--bind", str(KEPT / "compiled"), compiled, *mounts,
            "--setenv", "PYTHONPYCACHEPREFIX", compiled, "--unsetenv", "PYTHONDONTWRITEBYTECODE",
            "--chdir", str(REPO), "--cap-drop", "ALL", *(rights if os.geteuid() == 0 else ()),
            "prlimit", f"--as={MEMORY_MAX}", f"--fsize={FILE_MAX}", "--core=0",
        )  # fmt: skip

    def _run(
        self, words: Sequence[str], *, limits: Sequence[str], mistake: Mistake | None = None
    ) -> tuple[int, dict[str, float | None]]:
        """Run pytest; return its status and each test's processor time, None if it did not pass."""
        with tempfile.TemporaryDirectory(dir=self._folder) as own:
            log, changed = Path(own, "log"), Path(own, "changed")
            log.touch()
            mounts: tuple[str, ...] = ()
            if mistake:
                changed.write_bytes(mistake.made_in((self._folder / mistake.path).read_bytes()))
                # Python takes compiled code of the same size and second for that of this text.
                os.utime(changed, (1, 1))
                mounts = ("--ro-bind", str(changed), str(REPO / mistake.path))
            status = subprocess.run(
                (
                    *self.command(*mounts), *limits, str(REPO / ".venv/bin/python"), "-m", "pytest",
                    "--tb=no", "-p", "no:xdist", "-p", "no:cacheprovider", "-p", "mutate_plugin",
                    "-m", MARKS, *words,
                ),
                env={
                    **os.environ,
                    LOG_VARIABLE: str(REPO / log.relative_to(self._folder)),
                    "PYTHONPATH": str(REPO / "tools"),
                },
                capture_output=True,
                check=False,
            ).returncode  # fmt: skip
            rows = map(json.loads, log.read_text().splitlines())
            return status, {row["test"]: row["seconds"] for row in rows}


def record_tests(
    enclosure: Enclosure, tests: Sequence[str], modules: Sequence[str]
) -> dict[str, Recorded]:
    """Return what the tests execute. A file is run again only if it or a module has changed."""
    files = [path for path in _modules_in(tests) if Path(path).name.startswith("test_")]
    source = b"".join(map(_read, modules))
    digests = {path: hashlib.sha256(source + _read(path)).hexdigest() for path in files}
    kept = KEPT / f"lines-{hashlib.sha256(' '.join(modules).encode()).hexdigest()[:8]}.json"
    known = json.loads(kept.read_text()) if kept.exists() else {}
    changed = [path for path in files if known.get(path, {}).get("digest") != digests[path]]
    if changed:
        print(f"Recording which lines {len(changed)} files of tests execute ...", flush=True)
        known |= {path: {"digest": digests[path], "tests": {}} for path in changed}
        for test, found in enclosure.record(changed, modules).items():
            lines = {path: sorted(numbers) for path, numbers in found.lines.items()}
            known[test.partition("::")[0]]["tests"][test] = [found.seconds, lines]
        kept.write_text(json.dumps(known))
    return {
        test: Recorded(seconds=seconds, lines={p: frozenset(n) for p, n in lines.items()})
        for path in files
        for test, (seconds, lines) in known[path]["tests"].items()
    }


def choose_tests(mistake: Mistake, recorded: Mapping[str, Recorded]) -> list[str]:
    """Return the tests that execute the mistake's statement, the cheapest first.

    A statement outside a function is executed by the import: then all tests count that execute
    any of its module or of one that names it, and all whose file imports it.
    """
    if lines := _statement_lines(mistake):
        tests = [
            test
            for test, found in recorded.items()
            if not found.lines.get(mistake.path, frozenset()).isdisjoint(lines)
        ]
    else:
        near = {mistake.path, *_naming(Path(mistake.path).relative_to("src/paceline"))}
        files = {test.partition("::")[0] for test in recorded}
        importing = {file for file in files if _imports(file, Path(mistake.path).stem)}
        tests = [
            test
            for test, found in recorded.items()
            if not near.isdisjoint(found.lines) or test.partition("::")[0] in importing
        ]
    tests.sort(key=lambda test: (recorded[test].seconds, test))
    sums = accumulate(recorded[test].seconds for test in tests)
    return [test for test, sum_s in zip(tests, sums, strict=True) if sum_s <= SECONDS_PER_MISTAKE]


def _imports(file: str, name: str) -> bool:
    """Say whether a file has an import of Paceline's with this name in it."""
    imports = re.compile(rf"^from paceline\b.*\b{name}\b".encode(), re.MULTILINE)
    return (REPO / file).is_file() and bool(imports.search(_read(file)))


def _statement_lines(mistake: Mistake) -> range:
    """Return the lines of the innermost statement at the mistake; none outside a function."""
    inside = [
        node
        for function in ast.walk(ast.parse(_read(mistake.path)))
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef)
        for statement in function.body
        for node in ast.walk(statement)
        if isinstance(node, ast.stmt | ast.pattern)
    ]
    spans = [range(node.lineno, (node.end_lineno or 0) + 1) for node in inside]
    return min((span for span in spans if mistake.line in span), key=len, default=range(0))


def _read(path: str) -> bytes:
    return (REPO / path).read_bytes()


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
