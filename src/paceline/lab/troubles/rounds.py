"""Cause one trouble after another, and judge by what the client gets.

The overview is only held to its word: while it stays green, a power cut must be survived. Each
round has two steps, the trouble and its cure. The next one does not wait for reminders of past
failures to expire, but after the last round they must do so without a command.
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
    PUSH_PATH,
    SLOW_PATH,
    Place,
    Server,
    Trouble,
    draw,
    troubles_of,
)
from paceline.lab.troubles.client import Client, start_crowd
from paceline.lab.troubles.site import NAMES, Site, open_site
from paceline.model.service.decision import DECISION_PREFIX
from paceline.model.service.observation import OBSERVATION_PREFIX
from paceline.model.service.readiness import INTERVAL_MS

STEPS_PER_ROUND = 2
PATIENCE_S, GREEN_S_MAX, REMINDERS_S_MAX = 90.0, 150.0, 360.0
NOTICE_S = INTERVAL_MS / 1000 + 15
"""One interval of the readiness check, and the time in which the other node confirms it."""
HOPELESS_S = 15.0
"""How long a trouble lasts that no move can cure."""
SETTING_S = 5.0
"""Time for the check to see a changed site at work."""
LOST_SHARE_MAX = 0.01
"""Of the requests in a spike. A full Apache closes a few connections by itself."""
_REMINDERS = ("check-moved", "failed-earlier", "resource-failed")
_ADVICE_TAKEN = "stonith history cleanup"
"""Only fencing has to be acknowledged. Everything else must end with its cause."""


class Overview(NamedTuple):
    """What the overview says. `problems` leaves out reminders, and `commands` is its advice."""

    is_green: bool
    headline: str
    problems: tuple[str, ...]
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

    def __init__(self, site: Site, client: Client, server: Server) -> None:
        """The site's service must be running."""
        self._site, self._client, self._server = site, client, server
        self._holders: set[str] = set()

    def play(self, trouble: Trouble) -> Result:
        """Cause a trouble and cure it. Raises LabError if the overview does not recover."""
        if trouble.setting:
            self._configure(trouble.setting)
        if not trouble.long_polls:
            return self._play(trouble)
        url = f"http://{ADDRESS}{PUSH_PATH}"
        with start_crowd(self._site.entering, url, trouble.long_polls, PATIENCE_S) as polls:
            try:
                return self._play(trouble)
            finally:
                polls.terminate()

    def _play(self, trouble: Trouble) -> Result:
        site, result, fenced = self._site, Result(trouble), len(self._site.fenced)
        (active,) = self._holders = site.find_holders()
        (standby,) = (name for name in NAMES if name != active)
        nodes = {Place.ACTIVE: [active], Place.STANDBY: [standby], Place.BOTH: [standby, active]}
        troubled = {standby: trouble.second} if trouble.second else {}
        troubled |= dict.fromkeys(nodes[trouble.place], trouble)
        began = time.monotonic()
        for node, each in troubled.items():
            if each.name == POWER_CUT:
                site.nodes[node].power_off()
            else:
                site.run(node, each.cause)
        if trouble.first_cured:
            self._watch(HOPELESS_S)
            (node,) = nodes[trouble.first_cured]
            site.run(node, troubled.pop(node).cure)
            began = time.monotonic()
        self._judge(result, began)
        if trouble.stays and self._holders != {active}:
            result.violations.append("the address has moved")
        if len(site.fenced) > fenced and trouble.name != POWER_CUT:
            result.violations.append(f"{site.fenced[-1]} was fenced")
        if result.violations:
            result.said += f"\n    {self._read_decision()}"
        if trouble.place is Place.STANDBY and result.noticed_s is None:
            cut = time.monotonic()
            site.nodes[active].power_off()
            self._judge_downtime(result, cut, FAILOVER_S)
            result.said += "; so the power was cut"
        for node in (name for name in troubled if site.nodes[name].pid):
            site.run(node, troubled[node].cure)
        site.repair_hardware()
        if trouble.setting:
            self._configure("")
        self.wait_until_green(with_reminders=True)
        return result

    def _configure(self, directives: str) -> None:
        for name in NAMES:
            self._site.run(name, self._server.configure(directives))
        time.sleep(SETTING_S if directives else 0)

    def _watch(self, seconds: float) -> None:
        """Wait, and note which nodes have the address meanwhile."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            time.sleep(0.25)
            self._holders |= self._site.find_holders()

    def _judge(self, result: Result, began: float) -> None:
        trouble = result.trouble
        if trouble.visitors:
            self._judge_spike(result)
        elif trouble.limit_s is None:
            self._watch(HOPELESS_S)
            result.said = (shown := self._read_overview()).headline
            if not shown.problems and self._client.gaps(time.monotonic() - 2):
                result.violations.append("the overview is green, and the client is not served")
        else:
            if trouble.place is Place.STANDBY:
                self._wait_for_notice(result, began)
            self._judge_downtime(result, began, trouble.limit_s)

    def _judge_spike(self, result: Result) -> None:
        url = f"http://{ADDRESS}{SLOW_PATH}"
        with start_crowd(self._site.entering, url, result.trouble.visitors) as crowd:
            self._watch(HOPELESS_S)
            headline = self._read_overview().headline
            while crowd.poll() is None:
                self._watch(0.5)
            served, lost = map(int, crowd.communicate()[0].split())
        result.said = f"{served} requests served, {lost} lost; {headline}"
        if result.trouble.is_turned_away:
            if not (served and lost):
                result.violations.append("the backend has not worked with a full queue")
        elif lost > LOST_SHARE_MAX * served:
            result.violations.append(f"{lost} requests were lost")

    def _judge_downtime(self, result: Result, began: float, limit_s: float | None) -> None:
        """The downtime ends with the last gap, so a server that comes and goes counts as down."""
        while True:
            self._watch(0.5)
            gaps, now = self._client.gaps(began), time.monotonic()
            ended = gaps[-1][1] if gaps else began
            if now - ended > result.trouble.steady_s or now - began > PATIENCE_S:
                break
        result.down_s = ended - gaps[0][0] if gaps else 0.0
        if limit_s is not None and result.down_s > limit_s:
            result.violations.append(f"down for {result.down_s:.1f} s; the limit is {limit_s:g} s")
            result.said = self._read_overview().headline

    def _wait_for_notice(self, result: Result, began: float) -> None:
        while not (shown := self._read_overview()).problems and time.monotonic() < began + NOTICE_S:
            self._watch(2)
        result.said = shown.headline
        result.noticed_s = time.monotonic() - began if shown.problems else None
        self._watch(began + HOPELESS_S - time.monotonic())  # A needless move takes its time.

    def _ask(self, line: str) -> str:
        return next(each for each in self._site.nodes.values() if each.pid).run(line).stdout

    def _read_decision(self) -> str:
        names = (f"{prefix}web" for prefix in (DECISION_PREFIX, OBSERVATION_PREFIX))
        return "".join(self._ask(f"attrd_updater --query --all --name {each}") for each in names)

    def _read_overview(self) -> Overview:
        try:
            shown = json.loads(self._ask("paceline overview --json"))
        except ValueError:
            return Overview(False, "no overview", ("no overview",))
        is_green = shown["level"] == "well"
        concerns = [] if is_green else [x for x in shown["concerns"] if x["level"] != "off"]
        return Overview(
            is_green,
            shown["headline"],
            tuple(each["id"] for each in concerns if each["code"] not in _REMINDERS),
            tuple(one["command"] for each in concerns for one in each["remedies"]),
        )

    def wait_until_green(self, *, with_reminders: bool = False) -> None:
        """Wait until the overview is green and the client is served. Raises LabError."""
        deadline = time.monotonic() + (GREEN_S_MAX if with_reminders else REMINDERS_S_MAX)
        while True:
            shown = self._read_overview()
            is_served = not self._client.gaps(time.monotonic() - 2)
            if is_served and (shown.is_green or (with_reminders and not shown.problems)):
                return
            if time.monotonic() > deadline:
                served = "is" if is_served else "is not"
                said = f"{self._ask('paceline overview')}{self._read_decision()}"
                raise LabError(f"the client {served} served after the cure:\n{said}")
            for command in (each for each in shown.commands if _ADVICE_TAKEN in each):
                self._ask(command)
            time.sleep(2)


def run(
    server: Server, seed: int, steps: int, only: Sequence[str], say: Callable[[str], None]
) -> bool:
    """Play a campaign with this server; say whether nothing was violated. Raises LabError."""
    if why := why_not():
        raise LabError(why)
    troubles = troubles_of(server)
    if unknown := set(only) - {each.name for each in troubles}:
        known = ", ".join(dict.fromkeys(each.name for each in troubles))
        raise LabError(f"there is no trouble '{min(unknown)}'; choose from: {known}")
    chosen = [each for each in troubles if not only or each.name in only]
    drawn, results = draw(seed, chosen, -(-steps // STEPS_PER_ROUND)), []
    standby = "warm" if server.is_warm else "cold"
    say(f"seed {seed}: {server.name}, {standby} standby, {len(drawn)} troubles and their cures")
    try:
        with (
            open_site(server) as site,
            closing(Client(site.entering, f"http://{ADDRESS}/")) as client,
        ):
            rounds = Rounds(site, client, server)
            rounds.wait_until_green()
            for number, trouble in enumerate(drawn, start=1):
                say(f"{time.strftime('%X')} {number}. {trouble.name} ({trouble.place})")
                results.append(result := rounds.play(trouble))
                violated = (f"VIOLATED: {each}" for each in result.violations)
                for line in filter(None, (f"down {result.down_s:.1f} s", result.said, *violated)):
                    say(f"    {line}")
            rounds.wait_until_green()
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
