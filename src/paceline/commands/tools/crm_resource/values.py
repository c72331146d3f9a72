"""`crm_resource`: set and delete parameters, meta attributes, utilization and XML attributes."""

from collections.abc import Iterator

from paceline.cib.tree import Element, add_element, parse_cib, remove
from paceline.commands.tools.answers import Answer, failed
from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.crm_resource.questions import (
    find_element,
    resource_name,
    snapshot_of,
    value_kind,
)
from paceline.commands.tools.editing import edit
from paceline.commands.tools.exit_statuses import EXIT_CONFIGURATION, EXIT_MULTIPLE, EXIT_USAGE
from paceline.commands.tools.nvpairs import Wanted, add_pair, find_pairs, only_pair, own_wanted
from paceline.commands.tools.options import Given, ToolError
from paceline.display.xml_answers import element_of
from paceline.scheduler.query.constraint_links import resource_ties

META = "meta_attributes"
SET_TAGS = {"meta": META, "utilization": "utilization", "": "instance_attributes"}
CLONE_TAGS = ("clone", "master", "bundle")


def set_parameter(given: Given, ports: ToolPorts) -> Answer:
    """Set one value of a resource. A meta attribute is set wherever it would be overridden."""
    name, resource = given.get("set-parameter"), resource_name(given, ports)
    value = _new_value(resource, given, ports)
    if value_kind(given) == "element":
        return _change_element(resource, name, value, ports)
    wanted = _wanted(name, given)
    is_recursive = given.has("recursive") and wanted.tag == META
    resources = list(_with_dependents(resource, ports)) if is_recursive else [resource]
    settings = element_of("resource-settings")

    def change(root: Element) -> str:
        settings.clear()
        lines: list[str] = []
        for named in (find_element(each, root) for each in resources):
            if wanted.tag == "utilization" and named.tag not in ("primitive", "template"):
                problem = f"Only a primitive has utilization; '{named.get('id')}' is a {named.tag}."
                raise failed(EXIT_CONFIGURATION, problem)
            if wanted.tag == SET_TAGS[""] and not given.has("force"):
                _check_not_meta(named, wanted._replace(tag=META))
            for owner in _owners(named, wanted, given, "update", lines):
                lines.append(_set(owner, wanted, value, settings))
        return "\n".join(lines)

    return Answer(edit(ports, change), (settings,))


def delete_parameter(given: Given, ports: ToolPorts) -> Answer:
    """Delete one value of a resource; none is no error."""
    name, resource = given.get("delete-parameter"), resource_name(given, ports)
    if value_kind(given) == "element":
        return _change_element(resource, name, None, ports)
    wanted = _wanted(name, given)

    def change(root: Element) -> str:
        lines: list[str] = []
        for owner in _owners(find_element(resource, root), wanted, given, "delete", lines):
            pair = only_pair(_own_pairs(owner, wanted))
            if pair is not None:
                remove(pair)
                lines.append(f"Deleted '{owner.get('id')}' option: id={pair.get('id')} name={name}")
        return "\n".join(lines)

    return Answer(edit(ports, change))


def set_property(given: Given, ports: ToolPorts) -> Answer:
    """Set an XML attribute of a resource, in the old spelling."""
    resource = resource_name(given, ports)
    return _change_element(
        resource, given.get("set-property"), _new_value(resource, given, ports), ports
    )


def _new_value(resource: str, given: Given, ports: ToolPorts) -> str:
    if not given.has("parameter-value"):
        find_element(resource, parse_cib(ports.cib.read().document))  # That error comes first.
        raise ToolError("You need to supply a value with the -v option", EXIT_USAGE)
    return given.get("parameter-value")


def _wanted(name: str, given: Given) -> Wanted:
    if not name:
        raise ToolError("the name of the parameter or attribute is empty", EXIT_USAGE)
    return Wanted(SET_TAGS[value_kind(given)], name, given.get("set-name"), given.get("nvpair"))


def _change_element(resource: str, name: str, value: str | None, ports: ToolPorts) -> Answer:
    """Set, or with None delete, an XML attribute such as `description`."""

    def change(root: Element) -> str:
        element = find_element(resource, root)
        try:
            element.set(name, value or "")
        except ValueError as problem:
            raise ToolError(f"'{name}' cannot be set: {problem}", EXIT_USAGE) from problem
        if value is not None:
            return f"Set attribute: name={name} value={value}"
        del element.attrib[name]
        return f"Deleted attribute: {name}"

    return Answer(edit(ports, change))


def _with_dependents(resource: str, ports: ToolPorts) -> Iterator[str]:
    """Yield the resource, and all that are colocated with it by a positive score, at any depth."""
    known = {str(each.resource): each for each in resource_ties(snapshot_of(ports)[1])}
    waiting, seen = [resource], set()
    while waiting:
        name = waiting.pop()
        if name not in seen:
            seen.add(name)
            yield name
            ties = known[name].with_it if name in known else ()
            waiting += [tie.other for tie in reversed(ties) if tie.score > 0]


def _check_not_meta(element: Element, wanted: Wanted) -> None:
    """Raise ToolError if the outermost resource has such a meta attribute: --meta may be meant."""
    top = [element, *element.iterancestors("group", *CLONE_TAGS)][-1]
    for pair in find_pairs(top, wanted):
        raise failed(
            EXIT_MULTIPLE,
            f"'{top.get('id')}' has a meta attribute '{wanted.name}' (id={pair.get('id')}). Add "
            "--meta to change that, or --force to set a parameter of the same name.",
        )


def _own_pairs(owner: Element, wanted: Wanted) -> list[Element]:
    own_wanted(owner, wanted, lambda name: name == wanted.name)
    return find_pairs(owner, wanted)


def _members(element: Element) -> list[Element]:
    return list(element.iterdescendants("group", "primitive"))


def _owners(
    named: Element, wanted: Wanted, given: Given, verb: str, lines: list[str]
) -> list[Element]:
    """Return the resources whose value is changed, and add to `lines` why they are others.

    Without --force a meta attribute of what is cloned goes to the clone, unless the inner resource
    has its own; that of a group also goes to each member that has its own.
    """
    if wanted.tag != META or given.has("force"):
        return [named]
    name, holder = named.get("id"), named.getparent()
    having = [each for each in _members(named) if _own_pairs(each, wanted)]
    owner = named
    if holder is not None and holder.tag in CLONE_TAGS and not _own_pairs(named, wanted):
        owner = holder
        lines.append(
            f"Performing {verb} of '{wanted.name}' on '{holder.get('id')}', the parent of '{name}'"
        )
    elif named.tag not in ("clone", "master"):
        return [*having, named]
    elif having and having[0].getparent() is named:
        owner = having.pop(0)
        lines.append(
            f"A value for '{wanted.name}' already exists in child '{owner.get('id')}', "
            f"performing {verb} on that instead of '{name}'"
        )
    if having:
        others = ", ".join(each.get("id", "") for each in having)
        lines.append(f"WARNING: '{wanted.name}' is also set on {others}, where it takes precedence")
    return [owner]


def _set(owner: Element, wanted: Wanted, value: str, settings: Element) -> str:
    """Set the value, record it in `settings`, and return what was done in words."""
    pair, set_id = only_pair(_own_pairs(owner, wanted)), wanted.set_id
    if pair is None:
        set_id = wanted.set_id or f"{owner.get('id')}-{wanted.tag}"
        pair = add_pair(owner, wanted, set_id)
    pair.set("value", value)
    instance = "" if next(owner.iterancestors(*CLONE_TAGS), None) is None else ":0"
    shown = add_element(settings, owner.tag, (("id", f"{owner.get('id')}{instance}"),))
    shown = add_element(shown, wanted.tag, (("id", set_id),) if set_id else ())
    pair_id = pair.get("id", "")
    add_element(shown, "nvpair", (("id", pair_id), ("value", value), ("name", wanted.name)))
    in_set = f" set={set_id}" if set_id else ""
    return f"Set '{owner.get('id')}' option: id={pair_id}{in_set} name={wanted.name} value={value}"
