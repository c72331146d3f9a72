"""The request of an end-to-end check, against small servers on loopback."""

import errno
import os
import select
import socket
import threading
import time
from contextlib import contextmanager, suppress
from dataclasses import replace

import pytest

from paceline.adapters.clients.service_probe import REDIRECTS_MAX, probe
from paceline.model.service.check_settings import parse_target

OK = b"HTTP/1.1 200 OK\r\n\r\n"


@contextmanager
def server(*answers, delay_s=0):
    """Give these answers in turn, with the port for PORT. Yield the port and the requests."""
    requests = []
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]

        def serve():
            with suppress(OSError):
                for answer in answers:
                    with listener.accept()[0] as link:
                        requests.append(link.recv(4096))
                        time.sleep(delay_s)
                        link.sendall(answer.replace(b"PORT", b"%d" % port))

        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield port, requests
        listener.shutdown(socket.SHUT_RDWR)
        thread.join()


@pytest.fixture
def closed_port():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        yield unused.getsockname()[1]


def ask(port, scheme="http", name="", timeout_ms=60_000):
    answer = probe(parse_target(f"{scheme}://127.0.0.1:{port}", name), timeout_ms)
    return answer.outcome, answer.text


def status(code, *fields):
    return "\r\n".join((f"HTTP/1.1 {code} X", *fields, "", "")).encode()


def redirect(location):
    return status(301, f"location: {location}")


def postgresql_error(code):
    fields = f"SFATAL\0C{code}\0Mtext\0\0".encode()
    return b"E" + (len(fields) + 4).to_bytes(4) + fields


@pytest.mark.parametrize(
    ("scheme", "answer", "outcome", "text"),
    [
        ("http", OK, "served", ""),
        ("http", status(401), "shallow", "HTTP status 401"),
        ("http", status(302), "shallow", "HTTP status 302"),
        ("http", status(403), "missing", "HTTP status 403"),
        ("http", status(429, "Retry-After: 1"), "checker", "HTTP status 429"),
        ("http", status(503) + b"Retry-After: 1", "error", "HTTP status 503"),
        ("http", status(503, "retry-after: 600"), "maintenance", "HTTP status 503"),
        ("http", status(100) + status(103, "Link: x") + status(500), "error", "HTTP status 500"),
        ("http", b"SSH-2.0-OpenSSH\r\n", "error", "the answer is not HTTP"),
        ("http", b"", "error", "the connection was closed without an answer"),
        ("https", status(400), "error", "the TLS handshake failed"),
        ("postgresql", b"R\0\0\0\x08\0\0\0\x03", "served", ""),
        ("postgresql", postgresql_error("28000"), "served", ""),
        (
            "postgresql",
            postgresql_error("53300"),
            "unavailable",
            "PostgreSQL is out of connections",
        ),
        ("postgresql", status(400), "error", "the answer is not PostgreSQL's"),
    ],
)
def test_answer_has_its_outcome(scheme, answer, outcome, text):
    with server(answer) as (port, _):
        assert ask(port, scheme) == (outcome, text)


def test_postgresql_that_cannot_fork_is_unavailable_although_it_resets_the_connection():
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def refuse():
            with listener.accept()[0] as link:
                link.recv(1)
                link.sendall(b"Ecould not fork new process for connection\n\0")

        threading.Thread(target=refuse, daemon=True).start()
        assert ask(listener.getsockname()[1], "postgresql")[0] == "unavailable"


def test_silent_server_and_closed_port_fail(closed_port):
    with server() as (port, _):
        assert ask(port, timeout_ms=100) == ("no-answer", "no answer within 0.1 s")
    assert ask(closed_port, "tcp") == ("refused", "connection refused")


def test_tcp_check_fails_once_a_hung_server_takes_no_more_connections():
    with (
        socket.create_server(("127.0.0.1", 0), backlog=0) as listener,
        socket.create_connection(listener.getsockname()),
    ):
        select.select([listener], [], [], 60)
        assert ask(listener.getsockname()[1], "tcp", timeout_ms=100)[0] == "unreachable"


def test_server_does_not_see_a_tcp_check():
    def is_seen():
        with socket.create_server(("127.0.0.1", 0)) as listener:
            assert ask(listener.getsockname()[1], "tcp") == ("shallow", "a TCP handshake")
            return select.select([listener], [], [], 0.05)[0]

    assert not all(is_seen() for _ in range(3))  # It does if this process stalls for 200 ms.


@pytest.mark.parametrize(
    ("location", "path", "name"),
    [
        ("/café menu?a=%20#top", "/caf%C3%A9%20menu?a=%20", "shop.test"),
        ("http://WWW.shop.test:PORT/login", "/login", "www.shop.test"),
        ("//canonical.test:PORT", "/", "canonical.test"),
    ],
)
def test_redirect_within_the_site_is_followed_at_the_same_address(location, path, name):
    with server(redirect(location), OK) as (port, requests):
        assert ask(port, name="shop.test") == ("served", "")
    assert requests[1].startswith(f"GET {path} HTTP/1.1\r\nHost: {name}:{port}\r\n".encode())


def test_error_behind_a_redirect_to_another_port_is_found_also_via_another_address():
    with (
        server(status(502)) as (last, requests),
        server(redirect(f"//127.0.0.2:{last}")) as (port, _),
    ):
        target = replace(parse_target(f"http://127.0.0.2:{port}"), via="127.0.0.1")
        assert probe(target, 60_000).outcome == "error"
    assert b"Host: 127.0.0.2:" in requests[0]


@pytest.mark.parametrize(
    "location",
    [
        "//sso.test:PORT/?state=secret",
        "//127.0.0.2:PORT/",
        "tcp://127.0.0.1:PORT",
        "//[",
        "a:b",
        "/",
    ],
)
def test_foreign_invalid_or_circular_redirect_passes_and_is_not_followed(location):
    with server(redirect(location), status(500)) as (port, requests):
        outcome, text = ask(port)
    assert (outcome, len(requests)) == ("shallow", 1)
    assert "secret" not in text


def test_redirect_to_what_may_be_served_elsewhere_is_no_failure(closed_port):
    with server(status(400)) as (without_tls, _):
        for last, failure in ((closed_port, "refused"), (without_tls, "error")):
            with server(redirect(f"https://127.0.0.1:{last}/")) as (port, _):
                answer = probe(parse_target(f"http://127.0.0.1:{port}"), 60_000)
            assert (answer.outcome, answer.suspected) == ("shallow", failure)
            assert answer.destination == f"https://127.0.0.1:{last}"
    with server(redirect("//moved.test:PORT/"), status(503)) as (port, _):
        assert ask(port)[0] == "shallow"


def test_redirects_have_a_limit_and_one_deadline():
    endless = [redirect(f"/{number}") for number in range(20)]
    with server(*endless) as (port, requests):
        assert (ask(port)[0], len(requests)) == ("shallow", REDIRECTS_MAX + 1)
    with server(*endless, delay_s=0.06) as (port, _):
        assert ask(port, timeout_ms=100)[0] == "no-answer"


@pytest.mark.parametrize(
    ("call", "error"),
    [
        ("socket.getaddrinfo", socket.gaierror(socket.EAI_AGAIN, "Temporary failure")),
        ("socket.socket", OSError(errno.EMFILE, os.strerror(errno.EMFILE))),
        ("socket.socket.connect", OSError(errno.EADDRNOTAVAIL, os.strerror(errno.EADDRNOTAVAIL))),
    ],
)
def test_fault_of_the_checking_node_is_not_the_servers(closed_port, monkeypatch, call, error):
    def fail(*_arguments, **_options):
        raise error

    monkeypatch.setattr(call, fail)
    assert ask(closed_port) == ("checker", error.strerror.lower())
