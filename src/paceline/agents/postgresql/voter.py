"""This node as a voter (`model.postgresql.votes`), and the trial of the logins for SQL votes."""

import json
from collections.abc import Iterator

from paceline.agents.postgresql.health import Health
from paceline.agents.postgresql.node import Job, Node, Topic
from paceline.model.postgresql.attributes import CALL, VOTE
from paceline.model.postgresql.report import CRASH_RECOVERY, UNOBSERVED, Fault, Phase
from paceline.model.postgresql.votes import Vote, parse_vote
from paceline.model.postgresql.wal import Server
from paceline.ports.postgresql.settings import AgentError

LOGINS_S = 10
"""Between two trials of the logins, while they work."""
SECOND_TRY_S = 2
"""A server that is just stopping or starting has reported that by then."""


def vote(node: Node) -> Server | None:
    """Post the end of this node's WAL, and return its state. It needs no lock."""
    cluster, health = node.cluster, Health(node)
    calls = frozenset(cluster.posted(CALL).values())
    server = node.read_standby()
    if server is None:
        cluster.post(VOTE, "")
        return None
    if server.has_replayed_all:
        health.end_recovery()
    is_overdue = not server.has_replayed_all and health.is_replay_overdue()
    cluster.post(VOTE, str(Vote(server=server, calls=calls, is_overdue=is_overdue)))
    return server


def is_called(node: Node) -> bool:
    """Say whether another node's election waits for this node's vote."""
    cluster = node.cluster
    given = parse_vote(node.name, cluster.posted(VOTE).get(node.name, ""))
    calls = {call for candidate, call in cluster.posted(CALL).items() if candidate != node.name}
    return not calls.issubset(given.calls if given else ())


def follow_election(node: Node, *, has_primary: bool) -> None:
    """Keep a vote posted for as long as there is no primary. Hold the lock."""
    node.cluster.post(CALL, "")  # A promotion that was killed has left it behind.
    if has_primary:
        node.cluster.post(VOTE, "")
        Health(node).end_recovery()
    else:
        node.start_job(Job.VOTE, vote)


def try_logins(node: Node) -> None:
    """Log in to the other servers in the background, as an election would, if that is due."""
    note = node.ports.jobs.find_note(Topic.LOGIN_ERRORS)
    if note is None or note.age_s >= LOGINS_S or json.loads(note.text):
        node.start_job(Job.TRY_LOGINS, _try_logins)


def _try_logins(node: Node) -> None:
    ports, before = node.ports, _find_running(node)
    _, errors = ports.queries.ask(before)
    if errors:
        ports.clock.sleep(SECOND_TRY_S)
        _, errors = ports.queries.ask(errors)
    ports.jobs.note(Topic.LOGIN_ERRORS, json.dumps({x: (before[x], errors[x]) for x in errors}))


def _find_running(node: Node) -> dict[str, int]:
    """Return the other nodes whose servers should answer, and since when."""
    return {
        each.node: each.since_s
        for each in node.cluster.view.reports.values()
        if each.node in node.cluster.peers and each.phase in (Phase.PRIMARY, Phase.STANDBY)
        if not (each.is_final or each.has_fault(UNOBSERVED, CRASH_RECOVERY))
    }


def election_faults(node: Node) -> Iterator[Fault]:
    """Yield what an election would lack on this node."""
    note, running = node.ports.jobs.find_note(Topic.LOGIN_ERRORS), _find_running(node)
    for peer, (since_s, error) in sorted(json.loads(note.text).items()) if note else ():
        if running.get(peer) == since_s:
            yield Fault(
                code=f"no-login-{peer}",
                text=f"{node.name} could not ask {peer} in an election: {error}"[:500],
                advice=f"Let {node.name} reach {node.settings.nodes[peer]}, and let the role "
                "paceline_replication connect to the database postgres and keep pg_monitor",
                is_error=False,
            )
    try:
        node.ports.wal.check_installed()
    except AgentError as error:
        yield Fault(
            code="no-wal-reader",
            text=f"{node.name} could not vote while its server takes no connections: {error}",
            advice="Install pg_waldump; on Red Hat it is in the package postgresql-contrib",
            is_error=False,
        )
