"""End the queries that hold up a standby's replay, if a promotion or commits wait for it.

A lower `max_standby_streaming_delay` would not do: PostgreSQL reads no settings while its replay
waits. It also does not say for which session it waits, so all open transactions are ended.
"""

from paceline.agents.postgresql.node import Job, Node, Topic
from paceline.model.postgresql import standby
from paceline.model.postgresql.attributes import CALL

ROUND_S = 0.25
QUIET_S = 3
"""The job ends when replay has not been held up for so long."""
INSIST_S, INSIST_PAUSE_S = 1, 0.02
"""Replay shows a wait only after half a second. Clients that keep coming back would cost that for
each conflict in the WAL, so their transactions are ended without waiting for the next conflict."""


def unblock_replay(node: Node) -> None:
    """Start the job if it is needed. This takes neither SQL nor the lock."""
    with node.logging_failure():
        if node.ports.instance.is_replay_blocked() and _find_waiter(node):
            node.start_job(Job.UNBLOCK, _unblock)


def do_commits_wait(node: Node) -> bool:
    """Say whether the primary's commits wait for this standby to connect, or to replay."""
    cluster, instance = node.cluster, node.ports.instance
    primary = cluster.view.reports.get(cluster.find_primary_node())
    if primary is None or not primary.standbys_per_commit:
        return False
    return standby.is_awaited(
        cluster.own,
        primary,
        [cluster.view.reports[each] for each in cluster.peers if each in cluster.view.reports],
        is_streaming=instance.is_streaming(),
        must_apply=primary.needs_apply or node.find_setting("synchronous_commit") == "remote_apply",
    )


def seems_paused(node: Node) -> bool:
    """Say whether commits seem to wait for a pause of replay, which a lock hides from the agent.

    Only a restart ends such a pause. If that has not helped, the cause is another one.
    """
    instance, jobs = node.ports.instance, node.ports.jobs
    restarted = jobs.find_note(Topic.RESTARTED_IN)
    is_tried = restarted is not None and restarted.text == _elected_timeline(node)
    is_locked = instance.has_blocked_sessions() and not instance.is_replay_blocked()
    if is_tried or not is_locked or not do_commits_wait(node):
        jobs.forget(Topic.LOCKED_AT)
        return False
    note, name = jobs.find_note(Topic.LOCKED_AT), instance.replayed_file()
    if note is None or note.text != name:
        jobs.note(Topic.LOCKED_AT, name)
        return False
    return note.age_s >= standby.BEHIND_S


def note_restart(node: Node) -> None:
    """Remember that the agent restarts this standby, which ends any pause."""
    node.ports.jobs.note(Topic.RESTARTED_IN, _elected_timeline(node))


def _elected_timeline(node: Node) -> str:
    last = node.cluster.last_election()
    return "" if last is None else str(last.timeline)


def _find_waiter(node: Node) -> str:
    """Return what waits for this standby's replay, or "". A mere voter votes with its files."""
    cluster = node.cluster
    if not cluster.view.is_managed:
        return ""
    if node.name in cluster.posted(CALL) or node.ports.jobs.find_note(Topic.PROMOTING):
        return "its promotion"
    if cluster.find_primary_node():
        return "the primary's commits" if do_commits_wait(node) else ""
    # It regains its score only by a trial election, for which it must have replayed all.
    return "an election" if cluster.score < 0 else ""


def _unblock(node: Node) -> None:
    instance, clock = node.ports.instance, node.ports.clock
    blocked_s, is_first = clock.now_s(), True
    while clock.now_s() - blocked_s < QUIET_S:
        if instance.is_replay_blocked():
            node.cluster.refresh()
            if not (waiter := _find_waiter(node)):
                return
            if is_first:
                node.ports.log(f"Ending the transactions on this standby: they hold up {waiter}.")
            blocked_s = clock.now_s()
            instance.end_standby_transactions()
            while not is_first and clock.now_s() - blocked_s < INSIST_S:
                clock.sleep(INSIST_PAUSE_S)
                instance.end_standby_transactions()
            is_first = False
        clock.sleep(ROUND_S)
