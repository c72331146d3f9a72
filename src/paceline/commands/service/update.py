"""`service update`: change a service's addresses, port, nodes or check, everywhere and at once.

The recipe plans the service as it was recorded and as it shall be, and only the difference is
applied. So what the user has changed with `pcs` is kept.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from urllib.parse import urlsplit

import msgspec

from paceline.cib.options.service_meta import CheckMeta, check_attributes
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.commands.peers.members import cluster_names
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import read_cib
from paceline.commands.request.options import EVERYWHERE, option_name
from paceline.commands.request.own_reads import OVERTAKEN
from paceline.commands.request.questions import is_granted
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.request.unfenced import check_can_finish, configuring
from paceline.commands.request.waiting import check_wait
from paceline.commands.service.absent_nodes import (
    check_files_stay,
    for_updating,
    with_known_interfaces,
)
from paceline.commands.service.addresses import find_network_problem, with_interfaces
from paceline.commands.service.answers import (
    NEEDS,
    NODES,
    WITHOUT_FENCING,
    all_options,
    changeable_of,
    declaration,
    plan_recorded,
    read_answers,
)
from paceline.commands.service.cleanup import remove_files
from paceline.commands.service.control import check_managed
from paceline.commands.service.differences import (
    has_same_structure,
    idle_interval_changes,
    resource_changes,
)
from paceline.commands.service.disk_fencing import check_fencing, has_new_data
from paceline.commands.service.examining import for_one_node
from paceline.commands.service.firewall import offer_ports
from paceline.commands.service.kinds import (
    built_in_recipes,
    check_options,
    get_recipe_of,
    recipes_named,
)
from paceline.commands.service.lookup import (
    configured_primitives,
    find_job,
    make_job,
    read_configured,
)
from paceline.commands.service.needs import check_needs, check_needs_run, order_changes
from paceline.commands.service.parts import Words, resources_in
from paceline.commands.service.plugins import Kinds, load_plugins
from paceline.commands.service.prefer import check_preference, preference_changes
from paceline.commands.service.preflight import check_nodes, check_unused_ports
from paceline.commands.service.preparing import prepare_nodes
from paceline.commands.service.preview import announce_outage, describe_result
from paceline.commands.service.recipe import (
    ADDRESS,
    MORE_ADDRESSES,
    Check,
    Job,
    Plan,
    Recipe,
    address_of,
    addresses_in,
)
from paceline.commands.service.settings import bans, correct_check, failover, planned_check, record
from paceline.commands.service.shared_options import (
    has_options,
    merge_declarations,
    possible_names,
    read_for,
)
from paceline.commands.service.state import wait_for_check, wait_until_running, wait_until_settled
from paceline.commands.service.storage import check_new_nodes
from paceline.commands.service.sync.configured import forget_generation
from paceline.commands.service.take_over import Found, agree_on_units, taking_over
from paceline.commands.service.unit_timeouts import with_unit_timeouts
from paceline.commands.service.user_commands import try_new_check
from paceline.commands.service.verify import examine_standbys
from paceline.display.services import is_disabled, serving_nodes
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.rights import Right
from paceline.model.service.check_settings import ServiceCheck, parse_target
from paceline.model.service.services import Service
from paceline.ports.host_calls import InspectHost
from paceline.services.checks.configured import make_check, read_all_checks
from paceline.services.maintenance import is_in_maintenance
from paceline.services.records import read_services

_COMMON = ("check=<url>", "take-over[=yes|no]", "open-ports[=yes|no]", "wait", "dry-run", "force")
"""The options that are no answers of a recipe."""
_ADD_AGAIN = "  Remove the service, which keeps its data, and add it again."


def update(request: Request, ports: Ports, *, announces_outage: bool = False) -> Outcome:
    """Change a service. Without options, make its parts agree with its present address."""
    request, recipe = _read_request(request, ports)
    before, service = find_job(request, ports, request.arguments[0])
    _check_changeable(recipe, request, service)
    is_paused = is_in_maintenance(read_configured(before), service)
    # A new check or need is the only change that the cluster need not carry out.
    if not is_paused or {*_changed_options(request)} - {NEEDS.name}:
        check_managed(request, ports, service)
    answers = read_answers(request, all_options(recipe), cluster_names(ports), before.answers)
    job = make_job(request, ports, service.name, answers, is_configured=True)
    _check_needs(job, service)
    check_preference(recipe, job)
    job = for_updating(recipe, job, before, _changed_options(request))
    had = {each.partition("/")[0] for each in addresses_in(before.answers)}
    job = with_interfaces(job, [x for x in addresses_in(answers) if x.partition("/")[0] not in had])
    job = with_known_interfaces(job) if job.absent else job
    recorded = make_job(request, ports, service.name, service.answers, is_configured=True)
    quiet = for_one_node(recorded, job.nodes[0])
    old = plan_recorded(recipe, replace(quiet, nodes=job.nodes, all_nodes=job.all_nodes))
    plan = recipe.plan(job)
    check_files_stay(job, old, plan)
    if plan.resources == old.resources:  # Some may have been deleted by hand.
        plan = replace(plan, resources=service.resources)
    is_port_new = answers.get("port", "") != before.answers["port"]
    added = _check_changes(job, plan, before, is_port_new=is_port_new)
    try_new_check(recipe, job, service)
    adjusting = (*(plan.adjust() if plan.adjust else ()), *plan.switch())
    locations = (
        *(bans(job, plan) if request.has("nodes") or plan.resources != service.resources else ()),
        *preference_changes(recipe, job, plan),
    )
    commands = (
        *adjusting,
        *_resource_changes(job, old, plan),
        *idle_interval_changes(plan.parts, read_configured(job)),
        *order_changes(job, plan, service, adjusting),
        # Deletions come first, because a new constraint replaces another for the same node.
        *sorted(locations, key=lambda words: words[1] != "delete"),
        *(failover(job, plan) if not had or (plan.check and not old.check) else ()),
        record(recipe, job, plan, _change_checks(job, plan, old, before, recorded)),
    )
    result = job.steps.check_configure(commands)
    plan.check_result(result)
    if added or request.has(WITHOUT_FENCING.name) or has_new_data(job, plan, result):
        check_fencing(recipe, job, plan, result)
    check_can_finish(job.ports, job.request.waits, [configuring(parse_cib(result))])
    timers = tuple(each for each in plan.timers if each not in old.timers)
    found = agree_on_units(
        job, {node: (*plan.units, *plan.timers) if node in added else timers for node in job.nodes}
    )
    if announces_outage and not job.steps.is_dry_run:
        announce_outage(job, result)
    _apply(job, plan, commands, found, offers_ports=is_port_new or bool(added))
    if job.steps.is_dry_run:
        lines = [*describe_result(job, result), *job.steps.forecast()]
        if is_port_new and _needs_restart(job, plan):
            lines.append(f"Then {job.name} would be restarted, to listen on its new port.")
        return Outcome(text="\n".join((*lines, DRY_RUN_NOTICE)))
    if plan.synced.is_off and not old.synced.is_off:
        forget_generation(job)
    if is_paused:
        return Outcome(text=f"Service '{job.name}' was updated. It stays in maintenance.")
    if plan.obsolete_files:
        # A unit needs its file until it has stopped, and its resource is only in the old plan.
        wait_until_settled(job, (*plan.resources, *resources_in(old.parts)))
        remove_files(job, plan.obsolete_files)
    return Outcome(text="\n".join(filter(None, _finish(job, plan, is_port_new=is_port_new))))


def _read_request(request: Request, ports: Ports) -> tuple[Request, Recipe]:
    """Return the service's recipe, and the request with the options as that declares them."""
    if not 1 <= len(request.arguments) <= 1 + len(request.bare_options):
        raise UsageError()
    check_wait(request, ports)
    services = read_services(read_configuration(read_cib(ports)))
    names = possible_names(request)
    name = next(filter(services.__contains__, names), names[0])
    recipe = _find_recipe(*find_job(request, ports, name))
    if (request := read_for(recipe, request)).arguments != (name,):
        raise UsageError()
    return request, recipe


def _find_recipe(job: Job, service: Service) -> Recipe:
    """A package's kind `address` may have made just what the built-in one makes, in release 0.5.0.

    Then only the options of an update show whose service it is.
    """
    recipe, changed = get_recipe_of(service), _changed_options(job.request)
    if recipe.is_of_plugin or has_options(recipe, changed):
        return recipe
    other = recipes_named(service.kind)[0]
    recorded = (x.name for x in other.options if x.is_saved and (x.is_required or x.default))
    if not has_options(other, (*changed, *service.answers)) or {*recorded} - {*service.answers}:
        return recipe
    planned = resources_in(plan_recorded(other, for_one_node(job, job.nodes[0])).parts)
    return other if planned.keys() <= {each.id for each in configured_primitives(job)} else recipe


def _check_changeable(recipe: Recipe, request: Request, service: Service) -> None:
    check_options(recipe, request)
    for name in _changed_options(request):
        if not has_options(recipe, (name,)):
            raise refusal(
                "not-changeable",
                f"--{name} of service '{service.name}' cannot be changed: the kind "
                f"'{recipe.kind}' has no such option",
                advice=f"  To see its options: {request.program} service add {recipe.kind} --help",
            )
        if name not in changeable_of(recipe) or name in recipe.fixed_options(service.answers):
            raise refusal(
                "not-changeable",
                f"--{name} of service '{service.name}' cannot be changed",
                advice=_ADD_AGAIN,
            )


def _check_needs(job: Job, service: Service) -> None:
    """Most changes restart or move the service, which a needed service that is down would block."""
    check_needs(job)
    if not job.answers[NEEDS.name] or {*_changed_options(job.request)} <= {NEEDS.name}:
        return
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    if serving_nodes(view, service.resources):
        check_needs_run(job.request, job.ports, job.answers[NEEDS.name].split(","), job.name)


def _changed_options(request: Request) -> list[str]:
    others = {*map(option_name, _COMMON), *EVERYWHERE}
    return [name for name in request.options if name not in others]


def _check_changes(job: Job, plan: Plan, before: Job, *, is_port_new: bool) -> list[str]:
    """Return the nodes that are new to the service. Raises InvalidRequestError."""
    added = [node for node in job.nodes if node not in before.nodes]
    for node, host in check_nodes(job.on(*added), plan).items() if added else ():
        for problem in (find_network_problem(x, node, host) for x in addresses_in(job.answers)):
            if problem:
                job.error("bad-address", problem)
    check_new_nodes(job, plan, added)
    wanted = InspectHost(units=plan.units, with_network=True)
    for node, host in job.inspect(wanted).items() if is_port_new else ():
        others = tuple(each for each in host.listeners if each.program not in plan.programs)
        if node not in added:
            check_unused_ports(job, plan, node, msgspec.structs.replace(host, listeners=others))
    job.request.findings.stop_if_errors()
    return added


def _resource_changes(job: Job, old: Plan, new: Plan) -> Iterator[Words]:
    is_same = has_same_structure(old.cold_parts or old.parts, new.cold_parts or new.parts)
    if new.adjust is None and not is_same:
        raise refusal(
            "not-changeable",
            f"this change of service '{job.name}' needs other agents, operations, groups, clones "
            "or constraints, which an update cannot apply",
            advice=_ADD_AGAIN,
        )
    present = {str(each.id): each for each in configured_primitives(job)}
    known = {*present, *resources_in(old.parts)}
    return resource_changes(
        old.parts, with_unit_timeouts(job, new.parts, except_for=known), present
    )


def _change_checks(job: Job, plan: Plan, old: Plan, before: Job, recorded: Job) -> dict[str, str]:
    """Return the meta attributes of the checks that change."""
    main = plan.resources[0]
    checks = read_all_checks(read_configuration(read_cib(job.ports))).get(main, ())
    changes = {
        check_attributes(each.name).url: url
        for each in checks
        if each.url
        and not each.fault
        and (url := _carry_along(each, job, plan, before, recorded)) != each.url
    }
    first = next((each for each in checks if not each.name), None)
    if (given := job.request.value("check")) is not None:
        return changes | _replace_url(job, main, first, given)
    return changes if first or old.check else changes | planned_check(plan)


def _carry_along(check: ServiceCheck, job: Job, plan: Plan, before: Job, recorded: Job) -> str:
    """Return a check's URL after the update. One that asks a virtual IP follows the service."""
    target, parts = parse_target(check.url), urlsplit(check.url)
    if target.host not in _hosts(before) | _hosts(recorded) or not address_of(job):
        return check.url
    stays = target.host in _hosts(job) and target.host != address_of(before).lower()
    host, port, scheme = target.host if stays else address_of(job), parts.port, parts.scheme
    is_at_port = not check.name or str(target.port) == before.answers["port"]
    if plan.check and is_at_port and job.answers["port"] != before.answers["port"]:
        planned = parse_target(plan.check.url)
        port = planned.port
        if scheme.startswith("http") and planned.scheme.startswith("http"):
            scheme = planned.scheme
    netloc = (f"[{host}]" if ":" in host else host) + (f":{port}" if port else "")
    return parts._replace(scheme=scheme, netloc=netloc).geturl()


def _hosts(job: Job) -> set[str]:
    return {each.partition("/")[0].lower() for each in addresses_in(job.answers)}


def _replace_url(job: Job, main: str, present: ServiceCheck | None, url: str) -> dict[str, str]:
    names, kept = check_attributes(), present if url.startswith("http") else None
    check = Check(url, kept.host, kept.is_strict) if kept else Check(url)
    if fault := make_check(main, CheckMeta(url=url, host=check.host)).fault:
        raise refusal("invalid-check", f"invalid check: {fault}")
    _try_check(job, main, check)
    return {names.url: url, names.host: check.host} | ({} if kept else {names.strict: ""})


def _try_check(job: Job, main: str, check: Check) -> None:
    """Refuse a check that the running service fails: it is probably a typing mistake."""
    request = job.request
    nodes = serving_nodes(view_of_snapshot(job.ports.cib.read(), job.ports.now_ms()), (main,))
    can_try = nodes and not request.is_forced and not _changed_options(request)
    if can_try and (problem := check.find_problem(job, nodes[0])):
        raise refusal(
            "check-failed",
            f"the new check fails on {nodes[0]} ({problem}), so nothing was changed",
            advice="  Correct the URL. If it is right, add --force.",
        )


def _apply(
    job: Job, plan: Plan, commands: tuple[Words, ...], found: Found, *, offers_ports: bool
) -> None:
    if offers_ports or is_granted(job.request, "open-ports"):
        offer_ports(job, plan)
    prepare_nodes(job, plan)
    try:
        with taking_over(job, found):
            job.steps.configure(commands)
    except InvalidRequestError as error:
        if any(each.code == OVERTAKEN for each in error.reports):
            job.steps.attempt("service", "repair", job.name)  # The nodes have files of this plan.
        raise


def _finish(job: Job, plan: Plan, *, is_port_new: bool) -> Iterator[str]:
    """Wait until the service serves clients again, and yield lines about it."""
    ports, main = job.ports, plan.resources[0]
    if is_disabled(view_of_snapshot(ports.cib.read(), ports.now_ms()), main):
        yield f"Service '{job.name}' was updated. It stays stopped."
        return
    running = wait_until_running(job, plan.resources, advice=_advice(job))
    if plan.adjust and plan.finish:
        plan.finish()
    if is_port_new and plan.has_server:
        if _needs_restart(job, plan):
            job.steps.run("service", "restart", job.name)
        if not job.request.has("check"):
            correct_check(job, plan)
    yield running
    yield wait_for_check(job, main)
    yield examine_standbys(job)


def _needs_restart(job: Job, plan: Plan) -> bool:
    """Say whether the server runs, but does not listen on the plan's port."""
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    if not (plan.has_server and (nodes := serving_nodes(view, plan.resources[:1]))):
        return False
    hosts = job.on(*nodes).inspect(InspectHost(with_network=True))
    return not any(each.port in plan.ports for host in hosts.values() for each in host.listeners)


def _advice(job: Job) -> str:
    return f"  To undo the change: {job.request.program} config undo"


def _command(recipes: Iterable[Recipe]) -> Command:
    own = (x for each in recipes for x in each.options if x.name in each.changeable)
    first = (declaration(ADDRESS), declaration(MORE_ADDRESSES), "port=<port>", declaration(NODES))
    options = merge_declarations((*first, *map(declaration, (NEEDS, *own, WITHOUT_FENCING))))
    return Command(
        words="service update",
        handler=update,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<name>",
        options=(*options, *_COMMON),
        help="Change the addresses, port, nodes, check or other options of a service.",
        details="All that depends on the change follows in the same step, such as the checks and "
        "the address that a database's standbys connect to. --more-addresses replaces the list of "
        "further addresses, and --needs and --timer replace theirs; 'none' empties a list, "
        "and ends --prefer. "
        "Before --port, change the server's own "
        "configuration on all nodes; --force goes on if the port is not found there, or if the "
        "URL of --check fails now. "
        "The other options are as for 'service add'. A database takes them without a restart. "
        "Without options, the other parts follow an address that was changed with pcs.",
    )


COMMANDS = (_command(built_in_recipes()),)


def installed_commands(_words: Sequence[str]) -> tuple[Command, ...]:
    """Return the command with the options of other packages' kinds too."""
    return _commands_of(load_plugins())


@lru_cache(maxsize=1)
def _commands_of(kinds: Kinds) -> tuple[Command, ...]:
    return (_command((*built_in_recipes(), *kinds.recipes.values())),)
