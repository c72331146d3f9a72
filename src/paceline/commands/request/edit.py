"""Change the configuration: read, change, check, push; again where it moved meanwhile."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from paceline.cib.diff.preserve import (
    NOTHING_BROUGHT,
    Brought,
    changes_comments,
    count_up,
    with_comments,
)
from paceline.cib.edit.temporary import edit_around
from paceline.cib.parse.legacy_syntax import raise_schema
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.cib.validate import find_errors, new_errors
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import cluster_of, timings_of
from paceline.model.errors import refusal
from paceline.model.rights import ENABLE
from paceline.ports.cib_store import CibSnapshot, VersionMovedError

if TYPE_CHECKING:
    from paceline.foresight.dry_run import Forecast

ATTEMPTS_MAX = 10
"""How often a change is begun again because somebody else was faster."""

Change = Callable[[Element], str]
"""Edits the tree and returns text for the user."""


def read_cib(ports: Ports) -> Element:
    """Return the configuration as a tree. Raises UnreachableError, InvalidRequestError."""
    return parse_cib(ports.cib.read().document)


def edit_cib(
    request: Request,
    ports: Ports,
    change: Change,
    brought: Brought = NOTHING_BROUGHT,
    *,
    stored: Element | None = None,
    first: Change | None = None,
    then: Change | None = None,
    sees_temporary: bool = False,
) -> str:
    """Let `change` edit the configuration and push the result; return what `change` returned.

    Nothing is pushed when an error was found, or when nothing was changed. `stored` is an earlier
    configuration that `change` brings back: its errors are only warned about.

    `first` and `then` are the edits that the command makes before and after this one, each time
    waiting for the cluster. They are not made here; `--dry-run` includes them in its forecast.

    The temporary changes of running commands are hidden from `change`, unless it `sees_temporary`.
    Raises InvalidRequestError, UnreachableError.
    """
    for _attempt in range(ATTEMPTS_MAX):
        kept = request.findings.reports
        snapshot = ports.cib.read()
        root = parse_cib(snapshot.document)
        before = serialize(root)
        text = change(root) if sees_temporary else edit_around(root, change)
        request.findings.stop_if_errors()
        after = serialize(root)
        if after == before and not changes_comments(root, snapshot.document, brought):
            return text
        if upgraded := raise_schema(root):
            tell_upgrade(request, upgraded)
            after = serialize(root)
        is_forced = _check_valid(request, before, root, stored) or request.is_forced
        if ports.cib.is_live:
            is_forced |= check_own_values(request, before, after, is_restored=stored is not None)
        if request.has("dry-run"):
            preview(request, ports, snapshot, after, first=first, then=then)
            return text
        if not ports.cib.is_live:
            count_up(root, before)
        try:
            document = with_comments(root, snapshot.document, brought)
            _push(request, ports, document, snapshot.version, is_forced=is_forced)
        except VersionMovedError:
            request.findings.clear()
            for report in kept:
                request.findings.keep(report)
            continue
        return text
    raise refusal(
        "version-moved",
        f"the configuration was changed by others {ATTEMPTS_MAX} times while this "
        "change was being made; nothing was changed, try again",
    )


def preview(
    request: Request,
    ports: Ports,
    snapshot: CibSnapshot,
    after: bytes,
    *,
    first: Change | None = None,
    then: Change | None = None,
) -> None:
    """Show for `--dry-run` what a push of `after` would change, and what the cluster would do."""
    check_may_push(ports, snapshot, after)
    before = serialize(parse_cib(snapshot.document))
    request.progress(_difference(before, after))
    steps = [_edited(before, first), parse_cib(after), _edited(after, then)]
    _show_what_follows(request, ports, snapshot, [s for s in steps if s is not None])


def check_own_values(
    request: Request, before: bytes, after: bytes, *, is_restored: bool = False
) -> bool:
    """Refuse new invalid values of Paceline's own names, as the daemon would without `--force`.

    Say whether there are any. Those that a restore brings back are only warned about.
    """
    if b'name="paceline-' not in after:
        return False
    from paceline.cib.access.own_values import new_invalid_values  # slow to load
    from paceline.cib.parse.document import read_configuration

    found = new_invalid_values(before, read_configuration(after))
    for message in found:
        if is_restored:
            request.findings.warn("invalid-value", f"Restored with an error: {message}")
        else:
            request.findings.error("invalid-value", message, is_forceable=True)
    request.findings.stop_if_errors()
    return bool(found)


def check_permitted(ports: Ports, change: Callable[[Element], object]) -> None:
    """Raise InvalidRequestError if the user may not make a change; nothing is changed.

    A command with several steps asks this of its last one before it takes the first.
    """
    snapshot = ports.cib.read()
    if ENABLE in snapshot.document:
        root = parse_cib(snapshot.document)
        change(root)
        check_may_push(ports, snapshot, serialize(root))


def check_may_push(ports: Ports, snapshot: CibSnapshot, document: bytes) -> None:
    """Raise InvalidRequestError if the user may not replace the configuration by this one."""
    if not ports.cib.is_live or not (snapshot.is_partial or ENABLE in snapshot.document):
        return
    answer = ports.daemon.try_configure(document, based_on=snapshot.version)
    if answer.is_denied:
        raise refusal("not-permitted", f"Unable to update cib\n{answer.message}")


def keep_records(request: Request, root: Element, running: Element) -> None:
    """Give a configuration the live records of the one that it replaces; report a difference."""
    from paceline.cib.edit.live_records import keep_live_records  # Few commands need these.
    from paceline.services.database_mode import keep_waiting_commits

    for name in keep_waiting_commits(root, running):
        request.findings.inform(
            "mode-kept",
            f"This configuration names no mode for {name}, which means adaptive since release "
            f"0.8.0. To change that: {request.program} service update {name} --mode MODE",
        )
    message = keep_live_records(root, running)
    if message and all(each.message != message for each in request.findings.reports):
        request.findings.inform("live-records-kept", message)


def tell_upgrade(request: Request, changes: tuple[str, ...]) -> None:
    """Say what an upgrade of the configuration has changed."""
    for text in changes:
        request.findings.inform("upgraded", text)


def _check_valid(request: Request, before: bytes, root: Element, stored: Element | None) -> bool:
    """Refuse a change that adds errors; say whether it brings back errors that `stored` has.

    `--force` does not help: what is not valid nobody can carry out.
    """
    found = new_errors(parse_cib(before), root) if find_errors(root) else ()
    old = {each.message for each in find_errors(stored)} if found and stored is not None else set()
    for report in found:
        if report.message in old:
            request.findings.warn(report.code, f"Restored with an error: {report.message}")
        else:
            message = f"Unable to update cib\n{report.message}"
            request.findings.error(report.code, message, advice=report.advice)
    request.findings.stop_if_errors()
    return bool(found)


def _difference(before: bytes, after: bytes) -> str:
    """Return what would change in the configuration, as lines taken away and added."""
    from paceline.cib.access.shown_changes import shown_difference  # Few commands need it.

    return shown_difference(before, after)


def _edited(document: bytes, change: Change | None) -> Element | None:
    if change is None:
        return None
    root = parse_cib(document)
    change(root)
    return root


def forecast_of(ports: Ports, read: CibSnapshot, steps: Sequence[Element]) -> "Forecast | None":
    """Return what the cluster would do if it got these configurations, one after the other."""
    from paceline.cib.parse.document import read_configuration
    from paceline.foresight.dry_run import configure, forecast  # the scheduler loads slowly

    changes = [configure(read_configuration(root)) for root in steps]
    return forecast(cluster_of(read, ports.now_ms()), changes, timings_of(ports))


def _show_what_follows(
    request: Request, ports: Ports, read: CibSnapshot, steps: Sequence[Element]
) -> None:
    from paceline.foresight.dry_run import forecast_lines  # the scheduler loads slowly

    request.progress("\n".join(forecast_lines(forecast_of(ports, read, steps))))
    for text in ports.preview_warnings(read, serialize(steps[-1])):
        request.findings.warn("design-mistake", text)


def _push(
    request: Request, ports: Ports, document: bytes, based_on: str, *, is_forced: bool
) -> None:
    """Push, and tell the user if the change is not yet safe."""
    outcome = ports.cib.push(document, based_on=based_on, is_forced=is_forced)
    if not outcome.is_safe:
        request.findings.warn(
            "not-yet-safe",
            "The change is accepted, but not yet safe: it could be lost if the nodes that have "
            f"stored it fail. It waits for {outcome.waits_for or 'more nodes'}.",
        )
