"""The commands that open ports in firewalld and ufw. A port is `2224/tcp` or `5405-5412/udp`."""

import re
from collections.abc import Sequence

FIREWALLD, UFW = "firewalld", "ufw"
PORT_PATTERN = re.compile(r"[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?/(tcp|udp)")


def opening_commands(firewall: str, ports: Sequence[str]) -> tuple[tuple[str, ...], ...]:
    """Return the commands that open the ports now and permanently.

    firewalld is not reloaded, because that would drop rules that exist only at run time.
    """
    if firewall == UFW:
        return tuple(("ufw", "allow", in_ufw_syntax(port)) for port in ports)
    added = tuple(f"--add-port={port}" for port in ports)
    return ("firewall-cmd", *added), ("firewall-cmd", "--permanent", *added)


def in_ufw_syntax(port: str) -> str:
    """Return a port or a range as ufw writes it."""
    return port.replace("-", ":")
