"""`pcs cluster start|stop|enable|disable|kill|destroy`, `pcsd status`: services of the nodes.

Without nodes a command works on this node alone, in place: no other node and no authentication is
needed. Paceline is stopped on all nodes before Corosync is on any, and a daemon whose vote is
needed stays until the others have stopped their resources (`replica.member.shutdown.needed_votes`).
So services move or stop while there still is a quorum.
"""

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial

from paceline.cib.options.node_attributes import SHUTDOWN, WHOLE_STOP
from paceline.commands.peers.dry_run import check_can_leave, deed, show_deeds
from paceline.commands.peers.members import cluster_names, read_cluster_conf, read_conf
from paceline.commands.peers.readiness import Part, wait_until_ready
from paceline.commands.peers.running_votes import check_quorum_stays, read_votes
from paceline.commands.peers.trouble import answer_limit_ms, report_problem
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
from paceline.commands.request.waiting import (
    saying_obstacles,
    wait_limit_ms,
)
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.status import NodeKind
from paceline.ports.node_calls import (
    ControlServices,
    DestroyCluster,
    Done,
    FilesRead,
    GetFiles,
    NodeRequest,
    Service,
    ServiceAction,
)
from paceline.ports.peers import PeerProblem, Peers, Trouble

START_MS_MAX = 180_000
STOP_MS_MAX = 1_900_000
"""A clean leave takes as long as the agents' stops (unit: 30 min), and a minute."""
STATE_MS_MAX = 10_000
ANNOUNCEMENTS_MS = 5000
"""How long the scheduler waits for the next of several nodes to be marked as leaving."""
EXIT_NOT_ALL_ONLINE = 2
JOIN_MS_DEFAULT = 15 * 60_000
"""How long `--wait` waits for nodes to start where no time is given, as in pcs."""
GRACE_MS = 10_000
"""How long resources are given once the nodes are online. Slower ones go on starting."""
STARTED_IN_ORDER = (Service.COROSYNC, Service.PACELINE)
STARTED_WITH_DEVICE = (Service.COROSYNC, Service.QDEVICE, Service.PACELINE)
"""Where the cluster has a quorum device; its end stops with Corosync."""
SHOWN = {
    Service.COROSYNC: "corosync",
    Service.QDEVICE: "corosync-qdevice",
    Service.PACELINE: "pacemaker",
}


def start(request: Request, ports: Ports) -> Outcome:
    """`cluster start [--all | NODE...] [--wait[=N]]`."""
    names = _wanted(request, ports)
    wait_limit_ms(request)  # A bad value is refused before anything is started.
    if request.has("dry-run"):
        where = names or (ports.open_peers().local_name(),)
        read_cluster_conf(ports)  # without a configuration there is nothing to start
        deeds = [deed("start", _shown(services_of(ports)), where)]
        show_deeds(request, ports, deeds, starting=where)
        return Outcome()
    if not names:
        _start_here(request, ports)
    else:
        start_nodes(request, ports.open_peers(), names, services_of(ports))
    request.findings.stop_if_errors()
    if request.has("wait"):
        wait_for_nodes(request, ports, names)
    return Outcome()


def stop(request: Request, ports: Ports) -> Outcome:
    """`cluster stop [--all | NODE...]`."""
    names = _wanted(request, ports)
    services = _chosen(request)
    peers = ports.open_peers()
    where = names or (peers.local_name(),)
    if not request.has("all") and not request.is_forced:
        check_quorum_stays(
            request,
            read_votes(ports, read_cluster_conf(ports)),
            where,
            doing="Stopping the node(s)",
            advice="  to stop the whole cluster:  pcs cluster stop --all",
            is_daemon_only=Service.COROSYNC not in services,
        )
    if request.has("dry-run"):
        deeds = [deed("stop", _shown(services), where)]
        keeps_corosync = Service.COROSYNC not in services  # The daemon stops in either case.
        show_deeds(request, ports, deeds, leaving=where, keeps_corosync=keeps_corosync)
        return Outcome()
    if not request.is_forced:
        check_can_leave(request, ports, where)
    with saying_obstacles(request, ports):
        if names:
            if Service.PACELINE in services:
                announce_shutdown(request, ports, names)
            stop_nodes(request, peers, names, services)
        else:
            _stop_here(request, ports, services)
    return Outcome()


def enable(request: Request, ports: Ports) -> Outcome:
    """`cluster enable [--all | NODE...]`."""
    return _switch(request, ports, ServiceAction.ENABLE)


def disable(request: Request, ports: Ports) -> Outcome:
    """`cluster disable [--all | NODE...]`."""
    return _switch(request, ports, ServiceAction.DISABLE)


def kill(request: Request, ports: Ports) -> Outcome:
    """`cluster kill`: end the daemons of this node at once. Its services run on."""
    if request.has("dry-run"):
        here = (ports.open_peers().local_name(),)
        show_deeds(request, ports, [deed("kill", _shown(STARTED_IN_ORDER), here)], fenced=here)
        return Outcome()
    services = ports.open_node().services
    for service in reversed(STARTED_IN_ORDER):
        services.act(ServiceAction.KILL, service)
    return Outcome()


def destroy(request: Request, ports: Ports) -> Outcome:
    """`cluster destroy [--all]`."""
    if request.arguments:
        raise UsageError
    names = cluster_names(ports) if request.has("all") else ()
    if request.has("dry-run"):
        where = names or (ports.open_peers().local_name(),)
        deeds = [
            deed("stop", _shown(reversed(STARTED_IN_ORDER)), where),
            deed("remove", "the cluster's configuration, keys and state", where),
        ]
        show_deeds(request, ports, deeds, leaving=where)
        return Outcome()
    if not (request.is_forced or request.has("yes")):
        _confirm_destroy(request, names)
    with saying_obstacles(request, ports):
        if not names:
            _destroy_here(request, ports)
        else:
            announce_shutdown(request, ports, names)
            _destroy_all(request, ports.open_peers(), names)
    return Outcome()


def show_node_services(request: Request, ports: Ports) -> Outcome:
    """`pcsd status [NODE...]`: which node services answer, and accept this node.

    Programs authenticate the nodes when it ends with 2, and give up at 1.
    """
    names = request.arguments or cluster_names(ports)
    peers = ports.open_peers()
    states = []
    status = 0
    # Asking for nothing shows that the node answers and accepts our token.
    asked: list[tuple[str, NodeRequest]] = [(name, GetFiles(names=())) for name in names]
    limit_ms = answer_limit_ms(request, STATE_MS_MAX)
    for name, answer in peers.ask(asked, FilesRead, wait_ms_max=limit_ms):
        states.append((name, _online(answer)))
        status = EXIT_NOT_ALL_ONLINE if isinstance(answer, PeerProblem) else status
    if wants_json(request):
        nodes = [{"name": name, "state": state} for name, state in states]
        return as_json({"nodes": nodes}, status=status)
    return Outcome(text="\n".join(f"{name}: {state}" for name, state in states), status=status)


def services_of(ports: Ports) -> tuple[Service, ...]:
    """Return the services of this node's cluster in the order of their start."""
    try:
        conf = read_conf(ports)
    except InvalidRequestError:  # other nodes are started, which have theirs
        return STARTED_IN_ORDER
    devices = (one for quorum in conf.all_named("quorum") for one in quorum.all_named("device"))
    return STARTED_IN_ORDER if next(devices, None) is None else STARTED_WITH_DEVICE


def start_nodes(
    request: Request,
    peers: Peers,
    names: Sequence[str],
    services: Sequence[Service] = STARTED_IN_ORDER,
) -> None:
    """Start the cluster on nodes, all at once; in the classic layout service by service."""
    if not request.is_classic:
        for name in names:
            request.progress(f"{name}: Starting Cluster...")
        _control(request, peers, names, ServiceAction.START, services, START_MS_MAX)
        return
    left = list(names)
    for service in services:
        for name in left:
            request.progress(f"{name}: Starting Cluster ({SHOWN[service]})...")
        left = _control(request, peers, left, ServiceAction.START, (service,), START_MS_MAX)


def announce_shutdown(request: Request, ports: Ports, names: Sequence[str]) -> None:
    """Mark all these nodes as leaving, so that nothing moves from the first to stop to the last.

    A marked node leaves, so those are left out that will not get the request to stop. Without a
    daemon on this node, each node announces its own shutdown.
    """
    if len(names) < 2:
        return
    with suppress(UnreachableError):
        state = ports.daemon.state("status", with_history=False)
        online = [str(node.get("name")) for node in state.nodes if node.get("is_online")]
        asked: list[tuple[str, NodeRequest]] = [
            (name, GetFiles(names=())) for name in names if name in online
        ]
        limit_ms = answer_limit_ms(request, STATE_MS_MAX)
        answers = ports.open_peers().ask(asked, FilesRead, wait_ms_max=limit_ms)
        leaving = [name for name, answer in answers if not isinstance(answer, PeerProblem)]
        since = {SHUTDOWN: str(int(str(state.status.get("now_ms", 0))) // 1000)}
        members = (x for x in state.nodes if x.get("kind", NodeKind.MEMBER) == NodeKind.MEMBER)
        if all(each.get("name") in leaving for each in members if each.get("is_online")):
            for name in leaving:  # The alerts then know that the services are meant to stop.
                whole = {WHOLE_STOP: since[SHUTDOWN]}
                ports.daemon.set_attributes(whole, node=name, delay_ms=ANNOUNCEMENTS_MS)
        for name in leaving:
            delay_ms = 0 if name == leaving[-1] else ANNOUNCEMENTS_MS
            ports.daemon.set_attributes(since, node=name, delay_ms=delay_ms)


def stop_nodes(
    request: Request, peers: Peers, names: Sequence[str], services: Sequence[Service]
) -> None:
    """Stop Paceline on all nodes at once, then Corosync; a node that fails keeps its Corosync."""
    left = list(names)
    for service in services:
        for name in left:
            request.progress(f"{name}: Stopping Cluster ({SHOWN[service]})...")
        left = _control(request, peers, left, ServiceAction.STOP, (service,), STOP_MS_MAX)


def enable_nodes(request: Request, peers: Peers, names: Sequence[str]) -> None:
    """Let the cluster start when these nodes boot."""
    for name in _control(
        request, peers, names, ServiceAction.ENABLE, STARTED_IN_ORDER, START_MS_MAX
    ):
        request.progress(f"{name}: Cluster Enabled")


def wait_for_nodes(request: Request, ports: Ports, names: Sequence[str]) -> None:
    """Wait until these nodes are ready; without names, this node.

    A daemon that does not join in time is an error. Resources that are still starting are none.
    """
    limit_ms = wait_limit_ms(request) if request.value("wait") else JOIN_MS_DEFAULT
    request.progress("Waiting for node(s) to start...")
    left_ms = limit_ms - (request.waits.spent_ms() if request.value("wait") else 0)
    deadline_ms = ports.monotonic_ms() + left_ms
    joining = f"Waiting for nodes to join the cluster: {', '.join(names) or 'this node'}."
    with saying_obstacles(request, ports), request.waits.saying(joining):
        missing = wait_until_ready(request, ports, names, left_ms)
        if missing not in (Part.DAEMON, Part.QUORUM):
            _let_resources_start(request, ports, max(0, deadline_ms - ports.monotonic_ms()))
    if missing is Part.DAEMON:
        raise refusal(
            missing.value,
            f"the cluster is not ready after {limit_ms / 1000:g} s, as seen from this node",
            advice="  to find out why:  pcs status; paceline doctor",
        )
    request.progress("Cluster is running")
    _mention_missing_vote(request, ports, names)


def _mention_missing_vote(request: Request, ports: Ports, names: Sequence[str]) -> None:
    """A start takes no vote away, so it does not fail because the witness is down."""
    if Service.QDEVICE in services_of(ports):
        from paceline.commands.corosync.witness_vote import FIRST_VOTE_MS_MAX, find_missing_vote

        started = names or (ports.open_peers().local_name(),)
        if missing := find_missing_vote(request, ports, started, FIRST_VOTE_MS_MAX):
            request.findings.warn(missing.code, f"{missing.message}\n{missing.advice}")


def _let_resources_start(request: Request, ports: Ports, left_ms: int) -> None:
    with suppress(UnreachableError):  # Only other nodes were started.
        if not ports.daemon.wait("settled", timeout_ms=min(GRACE_MS, left_ms)).is_ok:
            request.findings.inform(
                "still-working",
                "The cluster is still starting or moving resources; run 'pcs status wait' to wait "
                "for it",
            )


def _wanted(request: Request, ports: Ports) -> tuple[str, ...]:
    """Return the nodes that the words name; empty for this node alone."""
    if request.has("all"):
        if request.arguments:
            raise UsageError("Cannot specify both --all and a list of nodes.")
        return cluster_names(ports)
    return tuple(dict.fromkeys(request.arguments))


def _control(
    request: Request,
    peers: Peers,
    names: Sequence[str],
    action: ServiceAction,
    services: Sequence[Service],
    wait_ms_max: int,
) -> list[str]:
    """Do one thing on nodes, all at once; report those that failed, return the others."""
    what = ControlServices(action=action, services=tuple(services))
    asked: list[tuple[str, NodeRequest]] = [(name, what) for name in names]
    done = []
    limit_ms = answer_limit_ms(request, wait_ms_max)
    in_time = _time_check(request, action)
    for name, answer in peers.ask(asked, Done, wait_ms_max=limit_ms, meanwhile=in_time):
        if isinstance(answer, PeerProblem):
            request.findings.add(report_problem(name, answer))
        else:
            done.append(name)
    return done


def _time_check(request: Request, action: ServiceAction) -> Callable[[], None]:
    """Return what raises InvalidRequestError once the time of `--wait=N` is over."""
    limit_ms = wait_limit_ms(request) if request.value("wait") else 0

    def check_time() -> None:
        if limit_ms and request.waits.spent_ms() >= limit_ms:
            raise refusal(
                "not-in-time",
                f"the {action.value} has not finished after {limit_ms / 1000:g} s and continues in "
                "the background",
                advice=f"  to check:  pcs status;  to finish it:  pcs cluster {action.value} ...",
            )

    return check_time


def _start_here(request: Request, ports: Ports) -> None:
    read_cluster_conf(ports)  # without a configuration there is nothing to start
    if not request.is_classic:
        request.progress("Starting Cluster...")
    for service in services_of(ports):
        if request.is_classic:
            request.progress(f"Starting Cluster ({SHOWN[service]})...")
        problem = _control_here(request, ports, ServiceAction.START, service)
        if problem:
            request.findings.error(
                "service-failed",
                f"unable to start {SHOWN[service]}: {problem}",
                advice=f"  to find out why:  systemctl status {service.value}; journalctl -u "
                f"{service.value} -e",
            )
            return


def _stop_here(request: Request, ports: Ports, services: Sequence[Service]) -> None:
    for service in services:
        request.progress(f"Stopping Cluster ({SHOWN[service]})...")
        if problem := _control_here(request, ports, ServiceAction.STOP, service):
            request.findings.error("service-failed", f"unable to stop {SHOWN[service]}: {problem}")
            return


def _control_here(request: Request, ports: Ports, action: ServiceAction, service: Service) -> str:
    """Do one thing on this node, for no longer than `--wait` says; return "" or why it failed."""
    peers = ports.open_peers()
    what: NodeRequest = ControlServices(action=action, services=(service,))
    in_time = _time_check(request, action)
    ((_, answer),) = peers.ask([(peers.local_name(), what)], Done, meanwhile=in_time)
    return answer.detail if isinstance(answer, PeerProblem) else ""


def _chosen(request: Request) -> tuple[Service, ...]:
    """Return what to stop, in order: both, unless one is named."""
    both = tuple(reversed(STARTED_IN_ORDER))
    if request.has("pacemaker") == request.has("corosync"):
        return both
    return (Service.PACELINE,) if request.has("pacemaker") else (Service.COROSYNC,)


def _switch(request: Request, ports: Ports, action: ServiceAction) -> Outcome:
    names = _wanted(request, ports)
    if request.has("dry-run"):
        where = names or (ports.open_peers().local_name(),)
        show_deeds(request, ports, [deed(action.value, _shown(services_of(ports)), where)])
        return Outcome()
    word = "Enabled" if action is ServiceAction.ENABLE else "Disabled"
    if names:
        peers = ports.open_peers()
        for name in _control(request, peers, names, action, services_of(ports), START_MS_MAX):
            request.progress(f"{name}: Cluster {word}")
        return Outcome()
    services = ports.open_node().services
    for service in services_of(ports):
        problem = services.act(action, service)
        if problem:
            request.findings.error(
                "service-failed", f"unable to {action.value} {SHOWN[service]}: {problem}"
            )
    return Outcome()


def _confirm_destroy(request: Request, names: Sequence[str]) -> None:
    """Ask; raise unless the answer is yes."""
    what = f"nodes {', '.join(names)}" if names else "this node"
    if not request.is_terminal:
        raise refusal(
            "not-confirmed", f"This would remove the cluster from {what}", is_forceable=True
        )
    question = (
        f"WARNING: This will permanently remove the cluster configuration from {what}. Type 'yes' "
        "to continue: "
    )
    if not says_yes(request, question):
        raise refusal("not-confirmed", "Cancelled by user")


def _destroy_here(request: Request, ports: Ports) -> None:
    peers = ports.open_peers()
    request.progress("Shutting down pacemaker/corosync services...")
    for name, answer in peers.ask([(peers.local_name(), DestroyCluster())], Done):
        if isinstance(answer, PeerProblem):
            request.findings.add(report_problem(name, answer))
            return
    request.progress("Killing any remaining services...")
    request.progress("Removing all cluster configuration files...")


def _destroy_all(request: Request, peers: Peers, names: Sequence[str]) -> None:
    """Stop Paceline everywhere, then remove; here last: our certificate opens the others."""
    for name in names:
        request.progress(f"{name}: Stopping Cluster (pacemaker)...")
    silent = partial(peers.ask, answer=Done, wait_ms_max=STOP_MS_MAX)
    stop_all = ControlServices(action=ServiceAction.STOP, services=(Service.PACELINE,))
    tuple(silent([(name, stop_all) for name in names]))
    local = [name for name in names if peers.is_local(name)]
    for group in ([name for name in names if name not in local], local):
        for name, answer in silent([(name, DestroyCluster()) for name in group]):
            if isinstance(answer, PeerProblem):
                request.findings.add(report_problem(name, answer))
            else:
                request.progress(f"{name}: Successfully destroyed cluster")


def _shown(services: Iterable[Service]) -> str:
    return ", ".join(SHOWN[service] for service in services)


def _online(answer: FilesRead | PeerProblem) -> str:
    if not isinstance(answer, PeerProblem):
        return "Online"
    if answer.trouble in (Trouble.NOT_KNOWN, Trouble.NOT_AUTHORIZED, Trouble.OTHER_KEY):
        return "Unable to authenticate"
    return "Offline"


_NODES = "[--all | <node>...]"
_FOR_NODES = ("all", "request-timeout", "dry-run")

COMMANDS = (
    Command(
        words="cluster start",
        handler=start,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments=f"{_NODES} [--wait[=<n>]]",
        options=(*_FOR_NODES, "wait"),
        help="Start the cluster on this node, on the given nodes, or on all nodes.",
    ),
    Command(
        words="cluster stop",
        handler=stop,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments=_NODES,
        options=(*_FOR_NODES, "force", "pacemaker", "corosync", "wait"),
        help="Stop the cluster on this node, the given nodes, or all; resources move or stop "
        "first.",
    ),
    Command(
        words="cluster enable",
        handler=enable,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments=_NODES,
        options=_FOR_NODES,
        help="Start the cluster automatically at boot.",
    ),
    Command(
        words="cluster disable",
        handler=disable,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments=_NODES,
        options=_FOR_NODES,
        help="Do not start the cluster at boot.",
    ),
    Command(
        words="cluster kill",
        handler=kill,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        options=("dry-run",),
        help="Kill Corosync and Paceline on this node immediately (SIGKILL).",
    ),
    Command(
        words="cluster destroy",
        handler=destroy,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[--all]",
        options=(*_FOR_NODES, "force", "yes"),
        help="Stop the cluster on this node (or all) and permanently remove its configuration.",
    ),
    Command(
        words="pcsd status",
        handler=show_node_services,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="[<node>]...",
        options=("request-timeout", JSON),
        help="Show whether the API service of each node responds.",
        aliases=(Alias(words="status pcsd"), Alias(words="cluster pcsd-status")),
    ),
)
