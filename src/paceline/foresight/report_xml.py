"""A simulation as XML, in the form of `crm_simulate --output-as=xml`."""

from collections.abc import Callable, Mapping

from lxml import etree

from paceline.cib.tree import Element
from paceline.display.status.view import StatusView
from paceline.display.status.xml import (
    add_attributes,
    add_fail_counts,
    add_failures,
    add_nodes_and_resources,
)
from paceline.display.xml_answers import API_VERSION
from paceline.foresight.graph import operation_key
from paceline.foresight.names import Names, action_names
from paceline.foresight.report import Asked
from paceline.foresight.room import Room, rooms_of
from paceline.foresight.simulation import Simulation, status_of
from paceline.foresight.summary import Change
from paceline.foresight.world import Step
from paceline.model.plan import ActionKind
from paceline.model.values.scores import format_score
from paceline.scheduler.work import Work


def simulation_xml(simulation: Simulation, *, request: str, asked: Asked) -> str:
    """Return the whole report as a document."""
    root = etree.Element("pacemaker-result")
    root.set("api-version", API_VERSION)
    root.set("request", request)
    _status(etree.SubElement(root, "cluster_status"), status_of(simulation.start), asked)
    if simulation.event_lines:
        _modifications(etree.SubElement(root, "modifications"), simulation)
    decision = simulation.decision
    if decision is not None:
        if asked.has_scores:
            _scores(etree.SubElement(root, "allocations"), decision.work)
        if asked.has_utilization:
            _rooms(etree.SubElement(root, "utilizations"), decision.work)
        actions = etree.SubElement(root, "actions")
        for change in decision.changes:
            _change(actions, change)
    if simulation.world is not None:
        transition = etree.SubElement(root, "transition")
        names = action_names(decision.work) if decision is not None else {}
        for step in simulation.world.steps:
            _step(transition, step, names)
        revised = etree.SubElement(root, "revised_cluster_status")
        _status(revised, status_of(simulation.world.snapshot), asked)
    etree.SubElement(root, "status", code="0", message="OK")
    etree.indent(root)
    return etree.tostring(root, encoding="unicode")


def _modifications(parent: Element, simulation: Simulation) -> None:
    """Add the events as Pacemaker's schema names them, and each line of the text."""
    events = simulation.events
    for name, flag in (("quorum", events.quorum), ("watchdog", events.watchdog)):
        if flag is not None:
            parent.set(name, str(int(flag)))
    for kind, action, names in (
        ("node", "Online", events.nodes_up), ("node", "Offline", events.nodes_down),
        ("node", "Failing", events.nodes_failed), ("ticket", "Granting", events.granted),
        ("ticket", "Revoking", events.revoked), ("ticket", "Standby", events.in_standby),
        ("ticket", "Activating", events.activated),
    ):  # fmt: skip
        for name in names:
            etree.SubElement(parent, f"modify_{kind}", {"action": action, kind: name})
    for result in events.results:
        etree.SubElement(parent, "inject_spec", spec=result.text)
    _injected_attributes(parent, simulation)
    for line in simulation.event_lines:
        etree.SubElement(parent, "modification", text=line)


def _injected_attributes(parent: Element, simulation: Simulation) -> None:
    """Add the fail counts and times that injected failures have set."""
    before = {node.name: node.attributes for node in simulation.start.status.nodes}
    for node in simulation.snapshot.status.nodes:
        for name, value in node.attributes:
            if (name, value) not in before.get(node.name, ()):
                etree.SubElement(
                    parent, "inject_attr", name=name, value=value, node_path="/node_state",
                    cib_node=node.cib_id or node.name,
                )  # fmt: skip


def _status(parent: Element, view: StatusView, asked: Asked) -> None:
    add_nodes_and_resources(parent, view)
    if asked.has_attributes:
        add_attributes(parent, view)
    if asked.has_fail_counts:
        add_fail_counts(parent, view)
        add_failures(parent, view)


def _scores(parent: Element, work: Work) -> None:
    for (resource, node), scores in work.score_log.items():
        etree.SubElement(
            parent, "node_weight", function="pcmk__primitive_assign", node=node,
            score=format_score(scores[-1]), id=resource,
        )  # fmt: skip
    for resource, node, value in work.promotion_log:
        element = etree.SubElement(
            parent, "promotion_score", id=resource, score=format_score(value)
        )
        if node and node != "none":
            element.set("node", node)


def _change(parent: Element, change: Change) -> None:
    if not change.resource:
        element = etree.SubElement(parent, "node_action", task=change.verb, node=change.target)
    else:
        element = etree.SubElement(
            parent, "rsc_action", action=change.verb.lower(), resource=change.resource
        )
        _place(element, change)
    if change.reason:
        element.set("reason", change.reason)
    if change.is_blocked:
        element.set("blocked", "true")


def _place(element: Element, change: Change) -> None:
    if change.role_now and change.role_next and change.role_now != change.role_next:
        element.set("role", change.role_now)
        element.set("next-role", change.role_next)
        if change.source and change.source != change.target:
            element.set("source", change.source)
            element.set("dest", change.target)
        else:
            element.set("source" if change.source else "dest", change.target or change.source)
        return
    if change.role_now:
        element.set("role", change.role_now)
    if change.source and change.target and change.source != change.target:
        element.set("source", change.source)
        element.set("dest", change.target)
    else:
        name = "source" if change.verb in ("Restart", "Reload", "Re-promote") else "node"
        element.set(name, change.target or change.source)


def _rooms(parent: Element, work: Work) -> None:
    rooms = rooms_of(work)

    def capacities(comment: str, amounts: Callable[[Room], Mapping[str, int]]) -> None:
        for room in rooms.nodes:
            element = etree.SubElement(parent, "capacity", node=room.node, comment=comment)
            _amounts(element, amounts(room))

    capacities("Original", lambda room: room.original)
    for resource, use in rooms.uses.items():
        element = etree.SubElement(
            parent, "utilization", resource=resource, node=use.node,
            function="pcmk__assign_resource",
        )  # fmt: skip
        _amounts(element, use.amounts)
    capacities("Remaining", lambda room: room.remaining)


def _amounts(parent: Element, amounts: Mapping[str, int]) -> None:
    for name, amount in sorted(amounts.items()):
        etree.SubElement(parent, name).text = str(amount)


def _step(parent: Element, step: Step, names: Names) -> None:
    action = step.action
    name = names.get(action.id, action.resource)
    match action.kind:
        case ActionKind.FENCE:
            etree.SubElement(parent, "fencing_action", target=action.node, op=action.task)
        case ActionKind.PSEUDO:
            etree.SubElement(parent, "pseudo_action", task=operation_key(action, name))
        case ActionKind.CLUSTER:
            element = etree.SubElement(parent, "cluster_action", task=action.task, node=action.node)
            if action.resource:
                element.set("id", action.resource)
        case ActionKind.RESOURCE:
            element = etree.SubElement(
                parent, "rsc_action", resource=name, op=action.task, node=action.node
            )
            if action.interval_ms:
                element.set("interval", str(action.interval_ms))
