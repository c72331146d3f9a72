"""The ports of `ports.postgresql.node`: the model cluster, jobs as processes, and virtual time."""

import contextlib
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager

from paceline.model.errors import UnreachableError
from paceline.model.postgresql.report import Report
from paceline.ports.postgresql.node import Note, View
from paceline.ports.postgresql.settings import AgentError
from paceline.replica.log.durability import ERA
from paceline.sim.postgresql.membership import Membership, Partition
from paceline.sim.postgresql.processes import Kernel, Process

REQUEST_S, ANSWER_WAIT_S = 0.01, 5
"""How long a request to the daemon takes, and how long the agent waits for it."""
_EPOCH_S = 1_800_000_000


class ModelLink:
    """The cluster, as one node's partition has it."""

    def __init__(self, kernel: Kernel, membership: Membership, node: str) -> None:
        self._kernel, self._membership, self._node = kernel, membership, node

    @property
    def _partition(self) -> Partition:
        return self._membership.partitions[self._node]

    def read(self) -> View:
        self._kernel.sleep(REQUEST_S)
        partition = self._partition
        return View(
            attributes=dict(partition.configuration.attributes),
            posted=dict(partition.posted),
            reports=dict(partition.reports),
            online=frozenset(partition.nodes),
            has_majority=self._membership.has_majority(partition),
            is_settled=partition.is_quorate and not partition.unclean,
            is_managed=True,
            barred=frozenset(),
            is_vote_needed=self._membership.needs_every_vote(partition),
            era=partition.configuration.epoch // ERA,
            is_being_added=False,
        )

    def _deliver(self) -> Partition:
        self._kernel.sleep(REQUEST_S)
        if not self._kernel.wait_for(
            lambda: self._membership.delivers(self._partition), ANSWER_WAIT_S
        ):
            raise UnreachableError("the daemon did not answer in time")
        return self._partition

    def store(self, values: Mapping[str, str | None]) -> None:
        if not self._deliver().is_quorate:
            raise AgentError("cannot change the attributes: no quorum")
        self._membership.store(self._partition, self._node, values)
        self._kernel.log(self._node, "stores " + ", ".join(f"{x}={values[x]}"[:70] for x in values))
        self._kernel.sleep(REQUEST_S)
        if not self._kernel.wait_for(
            lambda: self._membership.is_durable(self._partition), ANSWER_WAIT_S
        ):
            raise AgentError("the change is accepted, but not yet durable")

    def post(self, node: str, name: str, value: str | None) -> None:
        partition = self._deliver()
        if value is None:
            partition.posted.pop((node, name), None)
        elif node in partition.nodes:
            partition.posted[node, name] = value

    def publish(self, report: Report) -> None:
        self._deliver().reports[self._node] = report


class ModelJobs:
    """The jobs, the notes and the lock of one boot of a node."""

    def __init__(self, kernel: Kernel, node: str) -> None:
        self._kernel, self._node = kernel, node
        self._jobs: dict[str, Process] = {}
        self._notes: dict[str, tuple[str, float]] = {}
        self._holder: Process | None = None

    @contextlib.contextmanager
    def lock(self, wait_s: float) -> Iterator[None]:
        if not self._kernel.wait_for(lambda: not (self._holder and self._holder.is_alive), wait_s):
            raise AgentError("an earlier check has not ended")
        self._holder = self._kernel.current
        try:
            yield
        finally:
            self._holder = None

    def start(self, name: str, work: Callable[[], None]) -> None:
        if not self.is_running(name):
            self._jobs[name] = self._kernel.spawn(self._node, work)

    def is_running(self, name: str) -> bool:
        return name in self._jobs and self._jobs[name].is_alive

    def wait(self, name: str, limit_s: float) -> bool:
        return self._kernel.wait_for(lambda: not self.is_running(name), limit_s)

    def kill(self, name: str) -> None:
        if self.is_running(name):
            self._jobs[name].kill()
            self._kernel.sleep(REQUEST_S)

    def note(self, name: str, text: str = "") -> None:
        self._notes[name] = (text, self._kernel.clock_s(self._node))

    def find_note(self, name: str) -> Note | None:
        found = self._notes.get(name)
        return Note(found[0], self._kernel.clock_s(self._node) - found[1]) if found else None

    def forget(self, name: str) -> None:
        self._notes.pop(name, None)


class ModelClock:
    """Virtual time, on a node whose clock is wrong by `skew_s`."""

    def __init__(self, kernel: Kernel, node: str, skew_s: int) -> None:
        self._kernel, self._node, self._skew_s = kernel, node, skew_s

    def now_s(self) -> float:
        return self._kernel.clock_s(self._node) + self._skew_s

    def wall_s(self) -> int:
        return _EPOCH_S + int(self.now_s())

    def local_time(self) -> str:
        return f"second {self._kernel.now_s:.0f}"

    def sleep(self, wait_s: float) -> None:
        self._kernel.sleep(wait_s)

    def limit(self, limit_s: float) -> AbstractContextManager[None]:
        return self._kernel.limit(limit_s)
