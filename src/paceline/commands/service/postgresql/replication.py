"""Roles, lag and the last election, from the cluster's status and the agent's node attributes."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime

from paceline.cib.tree import Element, parse_cib
from paceline.commands.request.edit import read_cib
from paceline.commands.request.places import places_of, states_in
from paceline.commands.request.waiting import wait_for_resources
from paceline.commands.service.recipe import Details, Job
from paceline.commands.tools.contract import pairs_of_json
from paceline.model.errors import refusal
from paceline.model.json import Json
from paceline.model.postgresql import (
    ELECTION,
    PERMANENT,
    PROBLEM,
    REJOINED,
    STANDBYS,
    Election,
    find_last_election,
    parse_standbys,
    standbys_per_commit,
    voters_needed,
)

LOOK_MS = 1000
COPY_WAIT_MS = 3_600_000
"""As long as the agent's start may take, which includes a base backup."""
STREAM_WAIT_MS = 120_000
"""For a running standby to connect, and for the primary's monitor to see it."""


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

    @property
    def is_streaming(self) -> bool:
        """Whether it is a standby that follows the primary."""
        return self.state == "streaming"


@dataclass(frozen=True, slots=True, kw_only=True)
class Replication:
    """The database at one moment."""

    members: Mapping[str, Member]
    primary: str
    election: Election | None
    is_synchronous: bool


def read_replication(job: Job) -> Replication:
    """Return the state of the job's database. Raises UnreachableError."""
    read, prefix = job.ports.cib.read(), f"{job.name}-"
    root = parse_cib(read.document)
    (states,) = states_in(read, job.ports.now_ms(), [f"{job.name}-clone"])
    running = places_of(states)
    parameters = {
        pair.get("name"): pair.get("value", "")
        for primitive in root.iter("primitive")
        if primitive.get("id") == job.name
        for pair in primitive.iterfind("instance_attributes/nvpair")
    }
    stored = _node_attributes(root)
    online = {
        str(node["name"]): pairs_of_json(node.get("attributes"))
        for node in job.ports.daemon.state("status", with_private=True).nodes
        if node.get("is_online")
    }
    elections = {node: value for (node, key), value in stored.items() if key == prefix + ELECTION}
    election = find_last_election(elections)
    # The status also shows a node as promoted from a refused promotion until it is demoted.
    promoted = places_of(tuple(one for one in states if not one.is_failed), "Promoted")
    winner = election.node if election else ""
    primary = next((node for node in promoted if winner in ("", node)), "")
    standbys = parse_standbys(online.get(primary, {}).get(prefix + STANDBYS, ""))

    def member(node: str) -> Member:
        rejoin = stored.get((node, prefix + REJOINED), "")
        if node not in online or node == primary:
            role = "primary" if node in online else "offline"
            return Member(node=node, role=role, last_rejoin=rejoin)
        row = standbys.get(node) if node in running else None
        # A standby that has diverged is connected too, but never gets past the state "startup".
        if row is not None and row.state != "startup":
            return Member(role="standby", last_rejoin=rejoin, **asdict(row))
        problem = online[node].get(prefix + PROBLEM, "none")
        return Member(
            node=node,
            role="standby" if node in running else "stopped",
            state="not streaming" if node in running else "",
            problem="" if problem == "none" else problem,
            last_rejoin=rejoin,
        )

    nodes = [pair.partition("=")[0] for pair in parameters.get("nodes", "").split()]
    return Replication(
        members={node: member(node) for node in nodes},
        primary=primary if primary in online else "",
        election=election,
        is_synchronous=parameters.get("synchronous") == "true",
    )


def find_stored(job: Job) -> list[tuple[str, str]]:
    """Return the service's permanent attributes as (node, name), also without its resources."""
    own = {f"{job.name}-{name}" for name in PERMANENT} | {f"master-{job.name}"}
    return [key for key in _node_attributes(read_cib(job.ports)) if key[1] in own]


def _node_attributes(root: Element) -> dict[tuple[str, str], str]:
    return {
        (node.get("uname", ""), pair.get("name", "")): pair.get("value", "")
        for node in root.iterfind("configuration/nodes/node")
        for pair in node.iterfind("instance_attributes/nvpair")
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


def wait_for_standbys(job: Job, nodes: Sequence[str]) -> None:
    """Wait until these nodes stream from the primary, or are it. Raises InvalidRequestError."""

    def lagging(replication: Replication) -> list[Member]:
        members = [one for one in replication.members.values() if one.node in nodes]
        return [one for one in members if one.role != "primary" and not one.is_streaming]

    def is_over(replication: Replication) -> bool:
        return all(one.role != "standby" for one in lagging(replication))

    wait_for_resources(job.request, job.ports, COPY_WAIT_MS, [f"{job.name}-clone"], lambda _: True)
    wait_for(job, "Waiting for the standbys to stream.", STREAM_WAIT_MS, is_over)
    if left := lagging(read_replication(job)):
        raise refusal(
            "not-streaming",
            "not every standby streams from the primary:\n"
            + "\n".join(_row(one, 0) for one in left),
            advice=f"  'paceline why {job.name} {left[0].node}' shows more.",
        )


def describe(name: str, replication: Replication) -> Details:
    """Return the part of `service show` that is about PostgreSQL."""
    members, election = list(replication.members.values()), replication.election
    commit = standbys_per_commit(len(members)) if replication.is_synchronous else 0
    voters = voters_needed(len(members), is_synchronous=replication.is_synchronous)
    mode = "asynchronous (a failover can lose the latest commits)"
    if replication.is_synchronous:
        mode = f"synchronous (a commit needs {commit + 1} of {len(members)} nodes"
        mode += f", an election {voters})"
    width = max((len(member.node) for member in members), default=0)
    lines = [f"Replication: {mode}", *(_row(member, width) for member in members)]
    warnings = _warnings(name, replication, commit, voters)
    lines += warnings
    if election is not None:
        when = datetime.fromtimestamp(election.time_s).astimezone().strftime("%Y-%m-%d %H:%M:%S")
        lines.append(f"Last election: {election.node} at {when}, timeline {election.timeline}")
        lines.append(f"  {election.reason}")
    lines += [f"Last rejoin of {m.node}: {m.last_rejoin}" for m in members if m.last_rejoin]
    record: dict[str, Json] = {
        "synchronous": replication.is_synchronous,
        "primary": replication.primary or None,
        "standbys_per_commit": commit,
        "voters_needed": voters,
        "members": [asdict(member) for member in members],
        "last_election": asdict(election) if election else None,
        "warnings": list(warnings),
    }
    return Details(lines=tuple(lines), json=record)


def _row(member: Member, width: int) -> str:
    lag = "" if member.lag_bytes is None else f"lag {member.lag_bytes} bytes, {member.lag_ms} ms"
    facts = "; ".join(filter(None, (member.state, lag, member.problem)))
    return f"  {member.node:<{width}}  {member.role:<7}  {facts}".rstrip()


def _warnings(name: str, replication: Replication, commit: int, voters: int) -> list[str]:
    members = replication.members.values()
    if replication.primary:
        streaming = sum(member.is_streaming for member in members)
        if streaming < commit:
            return [f"Commits wait for standbys: {commit} needed, {streaming} at the last monitor."]
        return []
    missing = [member.node for member in members if member.role != "standby"]
    if len(missing) == len(members) or len(members) - len(missing) >= voters:
        return []
    return [
        f"No node is promoted, because the latest commits may be only on {' or '.join(missing)}.",
        "  Start PostgreSQL there. If that data is lost for good, run:",
        f"  paceline service switchover {name} NODE --accept-data-loss",
    ]
