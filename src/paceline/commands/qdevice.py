"""`pcs qdevice`: the arbiter of quorum devices (corosync-qnetd) on this machine."""

import base64
from collections.abc import Callable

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
from paceline.model.errors import UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.text.tool_output import arbiter_record
from paceline.ports.node import Node
from paceline.ports.node_calls import Service, ServiceAction

MODELS = ("net",)
INPUT_LINES_MAX = 2000
"""A key with its certificates has about a hundred."""
_SETUP_WORDS = 2
_DOING = {
    ServiceAction.START: ("Starting quorum device...", "quorum device started"),
    ServiceAction.STOP: ("Stopping quorum device...", "quorum device stopped"),
    ServiceAction.KILL: ("", "quorum device killed"),
    ServiceAction.ENABLE: ("", "quorum device enabled"),
    ServiceAction.DISABLE: ("", "quorum device disabled"),
}


def status(request: Request, ports: Ports) -> Outcome:
    """`qdevice status net [--full] [CLUSTER]`."""
    if not 1 <= len(request.arguments) <= len(("model", "cluster")):
        raise UsageError
    _check_model(request.arguments[0])
    cluster = "".join(request.arguments[1:])
    tools = ports.open_node().quorum_device
    try:
        text = tools.arbiter_text(is_full=request.has("full"), cluster=cluster)
    except UnreachableError as error:
        if not _is_running(ports.open_node()):
            raise refusal("device-not-running", "Quorum device 'net' is not running") from error
        raise refusal("device-status", f"Unable to get status of the device: {error}") from error
    if wants_json(request):
        return as_json(arbiter_record(text))
    return Outcome(text=text.rstrip("\n"))


def set_up(request: Request, ports: Ports) -> Outcome:
    """`qdevice setup model net [--enable] [--start]`."""
    if len(request.arguments) != _SETUP_WORDS or request.arguments[0] != "model":
        raise UsageError
    _check_model(request.arguments[1])
    node = ports.open_node()
    if node.quorum_device.is_arbiter_set_up():
        raise refusal("device-exists", "Quorum device 'net' has been already initialized")
    try:
        node.quorum_device.set_up_arbiter()
    except UnreachableError as error:
        message = f"Unable to initialize quorum device 'net': {error}"
        raise refusal("device-not-set-up", message) from error
    request.progress("Quorum device 'net' initialized")
    if request.has("enable"):
        _act(request, node, ServiceAction.ENABLE)
    if request.has("start"):
        _act(request, node, ServiceAction.START)
    return Outcome()


def destroy(request: Request, ports: Ports) -> Outcome:
    """`qdevice destroy net`."""
    node = _node(request, ports)
    _check_unused(request, node)
    _act(request, node, ServiceAction.STOP)
    _act(request, node, ServiceAction.DISABLE)
    node.quorum_device.remove_arbiter()
    request.progress("Quorum device 'net' configuration files removed")
    return Outcome()


def stop(request: Request, ports: Ports) -> Outcome:
    """`qdevice stop net [--force]`."""
    node = _node(request, ports)
    _check_unused(request, node)
    _act(request, node, ServiceAction.STOP)
    return Outcome()


def forget_client(request: Request, ports: Ports) -> Outcome:
    """`qdevice net-client destroy`: it is done where there is nothing, too."""
    if request.arguments:
        raise UsageError
    try:
        ports.open_node().quorum_device.forget()
    except OSError as error:
        where = f" ({error.filename})" if error.filename else ""
        message = f"certificates cannot be removed: {error.strerror or error}{where}"
        raise refusal("file-not-removed", message) from error
    return Outcome()


def set_up_client(request: Request, ports: Ports) -> Outcome:
    """`qdevice net-client setup`."""
    return _take_input(
        request, ports.open_node().quorum_device.trust, "the quorum device's CA certificate"
    )


def import_certificate(request: Request, ports: Ports) -> Outcome:
    """`qdevice net-client import-certificate`."""
    return _take_input(request, ports.open_node().quorum_device.import_key, "the node's key")


def _take_input(request: Request, take: Callable[[bytes], None], what: str) -> Outcome:
    """Hand on what comes as base64 on standard input."""
    if request.arguments:
        raise UsageError
    try:
        content = base64.b64decode(_read_input(request), validate=True)
    except ValueError:
        content = b""
    if not content:
        raise refusal(
            "no-certificate",
            f"{what} must be passed on standard input, encoded as base64",
            advice=f"  base64 FILE | {request.program} {' '.join(request.words)}",
        )
    try:
        take(content)
    except (OSError, UnreachableError) as error:
        raise refusal("device-keys-failed", f"{what} cannot be stored: {error}") from error
    return Outcome()


def _read_input(request: Request) -> str:
    """Return all lines of standard input as one."""
    lines = []
    for _ in range(INPUT_LINES_MAX):
        try:
            lines.append(request.ask("", False).strip())
        except UsageError:  # the end of it
            return "".join(lines)
    raise refusal(
        "too-long", f"the input is too long for a certificate ({INPUT_LINES_MAX} lines or more)"
    )


def _doer(action: ServiceAction) -> Callable[[Request, Ports], Outcome]:
    """Return the handler that does one thing to the arbiter's service."""

    def handler(request: Request, ports: Ports) -> Outcome:
        _act(request, _node(request, ports), action)
        return Outcome()

    return handler


def _node(request: Request, ports: Ports) -> Node:
    if len(request.arguments) != 1:
        raise UsageError
    _check_model(request.arguments[0])
    return ports.open_node()


def _check_model(model: str) -> None:
    if model not in MODELS:
        raise refusal("bad-model", f"'{model}' is not a valid model value, use 'net'")


def _act(request: Request, node: Node, action: ServiceAction) -> None:
    beginning, done = _DOING[action]
    if beginning:
        request.progress(beginning)
    problem = node.services.act(action, Service.QNETD)
    if problem:
        raise refusal("service-failed", f"Unable to {action.value} corosync-qnetd: {problem}")
    request.progress(done)


def _is_running(node: Node) -> bool:
    return node.services.states((Service.QNETD,))[0].active == "active"


def _check_unused(request: Request, node: Node) -> None:
    """Refuse, unless forced, what takes the device away from clusters that use it."""
    if not _is_running(node):
        return
    try:
        text = node.quorum_device.arbiter_text(is_full=False)
    except UnreachableError as error:
        request.findings.error(
            "device-unknown-use",
            f"Unable to get clusters that use the quorum device: {error}",
            is_forceable=True,
        )
    else:
        found = [
            line.removeprefix("Cluster ").rstrip(":").strip('"')
            for line in text.splitlines()
            if line.startswith("Cluster ")
        ]
        if found:
            listed = ", ".join(f"'{name}'" for name in sorted(found))
            request.findings.error(
                "device-in-use",
                f"Quorum device is currently being used by cluster(s): {listed}",
                is_forceable=True,
            )
    request.findings.refuse_if_errors()


_MODEL = "<device model>"

COMMANDS = (
    Command(
        words="qdevice status",
        handler=status,
        needs=Needs.NOTHING,
        right=Right.READ,
        arguments=f"{_MODEL} [<cluster name>]",
        options=("full", JSON),
        help="Show the status of the quorum device provider on this host, and the clusters that "
        "use it.",
        aliases=(Alias(words="status qdevice"),),
    ),
    Command(
        words="qdevice setup",
        handler=set_up,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments=f"model {_MODEL}",
        options=("enable", "start"),
        help="Set up this host as a quorum device provider. The only model is net.",
        details="Then run 'quorum device add' in each cluster. This host needs the package "
        "corosync-qnetd and the API service, but no cluster.",
    ),
    Command(
        words="qdevice destroy",
        handler=destroy,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments=_MODEL,
        options=("force",),
        help="Stop the quorum device provider and remove its keys.",
    ),
    Command(
        words="qdevice start",
        handler=_doer(ServiceAction.START),
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments=_MODEL,
        help="Start the quorum device provider.",
    ),
    Command(
        words="qdevice stop",
        handler=stop,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments=_MODEL,
        options=("force",),
        help="Stop the quorum device provider, unless a cluster uses it.",
    ),
    Command(
        words="qdevice kill",
        handler=_doer(ServiceAction.KILL),
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments=_MODEL,
        help="Kill the quorum device provider (SIGKILL).",
    ),
    Command(
        words="qdevice enable",
        handler=_doer(ServiceAction.ENABLE),
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments=_MODEL,
        help="Start the quorum device provider at boot.",
    ),
    Command(
        words="qdevice disable",
        handler=_doer(ServiceAction.DISABLE),
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments=_MODEL,
        help="Do not start the quorum device provider at boot.",
    ),
    Command(
        words="qdevice net-client setup",
        handler=set_up_client,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        help="Make this node trust a quorum device provider, and delete its previous certificates.",
        details="Reads the provider's CA certificate from standard input, as base64. 'quorum "
        "device add' does this on all nodes; this command is for tools that set up nodes one at "
        "a time.",
    ),
    Command(
        words="qdevice net-client import-certificate",
        handler=import_certificate,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        help="Import this node's key and certificate for a quorum device.",
        details="Reads a PKCS #12 file without a password from standard input, as base64. Run "
        "'qdevice net-client setup' first.",
    ),
    Command(
        words="qdevice net-client destroy",
        handler=forget_client,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        help="Remove this node's certificates for a quorum device.",
        details="'quorum device delete' does this on all nodes; this command is for tools that "
        "set up nodes one at a time.",
    ),
)
