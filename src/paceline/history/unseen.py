"""Date what another node did while it was out of contact, too briefly to be declared lost.

A node whose Corosync has crashed stops its resources at once. The others get the results only with
the next view, seconds later, and no action of theirs explains them.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from paceline.history.picture import Tables
from paceline.history.takeovers import LATE_MS_MAX
from paceline.model.history import HistoryEvent
from paceline.model.identifiers import NodeName
from paceline.model.serving import Service
from paceline.model.status import ClusterStatus, NodeKind, NodeStatus


class Interruption(NamedTuple):
    """`node` has stopped a resource at `began_ms`. It may have started it again since."""

    node: NodeName
    resource: str
    began_ms: int

    def as_event(self) -> HistoryEvent:
        """Return it as the cause of an episode."""
        text = f"{self.node} was briefly out of contact"
        return HistoryEvent(time_ms=self.began_ms, kind="contact-lost", text=text, node=self.node)


def find_stayed(before: Iterable[NodeStatus], status: ClusterStatus) -> set[str]:
    """Return the other members whose daemon was online `before`, and still is the same."""
    lives = {(x.name, x.boot_id, x.incarnation) for x in before if not x.is_silent}
    members = (x for x in status.nodes if x.kind is NodeKind.MEMBER and x.is_online)
    stayed = (x.name for x in members if (x.name, x.boot_id, x.incarnation) in lives)
    return {name for name in stayed if name != status.local_node}


def find_interruptions(
    tables: Tables,
    offers: Mapping[Service, set[NodeName]],
    others: Collection[str],
    now_ms: int,
    notice_ms: int,
) -> list[Interruption]:
    """Return those that a new view brings, the earliest first.

    `others` were in the view before too, and had the `offers`. Only the result of a stop has its
    time. The rest counts from the node's first such stop, or else from Corosync's timeouts.
    """
    seen = {(each.action.node, each.action.resource) for each in tables.ended}
    later = ((key, row) for key, row in tables.results.items() if key in tables.later_calls)
    rows = {key[:2]: row for key, row in later if row.task in ("start", "stop")}
    earliest_ms = now_ms - notice_ms - LATE_MS_MAX
    stopped_ms = {
        place: max(earliest_ms, min(row.last_run_ms, now_ms))
        for place, row in rows.items()
        if row.task == "stop" and place not in seen
    }
    first_ms = {x[0]: at_ms for x, at_ms in sorted(stopped_ms.items(), key=lambda x: -x[1])}
    stopping = ((x.action.node, x.action.resource) for x in tables.begun if x.action.task == "stop")
    found = (
        Interruption(
            node, name, stopped_ms.get((node, name), first_ms.get(node, now_ms - notice_ms))
        )
        for node, name in dict.fromkeys((*rows, *stopping))
        if node in others and node in offers.get(Service(name), ()) and (node, name) not in seen
    )
    return sorted(found, key=lambda each: each.began_ms)
