"""Votes that go through the cluster, for nodes that cannot give one by SQL.

A standby may accept no connections although its data is consistent: after a transaction with many
savepoints, or while the lost primary's lock on a system catalog is held. Only a new primary ends
that. Another standby may need minutes to replay its WAL. So the agent on such a node reads the end
of the WAL from the files, and posts it.

A candidate posts a call with a new id, and counts only the votes that name it. A voter reads the
calls before its WAL, so such a vote is not older than the election.
"""

import re
from dataclasses import dataclass

from paceline.model.postgresql.wal import Position, Server, format_ends, parse_ends

ANCESTORS_MAX = 16
"""A candidate on an even older timeline cannot fetch WAL from this voter."""
_VOTE = re.compile(r"calls=(\S*) system=(\d+) wal=(\S+) oldest=(\d{1,20}) (overdue|in-time)")


@dataclass(frozen=True, slots=True, kw_only=True)
class Vote:
    """The end of a node's WAL. `is_overdue` means that its time to replay that WAL is over."""

    server: Server
    calls: frozenset[str] = frozenset()
    is_overdue: bool = False

    def __str__(self) -> str:
        server, end = self.server, self.server.position
        wal = format_ends((*end.ancestors[-ANCESTORS_MAX:], (end.timeline, end.lsn)))
        return (
            f"calls={','.join(sorted(self.calls))} system={server.system} wal={wal} "
            f"oldest={server.oldest_lsn} {'overdue' if self.is_overdue else 'in-time'}"
        )


def parse_vote(node: str, text: str) -> Vote | None:
    """Return the vote in a node's attribute `VOTE`, if it is readable."""
    found = _VOTE.match(text)
    if found is None or (position := parse_position(found[3])) is None:
        return None
    return Vote(
        server=Server(
            node=node, system=found[2], position=position, oldest_lsn=int(found[4]), is_open=False
        ),
        calls=frozenset(filter(None, found[1].split(","))),
        is_overdue=found[5] == "overdue",
    )


def parse_position(text: str) -> Position | None:
    """Return the position at the last of the ends in a text of `format_ends`."""
    if not (ends := parse_ends(text)):
        return None
    return Position(timeline=ends[-1][0], lsn=ends[-1][1], ancestors=ends[:-1])
