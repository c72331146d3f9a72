"""The loop of every forecast: decide, carry the plan out, and decide again until nothing follows.

`course.Course` uses it for a command, and `survey.partition.Partition` for one side after a fault.
They differ in what they know about fencing and quorum, and in what they record.
"""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from paceline.foresight.agent_effects import with_agent_effects
from paceline.foresight.events import OperationResult
from paceline.foresight.world import Step, carry_out, without_fenced_guests
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.snapshot import Snapshot

ROUNDS_MAX = 25
"""What is still tried after so many plans counts as tried for ever."""


class PlayedPlan(NamedTuple):
    """The cluster after a plan. With `has_news`, a failure or an attribute makes it plan again."""

    snapshot: Snapshot
    steps: tuple[Step, ...]
    has_news: bool


def play_plan(
    snapshot: Snapshot, plan: Plan, failing: Sequence[OperationResult], promotion_score: str = ""
) -> PlayedPlan:
    """Carry a plan out, with what its agents do to node attributes."""
    world = carry_out(snapshot, plan, failing)
    after = with_agent_effects(world.snapshot, world.steps, promotion_score)
    has_news = after != world.snapshot or any(step.lines for step in world.steps)
    return PlayedPlan(after, world.steps, has_news or plan.has_more)


def is_fencing(action: PlannedAction) -> bool:
    """Say whether an action switches a node off or reboots it. Unfencing does not count."""
    return action.kind is ActionKind.FENCE and action.task != "on"


class Rounds(ABC):
    """A cluster that makes one plan after the other. `snapshot` is its state."""

    def __init__(
        self, snapshot: Snapshot, failing: Sequence[OperationResult], promotion_score: str = ""
    ) -> None:
        """The `failing` operations fail. A new promotable instance gets `promotion_score`."""
        self.snapshot = snapshot
        self._failing, self._promotion_score = list(failing), promotion_score

    def settle(self, *, is_thorough: bool = False) -> bool:
        """Decide and act until a plan goes through; with `is_thorough`, until nothing is planned.

        Return False if the cluster is still busy after ROUNDS_MAX plans.
        """
        for _ in range(ROUNDS_MAX):
            if (plan := self._decide()) is None:
                return True
            _, steps, has_news = self._carry_out(plan)
            is_idle = all(s.action.kind is ActionKind.PSEUDO or s.action.notify for s in steps)
            if is_idle or not (is_thorough or has_news):
                return True
        return False

    def _carry_out(self, plan: Plan) -> PlayedPlan:
        """Do what can be done of a plan: nothing that waits for a fencing which fails."""
        before = self.snapshot
        failed = {each.id for each in plan.actions if is_fencing(each) and not self._fence(each)}
        able = replace(plan, actions=tuple(a for a in plan.actions if a.id not in failed))
        start = before if failed else without_fenced_guests(before, plan)
        self.snapshot, steps, has_news = play_plan(
            start, able, self._failing, self._promotion_score
        )
        has_lost_nodes = self._note(before, steps)
        return PlayedPlan(self.snapshot, steps, has_news or has_lost_nodes)

    @abstractmethod
    def _decide(self) -> Plan | None:
        """Return the next plan, or None if the forecast ends here."""

    @abstractmethod
    def _fence(self, action: PlannedAction) -> bool:
        """Try a fencing of the present plan, and say whether it succeeds."""

    @abstractmethod
    def _note(self, before: Snapshot, steps: tuple[Step, ...]) -> bool:
        """Record what was carried out. Say whether nodes have left, so that the others decide."""
