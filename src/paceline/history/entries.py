"""Fold recorded episodes into the entries that people read: one for each command or fault.

The cluster comes to rest several times during one command, and each time an episode ends. They are
joined when they are read, so the stored records and their numbers stay as they are. A fault, and
another command's change, always get an entry of their own, also in the middle of a patch run.
The retries of a failed service, and the return of a crashed Corosync, belong to their fault.
"""

import re
from collections.abc import Sequence

from msgspec.structs import replace

from paceline.cib.options.node_attributes import PATCH_PROGRESS
from paceline.display.history import CHANGED, first_few
from paceline.display.history_entries import REJOINING, is_internal, is_prelude, is_retry
from paceline.history.lookup import without_repeated_outages
from paceline.model.history import Entry, Episode, HistoryEvent, Outage, ServiceEffect
from paceline.model.identifiers import base_name

PATCH_PAUSE_MS_MAX = 3_600_000
"""A patch run that is resumed after a longer pause gets a new entry."""
ASKING_MS_MAX = 2_000
"""Nodes that are asked to stop within this time are taken to be stopped by one command."""
SEQUEL_MS_MAX = 60_000
"""Within this time a node leaves after it was asked to, or a database elects its primary."""
PRELUDE_MS_MAX = 10_000
"""A command goes on within this time after it has probed a service, or has regained quorum."""
RETURN_MS_MAX = 10_000
"""A crashed Corosync that is back within this time has caused one incident."""
_PATCH = re.compile(rf"node (\S+) (?:.*, )?{PATCH_PROGRESS} (set|changed|unset)")
_DRAINING = re.compile(rf"node \S+ standby(=\w+| unset)$|.*\b{PATCH_PROGRESS}")
"""What a patch run changes. Releases before 0.7.0 did not record which command made a change."""
_NODE_ADDED = re.compile(r"node (\S+) added")
_FIRST_PROPERTIES = "properties added"
_FENCING = re.compile(r"resource fence-\S+ added|properties (stonith|fencing)-.*")
"""What `init` configures when the nodes have started."""
_JOINING = ("began", "node-joined", "quorum-gained")
_ROUTINE = frozenset({*_JOINING, "node-leaving", "node-left", "attribute", "daemon-restarting"})

Named = tuple[str, Episode]


def entries_of(named: Sequence[Named]) -> list[Entry]:
    """Return the entries of named episodes. Both come newest last."""
    groups: list[list[Named]] = []
    by_epoch: dict[int, list[Named]] = {}
    patch: list[Named] | None = None
    for name, episode in _with_crashes_first(without_repeated_outages(named)):
        group = None
        if groups and (
            _is_retry_of(groups[-1], episode) or _is_return(groups[-1][-1], name, episode)
        ):
            group = groups[-1]
        elif not episode.has_fault:
            earlier = (by_epoch.get(each.continues) for each in episode.causes if each.continues)
            group = next(filter(None, earlier), None)
            if group is None and patch is not None and _goes_on_patching(patch[-1][1], episode):
                group = patch
            if group is not None:
                _absorb_routine(groups, group)
            elif groups and (_is_sequel(groups[-1], episode) or _is_set_up(groups[-1], episode)):
                group = groups[-1]
        if group is None:
            group = _take_preludes(groups, episode)
            groups.append(group)
        group.append((name, episode))
        if not episode.has_fault:
            by_epoch |= {each.epoch: group for each in episode.causes if each.epoch}
        if steps := _patch_steps(episode.causes):
            is_over = steps[-1][1] == "unset"
            patch = None if is_over else patch if episode.has_fault else group
    return [_entry_of(group) for group in groups]


def own_entries(episodes: Sequence[Episode]) -> list[Entry]:
    """Return the entries of this node's episodes, whose names are their numbers."""
    return entries_of([(str(each.number), each) for each in episodes])


def _with_crashes_first(named: list[Named]) -> list[Named]:
    """A takeover dates the return of a node's Corosync back, to just before its crash."""
    for at in range(len(named) - 1):
        if _is_return(named[at + 1], *named[at]):
            named[at : at + 2] = named[at + 1], named[at]
    return named


def _is_return(earlier: Named, name: str, episode: Episode) -> bool:
    """Say whether a node's Corosync is back in an episode, right after its crash in `earlier`."""
    crash_name, crash = earlier
    return (
        crash.kind == "corosync-lost"
        and crash_name.rpartition("/")[0] == name.rpartition("/")[0]
        and episode.number == crash.number + 1
        and episode.had_quorum
        and episode.causes[0].time_ms - crash.began_ms <= RETURN_MS_MAX
        and all(each.kind in REJOINING or is_internal(each) for each in episode.causes)
    )


def _is_retry_of(group: Sequence[Named], episode: Episode) -> bool:
    """Say whether an episode only tries again what has failed in the entry before it."""
    failed = [each for each in group[-1][1].effects if each.is_fault and not each.is_up]
    parts = {name for each in failed for name in each.resources}
    return (
        any(map(is_retry, episode.causes))
        and bool(episode.effects)
        and all(each.resources[0] in parts for each in episode.effects)
        and all(
            is_retry(x) or is_internal(x) or base_name(x.resource) in parts for x in episode.causes
        )
    )


def _as_retry(episode: Episode) -> Episode:
    """Leave out what the fault's own episode has told: the cause, and that the check failed."""
    return replace(
        episode,
        causes=tuple(each for each in episode.causes if not is_retry(each)),
        effects=tuple(replace(x, troubles=()) if x.is_up else x for x in episode.effects),
    )


def _patch_steps(causes: Sequence[HistoryEvent]) -> list[tuple[str, str]]:
    found = (_PATCH.match(change) for cause in causes for change in cause.changes)
    return [(each[1], each[2]) for each in found if each]


def _goes_on_patching(last: Episode, episode: Episode) -> bool:
    """A run goes on in another process when it is resumed, or handed to another node."""
    is_soon = episode.began_ms - max(last.began_ms, last.ended_ms) <= PATCH_PAUSE_MS_MAX
    return is_soon and bool(_patch_steps(episode.causes))


def _take_preludes(groups: list[list[Named]], episode: Episode) -> list[Named]:
    """Remove and return the last episodes, if the command of this one has only prepared in them."""
    taken: list[Named] = []
    while groups:
        earlier, later = [each for _, each in groups[-1]], taken[0][1] if taken else episode
        is_soon = later.began_ms - earlier[-1].ended_ms <= PRELUDE_MS_MAX
        told = [x for each in earlier for x in each.causes if x.epoch or not is_internal(x)]
        if not (is_soon and told and all(is_prelude(x, episode.causes) for x in told)):
            break
        taken = groups.pop() + taken
    return taken


def _absorb_routine(groups: list[list[Named]], group: list[Named]) -> None:
    """What nodes did by themselves between two changes of a command belongs to that command."""
    after = next(at for at in reversed(range(len(groups))) if groups[at] is group) + 1
    is_patch = any(_patch_steps(each.causes) for _, each in group)
    others = []
    for later in groups[after:]:
        if all(_is_routine(each, is_patch=is_patch) for _, each in later):
            group += later
        else:
            others.append(later)
    groups[after:] = others


def _is_routine(episode: Episode, *, is_patch: bool) -> bool:
    return not episode.has_fault and all(
        each.kind in _ROUTINE
        or is_internal(each)
        or _is_registration(each)
        or (is_patch and _is_unnumbered_draining(each))
        for each in episode.causes
    )


def _is_registration(cause: HistoryEvent) -> bool:
    """Say whether the daemons have entered new nodes, or their own first properties."""
    is_own = cause.user == "hacluster" and bool(cause.changes)
    return is_own and all(_NODE_ADDED.fullmatch(x) or x == _FIRST_PROPERTIES for x in cause.changes)


def _is_creation(cause: HistoryEvent) -> bool:
    return _FIRST_PROPERTIES in cause.changes and _is_registration(cause)


def _is_set_up(group: Sequence[Named], episode: Episode) -> bool:
    """Say whether an episode goes on with a new cluster: its nodes join, and get their fencing."""
    last = group[-1][1]
    if episode.began_ms - max(last.began_ms, last.ended_ms) > SEQUEL_MS_MAX:
        return False
    earlier = [cause for _, each in group for cause in each.causes]
    if not any(map(_is_creation, earlier)):
        is_first = all(each.kind in _ROUTINE for each in earlier)
        return is_first and any(map(_is_creation, episode.causes))
    rest = [x for x in episode.causes if not (x.kind in _JOINING or _is_registration(x))]
    return all(map(_is_fencing_set_up, rest)) and not any(map(_is_fencing_set_up, earlier))


def _is_fencing_set_up(cause: HistoryEvent) -> bool:
    is_ours = "(paceline on " in cause.text
    return is_ours and bool(cause.changes) and all(map(_FENCING.fullmatch, cause.changes))


def _is_unnumbered_draining(cause: HistoryEvent) -> bool:
    return not cause.epoch and bool(cause.changes) and all(map(_DRAINING.match, cause.changes))


def _is_sequel(group: Sequence[Named], episode: Episode) -> bool:
    """Say whether an episode has no cause of its own, and only completes the entry before it."""
    last = group[-1][1]
    if episode.began_ms - max(last.began_ms, last.ended_ms) > SEQUEL_MS_MAX:
        return False
    told = [each for each in episode.causes if not is_internal(each)]
    if told and all(each.kind == "quorum-gained" for each in told):
        return is_prelude(told[0], last.causes)
    if told:
        leaving = {x.node for _, each in group for x in each.causes if x.kind == "node-leaving"}
        # The nodes of one `cluster stop` are asked one after the other.
        is_same_stop = bool(leaving) and episode.began_ms - last.began_ms <= ASKING_MS_MAX
        leaving |= {each.node for each in told if each.kind == "node-leaving" and is_same_stop}
        return all(
            each.kind in ("node-leaving", "node-left") and each.node in leaving for each in told
        )
    effects = {x.service: x for _, each in group for x in each.effects}
    return bool(episode.effects) and all(
        each.service in effects and not effects[each.service].is_up for each in episode.effects
    )


def _entry_of(group: Sequence[Named]) -> Entry:
    """It is named after the first episode in which the cluster did something."""
    name, first = next((each for each in group if each[1].deeds), group[0])
    if len(group) == 1 and not (_patch_steps(first.causes) or any(map(_is_creation, first.causes))):
        return Entry(name=name, whole=first, parts=tuple(group))
    episodes = [group[0][1]]
    episodes += (_as_retry(x) if any(map(is_retry, x.causes)) else x for _, x in group[1:])
    whole = replace(
        episodes[-1],
        number=first.number,
        key=first.key,
        kind=episodes[0].kind,
        began_ms=episodes[0].began_ms,
        causes=_causes_of(episodes),
        deeds=tuple(dict.fromkeys(deed for each in episodes for deed in each.deeds)),
        outages=_outages_of(episodes),
        client_outages=tuple(one for each in episodes for one in each.client_outages),
        effects=_effects_of(episodes),
        standbys=tuple({(x.service, x.node): x for e in episodes for x in e.standbys}.values()),
        phases=(),
        steps=(),
    )
    return Entry(name=name, whole=whole, parts=tuple(group))


def _causes_of(episodes: Sequence[Episode]) -> tuple[HistoryEvent, ...]:
    """A patch run is one cause. A change that somebody else made in one of its episodes follows."""
    causes = tuple(cause for each in episodes for cause in each.causes)
    if any(map(_is_creation, causes)):
        return _as_creation(causes)
    first = next((each for each in causes if _patch_steps([each])), None)
    if first is None or any(each.has_fault for each in episodes):
        return causes
    steps = _patch_steps(causes)
    nodes = ", ".join(dict.fromkeys(node for node, _ in steps))
    rest = "" if steps[-1][1] == "unset" else " (not finished)"
    text = f"{first.text.removesuffix(CHANGED)}ran cluster patch for {nodes}{rest}"
    others = (
        each
        for each in causes
        if each.kind not in _ROUTINE
        and not is_internal(each)
        and not (each.changes and all(map(_DRAINING.match, each.changes)))
    )
    return (HistoryEvent(time_ms=first.time_ms, kind=first.kind, text=text), *others)


def _as_creation(causes: Sequence[HistoryEvent]) -> tuple[HistoryEvent, ...]:
    changes = (change for each in causes if _is_registration(each) for change in each.changes)
    nodes = first_few([each[1] for each in map(_NODE_ADDED.fullmatch, changes) if each], ", ")
    text = f"the cluster{f' of {nodes}' * bool(nodes)} was created"
    others = (x for x in causes if not (x.kind in _JOINING or _is_registration(x)))
    return (HistoryEvent(time_ms=causes[0].time_ms, kind=causes[0].kind, text=text), *others)


def _outages_of(episodes: Sequence[Episode]) -> tuple[Outage, ...]:
    """The episode that ends an outage has all of it, so earlier records of it are dropped."""
    found: list[Outage] = []
    for outage in (one for each in episodes for one in each.outages):
        found = [each for each in found if each.ended_ms or each.service != outage.service]
        found.append(outage)
    return tuple(found)


def _effects_of(episodes: Sequence[Episode]) -> tuple[ServiceEffect, ...]:
    found: dict[str, ServiceEffect] = {}
    for effect in (one for each in episodes for one in each.effects):
        if (before := found.get(effect.service)) is None:
            found[effect.service] = effect
            continue
        is_same_place = before.places[-1:] == effect.places[:1]
        found[effect.service] = replace(
            effect,
            was_up=before.was_up,
            places=(*before.places, *effect.places[is_same_place:]),
            troubles=tuple(dict.fromkeys((*before.troubles, *effect.troubles))),
            is_fault=before.is_fault or effect.is_fault,
        )
    return tuple(found.values())
