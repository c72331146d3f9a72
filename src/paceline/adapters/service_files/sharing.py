"""Find out which folders this node shares with others, and remember that.

The node puts a small file with a random name, a *marker*, into a folder. If another node can read
it, they share the folder. `commands.service.sync.shared` leads the nodes through that.
"""

import hashlib
import os
from collections.abc import Iterable, Iterator
from contextlib import suppress

from msgspec import Struct
from msgspec.structs import replace

from paceline.adapters.service_files.mounts import read_mount_table
from paceline.adapters.service_files.scanner import Scanned
from paceline.adapters.service_files.store import Store, write_verified
from paceline.adapters.service_files.tree import Tree, name_of, opened
from paceline.model.errors import refusal
from paceline.model.service.file_tree import is_within, parent_of, parents_of
from paceline.ports.file_calls import OVERTAKEN, Piece, PlaceMarkers, RemoveMarkers, Shelf
from paceline.services.files.scope import TEMPORARY_PREFIX, Coverage, Regions

SHARING = "sharing"
FOLDERS_MAX = 1000
"""The oldest observations go first: each release of a site may have a folder of its own."""


class Sharing(Struct, frozen=True, kw_only=True):
    """What the node has observed."""

    folders: dict[bytes, tuple[int, bool]] = {}
    """For each folder its inode, and whether it is shared."""
    markers: tuple[bytes, ...] = ()
    """The last ones. A killed command or a power cut may have left them."""


def find_shared(tree: Tree, store: Store) -> Regions:
    """Return which paths are shared. Until that is observed, a network file system counts."""
    observed = {
        folder: is_shared
        for folder, (inode, is_shared) in _load(store).folders.items()
        if _inode_of(tree, folder) == inode
    }
    mounts = dict.fromkeys(read_mount_table(tree).values(), False)
    return Regions(mounts | dict.fromkeys(tree.shared_mounts(), True) | observed)


def place_markers(tree: Tree, store: Store, request: PlaceMarkers) -> Iterator[Piece]:
    """Yield the markers that the node could make."""
    known = _load(store)
    _remove(tree, known.markers)
    name = f"/{TEMPORARY_PREFIX}{os.urandom(16).hex()}".encode()
    if markers := tuple(sorted({x + name for x in _folders_to_mark(tree, store, request)})):
        store.save(SHARING, replace(known, markers=markers))
    content = b"# %b\n" % name  # A comment, in case a server includes the whole folder.
    for path in markers:
        with suppress(OSError), tree.folder(parent_of(path)) as folder:
            with opened(name_of(path), os.O_WRONLY | os.O_CREAT | os.O_EXCL, folder) as file:
                write_verified(file, (content,), b"")
                os.fchmod(file, 0o644)  # An NFS server may treat the reader as nobody.
            yield Piece(hashlib.sha256(content).hexdigest(), len(content), path, 0, len(content))


def remove_markers(tree: Tree, store: Store, request: RemoveMarkers) -> bool:
    """Remove the markers, and note what they have shown. Say whether that is new."""
    known = _load(store)
    if not {*request.markers} <= {*known.markers}:
        raise refusal(OVERTAKEN, "another sync has begun there meanwhile; repeat this one")
    _remove(tree, known.markers)
    folders = dict(known.folders)
    for folder in (*request.unshared, *request.shared):
        inode = _inode_of(tree, folder)
        if inode is not None and (request.may_forget or folders.get(folder) != (inode, True)):
            folders[folder] = inode, folder in request.shared
    if is_new := folders != known.folders:
        store.save(SHARING, replace(known, folders=dict([*folders.items()][-FOLDERS_MAX:])))
    return is_new


def _load(store: Store) -> Sharing:
    return store.load(SHARING, Sharing) or Sharing()


def _folders_to_mark(tree: Tree, store: Store, request: PlaceMarkers) -> Iterator[bytes]:
    scope = (store.load(Shelf.LISTING, Scanned) or Scanned()).listing.scope
    covered = Coverage(scope)
    for path in (each for each in {*scope.roots, *request.mounts} if each in covered):
        for folder in (path, *parents_of(path)):
            if not any(is_within(folder, each) for each in request.mounts):
                break
            if _inode_of(tree, folder) is not None:
                yield folder
                break


def _inode_of(tree: Tree, path: bytes) -> int | None:
    with suppress(OSError), tree.folder(path) as folder:
        return os.fstat(folder).st_ino
    return None


def _remove(tree: Tree, markers: Iterable[bytes]) -> None:
    for path in markers:
        with suppress(OSError), tree.folder(parent_of(path)) as folder:
            os.lstat(name_of(path), dir_fd=folder)  # Unlike unlink, this works on a frozen disk.
            os.unlink(name_of(path), dir_fd=folder)
