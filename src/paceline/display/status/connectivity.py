"""How well nodes are connected at best: what a ping resource sets where every host answers."""

from collections.abc import Iterator
from typing import NamedTuple

from paceline.model.configuration import (
    Bundle,
    Clone,
    Configuration,
    ConfiguredResource,
    Group,
    Primitive,
)
from paceline.model.identifiers import NodeName, base_name
from paceline.model.state import NodeState
from paceline.model.values.numbers import clamped_int

PING_AGENTS = ("ping", "pingd")
ATTRIBUTE_DEFAULT = "pingd"
Expected = dict[tuple[NodeName, str], int]


class Ping(NamedTuple):
    """A ping resource, and the value that it gives its attribute where every host answers."""

    resource: str
    attribute: str
    hosts: tuple[str, ...]
    full_value: int


def pings_of(configuration: Configuration) -> list[Ping]:
    """Return the configured ping resources."""
    every = (each for top in configuration.resources for each in _primitives(top))
    return [_ping(each) for each in every if each.agent.agent_type in PING_AGENTS]


def expected_connectivity(configuration: Configuration, nodes: tuple[NodeState, ...]) -> Expected:
    """Return the full value of each attribute that a running ping resource sets, by node."""
    known = {each.resource: each for each in pings_of(configuration)}
    if not known:
        return {}
    return {
        (node.name, known[name].attribute): known[name].full_value
        for node in nodes
        for name in (base_name(running) for running in node.running)
        if name in known
    }


def _ping(primitive: Primitive) -> Ping:
    values: dict[str, str] = {}
    for each in primitive.parameters:
        for name, value in each.pairs:
            values.setdefault(name, value)
    multiplier = values.get("multiplier", "")
    factor = clamped_int(multiplier) if multiplier.isdecimal() else 1
    hosts = tuple(values.get("host_list", "").split())
    return Ping(primitive.id, values.get("name") or ATTRIBUTE_DEFAULT, hosts, factor * len(hosts))


def _primitives(resource: ConfiguredResource) -> Iterator[Primitive]:
    match resource:
        case Primitive():
            yield resource
        case Group():
            yield from resource.members
        case Clone():
            yield from _primitives(resource.child)
        case Bundle():
            if resource.child is not None:
                yield resource.child
