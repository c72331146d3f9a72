"""What differs between two configurations, thing by thing, in words.

Generated ids and the order of what has no order do not count; the order of a group's members, of
the sets of a constraint and of what is in a tag does.
"""

from collections.abc import Iterator
from typing import NamedTuple

from paceline.cib.edit.operations import modern_role
from paceline.cib.edit.resources import OLD_CLONE_META, RESOURCE_TAGS, clone_meta, inner_resources
from paceline.cib.tree import Element, attributes_of, find_section
from paceline.model.values.booleans import BOOLEANS, is_true
from paceline.model.values.json import Json

SECTIONS = (
    "crm_config", "nodes", "resources", "constraints", "fencing-topology", "rsc_defaults",
    "op_defaults", "tags", "alerts", "acls",
)  # fmt: skip
_SETS = ("instance_attributes", "meta_attributes", "utilization", "cluster_property_set")

Facts = dict[str, str]
"""What is true of a thing: a path and what stands there."""


class Thing(NamedTuple):
    """Something that is configured and has a name: a resource, a constraint, a node, ..."""

    kind: str
    name: str


class Difference(NamedTuple):
    """One difference: `+` is new, `-` goes, `~` changes, with what changes in it."""

    mark: str
    thing: Thing
    details: tuple[str, ...] = ()


def things_of(root: Element, sections: tuple[str, ...] = SECTIONS) -> dict[Thing, Facts]:
    """Return everything that these sections configure."""
    found: dict[Thing, Facts] = {}
    for section in sections:
        element = find_section(root, section)
        if element is None:
            continue
        for thing, owner in _things(section, element):
            facts = found.setdefault(thing, {})
            for path, value in _facts(owner):
                is_other = facts.get(path, value) != value
                facts[path] = f"{facts[path]}, then {value}" if is_other else value
    return {thing: facts for thing, facts in found.items() if facts or thing.name}


def _things(section: str, element: Element) -> Iterator[tuple[Thing, Element]]:
    if section == "resources":
        for one in element.iter(*RESOURCE_TAGS, "template"):
            yield Thing("template" if one.tag == "template" else "resource", one.get("id", "")), one
        return
    for one in element:
        match one.tag:
            case "cluster_property_set":
                yield Thing("properties", ""), one
            case "node":
                yield Thing("node", one.get("uname", "")), one
            case "meta_attributes" | "instance_attributes":
                kind = "resource defaults" if section == "rsc_defaults" else "operation defaults"
                yield Thing(kind, one.get("id", "")), one
            case tag:
                kind = _KINDS.get(str(tag), str(tag).replace("rsc_", "").replace("_", " "))
                yield Thing(kind, one.get("id", "")), one


_KINDS = {
    "fencing-level": "fencing level", "acl_target": "acl user",
    "rsc_location": "location constraint", "rsc_colocation": "colocation constraint",
    "rsc_order": "order constraint", "rsc_ticket": "ticket constraint",
}  # fmt: skip


_FLAGS = ("enabled", "record-pending", "require-all", "sequential", "symmetrical")


def _meant(element: Element) -> dict[str, str]:
    """Return an element's attributes in one spelling, where several mean the same."""
    found = attributes_of(element)
    for name, value in found.items():
        if name in _FLAGS and value.lower() in BOOLEANS:
            found[name] = "true" if is_true(value) else "false"
        elif name.endswith("role"):
            found[name] = modern_role(value)
    if "first" in found:
        found.setdefault("then-action", found.setdefault("first-action", "start"))
    if element.tag == "rule":
        found["boolean-op"] = found.get("boolean-op", "and") if len(element) > 1 else "and"
    if element.tag == "rsc_colocation":
        found = {n: v for n, v in found.items() if not (n.endswith("role") and v == "Started")}
    return found


def _facts(element: Element) -> Iterator[tuple[str, str]]:
    for name, value in _meant(element).items():
        if name not in ("id", "uname"):
            yield name, value
    members = [
        one.get("id", "") for one in (*inner_resources(element), *element.findall("obj_ref"))
    ]
    if roles := sorted(one.get("id", "") for one in element.iterfind("role")):
        yield "roles", " ".join(roles)
    if members:
        yield "members", " ".join(members)
    for name, value in clone_meta(element, {}).items():
        yield f"meta {name}", value
    if element.tag in _SETS:
        yield from _pairs("", element)
    for child in element:
        if child.tag in _SETS:
            yield from _pairs(_PREFIXES.get(str(child.tag), ""), child)
        elif child.tag == "operations":
            if reference := child.get("id-ref"):
                yield "operations as in", reference
            for operation in child:
                yield from _operation(operation)
        elif child.tag == "rule":
            if element.tag not in _SETS:
                yield f"rule {child.get('id', '')}", " ".join(_flat(child))
        elif child.tag == "recipient":
            yield from ((f"recipient {child.get('id')} {path}", v) for path, v in _facts(child))
        elif child.tag == "acl_permission":
            yield _permission(child)
        elif child.tag not in (*RESOURCE_TAGS, "nvpair", "obj_ref", "role"):
            yield from _inner(element, child)


_PREFIXES = {"meta_attributes": "meta ", "utilization": "utilization "}


def _pairs(prefix: str, nvset: Element) -> Iterator[tuple[str, str]]:
    owner = nvset.getparent()
    old_names = OLD_CLONE_META if owner is not None and owner.tag == "master" else {}
    when = "".join(f" if {' '.join(_flat(rule))}" for rule in nvset.iterfind("rule"))
    when += f" (score {nvset.get('score')})" if nvset.get("score") else ""
    for pair in (nvset, *nvset.iterfind("nvpair")):
        name = pair.get("name", "")
        if reference := pair.get("id-ref"):
            yield f"{prefix}as in {reference}{when}", name
        elif name:
            yield f"{prefix}{old_names.get(name, name)}{when}", pair.get("value", "")


def _operation(operation: Element) -> Iterator[tuple[str, str]]:
    rest = {
        name: value
        for name, value in _meant(operation).items()
        if name not in ("id", "name", "interval")
    }
    for nvset in operation:
        rest.update((name, value) for name, value in _pairs("", nvset))
    label = f"op {operation.get('name')} {operation.get('interval')}"
    yield label, " ".join(f"{name}={value}" for name, value in sorted(rest.items()))


def _permission(permission: Element) -> tuple[str, str]:
    """Return what a permission is for, and what it grants. Its place in the role has no effect."""
    target = attributes_of(permission)
    target.pop("id", None)
    kind, description = target.pop("kind", ""), target.pop("description", "")
    words = " ".join(f"{name} {value}" for name, value in sorted(target.items()))
    return f"permission for {words}", f"{kind} ({description})" if description else kind


def _inner(owner: Element, child: Element) -> Iterator[tuple[str, str]]:
    """Return what a part with no name of its own says: with its place, where order counts."""
    same = [one for one in owner if one.tag == child.tag]
    place = f" {same.index(child) + 1}" if len(same) > 1 else ""
    yield f"{child.tag}{place}", " ".join(_flat(child))


def _flat(element: Element) -> Iterator[str]:
    for name, value in sorted(_meant(element).items()):
        if name != "id" or element.tag == "resource_ref":
            yield f"{name}={value}"
    for child in element:
        yield f"{child.tag}({' '.join(_flat(child))})"


def differences(before: dict[Thing, Facts], after: dict[Thing, Facts]) -> tuple[Difference, ...]:
    """Return what is new, what goes and what changes, by kind and name."""
    found: list[Difference] = []
    for thing in sorted({*before, *after}):
        old, new = before.get(thing), after.get(thing)
        if old is None and new is not None:
            found.append(Difference("+", thing, _shown(new)))
        elif new is None:
            found.append(Difference("-", thing))
        elif old is not None and old != new:
            found.append(Difference("~", thing, _changes(old, new)))
    return tuple(found)


def difference_records(before: dict[Thing, Facts], after: dict[Thing, Facts]) -> list[Json]:
    """Return the differences for programs, with each value that differs as it was and will be."""
    found: list[Json] = []
    for mark, thing, _ in differences(before, after):
        old, new = before.get(thing, {}), after.get(thing, {})
        values = [
            {"path": path, "before": old.get(path), "after": new.get(path)}
            for path in sorted({*old, *new})
            if old.get(path) != new.get(path)
        ]
        change = {"+": "added", "-": "removed", "~": "changed"}[mark]
        found.append({"change": change, "kind": thing.kind, "name": thing.name, "values": values})
    return found


def _shown(facts: Facts) -> tuple[str, ...]:
    return tuple(f"{path}: {value}" for path, value in sorted(facts.items()))


def _changes(old: Facts, new: Facts) -> tuple[str, ...]:
    lines = []
    for path in sorted({*old, *new}):
        if old.get(path) != new.get(path):
            before, after = old.get(path, "(not set)"), new.get(path, "(not set)")
            lines.append(f"{path}: {before} -> {after}")
    return tuple(lines)
