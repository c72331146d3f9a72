"""What every service gets beside its recipe's resources: bans, stickiness, its record and check."""

from collections.abc import Mapping

from paceline.cib.edit.remote_nodes import guest_nodes, remote_nodes
from paceline.cib.features.service_origin import BUILT_IN, PLUGIN, seems_of_plugin
from paceline.cib.features.stickiness import STICKINESS, has_default_stickiness
from paceline.cib.options.service_meta import FAILOVER_CHOSEN, ORIGIN, check_attributes
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import has_id
from paceline.commands.peers.members import cluster_names
from paceline.commands.request.edit import read_cib
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service.answers import all_options
from paceline.commands.service.parts import Words, pairs, resources_in
from paceline.commands.service.recipe import Check, Job, Plan, Recipe, addresses_in, ban
from paceline.display.services import serving_nodes
from paceline.model.service.services import WARM, Service, ban_id
from paceline.services.checks.configured import (
    find_lacking_failover,
    is_failover_chosen,
    read_checks,
)
from paceline.services.databases import database_in
from paceline.services.failover.rule import failover_rule, why_check_cannot_move
from paceline.services.records import read_services, record_of

GROUP_STICKINESS = 100
"""The usual value: it outweighs an even spread and a mild preference, but not `resource move`."""
_AFTER_FAILURES = {"migration-threshold": "3", "failure-timeout": "60s"}
"""A crash loop moves the service, and a node is tried again a minute after its last failure."""


def bans(job: Job, plan: Plan) -> list[Words]:
    """Keep the service off the other nodes, and no longer off its own."""
    root = read_cib(job.ports)
    remote = (each.name for each in (*remote_nodes(root), *guest_nodes(root)))
    return [
        ("constraint", "delete", ban_id(resource, node))
        if node in job.members
        else ban(resource, node)
        for node in (*cluster_names(job.ports), *remote)
        for resource in plan.resources
        if has_id(root, ban_id(resource, node)) == (node in job.members)
    ]


def group_settings(job: Job, plan: Plan) -> list[Words]:
    """Keep the service's group where it runs, unless it keeps failing. The user's defaults win."""
    configuration = read_configuration(read_cib(job.ports))
    given = {name for each in configuration.resource_defaults for name, _ in each.pairs}
    meta = {} if has_default_stickiness(configuration) else {STICKINESS: str(GROUP_STICKINESS)}
    meta |= {name: value for name, value in _AFTER_FAILURES.items() if name not in given}
    return [("resource", "meta", job.name, *pairs(meta))] if meta and _is_group(job, plan) else []


def failover(job: Job, plan: Plan) -> list[Words]:
    """Let the service's group, or its primary, go where clients reach it, unless that is off."""
    main, configuration = plan.resources[0], read_configuration(read_cib(job.ports))
    can_move = plan.move.database or (main == job.name and _is_group(job, plan))
    if not can_move or not addresses_in(job.answers):
        return []
    if why_check_cannot_move(configuration, main) or is_failover_chosen(configuration, main):
        return []
    return [failover_rule(main, plan.move.database), *([] if plan.check else [keep_choice(main)])]


def keep_choice(resource: str) -> Words:
    """Return the command after which `add_missing_failover` leaves a service alone."""
    return ("resource", "meta", resource, f"{FAILOVER_CHOSEN}=true")


def add_missing_failover(job: Job, service: Service) -> None:
    """Give a service of 0.4.0 that has an address and no check the failover rule, once."""
    main, configuration = service.resources[0], read_configuration(read_cib(job.ports))
    if main in find_lacking_failover(configuration):
        rule = failover_rule(main, database_in(configuration, main))
        job.steps.configure([rule, keep_choice(main)])


def _is_group(job: Job, plan: Plan) -> bool:
    return any(each.group == job.name for each in resources_in(plan.parts).values())


def record(recipe: Recipe, job: Job, plan: Plan, of_checks: Mapping[str, str]) -> Words:
    """Return the command that records the service, and sets these attributes of its checks."""
    names = (each.name for each in all_options(recipe) if each.is_saved)
    answers = {name: plan.detected.get(name, job.answers[name]) for name in names}
    answers[WARM] = "yes" if plan.move.is_warm else ""
    service = Service(name=job.name, kind=recipe.kind, resources=plan.resources, answers=answers)
    more = {**_origin(recipe, job, plan, answers), **of_checks}
    return ("resource", "meta", plan.resources[0], *record_of(service), *pairs(more))


def _origin(recipe: Recipe, job: Job, plan: Plan, answers: Mapping[str, str]) -> dict[str, str]:
    """Return the attribute that names the recipe, if the service could be taken for the other's."""
    present = read_services(read_configuration(read_cib(job.ports))).get(job.name)
    members = (x for x in resources_in(plan.parts).values() if x.top_id == plan.resources[0])
    seems_so = seems_of_plugin(
        recipe.kind,
        [name for name, value in answers.items() if value],
        (each.agent.rpartition(":")[2] for each in members),
        is_named_group=plan.resources[0] == job.name,
    )
    is_clear = recipe.is_of_plugin == seems_so == (present.is_of_plugin if present else seems_so)
    return {} if is_clear else {ORIGIN: PLUGIN if recipe.is_of_plugin else BUILT_IN}


def planned_check(plan: Plan) -> dict[str, str]:
    """Return the meta attributes of the check that a service begins with."""
    check = plan.check or Check("")
    meta = _meta_of(check) | {check_attributes().timeout: check.timeout}
    return {name: value for name, value in meta.items() if value}


def _meta_of(check: Check) -> dict[str, str]:
    names, strict = check_attributes(), "true" if check.is_strict else ""
    return {names.url: check.url, names.host: check.host, names.strict: strict}


def correct_check(job: Job, plan: Plan) -> None:
    """Ask the server, which runs by now, whether it needs TLS or a name, and has a page."""
    read, main = job.ports.cib.read(), plan.resources[0]
    nodes = serving_nodes(view_of_snapshot(read, job.ports.now_ms()), plan.resources)
    present = read_checks(read_configuration(read.document)).get(main)
    if present is None or present.name or plan.find_check is None or not nodes:
        return
    found = plan.find_check(nodes[0])
    if found and _meta_of(found) != _meta_of(Check(present.url, present.host, present.is_strict)):
        meta = _meta_of(found)
        if present.url.startswith("http") and not (present.is_strict or present.becomes_strict):
            del meta[check_attributes().strict]  # The user has said --no-strict.
        job.steps.configure([("resource", "meta", main, *pairs(meta))])
