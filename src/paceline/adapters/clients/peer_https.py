"""One HTTPS connection to another node's service: resolve, connect, look at the key, call.

Nothing is sent before the caller has looked at the key. Plain text is never spoken.
"""

import contextlib
import errno
import http
import http.client
import socket
import ssl
import time
from pathlib import Path
from typing import TypeVar

import msgspec

from paceline.adapters.auth.certificates import fingerprint
from paceline.adapters.clients.resolver import resolve_all
from paceline.model.text.plain_text import as_plain_json
from paceline.ports.node_calls import CallRefused, Hello, NodeAnswer
from paceline.ports.peers import (
    CONNECT_MS_MAX,
    HANDSHAKE_MS_MAX,
    NO_HOST,
    Greeting,
    PeerProblem,
    Place,
    Trouble,
)

ANSWER_BYTES_MAX = 8 * 1024 * 1024
SILENT_SECONDS = 5
SILENT_PROBES = 4
"""A node that is fenced while it works on a call says no goodbye: after so long without a word its
kernel is asked, so many times, whether it still knows the connection."""

AnswerT = TypeVar("AnswerT", bound=NodeAnswer)

ARP_TABLE = "/proc/net/arp"
_ARP_UNANSWERED = "0x0"
_NO_RESPONSE = "the connection was accepted, but no response followed"
_UNREACHED = {
    errno.ECONNREFUSED: Trouble.REFUSED,
    errno.EHOSTUNREACH: Trouble.REJECTED,
    errno.ENETUNREACH: Trouble.REJECTED,
    errno.EACCES: Trouble.REJECTED,
    errno.EPERM: Trouble.REJECTED,
    errno.ECONNRESET: Trouble.REJECTED,
    errno.ETIMEDOUT: Trouble.SILENT,
}


class LinkError(Exception):
    """There is no connection, or no answer on it.

    `is_handshake`: TLS itself failed, so the other side did nothing with what was sent.
    """

    def __init__(self, problem: PeerProblem, *, is_handshake: bool = False) -> None:
        """Keep the problem."""
        super().__init__(problem.trouble.value)
        self.problem, self.is_handshake = problem, is_handshake


class NodeLink:
    """An open connection. `certificate` is the other side's (DER), not yet judged by anyone."""

    def __init__(self, place: Place, address: str, connection: ssl.SSLSocket) -> None:
        """Take a connection that did its handshake."""
        self._place, self._socket = place, connection
        self.address = address
        self._connection = http.client.HTTPConnection(address, place.port)
        self._connection.sock = connection
        # Calls are never sent twice: a connection that broke stays broken.
        self._connection.auto_open = 0
        self.certificate = connection.getpeercert(binary_form=True) or b""

    def call(self, name: str, body: bytes, *, token: str, wait_ms_max: int) -> tuple[int, bytes]:
        """Send one call; return the HTTP status and the answer. Raises LinkError."""
        headers = {"Content-Type": "application/json"}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        connection = self._connection
        try:
            self._socket.settimeout(wait_ms_max / 1000)
            connection.request("POST", f"/v1/{name}", body=body, headers=headers)
            response = connection.getresponse()
            content = response.read(ANSWER_BYTES_MAX + 1)
        except ssl.SSLError as error:
            refused = self._error(Trouble.NO_SPEAKER, str(error.reason or error))
            raise LinkError(refused.problem, is_handshake=True) from error
        except (TimeoutError, OSError, http.client.HTTPException) as error:
            raise self._error(Trouble.BROKEN, _why_broken(error, wait_ms_max)) from error
        if len(content) > ANSWER_BYTES_MAX:
            raise self._error(Trouble.NO_SPEAKER, "the response is too long")
        return response.status, content

    def confirm(self, *, wait_ms_max: int = CONNECT_MS_MAX) -> None:
        """Say hello, to learn whether the certificate that we showed was accepted.

        With TLS 1.3 the handshake is over for us before the other side has judged it, and a refusal
        may come as nothing but an end of the connection. Silence is no refusal. Raises LinkError.
        """
        try:
            self.call("hello", b"{}", token="", wait_ms_max=wait_ms_max)
        except LinkError as error:
            if isinstance(error.__cause__, TimeoutError):
                raise self._error(Trouble.SILENT, _NO_RESPONSE) from error
            raise LinkError(error.problem, is_handshake=True) from error

    def close(self) -> None:
        """Let the connection go."""
        with contextlib.suppress(OSError):
            self._socket.close()

    def _error(self, trouble: Trouble, detail: str) -> LinkError:
        return LinkError(
            PeerProblem(trouble=trouble, address=self.address, port=self._place.port, detail=detail)
        )


def _why_broken(error: OSError | http.client.HTTPException, wait_ms_max: int) -> str:
    if isinstance(error, OSError) and error.errno in (errno.ETIMEDOUT, errno.ECONNRESET):
        return "the node or its API service went down or became unreachable during the request"
    if isinstance(error, TimeoutError):
        return f"no response within {wait_ms_max / 1000:g} s"
    return str(error) or type(error).__name__


def client_context() -> ssl.SSLContext:
    """Return a context that takes any certificate: the caller judges the key by itself."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def open_link(
    place: Place, context: ssl.SSLContext, *, wait_ms_max: int = HANDSHAKE_MS_MAX
) -> NodeLink:
    """Connect and do the handshake. Raises LinkError with what came of each address."""
    address = resolve(place.address or place.name)
    if not address:
        raise LinkError(
            PeerProblem(trouble=Trouble.UNKNOWN_NAME, address=place.address, port=place.port)
        )
    problem: dict[str, str | int] = {"address": address, "port": place.port}
    try:
        plain = socket.create_connection(
            (address, place.port), timeout=min(wait_ms_max, CONNECT_MS_MAX) / 1000
        )
    except OSError as error:
        if _is_absent(address, error):
            raise LinkError(_problem(Trouble.REJECTED, problem, NO_HOST)) from error
        if isinstance(error, TimeoutError):
            raise LinkError(_problem(Trouble.SILENT, problem, "")) from error
        trouble = _UNREACHED.get(error.errno or 0, Trouble.REJECTED)
        raise LinkError(_problem(trouble, problem, error.strerror or str(error))) from error
    try:
        notice_lost_peer(plain)
        # Otherwise a request's body waits 40 ms for the acknowledgement of its headers.
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        plain.settimeout(min(wait_ms_max, HANDSHAKE_MS_MAX) / 1000)
        return NodeLink(place, address, context.wrap_socket(plain))
    except (ssl.SSLError, OSError) as error:
        plain.close()
        is_silent = isinstance(error, TimeoutError)
        trouble = Trouble.SILENT if is_silent else Trouble.NO_SPEAKER
        detail = _NO_RESPONSE if is_silent else f"TLS handshake failed: {error}"
        found = _problem(trouble, problem, detail)
        raise LinkError(found, is_handshake=not is_silent) from error


def _is_absent(address: str, error: OSError) -> bool:
    """Tell a machine that is off from a firewall, which lets ARP and neighbour discovery pass.

    With IPv4 both give "No route to host". With IPv6, a firewall's rejection is another error.
    """
    if ":" in address:
        return error.errno == errno.EHOSTUNREACH
    try:
        rows = [line.split() for line in Path(ARP_TABLE).read_text().splitlines()]
    except OSError:
        return False
    return {row[2] for row in rows if row[0] == address} == {_ARP_UNANSWERED}


def notice_lost_peer(plain: socket.socket) -> None:
    """Let calls fail whose other side lost its power, however long they may take."""
    plain.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, SILENT_SECONDS)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, SILENT_SECONDS)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPCNT, SILENT_PROBES)


def _problem(trouble: Trouble, where: dict[str, str | int], detail: str) -> PeerProblem:
    return PeerProblem(
        trouble=trouble, address=str(where["address"]), port=int(where["port"]), detail=detail
    )


def greet(place: Place, *, wait_ms_max: int = CONNECT_MS_MAX) -> Greeting:
    """Ask a node for its name. Its clock is compared with the middle of the call.

    Raises LinkError.
    """
    link = open_link(place, client_context(), wait_ms_max=wait_ms_max)
    try:
        begin, begin_ms = time.monotonic(), time.time_ns() // 1_000_000
        status, content = link.call("hello", b"{}", token="", wait_ms_max=wait_ms_max)
        took_ms = int((time.monotonic() - begin) * 1000)
        hello = decode_answer(place, status, content, Hello)
        return Greeting(
            name=hello.name,
            version=hello.version,
            address=link.address,
            port=place.port,
            fingerprint=fingerprint(link.certificate),
            clock_ms=hello.time_ms - (begin_ms + took_ms // 2),
            clock_error_ms=took_ms // 2 + 1,
        )
    finally:
        link.close()


def decode_answer(place: Place, status: int, content: bytes, answer: type[AnswerT]) -> AnswerT:
    """Return the answer. Raises LinkError where it is a refusal, or no answer of a node service."""
    where: dict[str, str | int] = {"address": place.address, "port": place.port}
    content = as_plain_json(content)
    try:
        if status == http.HTTPStatus.OK:
            return msgspec.json.decode(content, type=answer)
        refused = msgspec.json.decode(content, type=CallRefused)
    except msgspec.DecodeError as error:
        detail = f"HTTP status {status}, with a response that does not come from Paceline"
        raise LinkError(_problem(Trouble.NO_SPEAKER, where, detail)) from error
    is_auth = status in (http.HTTPStatus.UNAUTHORIZED, http.HTTPStatus.FORBIDDEN)
    raise LinkError(
        PeerProblem(
            trouble=Trouble.NOT_AUTHORIZED if is_auth else Trouble.REFUSED_CALL,
            address=place.address,
            port=place.port,
            code=refused.code,
            detail=refused.message,
        )
    )


def resolve(name: str) -> str:
    """Return the first address of a name, or "" where it has none (or none in time)."""
    return next(iter(resolve_all(name)), "")
