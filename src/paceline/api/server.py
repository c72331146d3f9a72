"""HTTPS on 2224 for the other nodes: bounded in size, time and number; TLS only.

The server decides nothing: it reads a request within its limits, has `Calls` answer it in a
thread (calls block: PAM, services, disks), and sends the answer. Who shows no token gets nothing
read but a few words. pcsd's routes and its unix socket are served within the same limits.

A connection has a place from the moment that it is accepted: handshake, header and body have their
time, and who is silent has to give way (`places`).
"""

import asyncio
import gc
import logging
import socket
import ssl
import time
from collections.abc import Callable, Coroutine, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from http import HTTPStatus
from typing import TypeVar, cast

import msgspec
from aiohttp import StreamReader, web
from aiohttp.abc import AbstractStreamWriter
from aiohttp.http import RawRequestMessage

from paceline.adapters.auth.certificates import fingerprint, name_of
from paceline.api.asker import read_asker, read_credentials
from paceline.api.listeners import listen_tcp
from paceline.api.node_calls import REQUEST_BYTES_MAX, Answer, Caller, Calls
from paceline.api.places import Place, Places, source_of
from paceline.api.sites import Site, Visit
from paceline.api.tls import ServerTls
from paceline.ports.node_calls import CallRefused

LOG = logging.getLogger("paceline.api")
STRANGERS = logging.getLogger("paceline.api.strangers")
"""What the HTTP library says of requests that are none: a traceback each, which nobody needs."""
STRANGERS.setLevel(logging.CRITICAL + 1)

CONNECTIONS_MAX = 256
CONNECTIONS_OF_SOURCE_MAX = 64
"""Of one address; a node makes one for each call, and up to 32 calls at once for a command."""
HANDSHAKE_S_MAX = 10.0
BODY_S_MAX = 20.0
IDLE_S_MAX = 15.0
"""How long a connection may say nothing: before its first request and between two."""
GARBAGE_S = 10.0
"""How long after a handshake that failed garbage is looked for."""
ACCEPT_PAUSE_S = 1.0
"""After the system could accept no connection (no descriptor, no memory)."""
OPEN_REQUEST_BYTES_MAX = 8 * 1024
"""A greeting, or a name and a password: all that is read of who shows no token."""
CALLS_AT_ONCE_MAX = 32
OPEN_CALLS_WAITING_MAX = 64
"""Calls without a token that may wait for a thread: strangers cannot fill the queue."""
SHUTDOWN_S_MAX, DRAIN_LOOK_S = 2.0, 0.02
WEB_LOOK_S = 2.0
"""How soon the web port is opened or closed after its certificate was installed or removed."""

OWN_CALLS, PCSD_ROUTES, PCSD_TASKS = "/v1", "/remote", "/api/v2/task"
"""What stands before the name in the path of a call."""

AnswerT = TypeVar("AnswerT")


class NodeServer:
    """Serves `POST /v1/NAME` and pcsd's `/remote/NAME`; on a unix socket, pcsd's tasks."""

    def __init__(
        self,
        calls: Calls,
        tls: ServerTls,
        *,
        pcsd_routes: Calls,
        idle_s_max: float = IDLE_S_MAX,
        body_s_max: float = BODY_S_MAX,
        connections_max: int = CONNECTIONS_MAX,
        connections_of_source_max: int = CONNECTIONS_OF_SOURCE_MAX,
    ) -> None:
        """Keep what answers and what encrypts.

        A connection has `idle_s_max` to finish a header and `body_s_max` for the body.
        """
        self._tls = tls
        self._on_port = {OWN_CALLS: calls, PCSD_ROUTES: pcsd_routes}
        self._on_socket: dict[str, Calls] = {}
        self._sites: list[Site] = []
        self._web_port: int | None = None
        self._idle_s_max, self._body_s_max = idle_s_max, body_s_max
        self._places = Places(count_max=connections_max, of_source_max=connections_of_source_max)
        self._open: dict[asyncio.BaseTransport, Place] = {}
        self._timers: dict[asyncio.BaseTransport, asyncio.TimerHandle] = {}
        self._threads = ThreadPoolExecutor(CALLS_AT_ONCE_MAX, thread_name_prefix="call")
        # Greetings and logins have threads of their own: slow logins do not hold up the cluster.
        self._open_threads = ThreadPoolExecutor(CALLS_AT_ONCE_MAX // 2, thread_name_prefix="open")
        self._open_waiting = 0
        self._http: web.Server | None = None
        self._listeners: list[socket.socket] = []
        self._tasks: set[asyncio.Task[None]] = set()
        self._accepting: list[asyncio.Task[None]] = []
        self._garbage_timer: asyncio.TimerHandle | None = None
        self._serving, self._used_s = 0, time.monotonic()

    async def start(self, listeners: Sequence[socket.socket]) -> None:
        """Serve the port's sockets."""
        self._listeners = list(listeners)
        self._http = web.Server(
            self._handle,
            request_factory=_make_request,
            access_log=None,
            logger=STRANGERS,
            auto_decompress=False,
            keepalive_timeout=self._idle_s_max,
        )
        self._accepting += (self._begin(self._accept(each)) for each in self._listeners)

    def unused_s(self) -> float:
        """Return for how long no client was connected and no request was being served."""
        return 0.0 if self._open or self._serving else time.monotonic() - self._used_s

    def serve_tasks(self, listener: socket.socket, tasks: Calls) -> None:
        """Serve a unix socket too, once started: without TLS, the kernel says who asks."""
        self._on_socket[PCSD_TASKS] = tasks
        self._listeners.append(listener)
        self._accepting.append(self._begin(self._accept(listener)))

    def serve_site(self, site: Site) -> None:
        """Serve a site's paths on the port too."""
        self._sites.append(site)

    def serve_web_port(self, *, hosts: tuple[str, ...], port: int) -> None:
        """Serve the sites, and nothing else, on a second port while the user has a certificate."""
        self._web_port = port
        self._accepting.append(self._begin(self._keep_web_port(hosts, port)))

    async def drain(self) -> None:
        """Leave new connections to the next server, and give the open ones a moment to finish."""
        for task in self._accepting:
            task.cancel()
        until_s = time.monotonic() + SHUTDOWN_S_MAX
        while (self._tasks or self._open) and time.monotonic() < until_s:  # noqa: ASYNC110  # brief
            await asyncio.sleep(DRAIN_LOOK_S)

    async def stop(self) -> None:
        """Close every connection; what runs in threads ends by itself."""
        for task in tuple(self._tasks):
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        for listener in self._listeners:
            listener.close()
        if self._http is not None:
            self._http.pre_shutdown()
            await self._http.shutdown(SHUTDOWN_S_MAX)
        self._threads.shutdown(wait=False, cancel_futures=True)
        self._open_threads.shutdown(wait=False, cancel_futures=True)

    # Connections

    def _begin(self, work: Coroutine[None, None, None]) -> asyncio.Task[None]:
        task = asyncio.get_running_loop().create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def _keep_web_port(self, hosts: tuple[str, ...], port: int) -> None:
        is_reported = False
        while True:
            try:
                if self._tls.find_web_context() is not None:
                    await self._accept_while_certified(listen_tcp(hosts, port))
                is_reported = False
            except OSError as error:
                if not is_reported:
                    LOG.error("cannot listen on port %d: %s", port, error.strerror or error)
                is_reported = True
            await asyncio.sleep(WEB_LOOK_S)

    async def _accept_while_certified(self, listeners: list[socket.socket]) -> None:
        accepting = [asyncio.create_task(self._accept(each)) for each in listeners]
        try:
            while self._tls.find_web_context():  # noqa: ASYNC110  (other processes write the file)
                await asyncio.sleep(WEB_LOOK_S)
        finally:
            for task in accepting:
                task.cancel()
            await asyncio.wait(accepting)
            for listener in listeners:
                listener.close()

    def _is_web_port(self, own_address: object) -> bool:
        return isinstance(own_address, tuple) and own_address[1] == self._web_port

    async def _accept(self, listener: socket.socket) -> None:
        """Take what comes, for as long as the server runs."""
        listener.setblocking(False)
        while True:
            # With `sock_accept`, stopping could lose a connection that the next server would serve.
            await _readable(listener)
            self._used_s = time.monotonic()
            try:
                link, address = listener.accept()
            except BlockingIOError:
                continue
            except OSError as error:
                LOG.warning("cannot accept connections: %s", error)
                await asyncio.sleep(ACCEPT_PAUSE_S)
                continue
            link.setblocking(False)
            if _is_local(link):
                _, user, _ = read_credentials(link)
                self._begin(self._open_connection(link, f"user {user}"))
            else:
                self._begin(self._open_connection(link, source_of(address[0])))

    async def _open_connection(self, link: socket.socket, source: str) -> None:
        """Give the connection a place and do its handshake; then its protocol takes over."""
        task = asyncio.current_task()
        if task is None or self._http is None:
            return
        place = self._places.take(source, lambda: _cancel(task))
        if place is None:
            link.close()
            return
        connection = _Connection(
            self._http(), on_made=lambda made: self._opened(made, place), on_lost=self._closed
        )
        try:
            is_web = self._is_web_port(link.getsockname())
            web_context = self._tls.find_web_context() if is_web else None
            await asyncio.get_running_loop().connect_accepted_socket(
                lambda: connection,
                link,
                ssl=None if _is_local(link) else web_context or self._tls.context,
                ssl_handshake_timeout=None if _is_local(link) else HANDSHAKE_S_MAX,
            )
        except (OSError, asyncio.CancelledError) as error:
            LOG.debug("%s: TLS handshake failed: %s", source, error)
        finally:
            if not connection.is_made:
                self._places.leave(place)
                link.close()
                self._look_for_garbage()

    def _look_for_garbage(self) -> None:
        """Free what handshakes that failed leave behind: 256 KiB each, in circles of asyncio's."""
        if self._garbage_timer is None:
            loop = asyncio.get_running_loop()
            self._garbage_timer = loop.call_later(GARBAGE_S, self._free_garbage)

    def _free_garbage(self) -> None:
        self._garbage_timer = None
        gc.collect()

    def _opened(self, transport: asyncio.Transport, place: Place) -> None:
        place.end = transport.abort
        self._open[transport] = place
        self._expect_request(transport)

    def _closed(self, transport: asyncio.Transport) -> None:
        self._places.leave(self._open.pop(transport))
        self._stop_timer(transport)

    def _expect_request(self, transport: asyncio.BaseTransport) -> None:
        """End the connection unless a whole header comes in time, however slowly it drips."""
        loop = asyncio.get_running_loop()
        self._timers[transport] = loop.call_later(self._idle_s_max, transport.close)

    def _stop_timer(self, transport: asyncio.BaseTransport) -> None:
        timer = self._timers.pop(transport, None)
        if timer is not None:
            timer.cancel()

    # Requests

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        transport = request.transport
        place = self._open.get(transport) if transport is not None else None
        if transport is None or place is None:  # it went away, or had to
            return _respond(_refused(HTTPStatus.SERVICE_UNAVAILABLE, "the connection is closed"))
        self._stop_timer(transport)
        self._serving += 1
        try:
            response = await self._ask_sites(request, place)
            if response is not None:
                return response
            answer = await self._read_and_answer(request, place)
            level = logging.DEBUG if answer.note == "hello" else logging.INFO
            LOG.log(level, "%s: %s", request.remote or place.source, answer.note)
            return _respond(answer)
        finally:
            self._serving, self._used_s = self._serving - 1, time.monotonic()
            if transport in self._open and not transport.is_closing():
                self._places.pause(place)
                self._expect_request(transport)

    async def _ask_sites(self, request: web.BaseRequest, place: Place) -> web.StreamResponse | None:
        """Return the answer of the site that has this path, if one has."""
        if _is_local(request.get_extra_info("socket")):
            return None
        visit = Visit(
            request=request,
            read=lambda bytes_max: self._read(request, bytes_max),
            keep_place=lambda: self._places.begin(place),
        )
        try:
            for site in self._sites:
                if (response := await site.answer(visit)) is not None:
                    return response
        except ConnectionError:
            raise  # the visitor went away: no fault of ours
        except Exception:
            LOG.exception("request for %r failed", request.path)
            return _respond(
                _refused(
                    HTTPStatus.INTERNAL_SERVER_ERROR,
                    "internal error: see journalctl -u paceline-api on the node",
                )
            )
        return None

    async def _read_and_answer(self, request: web.BaseRequest, place: Place) -> Answer:
        """Look at who asks, then read what he wants, then do it."""
        begin, _, name = request.path.rpartition("/")
        link = request.get_extra_info("socket")
        calls = (self._on_socket if _is_local(link) else self._on_port).get(begin)
        if calls is None or self._is_web_port(request.get_extra_info("sockname")):
            return _refused(HTTPStatus.NOT_FOUND, "unknown path")
        # pcs says GET where it has no fields to send.
        if request.method != "POST" and (request.method, begin) != ("GET", PCSD_ROUTES):
            return _refused(HTTPStatus.METHOD_NOT_ALLOWED, "use the POST method")
        caller = _local_caller(link) if _is_local(link) else _caller(request)
        if begin == PCSD_ROUTES:
            if request.query_string:
                return _refused(
                    HTTPStatus.BAD_REQUEST, "send the fields in the body of a POST request"
                )
            caller = _with_cookies(caller, request)
        is_open = calls.is_open(name)
        if not is_open:
            refusal = await self._in_thread(self._threads, calls.find_refusal, name, caller)
            if refusal is not None:
                return refusal
            self._places.begin(place)
        if "Content-Encoding" in request.headers:
            return _refused(
                HTTPStatus.UNSUPPORTED_MEDIA_TYPE, "compressed requests are not supported"
            )
        body = await self._read(request, OPEN_REQUEST_BYTES_MAX if is_open else REQUEST_BYTES_MAX)
        if isinstance(body, Answer):
            return body
        self._places.begin(place)
        return await self._answer(calls, name, body, caller)

    async def _read(self, request: web.BaseRequest, bytes_max: int) -> bytes | Answer:
        """Return the body, or why it is not read."""
        too_large = _refused(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, "the request is too large")
        if (request.content_length or 0) > bytes_max:
            return too_large
        body = bytearray()
        try:
            async with asyncio.timeout(self._body_s_max):
                while part := await request.content.readany():
                    body += part
                    if len(body) > bytes_max:
                        return too_large
        except TimeoutError:
            return _refused(HTTPStatus.REQUEST_TIMEOUT, "timed out while reading the request")
        return bytes(body)

    async def _answer(self, calls: Calls, name: str, body: bytes, caller: Caller) -> Answer:
        if not calls.is_open(name):
            return await self._in_thread(self._threads, calls.answer, name, body, caller)
        if self._open_waiting >= OPEN_CALLS_WAITING_MAX:
            return _refused(HTTPStatus.SERVICE_UNAVAILABLE, "too many concurrent requests")
        self._open_waiting += 1
        try:
            return await self._in_thread(self._open_threads, calls.answer, name, body, caller)
        finally:
            self._open_waiting -= 1

    async def _in_thread(
        self,
        threads: ThreadPoolExecutor,
        work: Callable[..., AnswerT],
        *words: str | bytes | Caller,
    ) -> AnswerT | Answer:
        """Let a thread do what blocks; a fault of ours is told to the log, not to the caller."""
        try:
            return await asyncio.get_running_loop().run_in_executor(threads, work, *words)
        except Exception:
            LOG.exception("the call '%s' failed", words[0])
            return _refused(
                HTTPStatus.INTERNAL_SERVER_ERROR,
                "internal error: see journalctl -u paceline-api on that node",
            )


class _Request(web.BaseRequest):
    """A request whose answer does not tell what we are made of."""

    async def _prepare_hook(self, response: web.StreamResponse) -> None:
        response.headers.pop("Server", None)


def _make_request(
    message: RawRequestMessage,
    payload: StreamReader,
    protocol: web.RequestHandler,
    writer: AbstractStreamWriter,
    task: asyncio.Task[None],
) -> web.BaseRequest:
    return _Request(message, payload, protocol, writer, task, asyncio.get_running_loop())


def _cancel(task: asyncio.Task[None]) -> None:
    task.cancel()


class _Connection(asyncio.Protocol):
    """One connection: it says when it begins and ends; all else is aiohttp's protocol."""

    def __init__(
        self,
        inner: asyncio.Protocol,
        *,
        on_made: Callable[[asyncio.Transport], None],
        on_lost: Callable[[asyncio.Transport], None],
    ) -> None:
        self._inner = inner
        self._on_made, self._on_lost = on_made, on_lost
        self._transport: asyncio.Transport | None = None
        self.is_made = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.is_made, self._transport = True, cast(asyncio.Transport, transport)
        self._on_made(self._transport)
        self._inner.connection_made(transport)

    def data_received(self, data: bytes) -> None:
        self._inner.data_received(data)

    def eof_received(self) -> bool | None:
        return self._inner.eof_received()

    def connection_lost(self, exc: Exception | None) -> None:
        if self._transport is not None:
            self._on_lost(self._transport)
        self._inner.connection_lost(exc)

    def pause_writing(self) -> None:
        self._inner.pause_writing()

    def resume_writing(self) -> None:
        self._inner.resume_writing()


async def _readable(listener: socket.socket) -> None:
    loop, is_readable = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(listener, is_readable.set)
    try:
        await is_readable.wait()
    finally:
        loop.remove_reader(listener)


def _is_local(link: socket.socket | None) -> bool:
    return link is not None and link.family == socket.AF_UNIX


def _local_caller(link: socket.socket) -> Caller:
    """Return the user at a unix socket; one who may not use the cluster is nobody."""
    asker = read_asker(link)
    user = asker.name if asker.is_allowed else ""
    return Caller(address="", authorization="", certified_name="", user=user)


def _with_cookies(caller: Caller, request: web.BaseRequest) -> Caller:
    """Return the caller with what pcs says in cookies: its token, and for whom it acts."""
    token, user = request.cookies.get("token", ""), request.cookies.get("CIB_user", "")
    if not f"{token}{user}".isprintable():
        token = user = ""
    return replace(caller, authorization=f"Bearer {token}", user=user)


def _caller(request: web.BaseRequest) -> Caller:
    transport = request.transport
    certificate = _certificate(transport) if transport is not None else b""
    pem = ssl.DER_cert_to_PEM_cert(certificate).encode() if certificate else b""
    return Caller(
        address=request.remote or "",
        authorization=request.headers.get("Authorization", ""),
        certified_name=name_of(pem) if certificate else "",
        certified_key=fingerprint(certificate) if certificate else "",
    )


def _certificate(transport: asyncio.Transport) -> bytes:
    """Return the certificate (DER) that was verified in this handshake; nothing without one.

    A session that goes on from an earlier connection was not looked at again: its authority may be
    ours no longer.
    """
    link = transport.get_extra_info("ssl_object")
    if link is None or link.session_reused:
        return b""
    return link.getpeercert(binary_form=True) or b""


def _refused(status: HTTPStatus, message: str) -> Answer:
    body = msgspec.json.encode(CallRefused(code=status.phrase.lower(), message=message))
    return Answer(status=status, body=body, note=f"refused: {message}")


def _respond(answer: Answer) -> web.Response:
    headers = {"Cache-Control": "no-store"}
    return web.Response(
        status=answer.status, body=answer.body, content_type=answer.content_type, headers=headers
    )
