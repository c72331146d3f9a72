"""Which settings keep a service away: the case is played again without each of them.

Settings are only ever taken back to their defaults, and none that keeps data safe: fencing, quorum,
orders, tickets, capacities and what must run together stay as they are.
"""

from collections.abc import Iterator, Sequence
from shlex import quote
from typing import NamedTuple, TypeVar, cast

from msgspec import Struct
from msgspec.structs import replace

from paceline.foresight.survey.faults import Faults
from paceline.foresight.survey.play import play
from paceline.foresight.survey.steady import Steady
from paceline.model.configuration import (
    AttributeSet,
    ColocationConstraint,
    Constraint,
    LocationConstraint,
    Operation,
    OrderConstraint,
)
from paceline.model.identifiers import base_name
from paceline.model.values.scores import INFINITY
from paceline.scheduler.reading import read_state
from paceline.scheduler.work import Resource

TRIES_MAX = 30
"""So many settings are tried for a finding, the nearest first."""
SUSPECTS = frozenset({
    "maintenance-mode", "symmetric-cluster", "start-failure-is-fatal", "node-health-strategy",
    "standby", "maintenance", "is-managed", "resource-stickiness", "migration-threshold", "on-fail",
    "clone-min", "clone-max", "interleave",
})  # fmt: skip
"""The options, attributes and meta attributes that are tried."""
Part = TypeVar("Part")


class Setting(NamedTuple):
    """A value in the set or operation `holder`; without a `name`, the constraint of that id."""

    holder: str
    name: str
    text: str


def find_remedy(steady: Steady, faults: Faults, resource: str, lost: Sequence[str]) -> str:
    """Return in a sentence without which settings `lost` come back; "" where none was found."""
    settings = list(dict.fromkeys(_settings(steady, resource)))[:TRIES_MAX]

    def helps(taken: Sequence[Setting]) -> bool:
        gone = frozenset((each.holder, each.name) for each in taken)
        configuration = _without(steady.snapshot.configuration, gone)
        changed = replace(steady, snapshot=replace(steady.snapshot, configuration=configuration))
        effect = play(changed, faults).effect
        return not effect.twice and not set(effect.lost) & set(lost)

    if alone := [each.text for each in settings if helps([each])]:
        lead = (
            "These settings together prevent recovery. In simulation"
            if len(alone) > 1
            else "In simulation"
        )
        return f"{lead}, it recovers without {', or without '.join(alone)}."
    if not helps(settings):
        return ""
    for each in list(settings):
        if helps(fewer := [other for other in settings if other != each]):
            settings = fewer
    return f"In simulation, it recovers without {' and '.join(each.text for each in settings)}."


def _settings(steady: Steady, resource: str) -> Iterator[Setting]:
    configuration = steady.snapshot.configuration
    yield from _in_sets(configuration.options, "pcs property set")
    yield from _in_sets(configuration.resource_defaults, "pcs resource defaults update")
    yield from _in_sets(configuration.operation_defaults, "pcs resource op defaults update")
    for node in configuration.nodes:
        yield from _in_sets(node.attributes, f"pcs node attribute {quote(node.name)}")
    work, _ = read_state(steady.snapshot)
    tops = {base_name(part.id): top for top in work.resources for part in top.walk()}
    near = [tops[resource]]
    for top in near:  # grows: what is tied to it, then what is tied to that
        yield from _of_resource(top)
        for each in configuration.constraints:
            named = [tops[name] for name in _named(each) if name in tops]
            if top in named or not named:
                near += [other for other in dict.fromkeys(named) if other not in near]
                if _is_wish(each):
                    text = f"constraint {each.id} (`pcs constraint delete {quote(each.id)}`)"
                    yield Setting(each.id, "", text)


def _in_sets(sets: Sequence[AttributeSet], command: str) -> Iterator[Setting]:
    for each in sets:
        for name, value in each.pairs:
            if name in SUSPECTS:
                yield Setting(each.id, name, f"{name}={value} (`{command} {name}=`)")


def _of_resource(top: Resource) -> Iterator[Setting]:
    for part in top.walk():
        if part.configured is None:
            continue
        name = part.configured.id
        yield from _in_sets(part.configured.meta, f"pcs resource meta {quote(name)}")
        for each in part.operations:
            if word := dict(each.attributes).get("on-fail"):
                yield Setting(each.id, "on-fail", f"on-fail={word} of the {each.name} of {name}")


def _named(constraint: Constraint) -> tuple[str, ...]:
    in_sets = tuple(name for each in constraint.sets for name in each.resources)
    match constraint:
        case LocationConstraint():
            return (*constraint.resources, *in_sets)
        case ColocationConstraint():
            return (constraint.dependent, constraint.primary, *in_sets)
        case OrderConstraint():
            return (constraint.first, constraint.then, *in_sets)
    return (constraint.resource, *in_sets)


def _is_wish(constraint: Constraint) -> bool:
    """Say whether it is about places, and not about what a service needs."""
    if isinstance(constraint, ColocationConstraint):
        return constraint.score < INFINITY and not constraint.sets
    return isinstance(constraint, LocationConstraint)


def _without(part: Part, gone: frozenset[tuple[str, str]]) -> Part:
    """Return a part of a configuration without some settings, however deep they lie."""
    changed: object = part
    if isinstance(part, AttributeSet):
        changed = replace(part, pairs=tuple(p for p in part.pairs if (part.id, p[0]) not in gone))
    elif isinstance(part, Operation):
        kept = tuple(pair for pair in part.attributes if (part.id, pair[0]) not in gone)
        changed = replace(part, attributes=kept)
    elif isinstance(part, Struct):
        fields = {name: _without(getattr(part, name), gone) for name in part.__struct_fields__}
        changed = replace(part, **fields)
    elif isinstance(part, tuple):
        changed = tuple(
            _without(each, gone)
            for each in part
            if not (isinstance(each, Constraint) and (each.id, "") in gone)
        )
    return cast(Part, changed)
