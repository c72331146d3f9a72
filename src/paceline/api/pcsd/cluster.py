"""Routes that look at this node's cluster, start it, stop it and destroy it."""

from paceline import PCS_RELEASE
from paceline.api.pcsd.contract import Call, as_json
from paceline.commands.peers.readiness import find_missing_in_cluster
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.errors import UnreachableError, refusal
from paceline.ports.node_calls import (
    ControlServices,
    DestroyCluster,
    Done,
    FileName,
    NodeFacts,
    ReadFacts,
    Service,
    ServiceAction,
)

COMPONENTS = {"pacemaker": Service.PACELINE, "corosync": Service.COROSYNC}
"""What pcs stops, in this order. A quorum device's end stops with Corosync."""


def check_host(call: Call) -> str:
    """Say what is installed and what runs, and whether the node is in a cluster."""
    facts = call.do(ReadFacts(), NodeFacts)
    # pcs wants equal versions on all nodes: so it mixes no cluster of ours and Pacemaker's.
    known = {
        Service.PACELINE: ("pacemaker", f"paceline-{facts.version}"),
        Service.COROSYNC: ("corosync", facts.corosync_version),
        Service.NODE_SERVICE: ("pcsd", PCS_RELEASE),
    }
    services = {"pacemaker_remote": _service(version="", is_enabled=False, is_running=False)}
    for state in facts.services:
        name, version = known[state.service]
        is_example = state.service is Service.COROSYNC and not facts.is_in_cluster
        services[name] = _service(
            version=version,
            is_enabled=state.enabled == "enabled",
            # What Corosync's package starts by itself is no obstacle to a set-up.
            is_running=state.active == "active" and not is_example,
        )
    return as_json({"services": services, "cluster_configuration_exists": facts.is_in_cluster})


def _service(*, version: str, is_enabled: bool, is_running: bool) -> dict[str, str | bool | None]:
    return {
        "installed": bool(version),
        "enabled": is_enabled,
        "running": is_running,
        "version": version or None,
    }


def show_node(call: Call) -> str:
    """Say whether this node is ready: what `--wait` asks again and again."""
    try:
        status, missing = call.ports.cib.read().status, find_missing_in_cluster(call.ports.daemon)
    except UnreachableError:
        status, missing = None, None
    own = [node for node in status.nodes if node.name == status.local_node] if status else []
    if status is None or not own:
        return as_json({"pacemaker_not_running": True})
    node = own[0]
    is_pending = missing is not None and missing.is_awaited(status.now_ms - node.online_since_ms)
    return as_json({"name": node.name, "online": node.is_online, "pending": is_pending})


def show_quorum(call: Call) -> str:
    """Give the votes, from which pcs tells whether a stop would cost the quorum."""
    return call.ports.read_quorum()


def start(call: Call) -> str:
    """Start the cluster here."""
    _control(call, ServiceAction.START, _services(call))
    return "Starting Cluster..."


def stop(call: Call) -> str:
    """Stop the cluster here, or its `component`. pcs looks at the quorum, and then says `force`."""
    names = (call.form["component"],) if "component" in call.form else tuple(COMPONENTS)
    if not COMPONENTS.keys() >= set(names):
        raise refusal("bad-request", f"component must be one of: {', '.join(COMPONENTS)}")
    if call.form.get("force") != "1":
        raise refusal(
            "not-forced", "this route does not check whether quorum would be lost: send force=1"
        )
    _control(call, ServiceAction.STOP, tuple(COMPONENTS[name] for name in names))
    return "\n".join(f"Stopping Cluster ({name})..." for name in names)


def enable(call: Call) -> str:
    """Let the cluster start when this machine boots."""
    _control(call, ServiceAction.ENABLE, _services(call))
    return "Cluster Enabled"


def disable(call: Call) -> str:
    """Do not start the cluster when this machine boots."""
    _control(call, ServiceAction.DISABLE, _services(call))
    return "Cluster Disabled"


def destroy(call: Call) -> str:
    """Stop the cluster here, and remove its configuration, keys and state."""
    call.do(DestroyCluster(), Done)
    return "Successfully destroyed cluster"


def _control(call: Call, action: ServiceAction, services: tuple[Service, ...]) -> None:
    call.do(ControlServices(action=action, services=services), Done)


def _services(call: Call) -> tuple[Service, ...]:
    """Return the cluster's services in the order of their start."""
    text = call.ports.node.files.read(FileName.COROSYNC_CONF) or b""
    try:
        quorum = parse_corosync_conf(text.decode()).whole("quorum")
    except ValueError as error:
        raise refusal("bad-corosync-conf", f"corosync.conf cannot be read: {error}") from error
    device = (Service.QDEVICE,) if tuple(quorum.all_named("device")) else ()
    return (Service.COROSYNC, *device, Service.PACELINE)
