"""Say which data of a unit a failover would leave behind, from what each node has found.

That is no obstacle: every node can run the unit, so it still fails over, and no move is steered.
"""

from collections.abc import Iterable, Mapping

from paceline.model.service.readiness import Readiness, UnitData
from paceline.model.service.services import LOCAL_DATA, WARM, Service
from paceline.model.unit_data.places import is_below

LeftBehind = Mapping[str, tuple[str, ...]]
"""The nodes that have each folder or volume."""


def is_data_decided(answers: Mapping[str, str]) -> bool:
    """Say whether each node may have its own data, or only one node may run the service."""
    has_one_node = bool(answers.get("nodes")) and len({*answers["nodes"].split(",")}) == 1
    return has_one_node or any(map(answers.get, (LOCAL_DATA, WARM, "stateless")))


def find_left_behind(found: Mapping[str, UnitData]) -> LeftBehind:
    """Return the local data, and the network file systems that only some of the nodes have."""
    left: dict[str, tuple[str, ...]] = {}
    for node, own in sorted(found.items()):
        unshared = (x for x in own.shared if not all(is_below(x, y.mounts) for y in found.values()))
        for name in (*own.local, *(f"{each} (not mounted on all nodes)" for each in unshared)):
            left[name] = (*left.get(name, ()), node)
    return left


def left_behind_by(service: Service, results: Iterable[Readiness]) -> LeftBehind:
    """Return what the examinations of a service have found, unless the user has decided since."""
    own = (each for each in results if each.resource == service.resources[0])
    found = {x.node: x.setup.unit_data for x in own if x.setup and x.setup.unit_data is not None}
    return {} if is_data_decided(service.answers) else find_left_behind(found)


def places_text(left: LeftBehind) -> str:
    """Return such as `/var/lib/redis on worker1 and worker2`."""
    by_nodes: dict[tuple[str, ...], list[str]] = {}
    for name, nodes in left.items():
        by_nodes.setdefault(nodes, []).append(name)
    return "; ".join(f"{', '.join(names)} on {' and '.join(x)}" for x, names in by_nodes.items())
