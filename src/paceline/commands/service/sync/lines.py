"""Describe what a sync or a restore does to a node's files."""

from collections.abc import Iterator

from paceline.model.service.file_tree import Harm
from paceline.ports.file_calls import PROTECTED, Names, Planned

SHARED = "files-shared"
SHOWN_MAX = 20
"""Of each kind, outside a dry run."""
_HARM = {
    Harm.OPEN: "files that a program has open for writing",
    Harm.WRITTEN: "databases, or unsynced files that the application can write",
    Harm.MANY: "all files of a folder, or unsynced ones in a large part of it",
}


def name_lines(label: str, names: Names, shown_max: int | None = SHOWN_MAX) -> Iterator[str]:
    """Yield an indented line for each of the first paths."""
    shown = names.first[:shown_max]
    yield from (f"  {label:<8} {each}" for each in shown)
    if names.count > len(shown):
        yield f"  {label:<8} ... and {names.count - len(shown):,} more"


def plan_lines(node: str, planned: Planned, *, is_whole: bool) -> Iterator[str]:
    """Yield a node's changes, if it has any."""
    if planned.step_count:
        yield f"{node}:"
    kinds = {"add": planned.added, "replace": planned.replaced, "delete": planned.deleted}
    for label, names in kinds.items():
        yield from name_lines(label, names, None if is_whole else SHOWN_MAX)


def harm_lines(node: str, planned: Planned, *, is_whole: bool) -> Iterator[str]:
    """Yield the steps that need the user's consent, with the reasons."""
    for why, names in planned.harm.items():
        yield f"on {node}, this would replace or delete {_HARM[why]}:"
        yield from name_lines("at risk", names, None if is_whole else SHOWN_MAX)


def omissions(service: str, node: str, planned: Planned) -> Iterator[tuple[str, str]]:
    """Yield the code and text of a warning for each kind of change that a node leaves out."""
    kinds = (
        (
            "files-changing",
            planned.changing,
            "these files are being written or have changed again, and are skipped",
            f"Sync again later, or exclude them: paceline service files exclude {service} PATH",
        ),
        (
            PROTECTED,
            planned.withheld,
            "these synced changes could harm the running service, and wait for your decision",
            f"To see why: paceline service sync {service} --dry-run",
        ),
        (
            SHARED,
            planned.shared,
            "these files are in a folder that nodes share, and a sync does not change them",
            "If they should change, edit them there.",
        ),
    )
    for code, names, what, advice in (each for each in kinds if each[1].count):
        yield code, "\n".join((f"{node}: {what}:", *name_lines("skip", names), f"  {advice}"))
