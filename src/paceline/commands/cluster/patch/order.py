"""Choose the next node of a patch run, and where its services should go. No I/O.

A service that moves to an unpatched node has to move again. So the next node is the one that
sends the fewest services to unpatched nodes, and patched nodes win ties in its placement.
"""

import copy
from collections.abc import Collection, Sequence

from msgspec.structs import replace

from paceline.cib.nvsets import set_plain_attributes
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, nodes
from paceline.model.configuration import Group, LocationConstraint, Primitive
from paceline.model.identifiers import NodeName, ResourceId, base_name
from paceline.model.serving import Service, serving_in
from paceline.model.snapshot import Snapshot
from paceline.scheduler import schedule

PREFERENCE = 1
"""Enough to decide between equal nodes, and too little to overrule what the user configured."""


def movable_on(now: Snapshot, node: str) -> list[str]:
    """Return the groups and single resources that run on a node, apart from fence devices."""
    serving = serving_in(now.status)
    return [
        top.id
        for top in now.configuration.resources
        if isinstance(top, Primitive | Group)
        and any(
            each.agent.agent_class != "stonith" and node in serving.get(Service(each.id), ())
            for each in (top.members if isinstance(top, Group) else (top,))
        )
    ]


def drained(now: Snapshot, root: Element, node: str, patched: Collection[str]) -> Snapshot:
    """Return the cluster as if the node were in standby, and its services preferred `patched`."""
    root = copy.deepcopy(root)
    for element in nodes(root):
        if element.get("uname") == node:
            set_plain_attributes(root, element, {"standby": "on"})
    configuration = read_configuration(root)
    moving = tuple(map(ResourceId, movable_on(now, node)))
    preferences = tuple(
        LocationConstraint(id=each, resources=moving, node=NodeName(each), score=PREFERENCE)
        for each in patched
    )
    constraints = configuration.constraints + preferences
    return replace(now, configuration=replace(configuration, constraints=constraints))


def choose_next(
    now: Snapshot, root: Element, waiting: Sequence[str], patched: Collection[str]
) -> str:
    """Return the waiting node to patch next. Of equal ones, the local node comes last."""

    def cost(node: str) -> tuple[int, int, bool]:
        targets = _targets(now, drained(now, root, node, patched), node)
        return sum(each in waiting for each in targets), len(targets), node == now.status.local_node

    return min(waiting, key=cost)


def _targets(now: Snapshot, emptied: Snapshot, node: str) -> list[str]:
    """Return the new node of each service and each promoted instance that has to leave `node`."""
    moving = set(movable_on(now, node))
    firsts = {
        top.members[0].id if isinstance(top, Group) else top.id
        for top in now.configuration.resources
        if top.id in moving
    }
    promoted = {
        each.resource
        for each, where in serving_in(now.status).items()
        if each.is_promotion and node in where
    }
    return [
        each.node
        for each in schedule(emptied).placements
        if each.resource in firsts
        or (each.role == "Promoted" and base_name(each.resource) in promoted)
    ]
