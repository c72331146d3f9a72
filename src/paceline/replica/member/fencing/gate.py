"""Hold back the command for a lost node until its devices answer and the delay has passed.

For the level whose turn it is:

    asking --it answers--> waiting --the last question is answered promptly--> go
    asking, waiting --it reports the target as off--> go
    asking, waiting --it does not answer--> skip
    waiting --it answers late--> waiting longer, or from the start if that was an outage

`delays` explains why that leaves a survivor. Until "go", no device has received anything that
could switch the target, so the fencing can still be cancelled.
"""

from collections.abc import Callable, Sequence
from enum import Enum, auto

from paceline.model.identifiers import OperationId
from paceline.replica.effects import Effect, WaitFenceDelay
from paceline.replica.events import FenceDelayOver, FenceFinished
from paceline.replica.member.fencing.delays import Delays
from paceline.replica.member.fencing.incident import Incident
from paceline.replica.member.fencing.level_watch import (
    FAILURES_BEFORE_GUESSING,
    LevelWatch,
    Response,
)

RACE_PAUSE_MS = 2000
"""The pause between questions while the target may be fencing this node. It is long enough for the
devices' own monitors to get a turn."""
PAUSE_MS = 10_000
"""The pause otherwise, when it only decides how soon a repaired device is noticed."""
RESTARTS_MAX = 3
"""After so many, the wait only pauses for an outage. Else a flaky device would never fence."""


class Verdict(Enum):
    """What to do with a level now."""

    WAIT = auto()
    GO = auto()
    SKIP = auto()


class Gate:
    """The questions and waits of one attempt to fence a lost node."""

    def __init__(
        self,
        watches: Sequence[LevelWatch],
        delays: Delays,
        incident: Incident,
        *,
        next_id: Callable[[], OperationId],
        now_ms: Callable[[], int],
    ) -> None:
        """Begin before the first level; there is a watch for each."""
        self._watches = list(watches)
        self._delays, self._incident = delays, incident
        self._next_id, self._now_ms = next_id, now_ms
        self._unpaid_ms = delays.usual_ms
        self._pause_ms = PAUSE_MS if delays.race is None else RACE_PAUSE_MS
        self._backoff = OperationId("")
        self._is_counting = False
        self.failures: tuple[str, ...] = ()
        """Why the last level was skipped."""

    def open(self) -> tuple[Effect, ...]:
        """Begin the backoff. The devices are asked meanwhile, and the return of one ends it."""
        if not self._delays.backoff_ms:
            return ()
        self._backoff = self._next_id()
        return (WaitFenceDelay(operation_id=self._backoff, delay_ms=self._delays.backoff_ms),)

    def hear(self, event: FenceDelayOver | FenceFinished) -> tuple[Effect, ...] | None:
        """Take an answer or the end of a wait; None if it is not the gate's."""
        if isinstance(event, FenceFinished):
            asking = (each for each in self._watches if each.has_asked(event.result.operation_id))
            watch = next(asking, None)
            return None if watch is None else watch.take(event.result)
        if event.operation_id == self._backoff:
            self._backoff = OperationId("")
            return ()
        for watch in self._watches:
            if watch.pause == event.operation_id:
                watch.is_due = True
                return ()
        return None

    def hold(self) -> None:
        """This member may not fence now. An answer that waits would be stale when it may again."""
        for watch in self._watches:
            if watch.has_news and not watch.is_asking:
                watch.has_news, watch.is_due = False, True

    def forget_answers(self) -> None:
        """A level has failed, maybe after minutes. What the others said before that is outdated."""
        for watch in self._watches:
            watch.response, watch.has_news, watch.is_due = None, False, not watch.is_asking

    def check(self, own_delay_ms: int) -> tuple[Verdict, tuple[Effect, ...]]:
        """Decide about the next level, whose first device has a delay that is not yet counted.

        After any verdict but `WAIT`, the next call is about the level that follows.
        """
        effects = [effect for watch in self._watches for effect in watch.ask_if_due()]
        verdict = self._judge(self._watches[0], own_delay_ms, effects)
        if verdict is Verdict.WAIT:
            idle = (each for each in self._watches if not each.is_asking and not each.pause)
            effects += [self._pause(watch, self._pause_ms) for watch in idle]
            return verdict, tuple(effects)
        watch, self._is_counting = self._watches.pop(0), False
        self.failures = tuple(watch.failures.values())
        if verdict is Verdict.GO:
            self._unpaid_ms, self._incident.rest_ms, self._incident.restarts = 0, None, 0
        if verdict is Verdict.GO and watch.is_back:
            self._incident.troubled.difference_update(device.id for device in watch.devices)
        return verdict, tuple(effects)

    def _judge(self, watch: LevelWatch, own_delay_ms: int, effects: list[Effect]) -> Verdict:
        if any(each.is_back for each in self._watches):
            self._backoff = OperationId("")
        if self._backoff or watch.response is None:
            return Verdict.WAIT
        if watch.response is Response.SILENT or (
            watch.response is Response.REFUSES and not self._may_guess(watch)
        ):
            return Verdict.SKIP
        if watch.is_asking or (self._is_counting and not watch.has_news):
            return Verdict.WAIT
        if watch.response is Response.REPORTS_OFF:
            return Verdict.GO
        rest_ms = self._count_down(watch, own_delay_ms)
        if rest_ms <= 0:
            return Verdict.GO
        pause_ms = min(rest_ms, self._pause_ms)
        self._incident.rest_ms = rest_ms - pause_ms
        effects.append(self._pause(watch, pause_ms))
        return Verdict.WAIT

    def _may_guess(self, watch: LevelWatch) -> bool:
        """Say whether to send the command although both questions have failed at once.

        The agent may be able to do nothing but fence, and it does not retry inside. In a race the
        backoffs undo the lead, so after the first attempt that is a last resort. It is none for a
        device that used to answer: without a route, its agent fails at once too.
        """
        failures = self._incident.failures
        is_last_resort = failures >= FAILURES_BEFORE_GUESSING and watch.may_only_fence
        return self._delays.race is None or not failures or is_last_resort

    def _count_down(self, watch: LevelWatch, own_delay_ms: int) -> int:
        """Return what is left of the wait after a round of questions."""
        incident = self._incident
        is_new = watch.was_disturbed or not self._is_counting
        watch.has_news, watch.was_disturbed, self._is_counting = False, False, True
        if incident.rest_ms is not None and (not is_new or incident.restarts >= RESTARTS_MAX):
            return incident.rest_ms + (watch.took_ms if watch.was_late else -watch.took_ms)
        if incident.rest_ms is not None:
            incident.restarts += 1
        if watch.is_back:
            return self._delays.after_outage_ms(self._now_ms() - incident.began_ms)
        return self._unpaid_ms + own_delay_ms + (watch.took_ms if watch.was_late else 0)

    def _pause(self, watch: LevelWatch, pause_ms: int) -> Effect:
        watch.pause = self._next_id()
        return WaitFenceDelay(operation_id=watch.pause, delay_ms=pause_ms)
