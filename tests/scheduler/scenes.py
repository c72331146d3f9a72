"""Plans of scenes, as lines."""

from checked import schedule
from lxml import etree
from msgspec.structs import replace
from plan_lines import render_plan

from paceline.cib.parse.document import snapshot_of_file
from paceline.model.activation import Activation
from paceline.model.plan import Agent, Plan
from paceline.model.snapshot import Snapshot
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import Scene


def plan_of(scene: Scene, **live) -> Plan:
    """Return the plan, checked against the safety rules."""
    return schedule(snapshot_of(scene, **live))


def snapshot_of(
    scene: Scene, *, is_live: bool = False, records: dict[str, str] | None = None
) -> Snapshot:
    """With `is_live` nodes have boot ids and rows have log positions, as in a running cluster.

    `records` are activation records: the node of each resource.
    """
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    if is_live or records:
        agent = Agent(agent_class="ocf", provider="heartbeat", agent_type="Dummy")
        made = [Activation(resource=r, agent=agent, node=n) for r, n in (records or {}).items()]
        nodes = tuple(
            replace(
                node,
                boot_id="boot",
                history=tuple(replace(row, position=row.call_id) for row in node.history),
                activations=tuple(each for each in made if each.node == node.name),
            )
            for node in snapshot.status.nodes
        )
        snapshot = replace(snapshot, status=replace(snapshot.status, nodes=nodes))
    return snapshot


def waits_of(scene: Scene, **live) -> dict[str, set[str]]:
    """Return each action of the plan, with the actions that it directly waits for."""
    lines = ("\n" + render_plan(plan_of(scene, **live))).partition("\n\n")[0].splitlines()
    parts = (line.partition("  <- ") for line in lines if line)
    return {
        action: set(firsts.split(", ")) if firsts else set()
        for action, _, firsts in parts
        if not action.startswith("monitor Fence")
    }


def begin(scene: Scene, name: str, node: str, task: str) -> None:
    """Record an operation that is in flight."""
    scene.ran(name, node, task, rc=193, status=-1).set("call-id", "-1")
