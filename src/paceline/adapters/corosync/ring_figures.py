"""What Corosync counts of its ring and links. Source: cmap_keys(7)."""

from collections.abc import Callable

from paceline.adapters.corosync.cmap import Cmap
from paceline.adapters.corosync.library import CorosyncError
from paceline.adapters.corosync.nodelist import read_link_addresses
from paceline.model.corosync.ring_record import LinkSeen

_MEMBERS = "runtime.members."


class RingFigures:
    """Connections to both of Corosync's maps. All methods wait for it, and raise CorosyncError."""

    def __init__(self) -> None:
        """Connect."""
        self._settings = Cmap()
        try:
            self._figures = Cmap(is_statistics=True)
        except CorosyncError:
            self._settings.close()
            raise

    def close(self) -> None:
        """Let the connections go."""
        self._settings.close()
        self._figures.close()

    def timer_ms(self, name: str) -> int:
        """Return a timer of `totem` as it is in effect."""
        return self._settings.number(f"runtime.config.totem.{name}")

    def of_ring(self, name: str) -> int:
        """Return a figure of the ring; counts are since Corosync's start."""
        return self._figures.number(f"stats.srp.{name}")

    def of_link(self, node_id: int, link: int, name: str) -> int:
        """Return a figure of a link; 0 where there is no such link."""
        return self._figures.number(f"stats.knet.node{node_id}.link{link}.{name}")

    def packets_received(self, link: LinkSeen) -> Callable[[], int]:
        """Return a function that reads how many packets have arrived on a link."""
        key = f"stats.knet.node{link.node_id}.link{link.link}.rx_total_packets"
        return self._figures.counter(key)

    def others(self) -> tuple[int, ...]:
        """Return the ids of the ring's other members, beginning with the one after this node."""
        own = self._settings.number("runtime.votequorum.this_node_id")
        keys = self._settings.keys(_MEMBERS)
        members = (
            int(key.split(".")[2])
            for key in keys
            if key.endswith(".status") and self._settings.find(key) == "joined"
        )
        return tuple(sorted(set(members) - {own}, key=lambda other: (other < own, other)))

    def link_numbers(self) -> tuple[int, ...]:
        """Return the numbers of the configured links."""
        return tuple(read_link_addresses(self._settings))

    def links(self) -> tuple[LinkSeen, ...]:
        """Return the counts of the links that were ever up, in the order of `others`."""
        numbers = self.link_numbers()
        links = (
            LinkSeen(
                node_id=node_id,
                link=link,
                pings=self.of_link(node_id, link, "tx_ping_packets"),
                pongs=self.of_link(node_id, link, "rx_pong_packets"),
                downs=self.of_link(node_id, link, "down_count"),
                delay_us=self.of_link(node_id, link, "latency_ave"),
            )
            for node_id in self.others()
            for link in numbers
        )
        return tuple(link for link in links if link.pongs)
