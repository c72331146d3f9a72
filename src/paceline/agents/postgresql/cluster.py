"""The cluster as the agent uses it: node attributes, and the reports of all nodes."""

import contextlib
from collections.abc import Mapping
from dataclasses import replace

from paceline.model.elections import Elected, find_rivals, parse_elections
from paceline.model.errors import UnreachableError
from paceline.model.postgresql.attributes import (
    ELECTION,
    ERA,
    GUARANTEE,
    MAY_LOSE,
    PRIMARY_POSITION,
)
from paceline.model.postgresql.election import Election, find_last_election
from paceline.model.postgresql.guarantee import Guarantee, find_guarantee, parse_guarantees
from paceline.model.postgresql.report import DISK_UNWRITABLE, Fault, Phase, Report
from paceline.model.postgresql.standby import NO_SCORE
from paceline.model.postgresql.votes import parse_position
from paceline.model.postgresql.wal import Position
from paceline.ports.postgresql.node import Ports, View
from paceline.ports.postgresql.settings import AgentError, Settings

SCORE = "master"
"""Stands for the promotion score among the attributes, though its name ends with the resource."""


class Cluster:
    """One process's view of the cluster. It is read when it is first needed, and on request.

    All methods raise AgentError or UnreachableError.
    """

    def __init__(self, settings: Settings, ports: Ports) -> None:
        """Read nothing yet."""
        self._settings, self._ports = settings, ports
        self._view: View | None = None

    def refresh(self) -> None:
        """Forget what was read."""
        self._view = None

    @property
    def view(self) -> View:
        """What was last read, with this process's own changes."""
        if self._view is None:
            self._view = self._ports.cluster.read()
        return self._view

    @property
    def peers(self) -> list[str]:
        """The database's other nodes that are online."""
        settings = self._settings
        return [x for x in settings.nodes if x != settings.node and x in self.view.online]

    @property
    def present(self) -> frozenset[str]:
        """The nodes that may be running a server."""
        reports = self.view.reports.values()
        return self.view.online - {each.node for each in reports if each.phase is Phase.STOPPED}

    def _name(self, attribute: str) -> str:
        resource = self._settings.resource
        return f"{SCORE}-{resource}" if attribute == SCORE else f"{resource}-{attribute}"

    def _pick(self, values: Mapping[tuple[str, str], str], attribute: str) -> dict[str, str]:
        name = self._name(attribute)
        return {node: value for (node, key), value in values.items() if key == name and value}

    # ---- permanent attributes ----

    def _stored(self, attribute: str) -> dict[str, str]:
        return self._pick(self.view.attributes, attribute)

    def elections(self) -> tuple[Elected, ...]:
        """Return each node's last election."""
        return parse_elections(self._stored(ELECTION))

    @property
    def rivals(self) -> list[str]:
        """The nodes among whose copies an administrator must choose. Normally there are none."""
        return [each.node for each in find_rivals(self.elections())]

    def last_election(self) -> Election | None:
        """Return the latest election, or None if there never was a primary. A rival has its own."""
        values, node = self._stored(ELECTION), self._settings.node
        return find_last_election({node: values[node]} if node in self.rivals else values)

    def has_guarantees(self) -> bool:
        """Say whether any primary has recorded a guarantee."""
        return bool(self._stored(GUARANTEE))

    def guarantee(self) -> Guarantee:
        """Return where the commits of the last primary are."""
        last, records = self.last_election(), parse_guarantees(self._stored(GUARANTEE))
        node, timeline = (last.node, last.timeline) if last else ("", 0)
        return find_guarantee(records, self._settings.policy, node, timeline)

    def has(self, attribute: str) -> bool:
        """Say whether the user has set a permission for this node."""
        return self.find_own(attribute) == "yes"

    def find_own(self, attribute: str) -> str | None:
        """Return a permanent attribute of this node."""
        return self._stored(attribute).get(self._settings.node)

    def store(self, values: Mapping[str, str | None]) -> None:
        """Change permanent attributes of this node together. They are durable when this returns."""
        named = {self._name(attribute): value for attribute, value in values.items()}
        self._ports.cluster.store(named)
        for name, value in named.items():
            self.view.attributes[self._settings.node, name] = value or ""

    @property
    def score(self) -> int:
        """This node's promotion score."""
        with contextlib.suppress(ValueError):
            return int(self._stored(SCORE).get(self._settings.node, ""))
        return NO_SCORE

    def set_score(self, score: int) -> None:
        """Set this node's promotion score, unless the user is forcing its promotion."""
        if score != self.score:
            self.refresh()
            if not self.has(MAY_LOSE):
                self.store({SCORE: str(score)})

    def era_change(self) -> dict[str, str]:
        """Return what a primary must store to vouch for the records in this configuration."""
        era = self.view.era
        return {} if self._has_vouched(self._settings.node) else {ERA: str(era)}

    def _has_vouched(self, node: str) -> bool:
        return self._stored(ERA).get(node, "0") == str(self.view.era)

    @property
    def is_informed(self) -> bool:
        """Whether the records are known to be the latest."""
        last = self.last_election()
        return self.own.is_informed and (last is None or self._has_vouched(last.node))

    # ---- private attributes ----

    def posted(self, attribute: str) -> dict[str, str]:
        """Return a private attribute of each node that has it."""
        return self._pick(self.view.posted, attribute)

    def post(self, attribute: str, value: str, node: str = "") -> None:
        """Set a private attribute, by default of this node. An empty value removes it."""
        node, name = node or self._settings.node, self._name(attribute)
        if self.view.posted.get((node, name), "") != value:
            self._ports.cluster.post(node, name, value or None)
            self.view.posted[node, name] = value

    def find_written(self) -> Position | None:
        """Return the primary's position at its last check, if a standby was behind then."""
        positions = map(parse_position, self.posted(PRIMARY_POSITION).values())
        return max((each for each in positions if each is not None), default=None)

    # ---- reports ----

    @property
    def own(self) -> Report:
        """This node's last report."""
        settings = self._settings
        found = self.view.reports.get(settings.node)
        found = found or Report(resource=settings.resource, node=settings.node)
        if self.view.has_majority and not found.is_informed:
            return replace(found, is_informed=True)
        return found

    def find_primary_node(self) -> str:
        """Return the winner of the last election, if it is another node and seems to run."""
        last = None if self.rivals else self.last_election()
        if last is None or last.node not in self.view.online - {self._settings.node}:
            return ""
        report = self.view.reports.get(last.node)  # It may just have joined.
        return last.node if report is None or report.phase is Phase.PRIMARY else ""

    def publish(self, report: Report) -> None:
        """Replace this node's report. An unwritable disk stays in it until the instance stops."""
        kept = None if report.phase is Phase.STOPPED else self.own.find_fault(DISK_UNWRITABLE)
        self._publish(report, kept)

    def publish_disk_fault(self, fault: Fault | None) -> None:
        """Add the fault `DISK_UNWRITABLE` to this node's report, or remove it."""
        if fault != self.own.find_fault(DISK_UNWRITABLE):
            self._publish(self.own, fault)

    def _publish(self, report: Report, disk_fault: Fault | None) -> None:
        others = tuple(each for each in report.faults if each.code != DISK_UNWRITABLE)
        faults = (disk_fault, *others) if disk_fault else others
        report = replace(report, faults=faults, reports_full_disk=True)
        before = self.view.reports.get(report.node)
        if before is None or before.phase is not report.phase:
            report = replace(report, since_s=self._ports.clock.wall_s())
        if report != before:
            self._ports.cluster.publish(report)
            self.view.reports[report.node] = report

    def publish_phase(self, phase: Phase, progress: str = "", *faults: Fault) -> None:
        """Say what this node does now. A failure is only logged."""
        try:
            self.publish(replace(self.own, phase=phase, progress=progress, faults=faults))
        except (AgentError, UnreachableError) as error:
            self._ports.log(str(error))
