"""`--dry-run` of what is done to nodes: what would be done, and what the cluster would then do."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace

from paceline.cib.edit.option_messages import quoted
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.running_votes import find_running_here, with_daemons
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import cluster_of, timings_of
from paceline.commands.request.unfenced import NEEDS_FENCING, check_can_finish, last_stop_warnings
from paceline.model.corosync.corosync_conf import Section
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.reports import Report
from paceline.model.status import NodeStatus
from paceline.model.values.node_name import find_name

if TYPE_CHECKING:
    from paceline.foresight.survey.ring import Ring
    from paceline.model.snapshot import Snapshot

NOT_RUNNING = "The cluster is not running on this node, so its reaction cannot be predicted."
LEAVING_ATTRIBUTE = "shutdown"
"""The transient attribute by which a node says that it leaves."""


def show_deeds(
    request: Request,
    ports: Ports,
    deeds: Sequence[str],
    *,
    starting: Sequence[str] = (),
    leaving: Sequence[str] = (),
    fenced: Sequence[str] = (),
    keeps_corosync: bool = False,
) -> None:
    """Show the deeds, and what would follow for the resources. Nothing is done.

    With `keeps_corosync` only the daemons of the `leaving` nodes stop.
    Raises InvalidRequestError for a node that the cluster does not know.
    """
    lines = list(deeds)
    if starting or leaving or fenced:
        lines += _what_follows(ports, starting, leaving, fenced, keeps_corosync=keeps_corosync)
    request.progress("\n".join(lines))


def check_can_leave(request: Request, ports: Ports, names: Sequence[str]) -> None:
    """Raise InvalidRequestError if the shutdown of these nodes needs a fencing that has failed."""

    def leave(cluster: "Snapshot") -> "Snapshot":
        from paceline.foresight.events import change_node  # brings the scheduler

        for each in cluster.status.nodes:
            if each.is_online and find_name(each.name, names):
                cluster = change_node(cluster, each.name, partial(_leaving, cluster.status.now_ms))
        return cluster

    with suppress(UnreachableError):  # The cluster is not running on this node.
        otherwise = "To stop the resources anyway, and then wait, add --force."
        check_can_finish(ports, request.waits, [leave], otherwise=otherwise)
        for text in last_stop_warnings(ports, names):
            request.findings.warn(NEEDS_FENCING, text)


def deed(verb: str, what: str, names: Sequence[str]) -> str:
    """Return what would be done as a sentence."""
    return f"Would {verb} {what} on {quoted(names)}"


def _what_follows(
    ports: Ports,
    starting: Sequence[str],
    leaving: Sequence[str],
    fenced: Sequence[str],
    *,
    keeps_corosync: bool,
) -> list[str]:
    from paceline.foresight.events import BadEventError, Events, apply_events, change_node
    from paceline.foresight.lost_node import NO_QUORUM

    notes: list[str] = []

    def change(before: "Snapshot", ring: "Ring") -> "Snapshot":
        up, left, lost = (
            [known for name in names if (known := find_name(name, ring.votes))]
            for names in (starting, leaving, fenced)
        )
        quorum = None
        if ring.loses_quorum(*((lost, left) if keeps_corosync else ([*lost, *left], ()))):
            quorum = False if lost else None  # Nodes that leave hand their resources over first.
            notes.append(NO_QUORUM)
        elif up and not before.status.is_quorate:
            active = [name for name in ring.members if name not in ring.without_daemon]
            quorum = ring.is_quorate(tuple(dict.fromkeys((*active, *up))))
        events = Events(nodes_up=tuple(starting), nodes_failed=tuple(fenced), quorum=quorum)
        after, _lines = apply_events(before, events)
        for name in leaving:
            after = change_node(after, name, partial(_leaving, before.status.now_ms))
        return after

    try:
        lines = what_follows(ports, change)
    except BadEventError as problem:
        report = Report(code="node-unknown", message=str(problem))
        raise InvalidRequestError(report) from problem
    return [*notes, *lines]


def what_follows(ports: Ports, change: Callable[["Snapshot", "Ring"], "Snapshot"]) -> list[str]:
    """Return the lines that say what the running cluster would do if `change` happened to it."""
    from paceline.foresight.dry_run import foresee  # brings the scheduler, which loads slowly

    try:
        before = cluster_of(ports.cib.read(), ports.now_ms())
    except UnreachableError:
        return [NOT_RUNNING]
    ring = ring_of(ports, before)
    return foresee(before, change(before, ring), timings_of(ports), votes=ring)


def ring_of(ports: Ports, now: "Snapshot") -> "Ring":
    """Return the votes: from Corosync, else from corosync.conf, else as setup gives them."""
    from paceline.foresight.survey.ring import find_ring, present_ring

    ids = {each.id: str(each.name) for each in now.configuration.nodes if each.kind == "member"}
    members = list(ids.values())
    conf = Section()
    with suppress(InvalidRequestError):
        conf = read_cluster_conf(ports)
    ring = find_ring(conf, members, ids)
    running = find_running_here(ports, ring, conf) if ring and ports.cib.is_live else None
    return with_daemons(running or present_ring(now, ring), now.status)


def _leaving(now_ms: int, node: NodeStatus) -> NodeStatus:
    attributes = dict(node.attributes) | {LEAVING_ATTRIBUTE: str(max(1, now_ms // 1000))}
    return replace(node, attributes=tuple(sorted(attributes.items())))
