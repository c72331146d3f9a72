"""Phase: activation records. What may be active by a record counts until that is disproved.

The history usually shows the same as the records. They differ after a refresh, a restart of a
daemon, or a clean leave with resources still running. A node that can be asked is then probed,
whatever `resource-discovery` and `enable-startup-probes` say, and starts and promotions wait for
the answer. On any other node, and after a failed probe, the resource counts as active in its
recorded role. Files have no records.

An interrupted operation has failed, whatever the probe says. A stop is repeated. A start or a
change of role is repeated if the resource runs, and is followed by a stop if it does not.
"""

from collections.abc import Callable, Iterable

from paceline.cib.fencing.devices import SELF_FENCING_AGENTS
from paceline.model.activation import MIGRATIONS, Activation, ActiveRole
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import base_name
from paceline.model.plan import UNMANAGED
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.actions import tie
from paceline.scheduler.state.op_history_effects import Found, add_running, settle
from paceline.scheduler.state.op_history_names import HistoryNames
from paceline.scheduler.state.stateless import needs_no_quorum
from paceline.scheduler.work import Action, Node, OnFail, Resource, Role, Tie, Work

DONE = OperationOutcome.DONE
RUNNING = (0, 8, 190, 191)


def read_with_records(work: Work, node: Node, read_history: Callable[[Node], None] | None) -> None:
    """Read a node's history, if that counts, and add what only its records say is active."""
    if not _records(node):
        if read_history is not None:
            read_history(node)
        return
    is_kept = is_awaited(work, node) and not node.in_maintenance
    # While it counts as in maintenance, what is active there does not make the node unclean.
    node.in_maintenance |= is_kept
    if read_history is not None:
        read_history(node)
    for record in _interrupted(node):
        _read_interruption(work, node, record)
    for record, running in _unconfirmed(node):
        if running is None:
            _assume_active(work, node, record)
        elif not _can_be_asked(node) or _has_failed(_last_probe(node, record)):
            add_running(running, node, Role.PROMOTED)
    if is_kept:
        node.in_maintenance = False
        for rsc in node.running:
            rsc.is_managed = False


def is_awaited(work: Work, node: Node) -> bool:
    """Say whether the node is absent with records, and fencing it would prove nothing."""
    if not _records(node) or node.is_online or node.is_unclean or node.is_guest:
        return False
    return not work.options.fencing_enabled or _is_fenced_by_itself(work, node)


def _is_fenced_by_itself(work: Work, node: Node) -> bool:
    return not node.is_remote and (
        work.snapshot.status.has_watchdog_fencing
        or any(
            rsc.agent and rsc.agent.agent_type in SELF_FENCING_AGENTS for rsc in work.primitives()
        )
    )


def _interrupted(node: Node) -> list[Activation]:
    """Return the records with an interrupted operation that can be made up for now."""
    records = [each for each in _records(node) if each.interrupted]
    if not records or node.status is None or not _can_be_asked(node):
        return []
    rows = node.status.history
    probed = {row.resource for row in rows if row.outcome is not OperationOutcome.PENDING}
    busy = {
        row.resource
        for row in rows
        if row.outcome is OperationOutcome.PENDING and row.task != "monitor"
    }
    return [each for each in records if each.resource in probed and each.resource not in busy]


def _find_running(node: Node, record: Activation) -> Resource | None:
    return next((rsc for rsc in node.running if rsc.agent_id == record.resource), None)


def _read_interruption(work: Work, node: Node, record: Activation) -> None:
    running, row = _find_running(node, record), _row_of(record)
    rsc = running or HistoryNames(work).find(node, record.resource, [row])
    if rsc is None or rsc.failed_nodes.get(node.name, OnFail.IGNORE) is not OnFail.IGNORE:
        return  # The history has the failure, and its recovery follows.
    is_managed = rsc.is_managed and not node.in_maintenance
    has_moved = record.interrupted in MIGRATIONS or _is_recorded_elsewhere(work, rsc, node)
    if running is None and has_moved and is_managed:
        # The copy may be healthy on another node, so this one is only cleaned up.
        if node not in rsc.dangling_on:
            rsc.dangling_on.append(node)
    elif running is None or record.interrupted == "stop":
        role = rsc.role_on.get(node.name, Role.UNPROMOTED if rsc.is_promotable else Role.STARTED)
        rsc.history.setdefault(node.name, [row])
        settle(work, Found(role=role, is_failed=True, on_fail=OnFail.RESTART), rsc, node)
        if running is None:
            # It counts as active only so that it is stopped. Nothing may start on top of it.
            rsc.dead_on.add(node.name)
    elif is_managed and record.interrupted not in MIGRATIONS:
        may_repeat = _may_repeat(work) or needs_no_quorum(rsc)
        rsc.start_pending |= record.interrupted == "start" and may_repeat
        if record.role is ActiveRole.PROMOTED:
            add_running(rsc, node, Role.PROMOTED)


def _may_repeat(work: Work) -> bool:
    """Without quorum nobody can be fenced, so a start or promotion is repeated only later."""
    return work.has_quorum or work.options.no_quorum_policy == "ignore"


def _is_recorded_elsewhere(work: Work, rsc: Resource, node: Node) -> bool:
    others = (each for each in work.nodes if each is not node and rsc.is_unique)
    return any(record.resource == rsc.agent_id for each in others for record in _records(each))


def _repeat_promotion(node: Node, record: Activation) -> None:
    """It counts as promoted. If it is to stay so, only a promotion makes sure that it is."""
    rsc = _find_running(node, record)
    promote = rsc.find_action("promote", node) if rsc is not None and rsc.is_managed else None
    if promote is not None and record.interrupted in ("promote", "demote"):
        promote.is_repeated |= promote.require(f"its {record.interrupted} was interrupted")


def _assume_active(work: Work, node: Node, record: Activation) -> None:
    """Count a recorded resource as active, unless a probe is going to tell."""
    row, probe = _row_of(record), _last_probe(node, record)
    rsc = HistoryNames(work).find(node, record.resource, [row])
    if rsc is None or node in rsc.dangling_on:
        return
    if _can_be_asked(node) and probe is None and rsc.configured is not None:
        return
    role = Role.UNPROMOTED if rsc.is_promotable else Role.STARTED
    found = Found(role=Role.PROMOTED if record.role is ActiveRole.PROMOTED else role, is_known=True)
    if _has_failed(probe):
        # An agent that is missing or fails says nothing about the service: only a stop does.
        found.is_failed, found.on_fail = True, OnFail.RESTART
    rsc.history.setdefault(node.name, [row])
    rsc.known_on[node.name] = node
    settle(work, found, rsc, node)
    if record.interrupted == "stop":  # It may be down, so nothing may start on top of it.
        rsc.dead_on.add(node.name)


def find_unheard(work: Work) -> list[Resource]:
    """Return what may run on a member whose daemon has not reported yet: all that is not banned.

    Call this before placement, which bans more.
    """
    unheard = [node.name for node in work.nodes if node.status and node.status.is_unheard]
    return [
        rsc
        for rsc in (work.primitives() if unheard else ())
        if not (rsc.is_fence_device or rsc.is_remote_connection)
        and any(rsc.scores.get(name, MINUS_INFINITY) > MINUS_INFINITY for name in unheard)
    ]


def order_after_activations(work: Work, unheard: list[Resource]) -> None:
    """Make starts and promotions wait until each record that is in their way has ended."""
    from paceline.scheduler.transition.probes import probe_action

    for rsc in unheard:
        _wait_for_daemon(rsc, members=sum(not node.is_remote for node in work.nodes))
    names, copies = HistoryNames(work), _Copies(work)
    for node in filter(_can_be_asked, work.nodes):
        for record in _interrupted(node) if _may_repeat(work) else ():
            _repeat_promotion(node, record)
        for record, running in _unconfirmed(node):
            if running is not None:
                # It may still be promoted: its demotion failed, or never began.
                stop = running.find_action("stop", node)
                gate = stop if stop is not None and not stop.is_optional else None
                if gate is None and not record.interrupted and _last_probe(node, record) is None:
                    gate = probe_action(work, running, node)
                _wait(gate, copies.actions(record, "promote"))
            elif stop := copies.find_dangling_stop(record, node):
                _wait(stop, copies.actions(record, "start") + copies.actions(record, "promote"))
            elif not copies.is_migrating(record):
                probe = copies.find_probe(record, node)
                if probe is None and (
                    owner := names.find(node, record.resource, [_row_of(record)])
                ):
                    probe = probe_action(work, owner, node)
                if probe is not None and _is_left_alone(probe, node):
                    probe.facts = (("why", probe.reason), UNMANAGED)
                _wait(probe, copies.actions(record, "start") + copies.actions(record, "promote"))


def _is_left_alone(probe: Action, node: Node) -> bool:
    return node.in_maintenance or (probe.resource is not None and not probe.resource.is_managed)


def _wait_for_daemon(rsc: Resource, *, members: int) -> None:
    """Probes hold most starts back by themselves, but not with discovery off, and no promotion."""
    clone = rsc.clone
    is_limited = clone is None or clone.is_unique or clone.clone_max < members
    # What has a record here may restart. A failed probe alone does not show that it runs here.
    is_here = any(one.resource == rsc.agent_id for node in rsc.running_on for one in _records(node))
    held = rsc.actions_of("start") if is_limited and not is_here else []
    promotions = rsc.actions_of("promote")
    if promotions and all(each.role < Role.PROMOTED for each in (clone or rsc).primitives()):
        held = [*held, *promotions]
    for action in held:
        action.block("node-unheard")


def _wait(gate: Action | None, actions: Iterable[Action]) -> None:
    """Order actions after a gate; without one they cannot run. What runs already is not stopped."""
    for action in actions:
        if gate is not None:
            tie(gate, action, Tie.ORDER | (0 if action.is_optional else Tie.BLOCKS))
        elif not action.is_optional:
            action.block("recorded-elsewhere")


class _Copies:
    """The primitives of a run by their configured name, indexed when first needed."""

    def __init__(self, work: Work) -> None:
        self._work = work
        self._by_name: dict[str, list[Resource]] = {}

    def of(self, resource: str) -> list[Resource]:
        if not self._by_name:
            for rsc in self._work.primitives():
                self._by_name.setdefault(base_name(rsc.agent_id), []).append(rsc)
        return self._by_name.get(base_name(resource), [])

    def actions(self, record: Activation, task: str) -> list[Action]:
        return [action for rsc in self.of(record.resource) for action in rsc.actions_of(task)]

    def find_probe(self, record: Activation, node: Node) -> Action | None:
        same = (rsc for rsc in self.of(record.resource) if rsc.agent_id == record.resource)
        return next(filter(None, (rsc.find_action("monitor", node) for rsc in same)), None)

    def find_dangling_stop(self, record: Activation, node: Node) -> Action | None:
        """Return the stop that cleans up after a migration, where nothing seems to run."""
        dangling = (rsc for rsc in self.of(record.resource) if node in rsc.dangling_on)
        return next(filter(None, (rsc.find_action("stop", node) for rsc in dangling)), None)

    def is_migrating(self, record: Activation) -> bool:
        """Say whether the record is that of a migration to its node that is still in flight."""
        return any(
            row.outcome is OperationOutcome.PENDING and row.migrate_target == record.node
            for rsc in self.of(record.resource)
            for rows in rsc.history.values()
            for row in rows
        )


def _records(node: Node) -> tuple[Activation, ...]:
    return node.status.activations if node.status is not None else ()


def _unconfirmed(node: Node) -> list[tuple[Activation, Resource | None]]:
    """Return the records that the history does not confirm.

    Each comes with its resource if that is active there and only its promotion is unconfirmed.
    """
    running = {rsc.agent_id: rsc for rsc in node.running} if _records(node) else {}
    found: list[tuple[Activation, Resource | None]] = []
    for record in _records(node):
        rsc = running.get(record.resource)
        if rsc is None:
            found.append((record, None))
        elif record.role is ActiveRole.PROMOTED and rsc.role_on[node.name] is not Role.PROMOTED:
            found.append((record, rsc))
    return found


def _can_be_asked(node: Node) -> bool:
    is_silent = node.status is not None and node.status.is_silent
    return node.is_online and not (node.is_unclean or node.is_pending or is_silent)


def _last_probe(node: Node, record: Activation) -> HistoryEntry | None:
    """Return the probe that has already left the record standing: another would do the same."""
    wanted = f"{record.resource}_last_0"
    rows = node.status.history if node.status is not None else ()
    row = next((each for each in rows if each.entry_id == wanted), None)
    if row is None or row.task != "monitor":
        return None
    return None if (row.outcome, row.rc) == (DONE, NOT_RUNNING) else row


def _has_failed(probe: HistoryEntry | None) -> bool:
    return probe is not None and not (probe.outcome is DONE and probe.rc in RUNNING)


def _row_of(record: Activation) -> HistoryEntry:
    return HistoryEntry(
        entry_id=f"{record.resource}_last_0",
        resource=record.resource,
        agent_class=record.agent.agent_class,
        provider=record.agent.provider,
        agent_type=record.agent.agent_type,
        task="monitor",
    )
