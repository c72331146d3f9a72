"""Check the host of a quorum device, and add the device to the cluster."""

from collections.abc import Sequence

from paceline.commands.init.access import Access
from paceline.commands.init.network import offer_ports
from paceline.commands.init.nodes import Machine
from paceline.commands.peers.trouble import firewall_lines
from paceline.commands.request.contract import Request
from paceline.commands.request.steps import Steps
from paceline.model.errors import refusal
from paceline.model.host.packages import install_advice
from paceline.model.values.node_name import find_name, is_node_name
from paceline.ports.node_calls import (
    DeviceKeysHandled,
    DeviceStep,
    HandleDeviceKeys,
    PeersSeen,
    ProbePeers,
)
from paceline.ports.peers import PORT, Place, Trouble

QNETD_PORT = 5403
_DEVICE_PROGRAM = "corosync-qdevice"
"""Its package has the same name."""
_PORTS = (f"{PORT}/tcp", f"{QNETD_PORT}/tcp")


def host_problem(host: str, nodes: Sequence[str]) -> str:
    """Return why a name cannot be that of the quorum device's host, or ""."""
    if find_name(host, nodes):
        return f"{host} is a node, but the quorum device must be outside the cluster"
    return "" if is_node_name(host) else f"'{host}' is not a host name"


def check_host(
    request: Request, steps: Steps, access: Access, host: str, nodes: Sequence[Machine]
) -> None:
    """Authenticate the host. Raises InvalidRequestError unless all nodes can use its qnetd."""
    names = [node.name for node in nodes]
    if problem := host_problem(host, names):
        raise refusal("invalid-answer", f"--qdevice: {problem}")
    if missing := [node for node in nodes if _DEVICE_PROGRAM not in node.has.programs]:
        raise refusal(
            "not-installed",
            f"{_DEVICE_PROGRAM} is not installed on {', '.join(each.name for each in missing)}",
            advice="\n".join(
                f"  on {each.name}:  {install_advice(each.facts, (_DEVICE_PROGRAM,))}"
                for each in missing
            ),
        )
    access.connect([Place(name=host)])
    access.get(host, HandleDeviceKeys(step=DeviceStep.AUTHORITY), DeviceKeysHandled)
    machines = tuple(access.examine((host,), _PORTS).values())
    offer_ports(request, steps, access, machines)
    if not (steps.is_dry_run and machines[0].has.closed_ports):
        _check_port(access, host, names)
    access.authenticate(machines)


def _check_port(access: Access, host: str, names: Sequence[str]) -> None:
    """The probe speaks HTTPS and qnetd does not, so only a failure to connect counts."""
    probe = ProbePeers(targets=((host, "", QNETD_PORT),))
    for name, answer in access.get_each(names, probe, PeersSeen).items():
        (seen,) = answer.seen
        is_dropped = seen.state == Trouble.SILENT and not seen.detail
        if is_dropped or seen.state in (Trouble.UNKNOWN_NAME, Trouble.REFUSED, Trouble.REJECTED):
            lines = (
                f"on {host}, start the quorum device:  pcs qdevice start net",
                *firewall_lines(host, ((QNETD_PORT, "tcp"),)),
            )
            raise refusal(
                "port-closed",
                f"{name} cannot connect to {host} on port {QNETD_PORT}/tcp ({seen.state})",
                advice="\n".join(f"  {line}" for line in lines),
            )


def add_device(steps: Steps, host: str, node_count: int, options: Sequence[str]) -> None:
    """Add the device: ffsplit needs an even number of nodes."""
    algorithm = "lms" if node_count % 2 else "ffsplit"
    words = (*options, "model", "net", f"host={host}", f"algorithm={algorithm}")
    steps.run("quorum", "device", "add", *words)
