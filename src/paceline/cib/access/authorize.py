"""The one door: has somebody the right that a call needs, whichever way he came?

Commands, Pacemaker's tools, calls between nodes and requests to the daemon declare their `Right`;
this decides who has it. Which parts of the configuration he may read and write is asked of the
same permissions (`paceline.cib.access.acl`), where they are read and written.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from paceline.cib.access.acl import (
    Access,
    Permission,
    View,
    has_all,
    is_enabled,
    permissions_of,
    with_status_place,
)
from paceline.cib.access.acl_paths import names_status
from paceline.cib.edit.remote_nodes import guest_nodes, remote_nodes
from paceline.cib.tree import Element, nodes, parse_cib
from paceline.model.errors import InvalidRequestError
from paceline.model.rights import ENABLE, Right
from paceline.model.values.node_name import find_name, is_host_name_of

ROOT = "root"
UNRESTRICTED = frozenset({ROOT, "hacluster"})
"""Permissions are never asked for these users, so that nobody can lock himself out."""
NOTHING_CONFIGURED = b"<cib><configuration/></cib>\n"
"""The configuration as it is shown to a user who may read only the status."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Caller:
    """Who asks: a user of this machine or, by its token, another host; else he is nobody.

    `is_member`: the host has also shown a certificate of this node's cluster.
    """

    user: str = ""
    groups: frozenset[str] = frozenset()
    is_host: bool = False
    is_member: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Reading:
    """Whether somebody may read the status, apart from denials within it."""

    has_status: bool = True


def find_refusal(right: Right, caller: Caller, read_running: Callable[[], bytes]) -> str:
    """Return why the caller has not this right, "" where he has it.

    `read_running` gives the running configuration; it is called only where that decides.
    """
    user = caller.user
    if right is Right.NOTHING:
        return ""
    if right is Right.MEMBER:
        return "" if caller.is_member else "only a cluster node may make this request"
    if right is Right.ROOT and user != ROOT:
        return "only root may do this"
    if caller.is_host or user in UNRESTRICTED:
        return ""
    try:
        running = parse_if_restricted(read_running())
    except InvalidRequestError as problem:
        return f"cannot determine the permissions of user '{user}': {problem}"
    if running is None:
        return ""
    permissions = permissions_for(running, caller)
    view = View(running, permissions)
    if view.fault:
        return (
            f"user '{user}' is denied all access because {view.fault}. As root, remove it with"
            " 'pcs acl permission delete'"
        )
    if right is Right.EVERYTHING and not has_all(running, permissions, Access.WRITE):
        return (
            f"user '{user}' has no permission for this: it requires write access to the whole CIB"
        )
    in_status = (each.access is not Access.DENY and names_status(each.path) for each in permissions)
    if not (view.may_read_some() or any(in_status)):
        return f"user '{user}' has no read permission"
    return ""


def reading_of(caller: Caller, running: bytes) -> Reading:
    """Return how much the caller may read."""
    root = parse_if_restricted(running)
    if root is None or caller.user in UNRESTRICTED:
        return Reading()
    view = View(with_status_place(root), permissions_for(root, caller))
    return Reading(has_status=view.may_in_status(Access.READ))


def remote_hosts(hosts: Sequence[str], configuration: bytes) -> tuple[str, ...]:
    """Return those of the hosts that have the name or address of a remote or guest node."""
    if b"remote" not in configuration:
        return ()
    try:
        root = parse_cib(configuration)
    except InvalidRequestError:
        return ()  # The other nodes must be able to repair this one.
    found = (*remote_nodes(root), *guest_nodes(root))
    members = [each.get("uname", "") for each in nodes(root) if each.get("type") != "remote"]
    return tuple(
        host
        for host in hosts
        if find_name(host, members) is None
        and any(is_host_name_of(host, name) for one in found for name in (one.name, one.address))
    )


def permissions_for(running: Element, caller: Caller) -> tuple[Permission, ...]:
    """Return the caller's permissions."""
    return permissions_of(running, caller.user, caller.groups)


def parse_if_restricted(running: bytes) -> Element | None:
    """Return the configuration where permissions are to be looked at, else None.

    Raises InvalidRequestError where it cannot be read.
    """
    if ENABLE not in running:
        return None
    root = parse_cib(running)
    return root if is_enabled(root) else None
