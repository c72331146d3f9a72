"""Carry out a typed request (`ports.node_calls`) on this node.

The request comes from another node over HTTPS, or from a local command whose list of target nodes
includes this one. The caller has already checked that the sender may make it. This module validates
the arguments, calls the node's ports, and turns expected failures into refusals.
"""

from collections.abc import Iterable
from ipaddress import ip_address
from typing import assert_never

import msgspec

from paceline.model.corosync.corosync_conf import parse_corosync_conf, read_names
from paceline.model.errors import UnreachableError, refusal
from paceline.model.host.sbd_devices import devices_in, parse
from paceline.model.outsiders import Outsider, no_rights_for
from paceline.model.rights import Right
from paceline.ports.file_calls import HandleFiles
from paceline.ports.host_calls import ChangeHost, InspectHost
from paceline.ports.log_calls import ReadLogs
from paceline.ports.node import LoginVerdict, Node
from paceline.ports.node_calls import (
    CLUSTER_SERVICES,
    FILE_BYTES_MAX,
    FILES_MAX,
    NAMES_MAX,
    Authenticate,
    Authenticated,
    CertificateRequested,
    ControlServices,
    DestroyCluster,
    DeviceKeysHandled,
    DeviceStep,
    Done,
    File,
    FileName,
    FilesRead,
    GetFiles,
    HandleDeviceKeys,
    Hello,
    IssueTokens,
    MakeCertificateRequest,
    MeasureStandstill,
    NodeAnswer,
    NodeRequest,
    PeerSeen,
    PeersSeen,
    ProbePeers,
    PutFiles,
    ReadFacts,
    ReadPast,
    ReadRing,
    ReadSbd,
    ReadServices,
    ReadStatus,
    RememberHosts,
    RemoveFiles,
    RevokeTokens,
    RingRead,
    SayHello,
    SbdRead,
    Service,
    ServiceAction,
    ServicesRead,
    StatusRead,
    TokensIssued,
    TryDatagrams,
)
from paceline.ports.quorum_device import QuorumDeviceTools
from paceline.ports.setup import MachineSetup
from paceline.ports.setup_calls import OpenPorts, ReadDisks, ReadMachine, ReadPlugs, ReadPower
from paceline.runtime.history_ports import answer_peer
from paceline.runtime.outsiders import (
    find_outsider,
    read_own_conf,
    revoke_outsiders,
    revoke_removed,
)

PORT_MAX = 65_535
HERE = "this node"
_WITH_TOKEN = None, Outsider.ARBITRATOR
_START_DEVICE = ServiceAction.START, Service.QDEVICE


def perform(request: NodeRequest, node: Node, *, source: str = HERE) -> NodeAnswer:
    """Carry out a request, and return the answer type that `node_calls.CALLS` lists for it.

    `source` is the sender's address, which is used to rate-limit wrong passwords. Raises
    InvalidRequestError with one report if the request cannot be carried out.
    """
    match request:
        case SayHello():
            facts = node.look
            return Hello(name=facts.name(), time_ms=facts.time_ms(), version=facts.version())
        case Authenticate():
            return _authenticate(request, node, source)
        case IssueTokens():
            _check_count(len(request.holders))
            keys = (*request.keys, *[""] * len(request.holders))
            named = (
                (holder, key)
                for holder, key in zip(request.holders, keys, strict=False)
                if find_outsider(node, holder) in _WITH_TOKEN
            )
            return TokensIssued(tokens=tuple((h, node.tokens.issue(h, key)) for h, key in named))
        case RememberHosts():
            _check_count(len(request.hosts))
            node.tokens.remember(request.hosts)
            return Done()
        case RevokeTokens():
            node.tokens.revoke(request.holders)
            return Done()
        case ReadFacts():
            _check_count(len(request.names))
            hosts = tuple(sorted(node.tokens.known_hosts()))
            return msgspec.structs.replace(node.look.facts(request.names), drives=hosts)
        case ReadPast():
            return answer_peer(request, node.past)
        case ReadLogs():
            _check_count(len(request.resources))
            return node.read_logs(request)
        case PutFiles():
            return _put_files(request, node)
        case GetFiles():
            return _get_files(request, node)
        case RemoveFiles():
            return _remove_files(request, node)
        case MakeCertificateRequest():
            return CertificateRequested(request=node.certificates.request().decode())
        case ControlServices():
            return _control(request, node)
        case ReadServices():
            return ServicesRead(states=node.services.states(request.others or CLUSTER_SERVICES))
        case DestroyCluster():
            return _destroy(request, node)
        case HandleDeviceKeys():
            return _handle_device_keys(request, node.quorum_device)
        case ReadSbd():
            _check_count(len(request.devices))
            return _read_sbd(request, node)
        case ReadStatus():
            return _read_status(request, node)
        case ReadMachine() | ReadDisks() | OpenPorts() | ReadPlugs() | ReadPower():
            return _set_up(request, node.open_setup())
        case MeasureStandstill():
            return node.look.measure_standstill(request.for_ms)
        case ReadRing():
            return _read_ring(request, node)
        case InspectHost():
            return node.system.inspect(request)
        case ChangeHost():
            return node.system.change(request.change)
        case HandleFiles():
            return node.open_service_files().handle(request)
        case ProbePeers():
            return _probe(request, node)
        case TryDatagrams():
            _check_ports((request.port,))
            for address in request.addresses:
                _check_address(address)
            return node.look.try_datagrams(request)
        case _:
            assert_never(request)


def _probe(request: ProbePeers, node: Node) -> PeersSeen:
    _check_count(len(request.targets))
    _check_ports(port for _, _, port in request.targets)
    if not request.is_port_only:
        return node.look.probe(request.targets)
    seen = (
        PeerSeen(name=name, port=port, state=node.look.try_port(address or name, port).value)
        for name, address, port in request.targets
    )
    return PeersSeen(seen=tuple(seen))


def _set_up(
    request: ReadMachine | ReadDisks | OpenPorts | ReadPlugs | ReadPower, setup: MachineSetup
) -> NodeAnswer:
    match request:
        case ReadMachine():
            _check_count(len(request.ports))
            return setup.read_machine(request.ports)
        case ReadDisks():
            _check_count(len(request.paths))
            return setup.read_disks(request.paths)
        case OpenPorts():
            _check_count(len(request.ports))
            setup.open_ports(request.ports)
            return Done()
        case ReadPlugs():
            _check_count(len(request.uuids) + len(request.names))
            return setup.read_plugs(request)
        case ReadPower():
            return setup.read_power(request)
        case _:
            assert_never(request)


def _check_count(count: int) -> None:
    if count > NAMES_MAX:
        raise refusal("too-many", f"more than {NAMES_MAX} names in one request")


def _check_ports(ports: Iterable[int]) -> None:
    for port in ports:
        if not 0 < port <= PORT_MAX:
            raise refusal("no-port", f"{port} is not a valid port, use 1 to {PORT_MAX}")


def _check_address(address: str) -> None:
    try:
        ip_address(address)
    except ValueError as error:
        raise refusal("no-address", f"'{address}' is not an IP address") from error


def _authenticate(request: Authenticate, node: Node, source: str) -> Authenticated:
    # A token gives access to every request of the API service, so the user needs full rights.
    check_login(node, request.user, request.password, Right.EVERYTHING, source=source)
    if (part := find_outsider(node, request.holder, source)) not in _WITH_TOKEN:
        raise refusal(str(part), no_rights_for(request.holder, part))
    return Authenticated(token=node.tokens.issue(request.holder, request.key))


def check_login(node: Node, user: str, password: str, right: Right, *, source: str) -> None:
    """Check a user's password, and that the user has this right in the cluster.

    Raises InvalidRequestError with the reason if the login is refused.
    """
    answer = node.login.check(user, password, source=source)
    match answer.verdict:
        case LoginVerdict.ACCEPTED:
            refused = node.rights.find_refusal(right, user)
            if refused:
                raise refusal("not-permitted", refused)
        case LoginVerdict.WRONG:
            raise refusal("wrong-password", "Username and/or password is incorrect")
        case LoginVerdict.NOT_A_CLUSTER_USER:
            raise refusal(
                "not-a-cluster-user",
                f"user '{user}' is not in the group '{answer.detail}' on that node",
            )
        case LoginVerdict.ACCOUNT_REFUSED:
            raise refusal(
                "account-refused",
                f"the password is correct, but the account '{user}' cannot be used: "
                f"{answer.detail}",
            )
        case LoginVerdict.BUSY:
            raise refusal("busy", f"logins are blocked for up to a minute: {answer.detail}")
        case _:
            assert_never(answer.verdict)


def _put_files(request: PutFiles, node: Node) -> Done:
    """Write the files. With `instead_of`, first check that corosync.conf is still that version."""
    if len(request.files) > FILES_MAX:
        raise refusal("too-many", f"more than {FILES_MAX} files in one request")
    if any(len(file.content) > FILE_BYTES_MAX for file in request.files):
        raise refusal("too-large", f"a file can be at most {FILE_BYTES_MAX} bytes long")
    if request.instead_of and not _matches_corosync_conf(request.instead_of, node):
        raise refusal(
            "changed-meanwhile",
            "its corosync.conf is not the expected version: someone else changed it at the same "
            "time, or the file differs between nodes",
        )
    has_conf = any(file.name is FileName.COROSYNC_CONF for file in request.files)
    if has_conf:
        old = read_own_conf(node)
        revoke_outsiders(node)
    for file in request.files:
        try:
            node.files.write(file.name, file.content, file.instance)
        except (OSError, ValueError) as error:
            raise refusal(
                "file-not-written", f"'{file.name.value}' cannot be written: {_error_text(error)}"
            ) from error
    if has_conf:
        _require_certificates(node)
        revoke_outsiders(node)
        revoke_removed(node, old, read_own_conf(node))
    return Done()


def _require_certificates(node: Node) -> None:
    """Accept the tokens of cluster nodes only together with their certificates from now on.

    This is safe once corosync.conf and the cluster's CA are here: the nodes that corosync.conf
    lists have received their certificates by then.
    """
    conf = node.files.read(FileName.COROSYNC_CONF)
    if conf is not None and node.files.read(FileName.CLUSTER_CA) is not None:
        _, names = read_names(conf.decode(errors="replace"))
        node.tokens.bind_hosts(names)


def _matches_corosync_conf(text: bytes, node: Node) -> bool:
    """Return whether `text` has the same settings as the local corosync.conf."""
    try:
        own = node.files.read(FileName.COROSYNC_CONF) or b""
        return parse_corosync_conf(own.decode()) == parse_corosync_conf(text.decode())
    except (OSError, ValueError):
        return False


def _remove_files(request: RemoveFiles, node: Node) -> Done:
    for name in request.names[:FILES_MAX]:
        try:
            node.files.remove(name, request.instance)
        except (OSError, ValueError) as error:
            message = f"'{name.value}' cannot be removed: {_error_text(error)}"
            raise refusal("file-not-removed", message) from error
    return Done()


def _error_text(error: OSError | ValueError) -> str:
    return (error.strerror if isinstance(error, OSError) else None) or str(error)


def _get_files(request: GetFiles, node: Node) -> FilesRead:
    found = []
    for name in request.names[:FILES_MAX]:
        try:
            content = node.files.read(name, request.instance)
        except (OSError, ValueError) as error:
            message = f"'{name.value}' cannot be read: {_error_text(error)}"
            raise refusal("file-not-read", message) from error
        if content is not None:
            found.append(File(name=name, content=content, instance=request.instance))
    return FilesRead(files=tuple(found))


def _control(request: ControlServices, node: Node) -> Done:
    is_start = request.action is ServiceAction.START and Service.COROSYNC in request.services
    if is_start and node.files.read(FileName.COROSYNC_CONF) is None:
        raise refusal("no-cluster", "the node is not in a cluster: it has no corosync.conf")
    for service in request.services:
        if (request.action, service) == _START_DEVICE and node.quorum_device.is_suspended():
            continue  # The daemon starts it when the other nodes are back.
        problem = node.services.act(request.action, service, request.instance)
        if problem and request.action is not ServiceAction.KILL:
            raise refusal("service-failed", problem)
    return Done()


def _handle_device_keys(request: HandleDeviceKeys, tools: QuorumDeviceTools) -> DeviceKeysHandled:
    content, cluster = request.content, request.cluster
    try:
        match request.step:
            case DeviceStep.AUTHORITY:
                if not tools.is_arbiter_set_up():
                    raise refusal(
                        "arbiter-not-set-up",
                        "the quorum device is not set up on this host; run there:  pcs qdevice "
                        "setup model net --enable --start",
                    )
                return DeviceKeysHandled(content=tools.authority())
            case DeviceStep.REQUEST:
                return DeviceKeysHandled(content=tools.make_request(content, cluster))
            case DeviceStep.SIGN:
                return DeviceKeysHandled(content=tools.sign(content, cluster))
            case DeviceStep.ACCEPT:
                tools.accept(content, cluster)
            case DeviceStep.FORGET:
                tools.forget()
            case DeviceStep.SET_UP:
                if not tools.is_arbiter_set_up():
                    tools.set_up_arbiter()
            case DeviceStep.CLIENTS:
                # Of two lines for one name the later counts, which has the connected nodes.
                signed = "".join(f'Cluster "{name}":\n' for name in tools.signed_clusters())
                text = signed + tools.arbiter_text(is_full=False)
                return DeviceKeysHandled(content=text.encode())
            case _:
                assert_never(request.step)
    except (OSError, ValueError, UnreachableError) as error:
        message = (error.strerror if isinstance(error, OSError) else None) or str(error)
        raise refusal("device-keys-failed", f"quorum device certificates: {message}") from error
    return DeviceKeysHandled()


def _read_status(request: ReadStatus, node: Node) -> StatusRead:
    try:
        if request.is_overview:
            return StatusRead(text=node.cluster_text.overview())
        text = node.cluster_text.status(
            is_full=request.is_full, hides_inactive=request.hides_inactive, is_json=request.is_json
        )
    except UnreachableError as error:
        raise refusal("no-status", str(error)) from error
    return StatusRead(text=text)


def _read_ring(request: ReadRing, node: Node) -> RingRead:
    try:
        return node.look.read_ring(request.days)
    except UnreachableError as error:
        message = "Corosync is not running there; start it:  pcs cluster start --all"
        raise refusal("no-ring", message) from error


def _read_sbd(request: ReadSbd, node: Node) -> SbdRead:
    (state,) = node.services.states((Service.SBD,))
    watchdog = request.watchdog
    settings = (node.files.read(FileName.SBD_CONFIG) or b"").decode(errors="replace")
    return SbdRead(
        device_count=len(devices_in(parse(settings))),
        is_installed=node.sbd.is_installed(),
        is_enabled=state.enabled == "enabled",
        is_running=state.active == "active",
        watchdog_is_missing=bool(watchdog) and not node.sbd.is_watchdog(watchdog),
        missing_devices=tuple(
            device for device in request.devices if not node.sbd.is_block_device(device)
        ),
    )


def _services_to_destroy(node: Node) -> list[Service]:
    """Return the cluster's systemd units, except those that are already stopped and disabled.

    Skipping those saves time, because systemd reloads all unit files whenever one is disabled.
    """
    states = node.services.states((Service.PACELINE, Service.QDEVICE, Service.COROSYNC))
    return [
        each.service for each in states if (each.active, each.enabled) != ("inactive", "disabled")
    ]


def _destroy(request: DestroyCluster, node: Node) -> Done:
    """Stop and disable the cluster's units, then remove the cluster's files from this node.

    A unit that fails to stop is killed, because destroying must also work on a broken cluster.
    """
    for service in _services_to_destroy(node):
        if node.services.act(ServiceAction.STOP, service):
            node.services.act(ServiceAction.KILL, service)
        node.services.act(ServiceAction.DISABLE, service)
    if request.only_if_idle and (active := node.files.active_resources()):
        raise refusal("resources-active", f"{', '.join(active)} may still be running there")
    try:
        node.quorum_device.forget()
        revoke_outsiders(node)
        node.files.remove_cluster()
    except OSError as error:
        where = f" ({error.filename})" if error.filename else ""
        message = f"the cluster's files cannot be removed: {error.strerror or error}{where}"
        raise refusal("file-not-removed", message) from error
    return Done()
