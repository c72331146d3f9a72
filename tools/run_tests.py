"""Run the in-process tests, then those on real nodes, and print what failed or was slow.

Each job's output and the measured durations are kept in the log folder.
"""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from run_tests_cpu import CpuMeter, tree_cpu_s
from run_tests_plan import (
    RECORDED_FROM_S,
    Case,
    Duration,
    Job,
    find_next,
    format_durations,
    make_jobs,
    parse_durations,
)
from run_tests_progress import Progress, source_digest

DURATIONS = Path("tests/durations.tsv")
PYTEST = (sys.executable, "-m", "pytest")
INTERRUPTED = (2, -signal.SIGINT)
"""The exit status of pytest after Ctrl-C; the second if it was exiting already."""
LABS_MAX = 2
SAMPLE_S = 1.0
PROGRESS_EVERY_S = 20.0
LAB_START_GAP_S = 3.0
"""A lab needs most of its processor time while it boots, so labs do not start together."""
STOP_TIMEOUT_S = 60.0
SLOWEST_SHOWN = 15
SLOW_S = 10.0
"""A test above this is reported if it has no record, or took twice its recorded time."""
LOG_LINES_SHOWN = 300


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """The outcome of a test: passed, failed, skipped, or "not run" if its process ended early."""

    test: str
    outcome: str
    reason: str = ""
    duration: Duration | None = None


class Run:
    """A job's pytest process, with its files in the log folder."""

    def __init__(self, job: Job, stem: Path) -> None:
        self.job = job
        self.log = stem.with_suffix(".log")
        self._reports = stem.with_suffix(".jsonl")
        self._reports.touch()
        tests = stem.with_suffix(".tests")
        tests.write_text("\n".join(job.tests))
        self.began = time.time()
        self.meter = CpuMeter(self.began)
        with self.log.open("wb") as log:
            # In a session of its own: Ctrl-C reaches it once, from `stop`, and it removes its labs.
            self.process = subprocess.Popen(
                [*PYTEST, f"--reports-to={self._reports.resolve()}", f"@{tests}"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
            )  # fmt: skip

    def has_ended(self) -> bool:
        """Sample the processor time, and say whether the process has ended."""
        self.meter.add(time.time(), tree_cpu_s(self.process.pid))
        return self.process.poll() is not None

    def count_ended(self) -> int:
        """Return how many of its tests have ended so far."""
        return self._reports.read_text().count('"phase": "teardown"')

    def results(self) -> list[Result]:
        """Return a result for each test of the job, also for those that it did not reach."""
        phases: dict[str, list[dict]] = {test: [] for test in self.job.tests}
        for line in self._reports.read_text().splitlines():
            report = json.loads(line)
            phases[report["test"]].append(report)
        return [self._result(test, reports) for test, reports in phases.items()]

    def _result(self, test: str, reports: Sequence[dict]) -> Result:
        if not reports or reports[-1]["phase"] != "teardown":
            return Result(test=test, outcome="not run")
        start, stop = reports[0]["start"], reports[-1]["stop"]
        worst = max(reports, key=lambda one: ("passed", "skipped", "failed").index(one["outcome"]))
        duration = Duration(wall_s=stop - start, cpu_s=self.meter.between(start, stop))
        return Result(
            test=test, outcome=worst["outcome"], reason=worst["reason"], duration=duration
        )


def main() -> int:
    """Return 0 if every selected test passed or was skipped."""
    arguments = _parse_arguments()
    began = time.time()
    shutil.rmtree(arguments.logs / "jobs", ignore_errors=True)
    (arguments.logs / "jobs").mkdir(parents=True)
    print("Collecting the tests ...", flush=True)
    selected, problems = collect(arguments.markers, arguments.paths, arguments.logs / "cases.jsonl")
    recorded = parse_durations(DURATIONS.read_text()) if DURATIONS.exists() else {}
    if arguments.quick:
        selected = [case for case in selected if case.id not in recorded]
    if not selected:
        print(f"{problems}No test was collected.")
        return 1
    progress = _find_progress(arguments.logs) if arguments.remember else None
    if progress and (arguments.afresh or arguments.record):
        progress.add({case.id: "not run" for case in selected})
    cases = progress.remaining(selected) if progress else selected
    if earlier := len(selected) - len(cases):
        print(f"{earlier} tests have passed on this source before; --afresh runs them again")
    jobs = make_jobs(cases, recorded)
    print(f"{len(cases)} tests in {len(jobs)} jobs; logs in {arguments.logs}/jobs", flush=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # Under nohup the run goes on.
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    runs = run_jobs(jobs, arguments.logs / "jobs", labs_max=arguments.labs, progress=progress)
    results = [result for run in runs for result in run.results()]
    measured = _worth_recording(results, cases)
    (arguments.logs / "durations.tsv").write_text(format_durations(measured))
    if arguments.record:
        DURATIONS.write_text(format_durations(_updated(recorded, results, measured)))
    failed = [run for run in runs if run.process.returncode != 0]
    for run in failed:
        print(f"\n===== {run.job.name}: exit status {run.process.returncode}, {run.log} =====")
        print("\n".join(run.log.read_text(errors="replace").splitlines()[-LOG_LINES_SHOWN:]))
    if problems:
        print(f"\n===== collection =====\n{problems}")
    print(summary(cases, results, recorded, progress.flaky() if progress else []))
    counts = Counter(result.outcome for result in results)
    counts["failed collection"] += bool(problems)
    counts["not run"] += len(cases) - len(results)
    counts["passed earlier"] = earlier
    totals = ", ".join(f"{count} {outcome}" for outcome, count in sorted(counts.items()) if count)
    cpu_s = sum(run.meter.between(began, time.time()) for run in runs)
    print(f"\n{totals} in {_clock(time.time() - began)} ({_clock(cpu_s)} of processor time)")
    return 1 if failed or problems or counts["not run"] else 0


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test --parallel", description=__doc__)
    parser.add_argument("paths", nargs="*", help="folders, files or tests (default: all)")
    parser.add_argument("-m", dest="markers", help="a marker expression to replace the suite's")
    # The suite's own expressions, from ./dev.
    parser.add_argument("--with-paths", default="", help=argparse.SUPPRESS)
    parser.add_argument("--without-paths", default="", help=argparse.SUPPRESS)
    parser.add_argument(
        "--remember",
        action="store_true",
        help="skip the tests that have passed on this source; --everything implies it",
    )
    parser.add_argument("--afresh", action="store_true", help="run those tests too")
    parser.add_argument(
        "--quick", action="store_true", help=f"leave out the slow tests: those in {DURATIONS}"
    )
    parser.add_argument(
        "--labs",
        type=int,
        default=LABS_MAX,
        help="the most real-node jobs at a time (default: %(default)s)",
    )
    parser.add_argument(
        "--record", action="store_true", help=f"update {DURATIONS}; implies --afresh"
    )
    parser.add_argument("--logs", type=Path, default=Path("build/tests"), help="the log folder")
    arguments = parser.parse_args()
    if arguments.markers is None:
        arguments.markers = arguments.with_paths if arguments.paths else arguments.without_paths
    return arguments


def _find_progress(logs: Path) -> Progress | None:
    try:
        # All other files count: tests read the manual too.
        return Progress(logs / "progress" / f"{source_digest(f':!{DURATIONS}')}.tsv")
    except subprocess.CalledProcessError as error:
        print(f"This run cannot be continued later: {error.stderr.decode().strip()}")
        return None


def _processors() -> int:
    return len(os.sched_getaffinity(0))


def collect(markers: str, paths: Sequence[str], listing: Path) -> tuple[list[Case], str]:
    """Return the selected tests, and pytest's output if it could not collect all of them."""
    listing.write_text("")
    command = [*PYTEST, "--collect-only", "-qq", f"--cases-to={listing}", "-m", markers, *paths]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    cases = [
        Case(id=row["id"], markers=frozenset(row["markers"]), shares_fixture=row["shares_fixture"])
        for row in map(json.loads, listing.read_text().splitlines())
    ]
    return cases, done.stdout + done.stderr if done.returncode != 0 else ""


def run_jobs(
    jobs: Sequence[Job], logs: Path, *, labs_max: int, progress: Progress | None
) -> list[Run]:
    """Run the jobs and print their progress. After Ctrl-C, return those that were started."""
    waiting, runs, running = list(jobs), [], []
    began = counted = time.time()
    try:
        while waiting or running:
            is_booting = any(
                run.job.is_real and time.time() - run.began < LAB_START_GAP_S for run in running
            )
            job = find_next(
                waiting,
                [run.job for run in running],
                processors=_processors(),
                labs_max=0 if is_booting else labs_max,
            )
            if job is not None:
                waiting.remove(job)
                runs.append(Run(job, logs / f"{len(runs) + 1:03}"))
                running.append(runs[-1])
                continue
            time.sleep(SAMPLE_S)
            if time.time() - counted >= PROGRESS_EVERY_S:
                counted = time.time()
                print(f"{_clock(counted - began):>6} {_count_tests(runs, jobs)}", flush=True)
            for run in [run for run in running if run.has_ended()]:
                running.remove(run)
                _remember(run, progress)
                verdict = "ok" if run.process.returncode == 0 else f"FAILED, see {run.log}"
                print(
                    f"{_clock(time.time() - began):>6} [{len(runs) - len(running)}/{len(jobs)}]"
                    f" {run.job.name}: {verdict} ({time.time() - run.began:.0f} s,"
                    f" {run.meter.between(began, time.time()):.0f} s of processor time)",
                    flush=True,
                )
    except KeyboardInterrupt:
        stop(running)
        for run in running:
            _remember(run, progress)
    return runs


def _count_tests(runs: Sequence[Run], jobs: Sequence[Job]) -> str:
    ended = sum(run.count_ended() for run in runs)
    return f"{ended} of {sum(len(job.tests) for job in jobs)} tests done"


def _remember(run: Run, progress: Progress | None) -> None:
    outcomes = {result.test: result.outcome for result in run.results()}
    has_crashed = run.process.returncode not in (0, *INTERRUPTED)
    if has_crashed and set(outcomes.values()) <= {"passed", "skipped"}:
        return  # pytest crashed after its last test, and the next run must show that too.
    if progress is not None:
        progress.add(outcomes)


def stop(running: Sequence[Run]) -> None:
    """Interrupt the jobs, and give them time to remove their labs."""
    for run in running:
        run.process.send_signal(signal.SIGINT)
    for run in running:
        try:
            run.process.wait(STOP_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            run.process.kill()
            run.process.wait()


def _worth_recording(results: Sequence[Result], cases: Sequence[Case]) -> dict[str, Duration]:
    real = {case.id for case in cases if case.is_real}
    return {
        result.test: result.duration
        for result in results
        if result.outcome == "passed"
        and result.duration is not None
        and (result.test in real or result.duration.wall_s >= RECORDED_FROM_S)
    }


def _updated(
    recorded: Mapping[str, Duration], results: Sequence[Result], measured: Mapping[str, Duration]
) -> dict[str, Duration]:
    """Return the new record: a test that failed or did not run keeps its row."""
    passed = {result.test for result in results if result.outcome == "passed"}
    kept = {
        test: duration
        for test, duration in recorded.items()
        if test not in passed and Path(test.partition("::")[0]).exists()
    }
    return {**kept, **measured}


def summary(
    cases: Sequence[Case],
    results: Sequence[Result],
    recorded: Mapping[str, Duration],
    flaky: Sequence[str],
) -> str:
    """Return the slowest tests, those that became slow, and all that did not pass."""
    timed = [(result.test, result.duration) for result in results if result.duration is not None]
    timed.sort(key=lambda pair: -pair[1].wall_s)
    slower = [
        (test, duration)
        for test, duration in timed
        if duration.wall_s > max(SLOW_S, 2 * recorded[test].wall_s if test in recorded else 0)
    ]
    sections = {
        "Slowest tests (seconds, processor seconds)": [_row(*one) for one in timed[:SLOWEST_SHOWN]],
        f"New, or twice as slow as in {DURATIONS}": [_row(*one) for one in slower[:SLOWEST_SHOWN]],
        "Flaky: failed on this source, and passed later": [f"  {test}" for test in flaky],
        "Not run": _not_run(cases, results),
        **{
            outcome.capitalize(): [
                f"  {result.test}: {result.reason}"
                for result in results
                if result.outcome == outcome
            ]
            for outcome in ("skipped", "failed")
        },
    }
    return "\n".join(f"\n{title}:\n" + "\n".join(rows) for title, rows in sections.items() if rows)


def _not_run(cases: Sequence[Case], results: Sequence[Result]) -> list[str]:
    """Return a row for each file with tests that have no outcome, which names the first."""
    ended = {result.test for result in results if result.outcome != "not run"}
    files: dict[str, list[str]] = {}
    for case in cases:
        if case.id not in ended:
            files.setdefault(case.file, []).append(case.id)
    return [
        f"  {first} and {len(more)} more" if more else f"  {first}"
        for first, *more in files.values()
    ]


def _row(test: str, duration: Duration) -> str:
    return f"  {duration.wall_s:6.1f} {duration.cpu_s:6.1f}  {test}"


def _clock(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


if __name__ == "__main__":
    sys.exit(main())
