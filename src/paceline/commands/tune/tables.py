"""The tables that `paceline tune` shows."""

from collections.abc import Mapping, Sequence

from paceline.commands.tune.watchdog_choices import Row
from paceline.foresight.false_alarms import Verdict, loss_of
from paceline.model.corosync.corosync_conf import ConfNode
from paceline.model.corosync.ring_record import PAUSE_MS_MIN, Seen
from paceline.model.corosync.ring_timers import Timers

_UNITS = (("days", 86_400_000), ("h", 3_600_000), ("min", 60_000))


def seen_lines(seen: Mapping[str, Seen], nodes: Sequence[ConfNode]) -> list[str]:
    """Return what the nodes saw, of themselves and of each link."""
    names = {node.nodeid: node.name for node in nodes}
    own = [
        (
            name,
            _time(its.watched_ms),
            _time(its.busy_ms),
            f"{100 * its.stolen_ms / max(1, its.watched_ms):.1f} %",
            f"{its.round_ms} ms",
            _longest(its.standstills),
            _longest(its.silences),
        )
        for name, its in seen.items()
    ]
    links = [
        (
            f"{link.link}: {name} to {names.get(link.node_id, link.node_id)}",
            str(link.pings),
            f"{100 * loss_of(link):.2f} %",
            f"{link.delay_us / 1000:.1f} ms",
            str(link.downs),
        )
        for name, its in seen.items()
        for link in its.links
    ]
    head = (
        "Node",
        "measured",
        "under load",
        "CPU steal",
        "token rotation",
        "longest stall",
        "longest silence",
    )
    return [
        *_table(head, *own),
        "",
        *_table(("Link", "pings", "lost", "round trip", "went down"), *links),
    ]


def has_same_totals(one: Timers, other: Timers) -> bool:
    """Say whether two sets of timers differ at most in how the links are checked."""
    return (one.token_ms, one.consensus_ms) == (other.token_ms, other.consensus_ms)


def link_timers_text(timers: Timers) -> str:
    """Return the timers of knet's link checks."""
    return f"ping {timers.ping_ms}/{timers.ping_timeout_ms} ms, pong count {timers.pong_count}"


def verdict_lines(verdicts: Sequence[Verdict], now: Timers, advised: Timers | None) -> list[str]:
    """Return what would have come of each set of timers."""
    rows = []
    for verdict in verdicts:
        timers = verdict.timers
        marks = {
            "current": timers == now,
            "recommended": timers == advised,
            "risky": not verdict.is_safe,
        }
        name = f"{timers.token_ms} + {timers.consensus_ms}"
        if sum(has_same_totals(timers, each.timers) for each in verdicts) > 1:
            name += f" ({link_timers_text(timers)})"
        rows.append(
            (
                name,
                f"{timers.noticed_ms / 1000:.1f} s",
                f"{timers.borne_ms} ms",
                str(verdict.by_pauses),
                f"{verdict.by_loss_a_year:.2f}",
                ", ".join(mark for mark, is_so in marks.items() if is_so),
            )
        )
    head = (
        "Token + consensus",
        "detection time",
        "tolerated stall",
        "false alarms",
        "from loss, per year",
        "",
    )
    return _table(head, *rows)


def watchdog_lines(choices: Sequence[Row]) -> list[str]:
    """Return the choices of a cluster with a quorum device and watchdogs, and what they cost."""
    rows = [
        (
            f"{row.stop_ms // 1000} s",
            f"{row.watchdog_s} s",
            f"{row.wait_s} s",
            f"{row.takeover_ms / 1000:.1f} s",
            ", ".join(["current"] * row.is_current + ["recommended"] * row.is_recommended),
        )
        for row in choices
    ]
    return [
        *_table(("Time to stop", "watchdog timeout", "wait", "failover begins after", ""), *rows),
        "",
        "Choose with --stop-time SECONDS. A quicker failover has two costs: an outage of the",
        "switch resets each node whose services do not stop in time, and a daemon that restarts",
        "must be back within the watchdog timeout.",
    ]


def _time(time_ms: int) -> str:
    unit, size = next(((unit, size) for unit, size in _UNITS if time_ms >= 2 * size), ("s", 1000))
    return f"{time_ms // size} {unit}"


def _longest(pauses: Mapping[int, int]) -> str:
    return f"{max(pauses)} ms" if pauses else f"< {PAUSE_MS_MIN} ms"


def _table(*rows: Sequence[str]) -> list[str]:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]
