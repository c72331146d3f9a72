"""Tell from a server's sockets how many requests wait, and whether new clients get through. No I/O.

The kernel does not know what a reply says, so nothing here shows that a server works.
"""

from collections.abc import Collection, Sequence
from ipaddress import ip_address

from paceline.adapters.host.tcp_sockets import CLOSE_WAIT, CLOSED, ESTABLISHED, LISTEN, TcpSocket
from paceline.model.service.observation import NewClient, Traffic

FAREWELL_BYTES_MAX = 100
"""A closing alert of TLS with HTTP/2's GOAWAY is shorter."""
HANDSHAKE_BYTES_MAX = 9_000
"""A long certificate chain, an OCSP response, a post-quantum key share and two tickets."""
FIRST_REQUEST_SEGMENTS = range(2, 6)
"""How many segments a client sends for its side of a TLS handshake and one request."""
IDLE_MS = 8_000
"""A connection that was silent for this long at the first look was idle before the trouble."""
PLAIN_PORT = 80


class ConnectionHistory:
    """Follows a server's connections from one look to the next."""

    def __init__(self) -> None:
        """Begin before the first look."""
        self._began_ms: dict[int, int | None] = {}
        """The earliest time at which each connection can have begun, if that is known."""
        self._older_ms: dict[int, int | None] = {}
        """The news of a connection's end can come one look after it has left the table."""
        self._new_clients_ms: dict[tuple[int, bytes], int] = {}
        self._visible_ms: int | None = None
        """The time of the first look that found a connection."""
        self._last_ms: int | None = None
        """The time of the last look, if that has missed no connection."""

    def look(
        self, found: Sequence[TcpSocket], nodes: Collection[bytes], *, now_ms: int, is_all: bool
    ) -> Traffic | None:
        """Take the open sockets, and those closed since the last look. `nodes` are no new clients.

        Returns None until there was a connection: without even those of the checks, the server
        may be in a container.
        """
        latest = {each.cookie: each for each in found}.values()
        connections = [each for each in latest if each.state != LISTEN]
        queued = sum(each.unread for each in latest if each.state == LISTEN)
        self._follow([each for each in connections if each.peer not in nodes], now_ms)
        self._last_ms = now_ms if is_all else None
        if self._visible_ms is None:
            if not (connections or queued):
                return None
            self._visible_ms = now_ms
        idle_ms = now_ms - self._visible_ms + IDLE_MS
        return Traffic(
            new_clients=tuple(
                NewClient(address=str(ip_address(local)), port=port, age_ms=now_ms - began_ms)
                for (port, local), began_ms in sorted(self._new_clients_ms.items())
            ),
            working=sum(_is_working(each, idle_ms) for each in connections),
            queued=queued,
        )

    def _follow(self, connections: Sequence[TcpSocket], now_ms: int) -> None:
        known = self._older_ms | self._began_ms
        self._older_ms, self._began_ms = self._began_ms, {}
        for each in connections:
            began_ms = known.get(each.cookie, _find_begin_ms(each, now_ms, self._last_ms))
            self._began_ms[each.cookie] = began_ms
            if began_ms is not None and each.written and each.acknowledged:
                key = each.port, each.local
                self._new_clients_ms[key] = max(self._new_clients_ms.get(key, began_ms), began_ms)


def _is_working(each: TcpSocket, idle_ms: int) -> bool:
    # In TLS 1.3, the tickets follow the first request. So the server may have spoken last.
    may_be_tickets = (
        each.port != PLAIN_PORT
        and each.segments_in in FIRST_REQUEST_SEGMENTS
        and each.written <= HANDSHAKE_BYTES_MAX
        and each.sent_age_ms < idle_ms
    )
    return _is_read(each) and (not each.written or _has_asked_again(each) or may_be_tickets)


def _is_read(each: TcpSocket) -> bool:
    """Say whether the server has read what the client has sent, except for its farewell."""
    if not each.is_accepted or not each.segments_in:
        return False
    if each.state == CLOSE_WAIT:
        return each.unread <= (FAREWELL_BYTES_MAX if each.written else 1)
    return each.state == ESTABLISHED and not each.unread


def _has_asked_again(each: TcpSocket) -> bool:
    if each.received_age_ms == each.sent_age_ms:  # The kernel's clock ticks every 1 to 10 ms.
        return each.segments_in > each.segments_out
    return each.received_age_ms < each.sent_age_ms


def _find_begin_ms(each: TcpSocket, now_ms: int, last_ms: int | None) -> int | None:
    """The kernel keeps no time of a connection's start, but its first request follows at once."""
    if last_ms is None and each.segments_in == 1 and each.state != CLOSED:
        return now_ms - each.received_age_ms
    return last_ms
