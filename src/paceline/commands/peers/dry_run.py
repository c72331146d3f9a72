"""`--dry-run` of what is done to nodes: what would be done, and what the cluster would then do."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from paceline.cib.wording import quoted
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import cluster_of, timings_of
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.reports import Report
from paceline.model.status import NodeStatus

if TYPE_CHECKING:
    from paceline.foresight.survey.ring import Ring
    from paceline.model.snapshot import Snapshot

NOT_RUNNING = "The cluster does not run here, so what it would do cannot be said."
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
) -> None:
    """Show the deeds, and what would follow for the resources. Nothing is done.

    Raises InvalidRequestError for a node that the cluster does not know.
    """
    lines = list(deeds)
    if starting or leaving or fenced:
        lines += _what_follows(ports, starting, leaving, fenced)
    request.progress("\n".join(lines))


def deed(verb: str, what: str, names: Sequence[str]) -> str:
    """Return what would be done as a sentence."""
    return f"Would {verb} {what} on {quoted(names)}"


def _what_follows(
    ports: Ports, starting: Sequence[str], leaving: Sequence[str], fenced: Sequence[str]
) -> list[str]:
    from paceline.foresight.events import BadEventError, Events, apply_events, change_node
    from paceline.foresight.lost_node import keeps_quorum

    def change(before: "Snapshot") -> "Snapshot":
        quorum = keeps_quorum(before, fenced, ring_of(ports, before)) if fenced else None
        events = Events(nodes_up=tuple(starting), nodes_failed=tuple(fenced), quorum=quorum)
        after, _lines = apply_events(before, events)
        for name in leaving:
            after = change_node(after, name, _leaving)
        return after

    try:
        return what_follows(ports, change)
    except BadEventError as problem:
        report = Report(code="node-unknown", message=str(problem))
        raise InvalidRequestError(report) from problem


def what_follows(ports: Ports, change: Callable[["Snapshot"], "Snapshot"]) -> list[str]:
    """Return the lines that say what the running cluster would do if `change` happened to it."""
    from paceline.foresight.dry_run import foresee  # brings the scheduler, which loads slowly

    try:
        before = cluster_of(ports.cib.read(), ports.now_ms())
    except UnreachableError:
        return [NOT_RUNNING]
    return foresee(before, change(before), timings_of(ports))


def ring_of(ports: Ports, now: "Snapshot") -> "Ring":
    """Return who has which votes: by corosync.conf where that fits, else as setup gives them."""
    from paceline.foresight.survey.ring import assumed_ring, find_ring

    ids = {each.id: str(each.name) for each in now.configuration.nodes if each.kind == "member"}
    members = list(ids.values())
    try:
        return find_ring(read_cluster_conf(ports), members, ids) or assumed_ring(members)
    except InvalidRequestError:
        return assumed_ring(members)


def _leaving(node: NodeStatus) -> NodeStatus:
    attributes = dict(node.attributes) | {LEAVING_ATTRIBUTE: "1"}
    return replace(node, attributes=tuple(sorted(attributes.items())))
