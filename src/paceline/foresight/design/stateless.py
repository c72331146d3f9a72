"""Find the marks of stateless addresses that do not count."""

from collections.abc import Iterator, Sequence
from shlex import join

from paceline.foresight.design.mistake import Mistake
from paceline.model.configuration import AttributeSet, Configuration
from paceline.model.resource_tree import primitives_in, virtual_ips, with_inner
from paceline.model.stateless import STATELESS, is_marked, why_not_stateless
from paceline.model.values.booleans import is_true

_WAITS = "When its node is lost, it waits for fencing like any other resource."


def find_ignored_marks(configuration: Configuration) -> Iterator[Mistake]:
    """Yield each mark without effect, with the reason."""
    resources = configuration.resources
    for each in with_inner(resources):
        if not _has_mark(each.meta):
            continue
        why = why_not_stateless(configuration, each)
        if not why and not is_marked(each):
            why = "the mark depends on a rule, or another value overrides it"
        if why:
            yield Mistake(
                code="stateless-ignored",
                resources=(each.id,),
                title=f"{each.id} is marked as stateless, but {why}",
                consequence=_WAITS,
                remedy="Change that, or remove the mark",
                commands=(join(("pcs", "resource", "meta", each.id, f"{STATELESS}=")),),
            )
    if _has_mark(configuration.resource_defaults):
        names = (*virtual_ips(resources), *(each.id for each in primitives_in(resources)))
        yield Mistake(
            code="stateless-ignored",
            resources=names[:1] or ("rsc_defaults",),
            title=f"{STATELESS} is set in the resource defaults, where it has no effect",
            consequence="Only an address that has the mark itself moves without fencing.",
            remedy="Set it on the address or its group, and remove the default",
            commands=(f"pcs resource defaults update {STATELESS}=",),
        )


def _has_mark(sets: Sequence[AttributeSet]) -> bool:
    return any(name == STATELESS and is_true(value) for each in sets for name, value in each.pairs)
