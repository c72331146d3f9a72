"""Retry a manual fencing on one member after another, until one succeeds.

A fence device may be unreachable from only one node. If a plan's fencing fails, the next plan tries
again, but nothing would repeat a manual one. So the member that the client is connected to sends
the request again, under a new request id and without the members that have failed. The client
receives only the last answer.
"""

from msgspec import Struct

from paceline.cib.fencing.devices import order_fencers
from paceline.model.identifiers import NodeName, RequestId
from paceline.replica.log.apply_fencing import OFF_TASKS
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence
from paceline.replica.member.fencing.steps import Life
from paceline.replica.member.settings import SettingsReader
from paceline.replica.requests import FenceNode


class _Attempt(Struct, frozen=True, gc=False, kw_only=True):
    """One attempt at a client's request.

    `asked_as` is the client's request id, `life` is the target's incarnation at the first attempt,
    and `failed` lists the members that have already tried.
    """

    asked_as: RequestId
    life: Life
    failed: tuple[str, ...] = ()


class FenceRelay:
    """The manual fencings that this node's clients are waiting for."""

    def __init__(self, log: Log, settings: SettingsReader) -> None:
        """Start with no requests."""
        self._log = log
        self._settings = settings
        self._attempts: dict[RequestId, _Attempt] = {}
        """By the id of the current attempt. Added by `begin`, replaced by `hand_on`, and removed by
        `end`.
        """

    def is_handed_on(self, request_id: RequestId) -> bool:
        """Return whether this client's request is being retried under another id."""
        return any(
            attempt.failed and attempt.asked_as == request_id for attempt in self._attempts.values()
        )

    def begin(self, request_id: RequestId, target: NodeName) -> tuple[NodeName, ...]:
        """Register an attempt. Return the members that can fence and have not tried, best first."""
        attempt = self._attempts.setdefault(
            request_id, _Attempt(asked_as=request_id, life=self._life(target))
        )
        return tuple(each for each in self._fencers(target) if each not in attempt.failed)

    def hand_on(self, request_id: RequestId, request: FenceNode) -> RequestId | None:
        """Record that an attempt has failed, and return the request id for the next one.

        Returns None if there is no next attempt: every member has tried, the request is for `on`,
        or the target has meanwhile been confirmed off or has a new incarnation.
        """
        attempt, target = self._attempts.get(request_id), request.target
        if attempt is None or request.task not in OFF_TASKS or attempt.life != self._life(target):
            return None
        ended = [each for each in self._log.state.fencing.value if each.target == target]
        last = next((each.executor for each in reversed(ended) if each.state == "failed"), "")
        failed = (*attempt.failed, last)
        if last in attempt.failed or all(
            each in (target, *failed) for each in self._fencers(target)
        ):
            return None
        del self._attempts[request_id]
        next_id = RequestId(f"{attempt.asked_as}/after/{last}")
        self._attempts[next_id] = _Attempt(
            asked_as=attempt.asked_as, life=attempt.life, failed=failed
        )
        return next_id

    def end(self, request_id: RequestId) -> RequestId:
        """Forget an answered request, and return the id that its client knows it by.

        This is called for every kind of request. The others keep their id.
        """
        attempt = self._attempts.pop(request_id, None)
        return attempt.asked_as if attempt is not None else request_id

    def _life(self, target: NodeName) -> Life:
        row = self._log.state.nodes.get(target)
        if row is None:
            return Life(boot_id="", incarnation=0)
        is_over = row.presence is Presence.OFF
        return Life(boot_id=row.boot_id, incarnation=row.incarnation, is_over=is_over)

    def _fencers(self, target: NodeName) -> tuple[NodeName, ...]:
        """Return the members that can fence the target, best first."""
        view, state = self._log.view, self._log.state
        configuration = self._settings.whole()
        if view is None or configuration is None:
            return ()
        members = sorted(view.nodes, key=lambda node: node != view.coordinator)
        attributes = state.attributes.get(target) or ()
        return order_fencers(configuration, target, attributes, members, state.fencing.value)
