"""`service remove`: stop a service and delete its resources, but never its data."""

from paceline.commands.request.confirming import check_as_shown
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.service.hand_back import hand_back, plan_hand_back
from paceline.commands.service.kinds import find_recipe_of, get_recipe_of, why_unavailable
from paceline.commands.service.lookup import check_no_maintenance, find_job
from paceline.commands.service.needs import check_unneeded
from paceline.commands.service.recipe import HAND_BACK, Job
from paceline.commands.service.sync.configured import forget_generation
from paceline.display.status.view import find_resources, places, primitives
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.rights import Right
from paceline.model.service.services import ADDRESS_KIND, Service


def remove(request: Request, ports: Ports) -> Outcome:
    """Delete the resources; the record goes with them, so an interrupted run can be repeated."""
    if len(request.arguments) != 1:
        raise UsageError()
    job, service = _find_removable(request, ports)
    is_handed_back = request.has(HAND_BACK)
    planned = plan_hand_back(get_recipe_of(service), job, service) if is_handed_back else None
    is_asked = request.is_terminal and not job.steps.is_dry_run
    question = f"Stop service '{service.name}' and delete its resources? Its data is kept."
    if is_asked:
        if not ask_yes_no(request, "yes", question, default=False, is_required=True):
            raise refusal("not-confirmed", "nothing was changed")
        check_as_shown(service.resources, _find_removable(request, ports)[1].resources)
        planned = planned and plan_hand_back(get_recipe_of(service), job, service)
    delete = ("resource", "delete", *service.resources)
    job.steps.run(*delete)
    if job.steps.is_dry_run:
        request.progress(job.steps.forecast_of(*delete))
    else:
        forget_generation(job)
    recipe = find_recipe_of(service)
    if recipe is None:
        message = f"the nodes were not cleaned up, because {why_unavailable(service.kind)}"
        request.findings.warn("cleanup-skipped", message)
    kept: list[str] = []
    try:
        kept += recipe.after_remove(job) if recipe and recipe.after_remove else ()
    except InvalidRequestError as error:
        request.findings.warn("cleanup-skipped", f"not all nodes were cleaned up: {error}")
    started = hand_back(job, planned) if planned else []
    if job.steps.is_dry_run:
        return Outcome(text="\n".join((*(planned.notes if planned else ()), DRY_RUN_NOTICE)))
    if planned:
        kept += (*started, *planned.notes)
    elif service.built_in_kind != ADDRESS_KIND:
        kept.append("Its software stays stopped, and does not start at boot.")
    return Outcome(text="\n".join((f"Service '{service.name}' was removed.", *kept)))


def _find_removable(request: Request, ports: Ports) -> tuple[Job, Service]:
    job, service = find_job(request, ports, request.arguments[0])
    check_unneeded(job)
    check_no_maintenance(request, ports, service)
    _check_can_stop(job, service)
    return job, service


def _check_can_stop(job: Job, service: Service) -> None:
    """`resource delete` would leave an unmanaged or blocked resource running."""
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    for name in service.resources:
        for each in primitives(find_resources(view.resources, name)):
            if (each.is_blocked or not each.is_managed) and places(each):
                raise refusal(
                    "service-not-stoppable",
                    f"{each.id} is unmanaged, in maintenance or blocked, so it would keep running "
                    f"on {places(each)[0].node}; nothing was changed",
                    advice=f"  To see the reason and the fix: {job.request.program} why {each.id}",
                )


COMMANDS = (
    Command(
        words="service remove",
        handler=remove,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<name>",
        options=(HAND_BACK, "dry-run", "yes"),
        help="Stop a service and delete its resources. Its data is kept.",
        details="On a terminal it asks first, unless --yes is given. The software stays stopped "
        "and disabled. With --hand-back, its units are enabled and started as they were before "
        "'service add': on all nodes for a web server or a warm service, and otherwise only on the "
        "node that ran it last. A service with a disk or a replicated database is not started; "
        "the command says how to do that.",
        aliases=(Alias(words="service delete"),),
    ),
)
