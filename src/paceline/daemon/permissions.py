"""The door at the daemon's socket: what each request needs, and whether its user has that.

Members of haclient come in by the socket, or by the node service, which says for whom it asks.
Runs in a thread: it parses the configuration and asks for groups.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from paceline.adapters.accounts import groups_of
from paceline.cib import door
from paceline.cib.acl import Access, View, find_denied, with_status_place
from paceline.cib.door import UNRESTRICTED, Caller, parse_if_restricted, permissions_for
from paceline.cib.fence_tests import schedule_text
from paceline.cib.remote_share import OwnWork
from paceline.cib.tree import Element, parse_cib
from paceline.daemon.requests import (
    Ask,
    AskClearHistory,
    AskConfigure,
    AskConfirmOff,
    AskDeclareFailed,
    AskFence,
    AskForgetFencing,
    AskForgetNode,
    AskInternals,
    AskRelease,
    AskSetAttributes,
    AskSetTicket,
    AskShutdown,
    AskState,
    AskSubscribe,
    AskWait,
    AskWatch,
)
from paceline.model.errors import InvalidRequestError
from paceline.model.node_name import is_same_name
from paceline.model.rights import Right
from paceline.model.status import ClusterStatus
from paceline.replica.log.history_rows import is_stopped

RIGHTS: Mapping[type[Ask], Right] = {
    AskState: Right.READ,
    AskSubscribe: Right.READ,
    AskInternals: Right.READ,
    AskWait: Right.NOTHING,
    AskWatch: Right.NOTHING,
    AskConfigure: Right.WRITE,
    AskSetAttributes: Right.WRITE,
    AskClearHistory: Right.WRITE,
    AskDeclareFailed: Right.WRITE,
    AskSetTicket: Right.WRITE,
    AskFence: Right.EVERYTHING,
    AskConfirmOff: Right.EVERYTHING,
    AskForgetFencing: Right.EVERYTHING,
    AskForgetNode: Right.EVERYTHING,
    AskRelease: Right.EVERYTHING,
    AskShutdown: Right.EVERYTHING,
}
"""What a request needs."""
NOT_OWN_WORK = "a remote node may change what belongs to its own work only: do this on a member"


@dataclass(frozen=True, slots=True, kw_only=True)
class Readable:
    """What a user may read; `configuration` is None where that is nothing."""

    configuration: bytes | None
    has_status: bool


def find_restricted(named: str, peer: str, *, is_trusted: bool) -> str:
    """Return the user whose permissions count, "" where none do.

    `named` is whom the peer asks for; it counts only from a trusted peer.
    """
    if not is_trusted:
        return peer
    return "" if named in ("", peer) or named in UNRESTRICTED else named


def readable_by(user: str, running: bytes) -> Readable:
    """Return what of the running configuration the user may read."""
    caller = Caller(user=user, groups=groups_of(user))
    root = parse_if_restricted(running)
    return Readable(
        configuration=door.find_readable(running, caller, running),
        has_status=root is None or _may_in_status(root, caller, Access.READ),
    )


def find_refusal(user: str, running: bytes, ask: Ask) -> str:
    """Return why the user may not do this, "" where he may."""
    caller = Caller(user=user, groups=groups_of(user))
    right = RIGHTS[type(ask)]
    refused = door.find_refusal(right, caller, lambda: running)
    root = None if refused else parse_if_restricted(running)
    if root is None:
        return refused
    if isinstance(ask, AskConfigure):
        return _find_configure_refusal(root, caller, ask)
    if right is Right.WRITE and not _may_in_status(root, caller, Access.WRITE):
        return f"user '{user}' has no permission to change the status"
    if isinstance(ask, AskSubscribe) and not _may_in_status(root, caller, Access.READ):
        return f"user '{user}' has no permission to read the status"
    return ""


def find_remote_refusal(work: OwnWork, ask: Ask) -> str:
    """Return why a remote node may not ask this, "" where it may: its right ends at its own work.

    What it reads and changes of the configuration is its share (`cib.remote_share`).
    """
    named: tuple[str, ...] = ()
    match ask:
        case AskState() | AskConfigure(force=False):
            return ""
        case AskSetAttributes():
            if all(work.has_attribute(ask.node or work.node, name) for name in ask.values):
                return ""
        case AskClearHistory():
            named = ask.nodes
        case AskDeclareFailed():
            named = (ask.node,)
        case _:
            pass
    return "" if named and all(is_same_name(each, work.node) for each in named) else NOT_OWN_WORK


def active_on(status: ClusterStatus, node: str) -> frozenset[str]:
    """Return the resources that run on a node, or are being started or stopped there."""
    return frozenset(
        row.resource.partition(":")[0]
        for each in status.nodes
        if each.name == node
        for row in each.history
        if not is_stopped([row])
    )


def _may_in_status(root: Element, caller: Caller, wanted: Access) -> bool:
    return View(with_status_place(root), permissions_for(root, caller)).may_in_status(wanted)


def _find_configure_refusal(root: Element, caller: Caller, ask: AskConfigure) -> str:
    try:
        new = parse_cib(ask.configuration.encode())
    except InvalidRequestError as problem:
        return str(problem)
    for status in new.findall("status"):
        new.remove(status)
    permissions = permissions_for(root, caller)
    if not View(root, permissions).may_everywhere(Access.READ):
        # What he cannot see would be missing from what he sends.
        return (
            f"user '{caller.user}' may not read all of the configuration, so he cannot replace it"
        )
    may_write_all = View(root, permissions).may_everywhere(Access.WRITE)
    if schedule_text(new) != schedule_text(root) and not may_write_all:
        # It reaches past the configuration, to the power of nodes.
        return f"user '{caller.user}' has no permission to change when fencing is tested"
    denied = find_denied(root, new, permissions)
    return f"user '{caller.user}' has no permission to {denied}" if denied else ""
