"""Decide which gateways a node must hear to count as connected to a network (ADR 26)."""

from collections.abc import Mapping
from ipaddress import IPv4Address, IPv6Address

Address = IPv4Address | IPv6Address


class Gateways:
    """What one daemon has seen of the gateways on one interface.

    Silence is evidence only from a gateway that usually answers. A default gateway is presumed to,
    so that a node which boots behind a dead switch port does not take itself for connected.
    """

    def __init__(self) -> None:
        """Know nothing yet."""
        self._answering: set[Address] = set()
        self._mute: set[Address] = set()

    def required(self, routes: Mapping[Address, bool]) -> list[Address]:
        """Return those of which one must answer. `routes` says of each whether it is a default."""
        return [
            gateway
            for gateway, is_default in routes.items()
            if gateway in self._answering or (is_default and gateway not in self._mute)
        ]

    def has_answered(self, gateway: Address) -> bool:
        """Say whether it has ever answered. If so, it stays required."""
        return gateway in self._answering

    def note_answer(self, gateway: Address) -> None:
        """It has answered."""
        self._answering.add(gateway)

    def note_mute(self, gateway: Address) -> None:
        """It was silent while another host in its network answered."""
        self._mute.add(gateway)
