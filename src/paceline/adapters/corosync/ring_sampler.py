"""Watch the ring for `paceline tune`: a thread of the daemon that asks Corosync ten times a second.

An answer that comes late shows a standstill, whoever caused it: the host, the kernel, Corosync, or
the daemon's own loop. Nothing is sent to other nodes. The same thread drives `link_silence`.
"""

import contextlib
import threading
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import msgspec

from paceline.adapters.corosync.link_silence import LinkSilence
from paceline.adapters.corosync.ring_figures import RingFigures
from paceline.adapters.storage.durable_files import read_if_there, replace_file
from paceline.adapters.thread_pool import start_threads
from paceline.model.corosync.ring_record import (
    FORMAT,
    PAUSE_MS_MIN,
    LinkSeen,
    RingRecord,
    Seen,
    rounded_up,
)
from paceline.model.errors import UnreachableError
from paceline.ports.clock import Clock

FILE_NAME = "ring-record.json"
FILE_BYTES_MAX = 1 << 22
CONNECT_MS = 500
SETTLE_MS = 5_000
"""Nothing is recorded at first: while the daemon starts it stands still, which harms no ring."""
BEAT_MS = 100
PERIOD_MS = 10_000
"""How often the links and the processors are looked at, and the record in memory is written."""
KEEP_MS = 3_600_000
"""How often it goes to the disk; at once where it has a new longest pause, as fencing may come."""
SILENCE_MS_MAX = 10_000
"""A node that is silent for longer was away indeed."""
BUSY_PERCENT_MIN = 50
CLOSE_SECONDS_MAX = 1.0


class Ticks(NamedTuple):
    """The time of all processors since the boot, in the kernel's ticks."""

    whole: int
    idle: int
    stolen: int


def read_ticks() -> Ticks:
    """Return the processors' time; waiting for a disk is load. Source: proc(5), /proc/stat."""
    with open("/proc/stat", encoding="ascii") as file:
        ticks = [int(word) for word in file.readline().split()[1:9]]
    return Ticks(whole=sum(ticks), idle=ticks[3], stolen=ticks[7])


def read_record(*folders: Path) -> RingRecord:
    """Return the first record that can be read in these folders, else an empty one."""
    for folder in folders:
        with contextlib.suppress(OSError, ValueError, msgspec.DecodeError):
            content = read_if_there(folder / FILE_NAME, size_max=FILE_BYTES_MAX)
            record = msgspec.json.decode(content or b"", type=RingRecord)
            if record.format == FORMAT:
                return record
    return RingRecord()


class Lookout:
    """Counts what one Corosync shows from beat to beat. All methods raise UnreachableError."""

    def __init__(self, ring: RingFigures, now_ms: Callable[[], int], ticks: Ticks) -> None:
        """Begin the first period."""
        self._ring, self._now_ms = ring, now_ms
        self._beat_ms = self._heard_ms = now_ms()
        self._neighbour: list[LinkSeen] = []
        self._packets: list[int] = []
        self._silent_ms = 0
        self._begin(ticks)

    def _begin(self, ticks: Ticks) -> None:
        self._began_ms, self._ticks = self._beat_ms, ticks
        self._standstills: Counter[int] = Counter()
        self._silences: Counter[int] = Counter()
        self._rings = self._ring.of_ring("gather_entered")
        self._links = links = self._ring.links()
        if not self._silent_ms:
            self._neighbour = [link for link in links if link.node_id == links[0].node_id]
        self._counters = [self._ring.packets_received(link) for link in self._neighbour]
        # Between two pings nothing need come.
        timers = (f"interface.{link.link}.knet_ping_interval" for link in self._neighbour)
        self._usual_ms = min(map(self._ring.timer_ms, timers), default=0)

    @property
    def is_due(self) -> bool:
        """Say whether the period is to end: by its time, or to have a pause noted at once."""
        is_over = self._beat_ms - self._began_ms >= PERIOD_MS
        return is_over or bool(self._standstills or self._silences)

    def beat(self) -> None:
        """Ask once what came from the next node."""
        is_heard = self._has_new_packets()
        before_ms, self._beat_ms = self._beat_ms, self._now_ms()
        if self._beat_ms - before_ms > PAUSE_MS_MIN:
            self._standstills[rounded_up(self._beat_ms - before_ms)] += 1
        if is_heard or not self._neighbour:
            if self._silent_ms:
                self._silences[rounded_up(self._silent_ms)] += 1
            self._heard_ms, self._silent_ms = self._beat_ms, 0
            return
        silent_ms = self._beat_ms + BEAT_MS - self._heard_ms - self._usual_ms
        if silent_ms > PAUSE_MS_MIN:
            # So early only a node that said goodbye is out of the ring.
            node_id = self._neighbour[0].node_id
            has_left = not self._silent_ms and node_id not in self._ring.others()
            self._silent_ms = silent_ms
            if has_left or silent_ms > SILENCE_MS_MAX:
                self._neighbour, self._counters, self._silent_ms = [], [], 0

    def _has_new_packets(self) -> bool:
        """Ask one link after the other, until one has received something since the last beat."""
        before, self._packets = self._packets, []
        for index, read in enumerate(self._counters):
            self._packets.append(count := read())
            if index < len(before) and count != before[index]:
                return True
        return not before

    def end_period(self, ticks: Ticks) -> Seen:
        """Return what was seen, and begin the next period. Time spent alone does not count."""
        took_ms = self._beat_ms - self._began_ms if self._links else 0
        whole, idle, stolen = (now - then for now, then in zip(ticks, self._ticks, strict=True))
        standstills, silences, rings = self._standstills, self._silences, self._rings
        before = {(link.node_id, link.link): link for link in self._links}
        self._begin(ticks)
        # Pings to a node that went away, or into a silence, were not lost by chance.
        is_calm = rings == self._rings and not (self._silent_ms or silences)
        links = (_since(before.get((x.node_id, x.link), x), x) for x in self._links if is_calm)
        return Seen(
            watched_ms=took_ms,
            busy_ms=took_ms if 100 * (whole - idle) > BUSY_PERCENT_MIN * whole else 0,
            stolen_ms=took_ms * stolen // max(1, whole),
            round_ms=self._ring.of_ring("mtt_rx_token") if is_calm and took_ms else 0,
            standstills=dict(standstills),
            silences=dict(silences),
            links=tuple(link for link in links if link.pongs > 0),
        )


def _since(then: LinkSeen, now: LinkSeen) -> LinkSeen:
    pings, pongs, downs = now.pings - then.pings, now.pongs - then.pongs, now.downs - then.downs
    return msgspec.structs.replace(now, pings=pings, pongs=pongs, downs=downs)


class RingWatch:
    """The thread. The newest record is in the folder `runtime`, one that lasts in `state`."""

    def __init__(self, clock: Clock, silence: LinkSilence, *, runtime: Path, state: Path) -> None:
        """Begin to watch, whenever Corosync is there."""
        self._clock, self._runtime, self._state = clock, runtime, state
        self._silence = silence
        self._record = read_record(runtime, state)
        self._kept_ms = clock.now_ms()
        self._longest_ms = 0
        self._writer = start_threads("ring-record", 1)  # A slow disk is no standstill.
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, name="ring-watch", daemon=True)
        self._thread.start()

    def close(self) -> None:
        """Stop, and keep the record; a Corosync that hangs is not waited for."""
        self._stopping.set()
        self._thread.join(CLOSE_SECONDS_MAX)

    def _run(self) -> None:
        while not self._stopping.is_set():
            with (
                contextlib.suppress(UnreachableError, OSError),  # File descriptors can run out.
                contextlib.closing(RingFigures()) as ring,
            ):
                self._watch(ring)
            self._silence.forget()
            self._stopping.wait(CONNECT_MS / 1000)
        self._writer.shutdown(cancel_futures=True)
        if self._record.days:
            self._write(self._state)
        with contextlib.suppress(OSError):  # It would outlast `cluster destroy`.
            (self._runtime / FILE_NAME).unlink()

    def _watch(self, ring: RingFigures) -> None:
        lookout, settled_ms = None, self._clock.now_ms() + SETTLE_MS
        while not self._stopping.is_set():
            time.sleep(BEAT_MS / 1000)  # Waiting for the event costs much more.
            self._silence.look(ring)
            if lookout is not None:
                lookout.beat()
                if lookout.is_due:
                    self._note(lookout.end_period(read_ticks()))
            elif self._clock.now_ms() >= settled_ms:
                lookout = Lookout(ring, self._clock.now_ms, read_ticks())

    def _note(self, seen: Seen) -> None:
        self._record = self._record.with_seen(seen, wall_ms=self._clock.wall_ms())
        self._writer.submit(self._write, self._runtime)
        longest_ms = max((self._longest_ms, *seen.standstills, *seen.silences))
        if longest_ms > self._longest_ms or self._clock.now_ms() - self._kept_ms >= KEEP_MS:
            self._longest_ms, self._kept_ms = longest_ms, self._clock.now_ms()
            self._writer.submit(self._write, self._state)

    def _write(self, folder: Path) -> None:
        with contextlib.suppress(OSError):  # Of a full disk the journal tells.
            replace_file(folder / FILE_NAME, msgspec.json.encode(self._record), mode=0o600)
