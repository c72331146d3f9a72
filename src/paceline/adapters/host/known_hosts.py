"""The hosts whose answer shows that this machine is connected to a network (ADR 26).

The takeover and the probe of the network (`segment`) choose whom to ask here, and judge the answers
here. Only the daemon has instances.
"""

import threading
from collections.abc import Mapping, Sequence, Set

from paceline.adapters.host import network_tables as tables
from paceline.adapters.host.network_tables import Address
from paceline.adapters.host.places import KNOWN_MAX, Place, find_gateways
from paceline.adapters.host.uplinks import Uplinks
from paceline.model.gateways import Gateways

HOSTS_MAX = 256


class KnownHosts:
    """The gateways and other hosts on one interface, in one version of IP. Any thread may call it.

    Only a few are asked at a time, so they take turns. All methods raise OSError.
    """

    def __init__(self) -> None:
        """Know none yet."""
        self.gateways = Gateways()
        self._uplinks = Uplinks()
        self._lock = threading.Lock()
        self._queues: dict[bool, list[Address]] = {False: [], True: []}
        """The turns, by `for_watch`. The watch chooses hosts also while all is well, so in a shared
        queue the first takeover would find any hosts at the front, and not the most likely ones."""

    def required_gateways(self, place: Place, virtual: Set[Address]) -> list[Address]:
        """Return the gateways of which one must answer, for a node that decides alone."""
        return self.gateways.required(find_gateways(place, virtual))

    def choose(
        self,
        place: Place,
        unfit: Set[Address],
        unfit_mac: bytes = b"",
        *,
        kept: Sequence[Address] = (),
        for_watch: bool = False,
    ) -> list[Address]:
        """Return the hosts to ask now. Those that the kernel has heard lately have two places.

        `kept` come first, and do not have to wait for their turn.

        On macvlan and ipvlan, guests on the same interface cannot be told from other hosts. Only
        the watch may count them, because it compares its result with another node's.
        """
        device = place.device
        if device.kind in ("macvlan", "ipvlan") and device.lower and not for_watch:
            return []
        self._uplinks.learn(device)
        neighbors = tables.read_neighbors(place.network.version, device.index)
        met = {host: mac for host, mac in neighbors.items() if mac}
        skipped = self._uplinks.find_guests(met).union(unfit, place.local)
        skipped.update(host for host, mac in met.items() if mac == unfit_mac)
        likely = [each for each in met if each not in skipped][: KNOWN_MAX // 2]
        with self._lock:
            queue = list(dict.fromkeys((*self._queues[for_watch], *met)))
            fit = dict.fromkeys(each for each in (*kept, *likely, *queue) if each not in skipped)
            chosen = list(fit)[:KNOWN_MAX]
            waiting = (each for each in queue if each not in chosen)
            self._queues[for_watch] = [*waiting, *chosen][:HOSTS_MAX]
        return chosen

    def hear_landmarks(self, place: Place, senders: Mapping[Address, bytes]) -> list[Address]:
        """Take answers of gateways or other nodes, which show the way out of this machine.

        Returns those that came from outside.
        """
        uplinks = self._uplinks
        if senders:
            uplinks.learn(place.device)
        return [x for x, mac in senders.items() if uplinks.note_outside(mac)]

    def hear(self, senders: Mapping[Address, bytes], *, for_watch: bool = False) -> list[Address]:
        """Return the hosts whose packets came from outside. They are asked next."""
        guests = self._uplinks.find_guests(senders) if senders else set()
        others = [(host, mac) for host, mac in senders.items() if host not in guests][:KNOWN_MAX]
        heard = [host for host, mac in others if self._uplinks.is_outside(mac)]
        with self._lock:
            queue = dict.fromkeys((*heard, *self._queues[for_watch]))
            self._queues[for_watch] = list(queue)[:HOSTS_MAX]
        return heard
