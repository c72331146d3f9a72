"""The real adapters, on servers whose clients or administrators get in the way."""

import signal

import pytest
from tests.ports.postgresql.nodes import WAIT_S, start_streaming
from tests.ports.postgresql.real_nodes import RealNode

pytestmark = [pytest.mark.lab, pytest.mark.large]


@pytest.mark.parametrize("is_returning", [False, True])
def test_consumer_that_never_confirms_delays_a_shutdown_only_by_its_timeout(
    one: RealNode, two: RealNode, *, is_returning: bool
) -> None:
    # Without a timeout of its own, the server would wait until it is killed.
    one.add_settings("wal_level = logical\nwal_sender_timeout = 0")
    start_streaming(one, two)
    one.sql("select pg_create_logical_replication_slot('changes', 'test_decoding')")
    consumer = one.client("pg_recvlogical", "-dpostgres", "--slot=changes", "--start", "--file=-")
    one.commit()
    assert consumer.stdout.readline().startswith("BEGIN")
    consumer.send_signal(signal.SIGSTOP)
    one.commit()
    began_s = one.clock.now_s()
    one.instance.shut_down(WAIT_S / 2, is_returning=is_returning)
    assert one.settings.timeouts.consumer_s <= one.clock.now_s() - began_s < WAIT_S / 2
    assert one.instance.control().is_clean
    assert two.vote_by_sql() == one.wal.find_state().position


def test_primary_without_a_free_sender_answers(one: RealNode, two: RealNode) -> None:
    one.start_standby()
    before = one.promote()
    assert one.queries.observe().has_free_sender
    for _ in range(int(one.sql("show max_wal_senders"))):
        one.session("", "replication=database")
    seen, (asked, errors) = one.queries.observe(), two.queries.ask(["one"])
    assert not seen.has_free_sender
    assert not errors
    for state in (seen.server, *asked):
        assert (state.is_primary, state.system) == (True, before.system)
        assert (state.position.timeline, state.position.ancestors) == (2, before.position.ancestors)


def test_server_answers_after_connect_is_revoked_from_public(one: RealNode, two: RealNode) -> None:
    one.start_primary()
    one.sql("revoke connect on database postgres from public")
    asked, errors = two.queries.ask(["one"])
    assert ([each.node for each in asked], errors) == (["one"], {})
