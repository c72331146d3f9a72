"""The command line's side of the node service: a warm process that forks for each command.

One process has the frequent commands loaded (`warm_up`), waits on the unix socket, and forks a
child for each connection. So a command starts within milliseconds, has its own memory, working
folder and rights, and leaves nothing to the next one. It is single-threaded, so forking is safe.

A connection: one JSON line `{"words", "program", "cwd", "environment", "is_terminal"}` in; then
lines `{"out"}`, `{"err"}`, `{"ask", "secret"}` out, where each `ask` is answered by `{"answer"}`;
last `{"exit"}`, or `{"in_place"}` where a command needs something of its user's own.
A client may first send `PING` and wait for `PONG`, to learn that the service does not hang. While
a tool runs, lines `{"alive"}` tell the same.

The same process keeps the workers for the tools' launcher (`quick_workers`), and the `parts`.
"""

import contextlib
import logging
import os
import select
import signal
import socket
import threading
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NoReturn

import msgspec
from msgspec import Struct

from paceline.adapters.auth.accounts import CLUSTER_GROUP
from paceline.adapters.clients.command_socket import (
    ALIVE_EVERY_S,
    LINE_BYTES_MAX,
    PING,
    PONG,
)
from paceline.adapters.process.interrupts import SignalInterrupts
from paceline.adapters.process.user_ids import UserIds
from paceline.api.asker import find_asker, read_asker, read_credentials
from paceline.api.client_environment import (
    command_environment,
    has_own_agents,
    has_own_zone_file,
    use_time_zone,
)
from paceline.api.command_places import CommandPlaces
from paceline.api.parts import Part
from paceline.api.quick_workers import QuickWorkers
from paceline.api.warm_up import is_preloaded, warm_up
from paceline.cib.access.authorize import UNRESTRICTED
from paceline.commands.dispatch.reading import read_words
from paceline.commands.dispatch.run import Places, Session, run_words
from paceline.commands.request.contract import Ports, UsageError
from paceline.commands.tools.table import TOOLS
from paceline.model.errors import InPlaceError, refusal
from paceline.runtime.progress import GRACE_MS, SpeakingTerminal
from paceline.runtime.tool_runs import run_served_tool
from paceline.runtime.user_ports import make_user_ports
from paceline.runtime.wiring import make_ports

LOG = logging.getLogger("paceline.api")

REQUEST_S_MAX = 10.0
ANSWER_S_MAX = 3600.0
"""How long a person may take to answer a question."""
SEND_S_MAX = 600.0
"""How long a reader may stand still (`pcs status | less`)."""
PLACE_S_MAX = 2.0
"""How long a command waits for a place, where its user has many others open."""
NICENESS_OF_OTHERS = 10
"""Many commands of a member at once leave the processors to root's and the agents'."""
WAITING_OF_USER_MAX = 8
LOOK_S, IDLE_S = 0.02, 1.0
"""How often is looked whether a place is free: while somebody waits for one, and else."""
FILE_OPTIONS = frozenset({"f", "corosync_conf"})
PROGRAMS = frozenset({"pcs", "paceline"})


class CommandRequest(Struct, frozen=True, kw_only=True):
    """The words of one command. Only root may name a `user`: it is then run as if he had asked."""

    words: tuple[str, ...]
    user: str = ""
    program: str = "pcs"
    cwd: str = "/"
    environment: dict[str, str] = {}
    is_terminal: bool = False
    columns: int = 0
    """Of its standard error; 0 where that is no terminal."""
    typed_ms: int = 0
    """With `--wait=N`: when it was typed, by the monotonic clock."""


class CommandAnswer(Struct, frozen=True, kw_only=True):
    """What the user answered; None at end of input."""

    answer: str | None = None


class SocketTerminal:
    """The user's end, over the socket."""

    def __init__(self, link: socket.socket, on_question: Callable[[bool], None]) -> None:
        """Write to `link`; `on_question` is told when an answer is waited for, and when it came."""
        self._link, self._on_question = link, on_question
        self._rest = b""
        self._sending = threading.Lock()

    def out(self, text: str) -> None:
        """Show text on standard output."""
        self.send({"out": text})

    def err(self, text: str) -> None:
        """Show text on standard error."""
        self.send({"err": text})

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        """Ask, and wait for the answer. Raises UsageError at end of input."""
        self.send({"ask": prompt, "secret": is_secret})
        self._on_question(True)
        line = self.read_line(ANSWER_S_MAX)
        self._on_question(False)
        answer = msgspec.json.decode(line, type=CommandAnswer).answer if line else None
        if answer is None:
            raise UsageError(
                "cannot prompt for an answer because there is no input; pass the answer as an "
                "option"
            )
        return answer

    def send(self, record: Mapping[str, str | int | bool]) -> None:
        """Send one line. Raises OSError where the client is gone."""
        with self._sending:
            self._link.settimeout(SEND_S_MAX)
            self._link.sendall(msgspec.json.encode(record) + b"\n")

    def read_line(self, wait_s_max: float) -> bytes:
        """Return the next line; b"" where none comes."""
        self._link.settimeout(wait_s_max)
        while b"\n" not in self._rest:
            chunk = self._link.recv(1 << 16)
            if not chunk or len(self._rest) > LINE_BYTES_MAX:
                return b""
            self._rest += chunk
        line, _, self._rest = self._rest.partition(b"\n")
        return line


@dataclass(frozen=True, slots=True, kw_only=True)
class _Newcomer:
    """A connection that is not served yet; `until_s` is when it is sent away."""

    link: socket.socket
    user: int
    until_s: float


class CommandServer:
    """Forks for each connection once its user has a place, and for each part that is needed."""

    def __init__(
        self, listener: socket.socket, environment: Mapping[str, str], parts: Sequence[Part]
    ) -> None:
        """Load what the forked processes share."""
        warm_up(environment)
        self._listener, self._environment, self._parts = listener, environment, parts
        self._places = CommandPlaces()
        self._waiting: list[_Newcomer] = []
        self._is_retired = False
        self._news: Callable[[], Sequence[socket.socket]] = tuple
        folder = os.path.dirname(listener.getsockname())
        self._quick = QuickWorkers(folder, environment, self._close_sockets)

    def start_parts(self) -> None:
        """Start all parts and wait until they are ready. Raises PartFailedError."""
        for part in self._parts:
            part.start(self._close_all)
        for part in self._parts:
            part.hear()

    def serve(
        self, *, until: Callable[[], bool], news: Callable[[], Sequence[socket.socket]] = tuple
    ) -> None:
        """Serve until the condition holds. Raises PartFailedError.

        It is asked before each fork, and as soon as one of the sockets of `news` is readable.
        """
        self._news = news
        while True:
            sockets = [self._listener, *self._quick.sockets(), *news()]
            sockets += (each for part in self._parts for each in part.sockets())
            ready, _, _ = select.select(sockets, [], [], LOOK_S if self._waiting else IDLE_S)
            if until():
                return
            self._attend(ready)

    def retire(self) -> None:
        """Load no more modules: those of two releases must not meet in one process.

        Only the preloaded commands are still run. Clients run all others in their own process.
        """
        self._is_retired = True
        self._quick.close()
        for part in self._parts:
            part.retire()

    def serve_waiting(self) -> None:
        """Serve the connections that have already come. Raises PartFailedError."""
        while select.select([self._listener], [], [], 0)[0]:
            self._attend([self._listener])

    def _attend(self, ready: Collection[socket.socket]) -> None:
        """Let in who has a place, and send away who has waited too long."""
        for process in _ended():
            self._places.end(process)
        self._quick.attend(ready)
        for part in self._parts:
            part.attend(ready, self._close_all)
        if self._listener in ready:
            with contextlib.suppress(OSError):
                self._waiting.append(self._accept())
        for one in tuple(self._waiting):
            slot = self._places.find(one.user)
            if slot is not None:
                self._serve(one, slot)
            elif time.monotonic() >= one.until_s:
                _send_away(one, self._places.refusal(one.user))
            else:
                continue
            self._waiting.remove(one)
            one.link.close()

    def _accept(self) -> _Newcomer:
        link, _ = self._listener.accept()
        _, user, _ = read_credentials(link)
        same = sum(one.user == user for one in self._waiting)
        wait_s = PLACE_S_MAX if same < WAITING_OF_USER_MAX or user == 0 else 0
        return _Newcomer(link=link, user=user, until_s=time.monotonic() + wait_s)

    def _serve(self, one: _Newcomer, slot: int) -> None:
        process = os.fork()
        if process:
            self._places.begin(process, one.user, slot)
            return
        self._waiting.remove(one)
        self._close_all()
        if one.user != 0:
            os.nice(NICENESS_OF_OTHERS)
        _serve_one(
            one.link,
            self._environment,
            lambda asks: self._places.say(slot, is_asking=asks),
            is_retired=self._is_retired,
        )

    def _close_sockets(self) -> None:
        """Close, in a forked process, all sockets but those of the quick workers."""
        for each in (self._listener, *self._news(), *(one.link for one in self._waiting)):
            each.close()
        for part in self._parts:
            part.close()

    def _close_all(self) -> None:
        self._close_sockets()
        self._quick.close()


def _send_away(one: _Newcomer, why: str) -> None:
    """Tell who gets no place: root's command runs in his own process then."""
    words = f"Error: {why}\n"
    answer = b'{"in_place":true}\n'
    if one.user != 0:
        answer = msgspec.json.encode({"err": words}) + b'\n{"exit":1}\n'
    with contextlib.suppress(OSError):
        one.link.setblocking(False)
        one.link.send(answer)
        one.link.recv(LINE_BYTES_MAX)  # what is left unread would break the connection


def _ended() -> Iterator[int]:
    """Yield the children that ended since we looked last."""
    with contextlib.suppress(ChildProcessError):
        while process := os.waitpid(-1, os.WNOHANG)[0]:
            yield process


def _serve_one(
    link: socket.socket,
    environment: Mapping[str, str],
    on_question: Callable[[bool], None],
    *,
    is_retired: bool,
) -> NoReturn:
    """Serve one connection in a child process, and end the process."""
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    status = 1
    try:
        status = _run_one(link, environment, on_question, is_retired=is_retired)
    except OSError:
        # The client is gone: nobody is left to tell.
        pass
    except Exception:
        LOG.exception("a command failed with an internal error")
        with contextlib.suppress(OSError):
            words = (
                "Error: the command failed with an internal error in Paceline; for details, run: "
                "journalctl -u paceline-api\n"
            )
            link.sendall(msgspec.json.encode({"err": words}) + b'\n{"exit":1}\n')
    finally:
        # No clean-up of the parent's things, and no wait for threads that watch.
        os._exit(status)


def _run_one(
    link: socket.socket,
    environment: Mapping[str, str],
    on_question: Callable[[bool], None],
    *,
    is_retired: bool,
) -> int:
    asker = read_asker(link)
    terminal = SocketTerminal(link, on_question)
    line = terminal.read_line(REQUEST_S_MAX)
    if line + b"\n" == PING:
        link.sendall(PONG)
        line = terminal.read_line(REQUEST_S_MAX)
    try:
        asked = msgspec.json.decode(line, type=CommandRequest)
    except msgspec.DecodeError:
        return _refuse(terminal, "invalid request")
    if asked.user:
        named = find_asker(asked.user) if asker.uid == 0 else None
        if named is None:
            return _refuse(terminal, f"cannot run commands as user '{asked.user}'")
        asker = named
        os.nice(0 if asker.name in UNRESTRICTED else NICENESS_OF_OTHERS)
    if not asker.is_allowed:
        return _refuse(
            terminal, f"user '{asker.name}' is neither root nor in the group '{CLUSTER_GROUP}'"
        )
    has_own_files = has_own_zone_file(asked.environment) or has_own_agents(
        environment, asked.environment
    )
    needs_modules = is_retired and not (asked.program in PROGRAMS and is_preloaded(asked.words))
    if needs_modules or (has_own_files and asker.uid == 0 and not asked.user):
        terminal.send({"in_place": True})
        return 0
    use_time_zone(environment, asked.environment)
    if asked.program in TOOLS:
        _end_with(link, unless=lambda: False, meanwhile=lambda: terminal.send({"alive": True}))
        last = run_served_tool(
            asked.program,
            asked.words,
            terminal,
            ours=environment,
            theirs=asked.environment,
            is_root=asker.uid == 0,
            columns=asked.columns,
        )
        terminal.send(last)
        return 0
    if _names_a_file(asked.words):
        return _refuse(
            terminal, "this command works on a file and cannot be run through the API service"
        )
    program = asked.program if asked.program in PROGRAMS else "pcs"
    speaking = SpeakingTerminal(terminal, program=program, columns=asked.columns)
    if asked.typed_ms:
        speaking.count_from(asked.typed_ms)
    _end_with(link, unless=speaking.is_overdue)
    session = Session(
        program=program,
        waits=speaking,
        user=asker.name,
        client="web UI" if asked.user else "",  # Nothing else acts for a user.
        cwd=asked.cwd,
        environment=command_environment(environment, asked.environment),
        is_terminal=asked.is_terminal,
    )

    def ports_for(places: Places) -> Ports:
        if places.command.is_in_place:
            raise InPlaceError
        if places.limit_ms:
            if speaking.spent_ms() >= places.limit_ms + GRACE_MS:
                raise refusal(
                    "not-in-time",
                    "the API service did not start the command in time; nothing was done",
                )
            speaking.keep_limit(places.limit_ms, lambda: terminal.send({"exit": 1}))
        ids = UserIds(uid=asker.uid, gid=asker.gid, groups=asker.groups)
        ports = make_ports(places) if asker.uid == 0 else make_user_ports(places, ids)
        return replace(ports, interrupts=SignalInterrupts())

    try:
        status = run_words(asked.words, session=session, terminal=speaking, make_ports=ports_for)
    except InPlaceError:
        terminal.send({"in_place": True})
        return 0
    if speaking.end():
        terminal.send({"exit": status})
    return status


def _names_a_file(words: Sequence[str]) -> bool:
    """Say whether a file stands for the cluster: it would be read and written with our rights."""
    try:
        given = read_words(words)[0].options
    except UsageError:
        return False
    return not given.keys().isdisjoint(FILE_OPTIONS)


def _refuse(terminal: SocketTerminal, why: str) -> int:
    terminal.err(f"Error: {why}\n")
    terminal.send({"exit": 1})
    return 1


def _end_with(
    link: socket.socket,
    *,
    unless: Callable[[], bool],
    meanwhile: Callable[[], None] = lambda: None,
) -> None:
    """End this process when the client goes away (Ctrl-C there ends the command here).

    It ends by SIGTERM, which a command defers while it has a temporary change to undo. Until
    then, `meanwhile` is called every few seconds.
    """
    command_thread = threading.get_ident()

    def watch() -> None:
        poller = select.poll()
        poller.register(link, select.POLLRDHUP | select.POLLHUP)
        with contextlib.suppress(OSError):
            while not poller.poll(ALIVE_EVERY_S * 1000):
                meanwhile()
        if not unless():
            signal.pthread_kill(command_thread, signal.SIGTERM)

    threading.Thread(target=watch, daemon=True).start()
