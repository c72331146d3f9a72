"""How one primitive gets its node: it hears everybody it is tied to, then chooses."""

from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.placement.colocation import (
    apply_to_dependent,
    has_influence,
    note_heard,
    this_with,
    with_this,
)
from paceline.scheduler.placement.long_groups import add_followers
from paceline.scheduler.placement.node_order import find_best_node, sort_nodes
from paceline.scheduler.placement.utilization import consume, filter_by_capacity, release
from paceline.scheduler.state.remote import expect_connected
from paceline.scheduler.work import Colocation, Node, Place, Resource, Role, Work


def place_primitive(
    work: Work, rsc: Resource, place: Place, prefer: Node | None, *, is_tentative: bool
) -> Node | None:
    """Place a primitive: hear everybody it is tied to, then choose."""
    parent = rsc.parent
    if parent is not None and not parent.is_allocating and parent.is_provisional:
        place(work, parent)
    if not rsc.is_provisional:
        return rsc.assigned
    if rsc.is_allocating:
        return None
    rsc.is_allocating = True
    _hear_partners(work, rsc, place)
    if rsc.next_role is Role.STOPPED:
        # On every node there is, also those that it had no score for.
        for each in work.narrowed.get(rsc, work.nodes):
            rsc.scores[each.name] = MINUS_INFINITY
            work.explain_score(rsc, each.name, MINUS_INFINITY, "not-wanted", rsc.id)
    log_scores(work, rsc)
    _decide(work, rsc, prefer, is_tentative=is_tentative)
    rsc.is_allocating = False
    return rsc.assigned


def log_scores(work: Work, rsc: Resource) -> None:
    """Keep the scores that the choice is made by, for whoever wants to see them."""
    if rsc.is_removed:
        return
    work.choices.append((rsc.id, dict(rsc.scores)))
    if work.reasons is not None:
        for name in rsc.scores:
            work.reasons.keep_table(rsc.id, name)


def _hear_partners(work: Work, rsc: Resource, place: Place) -> None:
    if rsc.parent is None and not rsc.this_with and not rsc.with_this:
        return
    mine, others = this_with(rsc), with_this(rsc)
    for is_mandatory in (True, False):
        for each in mine:
            if each.is_mandatory is is_mandatory:
                _hear_primary(work, rsc, each, place)
        for each in others:
            if each.is_mandatory is is_mandatory and has_influence(each):
                _hear_dependent(work, rsc, each)


def _hear_primary(work: Work, rsc: Resource, c: Colocation, place: Place) -> None:
    primary = c.primary
    if primary.is_provisional:
        place(work, primary)
    apply_to_dependent(work, rsc, primary, c)


def _hear_dependent(work: Work, rsc: Resource, c: Colocation) -> None:
    before = rsc.scores
    rsc.is_merging = True
    rsc.scores = add_followers(work, before, c)
    rsc.is_merging = False
    note_heard(work, rsc, before, c)


def _decide(work: Work, rsc: Resource, prefer: Node | None, *, is_tentative: bool) -> None:
    if not rsc.is_managed:
        node = rsc.running_on[0] if rsc.running_on else None
        if node is None:
            assign(work, rsc, None)
        else:
            rsc.next_role = rsc.role
            assign(work, rsc, node, force=True)
            rsc.next_role = rsc.role
        return
    if work.options.stop_all:
        assign(work, rsc, None)
        return
    node = choose(work, rsc, prefer)
    if node is not None and rsc in work.working_addresses:
        node = _choose_serving(work, rsc, node)
    if node is None and is_tentative:
        return
    assign(work, rsc, node)


def _choose_serving(work: Work, rsc: Resource, best: Node) -> Node:
    """Keep a working address off a node that could not serve its clients, if it has another."""
    address = work.working_addresses[rsc]
    if best not in address.lacks:
        return best
    usable = [x for x in sort_nodes(work, rsc) if x.can_run() and rsc.scores[x.name] >= 0]
    if not (ready := [each for each in usable if each not in address.lacks]):
        return best
    work.working_addresses[rsc] = address._replace(awaited=best)
    return max(ready, key=lambda each: (rsc.scores[each.name], each is address.holder))


def choose(work: Work, rsc: Resource, prefer: Node | None) -> Node | None:
    """Return the best node by the scores as they stand, None where no node is possible."""
    roomiest = filter_by_capacity(work, rsc)
    prefer = prefer or roomiest
    if rsc.partial_target is not None and (rsc.is_remote_connection or work.is_live):
        # It is halfway there. On any other node it would have to restart.
        prefer = rsc.partial_target
    best = find_best_node(work, rsc)
    if best is None:
        return None
    best_score = rsc.scores[best.name]
    if prefer is not None:
        score = rsc.scores.get(prefer.name, MINUS_INFINITY)
        if score >= best_score and score >= 0 and prefer.can_run():
            return prefer
    if best_score > 0 and not (rsc.clone is not None and rsc.clone.is_unique):
        current = rsc.current_node
        if (
            current is not None
            and current is not best
            and rsc.scores.get(current.name) == best_score
            and current.can_run()
        ):
            return current
    return best


def assign(work: Work, rsc: Resource, node: Node | None, *, force: bool = False) -> None:
    """Make the placement final: count it on the node and settle the next role."""
    rsc.is_provisional = False
    if (node is not None and not force) and (
        not node.can_run() or rsc.scores.get(node.name, MINUS_INFINITY) < 0
    ):
        node = None
    if node is None:
        rsc.assigned = None
        rsc.next_role = Role.STOPPED
        return
    rsc.assigned = node
    if rsc.remote_node is not None:
        expect_connected(rsc.remote_node)
    if rsc.next_role is Role.UNKNOWN:
        rsc.next_role = Role.UNPROMOTED if rsc.is_promotable else Role.STARTED
    node.assigned_count += 1
    consume(work, rsc, node)


def unassign(work: Work, rsc: Resource) -> None:
    """Take a placement back, so that it can be tried again."""
    for each in rsc.walk():
        if each.assigned is not None:
            each.assigned.assigned_count -= 1
            release(work, each, each.assigned)
            each.assigned = None
        each.is_provisional = True
        each.next_role = each.base_role
