"""Divide the tests into jobs, and decide which jobs run at the same time.

A job is one pytest process. Tests on real nodes depend on the wall clock, so they run after the
others, on quiet processors. The recorded durations say how long each job takes and how much
processor time it needs.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

REAL_NODE_MARKERS = frozenset({"lab", "real_corosync", "large", "machines"})
LOAD_PER_PROCESSOR = 0.85
"""The rest is for bursts: a node that gets no processor for a second is declared lost."""
MACHINES_LOAD = 2.0
"""Machines get two processors to themselves. Their raised priority starves other labs, and the
real-time processes of other labs stall a whole machine until it loses Corosync's token."""
SPLIT_ABOVE_S = 150.0
"""A longer job is split where its tests allow it, so that the run does not end with one job."""
RECORDED_FROM_S = 1.0
"""A faster test without real nodes is not recorded: there are thousands of them."""
HEADER = "seconds\tcpu_seconds\ttest"


@dataclass(frozen=True, slots=True, kw_only=True)
class Duration:
    """Wall time and processor time, with the test's fixtures and all processes that it started."""

    wall_s: float
    cpu_s: float


UNRECORDED_REAL = Duration(wall_s=30.0, cpu_s=15.0)
UNRECORDED_SLOW = Duration(wall_s=2.0, cpu_s=2.0)
UNRECORDED_PURE = Duration(wall_s=0.03, cpu_s=0.03)


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """A collected test. `shares_fixture`: it uses a fixture that lives as long as its module."""

    id: str
    markers: frozenset[str] = frozenset()
    shares_fixture: bool = False

    @property
    def file(self) -> str:
        """The path of its module."""
        return self.id.partition("::")[0]

    @property
    def unit(self) -> str:
        """The same for tests that must run together: they may build on each other."""
        return self.file if self.shares_fixture else self.id

    @property
    def is_real(self) -> bool:
        """Say whether it starts real nodes or real services."""
        return bool(self.markers & REAL_NODE_MARKERS)


@dataclass(frozen=True, slots=True, kw_only=True)
class Job:
    """Tests that run in one process, in order. `load` is the number of processors it keeps busy."""

    name: str
    tests: tuple[str, ...]
    is_real: bool
    wall_s: float
    load: float
    has_machines: bool = False


def make_jobs(cases: Iterable[Case], durations: Mapping[str, Duration]) -> list[Job]:
    """Return the jobs: real-node tests by file, the others by top folder.

    In-process tests come first, then plain nodes, then machines; of each the longest first.
    """
    groups: dict[str, list[Case]] = {}
    for case in cases:
        folder = "/".join(PurePosixPath(case.file).parts[:2]) + "/"
        groups.setdefault(case.file if case.is_real else folder, []).append(case)
    jobs = []
    for name, group in groups.items():
        parts = _split(group, durations)
        for number, part in enumerate(parts, start=1):
            label = f"{name} ({number} of {len(parts)})" if len(parts) > 1 else name
            jobs.append(_job(label, part, durations))
    return sorted(jobs, key=lambda job: (job.is_real, job.has_machines, -job.wall_s, job.name))


def _split(group: Sequence[Case], durations: Mapping[str, Duration]) -> list[list[Case]]:
    """Cut a long group into parts of similar length; tests that share a fixture stay together."""
    units: dict[str, list[Case]] = {}
    for case in group:
        units.setdefault(case.unit, []).append(case)
    total_s = _total(group, durations).wall_s
    part_s = total_s / (total_s // SPLIT_ABOVE_S + 1)
    parts: dict[int, list[Case]] = {}
    before_s = 0.0
    for unit in units.values():
        unit_s = _total(unit, durations).wall_s
        number = int((before_s + unit_s / 2) / part_s) if total_s > SPLIT_ABOVE_S else 0
        parts.setdefault(number, []).extend(unit)
        before_s += unit_s
    position = {case.id: index for index, case in enumerate(group)}
    return [sorted(part, key=lambda case: position[case.id]) for part in parts.values()]


def _total(cases: Sequence[Case], durations: Mapping[str, Duration]) -> Duration:
    each = [durations.get(case.id) or _guess(case) for case in cases]
    return Duration(wall_s=sum(one.wall_s for one in each), cpu_s=sum(one.cpu_s for one in each))


def _guess(case: Case) -> Duration:
    if case.is_real:
        return UNRECORDED_REAL
    return UNRECORDED_SLOW if case.markers & {"seeds", "long"} else UNRECORDED_PURE


def _job(name: str, cases: Sequence[Case], durations: Mapping[str, Duration]) -> Job:
    total = _total(cases, durations)
    has_machines = any("machines" in case.markers for case in cases)
    load = total.cpu_s / max(total.wall_s, UNRECORDED_PURE.wall_s)
    return Job(
        name=name,
        tests=tuple(case.id for case in cases),
        is_real=cases[0].is_real,
        has_machines=has_machines,
        wall_s=total.wall_s,
        load=MACHINES_LOAD if has_machines else load,
    )


def find_next(
    waiting: Sequence[Job], running: Sequence[Job], *, processors: int, labs_max: int
) -> Job | None:
    """Return the first waiting job that may start now.

    In-process jobs get a processor each, and one more job uses the time in which they wait. When
    the last has ended, real-node jobs start while their loads fit on the processors.
    """
    if not all(job.is_real for job in (*waiting, *running)):
        has_room = len(running) <= processors
        return next((job for job in waiting if has_room and not job.is_real), None)
    room = processors * LOAD_PER_PROCESSOR - sum(job.load for job in running)
    for job in waiting:
        if not running or (len(running) < labs_max and job.load <= room):
            return job
    return None


def parse_durations(text: str) -> dict[str, Duration]:
    """Return the durations of a table that `format_durations` wrote, by test."""
    rows = (line.split("\t", 2) for line in text.splitlines()[1:])
    return {test: Duration(wall_s=float(wall), cpu_s=float(cpu)) for wall, cpu, test in rows}


def format_durations(durations: Mapping[str, Duration]) -> str:
    """Return a table with a row per test, sorted by name so that a diff shows what changed."""
    rows = [f"{one.wall_s:.1f}\t{one.cpu_s:.1f}\t{test}" for test, one in sorted(durations.items())]
    return "\n".join([HEADER, *rows, ""])
