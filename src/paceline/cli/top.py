"""`paceline top`: what the page shows, in a terminal.

overview --w, h, ?--> a sheet to read --escape--> overview
overview --m, s, a--> choices --number--> what would happen --y--> what came of it
"""

import os
import shlex
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

import msgspec

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.terminal.screen import Screen, has_screen, open_screen
from paceline.commands.dispatch.rendering import with_program
from paceline.display.overview import text
from paceline.display.overview.pane import Pane
from paceline.display.overview.records import (
    END_STANDBY,
    MOVE,
    STANDBY,
    Choice,
    Detail,
    History,
    Kind,
    Level,
    Overview,
    Subject,
)
from paceline.display.overview.text import Line, Shown, Span
from paceline.model.text.previews import OUTDATED
from paceline.runtime.overview_client import (
    AS_JSON,
    Onlooker,
    Picture,
    Said,
    as_previewed,
    run_in_service,
)

KEYS = """\
arrows, j, k, tab   select a service, node, resource or event; space: next page
w, enter            why: reasons, operations, settings; what if a node failed
h                   history of incidents
m                   move the selected service or resource
s                   put the selected node in standby, or take it out
a                   all actions: stop, start, maintenance, clean up, fence
e                   show every resource, also those of healthy services
n                   list resources by node, or in one list
r                   show stopped resources
f                   show fail counts
t                   show since when each resource has been running
?                   show these keys
q, escape           go back; q on the overview quits

Every action first shows what the cluster would do, and its command.
Symbols: + healthy, ~ in progress, ! warning, X problem, - stopped on purpose."""
USAGE = f"""Usage: paceline top

Watch the cluster's health live, with the cause of each problem.
Set NO_COLOR=1 to turn colours off.

{KEYS}"""
SILENCE_S_MAX = 3.0
HEADLINE_LINES_MAX = 3
FRAME_LINES = 3
"""The headline of a healthy cluster, the scroll position and the keys."""
_SWITCHES = {
    "e": "is_full",
    "n": "is_by_node",
    "r": "has_inactive",
    "f": "has_fail_counts",
    "t": "has_times",
}
_ACTIONS = {
    "m": ((MOVE,), "Select a running resource that has another node to move to."),
    "s": ((STANDBY, END_STANDBY), "Select a node first, with the arrow keys."),
    "a": ((), "No actions are available for this item."),
}
"""By key: the offers that are meant (none: all), and what is said where there is none."""
_CHOICE_KEYS = "123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ"


@dataclass(slots=True, kw_only=True)
class _Sheet:
    """What fills the screen: `lines` for a width, its own `keys`, what to do at a change."""

    lines: Callable[[int], Sequence[Line]]
    hint: str = "q back"
    keys: dict[str, Callable[[], None]] = field(default_factory=dict)
    renew: Callable[[], None] = lambda: None
    subject: Subject = Subject(Kind.CLUSTER)  # noqa: RUF009  # frozen
    pane: Pane = field(default_factory=Pane)
    is_asking: bool = False
    is_behind: bool = False


def _plain(*lines: str) -> Callable[[int], list[Line]]:
    named = [with_program(each, "paceline") for each in lines]
    return lambda width: [part for line in named for part in text.wrapped(line, width)]


class Top:
    """The overview, and the sheets that lie on it."""

    def __init__(self, screen: Screen, onlooker: Onlooker, first: Picture) -> None:
        """Begin with a picture that is good."""
        self._screen, self._onlooker = screen, onlooker
        self._overview, self._seen = _overview_of(first), first.id
        self._shown = Shown(is_watched=True)
        self._confirmed_s, self._problem, self._acts = time.time(), "", 0
        hint = "w why  e expand  h history  m move  s standby  a actions  ? keys  q quit"
        self._sheets = [_Sheet(lines=self._overview_lines, hint=hint)]
        self._take(first)

    def run(self) -> None:
        """Draw and take keys until the last sheet is left."""
        while self._sheets:
            sheet, (height, width) = self._sheets[-1], self._screen.size
            head = self._head(width)
            body = sheet.pane.frame(sheet.lines(width), height - len(head) - 1)
            self._screen.draw([*head, *body, (Span(sheet.hint.ljust(width), is_marked=True),)])
            self._press(self._screen.wait(), sheet)

    def _overview_lines(self, width: int) -> list[Line]:
        height = self._screen.size[0] - FRAME_LINES
        return text.overview_lines(self._overview, self._shown, width, _now_ms(), height)

    def _head(self, width: int) -> list[Line]:
        gap: list[Line] = [()] if len(self._sheets) > 1 else []
        if not self._problem and time.time() - self._confirmed_s < SILENCE_S_MAX:
            return [
                *text.headline_lines(self._overview, width, _now_ms())[:HEADLINE_LINES_MAX],
                *gap,
            ]
        since = text.moment_text(int(self._confirmed_s * 1000))
        old = Span(f"X NOT LIVE: no update since {since}. The data below is stale.", Level.BROKEN)
        return [(old._replace(is_marked=True),), *_plain(*self._problem.splitlines())(width)]

    def _take(self, picture: Picture) -> None:
        self._problem = "" if picture.said.is_ok else "\n".join(picture.said.lines)
        if picture.said.is_ok:
            self._confirmed_s = time.time()
            if picture.id != self._seen:
                self._overview = _overview_of(picture)
                for sheet in self._sheets:
                    sheet.renew()
        self._seen = picture.id
        self._screen.begin(partial(self._onlooker.look, picture.id), self._take)

    def _press(self, key: str, sheet: _Sheet) -> None:
        subject = sheet.pane.chosen or sheet.subject
        if key in sheet.keys:
            sheet.keys[key]()
        elif key == "q" or (key == "escape" and len(self._sheets) > 1):
            self._back()
        elif key in _SWITCHES:
            name = _SWITCHES[key]
            self._shown = replace(self._shown, **{name: not getattr(self._shown, name)})
        elif key == "?":
            self._sheets[1:] = [_Sheet(lines=_plain(*KEYS.splitlines()))]
        elif key == "h":
            self._history()
        elif key in ("w", "enter") and (sheet.pane.chosen or len(self._sheets) == 1):
            self._why(subject)
        elif key in _ACTIONS:
            self._choose(subject, *_ACTIONS[key])
        else:
            sheet.pane.press(key)

    def _back(self) -> None:
        if len(self._sheets) == 1 and self._acts:
            why = (
                "A command is still running. If you quit during a move, its constraint is left "
                "behind."
            )
            self._sheets.append(_Sheet(lines=_plain(why), hint="q back  Ctrl-C quit anyway"))
        else:
            self._sheets.pop()

    def _ask(self, sheet: _Sheet, work: Callable[[], Said], then: Callable[[Said], None]) -> None:
        """Fill a sheet by a command; one at a time, however fast the cluster changes."""

        def take(said: Said) -> None:
            sheet.is_asking = False
            if said.is_ok:
                then(said)
            else:
                sheet.lines, sheet.hint, sheet.keys = _plain(*said.lines), "q back", {}
            if sheet.is_behind:
                sheet.renew()

        sheet.is_behind = sheet.is_asking
        if not sheet.is_asking:
            sheet.is_asking = True
            self._screen.begin(work, take)

    def _follow(
        self, sheet: _Sheet, work: Callable[[], Said], then: Callable[[Said], None]
    ) -> None:
        """Fill a sheet now, and at every change."""
        sheet.renew = partial(self._ask, sheet, work, then)
        sheet.renew()

    def _history(self) -> None:
        def show(said: Said) -> None:
            found = msgspec.json.decode("".join(said.out), type=History).happenings
            notes = _plain(*Said(is_ok=True, err=said.err).lines)
            sheet.lines = lambda width: [*notes(width), *text.happening_lines(found, width)]

        sheet = _Sheet(lines=_plain("Loading ..."), hint="arrows select  enter details  q back")
        self._sheets[1:] = [sheet]
        self._follow(sheet, partial(self._onlooker.run, ("overview", "history", AS_JSON)), show)

    def _why(self, subject: Subject) -> None:
        def show(said: Said) -> None:
            sheet.lines = partial(text.detail_lines, _detail_of(said))

        hint = "arrows scroll  a actions  q back"
        sheet = _Sheet(lines=_plain("Loading ..."), hint=hint, subject=subject)
        self._sheets.append(sheet)
        self._follow(sheet, partial(self._onlooker.detail, subject), show)

    def _choose(self, subject: Subject, labels: Sequence[str], otherwise: str) -> None:
        def show(said: Said) -> None:
            detail = _detail_of(said)
            choices = [
                Choice(f"{offer.label} {choice.label}", choice.command)
                for offer in detail.offers
                if offer.label in labels or not labels
                for choice in offer.choices
            ]
            keyed = dict(zip(_CHOICE_KEYS, choices, strict=False))
            menu = [f"  {key}  {each.label}" for key, each in keyed.items()]
            sheet.lines = _plain(f"{detail.title}:", *menu) if menu else _plain(otherwise)
            sheet.keys = {k: partial(self._foresee, sheet, c.command) for k, c in keyed.items()}
            if menu:
                sheet.hint = "1, 2, ... preview the action  q back"

        sheet = _Sheet(lines=_plain("Loading ..."), subject=subject)
        self._sheets[1:] = [sheet]
        self._ask(sheet, partial(self._onlooker.detail, subject), show)

    def _foresee(self, sheet: _Sheet, command: str) -> None:
        seen = ""

        def show(said: Said) -> None:
            nonlocal seen
            seen = seen or said.code
            sheet.lines, sheet.hint = _plain(f"# {command}", "", *said.lines), "y confirm  n cancel"
            sheet.keys = {"y": partial(self._act, command, seen), "n": self._back}
            if said.code != seen:  # A key that is already on its way must not confirm this one.
                sheet.lines = _plain(f"# {command}", "", f"{OUTDATED.capitalize()}.")
                sheet.hint = "p new preview  n cancel"
                sheet.keys = {"p": partial(self._foresee, sheet, command), "n": self._back}

        sheet.lines, sheet.hint, sheet.keys = (
            _plain(f"# {command}", "", "Loading ..."),
            "q back",
            {},
        )
        self._follow(sheet, partial(self._onlooker.foresee, shlex.split(command)[1:]), show)

    def _act(self, command: str, code: str) -> None:
        def show(said: Said) -> None:
            self._acts -= 1
            end = "Done." if said.is_ok else "The command failed."
            sheet.lines = _plain(f"# {command}", "", *said.lines, end)
            if not said.is_ok:
                self._sheets[1:] = [sheet]

        sheet = _Sheet(
            lines=_plain(f"# {command}", "", "Running. The command continues if you go back.")
        )
        self._sheets[1:] = [sheet]
        self._acts += 1
        words = as_previewed(code, shlex.split(command)[1:])
        self._screen.begin(partial(self._onlooker.run, words), show)


def _now_ms() -> int:
    return int(time.time() * 1000)


def _overview_of(picture: Picture) -> Overview:
    return msgspec.json.decode(with_program("".join(picture.said.out), "paceline"), type=Overview)


def _detail_of(said: Said) -> Detail:
    return msgspec.json.decode(with_program("".join(said.out), "paceline"), type=Detail)


def main(words: Sequence[str]) -> int:
    """Watch until the user ends it; return the exit status."""
    if "-h" in words or "--help" in words:
        print(USAGE)
        return 0
    if words:
        return _fail(f"Error: unexpected argument '{words[0]}'", "  see:  paceline top --help")
    if not has_screen():
        return _fail(
            "Error: top needs a terminal with cursor control; check the TERM variable",
            "  for the same information as plain text:  paceline overview",
        )
    onlooker = Onlooker(partial(run_in_service, os.environ, ""), DaemonClient())
    first = onlooker.look("")
    if not first.said.is_ok:
        return _fail(*first.said.lines)
    with open_screen() as screen:
        Top(screen, onlooker, first).run()
    return 0


def _fail(*lines: str) -> int:
    print(*lines, sep="\n", file=sys.stderr)
    return 1
