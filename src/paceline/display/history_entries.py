"""An entry of the history in plain words: the service, the cause, and the clients' downtime.

Internal attributes, and the resources of which a service consists, are left to `display.history`.
"""

import re
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from paceline.cib.options.node_attributes import PATCH_PROGRESS
from paceline.display.history import (
    CHANGED,
    NAMED_MAX,
    doubt_text,
    downtime_length,
    episode_words,
    lasting_text,
    other_changes,
    outage_words,
)
from paceline.model.history import (
    STOPPED_OUTSIDE,
    Entry,
    Episode,
    HistoryEvent,
    Outage,
    ServiceEffect,
    joined_spans,
)
from paceline.model.identifiers import base_name
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.service.preference import FAILBACK_PREFIX, FailbackState
from paceline.model.text.plain_text import one_line
from paceline.services.databases import AGENT_RECORDS

REJOINING = ("reconsidered", "node-joined", "quorum-gained", "address-taken-over")
"""The causes that a node records when its Corosync is back."""
_FAILBACK = re.compile(rf"{FAILBACK_PREFIX}(\S+) of (\S+) changed to {FailbackState.DUE}")
_MARK = re.compile(rf"{AVOID_PREFIX}(\S+) of (\S+) changed to (failed|no-carrier|cut-off)")
_STANDBY = re.compile(r"node (\S+) standby(?:=(?:on|true)|( unset|=off|=false))")
_RETRY = re.compile(r"([^\s:]+)\S* is tried again on ")
_REFRESH = re.compile(r" ran a refresh of ([^\s,]+)")
_OWN_ATTRIBUTES = ("paceline-", "master-")
_OWN_CHANGE = re.compile(
    r"properties (cluster-name (changed|set), )?dc-version \w+"
    rf"|node \S+ ((master-\S+|{PATCH_PROGRESS}|\S+-({'|'.join(AGENT_RECORDS)})) \w+(, |$))+"
)
_CLEANUP = re.compile(
    r"removed the temporary constraint of .*|temporary constraint of \S+ removed"
    r"|let \S+ start again|kept \S+ on \S+ during a restart|resumed the alerts for .*"
    r"|asked to stop \S+ before its removal|resource \S+ meta target-role \(score INFINITY\) unset"
)
"""What a command does only to prepare or to finish its real work."""
_OF_NODES = ("fenced ", "unfenced ", "could not ", "cancelled ")
"""The deeds that concern no resource begin so."""
_TOLD_AS_TROUBLE = ("resource-failed", "check-failed", "commits-waiting")
_RESUMED = "ended the maintenance of "
_PLURALS = {"its": "their", "is": "are", "was": "were"}


def is_internal(cause: HistoryEvent) -> bool:
    """Say whether a cause is only the cluster's own bookkeeping. A failback is a real cause."""
    if cause.kind == "attribute":
        return cause.text.startswith(_OWN_ATTRIBUTES) and not _FAILBACK.fullmatch(cause.text)
    return bool(cause.changes) and all(map(_OWN_CHANGE.fullmatch, cause.changes))


def is_retry(cause: HistoryEvent) -> bool:
    """Say whether the cluster tries a failed service again, because no other node can run it."""
    return cause.kind == "reconsidered" and _RETRY.match(cause.text) is not None


def is_prelude(cause: HistoryEvent, causes: Sequence[HistoryEvent]) -> bool:
    """Say whether a cause is the first step of the command that made one of `causes`.

    `stonith confirm` regains quorum first, and `service unmaintenance` probes the service.
    """
    if cause.kind == "quorum-gained":
        return any(each.kind == "node-confirmed" for each in causes)
    if cause.kind != "reconsidered" or not (found := _REFRESH.search(cause.text)):
        return False
    intents = (x for each in causes if each.user == cause.user for x in each.intents)
    names = (x.removeprefix(_RESUMED) for x in intents if x.startswith(_RESUMED))
    return any(found[1] == name or found[1].startswith(f"{name}-") for name in names)


def is_worth_listing(entry: Entry) -> bool:
    """Say whether an entry has more than bookkeeping, of which nothing came."""
    causes = tuple(each for each in entry.whole.causes if not _is_cleanup(each))
    return _has_news(replace(entry.whole, causes=causes))


def _has_news(episode: Episode) -> bool:
    has_result = bool(episode.deeds) or episode.has_outage
    return has_result or not all(map(is_internal, episode.causes))


def is_planned(episode: Episode) -> bool:
    """Say whether a command or a failback is the cause, and nothing has failed."""
    return not episode.has_fault and any(
        (each.kind in ("configured", "node-leaving") and not is_internal(each))
        or _FAILBACK.fullmatch(each.text)
        for each in episode.causes
    )


def entry_line(entry: Entry) -> str:
    """Return an entry in one line."""
    what, outcome = entry_words(entry)
    between = " " if _stories(entry.whole) else " -> "
    return f"{what}{between}{outcome}" if outcome else what


def entry_words(entry: Entry) -> tuple[str, str]:
    """Return what happened, and then the downtime and what else came of it."""
    episode = entry.whole
    effects, causes = _told_effects(episode), _plain_causes(episode)
    if not (stories := [*_stories(episode).items()]):
        return episode_words(replace(episode, causes=causes or episode.causes))
    what = [episode_words(replace(episode, causes=causes))[0]]
    what += [_with_subject(names, story) for story, names in stories[:NAMED_MAX]]
    if more := [name for _, names in stories[NAMED_MAX:] for name in names]:
        what.append(f"Also affected: {', '.join(more)}")
    deeds = [each for each in episode.deeds if each.startswith(_OF_NODES)]
    stopped = (x for x in effects if any(STOPPED_OUTSIDE in each for each in x.troubles))
    outcome = [
        _downtime_words(effects, episode),
        f"The cluster {' and '.join(deeds)}" * bool(deeds),
        "; ".join(outage_words(_without_services(episode))),
        doubt_text(episode).capitalize(),
    ]
    advice = [f"Before such work, run: paceline service maintenance {x.service}" for x in stopped]
    return _sentences(what), " ".join(filter(None, (_sentences(outcome), *advice[:1])))


def service_words(entry: Entry, service: str) -> str:
    """Return an entry as far as it concerns one service; "" if it does not."""
    whole = entry.whole
    own = tuple(each for each in _told_effects(whole) if each.service == service)
    if not own:
        return ""
    outages = tuple(each for each in whole.outages if own[0].has(each))
    checked = tuple(each for each in whole.client_outages if own[0].has(each))
    others = {x for each in whole.effects if each is not own[0] for x in each.resources}
    causes = tuple(each for each in whole.causes if base_name(each.resource) not in others)
    part = replace(whole, effects=own, outages=outages, client_outages=checked, causes=causes)
    return entry_line(replace(entry, whole=part))


def other_parts(entry: Entry, name: str) -> list[tuple[str, Episode]]:
    """Return an entry's other episodes, without those that are only bookkeeping."""
    others = ((other, each) for other, each in entry.parts if other != name and _has_news(each))
    return [(other, without_internals(each)) for other, each in others]


def without_internals(episode: Episode) -> Episode:
    """Return an episode without the cluster's own records, and with its services' names."""
    names = {each.resources[0]: each.service for each in episode.effects}

    def named(outages: Sequence[Outage]) -> tuple[Outage, ...]:
        return tuple(replace(x, resource=names.get(x.resource, x.resource)) for x in outages)

    causes = tuple(each for each in episode.causes if not is_internal(each))
    return replace(
        episode,
        causes=causes if causes or episode.effects else episode.causes,
        outages=named(episode.outages),
        client_outages=named(episode.client_outages),
    )


def _sentences(texts: Sequence[str]) -> str:
    return one_line(" ".join(f"{each}." for each in texts if each))


def _told_effects(episode: Episode) -> list[ServiceEffect]:
    """Return the effects of which there is something to say, those of faults first."""
    told = [
        each
        for each in episode.effects
        if each.troubles
        or _outages(each, episode)
        or len(each.places) > 1
        or (each.is_up and not each.was_up)
    ]
    return sorted(told, key=lambda each: not each.is_fault)


def _outages(effect: ServiceEffect, episode: Episode) -> list[Outage]:
    return [each for each in (*episode.outages, *episode.client_outages) if effect.has(each)]


def _without_services(episode: Episode) -> Episode:
    own = {name for each in episode.effects for name in (*each.resources, *each.timers)}
    return replace(
        episode,
        outages=tuple(x for x in episode.outages if base_name(x.resource) not in own),
        client_outages=tuple(x for x in episode.client_outages if x.resource not in own),
    )


# Causes


def _plain_causes(episode: Episode) -> tuple[HistoryEvent, ...]:
    """Return the causes that the services' troubles do not tell already, in the user's terms."""
    names = {name: each.service for each in episode.effects for name in each.resources}
    troubled = {name for each in episode.effects if each.troubles for name in each.resources}
    asked = {each.node for each in episode.causes if each.kind == "node-leaving" and names}
    has_loss = any(each.kind in ("node-lost", "contact-lost") for each in episode.causes)
    is_cut_off = episode.kind == "corosync-lost"
    is_added = False
    found = []
    for cause in episode.causes:
        is_of_trouble = cause.kind in _TOLD_AS_TROUBLE and bool(cause.node)
        if is_of_trouble and base_name(cause.resource) in troubled:
            continue
        if has_loss and cause.resource in names:
            continue  # The address of a lost node was taken over, or has fallen silent.
        if is_cut_off and cause.kind in ("node-lost", "quorum-lost", *REJOINING):
            continue
        if (cause.kind == "node-left" and cause.node in asked) or is_prelude(cause, episode.causes):
            continue
        if text := _attribute_text(cause, names):
            found.append(replace(cause, kind=episode.kind, text=text))
        elif (retry := _RETRY.match(cause.text)) and retry[1] in names:
            text = f"{names[retry[1]]} is tried again, because no other node can run it"
            found.append(replace(cause, text=text))
        elif cause.kind != "configured":
            found += [] if is_internal(cause) else [cause]
        elif not (is_internal(cause) or (is_added and cause.continues)):
            found.append(_as_command(cause))
            is_added |= any(re.match(r"added the \S+ service ", each) for each in cause.intents)
    return tuple([each for each in found if not _is_cleanup(each)] or found)


def _attribute_text(cause: HistoryEvent, names: dict[str, str]) -> str:
    """Word a failback. A mark is worded only in older records, which have no troubles."""
    if found := _FAILBACK.fullmatch(cause.text):
        return f"{found[2]}, the preferred node of {names.get(found[1], found[1])}, is healthy"
    if (found := _MARK.fullmatch(cause.text)) and not names:
        trouble = "failed its check" if found[3] == "failed" else "lost its network"
        return f"{found[1]} {trouble} on {found[2]}"
    return ""


def _as_command(cause: HistoryEvent) -> HistoryEvent:
    """Say "put worker1 in standby mode" for that change of a node's attribute."""
    found = [_STANDBY.fullmatch(each) for each in cause.changes]
    if cause.intents or not (found and all(found) and cause.text.endswith(CHANGED)):
        return cause
    intents = (
        f"took {each[1]} out of standby mode" if each[2] else f"put {each[1]} in standby mode"
        for each in found
        if each
    )
    return replace(cause, intents=tuple(intents))


def _is_cleanup(cause: HistoryEvent) -> bool:
    told = (*cause.intents, *other_changes(cause))
    return bool(told) and all(map(_CLEANUP.fullmatch, told))


# Services


def _stories(episode: Episode) -> dict[str, list[str]]:
    """Return each story with its services. Standbys matter only if no service was affected."""
    told = [(each.service, _story(each, episode)) for each in _told_effects(episode)]
    told = told or [
        (x.service, f"{'started' if x.is_started else 'stopped'} as a standby on {x.node}")
        for x in episode.standbys
    ]
    alike: dict[str, list[str]] = {}
    for service, story in told:
        alike.setdefault(story, []).append(service)
    return alike


def _story(effect: ServiceEffect, episode: Episode) -> str:
    """Return a predicate such as "stopped answering on a (port 3306 closed) and moved to b"."""
    clauses = [*effect.troubles[:NAMED_MAX], *_ending(effect, episode)]
    but_last = ", ".join(clauses[:-1])
    between = ", and " if len(clauses) > 2 else " and " * bool(but_last)
    return f"{but_last}{between}{clauses[-1]}"


def _with_subject(services: Sequence[str], story: str) -> str:
    """Services with the same story share a sentence. Details in parentheses stay as they are."""
    *first, last = services
    if not first:
        return f"{last} {story}"
    plural = re.sub(r"\(.*?\)|[^\s(]+", lambda word: _PLURALS.get(word[0], word[0]), story)
    return f"{', '.join(first)} and {last} {plural}"


def _ending(effect: ServiceEffect, episode: Episode) -> Iterator[str]:
    places, own = effect.places, [each for each in episode.outages if effect.has(each)]
    lasting = next((each for each in own if not each.ended_ms), None)
    if places and not effect.was_up:
        yield f"started on {places[0]}"
    if len(places) > 1:
        origin = f" from {places[0]}" * (effect.was_up and not effect.troubles)
        ways = [f"to {each}" for each in places[1:]]
        if len(ways) > 1 and places[-1] == places[0]:
            ways[-1] = f"back {ways[-1]}"
        yield f"moved{origin} {', then '.join(ways)}"
    if lasting is not None:
        yield from _lasting(effect, lasting, episode)
    elif not effect.is_up and (own or not effect.troubles):
        yield "did not come up in this incident"
    elif effect.is_up and effect.was_up and len(places) == 1:
        if own:
            yield f"was started again on {places[0]}"
        else:
            yield f"{'recovered' if _outages(effect, episode) else 'stayed'} on {places[0]}"


def _lasting(effect: ServiceEffect, outage: Outage, episode: Episode) -> Iterator[str]:
    text = lasting_text(outage, episode)
    if text == "stayed down" and is_planned(episode) and effect.places:
        yield f"was stopped on {effect.places[-1]}"
    else:
        yield {"down": "is down", "stayed down": text}.get(text, f"was {text}")


def _downtime_words(effects: Sequence[ServiceEffect], episode: Episode) -> str:
    """A service that is still down gets no length, even if some of its parts are back."""
    told = []
    for effect in effects:
        outages = [each for each in _outages(effect, episode) if each.ended_ms != each.began_ms]
        if effect.is_up and outages and all(each.ended_ms for each in outages):
            spans = joined_spans((each.began_ms, each.ended_ms) for each in outages)
            count = f" in {len(spans)} outages" * (len(spans) > 1)
            told.append((effect.service, f"for {downtime_length(outages)}{count}"))
    if not told:
        return ""
    (first, length), *rest = told
    head = f"Down {length}" if len(effects) == 1 else f"{first} was down {length}"
    return ", ".join((head, *(f"{name} {each}" for name, each in rest)))
