"""This node: its jobs, its notes, and the records in its data directory."""

import contextlib
import zlib
from collections.abc import Callable, Iterable, Iterator
from enum import StrEnum

from paceline.agents.postgresql.cluster import Cluster
from paceline.model.errors import UnreachableError
from paceline.model.postgresql.attributes import ELECTION_FILE, MAY_BEGIN
from paceline.model.postgresql.election import Election, find_last_election
from paceline.model.postgresql.slots import SlotChanges
from paceline.model.postgresql.verified import Verified, parse_verified
from paceline.model.postgresql.wal import Position, Server
from paceline.ports.postgresql.node import Ports
from paceline.ports.postgresql.server import Control, UnansweredError
from paceline.ports.postgresql.settings import AgentError, Settings
from paceline.ports.postgresql.storage import CONTROL_FILE, STANDBY_SIGNAL

EXPECTED = (AgentError, OSError, UnreachableError)
"""What the ports raise."""
LOCK_WAIT_S = 15
CHECKPOINT_BYTES_MAX = 160
"""The length of a checkpoint record that crosses into a new WAL segment."""
_SLOTS_FILE, _VERIFIED_FILE = "paceline.slots", "paceline.verified"


class Job(StrEnum):
    """The background jobs."""

    BRING_UP = "bring-up"
    ARCHIVE = "archive"
    CHECK = "check"
    CHECKPOINT = "checkpoint"
    TRY_WRITE = "try-write"
    TRY_LOGINS = "try-logins"
    LISTEN = "listen"
    VOTE = "vote"
    UNBLOCK = "unblock"


class Topic(StrEnum):
    """What the notes are about."""

    PARKED = "parked"
    """The instance counts as started, and its stopped server waits for a promotion."""
    PROMOTING = "promoting"
    """The server was asked to become the primary, and may still be a standby."""
    HANG = "hang"
    """A monitor has found that the server must be killed."""
    REFUSING = "refusing"
    """The server runs, and has dropped the connections of every monitor since."""
    WRITE_BEGUN = "write-begun"
    WRITE_FAILURE = "write-failure"
    """How the last trial write has failed: a `WriteFailure`."""
    UNWRITABLE = "unwritable"
    """Every trial write has failed since."""
    NO_JOURNAL = "no-journal"
    """A change was not durable, because this node could not write Paceline's journal either."""
    UNFLUSHED = "unflushed"
    """The position at which processes of the primary wait for their WAL to be written."""
    SHARED_STALL = "shared-stall"
    """The standbys' disks have failed too. The primary's may be back soon after theirs."""
    RECOVERING = "recovering"
    """The server replays WAL while clients have no primary."""
    LOCKED_AT = "locked-at"
    """The WAL file at which a standby stands that takes no logins because of a lock."""
    RESTARTED_IN = "restarted-in"
    """The timeline of the last election before the agent last restarted this standby."""
    PARAMETERS = "parameters"
    """A checksum of the parameters that can change while the server runs."""
    SESSIONS = "sessions"
    """Which sessions may have a lower `synchronous_commit`: a `Lowered`."""
    DETACHED = "detached"
    """The election of the lost primary from which this standby keeps away."""
    LOGIN_ERRORS = "login-errors"
    COPY_FAILED = "copy-failed"


class Node:
    """One process of the agent. All methods raise one of `EXPECTED`."""

    def __init__(self, settings: Settings, ports: Ports) -> None:
        """Read nothing yet."""
        self.name, self.settings, self.ports = settings.node, settings, ports
        self.cluster = Cluster(settings, ports)

    def lock(self) -> contextlib.AbstractContextManager[None]:
        """Keep other checks out."""
        return self.ports.jobs.lock(LOCK_WAIT_S)

    @contextlib.contextmanager
    def logging_failure(self) -> Iterator[None]:
        """Go on after the block if it fails."""
        try:
            yield
        except EXPECTED as error:
            self.ports.log(str(error))

    def start_job(self, job: Job, work: Callable[["Node"], object]) -> None:
        """Do work in the background, unless that job runs already."""

        def run() -> None:
            with self.logging_failure():
                work(Node(self.settings, self.ports))

        self.ports.jobs.start(job, run)

    @property
    def is_parked(self) -> bool:
        """Whether it has the note `PARKED`."""
        return self.ports.jobs.find_note(Topic.PARKED) is not None

    def note_parameters(self) -> None:
        """Declare this action's parameters the current ones."""
        with self.logging_failure():
            self.ports.jobs.note(Topic.PARAMETERS, self._parameters)

    @property
    def is_outdated(self) -> bool:
        """Whether the parameters have changed since this work began. It would undo the change."""
        note = self.ports.jobs.find_note(Topic.PARAMETERS)
        return note is not None and note.text != self._parameters

    @property
    def _parameters(self) -> str:
        own = self.settings
        values = (own.policy, own.nodes, own.address, own.clients, own.own_settings, own.hba_rules)
        return str(zlib.crc32(ascii((*values, own.closed, own.rejoins_automatically)).encode()))

    # ---- the servers ----

    @property
    def is_standby(self) -> bool:
        """Whether the server starts, or was started and not yet promoted, as a standby."""
        return self.ports.files.has(STANDBY_SIGNAL)

    @property
    def is_first(self) -> bool:
        """Whether the service has never had a primary."""
        return self.cluster.last_election() is None and self.find_election() is None

    @property
    def may_begin(self) -> bool:
        """Whether the user wants this node's data, or a new database, for the first primary."""
        is_allowed = self.cluster.view.is_being_added or self.cluster.has(MAY_BEGIN)
        return is_allowed and self.name == self.settings.initial_primary

    @property
    def lacks_database(self) -> bool:
        """Whether nothing shows that the data here is the service's (`first_start`)."""
        return self.is_first and not self.may_begin

    @property
    def is_deposed(self) -> bool:
        """Whether the server is a primary, and another node has been elected since."""
        last = self.cluster.last_election()
        if last is None or last.node == self.name or self.is_standby:
            return False
        # A server that was promoted by hand has a later timeline, and may have the latest commits.
        return self.ports.files.newest_timeline() <= last.timeline

    @property
    def has_data(self) -> bool:
        """Whether there is a database here, which no rebuild has begun to change."""
        return not self.ports.copier.is_unfinished() and self.ports.files.has(CONTROL_FILE)

    def find_setting(self, name: str) -> str:
        """Return a setting as the files have it, or "" if they contain a mistake."""
        with self.logging_failure():
            return self.ports.instance.read_setting(name)
        return ""

    def ask_own_server(self) -> Server | None:
        """Return the state of the local server, if it answers."""
        return next(iter(self.ports.queries.ask([self.name])[0]), None)

    def ask_primary(self) -> tuple[Server | None, str]:
        """Return the last election's winner if it runs as the primary elsewhere, and any error."""
        last, node = self.cluster.last_election(), self.cluster.find_primary_node()
        if last is None or node not in self.settings.nodes:
            return None, ""
        servers, errors = self.ports.queries.ask([node])
        wanted = (True, last.system, last.timeline)
        found = (x for x in servers if (x.is_primary, x.system, x.position.timeline) == wanted)
        return next(found, None), errors.get(node, "")

    def read_standby(self) -> Server | None:
        """Return the state of the local standby as its files have it, if its data is usable."""
        return self.ports.wal.find_state() if self.has_data and self.is_standby else None

    def find_resumable(self, control: Control | None = None) -> Server | None:
        """Return the stopped server, if it is the last primary and was shut down cleanly.

        `control` is its control file, if the caller has just read that.
        """
        if not self.has_data or self.cluster.rivals:
            return None
        last, control = self.cluster.last_election(), control or self.ports.instance.control()
        timeline, lsn = control.reached.timeline, control.reached.lsn + CHECKPOINT_BYTES_MAX
        own = (self.name, control.system, timeline)
        is_last = last is not None and (last.node, last.system, last.timeline) == own
        if not control.is_clean or not (is_last or self.is_first):
            return None
        ancestors = self.ports.files.ancestors(timeline)
        position = Position(timeline=timeline, lsn=lsn, ancestors=ancestors)
        return Server(node=self.name, system=control.system, position=position)

    def change_slots(self, changes: SlotChanges) -> bool:
        """Change the local server's slots if possible, and say whether any came or went."""
        try:
            self.ports.queries.change_slots(changes)
        except UnansweredError as error:  # Too few are allowed, or one has just become active.
            self.ports.log(f"Cannot change the replication slots: {error}")
            return False
        return bool(changes.create or changes.drop)

    # ---- records in the data directory ----

    def find_election(self) -> Election | None:
        """Return the election in the data directory, as if this node had won it."""
        return find_last_election({self.name: self.ports.files.read(ELECTION_FILE).strip()})

    def store_election(self, election: Election) -> None:
        """Write an election into the data directory."""
        self.ports.files.write(ELECTION_FILE, f"{election}\n")

    def verified(self, timeline: int) -> Verified:
        """Return the nodes that this primary has verified."""
        return parse_verified(self.ports.files.read(_VERIFIED_FILE), self.name, timeline)

    def store_verified(self, verified: Verified) -> None:
        """Keep the verified nodes. Unlike the report, a file lasts as long as the server runs."""
        self.ports.files.write(_VERIFIED_FILE, f"{verified}\n")

    def copied_slots(self) -> list[str]:
        """Return the names of the primary's slots, as this node last saw them."""
        return self.ports.files.read(_SLOTS_FILE).split()

    def store_slots(self, names: Iterable[str]) -> None:
        """Keep the names of the primary's slots."""
        self.ports.files.write(_SLOTS_FILE, "".join(f"{name}\n" for name in sorted(names)))
