"""Phase: a service that no node can run is tried again soon where it has failed.

A ban for failures sends a service to a better node. If there is none, it only prolongs the outage.
Resources without a service record wait for `failure-timeout` or a cleanup, as in Pacemaker.
"""

from collections.abc import Iterator

from paceline.cib.options.service_meta import RESOURCES, SERVICE
from paceline.model.resource_tree import own_meta
from paceline.model.service.retries import RETRIED, STREAK_PREFIX, read_streak
from paceline.scheduler.state.failures import FailCounts, effective_count, on_fail_of
from paceline.scheduler.transition.cleanup import clear_fail_count
from paceline.scheduler.work import Node, OnFail, Resource, Role, Work

STOP_LOOK_MS, START_LOOK_MS = 5_000, 500
"""When the next plan comes at the latest. The end of this one may be far off: it can contain a
slow start of something else, or an address that waits for the network."""


def make_retries(work: Work, counts: FailCounts) -> None:
    """Clear each ban whose pause is over, so that the next plan starts the resource."""
    for parts in _services(work) if counts.is_any() else ():
        if _is_placed(parts) or any(rsc.blocked for rsc in parts):
            continue
        banned = {
            (rsc.agent_id, node): counts.last_failure_s(rsc, node)
            for rsc in filter(counts.mentions, parts)
            for node in counts.nodes
            if _may_retry(work, counts, rsc, node)
        }
        # Counted from the last failure on any node, so that a command sees the cluster at rest.
        failed_s = max(banned.values(), default=0)
        for name, node in banned:
            streak = read_streak(node.attributes.get(STREAK_PREFIX + name, ""))
            work.retries[name, node.name] = 1000 * (failed_s + streak.pause_s)
            _retry(work, [rsc for rsc in parts if rsc.agent_id == name], node)


def _services(work: Work) -> Iterator[list[Resource]]:
    """Yield the primitives of each service, without its timers and what is to be stopped."""
    for main in work.resources:
        meta = own_meta(main.configured) if main.configured is not None else {}
        if meta.get(SERVICE):
            others = (work.by_id.get(name) for name in meta.get(RESOURCES, "").split(","))
            parts = (rsc for top in (main, *others) if top for rsc in top.primitives())
            yield [rsc for rsc in parts if not rsc.is_timer and rsc.base_role is not Role.STOPPED]


def _is_placed(parts: list[Resource]) -> bool:
    """Say whether each part gets a node. Of a clone, one instance in its highest role is enough."""
    placed = {
        rsc.agent_id
        for rsc in parts
        if rsc.assigned is not None
        if rsc.next_role is Role.PROMOTED or rsc.clone is None or not rsc.clone.is_promotable
    }
    return all(rsc.agent_id in placed for rsc in parts)


def _may_retry(work: Work, counts: FailCounts, rsc: Resource, node: Node) -> bool:
    """Only a ban for failures that call for a restart is lifted: never a block or a fencing."""
    return (
        rsc.is_managed
        and node.can_run()
        and 0 < rsc.migration_threshold <= effective_count(work, counts, rsc, node)
        and counts.last_failure_s(rsc, node) > 0
        and all(
            task not in ("", "stop")
            and on_fail_of(work, rsc, task, interval_ms)[0] is OnFail.RESTART
            for task, interval_ms, _ in counts.operations(rsc, node)
        )
    )


def _retry(work: Work, instances: list[Resource], node: Node) -> None:
    """The failure stays on record until the resource has been stopped."""
    at_ms, now_ms = work.retries[instances[0].agent_id, node.name], work.moment.now_ms
    if now_ms < at_ms:
        work.moment.note_change_at(at_ms)
    elif any(node in rsc.running_on for rsc in instances):
        work.is_unsettled = True
        work.moment.note_change_at(now_ms + STOP_LOOK_MS)
    else:
        clear_fail_count(work, instances[0], node, RETRIED)
        work.moment.note_change_at(now_ms + START_LOOK_MS)
