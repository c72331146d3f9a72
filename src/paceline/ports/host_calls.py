"""Calls that inspect and prepare a node's operating system: programs, units, ports and files.

They are rows of `node_calls.CALLS`. Reading files and changing anything is reserved for members of
the cluster, on behalf of users who have the right to everything.
"""

import shlex
from enum import StrEnum
from typing import Protocol

from msgspec import Struct

from paceline.model.service.observation import Answer

ITEMS_MAX = 512
"""Names of one kind in a request."""
TEXT_BYTES_MAX = 1 << 20
"""A file that is read, or one output of a program."""


class InspectHost(Struct, frozen=True, kw_only=True):
    """Look at a node; nothing is changed. Only what is named is looked at.

    `programs` are names to find in the system's PATH, or absolute paths. `paths` and `files` may
    be glob patterns; of `files` the text is returned too. `disks` are block devices.
    `neighbors` are addresses in the node's own networks, for which it asks who has them.
    `certificates` are PEM files. `sites` are asked as by a strict end-to-end check, each as a URL
    and the host name to send. `connections` are IP addresses with a TCP port, to try from there.
    """

    programs: tuple[str, ...] = ()
    units: tuple[str, ...] = ()
    paths: tuple[str, ...] = ()
    files: tuple[str, ...] = ()
    disks: tuple[str, ...] = ()
    neighbors: tuple[str, ...] = ()
    certificates: tuple[str, ...] = ()
    sites: tuple[tuple[str, str], ...] = ()
    waits_long: bool = False
    """Each site gets 30 seconds for its answer instead of 2."""
    connections: tuple[tuple[str, int], ...] = ()
    with_network: bool = False
    commands: tuple[tuple[str, tuple[str, ...]], ...] = ()
    """Commands of a service, each as its user and its arguments. They are not run."""

    @property
    def is_privileged(self) -> bool:
        """Say whether the answer can hold something that only root may see."""
        on_disk = (self.paths, self.files, self.disks, self.certificates, self.commands)
        return any((*on_disk, self.neighbors, self.sites, self.connections))


class UnitState(Struct, frozen=True, kw_only=True):
    """A systemd unit. `is_enabled` means that it starts at boot.

    `name` is its own name if it was asked for by an alias. `triggers` are the sockets, timers and
    paths that start it.
    """

    is_installed: bool = False
    is_enabled: bool = False
    is_active: bool = False
    name: str = ""
    triggers: tuple[str, ...] = ()


class PathKind(StrEnum):
    """What a path leads to, after following links."""

    FILE = "file"
    DIRECTORY = "directory"
    BLOCK_DEVICE = "block-device"
    OTHER = "other"


class PathState(Struct, frozen=True, kw_only=True):
    """A path that exists. `text` is set for the `files` of the request."""

    kind: PathKind
    owner: str = ""
    is_empty: bool = False
    is_mount_point: bool = False
    free_bytes: int = 0
    text: str = ""

    def __repr__(self) -> str:
        """Leave the text out: it may hold a password."""
        return f"PathState({self.kind.value})"


class DiskState(Struct, frozen=True, kw_only=True):
    """A block device that exists.

    `content` is blkid's name for a file system, volume or partition table, and "" if it found no
    signature. It is `sbd` for an sbd device. If the device cannot be read, as on a DRBD secondary,
    `problem` says why. Releases before 0.8.0 leave the fields after that empty.
    """

    content: str = ""
    uuid: str = ""
    size_bytes: int = 0
    mounted_at: tuple[str, ...] = ()
    problem: str = ""
    names: tuple[str, ...] = ()
    """All paths that lead to it."""
    layers: tuple[str, ...] = ()
    """Itself, and then all that it is made of. A disk is `wwn:WWN` if it has one, and anything else
    has the name that this node's kernel gives it."""
    bases: tuple[str, ...] = ()
    """The whole disks among the layers."""
    holders: tuple[str, ...] = ()
    """What is made of it, such as partitions, volumes, a multipath device or DRBD."""
    head: str = ""
    """A checksum of its beginning, where the superblock is."""


class Listener(Struct, frozen=True, kw_only=True):
    """A listening TCP socket. `address` is `*` for all; `program` is "" for the kernel.

    `version` is 4 or 6 for a `*` that stands only for the addresses of that IP version.
    """

    address: str
    port: int
    program: str = ""
    version: int = 0


class Handshake(StrEnum):
    """What came back for the first packet of a TCP connection."""

    ACCEPTED = "accepted"
    RESET = "reset"
    """As from a port at which nothing listens."""
    REJECTED = "rejected"
    """An ICMP error, as from a firewall."""
    SILENT = "silent"
    UNSENT = "unsent"
    """The asking node could not send it."""


class HostInspected(Struct, frozen=True, kw_only=True):
    """What was found. Programs, paths and disks that do not exist are left out.

    `family` is `debian`, `redhat`, `suse` or "". `addresses` (`192.168.222.31/24`) and `listeners`
    are set with `with_network`, and so is the interface of each address. `neighbors` has the
    hardware address of each one that answered, and `certificates` when each expires. `sites` has
    what is wrong with each site, or "", `answers` its answer, and `handshakes` each connection's.
    """

    family: str = ""
    distribution: str = ""
    """Such as `ubuntu 24.04`."""
    programs: dict[str, str] = {}
    faults: dict[str, str] = {}
    """Why some of these programs cannot be started, by the same names. 0.7.0 does not say."""
    units: dict[str, UnitState] = {}
    paths: dict[str, PathState] = {}
    disks: dict[str, DiskState] = {}
    addresses: tuple[str, ...] = ()
    listeners: tuple[Listener, ...] = ()
    neighbors: dict[str, str] = {}
    interfaces: dict[str, str] = {}
    certificates: dict[str, int] = {}
    sites: tuple[str, ...] = ()
    answers: tuple[Answer, ...] = ()
    handshakes: tuple[Handshake, ...] = ()
    commands: tuple[str, ...] = ()
    """Why each could not be run, or ""."""

    def find_fault(self, program: str) -> str:
        """Return why one of the requested programs cannot be started, or ""."""
        if program in self.programs:
            return self.faults.get(program, "")
        if not program.startswith("/"):
            return f"{program} is not on the PATH, and is no absolute path"
        return f"{program} is missing, or needs: chmod +x {shlex.quote(program)}"


class WriteFile(Struct, frozen=True, kw_only=True, tag="write-file"):
    """Create or replace a file in an existing directory. The group is the owner's."""

    path: str
    text: str
    mode: int = 0o644
    owner: str = "root"

    def __repr__(self) -> str:
        """Leave the text out: it may hold a password."""
        return f"WriteFile({self.path!r})"


class RemoveFile(Struct, frozen=True, kw_only=True, tag="remove-file"):
    """Remove one file, if it exists."""

    path: str


class MakeDirectory(Struct, frozen=True, kw_only=True, tag="make-directory"):
    """Create a directory and its parents. An existing one is left as it is."""

    path: str
    mode: int = 0o755
    owner: str = "root"


class RunProgram(Struct, frozen=True, kw_only=True, tag="run-program"):
    """Run a program without a shell, in `/`. `stdin` is for secrets, and is never shown."""

    argv: tuple[str, ...]
    user: str = "root"
    stdin: str = ""
    timeout_ms: int = 120_000
    variables: tuple[tuple[str, str], ...] = ()
    """Further environment variables."""
    is_user_command: bool = False
    """It is refused if others than root can change it. The end of all its output is in `err`."""

    def __repr__(self) -> str:
        """Leave out all that may hold a password."""
        return f"RunProgram({self.argv[:1]!r})"


HostChange = WriteFile | RemoveFile | MakeDirectory | RunProgram


class ChangeHost(Struct, frozen=True, kw_only=True):
    """Make one change."""

    change: HostChange


class HostChanged(Struct, frozen=True, kw_only=True):
    """The exit status and output of a program. A file that cannot be changed is a refusal."""

    status: int = 0
    out: str = ""
    err: str = ""
    has_timed_out: bool = False
    is_refused: bool = False
    """The command of a service was not started, and `err` says why."""


class HostSystem(Protocol):
    """This node's operating system."""

    def inspect(self, request: InspectHost) -> HostInspected:
        """Look at what is named. Raises InvalidRequestError."""
        ...

    def change(self, change: HostChange) -> HostChanged:
        """Make a change. Raises InvalidRequestError."""
        ...
