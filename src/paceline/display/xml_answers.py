"""The XML in which Pacemaker's programs answer."""

from collections.abc import Iterable

from lxml import etree

from paceline.cib.tree import Element

API_VERSION = "2.42"
"""The version of the XML API: that of Pacemaker 3.0.3."""
RESOURCE_TAGS = ("resource", "group", "clone", "bundle")
ADDED_IN = (
    (27, ("last_update",), "origin"),
    (26, ("stack",), "pacemakerd-state"),
    (28, RESOURCE_TAGS, "maintenance"),
    (29, RESOURCE_TAGS, "description"),
    (41, ("resource", "resource_history"), "removed"),
    (42, ("cluster_options",), "fencing-enabled"),
    (42, ("cluster_options",), "fencing-timeout-ms"),
)
"""Attributes of the status that older schemas reject, by the minor version that added them."""
TICKET_ATTRIBUTES_ADDED_IN = 35
OLD_TICKET_ATTRIBUTES = ("id", "status", "standby", "last-granted")


def for_older_api(root: Element, minor: int) -> None:
    """Remove the attributes of a status that the schema of API version 2.`minor` rejects."""
    root.set("api-version", f"2.{minor}")
    for since, tags, name in ADDED_IN:
        for element in root.iter(*tags) if minor < since else ():
            element.attrib.pop(name, "")
    for ticket in root.iter("ticket") if minor < TICKET_ATTRIBUTES_ADDED_IN else ():
        for key in set(ticket.attrib).difference(OLD_TICKET_ATTRIBUTES):
            del ticket.attrib[key]


def set_document(element: Element, document: str) -> None:
    """Make a document the element's text: as CDATA, unless it contains the end mark of CDATA."""
    element.text = document if "]]>" in document else etree.CDATA(document)


def list_element(name: str, items: Iterable[str], *, item: str = "") -> Element:
    """Return a list of words."""
    found = list(items)
    element = etree.Element("list", {"name": name, "count": str(len(found))})
    for each in found:
        child = etree.SubElement(element, "item", {"name": item} if item else {})
        child.text = each
    return element


def element_of(tag: str, **attributes: str) -> Element:
    """Return an element; `__` in a name stands for a dash, a last `_` for nothing."""
    element = etree.Element(tag)
    for name, value in attributes.items():
        element.set(name.rstrip("_").replace("__", "-"), value)
    return element


def with_children(element: Element, children: Iterable[Element]) -> Element:
    """Return the element with these in it."""
    element.extend(children)
    return element
