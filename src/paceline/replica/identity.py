"""Who this replica is, and what it brings from its disk."""

from msgspec import Struct

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeId, NodeName

Started = Activation
"""An activation record as its node stores it, for the next daemon of the same boot."""


class Identity(Struct, frozen=True, gc=False, kw_only=True):
    """One life of one node's daemon.

    `boot_id` names the node's boot, `incarnation` counts daemons started within it (from 1).
    `has_watchdog` says that there is a device to feed.
    """

    node: NodeName
    node_id: NodeId
    boot_id: str
    incarnation: int
    version: str
    has_watchdog: bool = False
    machine_id: str = ""
    """The same in every boot of one machine."""

    def is_life(self, node: NodeName, boot_id: str, incarnation: int) -> bool:
        """Say whether this very life of this node is meant."""
        return (node, boot_id, incarnation) == (self.node, self.boot_id, self.incarnation)


class CibCopy(Struct, frozen=True, gc=False, kw_only=True):
    """cib.xml as it was written, proved by its digest, with the version that it is of."""

    configuration: bytes
    version: str


class Stored(Struct, frozen=True, gc=False, kw_only=True):
    """What the journal held: its last checkpoint and the records after it, oldest first.

    `was_damaged` says that a torn or altered end was put aside, now or by an earlier daemon that
    wrote nothing after it; `detail` says what and where.
    `was_current` and `promised` are what the last `KeepStanding` of this boot said, `started` what
    it began and nobody stopped. `cib` is there only where the journal holds nothing at all.
    `volatile` is the content of this boot's last `KeepVolatile`.
    """

    checkpoint: bytes | None = None
    records: tuple[bytes, ...] = ()
    was_damaged: bool = False
    was_current: bool = False
    promised: int = 0
    started: tuple[Started, ...] = ()
    detail: str = ""
    cib: CibCopy | None = None
    volatile: bytes = b""
