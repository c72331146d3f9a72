"""What the daemon counts of its ring: pauses and loss, but no node that was really away."""

from collections.abc import Callable
from pathlib import Path

import pytest

from paceline.adapters.corosync.ring_sampler import BEAT_MS, FILE_NAME, Lookout, Ticks, read_record
from paceline.model.corosync.ring_record import LinkSeen, RingRecord, Seen, added


class Ring:
    """A Corosync with one other node, and who watches it."""

    def __init__(self, link_count: int = 1) -> None:
        self.now_ms = self.breaks = self.reads = 0
        self.link_count, self.dead_links = link_count, set()
        self.pings = self.pongs = 1
        self.members = (2,)
        self.seen = Seen()
        self.lookout = Lookout(self, lambda: self.now_ms, Ticks(0, 0, 0))

    def go(self, beats: int, *, is_heard: bool = True) -> None:
        for _ in range(beats):
            self.now_ms += BEAT_MS
            self.pings, self.pongs = self.pings + 1, self.pongs + is_heard
            self.lookout.beat()
            if self.lookout.is_due:
                ticks = Ticks(whole=self.now_ms, idle=0, stolen=self.now_ms // 10)
                self.seen = added(self.seen, self.lookout.end_period(ticks))

    def change(self, *members: int) -> None:
        self.members, self.breaks = members, self.breaks + 1

    def timer_ms(self, name: str) -> int:
        return 200

    def of_ring(self, name: str) -> int:
        return self.breaks

    def packets_received(self, link: LinkSeen) -> Callable[[], int]:
        def read() -> int:
            self.reads += 1
            return 1 if link.link in self.dead_links else self.pongs

        return read

    def others(self) -> tuple[int, ...]:
        return self.members

    def links(self) -> tuple[LinkSeen, ...]:
        return tuple(
            LinkSeen(node_id=node_id, link=link, pings=self.pings, pongs=self.pongs)
            for node_id in self.members
            for link in range(self.link_count)
        )


def test_load_and_loss_are_counted() -> None:
    ring = Ring()
    for _ in range(10):
        ring.go(9)
        ring.go(1, is_heard=False)
    link = LinkSeen(node_id=2, link=0, pings=100, pongs=90)
    assert ring.seen == Seen(watched_ms=10_000, busy_ms=10_000, stolen_ms=1000, links=(link,))


def test_second_link_is_asked_only_while_the_first_is_silent() -> None:
    ring = Ring(link_count=2)
    ring.go(1)
    ring.reads = 0
    ring.go(50)
    assert ring.reads == 50
    ring.dead_links = {0}
    ring.go(200)
    assert ring.seen.silences == {}


def test_silence_on_two_links_is_as_long_as_on_one() -> None:
    rings = Ring(link_count=1), Ring(link_count=2)
    for ring in rings:
        ring.go(20)
        ring.go(7, is_heard=False)
        ring.go(20)
    assert [ring.seen.silences for ring in rings] == [{600: 1}, {600: 1}]


def test_standstill_is_noted_at_once() -> None:
    ring = Ring()
    ring.now_ms += 333
    ring.go(1)
    assert ring.seen.standstills == {440: 1}


@pytest.mark.parametrize(
    ("until_lost", "until_back", "silences"),
    [(7, 23, {2900: 1}), (0, 30, {}), (7, 300, {})],
    ids=["false alarm", "goodbye", "crash"],
)
def test_silence_counts_when_the_node_lived(
    until_lost: int, until_back: int, silences: dict[int, int]
) -> None:
    ring = Ring()
    ring.go(90)
    ring.go(until_lost, is_heard=False)
    ring.change()
    ring.go(until_back, is_heard=False)
    ring.change(2)
    ring.go(300)
    assert ring.seen.silences == silences
    assert [link.lost for link in ring.seen.links] == [0]


@pytest.mark.parametrize("content", ["", "{", '{"days": 1}', '{"format": 2, "days": {"1": {}}}'])
def test_record_begins_anew_when_it_cannot_be_read(tmp_path: Path, content: str) -> None:
    (tmp_path / FILE_NAME).write_text(content)
    assert read_record(tmp_path) == RingRecord()
