"""The parallel runner and the rules of the suite: jobs, their order, timeouts, and skips in CI."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from run_tests_cpu import CpuMeter, tree_cpu_s
from run_tests_plan import (
    SPLIT_ABOVE_S,
    Case,
    Duration,
    Job,
    find_next,
    format_durations,
    make_jobs,
    parse_durations,
)
from run_tests_progress import Progress

ROOT = Path(__file__).parents[2]
LAB = frozenset({"lab"})


def lab_cases(file: str, count: int, **more: object) -> list[Case]:
    return [Case(id=f"{file}::test_{n}", **{"markers": LAB, **more}) for n in range(count)]


def each_takes(cases: list[Case], wall_s: float, cpu_s: float = 1.0) -> dict[str, Duration]:
    return {case.id: Duration(wall_s=wall_s, cpu_s=cpu_s) for case in cases}


def job(name: str, load: float, *, is_real: bool = True) -> Job:
    return Job(name=name, tests=(), is_real=is_real, wall_s=1, load=load)


def test_longest_lab_follows_the_in_process_tests_and_has_the_recorded_load() -> None:
    short, long = lab_cases("tests/lab/test_a.py", 3), lab_cases("tests/lab/test_b.py", 2)
    pure = [Case(id="tests/lab/test_a.py::test_x"), Case(id="tests/lab/deep/test_c.py::test_y")]
    jobs = make_jobs([*short, *pure, *long], each_takes(short, 2) | each_takes(long, 40, 10))
    assert [(each.name, len(each.tests), each.load) for each in jobs] == [
        ("tests/lab/", 2, 1.0),
        ("tests/lab/test_b.py", 2, 0.25),
        ("tests/lab/test_a.py", 3, 0.5),
    ]


@pytest.mark.parametrize(
    ("more", "sizes"),
    [
        ({}, [3, 3]),
        ({"shares_fixture": True}, [6]),
    ],
)
def test_long_file_is_split_unless_its_tests_depend_on_a_shared_lab(
    more: dict[str, object], sizes: list[int]
) -> None:
    cases = lab_cases("tests/lab/test_a.py", 6, **more)
    jobs = make_jobs(cases, each_takes(cases, SPLIT_ABOVE_S / 4))
    assert [len(each.tests) for each in jobs] == sizes
    assert [test for each in jobs for test in each.tests] == [case.id for case in cases]


def test_simulations_without_a_record_are_spread_over_several_jobs() -> None:
    cases = lab_cases("tests/sim/test_seeds.py", 200, markers=frozenset({"seeds"}))
    assert [each.is_real for each in make_jobs(cases, {})] == [False] * 3


def test_lab_starts_only_while_the_processors_have_room() -> None:
    heavy, light = job("heavy", 1.0), job("light", 0.2)
    assert find_next([heavy, light], [job("runs", 1.0)], processors=2, labs_max=6) == light
    assert find_next([heavy], [job("runs", 1.0)], processors=2, labs_max=6) is None
    assert find_next([heavy], [job("runs", 1.0)], processors=4, labs_max=6) == heavy
    assert find_next([light], [job("runs", 0.1)], processors=2, labs_max=1) is None


def test_lab_that_never_fits_runs_alone() -> None:
    huge = job("huge", 5.0)
    assert find_next([huge], [], processors=1, labs_max=3) == huge


def test_no_lab_starts_before_the_last_in_process_job_has_ended() -> None:
    first, second = job("first", 0.1, is_real=False), job("second", 0.1, is_real=False)
    lab = job("lab", 0.1)
    assert find_next([lab, second], [first], processors=1, labs_max=2) == second
    assert find_next([lab, second], [first, first], processors=1, labs_max=2) is None
    assert find_next([lab], [first], processors=8, labs_max=2) is None
    assert find_next([lab], [], processors=2, labs_max=2) == lab


def test_durations_are_read_as_they_were_written() -> None:
    durations = {"tests/a.py::test_x[with space]": Duration(wall_s=12.5, cpu_s=0.5)}
    assert parse_durations(format_durations(durations)) == durations


def test_processor_time_of_a_killed_lab_is_kept() -> None:
    meter = CpuMeter(100.0)
    for now, tree_s in ((101.0, 2.0), (102.0, 0.5), (103.0, 1.5)):
        meter.add(now, tree_s)
    assert (meter.between(99, 110), meter.between(100.5, 102.5)) == (3.0, 1.5)


def test_processor_time_includes_that_of_living_descendants() -> None:
    busy = "import time\nwhile time.process_time() < 0.2: pass\nprint(flush=True); input()"
    words = ["sh", "-c", '"$@"; true', "sh", sys.executable, "-c", busy]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
        shell.stdout.readline()
        used_s = tree_cpu_s(shell.pid)
        shell.communicate(b"\n")
    assert used_s >= 0.15


def run_suite(
    folder: Path, tests: str, *arguments: str, ci: str = ""
) -> subprocess.CompletedProcess[str]:
    """Run the real runner on a project with this checkout's settings and one file of tests."""
    (folder / "tests").mkdir(exist_ok=True)
    shutil.copy(ROOT / "pyproject.toml", folder)
    shutil.copy(ROOT / "tests/suite_plugin.py", folder / "tests/conftest.py")
    (folder / "tests/test_some.py").write_text(f"import os, time, pytest\n{tests}")
    return subprocess.run(
        [sys.executable, ROOT / "tools/run_tests.py", *arguments],
        cwd=folder, capture_output=True, text=True, check=False,
        env={**os.environ, "CI": ci, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
             "PYTEST_PLUGINS": "pytest_timeout"},
    )  # fmt: skip


SKIPS = 'def test_lost(): pytest.skip("no program")\n'


def test_skip_passes_outside_ci_and_only_passed_tests_are_recorded(tmp_path: Path) -> None:
    done = run_suite(tmp_path, SKIPS + "@pytest.mark.lab\ndef test_good(): pass", "--record")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "1 passed, 1 skipped" in done.stdout
    recorded = parse_durations((tmp_path / "tests/durations.tsv").read_text())
    assert list(recorded) == ["tests/test_some.py::test_good"]


def test_unexpected_skip_fails_in_ci(tmp_path: Path) -> None:
    done = run_suite(tmp_path, SKIPS, ci="true")
    assert done.returncode == 1
    assert "test_lost: unexpected skip in CI: no program" in done.stdout
    assert "1 failed in" in done.stdout


def test_skipped_module_fails_in_ci_and_the_other_modules_still_run(tmp_path: Path) -> None:
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests/test_other.py").write_text("def test_good(): pass")
    done = run_suite(tmp_path, "pytest.importorskip('no_such_module')", ci="true")
    assert done.returncode == 1
    assert "unexpected skip in CI" in done.stdout
    assert "1 failed collection, 1 passed" in done.stdout


def test_hanging_test_and_crashed_process_fail_the_run(tmp_path: Path) -> None:
    tests = """
@pytest.mark.timeout(0.1)
def test_hangs(): time.sleep(1000)
@pytest.mark.lab
def test_crashes(): os._exit(0)
def test_has_the_default_timeout(request): assert float(request.config.getini("timeout")) > 0
"""
    done = run_suite(tmp_path, tests)
    assert done.returncode == 1
    assert "test_hangs: Failed: Timeout" in done.stdout
    assert "Not run:\n  tests/test_some.py::test_crashes" in done.stdout
    assert "1 failed, 1 not run, 1 passed" in done.stdout


def test_machines_come_last_and_share_two_processors_with_no_other_lab():
    cases = [
        Case(id="tests/lab/test_a.py::test", markers=frozenset({"lab"})),
        Case(id="tests/machines/test_b.py::test", markers=frozenset({"machines"})),
        Case(id="tests/model/test_c.py::test"),
    ]
    pure, lab, machines = make_jobs(cases, {})
    assert machines.has_machines and not pure.is_real
    assert find_next([lab], [machines], processors=2, labs_max=6) is None
    assert find_next([machines], [lab], processors=2, labs_max=6) is None
    assert find_next([lab], [machines], processors=4, labs_max=6) == lab


@pytest.mark.long
def test_quick_run_leaves_out_the_tests_with_a_recorded_duration(tmp_path):
    (tmp_path / "tests").mkdir()
    slow = {"tests/test_some.py::test_slow": Duration(wall_s=2.0, cpu_s=2.0)}
    (tmp_path / "tests/durations.tsv").write_text(format_durations(slow))
    done = run_suite(tmp_path, "def test_quick(): pass\ndef test_slow(): pass", "--quick")
    assert "\n1 passed in" in done.stdout


@pytest.mark.long
def test_named_tests_run_although_the_whole_suite_leaves_them_out(tmp_path):
    tests = "def test_quick(): pass\n@pytest.mark.long\ndef test_slow(): pass"
    assert "\n1 passed in" in run_suite(tmp_path, tests, "--without-paths=not long").stdout
    assert "\n2 passed in" in run_suite(tmp_path, tests, "--without-paths=not long", "tests").stdout
    done = run_suite(tmp_path, tests, "--without-paths=not long", "-m", "long or not long")
    assert "\n2 passed in" in done.stdout


INTERRUPTED = """
def test_first(): pass
def test_flaky(): assert os.path.exists("build/again")
def test_interrupted():
    if not os.path.exists("build/again"):
        os.kill(os.getppid(), 15)
        time.sleep(1000)
@pytest.mark.lab
def test_on_nodes(): pass
"""


@pytest.mark.long
def test_interrupted_run_is_continued_until_the_source_changes(tmp_path):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    shutil.copy(ROOT / ".gitignore", tmp_path)
    done = run_suite(tmp_path, INTERRUPTED, "--remember")
    assert done.returncode == 1
    assert "Not run:\n  tests/test_some.py::test_interrupted and 1 more" in done.stdout
    assert "Failed:\n  tests/test_some.py::test_flaky" in done.stdout

    (tmp_path / "build/again").touch()
    done = run_suite(tmp_path, INTERRUPTED, "--remember")
    assert done.returncode == 0
    assert "\n3 passed, 1 passed earlier in" in done.stdout
    assert "passed later:\n  tests/test_some.py::test_flaky" in done.stdout
    assert "\n4 passed earlier in" in run_suite(tmp_path, INTERRUPTED, "--remember").stdout

    (tmp_path / "build/again").unlink()
    run_suite(tmp_path, INTERRUPTED, "--remember", "--afresh")
    (tmp_path / "build/again").touch()
    assert "\n3 passed, 1 passed earlier" in run_suite(tmp_path, INTERRUPTED, "--remember").stdout

    (tmp_path / "manual.md").write_text("new")
    assert "\n4 passed in" in run_suite(tmp_path, INTERRUPTED, "--remember").stdout


def test_tests_that_share_a_lab_run_again_together(tmp_path):
    shared, single = lab_cases("a.py", 2, shares_fixture=True), lab_cases("b.py", 2)
    Progress(tmp_path / "file").add({case.id: "passed" for case in shared + single})
    Progress(tmp_path / "file").add({shared[1].id: "failed", single[1].id: "skipped"})
    assert Progress(tmp_path / "file").remaining(shared + single) == [*shared, single[1]]


def test_half_a_line_of_a_killed_run_does_not_count(tmp_path):
    cases = lab_cases("a.py", 3)
    (tmp_path / "file").write_text("passed\ta.py::test_0\npassed\ta.py::test_1")
    Progress(tmp_path / "file").add({"a.py::test_2": "passed"})
    assert Progress(tmp_path / "file").remaining(cases) == [cases[1]]
