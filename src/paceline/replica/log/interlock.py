"""The interlock: no start or promotion is released that would exceed the allowed copies.

This check stands between every plan and the agents. It reads only activation records and the
limits of the configuration, and shares no code with the scheduler, so that a bug there cannot run a
resource twice. A correct plan never trips it.
"""

from collections.abc import Container, Sequence

from msgspec import Struct

from paceline.model.activation import Activation, ActiveRole, Refusal
from paceline.model.identifiers import NodeName, base_name
from paceline.model.service_identity import Service, fingerprint_of


class Allowance(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """How many copies of one resource may be active, and how many of them promoted.

    `copies` is None for a clone that may run on every node. `needs_fencing` is false with
    `requires=quorum` or `nothing`, and for a stateless service: such a resource is recovered
    without waiting for fencing.
    """

    copies: int | None = 1
    promoted: int = 1
    needs_fencing: bool = True


class Limits(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """The allowances of a configuration. `by_prefix` is for the generated parts of bundles.

    `leftovers` are the records that it does not account for: their resource was deleted, renamed or
    redefined, or their machine was replaced. `side_by_side` are records with more in `beside`.
    `stateless` are the addresses that a successor may take over.
    """

    default: Allowance = Allowance()
    by_name: dict[str, Allowance] = {}
    by_prefix: dict[str, Allowance] = {}
    leftovers: tuple[Activation, ...] = ()
    side_by_side: tuple[Activation, ...] = ()
    stateless: tuple[str, ...] = ()

    def allowance_of(self, resource: str) -> Allowance:
        """Return what is allowed for a resource or an instance of it."""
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
    """Return why `wanted` may not become active, or None if it may.

    `records` are all records of the same configured resource. `unfenced` are the nodes that are
    gone or about to be fenced. The two ends of a live migration are one copy.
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
    """Return a refusal if a leftover may be the same service as `wanted`.

    A clone runs beside copies on other nodes, unless those are promoted and it is to be as well.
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
    """Say whether a successor may start `wanted` outside the log.

    It must be a stateless address whose only record is the silent holder's, with the same
    definition.
    """
    return wanted.resource in limits.stateless and [
        (each.node, each.interrupted, each.is_stranded, _is_other_definition(each, wanted))
        for each in records
    ] == [(holder, "", False, False)]


def _is_same_place(record: Activation, wanted: Activation) -> bool:
    return (record.node, record.resource) == (wanted.node, wanted.resource)


def _is_other_definition(record: Activation, wanted: Activation) -> bool:
    return record.agent != wanted.agent or record.parameters not in (None, wanted.parameters)
