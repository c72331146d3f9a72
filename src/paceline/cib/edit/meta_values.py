"""Describe the values that meta attributes can have, and find invalid ones."""

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from paceline.cib.agents.metadata import AgentParameter
from paceline.cib.edit.operations import ON_FAIL, interval_ms_or_none
from paceline.cib.options.known_option import KnownOption
from paceline.cib.options.meta_attributes import (
    CLONE_OPTIONS,
    GROUP_OPTIONS,
    OWN_RESOURCE_OPTIONS,
    RESOURCE_OPTIONS,
)
from paceline.cib.tree import Element
from paceline.model.values.booleans import BOOLEANS
from paceline.model.values.scores import parse_score

CHOICES = {
    "multiple-active": ("block", "stop_only", "stop_start", "stop_unexpected"),
    "on-fail": ON_FAIL,
    "requires": ("nothing", "quorum", "fencing", "unfencing"),
    "target-role": ("Stopped", "Started", "Unpromoted", "Promoted"),
}
_OLD_CHOICES = {"target-role": ("Master", "Slave", "default"), "on-fail": ("nothing", "migrate")}
"""Values that are understood, but not offered."""
_COUNTS = (
    "clone-max", "clone-min", "clone-node-max", "master-max", "master-node-max", "promoted-max",
    "promoted-node-max",
)  # fmt: skip
_META_TYPES = {
    "failure-timeout": "duration", "migration-threshold": "score", "priority": "score",
    "remote-connect-timeout": "timeout", "remote-port": "port", "resource-stickiness": "score",
}  # fmt: skip


def as_parameter(option: KnownOption) -> AgentParameter:
    """Describe a meta attribute in the way that an agent describes a parameter."""
    choices = CHOICES.get(option.name, ())
    plain = "boolean" if option.default in ("true", "false") else "string"
    return AgentParameter(
        name=option.name, type="select" if choices else _META_TYPES.get(option.name, plain),
        default=option.default or None, shortdesc=option.text, choices=choices,
    )  # fmt: skip


class InvalidValue(NamedTuple):
    """One invalid value. Only some fail `crm_verify`: the same ones as in Pacemaker 3.0."""

    message: str
    fails_verification: bool


class _Type(NamedTuple):
    accepts: Callable[[str], bool]
    expected: str
    fails_verification: bool = False


def _is_score(value: str, *, may_be_negative: bool = True) -> bool:
    try:
        return parse_score(value) >= 0 or may_be_negative
    except ValueError:
        return False


def _choice(name: str) -> _Type:
    understood = {each.lower() for each in (*CHOICES[name], *_OLD_CHOICES.get(name, ()))}
    expected = f"one of: {', '.join(CHOICES[name])}"
    return _Type(lambda value: value.lower() in understood, expected, fails_verification=True)


_SCORE = _Type(_is_score, "an integer, INFINITY or -INFINITY", fails_verification=True)
_COUNT = _Type(lambda value: _is_score(value, may_be_negative=False), "an integer of 0 or more")
_TYPES: Mapping[str, _Type] = {
    **{
        each.name: _Type(lambda value: value.lower() in BOOLEANS, "true or false")
        for each in (*RESOURCE_OPTIONS, *OWN_RESOURCE_OPTIONS, *GROUP_OPTIONS, *CLONE_OPTIONS)
        if each.default in ("true", "false")
    },
    **{name: _choice(name) for name in CHOICES},
    **dict.fromkeys(_COUNTS, _COUNT),
    "failure-timeout": _Type(
        lambda value: interval_ms_or_none(value) is not None, "a duration such as 90s or 10min"
    ),
    "migration-threshold": _COUNT._replace(fails_verification=True),
    "priority": _SCORE,
    "resource-stickiness": _SCORE,
}


def find_invalid_meta(root: Element) -> Iterator[InvalidValue]:
    """Yield the invalid values of all known meta attributes, also among the defaults."""
    for pair in root.iterfind("configuration//meta_attributes/nvpair[@value]"):
        name, value = pair.get("name", ""), pair.get("value", "")
        kind = _TYPES.get(name)
        if kind and value.lower() not in ("", "#default") and not kind.accepts(value):
            message = f"Invalid {name} '{value}' in {pair.get('id')}; use {kind.expected}"
            yield InvalidValue(message, kind.fails_verification)
