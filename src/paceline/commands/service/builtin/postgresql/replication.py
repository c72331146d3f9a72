"""Roles, lag and the last election, from the cluster's status and the agent's reports."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from datetime import datetime

from paceline.commands.request.edit import read_cib
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.request.waiting import wait_for_resources
from paceline.commands.service.builtin.postgresql.timeouts import timeouts_in, timeouts_text
from paceline.commands.service.recipe import Details, Job
from paceline.display.databases import CUT_OFF_LOSS, activity_text, loss_text, split_brain_text
from paceline.model.errors import refusal
from paceline.model.postgresql.attributes import MAY_BEGIN, PERMANENT, REJOINED
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.own_settings import parse_rules, parse_settings
from paceline.model.postgresql.report import (
    AT_WORK,
    NO_DATABASE,
    Phase,
)
from paceline.model.values.json import Json
from paceline.services.databases import Database, node_values, read_databases

LOOK_MS = 300
START_WAIT_MS = 3_600_000
"""The timeout of a start, for a service of release 0.3.0."""
PROMOTE_WAIT_MS = 900_000
"""The timeouts of a demotion and a promotion."""
STREAM_WAIT_MS = 120_000
"""For a running standby to connect, and for the primary's monitor to see it."""
FAILURE_WAIT_MS = 30_000
"""How long a base backup may keep failing before the command gives up. The agent goes on."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Member:
    """One node of the database. `state` and the lag are those of the primary's last monitor."""

    node: str
    role: str
    """`primary`, `standby`, `stopped` or `offline`."""
    state: str = ""
    lag_bytes: int | None = None
    lag_ms: int | None = None
    problem: str = ""
    last_rejoin: str = ""
    activity: str = ""
    """What it does before it can stream, with the progress."""
    pending_restart: tuple[str, ...] = ()

    @property
    def is_streaming(self) -> bool:
        """Whether it is a standby that follows the primary."""
        return self.state == "streaming"


@dataclass(frozen=True, slots=True, kw_only=True)
class Replication:
    """The database at one moment."""

    database: Database
    members: Mapping[str, Member]

    @property
    def primary(self) -> str:
        """The node of the primary, or ""."""
        return self.database.primary


def read_replication(job: Job) -> Replication:
    """Return the state of the job's database. Raises InvalidRequestError, UnreachableError."""
    cluster = cluster_of(job.ports.cib.read(), job.ports.now_ms())
    found = [x for x in read_databases(cluster.configuration, cluster.status) if x.name == job.name]
    if not found:
        raise refusal("no-database", f"'{job.name}' is not a resource of the PostgreSQL agent")
    online = {each.name for each in cluster.status.nodes if each.is_online}
    database = found[0]
    rejoins = node_values(cluster.configuration, f"{job.name}-{REJOINED}")
    members = {
        node: replace(_member(database, node, node in online), last_rejoin=rejoins.get(node, ""))
        for node in database.policy.nodes
    }
    return Replication(database=database, members=members)


def _member(database: Database, node: str, is_online: bool) -> Member:
    report, row = database.reports.get(node), database.row(node)
    if not is_online:
        return Member(node=node, role="offline")
    faults = report.faults if report else ()
    member = Member(
        node=node,
        role="primary" if node == database.primary else "stopped",
        problem="; ".join(x.text + (f"; run '{x.command}'" if x.command else "") for x in faults),
        pending_restart=report.pending_restart if report else (),
    )
    if node == database.primary or node not in database.running:
        return member
    if database.split_brain and report is not None and report.phase is Phase.STOPPED:
        return member
    if report is not None and report.phase in AT_WORK:
        return replace(member, role="standby", state=report.phase, activity=activity_text(report))
    if row.state not in ("", "startup"):
        return replace(
            member, role="standby", state=row.state, lag_bytes=row.lag_bytes, lag_ms=row.lag_ms
        )
    is_connecting = database.is_observed and database.is_connecting(node)
    return replace(
        member, role="standby", state="not streaming", activity="connecting" * is_connecting
    )


def find_stored(job: Job) -> dict[tuple[str, str], str]:
    """Return the service's permanent attributes by (node, name), also without its resources."""
    own = {f"{job.name}-{name}" for name in PERMANENT} | {f"master-{job.name}"}
    return {
        (node.get("uname", ""), pair.get("name", "")): pair.get("value", "")
        for node in read_cib(job.ports).iterfind("configuration/nodes/node")
        for pair in node.iterfind("instance_attributes/nvpair")
        if pair.get("name") in own
    }


def wait_for(job: Job, what: str, limit_ms: int, is_done: Callable[[Replication], bool]) -> bool:
    """Wait until the database `is_done`, and say whether that happened in time."""
    deadline_ms = job.ports.monotonic_ms() + limit_ms
    with job.request.waits.saying(what):
        while not is_done(read_replication(job)):
            if job.ports.monotonic_ms() >= deadline_ms:
                return False
            job.ports.pause(LOOK_MS)
    return True


def wait_for_standbys(
    job: Job, nodes: Sequence[str], check: Callable[[Replication], None] = lambda _: None
) -> None:
    """Wait until these nodes stream from the primary, or are it. Raises InvalidRequestError.

    A copy or a recovery may take any time, and its progress is shown. `check` sees each state,
    and may end the wait by raising.
    """
    ports = job.ports

    def lagging() -> list[Member]:
        check(now := read_replication(job))
        members = [one for one in now.members.values() if one.node in nodes]
        return [one for one in members if one.role != "primary" and not one.is_streaming]

    def saying() -> list[str]:
        return [f"{x.node} is {x.activity or 'not streaming yet'}." for x in lagging()]

    wait_for_resources(job.request, ports, START_WAIT_MS, [f"{job.name}-clone"], lambda _: True)
    deadline_ms = ports.monotonic_ms() + STREAM_WAIT_MS
    with job.request.waits.saying(saying):
        while left := [each for each in lagging() if each.role == "standby"]:
            now_ms = ports.monotonic_ms()
            if any(
                x.state in ("recovering", "rewinding", "catchup") or "%" in x.activity for x in left
            ):
                deadline_ms = now_ms + STREAM_WAIT_MS
            elif all(each.problem for each in left):
                deadline_ms = min(deadline_ms, now_ms + FAILURE_WAIT_MS)
            if now_ms >= deadline_ms:
                break
            ports.pause(LOOK_MS)
    if left := lagging():
        raise refusal(
            "not-streaming",
            "not every standby streams from the primary:\n" + "\n".join(_row(x, 0) for x in left),
            advice=f"  'paceline why {job.name} {left[0].node}' shows more.",
        )


def see_show(job: Job) -> str:
    """Return the advice to look at the service."""
    return f"  'paceline service show {job.name}' shows the state of each node."


def describe(name: str, replication: Replication) -> Details:
    """Return the part of `service show` that is about PostgreSQL."""
    database, members = replication.database, list(replication.members.values())
    policy, election = database.policy, database.election
    is_synchronous = policy.mode is not Mode.ASYNCHRONOUS
    width = max((len(member.node) for member in members), default=0)
    warnings, (settings, rules) = _warnings(name, replication), own_settings(database)
    lines = [f"Replication: {_mode_text(database)}", *(_row(x, width) for x in members), *warnings]
    lines.append(f"Timeouts: {timeouts_text(database.parameters)}")
    if election is not None:
        when = _time_text(election.time_s)
        lines.append(f"Last election: {election.node} at {when}, timeline {election.timeline}")
        lines.append(f"  {election.reason}")
    lines += [f"Last rejoin of {m.node}: {m.last_rejoin}" for m in members if m.last_rejoin]
    lines += ["Set on all nodes:"] * bool(settings or rules)
    lines += [*(f"  {x} = {value}" for x, value in settings.items()), *(f"  {x}" for x in rules)]
    record: dict[str, Json] = {
        "synchronous": is_synchronous,
        "mode": policy.mode.value,
        "mode_text": _mode_text(database),
        "max_lag_bytes": policy.lag_bytes_max,
        "timeouts_s": dict(timeouts_in(database.parameters)),
        "primary": replication.primary or None,
        "standbys_per_commit": policy.standbys_per_commit,
        "voters_needed": policy.synchronous(0).voters_needed if is_synchronous else 1,
        "guarantee": asdict(database.guarantee),
        "members": [asdict(member) for member in members],
        "last_election": asdict(election) if election else None,
        "settings": dict(settings),
        "hba_rules": list(rules),
        "warnings": list(warnings),
    }
    return Details(lines=tuple(lines), json=record)


def _time_text(time_s: int) -> str:
    return datetime.fromtimestamp(time_s).astimezone().strftime("%Y-%m-%d %H:%M:%S")


def own_settings(database: Database) -> tuple[dict[str, str], tuple[str, ...]]:
    """Return the settings and the rules of `service set`. The agent reports unreadable ones."""
    try:
        given = database.parameters
        return parse_settings(given.get("settings", "")), parse_rules(given.get("hba_rules", ""))
    except ValueError:
        return {}, ()


def _mode_text(database: Database) -> str:
    policy, wanted = database.policy, database.policy.synchronous(0)
    if policy.mode is Mode.ASYNCHRONOUS:
        return f"asynchronous ({loss_text(policy.lag_bytes_max)})"
    needs = f"a commit needs {wanted.copies} of {len(policy.nodes)} nodes"
    needs += " while they stream" * (policy.mode is Mode.ADAPTIVE)
    return f"{policy.mode} ({needs}, an election {wanted.voters_needed})"


def _row(member: Member, width: int) -> str:
    lag = "" if member.lag_bytes is None else f"lag {member.lag_bytes} bytes, {member.lag_ms} ms"
    pending = ", ".join(member.pending_restart)
    facts = (member.activity or member.state, lag, pending and f"pending restart ({pending})")
    said = "; ".join(filter(None, (*facts, member.problem)))
    return f"  {member.node:<{width}}  {member.role:<7}  {said}".rstrip()


def _warnings(name: str, replication: Replication) -> list[str]:
    database = replication.database
    if database.split_brain:
        return [
            f"Split brain: {split_brain_text(database)}.",
            *(f"  {x.node} was elected at {_time_text(x.time_s)}." for x in database.split_brain),
            "  To keep the data of one node, and copy it to the others, run:",
            f"  paceline service switchover {name} NODE --accept-data-loss",
        ]
    if any(each.has_fault(NO_DATABASE) for each in database.reports.values()):
        first = database.parameters.get("initial_primary")
        return [
            "No node has the database. Stop the service, restore its data directory from a backup",
            f"  on one node, and start it. To start over with what {first} has, even an empty one:",
            f"  pcs node attribute {first} {name}-{MAY_BEGIN}=yes",
        ]
    if database.do_commits_wait:
        needed, streaming = (
            database.standbys_per_commit,
            sum(map(database.is_streaming, database.standbys)),
        )
        return [f"Commits wait for standbys: {needed} needed, {streaming} at the last monitor."]
    if database.takeover_warning:
        loss = f" {CUT_OFF_LOSS}" if database.policy.mode is Mode.ASYNCHRONOUS else ""
        return [f"{database.takeover_warning}.{loss}"]
    if database.primary:
        text = "No standby could take over now: too few are known to have all commits."
        return [] if database.can_lose_primary else [text]
    refusals = [
        x.text for one in database.reports.values() for x in one.faults if x.code == "not-promoted"
    ]
    missing = [node for node in database.guarantee.nodes if node not in database.running]
    if not database.running or (database.guarantee.is_met_by(database.running) and not refusals):
        return []
    why = f"the latest commits may be only on {' or '.join(missing)}"
    return [
        f"No node is promoted, because {refusals[0].partition(': ')[2] if refusals else why}.",
        "  Start PostgreSQL there. If that data is lost for good, run:",
        f"  paceline service switchover {name} NODE --accept-data-loss",
    ]
