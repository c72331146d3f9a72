"""The door at the daemon's socket: what each request needs, and whether its user has that.

Members of haclient come in by the socket, or by the node service, which says for whom it asks.
Runs in a thread: it parses the configuration and asks for groups.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from msgspec.structs import replace

from paceline.adapters.auth.accounts import groups_of
from paceline.cib.access import authorize as door
from paceline.cib.access.acl import Access, Permission, View, find_denied
from paceline.cib.access.acl_status import (
    StatusView,
    is_uniform,
    may_in_status,
    readable_status,
    with_attributes,
    with_results,
    with_ticket,
)
from paceline.cib.access.authorize import (
    NOTHING_CONFIGURED,
    UNRESTRICTED,
    Caller,
    parse_if_restricted,
    permissions_for,
)
from paceline.cib.access.effect_facts import State
from paceline.cib.access.effects import Change, find_unpermitted
from paceline.cib.access.own_values import may_be_own
from paceline.cib.access.remote_scope import OwnWork
from paceline.cib.access.temporary_stops import without_permitted_stops
from paceline.cib.options.node_attributes import SHUTDOWN, TERMINATE
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.model.errors import InvalidRequestError
from paceline.model.failures import DECLARED_TASK, Failures
from paceline.model.identifiers import NodeName, base_name
from paceline.model.rights import Right
from paceline.model.status import ClusterStatus, TicketStatus
from paceline.model.values.node_name import find_name, is_same_name
from paceline.ports.daemon_protocol import (
    Ask,
    AskClearHistory,
    AskConfigure,
    AskConfirmOff,
    AskDeclareFailed,
    AskFence,
    AskForgetFencing,
    AskForgetNode,
    AskHear,
    AskIdentify,
    AskInternals,
    AskRelease,
    AskSetAttributes,
    AskSetTicket,
    AskShutdown,
    AskState,
    AskStoreAttributes,
    AskSubscribe,
    AskTryConfigure,
    AskWait,
    AskWatch,
)
from paceline.replica.log.apply_requests import changed_ticket
from paceline.replica.log.history_rows import counted, is_stopped

RIGHTS: Mapping[type[Ask], Right] = {
    AskState: Right.READ,
    AskSubscribe: Right.READ,
    AskInternals: Right.READ,
    AskWait: Right.NOTHING,
    AskWatch: Right.NOTHING,
    AskIdentify: Right.NOTHING,
    AskConfigure: Right.WRITE,
    AskTryConfigure: Right.WRITE,
    AskSetAttributes: Right.WRITE,
    AskClearHistory: Right.WRITE,
    AskDeclareFailed: Right.WRITE,
    AskSetTicket: Right.WRITE,
    AskStoreAttributes: Right.EVERYTHING,
    AskHear: Right.EVERYTHING,
    AskFence: Right.EVERYTHING,
    AskConfirmOff: Right.EVERYTHING,
    AskForgetFencing: Right.EVERYTHING,
    AskForgetNode: Right.EVERYTHING,
    AskRelease: Right.EVERYTHING,
    AskShutdown: Right.EVERYTHING,
}
"""What a request needs."""
NOT_OWN_WORK = (
    "a remote node can change only its own attributes and resources: run this on a cluster node"
)
_NO_STATUS = ClusterStatus(now_ms=0, is_quorate=False)

StatusAsk = AskSetAttributes | AskClearHistory | AskDeclareFailed | AskSetTicket


@dataclass(frozen=True, slots=True, kw_only=True)
class Readable:
    """What a user may read; each part is None if that is nothing."""

    configuration: bytes | None
    status: ClusterStatus | None
    is_partial: bool = False
    """Something is hidden that the scheduler decides by."""
    is_read_only: bool = False
    """None of the user's permissions allows a change."""

    @property
    def has_status(self) -> bool:
        """Whether the user may read any of the status."""
        return self.status is not None


def find_restricted(named: str, peer: str, *, is_trusted: bool) -> str:
    """Return the user whose permissions count, "" where none do.

    `named` is whom the peer asks for; it counts only from a trusted peer.
    """
    if not is_trusted:
        return peer
    return "" if named in ("", peer) or named in UNRESTRICTED else named


def readable_by(user: str, running: bytes, status: ClusterStatus = _NO_STATUS) -> Readable:
    """Return what the user may read of the running configuration and of the status."""
    root = parse_if_restricted(running)
    if root is None:
        return Readable(configuration=running, status=status)
    permissions = permissions_for(root, _caller(user))
    shown, seen = View(root, permissions).readable(), readable_status(root, status, permissions)
    nothing = None if seen is None else NOTHING_CONFIGURED
    return Readable(
        configuration=nothing if shown is None else serialize(shown),
        status=seen,
        is_partial=shown is None or _scheduled_size(shown) < _scheduled_size(root),
        is_read_only=all(each.access is not Access.WRITE for each in permissions),
    )


def _scheduled_size(root: Element) -> int:
    """Count the XML attributes of the configuration, apart from ACLs and alerts."""
    sections = (s for s in root.iterfind("configuration/*") if s.tag not in ("acls", "alerts"))
    return sum(len(each.attrib) for section in sections for each in section.iter())


def reads_all_status(user: str, running: bytes) -> bool:
    """Say whether the user may see text about the status that cannot be filtered, such as logs."""
    root = parse_if_restricted(running)
    if root is None:
        return True
    permissions = permissions_for(root, _caller(user))
    has_denial = any(each.access is Access.DENY for each in permissions)
    return not has_denial and may_in_status(root, permissions, Access.READ)


def find_refusal(user: str, running: bytes, ask: Ask, status: ClusterStatus = _NO_STATUS) -> str:
    """Return why the user may not do this, "" if they may."""
    caller = _caller(user)
    refused = door.find_refusal(RIGHTS[type(ask)], caller, lambda: running)
    root = None if refused else parse_if_restricted(running)
    if root is None:
        return refused
    before, permissions = State(root=root, status=status), permissions_for(root, caller)
    if isinstance(ask, AskConfigure):
        return _find_configure_refusal(user, before, permissions, ask)
    if isinstance(ask, StatusAsk):
        after = State(root=root, status=_status_after(status, ask))
        closed = _find_closed(before, after, permissions, ask)
        before = _with_deleted(before, ask)
        return _refusal(
            closed, Change(before=before, after=after, permissions=permissions, user=user)
        )
    if isinstance(ask, AskSubscribe) and not reads_all_status(user, running):
        return (
            f"user '{user}' has no permission to read the full status, which the log would reveal"
        )
    return ""


def may_have_effect(running: bytes, ask: Ask) -> bool:
    """Say, without parsing, whether `find_remote_effect` need be asked: agents write often."""
    if isinstance(ask, AskSetAttributes):
        is_guarded = any(name in (TERMINATE, SHUTDOWN) or may_be_own(name) for name in ask.values)
        return is_guarded or b"target-attribute" in running
    return isinstance(ask, AskConfigure)


def find_remote_effect(node: NodeName, running: bytes, ask: Ask, status: ClusterStatus) -> str:
    """Return why a remote node's own work has an effect that needs a right; it has none.

    An `AskConfigure` must hold the whole configuration, not the node's share.
    """
    before = after = State(root=parse_cib(running), status=status)
    if isinstance(ask, AskConfigure):
        after = State(root=parse_cib(ask.configuration.encode()), status=status)
    elif isinstance(ask, AskSetAttributes):
        ask = replace(ask, node=ask.node or node)
        after = State(root=before.root, status=_status_after(status, ask))
        before = _with_deleted(before, ask)
    # Its share was checked already, so a permission may follow what it writes there.
    own_work = (Permission(access=Access.WRITE, path="/cib/configuration/nodes"),)
    active = active_on(status, node)
    change = Change(before=before, after=after, permissions=own_work, own_resources=active)
    effect = find_unpermitted(change)
    return f"the remote node {node} has no permission to {effect}" if effect else ""


def find_remote_refusal(work: OwnWork, ask: Ask) -> str:
    """Return why a remote node may not ask this, "" where it may: its right ends at its own work.

    What it reads and changes of the configuration is its share (`cib.access.remote_scope`).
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
        base_name(row.resource)
        for each in status.nodes
        if each.name == node
        for row in each.history
        if not is_stopped([row])
    )


def _caller(user: str) -> Caller:
    return Caller(user=user, groups=groups_of(user))


def _with_deleted(state: State, ask: StatusAsk) -> State:
    """Assume that Paceline's attributes exist if they are deleted: a status lacks private ones."""
    if not isinstance(ask, AskSetAttributes):
        return state
    deleted = {name: "" for name, value in ask.values.items() if value is None and may_be_own(name)}
    status = with_attributes(state.status, _node_name(state.status, ask.node), deleted)
    return State(root=state.root, status=status) if deleted else state


def _refusal(denied: str, change: Change) -> str:
    """Return a sentence for the write that is denied and one for the effect that is, if any."""
    found = (denied, find_unpermitted(change))
    return "\n".join(f"user '{change.user}' has no permission to {each}" for each in found if each)


def _find_configure_refusal(
    user: str, before: State, permissions: tuple[Permission, ...], ask: AskConfigure
) -> str:
    if not View(before.root, permissions).may_everywhere(Access.READ):
        # What the user cannot see would be missing from what they send.
        return f"user '{user}' may not read all of the configuration, and so cannot replace it"
    try:
        new = parse_cib(ask.configuration.encode())
        for status in new.findall("status"):
            new.remove(status)
        denied = find_denied(*without_permitted_stops(before.root, new, permissions), permissions)
        after = State(root=new, status=before.status)
        return _refusal(
            denied and f"{denied}: this needs write permission on that element",
            Change(before=before, after=after, permissions=permissions, user=user),
        )
    except (InvalidRequestError, ValueError) as problem:
        return f"the configuration cannot be read: {problem}"


def _node_name(status: ClusterStatus, name: str) -> NodeName:
    """Return the node that a request means: in any case, and this one if it names none."""
    name = name or status.local_node
    return NodeName(find_name(name, (node.name for node in status.nodes)) or name)


def _status_after(status: ClusterStatus, ask: StatusAsk) -> ClusterStatus:
    """Return the status after a request, as far as it can have an effect; a cleanup has none."""
    match ask:
        case AskSetAttributes():
            node = _node_name(status, ask.node)
            old = dict(pair for one in status.nodes if one.name == node for pair in one.attributes)
            values = {
                name: None if value is None else counted(old.get(name), value)
                for name, value in ask.values.items()
            }
            return with_attributes(status, node, values)
        case AskSetTicket():
            ticket = changed_ticket(_ticket(status, ask.ticket), ask.values.items(), status.now_ms)
            return with_ticket(status, ask.ticket, None if ask.remove else ticket)
        case AskDeclareFailed():
            return with_results(status, _node_name(status, ask.node), [ask.resource], DECLARED_TASK)
        case AskClearHistory():
            return status


def _ticket(status: ClusterStatus, name: str) -> TicketStatus:
    return next((each for each in status.tickets if each.ticket == name), TicketStatus(ticket=name))


def _find_closed(
    before: State, after: State, permissions: tuple[Permission, ...], ask: StatusAsk
) -> str:
    """Return the first part of the status that the request touches and may not write, in words.

    A part must be writable as it is and as it will be. One that does not exist is judged as if it
    did, so the answer tells nothing about what is hidden, and holds if the part appears meanwhile.
    """
    may_write = may_in_status(before.root, permissions, Access.WRITE)
    names_nothing = isinstance(ask, AskClearHistory) and not (ask.nodes or before.status.nodes)
    if is_uniform(permissions) or names_nothing:
        return "" if may_write else "change the status: this needs write permission on /cib/status"
    for status in (before.status, after.status):
        for part in _closed_parts(before.root, status, permissions, ask):
            return (
                f"change the status ({part}): this needs write permission on that part of "
                "/cib/status"
            )
    return ""


def _closed_parts(
    root: Element, status: ClusterStatus, permissions: tuple[Permission, ...], ask: StatusAsk
) -> Iterator[str]:
    if isinstance(ask, AskSetTicket):
        status = with_ticket(status, ask.ticket, _ticket(status, ask.ticket))
        yield from StatusView(root, status, permissions).closed_ticket(ask.ticket)
    elif isinstance(ask, AskSetAttributes):
        node = _node_name(status, ask.node)
        old = dict(pair for one in status.nodes if one.name == node for pair in one.attributes)
        status = with_attributes(status, node, {name: old.get(name, "") for name in ask.values})
        yield from StatusView(root, status, permissions).closed_attributes(node, ask.values)
    elif isinstance(ask, AskDeclareFailed):
        meant = Failures(resources=(ask.resource,))
        yield from _closed_histories(root, status, permissions, (ask.node,), meant)
    else:
        meant = Failures(resources=ask.resources, task=ask.task, interval_ms=ask.interval_ms)
        yield from _closed_histories(root, status, permissions, ask.nodes, meant)


def _closed_histories(
    root: Element,
    status: ClusterStatus,
    permissions: tuple[Permission, ...],
    named: tuple[str, ...],
    meant: Failures,
) -> Iterator[str]:
    """Yield the histories and fail counts, on these nodes or all, that may not be written."""
    nodes = [_node_name(status, each) for each in named] or [each.name for each in status.nodes]
    for node in nodes:
        known = {row.resource for one in status.nodes if one.name == node for row in one.history}
        status = with_results(status, node, sorted(set(meant.resources) - known), "monitor")
    view = StatusView(root, status, permissions)
    for one in (each for each in status.nodes if each.name in nodes):
        yield from view.closed_history(one.name, meant.resources)
        counts = [name for name, _ in one.attributes if meant.include_attribute(name)]
        if any(view.closed_attributes(one.name, counts)):
            yield f"fail counts on {one.name}"
