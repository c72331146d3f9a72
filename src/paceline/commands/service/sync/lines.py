"""Describe what a sync or a restore does to a node's files."""

from collections.abc import Iterator

from paceline.ports.file_calls import Names, Planned

SHOWN_MAX = 20
"""Of each kind, outside a dry run."""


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
