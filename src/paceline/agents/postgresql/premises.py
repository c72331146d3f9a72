"""The ways in which a commit can be acknowledged before a standby has it."""

from collections.abc import Iterator
from dataclasses import replace

from paceline.agents.postgresql.findings import psql_command
from paceline.agents.postgresql.node import Node, Topic
from paceline.model.postgresql.report import Fault
from paceline.model.postgresql.sessions import UNKNOWN_OVERRIDE, Activity, Lowered, parse_lowered
from paceline.ports.postgresql.server import Observation
from paceline.ports.postgresql.settings import Settings

NAMED_MAX = 5
"""A report goes to all nodes, so it names only so many roles."""
_OVERRIDE, _OUTDATED = "override-", "old-sessions"
_TERMINATE = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE"


def recall_sessions(node: Node) -> Lowered:
    """Return what the last check has found. If its note is damaged, any session may be lowered.

    A check with a full `/run` leaves only its report.
    """
    try:
        note = node.ports.jobs.find_note(Topic.SESSIONS)
        noted = parse_lowered(note.text) if note else Lowered()
    except (ValueError, KeyError, TypeError):
        return UNKNOWN_OVERRIDE
    is_reported = any(x.code.startswith((_OVERRIDE, _OUTDATED)) for x in node.cluster.own.faults)
    if is_reported and not noted.may_skip_waiting:
        return replace(noted, overrides=UNKNOWN_OVERRIDE.overrides)
    return noted


def track_sessions(node: Node, seen: Activity) -> Lowered:
    """Judge the new sessions, and note the result. Unlike a report, a note outlasts the daemon."""
    before = recall_sessions(node)
    lowered = before.updated(seen)
    if lowered != before:
        with node.logging_failure():  # The check must go on, and weaken the guarantee.
            node.ports.jobs.note(Topic.SESSIONS, str(lowered))
    return lowered


def broken_premises(settings: Settings, seen: Observation, lowered: Lowered) -> Iterator[Fault]:
    """Yield those of a primary."""
    node, level = settings.node, seen.settings["synchronous_commit"]
    for name in (each.name for each in seen.activity.overrides[:NAMED_MAX]):
        yield Fault(
            code=f"{_OVERRIDE}{name}",
            text=f"{name.replace('ROLE ALL IN ', '')} lowers synchronous_commit",
            advice="Remove that setting. Open sessions keep it, and the overview will then say "
            f"how to end them. On {node}, run",
            command=psql_command(settings, f"ALTER {name} RESET synchronous_commit"),
        )
    yield from outdated_sessions(settings, seen, lowered)
    for user in seen.impostors[:NAMED_MAX]:
        yield Fault(
            code=f"impostor-{user}",
            text=f"the user {user} replicates from {node} under the name of a node",
            advice="Give that client another application_name",
        )
    if lowered.is_server_lowered:
        yield Fault(code="synchronous_commit", text=f"synchronous_commit is {level} on {node}")
    if seen.settings["fsync"] != "on":
        yield Fault(code="fsync", text=f"fsync is {seen.settings['fsync']} on {node}")


def outdated_sessions(settings: Settings, seen: Observation, lowered: Lowered) -> Iterator[Fault]:
    """Yield the sessions that outlive a lower setting. The commands spare those that came later."""
    node, is_primary = settings.node, seen.server.is_primary

    def fault(code: str, subject: str, condition: str) -> Fault:
        return Fault(
            code=code,
            text=f"{subject} on {node} may still have a lower synchronous_commit"
            + ("" if is_primary else ", and would keep it after a promotion"),
            advice="Wait until they end, or end them now, which rolls back their open "
            f"transactions. On {node}, run",
            command=psql_command(settings, f"{_TERMINATE} {condition}"),
            is_error=is_primary,
        )

    if sessions := lowered.outdated_logins(seen.activity):
        users, starts = sorted({x.user for x in sessions}), [x.began_us for x in sessions]
        names = ", ".join(users[:NAMED_MAX]) + (" and others" if users[NAMED_MAX:] else "")
        owners = ", ".join(sorted({f"({each.role}, {each.database})" for each in sessions}))
        condition = (
            f"(usesysid, datid) IN ({owners}) AND extract(epoch FROM backend_start)"
            f" BETWEEN {_seconds(min(starts))} AND {_seconds(max(starts))}"
        )
        yield fault(_OUTDATED, f"open sessions of {names}", condition)
    if lowered.statements and not lowered.is_server_lowered:
        pids = sorted(x.pid for x in seen.activity.sessions if x.key in lowered.statements)
        condition = (
            f"pid IN ({', '.join(map(str, pids))}) AND extract(epoch FROM query_start)"
            f" <= {_seconds(max(lowered.statements.values()))}"
        )
        yield fault("old-statements", "running statements", condition)


def _seconds(time_us: int) -> str:
    return f"{time_us // 1_000_000}.{time_us % 1_000_000:06}"
