"""Check a service's options when another command than `service` changes its record.

`services.edited_options` judges the text and its effect. This adds what the recipe and the nodes
know, as `service update` would.

An unchanged export can look exactly like an edit: `pcs` had changed the resources, or a script has
been deleted since. Only the checkpoints tell them apart. A return to one is never refused.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace

from paceline.cib.parse.document import read_configuration
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import check_may_push
from paceline.commands.request.recent_past import kept_versions
from paceline.commands.service.answers import (
    all_options,
    changeable_of,
    find_recorded_problem,
    plan_recorded,
)
from paceline.commands.service.kinds import find_recipe_of
from paceline.commands.service.lookup import make_job
from paceline.commands.service.recipe import Plan, Recipe
from paceline.commands.service.user_commands import (
    find_literal_variables,
    find_refused,
    find_unmet_needs,
)
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.findings import Findings
from paceline.model.reports import Severity
from paceline.model.service import user_commands as names
from paceline.model.service.services import WARM
from paceline.ports.cib_store import CibSnapshot
from paceline.services.edited_options import (
    Edit,
    Fault,
    check_urls,
    find_edits,
    find_faults,
    is_like,
    may_have_edits,
)

CODE = "service-options-edited"
CHECKPOINT_BYTES_MAX = 100 << 20
"""All of a node's 100 checkpoints, up to a thousand resources or so."""


def check_edits(request: Request, ports: Ports, before: CibSnapshot, after: bytes) -> None:
    """Refuse a change whose service options would be misread, or would have no effect."""
    if before.is_partial or not may_have_edits(before.document, after):
        return
    try:
        check_may_push(ports, before, after)  # Nobody learns about files without the right.
        edits = [*find_edits(read_configuration(before.document), read_configuration(after))]
    except InvalidRequestError:
        return  # The push says why.
    told = request.findings.reports
    for fault in (x for each in edits for x in _judge(request, ports, each)):
        if any(fault.message in each.message for each in told):
            continue
        if fault.is_warning:
            request.findings.warn(CODE, "\n".join(filter(None, (fault.message, fault.advice))))
        else:
            request.findings.error(CODE, fault.message, advice=fault.advice, is_forceable=True)
    request.findings.stop_if_errors()


def _judge(request: Request, ports: Ports, edit: Edit) -> list[Fault]:
    faults = _faults(request, ports, edit)
    if not all(each.is_warning for each in faults) and _is_return(ports, edit):
        return [replace(each, is_warning=True) for each in faults]
    return faults


def _is_return(ports: Ports, edit: Edit) -> bool:
    with suppress(InvalidRequestError, OSError):
        kept = kept_versions(ports, CHECKPOINT_BYTES_MAX)
        return any(is_like(edit, read_configuration(document)) for _, document in kept)
    return False


def _faults(request: Request, ports: Ports, edit: Edit) -> list[Fault]:
    faults = find_faults(edit)
    recipe = find_recipe_of(edit.service) or find_recipe_of(edit.old or edit.service)
    if recipe is None or not all(each.option for each in faults):
        return faults
    if any(each.is_guess and not each.is_warning for each in faults):
        guessed = [each.option for each in faults if each.is_guess]
        if not _would_change(request, ports, recipe, edit, guessed):
            why = "is only recorded: no resource or constraint changes with it"
            faults = [
                replace(x, message=edit.fault(x.option, why).message, is_warning=True)
                if x.is_guess
                else x
                for x in faults
            ]
    by_option = {x.option: _with_advice(recipe, edit, x) for x in faults}
    by_option |= {x.option: x for x in _recipe_faults(recipe, edit)}
    if all(each.is_warning for each in by_option.values()):
        return [*by_option.values(), *_command_faults(request, ports, edit)]
    return [*by_option.values()]


def _would_change(
    request: Request, ports: Ports, recipe: Recipe, edit: Edit, options: list[str]
) -> bool:
    """Say whether `service update` would change the configuration for these options, or refuse.

    If it would not, the file may be an unchanged export. So it may if the nodes cannot be asked.
    """
    service, old = edit.service, edit.old or edit.service
    former = {**service.answers, **{each: old.answers.get(each, "") for each in options}}
    before, old_errors = _try_plan(request, ports, recipe, service.name, former)
    if before is None:
        return False
    after, errors = _try_plan(request, ports, recipe, service.name, service.answers)
    if after is None or after.parts != before.parts or errors - old_errors:
        return True
    urls = check_urls(edit.after, service)
    has_own_check = before.check.url in urls if before.check else not urls
    return has_own_check and after.check != before.check


def _try_plan(
    request: Request, ports: Ports, recipe: Recipe, name: str, answers: Mapping[str, str]
) -> tuple[Plan | None, set[str]]:
    """Return the plan for some options and the codes of its errors. Nothing is reported."""
    quiet = replace(request, findings=Findings(is_forced=False))
    try:
        plan = plan_recorded(recipe, make_job(quiet, ports, name, answers, is_configured=True))
    except (InvalidRequestError, UnreachableError):
        return None, set()
    return plan, {each.code for each in quiet.findings.reports if each.severity is Severity.ERROR}


def _with_advice(recipe: Recipe, edit: Edit, fault: Fault) -> Fault:
    fixed = recipe.fixed_options((edit.old or edit.service).answers)
    if fault.option in changeable_of(recipe) and fault.option not in fixed:
        return fault
    advice = "  To change it, remove the service, which keeps its data, and add it again."
    return replace(fault, advice=advice)


def _recipe_faults(recipe: Recipe, edit: Edit) -> Iterator[Fault]:
    options = {each.name: each for each in all_options(recipe)}
    # An export may come from a cluster with another version of the package.
    warns = recipe.is_of_plugin and edit.old is None
    for name, value in edit.changed.items():
        if name not in options and name != WARM and value:
            fault = edit.fault(name, f"is unknown to the kind '{recipe.kind}'", warns=warns)
            advice = f"  To see its options: paceline service add {recipe.kind} --help"
            yield replace(fault, advice=advice)
        elif name in options and (problem := find_recorded_problem(options[name], value)):
            fault = edit.fault(name, f"is invalid: {problem}", warns=warns)
            yield _with_advice(recipe, edit, fault)


def _command_faults(request: Request, ports: Ports, edit: Edit) -> Iterator[Fault]:
    """The scripts of a service that is new to the cluster may be installed afterwards."""
    service = edit.service
    given = [name for name, value in edit.changed.items() if value]
    if service.built_in_kind not in names.KINDS:
        return
    job = make_job(request, ports, service.name, service.answers, is_configured=True)
    for message in find_unmet_needs(job, given):
        message = f"service '{service.name}': {message}"
        yield Fault(message=message, advice="", is_warning=edit.old is None)
    for message in find_literal_variables(job, given):
        yield Fault(message=f"service '{service.name}': {message}", advice="", is_warning=True)
    if names.CHECK_USER in given:
        given.append(names.CHECK_COMMAND)
    try:
        refused = [*find_refused(job, [each for each in names.COMMANDS if each in given])]
    except (InvalidRequestError, UnreachableError, ValueError):
        message = f"the commands of service '{service.name}' could not be examined on all nodes"
        advice = f"  To do that later: paceline service verify {service.name}"
        yield Fault(message=message, advice=advice, is_warning=True)
        return
    for each in refused:
        message = f"service '{service.name}': {each.message}"
        yield Fault(message=message, advice=each.advice, is_warning=edit.old is None)
