"""Compare the parts of two plans, and return the commands that apply the difference. Pure.

Only what differs between the plans is changed, so what the user has set with `pcs` is kept.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import groupby

from paceline.commands.service.lookup import parameter_of
from paceline.commands.service.parts import (
    MEMBERS_ONE_BY_ONE_MAX,
    Colocation,
    Operation,
    Order,
    Part,
    Resource,
    Words,
    create_and_join,
    operation_words,
    pairs,
    render,
    resources_in,
)
from paceline.commands.service.recipe import ADDRESS_AGENT
from paceline.model.configuration import Configuration, Primitive
from paceline.model.idle_monitors import IDLE_INTERVAL
from paceline.model.resource_tree import own_meta, primitives_in

_ADDRESS_PARAMETERS = ("ip", "cidr_netmask", "nic")


def has_same_structure(old: Sequence[Part], new: Sequence[Part]) -> bool:
    """Say whether `resource_changes` covers all that differs between two plans."""
    common = resources_in(old).keys() & resources_in(new).keys()
    return _structure(old, common) == _structure(new, common)


def _structure(parts: Sequence[Part], common: set[str]) -> list[object]:
    return [
        (replace(each, parameters={}, meta={}, operations=()), [*map(_identity, each.operations)])
        if isinstance(each, Resource)
        else each
        for each in parts
        if not isinstance(each, Resource) or each.id in common
    ]


def _identity(operation: Operation) -> tuple[str, str]:
    """`resource update` finds the operation to change by these."""
    return operation.name, operation.options.get("role", "")


def resource_changes(
    old: Sequence[Part], new: Sequence[Part], present: Mapping[str, Primitive]
) -> Iterator[Words]:
    """Yield the commands that create, change and delete primitives, and tie new ones to others."""
    were, wanted = resources_in(old), resources_in(new)
    successors: dict[str, str] = {}

    def kind_of(resource: Resource) -> tuple[str, bool]:
        return resource.group, resource.id not in present and resource.id not in were

    # From the last to the first, so that a new member of a group has its successor.
    for (group, is_new), found in groupby(reversed(wanted.values()), kind_of):
        run = list(found)
        if is_new:
            yield from _creations(run, group, successors.get(group, ""))
        for each in (x for x in run if x.id in present):
            yield from _changes(were.get(each.id, each), each, present[each.id])
        if group:
            successors[group] = run[-1].id
    created = wanted.keys() - were.keys() - present.keys()
    yield from render(*(each for each in new if _dependent_of(each) in created))
    if gone := [name for name in were if name in present and name not in wanted]:
        yield ("resource", "delete", *gone)


def _dependent_of(part: Part) -> str:
    """Return the resource that a constraint makes follow another, or ""."""
    if isinstance(part, Colocation):
        return part.resource
    return part.then if isinstance(part, Order) else ""


def idle_interval_changes(parts: Sequence[Part], configuration: Configuration) -> Iterator[Words]:
    """Yield the commands that give the idle interval to addresses that an earlier release made.

    Many inherit it from their group, because each command would validate all of that.
    """
    planned = resources_in(parts).values()
    wanted = {x.id: x.meta[IDLE_INTERVAL] for x in planned if IDLE_INTERVAL in x.meta}
    for top in (x for x in configuration.resources if IDLE_INTERVAL not in own_meta(x)):
        own = (each for each in primitives_in((top,)) if IDLE_INTERVAL not in own_meta(each))
        lacking = {each.id: wanted[each.id] for each in own if each.id in wanted}
        if len(lacking) > MEMBERS_ONE_BY_ONE_MAX:
            lacking = {top.id: next(iter(lacking.values()))}
        yield from (("resource", "meta", x, f"{IDLE_INTERVAL}={y}") for x, y in lacking.items())


def _creations(backwards: Sequence[Resource], group: str, successor: str) -> Iterator[Words]:
    if group and len(backwards) > MEMBERS_ONE_BY_ONE_MAX:
        yield from create_and_join(group, backwards[::-1], successor)
        return
    for resource in backwards:
        create, *others = render(resource)
        yield (*create, "before", successor) if successor else create
        yield from others
        successor = resource.id if group else ""


def _changes(old: Resource, new: Resource, present: Primitive) -> Iterator[Words]:
    values = _changed(old.parameters, new.parameters)
    if new.agent == ADDRESS_AGENT:  # `pcs` may have changed the address.
        given = {name: new.parameters.get(name, "") for name in _ADDRESS_PARAMETERS}
        is_moved = given["ip"].lower() != parameter_of(present, "ip").lower()
        values = {name: value for name, value in values.items() if name not in given}
        values |= {name: value for name, value in given.items() if is_moved or value}
    values = {name: value for name, value in values.items() if value != parameter_of(present, name)}
    operations = operation_words(each for each in new.operations if each not in old.operations)
    if values or operations:
        yield ("resource", "update", new.id, *pairs(values), *operations)
    if meta := _changed(old.meta, new.meta):
        yield ("resource", "meta", new.id, *pairs(meta))


def _changed(old: Mapping[str, str], new: Mapping[str, str]) -> dict[str, str]:
    """Return the new values that differ, with "" for one that is gone."""
    names = dict.fromkeys(name for each in (old, new) for name, value in each.items() if value)
    return {name: new.get(name, "") for name in names if old.get(name, "") != new.get(name, "")}
