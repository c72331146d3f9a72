"""Carry manifests and contents from node to node, a few megabytes at a time."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress

from paceline.commands.service.sync.site import FileNodes, Site
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.file_state import Generation
from paceline.model.service.file_tree import path_text
from paceline.ports.file_calls import (
    BATCH_BYTES_MAX,
    FilesHandled,
    FindNeeded,
    Piece,
    Read,
    Shelf,
    Write,
)

CONTENT_MISSING = "content-missing"
PROGRESS_MS = 2_000
_PIECE_OVERHEAD = 100
"""Bytes on the wire, beside a piece's path and content."""
_PIECE_BYTES_MAX = BATCH_BYTES_MAX - 8192
"""This leaves room for the longest path."""


def send_manifest(site: Site, generation: Generation, sources: Sequence[str], node: str) -> None:
    """Give a node the list of a generation's files. Raises InvalidRequestError."""
    whole = [Piece(generation.digest, generation.size)]
    if _send(site.nodes, Shelf.MANIFEST, whole, sources, node, lambda _: None)[0]:
        message = f"{node}: no node that answers has generation {generation.number} of the files"
        raise refusal("generation-missing", message)


def send_contents(
    site: Site, plan: FilesHandled, sources: Sequence[str], node: str, *, is_source: bool = False
) -> str:
    """Give a node what its plan needs. Raises InvalidRequestError.

    Returns the id of the plan to apply, which skips content that has changed again everywhere.
    The source of a sync lacks only what it has skipped before, and so depends on no other node.
    """
    sent, shown_ms, page, plan_id = 0, site.monotonic_ms(), plan, plan.planned.id

    def count(size: int) -> None:
        nonlocal sent, shown_ms
        sent += size
        if site.monotonic_ms() - shown_ms >= PROGRESS_MS:
            shown_ms, total = site.monotonic_ms(), plan.planned.needed_bytes
            site.progress(f"{node}: received {sent / 1e6:,.0f} of {total / 1e6:,.0f} MB")

    while True:
        lacking, silent = _send(site.nodes, Shelf.CONTENT, page.needed, sources, node, count)
        if not lacking and page.is_complete:
            return plan_id
        if lacking and not is_source and (not sources or sources[0] in silent):
            message = f"{node}: no node that answers has the synced {path_text(lacking[0].path)}"
            raise refusal(CONTENT_MISSING, message)
        missing = tuple(each.digest for each in lacking)
        page = site.nodes.ask(node, FindNeeded(plan=plan_id, missing=missing))
        if lacking and not page.planned.id:
            name, *_ = page.planned.changing.first or (path_text(lacking[0].path),)
            raise refusal(
                CONTENT_MISSING,
                f"{node}: {name} has changed again, and no node that answers still has the version "
                "to be copied; sync again, or exclude the file if it keeps changing",
            )
        plan_id = page.planned.id or plan_id


def read_listing(nodes: FileNodes, node: str) -> bytes:
    """Return the result of a node's last scan. Raises InvalidRequestError."""
    parts: list[bytes] = []
    while not parts or len(parts[-1]) == BATCH_BYTES_MAX:
        piece = Piece("", 0, offset=len(parts) * BATCH_BYTES_MAX, length=BATCH_BYTES_MAX)
        parts.append(nodes.ask(node, Read(shelf=Shelf.LISTING, pieces=(piece,))).contents[0] or b"")
    return b"".join(parts)


def _send(
    nodes: FileNodes,
    shelf: Shelf,
    wanted: Sequence[Piece],
    sources: Sequence[str],
    node: str,
    count: Callable[[int], None],
) -> tuple[Sequence[Piece], list[str]]:
    """Try one source after the other. Return what none of them had, and which did not answer."""
    silent = []
    for source in sources:
        delivered, spoilt = set[str](), set[str]()
        for batch in _batches(wanted):
            contents: Sequence[bytes | None] = ()
            with suppress(InvalidRequestError):
                contents = nodes.ask(source, Read(shelf=shelf, pieces=batch)).contents
            if not contents:
                silent.append(source)
                break
            pairs = list(zip(batch, contents, strict=True))
            spoilt.update(x.digest for x, got in pairs if got is None or len(got) != x.length)
            if pieces := tuple((x, got or b"") for x, got in pairs if x.digest not in spoilt):
                wrong = nodes.ask(node, Write(shelf=shelf, pieces=pieces)).needed
                spoilt.update(each.digest for each in wrong)
                delivered.update(x.digest for x, _ in pieces if x.offset + x.length == x.size)
                count(sum(each.length for each, _ in pieces))
        delivered -= spoilt
        wanted = [each for each in wanted if each.digest not in delivered]
    return wanted, silent


def _batches(wanted: Iterable[Piece]) -> Iterator[tuple[Piece, ...]]:
    batch, size = list[Piece](), 0
    for whole in wanted:
        for offset in range(0, max(whole.size, 1), _PIECE_BYTES_MAX):
            length = min(whole.size - offset, _PIECE_BYTES_MAX)
            cost = length + len(whole.path) + _PIECE_OVERHEAD
            if batch and size + cost > BATCH_BYTES_MAX:
                yield tuple(batch)
                batch, size = [], 0
            batch.append(Piece(whole.digest, whole.size, whole.path, offset, length))
            size += cost
    if batch:
        yield tuple(batch)
