"""A member's lines to remote nodes. When to dial and to give up is the replica's to say."""

import asyncio
import os
import socket
import ssl
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial

from paceline.adapters.pacemaker_remoted.connection import serve_line
from paceline.adapters.pacemaker_remoted.psk import HandshakeError
from paceline.adapters.pacemaker_remoted.tools import Tools
from paceline.adapters.remote.frames import (
    AT_MEMBER,
    QUESTIONS_MAX,
    TO_MEMBER_BYTES_MAX,
    Question,
    Response,
    read_frame,
    write_frame,
)
from paceline.model.identifiers import NodeName
from paceline.replica.effects import Dial, HangUp, Say
from paceline.replica.events import LineClosed, LineHeard
from paceline.replica.remote.messages import ToMember, ToNode

THREADS = 4
"""For keys and names; not the daemon's own, which a silent name server must not use up."""
_Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]
_Keys = tuple[bytes, bytes]
"""The files that a `pacemaker-remoted` may have: the cluster's key, and the node's own."""


@dataclass(slots=True)
class _Line:
    """One line: what was said and no writer has taken, and the tasks that end with it."""

    writer: asyncio.StreamWriter | None = None
    unsent: asyncio.Queue[ToNode] = field(default_factory=asyncio.Queue)
    tasks: set[asyncio.Task[None]] = field(default_factory=set)

    def keep(self, task: asyncio.Task[None]) -> None:
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)


class Dialer:
    """Carries out `Dial`, `Say` and `HangUp` on the running loop."""

    def __init__(
        self,
        handler: Callable[[LineHeard | LineClosed], None],
        read_key: Callable[[], bytes | None],
        answer: Callable[[NodeName, Question], Awaitable[bytes]],
    ) -> None:
        """Give events to `handler`, and the questions of a node's agents to `answer`."""
        self._handler = handler
        self._read_key = read_key
        self._answer = answer
        self._lines: dict[int, _Line] = {}
        self._threads = ThreadPoolExecutor(THREADS, "dialer")

    def carry_out(self, effect: Dial | Say | HangUp) -> None:
        """Do it, without waiting."""
        if isinstance(effect, Dial):
            line = self._lines[effect.line] = _Line()
            line.keep(asyncio.ensure_future(self._serve(effect, line)))
        elif isinstance(effect, HangUp):
            for task in self._lines.pop(effect.line).tasks:
                task.cancel()
        elif (line := self._lines[effect.line]).writer is None:
            line.unsent.put_nowait(effect.message)
        else:
            write_frame(line.writer, effect.message)

    async def close(self) -> None:
        """End all lines."""
        tasks = [task for line in self._lines.values() for task in line.tasks]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        self._threads.shutdown(wait=False, cancel_futures=True)

    async def _serve(self, dial: Dial, line: _Line) -> None:
        try:
            loop = asyncio.get_running_loop()
            prepared = loop.run_in_executor(self._threads, self._prepare, dial)
            keys, context, addresses = await prepared
            address, streams = await _open(addresses, dial.port, context)
            if streams is None:
                await self._serve_pacemakers(dial, line, address, keys)
            else:
                await self._serve_ours(dial, line, streams)
        except (OSError, ValueError, OverflowError) as problem:
            is_refused = isinstance(problem, ConnectionRefusedError)
            self._handler(LineClosed(line=dial.line, why=_in_words(problem), is_refused=is_refused))
        finally:
            if line.writer is not None:
                line.writer.transport.abort()

    async def _serve_ours(self, dial: Dial, line: _Line, streams: _Streams) -> None:
        reader, line.writer = streams
        if line.writer.get_extra_info("ssl_object").selected_alpn_protocol() is None:
            raise ConnectionError(
                "its Paceline release is incompatible with this node's: upgrade the older one"
            )
        while not line.unsent.empty():
            write_frame(line.writer, line.unsent.get_nowait())
        while True:
            message = await read_frame(reader, AT_MEMBER, TO_MEMBER_BYTES_MAX)
            if not isinstance(message, Question):
                self._hear(dial, message)
            elif len(line.tasks) > 2 * QUESTIONS_MAX:
                raise ConnectionError("it sent too many requests at once")
            else:
                line.keep(asyncio.ensure_future(self._respond(dial.node, message, line.writer)))

    async def _serve_pacemakers(self, dial: Dial, line: _Line, address: str, keys: _Keys) -> None:
        def ask(request: bytes) -> Awaitable[bytes]:
            return self._answer(dial.node, Question(name=os.urandom(12).hex(), request=request))

        await serve_line(
            (address, dial.port),
            keys,
            next_order=line.unsent.get,
            on_message=partial(self._hear, dial),
            tools=Tools(dial.node, ask),
        )

    def _hear(self, dial: Dial, message: ToMember) -> None:
        self._handler(LineHeard(line=dial.line, node=dial.node, message=message))

    def _prepare(self, dial: Dial) -> tuple[_Keys, ssl.SSLContext, list[str]]:
        # They bring `cryptography`, which a cluster without remote nodes need not load.
        from paceline.adapters.remote.tls import member_context
        from paceline.model.secrecy.remote_keys import node_key_file

        key = self._read_key()
        if key is None:
            raise ValueError("this node has no key for remote nodes (/etc/pacemaker/authkey)")
        found = socket.getaddrinfo(dial.address, None, type=socket.SOCK_STREAM)
        keys = key, node_key_file(key, dial.node)
        return keys, member_context(key, dial.node), [str(each[4][0]) for each in found]

    async def _respond(
        self, node: NodeName, question: Question, writer: asyncio.StreamWriter
    ) -> None:
        write_frame(writer, Response(name=question.name, answer=await self._answer(node, question)))


async def _open(
    addresses: list[str], port: int, context: ssl.SSLContext
) -> tuple[str, _Streams | None]:
    """Return the first address that answers; no streams where that knows no certificates."""
    address, *others = addresses
    try:
        return address, await asyncio.open_connection(address, port, ssl=context)
    except OSError as problem:
        is_turned_down = isinstance(problem, ssl.SSLError | ConnectionResetError)
        if is_turned_down and not isinstance(problem, ssl.SSLCertVerificationError):
            return address, None
        if not others:
            raise
    return await _open(others, port, context)


def _in_words(problem: Exception) -> str:
    if isinstance(problem, ssl.SSLCertVerificationError):
        return "its /etc/pacemaker/authkey does not match the cluster's key for this node"
    if isinstance(problem, ssl.SSLError | HandshakeError) or not str(problem):
        return (
            "TLS handshake failed: check that paceline-remote or pacemaker-remoted is listening "
            "there, with this cluster's /etc/pacemaker/authkey"
        )
    if isinstance(problem, OSError) and problem.errno and problem.errno > 0:
        return os.strerror(problem.errno)
    return str(problem)
