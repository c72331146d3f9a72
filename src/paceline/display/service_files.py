"""The state of a service's files, as lines and as JSON."""

from collections.abc import Iterator, Sequence

import msgspec

from paceline.display.dates import date_text
from paceline.model.service.file_state import FileState, Generation
from paceline.model.service.readiness import Readiness
from paceline.model.values.json import Json


def files_record(current: Generation | None, results: Sequence[Readiness]) -> dict[str, Json]:
    """Return the last sync and each node's state as JSON, with all fields."""
    nodes = {each.node: msgspec.structs.asdict(each.files) for each in results if each.files}
    encoded = msgspec.json.encode({"generation": current, "nodes": nodes})
    record: dict[str, Json] = msgspec.json.decode(encoded)
    return record


def file_lines(current: Generation | None, results: Sequence[Readiness]) -> Iterator[str]:
    """Yield the last sync, each node's state, and the files that differ."""
    if current:
        when = date_text(current.time_ms)
        yield f"Last sync: generation {current.number}, from {current.source}, {when}"
    else:
        yield "Last sync: never"
    for node, files in ((each.node, each.files) for each in results if each.files):
        facts = [files.error or f"{files.count:,} files" * bool(files.digest) or "still reading"]
        facts += ["behind the last sync"] * files.is_behind
        facts += [f"{files.unsynced:,} changed since its last sync"] * bool(files.unsynced)
        facts += [f"{files.pending:,} skipped by a sync"] * bool(files.pending)
        yield f"{node}: {', '.join(facts)}"
        yield from (f"  shared, so never written: {each}" for each in files.shared)
        yield from (f"  conflict: {each}" for each in files.conflicts)
        yield from (f"  {line}" for line in difference_lines(files))


def difference_lines(files: FileState | None) -> Iterator[str]:
    """Yield the first of a node's files that differ from those of other nodes."""
    for each in files.differences if files else ():
        yield from (f"{name} is not as on {each.node}" for name in each.names)
        if each.count > len(each.names):
            yield f"... and {each.count - len(each.names):,} more"
