"""Which counters of a server's connections are a reply. Looks are a second apart."""

from dataclasses import replace

import pytest

from paceline.adapters.host.replies import ReplyHistory
from paceline.adapters.host.tcp_sockets import CLOSED, ESTABLISHED, TcpSocket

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
    assert (traffic.reply_age_ms, traffic.new_client_age_ms, traffic.working) == (2500, None, 1)
