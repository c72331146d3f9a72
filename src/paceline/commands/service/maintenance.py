"""`service maintenance` and `unmaintenance`: hand all parts of a service to the user, and back."""

from functools import partial

from paceline.cib.edit.resources import RESOURCE_TAGS, find_resource
from paceline.cib.edit.service_maintenance import mark_commanded
from paceline.cib.edit.temporary import META, add_marker
from paceline.cib.nvsets import set_values, update_first_set
from paceline.cib.options.service_meta import RESOURCES
from paceline.cib.tree import Element
from paceline.commands.problems.gather import gather
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request
from paceline.commands.request.edit import check_permitted, edit_cib, read_cib
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.request.temporary_change import Naming, Temporary, temporarily
from paceline.commands.request.waiting import check_wait, wait_for_change, wait_limit_ms
from paceline.commands.service.control import find_service
from paceline.commands.service.lookup import make_job
from paceline.commands.service.needs import find_needing
from paceline.commands.service.recipe import Job
from paceline.commands.service.state import wait_for_check
from paceline.display.services import is_disabled, serving_nodes
from paceline.display.status.view import find_resources, primitives
from paceline.model.errors import refusal
from paceline.model.health.problem import problem_id
from paceline.model.rights import Right
from paceline.model.service.services import Service
from paceline.model.temporary_change import Purpose
from paceline.model.values.booleans import is_true
from paceline.problems.finder import find_problems
from paceline.problems.maintenance import CODE
from paceline.services.maintenance import MAINTENANCE

RECOVERY_MS_MAX, LOOK_MS = 60_000, 2_000
"""How long a service that runs again may take to answer, before that counts as a fault."""


def maintenance(request: Request, ports: Ports) -> Outcome:
    """Set it on all parts in one change, and wait until their monitors have ended."""
    service = _find_whole(request, ports)
    edit_cib(request, ports, partial(_begin, service))
    if request.has("dry-run"):
        return Outcome(text=DRY_RUN_NOTICE)
    _wait(request, ports, service)
    for each in find_needing(ports, service.name):
        message = (
            f"service '{each.name}' needs '{service.name}', and stays under the cluster's control"
        )
        request.findings.warn("service-needed", message)
    return Outcome(
        text=f"Service '{service.name}' is in maintenance: the cluster does not start, stop, move "
        f"or recover it.\nTo end that: {request.program} service unmaintenance {service.name}"
    )


def unmaintenance(request: Request, ports: Ports) -> Outcome:
    """Probe all parts first, so that one that was left stopped is started and has not failed."""
    service = _find_whole(request, ports)
    name, main, end = service.name, service.resources[0], partial(_end, service)
    job = make_job(request, ports, name, service.answers, is_configured=True)
    if not any(map(_has_maintenance, _elements(read_cib(ports), service))):
        _warn_if_unmanaged(job, service)
        return Outcome(text=f"Service '{name}' has no maintenance of its own to end.")
    if request.has("dry-run"):
        edit_cib(request, ports, end)
        return Outcome(text=DRY_RUN_NOTICE)
    check_permitted(ports, end)
    _probe(job, service)

    def resume(root: Element, naming: Naming) -> None:
        end(root)
        for element in _elements(root, service)[:1]:
            add_marker(element, naming(main))

    with temporarily(
        request, ports, Temporary(Purpose.RESUME, f"the pause of the alerts for {name}", resume)
    ):
        _wait(request, ports, service)
        return Outcome(
            text=f"The maintenance of '{name}' has ended. {_recover(job, service)}".strip()
        )


def _find_whole(request: Request, ports: Ports) -> Service:
    """Return the named service. A user who cannot see all of it would change only a part."""
    service = find_service(request, ports)
    check_wait(request, ports)
    if ports.cib.read().is_partial:
        recorded = set_values(_elements(read_cib(ports), service)[0], META).get(RESOURCES, "")
        if set(recorded.split(",")) - {"", *service.resources}:
            raise refusal(
                "not-permitted",
                f"you may not read all resources of service '{service.name}'; nothing was changed",
                advice="  Ask an administrator for write permission on all of them.",
            )
    return service


def _elements(root: Element, service: Service) -> list[Element]:
    """Return the service's resources at every depth, the main one first."""
    tops = (find_resource(root, name) for name in service.resources)
    return [each for top in tops if top is not None for each in top.iter(*RESOURCE_TAGS)]


def _has_maintenance(element: Element) -> bool:
    return is_true(set_values(element, META).get(MAINTENANCE))


def _begin(service: Service, root: Element) -> str:
    """An inner resource's own value would override that of its group or clone."""
    for each in _elements(root, service):
        if each.get("id") in service.resources or MAINTENANCE in set_values(each, META):
            update_first_set(root, each, META, {MAINTENANCE: "true"})
    mark_commanded(root, service.resources[0])
    return ""


def _end(service: Service, root: Element) -> str:
    for each in filter(_has_maintenance, _elements(root, service)):
        update_first_set(root, each, META, {MAINTENANCE: ""})
    return ""


def _wait(request: Request, ports: Ports, service: Service) -> None:
    answer = wait_for_change(request, ports, wait_limit_ms(request), service.resources)
    if not answer.is_ok:
        raise refusal(
            "still-working",
            f"the change was made, but '{service.name}' has not settled: {answer.message}",
            advice=f"  To see on what: {request.program} overview",
        )


def _probe(job: Job, service: Service) -> None:
    """With a lost node, the service may be down, and its recovery must not wait for this."""
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    for name in () if any(each.is_unclean for each in view.nodes) else service.resources:
        if not (result := job.steps.read("resource", "refresh", name)).is_ok:
            why = result.err.partition("\n")[0].removeprefix("Error: ")
            message = f"{name} was not probed, so a part that is stopped counts as failed: {why}"
            job.request.findings.warn("not-probed", message)


def _warn_if_unmanaged(job: Job, service: Service) -> bool:
    """Say whether another setting still keeps the cluster from managing a part."""
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    tops = tuple(x for name in service.resources for x in find_resources(view.resources, name))
    if name := next((each.id for each in primitives(tops) if not each.is_managed), ""):
        message = f"{name} is still unmanaged. To see why: {job.request.program} why {name}"
        job.request.findings.warn("not-managed", message)
    return bool(name)


def _recover(job: Job, service: Service) -> str:
    """Wait until the service serves, and say how it stands. Raises InvalidRequestError."""
    view, main = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms()), service.resources[0]
    if _warn_if_unmanaged(job, service):
        return ""
    if is_disabled(view, main):
        return "It stays stopped."
    with job.request.waits.saying(f"'{service.name}' does not serve on all its nodes yet."):
        _wait_for_traces(job, service)
    nodes = serving_nodes(
        view_of_snapshot(job.ports.cib.read(), job.ports.now_ms()), service.resources
    )
    if not nodes:
        raise refusal(
            "service-not-running",
            f"the maintenance of '{service.name}' has ended, but it is not running",
            advice=f"  To see why: {job.request.program} overview",
        )
    return f"It is running on {', '.join(nodes)}.\n{wait_for_check(job, main)}"


def _wait_for_traces(job: Job, service: Service) -> None:
    """Wait until nothing is left that only the maintenance keeps from raising an alarm."""
    ports, own = job.ports, problem_id(CODE, service.resources[0])
    deadline_ms = ports.monotonic_ms() + RECOVERY_MS_MAX
    while ports.monotonic_ms() < deadline_ms:
        ports.pause(LOOK_MS)  # The checks of a service that has just started have no result yet.
        for each in (service, *find_needing(ports, service.name)):
            job.steps.read("service", "verify", each.name)
        problems = find_problems(gather(ports, ports.cib.read()))
        if not any(each.id == own and each.consequences for each in problems):
            return


COMMANDS = (
    Command(
        words="service maintenance",
        handler=maintenance,
        needs=Needs.CLUSTER,
        right=Right.WRITE,
        arguments="<name>",
        options=("wait", "dry-run"),
        help="Put all parts of a service in maintenance, so that you can work on it by hand.",
        details="It keeps running. The cluster does not monitor, start, stop, move or reload it, "
        "not even if its node fails. Its checks only observe, and send no alerts.",
    ),
    Command(
        words="service unmaintenance",
        handler=unmaintenance,
        needs=Needs.CLUSTER,
        right=Right.WRITE,
        arguments="<name>",
        options=("wait", "dry-run"),
        help="End the maintenance of a service, and wait until it answers.",
        details="All parts are probed first. Those that you have left stopped are started.",
    ),
)
