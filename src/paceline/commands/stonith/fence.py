"""`stonith fence`, `stonith confirm`, `stonith history`: fencing by hand, and what was fenced."""

from paceline.commands.peers.dry_run import show_deeds
from paceline.commands.peers.members import awaited_nodes
from paceline.commands.request.confirming import says_yes
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.waiting import saying_obstacles
from paceline.commands.status.status import read_view
from paceline.display.reasons.fencing import record_line
from paceline.display.status.records import fencing_record
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.node_name import is_same_name
from paceline.ports.daemon import ChangeAnswer

FENCE_MS_MAX = 300_000
"""A fencing with retries over several levels may take minutes; after this the answer is unknown."""
GIVES_UP_CHANGES = (
    "{node} may also have a newer configuration. Once you change anything here, the changes that"
    " only {node} has are set aside. Do not start {node} alone after that: it cannot know, and"
    " its further changes would be set aside too."
)
DANGER = (
    "If {node} is still running, it keeps its services while another node starts them too."
    " That can cause data corruption."
)


def fence(request: Request, ports: Ports) -> Outcome:
    """Fence a node now: reboot it, or switch it off with `--off`."""
    node = _only_node(request)
    task = "off" if request.has("off") else "reboot"
    if request.has("dry-run"):
        deeds = [f"Would fence node '{node}' ({task}), even if it is healthy"]
        show_deeds(request, ports, deeds, fenced=(node,))
        return Outcome()
    with saying_obstacles(request, ports):
        _check_done(ports.daemon.fence(node, task, client="pcs", timeout_ms=FENCE_MS_MAX), node)
    return Outcome(text=f"Node: {node} fenced")


def unfence(request: Request, ports: Ports) -> Outcome:
    """Power a node on, or give it access to its disks again."""
    node = _only_node(request)
    answer = ports.daemon.fence(node, "on", client=request.program, timeout_ms=FENCE_MS_MAX)
    if not answer.is_ok:
        raise refusal("not-unfenced", f"unable to unfence '{node}': {answer.message}")
    return Outcome(text=f"Node: {node} unfenced")


def confirm(request: Request, ports: Ports) -> Outcome:
    """Tell the cluster that a person has made sure that a node is off."""
    node = _only_node(request)
    danger = DANGER.format(node=node)
    if node in awaited_nodes(ports):
        danger += f" {GIVES_UP_CHANGES.format(node=node)}"
    if request.is_forced or request.has("yes"):
        request.findings.warn("confirm-is-final", danger)
    else:
        request.progress(f"WARNING: {danger}")
        if not says_yes(request, "Are you sure you want to continue? [y/N] "):
            raise refusal("not-confirmed", "canceled")
    _check_done(ports.daemon.confirm_off(node, user=request.user, timeout_ms=FENCE_MS_MAX), node)
    return Outcome(text=f"Node: {node} confirmed fenced")


def history(request: Request, ports: Ports) -> Outcome:
    """Show what was fenced, by whom, how it ended; newest last."""
    if len(request.arguments) > 1:
        raise UsageError()
    records = [
        record
        for record in read_view(request, ports).fencing
        if not request.arguments or is_same_name(record.target, request.arguments[0])
    ]
    if wants_json(request):
        return as_json({"fencing": [fencing_record(record) for record in records]})
    return Outcome(text="\n".join(record_line(record) for record in records))


def forget_history(request: Request, ports: Ports) -> Outcome:
    """Drop what is on record of a node's fencing, or of all nodes'."""
    if len(request.arguments) > 1:
        raise UsageError()
    node = request.arguments[0] if request.arguments else ""
    answer = ports.daemon.forget_fencing(node, user=request.user)
    if not answer.is_ok:
        raise refusal("history-kept", answer.message)
    return Outcome(text=f"cleaning up fencing-history for node {node or '*'}")


def update_history(request: Request, ports: Ports) -> Outcome:
    """Nothing is to be gathered: all nodes have one record."""
    if request.arguments:
        raise UsageError()
    return Outcome(text="gather fencing-history from all nodes")


def _only_node(request: Request) -> str:
    if len(request.arguments) != 1:
        raise UsageError("must specify one (and only one) node")
    return request.arguments[0]


def _check_done(answer: ChangeAnswer, node: str) -> None:
    if not answer.is_ok:
        raise refusal("fencing-failed", f"unable to fence '{node}': {answer.message}")


COMMANDS = (
    Command(
        words="stonith fence",
        handler=fence,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<node>",
        options=("off", "dry-run"),
        help="Fence a node now: reboot it, or power it off with --off.",
    ),
    Command(
        words="stonith unfence",
        handler=unfence,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<node>",
        help="Power a node on through its fence device, or give it access to its disks again.",
    ),
    Command(
        words="stonith confirm",
        handler=confirm,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<node>",
        options=("force", "yes"),
        help="Confirm that a node is powered off, so that its resources can start elsewhere.",
        details="Check the node first. If it is still running, this can corrupt data.",
    ),
    Command(
        words="stonith history show",
        handler=history,
        needs=Needs.CIB_LIVE,
        right=Right.READ,
        arguments="[<node>]",
        options=(JSON,),
        help="Show the fencing history: which node was fenced, by which node, and the result.",
        aliases=(Alias(words="stonith history"),),
    ),
    Command(
        words="stonith history cleanup",
        handler=forget_history,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="[<node>]",
        help="Clear the fencing history of one node or of all nodes.",
    ),
    Command(
        words="stonith history update",
        handler=update_history,
        needs=Needs.CIB_LIVE,
        right=Right.READ,
        help="Do nothing: the fencing history is always the same on all nodes.",
    ),
)
