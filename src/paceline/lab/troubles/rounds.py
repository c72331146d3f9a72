"""Cause one trouble after another, and judge by what the client gets.

The overview is only held to its word: while it stays green, a power cut must be survived. Each
round begins with a green overview and has two steps, the trouble and its cure.
"""

import json
import time
from collections.abc import Callable, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from statistics import median
from typing import NamedTuple

from paceline.display.paragraphs import columns
from paceline.lab.members import LabError
from paceline.lab.systemd_node import why_not
from paceline.lab.troubles.catalog import (
    ADDRESS,
    FAILOVER_S,
    POWER_CUT,
    SERVERS,
    Place,
    Trouble,
    draw,
    troubles_of,
)
from paceline.lab.troubles.client import Client
from paceline.lab.troubles.site import NAMES, Site, open_site
from paceline.model.service.readiness import INTERVAL_MS

STEPS_PER_ROUND = 2
PATIENCE_S, GREEN_S_MAX = 90.0, 150.0
NOTICE_S = INTERVAL_MS / 1000 + 5
"""One interval of the readiness check, and the time that the check itself may take."""
HOPELESS_S = 30.0
"""How long a trouble lasts that no move can cure."""
_ADVICE_TAKEN = ("service move", "resource cleanup", "stonith history cleanup")
"""What an administrator runs after a repair, if the overview advises it."""


class Overview(NamedTuple):
    """What the overview says. `commands` is its advice."""

    is_green: bool
    headline: str
    commands: tuple[str, ...] = ()


@dataclass(slots=True)
class Result:
    """One round. `noticed_s` is when the overview stopped being green."""

    trouble: Trouble
    down_s: float = 0.0
    noticed_s: float | None = None
    said: str = ""
    violations: list[str] = field(default_factory=list)


class Rounds:
    """Plays rounds on a site."""

    def __init__(self, site: Site, client: Client) -> None:
        """The site's service must be running."""
        self._site, self._client = site, client

    def play(self, trouble: Trouble) -> Result:
        """Cause a trouble and cure it. Raises LabError if the overview does not get green again."""
        site, result, fenced = self._site, Result(trouble), len(self._site.fenced)
        active = self._find_active()
        (standby,) = (name for name in NAMES if name != active)
        nodes = {Place.ACTIVE: [active], Place.STANDBY: [standby], Place.BOTH: [standby, active]}
        began = time.monotonic()
        for node in nodes[trouble.place]:
            if trouble is POWER_CUT:
                site.nodes[node].power_off()
            else:
                site.run(node, trouble.cause)
        if trouble.place is Place.ACTIVE:
            self._judge_downtime(result, began, trouble.limit_s)
        else:
            self._judge_overview(result, began, active)
        if len(site.fenced) > fenced and trouble is not POWER_CUT and site.nodes[active].pid:
            result.violations.append(f"{site.fenced[-1]} was fenced")
        for node in (name for name in nodes[trouble.place] if site.nodes[name].pid):
            site.run(node, trouble.cure)
        site.boot_those_off()
        self.wait_until_green()
        return result

    def _find_active(self) -> str:
        shown = json.loads(self._site.run(NAMES[0], "paceline service show web --json"))
        return str(shown["nodes"][0])

    def _judge_downtime(self, result: Result, began: float, limit_s: float | None) -> None:
        """The downtime ends with the last gap, so a server that comes and goes counts as down."""
        while True:
            time.sleep(0.5)
            gaps, now = self._client.gaps(began), time.monotonic()
            ended = gaps[-1][1] if gaps else began
            if now - ended > result.trouble.steady_s or now - began > PATIENCE_S:
                break
        result.down_s = ended - gaps[0][0] if gaps else 0.0
        if limit_s is not None and result.down_s > limit_s:
            result.violations.append(f"down for {result.down_s:.1f} s; the limit is {limit_s:g} s")
            result.said = self._read_overview().headline

    def _judge_overview(self, result: Result, began: float, active: str) -> None:
        while (shown := self._read_overview()).is_green and time.monotonic() < began + NOTICE_S:
            time.sleep(1)
        result.said = shown.headline
        result.noticed_s = None if shown.is_green else time.monotonic() - began
        if result.trouble.limit_s is None:
            time.sleep(max(0.0, began + HOPELESS_S - time.monotonic()))
            result.said = (shown := self._read_overview()).headline
            if shown.is_green and self._client.gaps(time.monotonic() - 2):
                result.violations.append("the overview is green, and the client is not served")
            return
        self._judge_downtime(result, began, result.trouble.limit_s)
        if shown.is_green:
            cut = time.monotonic()
            self._site.nodes[active].power_off()
            self._judge_downtime(result, cut, FAILOVER_S)
            result.said += "; so the power was cut"

    def _read_overview(self) -> Overview:
        node = next(each for each in self._site.nodes.values() if each.pid)
        try:
            shown = json.loads(node.run("paceline overview --json").stdout)
        except ValueError:
            return Overview(False, "no overview")
        commands = (one["command"] for each in shown["concerns"] for one in each["remedies"])
        return Overview(shown["level"] == "well", shown["headline"], tuple(commands))

    def wait_until_green(self) -> None:
        """Take the overview's advice until it is green and the client is served."""
        deadline = time.monotonic() + GREEN_S_MAX
        while True:
            shown = self._read_overview()
            is_served = not self._client.gaps(time.monotonic() - 2)
            if shown.is_green and is_served:
                return
            if time.monotonic() > deadline:
                served = "is" if is_served else "is not"
                raise LabError(f"the client {served} served after the cure: {shown.headline}")
            advised = [x for x in shown.commands if x.partition(" ")[2].startswith(_ADVICE_TAKEN)]
            if advised and is_served:
                self._site.nodes[NAMES[0]].run(advised[0])
            time.sleep(1)


def run(name: str, seed: int, steps: int, only: Sequence[str], say: Callable[[str], None]) -> bool:
    """Play a campaign with this server; say whether nothing was violated. Raises LabError."""
    if why := why_not():
        raise LabError(why)
    troubles = troubles_of(SERVERS[name])
    if unknown := set(only) - {each.name for each in troubles}:
        known = ", ".join(dict.fromkeys(each.name for each in troubles))
        raise LabError(f"there is no trouble '{min(unknown)}'; choose from: {known}")
    chosen = [each for each in troubles if not only or each.name in only]
    drawn, results = draw(seed, chosen, -(-steps // STEPS_PER_ROUND)), []
    say(f"seed {seed}: {name}, {len(drawn)} troubles and their cures")
    try:
        with (
            open_site(SERVERS[name]) as site,
            closing(Client(site.entering, f"http://{ADDRESS}/")) as client,
        ):
            rounds = Rounds(site, client)
            rounds.wait_until_green()
            for number, trouble in enumerate(drawn, start=1):
                say(f"{time.strftime('%X')} {number}. {trouble.name} ({trouble.place})")
                results.append(result := rounds.play(trouble))
                violated = (f"VIOLATED: {each}" for each in result.violations)
                for line in filter(None, (f"down {result.down_s:.1f} s", result.said, *violated)):
                    say(f"    {line}")
    finally:
        say("\n".join(("", *columns(_rows(results)))))
    return not any(each.violations for each in results)


def _rows(results: Sequence[Result]) -> list[tuple[str, ...]]:
    rows: list[tuple[str, ...]] = [
        (
            "trouble",
            "node",
            "rounds",
            "down (median)",
            "longest",
            "limit",
            "noticed after",
            "violated",
        )
    ]
    for trouble in sorted({each.trouble for each in results}, key=lambda x: (x.place, x.name)):
        own = [each for each in results if each.trouble == trouble]
        down = [each.down_s for each in own]
        noticed = [each.noticed_s for each in own if each.noticed_s is not None]
        times = (median(down), max(down), trouble.limit_s) if trouble.limit_s else (None,) * 3
        texts = ("" if x is None else f"{x:.1f} s" for x in (*times, max(noticed, default=None)))
        violated = sum(bool(each.violations) for each in own)
        rows.append((trouble.name, trouble.place, str(len(own)), *texts, str(violated or "")))
    return rows
