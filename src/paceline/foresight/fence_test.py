"""What speaks against fencing a node for a test, and which node's turn it is."""

from collections.abc import Iterator, Mapping

from paceline.cib.features.fence_tests import PROBLEM_ATTRIBUTE, Schedule
from paceline.cib.fencing.devices import levels_for
from paceline.display.status.view import StatusView, view_of
from paceline.foresight.draining import Objection
from paceline.model.snapshot import Snapshot
from paceline.model.state import NodeState

REST_MS = 12 * 3600 * 1000
"""The schedule leaves a cluster alone for so long after any fencing: one node a night."""


def objections_to_fencing(now: Snapshot, node: NodeState) -> Iterator[Objection]:
    """Yield what speaks against fencing this node for a test, apart from draining it."""
    view, name = view_of(now, updated_ms=now.status.now_ms), node.name
    if not view.is_fencing_enabled:
        yield Objection("fencing is disabled")
    if name == now.status.local_node:
        yield Objection("a node cannot test its own fencing: run this command on another node")
    if node.kind != "member":
        yield Objection(
            "it is not a full cluster node, so its reboot cannot be verified: use `pcs stonith"
            " fence`"
        )
    others = [each.name for each in _members(view) if each.is_online and each.name != name]
    ways = [levels_for(now.configuration, name, node.attributes, executor=each) for each in others]
    if not any(ways) and not view.has_watchdogs:
        yield Objection(
            f"no other node has a device that can fence {name}: see `pcs stonith config`"
        )
    if any(levels and all(device.is_unfencing for device in levels[0]) for levels in ways):
        text = (
            "its fence device only cuts off access (fabric fencing): you will have to reboot"
            f" {name} manually"
        )
        yield Objection(text, is_forceable=True)


def _members(view: StatusView) -> list[NodeState]:
    return [node for node in view.nodes if node.kind == "member"]


def find_due(
    view: StatusView, plan: Schedule, last_fenced: Mapping[str, int], *, tester: str, now_ms: int
) -> str | None:
    """Return the node that `tester` is to test now: the other one that was fenced longest ago.

    None also where a test has not passed, or a node is on standby: a person may be at work there.
    """
    members = _members(view)
    if not plan.is_open(now_ms) or now_ms - max(last_fenced.values(), default=0) < REST_MS:
        return None
    if any(node.is_standby or PROBLEM_ATTRIBUTE in dict(node.attributes) for node in members):
        return None
    ages = [(last_fenced.get(node.name, 0), node.name) for node in members if node.name != tester]
    return next((name for at_ms, name in sorted(ages) if now_ms - at_ms >= plan.every_ms), None)
