"""Promotion: hold an election, fetch the missing WAL, reserve a timeline, and promote.

`paceline.model.postgresql` explains why these steps lose no acknowledged commit. PAF's election is
not used: it asks only the standbys that happen to run, and compares positions that are too low
after a restart.
"""

import time

from paceline.adapters.postgresql.cluster import Cluster, log
from paceline.adapters.postgresql.instance import Instance
from paceline.adapters.postgresql.settings import SUCCESS, AgentError, Settings
from paceline.model.postgresql import (
    ELECTION,
    MAY_LOSE,
    STANDBYS,
    Election,
    Server,
    elect,
    format_standbys,
)

PATIENCE_S = 20
"""How long to wait without any progress. The cluster then restarts the standby and tries again."""
PAUSE_S_MIN, PAUSE_S_MAX = 0.02, 1.0
"""Between two rounds of votes, doubled each time. Most voters are ready a moment later."""
PRIMARY_SCORE = 1001
"""What PAF gives the primary."""
PASSED_OVER_SCORE = -1500
"""Below what PAF gives to any standby."""


def promote(settings: Settings, instance: Instance, cluster: Cluster) -> int:
    """Promote the local standby if that is safe. Raises AgentError with the reason if not."""
    last = cluster.last_election()
    is_first = last is None and instance.find_election() is None
    own, best, reason = _hold_election(settings, instance, cluster, last, is_first=is_first)
    if best.node != settings.node:
        if not (best.position.contains(own.position) and _catch_up(settings, instance, best)):
            cluster.set_score(settings.node, PASSED_OVER_SCORE)
            cluster.set_score(best.node, PRIMARY_SCORE)
            raise AgentError(f"{best.node} has later commits, and this node cannot follow it")
        reason += f". Fetched the missing WAL from {best.node}"
    timeline = max(last.timeline if last else 0, instance.newest_timeline()) + 1
    election = Election(
        node=settings.node,
        timeline=timeline,
        system=own.system,
        time_s=int(time.time()),
        reason="First start." if is_first else f"{_occasion(settings, cluster, last)}. {reason}.",
    )
    log(f"Election: {election}")
    cluster.store(ELECTION, str(election))
    instance.store_election(election)
    cluster.use_up(MAY_LOSE)
    instance.skip_timelines(range(best.position.timeline + 1, timeline))
    instance.control("promote")
    promoted = instance.find_own_state()
    if promoted is None or not promoted.is_primary or promoted.position.timeline != timeline:
        raise AgentError(f"PostgreSQL did not switch to timeline {timeline}")
    # A former primary still has this score, and would take the role back when it returns.
    cluster.set_score(settings.node, PRIMARY_SCORE)
    cluster.publish(STANDBYS, format_standbys(()))
    # pg_rewind sees the new timeline only after a checkpoint.
    instance.begin_checkpoint()
    return SUCCESS


def _hold_election(
    settings: Settings,
    instance: Instance,
    cluster: Cluster,
    last: Election | None,
    *,
    is_first: bool,
) -> tuple[Server, Server, str]:
    """Return the local server, the one with the latest WAL, and the votes as text."""
    is_forced = cluster.has(MAY_LOSE)
    needed = settings.voters_needed
    # No standby can get its first copy without a primary, so it must not wait for their votes.
    is_unfinished = (
        (is_first or (last is not None and last.node == settings.node))
        and settings.node == settings.initial_primary
        and len(cluster.nodes_with_data()) < needed
    )
    if is_unfinished or is_forced:
        needed = 1
    required: set[str] = set()
    if last is not None and not settings.is_synchronous and not is_forced:
        # Only the former primary is sure to have every commit. Do not go on without it if it runs.
        running = cluster.notified("active") - cluster.notified("stop") | cluster.notified("start")
        required = running & {last.node}
    known = last or instance.find_election()
    nodes, seen, deadline, pause_s = list(settings.nodes), None, 0.0, PAUSE_S_MIN
    while True:
        # Asking a node that has no power would only add a timeout to the downtime.
        servers, errors = instance.ask(settings.nodes.keys() - cluster.offline_nodes())
        servers = [one for one in servers if known is None or one.system == known.system]
        positions = {one.position for one in servers if not one.is_primary}
        if positions != seen:
            seen, deadline = positions, time.monotonic() + PATIENCE_S
        is_late = time.monotonic() > deadline
        if is_late:
            # A node whose replay is stuck counts as absent; the others may be enough.
            servers = [one for one in servers if one.is_primary or one.has_replayed_all]
        verdict = elect(settings.node, nodes, servers, needed=needed, required=required)
        if verdict.best is not None:
            own = next(one for one in servers if one.node == settings.node)
            forced = ". An administrator accepted data loss" if is_forced else ""
            return own, verdict.best, verdict.reason + forced
        if is_late:
            for node, error in errors.items():
                log(f"{node}: {error}")
            raise AgentError(verdict.reason)
        time.sleep(pause_s)
        pause_s = min(2 * pause_s, PAUSE_S_MAX)


def _catch_up(settings: Settings, instance: Instance, best: Server) -> bool:
    """Stream from the best voter until all of its WAL is replayed; say whether that worked."""
    instance.configure(source=settings.nodes[best.node])
    try:
        instance.control("reload")
        seen, deadline = None, time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            own = instance.find_own_state()
            if own is not None and own.position.contains(best.position):
                return True
            if own is not None and own.position != seen:
                seen, deadline = own.position, time.monotonic() + PATIENCE_S
            time.sleep(0.1)
    finally:
        instance.configure()
        instance.control("reload")
    return False


def _occasion(settings: Settings, cluster: Cluster, last: Election | None) -> str:
    if last is None:
        return "The configuration had no record of the last primary"
    if last.node == settings.node:
        return f"Restart of the primary on {last.node}"
    if last.node in cluster.notified("demote") - cluster.notified("stop"):
        return f"Switchover from {last.node}"
    return f"The primary on {last.node} failed or was stopped"
