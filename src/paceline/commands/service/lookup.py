"""Find a configured service, and make the `Job` for it."""

from collections.abc import Mapping

from paceline.cib.parse.document import read_configuration
from paceline.commands.peers.hosts import Hosts
from paceline.commands.peers.members import cluster_names
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import read_cib
from paceline.commands.request.steps import Steps
from paceline.commands.service.recipe import Job
from paceline.model.configuration import Primitive
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.resource_tree import primitives_in
from paceline.model.service.services import Service
from paceline.services.records import check_unambiguous, present_answers, read_services


class _Answers(dict[str, str]):
    def __missing__(self, _name: str) -> str:
        return ""


def make_job(
    request: Request, ports: Ports, name: str, answers: Mapping[str, str], *, is_configured: bool
) -> Job:
    """Return the job for a service on the nodes that the answers name, or on all."""
    steps, named = Steps(request, ports), answers.get("nodes", "").split(",")
    members = cluster_names(ports)
    return Job(
        name=name,
        answers=_Answers(answers),
        nodes=tuple(node for node in members if node in named) or members,
        is_configured=is_configured,
        request=request,
        ports=ports,
        steps=steps,
        hosts=Hosts(request, ports, steps),
    )


def find_job(request: Request, ports: Ports, name: str) -> tuple[Job, Service]:
    """Return a configured service and its job. Raises InvalidRequestError."""
    configuration = read_configuration(read_cib(ports))
    check_unambiguous(configuration, name)
    services = read_services(configuration)
    if name not in services:
        raise unknown_service(request, name)
    service = services[name]
    answers = present_answers(configuration, service)
    return make_job(request, ports, name, answers, is_configured=True), service


def unknown_service(request: Request, name: str) -> InvalidRequestError:
    """Return the error for a name that no service has."""
    advice = f"  To list the services: {request.program} service list"
    return refusal("service-unknown", f"service '{name}' does not exist", advice=advice)


def configured_primitives(job: Job) -> list[Primitive]:
    """Return all primitives of the cluster."""
    return primitives_in(read_configuration(read_cib(job.ports)).resources)


def parameter_of(primitive: Primitive, name: str) -> str:
    """Return a parameter's first value, or ""."""
    pairs = (pair for each in primitive.parameters for pair in each.pairs)
    return next((value for key, value in pairs if key == name), "")
