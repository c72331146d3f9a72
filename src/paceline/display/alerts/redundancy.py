"""When a receiver is told about lost redundancy: once when it begins, and once when it ends.

Warnings that only follow from planned work, such as a node in standby, send nothing.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from paceline.display.alerts.alarm import AGAIN_MS
from paceline.display.alerts.troubles import Troubles, by_service_names, warnings_of
from paceline.display.alerts.wording import link_to, message_of, problem_lines, seconds_text
from paceline.display.dates import date_text
from paceline.model.health.alert_message import AlertMessage
from paceline.model.health.problem import Problem, flattened
from paceline.model.health.problem_kinds import Alert, kind_of

HOLD_MS = 5_000
"""A warning must last this long. The nodes' reports of one fault do not all arrive at once."""
GONE_MS = 10_000
"""It is resolved after this long, in which a restarted daemon has found it again if it lasts."""
SETTLED_MS = 15_000
"""All nodes have reported their settings this long after this node has joined."""


@dataclass(slots=True, kw_only=True)
class _Warning:
    """One warning. `date_ms` values are by the looks' clock, the others are monotonic."""

    problem: Problem
    began_ms: int
    seen_ms: int
    first_date_ms: int
    last_date_ms: int
    unreported: frozenset[str]
    is_old: bool
    is_told: bool = False
    is_gone: bool = False
    is_sent_here: bool = False


class RedundancyAlarm:
    """What one receiver knows. As with `Alarm`, every node follows and one sends."""

    def __init__(self, now_ms: int) -> None:
        """Begin before the first look."""
        self._settled_ms = now_ms + SETTLED_MS
        self._open: dict[str, _Warning] = {}
        self._told_ms: dict[str, int] = {}

    @property
    def is_waiting(self) -> bool:
        """Say whether time alone can lead to a message."""
        return any(x.is_gone or not (x.is_told or x.is_old) for x in self._open.values())

    def pause(self, now_ms: int) -> None:
        """Note that no daemon answers here, or that there is no quorum."""
        self._settled_ms = now_ms + SETTLED_MS

    def handle(self, look: Troubles, *, quiet_ms: int, now_ms: int) -> list[AlertMessage]:
        """Return what this node is to send after this look."""
        if not look.is_quorate:
            self.pause(now_ms)
            return []
        look = by_service_names(look)
        self._told_ms = {name: ms for name, ms in self._told_ms.items() if now_ms - ms < AGAIN_MS}
        return [*self._follow_open(look, now_ms), *self._raise(look, quiet_ms, now_ms)]

    def _follow_open(self, look: Troubles, now_ms: int) -> Iterator[AlertMessage]:
        present = {each.id: each for each in flattened(look.problems)}
        roots = {each.id for each in warnings_of(look.problems)}
        for name, warning in list(self._open.items()):
            now = present.get(name)
            if name not in roots:  # Time in which other work explains it does not count.
                warning.began_ms = now_ms
            warning.is_gone = now is None
            if now is not None and not now.acknowledged:
                warning.problem, warning.seen_ms, warning.last_date_ms = now, now_ms, look.time_ms
                continue
            # A fault does not end because the node that reported it has left.
            is_known = warning.is_told or warning.is_old
            if now is None and is_known and not warning.unreported >= set(look.unreported):
                warning.seen_ms = now_ms
            if now or now_ms - warning.seen_ms >= GONE_MS or not is_known:
                del self._open[name]
                if warning.is_told and (look.is_sender or warning.is_sent_here):
                    yield _end(look, warning, now)

    def _raise(self, look: Troubles, quiet_ms: int, now_ms: int) -> Iterator[AlertMessage]:
        for each in warnings_of(look.problems):
            if (alert := kind_of(each.code).alert) is Alert.NEVER:
                continue
            warning = self._open[each.id] = self._open.get(each.id) or _Warning(
                problem=each,
                began_ms=now_ms,
                seen_ms=now_ms,
                first_date_ms=each.since_ms or look.time_ms,
                last_date_ms=look.time_ms,
                unreported=frozenset(look.unreported),
                is_old=alert is Alert.SETTING and now_ms < self._settled_ms,
            )
            is_lasting = now_ms - warning.began_ms >= max(HOLD_MS, quiet_ms)
            # A node's lack, such as a lost route, is a warning for each service. One message does.
            is_told = any(x.is_told and x.problem.title == each.title for x in self._open.values())
            if is_lasting and not (is_told or warning.is_old or each.id in self._told_ms):
                warning.is_told, warning.is_sent_here = True, look.is_sender
                self._told_ms[each.id] = now_ms
                if look.is_sender:
                    title, lines = f"WARNING: {each.title}", problem_lines((each,), look.time_ms)
                    link = link_to(each.id)
                    yield message_of(look, title, lines, link=link, is_over=False, warning=each.id)


def _end(look: Troubles, warning: _Warning, now: Problem | None) -> AlertMessage:
    problem, length = warning.problem, seconds_text(warning.last_date_ms - warning.first_date_ms)
    title, lines = f"RESOLVED after {length}: {problem.title}", []
    if now is not None and (one := now.acknowledged):
        title = f"ACKNOWLEDGED: {problem.title}"
        lines = [f"By {one.user}, until {date_text(one.until_ms)}: {one.note}"]
    return message_of(
        look, title, lines, link=link_to(problem.id), is_over=True, warning=problem.id
    )
