"""Preview or apply a whole new configuration as one change: for `config batch` and `config undo`.

Running resources that the change deletes are stopped first, as `resource delete` does it. That
is a change of its own, which is taken back if the rest cannot be applied.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, field, replace

import msgspec
from msgspec import Struct

from paceline.cib.access.masking import find_secrets, secrets_of_document
from paceline.cib.diff.carry_over import carry_over
from paceline.cib.edit.resources import find_resource
from paceline.cib.edit.temporary import hide_temporary
from paceline.cib.tree import Element, get_configuration, get_section, parse_cib, remove, serialize
from paceline.commands.config.epochs import Conflict, epoch_of, parse_epoch
from paceline.commands.request.contract import Outcome, Ports, Request
from paceline.commands.request.deleting import stop_before_deletion
from paceline.commands.request.edit import check_may_push, edit_cib, forecast_of
from paceline.commands.request.output_format import wants_json
from paceline.commands.request.places import places_of, states_in
from paceline.commands.request.secret_change import find_change
from paceline.commands.request.secret_keeper import typed_in
from paceline.commands.request.temporary_change import Naming, temporarily
from paceline.commands.request.unfenced import check_can_finish, configuring
from paceline.commands.request.waiting import (
    check_wait,
    is_stopped,
    wait_for_resources,
    wait_if_asked,
    wait_limit_ms,
)
from paceline.commands.resource.meta import disable_wholly
from paceline.display.changes import change_details
from paceline.history.changes import ParsedVersion, change_between
from paceline.model.config_change import ChangedThing, ConfigChange
from paceline.model.errors import InvalidRequestError, PacelineError, refusal
from paceline.model.reports import Report, has_errors
from paceline.model.secrecy.masking import Secrets
from paceline.ports.cib_store import CibSnapshot

OPTIONS = ("dry-run", "if-epoch=<epoch>", "force", "wait", "output-format=text|json")


class Played(Struct, frozen=True, kw_only=True):
    """One command of a batch, with its secrets masked, and what it reported."""

    line: str
    reports: tuple[Report, ...] = ()


@dataclass(slots=True, kw_only=True)
class Proposal:
    """The configuration that a command wants, and what speaks against it."""

    document: bytes
    deleted: set[str] = field(default_factory=set)
    """The resources that are deleted, even if they are then created again."""
    detached: set[str] = field(default_factory=set)
    """What other commands remove or take out of a group. That is done before anything is stopped,
    so that resources which no longer depend on a deleted one keep running."""
    commands: list[Played] = field(default_factory=list)
    conflicts: list[Conflict] = field(default_factory=list)
    secrets: list[str] = field(default_factory=list)
    """Those that may be in no configuration, because their command failed."""
    if_unchanged: str = ""
    """What to say if `document` does not differ from the live configuration."""


class Result(Struct, kw_only=True):
    """The JSON output. `epoch` is the one before the change; it made the `epochs`."""

    epoch: int
    commands: tuple[Played, ...] = ()
    conflicts: tuple[Conflict, ...] = ()
    differences: tuple[ChangedThing, ...] = ()
    stopped_first: tuple[str, ...] = ()
    forecast: tuple[str, ...] = ()
    reports: tuple[Report, ...] = ()
    epochs: tuple[int, ...] = ()


def deleted_resources(before: Element, after: Element) -> set[str]:
    """Return the primitives and bundles that a change removes. A group alone runs nothing."""
    old, new = (
        {each.get("id", "") for each in get_configuration(root).iter("primitive", "bundle")}
        for root in (before, after)
    )
    return old - new


def detached_parts(before: Element, after: Element) -> set[str]:
    """Return the order and colocation constraints that go, and the members that leave a group."""
    old, new = ({each.get("id", "") for each in _ties(root)} for root in (before, after))
    return old - new


def _ties(root: Element) -> list[Element]:
    configuration = get_configuration(root)
    members = configuration.findall("resources/group/primitive")
    return [*configuration.iter("rsc_order", "rsc_colocation"), *members]


def carry_out(
    request: Request, ports: Ports, propose: Callable[[CibSnapshot], Proposal]
) -> Outcome:
    """Show the change that `propose` makes of the live configuration; apply it unless --dry-run."""
    is_json = wants_json(request)
    check_wait(request, ports)
    read = ports.cib.read()
    before = ParsedVersion(read.document)
    result, secrets = Result(epoch=epoch_of(before.root)), Secrets()
    if_unchanged = ""
    try:
        _check_epoch(request, result.epoch)
        proposal = propose(read)
        after, if_unchanged = ParsedVersion(proposal.document), proposal.if_unchanged
        more = (*proposal.secrets, *secrets_of_document(before.root))
        secrets = find_secrets(after.root, more=more)
        result.commands = tuple(
            Played(line=each.line, reports=_masked(each.reports, secrets))
            for each in proposal.commands
        )
        result.conflicts = tuple(proposal.conflicts)
        if not any(has_errors(each.reports) for each in result.commands):
            if before.things != after.things:
                check_may_push(ports, read, proposal.document)
            result.differences = change_between(before, after).things
            result.stopped_first = _running(ports, read, proposal.deleted)
        if not is_json:
            _tell(request, result)
        stopping = _stopping(before.root, result.stopped_first, proposal.detached)
        if result.differences and request.has("dry-run"):
            _foresee(request, ports, read, [*stopping, after.root], result)
        elif result.differences and not result.conflicts:
            _apply(request, ports, [before.root, *stopping, after.root], result)
    except InvalidRequestError as error:
        for report in _masked(error.reports, secrets):
            request.findings.keep(report)
    if result.epochs and not request.findings.has_errors():
        wait_if_asked(replace(request, arguments=()), ports)
    if not is_json:
        return Outcome(text=_closing_text(request, result, if_unchanged))
    result.reports = _masked(request.findings.reports, secrets)
    is_refused = result.conflicts or any(has_errors(each.reports) for each in result.commands)
    return Outcome(text=msgspec.json.encode(result).decode(), status=1 if is_refused else None)


def _masked(reports: Sequence[Report], secrets: Secrets) -> tuple[Report, ...]:
    return tuple(
        msgspec.structs.replace(secrets.mask_record(each), code=each.code) for each in reports
    )


def _check_epoch(request: Request, epoch: int) -> None:
    wanted = request.value("if-epoch")
    if wanted is not None and parse_epoch(wanted) != epoch:
        raise refusal(
            "epoch-moved",
            f"the configuration has changed since the preview (its epoch is {epoch}, not "
            f"{wanted}); nothing was changed",
        )


def _running(ports: Ports, read: CibSnapshot, names: set[str]) -> tuple[str, ...]:
    states = states_in(read, ports.now_ms(), sorted(names))
    return tuple(name for name, each in zip(sorted(names), states, strict=True) if places_of(each))


def _stopping(root: Element, names: Sequence[str], detached: set[str]) -> list[Element]:
    """Return the configuration that stops these resources; none if there is nothing to stop."""
    if not names:
        return []
    root = deepcopy(root)
    for tie in _ties(root):
        if tie.get("id") not in detached:
            continue
        if tie.tag != "primitive":
            remove(tie)
        elif tie.get("id") in names and len(tie.findall("../primitive")) > 1:
            get_section(root, "resources").append(tie)
    for name in names:
        if (element := find_resource(root, name)) is not None:
            disable_wholly(root, element)
    return [root]


def _tell(request: Request, result: Result) -> None:
    for played in result.commands:
        request.progress(f"+ {played.line}")
        for report in played.reports:
            request.findings.keep(report)
    for conflict in result.conflicts:
        line = "" if conflict.command is None else f"'{result.commands[conflict.command].line}'"
        message = f"{line or 'this'} would overwrite a later change. {conflict.message}"
        request.findings.error("conflict", message)
    request.progress("\n".join(change_details(ConfigChange(time_ms=0, things=result.differences))))
    if result.stopped_first:
        request.progress(f"Stopped before they are deleted: {', '.join(result.stopped_first)}")


def _closing_text(request: Request, result: Result, if_unchanged: str) -> str:
    if request.findings.has_errors() or result.forecast:
        return "\n".join(result.forecast)
    if not result.differences:
        return if_unchanged or "No differences."
    epochs = " ".join(map(str, result.epochs))
    return f"To undo this change:  {request.program} config undo {epochs}" if epochs else ""


def _foresee(
    request: Request, ports: Ports, read: CibSnapshot, steps: Sequence[Element], result: Result
) -> None:
    if request.has("no-forecast"):
        return
    from paceline.foresight.dry_run import forecast_lines  # the scheduler loads slowly

    result.forecast = tuple(forecast_lines(forecast_of(ports, read, steps)))
    for text in ports.preview_warnings(read, serialize(steps[-1])):
        request.findings.warn("design-mistake", text)


def _apply(request: Request, ports: Ports, steps: Sequence[Element], result: Result) -> None:
    before, disabled, after = steps[0], steps[-2], steps[-1]
    if not result.stopped_first:
        result.epochs = _push(request, ports, before, after, is_first=True)
        return
    (only_stopped,) = _stopping(before, result.stopped_first, set())
    if _configuration(disabled) == _configuration(only_stopped):
        stop, made = stop_before_deletion(result.stopped_first), list[int]()

        def add(root: Element, naming: Naming) -> None:
            _check_epoch(request, epoch_of(root))
            stop.add(root, naming)
            made[:] = [epoch_of(root) + 1]

        with temporarily(request, ports, stop._replace(add=add)):
            _wait_until_stopped(request, ports, result.stopped_first)
            result.epochs = (*made, *_push(request, ports, before, after))
        return
    check_can_finish(ports, request.waits, [configuring(disabled)], result.stopped_first)
    # Constraints or groups go first. If the command dies, nothing may start again without them.
    with ports.interrupts.deferred():
        first = _push(request, ports, before, disabled, is_first=True)
        try:
            with ports.interrupts.allowed():
                _wait_until_stopped(request, ports, result.stopped_first)
            result.epochs = (*first, *_push(request, ports, disabled, after))
        except (InvalidRequestError, KeyboardInterrupt):
            _enable_again(request, ports, disabled, before)
            raise


def _wait_until_stopped(request: Request, ports: Ports, names: Sequence[str]) -> None:
    answer = wait_for_resources(request, ports, wait_limit_ms(request), names, is_stopped)
    if not answer.is_ok:
        raise refusal(
            "not-stopped",
            f"Unable to stop {', '.join(names)} before deleting: {answer.message}. The change "
            "was not applied",
        )


def _enable_again(request: Request, ports: Ports, disabled: Element, before: Element) -> None:
    with suppress(PacelineError):
        _push(request, ports, disabled, before)
        return
    message = "The resources that were to be deleted may still be disabled; check the status."
    request.findings.warn("still-disabled", message)


def _push(
    request: Request, ports: Ports, old: Element, new: Element, *, is_first: bool = False
) -> tuple[int, ...]:
    """Make the change from `old` to `new`, and return the epoch that it made, if any.

    What others changed in the meantime is kept. Raises InvalidRequestError if that is impossible.
    """
    made: list[int] = []
    old, new = deepcopy(old), deepcopy(new)
    for each in (old, new):
        hide_temporary(each)

    def change(root: Element) -> str:
        if is_first:
            _check_epoch(request, epoch_of(root))
        was, merged = _configuration(root), deepcopy(new)
        if was != _configuration(old):
            merged, conflicts = carry_over(root, old, new)
            if names := sorted({" ".join(each.thing).strip() for each in conflicts}):
                message = f"someone else changed {', '.join(names)} in the meantime"
                raise refusal("conflict", f"{message}; the change was not applied")
        before = serialize(root)
        root.replace(get_configuration(root), get_configuration(merged))
        # A new value of a secret is stored on the nodes, and makes no epoch.
        secret = find_change(before, serialize(root), typed_in(request.arguments))
        stored = root if secret is None else parse_cib(secret.document)
        made[:] = [epoch_of(root) + 1] if _configuration(stored) != was else []
        return ""

    edit_cib(request, ports, change, stored=new)
    return tuple(made)


def _configuration(root: Element) -> bytes:
    return serialize(deepcopy(get_configuration(root))).strip()
