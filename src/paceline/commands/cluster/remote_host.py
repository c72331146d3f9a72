"""The machine of a remote node: look at it, give it key and service, take them away again.

It gets a key of its own, and nothing else of the cluster (`model.secrecy.remote_keys`).
"""

from dataclasses import replace

from paceline.commands.peers.asking import ask_all
from paceline.commands.peers.checks import check_not_in_cluster, read_facts
from paceline.commands.peers.dry_run import deed
from paceline.commands.peers.introducing import revoke_tokens_of_remote
from paceline.commands.peers.members import cluster_names
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import Ports, Request
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.findings import Findings
from paceline.model.values.node_name import find_name, is_host_name_of
from paceline.ports.node_calls import (
    ControlServices,
    File,
    FileName,
    NodeFacts,
    PutFiles,
    ReadServices,
    RemoveFiles,
    Service,
    ServiceAction,
    ServicesRead,
)
from paceline.ports.peers import PeerProblem, Place

ASK_MS_MAX = 10_000


def _host_of(ports: Ports, name: str) -> str:
    """Return a node's name as its host was authenticated, in whatever case and with its domain."""
    known = [host.name for host in ports.open_peers().known_hosts()]
    alike = [host for host in known if is_host_name_of(name, host)]
    return find_name(name, known) or (alike[0] if len(alike) == 1 else name)


def find_facts(request: Request, ports: Ports, name: str) -> NodeFacts | None:
    """Return what a machine says of itself; None where it is left to a person.

    That is one that is not authenticated, or with `--skip-offline` one that does not answer.
    Raises InvalidRequestError.
    """
    if not ports.cib.is_live:
        return None
    peers, name = ports.open_peers(), _host_of(ports, name)
    if all(host.name != name for host in peers.known_hosts()):
        return None
    if request.has("skip-offline"):
        return read_facts(replace(request, findings=Findings(is_forced=False)), peers, (name,)).get(
            name
        )
    facts = read_facts(request, peers, (name,)).get(name)
    if facts is None:
        request.findings.error("nodes-missing", f"use --skip-offline to continue without '{name}'")
        request.findings.stop_if_errors()
    return facts


def check_host(request: Request, ports: Ports, name: str, address: str, facts: NodeFacts) -> None:
    """Raise InvalidRequestError for a machine that is in use, or is not at the address.

    A remote node that nobody can connect to would be fenced.
    """
    peers, findings = ports.open_peers(), request.findings
    name = _host_of(ports, name)
    check_not_in_cluster(findings, name, facts)
    asked = [(name, ReadServices(others=(Service.REMOTE,)))]
    for _, answer in peers.ask(asked, ServicesRead, wait_ms_max=ASK_MS_MAX):
        if isinstance(answer, PeerProblem):
            raise InvalidRequestError(report_problem(name, answer))
        if answer.is_active(Service.REMOTE):
            message = (
                f"{name}: '{Service.REMOTE}' is running, the host seems to be in a cluster already"
            )
            findings.error("in-cluster", message, is_forceable=True)
    host = next(host for host in peers.known_hosts() if host.name == name)
    for _, greeting in peers.greet([Place(name=name, address=address, port=host.port)]):
        if isinstance(greeting, PeerProblem) or greeting.fingerprint != host.fingerprint:
            message = f"'{name}' does not respond at address '{address}'"
            findings.error("address-wrong", message, is_forceable=True)
    findings.stop_if_errors()


def key_for(ports: Ports, name: str) -> File:
    """Return the key file of a remote node. Raises InvalidRequestError."""
    from paceline.model.secrecy.remote_keys import node_key_file  # `cryptography` loads slowly

    try:
        content = node_key_file(ports.open_node().files.read(FileName.REMOTE_AUTHKEY) or b"", name)
    except ValueError as problem:
        raise refusal(
            "keys-missing",
            f"this node has no usable key for remote nodes: {problem}",
            advice="  write the same random key to /etc/pacemaker/authkey on all cluster nodes",
        ) from problem
    return File(name=FileName.PACEMAKER_AUTHKEY, content=content)


def equip(request: Request, ports: Ports, name: str, key: File) -> None:
    """Send the key, enable and start the service. Raises InvalidRequestError."""
    if request.has("dry-run"):
        request.progress(deed("put", f"a key, and enable and start {Service.REMOTE},", (name,)))
        return
    name = _host_of(ports, name)
    _distrust(request, ports, name)
    _control(request, ports, name, ServiceAction.STOP)  # It reads its key when it starts.
    request.progress(f"Sending 'pacemaker authkey' to '{name}'")
    ask_all(request, ports.open_peers(), [(name, PutFiles(files=(key,)))])
    request.progress(f"Enabling and starting '{Service.REMOTE}' on '{name}'")
    _control(request, ports, name, ServiceAction.ENABLE, ServiceAction.START)


def _distrust(request: Request, ports: Ports, name: str) -> None:
    peers, names = ports.open_peers(), cluster_names(ports)
    known = [host.name for host in peers.known_hosts()]
    members = [host for host in known if find_name(host, names)]
    remote = ports.open_node().rights.remote_hosts(known)
    revoke_tokens_of_remote(request, peers, name, members=members, remote=remote)


def empty(request: Request, ports: Ports, name: str) -> None:
    """Stop and disable the service, remove the key. Raises InvalidRequestError."""
    if request.has("dry-run"):
        request.progress(
            deed("stop", f"and disable {Service.REMOTE}, and remove its key,", (name,))
        )
        return
    name = _host_of(ports, name)
    request.progress(f"Stopping and disabling '{Service.REMOTE}' on '{name}', removing its key")
    _control(request, ports, name, ServiceAction.DISABLE, ServiceAction.STOP)
    ask_all(request, ports.open_peers(), [(name, RemoveFiles(names=(FileName.PACEMAKER_AUTHKEY,)))])


def _control(request: Request, ports: Ports, name: str, *actions: ServiceAction) -> None:
    for action in actions:
        step = ControlServices(action=action, services=(Service.REMOTE,))
        ask_all(request, ports.open_peers(), [(name, step)])
