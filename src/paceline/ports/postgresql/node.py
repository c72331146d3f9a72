"""The cluster, background jobs and the clock, and all ports of one node together."""

from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import NamedTuple, Protocol

from paceline.model.postgresql.report import Report
from paceline.ports.postgresql.server import Instance, Queries, WalReader
from paceline.ports.postgresql.storage import Archive, Copier, Files


@dataclass(frozen=True, slots=True, kw_only=True)
class View:
    """The cluster at one moment. The caller owns the dictionaries.

    `attributes` are permanent, and `posted` are the transient ones of the nodes that are online,
    both by node and name. `is_settled` means that the configuration is durable, and that every
    absent node is known to be off. `barred` and `is_vote_needed` are as for `Succession`. The
    `era` grows when a configuration may have replaced a newer one.
    """

    attributes: dict[tuple[str, str], str]
    posted: dict[tuple[str, str], str]
    reports: dict[str, Report]
    online: frozenset[str]
    has_majority: bool
    is_settled: bool
    is_managed: bool
    barred: frozenset[str]
    is_vote_needed: bool
    era: int
    is_being_added: bool


class ClusterLink(Protocol):
    """The cluster, as this node's daemon has it. Methods raise AgentError or UnreachableError."""

    def read(self) -> View:
        """Return the present state."""

    def store(self, values: Mapping[str, str | None]) -> None:
        """Change permanent attributes of this node, all or none, and durably. None deletes one."""

    def post(self, node: str, name: str, value: str | None) -> None:
        """Change a private attribute of any node. It lasts until that node leaves the cluster."""

    def publish(self, report: Report) -> None:
        """Replace this node's report, which lasts as long."""


class Note(NamedTuple):
    """What one action or job has left for later ones, and how long ago."""

    text: str
    age_s: float


class Jobs(Protocol):
    """Work and notes that outlast an action, but not a reboot. All methods raise OSError."""

    def lock(self, wait_s: float) -> AbstractContextManager[None]:
        """Keep other processes out. Raises AgentError if the holder does not end in time."""

    def start(self, name: str, work: Callable[[], None]) -> None:
        """Do work in another process, which holds no lock, unless that job runs already."""

    def is_running(self, name: str) -> bool:
        """Say whether a job runs."""

    def wait(self, name: str, limit_s: float) -> bool:
        """Wait for the end of a job, and say whether it came in time."""

    def kill(self, name: str) -> None:
        """End a job and the programs that it runs, except a server."""

    def note(self, name: str, text: str = "") -> None:
        """Leave a note, or replace it."""

    def find_note(self, name: str) -> Note | None:
        """Return a note."""

    def forget(self, name: str) -> None:
        """Remove a note, if it exists."""


class Clock(Protocol):
    """Time, in seconds."""

    def now_s(self) -> float:
        """Return a time that never jumps."""

    def wall_s(self) -> int:
        """Return the time since 1970."""

    def local_time(self) -> str:
        """Return the date and the time, for people."""

    def sleep(self, wait_s: float) -> None:
        """Wait."""

    def limit(self, limit_s: float) -> AbstractContextManager[None]:
        """Raise AgentError inside the block if it takes longer."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Ports:
    """The outside of one action on one node. `log` writes a line to the agents' log."""

    instance: Instance
    wal: WalReader
    queries: Queries
    files: Files
    copier: Copier
    archive: Archive
    cluster: ClusterLink
    jobs: Jobs
    clock: Clock
    log: Callable[[str], None]
