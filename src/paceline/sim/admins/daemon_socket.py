"""A simulated daemon's socket: requests go through the real daemon's parser and `Answerer`."""

import json
from collections.abc import Callable, Coroutine
from typing import ParamSpec, Protocol, TypeVar, cast

from msgspec import structs

from paceline.adapters.clients.daemon import ANSWER_SLACK_MS
from paceline.daemon.answers import Answerer, Peer, ProcessStamp, encode_line, refusal
from paceline.daemon.checking import check_configuration
from paceline.daemon.notes import NoteLog
from paceline.model.errors import InvalidRequestError, InvariantError, UnreachableError
from paceline.model.identifiers import RequestId
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import TIMEOUT_MS, AnswerLostError
from paceline.ports.daemon import Daemon as DaemonPort
from paceline.ports.daemon_protocol import AskChange, parse_request
from paceline.replica.requests import Outcome, Request, RequestAnswer
from paceline.sim.admins.absent import Absent
from paceline.sim.admins.process import Process
from paceline.sim.daemon import Daemon

_Arguments = ParamSpec("_Arguments")
_Result = TypeVar("_Result")


class RequestLog(Protocol):
    """Sees what one command reads and asks for, so that the answers can be judged."""

    def saw_state(self, daemon: Daemon) -> None:
        """The command may have read this daemon's configuration."""
        ...

    def name_request(self, given: str) -> str:
        """Return a reproducible id for a request; equal ids that are not empty stay equal."""
        ...

    def submit(
        self, request_id: RequestId, request: Request, answer: Callable[[RequestAnswer], None]
    ) -> None:
        """Give a request to the daemon."""
        ...


class DaemonSocket(DaemonPort):
    """The port `Daemon` for one process."""

    def __init__(
        self,
        process: Process,
        requests: RequestLog,
        delay_ms: Callable[[], int],
        stamp_of: ProcessStamp,
    ) -> None:
        """`delay_ms` says how long a command computes before it asks for a change."""
        self._process, self._requests, self._delay_ms = process, requests, delay_ms
        self._stamp_of = stamp_of

    def ask(self, request: JsonRecord, *, timeout_ms: int = TIMEOUT_MS) -> JsonRecord:
        """Send a request and return the answer. Raises UnreachableError, AnswerLostError."""
        self._process.begin_step()
        answer: JsonRecord = json.loads(self._exchange(json.dumps(request).encode(), timeout_ms))
        return answer

    def _exchange(self, line: bytes, timeout_ms: int) -> bytes:
        try:
            ask = parse_request(line)
        except InvalidRequestError as problem:
            return encode_line(refusal("bad-request", str(problem)))
        if isinstance(ask, AskChange):
            ask = structs.replace(ask, request_id=self._requests.name_request(ask.request_id))
            self._process.pause(self._delay_ms())
        daemon = self._process.machine.daemon
        if daemon is None:
            raise UnreachableError("no daemon answers")
        connection = Connection(self._process, daemon, self._requests, timeout_ms + ANSWER_SLACK_MS)
        connection.wait(lambda: True, timeout_ms)
        self._requests.saw_state(daemon)
        root = Peer(uid=0, pid=self._process.pid, is_trusted=True)
        return finish(connection.answerer(self._stamp_of).answer(ask, root))


class _Notes(Absent):
    """Of the daemon's log, only the count of lost lines in its internals is simulated."""

    lost = 0


class Connection:
    """The daemon's driver and clock for one request. Its coroutines block and never suspend."""

    is_leaving = False

    def __init__(
        self, process: Process, daemon: Daemon, requests: RequestLog, patience_ms: int
    ) -> None:
        """The client gives up after `patience_ms`."""
        self.replica = daemon.replica
        self._process, self._daemon, self._requests = process, daemon, requests
        self._gives_up_ms = self.now_ms() + patience_ms

    def answerer(self, stamp_of: ProcessStamp) -> Answerer:
        """Return the daemon's real request handling."""
        return Answerer(
            self,
            identity=self._daemon.identity,
            notes=cast(NoteLog, _Notes("the daemon's log")),
            clock=self,
            check_configuration=check_configuration,
            stamp_of=stamp_of,
            run_aside=run_at_once,
        )

    @property
    def changes(self) -> int:
        """How many events the daemon has handled."""
        return self._daemon.handled

    def now_ms(self) -> int:
        """Return the boot-time clock."""
        return self._process.machine.boot_ms()

    def wall_ms(self) -> int:
        """Return the wall clock."""
        return self._process.machine.wall_ms()

    def wait(self, is_reached: Callable[[], bool], timeout_ms: int) -> bool:
        """Wait in the daemon. Raises AnswerLostError if it dies, or the client gives up first."""
        daemon, until_ms = self._daemon, self.now_ms() + timeout_ms

        def is_over() -> bool:
            if not daemon.is_alive:
                return True
            return not daemon.is_frozen and (self.now_ms() >= until_ms or is_reached())

        if not self._process.wait_until(is_over, self._gives_up_ms - self.now_ms()):
            raise AnswerLostError("no answer came from the daemon: timed out")
        if not daemon.is_alive and not is_reached():
            raise AnswerLostError("the daemon closed the connection without an answer")
        return is_reached()

    async def submit(
        self, request_id: RequestId, request: Request, *, timeout_ms: int
    ) -> RequestAnswer:
        """Submit a request, and wait for its answer."""
        if not self._daemon.is_alive:
            raise AnswerLostError("the daemon closed the connection without an answer")
        answers: list[RequestAnswer] = []
        self._requests.submit(request_id, request, answers.append)
        if self.wait(lambda: bool(answers), timeout_ms):
            return answers[0]
        return RequestAnswer(outcome=Outcome.UNKNOWN, code="no-answer")

    async def wait_until(self, is_reached: Callable[[], bool], *, timeout_ms: int) -> bool:
        """Wait until the daemon has no events left and the condition holds."""
        daemon = self._daemon
        return self.wait(
            lambda: daemon.is_alive and not daemon.depth() and is_reached(), timeout_ms
        )

    async def wait_for_whole(self) -> None:
        """A simulated daemon handles each event at once."""

    def internals(self) -> dict[str, str]:
        """Return nothing: a simulated driver has no figures."""
        return {}


async def run_at_once(
    work: Callable[_Arguments, _Result], /, *args: _Arguments.args, **kwargs: _Arguments.kwargs
) -> _Result:
    """Do in place what a real daemon does in a thread."""
    return work(*args, **kwargs)


def finish(coroutine: Coroutine[None, None, _Result]) -> _Result:
    """Return the result of a coroutine that never suspends."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return cast(_Result, end.value)
    raise InvariantError("an answer waits for an asyncio loop, and the simulator has none")
