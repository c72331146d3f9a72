"""Fencings as sentences: who tried, with which devices, for how long, and how it ended."""

from collections.abc import Sequence

from paceline.display.dates import date_text
from paceline.model.health.reset import Reset
from paceline.model.history import Fencing
from paceline.model.status import FencingRecord
from paceline.model.text.plain_text import one_line

TRIES_MAX = 5
"""A device may fail for hours; `stonith history` has all of it."""
SILENT = "it stopped responding"
LOST = f"{SILENT} (a crash, a power loss or a network failure)"
FENCING_REASONS = {
    "node is known to be unclean": "its state was unknown",
    "peer is no longer part of the cluster": LOST,
    "peer process is no longer available": "its Paceline daemon stopped responding",
    "peer was refused by the cluster": "the cluster refused to let it join",
    "peer pending timed out on joining the process group": "it did not finish joining in time",
    "node has not been seen by the cluster": "it was missing when the cluster started"
    " (startup-fencing)",
    "cluster does not have quorum": "it had no quorum (no-quorum-policy=fence)",
}
"""The scheduler's reasons for fencing, as users read them. Others are shown as they are."""


def record_line(record: FencingRecord) -> str:
    """Return one fencing as a sentence."""
    when = date_text(record.completed_ms) if record.completed_ms else ""
    by = record.delegate or "the cluster"
    on_behalf = f"on behalf of {record.client or 'the cluster'} from {record.origin}"
    if record.state == "pending":
        return f"{by} will {record.action} node {record.target} {on_behalf}"
    if record.is_cancelled:
        what = f"cancelled the {record.action} of node {record.target}"
        return f"{by} {what} at {when}, before any device got the command: {record.exit_reason}"
    word = "was able to" if record.state == "done" else "was NOT able to"
    why = f": {record.exit_reason}" if record.exit_reason else ""
    return f"{by} {word} {record.action} node {record.target} {on_behalf} at {when}{why}"


def last_tries(records: Sequence[FencingRecord], node: str) -> tuple[str, ...]:
    """Return lines on the newest fencings of a node, oldest first; none where there were none."""
    lines = [f"  {record_line(each)}" for each in records if each.target == node]
    return (f"Recent attempts to fence or unfence {node}:", *lines[-TRIES_MAX:]) if lines else ()


def fencing_sentence(fencing: Fencing, *, is_last: bool = True) -> str:
    """Return when a node was last fenced, and why."""
    when = date_text(fencing.time_ms)
    last = " last" * is_last
    reset = f" {fencing.reset}." if fencing.reset else ""
    return one_line(f"{fencing.node} was{last} fenced at {when} because {fencing.reason}.{reset}")


def reset_text(node: str, reset: Reset) -> str:
    """Return when and why a node was reset, as a clause."""
    how = "was reset by its watchdog" if reset.is_by_watchdog else "reset itself"
    return one_line(f"{node} {how} at {date_text(reset.time_ms)} because {reset.why}")
