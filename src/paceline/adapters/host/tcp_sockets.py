"""Read the kernel's counters of TCP connections, as `ss --info` does. Source: sock_diag(7)."""

import contextlib
import errno
import socket
import struct
from collections.abc import Collection
from dataclasses import dataclass

from paceline.adapters.host.netlink import (
    DATAGRAM_BYTES,
    ROWS_MAX,
    attributes,
    query,
    split_messages,
)

ESTABLISHED, CLOSED, CLOSE_WAIT, LISTEN = 1, 7, 8, 10
_SYN_SENT, _SYN_RECEIVED, _TIME_WAIT = 2, 3, 6
_STATES = 0xFFF & ~(1 << _SYN_SENT | 1 << _SYN_RECEIVED | 1 << _TIME_WAIT | 1 << CLOSED)
_SOCK_DIAG, _BY_FAMILY, _INFO = 4, 20, 2
_DESTROY_GROUPS = 0b101
"""SKNLGRP_INET_TCP_DESTROY and SKNLGRP_INET6_TCP_DESTROY."""
_SO_RCVBUFFORCE = 33
BUFFER_BYTES = 1 << 20
"""Room for more than a thousand closed connections. The kernel drops the rest."""
_REQUEST = struct.Struct("=BBBxIH46x")
_ROW = struct.Struct("=BB2xH2x16s16s4xQ4xII4xI")
_TCP_INFO = struct.Struct("=44xI4xI64xQ24xII40xQQ")
_MAPPED = bytes(10) + b"\xff\xff"


@dataclass(frozen=True, slots=True, kw_only=True)
class TcpSocket:
    """A connection or a listener. Addresses are packed, and IPv4 on a dual-stack socket is IPv4."""

    cookie: int
    state: int
    port: int
    local: bytes
    peer: bytes
    is_accepted: bool
    unread: int
    """Bytes; for a listener, connections."""
    written: int
    """The bytes that the program has handed to the kernel."""
    acknowledged: int
    segments_in: int
    segments_out: int
    """Like the ages, these count only segments with data."""
    sent_age_ms: int
    received_age_ms: int


def read_sockets(ports: Collection[int]) -> tuple[list[TcpSocket], bool]:
    """Return the sockets with these local ports, and whether that is all. Raises OSError."""
    requests = (
        _REQUEST.pack(family, socket.IPPROTO_TCP, 1 << _INFO - 1, _STATES, socket.htons(port))
        for family in (socket.AF_INET, socket.AF_INET6)
        for port in ports
    )
    tables = [query(_SOCK_DIAG, _BY_FAMILY, each) for each in requests]
    found = [each for rows in tables for row in rows if (each := _parse(row, ports))]
    return found, all(len(rows) < ROWS_MAX for rows in tables)


class ClosedSockets:
    """Collects the last counters of each connection that ends, which no table has."""

    def __init__(self) -> None:
        """Subscribe, if the kernel allows that. Raises OSError."""
        kind = socket.SOCK_RAW | socket.SOCK_NONBLOCK
        self._news = socket.socket(socket.AF_NETLINK, kind, _SOCK_DIAG)
        with contextlib.suppress(OSError):
            self._news.bind((0, _DESTROY_GROUPS))
            self._news.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, BUFFER_BYTES)

    def read(self, ports: Collection[int]) -> list[TcpSocket]:
        """Return those with these local ports since the last call. Ages are as of their end."""
        rows: list[bytes] = []
        for _ in range(ROWS_MAX):
            try:
                rows += (row for _, row in split_messages(self._news.recv(DATAGRAM_BYTES)))
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    break
        return [each for row in rows if (each := _parse(row, ports))]

    def close(self) -> None:
        """End the subscription, which costs the kernel a little for each connection."""
        self._news.close()


def _parse(row: bytes, ports: Collection[int]) -> TcpSocket | None:
    family, state, port, local, peer, cookie, unread, pending, inode = _ROW.unpack_from(row)
    if socket.ntohs(port) not in ports or not (counters := attributes(row, _ROW.size).get(_INFO)):
        return None
    # Kernels before 4.19 lack the last two.
    sent_ms, received_ms, acknowledged, segments_in, segments_out, sent, resent = (
        _TCP_INFO.unpack_from(counters.ljust(_TCP_INFO.size, b"\0"))
    )
    return TcpSocket(
        cookie=cookie,
        state=state,
        port=socket.ntohs(port),
        local=local[:4] if family == socket.AF_INET else local.removeprefix(_MAPPED),
        peer=peer[:4] if family == socket.AF_INET else peer.removeprefix(_MAPPED),
        is_accepted=inode != 0,
        unread=unread,
        written=max(acknowledged + pending, sent - resent) if segments_out else 0,
        acknowledged=acknowledged,
        segments_in=segments_in,
        segments_out=segments_out,
        sent_age_ms=sent_ms,
        received_age_ms=received_ms,
    )
