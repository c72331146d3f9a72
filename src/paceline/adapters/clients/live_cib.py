"""The running cluster's configuration, through this node's daemon."""

import os
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, TypeVar

from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.values.json import JsonRecord
from paceline.ports.cib_store import (
    NO_QUORUM,
    CibSnapshot,
    PushOutcome,
    VersionMovedError,
    outcome_of,
)
from paceline.ports.daemon import AnswerLostError, ChangeAnswer, Daemon, StateAnswer

if TYPE_CHECKING:
    from paceline.model.status import ClusterStatus

_Answer = TypeVar("_Answer")

SUBMITS_MAX = 5
"""How often a change is sent (with one id) before its outcome is called unknown."""
EPOCH_DIGITS_MAX = 18
RETRY_SECONDS = 1.0
"""Between two of them: a daemon that was killed is back by then."""
UNKNOWN = (
    "the change was sent, but it is unknown whether it took effect; check the configuration before "
    "you try again"
)
WITHOUT_QUORUM = (
    "This node has no quorum, so the change is refused and nothing was changed. Start or "
    "reconnect the missing nodes (see 'pcs quorum status'), or repeat the command with --force. "
    "A forced change takes effect here at once, but is lost if other nodes have quorum meanwhile."
)
NOT_RUNNING = "cluster is not currently running on this node"


class LiveCib:
    """Reads and replaces the configuration by asking the daemon.

    One object serves one command: `config undo` takes all its pushes for one change.
    """

    is_live = True

    def __init__(
        self,
        daemon: Daemon,
        *,
        user: str,
        client: str,
        wants_durable: bool = False,
        with_history: bool = True,
        pause: Callable[[float], None] = time.sleep,
    ) -> None:
        """Act for `user` by way of the program `client` (both are kept with the change).

        With `wants_durable` a push also waits for the fencing of absent nodes, as tools need it.
        Without `with_history` the status may lack the operation history and activation records.
        """
        self._wants_durable, self._with_history = wants_durable, with_history
        self._daemon = daemon
        self._pause = pause
        self._user = user
        self._client = client
        self._last_epoch = 0

    def read(self) -> CibSnapshot:
        """Return configuration and status.

        Raises UnreachableError where no cluster runs here, InvalidRequestError where the user may
        not read them.
        """
        answer = _ask(
            lambda: self._daemon.state("configuration", "status", with_history=self._with_history)
        )
        return snapshot_of(answer)

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Submit the configuration and wait until it is durable, or not yet.

        The request keeps its id when it is sent again, so that it is never applied twice.
        Raises VersionMovedError, UnreachableError (unknown outcome), InvalidRequestError.
        """
        request_id = f"{self._client}-{os.urandom(12).hex()}"

        def send(is_repeated: bool) -> ChangeAnswer:
            return self._daemon.configure(
                document,
                based_on=based_on,
                user=self._user,
                client=self._client,
                request_id=request_id,
                force=is_forced,
                durable=self._wants_durable,
                repeated=is_repeated,
                continues=self._last_epoch,
            )

        answer = self._submit(send)
        if (outcome := outcome_of(answer)) is not None:
            self._last_epoch = _epoch_after(document)
            return outcome
        code, message = answer.code or "refused", answer.message
        if answer.is_unknown:
            raise UnreachableError(f"{UNKNOWN} ({message or code})")
        if code == "version-moved":
            raise VersionMovedError(
                message or "the configuration was changed by someone else in the meantime"
            )
        if code == NO_QUORUM:
            message = WITHOUT_QUORUM
        from paceline.model.reports import Report  # slow to load, and rarely needed

        report = Report(code=code, message=f"Unable to update cib\n{message or code}")
        raise InvalidRequestError(report)

    def _submit(self, send: Callable[[bool], ChangeAnswer]) -> ChangeAnswer:
        """Submit a change; where the answer is lost, ask again with the same id.

        Once it was sent it may take effect, also where no daemon can be reached any more.
        """
        try:
            return _ask(lambda: send(False))
        except AnswerLostError as error:
            lost: UnreachableError = error
        for _ in range(SUBMITS_MAX - 1):
            self._pause(RETRY_SECONDS)
            try:
                return send(True)
            except UnreachableError as error:
                lost = error
        raise UnreachableError(f"{UNKNOWN} ({lost})") from lost


def snapshot_of(answer: StateAnswer) -> CibSnapshot:
    """Return the state in a daemon's answer. Raises as `LiveCib.read` if that is a refusal."""
    if answer.is_denied:
        raise refusal("not-permitted", answer.message)
    if not answer.is_ok:
        raise UnreachableError(answer.message)
    return CibSnapshot(
        document=answer.configuration,
        version=answer.version,
        status=_read_status(answer.status),
        is_pending=answer.is_pending,
        is_partial=answer.is_partial,
        is_read_only=answer.is_read_only,
    )


def _epoch_after(document: bytes) -> int:
    """Return the epoch that a push of this document makes, or 0. It spares small tools a parser."""
    attributes = document.partition(b"<cib")[2].partition(b">")[0]
    epoch = attributes.partition(b' epoch="')[2].partition(b'"')[0]
    return int(epoch) + 1 if epoch.isdigit() and len(epoch) <= EPOCH_DIGITS_MAX else 0


def _ask(send: Callable[[], _Answer]) -> _Answer:
    """Ask the daemon; where none answers, say in the user's words what that means."""
    try:
        return send()
    except AnswerLostError:
        raise
    except UnreachableError as error:
        raise UnreachableError(f"unable to get cib: {NOT_RUNNING} ({error})") from error


def _read_status(record: JsonRecord) -> "ClusterStatus | None":
    """Return the status as a value. Its library is loaded here only: it is slow to load."""
    if not record:
        return None
    from msgspec import convert

    from paceline.model.status import ClusterStatus

    return convert(record, ClusterStatus)
