"""The interlock: refuse any start or promotion that would exceed the allowed number of copies.

`apply_plans` calls this check for every such action of a plan, before it is put in flight. The
check reads only activation records and the limits of the configuration. Apart from
`model.service_identity`, it shares no logic with the scheduler, so that a bug there cannot run a
resource twice. A correct plan is never refused. docs/internals/protocol.md has the whole argument.
"""

from collections.abc import Container, Sequence

from msgspec import Struct

from paceline.model.activation import Activation, ActiveRole, Refusal
from paceline.model.identifiers import NodeName, base_name
from paceline.model.service_identity import Service, fingerprint_of


class Allowance(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """How many copies of one resource may be active, and how many of them may be promoted."""

    copies: int | None = 1
    """None for a clone that may run on every node."""
    promoted: int = 1
    needs_fencing: bool = True
    """False with `requires=quorum` or `nothing`, and for a stateless service. Such a resource is
    recovered without waiting for fencing, so its records on unreachable nodes do not count."""


class Limits(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """What the interlock needs to know about the configuration.

    The coordinator reads it (`member.planning.copy_limits`), and sends it with each plan.
    """

    default: Allowance = Allowance()
    """The allowance of a resource that is in neither of the next two fields."""
    by_name: dict[str, Allowance] = {}
    by_prefix: dict[str, Allowance] = {}
    """Allowances by the beginning of a name, for the generated parts of bundles."""
    leftovers: tuple[Activation, ...] = ()
    """The records that the configuration no longer accounts for: their resource was deleted,
    renamed or redefined, or their machine was replaced."""
    side_by_side: tuple[Activation, ...] = ()
    """The records whose `beside` the coordinator has extended (`member.planning.side_by_side`)."""
    stateless: tuple[str, ...] = ()
    """The addresses that a successor may take over without fencing."""

    def allowance_of(self, resource: str) -> Allowance:
        """Return the allowance of a resource, or of the clone that an instance belongs to."""
        name = base_name(resource)
        by_prefix = (each for prefix, each in self.by_prefix.items() if name.startswith(prefix))
        return self.by_name.get(name) or next(by_prefix, self.default)


def find_refusal(
    task: str,
    wanted: Activation,
    records: Sequence[Activation],
    allowance: Allowance,
    *,
    unfenced: Container[NodeName],
) -> Refusal | None:
    """Return why the record `wanted` may not be written, or None if it may.

    `records` are all records of the same configured resource. `unfenced` are the nodes that are
    unreachable or about to be fenced. A record of the same copy on the same node does not count, so
    a start can be repeated. The two ends of a live migration count as one copy.
    """
    here = [each for each in records if _is_same_place(each, wanted)]
    others = [
        each
        for each in records
        if not _is_same_place(each, wanted)
        and (each.node, each.resource) != (wanted.migrates_from, wanted.resource)
        and (allowance.needs_fencing or each.node not in unfenced)
    ]

    def refuse(allowed: int, active: list[Activation]) -> Refusal:
        nodes = tuple(sorted({each.node for each in active}))
        return Refusal(
            task=task, resource=wanted.resource, node=wanted.node, allowed=allowed, active_on=nodes
        )

    if task == "promote":
        promoted = [each for each in others if each.role is ActiveRole.PROMOTED]
        return refuse(allowance.promoted, promoted) if len(promoted) >= allowance.promoted else None
    if any(_is_other_definition(each, wanted) for each in here):
        return refuse(1, here)  # The copy with the old definition has to stop first.
    is_numbered = wanted.resource != base_name(wanted.resource)
    twins = [each for each in others if is_numbered and each.resource == wanted.resource]
    if twins:
        return refuse(1, twins)  # Each instance of a unique clone runs once.
    places = {(each.node, each.resource) for each in others}
    copies = [each for each in others if (each.migrates_from, each.resource) not in places]
    if allowance.copies is not None and len(copies) >= allowance.copies:
        return refuse(allowance.copies, others)
    return None


def find_predecessor(
    task: str,
    wanted: Activation,
    leftovers: Sequence[Activation],
    allowance: Allowance,
    *,
    unfenced: Container[NodeName],
) -> Refusal | None:
    """Return a refusal if a leftover may be the same service as `wanted`, and conflicts with it.

    This catches a resource that was renamed or created again while its old copy still runs. A
    promotion conflicts with a promoted leftover. A start conflicts with a leftover on the same
    node, and with one on any node if only one copy is allowed. The resource's own records count
    here only if they are stranded, because `find_refusal` has checked the others.
    """
    known = wanted.parameters
    service = Service(wanted.agent, None if known is None else fingerprint_of(known))
    for each in leftovers:
        is_own = base_name(each.resource) == base_name(wanted.resource)
        is_alike = each.may_be(wanted.resource, service, is_promotion=task == "promote")
        if not (each.is_stranded if is_own else is_alike):
            continue
        if not allowance.needs_fencing and (each.is_stranded or each.node in unfenced):
            continue
        is_here = each.node == wanted.node and not each.is_stranded
        is_promoted = each.role is ActiveRole.PROMOTED
        if is_promoted if task == "promote" else (is_here or allowance.copies == 1):
            return Refusal(
                task=task,
                resource=wanted.resource,
                node=wanted.node,
                allowed=1,
                active_on=(each.node,),
            )
    return None


def allows_takeover(
    wanted: Activation, holder: NodeName, records: Sequence[Activation], limits: Limits
) -> bool:
    """Return whether a successor may start `wanted` by itself, outside the log (ADR 26).

    It must be a stateless address whose only record is on the silent node `holder`. That record
    must have the same definition, and be neither interrupted nor stranded.
    """
    return wanted.resource in limits.stateless and [
        (each.node, each.interrupted, each.is_stranded, _is_other_definition(each, wanted))
        for each in records
    ] == [(holder, "", False, False)]


def _is_same_place(record: Activation, wanted: Activation) -> bool:
    return (record.node, record.resource) == (wanted.node, wanted.resource)


def _is_other_definition(record: Activation, wanted: Activation) -> bool:
    """Return whether a record has another agent than `wanted`, or other known parameters."""
    return record.agent != wanted.agent or record.parameters not in (None, wanted.parameters)
