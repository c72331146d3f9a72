"""Questions to the daemon's socket, and the ways in which no answer comes."""

import socket
import threading
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest

from paceline.adapters.clients import daemon as daemon_client
from paceline.adapters.clients.daemon import ActingDaemon, DaemonClient
from paceline.adapters.clients.runtime_folder import runtime_dir
from paceline.model.errors import UnreachableError
from paceline.ports.daemon import AnswerLostError, Daemon


class OneAnswer:
    """A daemon that answers one question, in pieces."""

    def __init__(self, folder: Path) -> None:
        self.pieces: tuple[bytes, ...] = ()
        self.asked = b""
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(str(folder / "daemon.sock"))
        self._listener.listen()
        self._thread = threading.Thread(target=self._serve, daemon=True)

    def answer(self, *pieces: bytes) -> None:
        self.pieces = pieces
        self._thread.start()

    def _serve(self) -> None:
        link, _ = self._listener.accept()
        with link:
            while not self.asked.endswith(b"\n"):
                self.asked += link.recv(1000)
            for piece in self.pieces:
                link.sendall(piece)

    def close(self) -> None:
        self._listener.close()


@pytest.fixture
def daemon(tmp_path: Path) -> Iterator[OneAnswer]:
    """Return a daemon in the test's folder."""
    daemon = OneAnswer(tmp_path)
    yield daemon
    daemon.close()


def ask(folder: Path, *, timeout_ms: int = 10_000) -> Mapping[str, object]:
    client = DaemonClient({"PACELINE_RUNTIME_DIR": str(folder)})
    return client.ask({"do": "state", "user": "ann"}, timeout_ms=timeout_ms)


def test_answer_comes_whole_though_it_comes_in_pieces(tmp_path: Path, daemon: OneAnswer) -> None:
    daemon.answer(b'{"ok":', b" tr", b"ue}\n")
    assert ask(tmp_path) == {"ok": True}
    assert daemon.asked == b'{"do":"state","user":"ann"}\n'


def test_nobody_there_is_told_from_an_answer_that_was_lost(tmp_path: Path) -> None:
    """What was sent may have been done: only where nothing was sent may one go elsewhere."""
    with pytest.raises(
        UnreachableError, match=f"cannot connect to the daemon at {tmp_path}/daemon.sock"
    ) as it:
        ask(tmp_path)
    assert not isinstance(it.value, AnswerLostError)


@pytest.mark.parametrize(
    ("said", "words"),
    [
        (b"", "closed the connection without a response"),
        (b'{"ok": true}', "closed the connection without a response"),
        (b"ok\n", "is not valid JSON"),
        (b"[1]\n", "is not a JSON object"),
    ],
)
def test_what_is_no_answer_is_lost(
    tmp_path: Path, daemon: OneAnswer, said: bytes, words: str
) -> None:
    daemon.answer(said)
    with pytest.raises(AnswerLostError, match=words):
        ask(tmp_path)


def test_answer_without_end_is_given_up(
    tmp_path: Path, daemon: OneAnswer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(daemon_client, "ANSWER_BYTES_MAX", 1000)
    daemon.answer(*[b"x" * 1000] * 10)
    with pytest.raises(AnswerLostError, match="longer than 1000 bytes"):
        ask(tmp_path)


def test_silent_daemon_is_waited_for_a_little_longer_than_it_may_take(
    tmp_path: Path, daemon: OneAnswer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(daemon_client, "ANSWER_SLACK_MS", 50)
    with pytest.raises(AnswerLostError, match="timed out"):
        ask(tmp_path, timeout_ms=0)


def test_folder_of_the_sockets_is_the_usual_one_unless_it_is_named() -> None:
    assert runtime_dir({}) == runtime_dir({"PACELINE_RUNTIME_DIR": ""}) == "/run/paceline"
    assert runtime_dir({"PACELINE_RUNTIME_DIR": "/x"}) == "/x"


class Listener(Daemon):
    """Keeps what it is asked."""

    def __init__(self) -> None:
        self.asked: list[Mapping[str, object]] = []

    def ask(self, request: Mapping[str, object], *, timeout_ms: int = 0) -> Mapping[str, object]:
        self.asked.append({**request, "timeout_ms": timeout_ms})
        return {"ok": True}


def test_who_asks_for_a_user_cannot_name_another_one() -> None:
    listener = Listener()
    ActingDaemon(listener, "ann").ask({"do": "fence", "user": "root"}, timeout_ms=7)
    assert listener.asked == [{"do": "fence", "user": "ann", "timeout_ms": 7}]
