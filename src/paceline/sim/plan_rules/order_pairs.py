"""Mandatory orders, sets and groups, expanded to pairs of resources with their inverses."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import accumulate, combinations, pairwise, product

from paceline.cib.parse.attributes import score_or
from paceline.model.configuration import OrderConstraint
from paceline.model.snapshot import Snapshot
from paceline.model.values.booleans import parse_flag
from paceline.sim.plan_rules.resources import Resource, Resources
from paceline.sim.plan_rules.settings import holds

INVERSE = {"start": "stop", "stop": "start", "promote": "demote", "demote": "promote"}
RISING = ("start", "promote")


@dataclass(frozen=True, slots=True, kw_only=True)
class Pair:
    """`first` must finish `first_task` before `then` begins `then_task`."""

    source: str
    """The constraint or group, for reports."""
    first: Resource
    first_task: str
    then: Resource
    then_task: str
    is_per_node: bool = False
    """Only instances on the same node are ordered: interleaved clones, and cloned groups."""
    is_in_group: bool = False
    """Both are members of one group. If it is cloned, the order holds within each instance."""
    is_dependency: bool = False
    """One of the two needs the other to be up: "start or promote, then start or promote".

    Other orders only say what comes first where both happen. So do those in which `first` is one
    of several alternatives (`require-all=false`), and those between distant members of a group.
    """


def find_pairs(snapshot: Snapshot, resources: Resources) -> Iterator[Pair]:
    """Yield every mandatory order between two primitives."""
    for members in resources.groups:
        places = _places(members)
        for (first, one), (then, other) in combinations(zip(places, members, strict=True), 2):
            if first == then:
                continue
            between = [x for place, x in zip(places, members, strict=True) if first < place < then]
            if not all(each.is_managed for each in between):
                # Exemption: members after an unmanaged one depend on it alone (ADR 0012).
                continue
            for task in RISING:
                yield from _with_inverse(
                    Pair(
                        source=f"group of {one.name}", first=one, first_task=task, then=other,
                        then_task=task, is_per_node=one.cloning is not None,
                        is_in_group=True, is_dependency=not between,
                    )
                )  # fmt: skip
    lifetimes = dict(snapshot.configuration.lifetimes)
    for each in snapshot.configuration.constraints:
        rules = lifetimes.get(each.id)
        is_current = rules is None or any(holds(rule, snapshot.status.now_ms) for rule in rules)
        if isinstance(each, OrderConstraint) and _is_mandatory(each) and is_current:
            for pair in _pairs_of(each, resources):
                for way in _with_inverse(pair) if parse_flag(each.symmetrical, True) else (pair,):
                    yield replace(way, is_per_node=_is_interleaved(way))


def _places(members: tuple[Resource, ...]) -> list[int]:
    """Return each member's place in the order. Adjacent addresses of a service share one."""
    are_free = [each.is_service_address and each.is_managed for each in members]
    return list(accumulate((not (x and y) for x, y in pairwise(are_free)), initial=0))


def _is_interleaved(pair: Pair) -> bool:
    """Say whether the clone that depends on the other waits for the instance on its node only."""
    first, then = pair.first.cloning, pair.then.cloning
    if first is None or then is None:
        return False
    needed, follower = (first, then) if pair.first_task in RISING else (then, first)
    if pair.then_task in RISING and not then.is_interleaved:
        return False
    # With clone-min, so many instances on any nodes are enough.
    return follower.is_interleaved and not needed.instances_min


def _is_mandatory(order: OrderConstraint) -> bool:
    if order.kind:
        return order.kind.lower() not in ("optional", "serialize")
    return not order.score or score_or(order.score, 0) != 0


def _with_inverse(pair: Pair) -> Iterator[Pair]:
    yield pair
    if pair.first_task in INVERSE and pair.then_task in INVERSE:
        yield replace(
            pair,
            first=pair.then,
            first_task=INVERSE[pair.then_task],
            then=pair.first,
            then_task=INVERSE[pair.first_task],
        )


def _pairs_of(order: OrderConstraint, resources: Resources) -> Iterator[Pair]:
    for first_name, first_task, then_name, then_task, is_required in _named_pairs(order):
        firsts, thens = resources.parts.get(first_name, ()), resources.parts.get(then_name, ())
        for first, then in product(firsts, thens):
            if first is then:
                continue
            if not (_can_do(first, first_task) and _can_do(then, then_task)):
                # Exemption: an order about the promotion of what is not promotable says nothing.
                continue
            yield Pair(
                source=f"order {order.id}", first=first, first_task=first_task, then=then,
                then_task=then_task,
                is_dependency=is_required and first_task in RISING and then_task in RISING,
            )  # fmt: skip


def _can_do(resource: Resource, task: str) -> bool:
    is_promotable = resource.cloning is not None and resource.cloning.promoted_max is not None
    return is_promotable or task not in ("promote", "demote")


def _named_pairs(order: OrderConstraint) -> Iterator[tuple[str, str, str, str, bool]]:
    """Yield first, its task, then, its task, and whether that first is required."""
    if not order.sets:
        task = order.first_action or "start"
        yield order.first, task, order.then, order.then_action or task, order.requires_all
    for each in order.sets:
        task = each.action or "start"
        for first, then in pairwise(each.resources) if each.is_sequential else ():
            yield first, task, then, task, True
    for before, after in pairwise(order.sets):
        # Two sequential sets are one chain: the last of the one comes before the first of the next.
        firsts = before.resources[-1:] if before.is_sequential else before.resources
        thens = after.resources[:1] if after.is_sequential else after.resources
        for first, then in product(firsts, thens):
            tasks = before.action or "start", after.action or "start"
            yield first, tasks[0], then, tasks[1], before.requires_all
