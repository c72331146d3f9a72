"""The networks from which a database that was taken over could not be reached before.

The cluster's server listens on all addresses, so the agent rejects these networks before the
database's own rules apply. They are its parameter `closed`: "NETWORK... except NETWORK...".
"""

from collections.abc import Iterable
from ipaddress import IPv4Network, IPv6Network, collapse_addresses, ip_network

Network = IPv4Network | IPv6Network
_EXCEPT = "except"


def merged(networks: Iterable[Network]) -> list[Network]:
    """Return the same addresses as few networks, in order."""
    given = list(networks)
    return [
        *collapse_addresses(x for x in given if isinstance(x, IPv4Network)),
        *collapse_addresses(x for x in given if isinstance(x, IPv6Network)),
    ]


def without(networks: Iterable[Network], holes: Iterable[Network]) -> list[Network]:
    """Return the addresses of `networks` that are in none of the `holes`."""
    left, gaps, found = merged(networks), merged(holes), list[Network]()
    while left:
        each = left.pop()
        met = [x for x in gaps if x.version == each.version and x.overlaps(each)]
        if not met:
            found.append(each)
        elif all(x.prefixlen > each.prefixlen for x in met):
            left += each.subnets()
    return merged(found)


def format_closed(networks: Iterable[Network], holes: Iterable[Network]) -> str:
    """Return the parameter that closes `networks` apart from the `holes`; "" if none is left."""
    closed, gaps = merged(networks), merged(holes)
    closed = [each for each in closed if without([each], gaps)]
    gaps = [each for each in gaps if without([each], closed) != [each]]
    return " ".join(map(str, (*closed, *[_EXCEPT] * bool(gaps), *gaps)))


def parse_closed(text: str) -> list[Network]:
    """Return the networks that the parameter closes. Raises ValueError."""
    closed, _, holes = text.partition(f" {_EXCEPT} ")
    return without(map(ip_network, closed.split()), map(ip_network, holes.split()))
