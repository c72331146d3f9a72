"""`resource op add`, `op delete`: operations of a resource."""

from collections.abc import Mapping

from paceline.cib.edit.constraints import check_given_id
from paceline.cib.edit.operations import (
    CHECK_LEVEL,
    OPTION_NAMES,
    OperationOptions,
    add_operation,
    normalize,
    with_interval,
)
from paceline.cib.edit.resources import find_resource
from paceline.cib.nvsets import set_values
from paceline.cib.shared import operations_of, own_operations
from paceline.cib.tree import Element, find_by_id, remove
from paceline.commands.request.arguments import parse_pairs
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.named_resources import refuse_other_kind, unknown_resource
from paceline.commands.resource.update import check_operation, operation_text, refuse_same_interval
from paceline.model.errors import refusal
from paceline.model.rights import Right


def add(request: Request, ports: Ports) -> Outcome:
    """Add an operation: `resource op add ID OPERATION [NAME=VALUE]...`."""
    if len(request.arguments) < 2:
        raise UsageError
    resource_id, name, *words = request.arguments
    if "=" in name:
        raise UsageError(f"{name} does not appear to be a valid operation action")
    given = {"name": name, **parse_pairs(words)}

    def change(root: Element) -> str:
        element = _get_primitive(request, root, resource_id, "op add")
        operation, notices = normalize(given)
        request.findings.extend(notices)
        check_operation(request, ports, element, operation)
        operation = with_interval(operation)
        if "id" in operation:
            check_given_id(root, operation["id"], "operation id")
        _refuse_duplicates(request, element, operation)
        add_operation(root, element, operation)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _get_primitive(request: Request, root: Element, wanted: str, words: str) -> Element:
    """Return the resource. Raises InvalidRequestError for none, or one of the other area."""
    element = find_resource(root, wanted)
    if element is not None:
        refuse_other_kind(request, element, words)
    if element is None or element.tag != "primitive":
        raise unknown_resource(wanted)
    return element


def _refuse_duplicates(request: Request, element: Element, operation: OperationOptions) -> None:
    """Raise where the operation is there already, or, without force, another one of its name."""
    refuse_same_interval(element, operation)
    if request.is_forced:
        return
    name = operation["name"]
    rivals = [
        one
        for one in operations_of(element)
        if one.get("name") == name and not _may_stand_beside(one, operation)
    ]
    if rivals:
        raise refusal(
            "operation-duplicate",
            f"operation {name} already specified for {element.get('id')}:\n"
            + "\n".join(operation_text(one) for one in rivals),
            is_forceable=True,
        )


def _may_stand_beside(one: Element, operation: Mapping[str, str]) -> bool:
    """Say whether a second operation of one name makes sense: another role or check level."""
    level = set_values(one, "instance_attributes").get(CHECK_LEVEL)
    return (
        operation.get("role", "Started") != one.get("role", "Started")
        or operation.get(CHECK_LEVEL) != level
    )


def delete(request: Request, ports: Ports) -> Outcome:
    """Remove operations: `op delete ID OPERATION [NAME=VALUE]...` or `op delete OPERATION-ID`."""
    if not request.arguments:
        raise UsageError

    def change(root: Element) -> str:
        if len(request.arguments) == 1:
            _delete_by_id(root, request.arguments[0])
        else:
            _delete_matching(request, root, request.arguments)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _delete_by_id(root: Element, wanted: str) -> None:
    operation = find_by_id(root, wanted)
    if operation is None or operation.tag != "op":
        raise refusal("operation-unknown", f"unable to find operation id: {wanted}")
    remove(operation)


def _delete_matching(request: Request, root: Element, words: tuple[str, ...]) -> None:
    resource_id, name, *rest = words
    element = _get_primitive(request, root, resource_id, "op delete")
    wanted = parse_pairs([word for word in rest if "=" in word])
    if len(wanted) < len(rest):
        matching = []  # a word that is no option is in no operation
    elif not rest:
        matching = [one for one in own_operations(element) if one.get("name") == name]
    else:
        matching = [one for one in own_operations(element) if _is_exactly(one, name, wanted)]
    if not matching:
        text = " ".join((name, *rest))
        raise refusal("operation-unknown", f"Unable to find operation matching: {text}")
    for one in matching:
        remove(one)


def _is_exactly(one: Element, name: str, wanted: Mapping[str, str]) -> bool:
    own = {
        key: one.get(key, "")
        for key in OPTION_NAMES
        if one.get(key) is not None and key not in ("id", "name")
    }
    return one.get("name") == name and own == {
        key: value for key, value in wanted.items() if key != "id"
    }


def _commands(area: str) -> tuple[Command, ...]:
    return (
        Command(
            words=f"{area} op add",
            handler=add,
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments=f"<{area} id> <operation> [<name>=<value>]...",
            options=("force",),
            help="Add an operation, such as a monitor.",
        ),
        Command(
            words=f"{area} op delete",
            handler=delete,
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments=f"<{area} id> <operation> [<name>=<value>]... | <operation id>",
            help="Remove the operation with the given options, all operations with the given "
            "name, or the operation with the given id.",
            aliases=(Alias(words=f"{area} op remove"),),
        ),
    )


COMMANDS = (*_commands("resource"), *_commands("stonith"))
