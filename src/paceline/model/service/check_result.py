"""The result of an end-to-end check, as one node publishes it.

It is kept in a private node attribute: every member sees it, and it causes no new plan. Later
releases may add fields; unknown ones are ignored.
"""

from collections.abc import Iterable
from contextlib import suppress

import msgspec

from paceline.model.health.node_report import REPORT_ATTRIBUTE, NodeReport
from paceline.model.secrecy.secret_names import masked_url
from paceline.model.service.decision import Condition
from paceline.model.service.observation import Outcome
from paceline.model.values.stored_json import parse_stored

RESULT_PREFIX = "paceline-check-"
"""Followed by the resource's id, this is the attribute's name."""
REFUSED, NO_ANSWER, DATABASE_SAYS = "connection refused", "no answer within", "PostgreSQL"
"""How some of the problems begin."""


class CheckResult(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What one node has seen since `since_ms`, by its clock.

    `problem` is empty while the service answers. `is_local` means that this node runs the
    resource, so the request may have crossed no network. `is_cut_off` means that no host answers
    this node on the service's network. `url` is that of the service's first check, with its secrets
    masked.
    """

    resource: str
    node: str
    url: str
    since_ms: int
    problem: str = ""
    is_local: bool = False
    is_cut_off: bool = False
    check: str = ""
    """The name of the check that does worst, which the other fields describe."""
    outcome: Outcome | None = None
    caveat: str = ""
    """What a check got that passes without reaching the application."""
    doubt: Condition | None = None
    """Why the problem does not show that clients are not served."""

    @property
    def is_outage(self) -> bool:
        """Whether clients are not served."""
        return bool(self.problem) and self.doubt is None


def results_in(attributes: Iterable[tuple[str, str]]) -> list[CheckResult]:
    """Return the results among a node's attributes. Unreadable ones are left out."""
    found = []
    for name, value in attributes:
        if name.startswith(RESULT_PREFIX):
            with suppress(ValueError):
                result = parse_stored(value, CheckResult)  # A node of 0.7.0 masks less.
                found.append(msgspec.structs.replace(result, url=masked_url(result.url)))
    return found


def runs_checks(attributes: Iterable[tuple[str, str]]) -> bool:
    """Say whether a node's API service, which runs the checks, is up as far as it reports."""
    try:
        text = dict(attributes).get(REPORT_ATTRIBUTE)
        return not text or not parse_stored(text, NodeReport).api_down_since_ms
    except ValueError:
        return True
