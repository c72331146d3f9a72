"""Decide which steps of a sync could harm the site that serves, and so need the user's consent."""

import hashlib
import re
import stat
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice

from paceline.model.service.file_tree import (
    ACL_GROUP,
    ACL_USER,
    Entry,
    Harm,
    Kind,
    Listing,
    Step,
    is_within,
    pack,
)
from paceline.services.files.certbot import archive_of
from paceline.services.files.scope import Regions

DELETED_MANY = 100
"""So many deleted files are a large part of any tree."""
LOST_FEW, SHARE_DIVISOR = 10, 3
"""So is a third of its files, from this number on. Renewing a certificate changes fewer."""
_CODE_LENGTH = 8
_JOURNAL = re.compile(rb"(?<=[^/])-(wal|shm|journal)\Z")
"""SQLite's. Source: sqlite.org/howtocorrupt.html, "Mispairing database files and hot journals"."""
_DATABASE = re.compile(rb"\.(sqlite\d?|db3?|[bgm]?dbm?|duckdb|fdb|rdb)\Z", re.IGNORECASE)


@dataclass(frozen=True, slots=True, kw_only=True)
class Application:
    """What a node has observed of the programs that use its files."""

    users: Collection[str]
    groups: Collection[str]
    open_files: Collection[bytes]
    """Those that are open for writing."""
    is_database: Callable[[bytes], bool] = lambda _path: False
    """Looks into a file."""

    def may_write(self, entry: Entry | None) -> bool:
        """Say whether this is a file that one of its users owns, or is allowed to write."""
        if entry is None or entry.kind is not Kind.FILE:
            return False
        if entry.owner in self.users or entry.mode & stat.S_IWOTH:
            return True
        named = {ACL_USER: self.users, ACL_GROUP: self.groups}
        return bool(entry.mode & stat.S_IWGRP) and (
            entry.group in self.groups
            or any(x in named.get(tag, ()) and may & stat.S_IWOTH for tag, x, may in entry.acl)
        )


def main_file_of(path: bytes) -> bytes:
    """Return the database of which a path is a journal, or else the path itself."""
    return _JOURNAL.sub(b"", path)


def with_journals(paths: Iterable[bytes], among: Iterable[bytes]) -> set[bytes]:
    """Return the paths, and those that belong to the same databases. They change only together."""
    main = set(map(main_file_of, paths))
    return {each for each in among if main_file_of(each) in main} if main else set()


def find_harm(
    steps: Sequence[Step],
    unsynced: Collection[bytes],
    listing: Listing,
    application: Application,
    configuration: Regions,
) -> dict[bytes, Harm]:
    """Return the paths of the steps that the active node makes only with the user's consent.

    `unsynced` are the paths whose present version only this node has. Any other file is as a sync
    has left it, and needs consent only if it is open or a database, or if its root is emptied.
    """
    own = [each for each in steps if each.path in unsynced]
    renewed = {archive_of(each.path) for each in steps if not each.old} - {b""}
    harm = dict.fromkeys(_large_parts(own, listing, renewed), Harm.MANY)
    harm |= dict.fromkeys(_emptied(steps, listing), Harm.MANY)
    for step in steps:
        main = main_file_of(step.path)
        if step.path in application.open_files or main in application.open_files:
            harm[step.path] = Harm.OPEN
        # A key often belongs to the server's user, and its renewal must arrive unattended.
        elif (
            step.path not in configuration
            and any(map(application.may_write, (step.old, listing.entries.get(main))))
            and (step.path in unsynced or _is_database(step.path, listing, application))
        ):
            harm[step.path] = Harm.WRITTEN
    return harm


def _is_database(path: bytes, listing: Listing, application: Application) -> bool:
    """An application such as PHP opens its database only for the moment of a request."""
    main = main_file_of(path)
    is_journal = main != path and main in listing.entries
    return is_journal or bool(_DATABASE.search(main)) or application.is_database(main)


def _emptied(steps: Sequence[Step], listing: Listing) -> Iterator[bytes]:
    """Yield the files of each root that loses all of them. The source may only lack a mount."""
    deleted = {x.path for x in steps if x.new is None and x.old and x.old.kind is Kind.FILE}
    for root in listing.scope.roots if deleted else ():
        files = (path for path, each in listing.entries.below(root) if each.kind is Kind.FILE)
        is_filled = any(x.new and x.path.startswith(root + b"/") for x in steps)
        if not is_filled and all(path in deleted for path in files):
            yield from (path for path in deleted if path.startswith(root + b"/"))


def _large_parts(
    steps: Sequence[Step], listing: Listing, renewed: Collection[bytes]
) -> Iterator[bytes]:
    # At a renewal, certbot deletes all but the last few versions of that certificate.
    losing = [
        x
        for x in steps
        if x.old and x.old.kind is Kind.FILE and (x.new is None or x.new.content != x.old.content)
        if archive_of(x.path) not in renewed
    ]
    for root in listing.scope.roots:
        if not (lost := [each for each in losing if each.path.startswith(root + b"/")]):
            continue
        deleted, limit = sum(each.new is None for each in lost), len(lost) * SHARE_DIVISOR
        files = (1 for _, each in listing.entries.below(root) if each.kind is Kind.FILE)
        count = sum(islice(files, limit + 1))
        if deleted >= min(DELETED_MANY, count) or (len(lost) >= LOST_FEW and count <= limit):
            yield from (each.path for each in lost)


def find_withheld(
    harm: Mapping[bytes, Harm], steps: Sequence[Step], listing: Listing, configuration: Regions
) -> set[bytes]:
    """Return what must wait with harmful steps: half a release or configuration would not work."""
    whole = [path for path, why in harm.items() if why is Harm.MANY or path in configuration]
    roots = [x for x in listing.scope.roots if any(is_within(path, x) for path in whole)]
    return {x.path for x in steps if x.path in harm or any(is_within(x.path, y) for y in roots)}


def consent_code(subject: object) -> str:
    """Return the short code with which a user agrees to exactly this."""
    return hashlib.sha256(pack(subject)).hexdigest()[:_CODE_LENGTH]
