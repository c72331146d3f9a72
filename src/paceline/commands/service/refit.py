"""Prepare a new or reinstalled node for the services that `service add` has made."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import has_id
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import read_cib
from paceline.commands.service.answers import NODES, plan_recorded
from paceline.commands.service.disk_fencing import examine_fencing
from paceline.commands.service.examining import for_one_node
from paceline.commands.service.firewall import offer_ports
from paceline.commands.service.kinds import find_recipe_of, get_recipe_of, why_unavailable
from paceline.commands.service.lookup import make_job, read_configured
from paceline.commands.service.mounts import check_new_node, find_mounts
from paceline.commands.service.preparing import disable_units, prepare_nodes
from paceline.commands.service.recipe import Job, ban
from paceline.foresight.fence_waits import primitives_of
from paceline.model.errors import InvalidRequestError
from paceline.model.findings import Findings
from paceline.model.reports import Report, Severity
from paceline.model.service.services import Service, ban_id
from paceline.services.records import check_unambiguous, present_answers, read_services, record_of


def refit_services(request: Request, ports: Ports, node: str) -> None:
    """Write the recipes' files on a node that is not running the cluster, and disable their units.

    Raises InvalidRequestError if the node lacks a service's software.
    """
    for service, job in _services(request, ports):
        if node in job.nodes:
            _refit(service, job, node)


def extend_services(request: Request, ports: Ports, node: str) -> None:
    """Prepare an added node before it starts, and ban the services that have their own nodes.

    Otherwise a probe would find the server that its package has started, and restart the service.
    The node need not have a service's software. Raises InvalidRequestError.
    """
    for service, job in _services(request, ports):
        if node not in job.nodes or get_recipe_of(service).has_fixed_nodes:
            root = read_cib(ports)
            if missing := [e for e in service.resources if not has_id(root, ban_id(e, node))]:
                job.steps.configure([ban(resource, node) for resource in missing])
            continue
        if why := _find_danger(service, job, node):
            others = ",".join(each for each in job.nodes if each != node)
            record = record_of(replace(service, answers={**service.answers, NODES.name: others}))
            bans = (ban(resource, node) for resource in service.resources)
            job.steps.configure([*bans, ("resource", "meta", service.resources[0], *record)])
            request.findings.warn(
                "service-not-prepared",
                f"service '{job.name}' is kept off {node}: {why}\n  Fix that, then run: "
                f"{request.program} service update {job.name} --nodes {others},{node}",
            )
            continue
        findings = Findings(is_forced=False)
        try:
            _refit(service, replace(job, request=replace(request, findings=findings)), node)
        except InvalidRequestError as error:
            why = _errors_in((*findings.reports, *error.reports))
            request.findings.warn(
                "service-not-prepared",
                f"service '{job.name}' cannot run on {node} yet: {why}\n"
                f"  Fix that, then run: {request.program} service add {service.kind} {job.name}",
            )


def _find_danger(service: Service, job: Job, node: str) -> str:
    """Return why the service's disk would not be safe with an added node, or ""."""
    recipe, configuration = get_recipe_of(service), read_configured(job)
    resources = primitives_of(configuration, service.resources)
    is_fixed = NODES.name not in {*recipe.changeable} - {*recipe.fixed_options(service.answers)}
    if is_fixed or not find_mounts(configuration, resources):
        return ""
    quiet = for_one_node(job, node)
    check_new_node(quiet, node, resources)
    examine_fencing(quiet, resources, service)
    return _errors_in(quiet.request.findings.reports)


def _errors_in(reports: Iterable[Report]) -> str:
    errors = (each for each in reports if each.severity is Severity.ERROR)
    return "; ".join(each.message for each in errors)


def _services(request: Request, ports: Ports) -> Iterator[tuple[Service, Job]]:
    configuration = read_configuration(read_cib(ports))
    for each in read_services(configuration).values():
        check_unambiguous(configuration, each.name)
        if find_recipe_of(each):
            answers = present_answers(configuration, each)
            yield each, make_job(request, ports, each.name, answers, is_configured=True)
        else:
            request.findings.warn(
                "service-not-prepared",
                f"the node was not prepared for service '{each.name}', because "
                f"{why_unavailable(each.kind)}",
            )


def _refit(service: Service, job: Job, node: str) -> None:
    job = job.on(node)  # The others may be down.
    plan = plan_recorded(get_recipe_of(service), job)
    job.request.findings.stop_if_errors()
    if plan.ports:
        offer_ports(job, plan)
    prepare_nodes(job, plan)
    disable_units(job, plan, stops=True)
