"""Which of a server's connections are requests in progress, and which are new clients."""

from dataclasses import replace

import pytest

from paceline.adapters.host.connections import ConnectionHistory
from paceline.adapters.host.tcp_sockets import CLOSED, ESTABLISHED, LISTEN, TcpSocket

HANDSHAKE, PAGE = 4000, 300
WAITING = TcpSocket(
    cookie=1, state=ESTABLISHED, port=443, local=b"site", peer=b"user", is_accepted=True, unread=0,
    written=HANDSHAKE, acknowledged=HANDSHAKE, segments_in=3, segments_out=5,
    sent_age_ms=600, received_age_ms=604,
)  # fmt: skip


def sent(size, **changes):
    return replace(WAITING, **{"written": size, "acknowledged": size, **changes})


def brief(size, **changes):
    return sent(size, cookie=2, state=CLOSED, **changes)


@pytest.mark.parametrize(
    ("connection", "is_working"),
    [
        pytest.param(sent(0, port=80), True, id="plain request"),
        pytest.param(WAITING, True, id="tickets follow the request"),
        pytest.param(sent(50_000, received_age_ms=100), True, id="second request"),
        pytest.param(sent(PAGE, port=80), False, id="plain page"),
        pytest.param(sent(50_000), False, id="large page"),
        pytest.param(sent(HANDSHAKE + PAGE, segments_in=9), False, id="several small pages"),
        pytest.param(sent(0, is_accepted=False), False, id="not accepted"),
    ],
)
def test_request_is_in_progress_from_its_reading_until_its_answer(connection, is_working):
    assert ConnectionHistory().look([connection], (), now_ms=0, is_all=True).working == is_working


def test_old_connection_and_node_are_no_new_clients():
    history, old = ConnectionHistory(), sent(PAGE, port=80)
    history.look([old], {b"node"}, now_ms=0, is_all=True)
    found = [old, brief(PAGE, peer=b"node")]
    assert history.look(found, {b"node"}, now_ms=1000, is_all=True).new_clients == ()


def test_idle_connection_is_no_request_in_progress():
    found = [WAITING, sent(HANDSHAKE, cookie=2, sent_age_ms=20_000, received_age_ms=20_004)]
    assert ConnectionHistory().look(found, (), now_ms=0, is_all=True).working == 1


def test_traffic_is_unknown_until_a_client_comes_and_that_counts_for_its_port():
    history = ConnectionHistory()
    assert history.look([sent(0, state=LISTEN)], (), now_ms=0, is_all=True) is None
    traffic = history.look([brief(PAGE, port=80)], (), now_ms=1000, is_all=True)
    assert [(each.port, each.age_ms) for each in traffic.new_clients] == [(80, 1000)]
