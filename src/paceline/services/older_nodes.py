"""Use the results of nodes of 0.4.0, which publish no observations, during a rolling upgrade."""

from collections.abc import Sequence

from paceline.model.service.check_result import NO_ANSWER, REFUSED
from paceline.model.service.check_settings import HTTP_STATUS, ServiceCheck
from paceline.model.service.observation import AT_SERVICE, Outcome, Passes, Sighting, Streak
from paceline.services.survey import Standing

_OUTCOMES = {
    (REFUSED,): Outcome.REFUSED,
    (NO_ANSWER,): Outcome.NO_ANSWER,
    ("the connection timed out", "no route to host"): Outcome.UNREACHABLE,
    (HTTP_STATUS, "the answer is", "the connection was closed", "the TLS"): Outcome.ERROR,
}
"""How the problems of 0.4.0 begin. Any other only makes the newer nodes ask for themselves."""


def passes_on_older_node(standing: Standing) -> bool:
    """Say whether such a node reports that the first check passes."""
    return any(each.outcome is None and not each.problem for each in standing.results)


class OlderWitnesses:
    """Such a node runs only the first check. Its failure counts for as long as it is published."""

    def __init__(self, checks: Sequence[ServiceCheck]) -> None:
        """Know no result yet."""
        self._check = checks[0].key if checks else ""
        self._failing_ms: dict[tuple[str, str], int] = {}

    def passes(self, standing: Standing) -> Passes:
        """Return the check, if it passes on an older node."""
        return Passes(passed=(self._check,) if passes_on_older_node(standing) else ())

    def sightings(self, standing: Standing, now_ms: int) -> dict[str, tuple[Sighting, ...]]:
        """Return the failures that older standbys report, by node."""
        found, before, self._failing_ms = {}, self._failing_ms, {}
        for result in standing.results if standing.is_up else ():
            if result.outcome or not result.problem or result.is_local or result.is_cut_off:
                continue
            key = result.node, standing.holder
            self._failing_ms[key] = before.get(key, now_ms)
            streak = Streak(first_ms=self._failing_ms[key], last_ms=now_ms, ended_ms=now_ms)
            known = (each for texts, each in _OUTCOMES.items() if result.problem.startswith(texts))
            places = {AT_SERVICE: next(known, Outcome.CHECKER)}
            if result.reaches_node:
                places[standing.holder] = Outcome.SERVED
            found[result.node] = tuple(
                Sighting(check=self._check, place=place, outcome=outcome, streak=streak)
                for place, outcome in places.items()
            )
        return found
