"""The question to the network whether an address is free, and its answers (RFC 5227)."""

from enum import StrEnum

from msgspec import Struct

REQUESTS, REQUEST_GAP_MS = 3, 70
"""A probe sends so many requests, this far apart. That is just below the 15 a second that ARP
inspection on a switch allows, but several addresses and the gateway add to it."""
REQUESTS_MAX = 10
"""The requests for the address go on, at half the rate, while a slow answer is awaited."""
CLAIM_MS = 500
"""After a probe has found an address free, its requests go on for this long, and then for as long
as the start takes. Another node's probe hears them, so two nodes never both find it free."""
SILENT_MS_MIN = 500
"""Links count as silent after this long without a packet, or after one of knet's pings if that is
longer. It may be short, because a node whose Corosync is only slow still answers the probe."""
TAKEOVER_MS = SILENT_MS_MIN + REQUESTS * REQUEST_GAP_MS
"""About how long after its holder's loss a successor begins to start an address."""
UNHEARD_PREFIX = "#unheard-"
"""With a resource's id, the attribute of a node that no host has answered since it took that,
or gave it up to another holder."""


class Obstacle(StrEnum):
    """Why an address may not be started here now."""

    NONE = ""
    ANSWERED = "another host answers for it"
    CLAIMED = "another host is about to take it"
    CUT_OFF = "this node is not connected to its network"
    NO_GATEWAY = "neither the gateway nor any other host answers this node"


class AddressProbe(Struct, frozen=True, gc=False, kw_only=True):
    """One probe. `has_rival`: another node may hold the address, so silence alone proves nothing.

    This node must then also have a carrier, and hear some host if the network has a gateway.
    `interface` is the one that the address is configured for, if any. `is_held`: this node is not
    about to start the address, and asks only who answers. It claims nothing.
    """

    number: int
    address: str
    has_rival: bool
    interface: str = ""
    is_held: bool = False
