"""What the decision remembers. Times are by the deciding node's monotonic clock."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from enum import Enum, auto

from paceline.model.errors import check
from paceline.model.service.decision import TROUBLES, Condition, Decision, State
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.handover import Handover

EXAMINED_MS = 6_000
"""When all nodes get their route back, one may report that this much later than another."""
SETTLED_MS = 60_000
"""Load takes some time to follow an address. A move has helped once it has held for this long."""
PAUSE_MS_MIN, PAUSE_MS_MAX = 120_000, 1_920_000
"""Until a failed node that is not seen to work gets another try. It doubles with each one."""
_EXCUSES = (Condition.MAINTENANCE, Condition.NEVER_PASSED, Condition.CHECKER_FAILS)


def doubled_ms(first_ms: int, times: int, ms_max: int) -> int:
    """Return a duration that has been doubled so many times, up to a limit."""
    return min(first_ms << min(times, ms_max.bit_length()), ms_max)


@dataclass(frozen=True, slots=True, kw_only=True)
class Stay:
    """How the service has done since it came to its node."""

    holder: str = ""
    """The active node; "" while the service runs nowhere."""
    last_holder: str = ""
    """The one before. It tells a restart in place from a move."""
    condition: Condition = Condition.UNCONFIRMED
    """The server's last confirmed condition."""
    condition_ms: int = 0
    """Since when it has had that."""
    has_served: bool = False
    """It has passed its checks since it started, so a closed port is no slow start."""
    excused_ms: int = 0
    """Until then a failure was not the node's fault, as during a start or in maintenance."""
    recovered_ms: int | None = None
    """When a trouble last ended by itself. Another one soon after that is a relapse."""
    had_route: bool = False
    """The service has had a default route, so it is taken to need one."""
    lacks_route: bool = False
    """The active node had no default route at the last decision."""
    unrouted_ms: int | None = None
    """Since when another node is known to have the default route that this one has lost."""

    def __post_init__(self) -> None:
        """Check the invariant."""
        is_lost = self.had_route and self.lacks_route
        check(is_lost or self.unrouted_ms is None, "only a route that was there can be lost")

    def follow(self, evidence: Evidence, condition: Condition, now_ms: int) -> "Stay":
        """Return the stay with the present condition of the server."""
        stay = self
        if evidence.holder != self.holder:
            stay = self.begin_next(evidence.holder, evidence.standing.marks, now_ms)
        if not evidence.standing.is_up or evidence.standing.down_needs:
            # The cluster counts its own restarts. A server may also restart with what it needs.
            stay = replace(stay, condition=condition, has_served=False, excused_ms=now_ms)
        elif condition not in (stay.condition, Condition.UNCONFIRMED):
            if stay.has_served and stay.condition in TROUBLES and condition is Condition.SERVING:
                stay = replace(stay, recovered_ms=now_ms)
            stay = replace(stay, condition=condition, condition_ms=now_ms)
        is_excused = condition in _EXCUSES or not evidence.is_managed
        return replace(
            stay.follow_route(evidence.standing.routes, now_ms),
            has_served=stay.has_served or condition is Condition.SERVING,
            excused_ms=now_ms if is_excused else stay.excused_ms,
        )

    def begin_next(self, holder: str, members: Collection[str], now_ms: int) -> "Stay":
        """Return the stay after a stop or a start.

        A restart in place, or the loss of a node, does not show that no route is needed.
        """
        last = self.holder or self.last_holder
        is_chosen = holder not in ("", last) and last in members
        return Stay(
            holder=holder,
            last_holder=last,
            condition_ms=now_ms,
            excused_ms=now_ms,
            had_route=self.had_route and not is_chosen,
        )

    def follow_route(self, routes: Mapping[str, bool | None], now_ms: int) -> "Stay":
        """Note a lost route. A service that came to a node without one may not need it."""
        has_route, since_ms = routes.get(self.holder), self.unrouted_ms
        if not (self.had_route and has_route is False and any(routes.values())):
            since_ms = None
        elif since_ms is None:
            since_ms = now_ms + (EXAMINED_MS if self.lacks_route else 0)
        return replace(
            self,
            had_route=self.had_route or bool(has_route),
            lacks_route=has_route is False,
            unrouted_ms=since_ms,
        )

    def served_ms(self, now_ms: int) -> int:
        """Return for how long the service has been serving without a break."""
        return now_ms - self.condition_ms if self.condition is Condition.SERVING else 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Search:
    """The moves that have not yet proved to help."""

    trouble: Condition
    """Why the service left its last node."""
    was_partial: bool = False
    """Some clients were still served there."""
    tried: tuple[str, ...] = ()
    """The nodes on which it has failed, oldest first. One whose fault can be seen is taken out."""
    tried_ms: int = 0
    """When it last failed on one of them. The pause counts from then."""
    rounds: int = 0
    """How many moves have followed the first. Each doubles the pause."""

    def __post_init__(self) -> None:
        """Check the invariants."""
        check(self.trouble in TROUBLES, "only a trouble moves a service")
        check(len(set(self.tried)) == len(self.tried), "a node has one place in the order of tries")
        check(self.rounds >= 0, "a pause is never halved")

    @property
    def is_on_try(self) -> bool:
        """Whether the last move may be taken back. Tries and returns alternate."""
        return self.rounds % 2 == 0

    def with_tried(self, *nodes: str, now_ms: int) -> "Search":
        """Return the search after the service has failed on these nodes."""
        earlier = self.without(nodes).tried
        return replace(self, tried=(*earlier, *dict.fromkeys(nodes)), tried_ms=now_ms)

    def without(self, nodes: Collection[str]) -> "Search":
        """Return the search in which these nodes count as untried."""
        return replace(self, tried=tuple(each for each in self.tried if each not in nodes))


class Phase(Enum):
    """How far a node is from its failure: LEFT --> MARKED --> CLEARED."""

    LEFT = auto()
    MARKED = auto()
    """The cluster shows its mark. If that disappears, an administrator has cleaned up."""
    CLEARED = auto()
    """It is no longer avoided."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Failure:
    """The service has left a node on which its server failed."""

    left_ms: int
    """When it left. The time for which the node is avoided counts from then."""
    repeats: int = 0
    """How often the node has drawn the service back, as by a preference, and has failed again."""
    phase: Phase = Phase.LEFT
    """Whether the node is still avoided."""
    had_obstacle: bool = False
    """The node showed a fault that explains the failure. The end of that fault is a repair."""

    def __post_init__(self) -> None:
        """Check the invariant."""
        is_cleared = self.phase is Phase.CLEARED
        check(not (is_cleared and self.had_obstacle), "only an avoided node waits for a repair")


@dataclass(frozen=True, slots=True, kw_only=True)
class Move:
    """A move that has been decided."""

    decision: Decision
    """Its source, targets and reason."""
    marks: Mapping[str, str]
    """The marks that cause it. They do not change once it has begun."""
    decided_ms: int
    """When it was first wanted. The longer it does not begin, the more targets are offered."""
    active_ms: int
    """When the cluster was last seen working on it."""
    handover: Handover | None = None
    """For a database: what its standbys need from the old primary."""

    def __post_init__(self) -> None:
        """Check the invariants."""
        check(self.decision.state in (State.LEAVING, State.MOVING), "a move has been decided")
        check(self.decided_ms <= self.active_ms, "work on a move follows its decision")


@dataclass(frozen=True, slots=True, kw_only=True)
class Memory:
    """All that is kept between two decisions. Losing it costs time, and no safety."""

    stay: Stay = field(default_factory=Stay)
    """Begins again whenever the active node changes."""
    search: Search | None = None
    """From the start of a move until the service has settled."""
    move: Move | None = None
    """From the decision to leave until the service runs again."""
    failures: Mapping[str, Failure] = field(default_factory=dict)
    """The last failure of the server on each node that the service has left for one."""
    crashes: Mapping[str, int] = field(default_factory=dict)
    """The failed monitors of a database that have been dealt with, by node."""
