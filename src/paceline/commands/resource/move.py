"""`resource move`, `ban`, `clear`: where a resource runs, by hand."""

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from paceline.cib.edit.constraints import LOCATION, iterate_constraints
from paceline.cib.edit.moves import (
    add_ban,
    add_move,
    ban_id,
    drop,
    find_contradicting,
    find_moves,
    has_ended,
    move_id,
    node_of,
)
from paceline.cib.edit.option_messages import quoted
from paceline.cib.edit.remote_nodes import node_names
from paceline.cib.edit.resources import (
    RESOURCE_TAGS,
    find_resource,
    parent_resource,
)
from paceline.cib.edit.temporary import add_location, find_temporary, hide_temporary
from paceline.cib.tree import Element, parse_cib, remove, serialize
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.lifetime import end_of_lifetime
from paceline.commands.request.places import places_of, states_of, where_it_runs
from paceline.commands.request.snapshots import cluster_of, with_configuration
from paceline.commands.request.temporary_change import Naming, Temporary, temporarily
from paceline.commands.request.unfenced import check_not_given_up, is_lost
from paceline.commands.request.waiting import (
    States,
    check_wait,
    wait_for_change,
    wait_if_asked,
    wait_limit_ms,
    warn_of_downtime,
)
from paceline.commands.resource.move_arguments import (
    check_node,
    counted_role,
    find_named,
    read_arguments,
    refuse_wrong_target,
    role_of,
)
from paceline.commands.resource.move_warm import wait_for_server
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.findings import Findings
from paceline.model.identifiers import base_name
from paceline.model.rights import Right
from paceline.model.temporary_change import Purpose
from paceline.model.values.node_name import find_name
from paceline.ports.cib_store import CibSnapshot

if TYPE_CHECKING:
    from paceline.model.state import ResourceState


def ban(request: Request, ports: Ports) -> Outcome:
    """Keep a resource off a node: `resource ban R [NODE] [lifetime=T]`."""
    if not request.arguments:
        raise UsageError("must specify a resource to ban")
    resource_id, node, lifetime_ms = read_arguments(request, ports)
    check_wait(request, ports)

    def change(root: Element) -> str:
        element = find_named(request, root, resource_id, node)
        refuse_wrong_target(request, element, "ban")
        check_node(request, root, node)
        where = node or _only_place(request, ports, element)
        until = _until(request, root, resource_id, lifetime_ms, ports.now_ms())
        add_ban(root, resource_id, where, role_of(request), until)
        _announce_ban(request, resource_id, where)
        return ""

    edit_cib(request, ports, change)
    wait_if_asked(request, ports)
    warn_of_downtime(request, ports)
    return Outcome()


def _only_place(request: Request, ports: Ports, element: Element) -> str:
    """Return the one node that a resource runs on, or is promoted on.

    Raises InvalidRequestError unless it is one.
    """
    states = states_of(ports, element.get("id", ""))
    places = places_of(states, counted_role(request))
    if len(places) > 1:
        places = places_of(states, "Promoted") or places
    if not places:
        raise refusal(
            "not-running", "You must specify a node when moving/banning a stopped resource"
        )
    if len(places) > 1:
        listed = ", ".join(f"'{place}'" for place in places)
        raise refusal(
            "running-on-several",
            f"{element.get('id')} runs on several nodes ({listed}); specify one of them",
        )
    return places[0]


def _announce_ban(request: Request, resource_id: str, node: str) -> None:
    deed = "being promoted" if role_of(request) == "Promoted" else "running"
    request.findings.warn(
        "constraint-stays",
        f"Creating location constraint '{ban_id(resource_id, node)}' with a score of -INFINITY "
        f"for resource {resource_id} on {node}.\n"
        f"\tThis will prevent {resource_id} from {deed} on {node} until the constraint is removed\n"
        f"\tThis will be the case even if {node} is the last node in the cluster",
    )


def _until(
    request: Request, root: Element, resource_id: str, lifetime_ms: int | None, now_ms: int
) -> str:
    """Return when a new move or ban ends, or "". Those that have ended are removed."""
    _clear(root, resource_id, "", expired_ms=now_ms)
    if lifetime_ms is None:
        return ""
    until = end_of_lifetime(lifetime_ms, now_ms)
    request.findings.inform("lifetime", f"Migration will take effect until: {until}")
    return until


def move_with_constraint(request: Request, ports: Ports) -> Outcome:
    """Make a resource prefer a node, or, without one, leave where it runs."""
    resource_id, node, lifetime_ms = read_arguments(request, ports)
    check_wait(request, ports)

    def change(root: Element) -> str:
        where = _move(request, ports, root, resource_id, node, lifetime_ms)
        if not node:
            _announce_ban(request, resource_id, where)
        return ""

    edit_cib(request, ports, change)
    if not request.is_classic and lifetime_ms is None:
        request.findings.warn(
            "constraint-stays",
            "A move constraint has been created and the resource "
            f"'{resource_id}' may or may not move depending on other configuration",
        )
    wait_if_asked(request, ports)
    return Outcome()


def _move(
    request: Request,
    ports: Ports,
    root: Element,
    resource_id: str,
    node: str,
    lifetime_ms: int | None,
    left: str = "",
) -> str:
    """Add the lasting constraint; return its node. `left` is that node, if it is known already."""
    where = left or _check_move(request, ports, root, resource_id, node)
    drop(root, resource_id, move_id(resource_id))
    until = _until(request, root, resource_id, lifetime_ms, ports.now_ms())
    (add_move if node else add_ban)(root, resource_id, where, role_of(request), until)
    return where


def _check_move(request: Request, ports: Ports, root: Element, resource_id: str, node: str) -> str:
    """Return the node to go to, or else the one to leave. Raises InvalidRequestError."""
    element = find_named(request, root, resource_id, node)
    refuse_wrong_target(request, element, "move")
    check_node(request, root, node)
    return node or _only_place(request, ports, element)


def _temporary_move(request: Request, ports: Ports, resource_id: str, node: str) -> Temporary:
    """Return the constraint that moves a resource. It replaces only what contradicts it."""

    def add(root: Element, naming: Naming) -> None:
        where = _check_move(request, ports, root, resource_id, node)
        for element, other in find_temporary(root):
            if other.purpose is Purpose.MOVE and element.get("rsc") == resource_id:
                advice = "  Repeat the command when that one has ended."
                raise refusal("being-moved", other.describe(), advice=advice)
        for each in find_contradicting(root, resource_id, where, is_target=bool(node)):
            remove(each)
            message = f"Removing constraint {each.get('id')}, which contradicts this move"
            request.findings.warn("constraint-removed", message)
        score = "INFINITY" if node else "-INFINITY"
        add_location(root, naming(resource_id), resource_id, where, score, role_of(request))

    return Temporary(Purpose.MOVE, f"the location constraint that moves {resource_id}", add)


def move(request: Request, ports: Ports) -> Outcome:
    """Move a resource and leave nothing behind: constrain, wait until it has moved, lift it again.

    With a lifetime the constraint stays until that ends.
    On a file there is nothing to wait for, so the constraint stays, as with pcs 0.9.
    """
    newer = [f"--{name}" for name in ("autodelete", "strict") if request.has(name)]
    if not ports.cib.is_live or (request.is_classic and not newer):
        for option in newer:
            request.findings.warn("option-without-effect", f"{option} has no effect with -f")
        return move_with_constraint(request, ports)
    resource_id, node, lifetime_ms = read_arguments(request, ports)
    check_wait(request, ports)
    if request.has("strict"):
        _refuse_if_others_move(request, ports, resource_id, node)
    if node:
        _refuse_lost_target(request, ports, resource_id, node)
    else:
        _refuse_if_it_stops(request, ports, resource_id)
    if lifetime_ms is None:
        _refuse_if_it_returns(request, ports, resource_id, node)
    role = counted_role(request)
    before = places_of(states_of(ports, resource_id), role)
    constraint = _temporary_move(request, ports, resource_id, node)

    def keep_there(root: Element, left: str = "") -> str:
        where = _move(request, ports, root, resource_id, node, lifetime_ms, left)
        if not node:
            _announce_ban(request, resource_id, where)
        return ""

    if request.has("dry-run"):
        if lifetime_ms is None:
            begin, end = constraint.planned()
            edit_cib(request, ports, begin, then=end, sees_temporary=True)
            _warn_of_target(request, ports, resource_id, node)
        else:
            edit_cib(request, ports, keep_there)
        return Outcome()

    def is_there(states: States) -> bool:
        places = places_of(states, role)
        return node in places if node else places not in ((), before)

    left = (
        ""
        if lifetime_ms is None
        else _check_move(request, ports, read_cib(ports), resource_id, node)
    )
    wait = partial(wait_for_change, request, ports, wait_limit_ms(request), [resource_id], is_there)
    with temporarily(request, ports, constraint):
        answer = wait()
        if node and answer.is_ok and not is_there(states_of(ports, resource_id)):
            wait_for_server(request, ports, resource_id, node)
            answer = wait()
        check_not_given_up(answer, "the move was cancelled")
        has_settled, states = answer.is_ok, states_of(ports, resource_id)
        has_moved = has_settled and is_there(states)
        back = _find_return(ports, resource_id) if has_moved and lifetime_ms is None else ""
        if has_moved and lifetime_ms is not None:
            edit_cib(request, ports, partial(keep_there, left=left))
    if back:
        _report_return(request, resource_id, node, back)
    elif has_moved:
        request.findings.inform("moved", where_it_runs(resource_id, states))
    else:
        _report_no_move(request, resource_id, node, states if has_settled else None)
    return Outcome()


def _report_no_move(
    request: Request, resource_id: str, node: str, states: "tuple[ResourceState, ...] | None"
) -> None:
    """Say what came of it instead; without states the cluster is still at it."""
    what, advice = f"Resource '{resource_id}' did not settle in time", ""
    if states is not None:
        where = where_it_runs(resource_id, states)
        what = f"Resource '{resource_id}' was not moved to node '{node}'" if node else where
        advice = f"'{request.program} why {f'{resource_id} {node}'.strip()}' shows why."
    request.findings.error("not-moved", f"{what}; the constraint was removed again", advice=advice)


def _moved(
    request: Request, ports: Ports, snapshot: CibSnapshot, resource_id: str, node: str
) -> Element | None:
    """Return the configuration with the constraint; None where the move itself will be refused."""
    after = parse_cib(snapshot.document)
    silent = replace(request, findings=Findings(is_forced=request.is_forced))
    try:
        begin, _ = _temporary_move(silent, ports, resource_id, node).planned()
        begin(after)
    except InvalidRequestError:
        return None
    return after


def _warn_of_target(request: Request, ports: Ports, resource_id: str, node: str) -> None:
    """A dry run warns only about the last configuration, in which the constraint is gone again."""
    from paceline.commands.request.service_changes import move_warnings  # slow to load

    snapshot = ports.cib.read()
    if (after := _moved(request, ports, snapshot, resource_id, node)) is not None:
        for text in move_warnings(request, ports, snapshot, serialize(after)):
            request.findings.warn("not-ready", text)


def _refuse_lost_target(request: Request, ports: Ports, resource_id: str, node: str) -> None:
    if is_lost(ports, node):
        raise refusal(
            "not-moved",
            f"Resource '{resource_id}' was not moved to node '{node}', which is offline",
            advice=f"'{request.program} why {node}' shows what to do.",
        )


def _refuse_if_it_stops(request: Request, ports: Ports, resource_id: str) -> None:
    """End the request if no other node can take the resource: the ban would only stop it."""
    from paceline.commands.resource.move_return import foresee_stop  # brings the scheduler

    snapshot = ports.cib.read()
    after = _moved(request, ports, snapshot, resource_id, "")
    if after is None:
        return
    constrained = with_configuration(cluster_of(snapshot, ports.now_ms()), after)
    if foresee_stop(constrained, find_resource(after, resource_id)):
        raise refusal(
            "not-moved",
            f"Resource '{resource_id}' was not moved: no other node can run it",
            advice=f"'{request.program} why {resource_id}' shows why.",
        )


def _refuse_if_it_returns(request: Request, ports: Ports, resource_id: str, node: str) -> None:
    """End the request where the resource would come back at once: two outages for nothing."""
    from paceline.commands.request.preferred_node import check_stays_away
    from paceline.commands.resource.move_return import foresee_return  # brings the scheduler
    from paceline.display.decisions import explain_marks

    snapshot = ports.cib.read()
    after = _moved(request, ports, snapshot, resource_id, node)
    if after is None:
        return
    check_stays_away(request, ports, resource_id, node)
    now = cluster_of(snapshot, ports.now_ms())
    element = find_resource(parse_cib(snapshot.document), resource_id)
    constrained = with_configuration(now, after)
    hide_temporary(after)
    back = foresee_return(with_configuration(now, after), constrained, element)
    if not back:
        return
    while element is not None and (parent := parent_resource(element)) is not None:
        element = parent
    top = resource_id if element is None else element.get("id", "")
    avoided = explain_marks(now, top) | explain_marks(now, resource_id)
    targets = [node] if node else [x.name for x in now.status.nodes if x.has_joined]
    targets = [each for each in targets if each != back]
    if back not in avoided and targets and all(each in avoided for each in targets):
        request.findings.error(
            "not-ready",
            f"Resource '{resource_id}' was not moved: it avoids {targets[0]}, because "
            f"{avoided[targets[0]]}",
            advice=f"'{request.program} why {resource_id}' shows what to do; "
            f"'{request.program} {_lasting_move(request, resource_id, node)}' moves it anyway.",
        )
    else:
        _report_return(request, resource_id, node, back)
    request.findings.refuse_if_errors()


def _find_return(ports: Ports, resource_id: str) -> str:
    """Return where the promoted role will go without the constraint; "" if it stays."""
    from paceline.commands.resource.move_return import find_return_of_role  # brings the scheduler

    snapshot = ports.cib.read()
    free = parse_cib(snapshot.document)
    hide_temporary(free)
    now = cluster_of(snapshot, ports.now_ms())
    return find_return_of_role(with_configuration(now, free), find_resource(free, resource_id))


def _lasting_move(request: Request, resource_id: str, node: str) -> str:
    words = [resource_id, node, "--promoted" if counted_role(request) else ""]
    return " ".join(("resource move-with-constraint", *filter(None, words)))


def _report_return(request: Request, resource_id: str, node: str, back: str) -> None:
    line = _lasting_move(request, resource_id, node)
    request.findings.error(
        "would-return",
        f"Resource '{resource_id}' would not stay there: the configuration would move it back to "
        f"'{back}'",
        advice=f"'{request.program} why {resource_id}' shows why; '{request.program} {line}' "
        "keeps it there.",
    )


def _refuse_if_others_move(request: Request, ports: Ports, resource_id: str, node: str) -> None:
    """End the request where moving the resource would do something to others."""
    from paceline.commands.resource.safe_disable import changes_brought  # brings the scheduler

    snapshot = ports.cib.read()
    after = _moved(request, ports, snapshot, resource_id, node)
    if after is None:
        return
    element = find_resource(after, resource_id)
    own = {one.get("id") for one in (() if element is None else element.iter(*RESOURCE_TAGS))}
    now = cluster_of(snapshot, ports.now_ms())
    brought = changes_brought(now, with_configuration(now, after))
    others = sorted({one.resource for one in brought if base_name(one.resource) not in own})
    if others:
        message = f"Unable to move resource '{resource_id}': other resources would be affected"
        request.findings.error("others-affected", f"{message}: {quoted(others)}")
    request.findings.refuse_if_errors()


def clear(request: Request, ports: Ports) -> Outcome:
    """Lift what move and ban left behind: `resource clear R [NODE] [--expired]`."""
    if not request.arguments:
        raise UsageError("must specify a resource to clear")
    if len(request.arguments) > 2:
        raise UsageError
    resource_id, *places = request.arguments
    check_wait(request, ports)

    def change(root: Element) -> str:
        refuse_wrong_target(request, find_named(request, root, resource_id), "clear")
        request.findings.stop_if_errors()
        node = places[0] if places else ""
        if node:
            _refuse_unknown_place(root, resource_id, node)
        expired_ms = ports.now_ms() if request.has("expired") else None
        for removed in _clear(root, resource_id, node, expired_ms=expired_ms):
            request.findings.inform("constraint-removed", f"Removing constraint: {removed}")
        if expired_ms is None:
            _warn_of_inherited(request, root, resource_id, node)
        return ""

    edit_cib(request, ports, change)
    wait_if_asked(request, ports)
    return Outcome()


def _warn_of_inherited(request: Request, root: Element, resource_id: str, node: str) -> None:
    """A ban or move of its group, its clone or another member holds the resource just the same."""
    top = find_named(request, root, resource_id)
    while (parent := parent_resource(top)) is not None:
        top = parent
    for other in (each.get("id", "") for each in top.iter(*RESOURCE_TAGS)):
        if left := [each.get("id", "") for each in _left_behind(root, other, node)]:
            request.findings.warn(
                "constraint-remains",
                f"'{resource_id}' is still affected by {', '.join(left)}, which is set on "
                f"'{other}'. To remove it:  {request.program} resource clear {other}",
            )


def _refuse_unknown_place(root: Element, resource_id: str, node: str) -> None:
    """Raise InvalidRequestError if there is no such node, and nothing left behind for one."""
    known = node_names(root)
    left_behind = {node_of(one) for one in iterate_constraints(root, (LOCATION,))}
    if known and find_name(node, known | left_behind) is None:
        message = f"cannot clear resource '{resource_id}'\nNode '{node}' not found"
        raise refusal("node-unknown", message)


def _clear(
    root: Element, resource_id: str, node: str, *, expired_ms: int | None = None
) -> list[str]:
    """Remove what move and ban left behind; return the constraints' ids, in their order.

    With `expired_ms` only those whose time was over at that moment.
    """
    removed: list[str] = []
    for one in _left_behind(root, resource_id, node):
        if expired_ms is None or has_ended(one, expired_ms):
            remove(one)
            removed.append(one.get("id", ""))
    return sorted(removed)


def _left_behind(root: Element, resource_id: str, node: str) -> list[Element]:
    """Return the constraints that move and ban made for a resource, on one node or on any."""

    def is_about_node(each: Element) -> bool:
        named = (node_of(each), each.get("id", "").removeprefix(ban_id(resource_id, "")))
        return not node or find_name(node, named) is not None

    return list(filter(is_about_node, find_moves(root, resource_id)))


_PLACE = "<resource id> [<node>] [lifetime=<duration>] [--promoted]"
_OPTIONS = ("promoted", "master", "wait", "lifetime")

COMMANDS = (
    Command(
        words="resource move",
        handler=move,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments=_PLACE,
        options=(*_OPTIONS, "autodelete", "strict"),
        help="Move a resource to a node, or away from its current node (a manual failover). No "
        "constraint is left behind.",
        details="Bans stay, except one from the node that you name. An earlier move that "
        "contradicts this one is removed. "
        "With lifetime=, a constraint keeps it there for that long. --strict refuses the "
        "move if it would affect other resources. With --classic the constraint stays until "
        "'resource clear', as in pcs 0.9.",
    ),
    Command(
        words="resource move-with-constraint",
        handler=move_with_constraint,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments=_PLACE,
        options=_OPTIONS,
        help="Move a resource with a location constraint, which stays until 'resource clear'.",
    ),
    Command(
        words="resource ban",
        handler=ban,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments=_PLACE,
        options=_OPTIONS,
        help="Keep a resource off a node until 'resource clear'.",
    ),
    Command(
        words="resource clear",
        handler=clear,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<resource id> [<node>] [--promoted]",
        options=("promoted", "master", "wait", "expired"),
        help="Remove the constraints that 'resource ban' and the move commands created.",
    ),
)
