"""How well a warm server answers at its node's own address, as the node tells the scheduler.

Some sites exist only at the virtual IP, so no fixed result can be demanded. A server is compared
with the one on the node that has the address. The scheduler and the failback both do that with
`points_of` and `falls_short`. For the examination, any points are enough.
"""

import re
from collections.abc import Iterable
from typing import NamedTuple

from paceline.model.identifiers import base_name
from paceline.model.service.check_settings import HTTP_STATUS, PAGE_MISSING
from paceline.model.service.observation import Answer, Outcome, Sighting
from paceline.model.status import HistoryEntry

ANSWER_PREFIX = "#answers-"
"""Followed by the id of the server's primitive, this is the name of a transient attribute."""
POINTS_PASSED, POINTS_MISSING = 2, 1
"""For a check that passes, and for one that gets a 403 or a 404. Any other result has none."""
ANSWER_MS_MAX = 30_000
"""How long a move waits for the answer of a started server. Clients are served meanwhile."""


class ServerAnswer(NamedTuple):
    """The points of all checks. They are outdated as soon as the server has another `call_id`."""

    points: int
    call_id: int | None

    @property
    def text(self) -> str:
        """The value of the attribute."""
        return f"{self.points}-{self.call_id}"


def points_of(answer: Answer | Sighting) -> int:
    """Return the points of one check. A missing page counts for less, also where it passes."""
    if answer.outcome is Outcome.MISSING or f"{HTTP_STATUS} {answer.status}" in PAGE_MISSING:
        return POINTS_MISSING
    return POINTS_PASSED if answer.outcome.passes else 0


def falls_short(points: int, active_points: int) -> bool:
    """Say whether a server answers worse than the active node's."""
    return points < active_points


def parse_server_answer(text: str | None) -> ServerAnswer:
    """Return the answer in an attribute. One that is missing or unreadable has no points."""
    found = re.fullmatch(r"([0-9]{1,9})-([0-9]{1,18})", text or "")
    return ServerAnswer(int(found[1]), int(found[2])) if found else ServerAnswer(0, None)


def find_call_id(history: Iterable[HistoryEntry], server: str) -> int | None:
    """Return the call that last started or probed a server, from the history of one node."""
    rows = (x for x in history if x.task in ("start", "monitor") and not x.interval_ms)
    return max((x.call_id for x in rows if base_name(x.resource) == server), default=None)
