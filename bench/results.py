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


def report(measured: Sequence[tuple[Scenario, Measured]]) -> str:
    """Return the failover section of RESULTS.md."""
    lines = [
        "## Failover",
        "",
        "Downtime in seconds, as seen by a client that requests a web page every 10 ms. Each cell",
        "has the **median** and the range. Both clusters have two nodes with a virtual IP and",
        "Apache, and use knet with aes256 and sha256. Unless a row says otherwise, Corosync's",
        "token timeout is 1000 ms and fencing is off.",
        "",
        "- *Setup's timers*: each side keeps the timers of its own `cluster setup`. Paceline's are",
        "  the short ones, which it gives only to two bare-metal nodes with fencing.",
        "- *After `tune`*: both sides have the token and consensus that `paceline tune` chose.",
        "- *With the fence delay*: the surviving node is the one that waits before it fences. Only",
        "  Paceline sets up such a delay.",
        "",
        table(measured),
        *made_by((scenario.name, one.sentence) for scenario, one in measured),
    ]
    return "\n".join(lines) + "\n"


def table(measured: Sequence[tuple[Scenario, Measured]]) -> str:
    """Return the results as a Markdown table."""
    lines = [
        "| event | Paceline | Pacemaker |",
        "| --- | --- | --- |",
    ]
    for scenario, one in measured:
        for figure in scenario.figures:
            ours, peer = (spread(one.rows.get(side, ()), figure.key) for side in SIDES)
            lines.append(f"| {figure.title} | {ours} | {peer} |")
    return "\n".join(lines) + "\n"


SIDES = ("paceline", "pacemaker")


def spread(rows: Sequence[Row], key: str, places: int = 2) -> str:
    """Return a table's cell: the median and the range of one figure."""
    values = [row[key] for row in rows if key in row]
    if not values:
        return "-"
    median, low, high = (f"{of(values):.{places}f}" for of in (statistics.median, min, max))
    return f"**{median}** ({low} to {high})"
