"""A member's part in the activation records: address each copy as it was started, report proofs.

The member keeps its own node's records at every feature level and sends them with its Hello, so
they survive a restart of the daemon, a partition and an upgrade. For the remote nodes that it
holds, it uses the replicated table.
"""

from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.client_network import ADDRESS_PARAMETERS
from paceline.model.identifiers import NodeName
from paceline.model.plan import UNMANAGED, PlannedAction
from paceline.model.service_identity import Service, fingerprint_of, is_redefined
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.activations import (
    NodeActivations,
    as_started,
    is_cut_short,
    is_found,
    is_rejected,
    is_same_copy,
    proven_by,
    record_of,
)
from paceline.replica.log.apply_activations import (
    find_activation,
    has_activations,
    has_strict_proofs,
)
from paceline.replica.log.entries import Flight, Reported
from paceline.replica.log.history_rows import is_probe
from paceline.replica.log.tables import State
from paceline.replica.remote.messages import is_interrupted
from paceline.scheduler.state.digests import digest_of

RC_ERROR, RC_NOT_RUNNING = 1, 7
_COMPLETE = {"stop": (), "demote": (), "promote": (8, 191)}
"""The exit statuses of a probe by which an operation has reached its goal; else any running one."""


class OwnActivations:
    """The records of this node, and the proofs that its operations give."""

    def __init__(self, node: NodeName, state: State, stored: tuple[Activation, ...]) -> None:
        """Begin with the records that earlier daemons of this boot left on the node."""
        self._node = node
        self._state = state
        self._own = NodeActivations(
            tuple(replace(each, node=node) for each in stored), is_stored=False
        )
        self._redefined: set[tuple[NodeName, str]] = set()
        """Resources that were checked while an old copy ran on after their definition changed."""

    def all(self) -> tuple[Activation, ...]:
        """Return this node's records."""
        return self._own.all()

    def addresses(self) -> list[Activation]:
        """Return this node's records of virtual IPs."""
        return self._own.of_agents(ADDRESS_PARAMETERS)

    def has(self, action: PlannedAction) -> bool:
        """Say whether this node has a record of an action's resource."""
        return self._own.find(action) is not None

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
        is_first &= action.task != "stop"  # Only the executor writes a record before a stop.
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
            is_news = shared is None or not proof == before == _as_own(shared)
        return (*((proof,) if is_news else ()), *_ended_at_source(action, result))

    def find_second_probe(
        self, planned: PlannedAction, ran: PlannedAction, result: HistoryEntry
    ) -> PlannedAction | None:
        """Return a probe with the new definition, if the resource may have been restarted with it.

        That is so if the agent fails with the recorded definition, as after the application was
        moved by hand. Or if it finds an unmanaged resource with the same identifying parameters.
        """
        if ran == planned:
            return None
        known, wanted = self._find(planned), record_of(planned)
        if known is None or wanted is None:
            return None
        if wanted.agent == known.agent and not wanted.parameters:
            return None  # So looks a deleted resource, which has no new definition.
        if _is_refused(result):
            # A plain error of a stop may be just that, so another service must not hide it.
            is_same = _service_of(known).identifying == _service_of(wanted).identifying
            may_end = is_same or is_rejected(result.outcome, result.rc)
            is_wanted = is_probe(ran) or (ran.task in ("stop", "demote") and may_end)
        else:
            is_running = UNMANAGED in planned.facts and is_found(result.outcome, result.rc)
            is_wanted = is_running and not is_redefined(_service_of(known), _service_of(wanted))
        return _probe_of(planned, wanted.parameters or ()) if is_wanted else None

    def adapt_for_older_members(self, action: PlannedAction, result: HistoryEntry) -> HistoryEntry:
        """Return a probe's result as a failure, if older members must learn of an interruption.

        Their records cannot say it, and they stop a resource whose probe has failed.
        """
        known = self._find(action) if is_probe(action) else None
        if known is None or not known.interrupted or has_strict_proofs(self._state):
            return result
        is_complete = result.rc in _COMPLETE.get(known.interrupted, (0, 8, 190, 191))
        if is_complete or result.outcome is not OperationOutcome.DONE:
            return result
        return replace(result, rc=RC_ERROR, exit_reason=f"its {known.interrupted} was interrupted")

    def amend(
        self, report: Reported, planned: PlannedAction, ran: PlannedAction, result: HistoryEntry
    ) -> Reported:
        """Return the report of a result with what its record adds. Call this after `end`."""
        history = self._state.history_of(ran.node)
        known = self._find(ran)
        is_excused = is_interrupted(result) and is_cut_short(ran, result.outcome)
        needs_probe = self._ends_old_copy(ran, result) or (
            is_excused and has_strict_proofs(self._state)
        )
        if needs_probe or ran.ignores_record:
            forgets = tuple(key for key, _ in history.items() if key[0] == ran.resource)
            rows = () if needs_probe else report.rows
            return replace(report, rows=rows, forgets=forgets, failure=None, is_expected=False)
        if known is not None and known.interrupted and is_probe(ran):
            return replace(report, is_expected=False)
        if known is not None and ran.task == "stop":
            last = history.get((ran.resource, f"{ran.resource}_last_0"))
            if _is_unverified(result, last, has_changed=ran != planned):
                # Nothing but our record says that it runs, or how it was started.
                rows = tuple(replace(row, is_unverified=True) for row in report.rows)
                return replace(report, rows=rows, failure=None)
        return report

    def _ends_old_copy(self, action: PlannedAction, result: HistoryEntry) -> bool:
        """Say whether the result ends an old copy beside which a new one may be running.

        While a resource is left alone after a change of its definition, an administrator may start
        it by hand with the new one. The end of the old copy says nothing about that.
        """
        place = (action.node, action.resource)
        if place not in self._redefined or action.interval_ms:
            return False
        if action.ignores_record:
            self._redefined.remove(place)
            return False
        proof = proven_by(action, result.outcome, result.rc, None, is_first=False)
        if proof is None or proof.role is not ActiveRole.STOPPED:
            return False
        known = self._find(action)
        if is_probe(action) and known is not None and known.interrupted:
            return False
        self._redefined.remove(place)
        return True

    def _find(self, action: PlannedAction) -> Activation | None:
        own = self._own.find(action) if action.node == self._node else None
        return own or find_activation(self._state, action.node, action.resource)


def _is_refused(result: HistoryEntry) -> bool:
    """Say whether the agent may have failed for its parameters. Many say 1 for a missing folder."""
    is_error = result.outcome is OperationOutcome.DONE and result.rc == RC_ERROR
    return is_error or is_rejected(result.outcome, result.rc)


def _is_unverified(stop: HistoryEntry, last: HistoryEntry | None, *, has_changed: bool) -> bool:
    """Say whether a stop failed for its definition, and not because the service would not stop."""
    probe = last if last is not None and last.task == "monitor" else None
    if is_rejected(stop.outcome, stop.rc):
        return has_changed or (probe is not None and is_rejected(probe.outcome, probe.rc))
    return has_changed and _is_refused(stop) and probe is not None and _is_refused(probe)


def _as_own(shared: Activation) -> Activation:
    return replace(shared, boot_id="", fingerprint=None, machine=None, beside=())


def _service_of(record: Activation) -> Service:
    known = record.parameters
    return Service(record.agent, record.fingerprint if known is None else fingerprint_of(known))


def _probe_of(action: PlannedAction, parameters: tuple[tuple[str, str], ...]) -> PlannedAction:
    """Return a probe of the action's resource that runs with exactly these parameters."""
    meta = {**dict(action.meta), "name": "monitor", "op_target_rc": str(RC_NOT_RUNNING)}
    probe = replace(
        action,
        task="monitor",
        target_rc=RC_NOT_RUNNING,
        parameters=parameters,
        resource_parameters=None,
        meta=tuple(sorted(meta.items())),
        digest=digest_of(dict(parameters)),
    )
    return replace(action if is_probe(action) else probe, ignores_record=True)


def _ended_at_source(action: PlannedAction, result: HistoryEntry) -> tuple[Activation, ...]:
    """A migration that arrived has moved the copy: the stop at its source only cleans up."""
    moved = record_of(action, ActiveRole.STOPPED)
    is_done = result.outcome is OperationOutcome.DONE and result.rc == 0
    if moved is None or action.task != "migrate_from" or not is_done:
        return ()
    return (replace(moved, node=action.migrate_source),)
