"""PostgreSQL replication: positions in the WAL, and the election of a primary.

The agent `ocf:paceline:paf` decides with these functions, and `paceline service` reads the
node attributes that are named here.

Why synchronous mode loses no acknowledged commit
-------------------------------------------------

With N nodes, a commit is acknowledged when the primary and K = N // 2 standbys have flushed it, so
at most N - K - 1 nodes lack it. An election needs N - K voters. Therefore at least one voter has
every acknowledged commit. With three nodes, a commit is on two, and an election needs two. This is
the condition that Patroni's quorum mode keeps; here K and the nodes are fixed, so there is no
moment at which the two numbers disagree.

The rest shows that the voter with the highest (timeline, LSN) has them all.

1. An election runs inside the promote action. The cluster begins that action only after the former
   primary was demoted or fenced, and never two at once. So nothing is acknowledged while the votes
   are collected, and no vote becomes outdated.
2. A node votes only once it has replayed all the WAL that it has. A standby that was restarted
   accepts connections earlier than that, and would report too little.
3. Timelines are unique and increasing. The winner records its timeline in the configuration before
   it is promoted, and the next winner takes a higher one, even if no standby ever saw the last.
   (PostgreSQL alone would use that number again.) So a timeline has one writer, and of two nodes
   on one timeline, the one with the higher LSN has everything that the other has.
4. Take an acknowledged commit on timeline T, and a voter that has it. If the best voter is on T
   too, it has the commit by (3). If it is on a later timeline, that one began with an election
   after the commit, and contains it by induction. A former primary that returns may have a higher
   LSN than all others, but on an older timeline: what only it has was never acknowledged.
5. The node that the cluster chose is promoted only after it has fetched the best voter's WAL.
6. A node gives up WAL (pg_rewind, base backup) only for that of the primary of the latest
   timeline, which has every acknowledged commit. It does not vote until the copy is consistent.

A node is promoted alone only at the first start, and when the first primary restarts before enough
standbys were copied from it: no commit can have been acknowledged then.

If too few nodes vote, the latest commit may be on those that are missing, and nobody is promoted.
An administrator can override that, and accept the loss.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

AGENT = "ocf:paceline:paf"
VERSION_MIN = 14
"""The first in which a standby can insist on a primary (`target_session_attrs=primary`)."""

# Node attributes, each after "RESOURCE-". The last two are private, the others permanent.
ELECTION = "election"
"""The last `Election` that this node won."""
REJOINED = "rejoined"
"""How this node was last rebuilt, and where its old data is."""
MAY_REJOIN = "may-rejoin"
"""Set by the user: this node may be rebuilt if it cannot catch up, once."""
REPLACE_DATA = "replace-data"
"""Set by the user: the next start moves this node's data aside and takes a base backup."""
MAY_LOSE = "accept-data-loss"
"""Set by the user: this node may be promoted with too few voters, once."""
STANDBYS = "standbys"
"""The primary's view of its standbys, as `format_standbys` writes it."""
PROBLEM = "problem"
"""Why this node is not promoted, or does not follow the primary."""
ELECTION_FILE = "paceline.election"
"""In the data directory: the last `Election` that this copy, or its source, won. It outlives the
node attributes, which a restored configuration may lack."""
PERMANENT = (ELECTION, REJOINED, MAY_REJOIN, REPLACE_DATA, MAY_LOSE)

_ELECTION = re.compile(r"timeline=(\d{1,10}) system=(\d+) time=(\d{1,11}) (.*)", re.DOTALL)
_STANDBY = re.compile(r"([^\s,]+),(\w+),(\d{1,20}),(\d{1,20})")


def standbys_per_commit(node_count: int) -> int:
    """Return how many standbys must flush a commit in synchronous mode."""
    return node_count // 2


def voters_needed(node_count: int, *, is_synchronous: bool) -> int:
    """Return how many nodes must take part in an election, the candidate included."""
    return node_count - standbys_per_commit(node_count) if is_synchronous else 1


def parse_lsn(text: str) -> int:
    """Return the number of an LSN such as `0/3000148`. Raises ValueError."""
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def parse_history(text: str) -> tuple[tuple[int, int], ...]:
    """Return each ancestor in a timeline history file, with the LSN at which it was left."""
    rows = (line.split() for line in text.splitlines())
    return tuple((int(row[0]), parse_lsn(row[1])) for row in rows if row and row[0].isdigit())


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class Position:
    """The end of a node's WAL. A later timeline is higher, whatever the LSN."""

    timeline: int
    lsn: int
    ancestors: tuple[tuple[int, int], ...] = ()

    def __str__(self) -> str:
        return f"{self.lsn >> 32:X}/{self.lsn & 0xFFFFFFFF:X} on timeline {self.timeline}"

    def contains(self, other: "Position") -> bool:
        """Say whether all WAL up to `other` is part of the WAL up to here."""
        return other.lsn <= self._ends().get(other.timeline, -1)

    def find_fork(self, other: "Position") -> int:
        """Return the LSN up to which both have the same WAL."""
        own, others = self._ends(), other._ends()
        return max((min(own[one], others[one]) for one in own.keys() & others.keys()), default=0)

    def _ends(self) -> dict[int, int]:
        return dict(self.ancestors) | {self.timeline: self.lsn}


@dataclass(frozen=True, slots=True, kw_only=True)
class Server:
    """What a running PostgreSQL server says about itself."""

    node: str
    system: str
    """The system identifier, which all copies of one database cluster share."""
    position: Position
    is_primary: bool = False
    has_replayed_all: bool = True
    is_streaming: bool = False
    oldest_lsn: int = 0
    """Where the WAL begins that it can still send."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Election:
    """A promotion, recorded before it takes place."""

    node: str
    timeline: int
    system: str
    time_s: int
    reason: str

    def __str__(self) -> str:
        return f"timeline={self.timeline} system={self.system} time={self.time_s} {self.reason}"


def find_last_election(values: Mapping[str, str]) -> Election | None:
    """Return the latest election, given each node's attribute `ELECTION`."""
    found = [
        Election(node=node, timeline=int(m[1]), system=m[2], time_s=int(m[3]), reason=m[4])
        for node, value in sorted(values.items())
        if (m := _ELECTION.fullmatch(value))
    ]
    return max(found, key=lambda election: election.timeline, default=None)


@dataclass(frozen=True, slots=True, kw_only=True)
class Verdict:
    """The result of an election: the voter whose WAL the new primary needs, or None to refuse."""

    best: Server | None
    reason: str


def elect(
    candidate: str,
    nodes: Sequence[str],
    servers: Iterable[Server],
    *,
    needed: int,
    required: Iterable[str] = (),
) -> Verdict:
    """Decide on the promotion of `candidate`, from the `servers` that answered.

    `needed` of the `nodes` must vote, among them the candidate and all that are `required`.
    """
    answered = {server.node: server for server in servers if server.node in nodes}
    for node, server in answered.items():
        if server.is_primary:
            return Verdict(best=None, reason=f"PostgreSQL on {node} still runs as a primary")
        if not server.has_replayed_all:
            return Verdict(best=None, reason=f"{node} is still replaying its WAL")
    missing = [node for node in nodes if node not in answered]
    if len(answered) < needed or {candidate, *required} & set(missing):
        return Verdict(
            best=None,
            reason=f"the latest commits may be only on {' or '.join(missing)},"
            " where PostgreSQL is not ready",
        )
    best = max(answered.values(), key=lambda one: (one.position, one.node == candidate))
    votes = ", ".join(f"{node} at {answered[node].position}" for node in nodes if node in answered)
    absent = f"; no answer from {', '.join(missing)}" if missing else ""
    return Verdict(best=best, reason=f"Compared {votes}{absent}")


@dataclass(frozen=True, slots=True, kw_only=True)
class Obstacle:
    """Why a standby can never catch up by streaming."""

    text: str
    can_rewind: bool


def find_obstacle(standby: Server, primary: Server) -> Obstacle | None:
    """Return why the standby must be rebuilt, if it must. Ask the primary after the standby."""
    if not primary.position.contains(standby.position):
        text = f"its WAL ({standby.position}) has diverged from that of {primary.node}"
        # After pg_rewind the standby needs all of the primary's WAL since the two parted.
        fork = primary.position.find_fork(standby.position)
        return Obstacle(text=text, can_rewind=fork >= primary.oldest_lsn)
    is_waiting = standby.has_replayed_all and not standby.is_streaming
    if is_waiting and standby.position.lsn < primary.oldest_lsn:
        return Obstacle(text=f"{primary.node} no longer has the WAL it needs", can_rewind=False)
    return None


@dataclass(frozen=True, slots=True, kw_only=True)
class Standby:
    """A row of the primary's `pg_stat_replication`, with the lag of replay."""

    node: str
    state: str
    lag_bytes: int
    lag_ms: int


def format_standbys(standbys: Iterable[Standby]) -> str:
    """Return the value of the attribute `STANDBYS`."""
    rows = (f"{one.node},{one.state},{one.lag_bytes},{one.lag_ms}" for one in standbys)
    return " ".join(rows) or "none"


def parse_standbys(value: str) -> dict[str, Standby]:
    """Return the standbys in the attribute `STANDBYS`, by node."""
    return {
        node: Standby(node=node, state=state, lag_bytes=int(lag_bytes), lag_ms=int(lag_ms))
        for node, state, lag_bytes, lag_ms in _STANDBY.findall(value)
    }
