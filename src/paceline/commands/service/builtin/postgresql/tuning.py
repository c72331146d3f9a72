"""`service set`: change PostgreSQL's settings and access rules on all nodes; and the restart."""

import json
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext

from paceline.cib.edit.temporary import add_ban_from_others
from paceline.cib.tree import Element
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.snapshots import status_of
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.request.temporary_change import Naming, Temporary, temporarily
from paceline.commands.request.waiting import wait_for_resources
from paceline.commands.service.builtin.postgresql.replication import (
    PROMOTE_WAIT_MS,
    STREAM_WAIT_MS,
    Replication,
    own_settings,
    read_replication,
    see_show,
    wait_for_standbys,
)
from paceline.commands.service.builtin.postgresql.roles import find_database_job
from paceline.commands.service.recipe import Job
from paceline.model.errors import refusal
from paceline.model.postgresql.attributes import AGENT
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.own_settings import (
    find_conflict,
    parse_rules,
    parse_settings,
    turns_tls_off,
)
from paceline.model.rights import Right
from paceline.model.temporary_change import Purpose
from paceline.ports.host_calls import HostChanged, RunProgram
from paceline.services.databases import Database, would_restart


def set_settings(request: Request, ports: Ports) -> Outcome:
    """Change settings and rules: `service set NAME [SETTING=VALUE]... [--hba RULE]`."""
    name, *pairs = request.arguments or ("",)
    has_change = pairs or request.has("hba") or request.has("remove-hba")
    if not name or not has_change or not all("=" in pair for pair in pairs):
        raise UsageError
    job = find_database_job(request, ports, name)
    database = read_replication(job).database
    settings, rules = _edited(request, database, pairs)
    values = {"settings": as_json(settings), "hba_rules": as_json(rules)}
    _check(job, database, values)
    prepare_reload(job)
    words = [
        f"{key}={value}"
        for key, value in values.items()
        if value != database.parameters.get(key, "")
    ]
    if words:
        job.steps.configure([("resource", "update", job.name, *words)])
    if job.steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    wait_for_resources(request, ports, STREAM_WAIT_MS, [database.top], lambda _: True)
    if request.has("restart") and _pending(read_replication(job)):
        return Outcome(text=restart(job))
    return Outcome(text=_result(job, read_replication(job)))


def _edited(
    request: Request, database: Database, pairs: Sequence[str]
) -> tuple[dict[str, str], list[str]]:
    settings, known = own_settings(database)
    for name, _, value in (pair.partition("=") for pair in pairs):
        key = name.strip().lower()
        if not value and key not in settings:
            raise refusal(
                "not-set", f"'{name}' was not set with this command, so it cannot be removed"
            )
        settings = (
            settings | {key: value} if value else {x: v for x, v in settings.items() if x != key}
        )
    added, removed = (" ".join((request.value(x) or "").split()) for x in ("hba", "remove-hba"))
    if request.has("remove-hba") and removed not in known:
        advice = f"  To see the rules: {request.program} service show {database.name}"
        raise refusal("no-such-rule", "this command has not added that rule", advice=advice)
    rules = [*known, *[added] * (request.has("hba") and added not in known)]
    return settings, [rule for rule in rules if rule != removed or not request.has("remove-hba")]


def as_json(value: Mapping[str, str] | Sequence[str]) -> str:
    return json.dumps(value, sort_keys=True, separators=(",", ":")) if value else ""


def _check(job: Job, database: Database, values: Mapping[str, str]) -> None:
    """Have each running server check the new values. Raises InvalidRequestError."""
    try:
        settings, _ = parse_settings(values["settings"]), parse_rules(values["hba_rules"])
    except ValueError as error:
        raise refusal("invalid-setting", f"{error}; nothing was changed") from error
    if why := find_conflict(settings, is_synchronous=database.policy.mode is not Mode.ASYNCHRONOUS):
        raise refusal("invalid-setting", f"{why}; nothing was changed")
    if turns_tls_off(settings) and not turns_tls_off(own_settings(database)[0]):
        raise refusal("invalid-setting", "replication needs ssl=on; nothing was changed")
    if not database.running and settings.items() - own_settings(database)[0].items():
        advice = f"  Start it first: {job.request.program} service start {job.name}"
        raise refusal(
            "not-running", f"only a running {job.name} can check new values", advice=advice
        )
    for node in sorted(database.running):
        job.request.progress(f"Checking the new values on {node}.")
        done = _validate(job, node, values)
        if done.status or done.has_timed_out:
            said = f"{done.out}\n{done.err}"
            why = said.partition("ocf-exit-reason:")[2].partition("\n")[0] or " ".join(said.split())
            raise refusal("invalid-setting", f"{node}: {why}; nothing was changed")


def _validate(job: Job, node: str, values: Mapping[str, str]) -> HostChanged:
    """Run the agent's check. The values may hold passwords, so they go in the environment."""
    words = ("crm_resource", "--validate", "--resource", job.name)
    variables = tuple((f"OCF_RESKEY_{name}", value) for name, value in values.items())
    options = (f"--env-option={name}" for name in values)
    return job.hosts.query(node, RunProgram(argv=(*words, *options), variables=variables))


def check_agents_can_close(job: Job) -> None:
    """Report each node with the agent of 0.7.0, which would ignore the parameter `closed`."""
    metadata = RunProgram(argv=("crm_resource", "--show-metadata", AGENT))
    for node in job.nodes:
        if 'name="closed"' not in job.hosts.query(node, metadata).out:
            job.error(
                "old-release",
                f"the agent on {node} is of an older release, which cannot keep clients out",
                f"To see the nodes' releases: {job.request.program} upgrade status",
            )


def prepare_reload(job: Job) -> None:
    """Let the cluster learn which parameters the agent takes over without a restart."""
    if would_restart(status_of(job.ports.cib.read(), job.ports.now_ms()), job.name):
        job.steps.run("resource", "refresh", job.name)
        if not job.steps.is_dry_run:
            wait_for_resources(job.request, job.ports, STREAM_WAIT_MS, [job.name], lambda _: True)


def _pending(replication: Replication) -> list[str]:
    return [node for node, member in replication.members.items() if member.pending_restart]


def _result(job: Job, replication: Replication) -> str:
    members = replication.members.values()
    for member in (each for each in members if each.problem):
        job.request.findings.warn("database-fault", member.problem)
    lines = [f"Applied on {', '.join(sorted(replication.database.running)) or 'no node'}."]
    if later := [each.node for each in members if each.role in ("stopped", "offline")]:
        lines.append(f"{', '.join(later)} will apply it at the next start.")
    if nodes := _pending(replication):
        names = sorted({name for each in members for name in each.pending_restart})
        lines.append(f"Pending restart on {', '.join(nodes)}: {', '.join(names)}.")
        lines.append(
            f"  To restart one node at a time: {job.request.program} service restart {job.name}"
        )
    return "\n".join(lines)


def restart(job: Job) -> str:
    """Restart the standbys one at a time, and then the primary where it is.

    A standby needs a raised limit first. It can take a lowered one only after the primary, so it is
    then restarted once more. Raises InvalidRequestError at the first node that does not come back.
    """
    replication = read_replication(job)
    primary, clone = replication.primary, replication.database.top
    if not primary:
        raise refusal("no-primary", f"{job.name} has no primary", advice=see_show(job))
    standbys = [node for node, each in replication.members.items() if each.role == "standby"]
    streaming = [node for node in standbys if replication.members[node].is_streaming]

    def restart_node(node: str) -> None:
        job.steps.run("resource", "restart", clone, node, f"--wait={PROMOTE_WAIT_MS // 1000}")
        if not job.steps.is_dry_run:
            wait_for_standbys(job, [node] if node == primary or node in streaming else [])

    for node in standbys:
        restart_node(node)
    with _holding(job, clone, primary):
        restart_node(primary)
    if job.steps.is_dry_run:
        return f"Clients would have to reconnect once.\n{DRY_RUN_NOTICE}"
    wait_for_standbys(job, streaming)
    for node in (each for each in _pending(read_replication(job)) if each in streaming):
        restart_node(node)
    return f"Service '{job.name}' is running on {read_replication(job).primary}."


def _holding(job: Job, clone: str, primary: str) -> AbstractContextManager[None]:
    """Keep the other nodes from being promoted while the primary restarts."""

    def add(root: Element, naming: Naming) -> None:
        add_ban_from_others(root, naming(clone), primary, "Promoted")

    job.request.progress(f"Keeping the primary on {primary} during its restart.")
    hold = Temporary(Purpose.HOLD, f"the constraint that keeps the primary on {primary}", add)
    return nullcontext() if job.steps.is_dry_run else temporarily(job.request, job.ports, hold)


COMMANDS = (
    Command(
        words="service set",
        handler=set_settings,
        help="Change settings or pg_hba.conf rules on all nodes of a PostgreSQL service.",
        details="Each running server checks the new values first, and then reloads. They override "
        "postgresql.conf and ALTER SYSTEM, and reach a node that is down when it starts. An empty "
        "value removes a setting. Rules come before those of the file, in the order in which they "
        "were added. --restart runs 'service restart' if a setting needs that.",
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<service> [<setting>=<value>]...",
        options=("hba=<rule>", "remove-hba=<rule>", "restart", "dry-run"),
    ),
)
