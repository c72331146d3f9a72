"""The phases that only read: which nodes and resources there are, and what is so now.

What decides (`run`) goes on from here; what only shows the state needs no more than this.
"""

from msgspec.structs import replace

from paceline.cib.rule_evaluation import Moment, RuleContext, is_rule_true
from paceline.model.snapshot import Snapshot
from paceline.model.values.scores import INFINITY
from paceline.scheduler.options import read_options
from paceline.scheduler.reasons import Reasons
from paceline.scheduler.state.configured_resources import make_resources
from paceline.scheduler.state.constraints import start_scores
from paceline.scheduler.state.failures import FailCounts, ban_by_failures
from paceline.scheduler.state.narrowing import narrow
from paceline.scheduler.state.nodes import make_nodes, read_node_states
from paceline.scheduler.state.op_history import HistoryReader
from paceline.scheduler.state.op_history_effects import finish_state
from paceline.scheduler.state.remote import is_connected, settle_remote_node
from paceline.scheduler.state.resources import settle_requires
from paceline.scheduler.state.stateless import (
    hurry_failed_stops,
    leave_blocked_behind,
    settle_stateless,
)
from paceline.scheduler.transition.activations import read_with_records
from paceline.scheduler.work import Node, Work


def read_state(snapshot: Snapshot, *, with_reasons: bool = False) -> tuple[Work, HistoryReader]:
    """Carry out the phases that only read: nodes, resources, history, failures."""
    moment = Moment(snapshot.status.now_ms)
    snapshot = _within_lifetimes(snapshot, moment)
    work = Work(snapshot, read_options(snapshot.configuration, moment), moment)
    if with_reasons:
        work.reasons = Reasons()
    make_nodes(work)
    read_node_states(work)
    make_resources(work)
    settle_requires(work)
    settle_stateless(work)
    narrow(work)
    start_scores(work)
    counts = FailCounts(work)
    hurry_failed_stops(work, counts)
    reader = HistoryReader(work, counts)
    _read_histories(work, reader)
    start_scores(work)
    finish_state(work)
    leave_blocked_behind(work)
    _settle_nodes(work)
    ban_by_failures(work, counts)
    return work, reader


def _within_lifetimes(snapshot: Snapshot, moment: Moment) -> Snapshot:
    """Leave out the constraints whose `<lifetime>` is over, or has not begun."""
    configuration, context = snapshot.configuration, RuleContext(moment=moment)
    idle = {
        name
        for name, rules in configuration.lifetimes
        if not any(is_rule_true(rule, context) for rule in rules)
    }
    if not idle:
        return snapshot
    counting = tuple(each for each in configuration.constraints if each.id not in idle)
    return replace(snapshot, configuration=replace(configuration, constraints=counting))


def _read_histories(work: Work, reader: HistoryReader) -> None:
    """Members first; a remote or guest node once its connection (and container) is found active.

    A container may run on a remote node, whose history is read only then: so look again while
    something new is found. What is left is not reachable, and what ran there needs fencing. What an
    offline node has on record counts where it can be fenced, or keeps what it ran (shutdown-lock).
    """
    options = work.options
    counts_offline = options.fencing_enabled or options.shutdown_lock
    nodes = sorted(work.nodes, key=lambda node: node.status.file_order if node.status else 0)
    for node in nodes:
        if not node.is_remote:
            counts = node.is_online or counts_offline
            read_with_records(work, node, reader.read_node if counts else None)
    unread = [node for node in nodes if node.is_remote]
    while True:
        ready = [node for node in unread if is_connected(node)] or unread
        if not ready:
            return
        for node in ready:
            settle_remote_node(work, node)
            counts = is_connected(node) or node.is_online or counts_offline or _is_stuck_guest(node)
            read_with_records(work, node, reader.read_node if counts else None)
        read = set(ready)
        unread = [node for node in unread if node not in read]


def _is_stuck_guest(node: Node) -> bool:
    """Say whether it is a guest whose container failed to stop: what ran inside may run on."""
    container = node.remote_resource.container if node.remote_resource is not None else None
    return container is not None and container.stop_failed


def _settle_nodes(work: Work) -> None:
    """What runs on a node in maintenance is left alone.

    Where that is, or would be, the connection to a remote or guest node, so is what runs there.
    """
    for node in sorted(work.nodes, key=lambda each: each.is_remote):
        connection = node.remote_resource
        if connection is not None and not connection.is_managed:
            node.in_maintenance = True
        if not node.in_maintenance:
            continue
        for rsc in node.running:
            if rsc.is_managed:
                work.score(rsc, node.name, INFINITY, "unmanaged", rsc.id)
            rsc.is_managed = False
            rsc.in_maintenance = True
