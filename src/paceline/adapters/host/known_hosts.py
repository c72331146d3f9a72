"""The hosts whose answer shows that this machine is connected to a network (ADR 26)."""

import threading
from collections.abc import Mapping, Set

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.neighbors import KNOWN_MAX, Place
from paceline.adapters.host.network_tables import Address
from paceline.adapters.host.uplinks import Uplinks

HOSTS_MAX = 256


class KnownHosts:
    """The hosts on one interface, in one version of IP. Any thread may call it.

    Only a few are asked at a time, so they take turns. All methods raise OSError.
    """

    def __init__(self) -> None:
        """Know none yet."""
        self.uplinks = Uplinks()
        self._lock = threading.Lock()
        self._queue: list[Address] = []

    def choose(self, place: Place, unfit: Set[Address], unfit_mac: bytes = b"") -> list[Address]:
        """Return the hosts to ask now. Those that the kernel has heard lately have two places."""
        device = place.device
        if device.kind in ("macvlan", "ipvlan") and device.lower:
            return []  # Guests on the same interface cannot be told from other hosts.
        self.uplinks.learn(device)
        neighbors = tables.read_neighbors(place.network.version, device.index)
        met = {host: mac for host, mac in neighbors.items() if mac}
        skipped = self.uplinks.find_guests(met).union(unfit, place.local)
        skipped.update(host for host, mac in met.items() if mac == unfit_mac)
        likely = [each for each in met if each not in skipped][: KNOWN_MAX // 2]
        with self._lock:
            queue = list(dict.fromkeys((*self._queue, *met)))
            fit = dict.fromkeys((*likely, *(each for each in queue if each not in skipped)))
            chosen = list(fit)[:KNOWN_MAX]
            self._queue = [*(each for each in queue if each not in chosen), *chosen][:HOSTS_MAX]
        return chosen

    def hear(self, senders: Mapping[Address, bytes]) -> bool:
        """Say whether any of these packets came from outside. Such hosts are asked next."""
        guests = self.uplinks.find_guests(senders) if senders else set()
        others = [(host, mac) for host, mac in senders.items() if host not in guests][:KNOWN_MAX]
        heard = [host for host, mac in others if self.uplinks.is_outside(mac)]
        with self._lock:
            self._queue = list(dict.fromkeys((*heard, *self._queue)))[:HOSTS_MAX]
        return bool(heard)
