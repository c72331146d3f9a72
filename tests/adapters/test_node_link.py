"""What another host answers is text and nothing more."""

import errno
import http.client
import socket
import threading
from types import SimpleNamespace

import pytest

from paceline.adapters.clients.peer_https import (
    LinkError,
    NodeLink,
    _why_broken,
    client_context,
    decode_answer,
    open_link,
)
from paceline.ports.node_calls import Hello
from paceline.ports.peers import Place, Trouble

PLACE = Place(name="n2")


def test_words_of_another_host_steer_no_terminal() -> None:
    hello = decode_answer(PLACE, 200, b'{"name":"\\u001b[2J","time_ms":1,"version":"1"}', Hello)
    assert hello.name == r"\x1b[2J"
    with pytest.raises(LinkError) as refused:
        decode_answer(PLACE, 409, b'{"code":"x","message":"\\u0007"}', Hello)
    assert refused.value.problem.detail == r"\x07"


@pytest.mark.parametrize(
    ("status", "trouble"),
    [
        (401, Trouble.NOT_AUTHORIZED),
        (403, Trouble.NOT_AUTHORIZED),
        (404, Trouble.REFUSED_CALL),
        (409, Trouble.REFUSED_CALL),
    ],
)
def test_who_is_not_let_in_is_told_from_who_asks_wrongly(status: int, trouble: Trouble) -> None:
    with pytest.raises(LinkError) as refused:
        decode_answer(PLACE, status, b'{"code":"x","message":"no"}', Hello)
    assert refused.value.problem.trouble is trouble
    with pytest.raises(LinkError) as refused:
        decode_answer(PLACE, status, b"<html>", Hello)
    assert refused.value.problem.trouble is Trouble.NO_SPEAKER


@pytest.mark.parametrize(
    ("error", "words"),
    [
        (TimeoutError("timed out"), "no response within 2 s"),
        (OSError(errno.ETIMEDOUT, "x"), "went down or became unreachable during the request"),
        (OSError(errno.ECONNRESET, "x"), "went down or became unreachable during the request"),
        (OSError(errno.EPIPE, "Broken pipe"), "Broken pipe"),
        (http.client.CannotSendRequest(), "CannotSendRequest"),
        (http.client.IncompleteRead(b""), "IncompleteRead"),
    ],
)
def test_broken_call_says_what_became_of_the_node(error: OSError, words: str) -> None:
    assert words in _why_broken(error, 2000)


def _failure(listener: socket.socket, wait_ms_max: int) -> tuple[Trouble, bool]:
    place = Place(name="n2", address="127.0.0.1", port=listener.getsockname()[1])
    with pytest.raises(LinkError) as failed:
        open_link(place, client_context(), wait_ms_max=wait_ms_max)
    return failed.value.problem.trouble, failed.value.is_handshake


def test_silence_is_no_refused_certificate() -> None:
    """After a refused one the call is made again without it: nobody waits twice for silence."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        assert _failure(listener, 20) == (Trouble.SILENT, False)


def test_who_hangs_up_in_the_handshake_may_have_refused_the_certificate() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=lambda: listener.accept()[0].close(), daemon=True).start()
        assert _failure(listener, 20_000) == (Trouble.NO_SPEAKER, True)


class _AfterHandshake(socket.socket):
    def getpeercert(self, binary_form: bool) -> bytes:
        return b""


@pytest.mark.parametrize(
    ("hangs_up", "expected"), [(False, (Trouble.SILENT, False)), (True, (Trouble.BROKEN, True))]
)
def test_only_a_hang_up_after_the_handshake_is_a_refused_certificate(
    hangs_up: bool, expected: tuple[Trouble, bool]
) -> None:
    """A slow node would refuse the repeated call, and ask the user to authenticate again."""
    near, far = socket.socketpair()
    with far, _AfterHandshake(fileno=near.detach()) as connection:
        if hangs_up:
            far.close()
        with pytest.raises(LinkError) as failed:
            NodeLink(PLACE, "127.0.0.1", connection).confirm(wait_ms_max=20)
    assert (failed.value.problem.trouble, failed.value.is_handshake) == expected


def test_body_of_a_call_does_not_wait_for_an_acknowledgement() -> None:
    def wrap_socket(plain: socket.socket) -> object:
        with plain:
            assert plain.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)
        return SimpleNamespace(getpeercert=lambda binary_form: b"")

    with socket.create_server(("127.0.0.1", 0)) as listener:
        place = Place(name="n2", address="127.0.0.1", port=listener.getsockname()[1])
        open_link(place, SimpleNamespace(wrap_socket=wrap_socket))
