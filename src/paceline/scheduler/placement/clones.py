"""Placing the instances of a clone.

First each healthy instance tries to stay where it is, and then each that only needs a demotion. If
the trial shows that another node would be chosen, an instance is reserved for that node (another
one will take it), the trial is undone and it tries again with that node less free. So instances do
not shuffle. Then the rest are placed. At most clone-max instances run in all, clone-node-max on a
node, and while others are still to come no node gets more than its even share.
"""

from paceline.model.values.scores import INFINITY, MINUS_INFINITY
from paceline.scheduler.placement.choose_node import log_scores, unassign
from paceline.scheduler.placement.colocation import (
    add_dependents,
    company_score,
    has_influence,
    note_heard,
    this_with,
    with_this,
)
from paceline.scheduler.work import Kind, Node, OnFail, Place, Resource, Role, Work


def place_clone(work: Work, clone: Resource, place: Place) -> None:
    """Place all instances of a clone, and choose who is promoted."""
    if not clone.is_provisional or clone.is_allocating:
        return
    from paceline.scheduler.placement.promotion import add_promotion_scores, choose_promoted

    if clone.is_promotable:
        add_promotion_scores(work, clone)
    clone.is_allocating = True
    for each in this_with(clone):
        if each.primary.is_provisional:
            place(work, each.primary)
    for each in with_this(clone):
        if has_influence(each):
            before = clone.scores
            clone.scores = add_dependents(
                work, before, each.dependent, each, each.score, INFINITY, only_positive=True
            )
            note_heard(work, clone, before, each)
    place_instances(work, clone, clone.children, clone.clone_max, clone.clone_node_max, place)
    if clone.is_promotable:
        choose_promoted(work, clone, place)
    clone.is_provisional = False
    clone.is_allocating = False
    clone.next_role = max((c.next_role for c in clone.children), default=Role.STOPPED)


def place_instances(
    work: Work,
    clone: Resource,
    children: list[Resource],
    total_max: int,
    node_max: int,
    place: Place,
) -> None:
    """Place instances (of a clone, or containers of a bundle) under the limits."""
    clone.clone_counts = {}
    usable = [
        name
        for name, score in clone.scores.items()
        if score >= 0 and work.node_by_name[name].can_run()
    ]
    share = max(1, total_max // len(usable)) if usable else 1
    share = min(share, node_max) if node_max else share
    instances = clone.placing_order = sort_instances(work, clone, children)
    placed = 0
    for each in sorted(instances, key=lambda child: any(part.failed for part in child.walk())):
        if placed >= total_max:
            break
        if _is_settled(each):
            continue
        current = _node_to_keep(work, clone, each, share)
        if current is not None and _try_to_stay(
            work, clone, each, current, node_max, len(usable), total_max - placed, place
        ):
            placed += 1
    for each in instances:
        if _is_settled(each):
            continue
        if placed >= total_max:
            for primitive in each.primitives():
                for name in primitive.scores:
                    primitive.scores[name] = MINUS_INFINITY
                    work.explain_score(primitive, name, MINUS_INFINITY, "clone-max", clone.id)
            place(work, each)
            continue
        if _place_instance(work, clone, each, None, node_max, place) is not None:
            placed += 1


def _is_settled(child: Resource) -> bool:
    return not child.is_provisional


def _first(child: Resource) -> Resource:
    return child.children[0] if child.kind is Kind.GROUP else child


def _node_to_keep(work: Work, clone: Resource, child: Resource, share: int) -> Node | None:
    """Return the node a healthy active instance is on, if it may stay there."""
    if not child.is_active() or not child.is_provisional:
        return None
    # An instance that only needs a demotion would be restarted if another one took its node.
    if any(each.failed and each.on_fail is not OnFail.DEMOTE for each in child.walk()):
        return None
    nodes = child.active_nodes()
    node = nodes[0]
    if not node.can_run():
        return None
    if clone.scores.get(node.name, MINUS_INFINITY) < 0:
        return None
    if clone.clone_counts.get(node.name, 0) >= share:
        return None
    return node


def _try_to_stay(
    work: Work,
    clone: Resource,
    child: Resource,
    current: Node,
    share: int,
    usable: int,
    wanted: int,
    place: Place,
) -> bool:
    """Place the instance on its current node, reserving better nodes for others; say if it did."""
    # Dependents may outweigh a finite negative score, and a new instance would then replace it.
    if _first(child).scores.get(current.name, MINUS_INFINITY) <= MINUS_INFINITY:
        return False
    counts = dict(clone.clone_counts)
    reserved = 0
    result = False
    while reserved < wanted:
        kept = [(each, work.keep_scores(each)) for each in child.walk()]
        node = _place_instance(work, clone, child, current, share, place, is_tentative=True)
        if node is current:
            result = True
            break
        if node is None and not child.is_provisional and not child.is_managed:
            result = True
            break
        unassign(work, child)
        for part, scores in kept:
            work.take_scores_back(part, scores)
        if node is None:
            break
        reserved += 1
        clone.clone_counts[node.name] = clone.clone_counts.get(node.name, 0) + 1
        if reserved >= wanted:
            break
    clone.clone_counts = counts
    if result:
        clone.clone_counts[current.name] = counts.get(current.name, 0) + 1
    return result


def _place_instance(
    work: Work,
    clone: Resource,
    child: Resource,
    prefer: Node | None,
    node_max: int,
    place: Place,
    *,
    is_tentative: bool = False,
) -> Node | None:
    """Place one instance on a node that is not full, and count it there."""
    members = child.primitives()
    for name in _first(child).scores:
        node = work.node_by_name[name]
        can_run = node.can_run()
        if name not in clone.scores or (can_run and clone.clone_counts.get(name, 0) >= node_max):
            for each in members:
                each.scores[name] = MINUS_INFINITY
                work.explain_score(each, name, MINUS_INFINITY, "clone-node-max", clone.id)
        elif (not can_run and node.bundle is None) or clone.scores[name] < 0:
            code = "clone-banned" if clone.scores[name] < 0 else "node-unusable"
            for each in members:
                if name in each.scores:
                    each.scores[name] = MINUS_INFINITY
                    work.explain_score(each, name, MINUS_INFINITY, code, clone.id)
    node_chosen = place(work, child, prefer, is_tentative=is_tentative)
    if node_chosen is not None:
        clone.clone_counts[node_chosen.name] = clone.clone_counts.get(node_chosen.name, 0) + 1
    return node_chosen


# Order of instances


def sort_instances(work: Work, clone: Resource, children: list[Resource]) -> list[Resource]:
    """Return the instances in the order in which they are placed.

    Allowed where it is, priority, active, on fewer nodes, its node usable,
    not failed, what its company thinks of the node, then the number.
    """
    return sorted(children, key=lambda child: _instance_key(work, clone, child))


def _instance_key(
    work: Work, clone: Resource, child: Resource
) -> tuple[int, int, int, int, int, int, int, int]:
    nodes = child.active_nodes()
    node = nodes[0] if nodes else None
    is_allowed = node is not None and _first(child).scores.get(node.name, MINUS_INFINITY) >= 0
    is_usable = node is not None and node.can_run()
    # What ran on a lost node is no better than what failed.
    failed = any(each.failed for each in child.walk()) or any(each.is_unclean for each in nodes)
    score = company_score(work, child, node.name) if node is not None else 0
    return (
        0 if node is None or is_allowed else 1,
        -child.priority,
        0 if node is not None else 1,
        len(nodes),
        0 if is_usable else 1,
        1 if failed else 0,
        -score,
        child.instance_number if child.instance_number >= 0 else child.replica,
    )


__all__ = ["log_scores", "place_clone", "place_instances", "sort_instances"]
