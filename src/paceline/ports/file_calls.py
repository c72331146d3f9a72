"""The call with which a command reads and replaces a service's files on a node.

It is a row of `node_calls.CALLS`, reserved for members of the cluster, on behalf of users who have
the right to everything. `commands.service.sync.syncing` has the order of its requests.
"""

from enum import StrEnum
from typing import Protocol

from msgspec import Struct

from paceline.model.service.file_state import FileState, Generation
from paceline.ports.host_calls import RunProgram

BATCH_BYTES_MAX = 4 << 20
"""Of contents or of names in one call. As base64 they must fit into 8 MiB."""
NAMES_MAX = 200
"""Of each kind in an answer."""
OVERTAKEN = "sync-overtaken"
"""The code of a refusal because another sync was faster."""
BROKEN_BEFORE = "invalid-before-sync"
"""The code of a refusal by a node whose configuration fails its test without the sync too."""


class Declared(Struct, frozen=True, kw_only=True):
    """The paths of a service as the recipe and the user name them, and the excluded patterns."""

    paths: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()


class Activation(Struct, frozen=True, kw_only=True):
    """How a node tries new files: it runs `test` and `reload`, and asks the `sites`.

    A failure of the test does not count if its output has one of the `excuses`. Changes below the
    `content` paths need neither program. Each site is a URL, a host name, and whether its page must
    exist; it counts only if it has answered before the change.
    """

    test: RunProgram | None = None
    own_test: RunProgram | None = None
    """The service's test command."""
    check: RunProgram | None = None
    """The service's check command. It counts like a site."""
    excuses: tuple[str, ...] = ()
    reload: RunProgram | None = None
    content: tuple[str, ...] = ()
    sites: tuple[tuple[str, str, bool], ...] = ()
    is_running: RunProgram | None = None
    """If this fails, there is nothing to reload."""
    workers: RunProgram | None = None
    """Prints process ids. A reload that adds none to them has failed."""


class Shelf(StrEnum):
    """What can be read in pieces."""

    CONTENT = "content"
    MANIFEST = "manifest"
    LISTING = "listing"
    """The result of the node's last scan. It has no digest."""


class Piece(Struct, frozen=True, array_like=True):
    """A part of a content that has `size` bytes. `path` is a file that may still have it."""

    digest: str
    size: int
    path: bytes = b""
    offset: int = 0
    length: int = 0


class Examine(Struct, frozen=True, kw_only=True, tag="examine"):
    """Summarize the files. A periodic examination scans them only as often as it can afford."""

    declared: Declared
    is_periodic: bool = False


class Scan(Struct, frozen=True, kw_only=True, tag="scan"):
    """Read the files, for some seconds at most. Repeat it until the answer `is_complete`."""

    declared: Declared


class Recover(Struct, frozen=True, kw_only=True, tag="recover"):
    """Go back to the old files, if a change was interrupted."""

    activation: Activation


class Propose(Struct, frozen=True, kw_only=True, tag="propose"):
    """Make a manifest of the scanned files, and plan this node's own part in that generation."""

    number: int
    activation: Activation
    only: tuple[bytes, ...] = ()
    overwrites: bool = False


class Prepare(Struct, frozen=True, kw_only=True, tag="prepare"):
    """Plan the way to a generation whose manifest the node has got. See `merge.Choice`."""

    generation: Generation
    excludes: tuple[str, ...]
    only: tuple[bytes, ...] = ()
    overwrites: bool = False
    replaces_older: bool = False


class FindNeeded(Struct, frozen=True, kw_only=True, tag="find-needed"):
    """Name the next contents that a plan needs and the node lacks."""

    plan: str


class Read(Struct, frozen=True, kw_only=True, tag="read"):
    """Return the bytes of each piece, or None."""

    shelf: Shelf
    pieces: tuple[Piece, ...]


class Write(Struct, frozen=True, kw_only=True, tag="write"):
    """Store pieces, each content's in order. No file of the service is changed."""

    shelf: Shelf
    pieces: tuple[tuple[Piece, bytes], ...]

    def __repr__(self) -> str:
        """Leave the bytes out: they may be a key."""
        return f"Write({len(self.pieces)} pieces)"


class Apply(Struct, frozen=True, kw_only=True, tag="apply"):
    """Carry out a plan and try the result; go back if that fails."""

    plan: str
    activation: Activation
    is_for_all: bool = False
    """All nodes take part, so only a few files are kept for one that may fail yet."""


class Undo(Struct, frozen=True, kw_only=True, tag="undo"):
    """Take back a plan that was applied, because its generation will not become current."""

    plan: str
    activation: Activation


class Adopt(Struct, frozen=True, kw_only=True, tag="adopt"):
    """Note that a generation is current, if the node has applied it."""

    generation: Generation
    is_everywhere: bool = False
    """All nodes have it, so its contents need not be kept for them."""


class ListBackups(Struct, frozen=True, kw_only=True, tag="list-backups"):
    """Describe what syncs have replaced or deleted."""


class Restore(Struct, frozen=True, kw_only=True, tag="restore"):
    """Put back the files of a backup, or `only` these, as a change made on this node."""

    number: int
    activation: Activation
    only: tuple[bytes, ...] = ()
    is_dry_run: bool = False


FileRequest = (
    Examine | Scan | Recover | Propose | Prepare | FindNeeded | Read | Write | Apply | Undo | Adopt
    | ListBackups | Restore
)  # fmt: skip


class HandleFiles(Struct, frozen=True, kw_only=True):
    """One request about the files of one service."""

    service: str
    request: FileRequest


class Names(Struct, frozen=True):
    """How many paths there are, and the first of them as text."""

    count: int = 0
    first: tuple[str, ...] = ()


class Planned(Struct, frozen=True, kw_only=True):
    """What a node would do. `changed` is relative to its last sync, and the rest to its files."""

    id: str = ""
    changed: Names = Names()
    added: Names = Names()
    replaced: Names = Names()
    deleted: Names = Names()
    kept: Names = Names()
    conflicts: Names = Names()
    unproven: Names = Names()
    emptied: Names = Names()
    unmounted: Names = Names()
    needed_bytes: int = 0

    @property
    def step_count(self) -> int:
        """How many paths it would change."""
        return self.added.count + self.replaced.count + self.deleted.count


class BackupListed(Struct, frozen=True, kw_only=True):
    """The files that one sync or restore has replaced or deleted on a node."""

    number: int
    time_ms: int
    files: Names


class FilesHandled(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The answer to any of the requests; each sets the fields that concern it."""

    generation: Generation | None = None
    """The node's own; for `Propose`, the new one."""
    rejected: str = ""
    """The digest of the last generation that has failed its test on the node."""
    is_interrupted: bool = False
    state: FileState | None = None
    """None while another request is at work."""
    is_complete: bool = False
    """All files were scanned, or all that is needed is named."""
    planned: Planned = Planned()
    needed: tuple[Piece, ...] = ()
    """For `Write`, the contents that did not have their digest."""
    contents: tuple[bytes | None, ...] = ()
    failure: str = ""
    """What has failed when the files were tried."""
    is_reloaded: bool = False
    backups: tuple[BackupListed, ...] = ()

    def __repr__(self) -> str:
        """Leave the contents out: they may be keys."""
        return f"FilesHandled({self.generation!r})"


class ServiceFiles(Protocol):
    """The files of this node's services."""

    def handle(self, call: HandleFiles) -> FilesHandled:
        """Do what is asked. Raises InvalidRequestError."""
        ...
