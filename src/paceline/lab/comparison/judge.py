"""Find the steps in which one product did more harm than the other, or had another result. Pure.

Each step is judged by itself: harm that the other product did earlier excuses nothing.
"""

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from paceline.lab.campaign.copies import Copy, overlaps
from paceline.lab.comparison.procedures import CLONED

DOWNTIME_MARGIN_MS = 15_000
"""A downtime may be so much longer than the other product's: the machine's load differs."""


class Harm(StrEnum):
    """A kind of harm. The value is its text in a report."""

    TWICE = "ran twice"
    FENCED = "fenced"
    FENCED_LATE = "fenced later"
    STOPPED = "interrupted"
    SLOW = "down for longer"
    DOWN = "left down"
    EXTRA = "left running"
    ELSEWHERE = "placed elsewhere"
    CONFIGURED = "configured differently"
    REFUSED = "failed"
    UNSETTLED = "did not settle"


MUTUAL = frozenset({Harm.EXTRA, Harm.ELSEWHERE, Harm.CONFIGURED})
"""These say that the products differ, and not which of them is wrong."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Effect:
    """What one step did. A promoted role counts as a service of its own.

    `ended` has a service for each copy that ended, for whatever reason. `running` has the service
    and the node of each copy that ran when the cluster had settled. `downtimes_ms` has the longest
    time for which a service ran nowhere, if it returned within the step. `changes` says how the
    configuration differs from the first one, and is None if no node could be asked. `error` is the
    message of a step that failed.

    `fenced_after_ms` has the time from the step's start to each node's first fencing. The downtimes
    leave that out for a node that hangs or is cut off, because its copies end only then.
    `fence_call_ms` is the time that was added to each call of a fence agent.
    """

    ended: tuple[str, ...] = ()
    running: tuple[tuple[str, str], ...] = ()
    twice: tuple[str, ...] = ()
    fenced: tuple[str, ...] = ()
    fenced_after_ms: dict[str, int] = field(default_factory=dict)
    fence_call_ms: int = 0
    downtimes_ms: dict[str, int] = field(default_factory=dict)
    changes: tuple[str, ...] | None = ()
    error: str = ""
    is_settled: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """Harm that only one product did, in the step with this index in its episode."""

    index: int
    harm: Harm
    subjects: tuple[str, ...]

    def __str__(self) -> str:
        """Return the harm and what suffered it."""
        return f"{self.harm}: {', '.join(self.subjects)}"


def role_name(service: str) -> str:
    """Return the name under which a service's promoted role is counted."""
    return f"promoted {service}"


def observe(copies: Sequence[Copy], *, since_ms: int) -> Effect:
    """Return what happened to these copies from `since_ms` on."""
    singles = [copy for copy in copies if copy.is_promoted or _name(copy) not in CLONED]
    ended = [copy for copy in copies if copy.ended_ms is not None and copy.ended_ms >= since_ms]
    return Effect(
        ended=tuple(sorted(map(_name, ended))),
        running=tuple(sorted((_name(copy), copy.node) for copy in copies if copy.ended_ms is None)),
        twice=tuple(_name(copy) for copy, _ in overlaps(singles) if copy.begun_ms >= since_ms),
        downtimes_ms=_find_downtimes_ms(copies, since_ms),
    )


def _find_downtimes_ms(copies: Sequence[Copy], since_ms: int) -> dict[str, int]:
    """Return each service's longest downtime that began in the step, and has ended."""
    longest_ms: dict[str, int] = {}
    served_until_ms: dict[str, float] = {}
    for copy in copies:
        name = _name(copy)
        until_ms = served_until_ms.get(name, 0)
        if name in served_until_ms and since_ms <= until_ms < copy.begun_ms:
            longest_ms[name] = max(longest_ms.get(name, 0), int(copy.begun_ms - until_ms))
        served_until_ms[name] = max(until_ms, math.inf if copy.ended_ms is None else copy.ended_ms)
    return longest_ms


def _name(copy: Copy) -> str:
    service = copy.service.partition(":")[2]
    return role_name(service) if copy.is_promoted else service


def find_differences(ours: Sequence[Effect], theirs: Sequence[Effect]) -> Iterator[Difference]:
    """Yield the harm in `ours` that `theirs` lacks. Both are the steps of one episode.

    A second copy is harm whatever the other product does. A different state is reported in the step
    in which it appears, and not again while it lasts.
    """
    lasting: dict[Harm, set[str]] = {}
    restarted_before: set[str] = set()
    for index, (our, their) in enumerate(zip(ours, theirs, strict=True)):
        # If a product keeps restarting a service, the timeout cuts that off at a random moment.
        restarted = set() if their.is_settled else {*their.ended}
        states = _compare_states(our, their, ignored=restarted)
        found = _compare_events(our, their, ignored=restarted | restarted_before)
        found |= {harm: subjects - lasting.get(harm, set()) for harm, subjects in states.items()}
        for harm in Harm:
            if found[harm]:
                yield Difference(index=index, harm=harm, subjects=tuple(sorted(found[harm])))
        lasting, restarted_before = states, restarted


def _compare_events(our: Effect, their: Effect, *, ignored: set[str]) -> dict[Harm, set[str]]:
    """Return what happened only to us during a step, except to the `ignored` services."""
    margin_ms = DOWNTIME_MARGIN_MS + our.fence_call_ms  # Paceline may ask the device first.
    return {
        Harm.TWICE: {*our.twice},
        Harm.FENCED: {*(Counter(our.fenced) - Counter(their.fenced))},
        Harm.FENCED_LATE: _slower(our.fenced_after_ms, their.fenced_after_ms, margin_ms),
        Harm.STOPPED: {*(Counter(our.ended) - Counter(their.ended))} - ignored,
        Harm.SLOW: _slower(our.downtimes_ms, their.downtimes_ms, margin_ms) - ignored,
        Harm.REFUSED: {our.error} if our.error and not their.error else set(),
        Harm.UNSETTLED: {"the cluster"} if their.is_settled and not our.is_settled else set(),
    }


def _slower(ours_ms: dict[str, int], theirs_ms: dict[str, int], margin_ms: int) -> set[str]:
    return {
        name for name, their_ms in theirs_ms.items() if ours_ms.get(name, 0) > their_ms + margin_ms
    }


def _compare_states(our: Effect, their: Effect, *, ignored: set[str]) -> dict[Harm, set[str]]:
    """Return how our cluster differs after a step, except for the `ignored` services."""
    our_copies, their_copies = (
        {(name, node) for name, node in each.running if name not in ignored}
        for each in (our, their)
    )
    only_ours = Counter(name for name, _ in our_copies - their_copies)
    only_theirs = Counter(name for name, _ in their_copies - our_copies)
    changes: set[str] = set()
    if our.changes is not None and their.changes is not None:
        ours, theirs = Counter(our.changes), Counter(their.changes)
        changes = {*(ours - theirs), *(f"not {change}" for change in theirs - ours)}
    elif their.changes is not None:
        changes = {"no node with quorum shows the configuration"}
    return {
        Harm.DOWN: {*(only_theirs - only_ours)},
        Harm.EXTRA: {*(only_ours - only_theirs)},
        Harm.ELSEWHERE: {*(only_ours & only_theirs)},
        Harm.CONFIGURED: changes,
    }
