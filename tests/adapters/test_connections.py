"""Which counters of a server's connections are a reply. Looks are a second apart."""

from dataclasses import replace

import pytest
from paceline.adapters.host.replies import ReplyHistory

from paceline.adapters.host.tcp_sockets import CLOSED, ESTABLISHED, LISTEN, TcpSocket

HANDSHAKE, ALERT, PAGE = 4000, 24, 300
WAITING = TcpSocket(
    cookie=1, state=ESTABLISHED, port=443, local=b"site", peer=b"user", is_accepted=True, unread=0,
    written=HANDSHAKE, acknowledged=HANDSHAKE, segments_in=3, segments_out=5,
    sent_age_ms=600, received_age_ms=604, round_trip_ms=1,
)  # fmt: skip


def sent(size, **changes):
    return replace(WAITING, **{"written": size, "acknowledged": size, **changes})


def brief(size, **changes):
    return sent(size, cookie=2, state=CLOSED, **changes)


REPLIES = {
    "plain page": [[sent(PAGE, port=80)]],
    "page that arrives later": [[], [sent(50_000, acknowledged=0)], [sent(50_000)]],
    "page for a proxy on a node": [
        [sent(50_000 if x == 0 else 0, cookie=x, peer=b"node") for x in range(20)]
    ],
    "large page": [[sent(50_000)]],
    "slow page": [[sent(HANDSHAKE + PAGE, received_age_ms=3600)]],
    "page and close": [[WAITING], [sent(HANDSHAKE + PAGE, state=CLOSED)]],
    "page between two looks": [[WAITING], [WAITING, brief(HANDSHAKE + PAGE)]],
}
NO_REPLIES = {
    "handshake": [[], [WAITING], [WAITING]],
    "late tickets": [[sent(HANDSHAKE - 500, sent_age_ms=0)], [WAITING]],
    "client gives up": [[WAITING], [sent(HANDSHAKE + ALERT, state=CLOSED)]],
    "client gives up between two looks": [[WAITING], [brief(HANDSHAKE + ALERT)]],
    "redirect to the port that hangs": [[WAITING], [WAITING, brief(PAGE, port=80)]],
    "kernel empties its buffer": [[sent(90_000, acknowledged=10)], [sent(90_000)]],
    "tickets for a slow client": [[sent(HANDSHAKE - 500), sent(HANDSHAKE, cookie=2)], [WAITING]],
    "redirect from a port with a short queue": [
        [WAITING, brief(PAGE, port=80), sent(0, cookie=3, port=80, state=LISTEN, unread=1)]
    ],
    "page that does not arrive": [[], [sent(50_000, acknowledged=0)]],
    "late handshake": [[WAITING], [sent(3500, cookie=2, segments_in=1, received_age_ms=3600)]],
    "greeting": [[sent(PAGE, port=80, segments_in=0)]],
    "page for a node": [[sent(50_000, peer=b"node")]],
}


@pytest.mark.parametrize("name", REPLIES | NO_REPLIES)
def test_only_an_answer_to_a_clients_request_is_a_reply(name):
    history = ReplyHistory((80, 443))
    for second, found in enumerate((REPLIES | NO_REPLIES)[name]):
        traffic = history.look(found, {b"node"}, now_ms=1000 * second, is_all=True)
    assert (traffic.reply_age_ms is not None) == (name in REPLIES)


def test_first_look_has_the_kernels_ages_and_an_old_connection_is_no_new_client():
    found = [sent(PAGE, port=80, sent_age_ms=2500, received_age_ms=2000)]
    traffic = ReplyHistory((80,)).look(found, (), now_ms=0, is_all=True)
    assert (traffic.reply_age_ms, traffic.new_clients, traffic.working) == (2500, (), 1)


@pytest.mark.parametrize(
    ("looks", "is_awaited"),
    [
        pytest.param([(0, 1), (PAGE, 1)], True, id="page after a wait"),
        pytest.param([(0, 1), (PAGE, 2)], False, id="error for another client"),
        pytest.param([(PAGE, 1), (PAGE, 1), (2 * PAGE, 1)], False, id="message of a WebSocket"),
    ],
)
def test_only_a_first_reply_that_took_time_is_awaited(looks, is_awaited):
    history = ReplyHistory((80,))
    for second, (size, cookie) in enumerate(looks):
        found = [sent(size, port=80, cookie=cookie, received_age_ms=500)]
        traffic = history.look(found, (), now_ms=1000 * second, is_all=True)
    assert traffic.reply_age_ms is not None
    assert (traffic.awaited_age_ms is not None) == is_awaited


def test_idle_connection_is_no_request_in_progress():
    found = [WAITING, sent(HANDSHAKE, cookie=2, sent_age_ms=20_000, received_age_ms=20_004)]
    assert ReplyHistory((443,)).look(found, (), now_ms=0, is_all=True).working == 1


def test_traffic_is_unknown_until_a_client_comes_and_that_counts_for_its_port():
    history = ReplyHistory((80, 443))
    assert history.look([sent(0, state=LISTEN)], (), now_ms=0, is_all=True) is None
    traffic = history.look([brief(PAGE, port=80)], (), now_ms=1000, is_all=True)
    assert [(each.port, each.age_ms) for each in traffic.new_clients] == [(80, 1000)]
