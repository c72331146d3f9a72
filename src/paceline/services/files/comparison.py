"""Compare the files of two nodes, and tell which of them the server itself has written.

A file counts as written if it belongs to one of the server's users, is newer than the service, and
the other node lacks it or has an older content. So a `chown -R` of a site counts for nothing.
"""

import hashlib
from collections.abc import Collection, Sequence
from posixpath import commonpath
from typing import NamedTuple

import msgspec

from paceline.model.service.file_state import Difference, FileState, Written
from paceline.model.service.file_tree import (
    Entries,
    Entry,
    Kind,
    Listing,
    Step,
    differing,
    is_folder,
    parent_of,
    path_text,
)
from paceline.services.files.certbot import is_renewal_file
from paceline.services.files.scope import Regions

NAMES_MAX, NAME_LENGTH_MAX = 10, 300
"""A result must stay one small message."""


class Side(NamedTuple):
    """One node's files."""

    node: str
    state: FileState
    listing: Listing


def digest_of(entries: Entries) -> str:
    """Return a text that is equal for nodes with the same files."""
    identities = sorted((path, each.digest) for path, each in entries.folders.items())
    return hashlib.sha256(msgspec.msgpack.encode(identities)).hexdigest()[:16]


def find_steps(ours: Side, theirs: Side) -> list[Step]:
    """Return the way from our files to theirs. A shared folder only seems to differ."""
    here, there = (Regions({x.encode(): True for x in y.state.shared}) for y in (ours, theirs))
    paths = differing(ours.listing.entries, theirs.listing.entries)
    return [
        Step(path, ours.listing.entries.get(path), theirs.listing.entries.get(path))
        for path in sorted(paths - _find_expected(paths, ours, theirs))
        if not (path in here and path in there)
    ]


def compare(ours: Side, theirs: Side, steps: Sequence[Step]) -> Difference:
    """Describe the result of `find_steps`."""
    paths = {each.path for each in steps}
    others, written = set(paths), []
    for side, other in ((ours, theirs), (theirs, ours)):
        entries, there = side.listing.entries, other.listing.entries
        own = [x for x in paths if _is_written(entries.get(x), there.get(x), side.state)]
        if files := sorted(x for x in own if not is_folder(entries.get(x))):
            written.append(_describe(side.node, files))
            others.difference_update(own)
    return Difference(
        node=theirs.node,
        digests=(ours.state.digest, theirs.state.digest),
        count=len(paths),
        names=_names((*sorted(others), *sorted(paths - others))),
        written=tuple(written),
        is_all_written=bool(written) and not others,
    )


def _find_expected(paths: Collection[bytes], *sides: Side) -> set[bytes]:
    """What one node leaves out has its own warning, and no sync would copy it."""
    named = (each for side in sides for each in side.state.left_out)
    left_out = tuple(f"{each.path}/".encode() for each in named if not each.synced)
    return {
        path
        for path in paths
        if (path + b"/").startswith(left_out)
        or (is_renewal_file(path) and all(path in each.listing.entries for each in sides))
    }


def _is_written(entry: Entry | None, other: Entry | None, state: FileState) -> bool:
    if entry is None or entry.owner not in state.writers:
        return False
    if entry.kind is Kind.FOLDER:
        return other is None
    is_newer = other is None or (entry.content != other.content and entry.mtime_ns > other.mtime_ns)
    return is_newer and entry.mtime_ns // 1_000_000 >= state.watched_since_ms


def _describe(node: str, files: Collection[bytes]) -> Written:
    (folder,) = _names([commonpath([parent_of(each) or b"/" for each in files])])
    return Written(node=node, folder=folder, count=len(files), names=_names(list(files)))


def _names(paths: Sequence[bytes]) -> tuple[str, ...]:
    return tuple(path_text(each)[:NAME_LENGTH_MAX] for each in paths[:NAMES_MAX])
