"""Which failures a member keeps for its next daemon, and what it costs to ask after each entry."""

import cProfile
import pstats

from replica_ledger import history_row

from paceline.model.status import Reach
from paceline.replica.identity import Identity
from paceline.replica.log.tables import RemoteRow, State
from paceline.replica.member.storage.inherited_failures import InheritedFailures
from paceline.replica.remote.messages import Hold

FAILURE = history_row("monitor", interval_ms=9000, call_id=2, rc=7, entry_id="A_last_failure_0")


def with_remote_nodes(count):
    state = State(b"<cib/>")
    for name in (f"r{number}" for number in range(count)):
        hold = Hold(epoch=1, position=1, member="n1", node=name)
        state.remotes.put(name, RemoteRow(reach=Reach.HELD, hold=hold))
    identity = Identity(node="n1", node_id=1, boot_id="b", incarnation=1, version="")
    failures = InheritedFailures(identity, state, ())
    assert failures.to_keep() == ()
    return state, failures


def calls_after_an_attribute_change(count):
    state, failures = with_remote_nodes(count)
    state.set_attributes("r0", {"load": "1"})
    with cProfile.Profile() as profile:
        failures.to_keep()
    return pstats.Stats(profile).total_calls


def test_attribute_change_does_not_search_every_remote_node():
    assert calls_after_an_attribute_change(200) < 2 * calls_after_an_attribute_change(2)


def test_failure_of_a_remote_node_is_kept_until_that_node_is_down():
    state, failures = with_remote_nodes(2)
    for row in (history_row("start"), FAILURE):
        state.history_of("r1").put((row.resource, row.entry_id), row)
    [(node, rows)] = failures.to_keep()
    assert (node, FAILURE in rows) == ("r1", True)
    state.remotes.put("r1", RemoteRow(reach=Reach.DOWN))
    assert failures.to_keep() == ()
