"""`service switchover --accept-data-loss`: promote a node although it may lack commits.

That gives a primary to a database that has none, or ends a split brain.
"""

from msgspec.structs import replace

from paceline.commands.peers.dry_run import what_follows
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.temporary_change import warning_at_once
from paceline.commands.request.waiting import wait_for_resources
from paceline.commands.service.builtin.postgresql.permissions import with_permissions
from paceline.commands.service.builtin.postgresql.replication import (
    PROMOTE_WAIT_MS,
    Replication,
    find_stored,
    see_show,
    wait_for,
)
from paceline.commands.service.marks import clear_mark, read_marks
from paceline.commands.service.recipe import Job
from paceline.display.services import is_disabled
from paceline.display.status.view import StatusView, find_resources, primitives
from paceline.foresight.cleanups import without_failures
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.failures import Failures
from paceline.model.postgresql.attributes import MAY_LOSE, REPLACE_DATA
from paceline.model.postgresql.report import REFUSED_PROMOTION, Phase
from paceline.model.postgresql.standby import FORCED_SCORE
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.snapshot import Snapshot
from paceline.model.state import FailedOperation
from paceline.model.status import NodeStatus
from paceline.model.values.scores import MINUS_INFINITY
from paceline.services.databases import Database
from paceline.services.failover.marks import FAILED_MARKS, NETWORK_MARKS

PROMOTIONS_MAX = 3
"""One may have begun without the permission, and one before the server was ready."""
_WITHOUT_DATA = (Phase.REWINDING, Phase.COPYING, Phase.WAITING)


def force_promotion(job: Job, database: Database, node: str) -> None:
    """Promote a node with the data that it has. Raises InvalidRequestError if that cannot work."""
    view = _read_view(job)
    _check_service(job, database, view)
    if why := _find_obstacle(database, view, node):
        raise _cannot_promote(job, database, node, why)
    if database.split_brain:
        _give_up_other_copies(job, database, node)

    def promote() -> None:
        if database.primary and not job.steps.is_dry_run:
            # The permission demotes it. The new score then asks for the plan that promotes.
            wait_for_resources(job.request, job.ports, PROMOTE_WAIT_MS, [database.top], bool)
        _clear_the_way(job, database, node)
        job.steps.run("node", "attribute", node, f"master-{job.name}={FORCED_SCORE}")
        if not job.steps.is_dry_run:
            _wait_for_primary(job, node)

    with_permissions(job, node, [MAY_LOSE], promote)
    if job.steps.is_dry_run:
        others = " or ".join(each for each in database.policy.nodes if each != node)
        loss = f"Commits that only {others} has would be lost."
        forecast = what_follows(job.ports, lambda now, _: _forced(now, database, node))
        job.request.progress("\n".join((loss, *forecast)))


def _forced(now: Snapshot, database: Database, node: str) -> Snapshot:
    """Return the cluster after the steps of `force_promotion`."""
    from paceline.foresight.events import change_node, set_attributes  # brings the scheduler

    name, mark = database.name, AVOID_PREFIX + database.top

    def clear(own: NodeStatus) -> NodeStatus:
        own = without_failures(own, Failures(resources=(name, f"{name}-ip")))
        kept = (x for x in own.attributes if x[0] != mark or x[1] not in FAILED_MARKS)
        return replace(own, attributes=tuple(kept))

    values = {f"{name}-{MAY_LOSE}": "yes", f"master-{name}": str(FORCED_SCORE)}
    return set_attributes(change_node(now, node, clear), node, values)


def _give_up_other_copies(job: Job, database: Database, node: str) -> None:
    """Have the other nodes take a base backup once `node` is elected, even if they are off now.

    Both histories may have the same timeline, so pg_rewind cannot tell where they parted.
    """
    name = f"{job.name}-{REPLACE_DATA}"
    if (node, name) in find_stored(job):  # An interrupted command has chosen another node.
        job.steps.run("node", "attribute", node, f"{name}=")
    for other in (each for each in database.policy.nodes if each != node):
        job.steps.run("node", "attribute", other, f"{name}=yes")


def _check_service(job: Job, database: Database, view: StatusView) -> None:
    program = job.request.program
    if database.primary and not database.split_brain:
        raise refusal(
            "has-primary",
            f"{database.primary} is the primary, so there is no loss to accept",
            advice="  Run the command without --accept-data-loss.",
        )
    if not any(each.is_managed for each in primitives(find_resources(view.resources, job.name))):
        raise refusal(
            "not-managed",
            f"{job.name} is unmanaged or in maintenance, so the cluster promotes no node",
            advice=f"  To see why, and how to end that: {program} why {job.name}",
        )
    if is_disabled(view, database.top):
        advice = f"  Start it first: {program} service start {job.name}"
        raise refusal("not-running", f"{job.name} is stopped", advice=advice)


def _find_obstacle(database: Database, view: StatusView, node: str) -> str:
    """Return why a node cannot be promoted even with the permission, or ""."""
    state = next((each for each in view.nodes if each.name == node), None)
    if state is None or not state.is_online:
        return "it is offline"
    if state.is_standby:
        return f"it is in standby; to end that, run 'pcs node unstandby {node}'"
    if state.in_maintenance:
        return f"it is in maintenance; to end that, run 'pcs node unmaintenance {node}'"
    for ban in view.bans:
        is_own = ban.node == node and ban.resource in (database.name, database.top)
        if is_own and ban.score <= MINUS_INFINITY:
            return f"it is banned; to end that, run 'pcs constraint delete {ban.constraint}'"
    if report := database.reports.get(node):
        is_empty = report.phase is Phase.STOPPED and not (report.timeline or report.has_database)
        if report.phase in _WITHOUT_DATA or (is_empty and database.election):
            return "it has no usable copy of the database"
    return ""


def _cannot_promote(job: Job, database: Database, node: str, why: str) -> InvalidRequestError:
    """Return the error, with the other node that has reported the most WAL."""
    view, reports, advice = _read_view(job), database.reports, see_show(job)
    others = (each for each in database.policy.nodes if each != node and each in reports)
    if usable := [each for each in others if not _find_obstacle(database, view, each)]:
        best = max(usable, key=lambda each: (reports[each].timeline, reports[each].lsn))
        advice = (
            f"  Of the other available nodes, {best} has reported the latest data. To promote it:\n"
            f"  {job.request.program} service switchover {job.name} {best} --accept-data-loss"
        )
    return refusal("not-promoted", f"{node} cannot be promoted: {why}", advice=advice)


def _clear_the_way(job: Job, database: Database, node: str) -> None:
    """A failure can ban the node, and a mark of the check ranks it last."""
    if read_marks(job.ports, database.top).get(node) in NETWORK_MARKS:
        warning_at_once(job.request)(f"{node} cannot reach the network of the clients.")
    else:
        clear_mark(job.request, job.ports, job.name, database.top, node)
    for resource in (job.name, f"{job.name}-ip"):
        if _failures(job, resource, node):
            job.steps.run("resource", "cleanup", resource, f"node={node}")


def _wait_for_primary(job: Job, node: str) -> None:
    refused: set[int] = set()

    def is_done(now: Replication) -> bool:
        if now.primary and not now.database.split_brain:
            return True
        database = now.database
        for each in _failures(job, job.name, node):
            if each.task == "promote":
                refused.add(each.call_id)
            if each.task == "start" or len(refused) >= PROMOTIONS_MAX:
                why = each.exit_reason.removeprefix(REFUSED_PROMOTION)
                raise _cannot_promote(job, database, node, why or f"its {each.task} has failed")
        if why := _find_obstacle(database, _read_view(job), node):
            raise _cannot_promote(job, database, node, why)
        return False

    wait_for(job, f"Waiting for the promotion of {node}.", PROMOTE_WAIT_MS, is_done)


def _failures(job: Job, resource: str, node: str) -> list[FailedOperation]:
    return [x for x in _read_view(job).failures_by_name.get(resource, ()) if x.node == node]


def _read_view(job: Job) -> StatusView:
    return view_of_snapshot(job.ports.cib.read(), job.ports.now_ms(), has_bans=True)
