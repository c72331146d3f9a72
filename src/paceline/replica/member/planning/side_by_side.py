"""Find resources that are active side by side, and so are different services despite their looks.

The interlock holds back a start if a leftover record may be the same service. But unless a
parameter is known to identify it, a service cannot be told from others with the same agent. So the
leftover of one deleted resource would block all its *neighbours*, and not just its replacement.

There is other evidence, though. Suppose that two resources have records at the same time, and one
configuration defined both as they are running. Then the administrator has asked for both, and the
interlock has allowed both. Editing, renaming or deleting one of them does not change the copy that
it leaves behind. So the other may run beside that copy, as it did before.

Each record keeps this evidence itself (`Activation.beside`), because the neighbour's record is gone
just when it is needed: after the neighbour has stopped, or has lost its node. The evidence is a
signature of the neighbour's id, agent and all parameters. So it does not cover a new or renamed
resource, or one that was edited since. A replacement never gains it, because no configuration
defines it together with the resource that it replaces.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import islice

from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.service_identity import may_be_same, signature_of

GROUP_MAX = 32
"""In a larger group of similar resources, only the leftovers are compared with the others."""
PAIRS_MAX = 5000
"""How many pairs are compared for one plan at most, because this runs in the daemon's loop."""
SIGNATURES_MAX = 256
"""How many signatures a record keeps. Those of inactive resources are dropped first."""

AreConfigured = Callable[[Activation, Activation], bool]
"""Returns whether one configuration has defined two copies as they are running."""


def find_new_neighbours(
    records: Sequence[Activation], leftovers: Sequence[Activation], are_configured: AreConfigured
) -> tuple[Activation, ...]:
    """Return the records that have a new neighbour, with its signature added to `beside`.

    The coordinator sends them with its plan, and the log stores the signatures.
    """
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
    """Yield the pairs of records of different resources that share a trait; leftovers first."""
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
