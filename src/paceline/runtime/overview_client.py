"""One user who watches the cluster and acts on it: what is behind the page and `paceline top`.

All that he sees and does is a command, run by the node service in his name. So he meets the same
door as on the command line, and the scheduler never runs in the process that serves other nodes.
Every method blocks, and may be called from several threads.
"""

import hashlib
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Protocol

from msgspec import Struct, convert

from paceline.adapters.clients.command_socket import connect, run_command
from paceline.cib.access.masking import find_secrets
from paceline.cib.tree import parse_cib
from paceline.display.overview.records import Subject
from paceline.model.errors import UnreachableError
from paceline.model.secrecy.masking import Secrets
from paceline.model.status import ClusterStatus
from paceline.model.text.plain_text import as_plain_text
from paceline.ports.daemon import Daemon
from paceline.ports.waits import PREFIX

WATCH_MS = 1000
"""How long a look waits for a change: so often a watcher hears that his picture still holds."""
SETTLE_S = 1.5
"""After a change the picture is made once more: the history is written a moment later."""
FRESH_S = 15.0
"""And this often without a change: rules with dates, and groups of users, tell nobody."""
PAUSE_S_MIN, PAUSE_S_MAX = 0.1, 1.0
"""Between two pictures lies as much time as the last one took, within these bounds: a fail-over
needs the processors more."""
COMMAND_S_MAX = 3900.0
"""Longer than a move waits by itself: only then it takes its constraint away."""
AS_JSON = "--output-format=json"
_LEFT_OUT = ("--- now", PREFIX)
"""How the XML begins that `--dry-run` shows first, and what was said of waits that are over."""


class Said(Struct, frozen=True, kw_only=True):
    """What came of a command: what it printed, piece by piece."""

    is_ok: bool
    out: tuple[str, ...] = ()
    err: tuple[str, ...] = ()
    is_declined: bool = False
    """The service did not run it, because it is restarting or has no place for it."""

    @property
    def lines(self) -> list[str]:
        """All of it that is meant for people."""
        pieces = (each for each in (*self.out, *self.err) if not each.startswith(_LEFT_OUT))
        return as_plain_text("".join(pieces)).splitlines()


Run = Callable[[Sequence[str]], Said]
Listener = Callable[[str], None]


class Converse(Protocol):
    """Runs a command. `answers` are for its prompts, and `listener` gets its output as it comes."""

    def __call__(
        self, words: Sequence[str], answers: Sequence[str] = (), listener: Listener | None = None
    ) -> Said:
        """Return when it has ended."""
        ...


def run_in_service(
    environment: Mapping[str, str],
    user: str,
    words: Sequence[str],
    answers: Sequence[str] = (),
    listener: Listener | None = None,
) -> Said:
    """Have the node service run a command; root may name the `user` for whom, "" is oneself."""
    out: list[str] = []
    err: list[str] = []
    unasked = iter(answers)

    def keep(pieces: list[str], text: str) -> None:
        pieces.append(text)
        if listener is not None:
            listener(text)

    try:
        link = connect(environment, COMMAND_S_MAX)
    except OSError as error:
        advice = "systemctl start paceline-api"
        if isinstance(error, PermissionError):
            advice = "only root and members of the group haclient can use it"
        keep(err, f"Error: cannot connect to the API service: {error.strerror}\n  {advice}")
        return Said(is_ok=False, err=tuple(err))
    status = None
    try:
        request: dict[str, object] = {"words": list(words), "user": user}
        status = run_command(
            link,
            request,
            out=partial(keep, out),
            err=partial(keep, err),
            ask=lambda *_: next(unasked, None),
        )
        if status is None:
            keep(err, "Error: the API service is restarting or busy, and did nothing; try again")
            return Said(is_ok=False, err=tuple(err), is_declined=True)
    except EOFError:
        pass
    except OSError as error:
        keep(err, f"{error}\n")
    if status is None:
        keep(err, "Error: the API service closed the connection before the command finished")
    # Progress reports are out of date by the end.
    kept = tuple(each for each in err if each and not each.startswith(f"{PREFIX} ("))
    return Said(is_ok=status == 0, out=tuple(filter(None, out)), err=kept)


@dataclass(frozen=True, slots=True, kw_only=True)
class Picture:
    """An `Overview` as JSON, or why there is none. Equal ones have the same `id`."""

    id: str
    said: Said


class Pictures:
    """Keeps the newest picture for all windows that would be shown the same."""

    def __init__(self) -> None:
        """Begin with none."""
        self.newest: Picture | None = None
        self.mark = ""
        self._lock = threading.Lock()
        self._begun_s = self._rested_s = self._stale_s = 0.0

    def get(self, mark: str, run: Run) -> Picture:
        """Return the picture for the daemon's `mark`; it is made by `run` if that is due."""
        asked_s = time.monotonic()
        with self._lock:
            is_due = not mark or mark != self.mark or asked_s >= self._stale_s
            if self.newest is None or (is_due and self._begun_s < asked_s):
                self.newest = self._make(mark, run)
            return self.newest

    def _make(self, mark: str, run: Run) -> Picture:
        time.sleep(max(0.0, self._rested_s - time.monotonic()))
        self._begun_s = time.monotonic()
        said = run(("overview", AS_JSON))
        ended_s = time.monotonic()
        self._rested_s = ended_s + min(max(PAUSE_S_MIN, ended_s - self._begun_s), PAUSE_S_MAX)
        self._stale_s = ended_s + (FRESH_S if mark == self.mark and said.is_ok else SETTLE_S)
        self.mark = mark
        return Picture(id=hashlib.sha256("".join(said.lines).encode()).hexdigest(), said=said)


class Onlooker:
    """One user, for all of their windows."""

    def __init__(
        self,
        run: Converse,
        daemon: Daemon,
        find_shared: Callable[[], Pictures | None] = lambda: None,
    ) -> None:
        """Run the user's commands by `run`; `daemon` is asked for changes and secrets.

        `find_shared` returns the pictures of all users with full rights, if this is one of them.
        It is asked again whenever the cluster has changed, and every `FRESH_S`.
        """
        self.run, self._daemon, self._find_shared = run, daemon, find_shared
        self._own = self._pictures = Pictures()
        self._chosen_mark, self._chosen_until_s = "", 0.0

    def look(self, seen: str) -> Picture:
        """Return the picture of now: as soon as it is not the one `seen`, or after `WATCH_MS`."""
        last = self._pictures
        is_seen = last.newest is not None and last.newest.id == seen
        mark = watch(self._daemon, last.mark, WATCH_MS if is_seen else 0)
        if mark != self._chosen_mark or time.monotonic() >= self._chosen_until_s:
            self._pictures = self._find_shared() or self._own
            self._chosen_mark, self._chosen_until_s = mark, time.monotonic() + FRESH_S
        return self._pictures.get(mark, self.run)

    def read_secrets(self) -> Secrets:
        """Return the secrets that the user may read. Masking others would confirm a guess."""
        try:
            state = self._daemon.state("configuration", "status", with_history=False)
        except UnreachableError:
            return Secrets()
        if not state.configuration:
            return Secrets()
        status = convert(state.status, ClusterStatus) if state.status else None
        return find_secrets(parse_cib(state.configuration), status)

    def run_masked(
        self, words: Sequence[str], answers: Sequence[str] = (), listener: Listener | None = None
    ) -> Said:
        """Run a command that prints text, and mask the cluster's secrets in it."""
        secrets = self.read_secrets()
        masking = (lambda text: listener(secrets.mask(text))) if listener else None
        return secrets.mask_record(self.run(words, answers, masking))

    def detail(self, subject: Subject) -> Said:
        """Return a `Detail` as JSON."""
        return self.run(("overview", AS_JSON, "--", subject.kind, *filter(None, [subject.name])))

    def foresee(self, words: Sequence[str]) -> Said:
        """Return what the cluster would do after a command, and how long that takes."""
        # At the end, the option could be taken for an argument.
        return self.run_masked(("--dry-run", *words))


def watch(daemon: Daemon, seen: str, wait_ms: int) -> str:
    """Return the daemon's mark once it is not `seen`, or after the time; "" where it gives none."""
    try:
        mark = daemon.watch(seen, timeout_ms=wait_ms)
    except UnreachableError:
        mark = ""
    if not mark and not seen:
        time.sleep(wait_ms / 1000)
    return mark
