"""The call with which a command reads and replaces a service's files on a node.

It is a row of `node_calls.CALLS`, reserved for members of the cluster, on behalf of users who have
the right to everything. `commands.service.sync.syncing` has the order of its requests.
"""

from enum import StrEnum
from typing import Protocol

from msgspec import Struct

from paceline.model.service.file_state import FileState, Generation, LeftOut
from paceline.model.service.file_tree import Harm, Step
from paceline.ports.host_calls import RunProgram

BATCH_BYTES_MAX = 4 << 20
"""Of contents or of names in one call. As base64 they must fit into 8 MiB."""
NAMES_MAX = 200
"""Of each kind in an answer."""
OVERTAKEN = "sync-overtaken"
"""The code of a refusal because another sync was faster."""
BROKEN_BEFORE = "invalid-before-sync"
"""The code of a refusal by a node whose configuration fails its test without the sync too."""
PROTECTED = "files-protected"
"""The code of a refusal because the user has not agreed to what the active node would lose."""
GIT = ".git"
"""Excluded by default. Even `git status` writes there, which makes a conflict at the next sync."""


class Declared(Struct, frozen=True, kw_only=True):
    """The paths of a service as the recipe and the user name them, and the excluded patterns."""

    paths: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()
    guessed: tuple[str, ...] = ()
    """Those of `paths` that the user has not chosen, and that may be part of something larger."""
    used: tuple[str, ...] = ()
    """Further paths, which are always left to the user."""
    may_keep_git: bool = False
    """`GIT` is excluded only by default, which does not hold where it has been synced."""


class Examination(Struct, frozen=True, kw_only=True):
    """How a node finds its web server's configuration, for `services.server_faults`."""

    list_files: RunProgram
    files: tuple[str, ...]
    """Patterns for them, if that program names none."""
    virtual_ips: tuple[str, ...] = ()
    node: str = ""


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
    examination: Examination | None = None
    """It counts as a part of the test."""


class Usage(Struct, frozen=True, kw_only=True):
    """How a service uses its files. Outside /etc, all that is not `configuration` is content."""

    writers: tuple[str, ...] = ()
    configuration: tuple[str, ...] = ()
    content: tuple[str, ...] = ()
    """These are content also below /etc or a path of the configuration."""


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


class Preview(Struct, frozen=True, kw_only=True, tag="preview"):
    """Name the paths that a new service would sync and leave out. Nothing is stored."""

    declared: Declared


class Reload(Struct, frozen=True, kw_only=True, tag="reload"):
    """Test the files as they are, and reload the server."""

    activation: Activation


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
    usage: Usage
    is_active: bool = False
    watches: bool = False
    """Take a moment to see which files keep changing."""


class Prepare(Struct, frozen=True, kw_only=True, tag="prepare"):
    """Plan the way to a generation whose manifest the node has got. See `merge.Choice`."""

    generation: Generation
    excludes: tuple[str, ...]
    only: tuple[bytes, ...] = ()
    overwrites: bool = False
    replaces_older: bool = False
    """A user leads this sync, and can be asked. Otherwise harmful steps are postponed."""
    without: tuple[bytes, ...] = ()
    usage: Usage
    is_active: bool = False


class ListMounts(Struct, frozen=True, kw_only=True, tag="list-mounts"):
    """Name the node's mount points that other nodes could have too."""


class PlaceMarkers(Struct, frozen=True, kw_only=True, tag="place-markers"):
    """Put a marker into the folders of the last scan that are in `mounts`."""

    mounts: tuple[bytes, ...]


class RemoveMarkers(Struct, frozen=True, kw_only=True, tag="remove-markers"):
    """Remove the markers, and remember which folders they have shown to be shared."""

    markers: tuple[bytes, ...]
    shared: tuple[bytes, ...]
    unshared: tuple[bytes, ...]
    may_forget: bool
    """A folder counts as unshared also if it was shared before."""


class Assess(Struct, frozen=True, kw_only=True, tag="assess"):
    """Say what harm the steps to another node's files would do, and which packages own them."""

    usage: Usage
    steps: tuple[Step, ...] = ()
    packages: tuple[str, ...] = ()
    """Further ones, whose versions are wanted too."""


class NoteCommon(Struct, frozen=True, kw_only=True, tag="note-common"):
    """Remember that the scanned files with this digest are the same on `node`, except these."""

    node: str
    digest: str
    differing: tuple[bytes, ...] = ()


class Fingerprint(Struct, frozen=True, kw_only=True, tag="fingerprint"):
    """Read the parts of the site that some node leaves out."""

    parts: tuple[LeftOut, ...]
    is_periodic: bool = False
    """The last answer will do, unless a new scan is due."""


class FindPackages(Struct, frozen=True, kw_only=True, tag="find-packages"):
    """Name the packages that own files of a plan, and give the versions of some `packages`.

    The files that were edited on the source do not count. It finds those, and the others are told.
    """

    plan: str
    only: tuple[bytes, ...] = ()
    is_source: bool = False
    packages: tuple[str, ...] = ()
    edited: tuple[bytes, ...] = ()


class FindNeeded(Struct, frozen=True, kw_only=True, tag="find-needed"):
    """Name the next contents that a plan needs and the node lacks."""

    plan: str
    missing: tuple[str, ...] = ()
    """Contents that no node has any more. The answer has a plan without them, if they can wait."""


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
    is_active: bool
    has_consent: bool = False
    """The user has agreed to the harm that the plan has named."""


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
    usage: Usage = Usage()
    is_active: bool
    consent: str = ""
    """The `harm_code` of a dry run to which the user has agreed."""


FileRequest = (
    Examine | Scan | Recover | Propose | Prepare | FindNeeded | Read | Write | Apply | Undo | Adopt
    | ListBackups | Restore | Preview | Reload | ListMounts | PlaceMarkers | RemoveMarkers | Assess
    | Fingerprint | FindPackages | NoteCommon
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
    undelivered: Names = Names()
    """Those of `kept` of which the generation has another version."""
    conflicts: Names = Names()
    unproven: Names = Names()
    emptied: Names = Names()
    unmounted: Names = Names()
    needed_bytes: int = 0
    harm: dict[Harm, Names] = {}
    """The steps that need the user's consent. `harm_code` stands for all of them."""
    harm_code: str = ""
    withheld: Names = Names()
    """Steps that are postponed because nobody can be asked for that consent."""
    changing: Names = Names()
    """Content that is skipped because it is being written."""
    shared: Names = Names()
    """Changes that are not made because their folder is shared."""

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
    old_failure: str = ""
    """A server error that the node has with its old files and with the new ones."""
    is_reloaded: bool = False
    backups: tuple[BackupListed, ...] = ()
    has_protection: bool = False
    """Only the commands of 0.7.0 read this. Without it, they distrust the node's plan."""
    mounts: tuple[bytes, ...] = ()
    """The mount points that may be shared, and the folders that are known to be."""
    missing_mounts: tuple[bytes, ...] = ()
    markers: tuple[Piece, ...] = ()
    has_learned: bool = False
    """The markers have shown something new."""
    without: tuple[bytes, ...] = ()
    """For `Propose`, the paths of `planned.changing`."""
    packages: dict[str, str] = {}
    """Versions by name."""
    owners: tuple[str, ...] = ()
    edited: tuple[bytes, ...] = ()
    """Both for `FindPackages`."""
    fingerprints: dict[str, str] = {}
    """By path: empty for a part that the node lacks. One that it cannot read is not listed."""

    def __repr__(self) -> str:
        """Leave the contents out: they may be keys."""
        return f"FilesHandled({self.generation!r})"


class ServiceFiles(Protocol):
    """The files of this node's services."""

    def handle(self, call: HandleFiles) -> FilesHandled:
        """Do what is asked. Raises InvalidRequestError."""
        ...
