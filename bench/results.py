"""Failover measurements: stored as JSON, and summarized as a table."""

import json
import statistics
from collections.abc import Mapping, Sequence
from pathlib import Path

import msgspec
from origin import Origin, made_by
from scenarios import SCENARIOS, Row, Scenario


class Measured(Origin, frozen=True, kw_only=True):
    """One scenario's rows by side, and how they were made."""

    scenario: str
    timers: Mapping[str, str]
    """Corosync's token and consensus timeouts by side."""
    rows: Mapping[str, Sequence[Row]]


def write(folder: Path, measured: Measured) -> None:
    """Keep the rows of a scenario; they replace older ones."""
    folder.mkdir(parents=True, exist_ok=True)
    text = json.dumps(msgspec.to_builtins(measured), indent=1) + "\n"
    (folder / f"{measured.scenario}.json").write_text(text, encoding="utf-8")


def read_all(folder: Path) -> list[tuple[Scenario, Measured]]:
    """Return what was measured, in the scenarios' order."""
    found = []
    for scenario in SCENARIOS:
        path = folder / f"{scenario.name}.json"
        if path.exists():
            found.append((scenario, msgspec.json.decode(path.read_bytes(), type=Measured)))
    return found


INTRODUCTION = """\
## Failover

Downtime in seconds, as seen by a client that requests a web page every 10 ms: the **median** and
the range. Both clusters have two nodes with a virtual IP and Apache, and use knet with aes256 and
sha256. *Timers* are Corosync's token and consensus timeouts in milliseconds. The active node
fails, and the nodes take turns. So Pacemaker nearly always loses its coordinator (DC) as well,
except in the row that says otherwise. The BMCs are simulated, and switch at once.
"""
SAME_TIMERS = """\
### With the same timers on both sides

Timers below 1000 + 1200 were chosen by `paceline tune`. With fencing, Pacemaker's `fence_ipmilan`
devices have `power_wait=0`, as Paceline's do by default. Both delay one node's fencing by 1 s.
Most of Pacemaker's cold start is its `dc-deadtime`, which is left at the default.
"""
DEFAULTS = """\
### With each product's defaults

Each side has what its own `pcs cluster setup` and `pcs stonith create` give it on bare metal.
Paceline chooses shorter timers only there and only with fencing, and in return tolerates
[shorter stalls](../docs/guide/tuning.md). Pacemaker has no fence delay by default, and waits for
the agent's whole reboot, with its `power_wait`.
"""


def report(measured: Sequence[tuple[Scenario, Measured]]) -> str:
    """Return the failover section of RESULTS.md."""
    parts = [INTRODUCTION]
    for text, is_default in ((SAME_TIMERS, False), (DEFAULTS, True)):
        if some := [each for each in measured if (each[0].timers == "default") == is_default]:
            parts += [text, table(some)]
    if measured:
        parts += [*made_by((scenario.name, one.sentence) for scenario, one in measured), ""]
    return "\n".join(parts)


def table(measured: Sequence[tuple[Scenario, Measured]]) -> str:
    """Return the results as a Markdown table."""
    lines = ["| event | timers | runs | Paceline | Pacemaker |", "| --- " * 5 + "|"]
    for scenario, one in measured:
        timers = " against ".join(dict.fromkeys(one.timers.values()))
        runs = len(one.rows["paceline"])
        for figure in scenario.figures:
            ours, peer = (spread(one.rows.get(side, ()), figure.key) for side in SIDES)
            lines.append(f"| {figure.title} | {timers} | {runs} | {ours} | {peer} |")
    return "\n".join(lines) + "\n"


SIDES = ("paceline", "pacemaker")


def spread(rows: Sequence[Row], key: str, places: int = 2) -> str:
    """Return a table's cell: the median and the range of one figure."""
    values = [row[key] for row in rows if key in row]
    if not values:
        return "-"
    median, low, high = (f"{of(values):.{places}f}" for of in (statistics.median, min, max))
    return f"**{median}** ({low} to {high})"
