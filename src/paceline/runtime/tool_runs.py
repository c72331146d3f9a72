"""The low-level tools (`crm_mon`, `cibadmin`, ...) run in the node service, where all is loaded.

Only for root: the daemon would take what the service asks as root's word. What needs a file, the
input or the terminal of the user is refused before anything is done, and then runs in place.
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
"""What agents say to their tools: which resource they act for, on which node."""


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
    """Run the tool, show what it says, and return the last line of the conversation."""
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
    """Print what a tool said, and return its exit status."""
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
