"""Score this node's warm server, so that the scheduler moves no working address here too early.

The answers are the observer's. The result is a public attribute (`model.service.server_answer`),
and each change of it costs a plan. So it is left alone while the server does not run: the next
start outdates it anyway.

A node without an own address in the service's network has no such attribute, and could never prove
an answer. The others then claim no points, so that a finished start is enough.
"""

from paceline.model.service.observation import Outcome, Sighting
from paceline.model.service.server_answer import (
    ANSWER_PREFIX,
    ServerAnswer,
    falls_short,
    parse_server_answer,
    points_of,
)
from paceline.services.failover.evidence import Evidence
from paceline.services.observer import BEHIND_MS, ROUTINE_MS
from paceline.services.survey import Standing, Survey, Watched

ROUND_MS = 2_000
"""When one check begins to pass or to fail, the score waits so long for the other checks."""
_NO_ANSWER = ServerAnswer(0, 0).text


class WarmServer:
    """The score of one service's server on this node."""

    def __init__(self, watched: Watched, node: str) -> None:
        """Call `follow` before anything else."""
        self._watched, self._node = watched, node
        self.attribute = ANSWER_PREFIX + watched.server
        self._points = {each.key: 0 for each in watched.checks}
        self._call_id: int | None = None
        self._has_mute_node = False
        self._changed_ms = 0
        """When the server started or stopped."""
        self.awaited = frozenset[str]()
        """While the server runs, the checks that have no answer in the present round."""
        self._best = 0
        self._text = self._published = ""

    @property
    def value(self) -> str:
        """The attribute as it should be. Until there is a result, it stays as it is."""
        return _NO_ANSWER if self._has_mute_node else self._text or self._published or _NO_ANSWER

    def follow(self, survey: Survey, standing: Standing, now_ms: int) -> None:
        """Take a new state of the cluster."""
        call_id = survey.find_own_call(self._watched.server)
        if call_id != self._call_id:
            self._call_id, self._changed_ms, self._text = call_id, now_ms, ""
            self.awaited = frozenset(() if call_id is None else self._points)
        texts = {name: each.get(self.attribute, "") for name, each in survey.attributes.items()}
        self._published = texts.pop(self._node, "")
        self._best = max((parse_server_answer(each).points for each in texts.values()), default=0)
        self._has_mute_node = any(standing.published.get(x) and not texts[x] for x in texts)

    def score(self, evidence: Evidence, now_ms: int) -> int | None:
        """Read the answers. While the server runs, return the longest pause between requests."""
        if self._call_id is None:
            return None
        asked = (evidence.find_sighting(self._node, each, self._node) for each in self._points)
        found = [each for each in asked if each]
        turns_ms = [x.streak.first_ms for x in found if now_ms - x.streak.first_ms < ROUND_MS]
        round_ms = max([self._changed_ms, *turns_ms])
        fresh = [each for each in found if each.streak.last_ms >= round_ms]
        self.awaited = frozenset(self._points).difference(each.check for each in fresh)
        if self.awaited:
            return BEHIND_MS
        is_holder = self._node in evidence.standing.holders
        # A server that has the clients may be too busy to answer in time.
        self._points |= {x.check: points_of(x) for x in fresh if not (is_holder and _is_busy(x))}
        points = sum(self._points.values())
        self._text = ServerAnswer(points, self._call_id).text if points else _NO_ANSWER
        is_starting = not points and now_ms - self._changed_ms < ROUTINE_MS
        return BEHIND_MS if is_starting or falls_short(points, self._best) else ROUTINE_MS


def _is_busy(seen: Sighting) -> bool:
    return seen.outcome.is_timeout or seen.outcome is Outcome.CHECKER
