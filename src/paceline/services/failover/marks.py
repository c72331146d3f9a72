"""Marks: the node attributes by which a service avoids a node.

A location rule gives every node without a mark the same bonus. So the scheduler moves the service
to such a node if there is one, and never stops it: no score gets lower.
"""

from collections.abc import Iterable, Mapping
from enum import StrEnum

from paceline.model.health.node_report import NodeReport
from paceline.model.service.decision import AVOID_PREFIX, CHECK_FAILS
from paceline.model.status import NodeStatus

BONUS = 100_000
"""It outweighs any usual stickiness or preference, but not INFINITY."""


class Mark(StrEnum):
    """Why a service avoids a node."""

    NO_CARRIER = "no-carrier"
    CUT_OFF = "cut-off"
    FAILED = "failed"
    FAILED_EARLIER = "failed-earlier"
    CHECK_FAILS = CHECK_FAILS
    NOT_READY = "not-ready"


FAILED_MARKS = (Mark.FAILED, Mark.FAILED_EARLIER)
NETWORK_MARKS = (Mark.NO_CARRIER, Mark.CUT_OFF)


def marks_of(nodes: Iterable[NodeStatus], resource: str) -> dict[str, str]:
    """Return the mark of each of these nodes; "" for none."""
    return {node.name: dict(node.attributes).get(AVOID_PREFIX + resource, "") for node in nodes}


def find_unattended_marks(
    report: NodeReport, attributes: Mapping[str, Iterable[tuple[str, str]]]
) -> list[str]:
    """Return the marks that a node's daemon removes. `attributes` has those of each member.

    The only member runs every service. If its API service is down, nobody ends its marks, and the
    next node to join would draw the services for a trouble that may be long over.
    """
    if not report.api_down_since_ms or attributes.keys() != {report.node}:
        return []
    still_true = (Mark.NO_CARRIER,) if report.dead_interfaces else ()
    own = attributes[report.node]
    return [name for name, mark in own if name.startswith(AVOID_PREFIX) and mark not in still_true]
