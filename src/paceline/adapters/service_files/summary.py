"""Summarize a service's files for the node's examination, within a budget of processor time."""

import time
from contextlib import suppress

from msgspec import Struct
from msgspec.structs import replace

from paceline.adapters.service_files.earlier_syncs import EarlierSyncs
from paceline.adapters.service_files.left_out import choose_roots, find_left_out
from paceline.adapters.service_files.scanner import Scanned, scan
from paceline.adapters.service_files.sharing import find_shared
from paceline.adapters.service_files.store import FSYNCS_MAX, State, Store
from paceline.adapters.service_files.tree import Tree
from paceline.model.errors import InvalidRequestError
from paceline.model.service.file_state import FileState
from paceline.model.service.file_tree import Listing, Scope, path_text
from paceline.ports.file_calls import Declared, Examine, Shelf
from paceline.services.files.certbot import is_renewal_file
from paceline.services.files.comparison import digest_of
from paceline.services.files.merge import Verdict, find_deviations
from paceline.services.files.scope import Regions

SUMMARY = "summary"
UNFLUSHED = "unflushed"
"""The record of the first files that may have been written since the last sync."""
REST_FACTOR = 250
"""A scan is followed by a rest that is this much longer. So scans take 0.4 % of a processor, and
comparing two nodes, which follows a scan that has found a change, fits into the rest of 1 %."""
REST_S_MIN = 50.0
"""Each new result makes all nodes examine again. A log among the files must not keep that going."""
REST_S_MAX = 900.0
"""Reading many new files must not stop the watching for hours."""
READING_S_MAX = 5.0
"""For new files in one scan, so that the node's examination ends in time."""
NAMES_MAX, NAME_LENGTH_MAX = 10, 300
"""The state must stay one small message, whatever names the site gives to its files."""


class Summary(Struct, frozen=True, kw_only=True):
    """The last examination. Its times are of the monotonic clock."""

    declared: Declared
    serial: int
    state: FileState
    made_s: float
    rest_s: float


def update_listing(
    tree: Tree, store: Store, scope: Scope, *, reading_s_max: float | None = READING_S_MAX
) -> tuple[Scanned, bool]:
    """Scan the files and keep the result. Also say whether anything has changed."""
    last = store.load(Shelf.LISTING, Scanned) or Scanned()
    found, unflushed = scan(tree, scope, last, reading_s_max=reading_s_max)
    if unflushed:
        paths = {*unflushed, *(store.load(UNFLUSHED, list[bytes]) or ())}
        store.cache(UNFLUSHED, sorted(paths)[: FSYNCS_MAX + 1])
    if has_changed := found != last:
        forget_summary(store)
        store.cache(Shelf.LISTING, found)
    return found, has_changed


def forget_summary(store: Store) -> None:
    """Make the next examination scan the files."""
    (store.folder / SUMMARY).unlink(missing_ok=True)


def describe_skipped(listing: Listing) -> list[str]:
    """Return a note for each of the first paths that cannot be synced."""
    why = "it is a mount point, a special file or a hard link to another user's file"
    return [f"{_short(x)} is left out: {why}" for x in listing.scope.skipped[:NAMES_MAX]]


def summarize(tree: Tree, store: Store, state: State, request: Examine) -> Summary:
    """Return the state of the files: the last one, if a periodic scan is not due yet."""
    last, began_s = store.load(SUMMARY, Summary), time.thread_time()
    if last and (last.declared, last.serial) != (request.declared, state.serial):
        last = None
    if last and request.is_periodic and 0 <= time.monotonic() - last.made_s < last.rest_s:
        return last
    scope, notes, _ = chosen = choose_roots(tree, request.declared, EarlierSyncs(store))
    shared = find_shared(tree, store)
    files = FileState(
        roots=tuple(map(path_text, scope.roots)),
        watched_since_ms=store.created_ms(),
        shared=tuple(map(path_text, shared.meeting(Scope(roots=scope.roots)))),
    )
    try:
        found, has_changed = update_listing(tree, store, scope)
        notes += describe_skipped(found.listing)
        if last and last.state.digest and not has_changed:
            files = last.state
        elif found.is_complete:
            files = _with_listing(files, found.listing, store, state, shared)
        files = replace(files, left_out=find_left_out(tree, chosen, found.listing))
    except InvalidRequestError as error:
        files = replace(files, error=error.reports[0].message[: 2 * NAME_LENGTH_MAX])
    except OSError as error:
        files = replace(files, error=f"its scan failed: {error.strerror}")
    is_unfinished = not (files.digest or files.error)
    summary = Summary(
        declared=request.declared,
        serial=state.serial,
        state=replace(files, notes=tuple(notes)),
        made_s=time.monotonic(),
        rest_s=0 if is_unfinished else rest_s_after(began_s),
    )
    with suppress(OSError):  # A full disk has a warning of its own.
        store.cache(SUMMARY, summary)
    return summary


def rest_s_after(began_s: float) -> float:
    """Return how long to rest after a scan that began at this processor time of the thread."""
    return min(max((time.thread_time() - began_s) * REST_FACTOR, REST_S_MIN), REST_S_MAX)


def _short(path: bytes) -> str:
    return path_text(path)[:NAME_LENGTH_MAX]


def _with_listing(
    files: FileState, listing: Listing, store: Store, state: State, shared: Regions
) -> FileState:
    found = find_deviations(store.base(state), listing) if state.generation else {}
    found = {x: found[x] for x in found if x not in shared and not is_renewal_file(x)}
    changes = [path for path, verdict in found.items() if verdict is not Verdict.TAKE]
    conflicts = [path for path in changes if found[path] is Verdict.CONFLICT]
    return replace(
        files,
        count=listing.entries.count,
        digest=digest_of(listing.entries),
        unsynced=len(changes),
        pending=len(found) - len(changes),
        unmounted=tuple(map(_short, state.find_unmounted(listing, changes)[:NAMES_MAX])),
        conflicts=tuple(map(_short, conflicts[:NAMES_MAX])),
    )
