"""Attributes and utilization of nodes, standby and maintenance."""

import json
from collections.abc import Callable, Mapping

from paceline.cib.edit.live_records import (
    database_record_names,
    kept_message,
    live_record_names,
    without_live_records,
)
from paceline.cib.edit.remote_nodes import bundle_replicas, find_entry, find_node, node_names
from paceline.cib.edit.rule_parsing import DateCompare
from paceline.cib.edit.rules import add_rule
from paceline.cib.nvsets import (
    add_pair,
    add_set,
    pairs_of,
    set_plain_attributes,
    update_first_set,
)
from paceline.cib.tree import Element, nodes, parse_cib, remove, unique_id
from paceline.commands.request.arguments import parse_pairs
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.lifetime import end_of_lifetime, read_lifetime_ms
from paceline.commands.request.notices import note_utilization_without_effect
from paceline.commands.request.output_format import output_format
from paceline.commands.request.waiting import check_wait, wait_if_asked, warn_of_downtime
from paceline.display.configuration.commands import node_commands
from paceline.display.configuration.resource_records import set_records
from paceline.display.configuration.resources import set_lines
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.model.values.json import Json

ATTRIBUTES = "instance_attributes"
ABSENT = 2
"""The exit status where an attribute is to be removed that a node does not have."""
UTILIZATION = "utilization"


def get_node(root: Element, name: str) -> Element:
    """Return the node of this name; a remote one is noted where it is not yet.

    Raises InvalidRequestError where there is none.
    """
    found = find_entry(root, name)
    if found is None:
        raise refusal("node-unknown", f"Unable to find a node: {name}")
    return found


def unknown_node(name: str) -> Report:
    """Return the report that there is no such node."""
    message = f"Node '{name}' does not appear to exist in configuration"
    return Report(code="node-unknown", message=message, facts=(("node", name),))


def set_node_attributes(
    request: Request, root: Element, name: str, changes: Mapping[str, str]
) -> str:
    """Set a node's permanent attributes; empty values remove."""
    set_plain_attributes(root, get_node(root, name), changes)
    return ""


def _set_for_a_while(root: Element, name: str, attribute: str, value: str, until: str) -> None:
    """Set one attribute that ends by itself (or, without `until`, take such a one away)."""
    node = get_node(root, name)
    set_id = f"nodes-{node.get('id')}-{attribute}-until"
    for old in [one for one in node.iterfind(ATTRIBUTES) if one.get("id") == set_id]:
        remove(old)
    if not until:
        return
    nvset = add_set(root, node, ATTRIBUTES, (), set_id=set_id)
    add_rule(root, nvset, DateCompare(operation="lt", date=until), f"{set_id}-rule")
    add_pair(root, nvset, attribute, value)


def _set_utilization(request: Request, root: Element, name: str, changes: Mapping[str, str]) -> str:
    node = get_node(root, name)
    check_integers(changes)
    set_id = unique_id(root, f"nodes-{node.get('id')}-utilization")
    update_first_set(root, node, UTILIZATION, changes, set_id=set_id)
    return ""


def check_integers(pairs: Mapping[str, str]) -> None:
    """Raise InvalidRequestError if a utilization value is no integer."""
    for name, value in pairs.items():
        if value and not _is_integer(value):
            message = f"Value of utilization attribute must be integer: '{name}={value}'"
            raise refusal("utilization-not-integer", message)


def _is_integer(text: str) -> bool:
    return text.removeprefix("-").isdecimal()


def records(root: Element, now_ms: int) -> list[Json]:
    """Return all nodes with their attributes and utilization, for programs."""
    return [
        {
            "id": node.get("id"),
            "uname": node.get("uname"),
            "description": node.get("description"),
            "score": node.get("score"),
            "type": node.get("type"),
            "instance_attributes": set_records(node, ATTRIBUTES, now_ms),
            "utilization": set_records(node, UTILIZATION, now_ms),
        }
        for node in nodes(root)
    ]


def _other_format(request: Request, root: Element, tag: str, now_ms: int) -> Outcome | None:
    """Return the nodes as commands or JSON; None where text is wanted. Raises UsageError."""
    wanted = output_format(request)
    if wanted != "text" and (request.arguments or request.has("name")):
        raise UsageError("filtering is not supported with --output-format=cmd|json")
    match wanted:
        case "cmd":
            return Outcome(text=";\n".join(node_commands(without_live_records(root), (tag,))))
        case "json":
            return Outcome(text=json.dumps({"nodes": records(root, now_ms)}))
        case _:
            return None


def _list(request: Request, ports: Ports, tag: str, label: str) -> Outcome:
    root = read_cib(ports)
    other = _other_format(request, root, tag, ports.now_ms())
    if other is not None:
        return other
    wanted = request.arguments[0] if request.arguments else None
    if wanted is not None:
        wanted = get_node(root, wanted).get("uname", "")
    lines = []
    for node in sorted(nodes(root), key=lambda one: one.get("uname", "")):
        if wanted in (None, node.get("uname")):
            found = set_lines(node, tag, label, request.value("name"))
            lines += [f"Node: {node.get('uname')}", *(f"  {line}" for line in found)] * bool(found)
    return Outcome(text="\n".join(lines))


def attribute(request: Request, ports: Ports) -> Outcome:
    """Show or set a node's permanent attributes: `node attribute [NODE [NAME=[VALUE]...]]`."""
    if len(request.arguments) < 2:
        return _list(request, ports, ATTRIBUTES, "Attributes")
    name, changes = _read_changes(request)
    changes = _without_old_records(request, ports, changes)
    absent = () if request.is_forced else _absent(get_node(read_cib(ports), name), changes)
    for each in absent:
        message = f"attribute: '{each}' doesn't exist for node: '{name}'"
        request.findings.error("attribute-unknown", message)
    if absent:
        return Outcome(status=ABSENT)
    edit_cib(request, ports, lambda root: set_node_attributes(request, root, name, changes))
    return Outcome()


def _without_old_records(request: Request, ports: Ports, changes: dict[str, str]) -> dict[str, str]:
    """Leave out live records if this is a line that an earlier release has exported.

    Such a line has a record that only a database's agent writes, or several records at once.
    """
    values = {name: value for name, value in changes.items() if value}
    of_database = database_record_names(values.items())
    if request.is_forced or not (of_database or len(values) > 1):
        return changes
    read = ports.cib.read()
    records = (of_database | live_record_names(parse_cib(read.document))) & values.keys()
    if read.status is None or not (of_database or len(records) > 1):
        return changes
    advice = "--force sets them anyway, which can lose commits"
    request.findings.warn("live-records-kept", f"{kept_message(records)}. {advice}")
    return {name: value for name, value in changes.items() if name not in records}


def _read_changes(request: Request) -> tuple[str, dict[str, str]]:
    """Return the node and the values to set. Raises UsageError for an option of the listing."""
    for option in ("output-format", "json", "name"):
        if request.has(option):
            raise UsageError(f"Specified option '--{option}' is not supported when values are set")
    return request.arguments[0], parse_pairs(request.arguments[1:])


def _absent(node: Element, changes: Mapping[str, str]) -> tuple[str, ...]:
    """Return the attributes that are to be removed and are not there."""
    present = {name for nvset in node.iterfind(ATTRIBUTES) for name in pairs_of(nvset)}
    return tuple(name for name, value in changes.items() if value == "" and name not in present)


def utilization(request: Request, ports: Ports) -> Outcome:
    """Show or set what a node offers: `node utilization [NODE [NAME=[VALUE]...]]`."""
    note_utilization_without_effect(request, read_cib(ports))
    if len(request.arguments) < 2:
        return _list(request, ports, UTILIZATION, "Utilization")
    name, changes = _read_changes(request)
    edit_cib(request, ports, lambda root: _set_utilization(request, root, name, changes))
    return Outcome()


def _switch(attribute_name: str, value: str) -> Callable[[Request, Ports], Outcome]:
    """Return a handler that sets an attribute on nodes; without names, on this node."""

    def handler(request: Request, ports: Ports) -> Outcome:
        if _named_nodes(request) and request.has("all"):
            raise UsageError("Cannot specify both --all and a list of nodes.")
        check_wait(request, ports)
        lifetime = next((word for word in request.arguments if word.startswith("lifetime=")), "")
        lifetime = lifetime.removeprefix("lifetime=") or request.value("lifetime") or ""
        until = ""
        if lifetime and value:
            until = end_of_lifetime(read_lifetime_ms(lifetime), ports.now_ms())
            request.findings.inform("lifetime", f"This will be in effect until: {until}")

        names: list[str] = []

        def change(root: Element) -> str:
            names[:] = _chosen_nodes(request, ports, root)
            unknown = [name for name in names if find_node(root, name) is None]
            if unknown:
                raise InvalidRequestError(*(unknown_node(name) for name in unknown))
            for name in names:
                plain_value = "" if until else value
                set_node_attributes(request, root, name, {attribute_name: plain_value})
                _set_for_a_while(root, name, attribute_name, value, until)
            return ""

        edit_cib(request, ports, change)
        wait_if_asked(request, ports, nodes=names)
        if value and not request.has("all"):
            warn_of_downtime(request, ports)
        return Outcome()

    return handler


def _named_nodes(request: Request) -> tuple[str, ...]:
    return tuple(word for word in request.arguments if not word.startswith("lifetime="))


def _chosen_nodes(request: Request, ports: Ports, root: Element) -> tuple[str, ...]:
    if request.has("all"):
        own = [node.get("uname", "") for node in nodes(root)]
        others = {*node_names(root), *bundle_replicas(root)} - set(own)
        return (*own, *sorted(others))
    if _named_nodes(request):
        return _named_nodes(request)
    if not ports.cib.is_live:
        raise UsageError("Node(s) must be specified if -f is used")
    status = ports.cib.read().status
    return (status.local_node,) if status is not None else ()


def _switch_command(
    words: str, attribute_name: str, value: str, text: str, *aliases: str
) -> Command:
    from paceline.commands.request.contract import Alias

    return Command(
        words=words,
        handler=_switch(attribute_name, value),
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="[--all | <node>...] [lifetime=<duration>]" if value else "[--all | <node>...]",
        options=("all", "wait", *(("lifetime",) if value else ())),
        help=text,
        aliases=tuple(Alias(words=alias) for alias in aliases),
    )


COMMANDS = (
    Command(
        words="node attribute",
        handler=attribute,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="[[<node>] [--name <name>] | <node> <name>=[<value>]...]",
        options=("force", "name", "output-format"),
        help="Show or set permanent node attributes. An empty value removes an attribute.",
    ),
    Command(
        words="node utilization",
        handler=utilization,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="[[<node>] [--name <name>] | <node> <name>=[<value>]...]",
        options=("name", "output-format"),
        help="Show or set the capacity of nodes, such as CPU or memory, for placing resources by "
        "utilization.",
    ),
    _switch_command(
        "node standby",
        "standby",
        "on",
        "Put nodes in standby: their resources move to other nodes, or stop.",
        "cluster standby",
    ),
    _switch_command(
        "node unstandby",
        "standby",
        "",
        "Take nodes out of standby, so that they can run resources again.",
        "cluster unstandby",
    ),
    _switch_command(
        "node maintenance",
        "maintenance",
        "on",
        "Put nodes in maintenance mode: their resources keep running, but the cluster does "
        "not monitor, start or stop them.",
    ),
    _switch_command("node unmaintenance", "maintenance", "", "Take nodes out of maintenance mode."),
)
