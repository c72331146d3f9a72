"""A member's report on its own host: links, interfaces, disks, keys, clock and programs.

Each daemon keeps its report in a private node attribute, so every member knows all reports without
asking anyone, and a change causes no new plan. Times are milliseconds since 1970 by the reporting
node's clock. Later releases may add fields; unknown ones are ignored.
"""

from msgspec import Struct

from paceline.model.health.reset import Reset

REPORT_ATTRIBUTE = "paceline-report"

MIB = 1024 * 1024
DISK_FULL_BYTES = 8 * MIB
"""With less than this free, a configuration change or a log rotation may not fit."""
DISK_LOW_BYTES, DISK_LOW_PERCENT = 1024 * MIB, 10
"""A disk is nearly full below both, so that neither a small nor a huge disk raises false alarms.

For the data of a resource the share alone counts, also of the inodes: data grows with its disk.
"""
COROSYNC_CONF, COROSYNC_KEY, REMOTE_KEY = "corosync.conf", "corosync-key", "remote-key"
"""The names of the shared files."""
UNREACHED_NETWORK, UNREACHED_GATEWAY = "network", "gateway"
ANSWERED, UNHEARD = "answered", "unheard"
"""Another host answers for an address; or no host at all answers the node that would take it."""
CLOCK_APART_MS = 10_000
"""Clocks that differ by more than this are a problem."""


def interface_of(label: str) -> str:
    """Return the interface of an IPv4 address label: `eth0` for `eth0:web`."""
    interface, _, _ = label.partition(":")
    return interface


class Link(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """This node's end of a broken Corosync link.

    `unreachable` are the ids of the nodes that it reaches only over other links.
    """

    number: int
    address: str = ""
    interface: str = ""
    networks: tuple[str, ...] = ()
    """All networks of that interface, such as 192.0.2.0/24."""
    unreachable: tuple[int, ...] = ()
    since_ms: int = 0


class DeadInterface(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """An interface that has had an address, and can no longer serve these networks.

    Unless a field says otherwise, it has no carrier.
    """

    name: str
    networks: tuple[str, ...] = ()
    is_disabled: bool = False
    is_missing: bool = False
    since_ms: int = 0


class WrittenFolder(Struct, frozen=True, kw_only=True):
    """A folder with the data of a primitive. A mount point counts only while it is mounted."""

    resource: str
    path: str
    is_mount_point: bool = False


class Disk(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A file system that the cluster writes to, and that is short of `lacks`.

    `lacks` is `space`, `inodes` or `writes` (mounted read-only). `folder` is the cluster's folder
    on it, and `mount` its mount point. `resources` are the primitives that have their data there.
    """

    folder: str
    mount: str = ""
    lacks: str = "space"
    is_full: bool = False
    since_ms: int = 0
    resources: tuple[str, ...] = ()


class QuorumDevice(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A configured quorum device that gives this node no vote.

    `is_running` says whether the local corosync-qdevice is registered with Corosync. `found` is
    what came of trying the port, a `model.corosync.missing_vote.NoVote`. 0.7.0 tries none.
    """

    host: str = ""
    port: int = 0
    is_running: bool = False
    found: str = ""
    since_ms: int = 0


class SharedFile(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A file that must be equal on all members. `digest` is short, and empty if it is missing.

    `since_ms` is when it changed, or 0 if it has not since the daemon started.
    """

    name: str
    digest: str = ""
    since_ms: int = 0


class DeviceFault(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A fence device that this node cannot ask about a member, or that calls it powered off."""

    device: str
    target: str
    is_off: bool = False
    reason: str = ""
    since_ms: int = 0


class HookFault(Struct, frozen=True, kw_only=True):
    """The last hook of a service on this node has failed. `option` names the hook."""

    service: str
    option: str
    why: str


class NodeReport(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What one member found on its own host."""

    node: str
    incarnation: int = 0
    sent_ms: int = 0
    link_count: int = 0
    broken_links: tuple[Link, ...] = ()
    dead_interfaces: tuple[DeadInterface, ...] = ()
    disks: tuple[Disk, ...] = ()
    quorum_device: QuorumDevice | None = None
    files: tuple[SharedFile, ...] = ()
    not_at_boot: tuple[str, ...] = ()
    """The cluster's own services that are not enabled."""
    api_down_since_ms: int = 0
    shortage: str = ""
    """Why the daemon cannot start agents at the moment, as the system says it."""
    plan_error: str = ""
    """Why this node's last plan failed. It matters only while the node is the coordinator."""
    certificate_ends_ms: int = 0
    """When the first of the node's certificates expires."""
    superseded: tuple[str, ...] = ()
    """The files with recent changes of this node that another configuration has replaced."""
    has_offline_edit: bool = False
    """An edit from the time when the cluster was stopped is not stored yet."""
    clocks_ahead: tuple[tuple[str, int], ...] = ()
    """Members whose clocks are ahead of this node's, with by how many seconds at least."""
    device_faults: tuple[DeviceFault, ...] = ()
    hook_faults: tuple[HookFault, ...] = ()
    unreached: tuple[tuple[str, str], ...] = ()
    """Active virtual IPs, each with what this node does not reach: its `network` or `gateway`."""
    obstacles: tuple[tuple[str, str], ...] = ()
    """Stateless addresses that this node's probe does not find free: `answered` or `unheard`."""
    has_checked_needs: bool = False
    """Whether the next two fields were determined. They follow a change within a few seconds."""
    missing: tuple[str, ...] = ()
    """Agents, programs and units that the configured resources need, and this node lacks."""
    enabled_units: tuple[str, ...] = ()
    """Units of the configured resources that this node starts at boot."""
    reset: Reset | None = None
    """The reset with which the node's last boot ended, if it was one that the node knows of."""
