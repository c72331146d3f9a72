"""Merge the members' records of incidents, so that every node tells the same story."""

from collections.abc import Iterator, Sequence

from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.history import (
    Source,
    configured_others,
    is_within,
    sources,
    warn_of_gaps,
)
from paceline.display.history import time_text
from paceline.history.entries import entries_of
from paceline.history.lookup import find_episode_at, with_best_bounds, with_later_ends
from paceline.model.errors import refusal
from paceline.model.history import Entry, Episode, Outage, Span

COMINGS = ("began", "node-joined", "quorum-gained")
"""Causes at the very edge of the time that a node has."""
CLOCK_SKEW_MS = 60_000
"""Another node's record of the same incident is looked for from this much earlier."""
EPISODE_MS_MAX = 3_600_000
"""The episode of a time is looked for among those that began at most this long before it."""
SEARCHED_MAX = 1000
ENTRY_MS_MAX = 24 * 3_600_000
"""The other episodes of a command are looked for from this much earlier."""


def all_episodes(
    request: Request, ports: Ports, *, since_ms: int = 0, limit: int = SEARCHED_MAX
) -> list[tuple[Source, Episode]]:
    """Return this node's episodes, and the others' that it missed or saw only in part."""
    now_ms = ports.now_ms()
    found: list[tuple[Source, Episode]] = []
    seen: list[Span] = []
    bounds: list[list[Outage]] = []
    asked: list[Source] = []
    for source, spans in sources(request, ports):
        asked.append(source)
        episodes = source.past.episodes(since_ms=since_ms, limit=limit)
        bounds.append([one for each in episodes for one in each.outages if one.ended_ms])
        known = {each.key: each for _, each in found}
        new = [e for e in episodes if not source.node or _has_news(e, known.get(e.key), seen)]
        keys = {each.key for each in new}
        found = [pair for pair in found if pair[1].key not in keys] + [(source, e) for e in new]
        seen += with_quorum(spans, episodes)
        if not source.node and len(episodes) == limit:
            since_ms = episodes[0].began_ms
        if any(span.began_ms <= since_ms and span.ended_ms >= now_ms for span in seen):
            break
    warn_of_gaps(request, ports, asked, Span(began_ms=since_ms, ended_ms=now_ms), seen)
    found = sorted(found, key=lambda pair: pair[1].began_ms)[-limit:]
    is_complete = len(bounds) > 1 and len(bounds) == len(configured_others(ports)) + 1
    found = [(x, with_best_bounds(each, bounds, is_complete=is_complete)) for x, each in found]
    linked = with_later_ends([(source.name_of(each), each) for source, each in found])
    return [(source, each) for (source, _), each in zip(found, linked, strict=True)]


def get_episode_at(request: Request, ports: Ports, at_ms: int) -> tuple[Source, Episode]:
    """Return the episode of a time, with its steps. Unlike a number, a time is valid on any node.

    Raises InvalidRequestError.
    """
    heads = all_episodes(request, ports, since_ms=max(0, at_ms - EPISODE_MS_MAX))
    found = find_episode_at([head for _, head in heads], at_ms, ports.now_ms())
    for source, head in heads:
        if head is found and (whole := source.past.episode(head.number)):
            return source, whole
    raise refusal("no-such-episode", f"the history has no incident at {time_text(at_ms)}")


def entry_around(request: Request, ports: Ports, source: Source, episode: Episode) -> Entry:
    """Return the entry that has an episode. Other nodes are asked only if they may know more."""
    name, since_ms = source.name_of(episode), max(0, episode.began_ms - ENTRY_MS_MAX)

    def find_among(named: Sequence[tuple[str, Episode]]) -> Entry | None:
        return next((each for each in entries_of(named) if name in dict(each.parts)), None)

    heads = source.past.episodes(since_ms=since_ms, limit=SEARCHED_MAX)
    linked = with_later_ends([(source.name_of(each), each) for each in heads])
    own = find_among([(source.name_of(each), each) for each in linked])
    is_watched = not any(each.is_upper_bound for each in episode.outages)
    if own is None or (len(own.parts) == 1 and is_watched):
        return own or entries_of([(name, episode)])[0]
    every = all_episodes(request, ports, since_ms=since_ms)
    return find_among([(other.name_of(each), each) for other, each in every]) or own


def whole_episode(
    request: Request, ports: Ports, source: Source, episode: Episode
) -> tuple[Source, Episode]:
    """Return another node's record of an episode whose end this node missed, if there is one."""
    if episode.is_cut and not source.node:
        since_ms = max(0, episode.began_ms - CLOCK_SKEW_MS)
        for other, head in all_episodes(request, ports, since_ms=since_ms):
            if head.key == episode.key and (whole := other.past.episode(head.number)):
                return other, whole
    return source, episode


def _has_news(episode: Episode, known: Episode | None, seen: Sequence[Span]) -> bool:
    if known is not None and known.is_cut:
        is_longer = len(episode.causes) > len(known.causes)
        return episode.had_quorum and (is_longer or not episode.is_cut)
    return (known is None or not known.ended_ms) and _is_missed(episode, seen)


def _is_missed(episode: Episode, seen: Sequence[Span]) -> bool:
    """Say whether another node's episode has news: that it merely came or was alone is none."""
    if not episode.had_quorum or (episode.kind == "began" and not episode.deeds):
        return False
    times_ms = [each.time_ms for each in episode.causes if each.kind not in COMINGS]
    times_ms.append(episode.ended_ms or episode.causes[-1].time_ms)
    return not all(is_within(each, seen) for each in times_ms)


def with_quorum(spans: Sequence[Span], episodes: Sequence[Episode]) -> Iterator[Span]:
    """Yield the parts of a node's times in which it knew what the cluster did."""
    for span in spans:
        since_ms: int | None = span.began_ms
        for episode in episodes:
            if not is_within(episode.causes[0].time_ms, (span,)):
                continue
            if since_ms is None and episode.had_quorum:
                since_ms = episode.began_ms
            elif since_ms is not None and not episode.had_quorum:
                yield Span(began_ms=since_ms, ended_ms=episode.began_ms)
                since_ms = None
        if since_ms is not None:
            yield Span(began_ms=since_ms, ended_ms=span.ended_ms)
