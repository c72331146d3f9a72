"""Phase: the plan as values: the required and possible actions with what they wait for.

What is only optional, or impossible, is left out, and so are the waits for it: `spread` and
`limits` have blocked whatever may not go ahead without it. Orders that go in a circle are cut, and
reported (`loops`). Each action gets all that who carries it out
must know: parameters, time limit, expected result. Where everything will be then is told too.
"""

from paceline.cib.dates import parse_date_ms
from paceline.cib.fencing.devices import order_fencers
from paceline.cib.parse.attributes import duration_ms_or, score_or
from paceline.model.host import file_system
from paceline.model.identifiers import ActionId, NodeName, ResourceId
from paceline.model.plan import (
    FENCES_REMOTE,
    ActionKind,
    Agent,
    Placement,
    Plan,
    PlannedAction,
    Succession,
)
from paceline.model.service.retries import RETRIED
from paceline.model.values.agent_name import is_chosen_by_path
from paceline.scheduler.actions import is_in_flight
from paceline.scheduler.state.bundles import host_meta
from paceline.scheduler.state.digests import digest_of, only, without
from paceline.scheduler.state.failures import find_operation, on_fail_of, operation_meta
from paceline.scheduler.state.op_history import OUTDATED
from paceline.scheduler.state.operation_meta import timeout_ms_of
from paceline.scheduler.state.parameters import (
    idle_meta,
    operation_parameters,
    resource_parameters,
)
from paceline.scheduler.state.remote import is_line_broken
from paceline.scheduler.transition.break_cycles import Edges, cut_loops
from paceline.scheduler.transition.propagate_flags import is_possible, is_required, leaves
from paceline.scheduler.transition.recurring import OTHER_AGENT
from paceline.scheduler.transition.successors import (
    changes_readiness,
    find_successors,
    stateless_resources,
)
from paceline.scheduler.work import (
    ROLE_NAMES,
    Action,
    Kind,
    Node,
    OnFail,
    Resource,
    Role,
    Tie,
    Work,
)

ON_FAIL_NAMES = {
    OnFail.IGNORE: "ignore",
    OnFail.DEMOTE: "demote",
    OnFail.RESTART: "restart",
    OnFail.BAN: "ban",
    OnFail.BLOCK: "block",
    OnFail.STOP: "stop",
    OnFail.STANDBY: "standby",
    OnFail.FENCE: "fence",
    OnFail.RESTART_CONTAINER: "restart-container",
    OnFail.RESET_REMOTE: "fence",
}
_CONDITIONAL = Tie.SAME_NODE | Tie.SAME_NODE_IF_REQUIRED | Tie.SERIALIZE | Tie.IF_FIRST_UNMIGRATABLE

_TASK_ORDER = {"demote": 0, "migrate_to": 1, "stop": 2, "migrate_from": 3, "start": 4, "promote": 5}


def make_plan(work: Work) -> Plan:
    """Return the plan."""
    chosen = [action for action in work.actions if _is_in_graph(action)]
    for number, action in enumerate(chosen, start=1):
        action.number = number
        action.in_graph = True
    edges = {action.number: _inputs(action) for action in chosen}
    cut_loops(work, chosen, edges)
    chosen = [action for action in chosen if action.in_graph]
    _wait_past_flights(work, chosen, edges)
    actions = tuple(_planned(work, action, edges[action.number]) for action in chosen)
    successions = tuple(_succession(work, *each) for each in find_successors(work))
    return Plan(
        actions=actions,
        placements=final_placements(work, chosen),
        findings=tuple(work.findings),
        recheck_at_ms=work.moment.recheck_ms,
        blocked=work.is_blocked or any(_is_stuck(action) for action in work.actions),
        has_more=any(_is_stopped(rsc) for rsc in work.to_forget)
        # A hard error bans until its record is cleared.
        or any(each.task == "clear_failcount" and each.reason == OUTDATED for each in chosen)
        or any(each.task == "clear_failcount" and each.reason == RETRIED for each in chosen)
        # A new agent is probed once the history of the old one is gone.
        or any(each.task == "delete" and each.reason == OTHER_AGENT for each in chosen)
        or any(_hides_other_agent(each) for each in chosen if each.task == "stop")
        or any(_lets_others_go(rsc) or _reloads_later(rsc) for rsc in work.primitives())
        # An instance whose promotion failed can be promoted again once it has restarted.
        or any(rsc.promotion_failed and _is_stopped(rsc) for rsc in work.primitives())
        or any(_is_provisional(each) for each in chosen if each.task == "start")
        or (work.is_live and any(map(_may_promote_another, work.resources)))
        or any(_frees_promotion_score(each) for each in chosen if each.task == "stop")
        or (work.is_unsettled and any(_changes_layout(each) for each in chosen))
        or any(_reveals_promotion_score(each) for each in chosen if each.task == "monitor")
        or any(_ends_unmanaged(each) for each in work.fences.values() if each.in_graph)
        # What this plan starts or probes can make a successor ready.
        or (
            len(successions) < len(stateless_resources(work))
            and any(map(changes_readiness, chosen))
        ),
        batch_limit=max(0, work.options.batch_limit),
        migration_limit=work.options.migration_limit,
        stonith_timeout_ms=work.options.fencing_timeout_ms,
        successions=successions,
        unmanaged=_unmanaged(work),
    )


def _unmanaged(work: Work) -> tuple[ResourceId, ...]:
    """A resource that is blocked after a failure is not managed either, but nobody chose that."""
    active = (rsc for rsc in work.primitives() if rsc.running_on and not rsc.is_managed)
    chosen = (rsc for rsc in active if rsc.in_maintenance or not rsc.blocked)
    return tuple(sorted({ResourceId(rsc.agent_id) for rsc in chosen}))


def _succession(work: Work, top: Resource, holder: Node, successor: Node) -> Succession:
    starts = [Action("start", rsc, successor, 0, ActionKind.RESOURCE) for rsc in top.primitives()]
    for start in starts:
        start.require(f"{holder.name} is silent")
    return Succession(
        resource=top.id,
        holder=NodeName(holder.name),
        successor=NodeName(successor.name),
        starts=tuple(_planned(work, start, []) for start in starts),
    )


def _wait_past_flights(work: Work, chosen: list[Action], edges: Edges) -> None:
    """Let who waits for an operation in flight also wait for what that would have waited for.

    The log takes the operation in flight for the planned one, whatever comes before it in the plan.
    It goes by name, which two anonymous instances on one node share.
    """
    names = {
        (rsc.agent_id, task, work.node_by_name[node])
        for rsc in work.primitives()
        for node, task in rsc.in_flight.items()
    }
    flights = {x.number for x in chosen if names and not x.is_pseudo and _log_name(x) in names}
    for number, firsts in edges.items() if flights else ():
        queue = [each for each in firsts if each in flights]
        found = set(firsts)
        while queue:
            earlier = [each for each in edges[queue.pop()] if each not in found]
            found.update(earlier)
            queue.extend(each for each in earlier if each in flights)
        edges[number] = sorted(found)


def _log_name(action: Action) -> tuple[str, str, Node | None]:
    return action.resource.agent_id if action.resource is not None else "", action.task, action.node


def _is_stopped(rsc: Resource) -> bool:
    return any(stop.in_graph for stop in rsc.actions_of("stop"))


def _hides_other_agent(stop: Action) -> bool:
    """Say whether a stop in flight is of an earlier agent. Only its result will show that."""
    rsc, node = stop.resource, stop.node
    if rsc is None or node is None or node.status is None or not is_in_flight(stop):
        return False
    return any(x.resource == rsc.agent_id and x.agent != rsc.agent for x in node.status.activations)


def _reloads_later(rsc: Resource) -> bool:
    return rsc.reload_on is not None and bool(rsc.dangling_on) and _is_stopped(rsc)


def _may_promote_another(top: Resource) -> bool:
    """Say whether an instance starts while the one that was chosen for promotion cannot."""
    if not top.is_promotable:
        return False
    starts = [(rsc, start) for rsc in top.primitives() for start in rsc.actions_of("start")]
    is_blocked = any(rsc.next_role is Role.PROMOTED and _is_stuck(start) for rsc, start in starts)
    return is_blocked and any(start.in_graph and not rsc.running_on for rsc, start in starts)


def _is_provisional(start: Action) -> bool:
    """Say whether the start itself changes what decided the placement.

    It ends a shutdown lock. And the members of a cloned group that are on different nodes count as
    different instances from then on.
    """
    rsc = start.resource
    if rsc is None or rsc.kind is not Kind.PRIMITIVE:
        return False
    group = rsc.parent if rsc.clone is not None and not rsc.is_instance else None
    members = group.children if group is not None else ()
    is_split = any(each.assigned not in (None, start.node) for each in members)
    return is_split or rsc.lock_node is not None


def _frees_promotion_score(stop: Action) -> bool:
    """Say whether an instance leaves a usable node whose promotion score others can then use.

    While an anonymous instance runs on a node, the score there counts for that instance only.
    """
    rsc, node = stop.resource, stop.node
    clone = rsc.clone if rsc is not None else None
    if rsc is None or node is None or clone is None or not clone.is_promotable or clone.is_unique:
        return False
    return (
        rsc.assigned is not node
        and node.can_run()
        and clone.score_on(node.name) >= 0
        and score_or(node.attributes.get(f"master-{rsc.agent_id}"), 0) > 0
        and any(each is not rsc and each.assigned is not None for each in clone.primitives())
    )


def _changes_layout(action: Action) -> bool:
    return not action.is_pseudo and action.task in _TASK_ORDER


def _reveals_promotion_score(monitor: Action) -> bool:
    """Say whether it probes a node whose promotion score counts only once it has been probed."""
    rsc, node = monitor.resource, monitor.node
    if monitor.interval_ms or rsc is None or node is None or not rsc.is_promotable:
        return False
    return score_or(node.attributes.get(f"master-{rsc.agent_id}"), 0) > 0


def _lets_others_go(rsc: Resource) -> bool:
    """Say whether it is stopped for good, and its stickiness held others where they are."""
    if rsc.assigned is not None or not rsc.running_on or not rsc.stickiness:
        return False
    if rsc.is_stateless and not any(node.is_online for node in rsc.running_on):
        return False  # Without a fencing, the next plan would find it there again.
    has_company = rsc.parent is not None or rsc.this_with or rsc.with_this
    return bool(has_company) and _is_stopped(rsc)


def _is_stuck(action: Action) -> bool:
    return not action.is_summary and not action.is_optional and not action.is_runnable


def _is_in_graph(action: Action) -> bool:
    return is_required(action) and is_possible(action)


def _inputs(action: Action) -> list[int]:
    numbers: set[int] = set()
    for first, kind in action.after:
        if not first.in_graph and not first.is_summary:
            continue
        if kind & _CONDITIONAL and not _applies(first, action, kind):
            continue
        if first.in_graph:
            numbers.add(first.number)
        elif (
            kind & Tie.MANDATORY or first.task in ("stopped", "demoted") or action in first.parents
        ):
            # A collective that cannot act as a whole is still waited for, as far as it does act.
            numbers.update(leaf.number for leaf in leaves(first) if leaf.in_graph)
    return sorted(numbers)


def _applies(first: Action, then: Action, kind: int) -> bool:
    if kind & Tie.SERIALIZE:
        return True
    if kind & Tie.IF_FIRST_UNMIGRATABLE:
        return not first.is_migrating
    return first.node is then.node


def _planned(work: Work, action: Action, after: list[int]) -> PlannedAction:
    rsc, node = action.resource, action.node
    kind = ActionKind(action.kind)
    is_pseudo = action.is_pseudo
    common = {
        "id": ActionId(action.number),
        "task": action.task,
        "node": NodeName(node.name if node is not None else ""),
        "after": tuple(map(ActionId, after)),
        "reason_code": _code(action.reason),
        "facts": action.facts or ((("why", action.reason),) if action.reason else ()),
        "priority": action.priority,
    }
    if is_pseudo or kind is ActionKind.PSEUDO:
        return PlannedAction(
            kind=ActionKind.PSEUDO,
            resource=ResourceId(rsc.id if rsc is not None else ""),
            interval_ms=action.interval_ms,
            confirms=action.confirms,
            **common,  # type: ignore[arg-type]
        )
    if kind is ActionKind.FENCE:
        task, name = action.task, NodeName(node.name if node is not None else "")
        return PlannedAction(
            kind=kind,
            timeout_ms=work.options.fencing_timeout_ms,
            fencing_delay_ms=action.fence_delay_ms,
            downed=() if task == "on" else (name,),
            fencers=_fencers(work, node) if node is not None and task != "on" else (),
            meta=(FENCES_REMOTE,) if node is not None and node.is_remote else (),
            **common,  # type: ignore[arg-type]
        )
    if kind is ActionKind.CLUSTER or rsc is None:
        return PlannedAction(
            kind=kind,
            resource=ResourceId(rsc.agent_id if rsc is not None else ""),
            downed=(common["node"],) if action.task == "do_shutdown" else (),  # type: ignore[arg-type]
            **common,  # type: ignore[arg-type]
        )
    return _operation(work, action, rsc, node, common)


def _ends_unmanaged(fencing: Action) -> bool:
    """Say whether a fencing ends resources that this plan may not touch, as in node maintenance."""
    return fencing.node is not None and any(not rsc.is_managed for rsc in fencing.node.running)


def _fencers(work: Work, target: Node) -> tuple[NodeName, ...]:
    """Return the members that can fence a node; the coordinator before the others."""
    members = [node for node in work.nodes if node.is_online and not node.is_remote]
    members.sort(key=lambda node: node is not work.dc)
    return order_fencers(
        work.snapshot.configuration,
        NodeName(target.name),
        tuple(target.attributes.items()),
        [NodeName(node.name) for node in members],
        work.snapshot.status.fencing,
    )


def _code(reason: str) -> str:
    words = reason.replace(" ", "-")
    return words[:60] if words else "required"


def _operation(
    work: Work, action: Action, rsc: Resource, node: Node | None, common: dict[str, object]
) -> PlannedAction:
    task, interval_ms = action.task, action.interval_ms
    operation = find_operation(rsc, task, interval_ms)
    meta = operation_meta(work, rsc, operation, task, interval_ms)
    timeout_ms = timeout_ms_of(meta)
    if task == "monitor" and interval_ms == 0 and operation is None:
        timeout_ms = _probe_timeout_ms(work, rsc, timeout_ms)
    parameters = operation_parameters(work, rsc, node, task, interval_ms)
    plain = {n: v for n, v in parameters.items() if not n.startswith("CRM_meta_")}
    on_fail, _ = on_fail_of(work, rsc, task, interval_ms)
    start_delay = _start_delay_ms(work, meta, interval_ms)
    return PlannedAction(
        kind=ActionKind.RESOURCE,
        resource=ResourceId(rsc.agent_id),
        router=NodeName(_router(action, node)),
        interval_ms=interval_ms,
        timeout_ms=timeout_ms,
        start_delay_ms=start_delay,
        target_rc=action.target_rc or 0,
        agent=_agent_on(rsc, node),
        parameters=tuple(sorted(plain.items())),
        resource_parameters=(
            tuple(sorted(resource_parameters(work, rsc, node).items()))
            if operation is not None and operation.parameters
            else None
        ),
        lock_ms=rsc.lock_ms if task == "stop" and rsc.lock_node is node else 0,
        meta=tuple(sorted(agent_meta(work, action, rsc, node, meta, timeout_ms).items())),
        notify=action.notify,
        cancels=action.cancels,
        migrate_source=NodeName(action.migrate_source.name if action.migrate_source else ""),
        migrate_target=NodeName(action.migrate_target.name if action.migrate_target else ""),
        digest=digest_of(parameters),
        on_fail=ON_FAIL_NAMES[on_fail],
        probed_address=rsc.stateless_address if task == "start" else "",
        **common,  # type: ignore[arg-type]
    )


def _agent_on(rsc: Resource, node: Node | None) -> Agent | None:
    """Return the agent that runs the resource's operations on the node.

    The agent of a removed resource is taken from some node's history. If it is a path, only the
    node's own history counts: a remote node must not choose a program for another node.
    """
    agent = rsc.agent
    if not rsc.is_removed or rsc.clone is not None or agent is None or node is None:
        return agent
    own = rsc.history.get(node.name)
    if not own or not is_chosen_by_path(agent.agent_class, agent.provider, agent.agent_type):
        return agent
    row = own[0]
    return Agent(agent_class=row.agent_class, provider=row.provider, agent_type=row.agent_type)


def _probe_timeout_ms(work: Work, rsc: Resource, default_ms: int) -> int:
    """A probe without a definition of its own takes the limit of the most frequent monitor."""
    monitors = [each for each in rsc.operations if each.name == "monitor" and each.interval_ms > 0]
    if not monitors:
        return default_ms
    shortest = min(monitors, key=lambda each: each.interval_ms)
    meta = operation_meta(work, rsc, shortest, "monitor", 0)
    return timeout_ms_of(meta)


def _start_delay_ms(work: Work, meta: dict[str, str], interval_ms: int) -> int:
    """Return `start-delay`, or else the time until `interval-origin` plus whole intervals."""
    if "start-delay" in meta or "interval-origin" not in meta or not interval_ms:
        return duration_ms_or(meta.get("start-delay"), 0)
    try:
        return (parse_date_ms(meta["interval-origin"]) - work.moment.now_ms) % interval_ms
    except ValueError:
        return 0


def _router(action: Action, node: Node | None) -> str:
    """Return the member through which an action on a remote node goes."""
    if node is None or not node.is_remote or node.remote_resource is None:
        return ""
    connection = node.remote_resource
    began = connection.running_on[0] if connection.running_on else None
    ended = connection.assigned
    if began is None or ended is None:
        where = began or ended
    elif began is ended or is_line_broken(node):
        where = ended
    else:
        is_before_move = action.task in ("stop", "demote", "migrate_to", "cancel")
        where = began if is_before_move else ended
    return str(where.name) if where is not None else ""


def agent_meta(
    work: Work,
    action: Action,
    rsc: Resource,
    node: Node | None,
    meta: dict[str, str],
    timeout_ms: int,
) -> dict[str, str]:
    """Return the CRM_meta_* variables that agents get, without the prefix."""
    values = {
        "name": action.cancels or action.task,
        "timeout": str(timeout_ms),
    }
    if action.interval_ms:
        values["interval"] = str(action.interval_ms)
    if node is not None:
        values["on_node"] = node.name
        values["on_node_uuid"] = node.cib_id
    for name, value in sorted(meta.items()):
        if name not in ("timeout", "interval", "enabled", "start-delay"):
            values.setdefault(name.replace("-", "_"), value)
    clone = rsc.clone
    if clone is not None:
        values["clone"] = str(max(0, rsc.instance_number))
        values["clone_max"] = str(clone.clone_max)
        values["clone_node_max"] = str(clone.clone_node_max)
        values["notify"] = "true" if clone.is_notified else "false"
        values["globally_unique"] = "true" if clone.is_unique else "false"
        if clone.is_promotable:
            values["promoted_max"] = str(clone.promoted_max)
            values["promoted_node_max"] = str(clone.promoted_node_max)
            values["master_max"] = str(clone.promoted_max)
            values["master_node_max"] = str(clone.promoted_node_max)
    if action.target_rc:
        values["op_target_rc"] = str(action.target_rc)
    values.update(action.notify_meta)
    values.update(idle_meta(rsc, action.interval_ms))
    if action.task == "start" and file_system.FILE_SYSTEM in rsc.meta:
        values[file_system.ACTION_META] = rsc.meta[file_system.FILE_SYSTEM]
    if rsc.bundle is not None:
        values["bundle"] = rsc.bundle.id
    if node is not None and rsc.meta.get("container-attribute-target") == "host":
        values.update(host_meta(node, values.get("notify_operation", action.task)))
    return values


# Where everything will be


def final_placements(work: Work, chosen: list[Action]) -> tuple[Placement, ...]:
    """Return where each primitive is, and in which role, after the plan was carried out."""
    by_resource: dict[str, list[Action]] = {}
    fenced = {
        action.node.name
        for action in chosen
        if action.kind == "fence" and action.task != "on" and action.node is not None
    }
    for action in chosen:
        if action.resource is not None and action.resource.kind is Kind.PRIMITIVE:
            by_resource.setdefault(action.resource.id, []).append(action)
    found: list[Placement] = []
    for rsc in work.primitives():
        roles = {node.name: rsc.role_on.get(node.name, Role.STARTED) for node in rsc.running_on}
        for name in [each for each in roles if each in fenced]:
            del roles[name]
        if rsc.id in by_resource:
            _apply_actions(rsc, roles, by_resource[rsc.id])
        for name in sorted(roles):
            found.append(
                Placement(resource=rsc.id, node=NodeName(name), role=ROLE_NAMES[roles[name]])
            )
    return tuple(found)


def _apply_actions(rsc: Resource, roles: dict[NodeName, Role], actions: list[Action]) -> None:
    # An operation in flight that is no longer wanted is not among the resource's actions.
    for action in sorted(
        actions, key=lambda each: _TASK_ORDER.get(each.task, 9) if each in rsc.actions else -1
    ):
        if action.node is None:
            continue
        name = action.node.name
        match action.task:
            case "demote" if name in roles:
                roles[name] = Role.UNPROMOTED
            case "stop":
                roles.pop(name, None)
            case "start" | "migrate_from":
                roles[name] = Role.UNPROMOTED if rsc.is_promotable else Role.STARTED
            case "promote":
                roles[name] = Role.PROMOTED


__all__ = ["digest_of", "make_plan", "only", "resource_parameters", "without"]
