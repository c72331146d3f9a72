"""The engine on a made-up Corosync: what it tells, what it sends, how it comes back."""

import asyncio
import os
import random
from collections.abc import Awaitable, Callable
from typing import TypeVar

import pytest
from corosync_in_memory import CorosyncInMemory, MemoryConnection, node_list

from paceline.adapters.corosync import engine as engine_module
from paceline.adapters.corosync.engine import CorosyncEngine
from paceline.adapters.corosync.framing import pack
from paceline.adapters.corosync.library import CorosyncError, Result
from paceline.model.errors import UnreachableError
from paceline.ports.engine import ENTRY_BYTES_MAX
from paceline.replica.events import (
    Delivered,
    Departure,
    EngineConnected,
    EngineEvent,
    EngineLost,
    GroupChanged,
    NodesConfigured,
    QuorumChanged,
    RingChanged,
    RingId,
)

LARGE = random.Random(1).randbytes(300_000)
"""It does not compress, takes several frames, and is packed and unpacked in a thread."""
FRAMES = 5
RING = RingId(1, 8)
EventT = TypeVar("EventT")


class Member:
    """An engine, and what it told."""

    def __init__(self) -> None:
        self.events: list[EngineEvent | NodesConfigured] = []
        self.engine = CorosyncEngine(self.events.append)

    def entries(self) -> list[bytes]:
        return [each.payload for each in self.events if isinstance(each, Delivered)]

    def told(self, kind: type[EventT]) -> list[EventT]:
        return [each for each in self.events if isinstance(each, kind)]


Story = Callable[[CorosyncInMemory, Member], Awaitable[None]]


async def until(condition: Callable[[], bool]) -> None:
    """Give the loop turns until the condition holds."""
    async with asyncio.timeout(60):
        while not condition():  # noqa: ASYNC110  # the engine tells events, not conditions
            await asyncio.sleep(0.001)


@pytest.fixture
def play(monkeypatch: pytest.MonkeyPatch) -> Callable[[Story], None]:
    """Return what plays a story with one member that is connected."""
    corosync = CorosyncInMemory()
    monkeypatch.setattr(engine_module, "Connection", corosync.connect)

    def play(story: Story) -> None:
        async def played() -> None:
            member = Member()
            member.engine.start()
            await until(lambda: any(isinstance(each, GroupChanged) for each in member.events))
            await story(corosync, member)
            member.engine.close()

        asyncio.run(played())

    return play


Play = Callable[[Story], None]


def test_connection_nodes_and_group_are_told_in_this_order(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        connected, nodes, group = member.events
        assert connected == EngineConnected(address=corosync.joined[0].address)
        assert nodes == corosync.nodes.configured == member.engine.nodes()
        assert isinstance(group, GroupChanged) and group.joined == group.members
        assert member.engine.local_node() == (1, "node1")
        assert member.engine.token_ms() == 1234
        assert not member.engine.is_away
        assert member.engine.internals()["engine"] == "connected"

    play(story)


def test_entries_come_to_all_in_one_order_large_ones_too(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        other = Member()
        other.engine.start()
        await until(lambda: len(member.told(GroupChanged)) == 2 and bool(other.told(GroupChanged)))
        for payload in (b"before", LARGE, b"after"):
            assert member.engine.send(payload)
            assert other.engine.send(payload + b"!")
        await until(lambda: len(member.entries()) == len(other.entries()) == 6)
        assert member.entries() == other.entries()
        assert [one for one in member.entries() if one[-1:] != b"!"] == [b"before", LARGE, b"after"]
        assert member.engine.is_drained()
        other.engine.close()
        await until(lambda: len(member.told(GroupChanged)) == 3)
        assert [how for _, how in member.told(GroupChanged)[-1].left] == [Departure.LEFT]

    play(story)


def test_nothing_overtakes_an_entry_that_is_still_being_unpacked(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        first = corosync.joined[0]
        first.is_held = True
        member.engine.send(LARGE)
        await until(lambda: len(first.waiting) == FRAMES)
        assert not member.engine.is_drained()
        first.tell(lambda: first.callbacks.cpg.ring(RING, ()))
        first.is_held = False
        await until(lambda: bool(member.told(RingChanged)))
        assert [type(each) for each in member.events[-2:]] == [Delivered, RingChanged]

    play(story)


def test_entry_is_sent_again_to_all_when_someone_joins_in_its_midst(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        first = corosync.joined[0]
        first.is_held = True
        member.engine.send(LARGE)
        await until(lambda: len(first.waiting) == FRAMES)
        frames = [first.waiting.popleft() for _ in range(FRAMES)]
        first.waiting.extend(frames[:2])
        corosync.tell_group(joined=(first.address,))
        first.waiting.extend(frames[2:])
        first.is_held = False
        await until(lambda: bool(member.entries()))
        member.engine.send(b"after")
        await until(lambda: b"after" in member.entries())
        assert member.entries() == [LARGE, b"after"]
        assert int(member.engine.internals()["frames-dropped"]) == FRAMES - 2

    play(story)


def test_what_is_no_entry_is_dropped_and_counted(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        first = corosync.joined[0]
        first.multicast(b"stranger")
        altered = bytearray(pack(b"entry").frame(1, 0))
        altered[-1] ^= 1
        first.multicast(bytes(altered))
        large = pack(LARGE)
        for index in range(FRAMES):
            altered = bytearray(large.frame(2, index))
            altered[-1] ^= 1
            first.multicast(bytes(altered))
        member.engine.send(b"entry")
        await until(lambda: bool(member.entries()))
        assert member.entries() == [b"entry"]
        figures = member.engine.internals()
        assert (figures["frames-dropped"], figures["entries-dropped"]) == ("1", "2")

    play(story)


def test_busy_corosync_is_tried_again(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        corosync.is_busy = True
        assert member.engine.send(b"one")
        assert member.engine.internals()["entries-to-send"] == "1"
        corosync.is_busy = False
        await until(lambda: member.entries() == [b"one"])
        assert int(member.engine.internals()["send-retries"]) >= 1
        assert member.engine.internals()["entries-to-send"] == "0"

    play(story)


def test_too_large_entry_is_refused(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        with pytest.raises(ValueError, match="is larger than"):
            member.engine.send(bytes(ENTRY_BYTES_MAX + 1))

    play(story)


@pytest.mark.parametrize("by_sending", [False, True])
def test_lost_corosync_is_told_once_and_found_again(play: Play, by_sending: bool) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        first = corosync.joined[0]
        if by_sending:
            corosync.is_away = first.is_broken = True
            member.engine.send(b"lost")
        else:
            corosync.break_down()
        await until(lambda: bool(member.told(EngineLost)))
        assert member.engine.is_away
        assert member.engine.token_ms() == 0
        assert member.engine.is_drained()
        assert member.engine.send(b"for a ring that is no more")
        assert member.engine.nodes() == corosync.nodes.configured, "what it had last"
        with pytest.raises(UnreachableError, match="Corosync is not running"):
            member.engine.local_node()
        tried = corosync.attempts
        await until(lambda: corosync.attempts > tried)
        corosync.joined.clear()
        corosync.is_away = False
        await until(lambda: len(member.told(EngineConnected)) == 2)
        member.engine.send(b"back")
        await until(lambda: member.entries() == [b"back"])
        assert len(member.told(EngineLost)) == 1
        assert first.is_closed

    play(story)


def test_quorum_is_told_with_the_votes_that_count(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        first = corosync.joined[0]
        first.tell(lambda: first.callbacks.quorum(True, RING))
        await until(lambda: len(member.told(QuorumChanged)) == 1)
        corosync.votes = None
        first.tell(lambda: first.callbacks.quorum(False, RING))
        await until(lambda: len(member.told(QuorumChanged)) == 3)
        known = {"ring_id": RING, "votes": ((1, 1), (2, 1)), "is_two_node": True}
        assert member.told(QuorumChanged) == [
            QuorumChanged(is_quorate=True, quorum_votes=2, device_votes=3, **known),  # type: ignore[arg-type]
            QuorumChanged(is_quorate=False, quorum_votes=2, device_votes=3, **known),
            QuorumChanged(is_quorate=False, quorum_votes=0, device_votes=0, **known),  # type: ignore[arg-type]
        ]

    play(story)


def test_node_list_is_told_when_it_has_changed_and_was_read_whole(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        first = corosync.joined[0]

        async def change() -> None:
            reports = len(member.told(QuorumChanged))
            first.tell(lambda: first.callbacks.nodes("nodelist.node.2.name"))
            first.tell(lambda: first.callbacks.quorum(True, RING))  # Answers come in order.
            await until(lambda: len(member.told(QuorumChanged)) > reports)

        await change()
        corosync.nodes, corosync.is_reloading = node_list("node1", "node2", "node3"), True
        await change()
        assert len(member.told(NodesConfigured)) == 1
        corosync.is_reloading = False
        await change()
        assert member.told(NodesConfigured)[1:] == [corosync.nodes.configured]
        assert member.engine.nodes() == corosync.nodes.configured

    play(story)


def test_vote_of_a_removed_node_stops_counting_without_a_report_on_quorum(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        first = corosync.joined[0]
        first.tell(lambda: first.callbacks.quorum(True, RING))
        corosync.nodes = node_list("node1")
        first.tell(lambda: first.callbacks.nodes("nodelist.node.1.name"))
        await until(lambda: len(member.told(QuorumChanged)) == 2)
        told = [(each.is_quorate, each.ring_id, each.votes) for each in member.told(QuorumChanged)]
        assert told == [(True, RING, ((1, 1), (2, 1))), (True, RING, ((1, 1),))]

    play(story)


def test_entries_are_delivered_while_corosync_answers_no_request(play):
    async def story(corosync, member):
        first = corosync.joined[0]
        corosync.answering.clear()
        assert member.engine.hurry()
        first.tell(lambda: first.callbacks.quorum(True, RING))
        first.tell(lambda: first.callbacks.nodes("nodelist.node.1.name"))
        first.tell(lambda: first.callbacks.nodes("nodelist.node.1.nodeid"))
        first.tell(first.callbacks.shutdown)
        member.engine.send(b"meanwhile")
        await until(lambda: member.entries() == [b"meanwhile"])
        assert member.engine.token_ms() == 1234
        corosync.answering.set()
        await until(lambda: "veto" in corosync.answered)
        assert corosync.answered == ["runtime.force_gather", "votes", "reloading", "nodes", "veto"]

    play(story)


def test_lost_quorum_is_reported_at_once_and_no_late_answer_restores_it(play):
    async def story(corosync, member):
        corosync.form_ring()
        await until(lambda: len(member.told(QuorumChanged)) == 1)
        corosync.answering.clear()
        corosync.form_ring()
        corosync.form_ring(is_quorate=False)
        await until(lambda: len(member.told(QuorumChanged)) == 2)
        corosync.answering.set()
        await until(lambda: len(member.told(QuorumChanged)) >= 3)
        assert [each.is_quorate for each in member.told(QuorumChanged)] == [True, False, False]

    play(story)


def test_request_to_a_corosync_that_dies_loses_the_connection_once(play):
    async def story(corosync, member):
        first = corosync.joined[0]
        corosync.answering.clear()
        corosync.form_ring()
        corosync.form_ring()
        await until(lambda: not first.has_waiting())
        first.is_broken = True
        corosync.joined.clear()
        corosync.answering.set()
        await until(lambda: len(member.told(EngineConnected)) == 2)
        assert (member.told(QuorumChanged), member.told(EngineLost)) == ([], [EngineLost()])

    play(story)


def test_corosync_that_forms_a_membership_is_not_asked_for_another(play):
    async def story(corosync, member):
        corosync.is_busy = True
        assert not member.engine.hurry()

    play(story)


def test_pulse_that_meets_a_full_send_queue_keeps_the_connection(play, monkeypatch):
    asked = []

    def refuse(_connection, key):
        asked.append(key)
        raise CorosyncError("cmap_get", Result.TRY_AGAIN)

    async def story(_corosync: CorosyncInMemory, member: Member) -> None:
        await until(lambda: len(asked) > 1)
        assert not member.told(EngineLost)

    monkeypatch.setattr(MemoryConnection, "number", refuse)
    monkeypatch.setattr("paceline.adapters.corosync.pulse.BEAT_MS", 1)
    play(story)


def test_closing_returns_although_corosync_does_not_answer(play, monkeypatch):
    monkeypatch.setattr(engine_module, "LEAVE_SECONDS_MAX", 0.01)

    async def story(corosync, member):
        first = corosync.joined[0]
        corosync.answering.clear()
        member.engine.hurry()
        member.engine.close()
        assert not first.is_closed, "a request still uses it"
        corosync.answering.set()
        await until(lambda: first.is_closed)

    play(story)


def test_node_that_is_not_in_its_own_list_has_no_name(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        first = corosync.joined[0]
        first.node_id = 7  # type: ignore[assignment]
        with pytest.raises(UnreachableError, match="does not list the local node id 7"):
            member.engine.local_node()

    play(story)


def test_before_corosync_is_there_nothing_is_known(monkeypatch: pytest.MonkeyPatch) -> None:
    corosync = CorosyncInMemory()
    corosync.is_away = True
    monkeypatch.setattr(engine_module, "Connection", corosync.connect)

    async def story() -> None:
        member = Member()
        assert not member.engine.is_away, "it was not tried yet"
        member.engine.start()
        await until(lambda: corosync.attempts >= 2)
        assert member.engine.is_away
        with pytest.raises(UnreachableError, match="cannot connect to Corosync"):
            member.engine.nodes()
        member.engine.close()
        tried = corosync.attempts
        await asyncio.sleep(0.2)
        assert corosync.attempts <= tried + 1, "who has closed does not try again"
        assert member.events == []

    asyncio.run(story())


def test_what_waited_for_a_lost_corosync_is_dropped(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, member: Member) -> None:
        corosync.is_busy = True
        member.engine.send(b"for a ring that is no more")
        corosync.break_down()
        await until(lambda: bool(member.told(EngineLost)))
        assert member.engine.internals()["entries-to-send"] == "0"

    play(story)


def test_who_closes_while_he_is_let_in_leaves_again_and_tells_nothing(play: Play) -> None:
    async def story(corosync: CorosyncInMemory, _member: Member) -> None:
        late = Member()
        late.engine.start()
        while len(corosync.joined) < 2:
            os.sched_yield()  # its thread connects, and the loop does not hear of it yet
        connection = corosync.joined[1]
        late.engine.close()
        await until(lambda: connection.is_closed)
        assert (len(corosync.joined), late.events) == (1, [])

    play(story)
