"""`constraint config` lists all constraints, `constraint ref` those that name a resource."""

from paceline.cib.edit.constraints import (
    TAGS,
    references,
)
from paceline.cib.edit.resources import CLONE_TAGS, find_resource, parent_resource
from paceline.commands.constraint.listing import all_lines, list_command, listing_of
from paceline.commands.request.contract import (
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import read_cib
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.model.rights import Right
from paceline.model.values.json import Json


def ref(request: Request, ports: Ports) -> Outcome:
    """List the constraints that name resources: `constraint ref RESOURCE...`."""
    if not request.arguments:
        raise UsageError
    root = read_cib(ports)
    lines: list[str] = []
    record: dict[str, Json] = {}
    for resource_id in sorted(set(request.arguments)):
        lines.append(f"Resource: {resource_id}")
        found = references(root, resource_id)
        element = find_resource(root, resource_id)
        parent = None if element is None else parent_resource(element)
        if parent is not None and parent.tag in CLONE_TAGS:
            found += references(root, parent.get("id", ""))
        names = sorted({one.get("id", "") for one in found})
        lines += [f"  {one}" for one in names] or ["  No Matches"]
        record[resource_id] = names
    if wants_json(request):
        return as_json({"constraints": record})
    return Outcome(text="\n".join(lines))


COMMANDS = (
    list_command(
        "constraint",
        listing_of(all_lines, TAGS),
        "List all constraints; --full shows their ids.",
        old="constraint list",
    ),
    Command(
        words="constraint ref",
        handler=ref,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="<resource>...",
        options=(JSON,),
        help="List the ids of the constraints that refer to a resource.",
    ),
)
