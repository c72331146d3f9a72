"""Which operation begins an activation record, and which result changes or ends it."""

import pytest
from msgspec.structs import replace
from replica_ledger import Ledger, migration
from replica_plans import DUMMY, action, cluster, fence

from paceline.model.activation import Activation, ActiveRole, Machine
from paceline.model.plan import Agent
from paceline.model.service_identity import fingerprint_of
from paceline.model.status import OperationOutcome
from paceline.replica.activations import (
    NodeActivations,
    activated_by,
    as_started,
    begun_by,
    is_recorded,
    proven_by,
)
from paceline.replica.log.apply_activations import find_activation
from paceline.replica.log.entries import Guarded, Left, NodeForgotten
from paceline.replica.remote.messages import CONNECTION_AGENT

STARTED, PROMOTED, STOPPED = ActiveRole.STARTED, ActiveRole.PROMOTED, ActiveRole.STOPPED
DONE = OperationOutcome.DONE
OLD, NEW = (("ip", "old"),), (("ip", "new"),)
OTHER_AGENT = replace(DUMMY, agent_type="Other")
FENCE_AGENT = Agent(agent_class="stonith", provider="", agent_type="fence_lab")


def act(task, **fields):
    return replace(action(1, task, "A", "n1"), **{"parameters": NEW, **fields})


def record(**fields):
    return Activation(
        **{"resource": "A", "agent": DUMMY, "node": "n1", "parameters": NEW, **fields}
    )


def proven(planned, answer, known=None, *, is_first=False):
    outcome, rc = (answer, 0) if isinstance(answer, OperationOutcome) else (DONE, answer)
    proof = proven_by(planned, outcome, rc, known, is_first=is_first)
    return proof and proof.role


@pytest.mark.parametrize("agent", [None, FENCE_AGENT, CONNECTION_AGENT])
def test_fence_devices_and_connections_get_no_records(agent):
    assert not is_recorded(agent)
    for task in ("start", "migrate_from", "promote"):
        assert begun_by(act(task, agent=agent), None) is None
        assert proven(act(task, agent=agent), 0) is None


@pytest.mark.parametrize(
    ("task", "known", "expected"),
    [
        ("start", None, record()),
        ("start", record(role=PROMOTED), record(role=PROMOTED)),
        ("migrate_from", None, record(migrates_from="n2")),
        ("promote", None, record(role=PROMOTED)),
        ("promote", record(parameters=OLD), record(parameters=OLD, role=PROMOTED)),
        ("stop", record(), None),
        ("monitor", None, None),
    ],
)
def test_record_is_written_before_an_agent_can_activate_something(task, known, expected):
    action = act(task, migrate_source="n2")
    assert activated_by(action, known) == expected
    stored = expected or known
    assert begun_by(action, known) == (stored and replace(stored, interrupted=task))


def test_record_leaves_out_the_parameters_of_one_operation():
    start = act("start", parameters=(("depth", "10"), *NEW), resource_parameters=NEW)
    assert begun_by(start, None).parameters == NEW


@pytest.mark.parametrize(
    ("task", "answer", "role"),
    [
        ("monitor", 0, STARTED),
        ("status", 0, STARTED),
        ("monitor", 190, STARTED),
        ("monitor", 8, PROMOTED),
        ("monitor", 9, PROMOTED),
        ("monitor", 7, STOPPED),
        ("monitor", 1, None),
        ("monitor", 5, None),
        ("monitor", OperationOutcome.TIMED_OUT, None),
        ("start", 0, STARTED),
        ("start", 1, None),
        ("start", 7, None),
        ("start", 6, None),
        ("migrate_from", 0, STARTED),
        ("reload", 0, STARTED),
        ("reload-agent", 0, STARTED),
        ("stop", 0, STOPPED),
        ("stop", 7, STOPPED),
        ("stop", 1, None),
        ("stop", OperationOutcome.TIMED_OUT, STARTED),
        ("demote", 0, STARTED),
        ("demote", 7, STOPPED),
        ("demote", 1, None),
        ("promote", 0, PROMOTED),
        ("promote", 1, None),
        ("notify", 0, None),
        ("delete", 0, STOPPED),
    ],
)
def test_only_a_clear_result_proves_a_role(task, answer, role):
    assert proven(act(task), answer) is role


@pytest.mark.parametrize("on_fail", ["ignore", "restart-container"])
def test_failed_stop_or_demotion_counts_when_the_administrator_accepts_it(on_fail):
    assert proven(act("stop", on_fail=on_fail), 1) is STOPPED
    assert proven(act("demote", on_fail=on_fail), 1) is STARTED


@pytest.mark.parametrize("answer", [2, 5, 6, OperationOutcome.NOT_INSTALLED])
def test_rejected_start_ends_only_the_record_that_it_began(answer):
    assert proven(act("start"), answer, record(), is_first=True) is STOPPED
    assert proven(act("start"), answer, record()) is None
    assert proven(act("start"), 1, record(), is_first=True) is None
    assert proven(act("promote"), answer, record(), is_first=True) is None


def test_reload_keeps_the_role_and_records_the_new_parameters():
    known = record(parameters=OLD, role=PROMOTED)
    assert proven_by(act("reload-agent"), DONE, 0, known, is_first=False) == record(role=PROMOTED)


@pytest.mark.parametrize(
    ("known", "role"),
    [
        (record(parameters=OLD), None),
        (record(agent=OTHER_AGENT), None),
        (record(parameters=None), STOPPED),
    ],
)
def test_monitor_of_a_new_definition_proves_nothing_about_the_old_copy(known, role):
    assert proven(act("monitor"), 7, known) is role


@pytest.mark.parametrize(
    ("planned", "migrates_from", "parameters"),
    [
        *((act(task), "", OLD) for task in ("stop", "demote", "promote", "migrate_to", "monitor")),
        (act("migrate_from"), "n2", OLD),
        (act("migrate_from"), "", NEW),
        (act("start"), "n2", NEW),
        (act("monitor", interval_ms=1000), "", NEW),
    ],
)
def test_running_copy_is_addressed_with_the_parameters_of_its_start(
    planned, migrates_from, parameters
):
    assert (
        as_started(planned, record(parameters=OLD, migrates_from=migrates_from)).parameters
        == parameters
    )


def test_old_copy_is_stopped_with_its_agent_and_with_the_options_of_the_stop():
    stop = act("stop", parameters=(("force", "1"), *NEW), resource_parameters=NEW, digest="new")
    changed = as_started(stop, record(agent=OTHER_AGENT, parameters=OLD))
    assert (changed.agent, changed.parameters) == (OTHER_AGENT, (("force", "1"), *OLD))
    assert as_started(stop, record(agent=OTHER_AGENT, parameters=None)) == replace(
        stop, agent=OTHER_AGENT
    )
    assert as_started(stop, record()) == stop


def test_node_keeps_a_record_from_the_start_until_the_stop():
    own = NodeActivations()
    assert [own.begin(act("start")), own.begin(act("start"))] == [True, False]
    own.end(act("start"), DONE, 5, is_first=False)
    assert own.all() == (record(),)
    own.end(act("monitor"), DONE, 8, is_first=False)
    assert own.all() == (record(role=PROMOTED),)
    own.end(act("stop"), DONE, 0, is_first=False)
    assert own.all() == ()


# The replicated table


def dropped(ledger, task):
    flight = ledger.flight(task)
    ledger.report(
        flight.executor, node=flight.action.node, ref=flight.ref, is_expected=False, was_begun=False
    )


def test_action_that_its_node_never_began_takes_back_only_its_own_record():
    ledger = Ledger()
    ledger.plan(action(1, "start", "A", "n2"))
    assert ledger.records() == ["A n2 Started"]
    dropped(ledger, "start")
    assert not len(ledger.state.activations)
    ledger.run("start", "A", "n2")
    for planned in (
        action(1, "start", "A", "n2"),
        action(1, "promote", "A", "n2"),
        migration(1, "migrate_to", "n2", "n3"),
    ):
        ledger.plan(planned)
        dropped(ledger, planned.task)
        assert ledger.records() == ["A n2 Started"]


@pytest.mark.parametrize(("arrivals", "parameters"), [(1, NEW), (0, None)])
def test_migration_is_recorded_at_its_target_with_the_definition_it_arrives_with(
    arrivals, parameters
):
    ledger = Ledger()
    arrival = replace(migration(2, "migrate_from", "n1", "n2", after=(1,)), parameters=NEW)
    ledger.plan(
        replace(migration(1, "migrate_to", "n1", "n2"), parameters=OLD), *[arrival] * arrivals
    )
    assert find_activation(ledger.state, "n2", "A") == record(
        node="n2",
        boot_id="first",
        parameters=parameters,
        migrates_from="n1",
        fingerprint=parameters and fingerprint_of(parameters),
        machine=Machine(),
    )


def test_new_view_merges_the_records_of_members_and_drops_those_of_an_earlier_boot():
    ledger = Ledger()
    for task, resource, node in (
        ("promote", "A", "n2"),
        ("start", "B", "n2"),
        ("start", "C", "n3"),
        ("start", "E", "n2"),
    ):
        ledger.run(task, resource, node)
    ledger.lives["n3"] = ("second", 1)
    own = (
        record(),
        record(resource="D"),
        record(resource="E"),
        record(resource="F", role=PROMOTED),
    )
    ledger.view("n1", "n2", "n3", n2={"activations": own})
    assert ledger.records() == [
        "A n2 Promoted",
        "B n2 Started",
        "D n2 Started",
        "E n2 Started",
        "F n2 Promoted",
    ]


def test_node_that_leaves_keeps_the_history_of_what_it_left_running_and_loses_its_watchdog():
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.run("monitor", "A", "n2", interval_ms=1000)
    ledger.run("stop", "B", "n2")
    for node in ("n2", "n3"):
        ledger.send(Guarded, node, node=node, reset_ms=5000)
        assert ledger.wants_plan
        ledger.send(Left, node, node=node)
    assert (ledger.rows("n2"), ledger.records()) == (["A_last_0"], ["A n2 Started"])
    assert ledger.state.watchdogs.keys() == ("n3",)


@pytest.mark.parametrize(
    ("end", "left"),
    [
        (lambda ledger: ledger.run("start", "A", "n1"), ("B", "C")),
        (lambda ledger: ledger.clear(only_failed=False, resources=("A",)), ("B", "C")),
        (lambda ledger: ledger.clear(only_failed=False, nodes=("n2",)), ("C",)),
        (lambda ledger: ledger.clear(), ("A", "B", "C")),
        (lambda ledger: ledger.plan(cluster(1, "lrm_delete", "n2", resource="A")), ("B", "C")),
        (lambda ledger: (ledger.plan(fence(1, "n2")), ledger.fenced("n2")), ("C",)),
        (
            lambda ledger: (
                ledger.view("n1", "n3"),
                ledger.send(NodeForgotten, node="n2", is_off=True),
            ),
            ("C",),
        ),
    ],
    ids=["start", "refresh-resource", "refresh-node", "cleanup", "expiry", "fencing", "removal"],
)
def test_shutdown_lock_ends_only_for_what_is_named(end, left):
    ledger = Ledger()
    places = (("A", "n2", 5), ("B", "n2", 5), ("C", "n3", 5), ("D", "n3", 0))
    ledger.plan(
        *(
            replace(action(n, "stop", name, node), lock_ms=ms)
            for n, (name, node, ms) in enumerate(places)
        )
    )
    for _, node, _ in places:
        ledger.finish("stop", node)
    assert ledger.status("n2").shutdown_locks == (("A", 5), ("B", 5))
    end(ledger)
    assert ledger.state.locks.keys() == left
