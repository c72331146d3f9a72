"""Ask a service once, as its clients would: over TCP, HTTP or PostgreSQL's protocol.

No proxy is used and nobody logs in. Certificates are not verified: the request goes to an address,
which they rarely name. A redirect changes what is asked for, and never the address.

Source for PostgreSQL: "Frontend/Backend Protocol" in its manual.
"""

import errno
import socket
import ssl
import struct
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import cache, partial
from typing import NamedTuple, TypeVar

from paceline.model.service import http_answers as http
from paceline.model.service.check_result import DATABASE_SAYS, NO_ANSWER
from paceline.model.service.check_settings import CONNECT_MS_MAX, Target
from paceline.model.service.observation import Answer, Outcome

ANSWER_BYTES_MAX = 65_536
"""Cookies and security policies can make the head of an answer long."""
REDIRECTS_MAX = 5
"""Enough for HTTPS, the canonical name, a folder, a language and a login page."""
_PROTOCOL_3 = 3 << 16
_UNAVAILABLE = {"57P03": "starting up or shutting down", "53300": "out of connections"}
"""PostgreSQL's error codes that turn every client away. Any other, as for a login, is an answer."""
_LOCAL_ERRORS = (
    *(errno.EMFILE, errno.ENFILE, errno.ENOBUFS, errno.ENOMEM),
    *(errno.EADDRNOTAVAIL, errno.EADDRINUSE, errno.EAGAIN, errno.EAFNOSUPPORT, errno.EPERM),
)
"""This node lacks descriptors, memory or ports, or forbids the connection itself."""
_CERTIFICATE_ALERTS = ("TLSV13_ALERT_CERTIFICATE_REQUIRED", "SSLV3_ALERT_BAD_CERTIFICATE")
_SERVED = Answer(outcome=Outcome.SERVED)
_CLOSED = Answer(outcome=Outcome.ERROR, text="the connection was closed without an answer")
_WANTS_CERTIFICATE = Answer(outcome=Outcome.SHALLOW, text="a request for a client certificate")
_Result = TypeVar("_Result")


class Overtime(NamedTuple):
    """Keeps a request open after its timeout. `report` gets the result that it had by then."""

    lasts_ms: int
    report: Callable[[Answer], None]


def probe(target: Target, timeout_ms: int, overtime: Overtime | None = None) -> Answer:
    """Make the request of a check. The timeout is for all redirects together."""
    try:
        found = socket.getaddrinfo(target.via or target.host, None, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as error:
        return Answer(outcome=Outcome.CHECKER, text=_reason(error))
    # The time begins only now: a slow name server is not a slow service.
    return _Visit([str(each[4][0]) for each in found], timeout_ms, overtime).follow(target)


class _Visit:
    """Requests with one deadline. All go to the first address that takes a connection."""

    def __init__(
        self, addresses: Sequence[str], timeout_ms: int, overtime: Overtime | None
    ) -> None:
        self._addresses, self._timeout_s = addresses, timeout_ms / 1000
        self._deadline = time.monotonic() + self._timeout_s
        self._overtime = overtime
        self._asked: list[Target] = []

    def follow(self, target: Target) -> Answer:
        """Return the answer at the end of the redirects."""
        self._asked = asked = [target]
        while isinstance(reply := self._ask(asked[-1]), Target):
            if reply in asked or len(asked) > REDIRECTS_MAX:
                return http.only_redirect(reply)
            asked.append(reply)
        return self._after_redirects(reply)

    def _after_redirects(self, answer: Answer) -> Answer:
        first, *later = self._asked
        return http.after_redirect(first, later[-1], answer) if later else answer

    def _ask(self, target: Target) -> Answer | Target:
        """Return the answer to one request, or what to ask for instead."""
        try:
            link = self._connect(target)
        except TimeoutError:
            return Answer(outcome=Outcome.UNREACHABLE, text="the connection timed out")
        except ConnectionRefusedError as error:
            return _failure(error, Outcome.REFUSED)
        except OSError as error:
            return _failure(error, Outcome.UNREACHABLE)
        try:
            with link:
                if target.scheme == "https":
                    return self._ask_https(link, target)
                if target.scheme == "http":
                    return self._ask_http(link, target)
                if target.scheme == "postgresql":
                    return self._ask_postgresql(link)
                return Answer(outcome=Outcome.SHALLOW, text="a TCP handshake")
        except TimeoutError:
            return self._no_answer()
        except OSError as error:
            return _failure(error, Outcome.ERROR)

    def _no_answer(self) -> Answer:
        return Answer(outcome=Outcome.NO_ANSWER, text=f"{NO_ANSWER} {self._timeout_s:g} s")

    def _wait_for(self, link: socket.socket, read: Callable[[], _Result]) -> _Result:
        """Read until the deadline, and then for the overtime. Raises OSError."""
        link.settimeout(self._left_s())
        try:
            return read()
        except TimeoutError:
            if (overtime := self._overtime) is None:
                raise
        self._overtime = None
        self._deadline += overtime.lasts_ms / 1000
        overtime.report(self._after_redirects(self._no_answer()))
        return self._wait_for(link, read)

    def _left_s(self) -> float:
        return max(self._deadline - time.monotonic(), 0.001)

    def _connect(self, target: Target) -> socket.socket:
        *others, last = self._addresses
        for address in others:
            with suppress(OSError):
                return self._connect_to(address, target)
        return self._connect_to(last, target)

    def _connect_to(self, address: str, target: Target) -> socket.socket:
        link = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
        try:
            # Not the time that is left: a slow redirect must not look like a dead network.
            link.settimeout(min(self._timeout_s, CONNECT_MS_MAX / 1000))
            if target.scheme == "tcp":
                _hide_from_server(link)
            link.connect((address, target.port))
        except OSError:
            link.close()
            raise
        self._addresses = (address,)
        link.settimeout(self._left_s())
        return link

    def _receive(self, link: socket.socket, size: int) -> bytes:
        """Read at least `size` bytes, unless the connection is closed first."""
        answer = b""
        while len(answer) < size:
            if not (more := self._wait_for(link, partial(link.recv, ANSWER_BYTES_MAX))):
                break
            answer += more
        return answer

    def _ask_https(self, link: socket.socket, target: Target) -> Answer | Target:
        name = target.name or target.host
        with _tls().wrap_socket(link, server_hostname=name, do_handshake_on_connect=False) as tls:
            try:
                self._wait_for(tls, tls.do_handshake)
                return self._ask_http(tls, target)
            except ssl.SSLError as error:
                # TLS 1.2 has no alert for it: the server gives up after a cipher was agreed on.
                is_late = error.reason == "SSLV3_ALERT_HANDSHAKE_FAILURE" and tls.cipher()
                if is_late or error.reason in _CERTIFICATE_ALERTS:
                    return _WANTS_CERTIFICATE
                return Answer(outcome=Outcome.ERROR, text="the TLS handshake failed")

    def _ask_http(self, link: socket.socket, target: Target) -> Answer | Target:
        with suppress(ConnectionError, ssl.SSLEOFError):  # It may have said why it hung up.
            link.sendall(http.request_for(target))
        received = b""
        while not http.is_enough(received) and len(received) < ANSWER_BYTES_MAX:
            if not (more := self._receive(link, 1)):
                break
            received += more
        return http.read_answer(target, received) if received else _CLOSED

    def _ask_postgresql(self, link: socket.socket) -> Answer:
        options = b"user\0paceline-check\0database\0postgres\0application_name\0paceline-check\0\0"
        link.sendall(struct.pack("!ii", len(options) + 8, _PROTOCOL_3) + options)
        if not (answer := self._receive(link, 5)):
            return _CLOSED
        if answer[:1] not in (b"R", b"E") or len(answer) < 5:
            return Answer(outcome=Outcome.ERROR, text="the answer is not PostgreSQL's")
        if answer[:1] == b"R":
            return _SERVED
        size = min(1 + int.from_bytes(answer[1:5]), ANSWER_BYTES_MAX)
        with suppress(ConnectionResetError):  # After a failed fork, our request is left unread.
            answer += self._receive(link, size - len(answer))
        code = next((field[1:] for field in answer[5:].split(b"\0") if field[:1] == b"C"), b"")
        if not code:  # The server could not even start a process for the connection.
            return Answer(outcome=Outcome.UNAVAILABLE, text=f"{DATABASE_SAYS} refuses connections")
        if why := _UNAVAILABLE.get(code.decode(errors="replace")):
            return Answer(outcome=Outcome.UNAVAILABLE, text=f"{DATABASE_SAYS} is {why}")
        return _SERVED


def _hide_from_server(link: socket.socket) -> None:
    """End the handshake with a reset in place of its last ACK, so that only the kernel sees it.

    Servers take a client that connects and says nothing for an attacker. MariaDB blocks its host,
    sshd penalizes it, and many log a line that fail2ban counts. Linux holds the ACK for 200 ms.
    """
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 1)
    link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def _failure(error: OSError, outcome: Outcome) -> Answer:
    is_local = error.errno in _LOCAL_ERRORS
    return Answer(outcome=Outcome.CHECKER if is_local else outcome, text=_reason(error))


def _reason(error: OSError | UnicodeError) -> str:
    return (getattr(error, "strerror", "") or "invalid host name").lower()


@cache
def _tls() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context
