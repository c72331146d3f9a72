"""`resource delete`, `stonith delete`: a resource goes, with everything that names it."""

from collections.abc import Iterable, Sequence
from contextlib import AbstractContextManager, nullcontext
from functools import partial

from paceline.cib.edit.constraints import COLOCATION, LOCATION, ORDER, TAGS, TICKET
from paceline.cib.edit.option_messages import quoted_sorted
from paceline.cib.edit.remote_nodes import guest_nodes, remote_nodes
from paceline.cib.edit.removal import Removal, carry_out, plan_removal
from paceline.cib.edit.resources import RESOURCE_TAGS, find_resource, is_stonith
from paceline.cib.tree import Element
from paceline.commands.request.arguments import refuse_twice
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.deleting import stopped_first
from paceline.commands.request.edit import check_permitted, edit_cib, read_cib
from paceline.commands.request.notices import check_fencing_left
from paceline.commands.request.waiting import is_stopped, wait_for_resources, wait_limit_ms
from paceline.commands.resource.meta import disable_wholly
from paceline.model.errors import refusal
from paceline.model.rights import Right

KINDS = {
    "primitive": "Resource",
    "group": "Group",
    "clone": "Clone",
    "master": "Clone",
    "bundle": "Bundle",
    LOCATION: "Location constraint",
    COLOCATION: "Colocation constraint",
    ORDER: "Order constraint",
    TICKET: "Ticket constraint",
    "resource_set": "Resource set",
    "tag": "Tag",
    "fencing-level": "Fencing level",
    "acl_role": "Acl role",
    "acl_permission": "Acl permission",
}
"""What each element is called."""


def delete(request: Request, ports: Ports) -> Outcome:
    """Delete resources with what is inside them: `resource delete ID...`.

    On a live cluster they are stopped first, unless forced: what is deleted while it runs would
    have to be stopped as an orphan.
    """
    if request.has("no-stop") and not ports.cib.is_live:
        raise UsageError("Only one of '--no-stop', '-f' can be used")
    if not request.arguments:
        raise UsageError
    refuse_twice(request.arguments)
    stops_first = ports.cib.is_live and not request.is_forced and not request.has("no-stop")

    def change(root: Element) -> str:
        removal = plan_removal(root, _get_resources(request, root))
        is_told = request.words[0] == "resource" and not request.is_classic
        if is_told and not ports.cib.is_live:
            warn_of_running(request)
        _report_nodes(request, root, removal)
        check_fencing_left(request, root, removal.asked)
        if is_told and not ports.cib.is_live:
            warn_of_unchecked(request, removal)
        request.findings.stop_if_errors()
        tell_removal(request, removal)
        carry_out(root, removal)
        return ""

    with _stopping(request, ports) if stops_first and not request.has("dry-run") else nullcontext():
        edit_cib(request, ports, change, first=partial(_disable, request) if stops_first else None)
    return Outcome()


def _get_resources(request: Request, root: Element) -> list[Element]:
    """Return the resources that were named. Raises InvalidRequestError where there is none."""
    found = {one: find_resource(root, one) for one in request.arguments}
    missing = [name for name, element in found.items() if element is None]
    if missing:
        what = "stonith resource" if request.words[0] == "stonith" else "resource"
        noun = what if len(missing) == 1 else f"{what}s"
        message = f"Unable to find {noun}: {quoted_sorted(missing)}"
        raise refusal("id-unknown", message)
    elements = [element for element in found.values() if element is not None]
    _refuse_other_kind(request, elements)
    return elements


def _refuse_other_kind(request: Request, elements: Iterable[Element]) -> None:
    """Raise where fence devices are to go by `resource ...`, or resources by `stonith ...`."""
    is_for_devices = request.words[0] == "stonith"
    alien = [one.get("id", "") for one in elements if is_stonith(one) != is_for_devices]
    if alien and not request.is_classic:
        kind = "resource" if is_for_devices else "stonith resource"
        noun = kind if len(alien) == 1 else f"{kind}s"
        right = "resource" if is_for_devices else "stonith"
        message = (
            f"This command cannot remove {noun}: {quoted_sorted(alien)}. Use "
            f"'{request.program} {right} remove' instead."
        )
        raise refusal("wrong-area", message)


def _report_nodes(request: Request, root: Element, removal: Removal) -> None:
    """Report the resources that are nodes: other commands see to what runs there as well."""
    going = {one.get("id") for one in (*removal.asked, *removal.dependants)}
    for kind, nodes in (("remote", remote_nodes(root)), ("guest", guest_nodes(root))):
        names = [one.resource.get("id", "") for one in nodes if one.resource.get("id") in going]
        if names and not request.is_classic:
            request.findings.error(
                "use-command",
                f"this command is not sufficient for removing a {kind} node: "
                f"{quoted_sorted(names)}, use '{request.program} cluster node remove-{kind}'",
            )


_ON_FILE = "because the command does not run on a live cluster"


def warn_of_running(request: Request) -> None:
    """Say that what runs goes on: the command works on a file."""
    request.findings.warn(
        "not-stopped", f"Resources are not going to be stopped before deletion {_ON_FILE}"
    )


def warn_of_unchecked(request: Request, removal: Removal) -> None:
    """Say that nobody looks whether the resources run: the command works on a file."""
    resources = [one for one in (*removal.asked, *removal.dependants) if one.tag in RESOURCE_TAGS]
    noun, verb = ("resource", "is") if len(resources) == 1 else ("resources", "are")
    names = quoted_sorted(one.get("id", "") for one in resources)
    request.findings.warn(
        "not-checked",
        f"Not checking if {noun} {names} {verb} stopped before deletion {_ON_FILE}. Deleting "
        "unstopped resources may result in orphaned resources being present in the cluster.",
    )


def tell_removal(request: Request, removal: Removal) -> None:
    """Say what goes with the resources, and what no longer names them."""
    if request.is_classic:
        _tell_classic(request, removal)
        return
    lines = []
    if removal.dependants:
        noun = "element" if len(removal.dependants) == 1 else "elements"
        lines += [f"Removing dependant {noun}:", *_by_kind(removal.dependants, "  ")]
    if removal.references:
        lines.append("Removing references:")
    for name in sorted({gone.get("id", "") for gone, _holder in removal.references}):
        pairs = [pair for pair in removal.references if pair[0].get("id") == name]
        lines.append(f"  {KINDS[pairs[0][0].tag]} '{name}' from:")
        lines += _by_kind([holder for _gone, holder in pairs], "    ")
    if lines:
        request.findings.inform("removing", "\n".join(lines))


def _tell_classic(request: Request, removal: Removal) -> None:
    """Say it as pcs 0.9 did."""
    going = (*removal.dependants, *removal.asked)
    lines = [f"Removing Constraint - {one.get('id')}" for one in going if one.tag in TAGS]
    lines += [f"Deleting Resource - {one.get('id')}" for one in going if one.tag == "primitive"]
    request.findings.inform("removing", "\n".join(lines))


def _by_kind(elements: Sequence[Element], indent: str) -> Iterable[str]:
    """Return a line for each kind of element, with the ids."""
    groups: dict[str, set[str]] = {}
    for one in elements:
        groups.setdefault(KINDS[one.tag], set()).add(one.get("id", ""))
    for kind, names in sorted(groups.items()):
        yield f"{indent}{kind}{'' if len(names) == 1 else 's'}: {quoted_sorted(names)}"


def _disable(request: Request, root: Element) -> str:
    elements = _get_resources(request, root)
    _report_nodes(request, root, plan_removal(root, elements))
    check_fencing_left(request, root, elements)
    for element in elements:
        disable_wholly(root, element)
    return ""


def _stopping(request: Request, ports: Ports) -> AbstractContextManager[None]:
    """Check that the resources can be deleted, and keep them stopped during the block."""

    def remove(root: Element) -> None:
        carry_out(root, plan_removal(root, _get_resources(request, root)))

    check_permitted(ports, remove)
    disable = partial(_disable, request)
    disable(read_cib(ports))
    request.findings.stop_if_errors()
    return stopped_first(request, ports, request.arguments, partial(_wait, request, ports), disable)


def _wait(request: Request, ports: Ports) -> None:
    names = request.arguments
    answer = wait_for_resources(request, ports, wait_limit_ms(request), names, is_stopped)
    if not answer.is_ok:
        raise refusal(
            "not-stopped",
            f"Unable to stop: {' '.join(names)} before deleting: {answer.message}",
            advice=f"  It remains disabled; '{request.program} why {names[0]}' shows why it has "
            "not stopped. Repeat the command to keep waiting. With --force it is deleted "
            "immediately, and the cluster then stops it without regard to its constraints.",
        )


def _command(area: str, what: str) -> Command:
    return Command(
        words=f"{area} delete",
        handler=delete,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments=f"<{area} id>...",
        options=("force", "no-stop", "wait"),
        help=f"Stop and delete {what}, including anything they contain and all references to "
        "them, such as constraints.",
        aliases=(Alias(words=f"{area} remove"),),
    )


COMMANDS = (
    _command("resource", "resources, groups, clones or bundles"),
    _command("stonith", "fence devices"),
)
