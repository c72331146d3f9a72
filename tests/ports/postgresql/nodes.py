"""A node as the contract tests see it: its ports, and what clients and faults do to its server."""

from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import NamedTuple, TypeVar

from paceline.model.postgresql.report import Standby
from paceline.model.postgresql.wal import Position, Server
from paceline.ports.postgresql.node import Clock
from paceline.ports.postgresql.server import Instance, Queries, WalReader
from paceline.ports.postgresql.storage import Copier, Files, Wiring

NAMES = ("one", "two", "three")
WAIT_S = 60
"""It only ends a test that has failed."""
Found = TypeVar("Found")


class Commit(NamedTuple):
    number: int
    is_acknowledged: Callable[[], bool]


class Node(ABC):
    """It begins with a stopped copy of the same database as the others. No agent runs."""

    name: str
    address: str
    clock: Clock
    instance: Instance
    wal: WalReader
    queries: Queries
    files: Files
    copier: Copier

    @abstractmethod
    def commit(self) -> Commit:
        """Commit a new number. Return once that is acknowledged, or waits for standbys."""

    @abstractmethod
    def numbers(self) -> set[int]:
        """Return the committed numbers that a client can read."""

    @abstractmethod
    def write_much(self) -> None:
        """Write more WAL than a promotion and a few commits do, but far less than a segment."""

    @abstractmethod
    def pause_replay(self) -> None:
        """Call `pg_wal_replay_pause`."""

    @abstractmethod
    def block_replay(self, primary: "Node") -> None:
        """Keep a transaction open on this standby, and alter the table that it has read."""

    @abstractmethod
    def fail_forks(self) -> None:
        """Keep the postmaster from starting further processes."""

    @abstractmethod
    def overflow_snapshot(self) -> None:
        """Keep a transaction with over 64 subtransactions open."""

    @abstractmethod
    def lock_catalog(self) -> None:
        """Keep a transaction open that has locked a catalog which every login reads."""

    @abstractmethod
    def freeze_sender(self, standby: "Node") -> None:
        """Send SIGSTOP to the WAL sender of a standby."""

    @abstractmethod
    def alter_role(self, *, is_lowered: bool) -> None:
        """Lower or reset `synchronous_commit` for the role with which clients log in."""

    @abstractmethod
    def open_session(self) -> Callable[[], bool]:
        """Log in. The result commits in that session, and says whether that was acknowledged."""

    def wait_until(self, find: Callable[[], Found | None], what: str) -> Found:
        deadline_s = self.clock.now_s() + WAIT_S
        while not (found := find()):
            assert self.clock.now_s() < deadline_s, f"{self.name} waited in vain for {what}"
            self.clock.sleep(0.03)
        return found

    def find_state(self) -> Server | None:
        return next(iter(self.queries.ask([self.name])[0]), None)

    def state(self) -> Server:
        return self.wait_until(self.find_state, "an answer to SQL")

    def find_sender(self, standby: "Node") -> Standby | None:
        return next((x for x in self.queries.observe().senders if x.node == standby.name), None)

    def start_primary(self, standby_names: str = "") -> None:
        self.files.prepare_start(Wiring(standby_names=standby_names))
        self.instance.start()

    def start_standby(self, source: "Node | None" = None, *, may_stay_closed: bool = False) -> None:
        """Without a source it tries the virtual IP, where no server listens."""
        self.files.become_standby()
        self.files.prepare_start(_wiring_to(source))
        self.instance.start(is_enough=lambda: may_stay_closed)

    def follow(self, source: "Node | None") -> None:
        self.files.configure(_wiring_to(source))
        self.instance.reload()

    def disconnect(self) -> None:
        self.follow(None)
        self.wait_until(lambda: not self.instance.is_streaming(), "the end of the stream")

    def set_standby_names(self, names: str) -> None:
        self.files.configure(Wiring(standby_names=names))
        self.instance.reload()
        self.wait_until(lambda: self.queries.standby_names() == names, "the reload")

    def promote(self) -> Server:
        self.instance.promote()
        self.wait_until(lambda: not self.instance.is_in_recovery(), "the promotion")
        state = self.state()
        assert state.is_primary
        return state

    def wait_for_confirmation(self, standby: "Node") -> int:
        """Wait until a standby has confirmed the present WAL, and return the end of that."""
        lsn = self.queries.observe().lsn
        self.wait_until(
            lambda: (sender := self.find_sender(standby)) and sender.flushed_lsn >= lsn,
            f"the confirmation of {standby.name}",
        )
        return lsn

    def wait_for_commit(self, commit: Commit) -> None:
        self.wait_until(lambda: commit.number in self.numbers(), f"commit {commit.number}")

    def vote_by_sql(self) -> Position:
        return self._vote(self.find_state)

    def vote_by_files(self) -> Position:
        return self._vote(self.wal.find_state)

    def _vote(self, find: Callable[[], Server | None]) -> Position:
        return self.wait_until(
            lambda: state.position if (state := find()) and state.has_replayed_all else None,
            "the end of replay",
        )


def _wiring_to(source: Node | None) -> Wiring:
    return Wiring(standby_names="", source=source.address if source else "")


def start_streaming(primary: Node, *standbys: Node, standby_names: str = "") -> None:
    primary.start_primary(standby_names)
    for standby in standbys:
        standby.start_standby(primary)
        primary.wait_for_confirmation(standby)


def diverge(old: Node, new: Node) -> Commit:
    """Fail over, and return a commit that only the old primary has. That one stays down."""
    start_streaming(old, new)
    new.wait_for_commit(old.commit())
    new.disconnect()
    old.write_much()
    lost = old.commit()
    old.instance.kill()
    new.promote()
    return lost
