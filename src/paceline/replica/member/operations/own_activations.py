"""Apply the activation records to this member's operations, and derive proofs from the results.

An activation record says that a resource may be active on a node, and with which agent and
parameters (`replica.activations`). This module uses the records twice for each operation:

- Before it runs, a stop, demotion or probe gets the recorded definition. The configuration may have
  changed since the start, and only the old parameters find the running copy.
- After it has run, the result may prove that the copy has stopped or changed its role. That proof
  is sent with the result, and changes the replicated records.

The member keeps its own node's records, and sends them in its `Hello`. So they survive a restart of
the daemon, a partition and an upgrade. For the remote nodes whose lease it holds, it uses the
replicated table.
"""

from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.client_network import ADDRESS_PARAMETERS
from paceline.model.identifiers import NodeName
from paceline.model.plan import UNMANAGED, Plan, PlannedAction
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
from paceline.replica.log.apply_activations import find_activation
from paceline.replica.log.entries import Flight, Reported
from paceline.replica.log.history_rows import is_probe
from paceline.replica.log.tables import State
from paceline.replica.remote.messages import is_interrupted
from paceline.scheduler.state.digests import digest_of

RC_ERROR = 1


class OwnActivations:
    """This node's activation records, and the rules that connect them to its operations."""

    def __init__(self, node: NodeName, state: State, stored: tuple[Activation, ...]) -> None:
        """Begin with the records that earlier daemons of this boot left on the node."""
        self._node = node
        self._state = state
        self._own = NodeActivations(
            tuple(replace(each, node=node) for each in stored), is_stored=False
        )
        """Updated by `begin` before an operation runs, and by `end` or `forget` afterwards."""
        self._redefined: set[tuple[NodeName, str]] = set()
        """The (node, resource) pairs that were monitored or probed while their record had an older
        definition. Added by `begin`, and removed by `_ends_old_copy`."""
        self._unmanaged: set[str] = set()
        """The resources that an administrator may have restarted by hand: they are unmanaged, or no
        plan has been completed since they were. Kept by `plan_began` and `plan_done`."""

    def plan_began(self, plan: Plan) -> None:
        """Note which resources a plan leaves to the administrator."""
        self._unmanaged.update(plan.unmanaged)

    def plan_done(self, plan: Plan) -> None:
        """Note that all other resources now run as they are configured."""
        self._unmanaged = set(plan.unmanaged)

    def all(self) -> tuple[Activation, ...]:
        """Return this node's records."""
        return self._own.all()

    def addresses(self) -> list[Activation]:
        """Return this node's records of virtual IPs."""
        return self._own.of_agents(ADDRESS_PARAMETERS)

    def has(self, action: PlannedAction) -> bool:
        """Return whether this node has a record of an action's resource."""
        return self._own.find(action) is not None

    def begin(self, flight: Flight) -> tuple[PlannedAction, bool]:
        """Record an operation that is about to run.

        Return its action with the definition that it must use, and whether the node had no record
        of the resource before.
        """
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
        """Apply a result to this node's records, and return the proofs for the replicated ones.

        A proof that would change nothing is left out. `is_first` is what `begin` returned.
        """
        is_own = action.node == self._node
        is_first &= action.task != "stop"  # A stop adds a record only in /run.
        before = self._own.find(action) if is_own else None
        proof = proven_by(action, result.outcome, result.rc, self._find(action), is_first=is_first)
        if is_own:
            self._own.end(action, result.outcome, result.rc, is_first=is_first)
        if proof is None:
            return ()
        replicated = find_activation(self._state, action.node, action.resource)
        if proof.role is ActiveRole.STOPPED:
            has_changed_record = before is not None or replicated is not None
        else:
            has_changed_record = replicated is None or not proof == before == _without_log_fields(
                replicated
            )
        return (*((proof,) if has_changed_record else ()), *_ended_at_source(action, result))

    def find_further_probes(
        self, planned: PlannedAction, ran: PlannedAction, result: HistoryEntry
    ) -> tuple[PlannedAction, ...]:
        """Return the probes that show whether the resource runs with the new definition.

        It does if the last of them finds it, and none before that.

        The question arises only if the operation ran with a recorded definition (`ran`) that is not
        the configured one (`planned`). An administrator may have restarted the resource by hand
        with the new one. There are two signs of that:

        - A probe fails as if the old parameters were wrong, as after the application was moved to
          another folder. So does a stop or demotion, and the resource has just been unmanaged.
          It has really failed if a probe with the old definition still finds the resource.
        - A probe finds an unmanaged resource running, and the parameters that identify it are the
          same in both definitions.
        """
        if ran == planned:
            return ()
        known, wanted = self._find(planned), record_of(planned)
        if known is None or wanted is None:
            return ()
        if wanted.agent == known.agent and not wanted.parameters:
            return ()  # A deleted resource has no new definition.
        if _may_be_rejected(result):
            # A generic error may be a real failure to stop. Finding a different service
            # running must not hide that.
            is_same = _service_of(known).identifying == _service_of(wanted).identifying
            may_end = is_same or is_rejected(result.outcome, result.rc)
            may_have_moved = ran.task in ("stop", "demote") and ran.resource in self._unmanaged
            needs_probe = is_probe(ran) or (may_have_moved and may_end)
        else:
            is_running = UNMANAGED in planned.facts and is_found(result.outcome, result.rc)
            needs_probe = is_running and not is_redefined(_service_of(known), _service_of(wanted))
        if not needs_probe:
            return ()
        new = _probe_of(planned, wanted.parameters or ())
        if is_probe(ran) or result.rc != RC_ERROR:
            return (new,)
        return _probe_of(ran, known.parameters or ran.parameters), new

    def amend(
        self, report: Reported, planned: PlannedAction, ran: PlannedAction, result: HistoryEntry
    ) -> Reported:
        """Return a result's report, adjusted for what the records know. Call this after `end`.

        - If the result leaves the resource's state unknown, its history is removed, so that it is
          probed again. That is so after the end of an old copy (`_ends_old_copy`), and after an
          operation that was cut short by the end of a remote node's daemon.
        - A probe with the new definition replaces the resource's whole history.
        - A probe of a resource with an interrupted operation requests a new plan.
        - A stop that failed because of its definition is marked as unverified, and counts no
          failure. So the node is not fenced for it.
        """
        history = self._state.history_of(ran.node)
        known = self._find(ran)
        is_interrupted_remotely = is_interrupted(result) and is_cut_short(ran, result.outcome)
        needs_probe = self._ends_old_copy(ran, result) or is_interrupted_remotely
        if needs_probe or ran.ignores_record:
            forgets = tuple(key for key, _ in history.items() if key[0] == ran.resource)
            rows = () if needs_probe else report.rows
            return replace(report, rows=rows, forgets=forgets, failure=None, is_expected=False)
        if known is not None and known.interrupted and is_probe(ran):
            return replace(report, is_expected=False)
        if known is not None and ran.task == "stop":
            last = history.get((ran.resource, f"{ran.resource}_last_0"))
            if _is_unverified(result, last, has_changed=ran != planned):
                # Only the record says that the resource is running, or how it was started.
                rows = tuple(replace(row, is_unverified=True) for row in report.rows)
                return replace(report, rows=rows, failure=None)
        return report

    def _ends_old_copy(self, action: PlannedAction, result: HistoryEntry) -> bool:
        """Return whether the result ends an old copy, beside which a new one may be running.

        While a resource is unmanaged after a change of its definition, an administrator may start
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
        """Return the record of an action's resource: this node's own, else the replicated one."""
        own = self._own.find(action) if action.node == self._node else None
        return own or find_activation(self._state, action.node, action.resource)


def _may_be_rejected(result: HistoryEntry) -> bool:
    """Return whether the agent may have failed because of its parameters.

    A generic error counts too, because many agents return 1 for a missing folder.
    """
    is_error = result.outcome is OperationOutcome.DONE and result.rc == RC_ERROR
    return is_error or is_rejected(result.outcome, result.rc)


def _is_unverified(stop: HistoryEntry, last: HistoryEntry | None, *, has_changed: bool) -> bool:
    """Return whether a stop failed because of its definition, and not because it could not stop.

    `last` is the resource's previous one-time operation. `has_changed` says that the stop ran with
    another definition than the configured one.
    """
    probe = last if last is not None and last.task == "monitor" else None
    if is_rejected(stop.outcome, stop.rc):
        return has_changed or (probe is not None and is_rejected(probe.outcome, probe.rc))
    return has_changed and _may_be_rejected(stop) and probe is not None and _may_be_rejected(probe)


def _without_log_fields(replicated: Activation) -> Activation:
    """Return a replicated record without the fields that the log adds, to compare it."""
    return replace(replicated, boot_id="", fingerprint=None, machine=None, beside=())


def _service_of(record: Activation) -> Service:
    known = record.parameters
    return Service(record.agent, record.fingerprint if known is None else fingerprint_of(known))


def _probe_of(action: PlannedAction, parameters: tuple[tuple[str, str], ...]) -> PlannedAction:
    """Return a probe of the action's resource that runs with exactly these parameters."""
    meta = {**dict(action.meta), "name": "monitor", "op_target_rc": str(NOT_RUNNING)}
    probe = replace(
        action,
        task="monitor",
        target_rc=NOT_RUNNING,
        parameters=parameters,
        resource_parameters=None,
        meta=tuple(sorted(meta.items())),
        digest=digest_of(dict(parameters)),
    )
    return replace(action if is_probe(action) else probe, ignores_record=True)


def _ended_at_source(action: PlannedAction, result: HistoryEntry) -> tuple[Activation, ...]:
    """Return the proof that a successful live migration has ended the copy at its source.

    The stop that follows there only cleans up.
    """
    moved = record_of(action, ActiveRole.STOPPED)
    is_done = result.outcome is OperationOutcome.DONE and result.rc == 0
    if moved is None or action.task != "migrate_from" or not is_done:
        return ()
    return (replace(moved, node=action.migrate_source),)
