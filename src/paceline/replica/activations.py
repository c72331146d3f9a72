"""Rules for activation records: which operation begins one, and which result changes or ends it.

The replicated table, a member's own records and the node's files in /run all follow these rules.
"""

from collections.abc import Container

from msgspec.structs import replace

from paceline.model.activation import MIGRATIONS, Activation, ActiveRole
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import OperationOutcome
from paceline.replica.remote.messages import CONNECTION_AGENT
from paceline.scheduler.state.digests import digest_of

RELEASE_TASK = "delete"
"""The operation that makes a node forget a record that an administrator released. No agent runs."""

_STARTS = ("start", "migrate_from")
_RELOADS = ("reload", "reload-agent")
_ON_RUNNING_COPY = ("stop", "demote", "promote", "migrate_to")
CHANGES = (*_STARTS, *_ON_RUNNING_COPY)
_ROLE_TASKS = ("promote", "demote")
_OK, _NOT_RUNNING = 0, 7
_ROLE_BY_EXIT_STATUS = {
    _OK: ActiveRole.STARTED,
    190: ActiveRole.STARTED,  # degraded
    8: ActiveRole.PROMOTED,
    9: ActiveRole.PROMOTED,  # failed while promoted
    191: ActiveRole.PROMOTED,  # degraded
    _NOT_RUNNING: ActiveRole.STOPPED,
}
_REJECTED = (2, 5, 6)
"""Invalid arguments, not installed, not configured: the agent refused before it did anything."""
_CONCLUSIVE = (OperationOutcome.DONE, OperationOutcome.NOT_INSTALLED, OperationOutcome.CANCELLED)
"""The agent has answered, or does not exist. A remote node reports later what was cancelled."""
_FAILURE_ACCEPTED = ("ignore", "restart-container")
"""Values of `on-fail` by which the administrator counts a failed stop or demotion as done."""


def is_recorded(agent: Agent | None) -> bool:
    """Say whether its resources get records. Fence devices and connections end with the daemon."""
    return agent is not None and agent.agent_class != "stonith" and agent != CONNECTION_AGENT


def record_of(action: PlannedAction, role: ActiveRole = ActiveRole.STARTED) -> Activation | None:
    """Return a record of the copy that an action is about, None if its resource gets no records."""
    if action.agent is None or not is_recorded(action.agent):
        return None
    base = action.resource_parameters
    return Activation(
        resource=action.resource,
        agent=action.agent,
        node=action.node,
        role=role,
        parameters=action.parameters if base is None else base,
    )


def is_same_copy(known: Activation, other: Activation) -> bool:
    """Say whether both have one agent and the same parameters, as far as those are known."""
    return known.agent == other.agent and known.parameters in (None, other.parameters)


def as_started(action: PlannedAction, known: Activation | None) -> PlannedAction:
    """Return the action with the agent and parameters that find the recorded copy.

    After a change of the definition, only the old address finds an old IPaddr2. Recurring monitors
    keep the new definition, and prove nothing about the old copy.
    """
    is_probe = action.task == "monitor" and not action.interval_ms
    if known is None or action.ignores_record:
        return action
    if not (is_probe or action.task in _ON_RUNNING_COPY or _is_arrival(action, known)):
        return action
    wanted = record_of(action)
    if wanted is not None and is_same_copy(known, wanted):
        return action
    if known.parameters is None:
        return replace(action, agent=known.agent)
    base = action.resource_parameters
    of_operation = () if base is None else (pair for pair in action.parameters if pair not in base)
    parameters = dict((*known.parameters, *of_operation))
    return replace(
        action,
        agent=known.agent,
        parameters=tuple(sorted(parameters.items())),
        resource_parameters=known.parameters,
        digest=digest_of(parameters),
    )


def _is_arrival(action: PlannedAction, known: Activation) -> bool:
    """Say whether the action completes the migration that the record was written for."""
    return action.task == "migrate_from" and bool(known.migrates_from)


def begun_by(action: PlannedAction, known: Activation | None) -> Activation | None:
    """Return the record to store before the action's agent runs, None if there is none to store.

    It names the operation as interrupted, which is true if the daemon dies before the result.
    """
    record = activated_by(action, known) or known
    if record is None and action.task == "stop":
        record = record_of(action)  # A monitor's "not running" has ended it, and this is recovery.
    if record is None or action.task not in CHANGES:
        return None
    return replace(record, interrupted=_remaining_interruption(action, known) or action.task)


def activated_by(action: PlannedAction, known: Activation | None) -> Activation | None:
    """Return the record of a start or promotion, None for any other action."""
    if action.task in _STARTS:
        role = known.role if known is not None else ActiveRole.STARTED
        record = record_of(as_started(action, known), role)
        if record is None or action.task == "start":
            return record
        return replace(record, migrates_from=action.migrate_source)
    if action.task != "promote":
        return None
    if known is None:
        return record_of(action, ActiveRole.PROMOTED)
    return replace(known, role=ActiveRole.PROMOTED)


def _remaining_interruption(action: PlannedAction, known: Activation | None) -> str:
    """Return the interrupted operation that this one does not make up for, if there is one."""
    interrupted = known.interrupted if known is not None else ""
    is_partial = action.task in _ROLE_TASKS and interrupted not in _ROLE_TASKS
    return interrupted if is_partial or action.task not in CHANGES else ""


def is_rejected(outcome: OperationOutcome, rc: int) -> bool:
    """Say whether the agent is missing, or has refused its parameters."""
    is_done = outcome is OperationOutcome.DONE
    return outcome is OperationOutcome.NOT_INSTALLED or (is_done and rc in _REJECTED)


def is_found(outcome: OperationOutcome, rc: int) -> bool:
    """Say whether a monitor's result shows an active resource."""
    return outcome is OperationOutcome.DONE and rc != _NOT_RUNNING and rc in _ROLE_BY_EXIT_STATUS


def is_cut_short(action: PlannedAction, outcome: OperationOutcome) -> bool:
    """Say whether an operation that changes the resource has ended without its agent's answer."""
    is_unanswered = outcome not in _CONCLUSIVE
    return action.task in CHANGES and is_unanswered and action.on_fail not in _FAILURE_ACCEPTED


def proven_by(
    action: PlannedAction,
    outcome: OperationOutcome,
    rc: int,
    known: Activation | None,
    *,
    is_first: bool,
) -> Activation | None:
    """Return the record as a result leaves it, with the role Stopped where it ends.

    Returns None where the result changes nothing, such as a failure or a look at another copy.
    `is_first` says that this very action began the record.
    """
    seen = record_of(action)
    if seen is None:
        return None
    is_unstarted = action.task in _STARTS and is_first and is_rejected(outcome, rc)
    if is_unstarted or action.task == RELEASE_TASK:
        return replace(seen, role=ActiveRole.STOPPED)
    if action.task == "stop" and (is_first or known is None):
        if is_cut_short(action, outcome):
            return replace(seen, interrupted="stop")
        if known is not None:
            return replace(seen, role=ActiveRole.STOPPED)  # It was stored for this stop only.
    if action.ignores_record:
        return replace(seen, role=_ROLE_BY_EXIT_STATUS[rc]) if is_found(outcome, rc) else None
    proof = _proof_of_answer(action, rc if outcome is OperationOutcome.DONE else None, seen, known)
    if known is None or (proof is None and outcome is OperationOutcome.CANCELLED):
        return proof
    interrupted = _remaining_interruption(action, known)
    if is_cut_short(action, outcome):
        interrupted = interrupted or action.task
    if proof is None:
        return None if interrupted == known.interrupted else replace(known, interrupted=interrupted)
    return _weaken_proof(interrupted, action, proof, known) if interrupted else proof


def _weaken_proof(
    interrupted: str, action: PlannedAction, proof: Activation, known: Activation
) -> Activation | None:
    """Weaken a proof: what a killed agent has begun may go on, where no monitor sees it."""
    if proof.role is ActiveRole.STOPPED:
        return None
    if interrupted in MIGRATIONS:
        return proof  # The copy is in one place only, and that is here.
    is_lowered = known.role is ActiveRole.PROMOTED and action.task != "demote"
    return replace(proof, role=known.role if is_lowered else proof.role, interrupted=interrupted)


def _proof_of_answer(
    action: PlannedAction, status: int | None, seen: Activation, known: Activation | None
) -> Activation | None:
    if action.task in (*_STARTS, *_RELOADS) and status == _OK:
        return replace(seen, role=known.role if known is not None else ActiveRole.STARTED)
    if known is not None and not is_same_copy(known, seen):
        return None
    role = _proven_role(action, status)
    return None if role is None else replace(seen, role=role)


def _proven_role(action: PlannedAction, status: int | None) -> ActiveRole | None:
    is_done = status == _OK or action.on_fail in _FAILURE_ACCEPTED
    match action.task:
        case "monitor" | "status" if status is not None:
            return _ROLE_BY_EXIT_STATUS.get(status)
        case "stop" | "demote" if status == _NOT_RUNNING:
            return ActiveRole.STOPPED
        case "stop" if is_done:
            return ActiveRole.STOPPED
        case "demote" if is_done:
            return ActiveRole.STARTED
        case "promote" if status == _OK:
            return ActiveRole.PROMOTED
        case _:
            return None


class NodeActivations:
    """The records that one node keeps of itself, by resource."""

    def __init__(self, records: tuple[Activation, ...] = (), *, is_stored: bool = True) -> None:
        """Begin with the records that earlier daemons of this boot left.

        `is_stored` is false for a copy that ends with its daemon, and so sees every result.
        """
        self._begun_by = begun_by if is_stored else activated_by
        self._records = {record.resource: record for record in records}

    def all(self) -> tuple[Activation, ...]:
        """Return the records, sorted by resource."""
        return tuple(record for _, record in sorted(self._records.items()))

    def of_agents(self, types: Container[str]) -> list[Activation]:
        """Return the records whose agent has one of these types."""
        return [each for each in self._records.values() if each.agent.agent_type in types]

    def find(self, action: PlannedAction) -> Activation | None:
        """Return the record of an action's resource."""
        return self._records.get(action.resource)

    def begin(self, action: PlannedAction) -> bool:
        """Record an operation before its agent runs. Return whether there was no record."""
        known = self.find(action)
        self._put(self._begun_by(action, known))
        return known is None

    def end(
        self, action: PlannedAction, outcome: OperationOutcome, rc: int, *, is_first: bool
    ) -> None:
        """Apply what a result proves. `is_first` is what `begin` returned."""
        self._put(proven_by(action, outcome, rc, self.find(action), is_first=is_first))

    def _put(self, record: Activation | None) -> None:
        if record is None:
            return
        if record.role is ActiveRole.STOPPED:
            self._records.pop(record.resource, None)
        else:
            self._records[record.resource] = record
