"""Resources as `--output-format=json` gives them out."""

from collections.abc import Iterable

from paceline.cib.edit.operations import modern_role
from paceline.cib.edit.resources import agent_of, as_todays_clone, inner_resources
from paceline.cib.edit.rule_effects import Effect, effect_of
from paceline.cib.nvsets import pair_name
from paceline.cib.shared import operations_of, resolved
from paceline.cib.tree import Element, attributes_of
from paceline.display.configuration.resources import CONTAINER_TAGS
from paceline.display.configuration.rule_words import condition_expression
from paceline.model.values.booleans import is_true
from paceline.model.values.json import Json
from paceline.model.values.numbers import clamped_int

_EXPRESSION_TYPES = {
    "rule": "RULE",
    "expression": "EXPRESSION",
    "date_expression": "DATE_EXPRESSION",
    "op_expression": "OP_EXPRESSION",
    "rsc_expression": "RSC_EXPRESSION",
}


def resource_records(elements: Iterable[Element], now_ms: int) -> dict[str, Json]:
    """Return the record of all these resources, by kind, with the rules' effect at a moment."""
    kinds: dict[str, list[Json]] = {"primitives": [], "clones": [], "groups": [], "bundles": []}
    for element in elements:
        match element.tag:
            case "primitive":
                kinds["primitives"].append(_primitive(element, now_ms))
            case "group":
                kinds["groups"].append(_group(element, now_ms))
            case "bundle":
                kinds["bundles"].append(_bundle(element, now_ms))
            case _:
                kinds["clones"].append(_clone(as_todays_clone(element), now_ms))
    return dict(kinds)


def set_records(owner: Element, tag: str, now_ms: int) -> list[Json]:
    """Return the records of the sets of one kind that an element has."""
    return [
        {
            "id": nvset.get("id"),
            "options": {"score": nvset.get("score")} if nvset.get("score") else {},
            "rule": next((rule_record(rule, now_ms) for rule in nvset.iterfind("rule")), None),
            "nvpairs": [
                {
                    "id": pair.get("id"),
                    "name": pair_name(pair),
                    "value": resolved(pair).get("value", ""),
                }
                for pair in sorted(nvset.iterfind("nvpair"), key=pair_name)
            ],
        }
        for nvset in map(resolved, owner.iterfind(tag))
    ]


def rule_record(element: Element, now_ms: int) -> Json:
    """Return a rule, or a condition of one."""
    options = {name: value for name, value in attributes_of(element).items() if name != "id"}
    details = ("date_spec", "duration")
    inner = {child.tag: attributes_of(child) for child in element if child.tag in details}
    return {
        "id": element.get("id"),
        "type": _EXPRESSION_TYPES.get(element.tag, element.tag.upper()),
        "in_effect": _effect(element, now_ms),
        "options": options,
        "date_spec": _detail(inner.get("date_spec")),
        "duration": _detail(inner.get("duration")),
        "expressions": [
            rule_record(child, now_ms) for child in element if child.tag not in details
        ],
        "as_string": condition_expression(element),
    }


def _effect(element: Element, now_ms: int) -> str:
    if element.tag != "rule":
        return Effect.UNKNOWN
    return effect_of(element, now_ms)


def _detail(attributes: dict[str, str] | None) -> Json:
    if attributes is None:
        return None
    options = {name: value for name, value in attributes.items() if name != "id"}
    return {"id": attributes.get("id"), "options": options}


def flag(value: str | None) -> bool | None:
    """Return a boolean attribute; None where it is not there."""
    return None if value is None else is_true(value)


def _operation(element: Element, resource: Element, now_ms: int) -> Json:
    """A borrowed operation has no id, because deleting by that id would change the lender."""
    return {
        "id": element.get("id") if resource in element.iterancestors() else None,
        "name": element.get("name"),
        "interval": element.get("interval"),
        "description": element.get("description"),
        "start_delay": element.get("start-delay"),
        "interval_origin": element.get("interval-origin"),
        "timeout": element.get("timeout"),
        "enabled": flag(element.get("enabled")),
        "record_pending": flag(element.get("record-pending")),
        "role": modern_role(element.get("role", "")) or None,
        "on_fail": element.get("on-fail"),
        "meta_attributes": set_records(element, "meta_attributes", now_ms),
        "instance_attributes": set_records(element, "instance_attributes", now_ms),
    }


def _primitive(element: Element, now_ms: int) -> Json:
    name = agent_of(element)
    return {
        "id": element.get("id"),
        "agent_name": {
            "standard": name.standard,
            "provider": name.provider or None,
            "type": name.type,
        },
        "description": element.get("description"),
        "operations": [_operation(one, element, now_ms) for one in operations_of(element)],
        "meta_attributes": set_records(element, "meta_attributes", now_ms),
        "instance_attributes": set_records(element, "instance_attributes", now_ms),
        "utilization": set_records(element, "utilization", now_ms),
    }


def _group(element: Element, now_ms: int) -> Json:
    return {
        "id": element.get("id"),
        "description": element.get("description"),
        "member_ids": [one.get("id") for one in inner_resources(element)],
        "meta_attributes": set_records(element, "meta_attributes", now_ms),
        "instance_attributes": set_records(element, "instance_attributes", now_ms),
    }


def _clone(element: Element, now_ms: int) -> Json:
    inner = inner_resources(element)
    return {
        "id": element.get("id"),
        "description": element.get("description"),
        "member_id": inner[0].get("id") if inner else None,
        "meta_attributes": set_records(element, "meta_attributes", now_ms),
        "instance_attributes": set_records(element, "instance_attributes", now_ms),
    }


def integer(value: str | None) -> int | None:
    """Return a whole number; None where it is not there."""
    return clamped_int(value) if value is not None and value.isdecimal() else None


def _bundle(element: Element, now_ms: int) -> Json:
    inner = inner_resources(element)
    container = next((one for one in element if one.tag in CONTAINER_TAGS), None)
    return {
        "id": element.get("id"),
        "description": element.get("description"),
        "member_id": inner[0].get("id") if inner else None,
        "container_type": None if container is None else container.tag,
        "container_options": None if container is None else _container(container),
        "network": _network(element.find("network")),
        "port_mappings": [
            {
                "id": one.get("id"),
                "port": integer(one.get("port")),
                "internal_port": integer(one.get("internal-port")),
                "range": one.get("range"),
            }
            for one in element.iterfind("network/port-mapping")
        ],
        "storage_mappings": [
            {
                "id": one.get("id"),
                "source_dir": one.get("source-dir"),
                "source_dir_root": one.get("source-dir-root"),
                "target_dir": one.get("target-dir"),
                "options": one.get("options"),
            }
            for one in element.iterfind("storage/storage-mapping")
        ],
        "meta_attributes": set_records(element, "meta_attributes", now_ms),
        "instance_attributes": set_records(element, "instance_attributes", now_ms),
    }


def _container(element: Element) -> Json:
    return {
        "image": element.get("image"),
        "replicas": integer(element.get("replicas")),
        "replicas_per_host": integer(element.get("replicas-per-host")),
        "promoted_max": integer(element.get("promoted-max") or element.get("masters")),
        "run_command": element.get("run-command"),
        "network": element.get("network"),
        "options": element.get("options"),
    }


def _network(element: Element | None) -> Json:
    if element is None:
        return None
    return {
        "ip_range_start": element.get("ip-range-start"),
        "control_port": integer(element.get("control-port")),
        "host_interface": element.get("host-interface"),
        "host_netmask": integer(element.get("host-netmask")),
        "add_host": flag(element.get("add-host")),
    }
