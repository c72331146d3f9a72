"""The client behind the web UI and `paceline top`: watch the cluster and run commands as a user.

Everything that the user sees or does is a command, which the API service runs in their name. So the
same access checks apply as on the command line, and the scheduler never runs in the process that
serves other nodes.

A *picture* is one result of the `overview` command. A *mark* is a string from the daemon that
changes whenever the cluster's state does, so it shows when a cached picture is out of date.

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
from msgspec.structs import replace

from paceline.adapters.clients.command_socket import NOT_SERVED, connect, is_shut_out, run_command
from paceline.cib.access.masking import find_secrets
from paceline.cib.tree import parse_cib
from paceline.display.overview.records import Subject
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.secrecy.masking import Secrets
from paceline.model.status import ClusterStatus
from paceline.model.text.plain_text import as_plain_text
from paceline.model.text.previews import AS_PREVIEWED, preview_code
from paceline.ports.daemon import Daemon
from paceline.ports.waits import PREFIX

WATCH_MS = 1000
"""How long `Onlooker.look` waits for a change. A client hears this often that it is up to date."""
SETTLE_S = 1.5
"""The overview is refreshed once more this long after a change, as the history is written later."""
FRESH_S = 15.0
"""The overview is refreshed this often even if the mark is unchanged.

Date rules and changes to a user's groups affect the overview without changing the mark.
"""
PAUSE_S_MIN, PAUSE_S_MAX = 0.1, 1.0
"""Limits for the pause between two refreshes, which is as long as the last refresh took.

The pause leaves processor time for a failover, during which the state changes constantly.
"""
COMMAND_S_MAX = 3900.0
"""Timeout for a command. It is longer than a move's own timeout, after which the move still has to
remove its constraint.
"""
AS_JSON = "--output-format=json"
_LEFT_OUT = ("--- now", PREFIX)
"""Prefixes of output that is not shown: the XML diff of `--dry-run`, and old progress messages."""


class Said(Struct, frozen=True, kw_only=True):
    """The result of a command: whether it succeeded, and its output in the chunks that arrived."""

    is_ok: bool
    out: tuple[str, ...] = ()
    err: tuple[str, ...] = ()
    is_declined: bool = False
    """The API service did not run the command, because it is restarting or busy."""
    code: str = ""
    """Of a preview that succeeded: what `as_previewed` takes."""

    @property
    def lines(self) -> list[str]:
        """The lines of both output streams that are meant for the user, as plain text."""
        pieces = (each for each in (*self.out, *self.err) if not each.startswith(_LEFT_OUT))
        return as_plain_text("".join(pieces)).splitlines()


Run = Callable[[Sequence[str]], Said]
Listener = Callable[[str], None]


class Converse(Protocol):
    """A function that runs a command, answers its prompts, and streams its output."""

    def __call__(
        self, words: Sequence[str], answers: Sequence[str] = (), listener: Listener | None = None
    ) -> Said:
        """Run the command to its end. `listener` receives each chunk of output as it arrives."""
        ...


def run_in_service(
    environment: Mapping[str, str],
    user: str,
    words: Sequence[str],
    answers: Sequence[str] = (),
    listener: Listener | None = None,
) -> Said:
    """Run a command in the API service. A failure to connect is returned as a failed result.

    `user` is the user to run it as, which only root may set; "" means the calling user. `answers`
    are the replies to the command's prompts, in order.
    """
    out: list[str] = []
    err: list[str] = []
    unused_answers = iter(answers)

    def keep(pieces: list[str], text: str) -> None:
        pieces.append(text)
        if listener is not None:
            listener(text)

    try:
        link = connect(environment, COMMAND_S_MAX)
    except OSError as error:
        advice = NOT_SERVED if is_shut_out(environment) else "  systemctl start paceline-api"
        keep(err, f"Error: cannot connect to the API service: {error.strerror}\n{advice}")
        return Said(is_ok=False, err=tuple(err))
    status = None
    try:
        request: dict[str, object] = {"words": list(words), "user": user}
        status = run_command(
            link,
            request,
            out=partial(keep, out),
            err=partial(keep, err),
            ask=lambda *_: next(unused_answers, None),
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
    """The overview as JSON, or the error that prevented it. Equal output gives an equal `id`."""

    id: str
    said: Said


class Pictures:
    """A cache of the newest overview, shared by all windows whose users would see the same one."""

    def __init__(self) -> None:
        """Start with an empty cache."""
        self.newest: Picture | None = None
        self.mark = ""
        """The daemon's mark for which `newest` was made; "" if the daemon gave none."""
        self._lock = threading.Lock()
        self._begun_s = self._pause_ends_s = self._stale_s = 0.0
        """Monotonic times, set by each refresh: when it began, when the next one may begin, and
        when its result expires even if the mark is unchanged.
        """

    def get(self, mark: str, run: Run) -> Picture:
        """Return the overview for the daemon's `mark`, and refresh it with `run` if it is stale.

        A refresh that began while this call waited for the lock is recent enough, and is reused.
        """
        asked_s = time.monotonic()
        with self._lock:
            is_due = not mark or mark != self.mark or asked_s >= self._stale_s
            if self.newest is None or (is_due and self._begun_s < asked_s):
                self.newest = self._refresh(mark, run)
            return self.newest

    def _refresh(self, mark: str, run: Run) -> Picture:
        time.sleep(max(0.0, self._pause_ends_s - time.monotonic()))
        self._begun_s = time.monotonic()
        said = run(("overview", AS_JSON))
        ended_s = time.monotonic()
        self._pause_ends_s = ended_s + min(max(PAUSE_S_MIN, ended_s - self._begun_s), PAUSE_S_MAX)
        self._stale_s = ended_s + (FRESH_S if mark == self.mark and said.is_ok else SETTLE_S)
        self.mark = mark
        return Picture(id=hashlib.sha256("".join(said.lines).encode()).hexdigest(), said=said)


class Onlooker:
    """One user's view of the cluster, shared by all of their windows."""

    def __init__(
        self,
        run: Converse,
        daemon: Daemon,
        find_shared: Callable[[], Pictures | None] = lambda: None,
    ) -> None:
        """Use `run` for the user's commands, and `daemon` to watch for changes and read secrets.

        `find_shared` returns the cache that all users with full rights share, or None if this user
        does not have full rights. Rights can change, so it is called again whenever the cluster's
        state has changed, and every `FRESH_S`.
        """
        self.run, self._daemon, self._find_shared = run, daemon, find_shared
        self._own = self._pictures = Pictures()
        self._chosen_mark, self._chosen_until_s = "", 0.0

    def look(self, seen: str) -> Picture:
        """Return the current overview.

        `seen` is the id of the picture that the caller already has. If that is still the newest,
        wait up to `WATCH_MS` for a change first.
        """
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
        """Return the details of one subject of the overview, as the JSON of a `Detail`."""
        return self.run(("overview", AS_JSON, "--", subject.kind, *filter(None, [subject.name])))

    def foresee(self, words: Sequence[str], answers: Sequence[str] = ()) -> Said:
        """Return what the cluster would do after a command, and how long that takes."""
        # The option goes first, because at the end it could be mistaken for an argument.
        secrets, said = self.read_secrets(), self.run(("--dry-run", *words), answers)
        return replace(secrets.mask_record(said), code=code_of(said))


def code_of(preview: Said) -> str:
    """Return the code of a preview whose secrets are not yet masked; "" if it has failed."""
    return preview_code(preview.lines) if preview.is_ok else ""


def as_previewed(code: str, words: Sequence[str]) -> Sequence[str]:
    """Return the command that is refused unless it does what the preview with this code showed."""
    return (AS_PREVIEWED + code, *words) if code else words


def watch(daemon: Daemon, seen: str, wait_ms: int) -> str:
    """Wait up to `wait_ms` for the daemon's mark to differ from `seen`, and return the mark.

    Returns "" if the daemon is down or refuses. If that was already so at the last call, this
    sleeps for `wait_ms`, so that a caller's loop does not spin.
    """
    try:
        mark = daemon.watch(seen, timeout_ms=wait_ms)
    except (UnreachableError, InvalidRequestError):  # The command that follows says why.
        mark = ""
    if not mark and not seen:
        time.sleep(wait_ms / 1000)
    return mark
