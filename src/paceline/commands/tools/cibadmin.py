"""`cibadmin`: the configuration as XML, read and changed directly."""

import re
from collections.abc import Callable, Sequence

from lxml import etree

from paceline import __version__
from paceline.cib.diff.patches import VERSION_NAMES
from paceline.cib.diff.preserve import Brought, keep_comments
from paceline.cib.queries import find_scope, path_of, select, without_children
from paceline.cib.schemas import is_beyond_schema
from paceline.cib.shape import SETS
from paceline.cib.tree import Element, attributes_of, merge_into, parse_cib, remove
from paceline.cib.validate import RESOURCE_TAGS
from paceline.cib.xml_text import EMPTY_CIB
from paceline.commands.tools.contract import DANGEROUS, Said, ToolPorts
from paceline.commands.tools.documents import empty_cib, parse_xml, xml_text
from paceline.commands.tools.editing import NOT_CONFORMING, edit, keeping_records, version_of_cib
from paceline.commands.tools.exit_statuses import (
    EXIT_CONFIGURATION,
    EXIT_EXISTS,
    EXIT_NO_SUCH,
    EXIT_OLD,
    EXIT_UNSAFE,
    EXIT_USAGE,
)
from paceline.commands.tools.nvpairs import set_attributes
from paceline.commands.tools.options import (
    AS_XML,
    NO_EFFECT,
    Given,
    HelpAsked,
    Option,
    ToolError,
    Usage,
    parse_options,
)
from paceline.model.errors import InPlaceError
from paceline.model.values.numbers import clamped_int

CIBADMIN = Usage(
    "query and edit the CIB (the cluster's configuration and status) as XML",
    forms=(
        "[-Q] [-o SECTION | -A XPATH] [-n | -e]",
        "-C | -M [-c] | -R  [-o SECTION | -A XPATH]  (-X XML | -x FILE | -p)",
        "-D | -d -f  (-A XPATH | -X XML | -x FILE | -p)",
        "-P (-X PATCH | -x FILE | -p)",
        "-B | -u -f | -E -f | -a [SCHEMA]",
        "-Q -U USER -S [text|color|namespace]",
    ),
    options={
        "Commands": (
            Option("query", "Q", "", "print the CIB, or a part of it; this is the default command"),
            Option("create", "C", "", "add an element; its id must be new"),
            Option("modify", "M", "",
                   "merge attributes and children into an element; for an attribute NAME, the "
                   "values NAME++ and NAME+=5 add to its current value"),
            Option("replace", "R", "", "replace an element, or the whole CIB"),
            Option("delete", "D", "", "delete the first element that matches"),
            Option("delete-all", "d", "", "delete every element that matches; needs --force"),
            Option("patch", "P", "", "apply a patch from crm_diff"),
            Option("bump", "B", "", "increase the CIB's epoch by 1"),
            Option("upgrade", "u", "",
                   "upgrade the configuration to the newest schema; needs --force"),
            Option("erase", "E", "", "delete the whole configuration; needs --force"),
            Option("empty", "a", "[SCHEMA]", "print an empty CIB"),
            Option("md5-sum", "5", "", "print the on-disk digest of the given XML"),
            Option("md5-sum-versioned", "6", "",
                   "print the digest of the given XML as it is sent between nodes"),
            Option("extended-version", "!", "", "print the version and the newest schema"),
        ),
        "Selection": (
            Option("scope", "o", "SECTION",
                   "work on one section, such as resources, constraints or nodes"),
            Option("xpath", "A", "XPATH",
                   "work on the elements that match; with --create, the parent element"),
            Option("no-children", "n", "", "print the elements without their children"),
            Option("node-path", "e", "", "with --xpath: print the paths of the matching elements"),
        ),
        "Input": (
            Option("xml-text", "X", "XML", "use this XML string"),
            Option("xml-file", "x", "FILE", "read the XML from a file"),
            Option("xml-pipe", "p", "", "read the XML from standard input"),
            Option("allow-create", "c", "",
                   "with --modify or --replace: create the element if it does not exist"),
            Option("force", "f", "", "confirm a dangerous command"),
        ),
        "Output": (AS_XML,),
        "Access control": (
            Option("user", "U", "USER", "act with this user's permissions, as CIB_user does"),
            Option("show-access", "S", "[FORM]", "with --query and --user: mark what the user may "
                   "read and write, as text, color or namespace"),
        ),
        NO_EFFECT: (
            Option("local", "l", "", "every node has the same configuration"),
            Option("node", "N", "NODE", "every node has the same configuration", ("host",)),
            Option("no-bcast", "b", "", "a change always reaches every node, as in Pacemaker"),
            Option("sync-call", "s", "", "the tool always waits for the result"),
            Option("timeout", "t", "SECONDS", "the tool waits until the daemon reports the result"),
            Option("score", "", "", "NAME++ and NAME+=5 always add to the current value"),
        ),
    },
    examples=(
        ("-Q > cib.xml", "Save the whole CIB to a file."),
        ("-Q -o constraints", "Print one section."),
        ("-M -X '<nvpair id=\"web-ip\" value=\"10.0.0.9\"/>'", "Change one value by its id."),
    ),
)  # fmt: skip
COMMANDS = (
    "query", "create", "modify", "replace", "delete", "delete-all", "patch", "erase", "bump",
    "upgrade", "empty", "md5-sum", "md5-sum-versioned", "extended-version",
)  # fmt: skip
SECTION_TAGS = frozenset({
    "crm_config", "nodes", "resources", "constraints", "rsc_defaults", "op_defaults", "acls",
    "fencing-topology", "tags", "alerts",
})  # fmt: skip
SECTION_CHILDREN = {
    "crm_config": ("cluster_property_set",), "nodes": ("node",), "alerts": ("alert",),
    "rsc_defaults": ("meta_attributes",), "op_defaults": ("meta_attributes",),
    "acls": ("acl_role", "acl_target", "acl_group", "acl_user"),
    "status": ("node_state", "tickets"), "nvpair": (),
}  # fmt: skip
"""The elements in which validation tolerates unknown children, so that stored files still open."""
INTERCHANGEABLE = (RESOURCE_TAGS, (*SETS, "operations"), ("docker", "podman", "rkt"))
WHOLE = ("", "cib", "all")
"""Scopes that mean the whole CIB."""
_LONE_START_TAG = re.compile(r"\s*<[^<>]*[^<>/]>\s*")
NO_SUCH = "Call failed: No such device or address"


def cibadmin(words: Sequence[str], ports: ToolPorts) -> Said:
    """Query or change the configuration's XML. The last command counts."""
    given = parse_options(words, CIBADMIN.all_options)
    if given.words:
        raise ToolError(f"unexpected argument '{given.words[0]}' (see --help)", EXIT_USAGE)
    if _user(given) not in ("", ports.user):
        raise InPlaceError("another user")
    command = _command(given)
    if given.get("output-as") == "xml":
        from paceline.commands.tools.cibadmin_xml import run_as_xml  # rarely needed

        return run_as_xml(lambda: _run(command, given, ports), command, given, words)
    return _run(command, given, ports)


def _command(given: Given) -> str:
    """Return the command, by default a query. Raises ToolError if the options do not fit it."""
    command = given.last_of(*COMMANDS)
    # Someone who gives XML wants a change, and must not take a query's success for it.
    if not command and given.last_of("xml-text", "xml-file", "xml-pipe"):
        raise ToolError(
            "specify a command for this XML, such as -C, -M, -R or -D (see --help)", EXIT_USAGE
        )
    if given.has("show-access") and command not in ("", "query"):
        raise ToolError("--show-access can only be used with --query", EXIT_USAGE)
    return command or "query"


def _run(command: str, given: Given, ports: ToolPorts) -> Said:
    match command:
        case "empty":
            return Said(xml_text(empty_cib(given.get("empty"))))
        case "extended-version":
            return Said(f"Paceline {__version__} (schema {empty_cib().get('validate-with')})")
        case "query" if given.has("show-access"):
            from paceline.commands.tools.cibadmin_access import show_access  # rarely needed

            return show_access(given, ports)
        case "query":
            return _query(given, ports)
        case "md5-sum" | "md5-sum-versioned":
            # The module is slow to load, and rarely needed.
            from paceline.cib.diff.digests import configuration_digest

            is_versioned = command == "md5-sum-versioned"
            document = _needed_input(given, ports)
            return Said(configuration_digest(document, is_versioned=is_versioned))
        case "bump":
            edit(ports, _bump)
            return Said()
        case "upgrade":
            _check_forced(given)
            edit(ports, lambda root: _upgrade(root, is_live=ports.cib.is_live))
            return Said()
        case "erase":
            _check_forced(given)
            edit(ports, _erase)
            return Said()
        case "patch":
            # Loaded only then: most calls ask.
            from paceline.commands.tools.cibadmin_patch import put_patch

            return put_patch(_needed_input(given, ports), ports)
        case "delete" | "delete-all":
            return _delete(given, ports, is_every=command == "delete-all")
    return _put(command, given, ports)


def user_of(words: Sequence[str]) -> str:
    """Return the user that these arguments ask to act as; "" if none, or if they are wrong."""
    try:
        return _user(parse_options(words, CIBADMIN.all_options))
    except (HelpAsked, ToolError):
        return ""


def _user(given: Given) -> str:
    return "" if given.has("show-access") else given.get("user")


def _check_forced(given: Given) -> None:
    """Raise ToolError where a command that may destroy much has no --force."""
    if not given.has("force"):
        raise ToolError(DANGEROUS, EXIT_UNSAFE, is_bare=True)


def _no_such() -> ToolError:
    return ToolError(NO_SUCH, EXIT_NO_SUCH, is_bare=True)


def _query(given: Given, ports: ToolPorts) -> Said:
    read = ports.cib.read()
    if read.status is None:
        root = parse_cib(read.document)
        keep_comments(root, read.document)
    else:
        from paceline.cib.diff.write_status import tree_with_status  # Slow to load.

        root = tree_with_status(read.document, read.status)
    if given.last_of("scope", "xpath") == "xpath":  # As in Pacemaker 3.0, the later one counts.
        found = _select(root, given.get("xpath"))
        if not found:
            return Said(status=EXIT_NO_SUCH, err=NO_SUCH)
        if given.has("node-path"):
            return Said("\n".join(path_of(each) for each in found))
        if given.has("no-children"):
            found = [without_children(each) for each in found]
        if len(found) == 1:
            return Said(xml_text(found[0]))
        whole = etree.Element("xpath-query")
        whole.extend(etree.fromstring(etree.tostring(each, with_tail=False)) for each in found)
        return Said(xml_text(whole))
    target = _scope(root, given)
    if target is None:
        return Said(status=EXIT_NO_SUCH, err=NO_SUCH)
    return Said(xml_text(without_children(target) if given.has("no-children") else target))


def _scope(root: Element, given: Given) -> Element | None:
    return root if given.get("scope") in WHOLE else find_scope(root, given.get("scope"))


def _select(root: Element, xpath: str) -> list[Element]:
    try:
        return [root] if xpath.strip() == "/" else select(root, xpath)
    except etree.XPathError as problem:
        raise ToolError(f"bad XPath '{xpath}': {problem}", EXIT_USAGE) from problem


def _input_text(given: Given, ports: ToolPorts) -> bytes:
    """Return the XML that was given, as it is written. Raises ToolError where there is none."""
    if given.has("xml-text"):
        text = given.get("xml-text")
        # Nothing more is repaired: a truncated document must not replace a whole one.
        is_unclosed = _LONE_START_TAG.fullmatch(text) is not None
        return (f"{text.rstrip()[:-1]}/>" if is_unclosed else text).encode()
    if given.has("xml-file"):
        try:
            return ports.read_file(given.get("xml-file"))
        except OSError as problem:
            name = given.get("xml-file")
            raise ToolError(f"Couldn't parse input from {name}.", EXIT_CONFIGURATION) from problem
    if given.has("xml-pipe"):
        return ports.read_input()
    raise ToolError("specify the XML with -X TEXT, -x FILE or -p", EXIT_USAGE)


def _needed_input(given: Given, ports: ToolPorts) -> Element:
    return parse_xml(_input_text(given, ports))


def _put(command: str, given: Given, ports: ToolPorts) -> Said:
    text = _input_text(given, ports)
    is_one_value = parse_xml(text).tag == "nvpair"

    def change(root: Element) -> str:
        new, before = _part_in_scope(parse_xml(text), given), version_of_cib(root)
        if _is_aimed_elsewhere(root, new, given):
            message = f"{NOT_CONFORMING}\n--xpath does not select the <{new.tag}> element"
            raise ToolError(message, EXIT_CONFIGURATION, is_bare=True)
        if new.tag == "cib":
            _put_cib(command, root, new, is_live=ports.cib.is_live)
        elif new.tag == "configuration":
            _put_configuration(command, root, new)
        elif command == "create":
            _create(root, new, given)
        else:
            _put_element(command, root, new, given)
        if version_of_cib(root)[:2] < before[:2]:
            raise _too_old()
        return ""

    brought = Brought(text, replaces=command == "replace")
    return Said(edit(ports, change if is_one_value else keeping_records(ports, change), brought))


def _is_aimed_elsewhere(root: Element, new: Element, given: Given) -> bool:
    """Say whether a whole CIB or configuration is given for an XPath that selects another element.

    Raises ToolError if the XPath selects nothing.
    """
    if new.tag not in ("cib", "configuration") or not given.has("xpath"):
        return False
    found = _select(root, given.get("xpath"))
    if not found:
        raise _no_such()
    return found[0].tag not in (new.tag, "cib")


def _part_in_scope(new: Element, given: Given) -> Element:
    """Return what counts of the input: of a whole CIB only the section that `--scope` names."""
    part = _scope(new, given) if new.tag == "cib" else new
    if part is None:
        raise ToolError(f"the input has no section '{given.get('scope')}'", EXIT_NO_SUCH)
    return part


def _too_old() -> ToolError:
    message = "Call failed: Update was older than existing configuration"
    return ToolError(message, EXIT_OLD, is_bare=True)


def _put_cib(command: str, root: Element, new: Element, *, is_live: bool) -> None:
    """Put in a whole CIB. A running cluster keeps its own status, and its count of updates."""
    if command == "replace":
        counted = 2 if is_live else 3
        if version_of_cib(new)[:counted] < version_of_cib(root)[:counted]:
            raise _too_old()
        if not is_live:
            root.attrib.clear()
        for name, value in attributes_of(new).items():
            if not is_live or name in ("validate-with", "admin_epoch", "epoch"):
                root.set(name, value)
    elif command == "modify":
        set_attributes(root, attributes_of(new).items())
        if "validate-with" in new.attrib and is_beyond_schema(root):
            message = (
                f"{NOT_CONFORMING}\nthe CIB uses features that {root.get('validate-with')} lacks"
            )
            raise ToolError(message, EXIT_CONFIGURATION, is_bare=True)
    for name in VERSION_NAMES:
        if name in new.attrib and not root.get(name, "0").isdecimal():
            raise ToolError(f"{name}='{root.get(name)}' is not a number", EXIT_OLD)
    configuration, status = new.find("configuration"), new.find("status")
    if configuration is not None:
        _put_configuration(command, root, configuration)
    if status is not None and not is_live:
        _put_child(command, root, status, root.append)


def _put_configuration(command: str, root: Element, new: Element) -> None:
    _put_child(command, root, new, lambda element: root.insert(0, element))


def _put_child(command: str, root: Element, new: Element, add: Callable[[Element], None]) -> None:
    old = root.find(new.tag)
    if old is None:
        add(new)
    elif command == "replace":
        root.replace(old, new)
    else:
        _modify(old, new)


def _modify(old: Element, new: Element) -> None:
    """Merge `new` into `old`, with `NAME++` and `NAME+=N` added to the values that are there."""
    _resolve_sums(old, new)
    merge_into(old, new)


def _resolve_sums(old: Element, new: Element) -> None:
    summed = without_children(old)
    set_attributes(summed, attributes_of(new).items())
    for name in attributes_of(new):
        new.set(name, summed.get(name, ""))
    children = {(each.tag, each.get("id")): each for each in reversed(old)}
    for child in new:
        if (child.tag, child.get("id")) in children:
            _resolve_sums(children[child.tag, child.get("id")], child)


def _failed_text(new: Element) -> str:
    """Return what could not be created, in the form that other tools show."""
    whole = etree.Element("failed")
    update = etree.SubElement(whole, "failed_update")
    if "id" in new.attrib:
        update.set("id", new.get("id", ""))
    update.attrib.update(
        {"object_type": new.tag, "operation": "cib_create", "reason": "File exists"}
    )
    update.append(etree.fromstring(etree.tostring(new)))
    return xml_text(whole)


def _create(root: Element, new: Element, given: Given) -> None:
    """Add an element. A section that is given for its own scope stands for what is in it."""
    is_section = new.tag == given.get("scope") or (
        new.tag in SECTION_TAGS and not given.has("scope")
    )
    parent = _section(root, new.tag) if is_section else _parent(root, new, given)
    for each in list(new) if is_section else [new]:
        if any(other.get("id") == each.get("id") for other in parent.iterchildren(each.tag)):
            message = "Call failed: File exists"
            raise ToolError(message, EXIT_EXISTS, is_bare=True, out=_failed_text(each))
        _append(parent, each)


def _put_element(command: str, root: Element, new: Element, given: Given) -> None:
    existing = _find_same(root, new, given)
    if existing is None:
        is_new_section = new.tag == given.get("scope") and command == "modify"
        if not given.has("allow-create") and not is_new_section:
            raise _no_such()
        _append(_parent(root, new, given), new)
    elif command == "replace":
        if _kind(new) != _kind(existing):
            message = f"{NOT_CONFORMING}\na <{new.tag}> cannot take the place of a <{existing.tag}>"
            raise ToolError(message, EXIT_CONFIGURATION, is_bare=True)
        holder = existing.getparent()
        if holder is not None:
            holder.replace(existing, new)
    else:
        _modify(existing, new)


def _kind(element: Element) -> str:
    """Return what elements that can stand in the same place have in common."""
    tag = str(element.tag)
    if tag == "rule" or tag.endswith("expression"):
        return "rule"
    if tag.startswith(("rsc_", "acl_")) and tag not in SECTION_TAGS:
        return tag[:4]
    return next((group[0] for group in INTERCHANGEABLE if tag in group), tag)


def _parent(root: Element, new: Element, given: Given) -> Element:
    """Return where a new element belongs. Raises ToolError where nobody says."""
    if given.has("xpath"):
        found = _select(root, given.get("xpath"))
        if found:
            return found[0]
        raise _no_such()
    scope = given.get("scope")
    if new.tag in SECTION_TAGS and scope in (new.tag, ""):
        scope = "configuration"
    if scope in WHOLE:
        raise _no_such()
    return _section(root, scope)


def _section(root: Element, scope: str) -> Element:
    """Return a section, created if it is missing. Raises ToolError for an unknown one."""
    target = find_scope(root, scope)
    if target is None:
        configuration = root.find("configuration")
        if configuration is None or scope not in SECTION_TAGS:
            raise ToolError(f"there is no section '{scope}'", EXIT_NO_SUCH)
        target = etree.SubElement(configuration, scope)
    return target


def _append(parent: Element, new: Element) -> None:
    """Add an element. Raises ToolError if it does not belong in that parent."""
    if new.tag not in SECTION_CHILDREN.get(str(parent.tag), (new.tag,)):
        message = f"{NOT_CONFORMING}\n<{parent.tag}> cannot contain a <{new.tag}>"
        raise ToolError(message, EXIT_CONFIGURATION, is_bare=True)
    parent.append(new)


def _find_same(root: Element, new: Element, given: Given) -> Element | None:
    """Return the element that the XPath names, or else the one with the same tag and id."""
    if given.has("xpath"):
        found = next(iter(_select(root, given.get("xpath"))), None)
        if found is None or given.last_of("modify", "replace") == "replace":
            return found
        # Merging into another thing would rename it, or give it foreign attributes.
        is_same = found.tag == new.tag and new.get("id") in (None, found.get("id"))
        return found if is_same else None
    place = _scope(root, given)
    same = () if place is None else place.iter(new.tag)
    return next((each for each in same if each.get("id") == new.get("id")), None)


def _alike(place: Element, pattern: Element) -> list[Element]:
    """Return what is inside and has the pattern's tag and all its attributes."""
    return [
        each
        for each in place.iterfind(f".//{pattern.tag}")
        if all(each.get(name) == value for name, value in pattern.attrib.items())
    ]


def _delete(given: Given, ports: ToolPorts, *, is_every: bool) -> Said:
    if is_every:
        _check_forced(given)
    pattern = None if given.has("xpath") else _part_in_scope(_needed_input(given, ports), given)

    def change(root: Element) -> str:
        for found in _to_delete(root, pattern, given):
            for each in found if is_every else found[:1]:
                if each is root:
                    raise ToolError("the whole CIB cannot be deleted; see --erase", EXIT_USAGE)
                remove(each)
        return ""

    return Said(edit(ports, change))


def _to_delete(root: Element, pattern: Element | None, given: Given) -> list[list[Element]]:
    """Return the matches of each thing to delete; a section in its scope names its children."""
    if pattern is None:
        return [_select(root, given.get("xpath"))]
    place = _scope(root, given)
    patterns = list(pattern) if pattern.tag == given.get("scope") else [pattern]
    return [] if place is None else [_alike(place, each) for each in patterns]


def _upgrade(root: Element, *, is_live: bool) -> str:
    """Name the newest schema, in today's words. No copy with the old one may replace the result."""
    from paceline.cib.parse.legacy_syntax import upgrade

    schema = root.get("validate-with")
    upgrade(root)
    if root.get("validate-with") != schema:
        set_attributes(root, (("admin_epoch", "admin_epoch++"),))
        if not is_live:
            root.set("epoch", "1")
    return ""


def _bump(root: Element) -> str:
    root.set("epoch", str(clamped_int(root.get("epoch", "0")) + 1))
    return ""


def _erase(root: Element) -> str:
    for each in list(root):
        root.remove(each)
    root.extend(list(etree.fromstring(EMPTY_CIB)))
    root.set("admin_epoch", str(clamped_int(root.get("admin_epoch", "0")) + 1))
    return ""
