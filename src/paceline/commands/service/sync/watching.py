"""Add the state of a service's files to its examination, and name those that differ."""

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.features.synced_files import read_generations
from paceline.commands.request.contract import Ports
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Job, SyncedFiles
from paceline.commands.service.setups import PATHS_MAX
from paceline.commands.service.sync.declared import declare
from paceline.commands.service.sync.site import FileNodes
from paceline.commands.service.sync.syncing import is_behind
from paceline.commands.service.sync.transfer import read_listing
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.model.service.file_state import SYNC_INTERRUPTED, Difference, FileState
from paceline.model.service.file_tree import Listing, Scope, Step, differing, unpack
from paceline.model.service.readiness import Obstacle, Readiness
from paceline.model.service.services import Service
from paceline.ports.file_calls import Assess, Examine, FilesHandled, Fingerprint, NoteCommon, Usage
from paceline.services.files.comparison import NAMES_MAX, Side, compare, digest_of, find_steps
from paceline.services.files.scope import Coverage
from paceline.services.files.unsynced_parts import parts_of
from paceline.services.readiness import find_result

SCAN_MS_MAX = 30_000
"""A periodic examination that takes a minute loses all results of the node, for all services."""
ASSESSED_MAX = 5_000
"""So many differing files fit into one call. More never count as harmless."""


class _Scanned(Struct):
    listing: Listing


def examine_files(
    job: Job, service: Service, files: SyncedFiles, node: str
) -> tuple[FileState | None, list[Obstacle]]:
    """Return the state of a node's files; None if there are none, or a sync is changing them."""
    declared = declare(job, service.resources[0], files)
    if not declared.paths:
        return None, []
    request = Examine(declared=declared, is_periodic=job.request.has("local"))
    try:
        answers, failures = _ask_in_time(job, node, request, SCAN_MS_MAX)
    except TimeoutError:
        why = (
            f"reading them takes more than {SCAN_MS_MAX // 1000} s: a disk hangs, or a file is huge"
        )
        return FileState(error=f"{why}; 'paceline service verify {job.name}' waits longer"), []
    if failures:
        return FileState(error=failures[node].message), []
    if (found := answers[node]).state is None:
        return None, []
    current = read_generations(read_configured(job).options).get(job.name)
    is_excluded = Coverage(Scope(excludes=declared.excludes)).is_excluded
    state = replace(
        found.state,
        generation=found.generation.number if found.generation else 0,
        current=current.number if current else 0,
        writers=files.writers,
        certificates=tuple(
            x for x in files.certificates[:PATHS_MAX] if not is_excluded(x.encode())
        ),
        is_behind=is_behind(found.generation, current),
        is_rejected=current is not None and found.rejected == current.digest,
    )
    obstacle = Obstacle(
        code=SYNC_INTERRUPTED,
        text=f"a sync was interrupted on {node}, which may have some old and some new files",
        advice=f"It recovers by itself, unless a disk is full, frozen or not mounted. "
        f"To see why not, run on {node}",
        command=f"paceline service sync {job.name} --catch-up",
    )
    return state, [obstacle] * found.is_interrupted


def _ask_in_time(
    job: Job, node: str, request: Examine | Fingerprint, wait_ms_max: int
) -> tuple[dict[str, FilesHandled], dict[str, Report]]:
    """Raise TimeoutError if a periodic request takes too long."""
    until_ms = job.ports.monotonic_ms() + wait_ms_max

    def check_time() -> None:
        if job.ports.monotonic_ms() >= until_ms:
            raise TimeoutError()

    nodes = FileNodes(job.ports.open_peers(), job.name)
    return nodes.ask_each({node: request}, check_time if request.is_periodic else None)


def with_fingerprints(job: Job, own: Readiness, known: Sequence[Readiness]) -> Readiness:
    """Return a new result with the fingerprints of what this node or another leaves out."""
    parts = tuple(parts_of(each.files for each in known if each.files))
    if own.files is None or own.files.error or not parts:
        return own
    request = Fingerprint(parts=parts, is_periodic=job.request.has("local"))
    found: dict[str, str] = {}
    with suppress(TimeoutError):
        answers, _ = _ask_in_time(job, own.node, request, SCAN_MS_MAX // 3)
        found = answers[own.node].fingerprints if answers else {}
    return replace(own, files=replace(own.files, fingerprints=found, service=job.name))


def with_differences(
    ports: Ports,
    service: Service,
    own: Readiness,
    known: Sequence[Readiness],
    published: Sequence[Readiness],
) -> Readiness:
    """Return a new result with the names of the files that differ from those of other nodes."""
    if own.files is None or not own.files.digest:
        return own
    nodes = FileNodes(ports.open_peers(), service.name)
    earlier = find_result(published, own.resource, own.node)
    last = earlier.files.differences if earlier and earlier.files else ()
    differences = tuple(_compare(nodes, own.node, own.files, known, last))
    before = earlier.files.noted if earlier and earlier.files else ()
    noted = () if own.files.current else _take_notes(nodes, own.node, own.files, known, before)
    return replace(own, files=replace(own.files, differences=differences, noted=tuple(noted)))


def _take_notes(
    nodes: FileNodes,
    node: str,
    files: FileState,
    known: Sequence[Readiness],
    before: Collection[tuple[str, str, str]],
) -> Iterator[tuple[str, str, str]]:
    """Let each pair of nodes record their equal files, in case one misses the first sync."""
    for other in (each for each in known if each.node < node):
        if other.files is None or not other.files.digest:
            continue
        note = (other.node, files.digest, other.files.digest)
        with suppress(InvalidRequestError, ValueError):  # The next examination tries again.
            if note not in before:
                note_common(nodes, {node: files.digest, other.node: other.files.digest})
            yield note


def note_common(nodes: FileNodes, digests: dict[str, str]) -> None:
    """Tell two nodes which of their scanned files are the same. Raises InvalidRequestError."""
    (first, second), paths = digests, set[bytes]()
    if digests[first] != digests[second]:
        found = {x: unpack(read_listing(nodes, x), _Scanned).listing.entries for x in digests}
        digests = {node: digest_of(entries) for node, entries in found.items()}
        paths = differing(found[first], found[second])
    for node, other in ((first, second), (second, first)) if len(paths) <= ASSESSED_MAX else ():
        nodes.ask(node, NoteCommon(node=other, digest=digests[node], differing=(*sorted(paths),)))


def _compare(
    nodes: FileNodes,
    node: str,
    files: FileState,
    known: Sequence[Readiness],
    last: Sequence[Difference],
) -> Iterator[Difference]:
    for other in (each for each in known if each.node < node):
        if other.files is None or other.files.digest in ("", files.digest):
            continue
        digests = (files.digest, other.files.digest)
        if same := [x for x in last if (x.node, x.digests) == (other.node, digests)]:
            yield same[0]
            continue
        with suppress(InvalidRequestError, ValueError):  # The next examination tries again.
            ours, theirs = (unpack(read_listing(nodes, x), _Scanned) for x in (node, other.node))
            sides = Side(node, files, ours.listing), Side(other.node, other.files, theirs.listing)
            steps = find_steps(*sides)
            yield _assess(nodes, node, compare(*sides, steps), steps, Usage(writers=files.writers))


def _assess(
    nodes: FileNodes, node: str, difference: Difference, steps: Sequence[Step], usage: Usage
) -> Difference:
    """Add what the advice depends on. A node that does not answer is not harmless."""
    if not steps:
        return difference
    forth = tuple(steps[:: (len(steps) - 1) // ASSESSED_MAX + 1])
    ways = {node: forth, difference.node: tuple(Step(x.path, x.new, x.old) for x in forth)}
    answers, _ = nodes.ask_each({x: Assess(usage=usage, steps=way) for x, way in ways.items()})
    harmless = (x for x in sorted(answers) if not answers[x].planned.harm)
    difference = replace(difference, harmless_to=tuple(harmless) * (len(forth) == len(steps)))
    names = tuple(sorted({name for each in answers.values() for name in each.packages}))
    if not names or len(answers) < len(ways):
        return difference
    here, there = (nodes.ask(x, Assess(usage=usage, packages=names)).packages for x in ways)
    packages = [
        (x, here.get(x, ""), there.get(x, "")) for x in names if here.get(x) != there.get(x)
    ]
    return replace(difference, packages=tuple(packages[:NAMES_MAX]))
