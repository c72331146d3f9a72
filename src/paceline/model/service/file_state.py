"""What the cluster knows of a service's files: the current generation, and each node's state."""

from msgspec import Struct

SYNC_INTERRUPTED = "sync-interrupted"
"""The obstacle of a node that has some old and some new files."""
FILES_WRITTEN = "files-written"
"""The obstacle of a standby that lacks files which the server has written on the active node."""
LEFT_OUT_MAX = 10
"""So many paths are named. The state must stay one small message."""


class Generation(Struct, frozen=True, kw_only=True):
    """The result of one sync. `digest` and `size` are those of its manifest."""

    number: int
    digest: str
    size: int
    source: str = ""
    time_ms: int = 0


class Written(Struct, frozen=True, kw_only=True):
    """The files that the server has written on one node only: where, how many, and the first."""

    node: str
    folder: str
    count: int
    names: tuple[str, ...]


class Difference(Struct, frozen=True, kw_only=True):
    """The files that differ from another node's: how many, and the first names.

    `digests` are those of the two nodes' files when they were compared, this node's first.
    """

    node: str
    digests: tuple[str, str]
    count: int
    names: tuple[str, ...]
    written: tuple[Written, ...] = ()
    is_all_written: bool = False
    """Nothing else differs."""
    harmless_to: tuple[str, ...] = ()
    """Those of the two nodes that could take the other's changes unasked while they are active."""
    packages: tuple[tuple[str, str, str], ...] = ()
    """The packages that own some of the files and differ: name, version here, version there."""


class LeftOut(Struct, frozen=True, kw_only=True):
    """A path that the service uses, and that is neither synced nor excluded."""

    path: str
    why: str
    addition: str = ""
    """What to add so that it is synced; empty if nothing would help."""
    synced: str = ""
    """The document root in it, if that is synced. Adding the root says that it is enough."""
    is_guess: bool = False
    """It only lies around a document root, and so is named only if it differs between nodes."""


class FileState(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A node's files for one service, as it has examined them."""

    roots: tuple[str, ...] = ()
    count: int = 0
    digest: str = ""
    """Equal on nodes that have the same files. Empty until all have been read."""
    error: str = ""
    """Why they cannot be read."""
    notes: tuple[str, ...] = ()
    """What is left out, and why."""
    left_out: tuple[LeftOut, ...] = ()
    """The first of the paths that the user has yet to add or exclude."""
    fingerprints: dict[str, str] | None = None
    """Of what any node leaves out, by path. A part that could not be read has none."""
    service: str = ""
    """The name for commands in advice. Set with `fingerprints`."""
    certificates: tuple[str, ...] = ()
    """The synced paths that a renewal changes."""
    generation: int = 0
    """The last that the node has applied."""
    current: int = 0
    """The cluster's, at the time of the examination."""
    is_behind: bool = False
    is_rejected: bool = False
    """The current generation has failed its test here, so the node does not try it again."""
    unsynced: int = 0
    """How many files were changed here since the last sync."""
    conflicts: tuple[str, ...] = ()
    """The first of those that a sync has changed too."""
    pending: int = 0
    """How many synced files the node has not taken: they were protected, or kept changing."""
    unmounted: tuple[str, ...] = ()
    """The mount points of the last sync that are missing, and so seem to have changes."""
    writers: tuple[str, ...] = ()
    """The users that the server and its applications run as."""
    watched_since_ms: int = 0
    """When the node first looked at the files, which is when the service came to it."""
    shared: tuple[str, ...] = ()
    """The folders with some of the files that the node shares with others."""
    differences: tuple[Difference, ...] = ()
    """Of two nodes, the one whose name sorts last compares them."""
    noted: tuple[tuple[str, str, str], ...] = ()
    """Before the first sync: the nodes whose common files are recorded, each with both digests."""
