"""`dlm_stonith`: DLM asks that a failed node be off, before it gives that node's locks to others.

`dlm_controld` looks this name up in its PATH, where ours comes before DLM's own, which speaks to
Pacemaker only. Mostly the cluster has lost the node too, and this only waits: an order would skip
the delays that keep two nodes from fencing each other.

Source: dlm_stonith(8), dlm.conf(5).
"""

from collections.abc import Sequence

from msgspec import convert

from paceline.commands.tools.contract import Facts, Said, ToolPorts, check_accepted
from paceline.commands.tools.exit_statuses import EXIT_NO_SUCH, EXIT_TIMEOUT, EXIT_USAGE
from paceline.commands.tools.options import Option, ToolError, Usage, parse_options
from paceline.model.status import ClusterStatus, FencingRecord, NodeStatus

DLM_STONITH = Usage(
    "wait until a node is fenced, and request fencing if necessary; DLM runs this tool",
    forms=("[-n NUMBER [-t SECONDS]]",),
    options={
        "Options (without any, lines NAME=VALUE are read from standard input)": (
            Option("node", "n", "NUMBER", "the Corosync id of the node"),
            Option(
                "fail_time",
                "t",
                "SECONDS",
                "when the node failed, in seconds since 1970 (default: now)",
            ),
        ),
    },
    examples=(("-n 2", "Fence node 2, as if DLM had just lost it."),),
)
POLL_MS = 500
HEAD_START_MS = 10_000
"""How long the cluster has to begin a fencing by itself."""
STAGGER_MS = 3000
"""After a partition has healed, DLM asks on both sides. The node with the higher id waits so much
longer, and then sees that it is being fenced."""
NOTICE_MS_MAX = 120_000
"""How long after its fencing DLM may miss a node: Corosync's token and consensus pass first."""
WAIT_MS_MAX = 600_000
"""Then it counts as failed, and DLM asks again."""
DIGITS_MAX = 20


def dlm_stonith(words: Sequence[str], ports: ToolPorts) -> Said:
    """End with status 0 only when the node is off, or was since it failed."""
    node_id, failed_ms = _read_question(words, ports)
    boot_id, idle_ms = "", 0
    for _ in range(WAIT_MS_MAX // POLL_MS):
        status = convert(Facts(ports, with_history=True).record, ClusterStatus)
        node = _get_node(status, node_id)
        boot_id = boot_id or node.boot_id
        fencings = [one for one in status.fencing if one.target == node.name and one.action != "on"]
        has_booted = node.is_online and node.boot_id != boot_id
        if has_booted or _was_off(node, fencings, failed_ms):
            return Said()
        local = next((each for each in status.nodes if each.name == status.local_node), None)
        is_doomed = local is not None and local.is_unclean
        is_higher = local is not None and local.node_id > node_id
        may_act = status.is_quorate and bool(status.coordinator) and not is_doomed
        is_under_way = any(one.state == "pending" for one in fencings)
        idle_ms = idle_ms + POLL_MS if may_act and not is_under_way else 0
        if idle_ms > HEAD_START_MS + (STAGGER_MS if is_higher else 0):
            _order_fencing(node, ports)
            return Said()
        ports.pause(POLL_MS)
    raise ToolError(
        f"node {node_id} has not been fenced yet; see 'pcs stonith history'", EXIT_TIMEOUT
    )


def _read_question(words: Sequence[str], ports: ToolPorts) -> tuple[int, int]:
    """Return the node's number, and when it failed in milliseconds. Raises ToolError."""
    given = parse_options(words, DLM_STONITH.all_options)
    if given.words:
        raise ToolError(f"'{given.words[0]}' is not an option; use -n NUMBER", EXIT_USAGE)
    values = dict(given.values)
    if not words:
        pairs = (word.partition("=") for word in ports.read_input().decode("latin-1").split())
        values = {name: value for name, _, value in pairs}
    node_id = _number("node", values.get("node", ""))
    # DLM gives the time 0 for a node that it never saw.
    failed_ms = _number("fail_time", values.get("fail_time", "0")) * 1000
    return node_id, failed_ms or ports.now_ms()


def _number(name: str, text: str) -> int:
    if not text.isdecimal() or len(text) > DIGITS_MAX:
        raise ToolError(f"{name} must be a number, not '{text}'", EXIT_USAGE)
    return int(text)


def _get_node(status: ClusterStatus, node_id: int) -> NodeStatus:
    """Return the node of that number; 0 is of those that have none. Raises ToolError."""
    for node in status.nodes:
        if node_id and node.node_id == node_id:
            return node
    raise ToolError(f"no node has the number {node_id}; see 'crm_node -l'", EXIT_NO_SUCH)


def _was_off(node: NodeStatus, fencings: Sequence[FencingRecord], failed_ms: int) -> bool:
    """Say whether it was fenced since it failed, or failed by being fenced and is still away."""
    is_away = node.is_fenced and not node.is_member
    since_ms = failed_ms - NOTICE_MS_MAX if is_away else failed_ms
    is_done = any(one.state == "done" and one.completed_ms >= since_ms for one in fencings)
    return is_done and not node.is_unclean and not node.is_lost


def _order_fencing(node: NodeStatus, ports: ToolPorts) -> None:
    """Have it fenced as the cluster would, and wait for that. Raises ToolError where it fails."""
    from paceline.cib.tree import parse_cib
    from paceline.commands.request.snapshots import options_of  # XML is slow to load

    task = options_of(parse_cib(ports.cib.read().document), ports.now_ms()).fencing_action
    check_accepted(
        ports.daemon.fence(node.name, task, client="dlm_stonith", timeout_ms=WAIT_MS_MAX)
    )
