"""`service add KIND`: check every node, prepare them, and configure the service in one change."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache, partial

from paceline.cib.names import check_id_form
from paceline.cib.options.service_meta import CheckMeta
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import has_id, parse_cib
from paceline.commands.peers.members import cluster_names
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import read_cib
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE, changes_line
from paceline.commands.request.unfenced import check_can_finish, configuring
from paceline.commands.request.waiting import check_wait
from paceline.commands.service.absent_nodes import for_adding, warn_of_units
from paceline.commands.service.addresses import with_interfaces
from paceline.commands.service.answers import NEEDS, all_options, declaration, read_answers
from paceline.commands.service.disk_fencing import check_fencing
from paceline.commands.service.firewall import offer_ports
from paceline.commands.service.kinds import (
    BUILT_IN,
    built_in_recipes,
    check_options,
    find_recipe_of,
    installed_recipes,
    recipes_named,
    refused_options,
    why_unavailable,
)
from paceline.commands.service.lookup import make_job
from paceline.commands.service.mounts import record_file_systems
from paceline.commands.service.needs import check_needs, check_needs_run, order_changes
from paceline.commands.service.parts import render
from paceline.commands.service.plugins import Kinds, load_plugins
from paceline.commands.service.prefer import check_preference, preference_changes
from paceline.commands.service.preflight import check_nodes
from paceline.commands.service.preparing import disable_units, prepare_nodes
from paceline.commands.service.preview import describe_result
from paceline.commands.service.recipe import Check, Job, Plan, Recipe, addresses_in
from paceline.commands.service.repeating import (
    UPDATE,
    already_exists,
    check_same_options,
    find_update,
    has_other_check,
    wants_update,
)
from paceline.commands.service.settings import (
    bans,
    correct_check,
    failover,
    group_settings,
    planned_check,
    record,
)
from paceline.commands.service.shared_options import (
    has_options,
    merge_declarations,
    possible_names,
    read_for,
)
from paceline.commands.service.state import (
    has_given_up,
    retry_failed_starts,
    wait_for_check,
    wait_until_running,
)
from paceline.commands.service.storage import check_new_storage
from paceline.commands.service.sync.choosing import advise_on_files, agree_on_files
from paceline.commands.service.take_over import (
    Found,
    agree_on_units,
    put_back,
    taking_over,
    was_serving,
)
from paceline.commands.service.unit_timeouts import with_unit_timeouts
from paceline.commands.service.update import update
from paceline.commands.service.verify import examine_standbys
from paceline.display.services import is_disabled
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.rights import Right
from paceline.model.service.services import FIRST_KINDS, Service
from paceline.services.checks.configured import make_check
from paceline.services.records import check_unambiguous, present_answers, read_services


def add(recipes: Sequence[Recipe], request: Request, ports: Ports) -> Outcome:
    """Add a service, finish adding it, or update it. `recipes` are those of its kind."""
    recipe = _choose_recipe(recipes, request, ports)
    request = read_for(recipe, request)
    check_options(recipe, request)
    check_wait(request, ports)
    is_update, change = wants_update(recipe, request), None
    if request.is_forced and not is_update:
        raise UsageError(f"--force is only for --{UPDATE}")
    job, service = _make_job(recipe, request, ports)
    if service is not None and is_update:
        change = find_update(recipe, job, service, cluster_names(ports))
    text = update(change, ports, announces_outage=True).text if change else _add(recipe, job)
    return Outcome(text=f"{text}\n{changes_line(request)}" if service or is_update else text)


def _add(recipe: Recipe, job: Job) -> str:
    request, ports, job = job.request, job.ports, for_adding(recipe, job)
    if not job.is_configured:
        check_needs(job)
        check_preference(recipe, job)
        check_needs_run(request, ports, job.answers[NEEDS.name].split(","), job.name)
        job = with_interfaces(job, addresses_in(job.answers))
    plan = _with_given_check(job, recipe.plan(job))
    found: Found = {}
    if job.is_configured:
        request.findings.stop_if_errors()
        request.progress(f"Service '{job.name}' is already configured.")
        offer_ports(job, plan)
        prepare_nodes(job, plan)
        disable_units(job, plan)
        retry_failed_starts(job.steps, job.ports, plan.resources)
    else:
        check_nodes(job, plan)
        request.findings.stop_if_errors()
        warn_of_units(job, plan)
        plan = agree_on_files(recipe, job, plan)
        found = _set_up(recipe, job, plan)
    if job.steps.is_dry_run:
        return DRY_RUN_NOTICE
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    if job.is_configured and wants_update(recipe, request) and is_disabled(view, plan.resources[0]):
        return f"Service '{job.name}' stays stopped."
    try:
        lines = [wait_until_running(job, plan.resources)]
    except InvalidRequestError as error:
        # After `prepare`, the units may no longer find their data as they left it.
        if was_serving(found) and plan.prepare is None and has_given_up(job, plan.resources):
            raise _undo(recipe, job, plan, found, error) from error
        raise
    record_file_systems(job, plan.resources)
    if plan.finish is not None:
        plan.finish()
    if not job.is_configured:
        correct_check(job, plan)
    lines += [wait_for_check(job, plan.resources[0]), examine_standbys(job)]
    lines += advise_on_files(recipe, job, plan)
    return "\n".join(filter(None, (*lines, *plan.notes)))


def _choose_recipe(recipes: Sequence[Recipe], request: Request, ports: Ports) -> Recipe:
    """Return the recipe that made the service, or else the first that takes the command line.

    Raises UsageError if the options belong to different recipes.
    """
    if len(recipes) == 1:
        return recipes[0]
    given = [x for x in request.options if any(has_options(each, (x,)) for each in recipes)]
    kind, services = recipes[0].kind, read_services(read_configuration(read_cib(ports)))
    named = (services.get(each) for each in possible_names(request) or (kind,))
    makers = [x for each in named if each for x in recipes if _has_made(x, each)]
    fitting = [each for each in (*makers, *recipes) if has_options(each, given)]
    if not fitting:
        raise UsageError(
            f"Paceline and another package both have the kind '{kind}', and neither has all of "
            f"these options: --{', --'.join(given)}"
        )
    complete = (each for each in fitting if each in makers or _is_complete(each, request))
    return next(complete, fitting[0])


def _has_made(recipe: Recipe, service: Service) -> bool:
    maker = find_recipe_of(service) if service.kind == recipe.kind else None
    return maker is not None and maker.is_of_plugin == recipe.is_of_plugin


def _is_complete(recipe: Recipe, request: Request) -> bool:
    with suppress(UsageError):
        has_required = all(request.has(each.name) for each in recipe.options if each.is_required)
        return has_required and len(read_for(recipe, request).arguments) <= 1
    return False


def _make_job(recipe: Recipe, request: Request, ports: Ports) -> tuple[Job, Service | None]:
    """Return the job, and the service if it exists."""
    if len(request.arguments) > 1:
        raise UsageError()
    root, nodes, options = read_cib(ports), cluster_names(ports), all_options(recipe)
    configuration = read_configuration(root)
    name = request.arguments[0] if request.arguments else ""
    answers = None
    if not name and recipe.default_name is not None:
        answers = read_answers(request, options, nodes, None)
        name = recipe.default_name(answers)
    name = name or recipe.kind
    if faults := check_id_form(name, "service name"):
        raise InvalidRequestError(*faults)
    check_unambiguous(configuration, name)
    service = read_services(configuration).get(name)
    if service is None and has_id(root, name):
        raise refusal(
            "name-in-use",
            f"the name '{name}' is already used in the configuration",
            advice=f"  Choose another: {request.program} service add {recipe.kind} NAME ...",
        )
    if service is not None:
        service = replace(service, answers=present_answers(configuration, service))
        _check_same_recipe(recipe, request, service)
        if not wants_update(recipe, request):
            check_same_options(recipe, request, service)
    if answers is None or service is not None:
        answers = read_answers(request, options, nodes, service.answers if service else None)
    return make_job(request, ports, name, answers, is_configured=service is not None), service


def _check_same_recipe(recipe: Recipe, request: Request, service: Service) -> None:
    if not _has_made(recipe, service):
        is_same_kind = service.kind == recipe.kind
        what = "the other recipe of its kind" if is_same_kind else f"kind {service.kind}"
        raise refusal(
            "service-exists",
            f"service '{service.name}' already exists, with {what}",
            advice=f"  Choose another name: {request.program} service add {recipe.kind} NAME ...",
        )


def _with_given_check(job: Job, plan: Plan) -> Plan:
    """Return the plan with the URL of `--check` in place of the recipe's."""
    if (url := job.request.value("check")) is None:
        return plan
    main = plan.resources[0]
    if fault := make_check(main, CheckMeta(url=url)).fault:
        raise refusal("invalid-check", f"invalid check: {fault}")
    if job.is_configured and has_other_check(job, main):
        raise already_exists(job.request, job.name, "without this check")
    planned = plan.check or Check("")
    check = Check(url, planned.host if url.startswith("http") else "", timeout=planned.timeout)
    return replace(plan, check=check, find_check=None)


def _set_up(recipe: Recipe, job: Job, plan: Plan) -> Found:
    settings = (
        *order_changes(job, plan),
        *bans(job, plan),
        *group_settings(job, plan),
        *failover(job, plan),
        *preference_changes(recipe, job, plan),
        record(recipe, job, plan, planned_check(plan)),
    )
    result = job.steps.check_configure((*render(*plan.parts), *settings))
    plan.check_result(result)
    check_fencing(recipe, job, plan, result)
    check_new_storage(job, plan, result)
    check_can_finish(job.ports, job.request.waits, [configuring(parse_cib(result))])
    found = agree_on_units(job, dict.fromkeys(job.nodes, (*plan.units, *plan.timers)))
    offer_ports(job, plan)
    # What can fail comes first: until its units are stopped, the old service is still up.
    prepare_nodes(job, plan)
    commands = (*render(*with_unit_timeouts(job, plan.parts)), *settings)
    with taking_over(job, found):
        if plan.prepare is None:
            job.steps.configure(commands)
    if plan.prepare is not None:  # From here on, the units may not find their data again.
        plan.prepare()
        job.steps.configure(commands)
    if job.steps.is_dry_run:
        job.request.progress("\n".join(describe_result(job, result)))
    return found


def _undo(
    recipe: Recipe, job: Job, plan: Plan, found: Found, error: InvalidRequestError
) -> InvalidRequestError:
    """Remove a service that does not start, and let its units run as before. Return the error."""
    job.request.progress(f"Service '{job.name}' does not start. Putting back what was found.")
    job.steps.run("resource", "delete", *plan.resources)
    if recipe.after_remove is not None:
        recipe.after_remove(replace(job, answers={**job.answers, **plan.detected}))
    put_back(job, found)
    causes = error.reports[0].message.partition("\n")[2]
    return refusal(
        "take-over-undone",
        f"service '{job.name}' did not start in the cluster, so it was removed, and "
        f"{', '.join(plan.units)} runs as before\n{causes}".rstrip(),
        advice=f"  To see the agents' output: {job.request.program} history\n"
        "  To try again after the fix: repeat this command",
    )


_COMMON_OPTIONS = (
    ("check=<url>", "URL of the end-to-end check, in place of the one that is chosen for you."),
    ("take-over[=yes|no]", "Stop and disable units that run outside the cluster, without asking."),
    ("open-ports[=yes|no]", "Open the service's port in firewalld or ufw, without asking."),
    (UPDATE, "If the service exists, change it to match this command line."),
    ("force", "With --update: go on if a new check fails now, or a new port is not found."),
    ("wait", "How long to wait for the service to run."),
    ("dry-run", "Show what would happen, without changing anything."),
)


def _command(recipe: Recipe, *hidden: Recipe) -> Command:
    """Declare a kind. The help leaves out a `hidden` recipe of the same name."""
    options = all_options(recipe)
    # The refused ones are declared to say why not.
    others = (*refused_options(recipe), *(x for each in hidden for x in each.options))
    declared = merge_declarations(map(declaration, (*options, *others)))
    own = {each.name for each in (*options, *others)}
    common = tuple(each for each in _COMMON_OPTIONS if each[0] not in own)
    described = (
        *(
            (declaration(x), f"{x.help}{f' (default: {x.default})' if x.default else ''}.")
            for x in options
        ),
        *common,
    )
    return Command(
        words=f"service add {recipe.kind}",
        handler=partial(add, (recipe, *hidden)),
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<name>]",
        options=(*declared, *(each for each, _ in common)),
        unlisted_options=tuple(x.name for x in others if not has_options(recipe, (x.name,))),
        help=recipe.help,
        details="All nodes are checked before anything is changed. The command waits until the "
        "service runs, and can be repeated after an interruption. With --update, an option that "
        "is left out is turned off or returns to its default, if 'service update' can do that. "
        "A repeated command, and any with --update, ends with the line 'Changes: none', "
        "'Changes: made' or, with --dry-run, 'Changes: needed'.",
        option_help=described,
    )


COMMANDS = tuple(map(_command, built_in_recipes()))


def installed_commands(words: Sequence[str]) -> tuple[Command, ...]:
    """Return COMMANDS, and those of other packages unless the words name a kind that none can have.

    Raises UsageError if they name a kind that cannot be used.
    """
    kind = words[2] if len(words) > 2 else ""
    if kind in FIRST_KINDS:
        return COMMANDS
    if kind in (kinds := load_plugins()).problems and kind not in BUILT_IN:
        raise UsageError(why_unavailable(kind))
    return _commands_of(kinds)


@lru_cache(maxsize=1)
def _commands_of(_kinds: Kinds) -> tuple[Command, ...]:
    return tuple(_command(*recipes_named(each.kind)) for each in installed_recipes())
