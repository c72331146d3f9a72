"""Turn one node's requests into the result that the status, the history and alerts show."""

from collections.abc import Callable, Sequence

from paceline.model.health.node_report import CLOCK_APART_MS
from paceline.model.service.check_result import CheckResult
from paceline.model.service.check_settings import ServiceCheck
from paceline.model.service.decision import DOUBTS, Condition
from paceline.model.service.observation import Answer, Outcome, Sighting


class Reporter:
    """One result for all checks of a service. Only two failures in a row are a failure.

    Times are by the wall clock.
    """

    def __init__(
        self, node: str, checks: Sequence[ServiceCheck], before: CheckResult | None
    ) -> None:
        """`before` is what another node has seen so far: the same result keeps its time."""
        self._node, self._checks, self._last = node, checks, before
        self._answers: dict[str, Answer] = {}
        self._failing_since_ms: dict[str, int] = {}

    def see(self, check: str, answer: Answer, began_ms: int) -> None:
        """Take the answer to a request of the check with this key."""
        if answer.outcome.passes:
            self._failing_since_ms.pop(check, None)
        elif check not in self._failing_since_ms:
            self._failing_since_ms[check] = began_ms
            return
        self._answers[check] = answer

    def see_command(self, check: str, seen: Sighting | None, to_wall_ms: int) -> None:
        """Take the active node's last run of the check command, or that there is none."""
        if seen is None:
            self._answers.pop(check, None)
        else:
            self._answers[check] = Answer(outcome=seen.outcome, text=seen.text)
            self._failing_since_ms[check] = seen.streak.first_ms + to_wall_ms

    def result(
        self,
        condition_of: Callable[[ServiceCheck], Condition],
        *,
        is_local: bool,
        is_cut_off: bool,
        now_ms: int,
    ) -> CheckResult | None:
        """Return the result of the check that does worst; None before the first one is known."""
        answered = [each for each in self._checks if each.key in self._answers]
        if not answered:
            return None
        failing = [each for each in answered if not self._answers[each.key].outcome.passes]
        found = {each.key: self._settle(each, condition_of(each)) for each in failing}
        doubts = {key: condition for key, condition in found.items() if condition in DOUBTS}
        check = min(answered, key=lambda each: self._rank(each, is_doubted=each.key in doubts))
        answer, last = self._answers[check.key], self._last
        since_ms = self._failing_since_ms[check.key] if failing else now_ms
        doubt, is_cut_off = doubts.get(check.key), is_cut_off and bool(failing)
        if last is not None and bool(last.problem) == bool(failing):
            # Until now, this node did not know that the service was down.
            is_news = (last.is_cut_off or last.doubt) and not (is_cut_off or doubt)
            is_ahead = last.since_ms > now_ms + CLOCK_APART_MS  # The clock was corrected.
            since_ms = now_ms if is_news or is_ahead else last.since_ms
        self._last = CheckResult(
            node=self._node,
            resource=check.resource,
            url=self._checks[0].shown_url,
            since_ms=since_ms,
            check=check.name,
            outcome=answer.outcome,
            problem=answer.text if failing else "",
            caveat="" if failing or self._checks[-1].command else answer.text,
            doubt=doubt,
            is_local=is_local,
            is_cut_off=is_cut_off,
        )
        return self._last

    def _rank(self, check: ServiceCheck, *, is_doubted: bool) -> int:
        """Order the checks: an outage, a doubted failure, a shallow pass, and a full one."""
        outcome = self._answers[check.key].outcome
        if not outcome.passes:
            return 1 if is_doubted else 0
        return 2 if outcome is Outcome.SHALLOW else 3

    def _settle(self, check: ServiceCheck, condition: Condition) -> Condition:
        """Keep a doubt while the nodes disagree, as they do for a moment when a spike ends."""
        last = self._last
        if condition in (Condition.UNCONFIRMED, Condition.SERVING) and last and last.doubt:
            is_same = (last.check, last.outcome) == (check.name, self._answers[check.key].outcome)
            return last.doubt if is_same else condition
        return condition
