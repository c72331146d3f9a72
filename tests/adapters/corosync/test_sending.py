"""The way out to a Corosync that takes nothing."""

import asyncio
import random
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from paceline.adapters.corosync import sending
from paceline.adapters.corosync.framing import Reassembler, unpack
from paceline.adapters.corosync.sending import BLOCKED_SECONDS_MIN, SendQueue
from paceline.model.identifiers import NodeId
from paceline.replica.events import MemberAddress

ME = MemberAddress(node_id=NodeId(1), pid=1)
LARGE = random.Random(1).randbytes(150_000)
"""It does not compress: three frames."""


class Ring:
    """A Corosync that takes so many frames, and a queue before it."""

    def __init__(self, loop: asyncio.AbstractEventLoop, threads: ThreadPoolExecutor) -> None:
        self.loop, self.room = loop, 1000
        self.frames: list[bytes] = []
        self.errors: list[Exception] = []
        self.queue = SendQueue(loop, threads, self._take, self.errors.append)

    def _take(self, frame: bytes) -> bool:
        if len(self.frames) >= self.room:
            return False
        self.frames.append(frame)
        return True

    def entries(self) -> list[bytes | None]:
        """Return the entries that all frames together make."""
        reassembler = Reassembler()
        found = [reassembler.accept(ME, frame) for frame in self.frames]
        return [unpack(entry) for entry in found if entry is not None]


@pytest.fixture
def ring(monkeypatch: pytest.MonkeyPatch) -> Iterator[Ring]:
    """Return a ring with room for all. A busy machine must not end a turn early."""
    monkeypatch.setattr(sending, "TURN_SECONDS_MAX", 60)
    loop = asyncio.new_event_loop()
    with ThreadPoolExecutor(1) as threads:
        yield Ring(loop, threads)
    loop.close()


def test_nothing_follows_a_large_entry_before_it_came_back(ring: Ring) -> None:
    for payload in (b"one", LARGE, b"two"):
        assert ring.queue.put(payload)
    assert (len(ring.frames), len(ring.queue)) == (4, 2)
    ring.queue.turn()
    assert len(ring.frames) == 4
    ring.queue.came_back()
    ring.queue.turn()
    assert ring.entries() == [b"one", LARGE, b"two"]
    assert len(ring.queue) == 0
    ring.queue.came_back()  # of an entry that an earlier life sent


def test_large_entry_begins_again_when_someone_missed_its_beginning(ring: Ring) -> None:
    ring.room = 2
    ring.queue.put(LARGE)
    ring.queue.came_back()
    assert len(ring.queue) == 1, "it is not even gone yet"
    ring.queue.someone_joined(is_partly_delivered=False)
    ring.room = 3
    ring.queue.turn()
    assert ring.entries() == [LARGE]
    ring.queue.someone_joined(is_partly_delivered=True)
    ring.room = 1000
    ring.queue.turn()
    assert ring.entries() == [LARGE, LARGE]
    assert len(ring.frames) == 6


def test_queue_has_its_limits(ring: Ring, monkeypatch: pytest.MonkeyPatch) -> None:
    ring.room = 0
    monkeypatch.setattr(sending, "QUEUE_ENTRIES_MAX", 3)
    monkeypatch.setattr(sending, "QUEUE_BYTES_MAX", 10)
    assert ring.queue.put(b"x" * 11), "one always has a place"
    assert not ring.queue.put(b"x")
    ring.room = 1
    ring.queue.turn()
    ring.room = 1
    assert [ring.queue.put(b"xxx") for _ in range(4)] == [True, True, True, False]
    ring.room = 3
    ring.queue.turn()
    assert len(ring.queue) == 1
    assert not ring.queue.put(b"x" * 8)
    assert ring.queue.put(b"x" * 7)


def test_error_is_told_later_and_nothing_is_sent_after_it(ring: Ring) -> None:
    def fail(_frame: bytes) -> bool:
        raise OSError("gone")

    ring.queue._multicast = fail
    assert ring.queue.put(b"one")
    assert ring.errors == []
    assert ring.queue.put(b"two"), "what is closed takes everything"
    ring.loop.call_later(0.01, ring.loop.stop)
    ring.loop.run_forever()
    assert [str(error) for error in ring.errors] == ["gone"]


def test_closed_queue_does_not_try_again(ring: Ring) -> None:
    ring.room = 0
    ring.queue.put(b"one")
    assert ring.queue.try_again_count == 1
    ring.queue.close()
    ring.room = 1000
    ring.loop.call_later(0.02, ring.loop.stop)
    ring.loop.run_forever()
    assert (ring.frames, len(ring.queue)) == ([], 0)


def test_refused_entry_is_tried_again_by_itself(ring: Ring) -> None:
    ring.room = 0
    ring.queue.put(b"one")
    ring.room = 1
    ring.loop.call_later(0.05, ring.loop.stop)
    ring.loop.run_forever()
    assert ring.entries() == [b"one"]


def test_a_corosync_that_takes_nothing_for_long_is_told_once_and_so_is_its_end(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    now, is_taking = [0.0], [False]
    told: list[bool] = []
    monkeypatch.setattr(sending.time, "monotonic", lambda: now[0])
    loop = asyncio.new_event_loop()
    with ThreadPoolExecutor(1) as threads:
        queue = SendQueue(loop, threads, lambda frame: is_taking[0], print, told.append)
        queue.put(b"entry")
        now[0] += BLOCKED_SECONDS_MIN - 1
        queue.turn()
        assert told == []
        now[0] += 1
        queue.turn()
        queue.turn()
        assert told == [True]
        is_taking[0] = True
        queue.turn()
        assert told == [True, False] and not len(queue)
        queue.close()
    loop.close()


def test_loop_gets_its_turn_when_sending_has_taken_its_time(
    ring: Ring, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sending, "TURN_SECONDS_MAX", -1)
    ring.queue.put(b"one")
    assert ring.frames == []
    monkeypatch.setattr(sending, "TURN_SECONDS_MAX", 60)
    ring.loop.run_until_complete(asyncio.sleep(0.01))
    assert ring.entries() == [b"one"]
