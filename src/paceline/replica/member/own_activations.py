"""A member's part in the activation records: address each copy as it was started, report proofs.

The member keeps its own node's records at every feature level and sends them with its Hello, so
they survive a restart of the daemon, a partition and an upgrade. For the remote nodes that it
holds, it uses the replicated table.
"""

from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.identifiers import NodeName
from paceline.model.plan import PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.activations import (
    NodeActivations,
    as_started,
    is_same_copy,
    proven_by,
    record_of,
)
from paceline.replica.log.apply_activations import find_activation, has_activations
from paceline.replica.log.entries import Flight
from paceline.replica.log.tables import State


class OwnActivations:
    """The records of this node, and the proofs that its operations give."""

    def __init__(self, node: NodeName, state: State, stored: tuple[Activation, ...]) -> None:
        """Begin with the records that earlier daemons of this boot left on the node."""
        self._node = node
        self._state = state
        self._own = NodeActivations(tuple(replace(each, node=node) for each in stored))
        self._redefined: set[tuple[NodeName, str]] = set()
        """Resources that were checked while an old copy ran on after their definition changed."""

    def all(self) -> tuple[Activation, ...]:
        """Return this node's records."""
        return self._own.all()

    def begin(self, flight: Flight) -> tuple[PlannedAction, bool]:
        """Return the action as it has to run, and whether its node had no record for it."""
        known, wanted = self._find(flight.action), record_of(flight.action)
        if flight.action.task == "monitor" and known and wanted and not is_same_copy(known, wanted):
            self._redefined.add((wanted.node, wanted.resource))
        action = as_started(flight.action, known)
        return action, self._own.begin(action) if action.node == self._node else flight.has_recorded

    def forget(self, release: PlannedAction) -> None:
        """Forget a record that an administrator has released."""
        if release.node == self._node:
            self._own.end(release, OperationOutcome.DONE, 0, is_first=False)

    def end(
        self, action: PlannedAction, result: HistoryEntry, *, is_first: bool
    ) -> tuple[Activation, ...]:
        """Apply a result, and return the records that the other members have to change."""
        is_own = action.node == self._node
        before = self._own.find(action) if is_own else None
        proof = proven_by(action, result.outcome, result.rc, self._find(action), is_first=is_first)
        if is_own:
            self._own.end(action, result.outcome, result.rc, is_first=is_first)
        if proof is None or not has_activations(self._state):
            return ()
        shared = find_activation(self._state, action.node, action.resource)
        if proof.role is ActiveRole.STOPPED:
            is_news = before is not None or shared is not None
        else:
            is_news = shared is None or not proof == before == replace(shared, boot_id="")
        return (*((proof,) if is_news else ()), *_ended_at_source(action, result))

    def needs_probe(self, action: PlannedAction, result: HistoryEntry) -> bool:
        """Say whether the result ends an old copy beside which a new one may be running.

        While a resource is left alone after a change of its definition, an administrator may start
        it by hand with the new one. The end of the old copy says nothing about that.
        """
        place = (action.node, action.resource)
        if place not in self._redefined or action.interval_ms:
            return False
        proof = proven_by(action, result.outcome, result.rc, None, is_first=False)
        if proof is None or proof.role is not ActiveRole.STOPPED:
            return False
        self._redefined.remove(place)
        return True

    def _find(self, action: PlannedAction) -> Activation | None:
        own = self._own.find(action) if action.node == self._node else None
        return own or find_activation(self._state, action.node, action.resource)


def _ended_at_source(action: PlannedAction, result: HistoryEntry) -> tuple[Activation, ...]:
    """A migration that arrived has moved the copy: the stop at its source only cleans up."""
    moved = record_of(action, ActiveRole.STOPPED)
    is_done = result.outcome is OperationOutcome.DONE and result.rc == 0
    if moved is None or action.task != "migrate_from" or not is_done:
        return ()
    return (replace(moved, node=action.migrate_source),)
