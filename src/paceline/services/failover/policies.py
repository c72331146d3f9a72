"""When a trouble justifies a move: one policy for plain services, and one for databases.

For plain services:

1. A node that has lost the network, or whose port is closed, is left at once for any node that is
   better off.
2. Errors and timeouts move a service to a warm standby that passes the same check. Signs of load
   can delay that, but never beyond one deadline: 30 s without a right answer, early or late.
3. A cold standby is tried only after that deadline.
4. If the trouble follows the service, it stays there. Further tries are minutes apart, and back
   off. It returns at once only if the new node is worse, or the old one is seen to work.
5. A maintenance page, a needed service that is down, and a check that cannot run move nothing.

The last rule is in `diagnosis` and `decide`, because it holds for databases too.
"""

from typing import Protocol

from paceline.model.service.check_settings import DEADLINE_MS
from paceline.model.service.decision import NETWORK_TROUBLES, Condition, Reason
from paceline.model.service.observation import Outcome
from paceline.services.databases import Database
from paceline.services.failover.diagnosis import Finding
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.handover import Handover
from paceline.services.failover.marks import NETWORK_MARKS
from paceline.services.failover.memory import (
    PAUSE_MS_MAX,
    PAUSE_MS_MIN,
    SETTLED_MS,
    Memory,
    Search,
    doubled_ms,
)
from paceline.services.failover.prospects import is_last_seen_cut_off, passes_check

CARRIER_MS = 400
"""Time for the other nodes to report that they have lost their carrier too."""
OUTAGE_MS = 3_000
"""Long enough for a server's reload."""
ROUTE_MS = 5_000
"""Time for the other nodes to report that they have lost their default route too."""
DOUBT_MS = 8_000
"""For weaker evidence: the node still serves some clients, or has just recovered or started."""
START_MS = 60_000
"""How long a server gets for opening its port."""
NEW_PRIMARY_MS = 20_000
"""How long a database gets for its first answer after a switchover. It doubles with each one."""
SWITCHOVER_PAUSE_MS_MIN, SWITCHOVER_PAUSE_MS_MAX = 30_000, 480_000
"""The pause after a switchover that did not help. It doubles with each one."""

_OF_APPLICATION = (Condition.ERRORS, Condition.HUNG, Condition.COMMAND_FAILS)
"""These often have a cause that all nodes share, or one that ends by itself."""


class Policy(Protocol):
    """What differs between the kinds of service."""

    candidates: list[str]
    """The standbys that a move may go to."""

    def find_crashed(self, memory: Memory, /) -> str:
        """Return the node on which the service has stopped, and should not start again; or ""."""

    def objection(self, memory: Memory, finding: Finding, node: str, now_ms: int) -> Reason | None:
        """Return why the service should not go to this node now, in spite of a trouble."""

    def handover(self, finding: Finding, /) -> Handover | None:
        """Return what the standbys need from the active node, if they need anything."""

    def settled_ms(self, search: Search, /) -> int:
        """Return for how long the service must serve until its moves count as a success."""


def policy_for(evidence: Evidence) -> Policy:
    """Return the policy of a service."""
    database = evidence.standing.database
    return PlainPolicy(evidence) if database is None else DatabasePolicy(evidence, database)


class PlainPolicy:
    """A move costs the open connections. Without proof that it helps, it waits for the deadline."""

    def __init__(self, evidence: Evidence) -> None:
        """Judge by this evidence."""
        self._evidence, self.candidates = evidence, evidence.standbys

    def find_crashed(self, _memory: Memory, /) -> str:
        """Return "": `migration-threshold` deals with crashes."""
        return ""

    def objection(self, memory: Memory, finding: Finding, node: str, now_ms: int) -> Reason | None:
        """Return why the service should not go to this node now, in spite of a trouble."""
        evidence = self._evidence
        is_starting = not memory.stay.has_served and not evidence.watched.is_warm
        wait_ms = _confirmation_ms(evidence, memory, finding, is_starting=is_starting)
        if not _has_lasted(memory, finding, wait_ms):
            return Reason.TOO_EARLY
        if finding.condition in NETWORK_TROUBLES or _is_worse_than_before(memory, finding):
            return None
        # Any node is better off than a closed port. Errors and timeouts need one that passes.
        passes = passes_check(evidence, finding, node, now_ms)
        is_guess = not (passes or _is_closed(finding))
        needs_deadline = is_guess or finding.may_be_load or finding.may_be_standby
        if needs_deadline and not _has_lasted(memory, finding, DEADLINE_MS):
            return Reason.TOO_EARLY
        if (search := memory.search) is None or _is_new_trouble(memory, search, finding):
            return None
        # The trouble has followed the service. It stays, unless the other node is seen to work.
        # An idle server also passes if the trouble is load. So that takes back the first move, and
        # a later one only if the service has worked here, or a check command says so.
        is_told = finding.condition is Condition.COMMAND_FAILS
        if passes and (not search.rounds or memory.stay.has_served or is_told):
            return None
        return Reason.BACKING_OFF if _is_paused(search, node, now_ms, is_guess=is_guess) else None

    def handover(self, _finding: Finding, /) -> None:
        """Return None: a standby needs nothing."""

    def settled_ms(self, _search: Search, /) -> int:
        """Return the time that load takes to follow the address."""
        return SETTLED_MS


class DatabasePolicy:
    """A move is a switchover, which must not lose a commit and may cost the old primary a rebuild.

    So it is not taken back at once, and a server that is slow or hangs is left to its monitor.
    """

    def __init__(self, evidence: Evidence, database: Database) -> None:
        """Judge by this evidence."""
        self._evidence, self._database = evidence, database
        running = (node for node in evidence.standbys if node in database.running)
        self.candidates = [node for node in running if not is_last_seen_cut_off(evidence, node)]

    def find_crashed(self, memory: Memory, /) -> str:
        """Return a failed primary. `migration-threshold` would ban a node that elections need."""
        failures = () if self._evidence.holder else self._evidence.standing.failures.items()
        return next((x for x, own in failures if own.need_failover(memory.crashes.get(x, 0))), "")

    def objection(self, memory: Memory, finding: Finding, node: str, now_ms: int) -> Reason | None:
        """Return why the role should not go to this node now, in spite of a trouble."""
        if finding.condition is not Condition.CRASHED and (why := self._why_stay(memory, finding)):
            return why
        search = memory.search
        if search is None or node not in search.tried or _is_new_trouble(memory, search, finding):
            return None
        # Without a route, the node's own network is served, but most clients are elsewhere.
        has_clients = finding.is_partial and finding.condition is not Condition.NO_ROUTE
        pause_ms = SWITCHOVER_PAUSE_MS_MAX if has_clients else _switchover_pause_ms(search)
        return Reason.BACKING_OFF if now_ms - search.tried_ms < pause_ms else None

    def _why_stay(self, memory: Memory, finding: Finding) -> Reason | None:
        is_starting = not memory.stay.has_served
        wait_ms = _confirmation_ms(self._evidence, memory, finding, is_starting=is_starting)
        if is_starting and finding.failing and memory.search:
            wait_ms = max(wait_ms, doubled_ms(NEW_PRIMARY_MS, memory.search.rounds, START_MS))
        if finding.may_be_standby or not _has_lasted(memory, finding, wait_ms):
            return Reason.TOO_EARLY
        if finding.condition is Condition.HUNG or finding.outcome is Outcome.NO_ANSWER:
            return Reason.NO_SAFE_HANDOVER  # Load would follow the role; the monitor finds a hang.
        is_possible = self.handover(finding).is_possible_after(
            finding.condition, _proved_ms(memory, finding)
        )
        return None if is_possible else Reason.NO_SAFE_HANDOVER

    def handover(self, finding: Finding, /) -> Handover:
        """Return what is known about the standbys that could serve the clients."""
        evidence, holder, streak = self._evidence, self._evidence.holder, finding.streak
        if finding.condition is Condition.NO_CARRIER and (
            evidence.observations[holder].has_election_link
        ):
            reaching = evidence.standbys
        else:
            reaching = [
                x for x in evidence.standbys if streak and evidence.reaches_holder(x, streak)
            ]
        cut_off = [
            node
            for node in evidence.standbys
            if evidence.lost_addresses(node) or evidence.standing.marks[node] in NETWORK_MARKS
        ]
        return self._database.handover(cut_off=cut_off, reaching=reaching)

    def settled_ms(self, search: Search, /) -> int:
        """Return a time that grows with the pause, so that a flapping trouble backs off too."""
        return SETTLED_MS + _switchover_pause_ms(search)


def _switchover_pause_ms(search: Search) -> int:
    return doubled_ms(SWITCHOVER_PAUSE_MS_MIN, search.rounds, SWITCHOVER_PAUSE_MS_MAX)


def _proved_ms(memory: Memory, finding: Finding) -> int:
    """Return for how long a trouble is known to have lasted on this node."""
    if (streak := finding.streak) is None:
        return 0
    began_ms = max(streak.first_ms, memory.stay.excused_ms) if finding.failing else streak.first_ms
    return streak.ended_ms - began_ms


def _has_lasted(memory: Memory, finding: Finding, wait_ms: int) -> bool:
    if finding.streak is None or finding.streak.last_ms <= finding.streak.first_ms:
        return False  # One request proves nothing.
    return _proved_ms(memory, finding) >= wait_ms


def _confirmation_ms(
    evidence: Evidence, memory: Memory, finding: Finding, *, is_starting: bool
) -> int:
    """Return how long a trouble must last to be more than a hiccup: the policy's "at once"."""
    match finding.condition:
        case Condition.NO_CARRIER:
            return CARRIER_MS
        case Condition.NO_ROUTE:
            return ROUTE_MS
        case Condition.CUT_OFF:
            return DOUBT_MS if finding.is_partial else OUTAGE_MS
        case Condition.REFUSING | Condition.COMMAND_FAILS if is_starting:
            wait_ms = START_MS
        case Condition.REFUSING:
            wait_ms = 0 if _is_relapse(memory, finding) else OUTAGE_MS  # That is a crash loop.
        case Condition.COMMAND_FAILS:
            wait_ms = 0
        case _:
            wait_ms = DOUBT_MS if is_starting or _is_relapse(memory, finding) else OUTAGE_MS
    return max(wait_ms, evidence.watched.failover_after_ms)


def _is_relapse(memory: Memory, finding: Finding) -> bool:
    if memory.stay.recovered_ms is None or finding.streak is None:
        return False
    return finding.streak.first_ms - memory.stay.recovered_ms < SETTLED_MS


def _is_new_trouble(memory: Memory, search: Search, finding: Finding) -> bool:
    """Say whether a trouble is another one than that which the last move was to end."""
    if finding.condition is search.trouble or finding.may_be_load:
        return False
    return memory.stay.has_served or finding.condition in NETWORK_TROUBLES


def _is_closed(finding: Finding) -> bool:
    return finding.condition not in _OF_APPLICATION or finding.is_frozen


def _is_paused(search: Search, node: str, now_ms: int, *, is_guess: bool) -> bool:
    """Say whether it is too soon for another guess, or for another try of the same node."""
    is_further_try = bool(search.tried) if is_guess else node in search.tried
    pause_ms = doubled_ms(PAUSE_MS_MIN, search.rounds, PAUSE_MS_MAX)
    return is_further_try and now_ms - search.tried_ms < pause_ms


def _is_worse_than_before(memory: Memory, finding: Finding) -> bool:
    """Say whether the last move has made things worse for the clients."""
    if (search := memory.search) is None:
        return False
    if finding.condition is Condition.BLOCKED and search.is_on_try:
        return True  # The old port may have seemed blocked only to this node.
    if memory.stay.has_served:
        return False
    before = _harm(search.trouble, is_partial=search.was_partial)
    return _harm(finding.condition, is_partial=finding.is_partial) > before


def _harm(trouble: Condition, *, is_partial: bool) -> int:
    """Rank a trouble: some checks fail, all checks fail, or clients cannot even connect."""
    if trouble not in _OF_APPLICATION:
        return 3
    return 1 if is_partial else 2
