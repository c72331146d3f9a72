"""Where the acknowledged commits are: the mode that the user chose, and what holds now.

The primary records a `Guarantee` in the configuration, and the next election relies on it. So the
record is weakened before the server is, and strengthened only after the server was seen to comply.
"""

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from enum import StrEnum

from paceline.model.postgresql.wal import Position

LAG_BYTES_DEFAULT = 1 << 20
"""Patroni's default: about a second of a moderate load."""
_RECORD = re.compile(r"timeline=(\d{1,10}) (exact|lagging) copies=([1-9]\d?) nodes=(\S+)")


class Mode(StrEnum):
    """What a commit waits for."""

    ASYNCHRONOUS = "asynchronous"
    SYNCHRONOUS = "synchronous"
    ADAPTIVE = "adaptive"
    """Synchronous while enough standbys stream. Without them, the primary goes on alone."""


MODE_VALUES = {Mode.ASYNCHRONOUS: "false", Mode.SYNCHRONOUS: "true", Mode.ADAPTIVE: "adaptive"}
"""The values of the agent's parameter `synchronous`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Guarantee:
    """Each acknowledged commit is on at least `copies` of `nodes`, which include the primary.

    Unless `is_exact`, that leaves out the latest commits: the limit on lag, plus all that was
    written since the last check whose result reached the other nodes. A primary that is cut off
    from them goes on writing until it is fenced.
    """

    timeline: int
    nodes: tuple[str, ...]
    copies: int = 1
    is_exact: bool = True

    def __str__(self) -> str:
        kind = "exact" if self.is_exact else "lagging"
        return f"timeline={self.timeline} {kind} copies={self.copies} nodes={','.join(self.nodes)}"

    @property
    def needs_waiting(self) -> bool:
        """Whether it stays true only if commits wait for standbys."""
        return self.is_exact and self.copies > 1

    @property
    def standby_names(self) -> str:
        """The value of `synchronous_standby_names` that keeps it true."""
        names = ", ".join(f'"{node}"' for node in self.nodes)
        return f"ANY {self.copies - 1} ({names})" if self.needs_waiting else ""

    @property
    def voters_needed(self) -> int:
        """Among so many of the nodes, one has all that is guaranteed."""
        return len(self.nodes) - self.copies + 1

    def is_met_by(self, voters: Collection[str]) -> bool:
        """Say whether one of these nodes must have all that is guaranteed."""
        return sum(node in voters for node in self.nodes) >= self.voters_needed


@dataclass(frozen=True, slots=True, kw_only=True)
class Policy:
    """What the user has chosen. Asynchronous services of release 0.3.0 have no limit on lag."""

    nodes: tuple[str, ...]
    mode: Mode
    lag_bytes_max: int | None = None

    @property
    def standbys_per_commit(self) -> int:
        """How many standbys a commit should wait for: with the primary they are a majority."""
        return 0 if self.mode is Mode.ASYNCHRONOUS else len(self.nodes) // 2

    @property
    def is_unlimited(self) -> bool:
        """Whether a failover may lose any amount."""
        return self.mode is Mode.ASYNCHRONOUS and self.lag_bytes_max is None

    def synchronous(self, timeline: int) -> Guarantee:
        """Return the guarantee that the two synchronous modes aim at."""
        return Guarantee(timeline=timeline, nodes=self.nodes, copies=len(self.nodes) // 2 + 1)

    def standby_names(self, guarantee: Guarantee) -> str:
        """Return `synchronous_standby_names` for a server that may become the primary."""
        if self.mode is Mode.SYNCHRONOUS and not guarantee.needs_waiting:
            return self.synchronous(guarantee.timeline).standby_names
        return guarantee.standby_names


def is_covered(
    guarantee: Guarantee, policy: Policy, ends: Mapping[str, Position], written: Position | None
) -> bool:
    """Say whether one of these nodes must have all that the mode promises.

    `written` is the primary's position at its last check. A standby that was beyond the limit on
    lag then, and is not named in the guarantee, may have caught up since.
    """
    if guarantee.is_met_by(ends):
        return True
    if guarantee.is_exact or written is None or written.timeline != guarantee.timeline:
        return False
    least = replace(written, lsn=max(0, written.lsn - (policy.lag_bytes_max or 0)))
    return any(each.contains(least) for each in ends.values())


def parse_hosts(nodes: str) -> dict[str, str]:
    """Return the address of each node in the agent's parameter `nodes`."""
    return dict(pair.partition("=")[::2] for pair in nodes.split())


def read_policy(parameters: Mapping[str, str]) -> Policy:
    """Return the policy in the resource's parameters. The agent refuses invalid values.

    The default is adaptive, but a limit on lag chooses the asynchronous mode.
    """
    modes = {value: mode for mode, value in MODE_VALUES.items()}
    limit = parameters.get("max_lag", "")
    default = Mode.ASYNCHRONOUS if limit else Mode.ADAPTIVE
    return Policy(
        nodes=tuple(parse_hosts(parameters.get("nodes", ""))),
        mode=modes.get(parameters.get("synchronous", ""), default),
        lag_bytes_max=int(limit) if re.fullmatch(r"[0-9]{1,18}", limit) else None,
    )


def alone(node: str, timeline: int) -> Guarantee:
    """Return the guarantee that always holds: the primary has its own commits."""
    return Guarantee(timeline=timeline, nodes=(node,))


def parse_guarantees(values: Mapping[str, str]) -> dict[str, Guarantee]:
    """Return the readable ones of each node's attribute `GUARANTEE`."""
    return {
        node: Guarantee(
            timeline=int(found[1]),
            is_exact=found[2] == "exact",
            copies=min(int(found[3]), found[4].count(",") + 1),
            nodes=tuple(found[4].split(",")),
        )
        for node, value in sorted(values.items())
        if (found := _RECORD.fullmatch(value))
    }


def find_guarantee(
    records: Mapping[str, Guarantee], policy: Policy, primary: str, timeline: int
) -> Guarantee:
    """Return what holds for the last primary, which is "" if its record was lost.

    A guarantee that needs waiting outlives an election: a winner that cannot keep it records that
    before it is promoted. A service of release 0.3.0 records only its elections, and holds what its
    mode says. Without those too, as after a restore, any node may be the only one with a commit.
    """
    if primary in records and records[primary].timeline == timeline:
        return records[primary]
    latest = max(records.values(), key=lambda x: (x.timeline, not x.needs_waiting), default=None)
    if latest is not None and latest.needs_waiting:
        return replace(latest, timeline=timeline)
    if primary and latest is None and policy.mode is Mode.SYNCHRONOUS:
        return policy.synchronous(timeline)
    if policy.is_unlimited:
        nodes = policy.nodes
        return Guarantee(timeline=timeline, nodes=nodes, copies=len(nodes), is_exact=False)
    return alone(primary, timeline) if primary else Guarantee(timeline=timeline, nodes=policy.nodes)
