"""The placements that a cluster reaches in ordinary life, beside the present one.

With stickiness, a resource stays wherever a reboot, a standby or a failure has moved it. A cluster
that survives every failure today may not survive one from there.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from paceline.foresight.survey.steady import Steady, after_changes
from paceline.model.snapshot import Snapshot
from paceline.model.status import NodeStatus

PLACEMENTS_MAX = 32
EFFORT_MAX = 1500
"""The number of moves that are tried, times the number of resources. Each takes several plans."""


class Placements(NamedTuple):
    """The placements, the present one first. `is_complete`: no move leads to a further one."""

    found: tuple[Steady, ...]
    is_complete: bool


class _Move(NamedTuple):
    """A transient attribute that some nodes have for a while."""

    text: str
    nodes: Sequence[str]
    attribute: tuple[str, str]


def find_placements(steady: Steady) -> Placements:
    """Return the placements, those that take the fewest moves first."""
    found = {frozenset(steady.copies): steady}
    services = set(map(steady.service_of, steady.copies))
    tries = max(2 * len(steady.online), EFFORT_MAX // max(1, len(steady.copies)))
    waiting = [steady] if steady.copies else []
    for start in waiting:  # It grows.
        for move in _moves(start):
            if not tries or len(found) == PLACEMENTS_MAX:
                return Placements(tuple(found.values()), is_complete=False)
            tries -= 1
            moved = _after(start, move)
            is_whole = set(map(moved.service_of, moved.copies)) >= services
            if is_whole and moved.online == steady.online and frozenset(moved.copies) not in found:
                found[frozenset(moved.copies)] = moved
                waiting.append(moved)
    return Placements(tuple(found.values()), is_complete=True)


def _moves(steady: Steady) -> Iterator[_Move]:
    nodes, standby = (*steady.online, *steady.remotes), ("standby", "on")
    used = {steady.machine_of(copy.node) for copy in steady.copies}
    for name in nodes if len(nodes) > 1 else ():
        if name in used:
            yield _Move(f"{name} was rebooted or in standby", (name,), standby)
    for name in nodes if len(nodes) > 2 else ():
        others = [each for each in nodes if each != name]
        yield _Move(f"all nodes but {name} were in standby", others, standby)
    for copy in steady.copies:
        if not copy.is_promoted and steady.service_of(copy) in steady.sole:
            count = (f"fail-count-{copy.resource}#monitor_0", "INFINITY")
            yield _Move(f"{copy.resource} has moved off {copy.node}", (copy.node,), count)


def _after(steady: Steady, move: _Move) -> Steady:
    """Return the cluster at rest after the attribute was set, and taken away again."""
    name, value = move.attribute
    old = {node.name: dict(node.attributes).get(name) for node in steady.snapshot.status.nodes}

    def mark(cluster: Snapshot, *, is_set: bool) -> Snapshot:
        nodes = tuple(
            _with(node, name, value if is_set else old.get(node.name))
            if node.name in move.nodes
            else node
            for node in cluster.status.nodes
        )
        return replace(cluster, status=replace(cluster.status, nodes=nodes))

    moved = after_changes(steady, (partial(mark, is_set=True), partial(mark, is_set=False)))
    return replace(moved, moves=(*steady.moves, move.text))


def _with(node: NodeStatus, name: str, value: str | None) -> NodeStatus:
    others = [pair for pair in node.attributes if pair[0] != name]
    return replace(node, attributes=tuple(sorted([*others, (name, value)] if value else others)))
