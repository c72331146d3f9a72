"""The machines together: which reaches which, the virtual IP, and streaming replication."""

from collections.abc import Iterable

from paceline.sim.postgresql.directory import SEGMENT_BYTES, common_count
from paceline.sim.postgresql.processes import Kernel
from paceline.sim.postgresql.server import Host, Postmaster, Role, Stream

STEP_S = 0.2
"""How often WAL is sent and replayed. A fault between two steps finds WAL that was not sent."""
STREAM_BYTES_PER_S = 50e6
SILENCE_S, RETRY_S, CONNECT_S = 20, 2, 5
"""Paceline's `wal_sender_timeout` and `wal_receiver_timeout`, `wal_retrieve_retry_interval`, and
`connect_timeout`."""


def reaches(one: Host, other: Host) -> bool:
    """Say whether packets pass between two machines."""
    is_cut = one is not other and (one.is_isolated or other.is_isolated)
    return one.is_on and other.is_on and not (is_cut or one.is_suspended or other.is_suspended)


class Network:
    """Machines whose servers work as time passes. A machine's address is its name."""

    def __init__(self, names: Iterable[str]) -> None:
        """Begin with machines that are on and have no data."""
        self.kernel = Kernel()
        self.hosts = {name: Host(name=name, kernel=self.kernel) for name in names}
        self.kernel.after(STEP_S, self._step)

    def find_host(self, origin: Host, address: str) -> Host | None:
        """Return the machine that answers at an address, or for "" at the virtual IP."""
        if origin.lacks_client_network and not address:
            return None
        found = (
            x for x in self.hosts.values() if (x.name == address if address else x.has_address)
        )
        return next((each for each in found if reaches(origin, each)), None)

    def servers(self) -> list[Postmaster]:
        """Return the servers that run."""
        return [each.server for each in self.hosts.values() if each.server is not None]

    def _step(self) -> None:
        now_s = self.kernel.now_s
        for server in self.servers():
            if server.is_hung or server.host.is_suspended:
                continue
            if server.senders:
                server.senders = [x for x in server.senders if _keeps_sender(x, now_s)]
            if server.role is Role.STANDBY:
                if server.receiver is None and now_s >= server.retry_s:
                    self._connect(server, now_s)
                if server.receiver is not None:
                    _receive(server.receiver, now_s)
            server.advance(STEP_S, now_s)
        self.kernel.after(STEP_S, self._step)

    def _connect(self, standby: Postmaster, now_s: float) -> None:
        """Start a WAL receiver. The startup process does so only when it has run out of WAL."""
        is_busy = standby.is_paused or standby.is_promoting or standby.is_stopping
        if is_busy or not standby.has_replayed_all or not _can_receive(standby):
            return
        wiring, own, last = standby.wiring, standby.directory, standby.replayed
        start_lsn = last.end - last.end % SEGMENT_BYTES
        standby.received_lsn = standby.received_lsn or start_lsn
        host = self.find_host(standby.host, wiring.source)
        upstream = host.server if host else None
        standby.retry_s = now_s + (RETRY_S if host else CONNECT_S)
        if upstream is None or upstream.is_hung or not _accepts(upstream, standby):
            return
        _follow_timeline(standby, upstream)
        theirs = upstream.directory
        if wiring.slot and wiring.slot not in theirs.slots:
            return
        if wiring.slot and any(each.slot == wiring.slot for each in upstream.senders):
            return
        end = theirs.position(_sendable_count(upstream))
        if start_lsn > (dict(end.ancestors) | {end.timeline: end.lsn}).get(last.timeline, -1):
            return
        stream = Stream(
            upstream=upstream, standby=standby, slot=wiring.slot, uses_address=not wiring.source,
            heard_s=now_s,
        )  # fmt: skip
        standby.receiver = stream
        upstream.senders.append(stream)
        if common_count(own.wal, theirs.wal) < min(len(own.wal), len(theirs.wal)):
            # It has diverged within this segment. The sender reaches the end of the old timeline,
            # and believes the position of the first reply.
            stream.has_caught_up, stream.flushed_lsn = True, last.end
            upstream.count_confirmations()
            standby.receiver = None


def _accepts(upstream: Postmaster, standby: Postmaster) -> bool:
    return (
        upstream.is_open
        and not upstream.host.cannot_fork
        and (upstream.role is Role.PRIMARY or not standby.wiring.needs_primary)
        and upstream.directory.system == standby.directory.system
        and upstream.replayed.timeline >= standby.replayed.timeline
    )


def _follow_timeline(standby: Postmaster, upstream: Postmaster) -> None:
    """Fetch the missing history files, and aim at the latest timeline if it goes on from here."""
    own = standby.directory
    for timeline, ancestors in upstream.directory.histories.items():
        if standby.replayed.timeline <= timeline <= upstream.replayed.timeline:
            own.histories.setdefault(timeline, ancestors)
    latest = own.latest_timeline(standby.timeline)
    is_child = standby.timeline in dict(own.histories.get(latest, ()))
    if is_child and own.leads_to(standby.replayed, latest) and not standby.is_pinned:
        standby.timeline = latest


def _sendable_count(upstream: Postmaster) -> int:
    """A standby that was restarted knows only of the WAL that it has replayed since."""
    return len(upstream.directory.wal) if upstream.received_lsn else upstream.replayed_count


def _can_receive(standby: Postmaster) -> bool:
    return not (standby.host.is_frozen or standby.host.is_receiver_stalled)


def _carries(stream: Stream) -> bool:
    host = stream.upstream.host
    has_path = host.has_address and not stream.standby.host.lacks_client_network
    return (has_path or not stream.uses_address) and reaches(host, stream.standby.host)


def _keeps_sender(stream: Stream, now_s: float) -> bool:
    is_closed = stream.standby.receiver is not stream and _carries(stream)
    return stream.is_stopped or not (is_closed or now_s - stream.heard_s > SILENCE_S)


def _receive(stream: Stream, now_s: float) -> None:
    standby, upstream = stream.standby, stream.upstream
    if not _can_receive(standby):
        return
    carries = _carries(stream)
    if (carries and stream not in upstream.senders) or now_s - stream.heard_s > SILENCE_S:
        standby.receiver = None
    elif carries and not (stream.is_stopped or upstream.is_hung):
        stream.heard_s, stream.replayed_lsn = now_s, standby.replayed.end
        if stream.flushed_lsn != upstream.directory.wal[-1].end:
            _transfer(stream)


def _transfer(stream: Stream) -> None:
    standby, upstream = stream.standby, stream.upstream
    own, theirs, count = standby.directory, upstream.directory, _sendable_count(upstream)
    limit_lsn = own.wal[-1].end + STREAM_BYTES_PER_S * STEP_S
    while len(own.wal) < count and own.wal[-1].end < limit_lsn:
        record = theirs.wal[len(own.wal)]
        if not standby.host.has_room_for(record.start, record.end):
            standby.receiver = None
            break
        if record.timeline != own.wal[-1].timeline:
            if not standby.has_replayed_all:
                break
            _follow_timeline(standby, upstream)
        is_next = theirs.wal[len(own.wal) - 1] is own.wal[-1]
        if not (is_next and own.leads_to(record, standby.timeline)):
            standby.receiver = None
            break
        own.wal.append(record)
    stream.flushed_lsn = standby.received_lsn = own.wal[-1].end
    stream.has_caught_up |= len(own.wal) >= count
    if stream.slot:
        theirs.slots[stream.slot] = stream.flushed_lsn
    upstream.count_confirmations()
