"""What the journal is given, and the state that a daemon recovers from it."""

import pytest
from lxml import etree
from msgspec.structs import replace
from replica_ledger import Ledger, history_row
from replica_stories import ORIGIN

from paceline.model.status import OperationOutcome, TicketStatus
from paceline.replica.identity import CibCopy, Stored
from paceline.replica.log.entries import Left, Lineage, Pong, TicketSet
from paceline.replica.log.history_rows import counted, is_promoted, is_stopped
from paceline.replica.log.journal_records import (
    DurableState,
    EpochRecord,
    durable_state,
    encode_record,
    find_left_running,
    restore,
)
from paceline.replica.log.tables import State
from paceline.replica.member.requests.cib_root import bootstrap, stamp
from paceline.replica.member.storage.journal import SUPERSEDED_MAX, JournalKeeper
from paceline.replica.member.storage.recovery import recover

STATE = DurableState(
    lineage=Lineage(epoch=2), promised=2, version="2.0.view", configuration=b"<cib/>"
)
CIB = CibCopy(configuration=b"<cib copy=''/>", version="1.4.view")


def stored(*records, **more):
    return Stored(records=tuple(map(encode_record, records)), **more)


@pytest.mark.parametrize(
    ("given", "version", "is_from_cib", "is_damaged"),
    [
        (stored(STATE, cib=CIB, promised=2), "2.0.view", False, False),
        (stored(STATE, promised=3), "2.0.view", False, True),
        (stored(cib=CIB), "1.4.view", True, False),
        (stored(EpochRecord(lineage=Lineage())), None, False, True),
    ],
)
def test_recovered_state_says_where_it_is_from_and_whether_something_is_missing(
    given, version, is_from_cib, is_damaged
):
    found = recover(given)
    assert (
        found.state and found.state.version,
        found.is_from_cib,
        found.is_damaged,
        found.is_journal_stale,
    ) == (version, is_from_cib, is_damaged, False)


@pytest.mark.parametrize(
    ("attributes", "kept"),
    [
        ({"owner": "a", "expires": "9"}, ()),
        ({"owner": "a"}, ("owner",)),
        ({"expires": "9"}, ("expires",)),
    ],
)
def test_boot_ends_a_grant_and_the_notes_of_booth(attributes, kept):
    ticket = TicketStatus(ticket="T", is_granted=True, attributes=tuple(attributes.items()))
    found = recover(stored(replace(STATE, tickets=(ticket,))))
    (after,) = found.state.tickets
    assert (after.is_granted, tuple(dict(after.attributes)), found.is_journal_stale) == (
        False,
        kept,
        True,
    )


def test_superseded_copy_outlives_a_restart_and_a_checkpoint():
    write = JournalKeeper(is_empty=False).write_state(
        STATE, replace(STATE, version="lost"), "a fork"
    )
    keeper = JournalKeeper(
        is_empty=False, superseded=recover(Stored(records=write.records)).superseded
    )
    assert keeper.describe_superseded() == "1, newest lost: a fork"
    for _ in range(SUPERSEDED_MAX + 1):
        keeper.write_state(STATE, STATE, "again")
    assert len(keeper.write_again().records) == SUPERSEDED_MAX


def test_checkpoints_come_by_the_number_or_the_size_of_the_records_since_the_last(monkeypatch):
    def checkpoints(count):
        keeper = JournalKeeper(is_empty=False)
        return [n for n in range(1, count + 1) if keeper.write_state(STATE).checkpoint]

    assert checkpoints(140) == [65, 130]
    monkeypatch.setattr(
        "paceline.replica.member.storage.journal.CHECKPOINT_BYTES", 2 * len(encode_record(STATE))
    )
    assert checkpoints(7) == [3, 6]


def test_one_confirmation_covers_all_earlier_writes():
    keeper = JournalKeeper(is_empty=False)
    assert keeper.write_again() is None
    for promised in (1, 2, 3):
        keeper.write_epoch(replace(STATE, promised=promised), ())
    for sequence, promised in ((2, 2), (1, 2), (3, 3)):
        keeper.written(sequence)
        assert (keeper.on_disk.promised, keeper.is_writing) == (promised, promised < 3)


def test_held_entry_waits_for_all_earlier_writes_and_for_no_later_one():
    keeper = JournalKeeper(is_empty=False)
    first, second = (Pong(view="v", to=1, nonce=n) for n in (1, 2))
    keeper.write_state(STATE)
    keeper.hold(first)
    keeper.write_state(STATE)
    keeper.hold(second)
    keeper.write_state(STATE)
    assert keeper.release() == []
    keeper.written(1)
    assert keeper.release() == [first]
    keeper.written(2)
    assert (keeper.release(), keeper.release()) == ([second], [])


def test_tickets_answers_and_the_origin_of_the_last_change_survive_a_restart():
    ledger = Ledger()
    ledger.send(TicketSet, request_id="asked", ticket="T", values=(), is_removed=False)
    ledger.state.update_core(last_change=ORIGIN)
    state = State(b"")
    restore(state, durable_state(ledger.state))
    assert (state.tickets.keys(), state.answers.keys(), state.core.value.last_change) == (
        ("T",),
        ("asked",),
        ORIGIN,
    )


@pytest.mark.parametrize(
    ("leaver", "also_of", "nodes"),
    [(None, (), []), ("n2", (), ["n2"]), ("n1", (), []), ("n3", ("n1", "n2"), ["n2", "n3"])],
)
def test_journal_keeps_the_records_of_nodes_that_may_not_return(leaver, also_of, nodes):
    ledger = Ledger()
    ledger.run("start", "A", "n2")
    ledger.run("start", "B", "n3")
    if leaver:
        ledger.send(Left, leaver, node=leaver)
    assert [each.node for each in find_left_running(ledger.state, also_of=also_of)] == nodes


def test_stamp_resets_the_update_count_and_names_who_changed_what_and_when():
    origin = replace(ORIGIN, time_ms=86_400_000)
    root = etree.fromstring(stamp(b'<cib epoch="x" num_updates="7"/>', b"<cib/>", origin, 0))
    assert dict(root.attrib) == {
        "admin_epoch": "0",
        "epoch": "1",
        "num_updates": "0",
        "cib-last-written": "Fri Jan  2 00:00:00 1970",
        "update-origin": "worker1",
        "update-client": "cibadmin",
        "update-user": "root",
    }


def test_bootstrap_updates_its_own_properties_and_adds_no_empty_one():
    old = bootstrap(b"<cib/>", nodes=((1, "n1"),), cluster_name="", version="1")
    root = etree.fromstring(bootstrap(old, nodes=((1, "n1"),), cluster_name="", version="2"))
    assert [(each.get("id"), each.get("value")) for each in root.iter("nvpair")] == [
        ("cib-bootstrap-options-have-watchdog", "false"),
        ("cib-bootstrap-options-dc-version", "2"),
        ("cib-bootstrap-options-cluster-infrastructure", "corosync"),
    ]
    assert [each.get("id") for each in root.iter("cluster_property_set", "node")] == [
        "1",
        "cib-bootstrap-options",
    ]


@pytest.mark.parametrize(
    ("rows", "is_down", "is_primary"),
    [
        ([history_row("stop")], True, False),
        ([history_row("stop", rc=1)], False, False),
        ([history_row("monitor", rc=7)], True, False),
        ([history_row("monitor", rc=8)], False, True),
        ([history_row("monitor", rc=7, interval_ms=5)], False, False),
        ([history_row("monitor", rc=7, target_rc=7, interval_ms=5)], True, False),
        ([history_row("start", rc=8)], False, False),
        (
            [
                history_row("stop"),
                history_row("promote", call_id=-1, outcome=OperationOutcome.PENDING),
            ],
            False,
            True,
        ),
    ],
)
def test_last_row_says_whether_a_resource_is_stopped_or_promoted(rows, is_down, is_primary):
    assert (is_stopped(rows), is_promoted(rows)) == (is_down, is_primary)


@pytest.mark.parametrize(
    ("value", "change", "expected"),
    [
        ("5", "+=-2", "3"),
        ("5", "+=x", "+=x"),
        ("5", "123", "123"),
        ("INFINITY", "+=-1", "INFINITY"),
        ("999999", "+=5", "INFINITY"),
        ("text", "++", "1"),
    ],
)
def test_counter_takes_only_well_formed_steps_and_stops_at_infinity(value, change, expected):
    assert counted(value, change) == expected


def test_stamp_keeps_the_layout_of_the_document():
    inside = b"\n  <configuration>\n    <nodes/>\n  </configuration>\n"
    assert inside in stamp(b"<cib>" + inside + b"</cib>", b"<cib/>", ORIGIN, 0)
