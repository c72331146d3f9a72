"""What a command is: its declaration, what it is given, what it gives back."""

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, StrEnum
from typing import TYPE_CHECKING, NoReturn, Protocol

from paceline.model.errors import InvariantError, PacelineError, refusal
from paceline.model.findings import Findings
from paceline.model.reports import Report, has_errors
from paceline.model.rights import Right
from paceline.ports.agents import AgentLibrary
from paceline.ports.cib_store import CibSnapshot, CibStore
from paceline.ports.daemon import Daemon
from paceline.ports.interrupts import NO_INTERRUPTS, Interrupts
from paceline.ports.text_files import TextFiles
from paceline.ports.waits import SILENT, Waits

if TYPE_CHECKING:  # slow to load, and most commands need none of it
    from paceline.cib.tree import Element
    from paceline.ports.agents import AgentRunner
    from paceline.ports.alerts import Alerts
    from paceline.ports.checkpoints import Checkpoints
    from paceline.ports.drbd import Drbd
    from paceline.ports.editor import Editor
    from paceline.ports.engine_tools import EngineTools
    from paceline.ports.history import Episodes, HistoryStore
    from paceline.ports.managers import Managers
    from paceline.ports.node import Node
    from paceline.ports.peers import Peers
    from paceline.ports.processors import Processors
    from paceline.ports.report_files import ReportFiles
    from paceline.ports.setup import Ssh


class Style(StrEnum):
    """Which layout text has."""

    TODAY = "today"
    CLASSIC = "classic"
    """pcs 0.9 on CentOS 7 (`--classic`, PACELINE_STYLE=classic)."""


class Needs(Enum):
    """What a command works on; says where `-f` and `--corosync_conf` are accepted."""

    CIB = "cib"
    """The configuration: the cluster's, or with `-f FILE` a file."""
    CIB_LIVE = "cib-live"
    """The configuration of the running cluster only."""
    COROSYNC_CONF = "corosync-conf"
    """corosync.conf: this node's, or with `--corosync_conf FILE` a file."""
    CIB_AND_COROSYNC_CONF = "cib-and-corosync-conf"
    """Both (`-f` and `--corosync_conf` are accepted)."""
    CLUSTER = "cluster"
    """The running cluster, services, other nodes: no file can stand for it."""
    NOTHING = "nothing"
    """Agents, files, help: works without a cluster."""


class UsageError(PacelineError):
    """The words do not fit the command; with `message`, what is wrong, else its usage is shown."""

    def __init__(self, message: str = "", *, hint: str = "", shows_usage: bool | None = None):
        """Without a message usage is shown, with one only if `shows_usage` says so."""
        super().__init__(message or "wrong usage")
        self.message = message
        self.hint = hint
        self.shows_usage = not message if shows_usage is None else shows_usage


class Terminal(Protocol):
    """The user's end: two outputs and a question."""

    def out(self, text: str) -> None:
        """Show text on standard output, as it is."""
        ...

    def err(self, text: str) -> None:
        """Show text on standard error, as it is."""
        ...

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        """Ask the user. Raises UsageError where nobody can answer."""
        ...


@dataclass(slots=True)
class Dialogue:
    """Whether a command has had to ask for something. See `questions`."""

    has_begun: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Request:
    """One request of a user.

    `words` chose the command, `arguments` are the words after them, `options` those given, by
    their long name without dashes (`f`, `force`, `corosync_conf`); an option without a value has
    "". `progress` shows a line at once (`worker1: Starting Cluster...`), `ask` asks the user
    (prompt, is_secret) and raises UsageError where nobody can answer. What may take long is done
    within `waits.saying(...)`.
    """

    program: str
    words: tuple[str, ...]
    arguments: tuple[str, ...]
    options: Mapping[str, str]
    findings: Findings
    style: Style
    user: str
    cwd: str
    environment: Mapping[str, str]
    is_terminal: bool
    progress: Callable[[str], None]
    ask: Callable[[str, bool], str]
    waits: Waits = SILENT
    dialogue: Dialogue = field(default_factory=Dialogue)
    bare_options: Mapping[str, int | None] = field(default_factory=dict)
    """As `ParsedWords.bare`."""
    steps_taken: list[str] = field(default_factory=list)
    """What `steps.Steps` has changed for this request so far, or would have in a dry run."""

    def has(self, option: str) -> bool:
        """Say whether the option was given."""
        return option in self.options

    def value(self, option: str) -> str | None:
        """Return the option's value, or None where it was not given."""
        return self.options.get(option)

    @property
    def is_forced(self) -> bool:
        """Say whether `--force` was given."""
        return "force" in self.options

    @property
    def is_classic(self) -> bool:
        """Say whether the classic layout is wanted."""
        return self.style is Style.CLASSIC


@dataclass(frozen=True, slots=True, kw_only=True)
class Outcome:
    """What a command gives back: text for standard output, without the last newline.

    `status` is None for the usual: 1 if an error was found, else 0.
    """

    text: str = ""
    status: int | None = None
    is_exact: bool = False
    """The text is a file's content or a script: it is escaped only on a terminal."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Rehearsal:
    """What came of a command that was played on a copy of the configuration.

    `document` is the copy afterwards. `text` and `err` are what the command would have printed on
    standard output and standard error. If it failed, `reports` has an error.
    """

    document: bytes
    text: str
    err: str
    reports: tuple[Report, ...]

    @property
    def is_ok(self) -> bool:
        """Say whether the command succeeded."""
        return not has_errors(self.reports)


class Rehearse(Protocol):
    """Plays a command on a copy. The command can change nothing else, and cannot ask the user."""

    def __call__(
        self,
        words: Sequence[str],
        document: bytes,
        *,
        live: CibSnapshot | None = None,
        checks_rights: bool = True,
    ) -> Rehearsal:
        """The copy counts as a file; with `live`, as that running cluster, with all its checks.

        Without `checks_rights` the user needs no right to type the command, as for an export.
        """

    def in_turn(self, commands: Sequence[Sequence[str]], document: bytes) -> list[Rehearsal]:
        """Play commands on one copy, up to the first that fails. The last has the whole copy."""


def _no_machine() -> NoReturn:
    raise InvariantError("there is no machine behind these ports")


def _no_commands(_words: Sequence[str], _terminal: Terminal, _cib: CibStore | None) -> int:
    raise InvariantError("only the dispatcher can run commands")


class _NoRehearsal:
    def __call__(self, *_arguments: object, **_options: object) -> NoReturn:
        raise InvariantError("only the dispatcher can run commands")

    in_turn = __call__


_NO_REHEARSAL = _NoRehearsal()


def _no_agents() -> "AgentRunner":
    raise InvariantError("no agents can be run here")


def _no_checkpoints() -> "Checkpoints":
    raise refusal("no-checkpoints", "no checkpoints are kept on this host")


def _no_history(_node: str = "") -> "HistoryStore":
    raise refusal("no-history", "no history is available on this host")


def _one_processor() -> "Processors":
    return map


def _no_managers() -> "Managers":
    raise refusal("no-managers", "this command must be run as root on the node itself")


def _no_ssh() -> "Ssh":
    raise refusal("no-ssh", "this command must be run as root on the node itself")


def _no_editor() -> "Editor":
    raise refusal("no-editor", "cannot open an editor without a terminal")


@dataclass(frozen=True, slots=True, kw_only=True)
class Ports:
    """The outside, as commands reach it. A new port is one more field here."""

    cib: CibStore
    files: TextFiles
    agents: AgentLibrary
    daemon: Daemon
    corosync_conf_path: str = "/etc/corosync/corosync.conf"
    now_ms: Callable[[], int]
    """The moment, in milliseconds since 1970."""
    monotonic_ms: Callable[[], int] = lambda: time.monotonic_ns() // 1_000_000
    """A clock for deadlines, which never jumps."""
    pause: Callable[[int], None] = lambda wait_ms: time.sleep(wait_ms / 1000)
    """Waits so many milliseconds."""
    interrupts: Interrupts = NO_INTERRUPTS
    read_before_change: Callable[[], CibSnapshot | None] = lambda: None
    """The running cluster as it was before this command first changed it; None until then."""
    read_during_restart: Callable[[], CibSnapshot | None] = lambda: None
    """While this node's daemon restarts for an upgrade, its last state, at once; else None."""
    check_not_overtaken: Callable[["Element", "Element"], None] = lambda _current, _wanted: None
    """Refuses to overwrite what others have changed since this command's first read."""
    preview_warnings: Callable[[CibSnapshot, bytes], list[str]] = lambda _before, _after: []
    """Returns the warnings that a change of the running cluster to a document would cause."""
    run_command: Callable[[Sequence[str], Terminal, CibStore | None], int] = _no_commands
    """Runs another command, optionally on another CIB, and returns its status. See `steps`."""
    rehearse: Rehearse = _NO_REHEARSAL
    """Plays another command on a copy, without what follows a push to the running cluster."""
    open_node: Callable[[], "Node"]
    open_peers: Callable[[], "Peers"]
    open_engine_tools: Callable[[], "EngineTools"]
    open_report_files: Callable[[], "ReportFiles"]
    open_alerts: Callable[[], "Alerts"] = _no_machine
    open_drbd: Callable[[], "Drbd"] = _no_machine
    open_agent_runner: Callable[[], "AgentRunner"] = _no_agents
    open_checkpoints: Callable[[], "Checkpoints"] = _no_checkpoints
    open_history: Callable[[], "HistoryStore"] = _no_history
    open_past_of: Callable[[str], "Episodes"] = _no_history
    """That of another member."""
    open_editor: Callable[[], "Editor"] = _no_editor
    open_processors: Callable[[], "Processors"] = _one_processor
    open_managers: Callable[[], "Managers"] = _no_managers
    open_ssh: Callable[[], "Ssh"] = _no_ssh


Handler = Callable[[Request, Ports], Outcome]


@dataclass(frozen=True, slots=True, kw_only=True)
class Alias:
    """Other words for a command.

    `words` that only name the group (`pcs constraint`) take no arguments. With `replaced_by` a
    deprecation notice names the words to use instead.
    """

    words: str
    replaced_by: str = ""
    takes_arguments: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class Command:
    """One command, declared once: routing, help, man page and completion are made from this.

    `words` is "resource create"; `arguments` the rest of the usage line as it is shown. `options`
    are those it takes beside those that its `needs` imply (`-f`, ...) and those every command
    takes, as help shows them: `force`, `group=<group id>` (`request.options` has more of it).
    `unlisted_options` are the names of those that are taken and not shown (old words).
    `keyword_options` are old spellings of keywords: `--clone` is the word `clone` where it stands.
    `help` is one line, `details` what more there is to say. `right` is what its caller needs.
    """

    words: str
    handler: Handler
    help: str
    needs: Needs
    right: Right
    is_in_place: bool = False
    """It works on files or the terminal of its user: it runs in his own process, with his rights,
    and never in the node service."""
    arguments: str = ""
    options: tuple[str, ...] = ()
    unlisted_options: tuple[str, ...] = ()
    keyword_options: tuple[str, ...] = ()
    details: str = ""
    option_help: tuple[tuple[str, str], ...] = ()
    """Declared options and what they mean. Help lists them, in place of those in the usage line."""
    aliases: tuple[Alias, ...] = field(default=())
    is_hidden: bool = False
