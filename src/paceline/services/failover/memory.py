"""What the decision remembers. Times are by the deciding node's monotonic clock."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace

from paceline.model.service.decision import NETWORK_TROUBLES, TROUBLES, Condition, Decision
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.handover import Handover

RETRY_MS_MIN, RETRY_MS_MAX = 30_000, 480_000
"""The pause after moves that did not help. It doubles with each round."""
HARMLESS_FACTOR = 16
"""The pause is this much longer if the moves interrupt clients that may well be served."""
EXAMINED_MS = 6_000
"""When all nodes get their route back, one may report that this much later than another."""
SETTLED_MS = 60_000
"""Load takes some time to follow an address. A move has helped once it has held for this long."""
LASTING_MS = 8_000
"""A shorter overload may be a proxy that retries a dead backend, until its own check notices."""
RECONNECT_MS = 15_000
"""Time for an application to notice that a service that it needs is back."""
AVOID_MS_MIN, AVOID_MS_MAX = 120_000, 1_920_000
"""How long a failed node is avoided if it cannot be asked. It doubles if a return there fails."""


def doubled_ms(first_ms: int, times: int, ms_max: int) -> int:
    """Return a duration that has been doubled so many times, up to a limit."""
    return min(first_ms << min(times, ms_max.bit_length()), ms_max)


@dataclass(frozen=True, slots=True, kw_only=True)
class Stay:
    """How the service has done since it came to its node."""

    holder: str = ""
    last_holder: str = ""
    condition: Condition = Condition.UNCONFIRMED
    condition_ms: int = 0
    has_served: bool = False
    """Since its last start."""
    excused_ms: int = 0
    """Until then a failure was not the node's fault, as during a start or in maintenance."""
    overloaded_ms: int | None = None
    long_overload_ms: int | None = None
    """The same for an overload that had lasted for `LASTING_MS`."""
    recovered_ms: int | None = None
    """When a trouble last ended by itself."""
    had_route: bool = False
    lacks_route: bool = False
    unrouted_ms: int | None = None
    """Since when another node is known to have the default route that this one has lost."""

    def follow(self, evidence: Evidence, condition: Condition, now_ms: int) -> "Stay":
        """Return the stay with the present condition of the server."""
        stay = self
        if evidence.holder != self.holder:
            stay = self.begin_next(evidence.holder, evidence.standing.marks, now_ms)
        if not evidence.standing.is_up:
            # The cluster counts the restarts that it makes by itself.
            stay = replace(stay, condition=condition, has_served=False, excused_ms=now_ms)
        elif condition not in (stay.condition, Condition.UNCONFIRMED):
            if stay.has_served and stay.condition in TROUBLES and condition is Condition.SERVING:
                stay = replace(stay, recovered_ms=now_ms)
            stay = replace(stay, condition=condition, condition_ms=now_ms)
        if condition is Condition.OVERLOADED and now_ms - stay.condition_ms >= LASTING_MS:
            stay = replace(stay, long_overload_ms=now_ms)
        is_excused = condition not in (*TROUBLES, Condition.UNCONFIRMED, Condition.SERVING)
        # Only the node's own observations tell a busy server from a dead one.
        is_excused = is_excused or evidence.holder not in evidence.observations
        return replace(
            stay.follow_route(evidence.standing.routes, now_ms),
            has_served=stay.has_served or condition is Condition.SERVING,
            excused_ms=now_ms if is_excused or not evidence.is_managed else stay.excused_ms,
            overloaded_ms=now_ms if condition is Condition.OVERLOADED else stay.overloaded_ms,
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
class Lack:
    """The needed services that are down, or came back at `ended_ms`."""

    needs: tuple[str, ...] = ()
    ended_ms: int | None = None

    def follow(self, down: tuple[str, ...], now_ms: int) -> "Lack":
        """Return the lack now. It ends `RECONNECT_MS` after all are back."""
        if down or not self.needs:
            return Lack(needs=down)
        ended_ms = now_ms if self.ended_ms is None else self.ended_ms
        return replace(self, ended_ms=ended_ms) if now_ms - ended_ms < RECONNECT_MS else Lack()


@dataclass(frozen=True, slots=True, kw_only=True)
class Search:
    """The moves since a trouble began on `home`. In each round, each node is tried once."""

    home: str
    trouble: Condition
    tried: frozenset[str] = frozenset()
    tried_ms: int = 0
    rounds: int = 0

    @property
    def pause_ms(self) -> int:
        """How long after the last failed move the next round begins."""
        return doubled_ms(RETRY_MS_MIN, self.rounds, RETRY_MS_MAX)

    def is_about(self, trouble: Condition, stay: Stay) -> bool:
        """Say whether a trouble shows that the moves have not helped, and is no new one."""
        return trouble is self.trouble or not (stay.has_served or trouble in NETWORK_TROUBLES)

    def with_tried(self, *nodes: str, now_ms: int) -> "Search":
        """Return the search after the service has failed on these nodes."""
        return replace(self, tried=self.tried.union(nodes), tried_ms=now_ms)


@dataclass(frozen=True, slots=True, kw_only=True)
class Failure:
    """The service has left a node on which its server failed."""

    left_ms: int
    trouble: Condition | None = None
    repeats: int = 0
    is_open: bool = True
    """The node is still avoided."""
    is_cleared: bool = False
    """It became eligible again by itself, before the service was sent there."""
    was_marked: bool = False
    was_not_ready: bool = False
    lacked_address: bool = False
    """The node had lost its own address, which explains the failure."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Move:
    """A move that has been decided, with the marks that cause it."""

    decision: Decision
    marks: Mapping[str, str]
    decided_ms: int
    active_ms: int
    """When the cluster was last seen working on it."""
    handover: Handover | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Memory:
    """All that is kept between two decisions. Losing it costs time, and no safety."""

    stay: Stay = field(default_factory=Stay)
    lack: Lack = field(default_factory=Lack)
    search: Search | None = None
    move: Move | None = None
    failures: Mapping[str, Failure] = field(default_factory=dict)
    crashes: Mapping[str, int] = field(default_factory=dict)
    """The failed monitors of a database that have been dealt with, by node."""
