"""`resource config`, `stonith config`, `resource group list`: what is configured."""

import json
from collections.abc import Iterable

from paceline.cib.edit.resources import (
    RESOURCE_TAGS,
    find_resource,
    inner_resources,
    is_stonith,
    iterate_resources,
    parent_resource,
)
from paceline.cib.edit.temporary import hide_temporary
from paceline.cib.tree import Element, find_section
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import read_cib
from paceline.commands.request.output_format import JSON, as_json, output_format, wants_json
from paceline.commands.stonith.level import level_lines
from paceline.display.configuration.commands import level_commands
from paceline.display.configuration.resource_records import resource_records
from paceline.display.configuration.resources import command_texts, resource_lines
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.values.json import Json

KIND_ORDER = ("primitive", "group", "clone", "master", "bundle")


def config(request: Request, ports: Ports) -> Outcome:
    """Show resources: `resource config [ID...] [--output-format text|cmd|json]`."""
    return _show(request, ports, stonith=False)


def stonith_config(request: Request, ports: Ports) -> Outcome:
    """Show fence devices: `stonith config [ID...]`."""
    return _show(request, ports, stonith=True)


def warn_of_hidden_secrets(request: Request, root: Element) -> None:
    """Answer `--show-secrets`: only `cibsecret` prints such a value, and only for root."""
    if request.has("show-secrets") and root.xpath("//nvpair[@value=$word]", word=SECRET_WORD):
        message = "Secret values are not shown. As root, run:  cibsecret get RESOURCE NAME"
        request.findings.warn("secrets-not-shown", message)


def _show(request: Request, ports: Ports, *, stonith: bool) -> Outcome:
    wanted_format = output_format(request)
    root = read_cib(ports)
    if wanted_format == "cmd":
        hide_temporary(root)
    warn_of_hidden_secrets(request, root)
    tops = _chosen(request, root, stonith=stonith)
    if stonith and wanted_format == "json":
        request.findings.warn(
            "levels-apart",
            "Fencing levels are not included because this command could only export stonith "
            "configuration previously. This cannot be changed to avoid breaking existing tooling. "
            f"To export fencing levels, run '{request.program} stonith level config "
            "--output-format=json'",
        )
    if wanted_format == "json":
        shown = _with_inner(tops)
        if request.arguments:
            shown.sort(key=lambda one: one.get("id", ""))
        record = resource_records(shown, ports.now_ms())
        return Outcome(text=json.dumps(record))
    if wanted_format == "cmd":
        texts = command_texts(_with_inner(tops), request.findings)
        if stonith:
            texts += level_commands(root)
        return Outcome(text=";\n".join(texts))
    if not tops and not request.arguments:
        return Outcome()
    levels = level_lines(root) if stonith else []
    ordered = sorted(tops, key=lambda one: KIND_ORDER.index(one.tag))
    if request.arguments:
        ordered = sorted(ordered, key=lambda one: _by_kind_and_id(one))
    lines = [line for one in ordered for line in resource_lines(one)]
    if levels:
        lines += ["", "Fencing Levels:", *(f"  {line}" for line in levels)]
    return Outcome(text="\n".join(lines))


def _by_kind_and_id(element: Element) -> tuple[int, str]:
    return KIND_ORDER.index(element.tag), element.get("id", "")


def _chosen(request: Request, root: Element, *, stonith: bool) -> list[Element]:
    """Return the resources to show: those named, or all that are in no other."""
    if not request.arguments:
        return [
            one
            for one in iterate_resources(root)
            if (parent_resource(one) is None or stonith) and is_stonith(one) == stonith
        ]
    found: list[Element] = []
    missing: list[str] = []
    for wanted in dict.fromkeys(request.arguments):
        element = find_resource(root, wanted)
        if element is None or is_stonith(element) != stonith:
            missing.append(wanted)
        else:
            found.append(element)
    what = "stonith device" if stonith else "resource"
    for wanted in missing:
        request.findings.warn("id-unknown", f"Unable to find {what} '{wanted}'")
    if missing and not found:
        raise refusal("nothing-to-show", f"No {what} found")
    return sorted(found, key=lambda one: one.get("id", ""))


def _with_inner(tops: Iterable[Element]) -> list[Element]:
    """Return resources and what is in them, each once."""
    found: dict[str, Element] = {}
    for one in tops:
        for element in (one, *one.iterdescendants(*RESOURCE_TAGS)):
            found.setdefault(element.get("id", ""), element)
    return list(found.values())


def group_list(request: Request, ports: Ports) -> Outcome:
    """List groups and their members."""
    if request.arguments:
        raise UsageError
    section = find_section(read_cib(ports), "resources")
    groups = [] if section is None else list(section.iter("group"))
    if wants_json(request):
        records: list[Json] = [
            {"id": group.get("id"), "member_ids": [one.get("id") for one in inner_resources(group)]}
            for group in groups
        ]
        return as_json({"groups": records})
    return Outcome(text="\n".join(_group_line(group) for group in groups))


def _group_line(group: Element) -> str:
    members = " ".join(one.get("id", "") for one in inner_resources(group))
    return f"{group.get('id')}: {members}"


def show(request: Request, ports: Ports) -> Outcome:
    """Answer `show` of pcs 0.9: the status, or with names or `--full` the configuration."""
    is_stonith_area = request.words[0] == "stonith"
    wants_configuration = request.arguments or request.has("full") or wants_json(request)
    if request.has("hide-inactive") and (wants_configuration or request.has("groups")):
        request.findings.warn("option-without-effect", "--hide-inactive applies only to the status")
    if request.has("groups"):
        return group_list(request, ports)
    if wants_configuration:
        return _show(request, ports, stonith=is_stonith_area)
    from paceline.commands.status.status import status_resources, status_stonith  # slow to load

    return (status_stonith if is_stonith_area else status_resources)(request, ports)


COMMANDS = (
    Command(
        words="resource config",
        handler=config,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[<resource id>...]",
        options=("output-format", "show-secrets"),
        help="Show the configuration of resources as text, commands or JSON.",
    ),
    Command(
        words="stonith config",
        handler=stonith_config,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[<stonith id>...]",
        options=("output-format", "show-secrets"),
        help="Show the configuration of fence devices as text, commands or JSON.",
    ),
    Command(
        words="resource show",
        handler=show,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[<resource id>] [--full] [--groups]",
        options=("full", "groups", "hide-inactive", JSON),
        help="The pcs 0.9 name for 'resource config' and 'resource status'.",
        aliases=(Alias(words="stonith show"),),
        is_hidden=True,
    ),
    Command(
        words="resource group list",
        handler=group_list,
        needs=Needs.CIB,
        right=Right.READ,
        options=(JSON,),
        help="List groups and their members.",
        aliases=(Alias(words="status groups"),),
    ),
)
