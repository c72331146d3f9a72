"""Find the values of Paceline's own names (`own_names`) in a cluster, and check them."""

import shlex
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass

from paceline.cib.access.own_names import FEATURES, PREFIX, Feature, OwnName, Place
from paceline.cib.features.services import check_command_options, find_ambiguous, find_with_commands
from paceline.cib.parse.document import read_configuration
from paceline.model.configuration import AttributeSet, Configuration
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.status import NodeStatus

_SUFFIXES = tuple(x.name[1:] for each in FEATURES for x in each.names if x.name.startswith("*"))
REASON_LENGTH_MAX = 200


@dataclass(frozen=True, slots=True, kw_only=True)
class OwnValue:
    """One value. `label` names it in messages, and `resource` is the one that it belongs to."""

    feature: Feature
    declared: OwnName
    label: str
    resource: str
    text: str
    conditions: object = None
    """The score and the rule of its set."""


def may_be_own(name: str) -> bool:
    """Say quickly whether a name can be one of Paceline's."""
    return name.startswith(PREFIX) or name.endswith(_SUFFIXES)


def own_values(configuration: Configuration, nodes: Iterable[NodeStatus] = ()) -> list[OwnValue]:
    """Return the values in a configuration and in these nodes' transient attributes."""
    agents = {
        str(each.id): f"{each.agent.agent_class}:{each.agent.provider}:{each.agent.agent_type}"
        for each in primitives_in(configuration.resources)
    }
    holders: list[tuple[Place, str, str, Iterable[AttributeSet]]] = [
        (Place.PROPERTY, "", "", configuration.options),
        (Place.META, " of the resource defaults", "", configuration.resource_defaults),
        (Place.META, " of the operation defaults", "", configuration.operation_defaults),
        *((Place.META, f" of '{x.id}'", x.id, x.meta) for x in with_inner(configuration.resources)),
        *((Place.NODE, f" of {x.name}", "", x.attributes) for x in configuration.nodes),
        *(
            (Place.NODE, f" of {x.name}", "", [AttributeSet(id="", pairs=x.attributes)])
            for x in nodes
        ),
    ]
    return [
        OwnValue(
            feature=feature,
            declared=declared,
            label=f"the {place.value} '{name}'{where}",
            resource=named if place is Place.NODE else holder,
            text=text,
            conditions=(each.score, each.rule),
        )
        for place, where, holder, sets in holders
        for each in sets
        for name, text in each.pairs
        for feature, declared, named in _declaration(place, name, agents)
    ]


def _declaration(
    place: Place, name: str, agents: Mapping[str, str]
) -> Iterator[tuple[Feature, OwnName, str]]:
    """Yield the name's declaration, if it has one, with the resource that the name contains."""
    for feature in FEATURES if may_be_own(name) else ():
        for declared in feature.names:
            if declared.place is not place:
                continue
            named = declared.find_resource(name)
            is_alike = name.startswith(PREFIX) == declared.name.startswith(PREFIX)
            is_of_agent = not feature.agents or agents.get(named or "") in feature.agents
            if named is not None and is_alike and is_of_agent:
                yield feature, declared, named
                return


def new_invalid_values(running: bytes, configuration: Configuration) -> list[str]:
    """Return a message for each invalid value that the running configuration does not have."""
    found = _invalid_values(configuration)
    old = _invalid_values(read_configuration(running)) if found else {}
    return [message for key, message in found.items() if key not in old]


def _invalid_values(configuration: Configuration) -> dict[object, str]:
    """Return a message for each invalid value, by a key that stays while the value does."""
    found: dict[object, str] = {text: text for text in find_ambiguous(configuration).values()}
    for each in own_values(configuration):
        for text in _parts(each):
            if reason := _why_invalid(each.declared, text):
                found[each.label, text] = f"{each.label} is invalid: {reason}"
    for name, answers in find_with_commands(configuration).items():
        try:
            check_command_options(answers)
        except ValueError as error:
            found[name, str(error)] = f"service '{name}' has an invalid {error}"
    return found


def _parts(value: OwnValue) -> list[str]:
    if value.declared.is_list and len(value.text) <= value.declared.length_max:
        with suppress(ValueError):
            return [shlex.quote(word) for word in shlex.split(value.text)]
    return [value.text]


def find_invalid_attribute(values: Mapping[str, str | None]) -> str:
    """Return what is wrong with the first invalid one of these transient attributes, or ""."""
    for name, text in values.items():
        for _, declared, _ in _declaration(Place.NODE, name, {}):
            if reason := _why_invalid(declared, text or ""):
                return f"the attribute '{name}' is invalid: {reason}"
    return ""


def _why_invalid(declared: OwnName, text: str) -> str:
    if len(text) > declared.length_max:
        return f"it is longer than {declared.length_max} characters"
    try:
        if text:
            declared.parse(text)
    except ValueError as error:
        return str(error)[:REASON_LENGTH_MAX]
    return ""
