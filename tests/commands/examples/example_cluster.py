"""The cluster that the examples run on.

Real: the commands, the daemon's answers, three replicas, the scheduler, the history files, and the
metadata of the installed agents. In memory: the hosts with their services, files and disks,
Corosync, and what agents do. Stopping a host's services does not stop its replica.
"""

import asyncio
import json
import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property
from pathlib import Path
from types import SimpleNamespace

from msgspec import structs
from tests.commands.command_line import (
    AgentsInMemory,
    CommandLine,
    EditorInMemory,
    FilesInMemory,
    TerminalInMemory,
)
from tests.commands.nodes_in_memory import (
    PASSWORD,
    ContentEngine,
    MemoryNetwork,
    MemoryNode,
    ports_of,
)
from tests.commands.quorum_reports import report
from tests.history.kept_cluster import KeptCluster
from tests.replica.replica_bus import WALL_MS

from paceline.adapters.agents.metadata import InstalledAgents
from paceline.adapters.clients.live_cib import LiveCib
from paceline.adapters.host.report_files import LocalReportFiles
from paceline.commands.dispatch.run import Places, Session, run_words
from paceline.commands.request.contract import Ports, UsageError
from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.crm_shadow import shadow_path
from paceline.commands.tools.running import guard
from paceline.commands.tools.table import TOOLS, load_tool
from paceline.daemon.answers import Answerer, Peer
from paceline.daemon.checking import check_configuration
from paceline.model.corosync.corosync_conf import read_names
from paceline.model.corosync.platforms import BARE_METAL
from paceline.model.corosync.ring_record import DAY_MS, Seen
from paceline.model.errors import UnreachableError
from paceline.model.values.agent_name import AgentName
from paceline.model.values.json import JsonRecord
from paceline.ports.agents import AgentAnswer
from paceline.ports.checkpoints import Checkpoint
from paceline.ports.cib_store import CibSnapshot, PushOutcome
from paceline.ports.daemon import Daemon
from paceline.ports.daemon_protocol import parse_request
from paceline.ports.interrupts import NO_INTERRUPTS
from paceline.ports.node_calls import FileName, NodeFacts, RingRead, Service
from paceline.ports.setup import SshResult
from paceline.replica.identity import Identity
from paceline.replica.requests import FenceNode, Request, RequestAnswer

NODES = ("node1", "node2", "node3")
OTHER_HOSTS = ("node4", "arbiter", "remote1", "guest1", "dr-node1", "dr-node2")
RESOURCES = (
    *(
        f"stonith create ipmi{n} fence_ipmilan ip=192.0.2.10{n} pcmk_host_list=node{n} --force"
        for n in (1, 2, 3)
    ),
    "resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.10 --group website",
    "resource create web ocf:heartbeat:apache --group website",
    "resource create db ocf:heartbeat:pgsql",
    "resource defaults update resource-stickiness=1",
)
DISKS = ("/dev/watchdog", "/dev/disk/by-id/scsi-sbd")
COROSYNC_CONF = "/etc/corosync/corosync.conf"
NOT_INSTALLED = {
    "apache2": "",
    "controld": "",
    "redis-server": "",
    "unbound": "",
    "memcached": "",
    "haproxy": "",
    "booth-site": '<parameter name="config"/>',
}
"""The parameters of agents from packages that the tests do not install."""
RING = RingRead(
    token_ms=3000, consensus_ms=3600, members=3, breaks=0,
    seen=Seen(watched_ms=DAY_MS, busy_ms=DAY_MS),
)  # fmt: skip
ROOT = Peer(uid=0, pid=1, is_trusted=True)
ROUNDS_MAX = 100
"""How often the bus runs until it rests, for one request."""


class Agents(InstalledAgents):
    """The installed agents; each is asked for its metadata once."""

    def __init__(self) -> None:
        super().__init__({"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})
        self._read = cache(super().metadata)

    def metadata(self, agent: AgentName) -> bytes:
        if agent.type in NOT_INSTALLED:
            parameters = f"<parameters>{NOT_INSTALLED[agent.type]}</parameters>"
            plain = AgentsInMemory().metadata(
                AgentName(standard="ocf", provider="pacemaker", type="Dummy")
            )
            return plain.replace(b"<parameters/>", parameters.encode())
        return self._read(agent)


AGENTS = Agents()


class Replicas(KeptCluster):
    """Replicas on the test bus, and the driver and clock of the first one's daemon."""

    def __init__(self, folder: Path, hosts: Mapping[str, MemoryNode]) -> None:
        self._hosts = hosts
        super().__init__(folder, names=tuple(hosts))

    def start(self, *names: str) -> None:
        for name in names:
            self[name].is_bare_metal = self._hosts[name].platform == BARE_METAL
        super().start(*names)

    def configure(self) -> None:
        self.local = next(iter(self.nodes))

    def answer(self, request: JsonRecord) -> JsonRecord:
        replica = self.replica(self.local)
        driver = SimpleNamespace(
            replica=replica, changes=self.now_ms, is_leaving=False, internals=dict,
            submit=self._submit, wait_until=self._wait_until, wait_for_whole=_nothing,
        )  # fmt: skip
        answerer = Answerer(
            driver,
            identity=Identity(
                node=self.local, node_id=1, boot_id="boot", incarnation=1, version="1"
            ),
            notes=SimpleNamespace(lost=0),
            clock=SimpleNamespace(now_ms=lambda: self.now_ms, wall_ms=lambda: self.wall_ms),
            check_configuration=check_configuration,
            run_aside=_at_once,
        )
        ask = parse_request(json.dumps(request).encode())
        return json.loads(asyncio.run(answerer.answer(ask, ROOT)))

    async def _submit(self, request_id: str, request: Request, *, timeout_ms: int) -> RequestAnswer:
        asked, replies = self.ask(self.local, request), self[self.local].replies
        assert await self._wait_until(lambda: asked in replies, timeout_ms=timeout_ms)
        if isinstance(request, FenceNode) and request.task == "reboot" and not replies[asked].code:
            self.cut_power(request.target)
            self.settle()
            self.start(request.target)
            self.rest()
        return replies[asked]

    async def _wait_until(self, is_reached: Callable[[], bool], *, timeout_ms: int) -> bool:
        for _ in range(ROUNDS_MAX):
            self.rest()
            if is_reached():
                return True
        return False

    def all_kept(self) -> tuple[Checkpoint, ...]:
        older = self[self.local].cibs[:-1]
        return tuple(Checkpoint(number, self.wall_ms) for number in range(len(older)))

    def read(self, number: int) -> bytes:
        return self[self.local].cibs[number].configuration


async def _nothing() -> None:
    pass


async def _at_once(work: Callable[..., object], /, *args: object, **kwargs: object) -> object:
    return work(*args, **kwargs)


class Host(MemoryNode):
    """A host that also answers for its quorum device client and for its cluster's overview."""

    def accept(self, what: bytes | str, holder: str) -> None:
        """Accept a token, or the certificate for a quorum device: two ports have this method."""
        if isinstance(what, str):
            self.issued[what] = holder
        else:
            super().accept(what, holder)

    def facts(self, names: Sequence[str]) -> NodeFacts:
        _, nodes = read_names(self.files.get(FileName.COROSYNC_CONF, b"").decode())
        return structs.replace(super().facts(names), cluster_nodes=nodes)

    def device_text(self, *, is_full: bool) -> str:
        return "Qdevice information\n"

    def overview(self) -> str:
        cluster = "recovery" if self.name.startswith("dr-") else ""
        return json.dumps({"cluster": cluster, "node": self.name, "level": "well", "headline": ""})


class Corosync(ContentEngine):
    """Corosync's tools on a node that sees `members` of three nodes."""

    def __init__(self) -> None:
        self.members, self.expected, self.is_waiting = 3, 3, False
        self.is_two_node = False

    def quorum_text(self) -> str:
        needed = 1 if self.is_two_node else self.expected // 2 + 1
        flags = "Quorate" if self.members >= needed and not self.is_waiting else ""
        votes = dict.fromkeys(range(1, self.members + 1), 1)
        return report(votes, expected=self.expected, needed=needed, flags=flags)

    members_text = links_text = quorum_text

    def reload(self) -> None:
        pass

    def set_expected_votes(self, votes: int) -> None:
        self.expected = votes

    def is_waiting_for_all(self) -> bool:
        return self.is_waiting

    def cancel_waiting_for_all(self) -> None:
        self.is_waiting = False


class Files(FilesInMemory):
    """The user's files, and the node's corosync.conf."""

    def __init__(self, node_files: dict[FileName, bytes]) -> None:
        super().__init__()
        self._node_files = node_files

    def exists(self, path: str) -> bool:
        is_conf = path == COROSYNC_CONF and FileName.COROSYNC_CONF in self._node_files
        return is_conf or super().exists(path)

    def read(self, path: str, *, bytes_max: int | None = None) -> str:
        if path == COROSYNC_CONF and self.exists(path):
            return self._node_files[FileName.COROSYNC_CONF].decode()
        return super().read(path)


class Terminal(TerminalInMemory):
    """A user who knows the password and confirms every question, or a file as standard input."""

    def __init__(self, lines: Iterator[str] | None) -> None:
        super().__init__()
        self._lines = lines

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        if self._lines is None:
            return PASSWORD if is_secret else "hacluster" if "name" in prompt else "y"
        for line in self._lines:
            return line
        raise UsageError("end of input")


class ExampleCluster(Daemon):
    """A running cluster, with root's shell on its first node, and that node's daemon."""

    def __init__(
        self, folder: Path, nodes: tuple[str, ...] = NODES, resources: tuple[str, ...] = RESOURCES
    ) -> None:
        self.folder, self._nodes, self._resources = folder, nodes, resources
        self.network, self.corosync = MemoryNetwork(), Corosync()
        self.network.add(*nodes, *OTHER_HOSTS)
        for name, host in self.network.nodes.items():
            self.network.nodes[name] = Host(
                name=name, addresses=host.addresses, network=self.network,
                disks=dict.fromkeys(DISKS, ""), ring=RING,
            )  # fmt: skip
        self.log_in(nodes[0])
        self.editor = EditorInMemory()
        self.environment: dict[str, str] = {}
        self.run(f"paceline host auth {' '.join(self.network.nodes)}")
        self.run(f"paceline cluster setup mycluster {' '.join(nodes)} --enable")
        for name in nodes:
            self.network.nodes[name].active = dict.fromkeys(
                (Service.COROSYNC, Service.PACELINE, Service.NODE_SERVICE), True
            )

    @cached_property
    def replicas(self) -> Replicas:
        """The replicas with the resources running. They are started when first needed."""
        replicas = Replicas(
            self.folder / "history", {x: self.network.nodes[x] for x in self._nodes}
        )
        before = replicas.pcs.read()
        replicas.pcs.push(_configured(before.document, self._resources), based_on=before.version)
        return replicas

    def forget_cluster(self) -> None:
        """Make all hosts as they are after the installation."""
        for host in self.network.nodes.values():
            for kept in (host.files, host.more_files, host.issued, host.hosts, host.bound_hosts):
                kept.clear()
            host.active, host.enabled = ({Service.NODE_SERVICE: True} for _ in range(2))

    def log_in(self, name: str) -> None:
        """Run the next commands on this host."""
        self.host = self.network.nodes[name]
        self.files = Files(self.host.files)

    def lose(self, *nodes: str) -> None:
        """Cut the power of nodes."""
        self.corosync.members -= len(nodes)
        self.network.silent.update(nodes)
        self.replicas.crash(*nodes)
        self.replicas.rest()

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        if not self.host.active.get(Service.PACELINE):
            raise UnreachableError("no daemon answers")
        return self.replicas.answer(request)

    def run(self, line: str, expected: int = 0, *, is_terminal: bool = True) -> str:
        """Run a command line, with `< FILE` or `> FILE`; check its status, return its output."""
        status, screen = self.attempt(line, is_terminal=is_terminal)
        assert status == expected, f"{line}\n{screen}"
        return screen

    def attempt(self, line: str, *, is_terminal: bool = True) -> tuple[int, str]:
        """Run a command line; return its status and its output."""
        program, *words = shlex.split(line)
        redirection, path = words[-2:] if words[-2:-1] in (["<"], [">"]) else ("", "")
        words = words[:-2] if redirection else words
        terminal = Terminal(
            iter(self.files.read(path).splitlines()) if redirection == "<" else None
        )
        if program in TOOLS:
            said = guard(load_tool(program), program, words, self._tool_ports(program, terminal))
            status = said.status
            terminal.out(said.out)
            terminal.err(said.err)
        else:
            session = Session(
                program=program,
                user="root",
                cwd=str(self.folder),
                environment={},
                is_terminal=is_terminal,
            )
            status = run_words(words, session=session, terminal=terminal, make_ports=self._ports)
        if redirection == ">":
            self.files.write(path, terminal.shown_out)
        return status, terminal.screen

    def _now_ms(self) -> int:
        return self.replicas.wall_ms if "replicas" in vars(self) else WALL_MS

    def _pause(self, wait_ms: int) -> None:
        self.replicas.tick(wait_ms)

    def _ports(self, places: Places) -> Ports:
        live = LiveCib(self, user="root", client="paceline")
        sent = SimpleNamespace(send=lambda *_: "")
        return replace(
            ports_of(self.network, self.host.name),
            cib=FileCib(self.files, places.cib_file) if places.cib_file else live,
            daemon=self,
            files=self.files,
            agents=AGENTS,
            now_ms=self._now_ms,
            monotonic_ms=self._now_ms,
            pause=self._pause,
            read_before_change=lambda: None,
            interrupts=NO_INTERRUPTS,
            open_engine_tools=lambda: self.corosync,
            open_report_files=lambda: LocalReportFiles(self._folders),
            open_alerts=lambda: sent,
            open_drbd=lambda: SimpleNamespace(is_loaded=lambda: False, split_brains=tuple),
            open_agent_runner=lambda: SimpleNamespace(run=lambda _: AgentAnswer(rc=0)),
            open_checkpoints=lambda: self.replicas,
            open_history=lambda: self.replicas.past(self.host.name),
            open_past_of=lambda node: self.replicas.past(node),
            open_editor=lambda: self.editor,
            open_processors=lambda: map,
            open_ssh=lambda: SimpleNamespace(run=lambda *_: SshResult(255, err="no key")),
        )

    @property
    def _folders(self) -> dict[str, str]:
        names = ("PACELINE_LOG_DIR", "PACELINE_STATE_DIR")
        return dict.fromkeys(names, str(self.folder / "node"))

    def _tool_ports(self, program: str, terminal: Terminal) -> ToolPorts:
        live, hosts = (
            LiveCib(self, user="root", client=program),
            ports_of(self.network, self.host.name),
        )
        shadow = self.environment.get("CIB_shadow")
        return ToolPorts(
            daemon=self,
            cib=FileCib(self.files, shadow_path(self.environment, shadow)) if shadow else live,
            original_cib=live if shadow else None,
            environment=self.environment,
            read_file=lambda path: self.files.read(path).encode(),
            read_input=bytes,
            write_err=terminal.err,
            now_ms=self._now_ms,
            write_file=lambda path, content: self.files.write(path, content.decode()),
            remove_file=self.files.texts.pop,
            load_agents=lambda: AGENTS,
            open_node=hosts.open_node,
            open_peers=hosts.open_peers,
            open_engine_tools=lambda: self.corosync,
            pause=self._pause,
        )


class FileCib:
    """A CIB in one of the user's files."""

    is_live = False

    def __init__(self, files: FilesInMemory, path: str) -> None:
        self._files, self._path = files, path

    def read(self) -> CibSnapshot:
        return CibSnapshot(self._files.read(self._path).encode(), "")

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        self._files.write(self._path, document.decode())
        return PushOutcome()


class _Offline(CommandLine):
    def _ports(self, places: Places) -> Ports:
        return replace(super()._ports(places), agents=AGENTS)


@cache
def _configured(document: bytes, lines: tuple[str, ...]) -> bytes:
    """Return a new cluster's CIB after these commands."""
    pcs = _Offline(document.decode())
    for line in lines:
        pcs.ok(line)
    return pcs.cib.document
