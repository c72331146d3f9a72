"""`update`, `meta`, `utilization`: change what a resource is configured with."""

from collections.abc import Iterable, Mapping
from types import MappingProxyType

from paceline.cib.edit.constraints import check_given_id
from paceline.cib.edit.operations import (
    OperationOptions,
    add_operation,
    check_options,
    interval_ms_or_none,
    normalize,
    operation_names,
    with_interval,
)
from paceline.cib.edit.option_messages import bad_value, quoted
from paceline.cib.edit.parameters import check_changed_parameters, check_unique
from paceline.cib.edit.remote_nodes import GUEST_ADDRESS, GUEST_NAME, check_guest
from paceline.cib.edit.resources import agent_of, find_resource, is_stonith, iterate_resources
from paceline.cib.nvsets import set_values, update_first_set
from paceline.cib.shared import operations_of, own_operations
from paceline.cib.tree import Element, add_element, attributes_of, remove
from paceline.commands.node import check_integers
from paceline.commands.request.arguments import parse_pairs, split_sections
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.named_resources import (
    refuse_first_errors,
    refuse_other_kind,
    unknown_resource,
    unknown_text,
)
from paceline.commands.request.notices import (
    note_meta_elsewhere,
    note_resource_meta,
    note_stonith_meta,
    note_unchecked_meta,
    note_utilization_without_effect,
)
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.waiting import check_wait, wait_if_asked
from paceline.commands.resource.agent_lookup import load_metadata, missing_metadata
from paceline.commands.resource.agent_validation import validate_by_agent
from paceline.commands.resource.clone import check_clone_options, impossible_options
from paceline.commands.resource.create import parse_operations
from paceline.commands.resource.meta import set_meta
from paceline.model.errors import refusal
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.ports.agents import AgentMetadataError

PRIMITIVE = ("primitive",)


def update(request: Request, ports: Ports) -> Outcome:
    """Change a resource: `resource update ID [NAME=[VALUE]...] [op ...] [meta ...]`."""
    if len(request.arguments) < 2:
        raise UsageError
    resource_id, *words = request.arguments
    first, sections = split_sections(words, ("op", "meta"))
    parameters = parse_pairs(first)
    meta = parse_pairs(sections.get("meta", ()))
    operations = _parse_operations(sections["op"]) if "op" in sections else []
    check_wait(request, ports)

    def change(root: Element) -> str:
        element = find_resource(root, resource_id)
        if element is not None:
            refuse_other_kind(request, element, "update")
        if element is not None and element.tag in ("clone", "master"):
            if operations:
                message = "op settings must be changed on base resource, not the clone"
                raise refusal("operation-of-clone", message)
            _modernize(request, root, element)
            check_clone_options(request, ports, element, {**parameters, **meta})
            note_unchecked_meta(request, "clone", {**parameters, **meta})
            set_meta(root, element, {**parameters, **meta})
            return ""
        if element is None or element.tag != "primitive":
            raise unknown_resource(resource_id)
        _check_parameters(request, ports, root, element, parameters)
        if parameters:
            update_first_set(root, element, "instance_attributes", parameters)
        if meta:
            new = _new_meta(element, meta)
            _report_half_guest(request, new)
            request.findings.extend(_guest_conflicts(root, new))
            request.findings.stop_if_errors()
            note_meta_elsewhere(request, meta, "stonith" if is_stonith(element) else "resource")
            set_meta(root, element, meta)
        for operation in operations:
            _replace_operation(request, ports, root, element, operation)
        return ""

    edit_cib(request, ports, change)
    wait_if_asked(request, ports, [resource_id])
    return Outcome()


def _modernize(request: Request, root: Element, element: Element) -> None:
    """Turn an old `<master>` into a promotable clone, as pcs does when it changes one."""
    if element.tag == "master" and not request.is_classic:
        element.tag = "clone"
        set_meta(root, element, {"promotable": "true"})


def _parse_operations(words: list[str]) -> list[OperationOptions]:
    """Return the operations; a name without options changes nothing. Raises UsageError."""
    if words and "=" in words[0]:
        raise UsageError(f"{words[0]} does not appear to be a valid operation action")
    return parse_operations(words) if any("=" in word for word in words) else []


def _check_parameters(
    request: Request,
    ports: Ports,
    root: Element,
    element: Element,
    changes: Mapping[str, str],
) -> None:
    name = agent_of(element)
    try:
        agent = load_metadata(ports, name)
    except AgentMetadataError as problem:
        if changes:
            refuse_first_errors(request, [missing_metadata(name, problem, is_forceable=True)])
        return
    before = set_values(element, "instance_attributes")
    reports = check_changed_parameters(agent, before, changes)
    after = {**before, **changes}
    touched = {name: value for name, value in changes.items() if before.get(name) != value}
    reports += check_unique(root, agent, element.get("id", ""), touched)
    refuse_first_errors(request, reports)
    if not changes:
        return
    validate_by_agent(request, ports, name, element.get("id", ""), after)
    request.findings.stop_if_errors()


def check_operation(
    request: Request, ports: Ports, element: Element, operation: Mapping[str, str]
) -> None:
    """Raise InvalidRequestError for invalid options, and warn if the agent lacks the operation.

    pcs 0.11 accepts any name here, and vendors' installers rely on that.
    """
    refuse_first_errors(request, check_options(operation))
    try:
        agent = load_metadata(ports, agent_of(element))
    except AgentMetadataError:
        return
    actions = operation_names(agent)
    if operation["name"] not in actions:
        unknown = bad_value("operation name", operation["name"], quoted(actions))
        request.findings.warn(unknown.code, unknown.message)


def _replace_operation(
    request: Request, ports: Ports, root: Element, element: Element, given: Mapping[str, str]
) -> None:
    """Replace the operation of this name (and role, where one is given), or add it."""
    operation, notices = normalize(given)
    request.findings.extend(notices)
    check_operation(request, ports, element, operation)
    operation = with_interval(operation)
    old = _find_to_replace(element, operation)
    refuse_same_interval(element, operation, except_for=old)
    if "id" in operation and (old is None or old.get("id") != operation["id"]):
        check_given_id(root, operation["id"])
    container = element.find("operations")
    if old is None or container is None:
        if container is None:
            add_element(element, "operations", ())
        add_operation(root, element, operation)
        return
    position = list(container).index(old)
    remove(old)
    new = add_operation(root, element, operation)
    container.remove(new)
    container.insert(position, new)


def _find_to_replace(element: Element, operation: Mapping[str, str]) -> Element | None:
    """Return the operation that is meant: the first of this name, and of this role or of none."""
    meant = (operation["name"], operation.get("role"))
    return next(
        (one for one in own_operations(element) if (one.get("name"), one.get("role")) == meant),
        None,
    )


def refuse_same_interval(
    element: Element, operation: Mapping[str, str], *, except_for: Element | None = None
) -> None:
    """Raise InvalidRequestError where another operation has the same name and interval."""
    name, interval_ms = operation["name"], interval_ms_or_none(operation["interval"])
    same = [
        one
        for one in operations_of(element)
        if one is not except_for
        and one.get("name") == name
        and interval_ms_or_none(one.get("interval", "")) == interval_ms
    ]
    if same:
        message = (
            f"operation {name} with interval {_in_seconds(operation['interval'])} already "
            f"specified for {element.get('id')}:\n" + "\n".join(map(operation_text, same))
        )
        raise refusal("operation-duplicate", message)


def _in_seconds(interval: str) -> str:
    """Return an interval of full seconds as `10s`, another one as it is."""
    interval_ms = interval_ms_or_none(interval)
    if interval_ms is None or interval_ms % 1000:
        return interval
    return f"{interval_ms // 1000}s"


def operation_text(operation: Element) -> str:
    """Return an operation as one line."""
    own = attributes_of(operation)
    shown = [f"{name}={own[name]}" for name in sorted(own) if name not in ("id", "name")]
    shown += [f"{one.get('name')}={one.get('value')}" for one in operation.iter("nvpair")]
    return f"{' '.join((own.get('name', ''), *shown))} ({own.get('id')})"


def meta(request: Request, ports: Ports) -> Outcome:
    """Change meta attributes: `resource meta ID NAME=[VALUE]...`."""
    if not request.arguments:
        raise UsageError
    resource_id, *words = request.arguments
    changes = parse_pairs(words)
    check_wait(request, ports)

    def change(root: Element) -> str:
        element = find_resource(root, resource_id)
        if element is None:
            raise refusal("id-unknown", unknown_text(root, resource_id, "resource"))
        refuse_other_kind(request, element, "meta")
        _modernize(request, root, element)
        new = _new_meta(element, changes)
        request.findings.extend(_guest_conflicts(root, new))
        _report_half_guest(request, new, set_values(element, "meta_attributes"))
        request.findings.stop_if_errors()
        if element.tag in ("clone", "bundle"):
            note_unchecked_meta(request, "bundle / clone", changes)
        elif is_stonith(element):
            note_stonith_meta(request, changes)
        else:
            holders = (element, element.getparent())
            is_cloned = any(one is not None and one.tag in ("clone", "master") for one in holders)
            note_resource_meta(request, changes, is_cloned=is_cloned)
        if element.tag == "clone":
            request.findings.extend(tuple(impossible_options(ports, element, changes)))
            request.findings.stop_if_errors()
        set_meta(root, element, changes)
        return ""

    edit_cib(request, ports, change)
    wait_if_asked(request, ports, [resource_id])
    return Outcome()


def _new_meta(element: Element, changes: Mapping[str, str]) -> dict[str, str]:
    """Return those of the meta attributes that are not so already."""
    present = set_values(element, "meta_attributes")
    return {name: value for name, value in changes.items() if value != present.get(name, "")}


def _guest_conflicts(root: Element, new: Mapping[str, str]) -> tuple[Report, ...]:
    """Return what speaks against the name and the address that a guest node is to have."""
    return check_guest(root, new.get(GUEST_NAME, ""), new.get(GUEST_ADDRESS, ""))


def _report_half_guest(
    request: Request, changes: Mapping[str, str], present: Mapping[str, str] = MappingProxyType({})
) -> None:
    """Report it, forceable, where a guest node is made, unmade or changed by half."""
    own = f"'{request.program} cluster node"
    is_guest = bool(present.get(GUEST_NAME))
    touched = [name for name in (GUEST_NAME, GUEST_ADDRESS) if name in changes]
    if not touched or (touched == [GUEST_ADDRESS] and not is_guest):
        return
    if not all(changes[name] for name in touched):
        message = (
            f"this command is not sufficient for removing a guest node, use {own} remove-guest'"
        )
    elif is_guest:
        message = (
            "Changing connection parameters of an existing guest node is not sufficient for "
            "connecting to a different guest node, remove the existing guest node with "
            f"{own} remove-guest' and add a new one with {own} add-guest'"
        )
    else:
        message = f"this command is not sufficient for creating a guest node, use {own} add-guest'"
    request.findings.error("use-command", message, is_forceable=True)


def utilization(request: Request, ports: Ports) -> Outcome:
    """Show or set what resources need of a node: `resource utilization [ID [NAME=[VALUE]...]]`."""
    title = "Resource Utilization:"
    root = read_cib(ports)
    note_utilization_without_effect(request, root)
    if len(request.arguments) < 2:
        is_one = bool(request.arguments)
        if is_one:
            _get_primitive(request, root, request.arguments[0])
        owners = [
            (one.get("id", ""), set_values(one, "utilization"))
            for one in iterate_resources(root)
            if not is_one or one.get("id") == request.arguments[0]
        ]
        if wants_json(request):
            return as_json(
                {"utilization": {name: pairs for name, pairs in owners if pairs or is_one}}
            )
        return Outcome(text="\n".join((title, *_pair_lines(owners, shows_empty=is_one))))
    resource_id, *words = request.arguments
    changes = parse_pairs(words)

    def change(root: Element) -> str:
        element = _get_primitive(request, root, resource_id)
        check_integers(changes)
        update_first_set(root, element, "utilization", changes)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _pair_lines(
    owners: Iterable[tuple[str, Mapping[str, str]]], *, shows_empty: bool
) -> Iterable[str]:
    """Yield a line for each resource that has pairs, sorted."""
    for owner, pairs in sorted(owners):
        if pairs or shows_empty:
            yield f" {owner}: {' '.join(f'{name}={pairs[name]}' for name in sorted(pairs))}"


def _get_primitive(request: Request, root: Element, wanted: str) -> Element:
    """Return the resource. Raises InvalidRequestError if there is none, or a fence device."""
    element = find_resource(root, wanted, PRIMITIVE)
    if element is None:
        message = f"Unable to find a resource: {wanted}"
        raise refusal("id-unknown", message)
    refuse_other_kind(request, element)
    return element


def _area_commands(area: str, what: str) -> tuple[Command, ...]:
    return (
        Command(
            words=f"{area} update",
            handler=update,
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments=f"<{area} id> [<name>=[<value>]]... [op <operation> <name>=<value>...]... "
            "[meta <name>=[<value>]...]",
            options=("force", "wait", "agent-validation"),
            help=f"Change the options of {what}. An empty value removes an option. An operation "
            "that you specify replaces the existing one completely.",
        ),
        Command(
            words=f"{area} meta",
            handler=meta,
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments=f"<{area} id> <name>=[<value>]...",
            options=("force", "wait"),
            help=f"Change the meta attributes of {what}. An empty value removes an attribute.",
        ),
    )


COMMANDS = (
    *_area_commands("resource", "a resource"),
    *_area_commands("stonith", "a fence device"),
    Command(
        words="resource utilization",
        handler=utilization,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="[<resource id> [<name>=[<value>]...]]",
        options=(JSON,),
        help="Show or set how much of a node's capacity, such as CPU or memory, a resource needs.",
    ),
)
