"""How low-level tools change the configuration: read, change, check, put back if nobody was faster.

What reads XML is loaded when a change is made: most calls of most tools only ask.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING

from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.durability import check_durable
from paceline.commands.tools.exit_statuses import EXIT_CONFIGURATION
from paceline.commands.tools.options import ToolError
from paceline.model.values.numbers import clamped_int
from paceline.ports.cib_store import VersionMovedError

if TYPE_CHECKING:
    from paceline.cib.diff.preserve import Brought
    from paceline.cib.tree import Element
    from paceline.ports.cib_store import CibSnapshot

ATTEMPTS_MAX = 10
NOT_CONFORMING = "Call failed: Update does not conform to the configured schema"


def edit(
    ports: ToolPorts,
    change: "Callable[[Element], str]",
    brought: "Brought | None" = None,
    *,
    sees_temporary: bool = False,
) -> str:
    """Change the configuration, again where it moved meanwhile; return what `change` returned.

    The temporary changes of running commands are hidden from `change`, unless it `sees_temporary`.
    Raises ToolError where the change brings a new error into the configuration, or does not become
    durable.
    """
    from paceline.cib.diff.preserve import (
        NOTHING_BROUGHT,
        changes_comments,
        count_up,
        with_comments,
    )
    from paceline.cib.edit.temporary import edit_around
    from paceline.cib.parse.legacy_syntax import raise_schema
    from paceline.cib.tree import parse_cib, serialize

    brought = brought or NOTHING_BROUGHT
    store = ports.whole_cib or ports.cib
    for _attempt in range(ATTEMPTS_MAX):
        snapshot = store.read()
        root = parse_cib(snapshot.document)
        before = serialize(root)
        text = change(root) if sees_temporary else edit_around(root, change)
        is_same = serialize(root) == before and not changes_comments(
            root, snapshot.document, brought
        )
        # A repeated call must not succeed merely because the first one is still pending.
        if is_same and not snapshot.is_pending:
            return text
        upgraded = raise_schema(root)
        check_valid(before, root, is_live=store.is_live)
        if not store.is_live:
            count_up(root, before)
        document = with_comments(root, snapshot.document, brought)
        if store.is_live:
            check_service_options(ports, snapshot, document, warns=brought.replaces)
        try:
            outcome = store.push(document, based_on=snapshot.version)
        except VersionMovedError:
            continue
        for line in upgraded:
            ports.write_err(line)
        check_durable(outcome, ports)
        return text
    raise ToolError(
        "other clients kept changing the configuration, so nothing was changed; try again"
    )


def check_service_options(
    ports: ToolPorts, read: "CibSnapshot", after: bytes, *, warns: bool
) -> None:
    """Refuse an edit of a service's options that would not work. A replacement may be a restore."""
    from paceline.cib.options.service_meta import OPTIONS

    if read.is_partial or OPTIONS.encode() not in after:
        return
    from paceline.cib.parse.document import read_configuration
    from paceline.services.edited_options import find_edits, find_faults, may_have_edits

    if not may_have_edits(read.document, after):
        return
    edits = find_edits(read_configuration(read.document), read_configuration(after))
    for fault in (x for each in edits for x in find_faults(each)):
        if not (warns or fault.is_warning):
            raise ToolError(f"{fault.message}\n{fault.advice}", EXIT_CONFIGURATION)
        ports.write_err(f"warning: {fault.message}\n{fault.advice}")


def keeping_records(
    ports: ToolPorts, change: "Callable[[Element], str]"
) -> "Callable[[Element], str]":
    """Return a change that does the same, and leaves a running cluster's live records alone."""
    from copy import deepcopy

    from paceline.cib.edit.live_records import keep_live_records

    def guarded(root: "Element") -> str:
        running = deepcopy(root)
        text = change(root)
        if message := keep_live_records(root, running):
            ports.write_err(message)
        return text

    return guarded if ports.cib.is_live else change


def version_of_cib(root: "Element") -> tuple[int, ...]:
    """Return admin_epoch, epoch and num_updates; what is no number counts as 0."""
    texts = (root.get(name, "0") for name in ("admin_epoch", "epoch", "num_updates"))
    return tuple(clamped_int(text) if text.isdecimal() else 0 for text in texts)


def check_valid(before: bytes, after: "Element", *, is_live: bool) -> None:
    """Raise ToolError for every error that the change brings into the configuration.

    A file can turn this off with `validate-with="none"`; a running cluster cannot.
    """
    if not is_live and after.get("validate-with") == "none":
        return
    from paceline.cib.tree import parse_cib
    from paceline.cib.validate import new_errors

    found = new_errors(parse_cib(before), after)
    if found:
        problems = "\n".join(each.message for each in found)
        raise ToolError(f"{NOT_CONFORMING}\n{problems}", EXIT_CONFIGURATION, is_bare=True)
