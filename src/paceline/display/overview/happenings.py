"""The history in an overview: what happened, and the details of an episode."""

from collections.abc import Sequence
from itertools import pairwise

from msgspec.structs import replace

from paceline.display.history import (
    AFTER_UPGRADE,
    episode_line,
    is_bookkeeping,
    other_changes,
    outage_text,
    step_text,
    telling_steps,
)
from paceline.display.history_entries import (
    entry_words,
    is_planned,
    is_worth_listing,
    other_parts,
    without_internals,
)
from paceline.display.overview.details import ROWS_MAX, filled
from paceline.display.overview.records import (
    Detail,
    Form,
    Happening,
    Level,
    Overview,
    Row,
    Section,
)
from paceline.display.overview.situation import Situation
from paceline.display.reasons.explanation import short_reason, why_text
from paceline.model.history import FAULT_KINDS, Entry, Episode, HistoryEvent, Step
from paceline.model.identifiers import base_name
from paceline.model.text.plain_text import one_line

HAPPENINGS_MAX = 10
DECISIONS_MAX = 3
"""How many decisions of an episode are computed again for their reasons."""
AWAY = "For what happened while this node was down, run: paceline history"


def happening_of(entry: Entry) -> Happening:
    """Return an entry in short. Downtime is never shown as well, not even a planned one."""
    episode = entry.whole
    if not (episode.ended_ms or episode.is_cut):
        level = Level.BUSY
    elif episode.has_fault:
        level = Level.WARNING
    elif episode.has_outage or not all(each.is_up for each in episode.effects):
        ends_planned = bool(episode.outages) and all(each.is_planned for each in episode.outages)
        level = Level.OFF if is_planned(episode) or ends_planned else Level.WARNING
    else:
        level = Level.WELL if episode.deeds and episode.had_quorum else Level.OFF
    what, outcome = entry_words(entry)
    return Happening(
        name=entry.name, time_ms=episode.began_ms, level=level, what=what, outcome=outcome
    )


def with_past(overview: Overview, entries: Sequence[Entry]) -> Overview:
    """Return the overview with this node's last entries, which come newest last."""
    newest = [x for x in reversed(entries) if is_worth_listing(x) and not is_bookkeeping(x.whole)]
    returns = _find_returns(entries) if len(overview.columns) > 1 else set()
    told = map(happening_of, newest[:HAPPENINGS_MAX])
    return replace(
        overview, happenings=tuple(_as_return(x) if x.name in returns else x for x in told)
    )


def _find_returns(entries: Sequence[Entry]) -> set[str]:
    """Return the entries in which this node came back to a cluster that may have gone on."""
    episodes = sorted(((x.name, e) for x in entries for _, e in x.parts), key=lambda x: x[1].number)
    found = set()
    for (_, before), (name, episode) in pairwise(episodes):
        first, last = episode.causes[0], before.causes[-1]
        was_last = (last.kind, last.node) == ("node-left", first.node) and not before.is_cut
        if first.kind == "began" and not (was_last or first.text.endswith(AFTER_UPGRADE)):
            found.add(name)
    return found


def _as_return(told: Happening) -> Happening:
    """The overview asks no other node, so it cannot tell that all was well meanwhile."""
    outcome = f"{told.outcome.removesuffix('.')}. {AWAY}" if told.outcome else AWAY
    level = Level.OFF if told.level is Level.WELL else told.level
    return replace(told, level=level, outcome=outcome)


def with_events(detail: Detail, events: Sequence[HistoryEvent]) -> Detail:
    """Return the closer look at a thing with its events, which come newest last."""
    rows = tuple(
        Row(
            time_ms=each.time_ms,
            level=Level.BROKEN if each.kind in FAULT_KINDS else Level.OFF,
            what=each.text,
            said=f"because {each.cause}" if each.cause else "",
            incident=str(each.episode or ""),
        )
        for each in reversed(events[-HAPPENINGS_MAX:])
    )
    history = Section(title="History", form=Form.ROWS, rows=rows)
    return replace(detail, sections=filled(*detail.sections[:1], history, *detail.sections[1:]))


def main_decisions(episode: Episode) -> list[Step]:
    """Return the decisions to explain. Those that answer a fault count before earlier ones."""
    fault_ms = next((each.time_ms for each in episode.causes if each.kind in FAULT_KINDS), 0)
    decisions = [each for each in episode.decisions if each.actions]
    chosen = sorted(decisions, key=lambda each: each.ended_ms < fault_ms)[:DECISIONS_MAX]
    return [each for each in decisions if each in chosen]


def _change_sections(episode: Episode) -> tuple[Section, ...]:
    """Return all changes of an episode in which a service was changed: its title has only a few."""
    if not any(each.intents for each in episode.causes):
        return ()
    told = [line for each in episode.causes for line in (*each.intents, *other_changes(each))]
    settings = [line for each in episode.causes for line in each.changes]
    return (
        Section(title="Changes", lines=tuple(map(one_line, told)) if len(told) > 1 else ()),
        Section(title="Changed settings", lines=tuple(map(one_line, settings)), is_folded=True),
    )


def episode_detail(
    name: str, episode: Episode, entry: Entry, decided_on: Sequence[Situation], now_ms: int
) -> Detail:
    """Return an episode's steps, and the reasons of its decisions. `entry` has the episode."""
    told = happening_of(entry)
    episode = without_internals(episode) if episode.effects else episode

    def row(began_ms: int, ended_ms: int, level: Level, what: str) -> Row:
        end_ms = ended_ms or (episode.ended_ms or (0 if episode.is_cut else now_ms))
        return Row(time_ms=began_ms, took_ms=max(0, end_ms - began_ms), level=level, what=what)

    rows = []
    for step in telling_steps(episode.steps):
        level = Level.BROKEN if step.problem else Level.WELL if step.ended_ms else told.level
        done = row(step.began_ms, step.ended_ms, level, step_text(step, episode))
        rows.append(replace(done, resource=base_name(step.resource), node=step.node))
    outages = (each for each in episode.outages[-ROWS_MAX:] if each.began_ms >= episode.began_ms)
    rows += [
        row(each.began_ms, each.ended_ms, Level.WARNING, outage_text(each)) for each in outages
    ]
    reasons = dict.fromkeys(
        (why_text(part.reasons, part.state.id)[0], f"  {short_reason(part.reasons)}")
        for then in decided_on
        for part in then.parts
        if part.next_tasks
    )
    why = tuple(line for each in list(reasons)[:ROWS_MAX] for line in each)
    others = tuple(
        Row(time_ms=each.began_ms, level=Level.OFF, what=episode_line(each), incident=other)
        for other, each in other_parts(entry, name)
    )
    return Detail(
        title=told.what,
        state=told.outcome or "no action was needed",
        level=told.level,
        sections=filled(
            *_change_sections(episode),
            Section(title="Timeline", form=Form.SCALE, rows=tuple(rows)),
            Section(title="Other steps of this entry", form=Form.ROWS, rows=others),
            Section(title="Reasons at the time", lines=why, is_folded=bool(entry.whole.effects)),
        ),
        incident=name,
    )
