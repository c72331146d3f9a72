"""`config checkpoint`: older versions of the configuration, shown, compared and brought back."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from copy import deepcopy
from datetime import UTC, datetime
from itertools import pairwise

from msgspec import to_builtins

from paceline.cib.access.acl import Access, new_unenforceable
from paceline.cib.access.stashed_parameters import stashed_parameters
from paceline.cib.diff.compare import difference_records, differences, things_of
from paceline.cib.edit.live_records import live_record_names, without_live_records
from paceline.cib.tree import Element, find_section, parse_cib, remove, serialize
from paceline.commands.cluster.apply import difference_lines
from paceline.commands.config.epochs import epoch_of
from paceline.commands.config.show import configuration_lines, configuration_record
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib, keep_records, read_cib
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.recent_past import kept_versions
from paceline.commands.request.waiting import check_wait, wait_if_asked
from paceline.display.changes import author_text, change_details, intent_summary
from paceline.history.changes import ParsedVersion, change_between, changes_of
from paceline.model.config_change import ConfigChange
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.values.json import Json, JsonRecord
from paceline.model.values.numbers import clamped_int

LIVE = "live"
COMPARED_BYTES_MAX = 4_000_000
"""Of a large configuration only the newest checkpoints are compared, to keep the list quick."""


def listing(request: Request, ports: Ports) -> Outcome:
    """List what is kept: `config checkpoint [list]`."""
    if request.arguments:
        raise UsageError
    kept, versions = ports.open_checkpoints().all_kept(), _newest_versions(ports)
    made_by = _changes(versions)
    if wants_json(request):
        epochs: dict[int, int] = {}
        records_of_agents: set[str] = set()
        with suppress(InvalidRequestError):
            for number, root in ((number, parse_cib(each)) for number, each in versions):
                epochs[number] = epoch_of(root)
                records_of_agents |= live_record_names(root)

        def origin(number: int) -> JsonRecord:
            change = made_by.get(number)
            return {
                "change": to_builtins(change),
                "epoch": epochs.get(number),
                "is_live_record": change is not None and _has_only(change, records_of_agents),
            }

        records: list[Json] = [{**one._asdict(), **origin(one.number)} for one in kept]
        return as_json({"checkpoints": records, "live": origin(0)})
    lines = []
    for one in kept:
        line = f"checkpoint {one.number}: date {_date(one.replaced_ms)}"
        if change := made_by.get(one.number):
            line += f"  after {_change_text(change)}"
        lines.append(line)
    if kept and (change := made_by.get(0)):
        text = f"The live configuration is the result of {_change_text(change)}"
        request.findings.inform("live-configuration", text)
    return Outcome(text="\n".join(lines or ["No checkpoints"]))


def _has_only(change: ConfigChange, attributes: Collection[str]) -> bool:
    """Say whether a change is of nothing but these node attributes."""
    return all(
        (each.kind, each.change) == ("node", "changed")
        and all(value.path in attributes for value in each.values)
        for each in change.things
    )


def _change_text(change: ConfigChange) -> str:
    return f"a change by {author_text(change)}: {intent_summary(change)}"


def _newest_versions(ports: Ports) -> list[tuple[int, bytes]]:
    """Return the live configuration under 0, and then the checkpoints, newest first."""
    versions: list[tuple[int, bytes]] = []
    with suppress(UnreachableError, InvalidRequestError):
        versions.append((0, ports.cib.read().document))
    with suppress(InvalidRequestError):  # An older one is damaged, or not for this user.
        versions.extend(kept_versions(ports, COMPARED_BYTES_MAX))
    return versions


def _changes(versions: Sequence[tuple[int, bytes]]) -> dict[int, ConfigChange]:
    """Return the change that led to each of these versions."""
    found: dict[int, ConfigChange] = {}
    next_of = {older: newer for (newer, _), (older, _) in pairwise(versions)}
    with suppress(InvalidRequestError):
        found.update((next_of[each.checkpoint], each) for each in changes_of(versions))
    return found


def _date(moment_ms: int) -> str:
    moment = datetime.fromtimestamp(moment_ms // 1000, UTC)
    return moment.strftime("%a %b %e %H:%M:%S %Y UTC")


def _get(ports: Ports, wanted: str) -> Element:
    """Return a kept version, or what runs. Raises InvalidRequestError where there is none."""
    if wanted == LIVE:
        return read_cib(ports)
    document = ports.open_checkpoints().read(clamped_int(wanted)) if wanted.isdecimal() else None
    if document is None:
        message = f"unable to read checkpoint '{wanted}': it does not exist"
        raise refusal("checkpoint-unknown", message)
    return parse_cib(document)


def view(request: Request, ports: Ports) -> Outcome:
    """Show a version: `config checkpoint view NUMBER`."""
    if len(request.arguments) != 1:
        raise UsageError
    root = _get(ports, request.arguments[0])
    if wants_json(request):
        return as_json(configuration_record(root, ports.now_ms()))
    lines = configuration_lines(root, is_classic=request.is_classic)
    return Outcome(text="\n".join(lines))


def diff(request: Request, ports: Ports) -> Outcome:
    """Compare two versions: `config checkpoint diff NUMBER NUMBER|live`."""
    if len(request.arguments) != 2:
        raise UsageError
    first, second = request.arguments
    if first == second:
        raise UsageError("cannot diff a checkpoint against itself")
    before, after = (without_live_records(_get(ports, each)) for each in (first, second))
    if request.has("mask-secrets"):
        old, new = (ParsedVersion(serialize(each)) for each in (before, after))
        change = change_between(old, new, stashed_parameters(read_cib(ports)))
        records, lines = to_builtins(change.things), list(change_details(change))
    else:
        records = difference_records(things_of(before), things_of(after))
        lines = difference_lines(differences(things_of(before), things_of(after)))
    if wants_json(request):
        return as_json({"differences": records})
    head = f"Differences between {_name(first)} (-) and {_name(second)} (+):"
    return Outcome(text="\n".join((head, *(lines or ["No differences."]))))


def _name(wanted: str) -> str:
    return "live configuration" if wanted == LIVE else f"checkpoint {wanted}"


def restore(request: Request, ports: Ports) -> Outcome:
    """Bring a version back: `config checkpoint restore NUMBER`."""
    if len(request.arguments) != 1:
        raise UsageError
    check_wait(request, ports)
    restore_stored(request, ports, _get(ports, request.arguments[0]))
    wait_if_asked(request, ports)
    return Outcome()


def restore_stored(request: Request, ports: Ports, kept: Element) -> None:
    """Make a stored configuration the cluster's; its flaws are warned about, not refused."""
    _drop_unenforceable(request, read_cib(ports), kept)

    def change(root: Element) -> str:
        running = deepcopy(root)
        _bring_back(root, kept)
        keep_records(request, root, running)
        return ""

    edit_cib(request, ports, change, stored=kept)


def _drop_unenforceable(request: Request, running: Element, kept: Element) -> None:
    """Leave out permissions that earlier releases accepted and the daemon refuses.

    Without a denial, any role could allow what it was meant to prevent, so all are unassigned.
    """
    for permission in new_unenforceable(running, kept):
        dropped = [each for each in kept.iter("acl_permission") if each.get("id") == permission.id]
        message = f"{permission.fault}. It is not restored"
        if permission.access is Access.DENY:
            dropped += kept.findall("configuration/acls/*/role")
            message += (
                ", and no user or group has a role. Correct the role, then run:  "
                f"{request.program} acl role assign ROLE to USER"
            )
        for each in dropped:
            remove(each)
        request.findings.warn("not-restored", message)


def _bring_back(root: Element, kept: Element) -> None:
    """Replace the configuration by an older one; who is a member stays as it is now.

    Nodes of today get the attributes that they had then.
    """
    old, new = root.find("configuration"), deepcopy(kept).find("configuration")
    if old is None or new is None:
        return
    nodes_now, nodes_then = find_section(root, "nodes"), new.find("nodes")
    if nodes_now is not None and nodes_then is not None:
        then = {node.get("uname"): node for node in nodes_then}
        for node in nodes_now:
            older = then.get(node.get("uname"))
            if older is not None:
                for attributes in list(node):
                    node.remove(attributes)
                node.extend(list(older))
        new.replace(nodes_then, nodes_now)
    root.replace(old, new)


COMMANDS = (
    Command(
        words="config checkpoint list",
        handler=listing,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="List the checkpoints: earlier versions of the configuration that this node has "
        "saved, each with the change that led to it.",
        aliases=(Alias(words="config checkpoint", takes_arguments=False),),
    ),
    Command(
        words="config checkpoint view",
        handler=view,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="<checkpoint number>",
        options=(JSON,),
        help="Show the configuration of a checkpoint.",
    ),
    Command(
        words="config checkpoint diff",
        handler=diff,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="<checkpoint number> <checkpoint number | live>",
        options=(JSON, "mask-secrets"),
        help="Show the differences between two checkpoints, or between a checkpoint and the live "
        "configuration. With --mask-secrets, passwords and other secrets are not shown.",
    ),
    Command(
        words="config checkpoint restore",
        handler=restore,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments="<checkpoint number>",
        options=("dry-run", "wait", "force"),
        help="Roll the configuration back to a checkpoint. The list of nodes does not change, and "
        "neither do live records, such as promotion scores.",
    ),
)
