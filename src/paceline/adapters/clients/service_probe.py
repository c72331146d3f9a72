"""Ask a service once, as its clients would: over TCP, HTTP or PostgreSQL's protocol.

No proxy is used, no redirect is followed and nobody logs in. Certificates are not verified: the
request goes to an address, which they rarely name.

Source for PostgreSQL: "Frontend/Backend Protocol" in its manual.
"""

import re
import socket
import ssl
import struct
import time
from functools import cache

from paceline.model.service.check_settings import HTTP_STATUS, PAGE_MISSING, Target

CONNECT_S_MAX = 1.2
"""Room for one lost SYN. Longer waits would only delay noticing that the address is back."""
ANSWER_BYTES_MAX = 1024
_STATUS_LINE = re.compile(rb"HTTP/\d(?:\.\d)? ([1-5]\d\d)")
_SERVER_ERROR = 500
_PROTOCOL_3 = 3 << 16
_UNAVAILABLE = {"57P03": "starting up or shutting down", "53300": "out of connections"}
"""PostgreSQL's error codes that turn every client away. Any other, as for a login, is an answer."""


def probe(target: Target, timeout_ms: int, *, is_strict: bool = False) -> str:
    """Return what is wrong, or "" if the service answers. With `is_strict` a page must exist."""
    problem = _ask(target, timeout_ms)
    return "" if problem in PAGE_MISSING and not is_strict else problem


def _ask(target: Target, timeout_ms: int) -> str:
    timeout_s = timeout_ms / 1000
    deadline = time.monotonic() + timeout_s
    try:
        link = socket.create_connection((target.host, target.port), min(timeout_s, CONNECT_S_MAX))
    except TimeoutError:
        return "the connection timed out"
    except (OSError, UnicodeError) as error:
        return _reason(error)
    try:
        with link:
            link.settimeout(timeout_s)
            if target.scheme == "https":
                name = target.name or target.host
                with _tls().wrap_socket(link, server_hostname=name) as secured:
                    return _ask_http(secured, target, deadline)
            if target.scheme == "http":
                return _ask_http(link, target, deadline)
            return _ask_postgresql(link, deadline) if target.scheme == "postgresql" else ""
    except TimeoutError:
        return f"no answer within {timeout_s:g} s"
    except OSError as error:
        return _reason(error)


def _reason(error: OSError | UnicodeError) -> str:
    if isinstance(error, ssl.SSLError):
        return "the TLS handshake failed"
    return (getattr(error, "strerror", "") or "invalid host name").lower()


@cache
def _tls() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def _receive(link: socket.socket, size: int, deadline: float) -> bytes:
    """Read at least `size` bytes, unless the connection is closed first."""
    answer = b""
    while len(answer) < size:
        link.settimeout(max(deadline - time.monotonic(), 0.001))
        if not (more := link.recv(ANSWER_BYTES_MAX)):
            break
        answer += more
    return answer


def _ask_http(link: socket.socket, target: Target, deadline: float) -> str:
    host = target.name or (f"[{target.host}]" if ":" in target.host else target.host)
    host += f":{target.port}" * (target.port not in (80, 443))
    head = f"Host: {host}\r\nUser-Agent: paceline-check\r\nConnection: close\r\n\r\n"
    link.sendall(f"GET {target.path} HTTP/1.1\r\n{head}".encode())
    answer = _receive(link, len("HTTP/1.1 200"), deadline)
    if (found := _STATUS_LINE.match(answer)) is None:
        return "the answer is not HTTP" if answer else "the connection was closed without an answer"
    problem = f"{HTTP_STATUS} {int(found[1])}"
    return problem if int(found[1]) >= _SERVER_ERROR or problem in PAGE_MISSING else ""


def _ask_postgresql(link: socket.socket, deadline: float) -> str:
    options = b"user\0paceline-check\0database\0postgres\0application_name\0paceline-check\0\0"
    link.sendall(struct.pack("!ii", len(options) + 8, _PROTOCOL_3) + options)
    answer = _receive(link, 5, deadline)
    if answer[:1] not in (b"R", b"E") or len(answer) < 5:
        return (
            "the answer is not PostgreSQL's"
            if answer
            else "the connection was closed without an answer"
        )
    if answer[:1] == b"R":
        return ""
    size = min(1 + int.from_bytes(answer[1:5]), ANSWER_BYTES_MAX)
    answer += _receive(link, size - len(answer), deadline)
    code = next((field[1:] for field in answer[5:].split(b"\0") if field[:1] == b"C"), b"")
    if not code:  # The server could not even start a process for the connection.
        return "PostgreSQL refuses connections"
    why = _UNAVAILABLE.get(code.decode(errors="replace"))
    return f"PostgreSQL is {why}" if why else ""
