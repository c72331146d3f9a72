"""How Hellos become a view in the log: who is waited for, left out, or brought up to date."""

import zlib

import pytest
from msgspec.structs import replace
from replica_ledger import IDS, Ledger, address, history_row
from replica_plans import DUMMY, action, fence

from paceline.model.activation import Activation
from paceline.replica.events import Departure, GroupChanged, QuorumChanged, RingChanged, RingId
from paceline.replica.log.durability import pick_base
from paceline.replica.log.entries import (
    ConfirmedOff,
    Durable,
    FenceWanted,
    FencingForgotten,
    Guarded,
    Left,
    Lineage,
    Owned,
    Ping,
    SeenDeadline,
    Suspect,
    TicketSet,
    Transfer,
    Vouched,
    decode_entry,
    encode_entry,
    unpack,
)
from paceline.replica.log.happenings import (
    CopiesAwaited,
    EpochRaised,
    HelloWanted,
    MemberDropped,
    TransferWanted,
    ViewClosed,
    ViewEstablished,
    ViewOpened,
)
from paceline.replica.log.journal_records import decode_record
from paceline.replica.log.tables import (
    Cell,
    State,
    Table,
    Undo,
    decode_photograph,
    encode_photograph,
)
from paceline.replica.member.views.local_word import CorosyncCallbacks

ALL = tuple(IDS)
MEMBERS = tuple(map(address, ALL))


def forming(ledger=None, names=ALL, **said):
    """Let a new group begin; the members in `said` say Hello, with these changes."""
    ledger = ledger or Ledger()
    ledger.log.group_changed(tuple(map(address, names)))
    for name, more in said.items():
        ledger.deliver(ledger.hello(name, names, **more), name)
    return ledger


def suspect(ledger, sender, target, members=MEMBERS):
    ledger.deliver(Suspect(target=address(target), members=members), sender)
    return bool(ledger.told(MemberDropped))


@pytest.mark.parametrize(
    ("more", "is_same"),
    [
        ({}, True),
        ({"ring_id": RingId(1, 12)}, False),
        ({"ring_nodes": (1, 2, 3, 4)}, False),
        ({"is_quorate": False}, False),
        ({"incarnation": 2}, False),
    ],
)
def test_view_ends_only_when_a_member_says_something_else(more, is_same):
    ledger = Ledger()
    before = ledger.log.view
    ledger.deliver(ledger.hello("n2", ALL, **more), "n2")
    assert (ledger.log.view is before, bool(ledger.told(ViewClosed))) == (is_same, not is_same)
    assert (ledger.log.view is None) is ("ring_id" in more or "ring_nodes" in more)


def test_members_that_only_continue_keep_their_state_and_raise_the_epoch():
    ledger = Ledger()
    stale = {
        name: ledger.hello(
            name,
            ALL,
            promised=0,
            lineage=Lineage(),
            position=IDS[name],
            owned=Owned(),
            activations=(Activation(resource="old", agent=DUMMY),),
        )
        for name in ALL
    }
    ledger.run("start", "A", "n2")
    for name, hello in stale.items():
        ledger.deliver(replace(hello, ring_id=RingId(1, 12)), name)
    assert not ledger.told(ViewEstablished)[0].was_replaced and ledger.wants_plan
    assert (ledger.rows("n2"), ledger.records(), ledger.state.core.value.promised) == (
        ["A_last_0"],
        ["A n2 Started"],
        2,
    )


def test_view_is_opened_once_when_a_majority_has_promised_its_epoch():
    ledger = Ledger()
    ledger.view("n1", "n2", is_opened=False)
    core, opened = ledger.state.core.value, []
    assert (core.electorate, ledger.log.behind()) == ((1, 2, 3), ALL)
    for name, promised in (
        ("n1", core.promised),
        ("n2", core.promised - 1),
        ("n2", core.promised),
        ("n2", core.promised),
    ):
        ledger.send(Durable, name, lineage=core.lineage, promised=promised)
        opened.append((len(ledger.told(ViewOpened)), len(ledger.told(EpochRaised))))
    assert opened == [(0, 0), (0, 0), (1, 1), (0, 0)]
    assert (ledger.state.core.value.electorate, ledger.state.core.value.lineage.epoch) == (
        (1, 2),
        2,
    )
    ledger.view("n1")
    assert (ledger.state.core.value.promised, ledger.log.behind()) == (2, ())


def test_nodes_that_left_or_are_off_are_not_behind():
    ledger = Ledger()
    ledger.send(Left, "n3", node="n3")
    ledger.view("n1", "n2", is_opened=False)
    assert ledger.log.behind() == ("n1", "n2")
    ledger = Ledger("n1", "n2")
    ledger.send(ConfirmedOff, target="n3")
    ledger.send(Durable, lineage=ledger.state.core.value.lineage, promised=1)
    assert ledger.log.behind() == ("n2",)
    assert forming(ledger).log.behind() == ("n1", "n2")


def test_plan_of_a_closed_view_is_halted_and_gone_in_the_next():
    ledger = Ledger()
    ledger.plan(action(1, "stop", "A", "n2"), action(2, "start", "A", "n3", after=(1,)))
    run = ledger.log.plans.run
    assert forming(ledger).log.plans.run.is_halted.value
    ledger.view(*ALL)
    ledger.finish("stop")
    assert (ledger.log.plans.run, ledger.flying(), run.actions) == (None, [], {})


def test_member_that_is_left_out_has_no_say_until_all_have_said_hello_again():
    ledger = Ledger()
    assert [suspect(ledger, sender, "n3") for sender in ("n1", "n1", "n2", "n2")] == [
        False,
        False,
        True,
        False,
    ]
    assert ledger.log.view.nodes == ("n1", "n2") and ledger.log.own_view("n3") is None
    assert ledger.send(Ping, "n3", nonce=1, wants_answer=True) == "not-in-view"
    assert ledger.log.holding_up(address("n1")) == ()
    ledger.deliver(ledger.hello("n3", ALL), "n3")
    assert ledger.told(HelloWanted) and ledger.told(ViewClosed)
    assert ledger.log.holding_up(address("n1")) == MEMBERS[1:]
    for name in ALL:
        ledger.deliver(
            ledger.hello(name, ALL, owned=Owned(history=((name, (history_row("start"),)),))), name
        )
    assert ledger.log.view is None, "equal Hellos may be older than the view that n3 has missed"
    (wanted,) = ledger.told(TransferWanted)
    ledger.deliver(Transfer(view=wanted.view, state=wanted.state))
    assert (ledger.log.view.nodes, ledger.rows("n3")) == (ALL, ["A_last_0"])


def test_member_that_the_others_left_out_has_no_view():
    ledger = Ledger()
    assert [suspect(ledger, sender, "n1") for sender in ("n2", "n3")] == [False, True]
    assert ledger.log.view is None


def test_suspicion_counts_only_among_members_of_the_same_group_and_until_the_target_speaks():
    ledger = forming(n1={}, n2={})
    assert not suspect(ledger, "n1", "n3")
    assert not suspect(ledger, "n2", "n3", MEMBERS[1:])
    assert not suspect(ledger, "n3", "n3")
    ledger.deliver(ledger.hello("n3", ALL), "n3")
    assert not suspect(ledger, "n2", "n3")
    forming(ledger, n1={}, n2={})
    assert not suspect(ledger, "n1", "n3")
    pair = MEMBERS[:2]
    forming(ledger, ALL[:2], n1={}, n2={})
    assert not any(
        suspect(ledger, *each, pair)
        for each in (("n1", "n3"), ("n2", "n3"), ("n1", "n2"), ("n3", "n2"))
    )


@pytest.mark.parametrize(
    ("said", "senders", "is_left_out"),
    [
        ({"n1": {"is_quorate": False, "quorum_votes": 3}}, ["n1"], True),
        (
            {"n1": {"is_quorate": False, "quorum_votes": 3}, "n2": {"is_quorate": False}},
            ["n1"],
            False,
        ),
        ({"n1": {"is_quorate": False, "quorum_votes": 3}, "n3": {}}, ["n1"], True),
        ({"n1": {"quorum_votes": 3}}, ["n1"], False),
        ({}, ["n1", "n2"], False),
    ],
)
def test_minority_leaves_a_daemon_out_only_if_all_that_spoke_agree(said, senders, is_left_out):
    ledger = forming(**said)
    assert [suspect(ledger, sender, "n3") for sender in senders][-1] is is_left_out


def test_only_members_of_another_ring_or_without_a_hello_hold_a_view_up():
    ledger = forming(n2={}, n3={"ring_id": RingId(1, 12)})
    assert ledger.log.holding_up(address("n1")) == ()
    ledger.deliver(ledger.hello("n1", ALL))
    assert ledger.log.holding_up(address("n1")) == (address("n3"),)


@pytest.mark.parametrize(
    ("more", "is_quorate"),
    [
        ({"votes": ()}, True),
        ({"votes": (), "quorum_votes": 3}, False),
        ({"votes": ((1, 0), (2, 0), (3, 1)), "quorum_votes": 0}, False),
        ({"quorum_votes": 3, "device_votes": 1}, True),
    ],
)
def test_votes_are_counted_as_the_lowest_member_has_them(more, is_quorate):
    assert forming(names=ALL[:2], n1=more, n2={}).log.view.is_quorate is is_quorate


def test_awaited_copy_is_announced_once_and_a_member_can_vouch_for_it():
    ledger = Ledger()
    alone = {"is_quorate": True, "quorum_votes": 1, "electorate": (1, 2, 3)}
    forming(ledger, ("n1",), n1=alone)
    assert (
        ledger.told(CopiesAwaited) == [CopiesAwaited(nodes=("n2", "n3"))]
        and ledger.log.behind() == ()
    )
    ledger.deliver(ledger.hello("n1", ("n1",), **alone))
    assert not ledger.told(CopiesAwaited) and ledger.log.hellos.find_node_id("n3") == 3
    ledger.deliver(Vouched(target=2, members=MEMBERS[:1]), "n3")
    ledger.deliver(Vouched(target=3, members=MEMBERS[:1]))
    assert ledger.log.awaited == ("n2",)
    assert forming(ledger).log.awaited == ()


def newer_state(configuration=b"<cib newer=''/>", version="9.0.view"):
    """Return a state with something in each table."""
    ledger = Ledger()
    ledger.take()
    ledger.plan(
        action(1, "start", "A", "n2"),
        replace(action(2, "stop", "B", "n3"), lock_ms=5),
        action(3, "start", "A", "n3"),
        fence(4, "n3"),
    )
    ledger.set("n2", ping="1")
    ledger.send(TicketSet, ticket="T", values=(), is_removed=False)
    ledger.send(Guarded, node="n1", reset_ms=5)
    ledger.report("n2", node="elsewhere", rows=(history_row("start"),))
    ledger.state.configuration.value = configuration
    ledger.state.update_core(lineage=Lineage(epoch=9), version=version)
    return ledger.state


def without_positions(state):
    """Adopting gives flights a new position, and empty histories do not matter."""
    rows = {node: table.values() for node, table in state.history.items() if len(table)}
    return state.digest(), rows, state.flights.keys(), state.reporters.items(), state.answers.keys()


def test_adopted_state_replaces_every_table():
    full, empty = newer_state(), State(b"")
    copy = State(b"")
    copy.adopt(decode_photograph(encode_photograph(full.photograph())))
    assert without_positions(copy) == without_positions(full)
    copy.adopt(empty.photograph())
    assert without_positions(copy) == without_positions(empty)
    assert State(b"<one/>").digest() != State(b"<two/>").digest()


@pytest.mark.parametrize(
    ("forced", "version", "is_kept"),
    [(0, "9.0.view", False), (1, "9.0.view", True), (1, "0.0+1.mine", False)],
)
def test_member_that_is_behind_takes_the_newest_state_and_keeps_only_what_it_loses(
    forced, version, is_kept
):
    state = newer_state(version=version)
    ledger = forming(
        n1={"lineage": Lineage(forced=forced)}, n2={"lineage": Lineage(epoch=9)}, n3={}
    )
    ledger.state.update_core(version="0.0+1.mine" if forced else "0.0")
    assert not ledger.told(TransferWanted) and ledger.log.holding_up(address("n1")) == (
        address("n2"),
    )
    assert ledger.log.holding_up(address("n2")) == ()
    transfer = Transfer(
        view=ledger.log.hellos.find_proposal().view, state=encode_photograph(state.photograph())
    )
    assert ledger.deliver(replace(transfer, view="other"), "n2") == "view-moved"
    ledger.deliver(transfer, "n2")
    (established,) = ledger.told(ViewEstablished)
    assert (
        established.was_replaced,
        bool(established.superseded),
        bool(established.why_superseded),
    ) == (True, is_kept, is_kept)
    assert (ledger.state.configuration.value, ledger.state.core.value.promised) == (
        state.configuration.value,
        10,
    )
    assert (
        ledger.deliver(transfer, "n2") == "view-moved"
        and ledger.log.holding_up(address("n1")) == ()
    )


@pytest.mark.parametrize(
    ("more", "is_sent_again"), [({}, False), ({"position": 1}, True), ({"incarnation": 2}, True)]
)
def test_state_is_sent_again_only_when_a_repeated_hello_changes_who_needs_what(more, is_sent_again):
    ledger = forming(n1={}, n2={}, n3={"position": 0})
    assert ledger.told(TransferWanted)
    ledger.deliver(ledger.hello("n3", ALL, **{"position": 0, **more}), "n3")
    assert bool(ledger.told(TransferWanted)) is is_sent_again


def test_transfer_for_a_group_that_has_changed_is_refused():
    ledger = forming(n1={}, n2={}, n3={"position": 0})
    (wanted,) = ledger.told(TransferWanted)
    forming(ledger, n1={})
    assert ledger.deliver(Transfer(view=wanted.view, state=wanted.state)) == "view-moved"
    assert ledger.log.holding_up(address("n1")) == MEMBERS[1:]


def test_base_of_equal_copies_is_the_intact_one_then_the_furthest_then_the_lowest():
    ledger = Ledger()

    def base(**said):
        return pick_base([ledger.hello(name, ALL, **said.get(name, {})) for name in ALL]).node

    assert [base(), base(n1={"is_damaged": True, "position": 99}), base(n3={"position": 99})] == [
        "n1",
        "n2",
        "n3",
    ]


@pytest.mark.parametrize("error", [MemoryError, OSError])
def test_failure_of_this_machine_is_not_taken_for_a_bad_entry(monkeypatch, error):
    """The others apply the entry: to refuse it here would make the states differ."""
    ledger = Ledger()

    def fail(*_):
        raise error

    monkeypatch.setattr(ledger.state, "set_attributes", fail)
    with pytest.raises(error):
        ledger.set("n1", ping="1")


def test_table_tells_which_keys_were_touched_since_it_was_asked_last():
    table = Table(Undo())
    for key in "ab":
        table.put(key, 1)
    assert table.take_touched(is_first=False) == ("a", "b")
    table.put("c", 1)
    table.drop("a")
    table.drop("absent")
    assert table.take_touched(is_first=False) == ("c", "a")
    assert table.take_touched(is_first=True) == ("b", "c")
    table.load({"d": 1})
    assert table.take_touched(is_first=False) == ("b", "c", "d")


def test_roll_back_takes_back_only_its_own_transaction():
    undo = Undo()
    cell, table = Cell(undo, 0), Table(undo)
    undo.begin()
    cell.value = 1
    undo.commit()
    table.put("outside", 1)
    undo.roll_back()
    undo.begin()
    cell.value = 2
    table.clear()
    undo.roll_back()
    assert (cell.value, table.keys(), undo.is_open) == (1, ("outside",), False)


def test_answer_that_is_updated_counts_once_and_fencing_history_is_forgotten_by_target():
    ledger = Ledger()
    for target in ("n2", "n3"):
        ledger.send(FenceWanted, request_id=target, target=target, task="off")
        ledger.fenced(target, "off", is_done=False)
    assert ledger.state.answer_order.value == ("n2", "n3")
    ledger.send(FencingForgotten, target="n2")
    assert [each.target for each in ledger.state.fencing.value] == ["n3"]
    ledger.send(FencingForgotten, target="")
    assert ledger.state.fencing.value == ()


@pytest.mark.parametrize("decode", [decode_photograph, decode_record])
@pytest.mark.parametrize("packed", [b"not compressed", zlib.compress(b"\x01")])
def test_garbled_state_is_a_value_error(decode, packed):
    with pytest.raises(ValueError, match=r"^no "):
        decode(packed)


BODY = b"x" * 50


@pytest.mark.parametrize(
    ("flags", "body", "length"),
    [
        (0, BODY, 49),
        (2, zlib.compress(BODY), 50),
        (1, zlib.compress(BODY), 49),
        (1, zlib.compress(BODY), 51),
        (1, zlib.compress(BODY)[:-4], 50),
        (1, BODY, 50),
    ],
)
def test_body_that_is_not_what_its_frame_says_is_refused(flags, body, length):
    assert unpack(flags, body, length) is None


def test_small_entries_and_those_that_are_compressed_inside_travel_as_they_are():
    state = b"x" * 5000
    assert state in encode_entry(Transfer(view="v", state=state))
    assert b"some view" * 20 in encode_entry(SeenDeadline(view="some view" * 20))
    assert decode_entry(b"PCLN").code == "not-ours"


# Corosync's callbacks


def ring(sequence, *nodes):
    return RingChanged(ring_id=RingId(1, sequence), node_ids=nodes)


def quorum(sequence):
    return QuorumChanged(ring_id=RingId(1, sequence), is_quorate=True, quorum_votes=2)


def settled_word():
    word = CorosyncCallbacks()
    word.connect(address("n1"))
    word.take_group(GroupChanged(members=MEMBERS[:2]))
    word.take_ring(ring(8, 1, 2))
    word.take_quorum(quorum(8))
    word.settle()
    assert word.find_report()
    return word


@pytest.mark.parametrize(
    ("method", "event", "ring_sequence"),
    [
        ("take_ring", ring(12, 1, 2), 12),
        ("take_quorum", quorum(12), 12),
        ("take_group", GroupChanged(members=MEMBERS), 8),
        (
            "take_group",
            GroupChanged(members=MEMBERS[:1], left=((MEMBERS[1], Departure.NODE_DOWN),)),
            8,
        ),
    ],
)
def test_one_new_callback_is_not_said_until_the_others_fit_or_have_had_their_time(
    method, event, ring_sequence
):
    word = settled_word()
    getattr(word, method)(event)
    assert word.find_report() is None
    word.settle()
    assert word.find_report().ring_id.sequence == ring_sequence
    word.take_ring(ring(16, 1, 2, 3))
    word.take_quorum(quorum(16))
    assert word.find_report()


@pytest.mark.parametrize(
    "event",
    [
        GroupChanged(members=MEMBERS[:2], left=((MEMBERS[2], Departure.NODE_DOWN),)),
        GroupChanged(members=MEMBERS[:2], left=((MEMBERS[1], Departure.NODE_DOWN),)),
    ],
    ids=["ring-came-first", "back-already"],
)
def test_loss_of_a_node_is_said_at_once_when_the_ring_fits_already(event):
    word = settled_word()
    word.take_group(event)
    assert word.find_report()


@pytest.mark.parametrize("missing", ["group", "ring", "quorum"])
def test_nothing_of_the_old_connection_is_said_after_a_reconnect(missing):
    word = settled_word()
    word.connect(address("n1"))
    assert word.find_report() is None and not word.is_quorate
    for kind, event in {
        "group": GroupChanged(members=MEMBERS[:2]),
        "ring": ring(8, 1, 2),
        "quorum": quorum(8),
    }.items():
        if kind != missing:
            getattr(word, f"take_{kind}")(event)
    word.settle()
    assert word.find_report() is None


def test_equal_hellos_after_an_exclusion_need_a_transfer():
    ledger = Ledger()
    assert [suspect(ledger, sender, "n3") for sender in ("n1", "n2")] == [False, True]
    for name in ("n3", *ALL):
        ledger.deliver(ledger.hello(name, ALL), name)
    assert ledger.told(TransferWanted)
