"""Run Pacemaker's tools (`crm_mon`, `cibadmin`, ...) in the API service, to save start-up time.

This is only done for root, because the daemon treats every request from the API service as root's.
A tool that needs the user's files, standard input or terminal raises InPlaceError before it changes
anything. The client then runs the tool in its own process.
"""

import time
from collections.abc import Callable, Mapping, Sequence
from typing import NoReturn

from paceline.adapters.agents.metadata import InstalledAgents
from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.live_cib import LiveCib
from paceline.adapters.process.interrupts import SignalInterrupts
from paceline.commands.request.contract import Terminal
from paceline.commands.tools.contract import Said, ToolPorts
from paceline.commands.tools.running import guard
from paceline.commands.tools.table import TOOLS, WITHOUT_HISTORY, Runs, load_tool, tells_waits
from paceline.model.errors import InPlaceError
from paceline.ports.daemon import Daemon
from paceline.ports.waits import SILENT
from paceline.runtime.progress import SpeakingTerminal, tool_daemon
from paceline.runtime.wiring import make_engine_tools, make_node, make_peers

AGENT_PREFIXES = ("OCF_RES", "PACELINE_STYLE", "PACELINE_XML_API")
"""The variables of the caller's environment that a tool sees, such as an agent's resource name."""


def run_served_tool(
    name: str,
    words: Sequence[str],
    terminal: Terminal,
    *,
    ours: Mapping[str, str],
    theirs: Mapping[str, str],
    is_root: bool,
    columns: int,
) -> Mapping[str, str | int | bool]:
    """Run a tool, print its output, and return the final message for the client.

    That message has the exit status, or `in_place` if the client must run the tool itself. `ours`
    is the API service's environment, and `theirs` is the client's.
    """
    if not is_root or TOOLS[name].runs is Runs.ALONE:
        return {"in_place": True}
    speaking = SpeakingTerminal(terminal, program="pcs", columns=columns)
    ports = served_ports(
        name, words, DaemonClient(ours), speaking,
        theirs=theirs, columns=columns, warn=lambda text: speaking.err(f"{text}\n"),
    )  # fmt: skip
    waits = ports.waits
    ports = ports._replace(
        load_agents=lambda: InstalledAgents(ours),
        open_node=lambda: make_node(ours, waits),
        open_peers=lambda: make_peers(ours, waits),
        open_engine_tools=lambda: make_engine_tools(ours, waits),
        interrupts=SignalInterrupts(),
    )
    try:
        return {"exit": show(guard(load_tool(name), name, words, ports), speaking)}
    except InPlaceError:
        return {"in_place": True}


def show(said: Said, terminal: Terminal) -> int:
    """Print a tool's output, and return its exit status."""
    if said.out:
        terminal.out(f"{said.out}\n")
    if said.err:
        terminal.err(f"{said.err}\n")
    return said.status


def served_ports(
    name: str,
    words: Sequence[str],
    daemon: Daemon,
    speaking: SpeakingTerminal,
    *,
    theirs: Mapping[str, str],
    columns: int,
    warn: Callable[[str], None],
) -> ToolPorts:
    """Return the ports of a tool that needs only the daemon. All others raise InPlaceError."""
    waits = speaking if tells_waits(name, words, theirs) else SILENT
    daemon = tool_daemon(daemon, waits, columns)
    with_history = name not in WITHOUT_HISTORY
    return ToolPorts(
        daemon=daemon,
        cib=LiveCib(
            daemon, user="root", client=name, wants_durable=True, with_history=with_history
        ),
        environment={key: value for key, value in theirs.items() if key.startswith(AGENT_PREFIXES)},
        read_file=_refuse_file,
        read_input=_refuse_input,
        write_err=warn,
        waits=waits,
        now_ms=lambda: time.time_ns() // 1_000_000,
    )


def _refuse_file(path: str) -> NoReturn:
    """Raise InPlaceError: only the user's own process reads the user's files."""
    raise InPlaceError(path)


def _refuse_input() -> NoReturn:
    """Raise InPlaceError: the service does not have the user's standard input."""
    raise InPlaceError("the input")
