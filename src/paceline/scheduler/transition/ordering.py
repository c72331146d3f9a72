"""Phase: ties from collectives and from order constraints.

A collective has helper steps: *start* before its parts start, *running* after; the same for stop,
promote and demote. What is required of a helper step is required of the parts, and it is required
or possible itself as its parts are (`spread`).
"""

import itertools

from msgspec.structs import replace

from paceline.cib.constraint_sets import order_links
from paceline.cib.options.service_meta import SERVICE
from paceline.model.configuration import OrderConstraint, ResourceSet
from paceline.model.stateless import ADDRESS_AGENT
from paceline.scheduler.actions import (
    DONE_TASK,
    INVERSE,
    NO_PARTNER,
    get_action,
    is_in_flight,
    pseudo,
    tie,
)
from paceline.scheduler.state.constraints import find_resource, is_symmetrical, order_kind
from paceline.scheduler.state.remote import goes_with_container
from paceline.scheduler.transition.propagate_flags import is_required
from paceline.scheduler.work import Action, Kind, Node, Resource, Role, Tie, Work

ANY_OF_SET = "one-or-more"
"""The step that is done when one of a set is."""
TASKS = ("start", "stop", "promote", "demote")
RISING = ("start", "promote")


def make_collective_actions(work: Work, rsc: Resource) -> None:
    """Create the helper steps of a collective, innermost first, and tie the parts to them."""
    for child in rsc.children:
        if child.kind is not Kind.PRIMITIVE:
            make_collective_actions(work, child)
    if rsc.kind is Kind.PRIMITIVE:
        return
    tasks = TASKS if rsc.is_promotable or rsc.kind is Kind.BUNDLE else TASKS[:2]
    for task in tasks:
        begin, done = _helper(work, rsc, task), _helper(work, rsc, DONE_TASK[task])
        tie(begin, done, Tie.ORDER)
        for child in rsc.children:
            if (rsc.kind is Kind.BUNDLE and child.kind is Kind.PRIMITIVE) and (
                not child.is_bundle_container
            ):
                continue
            for part_begin, part_done in _parts(child, task):
                _adopt(begin, part_begin)
                tie(begin, part_begin, Tie.ORDER)
                if task != "start" or not child.is_timer:
                    _adopt(done, part_done)
                    tie(part_done, done, Tie.ORDER)
    if rsc.kind is Kind.GROUP:
        _tie_group(work, rsc)
    elif rsc.kind is Kind.CLONE or rsc.is_promotable:
        _tie_clone(work, rsc)


def _helper(work: Work, rsc: Resource, task: str) -> Action:
    action = get_action(work, rsc, task, None)
    action.is_summary = True
    # A group is up when all of it is; it begins with whatever part can.
    action.needs_all = rsc.kind is Kind.GROUP and task not in TASKS
    if rsc.kind is Kind.CLONE and task in ("running", "promoted"):
        action.min_first = rsc.clone_min
    return action


def _parts(child: Resource, task: str) -> list[tuple[Action, Action]]:
    if child.kind is Kind.PRIMITIVE:
        return [(each, each) for each in child.actions_of(task)]
    begin, done = child.find_action(task), child.find_action(DONE_TASK[task])
    return [(begin, done)] if begin is not None and done is not None else []


def _adopt(collective: Action, part: Action) -> None:
    if part not in collective.children:
        collective.children.append(part)
        part.parents.append(collective)


def _tie_group(work: Work, rsc: Resource) -> None:
    """Members start after, and stop before, those of the stage before them."""
    stopped, begin = rsc.find_action("stopped"), rsc.find_action("start")
    if stopped is not None and begin is not None:
        tie(stopped, begin, Tie.ORDER)
    if not rsc.is_ordered:
        return
    rsc.stages = _find_stages(rsc)
    last_active: list[Resource] = []
    for earlier, stage in itertools.pairwise([[], *rsc.stages]):
        for child in stage:
            for before in earlier:
                _start_after(work, before, child, is_promotable=rsc.is_promotable)
            for before in last_active:
                _stop_before(child, before)
        last_active = [each for each in stage if each.is_active()] or last_active
    _order_demotions(rsc)
    _follow_flights(rsc)
    _hold_starts(rsc)


def _find_stages(group: Resource) -> list[list[Resource]]:
    """Return the members in their order. Adjacent addresses of a service share one stage.

    `service add` has checked that each node is in the network of each address, so none needs
    another. That is not known of one added by hand. An unmanaged one holds those before it.
    """
    if SERVICE not in group.extra_meta:
        return [[each] for each in group.children]

    def key(member: Resource) -> str:
        is_own = member.agent == ADDRESS_AGENT and f"{member.id}-".startswith(f"{group.id}-ip-")
        return "" if is_own and member.is_managed else member.id

    return [list(stage) for _, stage in itertools.groupby(group.children, key)]


def _start_after(work: Work, before: Resource, member: Resource, *, is_promotable: bool) -> None:
    work.orders.append((member, "stop", before, "stop"))
    for task in RISING if is_promotable else ("start",):
        for first in first_actions(work, before, task):
            for then in member.actions_of(task):
                tie(first, then, Tie.ORDER | Tie.FIRST_REQUIRES_THEN | Tie.BLOCKS)


def _stop_before(member: Resource, before: Resource) -> None:
    for task in ("stop", "demote"):
        for then in before.actions_of(task):
            for first in member.actions_of(task):
                tie(first, then, Tie.ORDER | Tie.THEN_REQUIRES_FIRST)
            if member.is_active() and not member.is_managed:
                # What a later member runs on would be taken from under it.
                then.block(f"{member.id} is not managed")


def _order_demotions(group: Resource) -> None:
    """Demote members in reverse order, also across an active member that is not promoted."""
    demotions = [found for child in group.children if (found := child.actions_of("demote"))]
    for earlier, later in itertools.pairwise(demotions):
        for first, then in itertools.product(later, earlier):
            tie(first, then, Tie.ORDER)


def _follow_flights(group: Resource) -> None:
    """Let all later members wait for a start or promotion in flight.

    It does not restart a next member that is already up, so that member cannot pass the order on.
    """
    for index, stage in enumerate(group.stages):
        for flight in (x for member in stage for x in member.actions if is_in_flight(x)):
            for later in group.stages[index + 2 :] if flight.task in RISING else ():
                for then in (x for member in later for x in member.actions_of(flight.task)):
                    tie(flight, then, Tie.ORDER)


def _hold_starts(group: Resource) -> None:
    """Who would have to stop first, to start after the one before it, but cannot, holds that."""
    holder: Resource | None = None
    for before, member in reversed(list(itertools.pairwise(group.children))):
        if not member.is_active():
            holder = None
        elif not member.is_managed:
            holder = member
        for start in before.actions_of("start"):
            if holder is not None and start.node not in before.running_on:
                start.block(f"{holder.id} is not managed")


def _tie_clone(work: Work, rsc: Resource) -> None:
    def chain(*names: str) -> None:
        first, then = rsc.find_action(names[0]), rsc.find_action(names[1])
        if first is not None and then is not None:
            tie(first, then, Tie.ORDER)

    chain("stopped", "start")
    if rsc.is_promotable:
        chain("demoted", "stop")
        chain("demoted", "start")
        chain("demoted", "promote")
        chain("stopped", "promote")
        chain("running", "promote")


def order_instances(work: Work) -> None:
    """Let the instances of ordered clones rise one after the other, and go down in reverse.

    This looks at those only that do something: who stays as it is stands in nobody's way.
    """
    for rsc in work.walk():
        if rsc.kind is not Kind.CLONE or not rsc.is_ordered:
            continue
        instances = sorted(rsc.children, key=lambda child: child.instance_number)
        for task in ("start", "promote"):
            parts = [part for child in instances for part in _parts(child, task)]
            rising = [part for part in parts if is_required(part[1])]
            for (_, done), (then, _) in itertools.pairwise(rising):
                tie(done, then, Tie.ORDER)
        for task in ("stop", "demote"):
            falling = [part for child in instances for part in _parts(child, task)]
            required = [part for part in falling if is_required(part[0])]
            for (begin, _), (_, later_done) in itertools.pairwise(required):
                tie(later_done, begin, Tie.ORDER)


# Order constraints


def apply_orders(work: Work) -> None:
    """Tie actions as the order constraints say, and what is in a container to the container."""
    for top in work.resources:
        if top.kind is Kind.BUNDLE:
            _order_replicas(work, top)
        for rsc in top.walk():
            if rsc.container is not None and goes_with_container(rsc):
                order_pair(work, rsc.container, "start", rsc, "start", "mandatory", True)
    for each in work.snapshot.configuration.constraints:
        if not isinstance(each, OrderConstraint):
            continue
        kind = order_kind(work, each)
        symmetrical = is_symmetrical(each, kind)
        if each.sets:
            _order_sets(work, each, kind, symmetrical)
            continue
        first, then = find_resource(work, each.first), find_resource(work, each.then)
        if first is None or then is None:
            continue
        first_task = each.first_action or "start"
        if kind == "optional" and first.clone_min and first_task == "start":
            # So many instances must run for whoever comes after the clone, by whatever order.
            then_task = each.then_action or first_task
            _order(work, first, first_task, then, then_task, Tie.ORDER | Tie.BLOCKS, True)
        order_pair(
            work,
            first,
            first_task,
            then,
            each.then_action or first_task,
            kind,
            symmetrical,
            requires_all=each.requires_all,
        )


def _order_replicas(work: Work, bundle: Resource) -> None:
    """Address, then container, then connection; stops the other way round.

    What is inside follows the connection as on every guest node (`remote_ordering`). A container
    needs its address to start, but runs on while the address is restarted.
    """
    for replica in bundle.replicas:
        container = replica.container
        if replica.address is not None:
            _order(work, replica.address, "start", container, "start", Tie.ORDER | Tie.BLOCKS, True)
            _order(work, container, "stop", replica.address, "stop", Tie.ORDER, True)
        if replica.connection is not None:
            order_pair(work, container, "start", replica.connection, "start", "mandatory", True)


def order_pair(
    work: Work,
    first: Resource,
    first_task: str,
    then: Resource,
    then_task: str,
    kind: str,
    symmetrical: bool,
    *,
    requires_all: bool = True,
) -> None:
    """Tie one resource's action before another's, and the inverse actions the other way round."""
    if first is then:
        return
    work.orders.append((first, first_task, then, then_task))
    _order(
        work,
        first,
        first_task,
        then,
        then_task,
        _forward(kind, symmetrical, then_task),
        requires_all,
    )
    if symmetrical and first_task in INVERSE and then_task in INVERSE:
        if kind != "mandatory" and _is_notified_bundle(then):
            # It would only wait for the other to begin, and that is not asked for here.
            return
        flags = Tie.ORDER | Tie.IF_FIRST_UNMIGRATABLE
        if kind == "mandatory" and first_task in ("start", "promote"):
            # Nobody has to stop only because something that should have stopped before it starts.
            flags = Tie.ORDER | Tie.THEN_REQUIRES_FIRST
        elif kind == "mandatory":
            flags = Tie.ORDER | Tie.STUCK_BLOCKS
        work.orders.append((then, INVERSE[then_task], first, INVERSE[first_task]))
        _order(work, then, INVERSE[then_task], first, INVERSE[first_task], flags, requires_all)


def _forward(kind: str, symmetrical: bool, then_task: str) -> int:
    match kind:
        case "optional":
            return Tie.ORDER
        case "serialize":
            return Tie.ORDER | Tie.SERIALIZE
    if not symmetrical:
        return Tie.ORDER | Tie.ASYMMETRIC
    flags = Tie.ORDER | Tie.FIRST_REQUIRES_THEN
    if then_task in ("start", "promote"):
        flags |= Tie.BLOCKS
    return flags


def first_actions(work: Work, rsc: Resource, task: str) -> list[Action]:
    """Return the actions that are done when `rsc` did `task`; an impossible one if it will not."""
    if rsc.kind is not Kind.PRIMITIVE:
        name = task if _is_notified_bundle(rsc) else DONE_TASK.get(task, task)
        done = rsc.find_action(name)
        return [done] if done is not None else []
    found = rsc.actions_of(task)
    if found or task not in ("start", "promote"):
        return found
    if task == "start" and rsc.next_role > Role.STOPPED and rsc.assigned is not None:
        return []
    if task == "promote" and not rsc.is_promotable:
        return []
    return [get_action(work, rsc, task, None)]


def _is_notified_bundle(rsc: Resource) -> bool:
    """Say whether it is a bundle whose instances are told of each other.

    In Pacemaker, who is ordered after such a bundle only waits for it to begin. A mandatory order
    here also waits for the resource inside (`_order`).
    """
    return rsc.kind is Kind.BUNDLE and any(child.is_notified for child in rsc.children)


def then_actions(rsc: Resource, task: str) -> list[Action]:
    """Return the actions with which `rsc` begins `task`."""
    if rsc.kind is not Kind.PRIMITIVE:
        begin = rsc.find_action(task)
        return [begin] if begin is not None else []
    return rsc.actions_of(task)


def _order(
    work: Work,
    first: Resource,
    first_task: str,
    then: Resource,
    then_task: str,
    flags: int,
    requires_all: bool,
) -> None:
    is_some = first.kind is Kind.CLONE and first_task in ("start", "promote")
    if is_some and (first.clone_min or not requires_all) and flags & Tie.FIRST_REQUIRES_THEN:
        flags = Tie.ORDER | Tie.BLOCKS
    elif requires_all and _interleaves(first, first_task, then, then_task):
        _order_interleaved(work, first, first_task, then, then_task, flags)
        # The helper steps are ordered all the same; only what is required goes by instance.
        flags = Tie.ORDER
    for one in first_actions(work, first, first_task):
        for other in then_actions(then, then_task):
            tie(one, other, flags)
    if flags & Tie.MANDATORY and _is_notified_bundle(first):
        inside = next(child for child in first.children if child.is_notified)
        for one in first_actions(work, inside, first_task):
            for other in then_actions(then, then_task):
                tie(one, other, Tie.ORDER)


def _interleaves(first: Resource, first_task: str, then: Resource, then_task: str) -> bool:
    """Say whether the order goes by node; the clone that needs the other one decides.

    It does not where some instances of that other one are enough: those elsewhere will do, too.
    """
    has_instances = (Kind.CLONE, Kind.BUNDLE)
    if first.kind not in has_instances or then.kind not in has_instances:
        return False
    is_falling = first_task in ("stop", "demote")
    follower, needed = (first, then) if is_falling else (then, first)
    if is_falling and then_task not in ("stop", "demote") and not then.is_interleaved:
        # A clone that is not interleaved starts after the stops on all nodes.
        return False
    return follower.is_interleaved and not needed.clone_min


def _order_interleaved(
    work: Work, first: Resource, first_task: str, then: Resource, then_task: str, flags: int
) -> None:
    """Each instance waits for the one on its own node only."""
    is_current = first_task in ("stop", "demote")
    by_node: dict[str, list[Resource]] = {}
    for child in _instances(first, first_task):
        for node in _where(child, is_current):
            by_node.setdefault(node.name, []).append(child)
    for child in _instances(then, then_task):
        is_here = then_task in ("stop", "demote")
        for node in _where(child, is_here):
            partners = by_node.get(node.name, [])
            for partner in partners:
                for one in first_actions(work, partner, first_task):
                    if one.node is not None and one.node is not node and one.node.bundle is None:
                        continue
                    for other in then_actions(child, then_task):
                        tie(one, other, flags)
            # Where no instance runs, none has to stop first.
            is_needed = flags & (Tie.BLOCKS | Tie.ASYMMETRIC) and not is_current
            if is_needed and not partners and then_task in ("start", "promote"):
                _block_without_partner(work, child, then_task, flags)


def _block_without_partner(work: Work, child: Resource, task: str, flags: int) -> None:
    """Keep an instance from rising; under an asymmetric order, what is up already stays up."""
    for action in then_actions(child, task):
        for part in _leaves(action):
            if flags & Tie.BLOCKS:
                part.block(NO_PARTNER)
            else:
                tie(pseudo(work, NO_PARTNER, runnable=False), part, flags)


def _instances(rsc: Resource, task: str) -> list[Resource]:
    """Return the instances that do a task: of a bundle its containers, or what is inside them."""
    if rsc.kind is not Kind.BUNDLE:
        return rsc.children
    if task in ("promote", "demote"):
        return [each.instance for each in rsc.replicas if each.instance is not None]
    return [each.container for each in rsc.replicas]


def _leaves(action: Action) -> list[Action]:
    if not action.is_summary:
        return [action]
    return [leaf for child in action.children for leaf in _leaves(child)]


def _where(child: Resource, is_current: bool) -> list[Node]:
    """Return the nodes an instance is on; what is in a bundle's container is where that is."""
    if child.bundle is not None and child.replica >= 0:
        child = child.bundle.replicas[child.replica].container
    if is_current:
        return child.active_nodes()
    nodes: dict[str, Node] = {}
    for each in child.primitives():
        if each.assigned is not None:
            nodes.setdefault(each.assigned.name, each.assigned)
    return list(nodes.values())


# Sets


def _order_sets(work: Work, constraint: OrderConstraint, kind: str, symmetrical: bool) -> None:
    known = [
        replace(
            each, resources=tuple(x for x in each.resources if find_resource(work, x) is not None)
        )
        for each in constraint.sets
    ]
    for first, then in order_links(known, is_serialized=kind == "serialize"):
        _order_between(work, first, then, kind, symmetrical)


def _members(work: Work, each: ResourceSet) -> list[Resource]:
    found = (find_resource(work, name) for name in each.resources)
    return [rsc for rsc in found if rsc is not None]


def _order_between(
    work: Work, first_set: ResourceSet, then_set: ResourceSet, kind: str, symmetrical: bool
) -> None:
    first_task, then_task = first_set.action or "start", then_set.action or "start"
    firsts, thens = _members(work, first_set), _members(work, then_set)
    if not first_set.requires_all:
        _order_some(work, firsts, first_task, thens, then_task)
        if symmetrical and first_task in INVERSE and then_task in INVERSE:
            # A start that a mandatory order puts second also holds a live migration back.
            is_binding = kind == "mandatory" and (first_task == "stop" or then_task not in RISING)
            flags = Tie.ORDER | (Tie.STUCK_BLOCKS if is_binding else 0)
            for first in firsts:
                for then in thens:
                    work.orders.append((then, INVERSE[then_task], first, INVERSE[first_task]))
                    _order(work, then, INVERSE[then_task], first, INVERSE[first_task], flags, True)
        return
    for first in firsts:
        for then in thens:
            order_pair(work, first, first_task, then, then_task, kind, symmetrical)


def _order_some(
    work: Work, firsts: list[Resource], first_task: str, thens: list[Resource], then_task: str
) -> None:
    """Any one of the first set will do."""
    point = pseudo(work, ANY_OF_SET)
    point.is_summary = True
    point.min_first = 1
    flags = Tie.ORDER | Tie.BLOCKS
    for first in firsts:
        actions = first_actions(work, first, first_task)
        if first_task in RISING:
            work.orders.extend((first, first_task, then, then_task) for then in thens)
        elif not actions:
            # It is down already, and one is enough.
            flags = Tie.ORDER
        for action in actions:
            _adopt(point, action)
            tie(action, point, Tie.ORDER)
    for then in thens:
        for action in then_actions(then, then_task):
            tie(point, action, flags)
