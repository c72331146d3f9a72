"""Access control lists: what a user may read of a configuration, and which change he may make.

`<acls>` holds roles (permissions) and the users and groups that have them. A permission counts for
the elements that it names and for all below, until a nearer one says otherwise; on one element deny
comes before write, write before read, and write includes read. Where nothing is said, nothing is
allowed. Without `enable-acl` nobody is asked for these permissions.

What a user may change is decided by the document as it runs, never by the one that he sends: there
he could give an id or a name that he may write to anything.
"""

from collections.abc import Collection, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from enum import IntEnum

from lxml import etree

from paceline.cib.access.acl_paths import find_problem, names_status
from paceline.cib.parse.legacy_syntax import in_todays_words
from paceline.cib.parse.options import option_sets_of, possible_values
from paceline.cib.tree import REFERENCE_TAGS, Element, get_section
from paceline.model.values.booleans import parse_flag

STAMPS = frozenset({
    "epoch", "num_updates", "cib-last-written", "update-origin", "update-client", "update-user",
    "have-quorum", "dc-uuid", "execution-date",
})  # fmt: skip
"""Attributes of the root that count and sign changes: everybody's change changes them."""
SECTIONS = (
    "crm_config", "nodes", "resources", "constraints", "fencing-topology", "rsc_defaults",
    "op_defaults", "alerts", "tags", "acls",
)  # fmt: skip
"""A section that is missing says no more than an empty one."""


class Access(IntEnum):
    """What is allowed on an element; of several on one element the highest counts."""

    READ = 1
    WRITE = 2
    DENY = 3


_ITSELF = "[not(self::resource_ref or self::obj_ref or ancestor::acls or ancestor::status)]"
"""An id allows what is configured with this id: no reference to it, nothing that gives
permissions, and no ticket or node state that happens to have the same name."""
_KINDS = {"read": Access.READ, "write": Access.WRITE, "deny": Access.DENY}


@dataclass(frozen=True, slots=True, kw_only=True)
class Permission:
    """One permission; `path` is an XPath. `problem` says why it cannot be enforced, if so."""

    access: Access
    path: str
    id: str = ""
    reference: str = ""
    problem: str = ""

    @property
    def fault(self) -> str:
        """The sentence that reports its problem."""
        return f"ACL permission '{self.id}' cannot be enforced: {self.problem}"


def is_enabled(root: Element) -> bool:
    """Say whether the cluster's permissions are to be looked at.

    No clock decides this: if a date rule enables them at any time, they always apply.
    """
    values = possible_values(option_sets_of(root), "enable-acl")
    return any(parse_flag(value, False) for value in values)


def permissions_of(root: Element, user: str, groups: Collection[str]) -> tuple[Permission, ...]:
    """Return the permissions of a user and his groups."""
    section = in_todays_words(root).find("configuration/acls")
    if section is None:
        return ()
    roles: set[str] = set()
    for holder in section.iterchildren("acl_target", "acl_group"):
        name = holder.get("name") or holder.get("id", "")
        is_his = name == user if holder.tag == "acl_target" else name in groups
        if is_his:
            roles.update(role.get("id", "") for role in holder.iterchildren("role"))
    return tuple(
        _permission(each)
        for role in section.iterchildren("acl_role")
        if role.get("id") in roles
        for each in role.iterchildren("acl_permission")
    )


def all_permissions(root: Element) -> tuple[Permission, ...]:
    """Return the permissions of all roles."""
    found = in_todays_words(root).iterfind("configuration/acls/acl_role/acl_permission")
    return tuple(map(_permission, found))


def new_unenforceable(old: Element, new: Element) -> tuple[Permission, ...]:
    """Return the permissions that a change brings in although they cannot be enforced."""
    found = [each for each in all_permissions(new) if each.problem]
    known = all_permissions(old) if found else ()
    return tuple(each for each in found if each not in known)


def _permission(element: Element) -> Permission:
    """Return what the element allows. What is not understood denies: it may have been meant so."""
    kind = element.get("kind", "")
    access = _KINDS.get(kind, Access.DENY)
    attribute = element.get("attribute")
    condition = f"[@{attribute}]" if attribute else ""
    path, reference = element.get("xpath", ""), ""
    if path:
        path = "/cib" if path.strip() == "/" else path  # lxml does not return the document itself
    elif reference := element.get("reference", ""):
        itself = "" if access is Access.DENY else _ITSELF
        path = f"//*[@id='{reference}']{itself}{condition}"
    elif element.get("object-type"):
        path = f"//{element.get('object-type')}{condition}"
    if kind not in _KINDS:
        problem = f"its kind is '{kind}', not read, write or deny"
    elif "'" in reference:
        problem = "an id cannot contain a quote"
    elif not path:
        problem = "it has no xpath, reference or object-type"
    else:
        problem = "" if reference and not attribute else find_problem(path)
    return Permission(
        access=access, path=path, id=element.get("id", ""), reference=reference, problem=problem
    )


def has_all(root: Element, permissions: Collection[Permission], wanted: Access) -> bool:
    """Say whether the permissions allow this on all of the cluster, the status included.

    Any denial counts against that, even one that matches nothing at the moment.
    """
    is_narrowed = any(
        each.access is Access.DENY or (each.access < wanted and names_status(each.path))
        for each in permissions
    )
    return not is_narrowed and View(root, permissions).may_everywhere(wanted)


class View:
    """A document as one user may see and change it."""

    def __init__(self, root: Element, permissions: Collection[Permission]) -> None:
        """Find what each permission names; one that is not understood denies everything.

        The document must not be changed afterwards.
        """
        self._root = root
        self._named: dict[Element, Access] = {}
        self.fault = ""
        """Why everything is denied, if a permission cannot be enforced."""
        for permission in permissions:
            found = _matches(root, permission)
            if found is None:
                problem = permission.problem or "its XPath cannot be evaluated"
                self.fault = replace(permission, problem=problem).fault
                self._named = {root: Access.DENY}
                return
            for element in found:
                known = self._named.get(element, Access.READ)
                self._named[element] = max(known, permission.access)

    def _nearest(self, element: Element) -> Element | None:
        current: Element | None = element
        while current is not None and current not in self._named:
            current = current.getparent()
        return current

    def may(self, element: Element, wanted: Access) -> bool:
        """Say whether the user may read or write this element."""
        nearest = self._nearest(element)
        return nearest is not None and wanted <= self._named[nearest] < Access.DENY

    def find_denial(self, element: Element) -> Element | None:
        """Return the element whose denial closes this one: itself or an ancestor."""
        nearest = self._nearest(element)
        return nearest if nearest is not None and self._named[nearest] is Access.DENY else None

    def may_everywhere(self, wanted: Access) -> bool:
        """Say whether the user may read or write every element."""
        if not self.may(self._root, wanted):
            return False
        return all(
            access is not Access.DENY and access >= wanted for access in self._named.values()
        )

    def may_read_some(self) -> bool:
        """Say whether there is anything that the user may read."""
        return any(self.may(element, Access.READ) for element in self._root.iter())

    def may_in_status(self, wanted: Access) -> bool:
        """Say whether the user may read or change the status: what runs, attributes, failures."""
        status = self._root.find("status")
        return self.may(self._root if status is None else status, wanted)

    def readable(self) -> Element | None:
        """Return a copy with what the user may read, None where that is nothing."""
        return readable_copy(self._root, (self,))


def readable_copy(root: Element, views: Sequence[View]) -> Element | None:
    """Return a copy with what is readable in all of the views, None where that is nothing.

    What holds something readable stays with its id alone.
    """
    shown = {each for each in root.iter() if all(view.may(each, Access.READ) for view in views)}
    holders = set(shown)
    for element in shown:
        holders.update(element.iterancestors())
    if root not in holders:
        return None
    pairs = list(zip(root.iter(), deepcopy(root).iter(), strict=True))
    for original, copy in pairs:
        parent = copy.getparent()
        if original not in holders:
            if parent is not None:
                parent.remove(copy)
        elif original not in shown:
            for name in [name for name in copy.attrib if name != "id"]:
                del copy.attrib[name]
            copy.text = None
    return pairs[0][1]


def with_status_place(root: Element) -> Element:
    """Return a copy with a `<status>`, so that permissions can name it."""
    copy = deepcopy(root)
    if copy.find("status") is None:
        etree.SubElement(copy, "status")
    return copy


def find_denied(
    old: Element,
    new: Element,
    permissions: Collection[Permission],
    *,
    trusts_additions: bool = False,
) -> str:
    """Return the first part of a change that is not allowed, in words; "" where all of it is.

    `permissions` are those of the old document, and what they allow there counts: a new element
    needs write on the one that it comes into. What they deny counts in the new document too.
    Both documents get the sections that they lack.

    `trusts_additions` is Pacemaker's rule, for files only: a new element needs write on itself in
    the new document, and none if it has only an id.
    """
    for root in (old, new):
        for name in SECTIONS:
            get_section(root, name)
    before, after = View(old, permissions), View(new, permissions)
    waiting = [(old, new)]
    while waiting:
        was, is_now = waiting.pop()
        if _own(was) != _own(is_now) and not (
            before.may(was, Access.WRITE) and after.may(is_now, Access.WRITE)
        ):
            return f"change {_shown(was)}"
        old_children, new_children = _children(was), _children(is_now)
        for key, child in old_children.items():
            if key not in new_children:
                for each in child.iter():
                    if not before.may(each, Access.WRITE):
                        return f"remove {_shown(each)}"
        for key, child in new_children.items():
            if key in old_children:
                waiting.append((old_children[key], child))
            else:
                may_add = trusts_additions or before.may(was, Access.WRITE)
                for each in child.iter():
                    if trusts_additions and _is_bare(each):
                        continue
                    if not (may_add and after.may(each, Access.WRITE)):
                        return f"add {_shown(each)}"
        kept = [key for key in old_children if key in new_children]
        is_sorted = kept == [key for key in new_children if key in old_children]
        if not is_sorted and was.tag != "configuration" and not before.may(was, Access.WRITE):
            return f"change the order in {_shown(was)}"
    if turns_off(old, new) and not before.may(get_section(old, "acls"), Access.WRITE):
        return "turn access control lists off"
    return ""


def _is_bare(element: Element) -> bool:
    """Say whether an element says nothing by itself; in `<acls>` even an id gives permissions."""
    return set(element.attrib) <= {"id"} and next(element.iterancestors("acls"), None) is None


def turns_off(old: Element, new: Element) -> bool:
    """Say whether a change turns access control off."""
    return is_enabled(old) and not is_enabled(new)


def shifted_permissions(old: Element, new: Element, author: View) -> Iterator[str]:
    """Yield, in words, each way in which a change alters the reach of an unchanged permission.

    Only elements that exist before and after count. One of them must not leave a denial. Other
    permissions may begin or cease to match it only if the author may write all of it anyway.
    """
    staying = set(all_permissions(new))
    was, is_now = _identities(old), _identities(new)
    kept = set(is_now.values())
    originals = {identity: element for element, identity in was.items() if identity in kept}
    for permission in all_permissions(old):
        before, after = _matches(old, permission), _matches(new, permission)
        if permission not in staying or before is None:
            continue
        if after is None:
            yield f"the ACL permission '{permission.id}' fail"
            continue
        if permission.access is Access.DENY:
            left = {was[each] for one in before for each in one.iter()}
            left -= {is_now[each] for one in after for each in one.iter()}
            left |= {was[one] for one in before} - {is_now[one] for one in after}
            shifted = [element for identity, element in originals.items() if identity in left]
        else:
            differing = {was[one] for one in before} ^ {is_now[one] for one in after}
            shifted = [
                element
                for identity, element in originals.items()
                if identity in differing
                and not all(author.may(each, Access.WRITE) for each in element.iter())
            ]
        for element in shifted[:1]:
            yield f"the ACL permission '{permission.id}' apply differently to {_shown(element)}"


def _identities(root: Element) -> dict[Element, tuple[object, ...]]:
    """Return what identifies each element across a change: its id, else its place in its parent."""
    found: dict[Element, tuple[object, ...]] = {root: ()}
    seen: set[tuple[object, ...]] = set()
    for parent in root.iter():
        for (tag, name, place), child in _children(parent).items():
            is_own_id = name and tag not in REFERENCE_TAGS and (tag, name) not in seen
            found[child] = (tag, name) if is_own_id else (found[parent], tag, name, place)
            seen.add((tag, name))
    return found


def _matches(root: Element, permission: Permission) -> list[Element] | None:
    """Return the elements that a permission names (for an attribute, its element).

    None if it cannot be enforced.
    """
    if permission.problem:
        return None
    try:
        found = etree.XPath(permission.path, regexp=False)(root.getroottree())
    except (etree.XPathError, ValueError):
        return None
    if not isinstance(found, list):
        return None
    elements: list[Element] = []
    for each in found:
        holder = getattr(each, "getparent", lambda: None)
        element = each if isinstance(each, etree._Element) else holder()
        if element is not None:
            elements.append(element)
    return elements


def _own(element: Element) -> tuple[object, ...]:
    """Return what belongs to the element itself."""
    ignored = STAMPS if element.getparent() is None else frozenset()
    attributes = sorted((k, v) for k, v in element.attrib.items() if k not in ignored)
    return element.tag, tuple(attributes), (element.text or "").strip()


def _children(element: Element) -> dict[tuple[str, str, int], Element]:
    """Return the children by tag and id, or by tag and place where they have none."""
    found: dict[tuple[str, str, int], Element] = {}
    for child in element:
        place = 0
        key = (str(child.tag), child.get("id", ""), place)
        while key in found:
            place += 1
            key = (*key[:2], place)
        found[key] = child
    return found


def _shown(element: Element) -> str:
    name = element.get("id")
    return f"<{element.tag}>" if name is None else f"<{element.tag} id='{name}'>"
