"""What every service gets beside its recipe's resources: bans, stickiness, its record and check."""

from paceline.cib.edit.remote_nodes import guest_nodes, remote_nodes
from paceline.cib.features.stickiness import STICKINESS, has_default_stickiness
from paceline.cib.options.service_meta import CHECK, CHECK_HOST, CHECK_STRICT, CHECK_TIMEOUT
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import has_id
from paceline.commands.peers.members import cluster_names
from paceline.commands.request.edit import read_cib
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service.answers import NODES
from paceline.commands.service.recipe import Check, Job, Plan, Recipe, Words, ban, ban_id
from paceline.display.services import serving_nodes
from paceline.model.service.services import Service
from paceline.services.checks.configured import read_checks
from paceline.services.failover.rule import failover_rule, why_check_cannot_move
from paceline.services.records import record_of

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
        if node in job.nodes
        else ban(resource, node)
        for node in (*cluster_names(job.ports), *remote)
        for resource in plan.resources
        if has_id(root, ban_id(resource, node)) == (node in job.nodes)
    ]


def group_settings(job: Job, plan: Plan) -> list[Words]:
    """Keep the service's group where it runs, unless it keeps failing. The user's defaults win."""
    configuration = read_configuration(read_cib(job.ports))
    given = {name for each in configuration.resource_defaults for name, _ in each.pairs}
    pairs = [] if has_default_stickiness(configuration) else [f"{STICKINESS}={GROUP_STICKINESS}"]
    if given.isdisjoint(_AFTER_FAILURES):
        pairs += [f"{name}={value}" for name, value in _AFTER_FAILURES.items()]
    return [("resource", "meta", job.name, *pairs)] if pairs and _is_group(job, plan) else []


def failover(job: Job, plan: Plan) -> list[Words]:
    """Let the check move the service's group, or its primary."""
    main = plan.resources[0]
    if not plan.check or not (plan.database or (main == job.name and _is_group(job, plan))):
        return []
    is_refused = why_check_cannot_move(read_configuration(read_cib(job.ports)), main)
    return [] if is_refused else [failover_rule(main, plan.database)]


def _is_group(job: Job, plan: Plan) -> bool:
    return any(words[-2:] == ("group", job.name) for words in plan.commands)


def record(recipe: Recipe, job: Job, plan: Plan, check: Check | None) -> Words:
    """Return the command that records the service, and sets its check if one is given."""
    names = (each.name for each in (*recipe.options, NODES) if each.is_saved)
    answers = {name: plan.detected.get(name, job.answers[name]) for name in names}
    service = Service(name=job.name, kind=recipe.kind, resources=plan.resources, answers=answers)
    return ("resource", "meta", plan.resources[0], *record_of(service), *_pairs(job, plan, check))


def _pairs(job: Job, plan: Plan, check: Check | None) -> list[str]:
    if check is None:
        return []
    if job.is_configured:
        return [f"{name}={value}" for name, value in _meta_of(check).items()]
    values = _meta_of(check) | {CHECK_TIMEOUT: plan.check_timeout}
    return [f"{name}={value}" for name, value in values.items() if value]


def _meta_of(check: Check) -> dict[str, str]:
    return {CHECK: check.url, CHECK_HOST: check.host, CHECK_STRICT: "true" * check.is_strict}


def correct_check(job: Job, plan: Plan) -> None:
    """Ask the server, which runs by now, whether it needs TLS or a name, and has a page."""
    read, main = job.ports.cib.read(), plan.resources[0]
    nodes = serving_nodes(view_of_snapshot(read, job.ports.now_ms()), plan.resources)
    present = read_checks(read_configuration(read.document)).get(main)
    found = plan.find_check(nodes[0]) if plan.find_check and nodes and present else None
    if found and present and found != (present.url, present.host, present.is_strict):
        words = (f"{name}={value}" for name, value in _meta_of(found).items())
        job.steps.configure([("resource", "meta", main, *words)])
