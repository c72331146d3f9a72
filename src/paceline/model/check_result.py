"""The result of an end-to-end check, as one node publishes it.

It is kept in a private node attribute: every member sees it, and it causes no new plan. Later
releases may add fields; unknown ones are ignored.
"""

from collections.abc import Iterable

import msgspec

from paceline.model.node_report import REPORT_ATTRIBUTE, NodeReport

RESULT_PREFIX = "paceline-check-"
"""Followed by the resource's id, this is the attribute's name."""


class CheckResult(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What one node has seen since `since_ms`, by its clock.

    `problem` is empty while the service answers. `is_local` means that this node runs the
    resource, so the request may have crossed no network.
    """

    resource: str
    node: str
    url: str
    since_ms: int
    problem: str = ""
    is_local: bool = False


def results_in(attributes: Iterable[tuple[str, str]]) -> list[CheckResult]:
    """Return the results among a node's attributes. Unreadable ones are left out."""
    found = []
    for name, value in attributes:
        if name.startswith(RESULT_PREFIX):
            try:
                found.append(msgspec.json.decode(value, type=CheckResult))
            except (msgspec.DecodeError, RecursionError):
                continue
    return found


def runs_checks(attributes: Iterable[tuple[str, str]]) -> bool:
    """Say whether a node's API service, which runs the checks, is up as far as it reports."""
    try:
        text = dict(attributes).get(REPORT_ATTRIBUTE)
        return not text or not msgspec.json.decode(text, type=NodeReport).api_down_since_ms
    except (msgspec.DecodeError, RecursionError):
        return True
