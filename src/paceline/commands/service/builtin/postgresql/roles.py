"""`service switchover` and `service rejoin`: change the role of a node of a PostgreSQL service."""

from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.request.temporary_change import warning_at_once
from paceline.commands.request.waiting import wait_for_resources
from paceline.commands.service.builtin.postgresql.forced_promotion import force_promotion
from paceline.commands.service.builtin.postgresql.permissions import with_permissions
from paceline.commands.service.builtin.postgresql.replication import (
    PROMOTE_WAIT_MS,
    START_WAIT_MS,
    STREAM_WAIT_MS,
    Member,
    Replication,
    find_stored,
    read_replication,
    see_show,
    wait_for,
    wait_for_standbys,
)
from paceline.commands.service.lookup import check_no_maintenance, find_job
from paceline.commands.service.marks import check_connected, clear_mark, read_marks
from paceline.commands.service.recipe import Job
from paceline.display.databases import split_brain_text
from paceline.model.errors import refusal
from paceline.model.postgresql.attributes import MAY_DISCARD, MAY_REJOIN, REPLACE_DATA
from paceline.model.postgresql.report import AT_WORK
from paceline.model.postgresql.slots import find_left_behind
from paceline.model.rights import Right

MONITOR_WAIT_MS = 30_000
"""For the primary's next monitor, which may find a standby that has just connected."""


def switchover(request: Request, ports: Ports) -> Outcome:
    """Make a standby the primary: `service switchover NAME [NODE]`."""
    job, replication, node = _read(request, ports, is_node_needed=request.has("accept-data-loss"))
    if not request.has("accept-data-loss"):
        _check_no_split_brain(job, replication)
    if node and node == replication.primary and not replication.database.split_brain:
        return Outcome(text=f"{node} is already the primary of {job.name}.")
    if request.has("accept-data-loss"):
        force_promotion(job, replication.database, node)
    else:
        node = _choose_standby(job, replication, node)
        _prepare_switchover(job, read_replication(job), node)
        top = replication.database.top
        if clear_mark(request, ports, job.name, top, node):
            warning_at_once(request)(
                f"the check has failed on {node}. If its port is still blocked, clients are not "
                "served, and the primary cannot move back."
            )
            if job.steps.is_dry_run:
                return Outcome(text=f"The primary would move to {node}.\n{DRY_RUN_NOTICE}")
        move = ("resource", "move", top, node, "--promoted")
        job.steps.run(*move, _wait(PROMOTE_WAIT_MS))
        if job.steps.is_dry_run:
            return Outcome(text=job.steps.forecast_of(*move) or DRY_RUN_NOTICE)
    if job.steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    if (after := read_replication(job)).primary != node or after.database.split_brain:
        raise refusal("not-promoted", f"{node} was not promoted", advice=see_show(job))
    return Outcome(text=f"{node} is now the primary of {job.name}.")


def _check_no_split_brain(job: Job, replication: Replication) -> None:
    if replication.database.split_brain:
        raise refusal(
            "split-brain",
            f"{job.name} has had a split brain: {split_brain_text(replication.database)}",
            advice="  To keep the data of one node, and copy it to the others:\n"
            f"  {job.request.program} service switchover {job.name} NODE --accept-data-loss",
        )


def _choose_standby(job: Job, replication: Replication, node: str) -> str:
    """Return `node` if it streams from the primary; without one, the standby with the least lag."""
    if not replication.primary:
        raise refusal("no-primary", f"{job.name} has no primary", advice=see_show(job))
    marks = read_marks(job.ports, replication.database.top)
    check_connected(job.request, job.name, node, marks)

    def candidates(now: Replication) -> list[Member]:
        following = filter(now.database.is_following, now.database.standbys)
        return [now.members[each] for each in following if node in ("", each)]

    if any(m.role == "standby" and node in ("", m.node) for m in replication.members.values()):
        what = "Waiting for a standby to stream."
        wait_for(job, what, MONITOR_WAIT_MS, lambda now: bool(candidates(now)))
    if not (found := candidates(read_replication(job))):
        who = f"{node} does not stream" if node else "no standby streams"
        raise refusal("not-streaming", f"{who} from the primary", advice=see_show(job))
    return min(
        found, key=lambda one: (bool(marks.get(one.node)), one.lag_bytes or 0, one.node)
    ).node


def _prepare_switchover(job: Job, replication: Replication, node: str) -> None:
    """Name the slots that stay behind, and forget a refused promotion, which ranks a node last."""
    reports = replication.database.reports
    of_primary, of_node = (
        reports[x].slots if x in reports else () for x in (replication.primary, node)
    )
    if names := ", ".join(find_left_behind(of_primary, of_node)):
        warning_at_once(job.request)(
            f"these replication slots do not move to {node}, so their clients must be set up "
            f"again: {names}. Drop them on {replication.primary} afterwards, or they retain WAL."
        )
    failures = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms()).failures_by_name
    if any((x.node, x.task) == (node, "promote") for x in failures.get(job.name, ())):
        job.steps.run("resource", "cleanup", job.name, f"node={node}")
        if not job.steps.is_dry_run:
            wait_for_standbys(job, [node])


def rejoin(request: Request, ports: Ports) -> Outcome:
    """Rebuild a node as a standby: `service rejoin NAME NODE`."""
    job, replication, node = _read(request, ports, is_node_needed=True)
    member = replication.members[node]
    _check_no_split_brain(job, replication)
    if not replication.primary:
        message = f"{job.name} has no primary to copy from"
        raise refusal("no-primary", message, advice=see_show(job))
    if member.role in ("primary", "offline"):
        what = "the primary" if member.role == "primary" else "offline"
        raise refusal("not-a-standby", f"{node} is {what}", advice=see_show(job))
    if replication.database.is_following(node) and not request.has("base-backup"):
        return Outcome(text=f"{node} already streams from {replication.primary}.")

    permissions = [REPLACE_DATA if request.has("base-backup") else MAY_REJOIN]
    if request.has("discard-old-data"):
        permissions.append(MAY_DISCARD)
    with_permissions(job, node, permissions, lambda: _rebuild(job, member, permissions[0]))
    if job.steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    after = read_replication(job)
    how = after.members[node].last_rejoin
    rebuilt = f" Rebuilt by {how}." if how != member.last_rejoin else ""
    return Outcome(text=f"{node} streams from {after.primary}.{rebuilt}")


def _rebuild(job: Job, before: Member, permission: str) -> None:
    """Have the agent use the permission, and wait until the node streams."""
    node, clone = before.node, f"{job.name}-clone"
    is_left_to_agent = before.role == "standby" and before.state not in AT_WORK
    is_left_to_agent &= permission == REPLACE_DATA

    def is_used() -> bool:
        return (node, f"{job.name}-{permission}") not in find_stored(job)

    def has_begun(now: Replication) -> bool:
        return is_used() or now.members[node].state in AT_WORK

    if job.steps.is_dry_run:
        if not is_left_to_agent:
            _restart(job, node)
        return
    # A start that has begun does not see the permission.
    wait_for_resources(job.request, job.ports, START_WAIT_MS, [clone], lambda _: True)
    # The agent stops a working standby only if the copy has room.
    what = f"Checking the free disk space on {node}."
    if not (is_left_to_agent and wait_for(job, what, MONITOR_WAIT_MS, has_begun)):
        _restart(job, node)
    what = f"Waiting for PostgreSQL on {node}."
    wait_for(job, what, STREAM_WAIT_MS, lambda now: now.members[node].role != "stopped")
    wait_for_standbys(job, [node], lambda now: _check_copy(job, now, before))
    if permission == REPLACE_DATA and not _is_rebuilt(read_replication(job), before):
        advice = f"  To see why, run on {node}: {job.request.program} agent-log {job.name}"
        raise refusal("copy-failed", f"{node} was not copied, and has its old data", advice=advice)


def _restart(job: Job, node: str) -> None:
    if read_replication(job).members[node].role == "standby":
        job.steps.run("resource", "restart", f"{job.name}-clone", node, _wait(START_WAIT_MS))
    job.steps.run("resource", "cleanup", job.name, f"node={node}")


def _is_rebuilt(now: Replication, before: Member) -> bool:
    return now.members[before.node].last_rejoin != before.last_rejoin


def _check_copy(job: Job, now: Replication, before: Member) -> None:
    """Raise InvalidRequestError if the agent reports that the base backup has failed."""
    report = now.database.reports.get(before.node)
    for fault in report.faults if report and not _is_rebuilt(now, before) else ():
        if fault.code == "copy-failed":
            advice = f"  {fault.advice}: {fault.command}" if fault.command else see_show(job)
            raise refusal("copy-failed", fault.text, advice=advice)


def find_database_job(request: Request, ports: Ports, name: str) -> Job:
    """Return the job for a PostgreSQL service. Raises InvalidRequestError."""
    job, service = find_job(request, ports, name)
    if service.kind != "postgresql":
        raise refusal(
            "wrong-kind",
            f"{job.name} is a {service.kind} service, and this command is for postgresql",
            advice=f"  To move or change it: {request.program} service move|update {job.name}",
        )
    check_no_maintenance(request, ports, service)
    return job


def _read(request: Request, ports: Ports, *, is_node_needed: bool) -> tuple[Job, Replication, str]:
    if not 1 + is_node_needed <= len(request.arguments) <= 2:
        raise UsageError
    job = find_database_job(request, ports, request.arguments[0])
    replication, node = read_replication(job), "".join(request.arguments[1:])
    if request.arguments[1:] and node not in replication.members:
        known = ", ".join(replication.members)
        raise refusal("not-a-node", f"'{node}' is not a node of {job.name}, which has {known}")
    return job, replication, node


def _wait(limit_ms: int) -> str:
    return f"--wait={limit_ms // 1000}"


COMMANDS = (
    Command(
        words="service switchover",
        handler=switchover,
        help="Make a standby the primary of a PostgreSQL service, without losing a commit.",
        details="Without a node, the standby with the least lag is chosen. --accept-data-loss is "
        "for a service without a primary: it promotes the node although the nodes that may have "
        "later commits do not answer, and first clears the service's failures on that node. "
        "After a split brain, it chooses that node's data, and the other nodes copy it.",
        needs=Needs.CLUSTER,
        right=Right.WRITE,
        arguments="<service> [<node>]",
        options=("accept-data-loss", "dry-run"),
    ),
    Command(
        words="service rejoin",
        handler=rejoin,
        help="Rebuild a node of a PostgreSQL service as a standby.",
        details="It uses pg_rewind, or a base backup if that fails or with --base-backup. The old "
        "data is kept beside the data directory. If a base backup has no room there, the command "
        "fails, and a working standby keeps running. With --discard-old-data, the old data is then "
        "deleted first, together with any commits that only this node has.",
        needs=Needs.CLUSTER,
        right=Right.WRITE,
        arguments="<service> <node>",
        options=("base-backup", "discard-old-data", "dry-run"),
    ),
)
