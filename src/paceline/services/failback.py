"""Decide on a service's preferred node when it takes the service back.

    a fault --it ends--> WAITING --healthy for long enough--> DUE --it runs here--> no state
    any state --a fault, a restart of the server, or another active node--> the wait begins again

The active node publishes no state. So one that was cut off or paused cannot return with an old
`DUE`, and after a boot it waits too.
"""

from paceline.model.service.observation import Sighting
from paceline.model.service.preference import FailbackState
from paceline.model.service.server_answer import falls_short, points_of
from paceline.services.failover.evidence import Evidence
from paceline.services.failover.memory import PAUSE_MS_MAX, PAUSE_MS_MIN, doubled_ms
from paceline.services.survey import Survey

LOOK_MS = 1_000
"""How often to call `follow` while there is a state."""
GAP_MS_MAX = 5_000
"""After a longer gap between two calls, nothing is known about the time between them."""


class Failback:
    """The wait of this node for one service."""

    def __init__(self, after_ms: int) -> None:
        """`after_ms` is for how long the node must have been healthy."""
        self._after_ms = after_ms
        self._state: FailbackState | None = None
        self._seen: object = None
        self._since_ms = self._looked_ms = 0
        """When `_seen` last changed, and when it was last compared."""
        self._is_on_trial = False
        self._failed_trials = 0
        """A cold server that cannot start looks healthy, and each try costs an outage."""

    def follow(self, evidence: Evidence, survey: Survey, now_ms: int) -> FailbackState | None:
        """Return the state to publish."""
        standing, fault = evidence.standing, _find_fault(evidence, survey)
        is_at_rest = standing.is_up and len(standing.holders) == 1
        holder = standing.holder if is_at_rest and standing.holder in standing.marks else ""
        seen = holder, fault, survey.find_own_call(evidence.watched.server)
        if seen != self._seen or (self._state and now_ms - self._looked_ms > GAP_MS_MAX):
            self._seen, self._since_ms = seen, now_ms
        self._looked_ms = now_ms
        if holder == survey.node:
            self._state = None
            if now_ms - self._since_ms >= PAUSE_MS_MIN:
                self._is_on_trial, self._failed_trials = False, 0
        elif holder:
            self._state = self._wait(fault, now_ms - self._since_ms)
        elif self._state is not FailbackState.DUE:  # A move that has begun is not taken back.
            self._state = None
        return self._state

    def _wait(self, fault: FailbackState | None, healthy_ms: int) -> FailbackState:
        if fault is FailbackState.FAILED and self._is_on_trial:
            self._is_on_trial, self._failed_trials = False, self._failed_trials + 1
        if fault:
            return fault
        trials = self._failed_trials
        if trials and healthy_ms < doubled_ms(PAUSE_MS_MIN, trials - 1, PAUSE_MS_MAX):
            return FailbackState.BACKING_OFF
        if healthy_ms < self._after_ms:
            return FailbackState.WAITING
        self._is_on_trial = True
        return FailbackState.DUE


def _find_fault(evidence: Evidence, survey: Survey) -> FailbackState | None:
    """Marks alone would not do: there are none while failover by the check is off."""
    watched, standing, node = evidence.watched, evidence.standing, survey.node
    if survey.has_own_failure(watched):
        return FailbackState.FAILED
    if standing.down_needs:
        return FailbackState.NEEDS_DOWN
    is_not_ready = node in standing.not_ready or node in standing.lacking
    if standing.marks.get(node) or is_not_ready or evidence.lost_addresses(node):
        return FailbackState.AVOIDED
    if watched.server and survey.find_own_call(watched.server) is None:
        return FailbackState.NO_SERVER
    if node not in standing.routes:
        return FailbackState.UNEXAMINED
    for check in watched.checks if watched.is_warm else ():
        own, active = (evidence.find_sighting(x, check.key, x) for x in (node, evidence.holder))
        if active and _is_behind(own, active, has_server=bool(watched.server)):
            return FailbackState.CHECK_FAILS
    return None


def _is_behind(own: Sighting | None, active: Sighting, *, has_server: bool) -> bool:
    """Some servers answer only at the virtual IP, so the active node sets the standard.

    The scheduler also demands the active node's page of a server that the cluster runs. Any other
    may get its pages only from the `--on-active` hook.
    """
    if own is None or not own.outcome.passes:
        return active.has_passed
    return has_server and falls_short(points_of(own), points_of(active))
