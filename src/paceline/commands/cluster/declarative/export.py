"""A configuration as the commands that make it, with nothing lost.

The commands of each part are played, and their result is compared with the part. Where it is not
the same (a template, parameters under a rule, a fence device in a clone) the part is given as XML.
Of resources and constraints that have the same shape, only the first is played.
"""

import copy
import json
import shlex
from collections.abc import Iterator, Sequence

from paceline.cib.diff.compare import things_of
from paceline.cib.edit.constraints import BY_HAND
from paceline.cib.edit.live_records import without_live_records
from paceline.cib.edit.resources import RESOURCE_TAGS, is_stonith, iterate_resources
from paceline.cib.tree import Element, attributes_of, get_section, parse_cib, remove
from paceline.cib.xml_text import EMPTY_CIB
from paceline.commands.cluster.declarative.commands import MANAGED, NODE_STATES, run_on
from paceline.commands.cluster.declarative.readable import (
    FORMAT_WITHOUT_SECRETS,
    commands_of_description,
)
from paceline.commands.cluster.declarative.readable_export import describe_commands
from paceline.commands.cluster.declarative.script import LACKS_SECRETS, read_commands
from paceline.commands.cluster.declarative.shapes import Shape, shape_of
from paceline.commands.cluster.declarative.xml_parts import xml_command
from paceline.commands.cluster.declarative.yaml_text import write_yaml
from paceline.commands.request.contract import Ports
from paceline.display.configuration import commands as texts
from paceline.display.configuration.constraint_commands import constraint_commands
from paceline.display.configuration.resources import command_texts
from paceline.model.findings import Findings
from paceline.model.secrecy.secret_word import PLACEHOLDER
from paceline.ports.waits import Waits

ORDER = (
    "crm_config", "rsc_defaults", "op_defaults", "resources", "nodes", "fencing-topology",
    "constraints", "tags", "alerts", "acls",
)  # fmt: skip
"""The sections, each after those that its commands need."""


def describe(root: Element, waits: Waits, ports: Ports, *, form: str) -> str:
    """Return the description of a configuration: its `form` is cmd, yaml or json."""
    root = _described_part(root)
    trial = _Trial(root, waits, ports, is_yaml=form != "cmd")
    text = "".join(f"{command}\n" for command in _all_commands(root, trial))
    if form == "cmd":
        return f"{LACKS_SECRETS}\n{text}" if PLACEHOLDER in text else text
    described = describe_commands(read_commands(text))
    if PLACEHOLDER in text:
        described["format"] = FORMAT_WITHOUT_SECRETS
    if form == "json":
        return json.dumps(described, indent=2, ensure_ascii=False) + "\n"
    return write_yaml(described)


def _all_commands(root: Element, trial: "_Trial") -> list[str]:
    """Return the commands in an order in which each one works; what is XML leaves the tree."""
    as_xml = {
        section: [
            one
            for part in _parts(root, section)
            if not trial.is_made(section, part)
            for one in part
        ]
        for section in ORDER
    }
    found: list[str] = []
    last: list[str] = []
    for section, elements in as_xml.items():
        for element in sorted(elements, key=lambda one: one.tag != "template"):
            remove(element)
            (found if section == "resources" else last).append(xml_command(section, element))
        found += _commands(root, section)
    return [*found, *last]


def _described_part(root: Element) -> Element:
    """Return the configuration without what the cluster sets, and what people switch by hand."""
    root = without_live_records(root)
    for path, names in (("crm_config/*", MANAGED), ("nodes/*/instance_attributes", NODE_STATES)):
        for pair in root.findall(f"configuration/{path}/nvpair"):
            if pair.get("name") in names:
                remove(pair)
    for location in root.findall("configuration/constraints/rsc_location"):
        if location.get("id", "").startswith(BY_HAND):
            remove(location)
    return root


def _parts(root: Element, section: str) -> list[list[Element]]:
    """Return what is tried together: each element alone, but users with their roles."""
    elements = list(get_section(root, section))
    return [elements] if section == "acls" else [[one] for one in elements]


def _commands(root: Element, section: str) -> list[str]:
    """Return the commands of a section; what they leave out is found by trying them."""
    match section:
        case "crm_config":
            return texts.property_commands(root)
        case "rsc_defaults":
            return texts.defaults_commands(root, section, "resource defaults")
        case "op_defaults":
            return texts.defaults_commands(root, section, "resource op defaults")
        case "resources":
            return [
                *command_texts(list(iterate_resources(root)), Findings(is_forced=False)),
                *_unmonitored(root),
            ]
        case "nodes":
            return texts.node_commands(root)
        case "fencing-topology":
            return texts.level_commands(root)
        case "constraints":
            return constraint_commands(root, Findings(is_forced=False))
        case "tags":
            return texts.tag_commands(get_section(root, section))
        case "alerts":
            return texts.alert_commands(root)
        case _:
            return texts.acl_commands(root)


def _unmonitored(root: Element) -> Iterator[str]:
    """Yield what takes away the monitor that `create` gives to each resource without one."""
    for one in iterate_resources(root):
        if one.tag == "primitive" and one.find("operations/op[@name='monitor']") is None:
            area = "stonith" if is_stonith(one) else "resource"
            yield f"pcs {area} op remove {shlex.quote(one.get('id', ''))} monitor"


class _Trial:
    """Plays the commands of one part beside the little that they need: a large cluster is slow."""

    def __init__(self, root: Element, waits: Waits, ports: Ports, *, is_yaml: bool) -> None:
        self._root, self._waits, self._ports = root, waits, ports
        self._is_yaml = is_yaml
        self._outermost = {
            inner.get("id", ""): top
            for top in get_section(root, "resources")
            for inner in top.iter(*RESOURCE_TAGS)
        }
        referred = {one.get("id-ref") or one.get("reference") for one in root.iter()}
        self._referred = referred - {None, *self._outermost}
        """Ids that must stay as they are, where commands would make up their own."""
        self._nodes = {name for node in get_section(root, "nodes") for name in node.values()}
        self._tried: dict[Shape, bool] = {}

    def is_made(self, section: str, part: Sequence[Element]) -> bool:
        """Say whether commands make these elements of a section as they are."""
        inside = [each for one in part for each in one.iter()]
        if any(one.get("template") or one.get("id") in self._referred for one in inside):
            return False
        if section == "crm_config" and part[0].getprevious() is not None:
            return False  # commands set the first set only
        if section not in ("resources", "constraints"):
            return self._try(section, part, inside)
        shape = shape_of([*part, *self._named(section, inside)], kept=self._nodes)
        if shape not in self._tried:
            self._tried[shape] = self._try(section, part, inside)
        return self._tried[shape]

    def _try(self, section: str, part: Sequence[Element], inside: Sequence[Element]) -> bool:
        wanted = parse_cib(EMPTY_CIB)
        get_section(wanted, section).extend([copy.deepcopy(one) for one in part])
        commands = read_commands("\n".join(_commands(wanted, section)))
        if self._is_yaml:
            commands = commands_of_description(describe_commands(commands))
        made, problems = run_on(self._around(section, inside), commands, self._waits, self._ports)
        return not problems and things_of(made, (section,)) == things_of(wanted, (section,))

    def _around(self, section: str, inside: Sequence[Element]) -> Element:
        """Return a configuration with the bare nodes, and the resources that are named."""
        base = parse_cib(EMPTY_CIB)
        for node in inside[:1] if section == "nodes" else get_section(self._root, "nodes"):
            get_section(base, "nodes").append(node.makeelement(node.tag, attributes_of(node)))
        get_section(base, "resources").extend(map(copy.deepcopy, self._named(section, inside)))
        return base

    def _named(self, section: str, inside: Sequence[Element]) -> list[Element]:
        """Return the outermost resources around those that these elements name."""
        named = (str(value) for one in inside for value in one.values() if section != "resources")
        tops = (self._outermost[name] for name in named if name in self._outermost)
        return list(dict.fromkeys(tops))
