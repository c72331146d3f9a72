"""`service add KIND`: check every node, prepare them, and configure the service in one change."""

from dataclasses import replace
from functools import partial

from paceline.cib.edit.remote_nodes import guest_nodes, remote_nodes
from paceline.cib.features.services import (
    check_unambiguous,
    failover_rule,
    read_services,
    record_of,
    why_check_cannot_move,
)
from paceline.cib.features.stickiness import STICKINESS, has_default_stickiness
from paceline.cib.names import check_id_form
from paceline.cib.options.service_meta import CHECK
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import has_id
from paceline.commands.peers.members import cluster_names
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import read_cib
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.request.waiting import check_wait
from paceline.commands.service.answers import NODES, declaration, read_answers
from paceline.commands.service.firewall import offer_ports
from paceline.commands.service.kinds import RECIPES
from paceline.commands.service.lookup import make_job
from paceline.commands.service.preflight import check_nodes
from paceline.commands.service.recipe import Job, Plan, Recipe, Words, ban
from paceline.commands.service.state import (
    has_given_up,
    retry_failed_starts,
    wait_for_check,
    wait_until_running,
)
from paceline.commands.service.take_over import (
    Found,
    agree_on_units,
    put_back,
    take_over,
    was_serving,
)
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.rights import Right
from paceline.model.services import Service
from paceline.ports.host_calls import InspectHost, RunProgram

GROUP_STICKINESS = 100
"""The usual value: it outweighs an even spread and a mild preference, but not `resource move`."""


def add(recipe: Recipe, request: Request, ports: Ports) -> Outcome:
    """Add a service, or finish adding it."""
    check_wait(request, ports)
    job = _make_job(recipe, request, ports)
    plan = recipe.plan(job)
    found: Found = {}
    if job.is_configured:
        request.findings.stop_if_errors()
        request.progress(f"Service '{job.name}' is already configured.")
        _prepare_new_nodes(job, plan)
        retry_failed_starts(job, plan.resources)
    else:
        found = _set_up(recipe, job, plan)
    if job.steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    try:
        lines = [wait_until_running(job, plan.resources)]
    except InvalidRequestError as error:
        # After `prepare`, the units may no longer find their data as they left it.
        if was_serving(found) and plan.prepare is None and has_given_up(job, plan.resources):
            raise _undo(recipe, job, plan, found, error) from error
        raise
    if plan.finish is not None:
        plan.finish()
    if plan.check:
        lines.append(wait_for_check(job, plan.resources[0]))
    return Outcome(text="\n".join(filter(None, (*lines, *plan.notes))))


def _make_job(recipe: Recipe, request: Request, ports: Ports) -> Job:
    if len(request.arguments) > 1:
        raise UsageError()
    root, nodes, options = read_cib(ports), cluster_names(ports), (*recipe.options, NODES)
    configuration = read_configuration(root)
    name = request.arguments[0] if request.arguments else ""
    answers = None
    if not name and recipe.default_name is not None:
        answers = read_answers(request, options, nodes, {})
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
        _check_same(recipe, request, service)
    if answers is None or service is not None:
        answers = read_answers(request, options, nodes, service.answers if service else {})
    return make_job(request, ports, name, answers, is_configured=service is not None)


def _check_same(recipe: Recipe, request: Request, service: Service) -> None:
    """Refuse to repeat `add` with other options: they would be ignored."""
    differences = [f"kind {service.kind}"] * (service.kind != recipe.kind)
    for option in (*recipe.options, NODES):
        given, saved = request.value(option.name), service.answers.get(option.name, "")
        if option.is_saved and given is not None and (given or "yes") != saved:
            differences.append(f"--{option.name} {saved}" if saved else f"no --{option.name}")
    if differences:
        raise refusal(
            "service-exists",
            f"service '{service.name}' already exists, with {', '.join(differences)}",
            advice=f"  Give the new service another name, or remove this one first: "
            f"{request.program} service remove {service.name}",
        )


def _set_up(recipe: Recipe, job: Job, plan: Plan) -> Found:
    hosts = check_nodes(job, plan)
    job.request.findings.stop_if_errors()
    commands = (
        *plan.commands,
        *_bans(job, plan),
        *_stickiness(job, plan),
        *_failover(job, plan),
        _record(recipe, job, plan),
    )
    job.steps.check_configure(commands)
    found = agree_on_units(job, hosts)
    offer_ports(job, plan)
    # What can fail comes first: until its units are stopped, the old service is still up.
    for node, change in plan.changes:
        job.hosts.change(node, change)
    take_over(job, found)
    if plan.prepare is not None:
        plan.prepare()
    job.steps.configure(commands)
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


def _prepare_new_nodes(job: Job, plan: Plan) -> None:
    """Prepare nodes that joined later. Units are not stopped: the cluster may be running them."""
    offer_ports(job, plan)
    for node, change in plan.changes:
        job.hosts.change(node, change)
    for node, host in job.inspect(InspectHost(units=plan.units)).items() if plan.units else ():
        if enabled := [name for name, unit in host.units.items() if unit.is_enabled]:
            job.hosts.change(node, RunProgram(argv=("systemctl", "disable", *enabled)))


def _bans(job: Job, plan: Plan) -> list[Words]:
    """Keep the service off the other nodes."""
    root = read_cib(job.ports)
    remote = (each.name for each in (*remote_nodes(root), *guest_nodes(root)))
    others = [node for node in (*cluster_names(job.ports), *remote) if node not in job.nodes]
    return [ban(resource, node) for node in others for resource in plan.resources]


def _stickiness(job: Job, plan: Plan) -> list[Words]:
    """Keep the service's group where it runs: each move is an outage. The user's default wins."""
    if not _is_group(job, plan) or has_default_stickiness(read_configuration(read_cib(job.ports))):
        return []
    return [("resource", "meta", job.name, f"{STICKINESS}={GROUP_STICKINESS}")]


def _failover(job: Job, plan: Plan) -> list[Words]:
    """Let the check move the service's group."""
    if not plan.check or plan.resources[0] != job.name or not _is_group(job, plan):
        return []
    is_refused = why_check_cannot_move(read_configuration(read_cib(job.ports)), job.name)
    return [] if is_refused else [failover_rule(job.name)]


def _is_group(job: Job, plan: Plan) -> bool:
    return any(words[-2:] == ("group", job.name) for words in plan.commands)


def _record(recipe: Recipe, job: Job, plan: Plan) -> Words:
    names = (each.name for each in (*recipe.options, NODES) if each.is_saved)
    answers = {name: plan.detected.get(name, job.answers[name]) for name in names}
    service = Service(name=job.name, kind=recipe.kind, resources=plan.resources, answers=answers)
    check = (f"{CHECK}={plan.check}",) if plan.check else ()
    return ("resource", "meta", plan.resources[0], *record_of(service), *check)


def _command(recipe: Recipe) -> Command:
    options = (*recipe.options, NODES)
    described = (
        f"--{each.name}: {each.help}{f' (default: {each.default})' if each.default else ''}."
        for each in options
    )
    return Command(
        words=f"service add {recipe.kind}",
        handler=partial(add, recipe),
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<name>]",
        options=(
            *map(declaration, options),
            "take-over[=yes|no]",
            "open-ports[=yes|no]",
            "wait",
            "dry-run",
        ),
        help=recipe.help,
        details=" ".join(described) + " --take-over: Stop and disable units that run outside the "
        "cluster, without asking. --open-ports: Open the service's port in firewalld or ufw, "
        "without asking. All nodes are checked before anything is changed. The command "
        "waits until the service runs, and can be repeated after an interruption.",
    )


COMMANDS = tuple(map(_command, RECIPES.values()))
