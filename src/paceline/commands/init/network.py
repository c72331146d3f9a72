"""Offer to open the firewall, and check the machines before they become nodes."""

import json
import shlex
from collections.abc import Sequence
from functools import partial

from paceline.commands.doctor.checks import shared_addresses
from paceline.commands.init.access import Access
from paceline.commands.init.nodes import Machine
from paceline.commands.peers.firewall import offer_to_open
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.peers.trouble import firewall_lines
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.steps import Steps, step_failure
from paceline.model.corosync.corosync_conf import UDP_PORT, read_link_ports
from paceline.model.errors import refusal
from paceline.ports.node_calls import (
    ControlServices,
    Datagrams,
    DatagramsTried,
    Done,
    Service,
    ServiceAction,
    TryDatagrams,
)
from paceline.ports.peers import PORT

NODE_PORTS = (f"{PORT}/tcp", f"{UDP_PORT}-{UDP_PORT + 7}/udp")
"""The API service, and Corosync's eight possible links."""
LISTEN_MS = 3000
_TOKEN_BYTES = 16


def offer_ports(
    request: Request, steps: Steps, access: Access, machines: Sequence[Machine]
) -> None:
    """Open the ports that an active firewall has no rule for, if the user agrees."""
    found = {machine.name: machine.has for machine in machines}
    offer_to_open(
        request, steps, found, lambda name, call: access.get(name, call, Done), is_required=True
    )


def stop_example_corosync(steps: Steps, access: Access, machines: Sequence[Machine]) -> None:
    """Stop the Corosync that Debian starts with an example: it holds the port that is tested."""
    stop = ControlServices(action=ServiceAction.STOP, services=(Service.COROSYNC,))
    for each in machines:
        if each.facts.is_active(Service.COROSYNC) and not each.facts.is_in_cluster:
            stopping = partial(access.get, each.name, stop, Done)
            steps.do(f"{each.name}: systemctl stop corosync", stopping)


def run_doctor(request: Request, steps: Steps, names: Sequence[str]) -> None:
    """Show what `doctor` finds wrong. Raises InvalidRequestError if a check fails.

    Its check that all machines are in one cluster is skipped: they are not yet.
    """
    words = ("doctor", *names)
    request.progress(f"+ pcs {shlex.join(words)}")
    if steps.is_dry_run:
        return
    result = steps.read(*words, "--output-format=json")
    if not result.out:
        raise step_failure(words, result)
    for check in json.loads(result.out)["checks"]:
        if check["what"] == "cluster":
            continue
        text = f"{check['node']}: {check['what']}: {check['detail']}"
        fix = "\n".join(f"  {line}" for line in check["fix"])
        if check["state"] == "broken":
            request.findings.error("doctor-failed", text, advice=fix)
        elif check["state"] == "warning":
            request.findings.warn("doctor-warning", f"{text}\n{fix}".rstrip())
    request.findings.refuse_if_errors()
    request.progress("  No check failed.")


def check_corosync_ports(ports: Ports, new: Machine, member: Machine) -> None:
    """Raise InvalidRequestError if a member's datagrams do not reach the new node.

    `doctor` tests them only between machines whose Corosync is down.
    """
    peers, token = ports.open_peers(), ports.open_node().random_bytes(_TOKEN_BYTES).hex()
    addresses = shared_addresses(new.facts, member.facts)
    for port in (
        sorted(set(read_link_ports(read_cluster_conf(ports)).values())) if addresses else ()
    ):
        listen = TryDatagrams(role=Datagrams.LISTEN, port=port, token=token, wait_ms=LISTEN_MS)
        send = TryDatagrams(
            role=Datagrams.SEND, port=port, token=token, addresses=addresses, wait_ms=LISTEN_MS
        )
        (_, heard), _ = peers.ask([(new.name, listen), (member.name, send)], DatagramsTried)
        if isinstance(heard, DatagramsTried) and not (heard.heard or heard.problem):
            raise refusal(
                "port-closed",
                f"{new.name}: nothing from {member.name} arrives on Corosync's port {port}/udp",
                advice="\n".join(
                    f"  {line}" for line in firewall_lines(new.name, ((port, "udp"),))
                ),
            )
