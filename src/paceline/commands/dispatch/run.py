"""Route words to a command, run it, and say what came of it. Front ends call `run_words`."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pkgutil import resolve_name

from paceline import PCS_RELEASE, __version__
from paceline.cib.options.service_meta import SERVICE
from paceline.commands.dispatch.help import (
    help_text,
    show_unknown,
    show_usage_error,
    usage_of_route,
)
from paceline.commands.dispatch.reading import own_options, read_words
from paceline.commands.dispatch.rehearsal_ports import on_copy
from paceline.commands.dispatch.rendering import (
    CLOSING_LINE,
    has_advice,
    render_report,
    with_program,
)
from paceline.commands.dispatch.routing import Route
from paceline.commands.dispatch.table import AREAS
from paceline.commands.dispatch.usage import overview
from paceline.commands.request.cib_in_memory import CibInMemory
from paceline.commands.request.contract import (
    Command,
    Outcome,
    Ports,
    Rehearsal,
    Request,
    Style,
    Terminal,
    UsageError,
)
from paceline.commands.request.design_warning import DesignWarning
from paceline.commands.request.fencing_switch import FencingSwitch
from paceline.commands.request.ignored_warning import IgnoredWarning
from paceline.commands.request.options import ParsedWords
from paceline.commands.request.own_reads import OwnReads
from paceline.commands.request.request_timeout import request_timeout_ms
from paceline.commands.request.secret_keeper import SecretKeeper, typed_in
from paceline.commands.request.timer_ports import TimerPorts
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.findings import ErrorsHaveOccurredError, Findings
from paceline.model.reports import Report, Severity
from paceline.model.rights import Right
from paceline.model.text.safe_output import safe_output
from paceline.model.values.durations import parse_duration_ms
from paceline.ports.cib_store import CibSnapshot, CibStore
from paceline.ports.waits import SILENT, StepWaits, Waits


class _SafeTerminal:
    """Escapes the control characters in all that a command prints."""

    def __init__(self, terminal: Terminal) -> None:
        """Print on `terminal`."""
        self._terminal = terminal

    def out(self, text: str, *, is_exact: bool = False) -> None:
        """Show text on standard output. The front end escapes an exact one for a real terminal."""
        self._terminal.out(text if is_exact else safe_output(text))

    def err(self, text: str) -> None:
        """Show text on standard error."""
        self._terminal.err(safe_output(text))

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        """Ask the user."""
        return self._terminal.ask(safe_output(prompt), is_secret=is_secret)


@dataclass(frozen=True, slots=True, kw_only=True)
class Session:
    """Who asks, and where he stands."""

    program: str
    user: str
    cwd: str
    environment: Mapping[str, str]
    client: str = ""
    """What the history calls the way that the user came, if that is not `program`."""
    is_terminal: bool = False
    waits: Waits = SILENT
    read_version: Callable[[], str] = lambda: __version__
    """Returns what `paceline --version` prints; only a front end can find the commit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Places:
    """What the ports have to be made for: the command, and the files that stand for the cluster."""

    command: Command
    session: Session
    cib_file: str | None = None
    corosync_conf: str | None = None
    limit_ms: int | None = None
    """What `--wait=N` says."""
    request_timeout_ms: int = 0
    """What `--request-timeout` says; 0 without it."""


PortsMaker = Callable[[Places], Ports]
"""Refuses by InvalidRequestError; InPlaceError passes through `run_words`: nothing was done yet."""


def run_words(
    words: Sequence[str], *, session: Session, terminal: Terminal, make_ports: PortsMaker
) -> int:
    """Run what the words say, show everything on `terminal`, and return the exit status (0 or 1).

    Never raises for what a user or the world got wrong; InvariantError passes through.
    """
    safe = _SafeTerminal(terminal)
    try:
        return _run(words, session, safe, make_ports)
    except UsageError as error:
        return show_usage_error(error, safe, overview(session.program))


def _run(
    words: Sequence[str], session: Session, terminal: _SafeTerminal, make_ports: PortsMaker
) -> int:
    parsed, route = read_words(words)
    given = parsed.options
    if "version" in given:
        terminal.out(_version_text(session, is_full="full" in given))
        return 0
    rest = parsed.words
    wants_help = "help" in given or rest[:1] == ("help",) or _asks_of_area(rest)
    if wants_help and "help" in rest[:2]:
        rest = tuple(word for word in rest[:2] if word != "help") + rest[2:]
    if not rest:
        (terminal.out if wants_help else terminal.err)(overview(session.program) + "\n")
        return 0 if wants_help else 1
    if wants_help:
        terminal.out(f"{help_text(rest, session.program)}\n")
        return 0
    if route is None:
        return show_unknown(rest, session.program, terminal)
    try:
        return _run_command(route, parsed, session, terminal, make_ports)
    except UsageError as error:
        return show_usage_error(error, terminal, usage_of_route(route, session.program))


def _version_text(session: Session, *, is_full: bool) -> str:
    """Return our own release, or as `pcs` that which programs compare, and what it can do."""
    if session.program != "pcs":
        return f"{session.read_version()}\n"
    if not is_full:
        return f"{PCS_RELEASE}\n"
    from paceline.commands.dispatch.capabilities import capabilities_line

    return f"{PCS_RELEASE}\n{capabilities_line()}\n"


def _asks_of_area(words: Sequence[str]) -> bool:
    """Say whether the words are `AREA help [COMMAND]...`, the old way to ask."""
    return words[1:2] == ("help",) and words[0] in AREAS


def _check_options(command: Command, parsed: ParsedWords) -> None:
    """Raise UsageError if an option does not belong to the command."""
    allowed, given = set(own_options(command)), parsed.options
    shortened = [each for each in parsed.typed if each not in given]
    if "f" in given:  # These are implied only for a running cluster.
        allowed -= {"wait", "force"}.difference(command.options)
    alien = sorted(
        _spell(next(filter(name.startswith, shortened), name))
        for name in given
        if name not in allowed
    )
    if alien:
        shown = ", ".join(f"'{spelling}'" for spelling in alien)
        noun = "option" if len(alien) == 1 else "options"
        verb = "is" if len(alien) == 1 else "are"
        raise UsageError(f"Specified {noun} {shown} {verb} not supported in this command")


def _spell(name: str) -> str:
    return f"-{name}" if len(name) == 1 else f"--{name}"


def _run_command(
    route: Route,
    parsed: ParsedWords,
    session: Session,
    terminal: _SafeTerminal,
    make_ports: PortsMaker,
) -> int:
    given = parsed.options
    findings = Findings(is_forced="force" in given)
    for negative in parsed.bare_negatives:
        findings.deprecate(
            "bare-negative",
            f"Using '{negative}' without '--' is deprecated, those parameters will be considered "
            f"position independent options in future {session.program} versions",
        )
    if route.alias is not None and route.alias.replaced_by:
        findings.deprecate(
            "deprecated-command",
            "This command is deprecated and will be removed. Please use "
            f"'{session.program} {route.alias.replaced_by}' instead.",
        )
    told = _Told(findings, terminal, session.program)
    request = _make_request(route, parsed, session, terminal, told)
    has_error = False
    outcome = Outcome()
    last_words: list[str] = []
    try:
        _check_options(route.command, parsed)
        ports = make_ports(_places(route.command, request, session))
        if ports.cib.is_live:
            reads = OwnReads(ports.cib)
            ports = replace(ports, cib=reads, check_not_overtaken=reads.check_not_overtaken)
        if previewed := parsed.previewed:
            from paceline.commands.dispatch.previewed import hold_to_preview  # few commands need it

            # The preview of a command that has JSON output was in that format.
            as_json = ("--json",) * ("json" in own_options(route.command) and "json" not in given)
            words = ("--dry-run", *as_json, *previewed.words)
            dry_run = partial(_run_step, session, make_ports, words, cib=None)
            request, ports = hold_to_preview(request, ports, previewed.code, dry_run)
        ports = replace(
            ports,
            run_command=partial(_run_step, session, partial(_with_store, make_ports, ports.cib)),
            rehearse=_Rehearser(
                outer=request, outer_ports=ports, session=session, make_ports=make_ports
            ),
        )
        outcome = _carry_out(route.command, request, ports)
    except ErrorsHaveOccurredError:
        last_words = [CLOSING_LINE.format(program=session.program)]
        has_error = True
    except InvalidRequestError as error:
        for report in error.reports:
            findings.keep(report)
        has_error = True
    except (UnreachableError, OSError) as error:
        last_words = [with_program(f"Error: {_failure_text(error)}", session.program)]
        has_error = True
    except UsageError:
        told.tell_rest()
        raise
    told.tell_rest()
    if outcome.text:
        form, text = "json" if "json" in given else given.get("output-format"), outcome.text
        is_exact = outcome.is_exact or form == "cmd"
        if has_advice(route.command.words) and not is_exact and form != "json":
            text = with_program(text, session.program)
        terminal.out(text + "\n", is_exact=is_exact)
    for line in last_words:
        terminal.err(line + "\n")
    if outcome.status is not None:
        return outcome.status
    return 1 if has_error or findings.has_errors() else 0


def _with_store(make_ports: PortsMaker, store: CibStore, places: Places) -> Ports:
    """Let a step change the cluster through its command's store, so that both are undone as one."""
    ports = make_ports(places)
    return replace(ports, cib=store) if store.is_live and ports.cib.is_live else ports


def _run_step(
    session: Session,
    make_ports: PortsMaker,
    words: Sequence[str],
    terminal: Terminal,
    cib: CibStore | None,
) -> int:
    """Run a command for another command. It passes the same access check as if it were typed."""

    def ports_for(places: Places) -> Ports:
        # A front end ends the whole process at `limit_ms`, but --wait=N limits only this step.
        ports = make_ports(replace(places, limit_ms=None))
        return ports if cib is None else replace(ports, cib=cib)

    step = replace(session, waits=StepWaits(session.waits))
    return run_words(words, session=step, terminal=terminal, make_ports=ports_for)


@dataclass(slots=True)
class _KeptTerminal:
    """Keeps what a command on a copy prints."""

    out_text: str = ""
    err_text: str = ""

    def out(self, text: str) -> None:
        self.out_text += text

    def err(self, text: str) -> None:
        self.err_text += text

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        raise UsageError("a command in a batch or a configuration file cannot ask for input")


@dataclass(frozen=True, slots=True, kw_only=True)
class _Rehearser:
    """The one way to play a command on a copy: `Ports.rehearse` of the command `outer`."""

    outer: Request
    outer_ports: Ports
    session: Session
    make_ports: PortsMaker
    """Makes the same access check as if the command were typed."""

    def __call__(
        self,
        words: Sequence[str],
        document: bytes,
        *,
        live: CibSnapshot | None = None,
        checks_rights: bool = True,
    ) -> Rehearsal:
        copy, terminal = CibInMemory(document, live), _KeptTerminal()
        findings = Findings(is_forced=False)
        told, route = _Told(findings, terminal, self.session.program), None
        player = self if checks_rights else replace(self, make_ports=lambda _: self.outer_ports)
        try:
            parsed, route = read_words(words)
            if route is None:
                show_unknown(parsed.words or ("",), self.session.program, terminal)
                findings.error("usage", "this is not a command")
            else:
                player._play(route, parsed, copy, terminal, told)
        except UsageError as error:
            told.tell_rest()
            show_usage_error(error, terminal, usage_of_route(route, self.session.program))
            message = error.message or "the command has too few, too many or misplaced arguments"
            findings.error("usage", message, advice=error.hint)
        text, err = terminal.out_text.removesuffix("\n"), terminal.err_text
        return Rehearsal(document=copy.document, text=text, err=err, reports=findings.reports)

    def in_turn(self, commands: Sequence[Sequence[str]], document: bytes) -> list[Rehearsal]:
        from paceline.commands.dispatch.working_copy import play_in_turn  # Few commands need it.

        return play_in_turn(commands, document, self, self.outer_ports)

    def _play(
        self, route: Route, parsed: ParsedWords, copy: CibStore, terminal: Terminal, told: "_Told"
    ) -> None:
        """Run the handler, and print its result and its findings. Raises UsageError."""
        command, given, findings = route.command, parsed.options, told.findings
        is_for_files = command.is_in_place or "f" in given or "corosync_conf" in given
        if "help" in given or parsed.previewed or (copy.is_live and is_for_files):
            raise UsageError("this command cannot be played on a copy of the configuration")
        _check_options(command, parsed)
        findings.is_forced = "force" in given
        request = _make_request(route, parsed, self.session, terminal, told)
        request = replace(request, style=self.outer.style) if "classic" not in given else request
        if self.outer.has("dry-run"):  # Otherwise the real push gives this warning.
            copy = IgnoredWarning(copy, partial(findings.warn, "option-without-effect"))

        def ports_for(places: Places) -> Ports:
            return on_copy(self.make_ports(places), copy, places.command)

        has_failed = True
        try:
            ports = ports_for(replace(_places(command, request, self.session), limit_ms=None))
            ports = replace(
                ports,
                run_command=partial(_run_step, self.session, ports_for),
                rehearse=replace(self, outer=request, outer_ports=ports),
            )
            outcome = _handle(command, request, ports)
            told.progress(outcome.text)
            # `config batch --show` wants the output of a query, whatever its answer is.
            is_shown = copy.is_live and command.right is Right.READ
            has_failed = bool(outcome.status) and not is_shown
        except InvalidRequestError as error:
            for report in error.reports:
                findings.keep(report)
        except (UnreachableError, OSError) as error:
            findings.error("command-failed", _failure_text(error))
        if has_failed and not findings.has_errors():
            findings.error("command-failed", "the command failed")
        told.tell_rest()


def _failure_text(error: UnreachableError | OSError) -> str:
    if not isinstance(error, OSError):
        return str(error)
    where = f"{error.filename}: " if error.filename else ""
    return f"{where}{error.strerror or error}"


def _carry_out(command: Command, request: Request, ports: Ports) -> Outcome:
    """Run the command, with the warnings that any change of the configuration can cause."""
    if ports.cib.is_live:
        timer_ports = TimerPorts(
            read_conf=partial(ports.files.read, ports.corosync_conf_path),
            open_peers=ports.open_peers,
            open_engine_tools=ports.open_engine_tools,
            now_ms=ports.now_ms,
            warn=partial(request.findings.warn, "timers-without-fencing"),
        )
        store = FencingSwitch(ports.cib, timer_ports)
        ports = replace(ports, cib=store, read_before_change=lambda: store.before_change)
    warn = partial(request.findings.warn, "option-without-effect")
    ports = replace(ports, cib=IgnoredWarning(ports.cib, warn))
    if not ports.cib.is_live:
        return _handle(command, request, replace(ports, cib=_keeper(request, ports, ports.cib)))
    warn = partial(request.findings.warn, "design-mistake")
    services = partial(_look_after_services, request, ports)
    watched = DesignWarning(ports.cib, lambda: ports.agents, ports.open_peers, warn, services)
    keeper = _keeper(request, ports, watched)

    def preview(before: CibSnapshot, after: bytes) -> list[str]:
        return [*keeper.preview(before, after), *watched.preview(before, after)]

    try:
        return _handle(command, request, replace(ports, cib=keeper, preview_warnings=preview))
    finally:
        watched.finish()


def _keeper(request: Request, ports: Ports, store: CibStore) -> SecretKeeper:
    return SecretKeeper(
        store,
        is_typed=typed_in(request.arguments),
        open_node=ports.open_node,
        open_peers=ports.open_peers,
        inform=partial(request.findings.inform, "secret-stored"),
        warn=partial(request.findings.warn, "secret-changed"),
    )


_RESTORING = (("config", "undo"), ("config", "checkpoint"), ("config", "restore"))
"""They bring back a service's options as they were, whatever those are."""


def _look_after_services(
    request: Request, ports: Ports, before: CibSnapshot, after: bytes
) -> list[str]:
    """`service add` and `update` prepare and examine the nodes themselves."""
    if SERVICE.encode() not in after or request.words[0] == "service":
        return []
    from paceline.commands.request.service_changes import move_warnings, restore_files  # slow
    from paceline.commands.request.service_parts import part_warnings
    from paceline.services.edited_options import may_have_edits

    if request.words[:2] not in _RESTORING and may_have_edits(before.document, after):
        resolve_name("paceline.commands.service.edited:check_edits")(request, ports, before, after)
    try:
        if not request.has("dry-run"):
            restore_files(request, ports, before.document, after)
        parts = part_warnings(request.program, before.document, after)
        return [*parts, *move_warnings(request, ports, before, after)]
    except InvalidRequestError:  # A damaged configuration may be replaced.
        return []


def _handle(command: Command, request: Request, ports: Ports) -> Outcome:
    """Call the handler, and wait where that is asked of a command that does not do so itself."""
    if not request.has("wait") or "wait" in command.options:
        return command.handler(request, ports)
    from paceline.commands.request.waiting import check_wait, wait_if_asked  # few ask for it

    check_wait(request, ports)
    outcome = command.handler(request, ports)
    if not request.findings.has_errors():
        wait_if_asked(request, ports)
    return outcome


def _make_request(
    route: Route,
    parsed: ParsedWords,
    session: Session,
    terminal: Terminal,
    told: "_Told",
) -> Request:
    given = parsed.options
    is_classic = "classic" in given or session.environment.get("PACELINE_STYLE") == "classic"
    return Request(
        program=session.program,
        words=route.words,
        arguments=route.arguments,
        options=dict(given),
        bare_options=parsed.bare,
        findings=told.findings,
        style=Style.CLASSIC if is_classic else Style.TODAY,
        user=session.user,
        cwd=session.cwd,
        environment=session.environment,
        is_terminal=session.is_terminal,
        waits=session.waits,
        progress=lambda text: told.progress(with_program(text, session.program)),
        ask=lambda prompt, is_secret: terminal.ask(prompt, is_secret=is_secret),
    )


def _places(command: Command, request: Request, session: Session) -> Places:
    given, limit_ms = request.options, None
    with suppress(ValueError):  # none, or one that the command refuses
        limit_ms = parse_duration_ms(given.get("wait", ""))
    return Places(
        command=command,
        session=session,
        cib_file=given.get("f"),
        corosync_conf=given.get("corosync_conf"),
        limit_ms=limit_ms,
        request_timeout_ms=request_timeout_ms(request),
    )


class _Told:
    """What of the findings was shown: warnings before the progress that follows, errors last."""

    def __init__(self, findings: Findings, terminal: Terminal, program: str) -> None:
        """Begin with nothing told."""
        self.findings = findings
        self._program = program
        self._terminal = terminal
        self._told: set[int] = set()

    def progress(self, text: str) -> None:
        """Show how far the command has come, after what was to be known before.

        Without text, only what was to be known.
        """
        self._tell(lambda report: report.severity is not Severity.ERROR)
        if text:
            self._terminal.out(text + "\n")

    def tell_rest(self) -> None:
        """Show everything that is not shown yet."""
        self._tell(lambda _report: True)

    def _tell(self, is_wanted: Callable[[Report], bool]) -> None:
        for number, report in enumerate(self.findings.reports):
            if number not in self._told and is_wanted(report):
                self._told.add(number)
                text = with_program(render_report(report), self._program)
                self._terminal.err(text + "\n")
