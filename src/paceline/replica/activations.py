"""Decide which operation begins an activation record, and which result changes or ends it.

An activation record says that a resource may be active on a node. It is written before the agent
runs, and ends only with a proof that the copy has stopped. So a failed or killed operation never
ends one. docs/internals/protocol.md explains why this keeps a resource from running twice.

Records are kept in three places, which all follow these rules: the replicated table
(`log.apply_activations`), a member's own list (`member.operations.own_activations`), and the node's
files in /run (`adapters.executor.started`). Throughout, `known` is the existing record of the
action's resource on its node, if there is one.
"""

from collections.abc import Container

from msgspec.structs import replace

from paceline.model.activation import MIGRATIONS, Activation, ActiveRole
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import OperationOutcome
from paceline.replica.remote.messages import CONNECTION_AGENT
from paceline.scheduler.state.digests import digest_of

RELEASE_TASK = "delete"
"""The operation that makes a node forget a record that an administrator released. No agent runs."""

_STARTS = ("start", "migrate_from")
_RELOADS = ("reload", "reload-agent")
_ON_RUNNING_COPY = ("stop", "demote", "promote", "migrate_to")
"""Tasks that act on a copy that is already running, and so need its recorded definition."""
CHANGES = (*_STARTS, *_ON_RUNNING_COPY)
"""Tasks that change a resource's state. If one is killed, its effect is unknown."""
_ROLE_TASKS = ("promote", "demote")
_OK = 0
_ROLE_BY_EXIT_STATUS = {
    _OK: ActiveRole.STARTED,
    190: ActiveRole.STARTED,  # degraded
    8: ActiveRole.PROMOTED,
    9: ActiveRole.PROMOTED,  # failed while promoted
    191: ActiveRole.PROMOTED,  # degraded
    NOT_RUNNING: ActiveRole.STOPPED,
}
"""The exit statuses of a monitor that prove a role. Any other status proves nothing."""
_REJECTED = (2, 5, 6)
"""Invalid arguments, not installed, not configured: the agent refused before it did anything."""
_CONCLUSIVE = (OperationOutcome.DONE, OperationOutcome.NOT_INSTALLED, OperationOutcome.CANCELLED)
"""Outcomes that leave no operation interrupted: the agent has answered, or does not exist. A
cancelled operation is included, because a remote node reports its real result later."""
_FAILURE_ACCEPTED = ("ignore", "restart-container")
"""Values of `on-fail` by which the administrator counts a failed stop or demotion as done."""


def is_recorded(agent: Agent | None) -> bool:
    """Return whether this agent's resources get activation records.

    Fence devices and connections to remote nodes do not, because they end with the daemon.
    """
    return agent is not None and agent.agent_class != "stonith" and agent != CONNECTION_AGENT


def record_of(action: PlannedAction, role: ActiveRole = ActiveRole.STARTED) -> Activation | None:
    """Return a record with the action's definition, or None if its resource gets no records."""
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
    """Return whether both have the same agent and parameters. Unknown parameters match any."""
    return known.agent == other.agent and known.parameters in (None, other.parameters)


def as_started(action: PlannedAction, known: Activation | None) -> PlannedAction:
    """Return the action with the agent and parameters with which its resource was started.

    The definition may have changed since. For example, an IPaddr2 can only be found and stopped
    with its old address. This applies to probes, stops, role changes and migrations. Recurring
    monitors keep the new definition, and so prove nothing about the old copy.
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
    """Return whether the action completes the migration that the record was written for."""
    return action.task == "migrate_from" and bool(known.migrates_from)


def begun_by(action: PlannedAction, known: Activation | None) -> Activation | None:
    """Return the record to store in /run before the action's agent runs, or None if none is needed.

    The record already names the operation as interrupted, and the result removes that again. So it
    is accurate if the daemon dies in between.
    """
    record = activated_by(action, known) or known
    if record is None and action.task == "stop":
        # A monitor's "not running" has ended the record, and this stop is the recovery.
        record = record_of(action)
    if record is None or action.task not in CHANGES:
        return None
    return replace(record, interrupted=_remaining_interruption(action, known) or action.task)


def activated_by(action: PlannedAction, known: Activation | None) -> Activation | None:
    """Return the record that a start, an incoming migration or a promotion needs, else None."""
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
    """Return the interrupted operation that stays on record even if this action completes.

    Repeating an interrupted operation, or stopping the resource, resolves it. But a monitor
    resolves nothing, and a promotion or demotion resolves only an interrupted change of role.
    """
    interrupted = known.interrupted if known is not None else ""
    is_partial = action.task in _ROLE_TASKS and interrupted not in _ROLE_TASKS
    return interrupted if is_partial or action.task not in CHANGES else ""


def is_rejected(outcome: OperationOutcome, rc: int) -> bool:
    """Return whether the agent is missing, or has refused its parameters."""
    is_done = outcome is OperationOutcome.DONE
    return outcome is OperationOutcome.NOT_INSTALLED or (is_done and rc in _REJECTED)


def is_found(outcome: OperationOutcome, rc: int) -> bool:
    """Return whether a monitor's result shows that the resource is active."""
    return outcome is OperationOutcome.DONE and rc != NOT_RUNNING and rc in _ROLE_BY_EXIT_STATUS


def is_cut_short(action: PlannedAction, outcome: OperationOutcome) -> bool:
    """Return whether an operation that changes the resource ended without its agent's answer.

    That is an interruption, such as a timeout, unless `on-fail` counts the failure as a success.
    """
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
    """Return the record as it is after this result, or None if the result changes nothing.

    A returned record with the role Stopped means that the record ends. `is_first` means that the
    node had no record before this action. The cases are, in this order:

    - A first start that the agent rejects has started nothing, so its record ends. So does one that
      an administrator has released.
    - A stop without an earlier record leaves one only if it is interrupted.
    - A probe with a new definition replaces the record if it finds the resource running.
    - Otherwise the agent's answer decides (`_proof_of_answer`). It proves less while an operation
      is interrupted (`_weaken_proof`).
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
            # The record was stored only for this stop.
            return replace(seen, role=ActiveRole.STOPPED)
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
    """Return what is left of a proof while an operation is interrupted, or None if nothing is.

    What a killed agent has begun may still be going on where no monitor sees it. So "not running"
    does not end the record, and only a demotion lowers its role. The interruption stays on record,
    unless it was of a migration and the resource is found running.
    """
    if proof.role is ActiveRole.STOPPED:
        return None
    if interrupted in MIGRATIONS:
        # A migrating copy runs on only one node, and it was found on this one.
        return proof
    is_lowered = known.role is ActiveRole.PROMOTED and action.task != "demote"
    return replace(proof, role=known.role if is_lowered else proof.role, interrupted=interrupted)


def _proof_of_answer(
    action: PlannedAction, status: int | None, seen: Activation, known: Activation | None
) -> Activation | None:
    """Return the record that an exit status proves, or None. `status` is None without an answer.

    `seen` has the definition with which the agent ran. A successful start or reload makes that the
    recorded one. Any other answer counts only if it is about the recorded definition.
    """
    if action.task in (*_STARTS, *_RELOADS) and status == _OK:
        return replace(seen, role=known.role if known is not None else ActiveRole.STARTED)
    if known is not None and not is_same_copy(known, seen):
        return None
    role = _proven_role(action, status)
    return None if role is None else replace(seen, role=role)


def _proven_role(action: PlannedAction, status: int | None) -> ActiveRole | None:
    """Return the role that the resource has by this exit status, or None if that is unknown."""
    is_done = status == _OK or action.on_fail in _FAILURE_ACCEPTED
    match action.task:
        case "monitor" | "status" if status is not None:
            return _ROLE_BY_EXIT_STATUS.get(status)
        case "stop" | "demote" if status == NOT_RUNNING:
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
    """The activation records that one node keeps about itself, by resource."""

    def __init__(self, records: tuple[Activation, ...] = (), *, is_stored: bool = True) -> None:
        """Start with the records that earlier daemons of this boot have left.

        `is_stored` is true for records that are written to /run, and so must note each running
        operation in case the daemon dies. It is false for a list in memory, which ends with its
        daemon and so never misses a result.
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
