"""The coordinator's planning cycle, as a state machine without effects (DESIGN 4).

A running plan is halted before the next one is computed. Otherwise a late result could release an
action of the old plan that the new plan does not know of.

    idle      --a plan is wanted, and one is running: send Halted--> halting
    idle      --a plan is wanted, and none is running--------------> computing
    halting   --Halted is delivered--------------------------------> closing
    closing   --the closing notifications end, or CLOSING_MS_MAX---> computing
    computing --the state changed meanwhile (COMPUTE_AGAIN_MAX)----> computing
    computing --the scheduler fails: pause, then try again---------> computing
    computing --the scheduler returns a plan: send Planned---------> sent
    sent      --Planned is delivered, accepted or not--------------> idle

A change of view returns to idle from every state. `coordinator` drives this class, and sends the
entries.
"""

from collections import deque

from paceline.replica.log.apply_plans import PlanApplier
from paceline.replica.packed_plans import PackedPlan

COMPUTE_AGAIN_MAX = 3
"""How many outdated plans in a row are discarded. The next one is sent even if it is outdated, and
then replaced, so that a stream of changes cannot keep the cluster from acting."""
PLANS_MAX = 150
PLANS_WINDOW_MS = 10_000
"""`PLANS_MAX` requests within this time suggest that each plan triggers the next. Planning then
slows down."""
CLOSING_MS_MAX = 10_000
"""How long the next plan waits for the closing notifications of a halted plan.

The halted plan knows best what to report, so it gets the chance. Pacemaker waits without limit for
everything in flight. Here only the notifications are awaited, and not for so long that the recovery
of other resources would suffer much.
"""
RETRY_MS_MIN, RETRY_MS_MAX = 1000, 60_000
"""The limits of the pause after a failure of the scheduler. It doubles with each failure in a row.
"""


class Coordination:
    """The state of the planning cycle. Every member has one, but only the coordinator's moves."""

    def __init__(self) -> None:
        """Begin idle."""
        self._token = 0
        """Identifies the latest request to the scheduler. Answers to older ones are ignored."""
        self._recomputations = 0
        """The outdated plans discarded in a row. Reset when a plan is sent or the view changes."""
        self._request_times_ms: deque[int] = deque(maxlen=PLANS_MAX)
        """When the last `PLANS_MAX` computations began."""
        self.computing: int | None = None
        """The position of the scheduler's input while it works. Set by `begin_computing`, and
        cleared by `take_plan` and `begin_view`."""
        self.halt_sent: int | None = None
        """The number of the plan for which `coordinator` last sent `Halted`. Cleared if that entry
        is refused, and by `begin_view`."""
        self.is_plan_sent = False
        """Set by `take_plan`, and cleared by `plan_came_back` and `begin_view`."""
        self.is_recheck_due = False
        """A plan is wanted although no entry asked for it. Set by a timer or by a failure of the
        scheduler, and cleared by `begin_computing` and `begin_view`."""
        self.is_closing_over = False
        """Set when `CLOSING_MS_MAX` has passed, and cleared by `begin_computing` and `begin_view`.
        """
        self.failures = 0
        """The scheduler's failures in a row. Its next plan resets this and `last_error`."""
        self.last_error = ""
        self._retry_at_ms = 0
        """The end of the pause after a failure. Set by `failed`, and cleared by `begin_view`."""

    def begin_view(self) -> None:
        """Return to idle, because a plan is valid only in its own view. End any pause too."""
        self._retry_at_ms = 0
        self.computing = None
        self.halt_sent = None
        self.is_plan_sent = False
        self.is_recheck_due = False
        self.is_closing_over = False
        self._recomputations = 0

    def is_wanted(self, plans: PlanApplier) -> bool:
        """Return whether a new plan is needed.

        A halted plan counts too. That is how the other members learn of a recheck, for which there
        is no entry.
        """
        is_halted = plans.run is not None and plans.run.is_halted.value
        return plans.is_wanted or self.is_recheck_due or is_halted

    def plan_to_halt(self, plans: PlanApplier) -> int | None:
        """Return the number of the running plan, unless `Halted` was already sent for it."""
        run = plans.run
        if run is None or run.is_halted.value or run.is_complete:
            return None
        return run.number if self.halt_sent != run.number else None

    def may_compute(self, plans: PlanApplier) -> bool:
        """Return whether no plan is running, being computed, or waiting for its delivery."""
        run = plans.run
        is_stopped = run is None or run.is_halted.value or run.is_complete
        return is_stopped and self.computing is None and not self.is_plan_sent

    def is_closing(self, plans: PlanApplier) -> bool:
        """Return whether the next plan must still wait for closing notifications."""
        run = plans.run
        return run is not None and run.is_closing and not self.is_closing_over

    def is_too_busy(self, now_ms: int) -> bool:
        """Return whether `PLANS_MAX` computations began within the last `PLANS_WINDOW_MS`."""
        times = self._request_times_ms
        return len(times) == PLANS_MAX and now_ms - times[0] < PLANS_WINDOW_MS

    def failed(self, error: str, now_ms: int) -> int:
        """Record a failure of the scheduler, and return the pause before the next attempt."""
        wait_ms: int = min(RETRY_MS_MIN << min(self.failures, 10), RETRY_MS_MAX)
        self.failures += 1
        self.last_error = error
        self.is_recheck_due = True  # The log does not know of a plan that a timer asked for.
        self._retry_at_ms = now_ms + wait_ms
        return wait_ms

    def is_resting(self, now_ms: int) -> bool:
        """Return whether the pause after a failure of the scheduler still lasts."""
        return now_ms < self._retry_at_ms

    def is_awaited(self, token: int) -> bool:
        """Return whether this token belongs to the computation in progress."""
        return token == self._token and self.computing is not None

    def begin_computing(self, position: int, now_ms: int) -> int:
        """Record that the scheduler gets the state at `position`. Return the request's token."""
        self._token += 1
        self._request_times_ms.append(now_ms)
        self.computing = position
        self.is_recheck_due = False
        self.is_closing_over = False
        return self._token

    def take_plan(self, token: int, plan: PackedPlan | None, plans: PlanApplier) -> int | None:
        """Take the scheduler's answer. If the plan is to be sent, return its input's position.

        Return None if the answer is for an older request, has no plan, or is discarded because the
        state has changed meanwhile.
        """
        if not self.is_awaited(token) or self.computing is None:
            return None
        based, self.computing = self.computing, None
        if plan is None:
            return None
        self.failures, self.last_error = 0, ""
        if (
            plans.is_wanted
            and self._has_changed_since(plans, based)
            and self._recomputations < COMPUTE_AGAIN_MAX
        ):
            self._recomputations += 1
            return None
        self._recomputations = 0
        self.is_plan_sent = True
        return based

    def plan_came_back(self) -> None:
        """Record that the plan was delivered, whether the log accepted it or not."""
        self.is_plan_sent = False

    def _has_changed_since(self, plans: PlanApplier, position: int) -> bool:
        return plans.wanted_at > position
