"""What a monitor does besides finding the role: observe the server, decide, act and report."""

from paceline.agents.postgresql.closed_primary import check_closed_primary
from paceline.agents.postgresql.findings import Checked, unobserved_fault
from paceline.agents.postgresql.node import Job, Node
from paceline.agents.postgresql.primary_check import PrimaryCheck
from paceline.agents.postgresql.replay import unblock_replay
from paceline.agents.postgresql.standby_check import StandbyCheck
from paceline.agents.postgresql.voter import follow_election
from paceline.ports.postgresql.server import UnansweredError

ROUNDS_MAX, ROUND_S = 5, 0.1
"""A check repeats while it changes something. Restoring a guarantee takes four rounds."""


def check(node: Node, *, may_act: bool) -> Checked:
    """Check the running server. Without `may_act`, or if it is unmanaged, do not touch it.

    Hold the lock. Raises UnansweredError if its state cannot be found, HangError, and `EXPECTED`.
    """
    found, rounds = _check_once(node, may_act=may_act), 1
    while found.has_changed and found.is_answered and rounds < ROUNDS_MAX:
        node.ports.clock.sleep(ROUND_S)
        found, rounds = _check_once(node, may_act=may_act), rounds + 1
    follow_election(node, has_primary=found.is_primary or bool(node.cluster.find_primary_node()))
    if may_act and node.ports.archive.has_work():
        node.start_job(Job.ARCHIVE, lambda job: job.ports.archive.push())
    return found


def _check_once(node: Node, *, may_act: bool) -> Checked:
    node.cluster.refresh()
    if may_act and node.is_standby:
        unblock_replay(node)
    try:
        seen = node.ports.queries.observe()
    except (UnansweredError, OSError) as error:
        if node.ports.instance.is_running() and (server := node.read_standby()):
            standby = StandbyCheck(node, may_act=may_act and node.cluster.view.is_managed)
            return standby.run_without_sql(server, unobserved_fault(node, error))
        if may_act:
            with node.logging_failure():
                check_closed_primary(node)
        raise
    may_act = may_act and node.cluster.view.is_managed
    if seen.server.is_primary:
        return PrimaryCheck(node, seen, may_act=may_act).run()
    return StandbyCheck(node, may_act=may_act).run(seen)
