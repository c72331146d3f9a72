"""Tell from the counters of a server's connections whether it answers requests. No I/O.

The kernel counts bytes, and does not know what they mean. A server whose backend hangs still sends
TLS handshakes, session tickets and closing alerts. So bytes are a reply only if there are more
than such a message has, and if one of these holds:

- An earlier look saw the connection with its handshake over.
- They are more than a handshake can be. On a port without TLS, that is any reply.
- The server took its time for them, and has kept the connection open.
- The connection was over at once, and got more than those that are kept waiting.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from paceline.adapters.host.tcp_sockets import CLOSE_WAIT, CLOSED, ESTABLISHED, LISTEN, TcpSocket
from paceline.model.service.observation import Traffic

CONTROL_BYTES_MAX = 100
"""A closing alert with HTTP/2's GOAWAY is shorter, and so is a ping or `100 Continue`."""
HANDSHAKE_BYTES_MAX = 9_000
"""A long certificate chain, an OCSP response, a post-quantum key share and two tickets."""
PAUSE_MS = 250
"""Beyond the round trips, neither side of a handshake is silent for this long."""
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
        self.new_client_ms: int | None = None
        self.working = self.queued = 0
        self.keeps_waiting = False
        self._may_have_tls = number != PLAIN_PORT
        self._handshake = None if self._may_have_tls else 0
        """The most bytes that a waiting connection has got; None until one was seen."""
        self._tracks: dict[int, _Track] = {}
        self._older: dict[int, _Track] = {}
        """The news of a connection's end can come one look after it has left the table."""

    def look(
        self, found: Sequence[TcpSocket], nodes: Collection[bytes], now_ms: int, last_ms: int | None
    ) -> None:
        """Take the sockets. `last_ms` is the time of the last look, if that has missed none."""
        connections = [each for each in found if each.state != LISTEN]
        known = self._older | self._tracks
        self._older, self._tracks = self._tracks, {}
        self._measure_handshake(connections, known)
        self.queued = sum(each.unread for each in found if each.state == LISTEN)
        self.working, self.keeps_waiting = 0, self.queued > 0
        for each in connections:
            before = known.get(each.cookie) or _Track(
                written=0, began_ms=_find_begin_ms(each, now_ms, last_ms)
            )
            is_followed = last_ms is not None or each.cookie in known
            is_reply = self._is_reply(each, before, is_followed=is_followed)
            track = self._tracks[each.cookie] = _Track(
                written=each.written,
                began_ms=before.began_ms,
                is_past_handshake=before.written > 0 or (each.written > 0 and _is_quiet(each)),
                has_reply=before.has_reply or is_reply,
            )
            is_working = _is_read(each) and (not track.has_reply or _has_asked_again(each))
            self.keeps_waiting |= (is_working or each.unread > 1) and _is_quiet(each)
            if each.peer in nodes:
                continue
            if is_working:
                self.working += 1
            if is_reply:
                self.reply_ms = _latest(self.reply_ms, _sent_ms(each, now_ms, last_ms))
            if each.written and each.acknowledged:
                self.new_client_ms = _latest(self.new_client_ms, track.began_ms)

    def _measure_handshake(self, found: Sequence[TcpSocket], known: dict[int, _Track]) -> None:
        sizes = [
            each.written
            for each in found
            if _is_read(each) and _is_quiet(each) and each.written <= HANDSHAKE_BYTES_MAX
            if not (each.cookie in known and known[each.cookie].has_reply)
        ]
        if sizes and self._may_have_tls:
            self._handshake = max(sizes)

    def _is_reply(self, each: TcpSocket, before: _Track, *, is_followed: bool) -> bool:
        """Say whether the server has answered a request since the last look, or ever."""
        if not each.segments_in or each.written - before.written <= CONTROL_BYTES_MAX:
            return False
        if not is_followed and each.written > each.acknowledged + 1:
            return False  # The kernel goes on sending what a frozen server has left behind.
        if before.is_past_handshake or self._handshake == 0:
            return True
        if each.state != ESTABLISHED:
            return is_followed and each.written > (self._handshake or 0) + CONTROL_BYTES_MAX
        # A handshake that has waited in the queue is late too, but its client goes on at once.
        is_late = each.received_age_ms - each.sent_age_ms >= PAUSE_MS and _is_quiet(each)
        return is_late or each.written > HANDSHAKE_BYTES_MAX


class ReplyHistory:
    """Follows a server's connections from one look to the next."""

    def __init__(self, ports: Collection[int]) -> None:
        """Begin before the first look."""
        self._ports = {each: _Port(each) for each in ports}
        self._last_ms: int | None = None

    def look(
        self, found: Sequence[TcpSocket], nodes: Collection[bytes], *, now_ms: int, is_all: bool
    ) -> Traffic:
        """Take the open sockets, and those closed since the last look. `nodes` are no clients."""
        latest = {each.cookie: each for each in found}.values()
        for number, port in self._ports.items():
            port.look([x for x in latest if x.port == number], nodes, now_ms, self._last_ms)
        self._last_ms = now_ms if is_all else None
        ports = self._ports.values()
        # Redirects from port 80 are no sign of life while all requests wait on port 443.
        telling = [each for each in ports if each.keeps_waiting] or ports
        reply_ms = _latest(*(each.reply_ms for each in telling))
        new_client_ms = _latest(*(each.new_client_ms for each in ports))
        return Traffic(
            reply_age_ms=None if reply_ms is None else now_ms - reply_ms,
            new_client_age_ms=None if new_client_ms is None else now_ms - new_client_ms,
            working=sum(each.working for each in ports),
            queued=sum(each.queued for each in ports),
        )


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
