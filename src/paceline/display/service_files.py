"""The state of a service's files, as lines and as JSON."""

import shlex
from collections.abc import Iterable, Iterator, Sequence
from glob import escape

import msgspec

from paceline.display.dates import date_text
from paceline.model.health.problem import Remedy
from paceline.model.service.file_state import FileState, Generation, LeftOut
from paceline.model.service.readiness import Readiness
from paceline.model.values.json import Json
from paceline.services.files.unsynced_parts import parts_of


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


def left_out_of(states: Iterable[FileState]) -> list[LeftOut]:
    """Return what the service is known to use, and any of the nodes leaves out."""
    return [each for each in parts_of(states) if not each.is_guess]


def left_out_remedies(service: str, left_out: Sequence[LeftOut]) -> Iterator[Remedy]:
    """Yield the commands that settle it."""
    whole = [escape(each.path) for each in left_out if not each.synced]
    for verb, text, paths in (
        ("add", "To sync it too", [each.addition for each in left_out if each.addition]),
        ("exclude", "If it gets to the nodes in another way", whole),
        ("add", "If the document root is enough", [x.synced for x in left_out if x.synced]),
    ):
        # A name with a backslash is not the file's own.
        if words := dict.fromkeys("PATH" if "\\" in each else each for each in paths):
            command = shlex.join(("paceline", "service", "files", verb, service, *words))
            yield Remedy(text=text, command=command)


def left_out_text(service: str, left_out: Sequence[LeftOut]) -> str:
    """Return one warning about all that the nodes leave out, or ""."""
    lines = (
        f"a part of '{service}' is not synced:",
        *(f"  {each.path}: {each.why}" for each in left_out),
        *(f"  {each.text}: {each.command}" for each in left_out_remedies(service, left_out)),
    )
    return "\n".join(lines) if left_out else ""


def other_notes(notes: Iterable[str], left_out: Sequence[LeftOut]) -> list[str]:
    """Return the notes that the warning does not repeat."""
    return [x for x in notes if not x.startswith(tuple(f"{each.path} is " for each in left_out))]
