"""What holds beside an older release, after a daemon's restart, and when a node returns."""

import pytest
from msgspec.structs import replace
from replica_bus import Bus
from replica_ledger import IDS, Ledger, history_row
from replica_plans import DUMMY, action, fence
from replica_stories import options, started

from paceline.cib.parse.document import read_configuration
from paceline.model.activation import Activation, ActiveRole
from paceline.model.configuration import Configuration
from paceline.model.service_identity import fingerprint_of
from paceline.model.status import UNFENCED_ATTRIBUTE, ClusterStatus
from paceline.replica.events import Departure
from paceline.replica.log.descendants import find_descendant
from paceline.replica.log.entries import Unedited
from paceline.replica.log.kept_failures import rows_to_keep
from paceline.replica.member.planning.side_by_side import find_new_neighbours
from paceline.replica.member.reporting.presumed import with_presumed_rows
from paceline.replica.member.shutdown.needed_votes import find_need_for_vote
from paceline.replica.requests import ConfirmOff

FAILURE = history_row(
    "monitor", entry_id="A_last_failure_0", interval_ms=9000, call_id=2, rc=1, last_rc_change_ms=5
)


def record(resource, **fields):
    fingerprint = fingerprint_of((("address", "shared"),))
    return Activation(resource=resource, agent=DUMMY, node="n1", fingerprint=fingerprint, **fields)


@pytest.mark.parametrize(
    ("ancestry", "is_adopted"), [(("0.0", "1.1.a", "2.2.b"), True), (("0.0", "2.2.b"), False)]
)
def test_only_a_descendant_is_adopted(ancestry, is_adopted):
    ledger, since = Ledger(), Unedited(version="1.1.a")
    base = ledger.hello("n1", IDS, content="1.1.a", ancestry=("0.0", "1.1.a"), unedited=since)
    other = ledger.hello("n2", IDS, content="2.2.b", ancestry=ancestry)
    hellos = [base, other, ledger.hello("n3", IDS)]
    assert find_descendant(hellos, base) == (other if is_adopted else None)


@pytest.mark.parametrize("role", [ActiveRole.STARTED, ActiveRole.PROMOTED])
def test_neighbour_may_be_promoted_only_if_it_was_promoted_beside_the_leftover(role):
    leftover, neighbour = record("A", role=ActiveRole.PROMOTED), record("B", role=role)
    known, _ = find_new_neighbours([leftover, neighbour], [leftover], lambda *_: True)
    assert not known.may_be("B", neighbour.service, is_promotion=False)
    assert known.may_be("B", neighbour.service, is_promotion=True) == (role is ActiveRole.STARTED)


def test_successor_that_a_probe_finds_beside_the_leftover_is_no_neighbour():
    leftover, successor = record("A"), record("B")
    assert find_new_neighbours([leftover, successor], [leftover], lambda *_: False) == ()


@pytest.mark.parametrize(
    ("last", "in_flight", "is_kept"),
    [("start", "stop", True), ("stop", "start", False), ("demote", "promote", False)],
)
def test_operation_in_flight_needs_a_probe_unless_it_recovers(last, in_flight, is_kept):
    rows = [history_row(last, call_id=1 if last == "start" else 3), FAILURE]
    ledger = Ledger()
    ledger.plan(action(1, in_flight, "A", "n1"))
    assert rows_to_keep(rows, [ledger.flight(in_flight)]) == (tuple(rows) if is_kept else ())


@pytest.mark.parametrize(("task", "rc"), [("start", 0), ("promote", 8)])
def test_failure_stays_ended_although_a_second_monitor_is_newer(task, rc):
    recovered = history_row("monitor", interval_ms=9000, call_id=2, rc=rc, last_rc_change_ms=9)
    second = history_row("monitor", interval_ms=60_000, call_id=3, rc=rc)
    last, failure = rows_to_keep([history_row(task), FAILURE, recovered, second])
    assert (last.task, last.call_id, last.last_rc_change_ms, failure) == (task, 2, 9, FAILURE)


def test_copy_whose_operation_was_interrupted_is_not_presumed_to_serve():
    records = (record("A", role=ActiveRole.PROMOTED, interrupted="promote"), record("B"))
    node = replace(Ledger().status("n1"), activations=records)
    status = ClusterStatus(now_ms=1, is_quorate=True, nodes=(node,))
    [shown] = with_presumed_rows(status, (), Configuration).nodes
    assert [row.resource for row in shown.history] == ["B"]


@pytest.mark.parametrize(
    ("provides", "is_fencing_on", "is_unfenced", "presumed"),
    [
        ("unfencing", True, False, []),
        ("unfencing", True, True, ["A"]),
        ("unfencing", False, False, ["A"]),
        ("nothing", True, False, ["A"]),
    ],
)
def test_copy_is_not_presumed_to_serve_while_its_node_waits_for_unfencing(
    provides, is_fencing_on, is_unfenced, presumed
):
    document = f"""<cib><configuration>
        <crm_config>{options(stonith_enabled=str(is_fencing_on)).decode()}</crm_config>
        <resources><primitive id="disk" class="stonith" type="fence_scsi">
          <meta_attributes id="m"><nvpair id="p" name="provides" value="{provides}"/>
          </meta_attributes>
        </primitive></resources></configuration></cib>"""
    attributes = ((UNFENCED_ATTRIBUTE, "1"),) if is_unfenced else ()
    node = replace(Ledger().status("n1"), activations=(record("A"),), attributes=attributes)
    status = ClusterStatus(now_ms=1, is_quorate=True, nodes=(node,))
    [shown] = with_presumed_rows(status, (), lambda: read_configuration(document.encode())).nodes
    assert [row.resource for row in shown.history] == presumed


def test_leaving_members_stay_until_a_fencing_has_ended():
    ledger = Ledger()
    for name in IDS:
        ledger.set(name, shutdown="1")
    ledger.plan(fence(1, "n3"))
    assert find_need_for_vote(ledger.log, ("n1", "n2")) == "n3 is being fenced"
    ledger.fenced("n3")
    assert find_need_for_vote(ledger.log, ("n1", "n2")) == ""


@pytest.mark.parametrize("has_joined", [False, True], ids=["stays-off", "was-joining"])
def test_fenced_partner_counts_as_off_after_a_restart_unless_it_was_joining(has_joined):
    bus = started(Bus("n1", "n2", is_two_node=True), "n1", "n2", fencing=True)
    bus.crash("n2")
    bus.settle()
    bus.ask("n1", ConfirmOff(target="n2", user="root"))
    bus.settle()
    if has_joined:  # n2 may establish the view and start resources, and n1 never hears of it.
        bus.dropped = lambda _sender, receiver: receiver == "n1"
        bus.start("n2")
        bus.settle()
        bus.dropped = lambda _sender, _receiver: False
    bus.crash("n1", why=Departure.PROCESS_DOWN)
    bus.regroup()
    bus.start("n1")
    bus.settle()
    partner = next(each for each in bus.replica("n1").status().nodes if each.name == "n2")
    assert partner.is_expected is has_joined
