"""The result of examining whether a node could run a service.

Each node examines itself, and keeps the result in a private attribute. Later releases may add
fields; unknown ones are ignored.
"""

from collections.abc import Iterable
from contextlib import suppress
from enum import StrEnum

from msgspec import Struct

from paceline.model.service.file_state import SYNC_INTERRUPTED, FileState
from paceline.model.values.stored_json import parse_stored

READINESS_PREFIX = "paceline-ready-"
"""Followed by the id of the service's main resource, this is the attribute's name."""
INTERVAL_MS = 30_000
"""How often a node examines itself. It takes a few tenths of a second of processor time."""
FILE_MISSING, SERVER_SILENT, NOT_STREAMING = "file-missing", "no-answer", "not-streaming"
CERTIFICATE_EXPIRED, FIREWALL, NO_ROUTE = "certificate-expired", "firewall", "no-route"
BAD_ADDRESS, BAD_INTERFACE = "bad-address", "bad-interface"
DATA_UNFENCED, DRBD_UNSAFE, OTHER_IDS = "data-unfenced", "drbd-unsafe", "other-ids"
RISKS = (DATA_UNFENCED, DRBD_UNSAFE)
"""With these, a failover can lose data. A planned move is safe, so no node is avoided for them."""


class Obstacle(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Why a node could not run a service: a clause that names the node, and the cure."""

    code: str
    text: str
    evidence: tuple[str, ...] = ()
    advice: str = ""
    command: str = ""
    is_shared: bool = False
    """All nodes have it, so it is no reason to prefer one of them."""


class Firewall(StrEnum):
    """Whether a port of a node can be reached from another node."""

    OPEN = "open"
    FILTERED = "filtered"
    """Not at the node's own address. Whether clients could reach it is unknown."""
    BLOCKED = "blocked"
    """Not on this standby, although it can on the active node."""


class Connection(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """An attempt to reach a port of another node, at its own address or at the virtual IP."""

    node: str
    port: int
    is_answered: bool
    """The node has accepted or reset it."""
    is_reset: bool = False
    is_virtual: bool = False


class UnitData(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Where a unit keeps data on one node, apart from the disks that the cluster mounts."""

    local: tuple[str, ...] = ()
    """The folders and volumes on the node's own disks that have some."""
    shared: tuple[str, ...] = ()
    """The mount points of the network file systems that the unit uses."""
    mounts: tuple[str, ...] = ()
    """Those of all network file systems that the node has, or mounts on demand."""


class Setup(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What should be the same on all nodes of a service.

    By path: the checksum of each configuration file, whether each content folder has anything in
    it and a start page that the server may read, and when each certificate expires. `ports` says
    whether the configuration names the service's port, and `backends` whether something listens at
    each local port or socket file that requests are passed to.
    """

    version: str = ""
    files: tuple[tuple[str, str], ...] = ()
    folders: tuple[tuple[str, bool], ...] = ()
    pages: tuple[tuple[str, bool], ...] = ()
    certificates: tuple[tuple[str, int], ...] = ()
    ports: tuple[tuple[int, bool], ...] = ()
    backends: tuple[tuple[str, bool], ...] = ()
    is_partial: bool = False
    """The server could not name its files, so some may be left out."""
    is_serving: bool = False
    """The warm server passes the service's check at the node's own address."""
    unit_data: UnitData | None = None
    """None if it was not looked for, as by releases before 0.8.0."""


class UnitTimeout(Struct, frozen=True, kw_only=True):
    """How long systemd lets the unit of a primitive `start` or `stop`, and the timeout for that."""

    resource: str
    task: str
    needed_ms: int
    advised_ms: int


class Readiness(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What was found on one node. `unchecked` says why it could not be examined."""

    resource: str
    node: str
    obstacles: tuple[Obstacle, ...] = ()
    unchecked: str = ""
    setup: Setup | None = None
    firewall: tuple[tuple[int, Firewall], ...] = ()
    """By port, in the output of `service verify`."""
    has_default_route: bool | None = None
    """For the IP version of the service's address; None without one, or with a Route resource."""
    failed: str = ""
    """A primitive whose failure drove the service off this node, and has not run here since."""
    failed_ms: int = 0
    """When that happened, in milliseconds since 1970."""
    hints: tuple[Obstacle, ...] = ()
    """What may be an obstacle, but was not observed to be one."""
    expired: tuple[str, ...] = ()
    """The certificates of `setup` that had expired when the node was examined."""
    is_outdated: bool = False
    """`service repair` would update what an earlier release has set up."""
    address: str = ""
    """The node's own address in the network of the virtual IP."""
    is_active: bool = False
    """The service runs here."""
    ports: tuple[tuple[int, bool], ...] = ()
    """The ports that clients use, and whether something listens there at `address`."""
    connections: tuple[Connection, ...] = ()
    """From this node to the others."""
    seen: tuple[int, ...] | None = None
    """A checksum of each difference from other nodes that this examination saw (`with_seen`)."""
    files: FileState | None = None
    """Those that `service sync` copies. None if there are none, or while a sync changes them."""
    unit_timeouts: tuple[UnitTimeout, ...] = ()
    """Only those that are longer than usual."""
    accounts: tuple[tuple[str, str], ...] = ()
    """For a service with a disk, such as `user redis`, each with its numeric ids."""

    @property
    def may_catch_up(self) -> bool:
        """Say whether the node should get the last synced files by itself."""
        is_behind = self.files is not None and self.files.is_behind and not self.files.is_rejected
        return is_behind or any(each.code == SYNC_INTERRUPTED for each in self.obstacles)


def readiness_in(attributes: Iterable[tuple[str, str]]) -> list[Readiness]:
    """Return the results among a node's attributes. Unreadable ones are left out."""
    found = []
    for name, value in attributes:
        if name.startswith(READINESS_PREFIX):
            with suppress(ValueError):
                found.append(parse_stored(value, Readiness))
    return found
