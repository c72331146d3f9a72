"""Show what a slow command is waiting for, and enforce the timeout of `--wait=N`.

On a terminal, the progress is one status line that is redrawn in place. Otherwise, whole lines are
printed at intervals. The command itself is blocked while it waits, so a background thread prints
the progress. All of the command's own output passes through `SpeakingTerminal`, which erases the
status line first.

A command normally ends by itself after the N seconds of `--wait=N`. If it hangs between two of its
steps, it is not aborted, because that could leave a resource stopped or pinned to a node. Instead
it is *detached*: the user gets an error and their prompt back, and the command continues in the
background without output.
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
"""No progress is shown for a wait that is shorter than this."""
RENEW_S = 0.25
"""How often the background threads redraw the status line and check the timeout."""
LOOK_SHARE = 20
"""Finding the reasons for a wait is slow in a large cluster. So the next search begins only after
this many times the processor time that the last one took.
"""
NEWS_S, REMINDER_S = 5.0, 30.0
"""Without a terminal: the shortest interval between two messages, and between two equal ones."""
GRACE_MS = 2000
"""Extra time after `--wait=N` has expired, for a command to undo its changes and print an error."""
OVERDUE = (
    "Error: the command has not finished after {limit_s:g} s. It continues in the background, and "
    "its changes may still take effect.\n"
    "{reason}  before you run it again, check:  {program} status; {program} config\n"
)
LINES_MAX = 10
"""The most reasons that are printed at once, so that a large cluster does not flood the screen."""
ERASE = "\r\x1b[K"
OF_DAEMON = {
    "state": "The Paceline daemon on this node has not responded yet.",
    "configure": "The change is being validated and written to disk on the nodes.",
    "wait": "Cluster actions are in progress.",
    "fence": "The fence device has not responded yet.",
}
"""The progress message for each kind of request to the daemon."""
OF_DAEMON_ELSE = "The cluster has not responded yet."


class WaitText:
    """Format the reasons for a wait, and decide when to print them again. This does no I/O."""

    def __init__(self, columns: int, program: str = "pcs") -> None:
        """`columns` is the terminal's width, or 0 if the output is not a terminal."""
        self._columns, self._program = columns, program
        self._line = ""
        """The status line that is on the screen; "" after `erase`."""
        self._advised: set[str] = set()
        """The reasons that will not resolve on their own, and whose advice was already printed."""
        self._printed: list[str] = []
        """The reasons that were last printed as whole lines, at the time `_printed_s`."""
        self._printed_s = -REMINDER_S

    def tell(self, reasons: Reasons, spent_s: float) -> str:
        """Return the text to print now for these reasons, or "" if nothing is due.

        A reason that is a `Report` will not resolve on its own. Its advice is printed once.
        """
        # Slow to load, and few commands wait.
        from paceline.commands.dispatch.rendering import with_program
        from paceline.model.text.plain_text import as_plain_text, one_line

        sentences, text = [], ""
        for each in reasons:
            sentence = one_line(each if isinstance(each, str) else each.message)
            sentence = with_program(sentence, self._program)
            is_new = sentence not in self._advised and len(self._advised) < LINES_MAX
            if not isinstance(each, str) and is_new:
                self._advised.add(sentence)
                advice = with_program(as_plain_text(each.advice), self._program)
                text += f"{PREFIX}, and this will not resolve on its own. {sentence}\n{advice}\n"
            sentences.append(sentence)
        if text:
            text, self._printed, self._printed_s = self.erase() + text, sentences, spent_s
        if not sentences:
            return ""
        head = f"{PREFIX} ({int(spent_s)} s). "
        if self._columns:
            return text + self._redraw(head, sentences)
        return text + self._lines(head, sentences, spent_s)

    def erase(self) -> str:
        """Return the control sequence that erases the status line, or "" if none is shown."""
        shown, self._line = self._line, ""
        return ERASE if shown else ""

    def _redraw(self, head: str, sentences: list[str]) -> str:
        more = f" (+{len(sentences) - 1})" if len(sentences) > 1 else ""
        # A line that reaches the last column wraps, and could then not be overwritten.
        line, room = head + sentences[0], self._columns - 1 - len(more)
        line = (line if len(line) <= room else f"{line[: max(0, room - 3)]}...") + more
        shown, self._line = self._line, line
        return "" if line == shown else ERASE + line

    def _lines(self, head: str, sentences: list[str], spent_s: float) -> str:
        if spent_s - self._printed_s < (REMINDER_S if sentences == self._printed else NEWS_S):
            return ""
        self._printed, self._printed_s = sentences, spent_s
        rest = len(sentences) - LINES_MAX
        more = [f"{rest} more; run  {self._program} status  to see all."] if rest > 0 else []
        return "".join(f"{head}{each}\n" for each in (*sentences[:LINES_MAX], *more))


class SpeakingTerminal:
    """A command's `Terminal` and `Waits`: passes its output on, and shows progress in between."""

    def __init__(
        self, terminal: "Terminal", *, program: str, columns: int, quiet_s: float = QUIET_S
    ) -> None:
        """Show progress on standard error. `columns` is its width, or 0 if it is not a terminal."""
        self._terminal, self._quiet_s = terminal, quiet_s
        self._text, self._program = WaitText(columns, program), program
        self._began_s = self._waits_since_s = time.monotonic()
        """When the command began, moved forward by the time spent at prompts; and when the
        outermost open `saying` block began.
        """
        self._asked_s: float | None = None
        """When the current `users_turn` began; None outside of one."""
        self._limit_ms = 0
        """The timeout of `--wait=N`. Set by `keep_limit`, and reset to 0 by `end`."""
        self._last_reason = ""
        self._is_detached = False
        """Set for good when the command is overdue. From then on, all output is dropped."""
        self._owner = _thread.get_ident()
        self._blocks: tuple[str | Look, ...] = ()
        """The arguments of the open `saying` blocks, outermost first."""
        self._has_progress_thread = False
        """The progress thread is running. `saying` starts it; it ends when no block is open."""
        self._lock = _thread.allocate_lock()

    def out(self, text: str) -> None:
        """Show text on standard output."""
        with self._lock:
            self._print(self._text.erase())
            if not self._is_detached:
                self._terminal.out(text)

    def err(self, text: str) -> None:
        """Show text on standard error."""
        with self._lock:
            if not self._is_detached:
                self._terminal.err(self._text.erase() + text)

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        """Prompt the user. No progress is shown until they answer. Raises UsageError."""
        with self.users_turn(), self._lock:
            self._print(self._text.erase())
            return self._terminal.ask(prompt, is_secret=is_secret)

    def spent_ms(self) -> int:
        """Return how long the user has waited.

        After the command is detached this returns 0, so that its remaining steps do not time out.
        """
        return 0 if self._is_detached else self._waited_ms()

    def _waited_ms(self) -> int:
        return int(((self._asked_s or time.monotonic()) - self._began_s) * 1000)

    @contextlib.contextmanager
    def users_turn(self) -> Iterator[None]:
        """Stop the clock while the block runs, because the command is waiting for the user."""
        self._asked_s = asked_s = time.monotonic()
        try:
            yield
        finally:
            self._began_s += time.monotonic() - asked_s
            self._asked_s = None

    def count_from(self, typed_ms: int) -> None:
        """Count the time from `typed_ms` on the monotonic clock, if that is before the start."""
        self._began_s = min(self._began_s, typed_ms / 1000)

    def keep_limit(self, limit_ms: int, let_go: Callable[[], None]) -> None:
        """Start a thread that enforces the timeout.

        If the command is overdue, the thread prints an error and calls `let_go`, which must return
        the user to their prompt.
        """
        self._limit_ms = limit_ms
        _thread.start_new_thread(self._watch_limit, (let_go,))

    def is_overdue(self) -> bool:
        """Return whether the timeout and its grace period have both expired."""
        return bool(self._limit_ms) and self._waited_ms() >= self._limit_ms + GRACE_MS

    def end(self) -> bool:
        """Record that the command has ended. Return False if it was detached before."""
        with self._lock:
            self._limit_ms = 0
            return not self._is_detached

    def _watch_limit(self, let_go: Callable[[], None]) -> None:
        while self._limit_ms:
            time.sleep(RENEW_S)
            with self._lock:
                if self.is_overdue():
                    self._print(self._text.erase() + self._overdue_text())
                    self._is_detached = True
                    with contextlib.suppress(OSError):  # the client has already disconnected
                        let_go()
                    return

    def _overdue_text(self) -> str:
        from paceline.model.text.plain_text import one_line  # slow to load

        reason = f"  last status: {one_line(self._last_reason)}\n" if self._last_reason else ""
        return OVERDUE.format(limit_s=self._limit_ms / 1000, reason=reason, program=self._program)

    @contextlib.contextmanager
    def saying(self, what: str | Look = "") -> Iterator[None]:
        """Show `what` as progress while the block runs. Calls from other threads show nothing."""
        if _thread.get_ident() != self._owner:
            yield
            return
        with self._lock:
            outer, self._blocks = self._blocks, (*self._blocks, what)
            if not outer:
                self._waits_since_s = time.monotonic()
            if not self._has_progress_thread:
                self._has_progress_thread = True
                # `threading` takes a millisecond to import, and blocks until a new thread runs.
                _thread.start_new_thread(self._show_progress, ())
        try:
            yield
        finally:
            with self._lock:
                self._blocks = outer
                if not outer:
                    self._print(self._text.erase())
                    self._last_reason = ""

    def _show_progress(self) -> None:
        """Print the progress until no `saying` block is open. This runs in its own thread."""
        reasons: Reasons = ()
        next_search_s, searched_since_s = 0.0, 0.0
        while True:
            time.sleep(min(RENEW_S, self._quiet_s))
            with self._lock:
                blocks, since_s = self._blocks, self._waits_since_s
                self._has_progress_thread = bool(blocks)
            if not blocks or self._is_detached:
                return
            if time.monotonic() - since_s < self._quiet_s:
                continue
            if time.monotonic() >= next_search_s or searched_since_s != since_s:
                before_s = time.thread_time()
                reasons, searched_since_s = _reasons_of(blocks), since_s
                next_search_s = time.monotonic() + (time.thread_time() - before_s) * LOOK_SHARE
            with self._lock:
                if self._blocks and since_s == self._waits_since_s:
                    self._print(self._text.tell(reasons, self.spent_ms() / 1000))
                    first = reasons[0] if reasons else ""
                    self._last_reason = first if isinstance(first, str) else first.message

    def _print(self, text: str) -> None:
        if text and not self._is_detached:
            with contextlib.suppress(OSError):  # a closed pipe must not end the command
                self._terminal.err(text)


def _reasons_of(blocks: tuple[str | Look, ...]) -> Reasons:
    """Return the reasons of the outermost block that has any."""
    for what in filter(None, blocks):
        try:
            if found := (what,) if isinstance(what, str) else what():
                return found
        except AnswerLostError:
            return (OF_DAEMON["state"],)
        except PacelineError:  # the cluster is not running yet, or has stopped
            continue
    return ()


def tool_daemon(daemon: Daemon, waits: Waits, columns: int) -> Daemon:
    """Wrap the daemon's client for one of Pacemaker's tools.

    Progress for a slow read is shown only on a terminal, because scripts parse the output of
    `cibadmin -Q 2>&1`.
    """
    return AwaitedDaemon(daemon, waits, None, tells_readings=columns > 0)


class AwaitedDaemon(Daemon):
    """A wrapper of the daemon's client that shows progress while an answer is slow."""

    def __init__(
        self, daemon: Daemon, waits: Waits, limit_ms: int | None, *, tells_readings: bool = True
    ) -> None:
        """Wrap `daemon`. `limit_ms` is the timeout of `--wait=N`, or None.

        A read of the state times out a few seconds (the client's own margin) after that timeout.
        This no longer applies once the command has submitted a change, because it may need to read
        the state to undo that change.
        """
        self._daemon, self._waits, self._limit_ms = daemon, waits, limit_ms
        self._silent_kinds = ("watch",) if tells_readings else ("watch", "state")
        self._owner = _thread.get_ident()

    def ask(self, request: JsonRecord, *, timeout_ms: int = TIMEOUT_MS) -> JsonRecord:
        """Send one request, and return the answer. Raises what the wrapped client raises."""
        kind = str(request.get("do"))
        if _thread.get_ident() != self._owner and kind == "state":
            # This is the progress thread, which can print nothing while it is blocked here.
            timeout_ms = 0
        if kind == "configure":
            self._limit_ms = None
        if kind == "state" and self._limit_ms:
            timeout_ms = min(timeout_ms, max(0, self._limit_ms - self._waits.spent_ms()))
        with self._waits.saying(
            "" if kind in self._silent_kinds else OF_DAEMON.get(kind, OF_DAEMON_ELSE)
        ):
            return self._daemon.ask(request, timeout_ms=timeout_ms)
