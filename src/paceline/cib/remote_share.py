"""A remote node's share of the configuration: what its agents may read, and may change."""

from lxml import etree

from paceline.cib.tree import Element, get_section, parse_cib, serialize

_HIDDEN = ("alerts", "acls", "resources//instance_attributes")
"""Where passwords are. An agent gets its own parameters with each operation."""


def readable_share(running: bytes) -> bytes:
    """Return the configuration without alerts, permissions, and the parameters of resources."""
    return serialize(_share(running))


def with_own_change(running: bytes, submitted: bytes, node: str) -> bytes | None:
    """Return the configuration with the node's own entry as it was submitted in its share.

    None where more than that was changed. Raises InvalidRequestError for what is no configuration.
    """
    before, after = _share(running), parse_cib(submitted)
    _take_entries(before, node)
    own = _take_entries(after, node)
    is_own = all((each.get("id"), each.get("type")) == (node, "remote") for each in own)
    refers = any(each.find(".//*[@id-ref]") is not None for each in own)
    if not is_own or refers or _canonical(before) != _canonical(after):
        return None
    root = parse_cib(running)
    _take_entries(root, node)
    get_section(root, "nodes").extend(own)
    return serialize(root)


def _share(document: bytes) -> Element:
    root = parse_cib(document)
    for element in [each for path in _HIDDEN for each in root.findall(f"configuration/{path}")]:
        if (parent := element.getparent()) is not None:
            parent.remove(element)
    return root


def _take_entries(root: Element, node: str) -> list[Element]:
    section = get_section(root, "nodes")
    found = [each for each in section.iterfind("node") if each.get("uname") == node]
    for each in found:
        section.remove(each)
    return found


def _canonical(root: Element) -> list[str]:
    return [_content(each) for each in root.iterfind("configuration")]


def _content(element: Element) -> str:
    """Return what an element says, however it is laid out."""
    return repr(
        [(each.tag, sorted(each.items()), len(each)) for each in element.iter(etree.Element)]
    )
