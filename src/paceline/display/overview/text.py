"""An overview as lines for a terminal. Signs and words say all; colour only repeats them."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from textwrap import wrap
from typing import NamedTuple

from msgspec.structs import replace

from paceline.display.dates import local_time
from paceline.display.overview.records import (
    Column,
    Concern,
    Detail,
    Happening,
    Item,
    Kind,
    Level,
    Overview,
    Row,
    ServiceRow,
    Subject,
)
from paceline.display.paragraphs import columns as aligned
from paceline.display.problems import summary_text
from paceline.model.text.plain_text import one_line
from paceline.model.values.scores import INFINITY, format_score

SIGNS = {Level.BROKEN: "X", Level.BUSY: "~", Level.WARNING: "!", Level.WELL: "+", Level.OFF: "-"}
WIDTH_MIN = 20
COLUMN_WIDTH_MIN, GAP = 24, 2
HAPPENINGS_MAX = 5
HEIGHT = 20
"""What a screen of 24 lines leaves beside the headline, the closing hint and the prompt."""
CAUSE_LINES_MAX, EVIDENCE_MAX, CONSEQUENCES_MAX = 5, 3, 4


class Span(NamedTuple):
    """A piece of a line; one with a subject can be chosen."""

    text: str
    level: Level | None = None
    is_strong: bool = False
    subject: Subject | None = None
    is_marked: bool = False


Line = tuple[Span, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Shown:
    """What is shown. The keys `e`, `n`, `r`, `f` and `t` switch the first five."""

    is_full: bool = False
    is_by_node: bool = True
    has_inactive: bool = True
    has_fail_counts: bool = False
    has_times: bool = False
    is_watched: bool = False
    """The screen does not scroll by itself, so the services come before the problems."""


def as_text(lines: Sequence[Line]) -> str:
    """Return lines without their looks."""
    return "\n".join("".join(span.text for span in line).rstrip() for line in lines)


def wrapped(text: str, width: int, level: Level | None = None) -> list[Line]:
    """Return a line broken to fit, indented as it was; control characters are made visible."""
    text = one_line(text.expandtabs())
    blanks = min(len(text) - len(text.lstrip()), WIDTH_MIN // 2)
    parts = wrap(
        text, max(width, WIDTH_MIN), subsequent_indent=" " * blanks, break_on_hyphens=False
    )
    return [(Span(part, level),) for part in parts] or [()]


def moment_text(time_ms: int) -> str:
    """Return a moment as `Jun 01 12:00:00`, in the local zone."""
    return f"{local_time(time_ms):%b %d %H:%M:%S}"


def headline_lines(overview: Overview, width: int, now_ms: int) -> list[Line]:
    """Return the lines that name the worst problem, or say that there is none."""
    first = _in_headline(overview)
    said = _summary(first, now_ms) if first else overview.headline
    lines = _signed(f"{overview.cluster or overview.node}: {said}", overview.level, width)
    return [tuple(span._replace(is_strong=True) for span in line) for line in lines]


def _in_headline(overview: Overview) -> Concern | None:
    return next((c for c in overview.concerns[:1] if not c.acknowledged), None)


def _summary(concern: Concern, now_ms: int) -> str:
    return summary_text(concern.impact, concern.title, concern.down_since_ms, now_ms)


def overview_lines(
    overview: Overview, shown: Shown, width: int, now_ms: int, height: int = HEIGHT
) -> list[Line]:
    """Return all that follows the headline; first the cause and the cure of its problem.

    While all services are well, the history gets only the lines that are left of `height`.
    """
    first = _in_headline(overview)
    columns = [replace(each, items=_unfolded(each.items, shown)) for each in overview.columns]
    if overview.services:  # Users of `service add` need not know Pacemaker's term.
        columns = [replace(x, state=x.state.replace("unclean", "must be fenced")) for x in columns]
    table, notes = list(_services(overview)), list(_service_notes(overview, width))
    # A long table would push the cure off the screen, and the headline names what is down.
    leads = shown.is_watched and overview.roots and len(table) <= height // 2
    blocks = [
        table if leads else [],
        list(_explained(first, width)) if first else [],
        *(list(_concern(each, width, now_ms)) for each in overview.roots if each is not first),
        wrapped(f"  {', '.join(overview.facts)}", width) if overview.facts else [],
        notes if leads else [*table, *notes],
        list((_by_node if shown.is_by_node else _by_resource)(columns, shown, width)),
    ]
    if shown.has_inactive and (inactive := _unfolded(overview.inactive, shown)):
        name_width = max(len(_name(each)) for each in inactive)
        blocks.append([_title("Not running"), *((_item(i, shown, name_width),) for i in inactive)])
    lines = [line for block in blocks if block for line in ((), *block)][1:]
    is_brief = overview.services and overview.level is Level.WELL and not shown.is_full
    for count in range(min(len(overview.happenings), HAPPENINGS_MAX), 0, -1):
        past = [(), _title("Recent history"), *happening_lines(overview.happenings[:count], width)]
        if not is_brief or len(lines) + len(past) <= height:
            return [*lines, *past]
    return lines


def _unfolded(items: Sequence[Item], shown: Shown) -> tuple[Item, ...]:
    """The full view has all resources, and under their ids."""
    if shown.is_full:
        return tuple(replace(each, label="") for each in items)
    return tuple(each for each in items if not each.is_folded)


def _name(item: Item) -> str:
    return item.label or item.name


def _services(overview: Overview) -> Iterator[Line]:
    if not overview.services:
        return
    titles = ("SERVICE", "ADDRESS", "NODE", "CHECK", "CAN FAIL OVER TO")
    head, *rows = aligned([titles, *map(_cells, overview.services)])
    yield _title(f"  {head}")
    for each, row in zip(overview.services, rows, strict=True):
        level = None if each.level is Level.WELL else each.level
        subject = Subject(Kind.RESOURCE, each.resource)
        yield (Span(f"{SIGNS[each.level]} {row}", level, subject=subject),)


def _service_notes(overview: Overview, width: int) -> Iterator[Line]:
    """Yield why some services cannot fail over, and the standing caveats."""
    for warning in overview.failover_warnings:
        yield from _note(SIGNS[Level.WARNING], warning, width, Level.WARNING)
    for caveat in overview.caveats:
        yield from _note("*", caveat, width)


def _note(sign: str, text: str, width: int, level: Level | None = None) -> list[Line]:
    first, *rest = wrapped(f"    {text}", width, level)
    return [(Span(f"  {sign} {first[0].text.lstrip()}", level),), *rest]


def _cells(row: ServiceRow) -> tuple[str, ...]:
    address = row.addresses[0] if row.addresses else "-"
    if row.addresses[1:]:
        address += f" +{len(row.addresses) - 1}"
    place = ",".join(row.nodes)
    if row.state != "running":
        place = f"{place} ({row.state})" if place else row.state
    return row.name, address, place, row.check, row.failover


def happening_lines(happenings: Sequence[Happening], width: int) -> Iterator[Line]:
    """Yield episodes, each to be chosen."""
    if not happenings:
        yield from wrapped("The history is empty.", width)
    for each in happenings:
        subject = Subject(Kind.EPISODE, each.name)
        yield from _signed(f"{moment_text(each.time_ms)} {each.what}", each.level, width, subject)
        if each.outcome:
            yield from wrapped(f"    {each.outcome}", width)


def detail_lines(detail: Detail, width: int) -> list[Line]:
    """Return the closer look at one thing."""
    lines = _signed(f"{detail.title}: {detail.state}", detail.level, width)
    for section in detail.sections:
        lines += [(), _title(section.title)]
        lines += [line for text in section.lines for line in wrapped(f"  {text}", width)]
        lines += [line for row in section.rows for line in _row(row, width)]
    return lines


def _title(text: str) -> Line:
    return (Span(text, is_strong=True),)


def _signed(text: str, level: Level, width: int, subject: Subject | None = None) -> list[Line]:
    first, *rest = wrapped(f"  {text or '?'}", width, level)
    return [(Span(SIGNS[level] + first[0].text[1:], level, subject=subject),), *rest]


def _row(row: Row, width: int) -> Iterator[Line]:
    when = f"{moment_text(row.time_ms)} " if row.time_ms else ""
    took = f" ({row.took_ms} ms)" if row.took_ms else ""
    yield from _signed(f"{when}{row.what}{took}", row.level, width)
    if row.said:
        yield from wrapped(f"    {row.said}", width)


def _concern(concern: Concern, width: int, now_ms: int) -> Iterator[Line]:
    text = _summary(concern, now_ms)
    if mark := concern.acknowledged:
        text += f" (acknowledged until {moment_text(mark.until_ms)}{mark.note and ': '}{mark.note})"
    yield from _signed(text, concern.level, width, concern.subject)
    if not mark:
        yield from _explained(concern, width)


def _explained(concern: Concern, width: int) -> Iterator[Line]:
    """Yield cause, evidence, remedies and consequences; short enough for one screen."""
    since = f"Since {moment_text(concern.since_ms)}." if concern.since_ms else ""
    if cause := f"{concern.why} {since}".strip():
        yield from _cut(wrapped(f"    {cause}", width), CAUSE_LINES_MAX)
    for line in concern.evidence[:EVIDENCE_MAX]:
        yield from _cut(wrapped(f"    | {line}", width), 2)
    for number, remedy in enumerate(concern.remedies, start=1):
        mark = f"{number}. " if len(concern.remedies) > 1 else ""
        if remedy.warning:
            yield from wrapped(
                f"    {mark}DANGER: {remedy.warning.rstrip('.')}.", width, Level.BROKEN
            )
            mark = " " * len(mark)
        yield from wrapped(f"    {mark}{remedy.text}{':' if remedy.command else '.'}", width)
        if remedy.command:
            yield from _command(remedy.command, width)
    for each in concern.consequences[:CONSEQUENCES_MAX]:
        yield from wrapped(f"    -> {each.title}", width)
    if (more := len(concern.consequences) - CONSEQUENCES_MAX) > 0:
        yield from wrapped(f"    -> and {more} more", width)


def _cut(lines: list[Line], count: int) -> list[Line]:
    """The detail view has the rest."""
    if len(lines) <= count:
        return lines
    return [*lines[: count - 1], (Span(f"{lines[count - 1][0].text[:-4]} ..."),)]


def _command(command: str, width: int) -> list[Line]:
    """Return a command so that it can be copied: it is broken only where a shell allows that."""
    line = f"       # {one_line(command)}"
    if len(line) <= width or not set(command).isdisjoint("'\""):
        return [(Span(line),)] if len(line) <= width else wrapped(line, width)
    parts = wrap(
        line,
        max(width - 2, WIDTH_MIN),
        subsequent_indent=" " * 9,
        break_on_hyphens=False,
        break_long_words=False,
    )
    return [(Span(text),) for text in (*(f"{part} \\" for part in parts[:-1]), parts[-1])]


def _node(column: Column) -> Span:
    until = f" until {moment_text(column.until_ms)}" if column.until_ms else ""
    text = f"{SIGNS[column.level]} {column.name} {column.state}{until}"
    return Span(text, column.level, is_strong=True, subject=Subject(Kind.NODE, column.name))


def _item(item: Item, shown: Shown, name_width: int, node: str = "") -> Span:
    words = [SIGNS[item.level], _name(item).ljust(name_width), item.state]
    if node:
        words.append(f"on {node}")
    if shown.has_times and item.since_ms:
        words.append(f"since {moment_text(item.since_ms)}")
    if shown.has_fail_counts:
        words.append(f"fails={format_score(min(item.fail_count, INFINITY))}")
    level = None if item.level is Level.WELL else item.level
    return Span(" ".join(words), level, subject=Subject(Kind.RESOURCE, item.name))


def _by_node(columns: Sequence[Column], shown: Shown, width: int) -> Iterator[Line]:
    """Yield the nodes side by side, as many as fit without cutting a word."""
    name_width = max((len(_name(item)) for each in columns for item in each.items), default=0)
    cells = [[_node(each), *(_item(i, shown, name_width) for i in each.items)] for each in columns]
    wide = max([COLUMN_WIDTH_MIN, *(len(span.text) for each in cells for span in each)])
    abreast = max(1, (width + GAP) // (wide + GAP))
    rule = [Span("-" * wide)] if name_width else []
    for first in range(0, len(cells), abreast):
        if first:
            yield ()
        ruled = ([head, *rule, *rest] for head, *rest in cells[first : first + abreast])
        for row in zip_longest(*ruled, fillvalue=Span("")):
            padded = (span._replace(text=span.text.ljust(wide)) for span in row)
            yield tuple(piece for span in padded for piece in (span, Span(" " * GAP)))[:-1]


def _by_resource(columns: Sequence[Column], shown: Shown, _width: int) -> Iterator[Line]:
    yield from ((_node(each),) for each in columns)
    placed = [(item, each.name) for each in columns for item in each.items]
    name_width = max((len(_name(item)) for item, _ in placed), default=0)
    if placed:
        yield ()
    for item, node in sorted(placed, key=lambda each: each[0].parent or each[0].name):
        yield (_item(item, shown, name_width, node),)
