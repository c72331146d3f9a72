"""A node counts as silent when one of its links has received nothing for long enough."""

import errno
import threading

from tests.daemon.test_driver import FakeClock

from paceline.adapters.corosync import ring_sampler
from paceline.adapters.corosync.link_silence import PING_MARGIN_MS, RENEW_MS, LinkSilence
from paceline.model.address_probe import SILENT_MS_MIN
from paceline.model.errors import UnreachableError

LOOK_MS = 100


class Ring:
    """A Corosync with two links to node 2, and one to node 3."""

    def __init__(self, ping_ms=200):
        self.now_ms, self.ping_ms, self.reports = 0, ping_ms, []
        self.packets = {(2, 0): 0, (2, 1): 0, (3, 0): 0}
        self.silence = LinkSilence(lambda: self.now_ms, lambda x: self.reports.append(x.silent))
        self.silence.node_ids = (2,)
        self.go(LOOK_MS)

    def go(self, duration_ms, *, dead=()):
        for _ in range(duration_ms // LOOK_MS):
            self.now_ms += LOOK_MS
            for link in self.packets.keys() - set(dead):
                self.packets[link] += 1
            self.silence.look(self)

    def link_numbers(self):
        return sorted({link for _, link in self.packets})

    def timer_ms(self, name):
        return self.ping_ms

    def packets_received(self, link):
        return lambda: self.packets.get((link.node_id, link.link), 0)


BOTH = ((2, 0), (2, 1))


def test_silence_is_reported_once_with_its_beginning_and_ends_with_a_packet():
    ring = Ring()
    ring.go(SILENT_MS_MIN - LOOK_MS, dead=BOTH)
    assert ring.reports == []
    ring.go(LOOK_MS, dead=BOTH)
    assert ring.reports == [((2, LOOK_MS),)]
    ring.go(2 * RENEW_MS, dead=BOTH)
    ring.go(LOOK_MS)
    assert ring.reports == [((2, LOOK_MS),), ()]


def test_link_that_was_dead_before_the_watch_and_a_node_that_is_not_watched_do_not_count():
    ring = Ring()
    ring.go(2000, dead=((2, 0), (3, 0)))
    assert ring.reports == []


def test_slow_pings_lengthen_the_wait():
    ring = Ring(ping_ms=750)
    ring.go(750 + PING_MARGIN_MS - LOOK_MS, dead=BOTH)
    assert ring.reports == []
    ring.go(LOOK_MS, dead=BOTH)
    assert len(ring.reports) == 1


def test_node_without_known_links_is_never_silent():
    ring = Ring()
    ring.silence.node_ids = (4,)
    ring.go(2000)
    assert ring.reports == []


def test_new_link_counts_after_the_renewal():
    ring = Ring()
    ring.packets[2, 2] = 0
    ring.go(RENEW_MS + LOOK_MS)
    ring.go(2000, dead=((2, 2),))
    assert len(ring.reports) == 1


def test_silence_ends_with_the_connection_to_corosync():
    ring = Ring()
    ring.go(1000, dead=BOTH)
    ring.silence.forget()
    assert ring.reports[-1] == ()


def test_each_link_that_falls_silent_begins_a_new_silence():
    ring = Ring()
    ring.go(900)
    ring.go(2 * RENEW_MS, dead=((2, 0),))
    ring.go(1000, dead=BOTH)
    assert ring.reports == [((2, 1000),), ((2, 1000 + 2 * RENEW_MS),)]


def test_new_daemon_watches_before_it_records_anything(monkeypatch, tmp_path):
    ring, has_looked = Ring(), threading.Event()
    ring.close = lambda: None
    monkeypatch.setattr(ring_sampler, "RingFigures", lambda: ring)
    monkeypatch.setattr(ring_sampler, "CONNECT_MS", 3_600_000)
    monkeypatch.setattr(ring.silence, "look", lambda _: has_looked.set())
    watch = ring_sampler.RingWatch(FakeClock(), ring.silence, runtime=tmp_path, state=tmp_path)
    try:
        assert has_looked.wait(60)
    finally:
        watch.close()


def test_watch_goes_on_after_a_shortage_of_file_descriptors(monkeypatch, tmp_path):
    ring, errors, has_read = Ring(), [OSError(errno.EMFILE, "none left")], threading.Event()
    ring.close = lambda: None

    def read_ticks():
        if errors:
            raise errors.pop()
        has_read.set()
        raise UnreachableError("enough")

    monkeypatch.setattr(ring_sampler, "RingFigures", lambda: ring)
    monkeypatch.setattr(ring_sampler, "read_ticks", read_ticks)
    monkeypatch.setattr(ring_sampler, "SETTLE_MS", 0)
    monkeypatch.setattr(ring_sampler, "CONNECT_MS", 10)
    watch = ring_sampler.RingWatch(FakeClock(), ring.silence, runtime=tmp_path, state=tmp_path)
    try:
        assert has_read.wait(20)
    finally:
        watch.close()
