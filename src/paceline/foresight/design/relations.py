"""What groups and constraints guarantee: which resources share a node, and which start first."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import pairwise, product
from typing import NamedTuple

from paceline.cib.constraint_sets import colocation_links, order_links
from paceline.cib.edit.operations import modern_role
from paceline.cib.parse.attributes import score_or
from paceline.foresight.design.agents import Purpose
from paceline.foresight.design.members import Member, fixed_values
from paceline.model.configuration import (
    ColocationConstraint,
    Configuration,
    Group,
    OrderConstraint,
)
from paceline.model.values.booleans import parse_flag
from paceline.model.values.scores import INFINITY

PROMOTED = "Promoted"


class Place(NamedTuple):
    """The nodes where a top-level resource runs, or where it is promoted."""

    top: str
    is_promoted: bool = False


class Colocation(NamedTuple):
    """Two resources of a colocation constraint, with their roles."""

    id: str
    dependent: str
    dependent_role: str
    primary: str
    primary_role: str
    score: int


class Order(NamedTuple):
    """Two resources of an order constraint. `then` is started or promoted after `first`."""

    id: str
    first: str
    then: str
    waits_for_promotion: bool
    is_mandatory: bool
    joins_starts: bool


class Relations:
    """The guarantees between the primitives of one configuration.

    Mandatory colocations join places into classes that always share their nodes. A clone with
    several instances joins no single resource to another: each may be beside a different instance.
    """

    def __init__(self, configuration: Configuration, members: Sequence[Member]) -> None:
        """Index the groups and constraints."""
        self._named: dict[str, list[Member]] = {}
        for member in members:
            for name in {member.id, member.group, member.top} - {""}:
                self._named.setdefault(name, []).append(member)
        self._parents: dict[Place, Place] = {}
        self._direct: dict[frozenset[str], Colocation] = {}
        self._colocated: dict[str, set[str]] = {}
        self._loose = _groups_without(configuration, "collocated")
        crossing = [pair for each in _colocations(configuration) if (pair := self._colocate(each))]
        self._beside: dict[Place, set[Place]] = {}
        for one, other in crossing:
            self._beside.setdefault(self._class(one), set()).add(self._class(other))
            self._beside.setdefault(self._class(other), set()).add(self._class(one))
        self._in_class: dict[tuple[Place, Purpose | None], list[Member]] = {}
        for member in members:
            for is_promoted in (False, True) if member.is_promotable else (False,):
                place = self._class(self._place(member, is_promoted))
                for purpose in (member.purpose, None):
                    self._in_class.setdefault((place, purpose), []).append(member)
        self.orders = tuple(
            each
            for each in _orders(configuration)
            if each.first in self._named and each.then in self._named
        )
        self._next = successors(configuration, members, self.orders, self.named)
        self._previous: dict[str, list[str]] = {}
        for first, following in self._next.items():
            for then in following:
                self._previous.setdefault(then, []).append(first)
        self._later: dict[str, set[str]] = {}

    def named(self, name: str) -> Sequence[Member]:
        """Return the primitives that the id of a primitive, group or clone stands for."""
        return self._named.get(name, ())

    def is_with(self, member: Member, other: Member, *, promoted: bool = False) -> bool:
        """Say whether `member` always runs on a node where `other` runs, or is promoted."""
        if member.top == other.top and member.group not in self._loose:
            return True
        return not self._classes(member).isdisjoint(
            self._class(self._place(other, each))
            for each in ((True,) if promoted else (False, True))
        )

    def company(self, member: Member, *purposes: Purpose) -> Iterator[Member]:
        """Yield the primitives that always run on a node of `member`, itself included.

        If `purposes` are given, only those that have one of them.
        """
        for key in product(sorted(self._classes(member)), purposes or (None,)):
            yield from self._in_class.get(key, ())

    def related(self, member: Member) -> set[str]:
        """Return the ids of the primitives that it is colocated with, or starts before or after."""
        tops = self._colocated.get(member.top, ())
        colocated = {each.id for top in tops for each in self.named(top)}
        return colocated | _reached(self._next, member.id) | _reached(self._previous, member.id)

    def find_colocation(self, member: Member, other: Member) -> Colocation | None:
        """Return a colocation between the two or their parents, whatever its score."""
        return self._direct.get(frozenset((member.top, other.top)))

    def starts_after(self, member: Member, other: Member) -> bool:
        """Say whether groups and orders make `member` start after `other`."""
        if other.id not in self._later:
            self._later[other.id] = _reached(self._next, other.id)
        return member.id in self._later[other.id]

    def _place(self, member: Member, is_promoted: bool) -> Place:
        name = member.id if member.group in self._loose else member.top
        return Place(name, is_promoted and member.is_promotable)

    def _class(self, place: Place) -> Place:
        while (parent := self._parents.get(place, place)) != place:
            self._parents[place] = self._parents.get(parent, parent)
            place = parent
        return place

    def _classes(self, member: Member) -> set[Place]:
        own = {self._class(self._place(member, each)) for each in (False, True)}
        return own.union(*(self._beside.get(each, ()) for each in own))

    def _colocate(self, colocation: Colocation) -> tuple[Place, Place] | None:
        """Join the two places; return them instead if one has several nodes and the other one."""
        if colocation.dependent not in self._named or colocation.primary not in self._named:
            return None
        one, other = self._named[colocation.dependent][0], self._named[colocation.primary][0]
        self._direct.setdefault(frozenset((one.top, other.top)), colocation)
        self._colocated.setdefault(one.top, set()).add(other.top)
        self._colocated.setdefault(other.top, set()).add(one.top)
        if colocation.score < INFINITY:
            return None
        here = self._place(one, modern_role(colocation.dependent_role) == PROMOTED)
        there = self._place(other, modern_role(colocation.primary_role) == PROMOTED)
        if _has_one_node(one, here) != _has_one_node(other, there):
            return here, there
        self._parents[self._class(here)] = self._class(there)
        return None


def successors(
    configuration: Configuration,
    members: Sequence[Member],
    orders: Sequence[Order],
    named: Callable[[str], Sequence[Member]],
) -> dict[str, list[str]]:
    """Return what starts directly after each primitive. `#N` stands for `orders[N]`."""
    unordered = _groups_without(configuration, "ordered")
    found: dict[str, list[str]] = {}
    for before, after in pairwise(members):
        if before.group and before.group == after.group and before.group not in unordered:
            found.setdefault(before.id, []).append(after.id)
    for number, order in enumerate(orders):
        link = f"#{number}"  # One vertex for the order keeps the graph linear in size.
        found[link] = [each.id for each in named(order.then)]
        for first in named(order.first):
            found.setdefault(first.id, []).append(link)
    return found


def _reached(edges: Mapping[str, Sequence[str]], start: str) -> set[str]:
    seen: set[str] = set()
    queue = [start]
    while queue:
        new = [each for each in edges.get(queue.pop(), ()) if each not in seen]
        seen.update(new)
        queue.extend(new)
    return seen


def _has_one_node(member: Member, place: Place) -> bool:
    if place.is_promoted:
        meta = member.clone_meta
        return meta.get("promoted-max", meta.get("master-max", "1")) == "1"
    return not member.has_copies


def _groups_without(configuration: Configuration, option: str) -> frozenset[str]:
    return frozenset(
        each.id
        for each in configuration.resources
        if isinstance(each, Group) and not parse_flag(fixed_values(each.meta).get(option), True)
    )


def _colocations(configuration: Configuration) -> Iterator[Colocation]:
    """Yield the pairs of every colocation. One by node attribute does not mean the same node."""
    for each in configuration.constraints:
        if not isinstance(each, ColocationConstraint):
            continue
        most = INFINITY if each.node_attribute in ("", "#uname") else 0
        score = min(each.score, most)
        if not each.sets:
            roles = each.dependent_role, each.primary_role
            yield Colocation(each.id, each.dependent, roles[0], each.primary, roles[1], score)
        for link in colocation_links(each, each.sets):
            roles, score = (link.dependent_role, link.primary_role), min(link.score, most)
            for dependent, primary in link.pairs():
                yield Colocation(each.id, dependent, roles[0], primary, roles[1], score)


def _orders(configuration: Configuration) -> Iterator[Order]:
    """Yield the pairs of every order that says what starts first."""
    for each in configuration.constraints:
        if not isinstance(each, OrderConstraint):
            continue
        kind = each.kind.lower()
        is_mandatory = kind == "mandatory" if kind else score_or(each.score, INFINITY) > 0
        for first, first_action, then, then_action in _ordered_pairs(each):
            if kind != "serialize" and not {first_action, then_action} & {"stop", "demote"}:
                promoted = first_action == "promote"
                starts = (then_action or first_action) in ("", "start")
                yield Order(each.id, first, then, promoted, is_mandatory, starts)


def _ordered_pairs(order: OrderConstraint) -> Iterator[tuple[str, str, str, str]]:
    if not order.sets:
        yield order.first, order.first_action, order.then, order.then_action
    for one, other in order_links(order.sets):
        for first, then in product(one.resources, other.resources):
            yield first, one.action, then, other.action
