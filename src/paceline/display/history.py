"""The past as people read it: a line for an event or an episode, and an episode drawn to scale."""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from msgspec import to_builtins
from msgspec.structs import replace

from paceline.display.dates import length_text, local_time
from paceline.model.history import (
    DECIDE,
    LISTEN,
    NODE_RESET,
    NOTICE,
    PROBE,
    Episode,
    HistoryEvent,
    Outage,
    Step,
    joined_spans,
)
from paceline.model.text.plain_text import one_line
from paceline.model.values.json import JsonRecord

CHANGED = "changed the configuration"
"""Ends the text of a `configured` event, after the user."""
AFTER_UPGRADE = " after its upgrade"
"""Ends the text of a join for which only the daemon was away."""
NAMED_MAX = 3
"""Causes, changes, deeds and resources that one line names; the others are counted."""
ROWS_MAX = 40
"""Of more steps a time line has those that failed or decided how long it took."""
OUTAGES_MAX = 10
BAR_COLUMNS = 30
ROUTINE_TASKS = (PROBE, "notify")
_MOVES = (
    (r"paceline-temporary-(move|restart)-(\S+)\.pid\S+ added", r"\1 of \2 requested"),
    (r"paceline-temporary-\w+-(\S+)\.pid\S+ removed", r"temporary constraint of \1 removed"),
    (r"cli-prefer-(\S+) added", r"move of \1 requested"),
    (r"cli-prefer-(\S+) removed", r"move constraint of \1 removed"),
    (r"cli-ban-(\S+)-on-(\S+) added", r"\1 banned from \2"),
    (r"cli-ban-(\S+)-on-(\S+) removed", r"ban of \1 from \2 removed"),
)
_BOOKKEEPING = re.compile(r"constraint (cli|paceline-temporary)-\S+ removed|^node \S+ .*\bmaster-")


def time_text(time_ms: int, *, has_ms: bool = False) -> str:
    """Return a moment in the local zone, as `--at` takes it."""
    text = local_time(time_ms).isoformat(" ")
    return f"{text}.{time_ms % 1000:03}" if has_ms else text


def event_line(event: HistoryEvent) -> str:
    """Return an event with its number, time, episode and cause."""
    of = ": ".join(filter(None, (f"incident {event.episode}" * bool(event.episode), event.cause)))
    head = f"{event.number}  {time_text(event.time_ms, has_ms=True)}  {event.kind}"
    return one_line(f"{head}: {_with_changes(event.text, [event])}{f'  [{of}]' * bool(of)}")


def episode_line(episode: Episode) -> str:
    """Return in one line what caused an episode, what was done, and what was away for how long."""
    cause, outcome = episode_words(episode)
    return f"{cause} -> {outcome}" if outcome else cause


def episode_words(episode: Episode) -> tuple[str, str]:
    """Return the two halves of that line: the causes, and what came of them."""
    alike: dict[str, list[HistoryEvent]] = {}
    # A node reports its reset only after its boot, but that explains the rest.
    for cause in sorted(episode.causes, key=lambda each: each.kind != NODE_RESET):
        if cause.kind != "attribute" or episode.kind == "attribute":
            alike.setdefault(cause.text, []).append(cause)
    causes = first_few([_with_changes(*each) for each in alike.items()], "; ")
    results = [
        first_few(episode.deeds, "; "),
        *outage_words(episode),
        doubt_text(episode),
    ]
    return one_line(causes), one_line("; ".join(filter(None, results)))


def _with_changes(text: str, events: Sequence[HistoryEvent]) -> str:
    """Return what the user did in these events, and then the changes that this does not explain."""
    told = groupby(x for each in events for x in each.intents)
    intents = first_few([intent for intent, _ in told], ", ")
    others = first_few([x for each in events for x in other_changes(each)], ", ")
    if not intents:
        return f"{text}: {others}" if others else text
    done = text.removesuffix(CHANGED) + intents if text.endswith(CHANGED) else f"{text}: {intents}"
    return f"{done}; also: {others}" if others else done


def other_changes(event: HistoryEvent) -> list[str]:
    """Return the changes of an event that none of its intents explains."""
    return [*map(_as_asked, event.other_changes if event.intents else event.changes)]


def _as_asked(change: str) -> str:
    """Name a move or a ban as the user asked for it, not by its constraint."""
    for pattern, words in _MOVES:
        if found := re.fullmatch(f"location constraint {pattern}", change):
            return found.expand(words)
    return change


def is_bookkeeping(episode: Episode) -> bool:
    """Say whether an episode did nothing, and only recorded a score or the end of a move."""
    changes = [change for cause in episode.causes for change in cause.changes]
    is_idle = not (episode.deeds or episode.has_outage)
    is_configured = all(cause.kind == "configured" for cause in episode.causes)
    return is_idle and is_configured and bool(changes) and all(map(_BOOKKEEPING.search, changes))


def first_few(texts: Sequence[str], between: str) -> str:
    """Join the first texts, and count the rest."""
    more = f" and {len(texts) - NAMED_MAX} more" if len(texts) > NAMED_MAX else ""
    return between.join(texts[:NAMED_MAX]) + more


def outage_words(episode: Episode) -> Iterator[str]:
    """Yield the downtime of each resource, and then what the checks saw."""
    over: dict[str, list[Outage]] = {}
    lasting: dict[str, list[str]] = {}
    for each in episode.outages:
        if each.ended_ms == each.began_ms:
            continue  # It only withdraws the outage of an earlier episode.
        if each.ended_ms:
            over.setdefault(each.service, []).append(each)
        else:
            lasting.setdefault(lasting_text(each, episode), []).append(each.service)
    longest_first = sorted(over.values(), key=_total_ms, reverse=True)
    if longest_first:
        told = [_downtime_text(each, is_first=not at) for at, each in enumerate(longest_first)]
        if rest := longest_first[NAMED_MAX:]:
            bounds = [replace(each, is_upper_bound=True) for each in rest[0]]
            told[NAMED_MAX:] = [f"{len(rest)} more for {downtime_length(bounds)}"]
        yield ", ".join(told)
    yield from (f"{first_few(names, ', ')} {text}" for text, names in lasting.items())
    yield from filter(None, [_client_words(episode)])


def _client_words(episode: Episode) -> str:
    by_resource: dict[str, list[Outage]] = {}
    for each in episode.client_outages:
        by_resource.setdefault(each.resource, []).append(each)
    told = [f"{name} for {length_text(_total_ms(own))}" for name, own in by_resource.items()]
    return f"clients could not reach {first_few(told, ', ')}" if told else ""


def _total_ms(outages: Sequence[Outage]) -> int:
    return sum(each.ended_ms - each.began_ms for each in outages)


def downtime_length(outages: Sequence[Outage]) -> str:
    """Return for how long at least one of these outages lasted. They have ended."""
    if any(each.is_length_unknown for each in outages):
        return "an unknown time"
    spans = joined_spans((each.began_ms, each.ended_ms) for each in outages)
    length = length_text(sum(ended_ms - began_ms for began_ms, ended_ms in spans))
    return f"up to {length}" if any(each.is_upper_bound for each in outages) else length


def _downtime_text(outages: Sequence[Outage], *, is_first: bool) -> str:
    text = f"{outages[0].service}{' down' * is_first} for {downtime_length(outages)}"
    if len(outages) > 1:
        return f"{text} in {len(outages)} outages"
    return f"{text} ({expected})" if is_first and (expected := _expected(outages[0])) else text


def lasting_text(outage: Outage, episode: Episode) -> str:
    """Return what is known about an outage that had not ended with its episode."""
    if outage.ended_in:
        return f"down until incident {outage.ended_in}"
    if episode.is_cut or not episode.had_quorum:
        return "not running here"  # It may run on a node that this one no longer saw.
    return "stayed down" if episode.ended_ms else "down"


def _expected(outage: Outage) -> str:
    return "" if outage.expected_ms is None else f"expected {length_text(outage.expected_ms)}"


def doubt_text(episode: Episode) -> str:
    """Return why the record may be incomplete; "" if it is whole."""
    if episode.is_cut:
        return "the rest was not recorded, because the node stopped"
    if not episode.ended_ms:
        return "still in progress"
    return "" if episode.had_quorum else "recorded without quorum"


class _Row(NamedTuple):
    """A line of a time line; `ended_ms` is 0 where it goes on, None where it takes no time."""

    began_ms: int
    ended_ms: int | None
    mark: str
    text: str
    has_length: bool = True


def time_line(episode: Episode, *, is_full: bool = False) -> list[str]:
    """Return an episode's causes, steps and outages, each with its time and a bar to scale."""
    steps = episode.steps if is_full else telling_steps(episode.steps)
    gone_ms = {(step.node, step.ended_ms): step.began_ms for step in steps if step.task == NOTICE}
    rows = [
        _Row(gone_ms.get((cause.node, cause.time_ms), cause.time_ms), None, "*", cause.text)
        for cause in episode.causes
    ]
    rows += [_Row(step.began_ms, step.ended_ms, "#", step_text(step, episode)) for step in steps]
    rows.sort(key=lambda row: row.began_ms)
    outages = episode.outages if is_full else episode.outages[-OUTAGES_MAX:]
    rows += [
        _Row(each.began_ms, each.ended_ms, "=", outage_text(each), not each.is_length_unknown)
        for each in outages
    ]
    rows += [
        _Row(
            each.began_ms,
            each.ended_ms,
            "=",
            f"{each.resource} down for clients, as seen from {each.node}",
        )
        for each in episode.client_outages
    ]
    whole_ms = max(1, max(row.ended_ms or row.began_ms for row in rows) - episode.began_ms)
    scale = "0" + length_text(whole_ms).rjust(BAR_COLUMNS - 1)
    lines = [f"{'at':>8} {'took':>8}  {scale}"]
    lines += [_row_line(row, episode.began_ms, whole_ms) for row in rows]
    hidden = sum(step.task != DECIDE for step in frozenset(episode.steps).difference(steps))
    hidden += len(episode.outages) - len(outages)
    lines += [f"--full shows {hidden} more."] * bool(hidden)
    return lines + [f"({doubt})" for doubt in (doubt_text(episode),) if doubt]


def telling_steps(steps: Sequence[Step]) -> Sequence[Step]:
    """Leave out what nothing came of; of very many, all but the chain that ended last."""
    awaited = {step.waited_for for step in steps}
    telling = [
        step
        for step in steps
        if step.number in awaited
        or step.problem
        or not step.ended_ms
        or (step.actions if step.task == DECIDE else step.task not in ROUTINE_TASKS)
    ]
    if len(telling) <= ROWS_MAX:
        return telling
    chain, number = set(), max(telling, key=lambda step: step.ended_ms).number
    while number:
        chain.add(number)
        number = steps[number - 1].waited_for
    return [step for step in telling if step.number in chain or step.problem or not step.resource]


def _row_line(row: _Row, zero_ms: int, whole_ms: int) -> str:
    def column(time_ms: int) -> int:
        return max(0, round((time_ms - zero_ms) * BAR_COLUMNS / whole_ms))

    first = min(column(row.began_ms), BAR_COLUMNS - 1)
    last = BAR_COLUMNS if row.ended_ms == 0 else column(row.ended_ms or 0)
    bar = (" " * first + row.mark * max(1, last - first)).ljust(BAR_COLUMNS)
    took = length_text(row.ended_ms - row.began_ms) if row.ended_ms and row.has_length else ""
    at = f"{(row.began_ms - zero_ms) / 1000:.3f}" if row.began_ms >= zero_ms else "before"
    return f"{at:>8} {took:>8} |{bar}{'>' if row.ended_ms == 0 else '|'} {one_line(row.text)}"


def _step_name(step: Step) -> str:
    return f"{step.task} {step.resource or step.node}"


def step_text(step: Step, episode: Episode) -> str:
    """Return what a step did, after what, and what went wrong."""
    if step.task == NOTICE:
        return "detect the node failure (Corosync timeouts)"
    if step.task == LISTEN:
        return f"notice on {step.node} that {step.why}, and that nobody answers for {step.resource}"
    if step.task == DECIDE:
        return f"schedule actions (decision {episode.number}.{episode.decisions.index(step) + 1})"
    text = _step_name(step) + f" on {step.node}" * bool(step.resource)
    before = episode.steps[step.waited_for - 1] if step.waited_for else None
    if before is not None and before.task not in (DECIDE, LISTEN):
        text += f", after {_step_name(before)}"
    return f"{text}: FAILED, {step.problem}" if step.problem else text


def outage_text(outage: Outage) -> str:
    """Return what was away, and where it came back."""
    if not outage.ended_ms:
        return f"{outage.service} down"
    text = f"{outage.service} down, then running on {outage.node}"
    return "; ".join(filter(None, (text, _expected(outage))))


def events_record(events: Sequence[HistoryEvent], after: int, limit: int) -> JsonRecord:
    """Return the events that follow a number, for a program: it goes on after `last`."""
    last = events[-1].number if events else after
    return {
        "events": list(to_builtins(events)),
        "last": last,
        "lost": last - after - len(events),
        "has_more": len(events) == limit,
    }
