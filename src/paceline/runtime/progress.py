"""Waits that speak: one line that is renewed on a terminal, lines now and then elsewhere.

The command blocks in whatever it waits for, so a thread beside it does the telling. It begins with
the first wait; all that the command prints passes here, so that the line can give way to it.

`--wait=N` is kept here, too. A command ends by itself after N where it can. One that hangs in the
middle of its steps is not broken off, which could leave a resource stopped or held on a node: its
user is let go, and it goes on unheard.
"""

import _thread
import contextlib
import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

from paceline.model.errors import PacelineError
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import TIMEOUT_MS, AnswerLostError, Daemon
from paceline.ports.waits import PREFIX, Look, Reasons, Waits

if TYPE_CHECKING:  # slow to load for the small tools
    from paceline.commands.request.contract import Terminal

QUIET_S = 1.0
"""A shorter wait is not worth a word."""
RENEW_S = 0.25
LOOK_SHARE = 20
"""A look at a large cluster takes long: so many times its processor time pass before the next."""
NEWS_S, REMINDER_S = 5.0, 30.0
"""Without a terminal: the least time between two tellings, and between two that are the same."""
GRACE_MS = 2000
"""After the time of `--wait=N`, for a command to take back what it did and say its last word."""
OVERDUE = (
    "Error: the command has not finished after {limit_s:g} s. It continues in the background, and "
    "its changes may still take effect.\n"
    "{reason}  before you run it again, check:  {program} status; {program} config\n"
)
LINES_MAX = 10
ERASE = "\r\x1b[K"
OF_DAEMON = {
    "state": "The Paceline daemon on this node has not responded yet.",
    "configure": "The change is being validated and written to disk on the nodes.",
    "wait": "Cluster actions are in progress.",
    "fence": "The fence device has not responded yet.",
}
OF_DAEMON_ELSE = "The cluster has not responded yet."


class WaitText:
    """What to print for the reasons of a moment. `columns` is 0 where it is no terminal."""

    def __init__(self, columns: int, program: str = "pcs") -> None:
        """Begin with nothing told."""
        self._columns, self._program = columns, program
        self._line = ""
        self._endless: set[str] = set()
        self._told: list[str] = []
        self._told_s = -REMINDER_S

    def tell(self, reasons: Reasons, spent_s: float) -> str:
        """Return what is to be printed now; often nothing."""
        # Slow to load, and few commands wait.
        from paceline.commands.dispatch.rendering import with_program
        from paceline.model.text.plain_text import as_plain_text, one_line

        sentences, text = [], ""
        for each in reasons:
            sentence = one_line(each if isinstance(each, str) else each.message)
            sentence = with_program(sentence, self._program)
            is_new = sentence not in self._endless and len(self._endless) < LINES_MAX
            if not isinstance(each, str) and is_new:
                self._endless.add(sentence)
                advice = with_program(as_plain_text(each.advice), self._program)
                text += f"{PREFIX}, and this will not resolve on its own. {sentence}\n{advice}\n"
            sentences.append(sentence)
        if text:
            text, self._told, self._told_s = self.erase() + text, sentences, spent_s
        if not sentences:
            return ""
        head = f"{PREFIX} ({int(spent_s)} s). "
        if self._columns:
            return text + self._renewed(head, sentences)
        return text + self._lines(head, sentences, spent_s)

    def erase(self) -> str:
        """Return what takes the line away, if there is one."""
        shown, self._line = self._line, ""
        return ERASE if shown else ""

    def _renewed(self, head: str, sentences: list[str]) -> str:
        more = f" (+{len(sentences) - 1})" if len(sentences) > 1 else ""
        # A line that reaches the last column wraps, and cannot be written over.
        line, room = head + sentences[0], self._columns - 1 - len(more)
        line = (line if len(line) <= room else f"{line[: max(0, room - 3)]}...") + more
        shown, self._line = self._line, line
        return "" if line == shown else ERASE + line

    def _lines(self, head: str, sentences: list[str], spent_s: float) -> str:
        if spent_s - self._told_s < (REMINDER_S if sentences == self._told else NEWS_S):
            return ""
        self._told, self._told_s = sentences, spent_s
        rest = len(sentences) - LINES_MAX
        more = [f"{rest} more; run  {self._program} status  to see all."] if rest > 0 else []
        return "".join(f"{head}{each}\n" for each in (*sentences[:LINES_MAX], *more))


class SpeakingTerminal:
    """The `Terminal` of one command, and its `Waits`."""

    def __init__(
        self, terminal: "Terminal", *, program: str, columns: int, quiet_s: float = QUIET_S
    ) -> None:
        """Speak on standard error, which has so many `columns`; 0 where it is no terminal."""
        self._terminal, self._quiet_s = terminal, quiet_s
        self._text, self._program = WaitText(columns, program), program
        self._began_s = self._waits_since_s = time.monotonic()
        self._asked_s: float | None = None
        self._limit_ms = 0
        self._last_reason = ""
        self._has_let_go = False
        self._owner = _thread.get_ident()
        self._blocks: tuple[str | Look, ...] = ()
        self._is_speaking = False
        self._lock = _thread.allocate_lock()

    def out(self, text: str) -> None:
        """Show text on standard output."""
        with self._lock:
            self._say(self._text.erase())
            if not self._has_let_go:
                self._terminal.out(text)

    def err(self, text: str) -> None:
        """Show text on standard error."""
        with self._lock:
            if not self._has_let_go:
                self._terminal.err(self._text.erase() + text)

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        """Ask the user; nothing is told while he thinks. Raises UsageError."""
        with self.users_turn(), self._lock:
            self._say(self._text.erase())
            return self._terminal.ask(prompt, is_secret=is_secret)

    def spent_ms(self) -> int:
        """Return how long the user has waited; 0 once he has gone, so that no step is cut short."""
        return 0 if self._has_let_go else self._waited_ms()

    def _waited_ms(self) -> int:
        return int(((self._asked_s or time.monotonic()) - self._began_s) * 1000)

    @contextlib.contextmanager
    def users_turn(self) -> Iterator[None]:
        """Count no time while the block runs."""
        self._asked_s = asked_s = time.monotonic()
        try:
            yield
        finally:
            self._began_s += time.monotonic() - asked_s
            self._asked_s = None

    def count_from(self, typed_ms: int) -> None:
        """Count from this moment of the monotonic clock, where the command was typed earlier."""
        self._began_s = min(self._began_s, typed_ms / 1000)

    def keep_limit(self, limit_ms: int, let_go: Callable[[], None]) -> None:
        """Say so and call `let_go` where the command is overdue; it ends the user's waiting."""
        self._limit_ms = limit_ms
        _thread.start_new_thread(self._watch_limit, (let_go,))

    def is_overdue(self) -> bool:
        """Say whether the time is over, so that the command goes on without its user."""
        return bool(self._limit_ms) and self._waited_ms() >= self._limit_ms + GRACE_MS

    def end(self) -> bool:
        """Note that the command has ended; say whether its user is still there."""
        with self._lock:
            self._limit_ms = 0
            return not self._has_let_go

    def _watch_limit(self, let_go: Callable[[], None]) -> None:
        while self._limit_ms:
            time.sleep(RENEW_S)
            with self._lock:
                if self.is_overdue():
                    self._say(self._text.erase() + self._overdue_text())
                    self._has_let_go = True
                    with contextlib.suppress(OSError):  # he has gone by himself
                        let_go()
                    return

    def _overdue_text(self) -> str:
        from paceline.model.text.plain_text import one_line  # slow to load

        reason = f"  last status: {one_line(self._last_reason)}\n" if self._last_reason else ""
        return OVERDUE.format(limit_s=self._limit_ms / 1000, reason=reason, program=self._program)

    @contextlib.contextmanager
    def saying(self, what: str | Look = "") -> Iterator[None]:
        """Tell this while the block runs. What other threads wait for is not told."""
        if _thread.get_ident() != self._owner:
            yield
            return
        with self._lock:
            outer, self._blocks = self._blocks, (*self._blocks, what)
            if not outer:
                self._waits_since_s = time.monotonic()
            if not self._is_speaking:
                self._is_speaking = True
                # `threading` takes a millisecond to load, and waits until the thread runs.
                _thread.start_new_thread(self._speak, ())
        try:
            yield
        finally:
            with self._lock:
                self._blocks = outer
                if not outer:
                    self._say(self._text.erase())
                    self._last_reason = ""

    def _speak(self) -> None:
        """Tell until nothing is waited for."""
        reasons: Reasons = ()
        look_s, looked_in = 0.0, 0.0
        while True:
            time.sleep(min(RENEW_S, self._quiet_s))
            with self._lock:
                blocks, since_s = self._blocks, self._waits_since_s
                self._is_speaking = bool(blocks)
            if not blocks or self._has_let_go:
                return
            if time.monotonic() - since_s < self._quiet_s:
                continue
            if time.monotonic() >= look_s or looked_in != since_s:
                before_s = time.thread_time()
                reasons, looked_in = _reasons_of(blocks), since_s
                look_s = time.monotonic() + (time.thread_time() - before_s) * LOOK_SHARE
            with self._lock:
                if self._blocks and since_s == self._waits_since_s:
                    self._say(self._text.tell(reasons, self.spent_ms() / 1000))
                    first = reasons[0] if reasons else ""
                    self._last_reason = first if isinstance(first, str) else first.message

    def _say(self, text: str) -> None:
        if text and not self._has_let_go:
            with contextlib.suppress(OSError):  # nobody reads it: no reason to end the command
                self._terminal.err(text)


def _reasons_of(blocks: tuple[str | Look, ...]) -> Reasons:
    for what in filter(None, blocks):
        try:
            if found := (what,) if isinstance(what, str) else what():
                return found
        except AnswerLostError:
            return (OF_DAEMON["state"],)
        except PacelineError:  # no cluster answers, yet or any more
            continue
    return ()


def tool_daemon(daemon: Daemon, waits: Waits, columns: int) -> Daemon:
    """Return the daemon for a low-level tool.

    A slow reading is told on a terminal only: scripts parse what `cibadmin -Q 2>&1` prints.
    """
    return AwaitedDaemon(daemon, waits, None, tells_readings=columns > 0)


class AwaitedDaemon(Daemon):
    """The daemon, for a command: it is told where an answer takes long."""

    def __init__(
        self, daemon: Daemon, waits: Waits, limit_ms: int | None, *, tells_readings: bool = True
    ) -> None:
        """A reading is given up some seconds (the client's slack) after `limit_ms` of the command.

        Not so once something was changed: the command may have to take that back.
        """
        self._daemon, self._waits, self._limit_ms = daemon, waits, limit_ms
        self._untold = ("watch",) if tells_readings else ("watch", "state")
        self._owner = _thread.get_ident()

    def ask(self, request: JsonRecord, *, timeout_ms: int = TIMEOUT_MS) -> JsonRecord:
        """Send one request, and return the answer. Raises as the daemon."""
        kind = str(request.get("do"))
        if _thread.get_ident() != self._owner and kind == "state":
            timeout_ms = 0  # A look for reasons: nothing is told while it hangs.
        if kind == "configure":
            self._limit_ms = None
        if kind == "state" and self._limit_ms:
            timeout_ms = min(timeout_ms, max(0, self._limit_ms - self._waits.spent_ms()))
        with self._waits.saying(
            "" if kind in self._untold else OF_DAEMON.get(kind, OF_DAEMON_ELSE)
        ):
            return self._daemon.ask(request, timeout_ms=timeout_ms)
