"""`config [show]`: everything that is configured, on one page."""

from collections.abc import Iterable

from paceline.cib.edit.resources import is_stonith, iterate_resources, parent_resource
from paceline.cib.tree import Element, get_section, nodes
from paceline.commands import acl, alert, node, property, tag
from paceline.commands.peers.members import read_conf
from paceline.commands.quorum.config import quorum_lines, quorum_settings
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
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.resource import defaults
from paceline.commands.resource.config import KIND_ORDER, warn_of_hidden_secrets
from paceline.commands.stonith.level import level_lines, level_record
from paceline.display.configuration import constraints as constraint_texts
from paceline.display.configuration import constraints_classic as constraint_classic
from paceline.display.configuration.constraint_records import constraint_record
from paceline.display.configuration.resource_records import resource_records, set_records
from paceline.display.configuration.resources import resource_lines
from paceline.model.corosync.corosync_conf import read_cluster_name, read_nodes
from paceline.model.rights import Right
from paceline.model.values.json import Json, JsonRecord


def show(request: Request, ports: Ports) -> Outcome:
    """Show nodes, resources, devices, constraints, alerts, defaults, options, tags and quorum."""
    if request.arguments:
        raise UsageError
    root = read_cib(ports)
    warn_of_hidden_secrets(request, root)
    conf = read_conf(ports)
    if wants_json(request):
        return as_json(
            {
                "cluster_name": read_cluster_name(conf),
                "corosync_nodes": [one.name for one in read_nodes(conf)],
                **configuration_record(root, ports.now_ms()),
                "quorum": quorum_settings(conf),
            }
        )
    lines = [
        f"Cluster Name: {read_cluster_name(conf)}",
        "Corosync Nodes:",
        f" {' '.join(one.name for one in read_nodes(conf))}",
        *configuration_lines(root, is_classic=request.is_classic),
    ]
    if quorum := quorum_lines(conf):
        lines += ["", "Quorum:", *_indented(quorum, "  ")]
    return Outcome(text="\n".join(lines))


def configuration_record(root: Element, now_ms: int) -> JsonRecord:
    """Return what a CIB configures, for programs: each part as its own `config` has it."""

    def sets(section: str, kind: str) -> list[Json]:
        return set_records(get_section(root, section), kind, now_ms)

    return {
        "nodes": [one.get("uname") for one in nodes(root)],
        "node_attributes": node.records(root, now_ms),
        "resources": resource_records(iterate_resources(root), now_ms),
        "fencing_levels": level_record(root),
        "constraints": constraint_record(root, now_ms),
        "alerts": alert.records(root, now_ms),
        "resource_defaults": sets("rsc_defaults", "meta_attributes"),
        "operation_defaults": sets("op_defaults", "meta_attributes"),
        "properties": sets("crm_config", "cluster_property_set"),
        "tags": tag.records(tag.all_tags(root)),
        "acls": acl.record(root),
    }


def configuration_lines(root: Element, *, is_classic: bool) -> list[str]:
    """Return what a CIB configures, as people read it."""
    tops = [one for one in iterate_resources(root) if parent_resource(one) is None]
    ordered = sorted(tops, key=lambda one: KIND_ORDER.index(one.tag))
    constraints = constraint_classic.all_lines if is_classic else constraint_texts.all_lines
    shown = constraint_texts.Shown(shows_ids=True, is_classic=is_classic)
    sections = (
        ("Resources:", _resources(one for one in ordered if not is_stonith(one))),
        ("Stonith Devices:", _resources(one for one in ordered if is_stonith(one))),
        ("Fencing Levels:", _indented(level_lines(root), "  ")),
        ("", constraints(root, shown)),
        ("Alerts:", _indented(alert.listing(root), "  ")),
        ("Resources Defaults:", _defaults(root, defaults.RESOURCES)),
        ("Operations Defaults:", _defaults(root, defaults.OPERATIONS)),
        ("", property.listing(root)),
        ("Tags:", _indented(tag.listing(tag.all_tags(root)), " ")),
    )
    names = sorted(one.get("uname", "") for one in nodes(root) if one.get("type") != "remote")
    lines = ["Pacemaker Nodes:", f" {' '.join(names)}"]
    for title, found in sections:
        if found:
            lines += ["", *((title,) if title else ()), *found]
    return lines


def _indented(lines: Iterable[str], indent: str) -> list[str]:
    return [f"{indent}{line}" for line in lines]


def _resources(elements: Iterable[Element]) -> list[str]:
    return [line for one in elements for line in _indented(resource_lines(one), "  ")]


def _defaults(root: Element, section: defaults.Section) -> list[str]:
    return _indented(defaults.listing(root, section, shows_ids=True), "  ")


COMMANDS = (
    Command(
        words="config show",
        handler=show,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.READ,
        options=("show-secrets", JSON),
        help="Show the whole cluster configuration.",
        aliases=(Alias(words="config", takes_arguments=False),),
    ),
)
