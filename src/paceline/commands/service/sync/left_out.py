"""Find and report what a sync has left out. The other files are copied all the same."""

import shlex
from collections.abc import Iterable, Iterator, Sequence
from glob import escape

from paceline.commands.service.sync.site import FileNodes, Site
from paceline.commands.service.sync.syncing import Prepared
from paceline.display.service_files import left_out_text, other_notes
from paceline.model.service.file_paths import why_forbidden
from paceline.model.service.file_state import LeftOut
from paceline.model.service.readiness import Obstacle
from paceline.ports.file_calls import Fingerprint
from paceline.services.files.merge import Choice
from paceline.services.files.unsynced_parts import compare_parts


def compare_left_out(
    nodes: FileNodes, parts: Sequence[LeftOut], first: str, others: Iterable[str]
) -> Iterator[Obstacle]:
    """Yield the parts that are not known to be on each of the other nodes as on the first."""
    if not (parts and (others := [each for each in others if each != first])):
        return
    answers, _ = nodes.ask_each(dict.fromkeys((first, *others), Fingerprint(parts=tuple(parts))))
    for node in others:
        pair = {x: answers[x].fingerprints if x in answers else {} for x in (first, node)}
        yield from compare_parts(nodes.service, parts, pair)


def report_left_out(site: Site, prepared: Prepared, choice: Choice) -> None:
    """Report the chosen paths that no sync copies, unless they are the same on all nodes."""
    service = site.nodes.service
    parts = [
        each
        for each in prepared.left_out
        if any(choice.selects(path.encode()) for path in (each.path, each.synced))
    ]
    if text := left_out_text(service, [each for each in parts if not each.is_guess]):
        site.warn("files-left-out", text)
    for each in compare_left_out(site.nodes, parts, prepared.source, prepared.plans):
        cure = ": ".join(filter(None, (each.advice, each.command)))
        site.omit(each.code, "\n  ".join((each.text, cure, *each.evidence)))
    for note in other_notes(prepared.notes, prepared.left_out):
        path = note.partition(" is left out: ")[0]
        if choice.selects(path.encode()):
            site.omit("file-left-out", f"{note}\n  {_cure_of(service, path)}")


def _cure_of(service: str, path: str) -> str:
    files = ("paceline", "service", "files")
    if why_forbidden(path.encode()):
        return f"Add the parts that the site needs: {shlex.join((*files, 'add', service, 'PATH'))}"
    return f"If it may differ: {shlex.join((*files, 'exclude', service, escape(path)))}"
