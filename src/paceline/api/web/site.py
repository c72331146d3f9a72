"""The page's side of the server: its files to everybody, `POST /page/NAME` to who has signed in.

    sign-in    {user, password, may_act} -> {token}
    sign-out
    look       {seen} -> {id, now_ms, told}; nothing is told where the id is the one seen
    detail     {subject}, history, others -> Told
    read       {words} -> Told, with a record if the arguments ask for JSON
    read-draft {words} -> {epoch, told}: the same on a masked copy that has the pending edits

`changing` has the requests that change the cluster.

The token travels in a header that the page sets, never in a cookie: a browser would add that to the
requests of foreign pages, and show it to every other port of the node.
"""

import asyncio
import json
import logging
import time
from collections import Counter
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import TypeVar

import msgspec
from aiohttp import web
from msgspec import Struct

from paceline.adapters.clients.daemon import ActingDaemon, DaemonClient
from paceline.api.asker import find_asker
from paceline.api.places import source_of
from paceline.api.sites import Visit
from paceline.api.web.answers import NOT_LISTED, RefusedError, Told, as_lines, as_record
from paceline.api.web.changing import REQUESTS, Asked, Changing
from paceline.api.web.reads import is_about_agents, is_read, wants_json
from paceline.api.web.sessions import Sessions
from paceline.display.overview.records import Kind, Subject
from paceline.model.errors import InvalidRequestError
from paceline.model.rights import Right
from paceline.ports.node import Node
from paceline.runtime.node_actions import check_login
from paceline.runtime.overview_client import AS_JSON, Onlooker, Pictures, Said, run_in_service

LOG = logging.getLogger("paceline.api")

PREFIX = "/page/"
FILES = Path(__file__).with_name("files")
TYPES = {
    ".html": "text/html",
    ".css": "text/css",
    ".js": "text/javascript",
    ".svg": "image/svg+xml",
}
HEADERS = {
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; "
    "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
    "Cache-Control": "no-store",
}
REQUEST_BYTES_MAX = 8 * 1024
CHANGE_BYTES_MAX = 128 * 1024
"""An edit may have a key or a certificate as a parameter. Only a session can send so much."""
AT_ONCE_MAX = {"sign-in": (2, 4), "look": (16, 32), "read": (4, 8), "afar": (3, 6), "act": (3, 6)}
"""Requests of a kind that are served at once: of one user (signing in: one address), and of all."""

ResultT = TypeVar("ResultT")


class _Asked(Struct, frozen=True, kw_only=True):
    seen: str = ""
    subject: Subject = Subject(Kind.CLUSTER)
    words: tuple[str, ...] = ()


class _Login(Struct, frozen=True, kw_only=True):
    user: str
    password: str
    may_act: bool = True

    def __repr__(self) -> str:
        return f"sign-in of {self.user!r}"


class PageSite:
    """Decides who is at the page. What he may see and do is decided where his commands run."""

    def __init__(self, node: Node, make_onlooker: Callable[[str], Onlooker]) -> None:
        """Read the files, so that they fit this process also after an upgrade."""
        self._node, self._make_onlooker = node, make_onlooker
        self._files = {
            f"{PREFIX}{path.relative_to(FILES)}": (path.read_bytes(), TYPES[path.suffix])
            for path in FILES.rglob("*")
            if path.suffix in TYPES
        }
        self._files["/"] = self._files.pop(f"{PREFIX}index.html")
        self._sessions = Sessions(time.monotonic)
        self._onlookers: dict[str, Onlooker] = {}
        self._served = {kind: Counter[str]() for kind in AT_ONCE_MAX}
        threads = sum(of_all for _, of_all in AT_ONCE_MAX.values())
        self._threads = ThreadPoolExecutor(threads, thread_name_prefix="page")

    def is_in_use(self) -> bool:
        """Say whether a session or a command would be lost if the process ended now."""
        return bool(self._sessions.users()) or any(self._served.values())

    async def answer(self, visit: Visit) -> web.Response | None:
        """Return a file, or the answer to a request of the page."""
        request = visit.request
        if request.method in ("GET", "HEAD") and request.path in self._files:
            body, kind = self._files[request.path]
            return web.Response(body=body, content_type=kind, charset="utf-8", headers=HEADERS)
        if request.method != "POST" or not request.path.startswith(PREFIX):
            return None
        try:
            status, record = HTTPStatus.OK, await self._serve(visit)
        except RefusedError as error:
            LOG.info("%s: web UI: refused: %r", request.remote, str(error))
            status, record = error.status, Told(is_ok=False, lines=[str(error)])
        body = msgspec.json.encode(record)
        return web.Response(
            status=status, body=body, content_type="application/json", headers=HEADERS
        )

    async def _serve(self, visit: Visit) -> object:
        request = visit.request
        name, address = request.path.removeprefix(PREFIX), request.remote or ""
        own = f"https://{request.headers.get('Host')}"
        if request.headers.get("Origin", own) != own or request.content_type != "application/json":
            raise RefusedError(
                HTTPStatus.FORBIDDEN, "Requests are accepted only from this node's own web UI."
            )
        if name == "sign-in":
            return await self._sign_in(await _read(visit, _Login), address)
        token = request.headers.get("Authorization", "").removeprefix("Bearer ")
        session = self._sessions.find(token)
        if session is None:
            raise RefusedError(HTTPStatus.UNAUTHORIZED, "The session has expired. Sign in again.")
        onlooker, user = self._onlookers[session.user], session.user
        changing = Changing(
            session, onlooker, lambda kind, work: self._do(kind, user, work), address
        )
        if name in REQUESTS:
            return await changing.serve(name, await _read(visit, Asked, CHANGE_BYTES_MAX))
        asked = await _read(visit, _Asked)
        match name:
            case "sign-out":
                self._sessions.end(session)
                return Told(is_ok=True)
            case "look":
                picture = await self._do("look", user, lambda: onlooker.look(asked.seen))
                told = None if picture.id == asked.seen else _shown(picture.said)
                return {"id": picture.id, "now_ms": self._node.look.time_ms(), "told": told}
            case "detail":
                return _shown(await self._do("read", user, lambda: onlooker.detail(asked.subject)))
            case "history" | "others":
                afar = ("overview", name, AS_JSON)
                return _shown(await self._do("afar", user, lambda: onlooker.run(afar)))
            case "read":
                return await self._do("read", user, lambda: _run_read(onlooker, asked.words))
            case "read-draft":
                return await changing.read_draft(asked.words)
        raise RefusedError(HTTPStatus.NOT_FOUND, "Unknown request.")

    async def _sign_in(self, login: _Login, address: str) -> object:
        def check() -> None:
            check_login(self._node, login.user, login.password, Right.READ, source=address)

        LOG.info("%s: web UI: %r", address, login)
        try:
            await self._do("sign-in", source_of(address), check)
        except InvalidRequestError as error:
            raise RefusedError(HTTPStatus.FORBIDDEN, error.reports[0].message) from error
        token = self._sessions.begin(login.user, may_act=login.may_act)
        if token is None:
            raise RefusedError(
                HTTPStatus.TOO_MANY_REQUESTS, "This node has too many web UI sessions."
            )
        self._onlookers = {
            user: self._onlookers.get(user) or self._make_onlooker(user)
            for user in self._sessions.users()
        }
        return {"token": token}

    def _do(self, kind: str, who: str, work: Callable[[], ResultT]) -> "asyncio.Future[ResultT]":
        """Let a thread do what blocks, to its end: also a move whose browser went away."""
        served, (of_one, of_all) = self._served[kind], AT_ONCE_MAX[kind]
        if served[who] >= of_one or served.total() >= of_all:
            words = "This node is handling too many web UI requests. Try again later."
            raise RefusedError(HTTPStatus.TOO_MANY_REQUESTS, words)

        def release(_: object) -> None:
            self._served[kind] -= Counter([who])

        served[who] += 1
        running = asyncio.get_running_loop().run_in_executor(self._threads, work)
        running.add_done_callback(release)
        return running


def make_page(node: Node, environment: Mapping[str, str]) -> PageSite:
    """Return the page of this node."""
    daemon, shared = DaemonClient(environment), Pictures()

    def find_shared(user: str) -> Pictures | None:
        asker = find_asker(user)
        is_allowed = asker is not None and asker.is_allowed
        return (
            shared if is_allowed and not node.rights.find_refusal(Right.EVERYTHING, user) else None
        )

    def make_onlooker(user: str) -> Onlooker:
        run = partial(run_in_service, environment, user)
        return Onlooker(run, ActingDaemon(daemon, user), partial(find_shared, user))

    return PageSite(node, make_onlooker)


async def _read(visit: Visit, shape: type[ResultT], bytes_max: int = REQUEST_BYTES_MAX) -> ResultT:
    body = await visit.read(bytes_max)
    if not isinstance(body, bytes):
        raise RefusedError(HTTPStatus(body.status), "The request is too large or timed out.")
    visit.keep_place()
    try:
        return msgspec.json.decode(body, type=shape)
    except (msgspec.DecodeError, UnicodeError, RecursionError):
        # The decoder's own words may quote a password.
        raise RefusedError(HTTPStatus.BAD_REQUEST, "The request is malformed.") from None


def _run_read(onlooker: Onlooker, words: tuple[str, ...]) -> Told:
    """Run a command that changes nothing."""
    if not is_read(words):
        raise RefusedError(HTTPStatus.FORBIDDEN, NOT_LISTED)
    said, is_json = onlooker.run(words), wants_json(words)
    if not is_about_agents(words) and (secrets := onlooker.read_secrets()):
        out = secrets.mask_record(said.out)
        if is_json and out != said.out:  # Only in strings: a number may equal a password.
            out = (json.dumps(secrets.mask_record(json.loads("".join(said.out)))),)
        said = Said(is_ok=said.is_ok, out=out, err=secrets.mask_record(said.err))
    return (as_record if is_json else as_lines)(said)


def _shown(said: Said) -> Told:
    if not said.is_ok:
        return as_lines(said)
    return Told(is_ok=True, record=msgspec.Raw("".join(said.out)))
