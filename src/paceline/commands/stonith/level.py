"""`stonith level`: which devices fence a node, in which order."""

import json
from collections.abc import Sequence
from dataclasses import dataclass

from paceline.cib.edit.option_messages import bad_value, quoted_sorted
from paceline.cib.edit.remote_nodes import find_node
from paceline.cib.edit.resources import find_resource, is_stonith
from paceline.cib.names import check_id_form, check_new_id, clean_id
from paceline.cib.tree import (
    Element,
    add_element,
    find_section,
    get_section,
    remove,
    unique_id,
)
from paceline.commands.request.arguments import parse_pairs, split_sections
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.named_resources import refuse_other_kind
from paceline.commands.request.output_format import output_format
from paceline.display.configuration.commands import level_commands
from paceline.model.rights import Right
from paceline.model.values.json import Json
from paceline.model.values.node_name import is_same_name
from paceline.model.values.numbers import clamped_int

NODE, PATTERN, ATTRIBUTE = "target", "target-pattern", "target-attribute"
PREFIXES = {"node%": NODE, "regexp%": PATTERN, "attrib%": ATTRIBUTE}
LEVEL_MAX = 9
"""Pacemaker has nine levels for a target."""


@dataclass(frozen=True, slots=True)
class Target:
    """Whom a level is for: a node, all that match a pattern, or those with an attribute."""

    kind: str
    name: str
    value: str = ""

    @property
    def shown(self) -> str:
        """The target as messages show it."""
        return f"{self.name}={self.value}" if self.kind == ATTRIBUTE else self.name

    def is_of(self, level: Element) -> bool:
        """Say whether a level is for this target."""
        if self.kind == ATTRIBUTE:
            return (level.get(ATTRIBUTE), level.get("target-value")) == (self.name, self.value)
        if self.kind == NODE:
            return NODE in level.attrib and is_same_name(level.get(NODE, ""), self.name)
        return level.get(self.kind) == self.name

    def attributes(self) -> list[tuple[str, str]]:
        """Return the XML attributes that say it."""
        pairs = [(self.kind, self.name)]
        return [*pairs, ("target-value", self.value)] if self.kind == ATTRIBUTE else pairs


def parse_target(text: str) -> Target:
    """Return the target that `text` means; a bare name is a node's. Raises UsageError."""
    kind_word, percent, _rest = text.partition("%")
    if percent and kind_word and f"{kind_word}%" not in PREFIXES:
        raise UsageError(
            f"'{kind_word}' is not an allowed type for '{text}', use attrib, node, regexp"
        )
    text = text.removeprefix("%") if percent and not kind_word else text
    for prefix, kind in PREFIXES.items():
        if text.startswith(prefix):
            rest = text.removeprefix(prefix)
            if kind == ATTRIBUTE:
                ((name, value),) = parse_pairs((rest,)).items()
                return Target(kind, name, value)
            return Target(kind, rest)
    return Target(NODE, text)


def _levels(root: Element) -> list[Element]:
    section = find_section(root, "fencing-topology")
    return [] if section is None else section.findall("fencing-level")


def _split_devices(words: Sequence[str]) -> list[str]:
    """Return the devices. No id contains a comma, and pcs up to 0.11 separates devices with one."""
    return [device for word in words for device in word.split(",")]


def add(request: Request, ports: Ports) -> Outcome:
    """Add a level: `stonith level add LEVEL TARGET DEVICE...`."""
    if len(request.arguments) < 3:
        raise UsageError
    number, target_text, *words = request.arguments
    target = parse_target(target_text)
    options = parse_pairs([word for word in words if "=" in word])
    devices = _split_devices([word for word in words if "=" not in word])
    unknown = set(options) - {"id"}
    if unknown:
        noun = "option" if len(unknown) == 1 else "options"
        raise UsageError(f"Unknown {noun} {quoted_sorted(unknown)}")
    wanted_id = options.get("id", "")
    edit_cib(request, ports, lambda root: _add(request, root, number, target, devices, wanted_id))
    return Outcome()


def _add(
    request: Request,
    root: Element,
    number: str,
    target: Target,
    devices: list[str],
    wanted_id: str,
) -> str:
    findings = request.findings
    if wanted_id:
        findings.extend(check_new_id(root, wanted_id, "fencing level id"))
    if not (number.isdecimal() and 0 < clamped_int(number) <= LEVEL_MAX):
        findings.add(bad_value("level", number, f"1..{LEVEL_MAX}"))
    if target.kind == NODE and find_node(root, target.name) is None:
        findings.error(
            "node-unknown",
            f"Node '{target.name}' does not appear to exist in configuration",
            is_forceable=True,
        )
    if not devices:
        findings.error("option-missing", "required option 'stonith devices' is missing")
    for device in devices:
        findings.extend(check_id_form(device, "device id"))
        element = find_resource(root, device)
        if element is not None:
            refuse_other_kind(request, element)
    unknown = [one for one in devices if not _is_device(root, one)]
    if unknown and all(not check_id_form(one) for one in devices):
        findings.error(
            "device-unknown",
            f"Stonith resource(s) {quoted_sorted(set(unknown))} do not exist",
            is_forceable=True,
        )
    findings.stop_if_errors()
    index, joined = str(int(number)), ",".join(devices)
    for level in _levels(root):
        same = level.get("index") == index and level.get("devices") == joined
        if same and target.is_of(level):
            findings.error(
                "level-exists",
                f"Fencing level for '{target.shown}' at level '{index}' with device(s) "
                f"{quoted_sorted(devices)} already exists",
            )
            findings.stop_if_errors()
    wanted = wanted_id or unique_id(root, clean_id(f"fl-{target.name}-{index}"))
    pairs = [("index", index), ("devices", joined), *target.attributes(), ("id", wanted)]
    add_element(get_section(root, "fencing-topology"), "fencing-level", pairs)
    return ""


def _is_device(root: Element, wanted: str) -> bool:
    element = find_resource(root, wanted)
    return element is not None and is_stonith(element)


def _read_selection(
    request: Request, words: Sequence[str]
) -> tuple[Target | None, list[str], list[str]]:
    """Return target, devices, and the words without a keyword that `--classic` takes."""
    target: Target | None = None
    devices: list[str] = []
    rest = list(words)
    if rest and rest[0] in ("target", "stonith"):
        _refuse_bad_sections(rest)
        _first, sections = split_sections(rest, ("target", "stonith"))
        target = parse_target(sections["target"][0]) if "target" in sections else None
        devices = _split_devices(sections.get("stonith", ()))
        rest = []
    if rest and not request.is_classic:
        raise UsageError
    for device in devices:
        request.findings.extend(check_id_form(device, "stonith id"))
    request.findings.stop_if_errors()
    return target, devices, rest


def _refuse_bad_sections(words: Sequence[str]) -> None:
    """Raise UsageError for `target` without one target behind it, or `stonith` without devices."""
    first, sections = split_sections(words, ("target", "stonith"))
    for keyword, values in sections.items():
        if not values:
            raise UsageError(f"Missing value after '{keyword}'")
    if first or len(sections.get("target", ("",))) > 1:
        raise UsageError("At most one target can be specified")


def delete(request: Request, ports: Ports) -> Outcome:
    """Remove levels: `stonith level delete LEVEL [target T] [stonith DEVICE...]`."""
    if not request.arguments:
        raise UsageError
    number, *words = request.arguments
    target, devices, old_words = _read_selection(request, words)

    def change(root: Element) -> str:
        readings = [(target, devices)]
        if old_words:  # the first word is a target, or else a device
            readings = [(parse_target(old_words[0]), old_words[1:]), (None, old_words)]
        found: list[Element] = []
        for one_target, one_devices in readings:
            joined = ",".join(one_devices)
            found = found or [
                level
                for level in _levels(root)
                if level.get("index") == number
                and (one_target is None or one_target.is_of(level))
                and (not joined or level.get("devices") == joined)
            ]
        for one_target, one_devices in () if found else readings:
            _report_missing(request, number, one_target, ",".join(one_devices))
        for level in found:
            remove(level)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _report_missing(request: Request, number: str, target: Target | None, joined: str) -> None:
    text = "Fencing level"
    if target is not None:
        text += f" for '{target.shown}'"
    if number:
        text += f" at level '{number}'"
    if joined:
        text += f" with device(s) {quoted_sorted(joined.split(','))}"
    request.findings.error("level-unknown", f"{text} does not exist")


def clear(request: Request, ports: Ports) -> Outcome:
    """Remove all levels, or those of a target or with exactly these devices."""
    target, devices, old_words = _read_selection(request, request.arguments)
    if target is not None and devices:
        raise UsageError("Only one of 'target' and 'stonith' can be used")
    if len(old_words) > 1:
        raise UsageError

    def change(root: Element) -> str:
        joined = ",".join(devices)
        found = False
        for level in _levels(root):
            if old_words:
                text = ",".join(old_words)
                chosen = parse_target(old_words[0]).is_of(level) or level.get("devices") == text
            else:
                chosen = (target is None or target.is_of(level)) and (
                    not joined or level.get("devices") == joined
                )
            if chosen:
                found = True
                remove(level)
        if not found and (target is not None or joined):
            _report_missing(request, "", target, joined)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def config(request: Request, ports: Ports) -> Outcome:
    """List the levels."""
    if request.arguments:
        raise UsageError
    match output_format(request):
        case "json":
            return Outcome(text=json.dumps(level_record(read_cib(ports))))
        case "cmd":
            return Outcome(text=";\n".join(level_commands(read_cib(ports))))
        case _:
            pass
    return Outcome(text="\n".join(level_lines(read_cib(ports))))


def level_record(root: Element) -> dict[str, Json]:
    """Return the levels by kind of target."""
    kinds = {
        "target_node": (NODE,),
        "target_regex": (PATTERN,),
        "target_attribute": (ATTRIBUTE, "target-value"),
    }
    record: dict[str, Json] = {}
    for kind, names in kinds.items():
        record[kind] = [
            {
                "id": level.get("id"),
                **{name.replace("-", "_"): level.get(name) for name in names},
                "index": clamped_int(level.get("index", "0")),
                "devices": list(level.get("devices", "").split(",")),
            }
            for level in _levels(root)
            if level.get(names[0]) is not None
        ]
    return record


def level_lines(root: Element) -> list[str]:
    """Return the listing of all levels, by target: nodes, patterns, attributes."""
    groups: dict[tuple[int, str], list[Element]] = {}
    for level in _levels(root):
        groups.setdefault(_label(level), []).append(level)
    lines: list[str] = []
    for (_rank, label), members in sorted(groups.items()):
        lines.append(label)
        ordered = sorted(members, key=lambda one: clamped_int(one.get("index", "0")))
        for one in ordered:
            devices = one.get("devices", "").replace(",", " ")
            index = one.get("index", "").lstrip("0")
            lines.append(f"  Level {index}: {devices}")
    return lines


def _label(level: Element) -> tuple[int, str]:
    if level.get(NODE) is not None:
        return 0, f"Target (node): {level.get(NODE)}"
    if level.get(PATTERN) is not None:
        return 1, f"Target (regexp): {level.get(PATTERN)}"
    return 2, f"Target (attribute): {level.get(ATTRIBUTE)}={level.get('target-value')}"


def verify(request: Request, ports: Ports) -> Outcome:
    """Check that the devices and nodes of all levels exist."""
    if request.arguments:
        raise UsageError
    check_levels(request, read_cib(ports))
    request.findings.stop_if_errors()
    return Outcome()


def check_levels(request: Request, root: Element) -> None:
    """Report devices and nodes that levels name and that do not exist."""
    devices = {one for level in _levels(root) for one in level.get("devices", "").split(",")}
    unknown = [one for one in devices if not _is_device(root, one)]
    if unknown:
        request.findings.error(
            "device-unknown", f"Stonith resource(s) {quoted_sorted(unknown)} do not exist"
        )
    targets = {level.get(NODE, "") for level in _levels(root)} - {""}
    for name in sorted(each for each in targets if find_node(root, each) is None):
        request.findings.error(
            "node-unknown", f"Node '{name}' does not appear to exist in configuration"
        )


COMMANDS = (
    Command(
        words="stonith level config",
        handler=config,
        needs=Needs.CIB,
        right=Right.READ,
        options=("output-format",),
        help="List fencing levels.",
        aliases=(Alias(words="stonith level", takes_arguments=False),),
    ),
    Command(
        words="stonith level add",
        handler=add,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<level> <node>|regexp%<pattern>|attrib%<name>=<value> <stonith id>... [id=<id>]",
        options=("force",),
        help="Add a fencing level with these devices for a target; level 1 is tried first.",
    ),
    Command(
        words="stonith level delete",
        handler=delete,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<level> [target <target>] [stonith <stonith id>...]",
        help="Remove a fencing level.",
        aliases=(Alias(words="stonith level remove"),),
    ),
    Command(
        words="stonith level clear",
        handler=clear,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="[target <target> | stonith <stonith id>...]",
        help="Remove all fencing levels, those of a target, or those with exactly these devices.",
    ),
    Command(
        words="stonith level verify",
        handler=verify,
        needs=Needs.CIB,
        right=Right.READ,
        help="Check that the devices and nodes of all fencing levels exist.",
    ),
)
