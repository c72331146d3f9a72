"""`config batch`: play several commands on a copy, and apply the result as one change."""

import json
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from msgspec.structs import replace

from paceline.cib.access.masking import find_secrets, mask_document, masked_status
from paceline.cib.diff.carry_over import differing, settings_of
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.commands.config.epochs import Conflict, Epochs, epoch_of, parse_epoch
from paceline.commands.config.proposal import (
    OPTIONS,
    Played,
    Proposal,
    carry_out,
    deleted_resources,
    detached_parts,
)
from paceline.commands.dispatch.reading import read_words
from paceline.commands.dispatch.working_copy import Attempt, WorkingCopy
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import wants_json
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.reports import Report, has_errors
from paceline.model.rights import Right
from paceline.model.secrecy.masked_command import command_secrets, masked_command
from paceline.model.secrecy.secret_names import MASK
from paceline.model.text.command_line import split_command
from paceline.ports.cib_store import CibSnapshot

_AREAS = ("resource", "stonith", "constraint", "property", "node", "acl", "alert", "tag", "service")
_RESTORE = "config checkpoint restore"
_WAITING = ("resource move",)
"""These do more than edit: they wait for the cluster, and then edit again."""
_DELETING = ("resource delete", "stonith delete")
NOT_IN_A_BATCH = ("wait", "dry-run", "no-stop", "safe", "no-strict", "simulate")


def is_edit(command: Command) -> bool:
    """Say whether a command only edits the configuration, and so can be part of a batch."""
    is_plain = command.needs is Needs.CIB and command.words.split()[0] in _AREAS
    is_change = command.right is not Right.READ and command.words not in _WAITING
    return (is_plain and is_change and not command.is_in_place) or command.words == _RESTORE


def batch(request: Request, ports: Ports) -> Outcome:
    """Apply commands as one change: `config batch COMMAND...`."""
    commands = [_split(line) for line in request.arguments]
    if (shown := request.value("show")) is not None:
        return _show(request, ports, commands, _split(shown))
    if not commands:
        raise UsageError
    if request.has("no-forecast") and not request.has("dry-run"):
        raise UsageError("'--no-forecast' cannot be used without '--dry-run'")
    return carry_out(request, ports, partial(_play, ports, commands, _bases(request)))


def _split(line: str) -> list[str]:
    try:
        words = split_command(line)
    except ValueError as error:  # The line is not repeated, because it may have a password.
        raise UsageError(f"a command cannot be read: {str(error).lower()}") from error
    return words[1:] if words[:1] in (["pcs"], ["paceline"]) else words


def _bases(request: Request) -> list[int]:
    """Return the epoch that each command is based on; nothing without --based-on."""
    if (text := request.value("based-on")) is None:
        return []
    epochs, count = [parse_epoch(each) for each in text.split(",")], len(request.arguments)
    if len(epochs) not in (1, count):
        raise UsageError("--based-on takes one epoch, or one for each command")
    return epochs * count if len(epochs) == 1 else epochs


def _play(
    ports: Ports, commands: Sequence[Sequence[str]], bases: Sequence[int], read: CibSnapshot
) -> Proposal:
    """Play the commands up to the first that fails."""
    copy, epochs = WorkingCopy(read.document, ports), Epochs(ports, read.document)
    proposal = Proposal(document=read.document)
    for number, words in enumerate(commands):
        proposal.secrets += command_secrets(words)
        edit = copy.play(words, partial(_attempt, ports, read, words))
        proposal.commands.append(Played(line=masked_command(words), reports=edit.said))
        if has_errors(edit.said):
            break
        before, after = edit.before, edit.after
        if deleted := deleted_resources(before, after):
            proposal.deleted |= deleted
        else:
            proposal.detached |= detached_parts(before, after)
        if bases and bases[number] != epoch_of(epochs.live.root):
            found = _conflicts(epochs, bases[number], before, after)
            proposal.conflicts += (replace(each, command=number) for each in found)
    proposal.document = copy.document()
    return proposal


def _attempt(
    ports: Ports, read: CibSnapshot, words: Sequence[str], document: bytes
) -> Attempt[tuple[Report, ...]]:
    try:
        played = ports.rehearse(_for_copy(words), document, live=read)
    except InvalidRequestError as error:
        return Attempt(document=document, is_ok=False, said=error.reports)
    return Attempt(document=played.document, is_ok=played.is_ok, said=played.reports)


def _for_copy(words: Sequence[str]) -> Sequence[str]:
    """Return the arguments that make a command's edit on a copy. Raises InvalidRequestError."""
    try:
        parsed, route = read_words(words)
    except UsageError as error:
        raise refusal("usage", str(error)) from error
    if route is None or not is_edit(route.command):
        message = "only commands that edit the configuration can be part of a batch"
        raise refusal("not-an-edit", message)
    for option in NOT_IN_A_BATCH:
        if option in parsed.options:
            raise refusal("not-an-edit", f"a command in a batch cannot have '--{option}'")
    if any(MASK in word for word in words):
        message = (
            f"'{MASK}' stands for a hidden secret, and would overwrite it; type the real value"
        )
        raise refusal("masked-value", message)
    # The batch itself stops what is deleted, when it is applied.
    return ("--no-stop", *words) if route.command.words in _DELETING else words


def _conflicts(epochs: Epochs, base: int, before: Element, after: Element) -> list[Conflict]:
    """Return the changes since epoch `base` that a command's edit would overwrite."""
    edited = differing(settings_of(before), settings_of(after))
    with suppress(InvalidRequestError):  # A checkpoint is damaged, or not for this user.
        then, now = epochs.since(base)[-1].root, epochs.live.root
        if not edited or epoch_of(then) <= base <= epoch_of(now):
            return epochs.conflicts(base, edited & epochs.changed_since(base))
    message = (
        f"No checkpoint of epoch {base} can be read here, so other changes cannot be ruled out."
    )
    return [Conflict(message=message)]


def _show(
    request: Request, ports: Ports, commands: Sequence[Sequence[str]], words: Sequence[str]
) -> Outcome:
    """Run a command on the result of the batch, in which secrets are masked. Nothing is applied."""
    route = read_words(words)[1]
    if route is None or not (is_edit(route.command) or route.command.right is Right.READ):
        raise UsageError("--show takes a command that shows the configuration")
    if not request.has("dry-run") or request.has("based-on") or request.has("if-epoch"):
        raise UsageError("--show needs --dry-run, and cannot be used with --based-on or --if-epoch")
    read = ports.cib.read()
    proposal = _play(ports, commands, (), read)
    root = parse_cib(proposal.document)
    secrets = find_secrets(root, read.status, more=proposal.secrets)
    if commands and has_errors((last := proposal.commands[-1]).reports):
        why = secrets.mask(str(InvalidRequestError(*last.reports)))
        raise refusal("step-failed", f"'{last.line}' failed: {why}")
    mask_document(root, secrets)
    status = read.status and masked_status(read.status, secrets)
    words = _for_copy(words) if is_edit(route.command) else words
    shown = ports.rehearse(words, serialize(root), live=read._replace(status=status))
    for report in shown.reports:
        request.findings.keep(report)
    if not wants_json(request):
        return Outcome(text=shown.text)
    return Outcome(text=json.dumps({"epoch": epoch_of(root), "output": shown.text}))


COMMANDS = (
    Command(
        words="config batch",
        handler=batch,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments="<command>...",
        options=(*OPTIONS, "based-on=<epoch>", "no-forecast", "show=<command>"),
        help="Apply several commands that edit the configuration as one change, or none of them.",
        details="Each argument is a whole command, in quotes. The differences are shown with "
        "secrets masked; --dry-run adds what the cluster would do, unless --no-forecast is given. "
        "Running resources that are deleted are stopped first. The epoch counts the changes of "
        "the configuration, and is in the JSON output. With --if-epoch, nothing is applied if "
        "anything has changed since that epoch. With --based-on, nothing is applied if a setting "
        "that the commands edit has changed since that epoch; give one epoch, or one for each "
        "command, separated by commas. With --dry-run, --show runs a command such as 'resource "
        "config' on the result, with secrets masked.",
    ),
)
