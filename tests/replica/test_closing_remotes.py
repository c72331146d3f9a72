"""The connection to a remote node is closed: when may the node be taken for empty?"""

import pytest
from msgspec.structs import replace
from replica_plans import action

from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.plan import PlannedAction
from paceline.model.status import OperationOutcome, Reach
from paceline.replica.log.apply_nodes import mark_node_down
from paceline.replica.log.apply_remotes import apply_change, lose_holders
from paceline.replica.log.apply_requests import apply_request
from paceline.replica.log.apply_results import put_result
from paceline.replica.log.entries import Flight, HistoryCleared, HoldChange, HoldStep, Reported
from paceline.replica.log.history_rows import pending_row
from paceline.replica.log.tables import NodeRow, Presence, RemoteRow, State
from paceline.replica.remote.messages import Hold

HOLDER, SOURCE, FAR = NodeName("worker1"), NodeName("worker2"), NodeName("far")
HOLD = Hold(epoch=1, position=1, member=HOLDER, node=FAR)
SENDING = replace(action(1, "migrate_to", "web", SOURCE), migrate_source=SOURCE, migrate_target=FAR)
CLOSING = action(2, "stop", FAR, HOLDER)


class Cluster:
    """The shared state of two members, of which one holds `far`; `web` was not found there."""

    def __init__(self) -> None:
        self.state = State(b"")
        for number, name in enumerate((HOLDER, SOURCE), 1):
            self.state.nodes.put(name, NodeRow(name=name, node_id=NodeId(number)))
        self.state.remotes.put(FAR, RemoteRow(reach=Reach.HELD, hold=HOLD))
        self.done(action(1, "monitor", "web", FAR), rc=7)

    def begin(self, what: PlannedAction) -> Flight:
        position = self.state.core.value.position + 1
        self.state.update_core(position=position)
        executor = HOLDER if what.node == FAR else what.node
        flight = Flight(
            ref=f"v/1/{position}",
            executor=executor,
            action=what,
            boot_id="b",
            incarnation=1,
            position=position,
        )
        self.state.flights.put(flight.ref, flight)
        return flight

    def done(self, what: PlannedAction, rc: int = 0) -> None:
        flight = self.begin(replace(what, task="start") if what.task == "monitor" else what)
        self.state.flights.drop(flight.ref)
        row = pending_row(flight)
        assert row is not None
        row = replace(
            row, task=what.task, outcome=OperationOutcome.DONE, rc=rc, call_id=flight.position
        )
        put_result(self.state, flight.executor, Reported(node=what.node, rows=(row,)))

    def release(self, step: HoldStep = HoldStep.CLOSED) -> Reach:
        apply_change(self.state, HoldChange(hold=HOLD, step=step))
        return self.reach

    def fence_source(self) -> None:
        mark_node_down(self.state, SOURCE, Presence.OFF, is_fenced=True)

    def clean_up(self) -> None:
        cleared = HistoryCleared(
            view="v",
            request_id=RequestId("cleanup"),
            resources=(),
            nodes=(),
            only_failed=False,
            task="",
            interval_ms=None,
        )
        assert apply_request(self.state, None, cleared, []) == ""  # The view plays no part.

    @property
    def reach(self) -> Reach:
        row = self.state.remotes.get(FAR)
        assert row is not None
        return row.reach


@pytest.fixture
def cluster() -> Cluster:
    return Cluster()


def test_a_node_where_nothing_runs_is_down(cluster: Cluster) -> None:
    assert cluster.release() is Reach.DOWN


def test_a_node_to_which_a_resource_is_being_sent_is_lost(cluster: Cluster) -> None:
    cluster.begin(SENDING)
    assert cluster.release() is Reach.LOST


def test_a_node_to_which_a_resource_was_sent_is_lost(cluster: Cluster) -> None:
    cluster.done(SENDING)
    assert cluster.release() is Reach.LOST


def test_it_is_lost_too_when_the_source_has_stopped_what_it_sent(cluster: Cluster) -> None:
    cluster.done(SENDING)
    cluster.done(action(3, "stop", "web", SOURCE))
    assert cluster.release() is Reach.LOST


def test_it_is_lost_too_when_the_source_is(cluster: Cluster) -> None:
    cluster.done(SENDING)
    lose_holders(cluster.state, [HOLDER])
    assert cluster.release() is Reach.LOST


def test_it_is_lost_too_when_the_source_is_fenced_while_it_is_closed(cluster: Cluster) -> None:
    cluster.done(SENDING)
    cluster.begin(CLOSING)
    cluster.fence_source()
    assert cluster.release() is Reach.LOST


def test_it_is_lost_too_when_the_source_is_fenced_between_two_holds(cluster: Cluster) -> None:
    cluster.done(SENDING)
    assert cluster.release(HoldStep.HANDED_ON) is Reach.IDLE
    cluster.fence_source()
    assert cluster.reach is Reach.LOST


def test_a_node_that_can_be_asked_stays_held_when_the_source_is_fenced(cluster: Cluster) -> None:
    cluster.done(SENDING)
    cluster.fence_source()
    assert (cluster.reach, cluster.state.history_of(FAR).keys()) == (Reach.HELD, ())


def test_a_node_that_has_stopped_what_was_sent_is_down(cluster: Cluster) -> None:
    cluster.done(SENDING)
    cluster.done(action(3, "stop", "web", FAR))
    assert cluster.release() is Reach.DOWN


def test_a_migration_of_long_ago_does_not_count_where_nobody_probes(cluster: Cluster) -> None:
    cluster.done(SENDING)
    cluster.done(action(3, "stop", "web", SOURCE))
    cluster.state.history_of(FAR).clear()
    assert cluster.release() is Reach.DOWN


def test_a_cleanup_while_it_is_closed_does_not_make_a_node_seem_empty(cluster: Cluster) -> None:
    cluster.done(action(3, "start", "web", FAR))
    cluster.begin(CLOSING)
    cluster.clean_up()
    assert cluster.release() is Reach.IDLE
