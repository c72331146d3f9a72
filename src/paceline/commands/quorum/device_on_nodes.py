"""A quorum device in a cluster: certificates, corosync.conf and the service on every node.

Each node makes a key of its own and has the arbiter (a host with `pcs qdevice setup`) sign for it.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from ipaddress import ip_interface

import msgspec

from paceline.commands.corosync.spreading import spread
from paceline.commands.corosync.watchdogs import check_watchdogs
from paceline.commands.corosync.witness_vote import check_port, find_missing_vote, keeping_vote
from paceline.commands.peers.asking import check_all_present
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import Ports, Request
from paceline.model.corosync.corosync_conf import Section, read_cluster_name, read_nodes
from paceline.model.corosync.quorum_device import arbiter_of
from paceline.model.errors import InvalidRequestError
from paceline.model.findings import Findings
from paceline.model.reports import Report
from paceline.model.text.tool_output import read_arbiter_clients
from paceline.ports.node_calls import (
    ControlServices,
    DeviceKeysHandled,
    DeviceStep,
    Done,
    HandleDeviceKeys,
    NodeFacts,
    NodeRequest,
    ReadServices,
    Service,
    ServiceAction,
    ServicesRead,
)
from paceline.ports.peers import PeerProblem, Peers, Trouble

AskArbiter = Callable[[HandleDeviceKeys], bytes]
"""Has the arbiter do a step, in place of its API service. Raises InvalidRequestError."""
KEYS_MS_MAX = 120_000
SERVICE_MS_MAX = 120_000
_DONE_WORDS = {
    ServiceAction.ENABLE: "enabled",
    ServiceAction.DISABLE: "disabled",
    ServiceAction.START: "started",
    ServiceAction.STOP: "stopped",
}


def add_device(
    request: Request, ports: Ports, conf: Section, ask_arbiter: AskArbiter | None = None
) -> None:
    """Give the cluster its first device, and wait for the vote. Raises InvalidRequestError.

    Without the vote a pair would be weaker than with `two_node`, so the device is then removed
    again, unless the request is forced. With `ask_arbiter`, the caller has checked the witness.
    """
    peers, old = ports.open_peers(), read_cluster_conf(ports)
    present = check_all_present(request, peers, [node.name for node in read_nodes(conf)])
    if ask_arbiter is None:
        if host := arbiter_of(conf):  # First what --force does not override.
            ask_own_arbiter(peers, host, HandleDeviceKeys(step=DeviceStep.AUTHORITY))
        check_port(request, peers, tuple(present), conf, is_first=True)
        check_witness(request, peers, conf, present, is_name_new=True)
    bring_device(request, ports, conf, present, ask_arbiter)
    # A forced request does not wait for a witness that is known to be out of reach.
    is_closed = any(report.code == "port-closed" for report in request.findings.reports)
    if is_closed or (missing := find_missing_vote(request, ports, _running(present))) is None:
        return
    if request.is_forced:
        request.findings.warn(missing.code, f"{missing.message}\n{missing.advice}")
        return
    request.findings.keep(missing)
    # Earlier errors would end the removal.
    take_device_away(replace(request, findings=Findings(is_forced=False)), ports, old)
    message = "the quorum device was removed again, so the cluster has the votes that it had before"
    raise InvalidRequestError(Report(code="device-not-added", message=message))


def check_witness(
    request: Request,
    peers: Peers,
    conf: Section,
    present: Mapping[str, NodeFacts],
    *,
    is_name_new: bool,
) -> None:
    """Refuse a witness that serves another cluster of this name; `--force` overrides that.

    Raises ErrorsHaveOccurredError.
    """
    host, name, listed = arbiter_of(conf), read_cluster_name(conf), b""
    if host and is_name_new:
        with suppress(InvalidRequestError):  # That is reported when it is asked for certificates.
            listed = ask_own_arbiter(peers, host, HandleDeviceKeys(step=DeviceStep.CLIENTS))
    clients = read_arbiter_clients(listed.decode(errors="replace")).get(name, ())
    if taken := name_conflict(host, name, clients, present.values()):
        advice = "  use another host, or another name:  pcs cluster rename NAME"
        request.findings.error("name-in-use", taken, is_forceable=True, advice=advice)
    request.findings.stop_if_errors()


def name_conflict(host: str, name: str, clients: Iterable[str], nodes: Iterable[NodeFacts]) -> str:
    """Return the conflict if other hosts than the nodes are connected under this name, or "".

    qnetd tells clusters apart only by name, and nodes only by id. Of two nodes with the same name
    and id it refuses the second, so each cluster would take the other's vote at every reboot.
    """
    interfaces = (each for facts in nodes for each in facts.interfaces)
    own = {str(ip_interface(text).ip) for each in interfaces for text in each.addresses}
    if not (others := [address for address in clients if address not in own]):
        return ""
    return (
        f"{host} already serves another cluster named '{name}' ({', '.join(others)}), and cannot "
        "tell the two apart"
    )


def bring_device(
    request: Request,
    ports: Ports,
    conf: Section,
    present: Mapping[str, NodeFacts],
    ask_arbiter: AskArbiter | None = None,
    *,
    voted: Sequence[str] = (),
) -> None:
    """Let the cluster have the device that this corosync.conf has. Raises InvalidRequestError.

    No node gets the device's vote, also after a reboot, until all have the new file. Otherwise
    one could have quorum by it while another still has `two_node`, or the previous arbiter's vote.
    The nodes in `voted` have this device's vote already, and keep it.
    """
    peers = ports.open_peers()
    check_watchdogs(request, read_cluster_conf(ports), conf, present)
    names = tuple(present)
    lacking = [name for name in names if name not in voted]
    using = _using_device(peers, lacking)
    for action in (ServiceAction.DISABLE, ServiceAction.STOP):
        control_device(request, peers, using, action)
    request.progress("Setting up qdevice certificates on nodes...")
    give_certificates(request, peers, lacking, conf, ask_arbiter)
    spread(request, ports, peers, conf, names)
    control_device(request, peers, names, ServiceAction.ENABLE)
    control_device(request, peers, _running(present), ServiceAction.START)


def _using_device(peers: Peers, names: Sequence[str]) -> list[str]:
    """Return the nodes on which corosync-qdevice may be running, or may start at boot."""
    call = ReadServices(others=(Service.QDEVICE,))
    return [
        name
        for name, answer in peers.ask([(name, call) for name in names], ServicesRead)
        if isinstance(answer, PeerProblem)
        or any((x.active, x.enabled) != ("inactive", "disabled") for x in answer.states)
    ]


def take_device_away(request: Request, ports: Ports, conf: Section) -> None:
    """Let the cluster have no device, as this corosync.conf says. Raises InvalidRequestError."""
    peers = ports.open_peers()
    present = check_all_present(request, peers, [node.name for node in read_nodes(conf)])
    names = tuple(present)
    spread(request, ports, peers, conf, names)
    control_device(request, peers, names, ServiceAction.DISABLE)
    control_device(request, peers, names, ServiceAction.STOP)
    request.progress("Removing qdevice certificates from nodes...")
    step = HandleDeviceKeys(step=DeviceStep.FORGET)
    for name, _content in _steps(request, peers, [(name, step) for name in names]):
        request.progress(f"{name}: Succeeded")


def bring_settings(request: Request, ports: Ports, conf: Section) -> None:
    """Bring changed settings of the device, which corosync-qdevice reads when it starts."""
    peers = ports.open_peers()
    present = check_all_present(request, peers, [node.name for node in read_nodes(conf)])
    with keeping_vote(request, ports):
        spread(request, ports, peers, conf, tuple(present))
        for action in (ServiceAction.STOP, ServiceAction.START):
            control_device(request, peers, _running(present), action)


def give_certificates(
    request: Request,
    peers: Peers,
    names: Sequence[str],
    conf: Section,
    ask_arbiter: AskArbiter | None = None,
) -> None:
    """Let nodes have certificates of the arbiter. Raises InvalidRequestError."""
    cluster = read_cluster_name(conf)
    ask = ask_arbiter or partial(ask_own_arbiter, peers, arbiter_of(conf))
    authority = ask(HandleDeviceKeys(step=DeviceStep.AUTHORITY))
    first = HandleDeviceKeys(step=DeviceStep.REQUEST, cluster=cluster, content=authority)
    requests = _steps(request, peers, [(name, first) for name in names])
    signed = [  # One after the other: the arbiter's tools write one file for each cluster.
        ask(HandleDeviceKeys(step=DeviceStep.SIGN, cluster=cluster, content=content))
        for _, content in requests
    ]
    last = [
        (name, HandleDeviceKeys(step=DeviceStep.ACCEPT, cluster=cluster, content=content))
        for (name, _), content in zip(requests, signed, strict=True)
    ]
    for name, _content in _steps(request, peers, last):
        request.progress(f"{name}: Succeeded")


def control_device(
    request: Request, peers: Peers, names: Sequence[str], action: ServiceAction
) -> None:
    """Start, stop, enable or disable corosync-qdevice on nodes. Raises InvalidRequestError."""
    if not names:
        return
    words = {ServiceAction.STOP: "Stopping"}.get(action, f"{action.value.rstrip('e')}ing")
    request.progress(f"{words[0].upper()}{words[1:]} corosync-qdevice...")
    what = ControlServices(action=action, services=(Service.QDEVICE,))
    asked: list[tuple[str, NodeRequest]] = [(name, what) for name in names]
    for name, answer in peers.ask(asked, Done, wait_ms_max=SERVICE_MS_MAX):
        if isinstance(answer, PeerProblem):
            request.findings.keep(report_problem(name, answer))
        else:
            request.progress(f"{name}: corosync-qdevice {_DONE_WORDS[action]}")
    request.findings.stop_if_errors()


def add_to_node(
    request: Request, ports: Ports, conf: Section, name: str, ask_arbiter: AskArbiter | None = None
) -> None:
    """Let a new node of a cluster with a quorum device have its part of it."""
    if not arbiter_of(conf):
        return
    peers = ports.open_peers()
    request.progress("Setting up qdevice certificates on nodes...")
    give_certificates(request, peers, (name,), conf, ask_arbiter)
    control_device(request, peers, (name,), ServiceAction.ENABLE)


def ask_own_arbiter(peers: Peers, arbiter: str, step: HandleDeviceKeys) -> bytes:
    """Have the arbiter's API service do a step. Raises InvalidRequestError."""
    ((_, answer),) = peers.ask([(arbiter, step)], DeviceKeysHandled, wait_ms_max=KEYS_MS_MAX)
    if not isinstance(answer, PeerProblem):
        return answer.content
    report = report_problem(arbiter, answer)
    if answer.trouble is Trouble.NOT_KNOWN:
        advice = (
            f"{report.advice}\n  if it has no Paceline, only 'paceline init' and 'pcs cluster node "
            "replace' can use it, and they need ssh access to it"
        )
        report = msgspec.structs.replace(report, advice=advice)
    raise InvalidRequestError(report)


def _steps(
    request: Request, peers: Peers, steps: Sequence[tuple[str, HandleDeviceKeys]]
) -> list[tuple[str, bytes]]:
    """Have nodes do a step each; report what failed and raise."""
    done = []
    for name, answer in peers.ask(steps, DeviceKeysHandled, wait_ms_max=KEYS_MS_MAX):
        if isinstance(answer, PeerProblem):
            request.findings.keep(report_problem(name, answer))
        else:
            done.append((name, answer.content))
    request.findings.stop_if_errors()
    return done


def _running(present: Mapping[str, NodeFacts]) -> tuple[str, ...]:
    """Return the nodes that run Corosync."""
    return tuple(
        name
        for name, facts in present.items()
        if any(s.service is Service.COROSYNC and s.active == "active" for s in facts.services)
    )
