"""Ask hosts on the local networks by ARP or NDP. Unlike ping, no firewall hides the answer."""

import contextlib
import json
import socket
import time
from collections.abc import Callable, Sequence
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_interface

from paceline.model.values.json import Json

WAITS_S = (0.1, 0.4, 0.7)
"""Together they cover the kernel's second ARP request, a second after the first."""
DISCARD_PORT = 9
KNOWN_MAX = 4

Address = IPv4Address | IPv6Address
Network = IPv4Network | IPv6Network


class Neighbors:
    """This machine's addresses, and the hosts beside it."""

    def __init__(self, run_ip: Callable[[Sequence[str]], bytes]) -> None:
        """`run_ip` runs the program `ip` with these arguments, and returns its output."""
        self._run_ip = run_ip
        self._known: dict[Address, tuple[Address, ...]] = {}
        """For each address whose network is or was local, the other hosts that were met there."""

    def addresses(self) -> dict[str, str]:
        """Return the enabled interface of each global address, which has its prefix length."""
        return {
            f"{found['local']}/{found['prefixlen']}": str(row.get("ifname", ""))
            for row in self._rows("address", "show", "up")
            if isinstance(infos := row.get("addr_info"), list)
            for found in infos
            if isinstance(found, dict) and found.get("scope") == "global"
        }

    def find_hardware(self, address: Address) -> str:
        """Return the hardware address of the host that answers for an address; "" if none does."""
        return self._resolve((address,)) if self._find_network(address) else ""

    def is_cut_off_from(self, address: Address) -> bool:
        """Say whether the network of an address is local, and no host answers on it.

        It asks for the address itself, for the gateways, and for hosts that it has met there.
        """
        if not self.learn(address):
            return address in self._known  # An interface that is down can lose its addresses.
        return not self._resolve((address, *self._known[address]))

    def learn(self, address: Address) -> bool:
        """Remember some hosts in the network of an address; say whether that network is local.

        The kernel forgets them when an interface goes down, and after a while of silence.
        """
        network = self._find_network(address)
        if network is None:
            return False
        family = f"-{address.version}"
        known = (
            *(row.get("gateway") for row in self._rows(family, "route", "show")),
            *(row.get("dst") for row in self._rows(family, "neighbor", "show") if "lladdr" in row),
            *map(str, self._known.get(address, ())),
            *(row.get("dst") for row in self._rows(family, "neighbor", "show", "nud", "failed")),
        )
        others = (ip_address(each) for each in known if isinstance(each, str))
        hosts = dict.fromkeys(each for each in others if each in network and each != address)
        self._known[address] = tuple(hosts)[:KNOWN_MAX]
        return True

    def _find_network(self, address: Address) -> Network | None:
        networks = (ip_interface(each).network for each in self.addresses())
        return next((each for each in networks if address in each), None)

    def _resolve(self, addresses: Sequence[Address]) -> str:
        """Have the kernel resolve them again; return the hardware address of one that answers."""
        for address in addresses:
            self._run_ip(("neighbor", "flush", "to", str(address)))
            family = socket.AF_INET6 if address.version == 6 else socket.AF_INET
            with contextlib.suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as link:
                link.sendto(b"", (str(address), DISCARD_PORT))
        wanted = set(map(str, addresses))
        for wait_s in WAITS_S:
            time.sleep(wait_s)
            for row in self._rows("neighbor", "show", "nud", "reachable"):
                if str(row.get("dst")) in wanted and "lladdr" in row:
                    return str(row["lladdr"])
        return ""

    def _rows(self, *words: str) -> list[dict[str, Json]]:
        try:
            rows: list[dict[str, Json]] = json.loads(self._run_ip(("-json", *words)) or b"[]")
        except ValueError:
            return []
        return rows
