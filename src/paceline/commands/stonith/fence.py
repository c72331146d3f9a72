"""`stonith fence`, `stonith confirm`, `stonith history`: fencing by hand, and what was fenced."""

from paceline.commands.peers.dry_run import show_deeds
from paceline.commands.peers.members import cluster_names
from paceline.commands.quorum.absent_nodes import (
    check_not_running,
    confirm_off,
    find_second_quorum,
    missing_nodes,
    regain_quorum,
    witness_warnings,
)
from paceline.commands.request.confirming import check_as_shown, says_yes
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
from paceline.commands.request.snapshots import cluster_of, status_of
from paceline.commands.request.waiting import saying_obstacles
from paceline.commands.status.status import read_view
from paceline.display.losses import possible_losses
from paceline.display.reasons.fencing import record_line
from paceline.display.status.records import fencing_record
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.node_name import find_name, is_same_name
from paceline.ports.daemon import ChangeAnswer

FENCE_MS_MAX = 300_000
"""A fencing with retries over several levels may take minutes; after this the answer is unknown."""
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
    """Go on without nodes that an administrator has found to be off."""
    names = _named_nodes(request, ports)
    alive = check_not_running(request, ports, names)
    for name, evidence in alive.items():
        _object_to_living(request, name, evidence)
    request.findings.stop_if_errors()
    risk = find_second_quorum(request, ports) if _restores_quorum(ports, names) else ""
    now = cluster_of(ports.cib.read(), ports.now_ms())
    doubts = () if now.status.is_quorate else witness_warnings(ports, names)
    losses = possible_losses(now, names)
    danger = "\n  ".join((DANGER.format(node=" or ".join(names)), *doubts, *losses))
    if risk:
        advice = f"  Keep {' and '.join(names)} powered off until the network to this node works."
        request.findings.warn("confirm-is-final", danger)
        request.findings.error("no-fencing", risk, advice=advice, is_forceable=True)
        request.findings.stop_if_errors()
    elif request.is_forced or request.has("yes"):
        request.findings.warn("confirm-is-final", danger)
    else:
        request.progress(f"WARNING: {danger}")
        if not says_yes(request, "Are you sure you want to continue? [y/N] "):
            raise refusal("not-confirmed", "canceled")
        check_as_shown([*alive], [*check_not_running(request, ports, names)])
    if _restores_quorum(ports, names):
        regain_quorum(request, ports)
    confirm_off(request, ports, names)
    return Outcome(text="\n".join(f"Node: {name} confirmed fenced" for name in names))


def _restores_quorum(ports: Ports, names: list[str]) -> bool:
    """Say whether this node has no quorum now, and all missing nodes are named."""
    is_quorate = status_of(ports.cib.read(), ports.now_ms()).is_quorate
    return not is_quorate and bool(missing := missing_nodes(ports)) and {*missing} <= {*names}


def _named_nodes(request: Request, ports: Ports) -> list[str]:
    """Return the arguments as the cluster spells them. Raises InvalidRequestError."""
    if not request.arguments:
        raise UsageError("must specify one or more nodes")
    nodes = status_of(ports.cib.read(), ports.now_ms()).nodes
    known: list[str] = [each.name for each in nodes]
    if len(request.arguments) > 1:  # The daemon would refuse one after it has accepted another.
        known += cluster_names(ports)
        for given in (each for each in request.arguments if find_name(each, known) is None):
            raise refusal("fencing-failed", f"unable to fence '{given}': the node is unknown")
    return list(dict.fromkeys(find_name(each, known) or each for each in request.arguments))


def _object_to_living(request: Request, name: str, evidence: str) -> None:
    """Scripts for pcs confirm nodes on which they have only stopped the cluster."""
    message = f"{name} seems to be powered on: {evidence}"
    if request.program == "pcs":
        request.findings.warn("node-alive", message)
        return
    advice = (
        f"  Its services may still be running. Power it off, and repeat this command.\n"
        f"  Or bring it back:  {request.program} cluster start {name}"
    )
    request.findings.error("node-alive", message, advice=advice, is_forceable=True)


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
        arguments="<node>...",
        options=("force", "yes"),
        help="Confirm that a node is powered off, and go on without it.",
        details="Check the node first. If it is still running, this can corrupt data. The command "
        "says what may be lost, and then does all that is needed: it stands in for the fencing, "
        "and ends the wait for that node's vote and configuration. Without quorum, name all "
        "missing nodes; only 'paceline' lowers the expected votes, also if the witness is dead "
        "too, and 'pcs' does not. Repeat it if this node restarts before they are back. It refuses "
        "a node that answers; --force overrides that if the cluster is not running there. "
        "Without fencing, it needs --force if the missing nodes could get quorum on their own.",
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
