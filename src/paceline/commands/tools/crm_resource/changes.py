"""`crm_resource`: moves and bans, cleanups, restarts, and deleting a resource."""

from collections.abc import Callable, Sequence
from functools import partial

from paceline.cib.dates import add_calendar_ms, date_of_seconds
from paceline.cib.edit.moves import (
    add_ban,
    add_move,
    ban_id,
    find_moves,
    has_ended,
    move_id,
    node_of,
)
from paceline.cib.tree import Element, parse_cib, remove
from paceline.commands.request.service_failures import clear_service_failures
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.tools.answers import Answer, failed
from paceline.commands.tools.contract import ToolPorts, check_accepted
from paceline.commands.tools.crm_resource.questions import (
    find_element,
    find_states,
    get_node,
    get_states,
    resource_name,
    top_of,
)
from paceline.commands.tools.editing import edit
from paceline.commands.tools.exit_statuses import (
    EXIT_EXISTS,
    EXIT_INVALID_PARAMETER,
    EXIT_NO_SUCH,
    EXIT_TIMEOUT,
    EXIT_UNSATISFIED,
    EXIT_USAGE,
)
from paceline.commands.tools.iso8601 import parse_duration
from paceline.commands.tools.options import Given, ToolError, duration_ms
from paceline.display.status.view import StatusView, primitives
from paceline.model.errors import InvalidRequestError
from paceline.model.identifiers import base_name
from paceline.model.state import ActiveOn, ResourceState

SETTLE_MS = 60_000
WAIT_MS_DEFAULT = 3_600_000
BAN_WARNING = (
    "WARNING: Creating rsc_location constraint 'cli-ban-{resource}-on-{node}' with a score of "
    "-INFINITY for resource {resource} on {node}.\n"
    "\tThis will prevent {resource} from {what} on {node} until the constraint is removed using "
    "the clear option or by editing the CIB with an appropriate tool\n"
    "\tThis will be the case even if {node} is the last node in the cluster"
)
"""What administrators' scripts look for in the tool's output."""


def delete(given: Given, ports: ToolPorts) -> Answer:
    """Delete a resource; one of another type stays."""
    wanted = resource_name(given, ports)
    if not given.has("resource-type"):
        raise failed(EXIT_NO_SUCH, "You need to specify a resource type with -t")

    def change(root: Element) -> str:
        find_element(wanted, root)
        for each in root.iterfind(f"configuration/resources//{given.get('resource-type')}"):
            holder = each.getparent()
            if each.get("id") == wanted and holder is not None:
                holder.remove(each)
                break
        return ""

    edit(ports, change)
    return Answer()


# Moves and bans


def move(given: Given, ports: ToolPorts) -> Answer:
    """Make a resource run on a node, or off the one it runs on, by a constraint."""
    resource, node = _whole_resource(given, ports), given.get("node")
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    places = _places(resource, view)
    if not node:
        return _ban_where_it_is(resource, places, given, ports)
    node, state = get_node(node, view), get_states(resource, view)[0]
    if given.has("promoted") and not _may_be_promoted(top_of(state, view)):
        ports.write_err(f"crm_resource: warning: ignoring --promoted: {resource} is not promotable")
        given = given._replace(values={k: v for k, v in given.values.items() if k != "promoted"})
    promoted = [on for on in places if on.role == "Promoted"]
    counted = promoted if given.has("promoted") or (promoted and state.kind == "clone") else places
    is_there = {on.node for on in counted} == {node}
    if is_there and not given.has("force"):
        raise failed(EXIT_EXISTS)
    bans: tuple[str, ...] = ()
    if given.has("force") and not is_there:
        left = counted if len(counted) == 1 else promoted
        bans = (left[0].node,) if len(left) == 1 else ()
    return _constrain(resource, given, ports, bans=bans, prefers=node)


def _may_be_promoted(top: ResourceState) -> bool:
    return top.is_promotable or any(map(_may_be_promoted, top.children))


def _whole_resource(given: Given, ports: ToolPorts) -> str:
    """Return the resource for a constraint. Raises ToolError for one instance of a clone."""
    resource = resource_name(given, ports)
    if ":" in resource:
        get_states(resource, view_of_snapshot(ports.cib.read(), ports.now_ms()))
        raise failed(EXIT_INVALID_PARAMETER, f"'{resource}' is a clone instance; specify the clone")
    return resource


def ban(given: Given, ports: ToolPorts) -> Answer:
    """Keep a resource off a node: the one that is named, or the one it runs on."""
    resource, node = _whole_resource(given, ports), given.get("node")
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    places = _places(resource, view)
    if not node:
        return _ban_where_it_is(resource, places, given, ports)
    node = get_node(node, view)
    return _constrain(resource, given, ports, bans=(node,))


def _places(resource: str, view: StatusView) -> list[ActiveOn]:
    """Return where a resource is active, each node once."""
    found: dict[str, ActiveOn] = {}
    for each in primitives(tuple(get_states(resource, view))):
        for on in each.active:
            found.setdefault(on.node, on)
    return list(found.values())


def _ban_where_it_is(
    resource: str, places: list[ActiveOn], given: Given, ports: ToolPorts
) -> Answer:
    promoted = [on for on in places if on.role == "Promoted"]
    one = places if len(places) == 1 else promoted
    if len(one) != 1:
        raise ToolError(_cannot_choose(resource, len(places), len(promoted)), EXIT_USAGE)
    return _constrain(resource, given, ports, bans=(one[0].node,))


def _cannot_choose(resource: str, number: int, promoted: int) -> str:
    where = f"{number} locations"
    where += f" (promoted in {promoted})" if promoted else ""
    return (
        f"Resource '{resource}' not moved: active in {where}.\n"
        f"To prevent '{resource}' from running on a specific location, specify a node."
    )


def _constrain(
    resource: str, given: Given, ports: ToolPorts, *, bans: tuple[str, ...], prefers: str = ""
) -> Answer:
    """Add the constraints, and say what that means.

    A move replaces the earlier move, and a ban from its node. A ban outweighs a move, which stays.
    """
    end_ms = _end_ms(given, ports)

    def change(root: Element) -> str:
        find_element(resource, root)
        role, until = "Promoted" if given.has("promoted") else "Started", _moment(end_ms)
        if prefers:
            add_move(root, resource, prefers, role, until)
        for node in bans:
            add_ban(root, resource, node, role, until)
        return ""

    edit(ports, change)
    told = [f"Migration will take effect until: {_moment(end_ms)}"] if end_ms else []
    what = "being promoted" if given.has("promoted") else "running"
    if not given.has("quiet"):
        told += [BAN_WARNING.format(resource=resource, node=node, what=what) for node in bans]
    return Answer("\n".join(told))


def _end_ms(given: Given, ports: ToolPorts) -> int:
    """Return when the constraint ends, 0 for never. Raises ToolError."""
    if not given.has("lifetime"):
        return 0
    text = given.get("lifetime")
    try:
        return add_calendar_ms(ports.now_ms(), **parse_duration(text)._asdict())
    except (ToolError, ValueError, OverflowError) as problem:
        raise ToolError(
            f"Invalid duration specified: {text}\nA duration is written like P1D, PT8H or PT30M",
            EXIT_USAGE,
        ) from problem


def _moment(time_ms: int) -> str:
    return date_of_seconds(time_ms // 1000) if time_ms else ""


def clear(given: Given, ports: ToolPorts) -> Answer:
    """Remove what moves and bans made: of one node, or only what has ended.

    What has ended is removed of all resources, unless one is named.
    """
    is_of_all = given.has("expired") and not given.has("resource")
    resource, node = "" if is_of_all else _whole_resource(given, ports), given.get("node")
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    if resource:
        get_states(resource, view)
    if node:
        node = get_node(node, view)

    def is_meant(element: Element) -> bool:
        own = (ban_id(element.get("rsc", ""), node), move_id(element.get("rsc", "")))
        if node and not (
            element.get("id") in own and (given.has("force") or node_of(element) == node)
        ):
            return False
        is_of_role = not given.has("promoted") or element.get("role") in ("Promoted", "Master")
        return not given.has("expired") or (is_of_role and has_ended(element, ports.now_ms()))

    def change(root: Element) -> str:
        removed = sorted(
            filter(is_meant, find_moves(root, resource)), key=lambda x: x.get("id", "")
        )
        for each in removed:
            remove(each)
        return "\n".join(f"Removing constraint: {each.get('id')}" for each in removed)

    return Answer(edit(ports, change))


# Histories, waiting, restarting


def clear_history(given: Given, ports: ToolPorts) -> Answer:
    """Forget failures (cleanup) or everything (refresh), and wait until it was looked again.

    A member of a group, clone or bundle stands for all of it, unless `--force` is given.
    """
    resources: list[str] = []
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    if given.has("resource"):
        states = get_states(given.get("resource"), view)
        if not given.has("force"):
            states = [top_of(states[0], view)]
        resources = sorted({base_name(each.id) for each in primitives(tuple(states))})
    nodes = [get_node(given.get("node"), view)] if given.has("node") else []
    what = ", ".join(resources) or "all resources"
    where = nodes[0] if nodes else "all nodes"
    if not ports.cib.is_live:
        return Answer(err=f"Dry run: skipping clean-up of {what} on {where} due to CIB_file")
    interval = duration_ms(given, "interval", 0) if given.has("interval") else None
    check_accepted(
        ports.daemon.clear_history(
            resources,
            nodes,
            only_failed=given.has("cleanup"),
            task=given.get("operation"),
            interval_ms=interval,
        )
    )
    if not given.has("operation"):
        node = nodes[0] if nodes else ""
        for warning in clear_service_failures(ports.daemon, ports.cib, view, resources, node):
            ports.write_err(f"Warning: {warning}\n")
    _settle(ports, SETTLE_MS, resources)
    return Answer(f"Cleaned up {what} on {where}")


def declare_failed(given: Given, ports: ToolPorts) -> Answer:
    """Tell the cluster that a resource has failed on a node: it recovers it as after a monitor."""
    resource, node = resource_name(given, ports), given.get("node")
    if not node:
        raise failed(EXIT_USAGE, "Must supply a node with -N")
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    node = get_node(node, view)
    inside = list(primitives(tuple(get_states(resource, view))))
    if len({base_name(each.id) for each in inside}) != 1:
        raise failed(EXIT_USAGE, f"{resource} has several resources; specify one of them")
    if not ports.cib.is_live:
        return Answer(err=f"Dry run: skipping failure of {resource} on {node} due to CIB_file")
    name = inside[0].id if inside[0].is_unique else base_name(inside[0].id)
    check_accepted(ports.daemon.declare_failed(name, node))
    return Answer()


def _settle(
    ports: ToolPorts,
    limit_ms: int,
    resources: Sequence[str] = (),
    is_right: Callable[[], bool] = lambda: True,
) -> bool:
    """Wait until nothing is left to do, or nothing for these resources and `is_right` holds.

    Say whether it came to that.
    """
    from paceline.commands.request import unfenced, waiting  # few calls wait

    def is_done() -> bool:
        read, now_ms = ports.cib.read(), ports.now_ms()
        return waiting.are_settled(read, now_ms, resources, lambda _: True) and is_right()

    with ports.waits.saying(lambda: waiting.obstacles_of(ports.cib.read(), ports.now_ms())):
        done = is_done if resources else None
        end = partial(unfenced.find_end_of_wait, ports, resources) if resources else None
        answer = waiting.ask_until_idle(ports.daemon, limit_ms, done, ports.now_ms, find_end=end)
    return answer.is_ok and is_right()


def wait(given: Given, ports: ToolPorts) -> Answer:
    """Wait until the cluster has nothing more to do. A file never has."""
    if ports.cib.is_live and not _settle(ports, duration_ms(given, "timeout", WAIT_MS_DEFAULT)):
        raise failed(EXIT_TIMEOUT)
    return Answer()


def restart(given: Given, ports: ToolPorts) -> Answer:
    """Stop a resource, wait, and let it start again; the stop ends in any case.

    With a node, only the instance of a clone or bundle there is restarted.
    """
    from paceline.commands.request.restarting import find_obstacle, temporary_stop  # Slow to load.
    from paceline.commands.request.temporary_change import (
        Editor,
        check_can_end,
        find_owner,
        keeping,
    )

    wanted, limit_ms = resource_name(given, ports), duration_ms(given, "timeout", WAIT_MS_DEFAULT)
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    node = get_node(given.get("node"), view) if given.has("node") else ""
    if not _is_running(wanted, node, ports):
        where = f"on {node}" if node else "anywhere"
        raise failed(EXIT_NO_SUCH, f"{wanted} is not running {where} and so cannot be restarted")
    states = get_states(wanted, view)
    if top_of(states[0], view).kind not in ("clone", "bundle"):
        node = ""
    if obstacle := find_obstacle(wanted, node, primitives(tuple(states))):
        raise failed(EXIT_UNSATISFIED, obstacle)
    root = parse_cib(ports.cib.read().document)
    name = find_element(wanted, root).get("id", "")
    submit = partial(edit, ports, sees_temporary=True)
    editor = Editor(
        submit, submit, ports.interrupts, lambda text: ports.write_err(f"crm_resource: {text}")
    )
    stop = temporary_stop(name, node)
    try:
        check_can_end(ports, ports.waits, stop, limit_ms)
    except InvalidRequestError as error:  # The exit status is that of the wait that it replaces.
        raise failed(EXIT_TIMEOUT, f"{error}\n{error.reports[0].advice}") from error
    with keeping(stop, find_owner(ports.daemon), editor):
        has_stopped = _settle(
            ports, limit_ms, [wanted], lambda: not _is_running(wanted, node, ports)
        )
    advice = f"Run 'pcs why {name}' to see the cause."
    if not has_stopped:
        problem = f"Could not complete shutdown of {wanted}, so the restart was canceled."
        raise failed(EXIT_TIMEOUT, f"{problem} {advice}")
    if not _settle(ports, limit_ms, [wanted], lambda: _is_running(wanted, node, ports)):
        problem = f"Could not complete restart of {wanted}: it stopped, but has not started again."
        raise failed(EXIT_TIMEOUT, f"{problem} {advice}")
    return Answer(f"{wanted} successfully restarted")


def _is_running(wanted: str, node: str, ports: ToolPorts) -> bool:
    """Say whether any part of a resource is active: on the node, or without one anywhere."""
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    inside = primitives(tuple(find_states(wanted, view.resources)))
    return any(node in ("", on.node) for each in inside for on in each.active if not on.is_given_up)
