"""The calls that Pacemaker's tools make on the CIB, carried out on a copy of it."""

import errno
from copy import deepcopy

from lxml import etree

from paceline.adapters.remoted.wire import element
from paceline.cib.queries import find_scope, path_of, select, without_children
from paceline.cib.read_attributes import number_or
from paceline.cib.tree import Element, merge_into, parse_cib, remove, serialize
from paceline.cib.write_status import cib_with_status
from paceline.model.status import ClusterStatus

_BY_XPATH, _NO_CHILDREN, _PATHS_ONLY = 0x2, 0x20, 0x40
_HARMLESS = 0x100 | 0x1000 | 0x100000
"""The options of the changes that `crm_attribute` makes; another may mean "do not really"."""


class CibCallError(Exception):
    """A call failed; tools know why by a number of `errno`."""

    def __init__(self, number: int) -> None:
        """Keep the number."""
        super().__init__(number)
        self.number = number


def query_cib(configuration: str, status: ClusterStatus, call: Element) -> Element:
    """Return what a `cib_query` asks for. Raises CibCallError."""
    found = _places(parse_cib(cib_with_status(configuration.encode(), status)), call)
    if _options(call) & _PATHS_ONLY:
        paths = (element("xpath-query-path", id=path_of(each)) for each in found)
        return element("xpath-query", *paths)
    is_bare = _options(call) & _NO_CHILDREN
    copies = [without_children(each) if is_bare else deepcopy(each) for each in found]
    return copies[0] if len(copies) == 1 else element("xpath-query", *copies)


def change_cib(configuration: str, call: Element) -> str:
    """Return the configuration after a `cib_modify` or `cib_delete`. Raises CibCallError."""
    verb, given = call.get("cib_op"), call.find("cib_calldata/*")
    if verb not in ("cib_modify", "cib_delete") or given is None or _options(call) & ~_HARMLESS:
        raise CibCallError(errno.EOPNOTSUPP)
    root = parse_cib(configuration.encode())
    alike = _places(root, call)[0].iter(given.tag)
    same = next((each for each in alike if each.get("id") == given.get("id")), None)
    if verb == "cib_modify":
        if same is None:
            raise CibCallError(errno.ENXIO)
        merge_into(same, deepcopy(given))
    elif same is not None:
        remove(same)
    return serialize(root).decode()


def _options(call: Element) -> int:
    return number_or(call.get("cib_callopt"), 0)


def _places(root: Element, call: Element) -> list[Element]:
    """Return the elements that a call is about: at least one."""
    where = call.get("cib_section", "cib")
    try:
        if _options(call) & _BY_XPATH:
            found = select(root, where)
        else:
            section = root if where == "cib" else find_scope(root, where)
            found = [] if section is None else [section]
    except etree.XPathError as problem:
        raise CibCallError(errno.EINVAL) from problem
    if not found:
        raise CibCallError(errno.ENXIO)
    return found
