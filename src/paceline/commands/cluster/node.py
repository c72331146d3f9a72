"""`pcs cluster node add|remove`, `cluster sync`, `cluster authkey`: members and files change.

Nodes are added one at a time and only while every other node answers (or with --skip-offline): a
node that does not know of a new member would count votes wrongly (DESIGN 5).
"""

from collections.abc import Mapping, Sequence
from functools import partial

from paceline.cib.tree import Element
from paceline.cib.tree import nodes as cib_nodes
from paceline.commands.cluster.joining import DESTROY_MS_MAX, NodeWords, join, look, prepare
from paceline.commands.cluster.services import (
    enable_nodes,
    services_of,
    start_nodes,
    wait_for_nodes,
)
from paceline.commands.corosync.file import check_engine_takes, show_difference
from paceline.commands.corosync.spreading import spread
from paceline.commands.corosync.witness_vote import (
    keeping_vote,
)
from paceline.commands.peers.asking import check_all_present
from paceline.commands.peers.dry_run import deed, show_deeds
from paceline.commands.peers.members import cluster_names, read_cluster_conf
from paceline.commands.peers.running_votes import check_quorum_stays, read_votes
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib
from paceline.model.corosync.corosync_conf import read_nodes, render_corosync_conf, with_nodes
from paceline.model.errors import UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import (
    DestroyCluster,
    Done,
    NodeRequest,
)
from paceline.ports.peers import PeerProblem
from paceline.replica.member.settings import read_settings

FORGET_MS_MAX = 10_000
"""From a node's stop until the others have a view without it: some tokens."""
IN_STEP_MS_MAX = 2_000
"""How long a disk may take to have what was just written."""
POLL_MS = 200


def add_node(request: Request, ports: Ports) -> Outcome:
    """`cluster node add NAME [addr=A]... [--start] [--enable] [--wait]`."""
    words = _parse_node(request)
    peers = ports.open_peers()
    newcomer = look(request, ports, peers, words)
    if request.has("dry-run"):
        show_difference(request, ports, newcomer.after, ())
        what = "any old cluster configuration, and install keys and certificates"
        show_deeds(request, ports, [deed("remove", what, (words.name,))])
        return Outcome()
    with keeping_vote(request, ports):
        join(request, ports, peers, newcomer, prepare(ports, peers, words.name))
    if request.has("enable"):
        enable_nodes(request, peers, (words.name,))
    if request.has("start"):
        start_nodes(request, peers, (words.name,), services_of(ports))
    if request.findings.has_errors():
        request.findings.error(
            "node-not-started",
            f"'{words.name}' was added to the cluster, but could not be started or enabled",
            advice=f"  fix the errors above, then run:  pcs cluster start {words.name}; pcs "
            f"cluster enable {words.name}\n"
            f"  or remove the node again:  pcs cluster node remove {words.name}",
        )
    request.findings.stop_if_errors()
    if request.has("start") and request.has("wait"):
        wait_for_nodes(request, ports, (words.name,))
    return Outcome()


def remove_nodes(request: Request, ports: Ports) -> Outcome:
    """`cluster node remove NAME...`."""
    if not request.arguments:
        raise UsageError
    peers = ports.open_peers()
    root = read_cluster_conf(ports)
    members = read_nodes(root)
    names = []
    for word in dict.fromkeys(request.arguments):
        name = find_name(word, [node.name for node in members])
        if name is None:
            request.findings.error("no-such-node", f"Node '{word}' does not appear to exist")
        elif name not in names:
            names.append(name)
    staying = tuple(node for node in members if node.name not in names)
    if not staying:
        request.findings.error(
            "last-node",
            "Cannot remove all nodes. To remove the whole cluster:  pcs cluster destroy --all",
        )
    if any(map(peers.is_local, names)):
        request.findings.error(
            "local-node",
            "a node cannot remove itself; run this on another node:  pcs cluster node remove "
            f"{peers.local_name()}",
        )
    request.findings.stop_if_errors()
    after = with_nodes(root, staying)
    check_engine_takes(request, ports, render_corosync_conf(after), old=render_corosync_conf(root))
    present = check_all_present(request, peers, [node.name for node in staying])
    check_quorum_stays(
        request,
        read_votes(ports, root),
        names,
        doing="Removing the node(s)",
        advice="  start the nodes that are down, or remove one node at a time",
    )
    if request.has("dry-run"):
        show_difference(request, ports, after, ())
        deeds = [deed("stop and remove", "the cluster", names)]
        show_deeds(request, ports, deeds, leaving=names)
        return Outcome()
    _check_permitted(ports, names)
    partners = tuple(present) if request.is_forced else tuple(node.name for node in staying)
    _check_not_outdated(ports, partners)
    _check_in_step(request, ports, tuple(present), wait_ms=IN_STEP_MS_MAX)
    for name in names:
        request.progress(f"{name}: Stopping Cluster (pacemaker)...")
    # Where the cluster lacks a node's records, only that node knows what it left running.
    is_running = bool(_status_list(ports, "nodes"))
    trusted = names if request.is_forced else _nodes_on_record(ports)
    asked: list[tuple[str, NodeRequest]] = [
        (name, DestroyCluster(only_if_idle=name not in trusted)) for name in names
    ]
    stopped = []
    for name, answer in peers.ask(asked, Done, wait_ms_max=DESTROY_MS_MAX):
        if not isinstance(answer, PeerProblem):
            stopped.append(name)
            request.progress(f"{name}: Successfully destroyed cluster")
        elif answer.code == "resources-active":
            raise refusal(
                answer.code,
                f"unable to remove '{name}': {answer.detail}, and the remaining nodes would start "
                "a second copy",
                advice=f"  reboot {name}, or start the cluster there and move the resources to "
                "other nodes; if you have stopped them yourself, use --force",
            )
        elif request.has("skip-offline"):
            request.findings.warn(
                "node-not-destroyed",
                f"{name} is not responding. If it boots with its old configuration, it can take a "
                "pair's stateless addresses. Before it is used again, run there:  pcs cluster "
                "destroy",
            )
        else:
            request.findings.add(report_problem(name, answer))
    if request.findings.has_errors():
        request.findings.error(
            "node-not-destroyed",
            "nothing was changed on the remaining nodes; if you are sure that a node is powered "
            "off, remove it with --skip-offline",
        )
    request.findings.stop_if_errors()
    # Again: something may have been written meanwhile, with one of them away.
    _check_in_step(request, ports, tuple(present), wait_ms=FORGET_MS_MAX)
    _check_not_outdated(ports, partners)
    with keeping_vote(request, ports):
        spread(request, ports, peers, after, tuple(present), base=root)
        settled = [
            name
            for name in names
            if name in stopped or not is_running or _wait_until_known(request, ports, name)
        ]
        _forget(request, ports, settled, off=stopped, is_needed=is_running)
    return Outcome()


def _parse_node(request: Request) -> NodeWords:
    """Return what was said of the new node. Raises UsageError."""
    if not request.arguments or "=" in request.arguments[0]:
        raise UsageError
    given: dict[str, list[str]] = {"addr": [], "watchdog": [], "device": []}
    for word in request.arguments[1:]:
        key, equals, value = word.partition("=")
        if key not in given or not equals:
            raise UsageError(f"Unknown options '{key}' for node '{request.arguments[0]}'")
        given[key].append(value)
    name, *alternates = request.arguments[0].split(",")
    # pcs 0.9 wrote NODE,ALTERNATE for two links.
    addresses = [name, *alternates] if alternates else given["addr"]
    return NodeWords(
        name=name,
        addresses=tuple(addresses),
        watchdog="".join(given["watchdog"][-1:]),
        devices=tuple(given["device"]),
    )


def clear(request: Request, ports: Ports) -> Outcome:
    """Forget a node that is no longer there: `cluster node clear NODE`."""
    if len(request.arguments) != 1:
        raise UsageError
    name = request.arguments[0]
    if find_name(name, cluster_names(ports)) is not None:
        request.findings.error(
            "node-present",
            f"node '{name}' is still part of the cluster; use 'cluster node remove'",
            is_forceable=True,
        )
    request.findings.stop_if_errors()
    _forget(request, ports, [name], off=[name] if request.has("force") else [], is_needed=True)
    return Outcome()


def _check_permitted(ports: Ports, names: Sequence[str]) -> None:
    """Raise InvalidRequestError where the user's roles do not let him take nodes away.

    Without a cluster here there is nobody to say so, as for `cluster destroy`.
    """
    for name in names:
        try:
            answer = ports.daemon.forget_node(name, is_trial=True)
        except UnreachableError:
            return
        if answer.is_denied:
            raise refusal("not-permitted", f"unable to remove '{name}': {answer.message}")


def _check_in_step(request: Request, ports: Ports, names: Sequence[str], wait_ms: int) -> None:
    """Take no votes away while a node that stays may lack what was acknowledged (DESIGN 5).

    With fewer votes it could go on without those that have it. Raises InvalidRequestError.
    """
    deadline = ports.monotonic_ms() + wait_ms
    again = [*request.arguments, *(["--skip-offline"] if request.has("skip-offline") else [])]
    with request.waits.saying(
        "Waiting for the remaining nodes to receive the latest configuration."
    ):
        while behind := _nodes_behind(ports, names):
            if ports.monotonic_ms() >= deadline:
                raise refusal(
                    "node-behind",
                    f"{', '.join(behind)} may not have the latest configuration, and removing "
                    "nodes could let an older one take effect; nothing was changed on the "
                    "remaining nodes. Wait until  pcs status  shows all of them online, then run "
                    f"again:  pcs cluster node remove {' '.join(again)}",
                )
            ports.pause(POLL_MS)


def _nodes_behind(ports: Ports, names: Sequence[str]) -> list[str]:
    """Return which of these nodes may lack changes; none where the cluster does not run here."""
    behind = _status_list(ports, "behind")
    return [name for name in names if name in behind]


def _check_not_outdated(ports: Ports, staying: Sequence[str]) -> None:
    """Refuse while this node lacks quorum and is apart from a node that stays.

    That node may have changes that this one lacks, and with fewer votes this one would go on alone.
    """
    try:
        status = ports.cib.read().status
    except UnreachableError:
        return
    if status is None or status.is_quorate:
        return
    online = {node.name for node in status.nodes if node.is_online}
    apart = [name for name in staying if name not in online]
    if apart and (absent := [name for name in status.awaited if name not in staying]):
        raise refusal(
            "node-behind",
            f"this node is waiting for {', '.join(absent)}, which may have a newer configuration; "
            "nothing was changed on the remaining nodes",
            advice="  If that node is off for good, give up what only it has, and then repeat this "
            f"command:  pcs stonith confirm {absent[0]}",
        )
    if apart:
        raise refusal(
            "node-behind",
            f"this node has no quorum, and {', '.join(apart)} may have a newer configuration; "
            "nothing was changed on the remaining nodes",
            advice="  wait until  pcs status  shows them online, then run the command again",
        )


def _nodes_on_record(ports: Ports) -> list[str]:
    """Return the nodes whose activation records the running cluster has."""
    nodes = [node for node in _status_list(ports, "nodes") if isinstance(node, Mapping)]
    return [node["name"] for node in nodes if node.get("is_online") or node.get("activations")]


def _status_list(ports: Ports, name: str) -> Sequence[object]:
    """Return a list from the cluster's status; an empty one where the cluster does not run here."""
    try:
        found = ports.daemon.state("status").status.get(name)
    except UnreachableError:
        return ()
    return found if isinstance(found, Sequence) else ()


def _wait_until_known(request: Request, ports: Ports, name: str) -> bool:
    """Say whether the cluster knows what ran on a removed node that did not answer; else warn.

    For a node that the daemons have not seen since they started, only its entry in the
    configuration keeps the start-up fencing alive.
    """
    deadline = ports.monotonic_ms() + FORGET_MS_MAX
    with request.waits.saying(f"The state of {name} is unknown, so it must be fenced first."):
        while not request.is_forced and _needs_startup_fencing(ports, name):
            if ports.monotonic_ms() >= deadline:
                request.findings.warn(
                    "node-not-forgotten",
                    f"resources may still be running on {name}, so it stays in the configuration "
                    f"until it is fenced. If it is powered off, run:  pcs stonith confirm {name}  "
                    f"and then:  pcs cluster node clear {name}",
                )
                return False
            ports.pause(POLL_MS)
    return True


def _needs_startup_fencing(ports: Ports, name: str) -> bool:
    try:
        cib = ports.cib.read()
    except UnreachableError:
        return True
    if cib.status is None or any(node.name == name and node.is_seen for node in cib.status.nodes):
        return False
    settings = read_settings(cib.document, ports.now_ms())
    return settings.is_fencing_on and settings.has_startup_fencing


def _forget(
    request: Request, ports: Ports, names: Sequence[str], *, off: Sequence[str], is_needed: bool
) -> None:
    """Drop removed nodes from the configuration and from what the daemons know.

    `off` are those on which nothing runs for certain; others that were lost are fenced first.
    `is_needed`: it is an error if the daemon does not answer, not only a warning.
    """
    for name in names:
        try:
            # First from the configuration: a node that is in it and unknown counts as unclean.
            edit_cib(request, ports, partial(_drop_node, name))
            with request.waits.saying(f"Waiting for {name} to leave the cluster membership."):
                problem = forget_in_daemon(ports, name, is_off=name in off)
        except UnreachableError as error:
            report = request.findings.error if is_needed else request.findings.warn
            report(
                "node-not-forgotten",
                f"the configuration may still list {name}: {error}. When the cluster is running on "
                f"this node, run:  pcs cluster node clear {name}",
            )
            continue
        if problem := problem.replace(" NODE)", f" {name})"):
            request.findings.warn(
                "node-not-forgotten", f"unable to remove {name} from the cluster status: {problem}"
            )
    request.findings.stop_if_errors()


def forget_in_daemon(ports: Ports, name: str, *, is_off: bool) -> str:
    """Ask until the view without the node is there; return what is wrong at the end, or ""."""
    deadline = ports.monotonic_ms() + FORGET_MS_MAX
    while True:
        answer = ports.daemon.forget_node(name, is_off=is_off)
        if answer.is_ok:
            return ""
        if answer.code not in ("node-present", "node-unclean") or ports.monotonic_ms() > deadline:
            return answer.message
        ports.pause(POLL_MS)


def _drop_node(name: str, root: Element) -> str:
    """Take the node out of `<nodes>`."""
    for node in cib_nodes(root):
        parent = node.getparent()
        if node.get("uname") == name and parent is not None:
            parent.remove(node)
    return ""


COMMANDS = (
    Command(
        words="cluster node add",
        handler=add_node,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<node name> [addr=<node address>]... [watchdog=<path>] [device=<path>]... "
        "[--start [--wait[=<n>]]] [--enable]",
        options=(
            "force",
            "skip-offline",
            "start",
            "wait",
            "enable",
            "request-timeout",
            "dry-run",
            "no-watchdog-validation",
            "skip-qdevice",
        ),
        help="Add a node to the cluster. Authenticate it first with 'host auth'.",
        details="If sbd is enabled, it is also configured on the new node, with the given watchdog "
        "and devices or else with those of this node. With --skip-qdevice it gets no "
        "certificate for the quorum device, and cannot start until 'init' has given it one.",
    ),
    Command(
        words="cluster node remove",
        handler=remove_nodes,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<node name>...",
        options=("force", "skip-offline", "request-timeout", "dry-run"),
        help="Stop nodes and remove them from the cluster.",
        aliases=(Alias(words="cluster node delete"),),
    ),
    Command(
        words="cluster node clear",
        handler=clear,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<node name>",
        options=("force",),
        help="Remove the remaining records of a node that is no longer in the cluster.",
        details="A node on which resources may still be active is kept, even with --force, until "
        "it is fenced or confirmed to be off (pcs stonith confirm).",
    ),
)
