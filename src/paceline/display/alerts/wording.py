"""The text of alert messages."""

from collections.abc import Iterable, Iterator, Sequence
from urllib.parse import quote

from paceline.display.alerts.troubles import Troubles
from paceline.display.dates import date_text
from paceline.display.problems import names_text, problem_line, remedy_text
from paceline.model.health.alert_message import AlertMessage
from paceline.model.health.problem import Problem, Severity, flattened

PROBLEMS_MAX = 3
"""So many problems get their cause and remedies; further ones get one line each."""
REMEDIES_MAX = 3
LINES_MAX = 10
"""Of each part of a message."""
LINE_LENGTH_MAX = 400


def problem_lines(problems: Sequence[Problem], now_ms: int) -> Iterator[str]:
    """Yield each problem with its cause, its evidence, and its remedies in their order."""
    for each in problems[:PROBLEMS_MAX]:
        yield f"{problem_line(each, now_ms)}."
        if each.cause:
            yield each.cause
        yield from (f"> {line}" for line in each.evidence[:1])
        remedies = next((one.remedies for one in flattened((each,)) if one.remedies), ())
        for number, remedy in enumerate(remedies[:REMEDIES_MAX], 1):
            line = f"{number}. {remedy_text(remedy)}"
            # Half a command is worse than none.
            yield line if len(line) <= LINE_LENGTH_MAX else f"{number}. See: paceline overview"
    yield from some(f"{problem_line(each, now_ms)}." for each in problems[PROBLEMS_MAX:])


def some(lines: Iterable[str]) -> list[str]:
    """Return the first lines, and how many were left out."""
    every = list(lines)
    rest = len(every) - LINES_MAX
    return [*every[:LINES_MAX], f"And {rest} more."] if rest > 0 else every


def seconds_text(length_ms: int) -> str:
    """Return `0.8 s`, `51 s` or `12 min 5 s`."""
    seconds = round(length_ms / 1000)
    if length_ms < 10_000:
        return f"{max(100, length_ms) / 1000:.1f} s"
    if seconds < 120:
        return f"{seconds} s"
    hours, minutes = divmod(seconds // 60, 60)
    return f"{hours} h {minutes} min" if hours else f"{minutes} min {seconds % 60} s"


def downtime_text(down_ms: dict[str, int], *, is_upper_bound: bool = False) -> str:
    """Return `shop was down for 51 s`, or `a, b were down for up to 51 s`."""
    longest = seconds_text(max(down_ms.values()))
    names = names_text(sorted(down_ms, key=lambda name: -down_ms[name]))
    verb, bound = ("was", "up to " * is_upper_bound) if len(down_ms) == 1 else ("were", "up to ")
    return f"{names} {verb} down for {bound}{longest}"


def link_to(problem_id: str, at_ms: int = 0) -> str:
    """Return the web UI's page of a problem. `at_ms` leads to its incident, also once it is over.

    Chats take nothing in the result for markup or a mention.
    """
    page = f"#problem/{quote(problem_id, safe=':')}" if problem_id else "#episode"
    return f"{page}?at={at_ms // 1000}" if at_ms else page


def message_of(
    look: Troubles, title: str, lines: Iterable[str], *, link: str, is_over: bool, warning: str = ""
) -> AlertMessage:
    """Return a message about the cluster's critical incident, or about the warning with this id.

    A warning has a key of its own. On-call services merge alerts with one key, so a link that is
    down for days would otherwise keep the next outage from paging anybody.
    """
    seen = f"Reported by {look.node}, {date_text(look.time_ms)}."
    return AlertMessage(
        key="-".join(filter(None, ("paceline", look.cluster, warning))),
        cluster=look.cluster,
        node=look.node,
        is_over=is_over,
        title=f"[{look.cluster}] {title[:LINE_LENGTH_MAX]}",
        lines=(*(line[:LINE_LENGTH_MAX] for line in lines), seen),
        severity=Severity.WARNING.value if warning else "critical",
        link=link,
    )
