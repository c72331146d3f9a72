"""When each member was last really fenced, and whether that is long enough ago to doubt it."""

from collections.abc import Mapping, Sequence

from msgspec import Struct

from paceline.cib.features.fence_tests import DAY_MS, PROBLEM_ATTRIBUTE, find_schedule
from paceline.cib.parse.option_names import FENCE_TESTS
from paceline.display.dates import date_text, length_text
from paceline.display.status.view import StatusView
from paceline.model.status import last_real_fencings

TRUSTED_MS = 180 * DAY_MS
"""How long a fencing is taken for proof. With a schedule: twice its interval."""


class LastFenced(Struct, frozen=True, kw_only=True):
    """Of one member: `time_ms` is None for never; `problem` says why its last test did not pass."""

    node: str
    time_ms: int | None
    is_overdue: bool
    problem: str


def last_fenced_of(view: StatusView, kept: Mapping[str, int]) -> tuple[LastFenced, ...]:
    """Return it for each member, by the status and the history; for none without fencing."""
    if not view.is_fencing_enabled or not (view.has_devices or view.has_watchdogs):
        return ()
    times = last_real_fencings(view.fencing, kept, view.updated_ms)
    schedule = find_schedule(view.option(FENCE_TESTS))
    trusted_ms = TRUSTED_MS if schedule is None else 2 * schedule.every_ms
    return tuple(
        LastFenced(
            node=node.name,
            time_ms=times.get(node.name),
            is_overdue=node.name not in times or view.updated_ms - times[node.name] > trusted_ms,
            problem=dict(node.attributes).get(PROBLEM_ATTRIBUTE, ""),
        )
        for node in view.nodes
        if node.kind == "member"
    )


def last_fenced_lines(found: Sequence[LastFenced], now_ms: int) -> list[str]:
    """Return the section of a status."""
    lines = ["Last Successful Fencing:"]
    for each in found:
        when = "never"
        if each.time_ms is not None:
            when = f"{date_text(each.time_ms)} ({length_text(now_ms - each.time_ms)} ago)"
        lines.append(f"  {each.node}: {when}{', a test is overdue' * each.is_overdue}")
    return lines


def overdue_text(found: Sequence[LastFenced], now_ms: int) -> str:
    """Name the nodes that were never fenced, or too long ago; "" if there are none."""
    names = [
        f"{each.node} ({f'{length_text(now_ms - each.time_ms)} ago' if each.time_ms else 'never'})"
        for each in found
        if each.is_overdue
    ]
    return f"Fencing has not been tested recently for: {', '.join(names)}." if names else ""
