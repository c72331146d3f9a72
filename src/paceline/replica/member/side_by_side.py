"""Find the resources that are active side by side, although they look like the same service.

Without a parameter that is known to identify it, a service cannot be told from another one with
the same agent. So a leftover would hold back all its neighbours, and not just its successor. But if
two resources have records at the same time, and one configuration defined both as they run, then
the administrator has asked for both and the interlock has allowed both. Editing, renaming or
deleting one of them changes nothing about the copy that it leaves behind. So the other may run
beside that copy as it did before.

The evidence is kept in each record (`Activation.beside`), because the other record is gone just
when it is needed: after a stop, or with its node. It names the other resource's id, agent and all
parameters. So it says nothing of a new or renamed resource, or of one that was edited since. A
successor never gains it, since no configuration defines it together with what it replaces.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import islice

from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.service_identity import may_be_same, signature_of

GROUP_MAX = 32
"""Among more resources with one agent, only leftovers are compared with the others."""
PAIRS_MAX = 5000
"""How many pairs are compared for one plan. This runs in the daemon's loop."""
SIGNATURES_MAX = 256
"""How many a record keeps. Those of resources that are no longer active are dropped first."""

AreConfigured = Callable[[Activation, Activation], bool]
"""Says whether one configuration has defined two copies as they run."""


def find_new_neighbours(
    records: Sequence[Activation], leftovers: Sequence[Activation], are_configured: AreConfigured
) -> tuple[Activation, ...]:
    """Return the records that lack a neighbour in `beside`, with it added."""
    found: dict[Activation, list[int]] = {}
    for record, other in islice(_pairs(records, leftovers), PAIRS_MAX):
        if may_be_same(record.service, other.service) and are_configured(record, other):
            signatures = found.setdefault(record, [])
            signatures.append(signature_of(other.resource, other.service, is_promoted=False))
            if record.role is other.role is ActiveRole.PROMOTED:
                signatures.append(signature_of(other.resource, other.service, is_promoted=True))
    return tuple(
        replace(record, parameters=None, beside=beside)
        for record, signatures in found.items()
        if set(beside := tuple(dict.fromkeys((*signatures, *record.beside)))[:SIGNATURES_MAX])
        != set(record.beside)
    )


def _pairs(
    records: Sequence[Activation], leftovers: Sequence[Activation]
) -> Iterator[tuple[Activation, Activation]]:
    """Yield each record with those of other resources that share a trait; leftovers first."""
    usable = [each for each in records if each.fingerprint is not None and not each.is_stranded]
    groups: dict[object, list[Activation]] = {}
    for record in usable:
        for trait in record.service.traits:
            groups.setdefault(trait, []).append(record)
    urgent = {(each.node, each.resource) for each in leftovers}
    for record in sorted(usable, key=lambda each: (each.node, each.resource) not in urgent):
        is_urgent = (record.node, record.resource) in urgent
        for group in (groups[trait] for trait in record.service.traits):
            if is_urgent or len(group) <= GROUP_MAX:
                yield from ((record, each) for each in group if each.resource != record.resource)
