"""How a moment is shown. On its own, because small tools show moments and no status."""

from datetime import datetime

SECONDS_MAX = 253_402_000_000
"""Late in the year 9999, the last that Python's dates have."""


def local_time(time_ms: int) -> datetime:
    """Return a moment in the local zone. A time that no calendar has becomes the nearest one."""
    return datetime.fromtimestamp(max(0, min(time_ms // 1000, SECONDS_MAX)))


def date_text(time_ms: int) -> str:
    """Return a moment as `Mon Jun  1 12:00:00 2026`, in the local zone."""
    return local_time(time_ms).ctime()


def iso_text(time_ms: int) -> str:
    """Return a moment as `2026-11-23 00:09:14Z`, or with the zone's offset."""
    at = local_time(time_ms).astimezone()
    offset = at.strftime("%z")
    zone = "Z" if offset in ("+0000", "") else f" {offset[:3]}:{offset[3:]}"
    return at.strftime("%Y-%m-%d %H:%M:%S") + zone


def length_text(length_ms: int) -> str:
    """Return a length of time to two or three figures: `40 ms`, `2.3 s`, `5 min 3 s`, `41 days`."""
    seconds = length_ms // 1000
    if seconds < 1:
        return f"{max(0, length_ms)} ms"
    if seconds < 120:
        return f"{length_ms / 1000:.1f} s"
    if seconds < 2 * 3600:
        return f"{seconds // 60} min {seconds % 60} s"
    if seconds < 48 * 3600:
        return f"{seconds // 3600} h {seconds % 3600 // 60} min"
    return f"{seconds // (24 * 3600)} days"


def due_text(at_ms: int, now_ms: int) -> str:
    """Return `in 4 s` for something that is due within about a minute, or `now`."""
    return f"in {-((now_ms - at_ms) // 1000)} s" if at_ms > now_ms else "now"
