"""Read the parts of a site that are left out, so that the nodes can compare them."""

import hashlib
import os
import time
from collections.abc import Iterable
from contextlib import suppress
from glob import escape

from msgspec import Struct

from paceline.adapters.service_files.left_out import find_extent
from paceline.adapters.service_files.mounts import has_own_device
from paceline.adapters.service_files.scanner import Scanned, scan
from paceline.adapters.service_files.store import Store
from paceline.adapters.service_files.summary import rest_s_after
from paceline.adapters.service_files.tree import Tree
from paceline.model.errors import InvalidRequestError
from paceline.model.service.file_paths import why_forbidden
from paceline.model.service.file_state import LeftOut
from paceline.model.service.file_tree import Entries, Scope, is_within, pack
from paceline.ports.file_calls import Fingerprint, Shelf
from paceline.services.files.layouts import SCRATCH_FILES, SCRATCH_FOLDERS

RECORD = "left-out"
"""The last scan of those parts. The next reads only what has changed."""
ANSWERED = "left-out-digests"
READING_S_MAX = 3.0
"""A sync must not wait long for files that it does not copy."""


class _Answered(Struct, frozen=True, kw_only=True):
    """The last complete answer. Its times are of the monotonic clock."""

    parts: tuple[LeftOut, ...]
    fingerprints: dict[str, str]
    made_s: float
    rest_s: float


def find_fingerprints(tree: Tree, store: Store, request: Fingerprint) -> dict[str, str]:
    """Return a digest for each part that could be read, and "" for one that is missing.

    Raises OSError.
    """
    began_s, last = time.thread_time(), store.load(ANSWERED, _Answered)
    is_fresh = last and request.is_periodic and 0 <= time.monotonic() - last.made_s < last.rest_s
    if last and is_fresh and last.parts == request.parts:
        return last.fingerprints
    if (found := _read_parts(tree, store, request.parts)) is None:
        return {}
    answered = _Answered(
        parts=request.parts,
        fingerprints=found,
        made_s=time.monotonic(),
        rest_s=rest_s_after(began_s),
    )
    with suppress(OSError):  # A full disk has a warning of its own.
        store.cache(ANSWERED, answered)
    return found


def _read_parts(tree: Tree, store: Store, parts: Iterable[LeftOut]) -> dict[str, str] | None:
    """Return None if time has run out.

    A file system that has no synced root is not read: it may be huge, or hang.
    """
    extents = ((each, find_extent(tree, each)) for each in parts)
    tops = {
        part.path: top
        for part, top in extents
        if not why_forbidden(top) and (part.synced or not has_own_device(tree, top))
    }
    synced = (store.load(Shelf.LISTING, Scanned) or Scanned()).listing.scope
    inner = [x for x in synced.roots if any(x.startswith(top + b"/") for top in tops.values())]
    inner += (top + b"/" + name for top in tops.values() for name in SCRATCH_FOLDERS)
    excludes = (*synced.excludes, *SCRATCH_FILES, *(escape(os.fsdecode(each)) for each in inner))
    scope = Scope(roots=tuple(sorted({*tops.values()})), excludes=excludes)
    last = store.load(RECORD, Scanned) or Scanned()
    try:
        found, _ = scan(tree, scope, last, reading_s_max=READING_S_MAX)
    except InvalidRequestError:
        return {}
    if found != last:
        store.cache(RECORD, found)
    skipped, entries = found.listing.scope.skipped, found.listing.entries
    digests = {x: _digest(entries, top) for x, top in tops.items() if top not in skipped}
    return digests if found.is_complete else None


def _digest(entries: Entries, top: bytes) -> str:
    """Names are relative, because a tool may give the same release another folder on each node."""
    if (entry := entries.get(top)) is None:
        return ""
    below = ((x, folder) for x, folder in entries.folders.items() if is_within(x, top))
    folders = sorted((path.removeprefix(top), each.digest) for path, each in below)
    return hashlib.sha256(pack((entry.content, folders))).hexdigest()
