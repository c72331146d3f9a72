"""A fencing that a client asked for goes from member to member until one succeeds.

A device may be out of reach from one node only. What a plan wants is simply planned again; here the
client's node asks again, under another id, and the client hears the last answer only.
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

WITH_FENCERS = 2
"""From this feature level on an order to fence names who can carry it out."""


class _Attempt(Struct, frozen=True, gc=False, kw_only=True):
    """One try: `asked_as` is the client's id, `life` the target's then, `failed` who has tried."""

    asked_as: RequestId
    life: Life
    failed: tuple[str, ...] = ()


class FenceRelay:
    """The fencings that this node's clients wait for."""

    def __init__(self, log: Log, settings: SettingsReader) -> None:
        """Begin without any."""
        self._log = log
        self._settings = settings
        self._attempts: dict[RequestId, _Attempt] = {}

    def is_handed_on(self, request_id: RequestId) -> bool:
        """Say whether a client's request goes on under another id."""
        return any(
            attempt.failed and attempt.asked_as == request_id for attempt in self._attempts.values()
        )

    def begin(self, request_id: RequestId, target: NodeName) -> tuple[NodeName, ...]:
        """A request is sent: return who can carry it out and has not failed to, best first."""
        attempt = self._attempts.setdefault(
            request_id, _Attempt(asked_as=request_id, life=self._life(target))
        )
        return tuple(each for each in self._fencers(target) if each not in attempt.failed)

    def hand_on(self, request_id: RequestId, request: FenceNode) -> RequestId | None:
        """A try failed: return the id of the next one.

        None where all had their turn, or the target is off or has a new life by now.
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
        """Any request is answered: return the id that its client knows."""
        attempt = self._attempts.pop(request_id, None)
        return attempt.asked_as if attempt is not None else request_id

    def _life(self, target: NodeName) -> Life:
        row = self._log.state.nodes.get(target)
        if row is None:
            return Life(boot_id="", incarnation=0)
        is_over = row.presence is Presence.OFF
        return Life(boot_id=row.boot_id, incarnation=row.incarnation, is_over=is_over)

    def _fencers(self, target: NodeName) -> tuple[NodeName, ...]:
        """Return who can fence a node, where all members know what to do with that."""
        view, state = self._log.view, self._log.state
        configuration = self._settings.whole()
        if view is None or configuration is None or state.core.value.level < WITH_FENCERS:
            return ()
        members = sorted(view.nodes, key=lambda node: node != view.coordinator)
        attributes = state.attributes.get(target) or ()
        return order_fencers(configuration, target, attributes, members, state.fencing.value)
