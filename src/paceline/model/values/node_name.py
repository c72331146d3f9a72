"""What a node is called: which names can be, and which are the same.

A name becomes a line of corosync.conf, a word of commands and a certificate's name. Host names,
also whole ones (`web1.example.com`), and addresses are names.
"""

import re
from collections.abc import Iterable

LENGTH_MAX = 253
"""What the longest host name has. Source: RFC 1035, 2.3.4."""
NAME_WORDS = "letters, digits, '.', '_' and '-', and no '.' or '-' at the beginning"
_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*")


def is_node_name(text: str) -> bool:
    """Say whether a node can be called so."""
    return len(text) <= LENGTH_MAX and (_NAME.fullmatch(text) is not None or is_address(text))


def is_address(text: str) -> bool:
    """Say whether it is an IP address, of either family."""
    from ipaddress import ip_address  # slow to load, for small tools that compare names

    _, has_zone, zone = text.partition("%")
    if has_zone and not _NAME.fullmatch(zone):  # Python takes any text for an IPv6 zone.
        return False
    try:
        ip_address(text)
    except ValueError:
        return False
    return True


def is_same_name(one: str, other: str) -> bool:
    """Say whether two names mean one node: case is no difference, as for Pacemaker."""
    return one == other or one.lower() == other.lower()


def find_name(name: str, known: Iterable[str]) -> str | None:
    """Return the name as it is written among those that are known; None where it is not there."""
    if isinstance(known, dict) and name in known:
        return name
    same = [each for each in known if is_same_name(each, name)]
    return name if name in same else next(iter(same), None)


def is_host_name_of(name: str, host: str) -> bool:
    """Say whether a host is called so with its domain or without."""
    one, other = name.lower(), host.lower()
    return one == other or one.startswith(f"{other}.") or other.startswith(f"{one}.")
