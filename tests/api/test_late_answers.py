"""A check that has timed out stays open, and its end is a second reply."""

import socket

import pytest

from paceline.api.service_checks import ask_server
from paceline.model.service.check_settings import parse_target
from paceline.model.service.observation import Outcome
from paceline.services.questions import AskServer


@pytest.mark.parametrize(
    ("status", "outcome"), [(200, Outcome.SERVED), (504, Outcome.ERROR), (None, Outcome.NO_ANSWER)]
)
def test_timeout_is_reported_before_the_request_ends(status, outcome):
    reported = []

    def answer_after_timeout(reply):
        reported.append(reply.outcome)
        if status:
            with server.accept()[0] as link:
                link.recv(4096)
                link.sendall(b"HTTP/1.0 %d X\r\nContent-Length: 0\r\n\r\n" % status)

    with socket.create_server(("127.0.0.1", 0)) as server:
        target = parse_target(f"http://127.0.0.1:{server.getsockname()[1]}/")
        question = AskServer(
            resource="web", check="key", place="", target=target, timeout_ms=100, overtime_ms=100
        )
        late = ask_server(question, answer_after_timeout)
    assert (reported, late.answer.outcome) == ([Outcome.NO_ANSWER], outcome)
