"""When a trouble justifies a move: one policy for plain services, and one for databases."""

from dataclasses import replace
from typing import Protocol

from paceline.model.service.decision import Condition, Reason
from paceline.model.service.observation import Outcome
from paceline.services.databases import Database
from paceline.services.failover.diagnosis import REPLY_MS_MAX, Finding
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.handover import Handover
from paceline.services.failover.marks import NETWORK_MARKS
from paceline.services.failover.memory import SETTLED_MS, Memory, doubled_ms

CARRIER_MS = 400
"""Time for the other nodes to report that they have lost their carrier too."""
OUTAGE_MS = 3_000
"""Long enough for a server's reload."""
DOUBT_MS = 8_000
"""For weaker evidence: the node still serves some clients, or has just recovered or started."""
ROUTE_MS = 5_000
"""Time for the other nodes to report that they have lost their default route too."""
LOAD_MS = 30_000
"""While load may be the cause. It would follow the address, and a move would drop requests."""
NEEDS_MS = 14_000
"""With its default times, the check of a needed service shows a hang within this time."""
TRIAL_MS, START_MS = 20_000, 60_000
"""How long a server gets for its first answer on trial, and anywhere for opening its port."""


class Policy(Protocol):
    """What differs between the kinds of service."""

    takes_trials_back: bool
    candidates: list[str]
    """The standbys that a move may go to."""

    def find_crashed(self, memory: Memory, /) -> str:
        """Return the node on which the service has stopped, and should not start again; or ""."""

    def objection(self, memory: Memory, finding: Finding) -> Reason | None:
        """Return why the service should stay in spite of a trouble."""

    def handover(self, finding: Finding, /) -> Handover | None:
        """Return what the standbys need from the active node, if they need anything."""


def policy_for(evidence: Evidence) -> Policy:
    """Return the policy of a service."""
    database = evidence.standing.database
    return PlainPolicy(evidence) if database is None else DatabasePolicy(evidence, database)


class PlainPolicy:
    """A move costs the open connections, so it only has to wait until the trouble is certain."""

    takes_trials_back = True

    def __init__(self, evidence: Evidence) -> None:
        """Judge by this evidence."""
        self._evidence, self.candidates = evidence, evidence.standbys

    def find_crashed(self, _memory: Memory, /) -> str:
        """Return "": `migration-threshold` deals with crashes."""
        return ""

    def objection(self, memory: Memory, finding: Finding) -> Reason | None:
        """Return why the service should stay in spite of a trouble."""
        watched = self._evidence.watched
        if watched.needs and finding.failing and not watched.is_warm:
            # What it needs may have failed first. A warm standby would show that by failing too.
            wait_ms = NEEDS_MS if finding.condition is Condition.HUNG else DOUBT_MS
            if _proved_ms(memory, finding) < wait_ms:
                return Reason.TOO_EARLY
        is_starting = not memory.stay.has_served and not watched.is_warm
        return None if _is_certain(memory, finding, is_starting=is_starting) else Reason.TOO_EARLY

    def handover(self, _finding: Finding, /) -> None:
        """Return None: a standby needs nothing."""


class DatabasePolicy:
    """A move is a switchover, which must not lose a commit and may cost the old primary a rebuild.

    So it is not taken back at once, and a server that is slow or hangs is left to its monitor.
    """

    takes_trials_back = False

    def __init__(self, evidence: Evidence, database: Database) -> None:
        """Judge by this evidence."""
        self._evidence, self._database = evidence, database
        self.candidates = [node for node in evidence.standbys if node in database.running]

    def find_crashed(self, memory: Memory, /) -> str:
        """Return a failed primary. `migration-threshold` would ban a node that elections need."""
        failures = () if self._evidence.holder else self._evidence.standing.failures.items()
        return next((x for x, own in failures if own.need_failover(memory.crashes.get(x, 0))), "")

    def objection(self, memory: Memory, finding: Finding) -> Reason | None:
        """Return why the primary should stay in spite of a trouble."""
        if finding.condition is Condition.CRASHED:
            return None
        finding = replace(finding, may_be_load=False)  # A database says so if it is too busy.
        if not _is_certain(memory, finding, is_starting=not memory.stay.has_served):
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


def _proved_ms(memory: Memory, finding: Finding) -> int:
    """Return for how long a trouble is known to have lasted on this node."""
    if (streak := finding.streak) is None:
        return 0
    began_ms = max(streak.first_ms, memory.stay.excused_ms) if finding.failing else streak.first_ms
    return streak.ended_ms - began_ms


def _is_certain(memory: Memory, finding: Finding, *, is_starting: bool) -> bool:
    if finding.streak is None or finding.streak.last_ms <= finding.streak.first_ms:
        return False  # One request proves nothing.
    patience_ms = _patience_ms(memory, finding, finding.streak.first_ms)
    if is_starting and finding.failing:
        patience_ms = max(patience_ms, _start_ms(memory, finding))
    return _proved_ms(memory, finding) >= patience_ms


def _patience_ms(memory: Memory, finding: Finding, began_ms: int) -> int:
    def is_recent(at_ms: int | None) -> bool:
        return at_ms is not None and began_ms - at_ms < SETTLED_MS

    is_relapse = is_recent(memory.stay.recovered_ms)
    # One slow answer makes only a later hang doubtful, not errors or a closed port.
    is_hung = finding.condition is Condition.HUNG
    overloaded_ms = memory.stay.overloaded_ms if is_hung else memory.stay.long_overload_ms
    match finding.condition:
        case Condition.NO_CARRIER:
            return CARRIER_MS
        case Condition.NO_ROUTE:
            return ROUTE_MS
        case Condition.CUT_OFF:
            return DOUBT_MS if finding.is_partial else OUTAGE_MS
        case Condition.REFUSING:
            return 0 if is_relapse else OUTAGE_MS  # It is in a crash loop.
        case Condition.HUNG if memory.stay.overloaded_ms == memory.stay.excused_ms > began_ms:
            return LOAD_MS - REPLY_MS_MAX  # It has been silent for the rest of that time.
        case _ if finding.may_be_witness and memory.search is None:
            return LOAD_MS  # Any new client within this time clears the active node.
        case _ if finding.is_uncrowded and is_recent(overloaded_ms):
            return DOUBT_MS  # The load has gone, and may have killed the backend.
        case _ if finding.may_be_load or is_recent(overloaded_ms):
            return LOAD_MS
        case _:
            return DOUBT_MS if is_relapse else OUTAGE_MS  # It may be shedding load.


def _start_ms(memory: Memory, finding: Finding) -> int:
    """An application behind a proxy may need longer than one trial, so later ones get more time."""
    if finding.condition is Condition.REFUSING:
        return START_MS
    if memory.search is None:
        return DOUBT_MS
    return doubled_ms(TRIAL_MS, memory.search.rounds, START_MS)
