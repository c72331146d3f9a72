"""Keep a standby away from a lost primary, whose machine may only be paused.

That primary still has the virtual IP when it runs on. With three or more nodes, a standby that has
voted for a successor could connect to it again, and confirm commits that the successor lacks. So
the standbys let go of the virtual IP, and an election waits for that (`may_confirm`):

    attached --the primary's node counts as off--> detached
    detached --an election is recorded--> at the winner's own address --it follows--> attached

A standby on the winner's timeline refuses the former primary by itself. The last two states also
end `HOLD_S` after the primary's node has returned or was replaced, because only the virtual IP may
be reachable.
"""

from dataclasses import replace

from paceline.agents.postgresql.node import Node, Topic
from paceline.model.postgresql.attributes import CALL
from paceline.model.postgresql.guarantee import Mode
from paceline.ports.postgresql.storage import Wiring

HOLD_S = 15
"""Two monitors of a standby, in case its notifications are lost."""


def needs_detachment(node: Node) -> bool:
    """Say whether the primary's commits can rely on another standby than its successor."""
    policy = node.settings.policy
    return policy.mode is not Mode.ASYNCHRONOUS and len(policy.nodes) > 2


def is_primary_lost(node: Node) -> bool:
    """Say whether standbys must detach, because the last primary's node counts as off."""
    last, view = node.cluster.last_election(), node.cluster.view
    is_off = last is not None and last.node not in view.online and view.is_settled
    return is_off and needs_detachment(node)


def find_source(node: Node, *, is_following: bool) -> str:
    """Return the node that a standby must use instead of the virtual IP, or "".

    A detached standby gets its own name: it accepts only a primary, and so streams from nobody.
    """
    jobs, cluster, last = node.ports.jobs, node.cluster, node.cluster.last_election()
    election, note = f"{last.node} {last.time_s}" if last else "", jobs.find_note(Topic.DETACHED)
    is_undecided = note is not None and note.text == election
    if is_primary_lost(node) or (is_undecided and cluster.posted(CALL)):
        jobs.note(Topic.DETACHED, election)
        return node.name
    if last is None or note is None or note.age_s >= HOLD_S or (is_following and not is_undecided):
        jobs.forget(Topic.DETACHED)
        return ""
    return node.name if is_undecided else last.node


def with_source(node: Node, wiring: Wiring, source: str) -> Wiring:
    """Return the wiring for a result of `find_source`."""
    host = node.settings.nodes.get(source)
    return wiring if host is None else replace(wiring, source=host, is_detour=True)


def report_attachment(node: Node, source: str) -> None:
    """Tell the candidates whether this standby may confirm commits, once it has its wiring."""
    own, may_confirm = node.cluster.own, needs_detachment(node) and source != node.name
    if own.may_confirm and source == node.name:
        node.ports.instance.reconnect()  # A server whose replay is blocked would keep its receiver.
    node.cluster.publish(replace(own, may_confirm=may_confirm))


def awaits_detachment(node: Node) -> bool:
    """Say whether the lost primary could still get a commit confirmed that this node would lack."""
    if not is_primary_lost(node) or not (guarantee := node.cluster.guarantee()).needs_waiting:
        return False
    others = (each for each in node.cluster.view.reports.values() if each.node != node.name)
    return sum(each.may_confirm for each in others) >= guarantee.copies - 1
