"""The arguments with which a replica is created: its identity, and the state from its disk."""

from msgspec import Struct

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeId, NodeName

Started = Activation
"""An activation record as its node stores it, for the next daemon of the same boot."""


class Identity(Struct, frozen=True, gc=False, kw_only=True):
    """One incarnation of a node's daemon, which is one run from its start to its exit.

    `boot_id` changes when the node reboots, and `incarnation` counts the daemons within one boot,
    from 1. `version` is the Paceline release. `has_watchdog` says that a watchdog is configured.
    """

    node: NodeName
    node_id: NodeId
    boot_id: str
    incarnation: int
    version: str
    has_watchdog: bool = False
    machine_id: str = ""
    """Identifies the machine across reboots, so that a replacement with the same name is noticed.
    """
    is_bare_metal: bool = False
    """The machine is known not to be virtual, so nothing can pause it with its watchdog."""

    def is_life(self, node: NodeName, boot_id: str, incarnation: int) -> bool:
        """Return whether these values name this very incarnation."""
        return (node, boot_id, incarnation) == (self.node, self.boot_id, self.incarnation)


class CibCopy(Struct, frozen=True, gc=False, kw_only=True):
    """The content of cib.xml, verified against its checksum, and its version."""

    configuration: bytes
    version: str


class Stored(Struct, frozen=True, gc=False, kw_only=True):
    """Everything that earlier daemons on this node have left for this one.

    From the disk, so it survives a reboot:

    - `checkpoint` and `records` are the journal: its last checkpoint, and the records after it,
      oldest first.
    - `was_damaged` says that a torn or corrupt end of the journal was moved aside, either now or by
      an earlier daemon that wrote nothing afterwards. `detail` says what and where.
    - `cib` is a fallback, which is set only if the journal is empty.

    From the current boot only:

    - `was_current`, `promised` and `connection` are the values of the last `KeepStanding`.
    - `started` has the activation records of what was started here and not stopped.
    - `volatile` is the content of the last `KeepVolatile`.
    """

    checkpoint: bytes | None = None
    records: tuple[bytes, ...] = ()
    was_damaged: bool = False
    was_current: bool = False
    promised: int = 0
    connection: str = ""
    started: tuple[Started, ...] = ()
    detail: str = ""
    cib: CibCopy | None = None
    volatile: bytes = b""
