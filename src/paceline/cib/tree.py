"""A CIB as a tree of elements that is edited: sections, ids, output.

For editing only. What a CIB means is read by `cib.parse.document`.
"""

from collections.abc import Iterable, Iterator
from typing import TypeAlias

from lxml import etree

from paceline.cib.xml_text import Take, XmlTextError, parse_pruned, parse_text
from paceline.model.errors import refusal

Element: TypeAlias = etree._Element  # lxml gives its class no public name

REFERENCE_TAGS = frozenset({"resource_ref", "obj_ref", "role", "acl_target"})
"""Elements whose `id` names another element, or a user or group of the system."""
ID_SUFFIX_MAX = 100_000
"""How many numbered ids are tried for one name."""
INDENT = "  "
HISTORY_PATH = ("cib", "status", "node_state", "lrm", "lrm_resources")


def parse_cib(document: bytes, *, take_history: Take | None = None) -> Element:
    """Return the root of a CIB, without comments and blanks.

    With `take_history`, that gets the content of each `<lrm_resources>`, and the tree is only for
    reading (see `parse_pruned`). Raises InvalidRequestError where it is not well-formed or no
    `<cib>`.
    """
    try:
        if take_history is None:
            root = parse_text(document)
        else:
            root = parse_pruned(document, HISTORY_PATH, take_history)
    except XmlTextError as problem:
        raise refusal("cib-not-xml", f"unable to get cib: it is not XML: {problem}") from problem
    if root.tag != "cib":
        raise refusal("cib-wrong-root", f"unable to get cib: its root is '{root.tag}', not 'cib'")
    return root


def serialize(root: Element) -> bytes:
    """Return the XML text of a tree, indented."""
    for element in root.iter(etree.Element):
        if len(element) == 0 and element.text and element.text.isspace():
            element.text = None  # what was between children that are gone
    etree.indent(root, INDENT)
    return etree.tostring(root, encoding="utf-8") + b"\n"


def get_configuration(root: Element) -> Element:
    """Return the `<configuration>`, made where it is missing."""
    found = root.find("configuration")
    if found is None:
        found = etree.Element("configuration")
        root.insert(0, found)
    return found


def find_section(root: Element, name: str) -> Element | None:
    """Return a section of the configuration, or None."""
    return root.find(f"configuration/{name}")


def get_section(root: Element, name: str) -> Element:
    """Return a section of the configuration, made at the end where it is missing."""
    found = find_section(root, name)
    if found is None:
        found = etree.SubElement(get_configuration(root), name)
    return found


def add_element(parent: Element, tag: str, attributes: Iterable[tuple[str, str]]) -> Element:
    """Append a new element with these attributes, in order."""
    element = etree.SubElement(parent, tag)
    for name, value in attributes:
        element.set(name, value)
    return element


def iterate_ids(root: Element) -> Iterator[tuple[str, Element]]:
    """Yield (id, element) of everything in the configuration that has an id of its own."""
    for element in get_configuration(root).iter():
        value = element.get("id")
        if value is not None and element.tag not in REFERENCE_TAGS:
            yield value, element


def find_by_id(root: Element, wanted: str) -> Element | None:
    """Return the element that has this id, or None."""
    for value, element in iterate_ids(root):
        if value == wanted:
            return element
    return None


def has_id(root: Element, wanted: str) -> bool:
    """Say whether the id is taken."""
    return find_by_id(root, wanted) is not None


def unique_id(root: Element, wanted: str, *, reserved: Iterable[str] = ()) -> str:
    """Return `wanted`, or `wanted-1`, `wanted-2`, ... where it is taken or reserved."""
    return IdPool(root, reserved=reserved).take(wanted)


class IdPool:
    """Gives out many unique ids for one configuration, which it searches only once."""

    def __init__(self, root: Element, *, reserved: Iterable[str] = ()) -> None:
        """Avoid the ids that the configuration has now, and the `reserved` ones."""
        self._taken = {value for value, _element in iterate_ids(root)}
        self._taken.update(reserved)
        self._last_numbers: dict[str, int] = {}

    def take(self, wanted: str) -> str:
        """Return `wanted`, or `wanted-1`, `wanted-2`, ... if it is taken."""
        for number in range(self._last_numbers.get(wanted, 0), ID_SUFFIX_MAX):
            candidate = f"{wanted}-{number}" if number else wanted
            if candidate not in self._taken:
                self._taken.add(candidate)
                self._last_numbers[wanted] = number
                return candidate
        raise refusal("no-free-id", f"cannot find an unused id that starts with '{wanted}'")


def remove(element: Element) -> None:
    """Take an element out of its tree."""
    parent = element.getparent()
    if parent is not None:
        parent.remove(element)


def merge_into(old: Element, new: Element) -> None:
    """Set the new attributes and merge the children by tag and id."""
    for name, value in new.attrib.items():
        old.set(name, value)
    for child in list(new):
        same = next(
            (each for each in old if each.tag == child.tag and each.get("id") == child.get("id")),
            None,
        )
        if same is None:
            old.append(child)
        else:
            merge_into(same, child)


def nodes(root: Element) -> list[Element]:
    """Return the `<node>` elements."""
    section = find_section(root, "nodes")
    return [] if section is None else section.findall("node")


def attributes_of(element: Element) -> dict[str, str]:
    """Return the element's attributes, in order."""
    return {str(name): str(value) for name, value in element.items()}
