"""Phase: clones with notify=true tell their instances before and after what happens to others.

For each of stop, demote, start and promote that happens in the clone:

    pre_notify -> notify the active instances -> confirmed-pre_notify -> the task's helper step
    the task's done step -> post_notify -> notify those active then -> confirmed-post_notify

Recurring monitors of instances wait for the confirmation of the start and the promotion.

A plan can end between an operation and its post-notifications, as when a node joins or is lost. The
status then lists the operation as unnotified, and this plan sends them before all other steps.

Agents are given who does what and who is what, in lists of words, with the notifications and with
the tasks themselves; databases choose by them whom to follow. A list of nobody is one blank: for
agents an empty value is none.
"""

from collections.abc import Mapping, Sequence
from itertools import cycle

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import NodeName
from paceline.model.plan import NotifiedOperation
from paceline.model.status import Reach
from paceline.scheduler.actions import DONE_TASK, is_in_flight, tie
from paceline.scheduler.transition.propagate_flags import is_possible, is_required, leaves
from paceline.scheduler.work import Action, Kind, Node, Resource, Role, Tie, Work

TASKS = ("demote", "stop", "start", "promote")
NOBODY = " "

Subjects = Mapping[str, Sequence[tuple[Resource, NodeName]]]
"""By task: the instances that notifications report, each with its node."""


def make_notifications(work: Work) -> None:
    """Create the notifications of every clone that wants them."""
    unnotified: dict[str, list[NotifiedOperation]] = {}
    for each in work.snapshot.status.unnotified:
        unnotified.setdefault(each.resource, []).append(each)
    for rsc in work.walk():
        if rsc.kind is Kind.CLONE and rsc.is_notified:
            _notify_clone(work, rsc)
            if unnotified:
                _notify_late(work, rsc, _find_completed(rsc, unnotified))


def _notify_clone(work: Work, clone: Resource) -> None:
    happening = {
        task: [
            leaf
            for begin in [clone.find_action(task)]
            if begin is not None
            for leaf in leaves(begin)
            if is_required(leaf) and is_possible(leaf)
        ]
        for task in TASKS
    }
    if not any(happening.values()):
        return
    tasks = [task for task in TASKS if _is_planned(clone, task)]
    subjects = {
        task: [(each.resource, each.node.name) for each in actions if each.resource and each.node]
        for task, actions in happening.items()
    }
    environment = _environment(work, clone, subjects)
    for action in (action for actions in happening.values() for action in actions):
        action.notify_meta = environment
    confirmed: list[Action] = []
    for task in tasks:
        begin, done = clone.find_action(task), clone.find_action(DONE_TASK[task])
        if begin is None or done is None:
            continue
        pre, pre_done = _points(work, clone, "pre", task, task)
        tie(pre_done, begin, Tie.ORDER)
        post, post_done = _points(work, clone, "post", task, DONE_TASK[task])
        post_done.confirms = _operations(subjects, task)
        _before_dependents(done, post_done)
        tie(done, post, Tie.ORDER)
        if task == "stop":
            _tell_after_fencing(work, happening[task], post)
        for earlier in confirmed:
            tie(earlier, pre, Tie.ORDER)
        confirmed.append(post_done)
        is_announced = all(_is_under_way(each) for each in happening[task])
        # Where nobody can do it in the end the steps are passed through, and nobody is told.
        for rsc in clone.primitives() if happening[task] else ():
            if not rsc.is_managed:
                # What is left alone is not told either.
                continue
            if not is_announced:
                _pre(work, rsc, task, pre, pre_done, environment)
            _post(work, rsc, task, post, post_done, environment, happening)
            _before_monitors(rsc, task, post_done)


def _operations(subjects: Subjects, task: str) -> tuple[NotifiedOperation, ...]:
    return tuple(
        NotifiedOperation(resource=rsc.agent_id, node=node, task=task)
        for rsc, node in subjects[task]
    )


def _before_dependents(done: Action, post_done: Action) -> None:
    """Let whatever is ordered after the clone's step wait for its post-notifications too."""
    for then, kind in list(done.before):
        if then.resource is not done.resource and kind & Tie.ORDER:
            tie(post_done, then, Tie.ORDER)


def _find_completed(
    clone: Resource, unnotified: Mapping[str, list[NotifiedOperation]]
) -> list[tuple[Resource, NotifiedOperation]]:
    """Return the clone's unnotified operations that have succeeded, each with its instance."""
    by_name: dict[str, list[Resource]] = {}
    for rsc in clone.primitives():
        by_name.setdefault(rsc.agent_id, []).append(rsc)
    found: list[tuple[Resource, NotifiedOperation]] = []
    for name, instances in by_name.items():
        by_node = {node.name: rsc for rsc in instances for node in rsc.running_on}
        # A stopped anonymous instance has lost its number, so a free one stands for it.
        free = cycle([rsc for rsc in instances if not rsc.running_on] or instances)
        for each in unnotified.get(name, ()):
            if _has_succeeded(each, by_node.get(each.node)):
                found.append((by_node.get(each.node) or next(free), each))
    return found


def _has_succeeded(operation: NotifiedOperation, active: Resource | None) -> bool:
    """Say whether it had its effect; `active` is the instance that runs on its node, if any."""
    if active is None:
        return operation.task in ("stop", "demote")
    if operation.task == "stop" or active.failed or operation.node in active.in_flight:
        return False
    is_promoted = active.role_on[operation.node] is Role.PROMOTED
    return operation.task == "start" or is_promoted == (operation.task == "promote")


def _notify_late(
    work: Work, clone: Resource, completed: list[tuple[Resource, NotifiedOperation]]
) -> None:
    """Send the post-notifications that an earlier plan left out, before anything else happens."""
    if not completed:
        return
    subjects = {
        task: [(rsc, each.node) for rsc, each in completed if each.task == task] for task in TASKS
    }
    environment = _environment(work, clone, subjects)
    for task in reversed(TASKS):
        reached = [set(each.recipients) for _, each in completed if each.task == task]
        recipients = [
            (rsc, node)
            for rsc in clone.primitives()
            for node in rsc.running_on
            if rsc.is_managed and node.name not in rsc.in_flight and _is_reachable_now(node)
            if not all((rsc.agent_id, node.name) in each for each in reached)
        ]
        if not recipients:
            continue
        later = list(clone.actions)
        post, post_done = _points(work, clone, "post", task, DONE_TASK[task])
        post_done.confirms = _operations(subjects, task)
        for rsc, node in recipients:
            _notify(work, rsc, node, "post", task, post, post_done, environment)
            _before_monitors(rsc, task, post_done)
        for step in later:
            tie(post_done, step, Tie.ORDER)
        if (done := clone.find_action(DONE_TASK[task])) is not None:
            _before_dependents(done, post_done)


def _is_reachable_now(node: Node) -> bool:
    """Say whether an operation can run there without waiting for any other action."""
    if not node.is_online or node.is_unclean or node.is_pending:
        return False
    connection = node.remote_resource
    if connection is None:
        return True
    is_staying = not any(stop.will_run for stop in connection.actions_of("stop"))
    return node.reach is Reach.HELD and is_staying


def _is_under_way(action: Action) -> bool:
    """Say whether an earlier plan began the action, and so has sent the notifications before it."""
    is_begun_again = action.task in ("start", "promote") and not action.is_repeated
    return is_in_flight(action) and not is_begun_again


def _tell_after_fencing(work: Work, stops: list[Action], post: Action) -> None:
    """That an instance is gone with its node is told once the node is, also if nothing else waits.

    A resource that needs no fencing counts as stopped before.
    """
    for stop in stops:
        fence = work.fences.get(stop.node.name) if stop.node is not None else None
        if fence is not None and stop.is_pseudo:
            tie(fence, post, Tie.ORDER)


def _is_planned(clone: Resource, task: str) -> bool:
    """Say whether the clone's own step is part of the plan."""
    begin = clone.find_action(task)
    return begin is not None and is_required(begin) and is_possible(begin)


def _points(work: Work, clone: Resource, kind: str, task: str, name: str) -> tuple[Action, Action]:
    found = []
    for prefix in ("", "confirmed-"):
        action = Action(f"{prefix}{kind}_notify_{name}", clone, None, 0, "pseudo")
        action.is_pseudo = True
        action.require("notify")
        work.actions.append(action)
        clone.actions.append(action)
        found.append(action)
    tie(found[0], found[1], Tie.ORDER)
    return found[0], found[1]


def _pre(
    work: Work,
    rsc: Resource,
    task: str,
    before: Action,
    after: Action,
    environment: dict[str, str],
) -> None:
    """Before the task everybody who is active now is told."""
    if task == "promote":
        up = rsc.assigned
        start = rsc.find_action("start", up) if up is not None else None
        if (up is not None and rsc.next_role > Role.STOPPED and _will_be_up(up)) and (
            start is None or start.is_optional or start.is_runnable
        ):
            _notify(work, rsc, up, "pre", task, before, after, environment)
        return
    if rsc.role <= Role.STOPPED:
        return
    for node in rsc.running_on:
        stop = rsc.find_action("stop", node)
        if task == "start" and stop is not None and not stop.is_optional:
            # By then it is down.
            continue
        if node.is_online and not node.is_unclean and not node.is_pending:
            _notify(work, rsc, node, "pre", task, before, after, environment)


def _post(
    work: Work,
    rsc: Resource,
    task: str,
    before: Action,
    after: Action,
    environment: dict[str, str],
    happening: dict[str, list[Action]],
) -> None:
    """After the task everybody who is active then is told."""
    if task == "demote":
        for here in rsc.running_on:
            if here.is_online and not here.is_unclean and not here.is_pending:
                _notify(work, rsc, here, "post", task, before, after, environment)
        return
    node = rsc.assigned
    if node is None or rsc.next_role <= Role.STOPPED:
        return
    if not _will_be_up(node) or node.is_pending:
        return
    start = rsc.find_action("start", node)
    if start is not None and not start.is_optional:
        if not start.is_runnable:
            return
        if task in ("stop", "demote"):
            # It is not up yet when the others have stopped.
            return
    _notify(work, rsc, node, "post", task, before, after, environment)


def _will_be_up(node: Node) -> bool:
    """Say whether the node is there by then: a guest's connection may only be starting now."""
    connection = node.remote_resource
    if node.is_guest and connection is not None:
        return connection.next_role > Role.STOPPED
    return node.is_online and not node.is_unclean


def _before_monitors(rsc: Resource, task: str, post_done: Action) -> None:
    for action in rsc.actions:
        if action.task == "monitor" and action.interval_ms and action.target_rc != NOT_RUNNING:
            tie(post_done, action, Tie.ORDER)


def _notify(
    work: Work,
    rsc: Resource,
    node: Node,
    kind: str,
    task: str,
    before: Action,
    after: Action,
    environment: dict[str, str],
) -> None:
    """Tell one instance; the key's words are those of the clone's own step."""
    action = Action("notify", rsc, node, 0, "resource")
    action.notify = f"{kind}-{task}"
    action.require("notify")
    action.notify_meta = {
        "notify_type": kind,
        "notify_operation": task,
        "notify_key_operation": task if kind == "pre" else DONE_TASK[task],
        "notify_key_type": kind,
        **environment,
    }
    work.actions.append(action)
    rsc.actions.append(action)
    tie(before, action, Tie.ORDER)
    tie(action, after, Tie.ORDER)


def _environment(work: Work, clone: Resource, subjects: Subjects) -> dict[str, str]:
    """Return what agents get: who does what, who is what now, and which nodes there are."""
    values: dict[str, str] = {}

    def put(name: str, pairs: list[tuple[str, str]]) -> None:
        pairs.sort()
        values[f"notify_{name}_resource"] = " ".join(rsc for rsc, _ in pairs) or NOBODY
        if name != "inactive":
            values[f"notify_{name}_uname"] = " ".join(node for _, node in pairs) or NOBODY

    for task, instances in subjects.items():
        put(task, [(rsc.id, node) for rsc, node in instances])
    roles: dict[str, list[tuple[str, str]]] = {
        "active": [],
        "inactive": [],
        "promoted": [],
        "unpromoted": [],
    }
    for rsc in clone.primitives():
        if not rsc.running_on:
            roles["inactive"].append((rsc.id, ""))
        for node in rsc.running_on:
            is_promoted = rsc.role_on.get(node.name) is Role.PROMOTED
            roles["active"].append((rsc.id, node.name))
            if clone.is_promotable:
                roles["promoted" if is_promoted else "unpromoted"].append((rsc.id, node.name))
    for name, pairs in roles.items():
        put(name, pairs)
    put("master", list(roles["promoted"]))
    put("slave", list(roles["unpromoted"]))
    values["notify_available_uname"] = " ".join(sorted(clone.scores)) or NOBODY
    nodes = sorted(work.nodes, key=lambda node: node.name)
    values["notify_all_uname"] = " ".join(node.name for node in nodes) or NOBODY
    if clone.meta.get("container-attribute-target") == "host":
        # `ocf_attribute_target` finds a node's host at the same position in this list.
        values["notify_all_hosts"] = " ".join(node.host.name for node in nodes) or NOBODY
    return values
