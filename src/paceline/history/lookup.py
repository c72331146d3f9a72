"""Look up in recorded episodes why a node was fenced, and when an outage began and ended."""

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from paceline.display.reasons.fencing import FENCING_REASONS, LOST, SILENT
from paceline.model.history import FENCE, NODE_RESET, Episode, Fencing, HistoryEvent, Outage, Step
from paceline.model.identifiers import base_name

_VAGUE = ("", "unclean", "node is known to be unclean")
NEAR_MS = 15_000
"""An alert may notice a fault this long after the cluster has dealt with it."""
SAME_END_MS = 2_000
"""Records of two nodes are of one outage if they end within this time: clocks differ a little."""


def has_fencing(episode: Episode, node: str) -> bool:
    """Say whether an episode's steps may include a fencing of the node; it need not have them."""
    return f"fenced {node}" in episode.deeds or f"unfenced {node}" in episode.deeds


def find_fencing(episode: Episode, node: str, incident: str) -> Fencing | None:
    """Return the node's last successful fencing in an episode that has its steps."""
    tries = [each for each in episode.steps if (each.task, each.node) == (FENCE, node)]
    done = [each for each in tries if each.ended_ms and not each.problem]
    if not done:
        return None
    since_ms = done[-2].ended_ms if len(done) > 1 else 0
    # Later tries, and the loss that the fencing itself causes, say nothing about the reason.
    first = next(each for each in tries if each.began_ms >= since_ms)
    causes = [
        each
        for each in episode.causes
        if each.node == node and since_ms <= each.time_ms <= first.began_ms
    ]
    reason, resource = _reason(first, causes)
    resets = [each.text for each in episode.causes if (each.kind, each.node) == (NODE_RESET, node)]
    return Fencing(
        node=node,
        time_ms=done[-1].ended_ms,
        reason=SILENT if resets and reason == LOST else reason,
        incident=incident,
        resource=resource,
        reset=resets[-1] if resets else "",
    )


def _reason(step: Step, causes: Sequence[HistoryEvent]) -> tuple[str, str]:
    named = {base_name(word) for word in step.why.split()}
    for cause in reversed(causes):
        if cause.kind == "resource-failed" and base_name(cause.resource) in named:
            return cause.text, cause.resource
    for cause in reversed(causes if step.why in _VAGUE else ()):
        if cause.kind == "resource-failed" and all(each.kind != "node-lost" for each in causes):
            return cause.text, cause.resource
        if cause.kind == "node-lost":
            return LOST, ""
        if cause.kind == "daemon-lost":
            return FENCING_REASONS["peer process is no longer available"], ""
    if step.why.startswith("stonith test on "):
        return f"a fencing test was run on {step.why.split()[3]}", ""
    return FENCING_REASONS.get(step.why, step.why or "its state was unknown"), ""


def find_episode_at(episodes: Sequence[Episode], at_ms: int, now_ms: int) -> Episode | None:
    """Return the episode that was under way at about that time; one with a fault is preferred."""

    def distance_ms(episode: Episode) -> int:
        ended_ms = episode.ended_ms or (episode.began_ms if episode.is_cut else now_ms)
        return max(0, episode.began_ms - at_ms, at_ms - ended_ms)

    def rank(episode: Episode) -> tuple[bool, int, int]:
        return not episode.has_fault, distance_ms(episode), -episode.began_ms

    return min((each for each in episodes if distance_ms(each) <= NEAR_MS), key=rank, default=None)


def with_later_ends(named: Sequence[tuple[str, Episode]]) -> list[Episode]:
    """Return named episodes, newest last, with `ended_in` set on outages that outlasted them."""
    ended_in: dict[str, str] = {}
    found: list[Episode] = []
    for name, episode in reversed(named):
        outages = []
        for outage in reversed(episode.outages):
            later = "" if outage.ended_ms else ended_in.get(outage.service, "")
            outages.append(replace(outage, ended_in=later))
            is_older = outage.ended_ms and outage.began_ms < episode.began_ms
            ended_in[outage.service] = name if is_older and not outage.is_length_unknown else ""
        found.append(replace(episode, outages=tuple(reversed(outages))))
    return found[::-1]


def with_best_bounds(
    episode: Episode, bounds: Sequence[Sequence[Outage]], *, is_complete: bool
) -> Episode:
    """Begin each outage that a node has not watched when any node last knew the service to run.

    `bounds` are the ended outages of each node. If `is_complete`, no member is missing from them.
    """

    def narrowed(own: Outage) -> Outage:
        records = [
            [x for x in of_node if x.service == own.service and _is_same_end(x, own)]
            for of_node in bounds
        ]
        every = (own, *(x for each in records for x in each))
        best = max(every, key=lambda x: (not x.is_upper_bound, x.began_ms))
        return replace(
            own,
            began_ms=best.began_ms,
            is_upper_bound=best.is_upper_bound,
            is_length_unknown=best.is_length_unknown and not (is_complete and all(records)),
            is_planned=best.is_planned,
        )

    if not any(each.is_upper_bound for each in episode.outages):
        return episode
    outages = (narrowed(each) if each.is_upper_bound else each for each in episode.outages)
    return replace(episode, outages=tuple(outages))


def without_repeated_outages(named: Sequence[tuple[str, Episode]]) -> list[tuple[str, Episode]]:
    """Return named episodes, newest last, with each outage in only one of them.

    A node that returns in the middle of an outage records its end, as do those that saw all of it.
    """
    told: dict[str, tuple[str, Outage]] = {}
    found = []
    for name, episode in named:
        source, outages = name.rpartition("/")[0], (*episode.outages, *episode.client_outages)
        repeated = [
            own
            for own in (outages if episode.kind == "began" else ())
            if (other := told.get(own.service)) and other[0] != source
            if _is_same_end(other[1], own) and own.began_ms < other[1].ended_ms
        ]
        told |= {each.service: (source, each) for each in outages if each.ended_ms}
        found.append((name, _without_outages(episode, repeated) if repeated else episode))
    return found


def _without_outages(episode: Episode, repeated: Sequence[Outage]) -> Episode:
    outages = tuple(each for each in episode.outages if each not in repeated)
    checked = tuple(each for each in episode.client_outages if each not in repeated)
    effects = (
        each
        for each in episode.effects
        if each.troubles
        or any(map(each.has, outages + checked))
        or not any(map(each.has, repeated))
    )
    return replace(episode, outages=outages, client_outages=checked, effects=tuple(effects))


def _is_same_end(other: Outage, own: Outage) -> bool:
    return other.began_ms < own.ended_ms and abs(other.ended_ms - own.ended_ms) <= SAME_END_MS


def find_down_since_ms(
    episodes: Sequence[Episode], resources: Collection[str], *, is_promotion: bool = False
) -> int:
    """Return when the first of these resources that are still down went down; 0 if unknown.

    `episodes` are one node's, newest last. What it recorded before its last start does not count.
    """
    wanted = set(map(base_name, resources))
    began_ms: list[int] = []
    for episode in reversed(episodes):
        for outage in reversed(episode.outages):
            name = base_name(outage.resource)
            if name in wanted and outage.is_promotion == is_promotion:
                wanted.remove(name)
                began_ms += [] if outage.ended_ms else [outage.began_ms]
        # An earlier resource of the same name stayed down when it was deleted.
        changes = {change for cause in episode.causes for change in cause.changes}
        wanted = {name for name in wanted if f"resource {name} added" not in changes}
        if episode.kind == "began" or not wanted:
            break
    return min(began_ms, default=0)
