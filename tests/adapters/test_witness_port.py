"""Trying a witness's port, on a socket of the test's own."""

import queue
import socket

from tests.harness.waiting import wait_until

from paceline.adapters.corosync.witness_port import RETRY_MS, PortWatch, try_port
from paceline.model.corosync.missing_vote import NoVote


def test_port_is_closed_until_something_listens():
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        assert try_port(*server.getsockname()) is NoVote.PORT_CLOSED
        server.listen()
        assert try_port(*server.getsockname()) is NoVote.ANSWERS


def test_watch_does_not_wait_and_believes_an_open_port_only_the_second_time():
    answers = queue.SimpleQueue()
    watch = PortWatch(lambda _host, _port: answers.get())
    assert watch.look("witness", 1, 0) is None
    answers.put(NoVote.ANSWERS)
    wait_until(answers.empty, "the first attempt")
    assert watch.look("witness", 1, 1) is None
    answers.put(NoVote.ANSWERS)
    wait_until(lambda: watch.look("witness", 1, RETRY_MS) is NoVote.ANSWERS, "the second")
