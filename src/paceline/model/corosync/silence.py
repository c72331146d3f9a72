"""Decide from the packet counts of its links whether a node has fallen silent (ADR 26)."""

from dataclasses import dataclass


@dataclass(slots=True, kw_only=True)
class _Link:
    packets: int
    heard_ms: int
    has_worked: bool = False
    is_silent: bool = False


class NodeLinks:
    """The links to one node, since this node began to watch it."""

    def __init__(self) -> None:
        """Know no link yet."""
        self._links: dict[int, _Link] = {}

    def count(self, number: int, packets: int, *, now_ms: int, silent_after_ms: int) -> None:
        """Take the number of packets that have arrived on a link so far."""
        if not packets:  # It has never been up, or the transport is not knet.
            return
        link = self._links.setdefault(number, _Link(packets=packets, heard_ms=now_ms))
        if packets != link.packets:
            link.packets, link.heard_ms, link.has_worked = packets, now_ms, True
        link.is_silent = now_ms - link.heard_ms >= silent_after_ms

    def find_silence_ms(self) -> int | None:
        """Return when the newest silence began; None if there is none.

        One link is enough, because it may be the one on the clients' network. But one that was
        dead from the beginning is no news: it would send an address back that has just moved.
        """
        links = self._links.values()
        working = [each for each in links if each.has_worked] or links
        return max((each.heard_ms for each in working if each.is_silent), default=None)
