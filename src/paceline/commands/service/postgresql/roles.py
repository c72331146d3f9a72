"""`service switchover` and `service rejoin`: change the role of a node of a PostgreSQL service."""

from collections.abc import Callable
from itertools import dropwhile

from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE
from paceline.commands.request.temporary_change import TemporaryChange, wait_with, warning_at_once
from paceline.commands.request.waiting import wait_for_resources
from paceline.commands.service.lookup import find_job
from paceline.commands.service.marks import check_connected, clear_mark, read_marks
from paceline.commands.service.postgresql.replication import (
    START_WAIT_MS,
    STREAM_WAIT_MS,
    Member,
    Replication,
    find_stored,
    read_replication,
    wait_for,
    wait_for_standbys,
)
from paceline.commands.service.recipe import Job
from paceline.model.errors import refusal
from paceline.model.postgresql.attributes import MAY_LOSE, MAY_REJOIN, REPLACE_DATA
from paceline.model.postgresql.slots import find_left_behind
from paceline.model.postgresql.standby import FORCED_SCORE
from paceline.model.rights import Right
from paceline.model.secrecy.masked_command import masked_command

PROMOTE_WAIT_MS = 900_000
"""The timeouts of a demotion and a promotion."""
MONITOR_WAIT_MS = 30_000
"""For the primary's next monitor, which may find a standby that has just connected."""


def switchover(request: Request, ports: Ports) -> Outcome:
    """Make a standby the primary: `service switchover NAME [NODE]`."""
    job, replication, node = _read(request, ports, is_node_needed=request.has("accept-data-loss"))
    if node and node == replication.primary:
        return Outcome(text=f"{node} is already the primary of {job.name}.")
    if request.has("accept-data-loss"):
        _force_promotion(job, replication, node)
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
            lines = job.steps.read(*move, "--dry-run").out.splitlines()
            forecast = dropwhile(lambda line: line[:1] in "-+@ ", lines)
            return Outcome(text="\n".join(forecast).strip() or DRY_RUN_NOTICE)
    if job.steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    if read_replication(job).primary != node:
        raise refusal("not-promoted", f"{node} was not promoted", advice=see_show(job))
    return Outcome(text=f"{node} is now the primary of {job.name}.")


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


def _force_promotion(job: Job, replication: Replication, node: str) -> None:
    if replication.primary:
        raise refusal(
            "has-primary",
            f"{replication.primary} is the primary, so there is no loss to accept",
            advice="  Run the command without --accept-data-loss.",
        )
    if replication.members[node].role == "offline":
        raise refusal("offline", f"{node} is offline", advice=see_show(job))

    def promote() -> None:
        job.steps.run("node", "attribute", node, f"master-{job.name}={FORCED_SCORE}")
        if not job.steps.is_dry_run:
            what = f"Waiting for the promotion of {node}."
            wait_for(job, what, PROMOTE_WAIT_MS, lambda now: bool(now.primary))

    _with_permission(job, node, MAY_LOSE, promote)


def rejoin(request: Request, ports: Ports) -> Outcome:
    """Rebuild a node as a standby: `service rejoin NAME NODE`."""
    job, replication, node = _read(request, ports, is_node_needed=True)
    member, clone = replication.members[node], f"{job.name}-clone"
    if not replication.primary:
        message = f"{job.name} has no primary to copy from"
        raise refusal("no-primary", message, advice=see_show(job))
    if member.role in ("primary", "offline"):
        what = "the primary" if member.role == "primary" else "offline"
        raise refusal("not-a-standby", f"{node} is {what}", advice=see_show(job))
    if replication.database.is_following(node) and not request.has("base-backup"):
        return Outcome(text=f"{node} already streams from {replication.primary}.")

    def restart() -> None:
        if not job.steps.is_dry_run:  # A start that has begun does not see the permission.
            wait_for_resources(request, ports, START_WAIT_MS, [clone], lambda _: True)
        if read_replication(job).members[node].role == "standby":
            job.steps.run("resource", "restart", clone, node, _wait(START_WAIT_MS))
        job.steps.run("resource", "cleanup", job.name, f"node={node}")
        if not job.steps.is_dry_run:
            what = f"Waiting for PostgreSQL on {node}."
            wait_for(job, what, STREAM_WAIT_MS, lambda now: now.members[node].role != "stopped")
            wait_for_standbys(job, [node])

    _with_permission(job, node, REPLACE_DATA if request.has("base-backup") else MAY_REJOIN, restart)
    if job.steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    after = read_replication(job)
    how = after.members[node].last_rejoin
    rebuilt = f" Rebuilt by {how}." if how != member.last_rejoin else ""
    return Outcome(text=f"{node} streams from {after.primary}.{rebuilt}")


def _with_permission(job: Job, node: str, attribute: str, work: Callable[[], None]) -> None:
    """Set a permission for the agent during `work`. It must not apply to a later fault."""
    name = f"{job.name}-{attribute}"
    unset = ("node", "attribute", node, f"{name}=")

    def undo() -> None:
        if (node, name) in find_stored(job):  # The agent removes it when it is used.
            job.steps.run(*unset, "--force")

    change = TemporaryChange(
        apply=lambda: job.steps.run("node", "attribute", node, f"{name}=yes"),
        undo=undo,
        what=f"the attribute {name} of {node}",
        undo_command=masked_command(unset),
    )
    wait_with(change, work, job.ports.interrupts, warning_at_once(job.request))


def find_database_job(request: Request, ports: Ports, name: str) -> Job:
    """Return the job for a PostgreSQL service. Raises InvalidRequestError."""
    job, service = find_job(request, ports, name)
    if service.kind != "postgresql":
        raise refusal(
            "wrong-kind",
            f"{job.name} is a {service.kind} service, and this command is for postgresql",
            advice=f"  To move or change it: {request.program} service move|update {job.name}",
        )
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


def see_show(job: Job) -> str:
    """Return the advice to look at the service."""
    return f"  'paceline service show {job.name}' shows the state of each node."


COMMANDS = (
    Command(
        words="service switchover",
        handler=switchover,
        help="Make a standby the primary of a PostgreSQL service, without losing a commit.",
        details="Without a node, the standby with the least lag is chosen. --accept-data-loss is "
        "for a service without a primary: it promotes the node although the nodes that may have "
        "later commits do not answer.",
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
        "data is kept beside the data directory.",
        needs=Needs.CLUSTER,
        right=Right.WRITE,
        arguments="<service> <node>",
        options=("base-backup", "dry-run"),
    ),
)
