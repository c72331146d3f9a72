"""Nodes with both managers, in memory. Each manager has one CIB, and our scheduler."""

from collections.abc import Mapping
from dataclasses import replace
from types import SimpleNamespace
from typing import cast

from msgspec import structs
from tests.commands.command_line import CommandLine
from tests.commands.system_in_memory import MemorySystem

from paceline.adapters.adoption.paceline import decide
from paceline.cib.diff.write_status import cib_with_status
from paceline.cib.features.adoption_freeze import is_intact
from paceline.cib.tree import parse_cib, serialize
from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus, TicketStatus
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.managers import (
    Luggage,
    PacemakerSettings,
    RingNode,
    Side,
    Step,
    TriedProbe,
    Units,
)
from paceline.ports.node import Node

CIB = """<cib epoch="1"><configuration><crm_config><cluster_property_set id="options">
<nvpair id="fencing" name="stonith-enabled" value="no"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/></resources>
<constraints><rsc_ticket id="needs" rsc="A" ticket="T"/></constraints></configuration></cib>"""
TICKET = TicketStatus(ticket="T", is_granted=True, attributes=(("owner", "7"),))
NO_PARAMETERS = "f2317cad3d54cec5d7d7aa7d0bf35cf8"
"""Their digest."""
UNITS = Units(is_enabled=True, is_node_service_running=True)


class KilledError(BaseException):
    """The command's process ends here."""


class Cluster:
    """Two nodes under Pacemaker; `A` runs on the first. After `changes_left` comes a kill."""

    def __init__(self, cib: str = CIB) -> None:
        self.cibs = {Side.PACEMAKER: cib.encode()}
        self.tickets = {Side.PACEMAKER: [TICKET], Side.PACELINE: []}
        self.pacemakers_own: dict[str, set[Step]] = {}
        self.changes_left = -1
        self.nodes = (Machine(self, 1), Machine(self, 2))

    def changed(self) -> None:
        self.changes_left -= 1
        if self.changes_left == 0:
            raise KilledError


class Machine(CommandLine):
    """A node's prompt, and its `Managers`."""

    def __init__(self, cluster: Cluster, number: int) -> None:
        super().__init__()
        self.cluster, self.number, self.name = cluster, number, f"n{number}"
        self.runs: Side | None = Side.PACEMAKER
        self.tools, self.units, self.installed = Side.PACEMAKER, UNITS, set(Side)
        self.is_member, self.is_probed, self.has_service, self.boots = True, True, number == 1, 1
        self.attributes = {"master-DB": str(number)}
        self.luggage: Luggage | None = None
        self.tried, self.settings = TriedProbe(resource="A"), PacemakerSettings()
        self.fails_probe_under: Side | None = None
        self.system = MemorySystem()

    def _ports(self, places: Places) -> Ports:
        node = cast("Node", SimpleNamespace(system=self.system))
        return replace(super()._ports(places), open_managers=lambda: self, open_node=lambda: node)

    def refused(self, line: str) -> str:
        """Run a line that must fail and change no manager; return its complaint."""
        before = (self.runs, dict(self.cluster.cibs))
        status, _, err = self(line)
        assert (status, (self.runs, self.cluster.cibs)) == (1, before)
        return err

    def get(self, side: Side) -> "ManagerInMemory":
        return ManagerInMemory(self, side)

    def read_ring(self) -> tuple[RingNode, ...]:
        return tuple(
            RingNode(
                node_id=node.number, name=node.name, is_local=node is self,
                is_member=node.is_member, sides=(node.runs,) if node.runs else (),
            )
            for node in self.cluster.nodes
        )  # fmt: skip

    def lock(self) -> None:
        pass

    def boot_id(self) -> str:
        return str(self.boots)

    def find_luggage(self) -> Luggage | None:
        return self.luggage

    def keep_luggage(self, luggage: Luggage | None) -> None:
        self.luggage = luggage
        self.cluster.changed()

    def try_probes(self, cib: bytes, node: str) -> tuple[TriedProbe, ...]:
        assert (node, self.runs) == (self.name, Side.PACEMAKER)
        return (self.tried,) if self.has_service else ()

    def read_settings(self) -> PacemakerSettings:
        return self.settings

    def pause(self) -> None:
        """Time passes, and a probe writes a score of its own."""
        self.now_ms += 100_000
        if not self.is_probed:
            self.is_probed, self.attributes["master-DB"] = True, "probed"

    def status(self) -> NodeStatus:
        probe = HistoryEntry(
            entry_id="A_last_0", resource="A", agent_class="ocf", provider="pacemaker",
            agent_type="Dummy", task="monitor", call_id=1, rc=0 if self.has_service else 7,
            target_rc=7, digest=NO_PARAMETERS,
        )  # fmt: skip
        if self.runs is self.fails_probe_under:
            probe = structs.replace(probe, rc=1, exit_reason="no score")
        return NodeStatus(
            name=self.name, node_id=self.number, is_member=True, is_online=True, is_expected=True,
            attributes=tuple(self.attributes.items()), history=(probe,) if self.is_probed else (),
        )  # fmt: skip


class ManagerInMemory:
    """Fails the test where it would stop or start without the hold, or beside the other."""

    def __init__(self, node: Machine, side: Side) -> None:
        self._node, self._side, self._cluster = node, side, node.cluster

    def is_installed(self) -> bool:
        return self._side in self._node.installed

    def is_running(self) -> bool:
        return self._node.runs is self._side

    def read_units(self) -> Units:
        return self._node.units

    def stop(self) -> None:
        if self.is_running():
            assert is_intact(parse_cib(self._cluster.cibs[self._side]))
            self._node.units = Units()
            self._cluster.changed()
            self._node.runs, self._node.attributes = None, {}
            self._cluster.changed()

    def prepare(self, cib: bytes, node_id: int, *, is_first: bool) -> None:
        assert self._node.runs is None
        assert is_intact(parse_cib(cib))
        self._node.tools = self._side
        if is_first:
            self._cluster.cibs[self._side], self._cluster.tickets[self._side] = cib, []
        self._cluster.changed()

    def start(self, units: Units) -> None:
        assert self._node.runs is not self._side.other
        assert self._node.tools is self._side
        self._node.is_probed &= self.is_running()
        self._node.runs, self._node.units = self._side, units
        self._cluster.changed()

    def read(self) -> CibSnapshot:
        assert self.is_running()
        status = ClusterStatus(
            now_ms=0, is_quorate=True, coordinator=self._node.name,
            nodes=tuple(node.status() for node in self._cluster.nodes if node.runs is self._side),
            tickets=tuple(self._cluster.tickets[self._side]),
        )  # fmt: skip
        return CibSnapshot(cib_with_status(self._cluster.cibs[self._side], status), "")

    def change(self, before: CibSnapshot, after: bytes) -> None:
        self._cluster.cibs[self._side] = after
        self._cluster.changed()

    def set_attributes(self, values: Mapping[str, str]) -> None:
        self._node.attributes.update(values)
        self._cluster.changed()

    def set_ticket(self, ticket: TicketStatus) -> None:
        self._cluster.tickets[self._side].append(ticket)

    def decide(self, cib: bytes, *, lost: str = "") -> frozenset[Step]:
        if self._side is Side.PACEMAKER and lost in self._cluster.pacemakers_own:
            return frozenset(self._cluster.pacemakers_own[lost])
        return decide(cib, lost=lost)


def configured(cib: bytes) -> bytes:
    """Return the configuration alone."""
    return serialize(parse_cib(cib)[0])
