"""Files of a service that differ between its nodes, and nodes that lack the last sync."""

import shlex
from collections.abc import Iterator, Sequence

from paceline.cib.features.synced_files import read_generations
from paceline.display.problems import names_text
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    problem_id,
    resource,
)
from paceline.model.service.file_state import FILES_WRITTEN, Difference, FileState, Written
from paceline.model.service.readiness import Readiness
from paceline.model.service.services import Service
from paceline.problems.known import Known
from paceline.services.readiness import find_file_difference

TITLE_NAMES_MAX = 2


def file_problems(
    known: Known, service: Service, results: Sequence[Readiness], holders: Sequence[str]
) -> Iterator[Problem]:
    """Compare with the node that serves the clients, or else with the first."""
    current = read_generations(known.snapshot.configuration.options).get(service.name)
    # A result from before the last sync is about to be replaced.
    number = current.number if current else 0
    fresh = {x.node: (x, x.files) for x in results if x.files and x.files.current == number}
    first = min(fresh, key=lambda node: (node not in holders, node), default="")
    for node, (result, files) in fresh.items():
        if files.error:
            yield _unreadable(service, node, files)
        elif files.is_behind:
            yield _behind(service, node, files)
        if difference := find_file_difference(fresh[first][0], result):
            pair = {first: fresh[first][1], node: files}
            copying = {x: _copying(service, x, pair, difference, holders or [*pair]) for x in pair}
            for each in difference.written:
                other = node if each.node == first else first
                yield _written(service, each, other, holders, copying[each.node])
            if not difference.is_all_written:
                yield _differing(service, pair, difference, copying)


def _copying(
    service: Service,
    source: str,
    pair: dict[str, FileState],
    difference: Difference,
    active: Sequence[str],
) -> Remedy:
    """Propose a sync from a node only if it is known to do no harm."""
    for node, files in pair.items():
        if files.unmounted:
            text = (
                f"A mount of the last sync is missing on {node}. Unless that is intended, run there"
            )
            return Remedy(text=text, command=shlex.join(("mount", files.unmounted[0])))
    if difference.packages:
        names = names_text([name for name, _, _ in difference.packages])
        return Remedy(text=f"Install or upgrade {names}, so that all nodes have the same version")
    sync = ("sync", service.name, "--from", source)
    for node in active:
        if node not in (source, *difference.harmless_to) or pair[node].pending:
            text = f"A sync from {source} could harm the service on {node}. To see what it changes"
            return Remedy(text=text, command=_command(*sync, "--dry-run"))
    return Remedy(text=f"Copy the changes of {source}", command=_command(*sync))


def _command(*words: str) -> str:
    return shlex.join(("paceline", "service", *words))


def _at_risk(service: Service) -> tuple[Impact, ...]:
    return (Impact(service=service.resources[0], state=ServiceState.AT_RISK),)


def _differing(
    service: Service, pair: dict[str, FileState], difference: Difference, copying: dict[str, Remedy]
) -> Problem:
    name, main, nodes = service.name, service.resources[0], sorted(pair)
    shown, more = difference.names[:TITLE_NAMES_MAX], difference.count - TITLE_NAMES_MAX
    names = f"{', '.join(shown)} and {more:,} more" if more > 0 else names_text(shown)
    changed = [node for node, files in pair.items() if files.unsynced]
    conflicts = sorted({each for files in pair.values() for each in files.conflicts})
    remedies = list(dict.fromkeys(copying[node] for node in changed or list(pair)[:1]))
    cause = f"Changed on {names_text(changed)} since the last sync." if changed else ""
    if waiting := [node for node, files in pair.items() if files.pending]:
        cause = f"{cause} Some synced files were skipped on {names_text(waiting)}.".strip()
    if difference.packages:
        cause = " ".join(
            f"The package {package} is {first or 'not installed'} on {nodes[0]}, and "
            f"{last or 'not installed'} on {nodes[1]}."
            for package, last, first in difference.packages
        )
    elif conflicts:
        cause = f"A sync has met changes on both sides, in {names_text(conflicts)}."
        command = _command("sync", name, "PATH", "--from", "NODE", "--overwrite")
        remedies = [Remedy(text="Choose the node whose version is right", command=command)]
    # A name with a backslash is not the file's own, and one with a wildcard would match others.
    is_exact = more <= 0 and not set("".join(shown)) & set("\\*?[")
    exclude = _command("files", "exclude", name, *(shown if is_exact else ("PATH",)))
    return Problem(
        code="files-differ",
        severity=Severity.WARNING,
        subject=resource(main),
        key="-".join(nodes),
        title=f"{names} differ{'s' * (difference.count == 1)} between {' and '.join(nodes)}",
        cause=f"After a failover, {name} would have other files. {cause}".strip(),
        evidence=difference.names if more > 0 else (),
        remedies=(*remedies, Remedy(text="If a difference is deliberate, say so", command=exclude)),
        affected=_at_risk(service),
        caused_by=tuple(
            problem_id(x, main, node) for x in ("files-behind", "not-ready") for node in nodes
        ),
    )


def _written(
    service: Service, written: Written, other: str, holders: Sequence[str], copying: Remedy
) -> Problem:
    name, node = service.name, written.node
    files = f"{written.count:,} file{'s' * (written.count != 1)}"
    missing = "would be missing after a failover"
    if other in holders:
        missing = f"{'is' if written.count == 1 else 'are'} missing on {other}, the active node"
    return Problem(
        code=FILES_WRITTEN,
        severity=Severity.WARNING,
        subject=resource(service.resources[0]),
        key=node,
        title=f"{files} that the server has written in {written.folder} on {node} {missing}",
        cause=f"That folder is on no disk that moves with {name}. A sync copies only what exists "
        "at that moment, so what is written later is lost again.",
        evidence=written.names,
        remedies=(
            Remedy(
                text="For uploads, remove the service, move the folder's files to a disk, and add "
                "the service again with --device or --drbd, and --directory"
            ),
            copying,
            Remedy(
                text="If they are a cache, leave their folder out",
                command=_command("files", "exclude", name, "PATH"),
            ),
        ),
        affected=_at_risk(service),
    )


def _behind(service: Service, node: str, files: FileState) -> Problem:
    cause = "It catches up by itself, once a node that has the files answers."
    if files.is_rejected:
        cause = "They have failed the test or the check there, so it went back to its old files."
    return Problem(
        code="files-behind",
        severity=Severity.WARNING,
        subject=resource(service.resources[0]),
        key=node,
        title=f"{node} does not have the last synced files of {service.name}",
        cause=cause,
        remedies=(
            Remedy(
                text=f"To try now, and see what fails, run on {node}",
                command=_command("sync", service.name, "--catch-up"),
            ),
        ),
        affected=_at_risk(service),
    )


def _unreadable(service: Service, node: str, files: FileState) -> Problem:
    return Problem(
        code="files-unknown",
        severity=Severity.WARNING,
        subject=resource(service.resources[0]),
        key=node,
        title=f"the files of {service.name} on {node} cannot be compared",
        evidence=(files.error,),
        remedies=(
            Remedy(
                text="Correct that, or leave out a folder",
                command=_command("files", "exclude", service.name, "PATH"),
            ),
        ),
    )
