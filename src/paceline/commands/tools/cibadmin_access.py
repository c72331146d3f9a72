"""`cibadmin --show-access`: the whole CIB, marked with what one user may read and write."""

from collections.abc import Iterator

from lxml import etree

from paceline.cib.access.acl import Access, View
from paceline.cib.access.authorize import UNRESTRICTED, Caller, permissions_for
from paceline.cib.queries import without_children
from paceline.cib.tree import Element
from paceline.commands.tools.contract import Said, ToolPorts
from paceline.commands.tools.documents import read_live, xml_text
from paceline.commands.tools.exit_statuses import EXIT_CONFIGURATION, EXIT_USAGE
from paceline.commands.tools.options import Given, ToolError
from paceline.model.text.safe_output import safe_output

COLORS = {"writable": 32, "readable": 34, "denied": 31}
"""Green, blue and red, as a terminal numbers them."""
NAMESPACES = {
    f"pcmk-access-{access}": f"http://clusterlabs.org/ns/pacemaker/access/{access}"
    for access in COLORS
}


def show_access(given: Given, ports: ToolPorts) -> Said:
    """Show the user's access, also while `enable-acl` is off: that is how lists are tried out."""
    user, form = given.get("user"), given.get("show-access") or "auto"
    if not user:
        raise ToolError("--show-access needs a user: -U USER", EXIT_USAGE)
    if form not in ("auto", "text", "color", "namespace"):
        raise ToolError(f"--show-access takes text, color or namespace, not '{form}'", EXIT_USAGE)
    if user in UNRESTRICTED:
        raise ToolError(f"access control lists do not apply to '{user}'", EXIT_CONFIGURATION)
    if given.has("scope") or given.has("xpath"):
        raise ToolError(
            "--show-access always shows the whole CIB, so it cannot be used with -o or -A",
            EXIT_CONFIGURATION,
        )
    root = read_live(ports)
    view = View(root, permissions_for(root, Caller(user=user, groups=ports.groups_of(user))))
    lines = [f"<!-- ACLs as evaluated for user {user} -->"]
    if form == "namespace":
        return Said("\n".join([*lines, xml_text(_in_namespaces(root, view))]))
    for access, is_other, line in _lines(root, view, "", ""):
        if form == "color":
            lines.append(f"\x1b[{COLORS[access]}m{safe_output(line)}\x1b[0m")
            continue
        if is_other:
            title = "~DENIED~" if access == "denied" else access.upper()
            lines.append(f"{line[: line.index('<')]}vvv---[ {title} ]---vvv")
        lines.append(line)
    return Said("\n".join(lines), is_exact=form == "color")


def _access(element: Element, view: View) -> str:
    if view.may(element, Access.WRITE):
        return "writable"
    return "readable" if view.may(element, Access.READ) else "denied"


def _lines(
    element: Element, view: View, indent: str, previous: str
) -> Iterator[tuple[str, bool, str]]:
    """Yield each line with its access, and whether that differs from the last start tag's."""
    access, tag = _access(element, view), xml_text(without_children(element))
    yield access, access != previous, indent + (f"{tag[:-2]}>" if len(element) else tag)
    previous = access
    for child in element:
        yield from _lines(child, view, f"{indent}  ", previous)
        previous = _access(list(child.iter())[-1], view)
    if len(element):
        yield access, False, f"{indent}</{element.tag}>"


def _in_namespaces(element: Element, view: View, parent: Element | None = None) -> Element:
    """Return a copy in which each element whose access differs from its parent's says so."""
    access, outer = _access(element, view), element.getparent()
    tag = str(element.tag)
    if outer is None or _access(outer, view) != access:
        tag = f"{{{NAMESPACES[f'pcmk-access-{access}']}}}{tag}"
    copy = etree.Element(tag, nsmap=NAMESPACES) if parent is None else etree.SubElement(parent, tag)
    copy.attrib.update(element.attrib)
    for child in element:
        _in_namespaces(child, view, copy)
    return copy
