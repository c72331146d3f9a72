"""Add, end and protect the elements of temporary changes (`model.temporary_change`).

There are four kinds: meta attributes that stop or mark a resource, a location constraint, the
standby of a fencing test, and a permission that an agent removes when it has used it. No other edit
sees the first three. So a `disable` during a restart is stored beside the restart's stop, and no
copy of the configuration brings an ended change back.
"""

from collections.abc import Callable, Iterable, Iterator
from copy import deepcopy
from typing import TypeVar

from lxml import etree

from paceline.cib.edit.constraints import LOCATION, add_constraint
from paceline.cib.edit.resources import RESOURCE_TAGS
from paceline.cib.nvsets import add_set, pairs_of, set_plain_attributes, set_values
from paceline.cib.tree import Element, add_element, get_section, nodes, remove
from paceline.model.temporary_change import PREFIX, Purpose, TemporaryChange, parse_temporary_id

Result = TypeVar("Result")

META, TARGET_ROLE = "meta_attributes", "target-role"
_NAMED = f"[starts-with(@id, '{PREFIX}')]"
_OF_RESOURCES = f"configuration/constraints/{LOCATION}{_NAMED} | "
_OF_RESOURCES += f"configuration/resources//{META}{_NAMED}"
_OF_NODES = f"configuration/nodes/node/instance_attributes/nvpair{_NAMED}"
_STANDBYS = f"configuration/nodes/node/instance_attributes[rule]/nvpair{_NAMED}"


def add_stop(root: Element, resource: Element, change: TemporaryChange) -> None:
    """Stop a resource, and those inside it that have a `target-role` of their own."""
    for each in list(resource.iter(*RESOURCE_TAGS)):
        if each is resource or "template" in each.attrib or _has_target_role(each):
            set_id = change._replace(subject=each.get("id", "")).id
            if each.find(f"{META}[@id='{set_id}']") is not None:
                continue
            # Other tools write to the first set, which must outlast this one.
            if each.find(META) is None and change.purpose is not Purpose.DELETE:
                add_set(root, each, META, (), position=0)
            nvset = add_element(each, META, (("id", set_id), ("score", "INFINITY")))
            pair = (("id", f"{set_id}-role"), ("name", TARGET_ROLE), ("value", "Stopped"))
            add_element(nvset, "nvpair", pair)


def add_marker(resource: Element, change: TemporaryChange) -> None:
    """Add an empty set, whose id says that a command is at work on the resource."""
    add_element(resource, META, (("id", change.id),))


def is_marker(element: Element) -> bool:
    """Say whether a temporary element has nothing but what `add_marker` gives it."""
    return element.tag == META and set(element.attrib) == {"id"} and not len(element)


def _has_target_role(resource: Element) -> bool:
    return any(TARGET_ROLE in pairs_of(each) for each in resource.iterfind(META))


def add_location(
    root: Element, change: TemporaryChange, resource: str, node: str, score: str, role: str = ""
) -> None:
    """Give a resource a score on a node."""
    pairs = (("id", change.id), ("rsc", resource), ("role", role), ("node", node), ("score", score))
    add_constraint(root, LOCATION, pairs)


def add_ban_from_others(root: Element, change: TemporaryChange, node: str, role: str = "") -> None:
    """Keep the subject of a change, or one of its roles, off all nodes except one."""
    constraint = add_constraint(root, LOCATION, (("id", change.id), ("rsc", change.subject)))
    head = (
        ("id", f"{change.id}-rule"),
        ("score", "-INFINITY"),
        *([("role", role)] if role else []),
    )
    test = (("attribute", "#uname"), ("operation", "ne"), ("value", node))
    rule = add_element(constraint, "rule", head)
    add_element(rule, "expression", (("id", f"{change.id}-expression"), *test))


def add_attribute(root: Element, node: Element, change: TemporaryChange, value: str) -> None:
    """Set the node attribute that is the subject of a change, unless it has that value already."""
    if set_values(node, "instance_attributes").get(change.subject) != value:
        set_plain_attributes(root, node, {change.subject: value})
        pairs = node.iterfind("instance_attributes/nvpair")
        next(each for each in pairs if each.get("name") == change.subject).set("id", change.id)


def find_temporary(root: Element) -> list[tuple[Element, TemporaryChange]]:
    """Return the elements of all temporary changes."""
    return list(_find(root, f"{_OF_RESOURCES} | {_OF_NODES}"))


def _find(root: Element, path: str) -> Iterator[tuple[Element, TemporaryChange]]:
    found = root.xpath(path)
    for element in found if isinstance(found, list) else ():
        if etree.iselement(element) and (change := parse_temporary_id(element.get("id", ""))):
            yield element, change


def end_changes(root: Element, is_meant: Callable[[TemporaryChange], bool]) -> None:
    """Remove the elements of these temporary changes."""
    for element, change in find_temporary(root):
        if is_meant(change):
            parent = next(element.iterancestors())
            is_last = element.tag == "nvpair" and len(parent.findall("nvpair")) == 1
            remove(parent if is_last else element)


def edit_around(root: Element, edit: Callable[[Element], Result]) -> Result:
    """Make an edit that neither sees, removes nor brings what `hide_temporary` takes out."""
    hidden = hide_temporary(root)
    result = edit(root)
    hide_temporary(root)
    _put_back(root, hidden)
    return result


def keep_temporary(root: Element, running: Element) -> None:
    """Give `root` the temporary stops, constraints and standbys of `running`, and no others."""
    hide_temporary(root)
    _put_back(root, [(subject, deepcopy(each)) for subject, each in _find_hidden(running)])


def hide_temporary(root: Element) -> list[tuple[str, Element]]:
    """Take out the temporary stops, constraints and standbys. Return each with its subject."""
    found = list(_find_hidden(root))
    for _, element in found:
        remove(element)
    return found


def _find_hidden(root: Element) -> Iterator[tuple[str, Element]]:
    """Yield the id of a resource or the name of a node, with each element that edits do not see."""
    for element, _ in _find(root, _OF_RESOURCES):
        yield element.get("rsc") or next(element.iterancestors()).get("id", ""), element
    for pair, _ in _find(root, _STANDBYS):
        nvset, node, *_outer = pair.iterancestors()
        yield node.get("uname", ""), nvset


def _put_back(root: Element, hidden: Iterable[tuple[str, Element]]) -> None:
    """A change ends with its resource or node."""
    for name, element in hidden:
        if element.tag in (META, LOCATION):
            resources = get_section(root, "resources").iter(*RESOURCE_TAGS)
            subjects = (each for each in resources if each.get("id") == name)
        else:
            subjects = (each for each in nodes(root) if each.get("uname") == name)
        if (subject := next(subjects, None)) is not None:
            parent = get_section(root, "constraints") if element.tag == LOCATION else subject
            parent.append(element)


def is_plain_stop(element: Element) -> bool:
    """Say whether a temporary element does nothing but what `add_stop` makes it do."""
    pair = {"id": f"{element.get('id')}-role", "name": TARGET_ROLE, "value": "Stopped"}
    content = [(each.tag, dict(each.attrib)) for each in element.iterdescendants()]
    is_set = element.tag == META and set(element.attrib) == {"id", "score"}
    return is_set and content == [("nvpair", pair)]
