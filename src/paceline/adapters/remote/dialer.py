"""A member's lines to remote nodes. When to dial and to give up is the replica's to say."""

import asyncio
import os
import socket
import ssl
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field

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
from paceline.replica.remote.messages import ToNode

THREADS = 4
"""For keys and names; not the daemon's own, which a silent name server must not use up."""


@dataclass(slots=True)
class _Line:
    """One line: what was said before it was open, and the tasks that end with it."""

    writer: asyncio.StreamWriter | None = None
    unsent: list[ToNode] = field(default_factory=list)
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
            line.unsent.append(effect.message)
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
            reader, line.writer = await self._open(dial)
            if line.writer.get_extra_info("ssl_object").selected_alpn_protocol() is None:
                raise ConnectionError("its release and this one share no format: upgrade the older")
            for unsent in line.unsent:
                write_frame(line.writer, unsent)
            while True:
                message = await read_frame(reader, AT_MEMBER, TO_MEMBER_BYTES_MAX)
                if not isinstance(message, Question):
                    self._handler(LineHeard(line=dial.line, node=dial.node, message=message))
                elif len(line.tasks) > 2 * QUESTIONS_MAX:
                    raise ConnectionError("it asks too much at once")
                else:
                    line.keep(asyncio.ensure_future(self._respond(dial.node, message, line.writer)))
        except (OSError, ValueError, OverflowError) as problem:
            self._handler(LineClosed(line=dial.line, why=_in_words(problem)))
        finally:
            if line.writer is not None:
                line.writer.transport.abort()

    async def _open(self, dial: Dial) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        loop = asyncio.get_running_loop()
        context, addresses = await loop.run_in_executor(self._threads, self._prepare, dial)
        for address in addresses[:-1]:
            with suppress(OSError):
                return await asyncio.open_connection(address, dial.port, ssl=context)
        return await asyncio.open_connection(addresses[-1], dial.port, ssl=context)

    def _prepare(self, dial: Dial) -> tuple[ssl.SSLContext, list[str]]:
        # It brings `cryptography`, which a cluster without remote nodes need not load.
        from paceline.adapters.remote.tls import member_context

        key = self._read_key()
        if key is None:
            raise ValueError("this member has no key for remote nodes (/etc/pacemaker/authkey)")
        found = socket.getaddrinfo(dial.address, None, type=socket.SOCK_STREAM)
        return member_context(key, dial.node), [str(each[4][0]) for each in found]

    async def _respond(
        self, node: NodeName, question: Question, writer: asyncio.StreamWriter
    ) -> None:
        write_frame(writer, Response(name=question.name, answer=await self._answer(node, question)))


def _in_words(problem: Exception) -> str:
    if isinstance(problem, ssl.SSLCertVerificationError):
        return "its /etc/pacemaker/authkey is not this cluster's key for it"
    if isinstance(problem, ssl.SSLError) or not str(problem):
        return "no TLS session came about: is it paceline-remote that listens there?"
    if isinstance(problem, OSError) and problem.errno and problem.errno > 0:
        return os.strerror(problem.errno)
    return str(problem)
