"""Dates and times as a CIB writes them (ISO 8601), in milliseconds since 1970, UTC.

A time without a zone is read as UTC, so that all nodes agree whatever their local zone is.
"""

import re
from datetime import UTC, date, datetime, timedelta, timezone

_DATE = re.compile(
    r"(?:(?P<y>\d{4})-?(?P<m>\d{2})-?(?P<d>\d{2})"
    r"|(?P<oy>\d{4})-?(?P<od>\d{3})"
    r"|(?P<wy>\d{4})-?W(?P<w>\d{2})-?(?P<wd>\d))"
)
_TIME = re.compile(
    r"(?P<h>\d{1,2})(?::?(?P<m>\d{2}))?(?::?(?P<s>\d{2})(?:[.,]\d+)?)?\s*"
    r"(?P<zone>Z|[+-]\d{2}(?::?\d{2})?)?"
)


def parse_date_ms(text: str) -> int:
    """Return the moment that `text` says: a (calendar, ordinal or week) date, maybe with a time.

    Raises ValueError where it is none.
    """
    words = text.strip().replace("T", " ").split(" ", 1)
    found = _DATE.fullmatch(words[0])
    if not found:
        raise ValueError(f"'{text}' is not a valid date (example: 2026-01-31 12:00:00Z)")
    day = _day(found)
    moment = datetime(day.year, day.month, day.day, tzinfo=UTC)
    if len(words) > 1:
        clock = _TIME.fullmatch(words[1].strip())
        if not clock:
            raise ValueError(f"'{text}' does not contain a valid time (example: 12:00:00Z)")
        moment = moment.replace(tzinfo=_zone(clock["zone"])) + timedelta(
            hours=int(clock["h"]), minutes=int(clock["m"] or 0), seconds=int(clock["s"] or 0)
        )
    return int(moment.timestamp()) * 1000


def parse_typed_date(text: str) -> datetime:
    """Return a moment that a user typed, with its zone if it names one. Raises ValueError.

    Unlike in a stored configuration, a time that no clock shows (27:00) is an error. Leading
    zeros may be left out.
    """
    padded = re.sub(r"(?<=[-: T])(?<!W\d\d-)(\d)(?!\d)", r"0\1", text.strip())
    clock = _TIME.fullmatch(padded.replace("T", " ").partition(" ")[2].strip())
    if clock:
        hour, minute, second = (int(clock[part] or 0) for part in "hms")
        if minute > 59 or second > 59 or (hour, minute, second) > (24, 0, 0):
            raise ValueError(f"the time in '{text}' is not between 00:00:00 and 24:00:00")
    try:
        zone = _zone(clock["zone"] if clock else None)
        moment = datetime.fromtimestamp(parse_date_ms(padded) // 1000, zone)
    except OverflowError as problem:
        raise ValueError(f"the year in '{text}' is not between 1 and 9999") from problem
    ordinal = _DATE.fullmatch(padded.replace("T", " ").partition(" ")[0])
    if ordinal and ordinal["oy"] and _day(ordinal).year != int(ordinal["oy"]):
        raise ValueError(f"the day in '{text}' does not exist in that year")
    return moment if clock and clock["zone"] else moment.replace(tzinfo=None)


def parse_typed_date_ms(text: str) -> int:
    """Return the same in milliseconds since 1970. Raises ValueError."""
    moment = parse_typed_date(text)
    return int(moment.replace(tzinfo=moment.tzinfo or UTC).timestamp()) * 1000


def _day(found: re.Match[str]) -> date:
    if found["y"]:
        return date(int(found["y"]), int(found["m"]), int(found["d"]))
    if found["oy"]:
        return date(int(found["oy"]), 1, 1) + timedelta(days=int(found["od"]) - 1)
    return date.fromisocalendar(int(found["wy"]), int(found["w"]), int(found["wd"]))


def _zone(text: str | None) -> timezone:
    if not text or text == "Z":
        return UTC
    digits = text[1:].replace(":", "").ljust(4, "0")
    offset = timedelta(hours=int(digits[:2]), minutes=int(digits[2:]))
    return timezone(-offset if text[0] == "-" else offset)


def add_calendar_ms(start_ms: int, *, years: int, months: int, days: int, seconds: int) -> int:
    """Return `start_ms` plus a calendar duration; a day past a month's end becomes its last day.

    Raises ValueError or OverflowError outside the years 1 to 9999.
    """
    start = datetime.fromtimestamp(start_ms // 1000, UTC)
    month_count = start.month - 1 + months + years * 12
    year, month = start.year + month_count // 12, month_count % 12 + 1
    day = start.day
    while day > 28:
        try:
            moved = start.replace(year=year, month=month, day=day)
            break
        except ValueError:
            day -= 1
    else:
        moved = start.replace(year=year, month=month, day=day)
    return int((moved + timedelta(days=days, seconds=seconds)).timestamp()) * 1000


def date_of_seconds(seconds: int) -> str:
    """Return a moment in seconds since 1970 as `2026-01-31 12:00:00Z`."""
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%d %H:%M:%SZ")
