"""Notice cheaply that a default route has come or gone."""

import re
from pathlib import Path

BYTES_MAX = 65_536
"""A router's whole table would take seconds to read."""
_IPV4_ROW = rb"\S+\t0{8}\t"
_IPV6_ROW = rb"0{32} 00 (?!.* ffffffff )"
"""Without a default route, the kernel lists a placeholder that has the highest metric."""


def count_default_routes() -> tuple[int, int]:
    """Return how many the kernel lists for IPv4 and for IPv6."""
    return _count("route", _IPV4_ROW), _count("ipv6_route", _IPV6_ROW)


def _count(table: str, row: bytes) -> int:
    try:
        with Path("/proc/net", table).open("rb") as file:
            return len(re.findall(b"(?m)^" + row, file.read(BYTES_MAX)))
    except OSError:  # IPv6 can be turned off.
        return 0
