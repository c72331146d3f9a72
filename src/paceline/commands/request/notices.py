"""Notices that several commands share: older forms that today's pcs warns of, and values that have
no effect. Nothing is said with `--classic`: there the older forms are the right ones.
"""

from collections.abc import Iterable, Mapping

from paceline.cib.edit.option_messages import quoted_sorted
from paceline.cib.edit.resources import is_stonith, iterate_resources
from paceline.cib.nvsets import set_values
from paceline.cib.options.meta_attributes import CLONE_OPTIONS, DEVICE_OPTIONS, RESOURCE_OPTIONS
from paceline.cib.options.service_meta import is_service_meta
from paceline.cib.parse.options import option_sets_of, possible_values
from paceline.cib.tree import Element
from paceline.commands.request.contract import Request
from paceline.model.idle_monitors import IDLE_INTERVAL
from paceline.model.stateless import STATELESS

RESOURCE_META = frozenset(option.name for option in RESOURCE_OPTIONS)
"""Meta attributes of a resource that mean something to the cluster."""
CLONE_META = frozenset(option.name for option in CLONE_OPTIONS)
STONITH_META = RESOURCE_META | {option.name for option in DEVICE_OPTIONS}
"""The same for fence devices."""


def deprecate(request: Request, code: str, message: str) -> None:
    """Say that a form will not be taken for ever."""
    if not request.is_classic:
        request.findings.deprecate(code, message)


def note_bare_score(request: Request) -> None:
    """Say that a score is better given as `score=VALUE`."""
    deprecate(
        request,
        "bare-score",
        "Specifying score as a standalone value is deprecated and might be removed in a future "
        "release, use score=value instead",
    )


def note_rule_in_words(request: Request) -> None:
    """Say that a rule is better given as one word, in quotes."""
    deprecate(
        request,
        "rule-in-words",
        "Specifying a rule as multiple arguments is deprecated and might be removed in a future "
        "release, specify the rule as a single string instead",
    )


def note_unchecked_meta(request: Request, kind: str, meta: Mapping[str, str]) -> None:
    """Say that nobody checks whether what is set for this kind of thing has an effect."""
    if any(meta.values()):
        warn_of_unchecked_meta(request, kind)


def warn_of_unchecked_meta(request: Request, kind: str) -> None:
    """Say so whatever is set or taken away."""
    if not request.is_classic:
        message = f"Meta attributes of {kind} are not validated"
        request.findings.warn("meta-not-checked", message)


def note_meta_elsewhere(request: Request, meta: Mapping[str, str], area: str) -> None:
    """Say that another command would look at the meta attributes."""
    if any(meta.values()) and not request.is_classic:
        request.findings.warn(
            "meta-not-checked",
            "Meta attributes are not validated by this command. For validation, please use "
            f"'{request.program} {area} meta' instead.",
        )


def note_meta_without_effect(
    request: Request,
    meta: Mapping[str, str],
    *,
    kind: str = "Resource",
    known: frozenset[str] = RESOURCE_META,
) -> None:
    """Name the meta attributes that the cluster does not know: mostly misspelt."""
    alien = [
        name
        for name, value in meta.items()
        if value and name not in (*known, STATELESS, IDLE_INTERVAL) and not is_service_meta(name)
    ]
    if alien and not request.is_classic:
        noun, verb = ("attribute", "has") if len(alien) == 1 else ("attributes", "have")
        request.findings.warn(
            "meta-without-effect",
            f"{kind} meta {noun} {quoted_sorted(alien)} {verb} no effect on cluster resource "
            f"handling, meta attributes with effect: {quoted_sorted(known)}",
        )


def note_resource_meta(request: Request, meta: Mapping[str, str], *, is_cloned: bool) -> None:
    """Do the same for a primitive or group. A clone takes its own options from its child, too."""
    note_meta_without_effect(
        request, {name: meta[name] for name in meta if not (is_cloned and name in CLONE_META)}
    )


def note_stonith_meta(request: Request, meta: Mapping[str, str]) -> None:
    """Do the same for a fence device."""
    note_meta_without_effect(request, meta, kind="Stonith", known=STONITH_META)


def check_fencing_left(request: Request, root: Element, going: Iterable[Element]) -> None:
    """Report it, forceable, if the last fence devices that are enabled are among those that go."""
    enabled = {
        one.get("id")
        for one in iterate_resources(root)
        if is_stonith(one) and set_values(one, "meta_attributes").get("target-role") != "Stopped"
    }
    if enabled and enabled <= {one.get("id") for one in going} and not request.is_classic:
        request.findings.error(
            "no-fencing-left",
            "Requested action leaves the cluster with no enabled means to fence nodes, resulting "
            "in the cluster not being able to recover from certain failure conditions",
            is_forceable=True,
        )


def note_utilization_without_effect(request: Request, root: Element) -> None:
    """Say that capacities do not count with the placement strategy that is set."""
    counting = ("balanced", "minimal", "utilization")
    strategies = possible_values(option_sets_of(root), "placement-strategy")
    if not set(strategies) & set(counting) and not request.is_classic:
        request.findings.warn(
            "utilization-without-effect",
            "Utilization attributes configuration has no effect until cluster property option "
            f"'placement-strategy' is set to one of the values: {quoted_sorted(counting)}",
        )


def note_future_form(request: Request, message: str) -> None:
    """Say what `--future` will change about the words that were typed."""
    future = "Specify --future to switch to the future behavior."
    deprecate(request, "future-form", f"{message} {future}")
