"""The activation records that keep a resource from being recovered, and how to end each one."""

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.tree import parse_cib
from paceline.display.problems import make_sure_off_text
from paceline.model.activation import Activation, ActiveRole, Refusal
from paceline.model.health.problem import Remedy
from paceline.model.identifiers import base_name
from paceline.model.status import ClusterStatus, NodeKind, NodeStatus, OperationOutcome, Reach

NAMES_SHOWN_MAX = 10
LEFT = (
    "which left the cluster without stopping its resources (start the node again first, or"
    " recovery may fence it)"
)
UNVERIFIED = "where its agent is missing or rejects the parameters that it was started with"
UNMANAGED = "where the cluster is not allowed to stop it"
REPLACED = "on the machine that had this name before it was replaced or reinstalled"
_ANSWERS = (0, 7, 8, 190, 191)
"""The exit statuses by which a probe says whether a resource runs."""


class BlockingRecord(Struct, frozen=True, kw_only=True):
    """A record that no operation can end now. `why` says what is in the way."""

    record: Activation
    why: str
    command: str
    precondition: str = "Make sure that {} stopped on that node"
    """What to do before the command; `{}` stands for "it is" or "they are"."""
    successors: tuple[str, ...] = ()
    """The resources that wait for it, because they may be the same service."""

    @property
    def text(self) -> str:
        """The warning, with the command at its end."""
        cause, remedy = record_text((self,))
        return f"{cause} {remedy.text}:  {remedy.command}"


def blocking_records(
    status: ClusterStatus, waiting: Mapping[Activation, tuple[str, ...]] | None = None
) -> tuple[BlockingRecord, ...]:
    """Return the records that need an administrator, or a node that returns.

    `waiting` has the other resources that a record keeps from starting.
    """
    found = {each.record: each for node in status.nodes for each in _of_node(status, node)}
    for record, names in (waiting or {}).items():
        command = _release(record.resource, record.node)
        known = found.get(record) or BlockingRecord(record=record, why=UNMANAGED, command=command)
        found[record] = replace(known, successors=names)
    return tuple(found.values())


def record_groups(records: Iterable[BlockingRecord]) -> list[list[BlockingRecord]]:
    """Return the records grouped by node and reason."""
    groups: dict[tuple[str, str], list[BlockingRecord]] = {}
    for each in records:
        groups.setdefault((each.record.node, each.why), []).append(each)
    return list(groups.values())


def record_text(group: Sequence[BlockingRecord]) -> tuple[str, Remedy]:
    """Return what a group of records means, and how to end them."""
    first, record = group[0], group[0].record
    if len(group) == 1:
        agent = record.agent
        state = "promoted" if record.role is ActiveRole.PROMOTED else "active"
        name = ":".join(filter(None, (agent.agent_class, agent.provider, agent.agent_type)))
        cause = (
            f"{record.resource} ({name}) is recorded as {state} on {record.node}, {first.why}. If"
            " it requires fencing, it will not start elsewhere."
        )
    else:
        names = ", ".join(each.record.resource for each in group[:NAMES_SHOWN_MAX])
        if len(group) > NAMES_SHOWN_MAX:
            names += f" and {len(group) - NAMES_SHOWN_MAX} more"
        cause = (
            f"{names} are recorded as active on {record.node}, {first.why}. Those that require"
            " fencing will not start elsewhere."
        )
    for each in [one for one in group if one.successors][:NAMES_SHOWN_MAX]:
        waiting = ", ".join(each.successors[:NAMES_SHOWN_MAX])
        cause += f" {waiting} cannot start: {each.record.resource} may be the same service."
    is_shared = first.command == group[-1].command
    return cause, Remedy(
        text=f"{first.precondition.format('it is' if len(group) == 1 else 'they are')}, then run",
        command=first.command if is_shared else _release("RESOURCE", record.node),
        warning="A resource that still runs there would then run twice, which can corrupt data",
    )


def _release(resource: str, node: str) -> str:
    return shlex.join(("paceline", "release", resource, node))


def deletion_warnings(status: ClusterStatus, before: bytes, after: bytes) -> list[str]:
    """Return a warning for each resource that a change deletes, and that cannot be stopped now."""
    stuck = [each.record for each in blocking_records(status)]
    stuck += (each for node in status.nodes if node.is_silent for each in node.activations)
    deleted = _primitive_ids(before) - _primitive_ids(after) if stuck else set()
    return [
        f"{each.resource} was deleted, but may still be active on {each.node}, where the cluster"
        " cannot stop it now. If that node is offline and a fence device can switch it off, it is"
        " fenced. A resource that may be the same service will not start until this one has"
        f" stopped. If you have stopped it yourself, run:  {_release(each.resource, each.node)}"
        for each in dict.fromkeys(stuck)
        if base_name(each.resource) in deleted
    ]


def _primitive_ids(document: bytes) -> set[str | None]:
    return {each.get("id") for each in parse_cib(document).iter("primitive")}


def refusal_text(refusal: Refusal) -> str:
    """Return the warning for an action that the interlock refused."""
    cleanup = shlex.join(("pcs", "resource", "cleanup", base_name(refusal.resource)))
    return (
        f"{refusal.describe()}. This is a bug in Paceline: please report it, and attach the"
        " archive that `pcs cluster report` creates on the coordinator (DC). To clear this"
        f" warning:  {cleanup}"
    )


def _of_node(status: ClusterStatus, node: NodeStatus) -> Iterator[BlockingRecord]:
    for record in node.stranded:
        yield BlockingRecord(
            record=record,
            why=REPLACED,
            command=_release(record.resource, node.name),
            precondition="Make sure that {} stopped on the previous machine",
        )
    if not node.activations:
        return
    if node.is_lost or node.reach is Reach.LOST:
        # Fencing ends these records within seconds, unless it fails.
        ended = [one for one in status.fencing if one.target == node.name and one.completed_ms]
        if ended and ended[-1].state == "failed":
            why = "which is lost and could not be fenced"
            command = shlex.join(("pcs", "stonith", "confirm", node.name))
            first = make_sure_off_text(node.name)
            for record in node.activations:
                yield BlockingRecord(record=record, why=why, command=command, precondition=first)
        return
    failed = _failed_checks(node)
    for record in node.activations:
        if why := _why_absent(status, node) or failed.get(record.resource, ""):
            yield BlockingRecord(
                record=record, why=why, command=_release(record.resource, node.name)
            )


def _why_absent(status: ClusterStatus, node: NodeStatus) -> str:
    if node.kind is NodeKind.MEMBER:
        return "" if node.is_online else LEFT
    is_moving = any(
        row.resource == str(node.name) and row.outcome is OperationOutcome.PENDING
        for member in (status.nodes if node.reach is Reach.IDLE else ())
        for row in member.history
    )
    return "whose connection is closed" if node.reach is Reach.IDLE and not is_moving else ""


def _failed_checks(node: NodeStatus) -> dict[str, str]:
    """Return by resource why its last stop or probe proved nothing."""
    found: dict[str, str] = {}
    for row in node.history:
        if row.entry_id != f"{row.resource}_last_0" or row.outcome is OperationOutcome.PENDING:
            continue
        is_done = row.outcome is OperationOutcome.DONE
        if row.task == "stop" and not (is_done and row.rc == 0):
            found[row.resource] = UNVERIFIED if row.is_unverified else "where its stop failed"
        elif row.task == "monitor" and not (is_done and row.rc in _ANSWERS):
            found[row.resource] = "where its probe failed"
    return found
