"""Prepare a reinstalled node for the services that `service add` has made."""

from dataclasses import replace

from paceline.cib.features.services import read_services
from paceline.cib.parse.document import read_configuration
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import read_cib
from paceline.commands.service.kinds import RECIPES
from paceline.commands.service.lookup import make_job
from paceline.ports.host_calls import InspectHost, RunProgram


def refit_services(request: Request, ports: Ports, node: str) -> None:
    """Write the recipes' files on a node that is not running the cluster, and disable their units.

    Raises InvalidRequestError if the node lacks a service's software.
    """
    for service in read_services(read_configuration(read_cib(ports))).values():
        job = make_job(request, ports, service.name, service.answers, is_configured=True)
        if node not in job.nodes or service.kind not in RECIPES:
            continue
        plan = RECIPES[service.kind].plan(replace(job, nodes=(node,)))  # Others may be down.
        request.findings.stop_if_errors()
        for _, change in plan.changes:
            job.hosts.change(node, change)
        found = job.hosts.inspect((node,), InspectHost(units=plan.units))[node].units
        if units := [name for name, each in found.items() if each.is_enabled or each.is_active]:
            job.hosts.change(node, RunProgram(argv=("systemctl", "disable", "--now", *units)))
