"""The standbys whose confirmations count: those whose WAL is known to be part of the primary's.

PostgreSQL does not check that. A standby that has diverged can connect for a moment, and reports
the end of its own WAL as flushed. The primary compares positions without their timelines, and
remembers the highest one until it restarts. No commit below that position waits any more.

So `synchronous_standby_names` lists a node as "unverified NODE", which matches no connection, until
it is verified. The primary enforces this, not the standby: a standby can diverge while it runs, by
missing an election.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from paceline.model.postgresql.report import Report
from paceline.model.postgresql.wal import Position

_UNVERIFIED = "unverified "
_OWN_NAMES = re.compile(r'(ANY \d+ \("[^"]+"(, "[^"]+")*\))?')
_NODE = re.compile(r'"([^" ]+)"')
_RECORD = re.compile(r"timeline=(\d{1,10}) (sound|suspect) nodes=(\S+)\s*")


@dataclass(frozen=True, slots=True, kw_only=True)
class Verified:
    """The nodes whose WAL is part of a timeline's history. They include its primary.

    `is_suspect` means that commits beyond the flushed WAL may not wait or have waited: another node
    could have confirmed such a position, or another premise was broken.
    """

    timeline: int
    nodes: frozenset[str]
    is_suspect: bool = False

    def __str__(self) -> str:
        state = "suspect" if self.is_suspect else "sound"
        return f"timeline={self.timeline} {state} nodes={','.join(sorted(self.nodes))}"

    def restrict(self, standby_names: str) -> str:
        """Return a value of `synchronous_standby_names` in which no other node counts."""

        def entry(found: re.Match[str]) -> str:
            return found[0] if found[1] in self.nodes else f'"{_UNVERIFIED}{found[1]}"'

        return _NODE.sub(entry, standby_names)

    def is_enforced_by(self, standby_names: str) -> bool:
        """Say whether no other node counts with this value, which a user may have written."""
        is_own = _OWN_NAMES.fullmatch(standby_names) is not None
        return is_own and self.restrict(standby_names) == standby_names

    def extended(self, known: Mapping[str, Position]) -> "Verified":
        """Add the nodes that have reached this timeline.

        The `known` positions are lower bounds, so one on an earlier timeline verifies nothing.
        """
        reached = {node for node, each in known.items() if each.timeline == self.timeline}
        return replace(self, nodes=self.nodes | reached)

    def updated(self, primary: Position, known: Mapping[str, Position]) -> "Verified":
        """Drop the nodes that have diverged on another timeline, and add those on this one."""
        diverged = {node for node, each in known.items() if not primary.contains(each)}
        return replace(self, nodes=self.nodes - diverged).extended(known)


def parse_verified(text: str, primary: str, timeline: int) -> Verified:
    """Return a running primary's record. It has none if an earlier release has promoted it."""
    found = _RECORD.fullmatch(text)
    if found is None or int(found[1]) != timeline:
        return Verified(timeline=timeline, nodes=frozenset({primary}), is_suspect=True)
    nodes = frozenset(found[3].split(","))
    return Verified(timeline=timeline, nodes=nodes, is_suspect=found[2] == "suspect")


def unrestricted(standby_names: str) -> str:
    """Return a value of `synchronous_standby_names` as it was before `Verified.restrict`."""
    return standby_names.replace(f'"{_UNVERIFIED}', '"')


def is_excluded(node: str, standby_names: str) -> bool:
    """Say whether a value of `synchronous_standby_names` lists a node as unverified."""
    return f'"{_UNVERIFIED}{node}"' in standby_names


def reported_positions(reports: Iterable[Report]) -> dict[str, Position]:
    """Return the position of each node that has reported one."""
    return {each.node: each.position for each in reports if each.timeline}
