"""Remember which files a node that was never synced has in common with each other node.

If it misses the first sync, that is how it knows later which of its files nobody has changed.
"""

from paceline.adapters.service_files.scanner import Scanned
from paceline.adapters.service_files.store import Store
from paceline.model.errors import refusal
from paceline.model.service.file_tree import Entries, differing
from paceline.ports.file_calls import OVERTAKEN, NoteCommon, Shelf
from paceline.services.files.comparison import digest_of

COMMON = "common"
_ByNode = dict[str, Entries]


def note_common(store: Store, request: NoteCommon) -> None:
    """Record the scanned files. Those that differ now keep their last common version."""
    scanned = store.load(Shelf.LISTING, Scanned)
    if scanned is None or digest_of(scanned.listing.entries) != request.digest:
        raise refusal(OVERTAKEN, "its files have changed since they were compared")
    stored = store.load(COMMON, _ByNode) or {}
    old = stored.get(request.node, Entries())
    new = scanned.listing.entries.changed({path: old.get(path) for path in request.differing})
    if store.state().generation is None and differing(old, new):
        store.save(COMMON, stored | {request.node: new})


def find_common(store: Store, node: str) -> Entries:
    """Return the last version of each file that was the same on that node."""
    return (store.load(COMMON, _ByNode) or {}).get(node, Entries())


def forget_common(store: Store) -> None:
    """Remove the record. A node that has a generation has a better base."""
    (store.folder / COMMON).unlink(missing_ok=True)
