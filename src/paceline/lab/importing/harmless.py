"""What is copied of a configuration: only what is listed here. Pure.

These are the things that decide where and when something runs. No parameter of an agent is among
them, no alert, no user, no description, no comment and no status.
"""

import copy
from collections.abc import Mapping

from lxml import etree

from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.cib.tree import Element, add_element, attributes_of, get_configuration
from paceline.foresight.survey.faults import RACK_ATTRIBUTES
from paceline.model.errors import refusal
from paceline.model.secrecy.secret_names import is_secret_name

REFERENCE_DEPTH_MAX = 5
_DATES = "years months weeks days hours minutes seconds monthdays weekdays yeardays weekyears moon"
_OF_OPERATIONS = "timeout on-fail role enabled start-delay interval-origin record-pending"
ELEMENTS: Mapping[str, str] = {
    **dict.fromkeys(("crm_config", "nodes", "resources", "constraints", "fencing-topology"), ""),
    **dict.fromkeys(("rsc_defaults", "op_defaults", "tags", "tag", "obj_ref", "lifetime"), ""),
    **dict.fromkeys(("primitive", "group", "clone", "master", "operations", "resource_ref"), ""),
    **dict.fromkeys(("cluster_property_set", "meta_attributes", "instance_attributes"), "score"),
    "utilization": "score",
    "nvpair": "name value",
    "node": "uname score",
    "op": f"name interval {_OF_OPERATIONS}",
    "rsc_location": "rsc rsc-pattern node score role resource-discovery",
    "rsc_colocation": "rsc with-rsc rsc-role with-rsc-role score node-attribute influence",
    "rsc_order": "first then first-action then-action kind score symmetrical require-all",
    "rsc_ticket": "rsc rsc-role ticket loss-policy",
    "resource_set": "sequential require-all ordering action role score kind",
    "rule": "score score-attribute boolean-op role",
    "expression": "attribute operation value type value-source",
    "date_expression": "operation start end",
    "date_spec": _DATES,
    "duration": _DATES,
    "rsc_expression": "class provider type",
    "op_expression": "name interval",
    "fencing-level": "target target-pattern target-attribute target-value index devices",
}
"""Elements, with their attributes beside `id`."""
META = frozenset({
    "priority", "critical", "target-role", "is-managed", "maintenance", "resource-stickiness",
    "requires", "migration-threshold", "failure-timeout", "multiple-active", "allow-migrate",
    "allow-unhealthy-nodes", "clone-max", "clone-min", "clone-node-max", "notify", "ordered",
    "collocated", "globally-unique", "interleave", "promotable", "promoted-max", "master-max",
    "promoted-node-max", "master-node-max", *_OF_OPERATIONS.split(),
})  # fmt: skip
OPTIONS = frozenset(
    each.name
    for each in CLUSTER_OPTIONS
    if not each.is_managed and not any(w in each.name for w in ("watchdog", "acl", "paceline"))
)
NODE_ATTRIBUTES = frozenset({"standby", "maintenance", "site-name", *RACK_ATTRIBUTES})
"""And those that rules, colocations and fencing levels ask for."""


def written_out(root: Element) -> Element:
    """Return a copy in which nothing is borrowed from elsewhere, by id-ref or from a template.

    A template becomes a tag of its resources, for the constraints that name it. Raises
    InvalidRequestError where references go in a circle.
    """
    configuration = copy.deepcopy(get_configuration(root))
    by_id = {(each.tag, each.get("id")): each for each in configuration.iter()}
    tags = etree.Element("tags")
    for template in configuration.findall("resources/template"):
        name = template.get("id", "")
        users = [each for each in configuration.iter("primitive") if each.get("template") == name]
        if users:
            add_element(tags, "tag", [("id", name)])
        for user in users:
            add_element(tags[-1], "obj_ref", [("id", user.get("id", ""))])
            user.extend(_renamed(part, user.get("id", "")) for part in template)
    for depth in range(REFERENCE_DEPTH_MAX):
        for number, each in enumerate(configuration.findall(".//*[@id-ref]")):
            meant = _renamed(by_id[each.tag, each.get("id-ref")], f"copy{depth}-{number}")
            if not is_secret_name(meant.get("name", "")) and each.get("name"):
                meant.set("name", each.get("name", ""))
            next(each.iterancestors()).replace(each, meant)
    if configuration.find(".//*[@id-ref]") is not None:
        raise refusal("id-ref-circle", "the configuration's id-refs form a cycle")
    configuration.append(tags)
    for parent in (configuration, *configuration.iter("primitive")):
        _join(parent, "tags" if parent is configuration else "operations")
    return configuration


def asked_attributes(configuration: Element) -> frozenset[str]:
    """Return the node attributes that matter to a configuration."""
    words = ("attribute", "score-attribute", "node-attribute", "target-attribute")
    asked = {each.get(word, "") for each in configuration.iter(etree.Element) for word in words}
    return NODE_ATTRIBUTES | {name for name in asked if name and not is_secret_name(name)}


def copy_harmless(source: Element, target: Element, asked: frozenset[str]) -> None:
    """Copy what is known to be harmless of an element's children, and so on downwards."""
    for each in source:
        if each.tag not in ELEMENTS or not _is_harmless(each, source, asked):
            continue
        known = ("id", *ELEMENTS[each.tag].split())
        made = add_element(
            target, each.tag, (p for p in attributes_of(each).items() if p[0] in known)
        )
        for name, value in (("attribute", "value"), ("target-attribute", "target-value")):
            if is_secret_name(made.get(name, "")) and value in made.attrib:
                made.set(value, "not-copied")
        copy_harmless(each, made, asked)


def _is_harmless(element: Element, parent: Element, asked: frozenset[str]) -> bool:
    name, value = element.get("name", ""), element.get("value", "")
    match element.tag, parent.tag:
        case "instance_attributes", _:
            return parent.tag == "node"
        case "nvpair", "cluster_property_set":
            return name in OPTIONS
        case "nvpair", "meta_attributes":
            return name in META and value != "unfencing"
        case "nvpair", "utilization":
            return value.isdecimal() and not is_secret_name(name)
        case "nvpair", _:
            return name in asked
    return True


def _renamed(element: Element, suffix: str) -> Element:
    made = copy.deepcopy(element)
    for each in made.iter(etree.Element):
        if "id" in each.attrib:
            each.set("id", f"{each.get('id')}-{suffix}")
    return made


def _join(parent: Element, tag: str) -> None:
    """Make one of several lists; of operations with one name and role the first list's counts."""
    lists = parent.findall(tag)
    for later in lists[1:]:
        own = {(each.get("name"), each.get("role")) for each in lists[0].iter("op")}
        lists[0].extend([each for each in later if (each.get("name"), each.get("role")) not in own])
        parent.remove(later)
