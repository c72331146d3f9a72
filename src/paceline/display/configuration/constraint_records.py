"""Constraints as `--output-format=json` gives them out."""

from collections.abc import Mapping

from paceline.cib.edit.constraints import (
    COLOCATION,
    LOCATION,
    ORDER,
    TICKET,
    has_sets,
    iterate_constraints,
)
from paceline.cib.edit.operations import modern_role
from paceline.cib.tree import Element
from paceline.display.configuration.resource_records import flag, integer, rule_record
from paceline.model.values.json import Json

_KINDS = {LOCATION: "location", COLOCATION: "colocation", ORDER: "order", TICKET: "ticket"}


def constraint_record(
    root: Element,
    now_ms: int,
    kinds: tuple[str, ...] = tuple(_KINDS),
    *,
    skipped: frozenset[str] = frozenset(),
) -> dict[str, Json]:
    """Return the record of constraints: of these kinds, but not those with ids in `skipped`."""
    record: dict[str, list[Json]] = {}
    for name in _KINDS.values():
        record[name], record[f"{name}_set"] = [], []
    for one in iterate_constraints(root, kinds):
        if one.get("id") in skipped:
            continue
        name = _KINDS[one.tag]
        if has_sets(one):
            sets: list[Json] = [_set(each) for each in one.iterfind("resource_set")]
            role = {"role": _word(one, "role")} if one.get("role") else {}
            entry: Json = {"resource_sets": sets, **role, "attributes": _attributes(one, now_ms)}
            record[f"{name}_set"].append(entry)
        else:
            own = {key: _word(one, attribute) for key, attribute in _OWN[one.tag].items()}
            record[name].append({**own, "attributes": _attributes(one, now_ms)})
    return dict(record)


_OWN: Mapping[str, Mapping[str, str]] = {
    LOCATION: {"resource_id": "rsc", "resource_pattern": "rsc-pattern", "role": "role"},
    COLOCATION: {
        "resource_id": "rsc",
        "with_resource_id": "with-rsc",
        "node_attribute": "node-attribute",
        "resource_role": "rsc-role",
        "with_resource_role": "with-rsc-role",
        "resource_instance": "rsc-instance",
        "with_resource_instance": "with-rsc-instance",
    },
    ORDER: {
        "first_resource_id": "first",
        "then_resource_id": "then",
        "first_action": "first-action",
        "then_action": "then-action",
        "first_resource_instance": "first-instance",
        "then_resource_instance": "then-instance",
    },
    TICKET: {"resource_id": "rsc", "role": "rsc-role"},
}


def _word(element: Element, attribute: str) -> Json:
    """Return an attribute: a role by today's name, an instance as a number."""
    value = element.get(attribute)
    if attribute.endswith("instance"):
        return integer(value)
    return modern_role(value) if value and attribute.endswith("role") else value


def _set(element: Element) -> Json:
    return {
        "set_id": element.get("id"),
        "sequential": flag(element.get("sequential")),
        "require_all": flag(element.get("require-all")),
        "ordering": element.get("ordering"),
        "action": element.get("action"),
        "role": _word(element, "role"),
        "score": element.get("score"),
        "kind": element.get("kind"),
        "resources_ids": [ref.get("id") for ref in element.iterfind("resource_ref")],
    }


def _attributes(one: Element, now_ms: int) -> Json:
    match _KINDS[one.tag]:
        case "location":
            return _location(one, now_ms)
        case "colocation":
            return _colocation(one, now_ms)
        case "order":
            return _order(one)
        case _:
            return _ticket(one)


def _location(one: Element, now_ms: int) -> Json:
    rules: list[Json] = [rule_record(rule, now_ms) for rule in one.iterfind("rule")]
    return {
        "constraint_id": one.get("id"),
        "score": one.get("score"),
        "node": one.get("node"),
        "rules": rules,
        "lifetime": [rule_record(rule, now_ms) for rule in one.iterfind("lifetime/rule")],
        "resource_discovery": one.get("resource-discovery"),
    }


def _colocation(one: Element, now_ms: int) -> Json:
    return {
        "constraint_id": one.get("id"),
        "score": one.get("score"),
        "influence": one.get("influence"),
        "lifetime": [rule_record(rule, now_ms) for rule in one.iterfind("lifetime/rule")],
    }


def _order(one: Element) -> Json:
    return {
        "constraint_id": one.get("id"),
        "symmetrical": flag(one.get("symmetrical")),
        "require_all": flag(one.get("require-all")),
        "score": one.get("score"),
        "kind": one.get("kind"),
    }


def _ticket(one: Element) -> Json:
    return {
        "constraint_id": one.get("id"),
        "ticket": one.get("ticket"),
        "loss_policy": one.get("loss-policy"),
    }
