"""Ask this node's warm server, so that the scheduler moves no working address here too early.

The result is a public attribute (`model.service.server_answer`), and each change of it costs a
plan. So it is left alone while the server does not run: the next start outdates it anyway.

A node that watches the service without having the attribute runs 0.5.0, and could never prove an
answer. The others then claim no points, so that a finished start is enough.
"""

from dataclasses import replace

from paceline.model.service.observation import Answer, Outcome
from paceline.model.service.readiness import SERVER_SILENT
from paceline.model.service.server_answer import (
    ANSWER_PREFIX,
    POINTS_MISSING,
    POINTS_PASSED,
    ServerAnswer,
    parse_server_answer,
)
from paceline.services.questions import AskServer, Reply
from paceline.services.survey import Survey, Watched

OWN_SERVER = "(own server)"
"""The place of these requests."""
BEHIND_MS, ROUTINE_MS = 2_000, 30_000
"""The pause between two requests while another node's server does better, and otherwise."""
_NO_ANSWER = ServerAnswer(0, 0).text


class WarmServer:
    """The questions of one node to the server of one service. `address` is the node's own."""

    def __init__(self, watched: Watched, address: str) -> None:
        """Call `follow` before anything else."""
        self.subject, self._watched = (watched, address), watched
        self.attribute = ANSWER_PREFIX + watched.server
        self._questions = {
            AskServer(
                resource=watched.resource,
                check=each.key,
                place=OWN_SERVER,
                target=replace(each.target, via=address),
                timeout_ms=each.timeout_ms,
            ): 0
            for each in watched.checks
        }
        """Each with the points of its last answer."""
        self._open: set[AskServer] = set()
        self._passing: set[AskServer] = set()
        self._asked_ms: int | None = None
        """When the last round began; None if something has outdated it."""
        self._call_id: int | None = None
        self._is_holder = self._is_silent = False
        self._best = self._rounds = 0
        self._text = self._published = ""
        self._has_older_node = False

    @property
    def value(self) -> str:
        """The attribute as it should be. Until there is a result, it stays as it is."""
        return _NO_ANSWER if self._has_older_node else self._text or self._published or _NO_ANSWER

    def follow(self, survey: Survey) -> None:
        """Take a new state of the cluster. An examination, as before a move, is news too."""
        watched, node = self._watched, survey.node
        call_id, standing = survey.find_own_call(watched.server), survey.standing_of(watched)
        is_silent = SERVER_SILENT in standing.not_ready.get(node, ())
        self._is_holder = node in standing.holders
        if (call_id, is_silent) != (self._call_id, self._is_silent):
            self._asked_ms, self._rounds = None, 0
            self._text = _NO_ANSWER if is_silent and not self._is_holder else ""
        self._call_id, self._is_silent = call_id, is_silent
        texts = {name: each.get(self.attribute, "") for name, each in survey.attributes.items()}
        self._published = texts.pop(node, "")
        self._best = max((parse_server_answer(each).points for each in texts.values()), default=0)
        self._has_older_node = any(standing.published.get(x) and not texts[x] for x in texts)

    @property
    def due_ms(self) -> int | None:
        """When the next round is due; None while one is open, or the server does not run."""
        if self._open or self._call_id is None:
            return None
        if self._asked_ms is None:
            return 0
        points = sum(self._questions.values())
        is_starting = not points and self._rounds * BEHIND_MS < ROUTINE_MS
        return self._asked_ms + (BEHIND_MS if is_starting or points < self._best else ROUTINE_MS)

    def ask(self, now_ms: int) -> list[AskServer]:
        """Return the questions that are due."""
        if (due_ms := self.due_ms) is None or now_ms < due_ms:
            return []
        self._open, self._asked_ms, self._rounds = set(self._questions), now_ms, self._rounds + 1
        return list(self._questions)

    def take(self, question: AskServer, reply: Reply) -> None:
        """Take a reply. A server that has the clients may be too busy to answer in time."""
        if question not in self._open:
            return
        self._open.remove(question)
        outcome = reply.outcome if isinstance(reply, Answer) else Outcome.CHECKER
        if outcome.passes:
            self._questions[question] = POINTS_PASSED
            self._passing.add(question)
        elif question.target.command and question in self._passing:
            self._passing.remove(question)
            self._asked_ms = None  # One failed run proves nothing, so the round is repeated.
        elif not (self._is_holder and (outcome.is_timeout or outcome is Outcome.CHECKER)):
            self._questions[question] = POINTS_MISSING if outcome is Outcome.MISSING else 0
        if not self._open and self._asked_ms is not None:
            answer = ServerAnswer(sum(self._questions.values()), self._call_id)
            self._text = answer.text if answer.points else _NO_ANSWER
