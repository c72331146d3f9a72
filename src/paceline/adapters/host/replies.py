"""Tell from the counters of a server's connections whether it answers requests. No I/O.

The kernel counts bytes, and does not know what they mean. A server whose backend hangs still sends
TLS handshakes, session tickets and closing alerts. So bytes are a reply only if the client has
acknowledged more than an alert has, and if one of these holds:

- They are more than a handshake can be. On a port without TLS, that is any reply.
- The server took its time for them, and has kept the connection open.
- They follow a reply, or they follow the handshake and are more than tickets can be.
- The handshake or the connection is over, and has got more than those that are kept waiting.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import ip_address

from paceline.adapters.host.tcp_sockets import CLOSE_WAIT, CLOSED, ESTABLISHED, LISTEN, TcpSocket
from paceline.model.service.observation import NewClient, Traffic

CONTROL_BYTES_MAX = 100
"""A closing alert with HTTP/2's GOAWAY is shorter, and so is a ping or `100 Continue`."""
HANDSHAKE_BYTES_MAX = 9_000
"""A long certificate chain, an OCSP response, a post-quantum key share and two tickets."""
TICKET_BYTES_MAX = 1_000
PAUSE_MS, LATE_MS = 250, 1_000
"""A handshake seldom pauses for the first, beyond its round trips, and a server for the second."""
IDLE_MS = 8_000
"""A connection that was silent for this long at the first look was idle before the trouble."""
CHECKS_MAX = 10
"""With more requests from the nodes in progress, they are clients: one may run a proxy."""
PLAIN_PORT = 80


@dataclass(frozen=True, slots=True, kw_only=True)
class _Track:
    """A connection at an earlier look. `began_ms` is the earliest time at which it can have."""

    written: int
    began_ms: int | None
    is_past_handshake: bool = False
    has_reply: bool = False


class _Port:
    """The history of one of the server's ports."""

    def __init__(self, number: int) -> None:
        self.reply_ms: int | None = None
        self.awaited_ms: int | None = None
        self.new_clients_ms: dict[bytes, int] = {}
        self.working = self.queued = self.waiting = 0
        self._may_have_tls = number != PLAIN_PORT
        self._handshake = None if self._may_have_tls else 0
        """The most bytes that a waiting connection has got; None until one was seen."""
        self._first_ms: int | None = None
        self._tracks: dict[int, _Track] = {}
        self._older: dict[int, _Track] = {}
        """The news of a connection's end can come one look after it has left the table."""
        self._unanswered: set[int] = set()
        """The connections that were seen waiting for their first reply."""

    def look(
        self, found: Sequence[TcpSocket], nodes: Collection[bytes], now_ms: int, last_ms: int | None
    ) -> None:
        """Take the sockets. `last_ms` is the time of the last look, if that has missed none."""
        self._first_ms = now_ms if self._first_ms is None else self._first_ms
        connections = [each for each in found if each.state != LISTEN]
        answered = self._follow(connections, now_ms, last_ms)
        self._measure_handshake(connections)
        idle_ms = now_ms - self._first_ms + IDLE_MS
        working = [x for x in connections if _is_working(x, self._tracks[x.cookie], idle_ms)]
        unread = [x for x in connections if x.state == ESTABLISHED and x.unread]
        self.queued = sum(each.unread for each in found if each.state == LISTEN)
        self.working = len(working)
        self.waiting = len([each for each in (*working, *unread) if _is_quiet(each)])
        has_proxy = len([each for each in working if each.peer in nodes]) > CHECKS_MAX
        sent_ms = {
            each.cookie: _sent_ms(each, now_ms, last_ms)
            for each in answered
            if has_proxy or each.peer not in nodes
        }
        self.reply_ms = _latest(self.reply_ms, *sent_ms.values())
        self._follow_waiting(working, sent_ms)
        for each in (
            x for x in connections if x.written and x.acknowledged and x.peer not in nodes
        ):
            if (began_ms := self._tracks[each.cookie].began_ms) is not None:
                known_ms = self.new_clients_ms.get(each.local, began_ms)
                self.new_clients_ms[each.local] = max(known_ms, began_ms)

    def _follow(
        self, connections: Sequence[TcpSocket], now_ms: int, last_ms: int | None
    ) -> list[TcpSocket]:
        """Renew the tracks, and return the connections that have got a reply."""
        known, answered = self._older | self._tracks, []
        self._older, self._tracks = self._tracks, {}
        for each in connections:
            before = known.get(each.cookie) or _Track(
                written=0, began_ms=_find_begin_ms(each, now_ms, last_ms)
            )
            is_followed = last_ms is not None or each.cookie in known
            if (
                is_followed
                and each.acknowledged <= before.written + CONTROL_BYTES_MAX < each.written
            ):
                self._tracks[each.cookie] = before  # These bytes count once they have arrived.
                continue
            if is_reply := self._is_reply(each, before, is_followed=is_followed):
                answered.append(each)
            self._tracks[each.cookie] = _Track(
                written=each.written,
                began_ms=before.began_ms,
                is_past_handshake=before.written > 0 or (each.written > 0 and _is_quiet(each)),
                has_reply=before.has_reply or is_reply,
            )
        return answered

    def _follow_waiting(self, working: Sequence[TcpSocket], sent_ms: Mapping[int, int]) -> None:
        """Later replies do not count: they may be the messages of a WebSocket."""
        self.awaited_ms = _latest(self.awaited_ms, *map(sent_ms.get, self._unanswered))
        known = self._older | self._tracks
        cookies = self._unanswered.union(each.cookie for each in working if _is_quiet(each))
        self._unanswered = {x for x in cookies if x in known and not known[x].has_reply}

    def _measure_handshake(self, connections: Sequence[TcpSocket]) -> None:
        sizes = [
            each.written
            for each in connections
            if _is_read(each) and _is_quiet(each) and each.written <= HANDSHAKE_BYTES_MAX
            if not self._tracks[each.cookie].has_reply
        ]
        if sizes and self._may_have_tls:
            self._handshake = max(self._handshake or 0, *sizes)

    def _is_reply(self, each: TcpSocket, before: _Track, *, is_followed: bool) -> bool:
        """Say whether the server has answered a request since the last look, or ever."""
        added = each.written - before.written
        if not each.segments_in or added <= CONTROL_BYTES_MAX:
            return False
        if not is_followed and each.written > each.acknowledged + 1:
            return False  # The kernel goes on sending what a frozen server has left behind.
        if before.has_reply or self._handshake == 0:
            return True
        has_more = each.written > (self._handshake or 0) + CONTROL_BYTES_MAX
        if before.is_past_handshake and (has_more or added > TICKET_BYTES_MAX):
            return True
        if each.state != ESTABLISHED:
            return is_followed and has_more
        # A handshake that has waited in the queue is late too, but its client has only said hello.
        is_late = each.received_age_ms - each.sent_age_ms >= LATE_MS and _is_quiet(each)
        is_late = is_late and (has_more or each.segments_in > 1)
        return is_late or each.written > HANDSHAKE_BYTES_MAX


class ReplyHistory:
    """Follows a server's connections from one look to the next."""

    def __init__(self, ports: Collection[int]) -> None:
        """Begin before the first look."""
        self._ports = {each: _Port(each) for each in ports}
        self._telling = list(self._ports.values())
        self._last_ms: int | None = None
        self._is_visible = False

    def look(
        self, found: Sequence[TcpSocket], nodes: Collection[bytes], *, now_ms: int, is_all: bool
    ) -> Traffic | None:
        """Take the open sockets, and those closed since the last look.

        Returns None until there was a connection: without even those of the checks, the server
        may be in a container. Replies to the checks of `nodes` do not count.
        """
        latest = {each.cookie: each for each in found}.values()
        for number, port in self._ports.items():
            port.look([x for x in latest if x.port == number], nodes, now_ms, self._last_ms)
        self._last_ms = now_ms if is_all else None
        self._is_visible |= any(each.state != LISTEN or each.unread for each in found)
        if not self._is_visible:
            return None
        ports = self._ports.values()
        # Redirects from port 80 are no sign of life while the requests wait on port 443.
        if most := max(each.waiting for each in ports):
            self._telling = [each for each in ports if 2 * each.waiting > most]
        reply_ms = _latest(*(each.reply_ms for each in self._telling))
        awaited_ms = _latest(*(each.awaited_ms for each in self._telling))
        return Traffic(
            reply_age_ms=None if reply_ms is None else now_ms - reply_ms,
            awaited_age_ms=None if awaited_ms is None else now_ms - awaited_ms,
            new_clients=tuple(
                NewClient(address=str(ip_address(local)), port=number, age_ms=now_ms - began_ms)
                for number, port in self._ports.items()
                for local, began_ms in sorted(port.new_clients_ms.items())
            ),
            working=sum(each.working for each in ports),
            queued=sum(each.queued for each in ports),
        )


def _is_working(each: TcpSocket, track: _Track, idle_ms: int) -> bool:
    # In TLS 1.3, the tickets follow the first request. So the server may have spoken last.
    may_be_tickets = not track.has_reply and each.segments_in > 1 and each.sent_age_ms < idle_ms
    return _is_read(each) and (not each.written or _has_asked_again(each) or may_be_tickets)


def _is_read(each: TcpSocket) -> bool:
    """Say whether the server has read what the client has sent, except for its farewell."""
    if not each.is_accepted or not each.segments_in:
        return False
    if each.state == CLOSE_WAIT:
        return each.unread <= (CONTROL_BYTES_MAX if each.written else 1)
    return each.state == ESTABLISHED and not each.unread


def _is_quiet(each: TcpSocket) -> bool:
    return min(each.sent_age_ms, each.received_age_ms) >= PAUSE_MS + 2 * each.round_trip_ms


def _has_asked_again(each: TcpSocket) -> bool:
    if each.received_age_ms == each.sent_age_ms:  # The kernel's clock ticks every 1 to 10 ms.
        return each.segments_in > each.segments_out
    return each.received_age_ms < each.sent_age_ms


def _find_begin_ms(each: TcpSocket, now_ms: int, last_ms: int | None) -> int | None:
    """The kernel keeps no time of a connection's start, but its first request follows at once."""
    if last_ms is None and each.segments_in == 1 and each.state != CLOSED:
        return now_ms - each.received_age_ms
    return last_ms


def _sent_ms(each: TcpSocket, now_ms: int, last_ms: int | None) -> int:
    """A closed connection may have ended just after the last look."""
    sent_ms = now_ms - each.sent_age_ms
    return min(sent_ms, last_ms) if each.state == CLOSED and last_ms is not None else sent_ms


def _latest(*times_ms: int | None) -> int | None:
    return max((each for each in times_ms if each is not None), default=None)
