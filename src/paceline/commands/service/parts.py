"""The parts of a service as typed values, and the pcs commands that create them. Pure."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from itertools import groupby
from typing import assert_never

Words = tuple[str, ...]
"""A pcs command without `pcs`."""
MEMBERS_ONE_BY_ONE_MAX = 20
"""More members are created alone and then join their group, which each command would validate."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Operation:
    """An operation of a resource. `options` are its other settings, such as `role`."""

    name: str
    interval: str = ""
    timeout: str = ""
    options: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class Clone:
    """Runs a resource on all nodes of the service. Its id is the resource's, with `-clone`."""

    is_promotable: bool = False
    meta: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class Resource:
    """A primitive, in a group, in a clone or alone. Empty values are left out."""

    id: str
    agent: str
    parameters: Mapping[str, str] = field(default_factory=dict)
    operations: tuple[Operation, ...] = ()
    meta: Mapping[str, str] = field(default_factory=dict)
    group: str = ""
    clone: Clone | None = None
    is_own_unit: bool = False
    """Its unit is one of the plan's files, so it does not exist yet when the plan is checked."""

    def __post_init__(self) -> None:
        """Raise ValueError for a resource that cannot be created."""
        if self.group and self.clone:
            raise ValueError(f"resource '{self.id}' cannot be both in a group and in a clone")

    @property
    def top_id(self) -> str:
        """The id of its group or clone, or else its own."""
        return self.group or (f"{self.id}-clone" if self.clone else self.id)


@dataclass(frozen=True, slots=True, kw_only=True)
class Colocation:
    """Keeps a resource on the node of another. Without a score, that is mandatory."""

    resource: str
    with_resource: str
    with_role: str = ""
    score: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Order:
    """Orders two actions. `options` are the constraint's other settings, such as `kind`."""

    first: str
    then: str
    first_action: str = "start"
    then_action: str = "start"
    options: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class OnlyOn:
    """Keeps a resource off all other nodes, also those that join later."""

    resource: str
    nodes: tuple[str, ...]
    id: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Meta:
    """Meta attributes of a group. An empty value removes one."""

    resource: str
    values: Mapping[str, str]


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeAttribute:
    """A permanent attribute of a node. An empty value removes it."""

    node: str
    name: str
    value: str


Part = Resource | Colocation | Order | OnlyOn | Meta | NodeAttribute


def resources_in(parts: Iterable[Part]) -> dict[str, Resource]:
    """Return the primitives by id, in their order."""
    return {each.id: each for each in parts if isinstance(each, Resource)}


def top_ids(parts: Iterable[Part]) -> tuple[str, ...]:
    """Return the ids of the top-level resources: groups first, and otherwise in their order."""
    resources = sorted(resources_in(parts).values(), key=lambda each: not each.group)
    return tuple(dict.fromkeys(each.top_id for each in resources))


def render(*parts: Part) -> tuple[Words, ...]:
    """Return the commands that create these parts, in their order."""
    commands: list[Words] = []
    for group, run in groupby(parts, _group_of):
        first, *others = run
        commands += _commands(first)
        if group and len(others) > MEMBERS_ONE_BY_ONE_MAX:
            commands += create_and_join(group, resources_in(others).values())
        else:
            commands += (words for each in others for words in _commands(each))
    return tuple(commands)


def create_and_join(group: str, members: Collection[Resource], before: str = "") -> Iterator[Words]:
    """Yield commands that create the members alone, and one that adds them all to the group."""
    yield from (words for each in members for words in _create(replace(each, group="")))
    place = ("--before", before) if before else ()
    yield ("resource", "group", "add", group, *(each.id for each in members), *place)


def _group_of(part: Part) -> str:
    return part.group if isinstance(part, Resource) else ""


def _commands(part: Part) -> Iterator[Words]:
    match part:
        case Resource():
            yield from _create(part)
        case Colocation():
            other = (*filter(None, [part.with_role]), part.with_resource)
            score = _given({"score": part.score})
            yield ("constraint", "colocation", "add", part.resource, "with", *other, *score)
        case Order():
            actions = (part.first_action, part.first, "then", part.then_action, part.then)
            yield ("constraint", "order", *actions, *_given(part.options))
        case OnlyOn():
            settings = _given({"constraint-id": part.id, "score": "-INFINITY"})
            others = " and ".join(f"#uname ne {node}" for node in part.nodes)
            yield ("constraint", "location", part.resource, "rule", *settings, others)
        case Meta():
            yield ("resource", "meta", part.resource, *pairs(part.values))
        case NodeAttribute():
            yield ("node", "attribute", part.node, f"{part.name}={part.value}")
        case _:
            assert_never(part)


def _create(resource: Resource) -> Iterator[Words]:
    clone, meta = resource.clone, _meta(resource.meta)
    words = (
        *("resource", "create", resource.id, resource.agent),
        *_given(resource.parameters),
        *operation_words(resource.operations),
        *meta,
        *(("group", resource.group) if resource.group else ()),
        *(("--force",) if resource.is_own_unit else ()),
    )
    if clone is None:
        yield words
    elif clone.is_promotable and not meta:
        yield (*words, "promotable", *_meta(clone.meta), "--future")
    else:  # One command with `meta` twice would be hard to read.
        yield words
        yield clone_command(resource.id, clone)


def clone_command(resource: str, clone: Clone) -> Words:
    """Return the command that clones an existing resource."""
    verb = "promotable" if clone.is_promotable else "clone"
    return ("resource", verb, resource, *_meta(clone.meta))


def operation_words(operations: Iterable[Operation]) -> Words:
    """Return `op` and the operations, as `resource create` and `resource update` take them."""
    words: list[str] = []
    for each in operations:
        settings = {"interval": each.interval, "timeout": each.timeout, **each.options}
        words += (each.name, *_given(settings))
    return ("op", *words) if words else ()


def pairs(values: Mapping[str, str]) -> Words:
    """Return the `NAME=VALUE` arguments, also for empty values."""
    return tuple(f"{name}={value}" for name, value in values.items())


def _given(values: Mapping[str, str]) -> Words:
    return pairs({name: value for name, value in values.items() if value})


def _meta(values: Mapping[str, str]) -> Words:
    return ("meta", *words) if (words := _given(values)) else ()
