"""Real replicas, scheduler, chroniclers and files on a bus whose agents take made-up time."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import NoReturn

import msgspec
from msgspec import to_builtins
from tests.commands.command_line import CommandLine
from tests.replica.replica_bus import WALL_MS, Bus

from paceline.adapters.history.messages import Limits
from paceline.adapters.history.reader import HistoryFileReader
from paceline.adapters.history.writer import HistoryFileWriter
from paceline.adapters.host.report_files import LocalReportFiles
from paceline.cib.parse.document import read_configuration
from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.history.builder import HistoryBuilder
from paceline.model.errors import UnreachableError
from paceline.model.operation import FenceOperation, Operation
from paceline.model.plan import Plan
from paceline.model.snapshot import Snapshot
from paceline.model.status import ChangeOrigin, ClusterStatus
from paceline.model.values.json import JsonRecord
from paceline.ports.cib_store import CibSnapshot, PushOutcome, VersionMovedError
from paceline.ports.daemon import Daemon
from paceline.replica import Replica
from paceline.replica.events import Event
from paceline.replica.member.reporting.history_feed import Sight
from paceline.replica.requests import Configure, FenceNode
from paceline.scheduler import schedule

LIMITS = Limits.of(days=31, mib=200)
TAKES_MS = {"start": 300, "stop": 100, "promote": 200, "reboot": 1000}
NOTICE_MS = 2200
_SIGHTS = msgspec.msgpack.Decoder(Sight)


class Keeper:
    """What the recorder and its worker do for one life of a daemon."""

    def __init__(self, replica: Replica, folder: Path, limits: Limits = LIMITS) -> None:
        self.replica, self._feed = replica, replica.make_history_feed()
        self._writer = HistoryFileWriter(folder, limits)
        self._chronicler = HistoryBuilder(self._writer.recall())
        self._chronicler.notice_ms = NOTICE_MS

    def look(self, wall_ms: int) -> None:
        for sight in self._feed.look(wall_ms):
            self._chronicler.see(_SIGHTS.decode(msgspec.msgpack.encode(sight)))

    def store(self) -> str:
        return self._writer.write(self._chronicler)


class KeptCluster(Bus):
    """Nodes a, b and c with a fence device, and a group of ip and web that runs on b."""

    def __init__(
        self, folder: Path, limits: Limits = LIMITS, names: tuple[str, ...] = ("a", "b", "c")
    ) -> None:
        super().__init__(*names, scheduler=self._decide, agent=self._run, fence_agent=self._fence)
        self.folder, self._limits = folder, limits
        self.keepers: dict[str, Keeper] = {}
        self.inputs: list[ClusterStatus] = []
        self.states: dict[tuple[str, str], int] = {}
        self.failing: set[tuple[str, str]] = set()
        """Tasks that fail, and on which node; or for which, of a fencing."""
        self.takes_ms = dict(TAKES_MS)
        self._due: list[tuple[int, Callable[[], None]]] = []
        self.start(*self.nodes)
        self.pcs = Prompt(self, names[0])
        self.rest()
        self.configure()

    def configure(self) -> None:
        self.pcs.ok("stonith create power fence_lab ip=hunter2 pcmk_host_list=a,b,c")
        for name in ("ip", "web"):
            self.pcs.ok(f"resource create {name} ocf:pacemaker:Dummy --group site")

    @property
    def wall_ms(self) -> int:
        return WALL_MS + self.now_ms + self.clock_ahead_ms

    def past(self, node: str = "a") -> HistoryFileReader:
        """Return what a node has stored, after it has stored the rest."""
        self.keepers[node].store()
        return HistoryFileReader(self.folder / node)

    def handle(self, name: str, event: Event) -> None:
        super().handle(name, event)
        replica = self[name].replica
        if replica is not None:
            if name not in self.keepers or self.keepers[name].replica is not replica:
                self.keepers[name] = Keeper(replica, self.folder / name, self._limits)
            self.keepers[name].look(self.wall_ms)

    def cut_power(self, node: str) -> None:
        self.keepers[node].store()
        self.states = {place: rc for place, rc in self.states.items() if place[1] != node}
        self.now_ms += NOTICE_MS
        self.crash(node)

    def reboot_unseen(self, node: str) -> None:
        """It is back before any view was made without it."""
        self.states = {place: rc for place, rc in self.states.items() if place[1] != node}
        self.crash(node)
        self.start(node)

    def rest(self) -> None:
        """Let all work end, and a second pass."""
        self.settle()
        for _ in range(50):  # A fencing that fails is tried for ever.
            if self._due:
                self.step()
        self.tick(1000)

    def step(self) -> None:
        """Let the next operation end."""
        self._due.sort(key=lambda each: each[0])
        at_ms, end = self._due.pop(0)
        self.tick(max(0, at_ms - self.now_ms))
        end()
        self.settle()

    def _decide(self, status: ClusterStatus, configuration: bytes) -> Plan:
        self.inputs.append(status)
        return schedule(Snapshot(configuration=read_configuration(configuration), status=status))

    def _run(self, operation: Operation) -> int | None:
        task, place = operation.action.task, (operation.action.resource, operation.node)
        if task == "monitor":
            return self.states.get(place, 7)
        rc = int((task, operation.node) in self.failing)
        self.states[place] = {"stop": 7, "promote": 8}.get(task, 0)
        at_ms = self.now_ms + self.takes_ms.get(task, 0)
        self._due.append((at_ms, lambda: self.finish(operation.node, operation, rc)))
        return None

    def _fence(self, operation: FenceOperation) -> int | None:
        if (operation.task, operation.target) in self.failing:
            return 1
        node = next(each.name for each in self.nodes.values() if operation in each.fences)
        at_ms = self.now_ms + self.takes_ms.get(operation.task, 0)
        self._due.append((at_ms, lambda: self.finish_fence(node, operation, 0)))
        return None


def _no_peers() -> NoReturn:
    raise UnreachableError("the bus has no API services")


class Prompt(CommandLine, Daemon):
    """A user on one node; it is also that node's daemon and configuration, as commands ask them."""

    is_live = True

    def __init__(self, cluster: KeptCluster, node: str) -> None:
        super().__init__()
        self.cluster, self._node = cluster, node
        self.open_peers = _no_peers

    def _ports(self, places: Places) -> Ports:
        return replace(
            super()._ports(places),
            cib=self,
            daemon=self,
            now_ms=lambda: self.cluster.wall_ms,
            open_history=lambda: self.cluster.past(self._node),
            open_past_of=self.cluster.past,
            open_report_files=lambda: LocalReportFiles({}),
        )

    def read(self) -> CibSnapshot:
        replica = self.cluster[self._node].replica
        if replica is None:
            raise UnreachableError("no daemon")
        return CibSnapshot(replica.configuration, replica.version, replica.status())

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        if based_on != self.read().version:
            raise VersionMovedError("moved")
        kept = self.checkpoints.documents
        kept[len(kept) + 1] = self.read().document
        origin = ChangeOrigin(user="root", client="pcs", node=self._node)
        self.cluster.ask(
            self._node, Configure(based_on=based_on, configuration=document, origin=origin)
        )
        self.cluster.rest()
        return PushOutcome()

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        if request["do"] == "state":
            read = self.read()
            status = to_builtins(read.status)
            return {"ok": True, "configuration": read.document.decode(), "status": status}
        if request["do"] == "identify":
            return {"ok": True, "node": self._node, "pid": 4711, "stamp": "9f3a1c22"}
        if request["do"] != "fence":
            return {"ok": True}
        wish = FenceNode(target=request["node"], task=request["task"], client=request["client"])
        asked, replies = self.cluster.ask(self._node, wish), self.cluster[self._node].replies
        while asked not in replies:
            self.cluster.rest()
        return {"ok": not replies[asked].code, "message": replies[asked].detail}
