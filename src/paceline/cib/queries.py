"""Parts of a CIB as Pacemaker's tools name them: by a scope, or by an XPath."""

from lxml import etree

from paceline.cib.tree import Element


def find_scope(root: Element, scope: str) -> Element | None:
    """Return the configuration, what tags lead to in it (`resources/group`), or the status."""
    if scope in ("configuration", "status"):
        return root.find(scope)
    found = root.findall("configuration")
    for tag in scope.split("/"):
        found = [child for each in found for child in each if child.tag == tag]
    return next(iter(found), None)


def select(root: Element, xpath: str) -> list[Element]:
    """Return the elements that match; an attribute stands for its element. Raises XPathError."""
    found = root.xpath(xpath)
    elements: list[Element] = []
    for each in found if isinstance(found, list) else []:
        element = each if isinstance(each, etree._Element) else _owner(each)
        if element is not None and isinstance(element.tag, str):
            elements.append(element)
    return elements


def _owner(match: object) -> Element | None:
    """Return the element that an attribute's or a text's match belongs to."""
    find = getattr(match, "getparent", None)
    owner = find() if callable(find) else None
    return owner if isinstance(owner, etree._Element) else None


def path_of(element: Element) -> str:
    """Return the XPath that leads to an element by tags and ids."""
    steps: list[str] = []
    for at in (element, *element.iterancestors()):
        name = at.get("id")
        steps.append(f"{at.tag}[@id='{name}']" if name else str(at.tag))
    return "/" + "/".join(reversed(steps))


def without_children(element: Element) -> Element:
    """Return a copy with the attributes alone."""
    copy = etree.Element(element.tag)
    copy.attrib.update(element.attrib)
    return copy
