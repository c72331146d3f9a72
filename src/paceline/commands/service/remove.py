"""`service remove`: stop a service and delete its resources, but never its data."""

from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.service.kinds import RECIPES
from paceline.commands.service.lookup import find_job
from paceline.model.errors import InvalidRequestError
from paceline.model.rights import Right


def remove(request: Request, ports: Ports) -> Outcome:
    """Delete the resources; the record goes with them, so an interrupted run can be repeated."""
    if len(request.arguments) != 1:
        raise UsageError()
    job, service = find_job(request, ports, request.arguments[0])
    job.steps.run("resource", "delete", *service.resources)
    recipe = RECIPES.get(service.kind)
    kept: list[str] = []
    try:
        kept += recipe.after_remove(job) if recipe and recipe.after_remove else ()
    except InvalidRequestError as error:
        request.findings.warn("cleanup-skipped", f"not all nodes were cleaned up: {error}")
    if job.steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    return Outcome(text="\n".join((f"Service '{service.name}' was removed.", *kept)))


COMMANDS = (
    Command(
        words="service remove",
        handler=remove,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<name>",
        options=("dry-run",),
        help="Stop a service and delete its resources. Its data is kept.",
        aliases=(Alias(words="service delete"),),
    ),
)
