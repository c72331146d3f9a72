"""Whether the services can fail over, by the running cluster's votes."""

from collections.abc import Sequence

from paceline.commands.peers.dry_run import ring_of
from paceline.commands.request.contract import Ports
from paceline.commands.request.snapshots import cluster_of
from paceline.display.status.view import view_of
from paceline.foresight.failover import Failover, foresee_failovers
from paceline.model.service.services import Service
from paceline.ports.cib_store import CibSnapshot
from paceline.replica.member.planning.copy_limits import read_limits


def read_failovers(
    ports: Ports, read: CibSnapshot, services: Sequence[Service]
) -> dict[str, Failover]:
    """Return the outlook of each running service; none if the user sees only part of the CIB."""
    if not services or read.is_partial:
        return {}
    now = cluster_of(read, ports.now_ms())
    view = view_of(now, updated_ms=ports.now_ms())
    return foresee_failovers(now, view, services, ring_of(ports, now), read_limits(read.document))
