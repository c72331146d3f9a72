"""`resource restart`: stop a resource, wait, and let it start again."""

from paceline.cib.edit.resources import find_resource
from paceline.cib.tree import Element
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.named_resources import unknown_resource
from paceline.commands.request.places import places_of, states_of
from paceline.commands.request.restarting import find_obstacle, temporary_stop
from paceline.commands.request.temporary_change import temporarily
from paceline.commands.request.unfenced import check_not_given_up
from paceline.commands.request.waiting import (
    States,
    wait_for_change,
    wait_for_resources,
    wait_limit_ms,
)
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.node_name import find_name

MANY = ("clone", "master", "bundle")
"""Resources that run on several nodes."""


def restart(request: Request, ports: Ports) -> Outcome:
    """Restart a resource where it runs: `resource restart ID [NODE] [--wait=SECONDS]`.

    With a node only the instance of a clone or bundle there. The stop ends whether it took
    effect in time or not.
    """
    if not 1 <= len(request.arguments) <= 2:
        raise UsageError
    wanted, node = (*request.arguments, "")[:2]
    root = read_cib(ports)
    element = _find(root, wanted)
    if node and element.tag not in MANY:
        message = "can only restart on a specific node for a clone or bundle"
        raise refusal("not-a-clone", message)
    states = states_of(ports, wanted)
    if not _is_running(states, node):
        where = f"on {node}" if node else "anywhere"
        message = f"{wanted} is not running {where} and so cannot be restarted"
        raise refusal("not-running", message)
    limit_ms = wait_limit_ms(request)
    if obstacle := find_obstacle(wanted, node, states):
        raise refusal("not-managed", obstacle)
    stop = temporary_stop(wanted, node)
    if request.has("dry-run"):
        begin, end = stop.planned()
        edit_cib(request, ports, begin, then=end, sees_temporary=True)
        return Outcome(text=f"Once it has stopped, {wanted} would be allowed to run again.")
    with temporarily(request, ports, stop):
        has_stopped = _comes_to(request, ports, limit_ms, wanted, node, is_running=False)
    if not has_stopped:
        request.findings.error(
            "not-stopped",
            f"Could not stop {wanted} in time; the restart was cancelled, and it is allowed to "
            "run again",
            advice=f"'{request.program} why {wanted}' shows why it has not stopped.",
        )
        request.findings.stop_if_errors()
    if not _comes_to(request, ports, limit_ms, wanted, node, is_running=True):
        request.findings.error(
            "not-started",
            f"{wanted} was stopped, but has not started again",
            advice=f"'{request.program} why {wanted}' shows why.",
        )
        request.findings.stop_if_errors()
    return Outcome(text=f"{wanted} successfully restarted")


def _find(root: Element, wanted: str) -> Element:
    element = find_resource(root, wanted)
    if element is None:
        raise unknown_resource(wanted)
    return element


def _is_running(states: States, node: str) -> bool:
    places = places_of(states)
    return find_name(node, places) is not None if node else bool(places)


def _comes_to(
    request: Request, ports: Ports, limit_ms: int, wanted: str, node: str, *, is_running: bool
) -> bool:
    """Wait until the resource has stopped, or runs; say whether it came to that."""

    def is_right(states: States) -> bool:
        return _is_running(states, node) == is_running

    # It is kept down no longer than its own stop takes, but what follows its start is awaited.
    wait = wait_for_change if is_running else wait_for_resources
    answer = wait(request, ports, limit_ms, [wanted], is_right)
    check_not_given_up(
        answer, f"{wanted} was stopped" if is_running else "the restart was cancelled"
    )
    return answer.is_ok and is_right(states_of(ports, wanted))


COMMANDS = (
    Command(
        words="resource restart",
        handler=restart,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments="<resource id> [<node>]",
        options=("wait", "dry-run", "force"),
        help="Restart a resource: stop it, wait until it has stopped, and start it again.",
        details="For a clone or bundle, name a node to restart only the instance on that node.",
    ),
)
