"""Resources as `resource config` lists them, as text and as commands that make them again."""

import shlex
from collections.abc import Iterable, Sequence

from paceline.cib.edit.operations import CHECK_LEVEL, flag_digit, modern_role
from paceline.cib.edit.resources import (
    agent_of,
    as_todays_clone,
    clone_meta,
    inner_resources,
    is_stonith,
    parent_resource,
)
from paceline.cib.names import clean_id
from paceline.cib.nvsets import first_set_values, pairs_of
from paceline.cib.shared import operations_of, resolved
from paceline.cib.tree import Element, attributes_of
from paceline.display.configuration.rule_lines import rule_lines
from paceline.model.errors import refusal
from paceline.model.findings import Findings
from paceline.model.secrecy.secret_word import SECRET_WORD

CONTAINER_TAGS = ("docker", "podman", "rkt")
CONTAINER_ORDER = (
    "image", "replicas", "replicas-per-host", "promoted-max", "run-command", "network", "options",
)  # fmt: skip
NETWORK_ORDER = ("ip-range-start", "control-port", "host-interface", "host-netmask", "add-host")
PORT_ORDER = ("port", "internal-port", "range")
STORAGE_ORDER = ("source-dir", "source-dir-root", "target-dir", "options")
OPERATION_ORDER = (
    "interval", "start-delay", "interval-origin", "timeout", "enabled",
    "record-pending", "role", "on-fail",
)  # fmt: skip
_FLAGS = ("enabled", "record-pending")
_SET_LABELS = (
    ("instance_attributes", "Attributes"),
    ("meta_attributes", "Meta Attributes"),
    ("utilization", "Utilization"),
)
INDENT = "  "


def quote(value: str) -> str:
    """Return the value as a listing shows it: in quotes where it has a blank or an equals sign."""
    if value and not any(character in value for character in " =\t\n"):
        return value
    if '"' in value and "'" not in value:
        return f"'{value}'"
    escaped = value.replace('"', '\\"')
    return f'"{escaped}"'


def _indented(lines: Iterable[str]) -> list[str]:
    return [f"{INDENT}{line}" for line in lines]


def set_lines(owner: Element, tag: str, label: str, only: str | None = None) -> list[str]:
    """Return the lines of all sets of one kind; with `only`, what they have of that name.

    Of values that are kept elsewhere the names alone are listed, by themselves.
    """
    lines: list[str] = []
    for nvset in map(resolved, owner.iterfind(tag)):
        pairs = {name: value for name, value in pairs_of(nvset).items() if only in (None, name)}
        if not pairs:
            continue
        score = f" score={nvset.get('score')}" if nvset.get("score") else ""
        secret = [name for name, value in sorted(pairs.items()) if value == SECRET_WORD]
        plain = [f"{n}={quote(value)}" for n, value in sorted(pairs.items()) if n not in secret]
        for title, found in ((label, plain), (f"Secret {label}", secret)):
            if found:
                lines += [f"{title}: {nvset.get('id')}{score}".rstrip(), *_indented(found)]
        for rule in nvset.iterfind("rule"):
            lines += _indented(rule_lines(rule, shows_ids=False))
    return lines


def _all_sets(owner: Element) -> list[str]:
    return [line for tag, label in _SET_LABELS for line in set_lines(owner, tag, label)]


def _description(element: Element) -> list[str]:
    text = element.get("description")
    return [f"  Description: {text}"] if text else []


def resource_lines(element: Element) -> list[str]:
    """Return the lines of a resource with all that is inside it."""
    match element.tag:
        case "primitive":
            return _primitive_lines(element)
        case "bundle":
            return _bundle_lines(element)
        case _:
            label = "Group" if element.tag == "group" else "Clone"
            lines = [f"{label}: {element.get('id')}", *_description(element)]
            lines += _indented(_all_sets(as_todays_clone(element)))
            for inner in inner_resources(element):
                lines += _indented(resource_lines(inner))
            return lines


def _primitive_lines(element: Element) -> list[str]:
    keys = ("template", "class", "provider", "type")
    agent = " ".join(f"{key}={element.get(key)}" for key in keys if element.get(key))
    lines = [f"Resource: {element.get('id')} ({agent})", *_description(element)]
    lines += _indented(_all_sets(element))
    operations = operations_of(element)
    if operations:
        lines.append("  Operations:")
    for operation in operations:
        lines.append(f"    {operation.get('name')}: {operation.get('id')}")
        options = [(key, value) for key, value in _operation_pairs(operation) if key != "id"]
        if options:
            lines.append(f"      {_pairs_text(options)}")
    return lines


def ordered_pairs(element: Element, order: Sequence[str]) -> list[tuple[str, str]]:
    """Return the attributes without the id, known ones in their order, others after."""
    attributes = attributes_of(element)
    names = [name for name in order if name in attributes]
    names += [name for name in attributes if name not in order and name != "id"]
    return [(name, attributes[name]) for name in names]


def _pairs_text(pairs: Iterable[tuple[str, str]]) -> str:
    return " ".join(f"{name}={quote(value)}" for name, value in pairs)


def _container_pairs(element: Element) -> list[tuple[str, str]]:
    """Return the options of a container, `masters` under today's name."""
    options = attributes_of(element)
    if "masters" in options:
        options.setdefault("promoted-max", options["masters"])
    return [(name, options[name]) for name in CONTAINER_ORDER if options.get(name)]


def _bundle_lines(element: Element) -> list[str]:
    lines = [f"Bundle: {element.get('id')}", *_description(element)]
    for child in element:
        if child.tag in CONTAINER_TAGS:
            pairs = _container_pairs(child)
            lines.append(f"  {child.tag.capitalize()}: {_pairs_text(pairs)}")
    network = element.find("network")
    if network is not None:
        pairs = ordered_pairs(network, NETWORK_ORDER)
        if pairs:
            lines.append(f"  Network: {_pairs_text(pairs)}")
    for path, label, order in (
        ("network/port-mapping", "Port Mapping:", PORT_ORDER),
        ("storage/storage-mapping", "Storage Mapping:", STORAGE_ORDER),
    ):
        mappings = element.findall(path)
        if mappings:
            lines.append(f"  {label}")
        lines += [
            f"    {_pairs_text(ordered_pairs(one, order))} ({one.get('id')})" for one in mappings
        ]
    lines += _indented(set_lines(element, "meta_attributes", "Meta Attributes"))
    for inner in inner_resources(element):
        lines += _indented(resource_lines(inner))
    return lines


def command_texts(elements: Sequence[Element], findings: Findings) -> list[str]:
    """Return the commands that make these resources again; warn of attributes that none makes.

    Raises InvalidRequestError where one has its agent from a template: no command makes that.
    """
    for one in elements:
        if one.get("template"):
            raise refusal(
                "not-exported",
                f"Resource '{one.get('id')}' is based on template '{one.get('template')}', which"
                " cannot be exported as commands. To export the whole configuration, use  pcs"
                " cluster cib FILE",
            )
        if any(
            len(one.findall(tag)) > 1 or one.find(f"{tag}/rule") is not None
            for tag, _label in _SET_LABELS
        ):
            findings.warn(
                "not-exported",
                f"Resource '{one.get('id')}' has attributes with rules, or more than one attribute"
                " set. Only the first set is exported, without its rule.",
            )
        if unsaid := _unsaid(one):
            findings.warn("not-exported", f"Resource '{one.get('id')}' {unsaid}.")
    texts: list[str] = []
    bundled: set[str] = set()
    for bundle in (one for one in elements if one.tag == "bundle"):
        texts += [_create_bundle(bundle), *_describe(bundle)]
        for inner in inner_resources(bundle):
            bundled.add(inner.get("id", ""))
            texts += _create_primitive(inner, bundle_id=bundle.get("id", ""))
    primitives = [one for one in elements if one.tag == "primitive"]
    for primitive in primitives:
        if primitive.get("id") not in bundled:
            texts += _create_primitive(primitive)
    holders = [one for one in elements if not all(map(is_stonith, one.iter("primitive")))]
    for group in (one for one in holders if one.tag == "group"):
        texts += _create_group(group)
    for clone in (one for one in holders if one.tag in ("clone", "master")):
        texts += [_create_clone(clone), *_describe(clone)]
    return texts


def _unsaid(element: Element) -> str:
    """Return what else of a resource no command can say, or ""."""
    holder = parent_resource(element)
    if is_stonith(element) and holder is not None:
        return f"is a fence device in '{holder.get('id')}'. It is exported as a standalone device"
    if element.tag != "primitive" and first_set_values(element, "instance_attributes"):
        return "has parameters for its members. They are not exported"
    if any(pair.get("name") != CHECK_LEVEL for pair in element.iterfind("operations/op/*/nvpair")):
        return "has operations with attribute sets. The sets are not exported"
    return ""


def _describe(element: Element) -> list[str]:
    """Return the command that gives a resource its description, if it has one."""
    wanted, text = element.get("id", ""), element.get("description", "")
    return [f"pcs cib element description {shlex.join((wanted, text))}"] if text else []


def _words(pairs: Iterable[tuple[str, str]]) -> str:
    return " ".join(shlex.quote(f"{name}={value}") for name, value in pairs)


def _joined(lines: Sequence[str]) -> str:
    return " \\\n".join(lines)


def _create_primitive(element: Element, *, bundle_id: str = "") -> list[str]:
    area = "stonith" if is_stonith(element) else "resource"
    agent = agent_of(element)
    name = agent.type if area == "stonith" else str(agent)
    wanted = shlex.quote(element.get("id", ""))
    lines = [f"pcs {area} create --no-default-ops --force -- {wanted} {shlex.quote(name)}"]
    parameters = sorted(first_set_values(element, "instance_attributes").items())
    if parameters:
        lines.append(f"  {_words(parameters)}")
    operations = operations_of(element)
    if operations:
        lines.append("  op")
    for operation in operations:
        task = shlex.quote(operation.get("name", ""))
        lines.append(f"    {task} {_words(_operation_pairs(operation))}")
    meta = sorted(first_set_values(element, "meta_attributes").items())
    if meta:
        lines.append(f"  meta {_words(meta)}")
    if bundle_id:
        lines.append(f"  bundle {shlex.quote(bundle_id)}")
    texts = [_joined(lines)]
    utilization = sorted(first_set_values(element, "utilization").items())
    if utilization:
        texts.append(_joined((f"pcs resource utilization {wanted}", f"  {_words(utilization)}")))
    return [*texts, *_describe(element)]


def _operation_pairs(operation: Element) -> list[tuple[str, str]]:
    """Return the options of an operation in the order of listings, flags as 0 or 1."""
    pairs = [("interval", operation.get("interval", "")), ("id", operation.get("id", ""))]
    for key in OPERATION_ORDER:
        value = operation.get(key, "")
        if value and key in _FLAGS:
            pairs.append((key, flag_digit(value)))
        elif value and key != "interval":
            pairs.append((key, modern_role(value) if key == "role" else value))
    check_level = first_set_values(operation, "instance_attributes").get(CHECK_LEVEL)
    return [*pairs, *(((CHECK_LEVEL, check_level),) if check_level else ())]


def _create_bundle(element: Element) -> str:
    lines = [f"pcs resource bundle create {shlex.quote(element.get('id', ''))}"]
    for child in element:
        if child.tag in CONTAINER_TAGS:
            pairs = _container_pairs(child)
            lines += [f"  container {child.tag}", f"    {_words(pairs)}"]
    network = element.find("network")
    if network is not None and ordered_pairs(network, NETWORK_ORDER):
        lines.append(f"  network {_words(ordered_pairs(network, NETWORK_ORDER))}")
    for path, keyword, order in (
        ("network/port-mapping", "port-map", PORT_ORDER),
        ("storage/storage-mapping", "storage-map", STORAGE_ORDER),
    ):
        for one in element.iterfind(path):
            pairs = ordered_pairs(one, order)
            if one.get("id") != _usual_map_id(element, one):
                pairs.append(("id", one.get("id", "")))
            lines.append(f"  {keyword} {_words(pairs)}")
    meta = sorted(first_set_values(element, "meta_attributes").items())
    if meta:
        lines.append(f"  meta {_words(meta)}")
    return _joined(lines)


def _usual_map_id(bundle: Element, mapping: Element) -> str:
    """Return the id that a mapping gets where none is given and none is in the way."""
    name = bundle.get("id", "")
    if mapping.tag == "storage-mapping":
        number = len(list(mapping.itersiblings("storage-mapping", preceding=True)))
        return f"{name}-storage-map" + (f"-{number}" if number else "")
    port = mapping.get("port") or mapping.get("range") or ""
    return clean_id(f"{name}-port-map-{port}")


def _create_group(element: Element) -> list[str]:
    wanted = shlex.quote(element.get("id", ""))
    members = " ".join(
        shlex.quote(one.get("id", "")) for one in inner_resources(element) if not is_stonith(one)
    )
    texts = [_joined((f"pcs resource group add {wanted}", f"  {members}"))]
    meta = sorted(first_set_values(element, "meta_attributes").items())
    if meta:
        texts.append(_joined((f"pcs resource meta {wanted}", f"  {_words(meta)}")))
    return [*texts, *_describe(element)]


def _create_clone(element: Element) -> str:
    inner = inner_resources(element)
    member = shlex.quote(inner[0].get("id", "")) if inner else ""
    lines = [f"pcs resource clone {member} {shlex.quote(element.get('id', ''))}"]
    meta = sorted(clone_meta(element, first_set_values(element, "meta_attributes")).items())
    if meta:
        lines.append(f"  meta {_words(meta)}")
    return _joined(lines)
