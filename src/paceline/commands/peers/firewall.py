"""Offer to open ports in the machines' firewalls."""

import shlex
from collections.abc import Callable, Mapping
from functools import partial

from paceline.commands.request.contract import Request
from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.steps import Steps
from paceline.model.host.firewall import opening_commands
from paceline.ports.setup_calls import MachineRead, OpenPorts


def offer_to_open(
    request: Request,
    steps: Steps,
    machines: Mapping[str, MachineRead],
    send: Callable[[str, OpenPorts], object],
    *,
    is_required: bool = False,
) -> None:
    """Open the ports that an active firewall has no rule for, if the user agrees.

    That `is_required` if the command itself fails on a closed port.
    """
    closed = {name: has for name, has in machines.items() if has.closed_ports}
    if not closed:
        return
    for name, has in closed.items():
        ports = ", ".join(has.closed_ports)
        request.progress(f"{name}: {has.firewall} is active, and has no rule for {ports}")
    question = "Open these ports?"
    if not ask_yes_no(request, "open-ports", question, default=True, is_required=is_required):
        request.progress("The firewall is left as it is. --open-ports would open the ports.")
        return
    for name, has in closed.items():
        commands = opening_commands(has.firewall, has.closed_ports)
        opening = partial(send, name, OpenPorts(ports=has.closed_ports))
        steps.do(f"{name}: {' && '.join(map(shlex.join, commands))}", opening)
