"""Read the parts of a site that are left out, so that a command can say whether they differ."""

import hashlib
import os
from collections.abc import Iterable
from contextlib import suppress
from glob import escape

from paceline.adapters.service_files.left_out import find_extent
from paceline.adapters.service_files.mounts import has_own_device
from paceline.adapters.service_files.scanner import Scanned, scan
from paceline.adapters.service_files.store import Store
from paceline.adapters.service_files.tree import Tree
from paceline.model.errors import InvalidRequestError
from paceline.model.service.file_paths import why_forbidden
from paceline.model.service.file_state import LeftOut
from paceline.model.service.file_tree import Entries, Scope, is_within, pack
from paceline.ports.file_calls import Shelf

RECORD = "left-out"
"""The last scan of those parts. The next reads only what has changed."""
READING_S_MAX = 3.0
"""A sync must not wait long for files that it does not copy."""


def find_fingerprints(tree: Tree, store: Store, parts: Iterable[LeftOut]) -> dict[str, str]:
    """Return a digest for each part that could be read, and "" for one that is missing.

    A file system of its own is not read: it may be huge, or hang. Raises OSError.
    """
    extents = {each.path: find_extent(tree, each) for each in parts}
    tops = {x: y for x, y in extents.items() if not (why_forbidden(y) or has_own_device(tree, y))}
    synced = (store.load(Shelf.LISTING, Scanned) or Scanned()).listing.scope
    inner = (x for x in synced.roots if any(x.startswith(top + b"/") for top in tops.values()))
    excludes = (*synced.excludes, *(escape(os.fsdecode(each)) for each in inner))
    scope = Scope(roots=tuple(sorted({*tops.values()})), excludes=excludes)
    with suppress(InvalidRequestError):
        last = store.load(RECORD, Scanned) or Scanned()
        found, _ = scan(tree, scope, last, reading_s_max=READING_S_MAX)
        if found != last:
            store.cache(RECORD, found)
        if found.is_complete:
            skipped, entries = found.listing.scope.skipped, found.listing.entries
            return {x: _digest(entries, top) for x, top in tops.items() if top not in skipped}
    return {}


def _digest(entries: Entries, top: bytes) -> str:
    """Names are relative, because a tool may give the same release another folder on each node."""
    if (entry := entries.get(top)) is None:
        return ""
    below = ((x, folder) for x, folder in entries.folders.items() if is_within(x, top))
    folders = sorted((path.removeprefix(top), each.digest) for path, each in below)
    return hashlib.sha256(pack((entry.content, folders))).hexdigest()
