"""A view keeps what its members know of resources that an absent node has left running."""

import pytest
from msgspec.structs import replace
from replica_ledger import IDS, Ledger
from replica_plans import DUMMY

from paceline.model.activation import Activation
from paceline.replica.log.apply_activations import records_of
from paceline.replica.log.entries import Guarded, Left
from paceline.replica.log.tables import Presence

RECORD = Activation(resource="A", agent=DUMMY, node="n3", boot_id="first")
DOUBTED = replace(RECORD, interrupted="stop")
STOPPED = {"electorate": tuple(IDS.values())}
ELECTOR = STOPPED | {"has_stayed": True}
REPORT = {"left_running": (RECORD,)}


def after_loss_of_n3(**said):
    ledger = Ledger()
    ledger.send(Guarded, "n3", node="n3", boot_id="first", incarnation=1, reset_ms=5000)
    ledger.view(*said, **said)
    return ledger.state


@pytest.mark.safety("0.7.0")
@pytest.mark.parametrize(
    "said",
    [
        {"n1": STOPPED, "n2": STOPPED | REPORT},
        {"n1": {"has_stayed": True}, "n2": STOPPED | REPORT},
        {"n1": ELECTOR | {"promised": 0}, "n2": STOPPED | REPORT},
        {"n1": ELECTOR, "n2": ELECTOR | REPORT},
        {"n1": STOPPED | REPORT, "n2": STOPPED | REPORT},
    ],
    ids=["all left", "left behind", "outdated", "by an elector", "twice"],
)
def test_reported_node_counts_as_unseen_with_its_records_and_without_its_watchdog(said):
    state = after_loss_of_n3(**said)
    assert state.nodes.get("n3").presence is Presence.UNSEEN
    assert records_of(state, "n3") == [DOUBTED]
    assert state.watchdogs.get("n3") is None


def test_report_is_ignored_beside_an_elector():
    state = after_loss_of_n3(n1=ELECTOR, n2=STOPPED | REPORT)
    assert state.nodes.get("n3").presence is Presence.LOST
    assert records_of(state, "n3") == []
    assert state.watchdogs.get("n3") is not None


@pytest.mark.safety("0.7.0")
def test_report_counts_beside_an_elector_in_a_minority():
    five = {"votes": tuple((number, 1) for number in range(1, 6)), "is_quorate": False}
    state = after_loss_of_n3(n1=ELECTOR | five, n2=STOPPED | REPORT | five)
    assert records_of(state, "n3") == [DOUBTED]


@pytest.mark.safety("0.7.0")
def test_majority_that_has_left_since_relies_on_no_watchdog_of_an_absent_node():
    assert after_loss_of_n3(n1=STOPPED, n2=STOPPED).watchdogs.get("n3") is None


def test_minority_keeps_the_watchdog_of_an_absent_node():
    assert after_loss_of_n3(n1=STOPPED).watchdogs.get("n3") is not None


def test_members_keep_their_own_watchdogs():
    ledger = Ledger()
    ledger.send(Guarded, "n2", node="n2", boot_id="first", incarnation=1, reset_ms=5000)
    ledger.view("n1", "n2", n1=STOPPED, n2=STOPPED)
    assert ledger.state.watchdogs.get("n2") is not None


@pytest.mark.parametrize("presence", [Presence.LEFT, Presence.OFF])
def test_report_is_ignored_if_the_base_has_seen_the_node_go_down(presence):
    ledger = Ledger()
    ledger.send(Left, "n3", node="n3", boot_id="first", incarnation=1)
    ledger.state.nodes.put("n3", replace(ledger.state.nodes.get("n3"), presence=presence))
    ledger.view("n1", "n2", n1=STOPPED, n2=STOPPED | REPORT)
    assert ledger.state.nodes.get("n3").presence is presence
    assert records_of(ledger.state, "n3") == []


def test_node_that_was_never_seen_gets_the_boot_of_its_records():
    ledger = Ledger("n1", "n2")
    ledger.view("n1", "n2", n1=STOPPED, n2=STOPPED | REPORT)
    assert ledger.state.nodes.get("n3").boot_id == "first"
