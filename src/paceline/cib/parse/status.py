"""Reading `<status>`: what each node reported, its transient attributes, and tickets."""

from collections import defaultdict
from sys import intern
from typing import NamedTuple, TypeAlias

from msgspec import Struct

from paceline.cib.parse.attributes import Element, number_or
from paceline.model.identifiers import NodeId, NodeName, ResourceId
from paceline.model.status import (
    HistoryEntry,
    NodeKind,
    NodeStatus,
    OperationOutcome,
    TicketStatus,
)
from paceline.model.values.booleans import is_true, parse_flag

STATUS_CODES = {
    -1: OperationOutcome.PENDING,
    0: OperationOutcome.DONE,
    1: OperationOutcome.CANCELLED,
    2: OperationOutcome.TIMED_OUT,
    3: OperationOutcome.NOT_SUPPORTED,
    4: OperationOutcome.ERROR,
    5: OperationOutcome.ERROR,
    6: OperationOutcome.ERROR,
    7: OperationOutcome.NOT_INSTALLED,
    8: OperationOutcome.UNKNOWN,
    10: OperationOutcome.ERROR,
}
"""`op-status` numbers, with what they mean here. Source: pacemaker-doc, `lrm_rsc_op`."""


Attributes: TypeAlias = Element | dict[str, str]
"""An element of a tree, or the attributes of one that the parser has left out."""


class _Resource(Struct, frozen=True, gc=False):
    """What an `<lrm_resource>` says for all its rows."""

    name: ResourceId
    agent_class: str
    provider: str
    agent_type: str
    container: str


class NodeHistory(NamedTuple):
    """What the `<lrm>` of a node says: its rows, and since when resources are locked to it."""

    entries: tuple[HistoryEntry, ...]
    shutdown_locks: tuple[tuple[ResourceId, int], ...]


class Histories:
    """The operation histories of one CIB, which are nearly all of a large one.

    The parser can hand them to `take` instead of making them a tree.
    """

    def __init__(self) -> None:
        """Begin with nothing read."""
        self._entries: defaultdict[Element, list[HistoryEntry]] = defaultdict(list)
        self._locks: defaultdict[Element, list[tuple[ResourceId, int]]] = defaultdict(list)
        self._resource: _Resource | None = None
        """The `<lrm_resource>` that is being read."""

    def take(self, section: Element, depth: int, tag: str, attributes: Attributes) -> None:
        """Read the next element below an `<lrm_resources>`; its children have the depth 1."""
        if depth == 1:
            self._resource = _read_resource(attributes) if tag == "lrm_resource" else None
            lock = attributes.get("shutdown-lock")
            if lock and self._resource is not None and (since_s := number_or(lock, 0)) > 0:
                self._locks[section].append((self._resource.name, since_s * 1000))
        elif depth == 2 and tag == "lrm_rsc_op" and self._resource is not None:
            self._entries[section].append(_read_entry(attributes, self._resource))

    def of(self, node_state: Element) -> NodeHistory:
        """Return the history of a node, whether it was taken or is still in the tree."""
        entries: list[HistoryEntry] = []
        locks: list[tuple[ResourceId, int]] = []
        for section in node_state.iterfind("lrm/lrm_resources"):
            if len(section):
                self._take_from_tree(section)
            entries += self._entries[section]
            locks += self._locks[section]
        return NodeHistory(tuple(entries), tuple(locks))

    def _take_from_tree(self, section: Element) -> None:
        self._entries[section], self._locks[section] = [], []
        for resource in section:
            self.take(section, 1, resource.tag, resource)
            for row in resource:
                self.take(section, 2, row.tag, row)


def read_node_states(
    status: Element,
    names: dict[str, NodeName],
    kinds: dict[NodeName, NodeKind],
    histories: Histories | None = None,
) -> tuple[NodeStatus, ...]:
    """Return the node states, sorted by name. `names` are node names by id and by name."""
    found: dict[NodeName, NodeStatus] = {}
    histories = histories or Histories()
    for order, element in enumerate(status.iterchildren("node_state")):
        raw = element.get("uname", "") or element.get("id", "")
        name = names.get(raw, names.get(element.get("id", ""), NodeName(raw)))
        found[name] = _read_node(element, name, kinds.get(name), order, histories.of(element))
    return tuple(found[name] for name in sorted(found))


def _moment_ms(text: str | None) -> tuple[bool, int]:
    """Return whether a membership word says yes, and since when (0 where it is a plain word)."""
    if text is None:
        return False, 0
    since = number_or(text, -1)
    if since >= 0:
        return since > 0, since * 1000 if since > 1 else 0
    return text == "online" or is_true(text), 0


def _read_node(
    element: Element, name: NodeName, kind: NodeKind | None, order: int, history: NodeHistory
) -> NodeStatus:
    is_member, member_since = _moment_ms(element.get("in_ccm"))
    is_online, online_since = _moment_ms(element.get("crmd"))
    join = element.get("join", "")
    is_expected = element.get("expected") == "member"
    cib_id = element.get("id", "")
    is_remote = parse_flag(element.get("remote_node"), False)
    attributes = _transient(element)
    is_leaving = dict(attributes).get("shutdown", "0") != "0"
    return NodeStatus(
        name=name,
        node_id=NodeId(number_or(cib_id, 0)),
        cib_id=cib_id,
        file_order=order,
        kind=kind or (NodeKind.REMOTE if is_remote else NodeKind.MEMBER),
        is_member=is_member,
        is_online=is_online,
        is_expected=is_expected,
        # An entry that says nothing of membership was made for a node that never came.
        is_seen=is_remote or is_leaving or "in_ccm" in element.attrib,
        is_pending=join != "member",
        # A daemon that should have joined, and of whose joining nothing is known, was not let in.
        is_left_banned=join in ("banned", "nack") or (is_expected and is_online and not join),
        is_fenced=_moment_ms(element.get("node_fenced"))[0]
        or element.get("node_fenced", "0") not in ("0", "false", ""),
        in_maintenance=element.get("node_in_maintenance", "0") not in ("0", "false", ""),
        member_since_ms=member_since,
        online_since_ms=online_since,
        attributes=attributes,
        history=history.entries,
        shutdown_locks=history.shutdown_locks,
    )


def _transient(element: Element) -> tuple[tuple[str, str], ...]:
    pairs: dict[str, str] = {}
    for pair in element.iterfind("transient_attributes/instance_attributes/nvpair"):
        name, value = pair.get("name"), pair.get("value")
        if name is not None and value is not None:
            pairs.setdefault(name, value)
    return tuple(sorted(pairs.items()))


def _number(text: str | None, default: int = 0) -> int:
    try:
        return int(text) if text is not None else default
    except ValueError:
        return default


def _read_resource(attributes: Attributes) -> _Resource:
    """Words that every node's history repeats are interned here and below, to be kept once."""
    get = attributes.get
    return _Resource(
        ResourceId(intern(get("id", ""))),
        intern(get("class", "")),
        intern(get("provider", "")),
        intern(get("type", "")),
        get("container", ""),
    )


def _read_entry(attributes: Attributes, resource: _Resource) -> HistoryEntry:
    get = attributes.get
    key = get("transition-key") or get("transition-magic", "").partition(";")[2]
    return HistoryEntry(
        entry_id=intern(get("id", "")),
        resource=resource.name,
        agent_class=resource.agent_class,
        provider=resource.provider,
        agent_type=resource.agent_type,
        container=resource.container,
        task=intern(get("operation", "")),
        interval_ms=_number(get("interval")),
        call_id=_number(get("call-id")),
        outcome=STATUS_CODES.get(_number(get("op-status"))) or OperationOutcome.ERROR,
        rc=_number(get("rc-code")),
        target_rc=_target_rc(key),
        exit_reason=get("exit-reason", ""),
        last_run_ms=1000 * _number(get("last-run")),
        last_rc_change_ms=1000 * _number(get("last-rc-change")),
        exec_ms=_number(get("exec-time")),
        queue_ms=_number(get("queue-time")),
        digest=intern(get("op-digest", "")),
        restart_digest=get("op-restart-digest", ""),
        restart_parameters=get("op-force-restart", ""),
        secure_digest=get("op-secure-digest", ""),
        secure_parameters=get("op-secure-params", ""),
        migrate_source=get("migrate_source", ""),
        migrate_target=get("migrate_target", ""),
        transition_key=key,
        operation_key=intern(get("operation_key", "")),
    )


def _target_rc(transition_key: str) -> int:
    """Return the expected exit status in `ACTION:TRANSITION:TARGET:UUID`, -1 if none."""
    parts = transition_key.split(":", 3)
    return _number(parts[2], -1) if len(parts) == 4 else -1


def read_tickets(status: Element) -> tuple[TicketStatus, ...]:
    """Return the tickets' states, sorted by name."""
    found = []
    for element in status.iterfind("tickets/ticket_state"):
        known = ("id", "granted", "standby", "last-granted")
        found.append(
            TicketStatus(
                ticket=element.get("id", ""),
                is_granted=parse_flag(element.get("granted"), False),
                is_standby=parse_flag(element.get("standby"), False),
                last_granted_ms=1000 * _number(element.get("last-granted")),
                attributes=tuple(
                    sorted((str(k), str(v)) for k, v in element.attrib.items() if k not in known)
                ),
            )
        )
    return tuple(sorted(found, key=lambda each: each.ticket))
