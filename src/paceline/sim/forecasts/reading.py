"""Read the promises out of a forecast, from the same output that a user gets."""

import json
import re
from dataclasses import dataclass

from paceline.model.identifiers import base_name

PROMOTED = " (promoted)"
_LIST = re.compile(r"^Expected outage([^:\n]*(?::\d[^:\n]*)*):\n((?:  .*\n)+)", re.MULTILINE)
_ENTRY = re.compile(r"  (\S+?)( \(promoted\))?: (.*)")


@dataclass(frozen=True, slots=True, kw_only=True)
class Promise:
    """No other services than `interrupted` go down, and all but those `lost` come back."""

    interrupted: frozenset[str] | None
    """None if the forecast does not say which services are interrupted."""
    lost: frozenset[str]


def service_name(resource: str, *, is_promoted: bool) -> str:
    """Return the name of a service. Any instance of a clone can provide the promoted role."""
    return f"{base_name(resource)}{PROMOTED}" if is_promoted else resource


def resource_of(service: str) -> str:
    """Return the configured primitive that provides a service."""
    return base_name(service.removesuffix(PROMOTED))


def read_dry_run(text: str, *, do_failures_recur: bool) -> Promise | None:
    """Return what `--dry-run` promises; None if it forecasts nothing, or cuts its list short.

    What it lists for the case that an operation fails again counts only if that is the case.
    """
    if not re.search("^The cluster would then:|^This change would cause no", text, re.MULTILINE):
        return None
    interrupted, lost = set[str](), set[str]()
    for condition, lines in _LIST.findall(text):
        if " again on " in condition and not do_failures_recur:
            continue
        if re.search(r"^  and \d+ more", lines, re.MULTILINE):
            return None
        for resource, promoted, length in _ENTRY.findall(lines):
            name = service_name(resource, is_promoted=bool(promoted))
            interrupted.add(name)
            if length == "stays down":
                lost.add(name)
    return Promise(interrupted=frozenset(interrupted), lost=frozenset(lost))


def read_foresee(text: str, kind: str, node: str) -> Promise:
    """Return what the JSON of `foresee` promises for one failure of a kind, on a node."""
    lost = {
        name
        for finding in json.loads(text)["findings"]
        for case in finding["cases"]
        if all((fault["kind"], fault["nodes"]) == (kind, [node]) for fault in case["faults"])
        for name in (*case["lost"], *case["at_risk"])
    }
    return Promise(interrupted=None, lost=frozenset(lost))
