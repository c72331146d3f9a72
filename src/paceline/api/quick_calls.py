"""Answer the frequent, short calls of the launcher (`cli.launcher`).

A worker (`quick_workers`) runs one call after another, so it takes only calls that need nothing
but the daemon: queries, and changes of attributes and tickets. It declines all others by closing
the connection, and the launcher then runs the tool itself. Only root is served: the daemon
trusts the worker as root.

The request is a length and then strings that end in NUL: the protocol, the program, five numbers
(whether streams 0, 1 and 2 are terminals, the width of 2, the count of arguments), the arguments
and the environment. Each frame of the answer is a kind and a number:

    W ms      wait this long for each further frame
    E size    bytes for standard error follow
    O size    bytes for standard output follow
    C 0       commit: the launcher answers with one byte
    X status  exit

No call is carried out twice. Until `C` or `O`, the launcher may give up at any moment and run the
tool itself; after them it never does. The worker changes nothing before `C` is answered.
"""

import os
import re
import socket
import struct
import time
from collections.abc import Mapping
from dataclasses import dataclass

from paceline.adapters.clients.daemon import ANSWER_SLACK_MS, DaemonClient
from paceline.adapters.process import tool_calls
from paceline.api.asker import read_credentials
from paceline.api.client_environment import command_environment, has_own_zone_file, use_time_zone
from paceline.commands.dispatch.run import Session, run_words
from paceline.commands.request.quick_timers import turns_fencing_off
from paceline.commands.tools.crm_mon_options import CRM_MON, is_watching
from paceline.commands.tools.options import HelpAsked, ToolError, parse_options
from paceline.commands.tools.running import guard
from paceline.commands.tools.table import TOOLS, is_quick, load_tool
from paceline.model.agents.agent_output import tool_call_line
from paceline.model.errors import InPlaceError
from paceline.model.host.quick_programs import LAUNCHER_PROTOCOL, QUICK_PROGRAMS
from paceline.model.text.safe_output import safe_output
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import TIMEOUT_MS, Daemon
from paceline.runtime.installed_schema import answer_pcs_in_its_version
from paceline.runtime.progress import SpeakingTerminal
from paceline.runtime.tool_runs import AGENT_PREFIXES, served_ports, show
from paceline.runtime.wiring import make_ports

LENGTH, FRAME = struct.Struct("I"), struct.Struct("II")
REQUEST_BYTES_MAX = 1 << 16
RECEIVE_S_MAX = 10.0
SEND_S_MAX = 600.0
"""How long a reader may stand still (`pcs status | less`)."""
AGENT_READING_MS_MAX, READING_MS_MAX = 3000, TIMEOUT_MS + 2 * ANSWER_SLACK_MS
"""A call that has changed nothing by then starts again in the caller: the worker may hang. Agents
have timeouts. Others wait for a slow daemon, or for the status of a very large cluster."""
PATIENCE_MS_MAX = 2**31 - 1
COLUMNS_DEFAULT = 80
OTHER_CIB = ("CIB_file", "CIB_shadow", "CIB_user", "CIB_port")
STATUS_OPTIONS = frozenset({"--full", "--hide-inactive"})
UTF8_LOCALE = re.compile(r"|C|POSIX|.*\.utf-?8", re.IGNORECASE)
"""The locales in which Python reads its arguments and writes its output as UTF-8."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Call:
    """What the launcher hands over. `columns` is 0 unless standard error is a terminal."""

    program: str
    words: tuple[str, ...]
    environment: Mapping[str, str]
    reads_terminal: bool
    writes_terminal: bool
    columns: int


class _LauncherGoneError(Exception):
    """The launcher has ended or given up. It is no OSError, so that no tool handles it."""


class _Launcher:
    """The caller's streams, and its consent to a change."""

    def __init__(self, link: socket.socket, call: _Call) -> None:
        self._link, self._call = link, call

    def out(self, text: str) -> None:
        self._send_text("O", safe_output(text) if self._call.writes_terminal else text)

    def err(self, text: str) -> None:
        self._send_text("E", text)

    def ask(self, prompt: str, *, is_secret: bool) -> str:  # as `Terminal` has it
        raise InPlaceError(prompt)

    def commit(self, timeout_ms: int) -> None:
        """Return once the launcher can no longer fall back. Raises _LauncherGoneError.

        It then waits longer than the daemon may take, so that the tool's own error comes first.
        """
        patience_ms = max(timeout_ms, TIMEOUT_MS) + 2 * ANSWER_SLACK_MS
        try:
            self.send("W", min(patience_ms, PATIENCE_MS_MAX))
            self.send("C", 0)
            answer = self._link.recv(1)
        except OSError as error:
            raise _LauncherGoneError from error
        if not answer:
            raise _LauncherGoneError

    def send(self, kind: str, number: int, content: bytes = b"") -> None:
        self._link.sendall(FRAME.pack(ord(kind), number) + content)

    def _send_text(self, kind: str, text: str) -> None:
        content = text.encode(errors="backslashreplace")
        self.send(kind, len(content), content)


class _CommittingDaemon(Daemon):
    """The daemon, for a call that may yet start again in the caller."""

    def __init__(self, daemon: Daemon, launcher: _Launcher, *, may_change: bool) -> None:
        self._daemon, self._launcher, self._may_change = daemon, launcher, may_change
        self._configuration = ""

    def ask(self, request: JsonRecord, *, timeout_ms: int = TIMEOUT_MS) -> JsonRecord:
        if request["do"] != "state":
            if not self._may_change or self._needs_other_nodes(request):
                raise InPlaceError(str(request["do"]))
            self._launcher.commit(timeout_ms)
        answer = self._daemon.ask(request, timeout_ms=timeout_ms)
        self._configuration = str(answer.get("configuration", self._configuration))
        return answer

    def _needs_other_nodes(self, request: JsonRecord) -> bool:
        """A tool that has disabled fencing may go on to change corosync.conf on all nodes."""
        if request["do"] != "configure":
            return False
        before, after = self._configuration.encode(), str(request["configuration"]).encode()
        return turns_fencing_off(before, after, time.time_ns() // 1_000_000)


def answer_call(link: socket.socket, ours: Mapping[str, str]) -> bytes:
    """Answer one launcher, except for the last frame: return that, or b"" to decline the call.

    `ours` is the service's environment.
    """
    try:
        call = _read_call(link) if read_credentials(link)[1] == 0 else None
        if call is None or not _is_quick(call):
            return b""
        use_time_zone(ours, call.environment)
        link.settimeout(SEND_S_MAX)
        launcher = _Launcher(link, call)
        is_agent = any(name.startswith("OCF_RES") for name in call.environment)
        launcher.send("W", AGENT_READING_MS_MAX if is_agent else READING_MS_MAX)
        run = _run_tool if call.program in TOOLS else _run_status
        return FRAME.pack(ord("X"), run(call, launcher, ours))
    except (InPlaceError, _LauncherGoneError, ConnectionError, TimeoutError):
        return b""


def _read_call(link: socket.socket) -> _Call | None:
    """Return None for a request that is incomplete, of another protocol, or not UTF-8."""
    link.settimeout(RECEIVE_S_MAX)
    try:
        with link.makefile("rb") as stream:
            (size,) = LENGTH.unpack(stream.read(LENGTH.size))
            content = stream.read(min(size, REQUEST_BYTES_MAX))
        protocol, program, facts, *rest = content.decode().split("\0")[:-1]
        reads, writes, shows_errors, width, count = map(int, facts.split())
    except (struct.error, ValueError):
        return None
    if protocol != LAUNCHER_PROTOCOL or len(content) != size:
        return None
    # Of two variables with one name, the first counts.
    environment = dict(each.partition("=")[::2] for each in reversed(rest[count:]))
    has_line = shows_errors and environment.get("TERM") != "dumb"
    return _Call(
        program=program,
        words=tuple(rest[:count]),
        environment=environment,
        reads_terminal=bool(reads),
        writes_terminal=bool(writes),
        columns=(width or COLUMNS_DEFAULT) if has_line else 0,
    )


def _is_quick(call: _Call) -> bool:
    """Say whether the call is worth trying here, and would give the same result in the caller."""
    words, variable = call.words, call.environment.get
    locale = variable("LC_ALL") or variable("LC_CTYPE") or variable("LANG", "")
    if call.program not in QUICK_PROGRAMS or any(map(variable, OTHER_CIB)):
        return False
    if not UTF8_LOCALE.fullmatch(locale) or has_own_zone_file(call.environment):
        return False
    if not os.path.isabs(variable(tool_calls.VARIABLE) or "/"):
        return False
    if call.program not in TOOLS:
        return words[:1] == ("status",) and STATUS_OPTIONS.issuperset(words[1:])
    if not is_quick(call.program, words):
        return False
    if call.program == "crm_mon":
        try:
            return not is_watching(parse_options(words, CRM_MON.all_options))
        except (HelpAsked, ToolError):
            return False
    return True


def _run_status(call: _Call, launcher: _Launcher, ours: Mapping[str, str]) -> int:
    speaking = SpeakingTerminal(launcher, program=call.program, columns=call.columns)
    session = Session(
        program=call.program,
        waits=speaking,
        user="root",
        cwd="/",
        environment=command_environment(ours, call.environment),
        is_terminal=call.reads_terminal,
    )
    return run_words(call.words, session=session, terminal=speaking, make_ports=make_ports)


def _run_tool(call: _Call, launcher: _Launcher, ours: Mapping[str, str]) -> int:
    name, words = call.program, call.words
    theirs = {k: v for k, v in call.environment.items() if k.startswith(AGENT_PREFIXES)}
    if name == "crm_mon":
        answer_pcs_in_its_version(words, theirs)
    speaking = SpeakingTerminal(launcher, program="pcs", columns=call.columns)
    # The larger tools may go on to a request that is declined, which is too late after a commit.
    daemon = _CommittingDaemon(DaemonClient(ours), launcher, may_change=not TOOLS[name].queries)
    warnings: list[str] = []  # Held back: a call that is declined would print them again.
    ports = served_ports(
        name, words, daemon, speaking, theirs=theirs, columns=call.columns, warn=warnings.append
    )
    said = guard(load_tool(name), name, words, ports)
    if said.status and (path := call.environment.get(tool_calls.VARIABLE)):
        last = said.err or (warnings[-1] if warnings else "")
        line = tool_call_line(name, " ".join(words), said.status, last.strip())
        tool_calls.note_failed_call(path, line)
    for warning in warnings:
        speaking.err(f"{warning}\n")
    return show(said, speaking)
