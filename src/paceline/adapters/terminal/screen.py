"""A whole terminal, by ncurses: it knows every kind, and sends only the characters that changed."""

import contextlib
import curses
import locale
import os
import queue
import select
import sys
import threading
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import TypeVar

from paceline.display.overview.records import Level
from paceline.display.overview.text import Line, Span
from paceline.model.text.plain_text import one_line

TICK_S = 0.25
"""How soon a new size, or that news stay away, is noticed."""
ESCAPE_MS = 200
"""How long the rest of an arrow key's sequence may take on a slow line."""
_COLOURS = {
    Level.BROKEN: curses.COLOR_RED,
    Level.BUSY: curses.COLOR_CYAN,
    Level.WARNING: curses.COLOR_YELLOW,
    Level.WELL: curses.COLOR_GREEN,
}
_KEYS = {
    curses.KEY_UP: "up", curses.KEY_DOWN: "down", curses.KEY_LEFT: "left",
    curses.KEY_RIGHT: "right", curses.KEY_PPAGE: "page-up", curses.KEY_NPAGE: "page-down",
    curses.KEY_ENTER: "enter", ord("\n"): "enter", ord("\t"): "tab", ord("\x1b"): "escape",
}  # fmt: skip
_REDRAW = ord("\f")

ResultT = TypeVar("ResultT")


def has_screen() -> bool:
    """Say whether input and output are a terminal whose cursor can be placed."""
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        return False
    try:
        curses.setupterm()
    except curses.error:
        return False
    return curses.tigetstr("cup") is not None


class Screen:
    """Lines out, keys in; and work that goes on meanwhile, so that keys never wait for it."""

    def __init__(self, window: "curses.window") -> None:
        """Take over the window. There are colours unless the terminal or NO_COLOR says no."""
        self._window = window
        self._colours: dict[Level | None, int] = {}
        self._finished: queue.SimpleQueue[Callable[[], None]] = queue.SimpleQueue()
        self._woken, self._wake = os.pipe()
        window.keypad(True)
        window.nodelay(True)
        with contextlib.suppress(curses.error):  # not every terminal can hide it
            curses.curs_set(0)
        if curses.has_colors() and not os.environ.get("NO_COLOR"):
            with contextlib.suppress(curses.error):  # nor keep its own background
                curses.start_color()
                curses.use_default_colors()
                for number, (level, colour) in enumerate(_COLOURS.items(), 1):
                    curses.init_pair(number, colour, -1)
                    self._colours[level] = curses.color_pair(number)

    @property
    def size(self) -> tuple[int, int]:
        """Lines and columns."""
        return self._window.getmaxyx()

    def draw(self, lines: Sequence[Line]) -> None:
        """Show lines from the top; what does not fit is cut."""
        height, width = self.size
        encoding = self._window.encoding
        self._window.erase()
        for row, line in enumerate(lines[:height]):
            column = 0
            for span in line:
                text = one_line(span.text).encode(encoding, "replace").decode(encoding)
                with contextlib.suppress(curses.error):  # at and beyond the edge
                    self._window.addstr(row, column, text[: width - column], self._look(span))
                column += len(text)
        self._window.refresh()

    def _look(self, span: Span) -> int:
        weight = curses.A_BOLD * span.is_strong | curses.A_REVERSE * span.is_marked
        return self._colours.get(span.level, 0) | weight

    def begin(self, work: Callable[[], ResultT], then: Callable[[ResultT], None]) -> None:
        """Do `work` in a thread; `wait` calls `then` with its result, or raises what it raised."""

        def run() -> None:
            try:
                self._finished.put(partial(then, work()))
            except Exception as error:
                self._finished.put(partial(_raise, error))
            os.write(self._wake, b".")

        threading.Thread(target=run, daemon=True).start()

    def wait(self) -> str:
        """Return a key: its character or its name; "" once work has finished, or after a tick.

        Raises KeyboardInterrupt also where the terminal is gone.
        """
        code = self._window.getch()
        if code < 0:
            ready, _, _ = select.select([sys.stdin.fileno(), self._woken], [], [], TICK_S)
            if not sys.stdin.isatty():
                raise KeyboardInterrupt
            if self._woken in ready:
                os.read(self._woken, 1)
                self._finished.get()()
                return ""
            code = self._window.getch()
        if code == _REDRAW:
            self._window.clear()
        return _KEYS.get(code, chr(code) if ord(" ") <= code <= ord("~") else "")


def _raise(error: Exception) -> None:
    raise error


@contextlib.contextmanager
def open_screen() -> Iterator[Screen]:
    """Yield the screen until Ctrl-C at the latest; the terminal is left as it was found."""
    with contextlib.suppress(locale.Error):
        locale.setlocale(locale.LC_CTYPE, "")
    window = curses.initscr()
    try:
        curses.noecho()
        curses.cbreak()
        curses.set_escdelay(ESCAPE_MS)
        with contextlib.suppress(KeyboardInterrupt):
            yield Screen(window)
    finally:
        with contextlib.suppress(curses.error):  # the terminal is gone
            curses.endwin()
