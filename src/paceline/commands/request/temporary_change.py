"""Make a change that lasts for one block of a command.

The command ends it however the block is left. If it cannot, because it is killed or loses its
node, the cluster does (`daemon.abandoned_changes`).
"""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from paceline.cib.edit.temporary import end_changes
from paceline.cib.tree import Element, parse_cib
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import Change, edit_cib
from paceline.commands.request.unfenced import (
    ClusterPorts,
    check_can_finish,
    configuring,
    may_need_fencing,
)
from paceline.commands.request.waiting import wait_limit_ms
from paceline.model.errors import InvalidRequestError, PacelineError, UnreachableError
from paceline.model.findings import Findings
from paceline.model.temporary_change import DRY_RUN, Owner, Purpose, TemporaryChange, spelled
from paceline.ports.daemon import Daemon
from paceline.ports.interrupts import Interrupts
from paceline.ports.waits import Waits

Naming = Callable[[str], TemporaryChange]
"""Returns the change for one subject."""


class Temporary(NamedTuple):
    """A change that must not outlast its command. Those that overlap need different purposes."""

    purpose: Purpose
    what: str
    """Names the change in a sentence, such as "the temporary stop of db"."""
    add: Callable[[Element, Naming], object]
    """Adds its elements, with the functions of `cib.edit.temporary`."""

    def begin(self, owner: Owner, root: Element) -> str:
        """Make the change in a configuration."""
        self.add(root, lambda subject: TemporaryChange(self.purpose, subject, owner))
        return ""

    def end(self, owner: Owner, root: Element) -> str:
        """Remove what `begin` has added, and nothing else."""
        stored = owner._replace(node=spelled(owner.node))
        end_changes(root, lambda each: (each.purpose, each.owner) == (self.purpose, stored))
        return ""

    def planned(self) -> tuple[Change, Change]:
        """Return the edits that begin and end the change, for a forecast."""
        return partial(self.begin, DRY_RUN), partial(self.end, DRY_RUN)


def check_can_end(ports: ClusterPorts, waits: Waits, change: Temporary, limit_ms: int) -> None:
    """Raise InvalidRequestError if the change, or the way back, needs a fencing that has failed."""
    if not may_need_fencing(read := ports.cib.read()):
        return
    subjects: list[str] = []

    def naming(subject: str) -> TemporaryChange:
        subjects.append(subject)
        return TemporaryChange(change.purpose, subject, DRY_RUN)

    change.add(changed := parse_cib(read.document), naming)
    steps = [configuring(changed)]
    if change.purpose not in (Purpose.DELETE, Purpose.COLD):  # These end with their resource.
        steps.append(configuring(parse_cib(read.document)))
    check_can_finish(ports, waits, steps, subjects, limit_ms=limit_ms)


def find_owner(daemon: Daemon) -> Owner:
    """Return this process as the daemon sees it. Raises UnreachableError."""
    said = daemon.identify()
    if not said.stamp:
        raise UnreachableError(f"the daemon cannot identify this command: {said.message}")
    return Owner(said.node, said.pid, said.stamp)


def temporarily(
    request: Request, ports: Ports, change: Temporary, *, outlasts_block: bool = False
) -> AbstractContextManager[None]:
    """Keep a change in place during the block, for a pcs command. See `keeping`."""

    def edit(step: Change) -> None:
        # An error that the block has reported must not keep the change from being ended.
        own = Findings(is_forced=request.is_forced)
        try:
            edit_cib(replace(request, findings=own), ports, step, sees_temporary=True)
        finally:
            for report in own.reports:
                request.findings.keep(report)

    def begin(step: Change) -> None:
        edit_cib(request, ports, step, sees_temporary=True)

    kept = request.findings.reports
    check_can_end(ports, request.waits, change, wait_limit_ms(request))
    request.findings.clear()  # The real edit reports the same as its trial.
    for report in kept:
        request.findings.keep(report)
    return keeping(
        change,
        find_owner(ports.daemon),
        Editor(begin=begin, end=edit, interrupts=ports.interrupts, warn=warning_at_once(request)),
        outlasts_block=outlasts_block,
    )


class Editor(NamedTuple):
    """How a command or a tool submits the two edits, and warns its user."""

    begin: Callable[[Change], object]
    end: Callable[[Change], object]
    interrupts: Interrupts
    warn: Callable[[str], None]


@contextmanager
def keeping(
    change: Temporary, owner: Owner, editor: Editor, *, outlasts_block: bool = False
) -> Iterator[None]:
    """Keep a change in place during the block. Only the block can be interrupted.

    With `outlasts_block` it stays after a block that succeeds, until the command deletes its
    resource or exits.
    """
    with editor.interrupts.deferred():
        try:
            editor.begin(partial(change.begin, owner))
        except InvalidRequestError:
            raise  # It was refused, so there is nothing to undo.
        except (PacelineError, OSError):
            _end(change, owner, editor)
            raise
        try:
            with editor.interrupts.allowed():
                yield
        except BaseException as error:
            _end(change, owner, editor)
            if isinstance(error, KeyboardInterrupt):
                with suppress(OSError):  # The user may be gone.
                    editor.warn(f"The command was interrupted, and {change.what} was undone.")
            raise
        if not outlasts_block:
            _end(change, owner, editor)


def warning_at_once(request: Request) -> Callable[[str], None]:
    """Return a `warn` for a pcs command. It prints at once, because a signal may be pending."""

    def warn(text: str) -> None:
        request.findings.warn("temporary-change", text)
        request.progress("")

    return warn


def _end(change: Temporary, owner: Owner, editor: Editor) -> None:
    try:
        editor.end(partial(change.end, owner))
    except PacelineError:
        with suppress(OSError):
            editor.warn(
                f"Could not undo {change.what}. The cluster undoes it as soon as it accepts "
                "changes again."
            )
        raise
