"""Measure the load of a server on this machine, without asking the server."""

import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass
from ipaddress import ip_address

from paceline.adapters.host.connections import ConnectionHistory
from paceline.adapters.host.network_tables import FAMILIES, read_addresses
from paceline.adapters.host.tcp_sockets import ClosedSockets, read_sockets
from paceline.model.service.observation import Traffic

FORGET_S = 5.0
"""A server that has not been measured for this long is no longer followed."""

_Server = tuple[frozenset[bytes], frozenset[int]]


@dataclass(slots=True, kw_only=True)
class _Series:
    closed: ClosedSockets
    history: ConnectionHistory
    ends_s: float = 0.0


class TrafficMeter:
    """Follows the servers that it is asked about. Any thread may call it."""

    def __init__(self) -> None:
        """Follow none yet."""
        self._lock = threading.Lock()
        self._series: dict[_Server, _Series] = {}

    def measure(
        self, addresses: Sequence[str], ports: Sequence[int], ignored: Sequence[str]
    ) -> Traffic | None:
        """Return the traffic at these addresses, or without any at all of them; None if unknown.

        Call it about once a second. The first call knows only the connections that are still
        open. This machine and `ignored` do not count as new clients.
        """
        wanted = frozenset(ip_address(each).packed for each in addresses)
        nodes = {ip_address(each).packed for each in ignored}
        with self._lock:
            try:
                series = self._follow((wanted, frozenset(ports)))
                nodes.update(x.address.packed for each in FAMILIES for x in read_addresses(each))
                now_ms = time.monotonic_ns() // 1_000_000
                sockets, is_all = read_sockets(ports)
            except OSError:
                return None
            sockets += series.closed.read(ports)
            found = [x for x in sockets if not wanted or x.local in wanted or not any(x.local)]
            return series.history.look(found, nodes, now_ms=now_ms, is_all=is_all)

    def _follow(self, server: _Server) -> _Series:
        if server not in self._series:
            self._series[server] = _Series(closed=ClosedSockets(), history=ConnectionHistory())
            threading.Thread(target=self._forget_later, args=(server,), daemon=True).start()
        self._series[server].ends_s = time.monotonic() + FORGET_S
        return self._series[server]

    def _forget_later(self, server: _Server) -> None:
        while True:
            with self._lock:
                if (left_s := self._series[server].ends_s - time.monotonic()) <= 0:
                    self._series.pop(server).closed.close()
                    return
            time.sleep(left_s)
