"""PostgreSQL services: their configuration, joined with what their agents have reported."""

from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass

from msgspec import ValidationError, convert

from paceline.model.configuration import Clone, Configuration, Primitive
from paceline.model.elections import Elected, find_rivals, parse_elections
from paceline.model.identifiers import base_name
from paceline.model.postgresql.attributes import (
    AGENTS,
    ELECTION,
    ERA,
    FIRST_START,
    GUARANTEE,
    REJOINED,
)
from paceline.model.postgresql.election import Election, find_last_election
from paceline.model.postgresql.guarantee import (
    MODE_VALUES,
    Guarantee,
    Mode,
    Policy,
    find_guarantee,
    parse_guarantees,
    parse_hosts,
    read_policy,
)
from paceline.model.postgresql.report import (
    AT_WORK,
    CRASH_RECOVERY,
    DISK_FAULTS,
    FAILOVER_REASONS,
    NO_REPLAY,
    REPLAY_BLOCKED,
    STREAMING,
    Fault,
    Report,
    Standby,
)
from paceline.model.postgresql.timeouts import DEFAULTS_S
from paceline.model.resource_tree import primitives_in
from paceline.model.serving import serving_in
from paceline.model.status import ClusterStatus, NodeKind
from paceline.model.values.durations import parse_duration_ms
from paceline.services.failover.handover import Handover

CONNECT_S = 20
"""How long a standby may take to connect after its own start or the primary's."""
OPTION_PARAMETERS = {
    "mode": "synchronous", "rejoin": "rejoin", "locale": "locale", "data-dir": "pgdata",
    "bin-dir": "bindir", **{each.replace("_", "-"): each for each in DEFAULTS_S},
}  # fmt: skip
"""The options of the service that each decide one parameter of the agent."""


def parameter_value(option: str, value: str) -> str:
    """Return an option's value as its parameter has it. Any other value is returned as it is."""
    with suppress(ValueError):
        if option == "mode":
            return MODE_VALUES[Mode(value)]
        if OPTION_PARAMETERS.get(option) in DEFAULTS_S:
            return str(parse_duration_ms(value) // 1000)
    return value


@dataclass(frozen=True, slots=True, kw_only=True)
class Database:
    """One database. `name` is its resource, and `top` the clone around that.

    `running` are the nodes on which the cluster has started it. `rivals` are its unfenced nodes
    that may have quorum in another partition. They would elect by the guarantee that they last
    received, not by this one. `split_brain` are the elections among which a user must choose.
    """

    name: str
    top: str
    parameters: Mapping[str, str]
    policy: Policy
    election: Election | None
    guarantee: Guarantee
    primary: str
    running: frozenset[str]
    reports: Mapping[str, Report]
    now_s: int
    rivals: frozenset[str] = frozenset()
    split_brain: tuple[Elected, ...] = ()

    @property
    def standbys(self) -> tuple[str, ...]:
        """The nodes other than the primary."""
        return tuple(node for node in self.policy.nodes if node != self.primary)

    @property
    def address(self) -> str:
        """The virtual IP."""
        return self.parameters.get("address", "").lower()

    @property
    def hosts(self) -> dict[str, str]:
        """The address at which each node's server is asked in an election."""
        return parse_hosts(self.parameters.get("nodes", ""))

    @property
    def is_observed(self) -> bool:
        """Whether there is a primary that has reported."""
        return self.primary in self.reports

    def row(self, node: str) -> Standby:
        """Return a standby as the primary saw it at its last check."""
        rows = self.reports[self.primary].standbys if self.is_observed else ()
        return next((each for each in rows if each.node == node), Standby(node=node))

    def is_streaming(self, node: str) -> bool:
        """Say whether a standby receives what the primary writes."""
        return node in self.running and self.row(node).state == STREAMING

    def is_following(self, node: str) -> bool:
        """Say whether a standby streams, and replays what it receives."""
        codes = (NO_REPLAY, REPLAY_BLOCKED)
        is_stuck = node in self.reports and self.reports[node].has_fault(*codes)
        return self.is_streaming(node) and not is_stuck and node not in self.disk_faults

    @property
    def halting_faults(self) -> tuple[Fault, ...]:
        """The faults with which the primary runs, and completes no commit."""
        faults = self.reports[self.primary].faults if self.is_observed else ()
        return tuple(each for each in faults if each.code in (*DISK_FAULTS, CRASH_RECOVERY))

    @property
    def disk_faults(self) -> dict[str, Fault]:
        """The fault of each node whose disk stalls or refuses writes."""
        return {node: each.disk_fault for node, each in self.reports.items() if each.disk_fault}

    @property
    def disk_outage(self) -> str:
        """A clause about the disk that keeps clients from committing, or ""."""
        nodes = (self.primary, *(self.standbys if self.do_commits_wait else ()))
        return next((self.disk_faults[x].text for x in nodes if x in self.disk_faults), "")

    def is_connecting(self, node: str) -> bool:
        """Say whether a standby that does not stream is expected to do so by itself."""
        report = self.reports.get(node)
        if node not in self.running or (report and any(x.is_error for x in report.faults)):
            return False
        if (report and report.phase in AT_WORK) or self.row(node).state == "catchup":
            return True
        began_s = max(self.reports[x].since_s for x in (node, self.primary) if x in self.reports)
        return abs(self.now_s - began_s) < CONNECT_S

    @property
    def standbys_per_commit(self) -> int:
        """How many standbys the primary's commits wait for now."""
        if self.is_observed:
            return self.reports[self.primary].standbys_per_commit
        return self.policy.standbys_per_commit if self.policy.mode is Mode.SYNCHRONOUS else 0

    @property
    def do_commits_wait(self) -> bool:
        """Whether too few standbys stream for a commit to be acknowledged."""
        streaming = sum(map(self.is_streaming, self.standbys))
        return self.is_observed and streaming < self.standbys_per_commit

    @property
    def can_lose_primary(self) -> bool:
        """Whether the standbys are known to be able to elect a successor."""
        reports = self.reports.values()
        busy = {x.node for x in reports if x.phase in AT_WORK or x.disk_fault}
        return self.guarantee.is_met_by(self.running - busy - {self.primary})

    @property
    def takeover_warning(self) -> str:
        """A clause if the primary is cut off from standbys that may replace it, or ""."""
        if not (self.primary and self.rivals) or self.primary in self.rivals:
            return ""
        rivals = " and ".join(sorted(self.rivals))
        return f"{self.primary} has lost contact with {rivals}, which may fence it and take over"

    def handover(self, *, cut_off: Collection[str], reaching: Collection[str]) -> Handover:
        """`cut_off` could not serve the clients, and `reaching` reach the primary's node."""
        successors = {
            node
            for node, report in self.reports.items()
            if node in self.running and node not in (self.primary, *cut_off)
            if report.could_take_over
        }
        if not successors:
            return Handover()
        guarantee = self.guarantee
        can_commit = self.policy.mode is Mode.ADAPTIVE or len(successors) >= guarantee.copies
        has_commits = guarantee.needs_waiting and guarantee.is_met_by(successors)
        return Handover(
            can_fetch=not successors.isdisjoint(reaching),
            is_streaming=any(map(self.is_streaming, successors)),
            has_all_commits=has_commits and can_commit,
        )


def is_database(resource: Primitive) -> bool:
    """Say whether a resource has our agent for PostgreSQL."""
    return f"ocf:{resource.agent.provider}:{resource.agent.agent_type}" in AGENTS


AGENT_RECORDS = (ELECTION, GUARANTEE, REJOINED, ERA)
"""The permanent node attributes in which the agent keeps its state, each after "RESOURCE-"."""


def is_first_start(configuration: Configuration, service: str) -> bool:
    """Say whether `service add` is starting the first primary of a service's database."""
    return any(each.id == f"{service}-{FIRST_START}" for each in configuration.constraints)


def database_in(configuration: Configuration, clone: str) -> str:
    """Return the id of the database that a resource is the clone of, or ""."""
    found = (x.child for x in configuration.resources if isinstance(x, Clone) and x.id == clone)
    return next(
        (each.id for each in found if isinstance(each, Primitive) and is_database(each)), ""
    )


def read_databases(configuration: Configuration, status: ClusterStatus) -> list[Database]:
    """Return the PostgreSQL services."""
    found = list(find_parameters(configuration))
    serving = serving_in(status) if found else {}

    def places(name: str, *, is_promotion: bool) -> frozenset[str]:
        wanted = (
            x for x in serving if (base_name(x.resource), x.is_promotion) == (name, is_promotion)
        )
        return frozenset(node for each in wanted for node in serving[each])

    databases = []
    for name, top, parameters in found:
        policy = read_policy(parameters)
        values = node_values(configuration, f"{name}-{ELECTION}")
        split_brain = find_rivals(parse_elections(values))
        active = (x.node for x in split_brain if x.node in places(name, is_promotion=True))
        election = find_last_election({node: values[node] for node in active} or values)
        records = parse_guarantees(node_values(configuration, f"{name}-{GUARANTEE}"))
        winner, timeline = (election.node, election.timeline) if election else ("", 0)
        promoted = sorted(x for x in places(name, is_promotion=True) if winner in ("", x))
        primary = next(iter(promoted), "")
        # A running primary whose election is missing records it again at its next monitor.
        guarantee = find_guarantee(records, policy, winner or primary, timeline)
        databases.append(
            Database(
                name=name, top=top, parameters=parameters, policy=policy, election=election,
                guarantee=guarantee, primary=primary, running=places(name, is_promotion=False),
                reports={each.node: each for each in _reports(status, name)},
                now_s=status.now_ms // 1000, rivals=_find_rivals(status) & set(policy.nodes),
                split_brain=split_brain,
            )
        )  # fmt: skip
    return databases


def _find_rivals(status: ClusterStatus) -> frozenset[str]:
    nodes = [each for each in status.nodes if each.kind is NodeKind.MEMBER]
    absent = [each for each in nodes if not each.is_member]
    if status.is_quorate and (status.is_quorum_exclusive or 2 * len(absent) < len(nodes)):
        return frozenset()
    return frozenset(each.name for each in absent if each.is_unclean)


def find_database(configuration: Configuration, status: ClusterStatus, top: str) -> Database | None:
    """Return the database that a resource is the clone of."""
    return next((each for each in read_databases(configuration, status) if each.top == top), None)


def outlasts_restart(exit_reason: str) -> bool:
    """Say whether a monitor has found a fault that a restart on the same node would not fix."""
    return exit_reason in FAILOVER_REASONS


def _reports(status: ClusterStatus, resource: str) -> Iterator[Report]:
    for each in status.databases:
        if each.get("resource") == resource:
            with suppress(ValidationError):  # A later release may have other phases.
                yield convert(each, Report)


def would_restart(status: ClusterStatus, resource: str) -> bool:
    """Say whether a change of any parameter would restart a database, until it is probed again.

    A start or a probe notes which parameters the agent can reload, and release 0.3.0 had none.
    """
    rows = (x for node in status.nodes for x in node.history if base_name(x.resource) == resource)
    active = (x for x in rows if not x.interval_ms and x.task != "stop" and x.rc in (0, 8))
    return any(x.agent_type == "paf" and not x.restart_digest for x in active)


def find_parameters(configuration: Configuration) -> Iterator[tuple[str, str, dict[str, str]]]:
    """Yield each database's id, that of its clone, and its parameters."""
    for top in configuration.resources:
        for each in primitives_in((top,)):
            if is_database(each):
                yield (
                    each.id,
                    top.id,
                    {x: value for one in each.parameters for x, value in one.pairs},
                )


def node_values(configuration: Configuration, name: str) -> dict[str, str]:
    """Return a permanent node attribute of each node that has it."""
    return {
        node.name: value
        for node in configuration.nodes
        for each in node.attributes
        for key, value in each.pairs
        if key == name
    }
