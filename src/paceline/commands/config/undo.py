"""`config undo`: revert what one command did to the configuration, and keep later changes."""

from collections.abc import Collection
from copy import deepcopy
from functools import partial

from paceline.cib.diff.carry_over import carry_over, differing, settings_of
from paceline.cib.edit.live_records import undo_target
from paceline.cib.edit.temporary import hide_temporary
from paceline.cib.options.node_attributes import PROMOTION_SCORE
from paceline.cib.tree import Element, nodes, serialize
from paceline.cib.validate import new_errors
from paceline.commands.config.epochs import Conflict, Epochs, epoch_of, parse_epoch
from paceline.commands.config.proposal import OPTIONS, Proposal, carry_out, deleted_resources
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.ports.cib_store import CibSnapshot

SKIPPED_MAX = 50


def undo(request: Request, ports: Ports) -> Outcome:
    """Revert changes: `config undo [EPOCH]...`."""
    wanted = {parse_epoch(each) for each in request.arguments}
    return carry_out(request, ports, partial(_revert, ports, wanted))


def _revert(ports: Ports, wanted: Collection[int], read: CibSnapshot) -> Proposal:
    epochs = Epochs(ports, read.document)
    root = live = epochs.live.root
    whole = {
        one for each in wanted or [_last_by_a_user(epochs)] for one in epochs.of_same_command(each)
    }
    kept = ""
    for epoch in sorted(whole, reverse=True):
        after, before = epochs.find(epoch), epochs.find(epoch - 1)
        if after is None or before is None:
            message = f"cannot undo change {epoch}: this node has no checkpoints of it"
            raise refusal("checkpoint-unknown", message)
        if _members(before.root) != _members(after.root):
            message = f"cannot undo change {epoch}: it added or removed a node"
            raise refusal("node-change", message, advice="  use 'pcs cluster node add|remove'")
        old, new = _lasting(before.root), _lasting(after.root)
        if _changes_only_records(old, new):
            kept = f"Nothing to undo: change {epoch} only records the cluster's present state."
        elif settings_of(old) == settings_of(new) and before.things != after.things:
            kept = f"Nothing to undo: change {epoch} only began or ended a temporary change."
        root, blocking = carry_over(root, new, undo_target(old, new))
        if blocking:
            names = ", ".join(sorted({" ".join(each.thing).strip() for each in blocking}))
            moved = Conflict(message=f"A later change has moved or replaced {names}.")
            conflicts = epochs.conflicts(epoch, blocking) or [moved]
            return Proposal(document=read.document, conflicts=conflicts)
    if errors := new_errors(live, root):
        why = "; ".join(each.message for each in errors)
        raise refusal("undo-invalid", f"cannot undo: a later change depends on this one ({why})")
    no_effect = (
        f"Nothing to undo: the changes with the epochs {', '.join(map(str, sorted(whole)))} cancel "
        f"each other out. To undo the change before them:  pcs config undo {min(whole) - 1}"
    )
    return Proposal(
        document=serialize(root),
        deleted=deleted_resources(live, root),
        if_unchanged=no_effect if len(whole) > 1 else kept,
    )


def _last_by_a_user(epochs: Epochs) -> int:
    """Return the newest epoch that changed more than live records."""
    newest = epoch_of(epochs.live.root)
    for epoch in range(newest, max(0, newest - SKIPPED_MAX), -1):
        after, before = epochs.find(epoch), epochs.find(epoch - 1)
        if after is None or before is None:
            return epoch
        if not _changes_only_records(_lasting(before.root), _lasting(after.root)):
            return epoch
    return newest


def _lasting(root: Element) -> Element:
    """Return a version without its temporary changes, which only their commands begin and end."""
    root = deepcopy(root)
    hide_temporary(root)
    return root


def _changes_only_records(before: Element, after: Element) -> bool:
    """A promotion score counts even if its resource has been deleted."""
    new = settings_of(after)
    return settings_of(before) != new and all(
        each.thing.kind == "node" and each.path.startswith(PROMOTION_SCORE)
        for each in differing(settings_of(undo_target(before, after)), new)
    )


def _members(root: Element) -> set[str | None]:
    return {each.get("uname") for each in nodes(root) if each.get("type") != "remote"}


COMMANDS = (
    Command(
        words="config undo",
        handler=undo,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments="[<epoch>]...",
        options=OPTIONS,
        help="Revert the last change of the configuration, or an earlier one, and keep all others.",
        details="A change is named by the epoch that it made: 'config batch' prints it, and "
        "'config checkpoint list --json' has it. All changes that one command made are undone "
        "together. The command is refused if a later change touched "
        "the same settings or depends on them. Running resources that the undo deletes are stopped "
        "first. With --if-epoch, nothing is applied unless the configuration still has that epoch.",
    ),
)
