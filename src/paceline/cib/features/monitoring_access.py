"""Who may read figures, health and events over the network: two cluster properties.

They are in the configuration so that all nodes have them, also one that was away or comes later.
Of a token only its SHA-256 is there: 256 random bits are not found from that.
"""

import hashlib
import hmac
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network

from paceline.cib.options.cluster_options import MONITORING_FROM, MONITORING_TOKENS
from paceline.cib.parse.options import option_sets_of, own_value
from paceline.cib.tree import Element


@dataclass(frozen=True, slots=True, kw_only=True)
class Readers:
    """The networks that need no token, and the digests of tokens by their names."""

    networks: tuple[IPv4Network | IPv6Network, ...] = ()
    tokens: Mapping[str, str] = field(default_factory=dict)

    def lets_in(self, address: str, token: str) -> bool:
        """Say whether the address or the token is one of them; every token is compared."""
        digest = token_digest(token).encode()
        if sum(hmac.compare_digest(each.encode(), digest) for each in self.tokens.values()):
            return True
        return any(ip_address(address) in network for network in self.networks)

    def as_properties(self) -> dict[str, str]:
        """Return the cluster properties that say this; empty is one that goes."""
        return {
            MONITORING_FROM: " ".join(map(str, self.networks)),
            MONITORING_TOKENS: " ".join(f"{name}:{one}" for name, one in self.tokens.items()),
        }


def token_digest(token: str) -> str:
    """Return what is kept of a token."""
    return hashlib.sha256(token.encode(errors="replace")).hexdigest()


def parse_networks(text: str) -> list[IPv4Network | IPv6Network]:
    """Return the networks of a list. Raises ValueError."""
    return [ip_network(word) for word in text.split()]


def read_readers(root: Element) -> Readers:
    """Return who may read; a word that is not understood lets nobody in."""

    def words(name: str) -> list[str]:
        return own_value(option_sets_of(root), name).split()

    networks = []
    for word in words(MONITORING_FROM):
        with suppress(ValueError):
            networks += parse_networks(word)
    tokens = dict(word.partition(":")[::2] for word in words(MONITORING_TOKENS))
    return Readers(networks=tuple(networks), tokens=tokens)
