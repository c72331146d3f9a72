"""The outpost with real hands: port 3121, the executor, `daemon.sock` for agents' tools.

    key read, orphans settled --> listening, READY --SIGTERM--> the holder is told
                              --> the cluster stops what runs here, and lets go --> exit

Services run on whenever it ends otherwise, and the next one of this boot goes on with them.
"""

import asyncio
import os
import signal
import ssl
from collections.abc import Mapping
from dataclasses import replace
from itertools import count

from paceline.adapters.clock import SystemClock
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.executor.executor import AgentExecutor
from paceline.adapters.host.pacemaker_environment import START_STATE
from paceline.adapters.machine_id import read_machine_id
from paceline.adapters.node_paths import node_paths
from paceline.adapters.remote.frames import (
    AT_NODE,
    TO_NODE_BYTES_MAX,
    Question,
    Response,
    read_frame,
    write_frame,
)
from paceline.adapters.remote.kept_deeds import KeptDeeds
from paceline.adapters.remote.secrets import keep_secrets
from paceline.adapters.remote.tls import node_context
from paceline.daemon.decisions import began_note, notes_of
from paceline.daemon.notes import NoteLog
from paceline.daemon.notify import ServiceNotifier
from paceline.daemon.remote.relay import Relay
from paceline.daemon.remote.start_state import store_start_state
from paceline.daemon.server import SocketServer
from paceline.daemon.settings import Settings
from paceline.daemon.upgrade import Upgrade
from paceline.model.identifiers import NodeName
from paceline.ports.executor import ExecutorEvent
from paceline.replica.events import OperationFinished
from paceline.replica.remote.messages import PORT, Cancel, Deed, Hold, Release, Run, Take, ToMember
from paceline.replica.remote.outpost import ABANDONED_MS, Outpost

HANDSHAKE_SECONDS_MAX = 10
LOOK_MS = 200
CLOSE_MS_MAX = 2_000
LEAVING_MS_MAX = 20 * 60_000
"""As a member's `shutdown-escalation`."""
PORT_MAX = 65535


async def serve(settings: Settings, folders: AgentFolders, boot_id: str, incarnation: int) -> int:
    """Run until the node has left; return the exit status. Raises OSError where it cannot begin."""
    port = settings.remote_port or str(PORT)
    if not port.isdecimal() or not 0 < int(port) <= PORT_MAX:
        raise OSError(f"PACELINE_REMOTE_PORT={port} is not a valid port, use 1 to {PORT_MAX}")
    context = _read_key(os.environ)
    return await RemoteService(settings, folders, boot_id, incarnation).run(int(port), context)


def _read_key(environment: Mapping[str, str]) -> ssl.SSLContext:
    path = node_paths(environment).pacemaker_authkey
    try:
        return node_context(path.read_bytes())
    except (OSError, ValueError) as problem:
        raise OSError(
            f"cannot use the key {path}: {getattr(problem, 'strerror', None) or problem}; run on a "
            "cluster node:  pcs cluster node add-remote NAME"
        ) from problem


class RemoteService:
    """One life of the service; it is its outpost's `Hands`."""

    def __init__(
        self, settings: Settings, folders: AgentFolders, boot_id: str, incarnation: int
    ) -> None:
        """Read what earlier lives of this boot kept. Raises OSError."""
        self._clock = clock = SystemClock()
        self._notifier = ServiceNotifier(os.environ, os.getpid())
        self._notes = NoteLog(
            settings,
            node=os.uname().nodename.partition(".")[0],
            clock=clock,
            is_journal="JOURNAL_STREAM" in os.environ,
        )
        for mistake in settings.mistakes:
            self._notes.say("warning", "invalid-setting", mistake)
        if settings.ignored:
            text = f"no effect on a remote node: {', '.join(settings.ignored)}"
            self._notes.say("warning", "variables-ignored", text)
        self._secrets = settings.runtime_dir / "secrets"
        folders = replace(folders, secrets=self._secrets)
        self._executor = AgentExecutor(
            self._finished, folders=folders, clock=clock, incarnation=incarnation
        )
        self._kept = KeptDeeds(settings.runtime_dir, boot_id)
        self._outpost = Outpost(self, boot_id, *self._kept.read(), machine_id=read_machine_id())
        self._relay = Relay(self._ask, self._is_held)
        self._socket = SocketServer(settings.runtime_dir, self._relay, self._notes.say)
        self._writers: dict[int, asyncio.StreamWriter] = {}
        self._numbers = count(1)
        self._leaves_by_ms = self._exit_status = 0
        self._upgrade = Upgrade(
            self._executor,
            settings.runtime_dir,
            self._notes,
            is_idle=lambda: True,
            is_stopping=lambda: self._outpost.is_leaving,
            leave=self._exit,
        )
        self._start_state = settings.start_state
        # If services run on, an earlier process has crashed and the node has not left.
        self._has_joined = bool(self._executor.started())

    async def run(self, port: int, context: ssl.SSLContext) -> int:
        """Serve until the node has left; return the exit status. Raises OSError."""
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, self._leave)
        for line in await self._executor.settle_orphans():
            self._notes.say("warning", "orphan-settled", line)
        following = asyncio.ensure_future(self._executor.addresses.follow(None))
        try:
            await self._socket.open()
            server = await asyncio.start_server(
                self._serve_line,
                port=port,
                ssl=context,
                ssl_handshake_timeout=HANDSHAKE_SECONDS_MAX,
            )
            self._notes.say(
                "notice", "remote-started", f"listening for a cluster node on port {port}"
            )
            self._notifier.tell("READY=1")
            while not self._has_left():
                self._notifier.tell("WATCHDOG=1")
                await asyncio.sleep(LOOK_MS / 1000)
            server.close()
            left = ", ".join(each.resource for each in self._executor.started()) or "nothing"
            self._notes.say("notice", "remote-leaves", f"exiting; resources left running: {left}")
            return self._exit_status
        finally:
            following.cancel()
            self._upgrade.close()
            await self._socket.close()
            await self._executor.close(wait_ms_max=CLOSE_MS_MAX)
            self._notes.close()

    def _leave(self) -> None:
        self._notes.say("notice", "stop-asked", "stop requested: moving or stopping resources")
        self._outpost.is_leaving = True
        self._leaves_by_ms = self._clock.now_ms() + LEAVING_MS_MAX

    def _exit(self, status: int) -> None:
        self._exit_status = status

    def _has_left(self) -> bool:
        if self._exit_status:
            return True
        is_late = self._clock.now_ms() >= self._leaves_by_ms
        return self._outpost.is_leaving and (is_late or not self._is_held())

    def _is_held(self) -> bool:
        return self._outpost.is_held(self._clock.now_ms())

    async def _serve_line(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        line = next(self._numbers)
        self._writers[line] = writer
        try:
            while not self._has_left():
                async with asyncio.timeout(ABANDONED_MS / 1000):
                    message = await read_frame(reader, AT_NODE, TO_NODE_BYTES_MAX)
                if isinstance(message, Response):
                    self._relay.take(message)
                    continue
                if isinstance(message, Take) and not message.is_resumed and not self._has_joined:
                    await self._join(message.hold.node, reader, writer)
                now_ms, wall_ms = self._clock.now_ms(), self._clock.wall_ms()
                if isinstance(message, Release) and self._outpost.line == line:
                    self._has_joined = message.is_moving
                self._outpost.heard(line, message, now_ms=now_ms, wall_ms=wall_ms)
                if isinstance(message, Take) and self._outpost.line == line:
                    self._notes.say("notice", "member-connected", message.hold.member)
                    self._relay.ask_again()
        except (OSError, asyncio.CancelledError) as problem:
            if self._outpost.line == line:
                self._notes.say(
                    "warning", "member-lost", str(problem) or "the cluster node stopped responding"
                )
        finally:
            del self._writers[line]
            writer.close()

    async def _join(
        self, node: NodeName, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        """Apply the start state, if there is one. Raises OSError."""
        if state := self._start_state:
            async with asyncio.timeout(ABANDONED_MS / 1000):
                problem = await store_start_state(state, node, reader, writer)
            if problem:
                text = f"{START_STATE}={state} could not be stored: {problem}"
                self._notes.say("error", "start-state-refused", text)
            else:
                self._notes.say(
                    "notice", "start-state", f"this node is {state}, as {START_STATE} says"
                )
        self._has_joined = True

    def _finished(self, event: ExecutorEvent) -> None:
        for note in notes_of(event):
            self._notes.write(note)
        if isinstance(event, OperationFinished):
            self._outpost.finished(event.result)

    def _ask(self, question: Question) -> None:
        if self._outpost.line is not None:
            self.say(self._outpost.line, question)

    # The outpost's hands

    def say(self, line: int, message: ToMember | Question) -> None:
        """Send on a line; on one that is closed it is lost."""
        if line in self._writers:
            write_frame(self._writers[line], message)

    def execute(self, run: Run) -> None:
        """Begin an operation."""
        try:
            keep_secrets(self._secrets, run)
        except OSError as problem:
            self._notes.say("error", "secret-not-kept", str(problem))
        self._executor.execute(run.operation, at_once=run.at_once)
        self._notes.write(began_note(run.operation))

    def cancel(self, cancel: Cancel) -> None:
        """End a recurring operation."""
        self._executor.cancel_recurring(cancel.resource, cancel.task, cancel.interval_ms)

    def cancel_all(self) -> None:
        """End every recurring operation."""
        self._executor.cancel_all_recurring()

    def keep(self, kept: Hold | Deed) -> None:
        """Keep it in /run; what the next life does not find there is probed."""
        try:
            self._kept.keep(kept)
        except OSError as problem:
            self._notes.say("error", "deed-not-kept", str(problem))
