"""The nodes that could not take over a service. Forecasts of a failure let its start fail there."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from paceline.display.services import serving_nodes
from paceline.display.status.view import StatusView
from paceline.foresight.databases import find_unfit_successors
from paceline.foresight.events import OperationResult
from paceline.foresight.known_failures import RC_ERROR
from paceline.model.identifiers import NodeName
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.services.failover.marks import NETWORK_MARKS, Mark, marks_of
from paceline.services.probe_obstacles import find_probe_obstacles
from paceline.services.readiness import find_obstacles


class Standbys(NamedTuple):
    """A service that runs on `holder`. `unfit` says why each of some other nodes could not."""

    service: Service
    primitives: tuple[str, ...]
    holder: str
    unfit: Mapping[str, str]


def find_standbys(now: Snapshot, view: StatusView, services: Iterable[Service]) -> list[Standbys]:
    """Return the standbys of each service that runs on exactly one node."""
    found = []
    for service in services:
        nodes = serving_nodes(view, service.resources)
        if len(nodes) == 1:
            own = (x for x in with_inner(now.configuration.resources) if x.id in service.resources)
            unfit = {node: why for node, why in _find_unfit(now, service) if node not in nodes}
            primitives = tuple(each.id for each in primitives_in(own))
            found.append(Standbys(service, primitives, nodes[0], unfit))
    return found


def failing_starts(standbys: Iterable[Standbys]) -> tuple[OperationResult, ...]:
    """Return the starts and promotions on the unfit nodes, as failures."""
    return tuple(
        OperationResult(resource=name, task=task, interval_ms=0, node=NodeName(node), rc=RC_ERROR)
        for each in standbys
        for name in each.primitives
        for node in each.unfit
        for task in ("start", "promote")
    )


def _find_unfit(now: Snapshot, service: Service) -> Iterable[tuple[str, str]]:
    """Return the nodes that could not serve the clients, each with the reason."""
    main = service.resources[0]
    obstacles = find_obstacles(now.status.readiness, main)
    found = {
        node: x.text for node, own in obstacles.items() for x in reversed(own) if not x.is_shared
    }
    found = find_unfit_successors(now, main) | found
    found |= {node: each.text for node, each in find_probe_obstacles(now, main).items()}
    for node, mark in marks_of(now.status.nodes, main).items():
        if mark in NETWORK_MARKS:
            found[node] = f"{node} cannot reach its network"
        elif mark == Mark.CHECK_FAILS:
            found.setdefault(node, f"the check command fails on {node}")
    return found.items()
