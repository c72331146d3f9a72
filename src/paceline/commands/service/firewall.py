"""Offer to open a service's ports on its nodes."""

from paceline.commands.peers.asking import ask_all
from paceline.commands.peers.firewall import offer_to_open
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.questions import is_granted
from paceline.commands.service.recipe import Job, Plan
from paceline.model.errors import InvalidRequestError
from paceline.ports.peers import PeerProblem
from paceline.ports.setup_calls import MachineRead, ReadMachine


def offer_ports(job: Job, plan: Plan) -> None:
    """Open the plan's ports where a firewall is active, if the user agrees.

    Raises InvalidRequestError.
    """
    request, peers = job.request, job.ports.open_peers()
    if not plan.ports:
        if is_granted(request, "open-ports"):
            request.findings.warn("no-port", "--open-ports opens nothing without --port")
        return
    ports = (*plan.ports, *plan.more_ports)
    call, found = ReadMachine(ports=tuple(f"{port}/tcp" for port in ports)), {}
    for node, answer in peers.ask([(node, call) for node in job.nodes], MachineRead):
        if isinstance(answer, PeerProblem):
            raise InvalidRequestError(report_problem(node, answer))
        found[node] = answer
    offer_to_open(request, job.steps, found, lambda *asked: ask_all(request, peers, [asked]))
