"""The availability of whole services, from the recordings of several nodes.

A service is down while the cluster lacks one of its parts, and while its end-to-end check fails.
"""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from paceline.history.availability import (
    DOWN,
    Period,
    Recording,
    State,
    periods_of,
    state_caused_by,
)
from paceline.model.history import Episode, Span
from paceline.model.identifiers import base_name
from paceline.model.serving import Service
from paceline.model.state import ResourceState
from paceline.model.values.booleans import is_true

Need = frozenset[Service]
"""Parts that can stand in for each other, such as the instances of a clone."""
EARLIER_MS = 1_000
"""A request that began this long before a command may have failed because of it."""
_WORST_FIRST = tuple(State)
_MAINTENANCE = re.compile(r"resource (\S+) (?:.*, )?meta maintenance(?:=(\w+)| unset)")
_BEST_FIRST = (State.UP, State.NO_DATA, State.UNPLANNED, State.PLANNED, State.ABSENT)


class Subject(NamedTuple):
    """A service: what it `needs`, and the `ids` of its resources, which may have checks.

    `failing_since_ms` is when a check that still fails began to; the history gets it at its end.
    """

    needs: tuple[Need, ...]
    ids: frozenset[str]
    failing_since_ms: int = 0


def needs_of(resources: Iterable[ResourceState]) -> tuple[Need, ...]:
    """Return what a service needs: each enabled primitive somewhere, promoted if it can be."""
    found = [each for resource in resources for each in _parts(resource, False, "")]
    needs: dict[str, set[Service]] = {}
    for key, part, _ in [each for each in found if not each[2]] or found:
        needs.setdefault(key, set()).add(part)
    return tuple(map(frozenset, needs.values()))


def _parts(
    resource: ResourceState, is_promoted: bool, bundle: str
) -> Iterator[tuple[str, Service, bool]]:
    """Yield (need, part, is disabled). A bundle's replicas have parts with different ids."""
    is_promoted = is_promoted or (resource.is_promotable and resource.kind != "bundle")
    if resource.kind == "primitive" and not resource.is_removed:
        name = base_name(resource.id)
        key = f"{bundle} {resource.agent_type}" if bundle else name
        recorded = resource.id if resource.is_unique else name
        yield key, Service(recorded, is_promoted), resource.is_disabled
    for child in resource.children:
        yield from _parts(child, is_promoted, resource.id if resource.kind == "bundle" else bundle)


def joined_ms(span: Span, episodes: Sequence[Episode]) -> int:
    """Return when a starting node knew what runs on the others. Its record begins earlier."""
    for each in episodes:
        if each.kind == "began" and span.began_ms <= each.causes[0].time_ms <= span.ended_ms:
            return each.ended_ms or span.ended_ms
    return span.began_ms


def uncovered(span: Span, covered: Iterable[Span]) -> list[Span]:
    """Return the parts of a span that none of the others covers."""
    left, began_ms = [], span.began_ms
    for each in sorted(covered, key=lambda one: one.began_ms):
        left.append(Span(began_ms=began_ms, ended_ms=min(each.began_ms, span.ended_ms)))
        began_ms = max(began_ms, each.ended_ms)
    left.append(Span(began_ms=began_ms, ended_ms=span.ended_ms))
    return [each for each in left if each.began_ms < each.ended_ms]


def availability_of(
    subjects: Mapping[str, Subject], recordings: Sequence[Recording], window: Span
) -> dict[str, list[Period]]:
    """Return each service's periods, which cover the window without gaps.

    The recordings must not overlap.
    """
    parts = {part for subject in subjects.values() for need in subject.needs for part in need}
    recorded = [periods_of(recording, parts) for recording in recordings]
    by_part = {part: sorted(one for each in recorded for one in each[part]) for part in parts}
    checks = _failed_checks(recordings)
    found = {}
    for name, subject in subjects.items():
        needs = [_combine([by_part[p] for p in sorted(n)], window, _best) for n in subject.needs]
        failed = sorted(period for each in subject.ids for period in checks.get(each, ()))
        if subject.failing_since_ms:
            failed.append(Period(subject.failing_since_ms, window.ended_ms, State.UNPLANNED))
        planned = list(_maintenances(subject, recordings, window))
        failed = [each for period in failed for each in _as_planned(period, planned)]
        layers = [_combine(needs, window, _worst), failed]
        found[name] = _join_outages(_combine(layers, window, _with_check))
    return found


def total_ms(periods: Iterable[Period], states: Collection[State]) -> int:
    """Return how long the periods with these states last together."""
    return sum(each.ended_ms - each.began_ms for each in periods if each.state in states)


def percent_text(periods: Sequence[Period]) -> str:
    """Return uptime as a share of uptime and unplanned downtime; "" if there is neither.

    It is rounded down, so that only a service without any such downtime has 100 %.
    """
    whole_ms = total_ms(periods, (State.UP, State.UNPLANNED))
    if not whole_ms:
        return ""
    thousandths = 100_000 * total_ms(periods, (State.UP,)) // whole_ms
    return f"{thousandths // 1000}.{thousandths % 1000:03}".rstrip("0").rstrip(".") + " %"


def _maintenances(
    subject: Subject, recordings: Sequence[Recording], window: Span
) -> Iterator[Span]:
    """Yield the times in which all of a service was in maintenance, with the starts after them."""
    episodes = sorted(
        (x for each in recordings for _, x in each.incidents), key=lambda x: x.began_ms
    )
    since_ms: dict[str, int] = {}
    for episode, cause in ((each, one) for each in episodes for one in each.causes):
        for found in filter(None, map(_MAINTENANCE.match, cause.changes)):
            if found[1] in subject.ids and is_true(found[2]):
                since_ms.setdefault(found[1], cause.time_ms)
            elif found[1] in since_ms:
                if since_ms.keys() == subject.ids:
                    ended_ms = (episode.ended_ms or window.ended_ms) + EARLIER_MS
                    yield Span(began_ms=max(since_ms.values()), ended_ms=ended_ms)
                del since_ms[found[1]]
    if since_ms and since_ms.keys() == subject.ids:
        yield Span(began_ms=max(since_ms.values()), ended_ms=window.ended_ms)


def _as_planned(failed: Period, maintenances: Sequence[Span]) -> Iterator[Period]:
    """A failure that began in a maintenance is planned until that ends."""
    ends = (x.ended_ms for x in maintenances if x.began_ms <= failed.began_ms < x.ended_ms)
    until_ms = min(max(ends, default=failed.began_ms), failed.ended_ms)
    parts = (
        failed._replace(ended_ms=until_ms, state=State.PLANNED),
        failed._replace(began_ms=until_ms),
    )
    return (each for each in parts if each.began_ms < each.ended_ms)


def _failed_checks(recordings: Sequence[Recording]) -> dict[str, list[Period]]:
    found: dict[str, list[Period]] = {}
    for name, episode in (each for recording in recordings for each in recording.incidents):
        for outage in episode.client_outages:
            # What began before the command that ended it was not planned.
            acted_ms = min((each.began_ms for each in episode.outages), default=outage.ended_ms)
            is_older = outage.began_ms < min(acted_ms, episode.began_ms) - EARLIER_MS
            own_ms = (
                min(acted_ms, outage.ended_ms)
                if is_older or not episode.outages
                else outage.began_ms
            )
            periods = (
                Period(outage.began_ms, own_ms, State.UNPLANNED, name),
                Period(own_ms, outage.ended_ms, state_caused_by(episode), name),
            )
            found.setdefault(outage.resource, []).extend(
                x for x in periods if x.began_ms < x.ended_ms
            )
    return found


_NOTHING = Period(0, 0, State.NO_DATA)


def _combine(
    layers: Sequence[Sequence[Period]], window: Span, choose: Callable[[list[Period]], Period]
) -> list[Period]:
    """Cut the window wherever a layer changes, and `choose` among the layers for each piece."""
    edges = {edge for layer in layers for each in layer for edge in each[:2]}
    inner = sorted(edge for edge in edges if window.began_ms < edge < window.ended_ms)
    waiting = [list(reversed(layer)) for layer in layers]
    found: list[Period] = []
    for began_ms, ended_ms in pairwise((window.began_ms, *inner, window.ended_ms)):
        for layer in waiting:
            while layer and layer[-1].ended_ms <= began_ms:
                layer.pop()
        now = [one[-1] if one and one[-1].began_ms <= began_ms else _NOTHING for one in waiting]
        _, _, state, incident = choose(now or [_NOTHING])
        is_same = found and found[-1][2:] == (state, incident)
        found.append(
            Period(found.pop().began_ms if is_same else began_ms, ended_ms, state, incident)
        )
    return found


def _best(periods: list[Period]) -> Period:
    """The outage of the last instance is the outage of all."""
    return min(periods, key=lambda each: (_BEST_FIRST.index(each.state), -each.began_ms))


def _worst(periods: list[Period]) -> Period:
    worst = min(periods, key=lambda each: (_WORST_FIRST.index(each.state), not each.incident))
    return _NOTHING if worst.state is State.ABSENT else worst


def _with_check(periods: list[Period]) -> Period:
    by_cluster, by_check = periods
    return by_check if by_cluster.state is State.UP and by_check.state in DOWN else by_cluster


def _join_outages(periods: Iterable[Period]) -> list[Period]:
    """Make one outage of those that touch: parts, nodes and checks each have their own."""
    found: list[Period] = []
    for each in periods:
        if found and found[-1].state is each.state:
            incident = found[-1].incident or each.incident
            found[-1] = found[-1]._replace(ended_ms=each.ended_ms, incident=incident)
        else:
            found.append(each)
    return found
