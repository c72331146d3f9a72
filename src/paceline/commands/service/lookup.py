"""Find a configured service, and make the `Job` for it."""

from collections.abc import Mapping
from dataclasses import replace
from functools import lru_cache

from paceline.cib.parse.document import read_configuration
from paceline.commands.peers.hosts import Hosts
from paceline.commands.peers.members import cluster_names
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import read_cib
from paceline.commands.request.steps import Steps
from paceline.commands.service.recipe import Job
from paceline.model.configuration import Configuration, Primitive
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.resource_tree import primitives_in
from paceline.model.service.services import Service
from paceline.services.maintenance import is_in_maintenance
from paceline.services.records import check_unambiguous, present_answers, read_services


class _Answers(dict[str, str]):
    def __missing__(self, _name: str) -> str:
        return ""


def make_job(
    request: Request, ports: Ports, name: str, answers: Mapping[str, str], *, is_configured: bool
) -> Job:
    """Return the job for a service on the nodes that the answers name, or on all."""
    steps = Steps(request, ports)
    job = Job(
        name=name,
        answers={},
        nodes=cluster_names(ports),
        is_configured=is_configured,
        request=request,
        ports=ports,
        steps=steps,
        hosts=Hosts(request, ports, steps),
    )
    return narrow_job(job, name, answers)


def narrow_job(job: Job, name: str, answers: Mapping[str, str]) -> Job:
    """Return the job for one service, from a job for all nodes."""
    named = answers.get("nodes", "").split(",")
    nodes = tuple(node for node in job.nodes if node in named) or job.nodes
    return replace(job, name=name, answers=_Answers(answers), nodes=nodes)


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


def check_no_maintenance(request: Request, ports: Ports, service: Service) -> None:
    """Raise InvalidRequestError if the service is in maintenance."""
    if is_in_maintenance(_read_configuration(ports.cib.read().document), service):
        raise refusal(
            "not-managed",
            f"service '{service.name}' is in maintenance, so nothing was changed",
            advice=f"  To end that: {request.program} service unmaintenance {service.name}",
        )


def unknown_service(request: Request, name: str) -> InvalidRequestError:
    """Return the error for a name that no service has."""
    advice = f"  To list the services: {request.program} service list"
    return refusal("service-unknown", f"service '{name}' does not exist", advice=advice)


def configured_primitives(job: Job) -> tuple[Primitive, ...]:
    """Return all primitives of the cluster."""
    return _read_primitives(job.ports.cib.read().document)


def read_configured(job: Job) -> Configuration:
    """Return the cluster's configuration."""
    return _read_configuration(job.ports.cib.read().document)


@lru_cache(maxsize=1)
def _read_configuration(document: bytes) -> Configuration:
    return read_configuration(document)


@lru_cache(maxsize=1)  # An examination asks several times for each service.
def _read_primitives(document: bytes) -> tuple[Primitive, ...]:
    return tuple(primitives_in(_read_configuration(document).resources))


def parameter_of(primitive: Primitive, name: str) -> str:
    """Return a parameter's first value, or ""."""
    pairs = (pair for each in primitive.parameters for pair in each.pairs)
    return next((value for key, value in pairs if key == name), "")
