"""Judge from the nodes' connections to each other whether clients could reach a node's ports.

A standby can be tried only at its own address, and only by other nodes. A firewall may allow just
the virtual IP or the clients, so a failure counts only if the same attempt reaches the active node.
"""

from collections.abc import Sequence

from paceline.model.service.readiness import Readiness


def is_reached(
    own: Readiness, port: int, results: Sequence[Readiness], *, is_virtual: bool = False
) -> bool | None:
    """Say whether any other node gets through to a port; None if none has tried.

    A cold standby resets the connection. Where a server listens, a reset is the firewall's.
    """
    passed = [
        each.is_answered and not (each.is_reset and (port, True) in own.ports)
        for other in results
        for each in other.connections
        if (each.node, each.port, each.is_virtual) == (own.node, port, is_virtual)
    ]
    return any(passed) if passed else None


def find_reached_instead(own: Readiness, port: int, results: Sequence[Readiness]) -> list[str]:
    """Return the nodes that show a standby's port to be blocked: the active one, or else any."""
    if own.is_active or is_reached(own, port, results) is not False:
        return []
    active = [each for each in results if each.is_active]
    return [each.node for each in active or results if is_reached(each, port, results)]


def find_virtual_ports(results: Sequence[Readiness], *, are_reached: bool) -> set[int]:
    """Return the ports of the virtual IP that other nodes have reached, or have tried in vain."""
    return {
        port
        for own in results
        for port, _ in own.ports
        if own.is_active and is_reached(own, port, results, is_virtual=True) is are_reached
    }


def find_closed_ports(own: Readiness, results: Sequence[Readiness]) -> list[int]:
    """Return the ports of the virtual IP that are not reached, although the first one is."""
    reached = [(port, is_reached(own, port, results, is_virtual=True)) for port, _ in own.ports]
    if not own.is_active or not reached or not reached[0][1]:
        return []
    return [port for port, is_open in reached if is_open is False]
