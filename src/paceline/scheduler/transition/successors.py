"""Phase: name the node that takes each stateless address if its holder falls silent (ADR 26).

A successor is named only while the addresses are at rest, and only a node on which the plan after
the holder's loss could start them at once.
"""

from collections.abc import Iterator

from paceline.model.service.decision import AVOID_PREFIX, CHECK_FAILS
from paceline.model.values.scores import INFINITY
from paceline.scheduler.work import Action, Node, Resource, Work


def find_successors(work: Work) -> Iterator[tuple[Resource, Node, Node]]:
    """Yield each stateless top-level resource that has a successor, its holder and that node."""
    for top in stateless_resources(work) if work.has_quorum else ():
        holder = top.primitives()[0].assigned
        if holder is None or not holder.can_run() or not _rests_on(top, holder):
            continue
        ready = [node for node in work.nodes if node is not holder and _is_ready(top, node)]
        if ready:
            yield top, holder, max(ready, key=lambda x: top.primitives()[0].score_on(x.name))


def stateless_resources(work: Work) -> list[Resource]:
    """Return the stateless top-level resources."""
    return [
        top
        for top in work.resources
        if top.stateless_address or (top.children and top.children[0].stateless_address)
    ]


def changes_readiness(action: Action) -> bool:
    """Say whether the action starts, stops or probes a resource."""
    is_single = action.task in ("start", "stop", "monitor") and not action.interval_ms
    return is_single and action.in_graph and not action.is_pseudo


def _rests_on(resource: Resource, node: Node) -> bool:
    return all(
        rsc.is_managed
        and rsc.running_on == [node]
        and rsc.assigned is node
        and not rsc.failed
        and not any(map(changes_readiness, rsc.actions))
        for rsc in resource.primitives()
    )


def _is_ready(top: Resource, node: Node) -> bool:
    """The first address has the scores of the whole group, and of the clones that it follows."""
    addresses = top.primitives()
    if not node.can_run() or addresses[0].score_on(node.name) < 0:
        return False
    if node.attributes.get(AVOID_PREFIX + top.id) == CHECK_FAILS:
        return False
    clones = (x.primary for rsc in top.walk() for x in rsc.this_with if x.score >= INFINITY)
    return all(node.name in rsc.known_on for rsc in addresses) and all(
        any(_serves_on(instance, node) for instance in clone.children)
        for clone in clones
        if clone.top is not top
    )


def _serves_on(instance: Resource, node: Node) -> bool:
    return all(
        node in rsc.running_on and not rsc.failed and not any(map(changes_readiness, rsc.actions))
        for rsc in instance.primitives()
    )
