"""The node attributes that well-known agents set when they start, and remove when they stop.

Paceline's own agents also record an election when they are promoted.
"""

from collections.abc import Mapping, Sequence
from functools import partial

from msgspec.structs import replace

from paceline.cib.parse.attributes import number_or
from paceline.foresight.events import change_node, set_attributes, values_of
from paceline.foresight.promotion_scores import is_promotable, with_scores
from paceline.foresight.world import Step
from paceline.model import elections
from paceline.model.identifiers import base_name
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.service.server_answer import (
    ANSWER_PREFIX,
    ServerAnswer,
    find_call_id,
    parse_server_answer,
)
from paceline.model.serving import serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.status import NodeStatus


def attribute_of_agent(agent_type: str, name: str, given: Mapping[str, str]) -> dict[str, str]:
    """Return the node attribute that an agent sets while all is well. Source: their metadata."""
    match agent_type:
        case "ping" | "pingd":
            hosts = max(1, len(given.get("host_list", "").split()))
            return {given.get("name", "pingd"): str(hosts * number_or(given.get("multiplier"), 1))}
        case "ethmonitor":
            default = f"ethmonitor-{given.get('interface', '')}"
            return {given.get("name", default): given.get("multiplier", "1")}
        case "attribute":
            return {given.get("name", f"opa-{name}"): given.get("active_value", "1")}
    return {}


def with_agent_effects(snapshot: Snapshot, steps: Sequence[Step], promotion_score: str) -> Snapshot:
    """Return the cluster with the attributes that these steps leave behind.

    A promotable instance that starts without a known score gets `promotion_score`, if any.
    """
    points = _best_answers(snapshot)
    serving = serving_in(snapshot.status) if any(is_promotable(x.action) for x in steps) else {}
    for step in steps:
        action = step.action
        if action.kind is not ActionKind.RESOURCE or action.agent is None or step.lines:
            continue
        given = dict(action.parameters)
        own = attribute_of_agent(action.agent.agent_type, action.resource, given)
        snapshot = with_scores(snapshot, action, serving, promotion_score)
        if own and action.task in ("start", "stop"):
            snapshot = change_node(snapshot, action.node, partial(_after, action, own))
        if action.task == "promote" and action.agent.provider == elections.PROVIDER:
            snapshot = _with_election(snapshot, action)
        if action.task == "start" and ANSWER_PREFIX + action.resource in points:
            best = points[ANSWER_PREFIX + action.resource]
            snapshot = change_node(
                snapshot, action.node, partial(_answering, action.resource, best)
            )
    return snapshot


def _with_election(snapshot: Snapshot, action: PlannedAction) -> Snapshot:
    """Record a promotion as a transient attribute, which hides the node's permanent one."""
    name = f"{base_name(action.resource)}-{elections.ELECTION}"
    known = elections.parse_elections(values_of(snapshot, name))
    if [each.node for each in elections.find_standing(known)] in ([], [action.node]):
        return snapshot
    won = elections.next_election(action.node, known, snapshot.status.now_ms // 1000)
    followed = elections.format_followed(won.followed or ())
    value = f"timeline={won.timeline} time={won.time_s} {followed}"
    return set_attributes(snapshot, action.node, {name: value})


def _best_answers(snapshot: Snapshot) -> dict[str, int]:
    pairs = (pair for node in snapshot.status.nodes for pair in node.attributes)
    found = (
        (x, parse_server_answer(text).points) for x, text in pairs if x.startswith(ANSWER_PREFIX)
    )
    return dict(sorted(found))


def _answering(server: str, points: int, node: NodeStatus) -> NodeStatus:
    """A warm server that starts is expected to answer as those of the other nodes do."""
    answer = ServerAnswer(points, find_call_id(node.history, server))
    values = dict(node.attributes) | {ANSWER_PREFIX + server: answer.text}
    return replace(node, attributes=tuple(sorted(values.items())))


def _after(action: PlannedAction, own: Mapping[str, str], node: NodeStatus) -> NodeStatus:
    values = dict(node.attributes)
    if action.agent is not None and action.agent.agent_type == "attribute":
        inactive = dict(action.parameters).get("inactive_value", "0")
        values |= own if action.task == "start" else dict.fromkeys(own, inactive)
    elif action.task == "start":
        values = {**own, **values}
    else:
        values = {name: value for name, value in values.items() if name not in own}
    return replace(node, attributes=tuple(sorted(values.items())))
