"""A member that has left counts as a custodian only for the records that its journal has."""

import pytest
from msgspec.structs import replace

from paceline.model.activation import Activation, ActiveRole
from paceline.model.plan import Agent
from paceline.replica.log.apply_activations import put_activation, put_custodian
from paceline.replica.log.entries import Left
from paceline.replica.log.tables import State

DUMMY = Agent(agent_class="ocf", provider="heartbeat", agent_type="Dummy")
STARTED = Activation(resource="R", agent=DUMMY, node="a", role=ActiveRole.STARTED)
PROMOTED = replace(STARTED, role=ActiveRole.PROMOTED)
CHANGES = pytest.mark.parametrize(
    ("journaled", "later", "is_trusted"),
    [
        (STARTED, STARTED, True),
        (PROMOTED, PROMOTED, True),
        (PROMOTED, STARTED, True),
        (STARTED, replace(STARTED, role=ActiveRole.STOPPED), True),
        (STARTED, PROMOTED, False),
        (STARTED, replace(STARTED, resource="S"), False),
        (STARTED, replace(STARTED, agent=replace(DUMMY, agent_type="Stateful")), False),
    ],
    ids=["same", "still promoted", "demoted", "stopped", "promoted", "other", "other service"],
)


def state_with(record):
    state = State(b"")
    put_activation(state, record)
    return state


def leave(state, journaled):
    nodes = ("c", "a", "b")
    put_custodian(
        state,
        Left(view="v", node="c", boot_id="1", incarnation=1, witness_of=nodes, journaled=journaled),
    )


def expected(is_trusted):
    return ("c", "a", "b") if is_trusted else ("c", "b")


@CHANGES
def test_change_after_the_leave(journaled, later, is_trusted):
    state = state_with(journaled)
    leave(state, (journaled,))
    put_activation(state, later)
    assert state.witnesses.get("c") == expected(is_trusted)


@CHANGES
def test_change_between_the_journal_write_and_the_leave(journaled, later, is_trusted):
    state = state_with(journaled)
    put_activation(state, later)
    leave(state, (journaled,))
    assert state.witnesses.get("c") == expected(is_trusted)


def test_record_of_a_replaced_machine_does_not_stand_for_the_new_one():
    state = state_with(STARTED)
    leave(state, (replace(STARTED, is_stranded=True),))
    assert state.witnesses.get("c") == expected(False)


def test_release_that_reports_no_records_is_trusted_as_before():
    state = state_with(STARTED)
    leave(state, None)
    assert state.witnesses.get("c") == expected(True)
