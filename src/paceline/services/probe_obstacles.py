"""Find the standbys of a stateless service whose probe would fail now (ADR 26)."""

from paceline.model.health.node_report import UNREACHED_GATEWAY
from paceline.model.identifiers import ResourceId
from paceline.model.service.readiness import Obstacle
from paceline.model.snapshot import Snapshot
from paceline.model.stateless import find_stateless


def find_probe_obstacles(now: Snapshot, resource: str) -> dict[str, Obstacle]:
    """Return why each of some nodes could not take a top-level resource from a lost holder."""
    reports = [each for each in now.status.reports if each.unreached]
    own = find_stateless(now.configuration).get(ResourceId(resource), {}) if reports else {}
    holders = {x.name for x in now.status.nodes if any(a.resource in own for a in x.activations)}
    return {
        report.node: _describe(report.node, address, what)
        for report in reports
        for address, what in report.unreached
        if address in own.values() and report.node not in holders
    }


def _describe(node: str, address: str, what: str) -> Obstacle:
    lack = "gets no answer from the gateway in" if what == UNREACHED_GATEWAY else "is cut off from"
    return Obstacle(
        code="probe-fails",
        text=f"{node} {lack} the network of {address}, so it would not take that address over",
        advice=f"Check the cable and switch port of {node}, the gateway, and the routes there",
        command="ip -6 route" if ":" in address else "ip route",
    )
