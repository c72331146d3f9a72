"""Run a command line on a simulated machine, through the real dispatch and the real handlers."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, cast

from paceline.adapters.clients.live_cib import LiveCib
from paceline.commands.dispatch.run import Places, Session, run_words
from paceline.commands.request.contract import Ports, UsageError
from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.running import guard
from paceline.commands.tools.table import TOOLS, load_tool
from paceline.model.status import ClusterStatus
from paceline.ports.cib_store import CibSnapshot, CibStore, PushOutcome
from paceline.ports.daemon import Daemon
from paceline.sim.admins.absent import Absent
from paceline.sim.admins.host import Checkpoints, CibFile
from paceline.sim.admins.network import EngineTools, Network, Peers
from paceline.sim.admins.process import Process

USER = "root"


@dataclass(frozen=True, slots=True)
class Exit:
    """How a command ended, and what it printed."""

    status: int
    out: str
    err: str


class _DistortedCib:
    """The running cluster's configuration, with another status than the daemon gave."""

    is_live = True

    def __init__(self, store: CibStore, distort: Callable[[ClusterStatus], ClusterStatus]) -> None:
        self._store, self._distort = store, distort

    def read(self) -> CibSnapshot:
        read = self._store.read()
        return read._replace(status=read.status and self._distort(read.status))

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        return self._store.push(document, based_on=based_on, is_forced=is_forced)


class Shell:
    """Runs one command in one process."""

    def __init__(self, network: Network, process: Process, daemon: Daemon) -> None:
        """Work on the machine of the process."""
        self._network, self._process, self._daemon = network, process, daemon
        self._host = network.hosts[process.machine.name]
        self._out: list[str] = []
        self._err: list[str] = []

    def run(self, argv: Sequence[str]) -> Exit:
        """Run `pcs`, `paceline` or a low-level tool to its end."""
        program, *words = argv
        if program in TOOLS:
            said = guard(load_tool(program), program, words, self._tool_ports(program))
            status = said.status
            self.out(said.out)
            self.err(said.err)
        else:
            session = Session(program=program, user=USER, cwd="/", environment={})
            status = run_words(words, session=session, terminal=self, make_ports=self._ports)
        return Exit(status, "".join(self._out), "".join(self._err))

    def out(self, text: str) -> None:
        """Keep standard output."""
        self._out.append(text)

    def err(self, text: str) -> None:
        """Keep standard error."""
        self._err.append(text)

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        """Raise UsageError: nobody answers."""
        raise UsageError(f"no terminal to ask on: {prompt}")

    def _live_cib(self, program: str) -> LiveCib:
        def pause(seconds: float) -> None:
            self._process.pause(int(seconds * 1000))

        return LiveCib(
            self._daemon, user=USER, client=program, wants_durable=program in TOOLS, pause=pause
        )

    def _ports(self, places: Places) -> Ports:
        host, process, path = self._host, self._process, places.cib_file
        live: CibStore = self._live_cib(places.session.program)
        if self._network.distort is not None:
            live = _DistortedCib(live, self._network.distort)
        return Ports(
            cib=live if path is None else CibFile(host, path),
            files=host,
            agents=host.agents,
            daemon=self._daemon,
            now_ms=host.machine.wall_ms,
            monotonic_ms=host.machine.boot_ms,
            pause=process.pause,
            open_node=lambda: host.node(process),
            open_peers=lambda: Peers(self._network, process),
            open_engine_tools=lambda: cast(Any, EngineTools(self._network, host)),
            open_report_files=Absent("report files"),
            open_checkpoints=lambda: Checkpoints(host.machine),
        )

    def _tool_ports(self, program: str) -> ToolPorts:
        host = self._host
        return ToolPorts(
            daemon=self._daemon,
            cib=self._live_cib(program),
            environment={},
            read_file=host.read_bytes,
            read_input=Absent("standard input"),
            write_err=lambda text: self.err(f"{text}\n"),
            now_ms=host.machine.wall_ms,
            write_file=host.content.__setitem__,
            remove_file=host.content.__delitem__,
            load_agents=lambda: host.agents,
            pause=self._process.pause,
        )
