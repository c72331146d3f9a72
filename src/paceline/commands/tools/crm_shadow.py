"""`crm_shadow`: a copy of the configuration in a file, to try changes on.

While `CIB_shadow` names a copy, all low-level tools read and write it. No shell is started: the
tool prints the line that switches this one. What reads XML is imported where it is needed: every
tool asks here where the copy is.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from paceline.commands.tools.contract import DANGEROUS, Said, ToolPorts
from paceline.commands.tools.durability import check_durable
from paceline.commands.tools.exit_statuses import (
    EXIT_CANNOT_CREATE,
    EXIT_ERROR,
    EXIT_NO_SUCH,
    EXIT_OLD,
    EXIT_USAGE,
)
from paceline.commands.tools.options import (
    AS_XML,
    NO_EFFECT,
    REFUSED,
    Given,
    Option,
    ToolError,
    Usage,
    check_refused,
    parse_options,
)
from paceline.ports.cib_store import CibStore

CRM_SHADOW = Usage(
    "try out changes on a shadow copy of the CIB, then commit them",
    forms=("-c NAME | -e NAME | -s NAME | -r NAME", "-w | -p | -d | -F", "-C NAME -f | -D NAME -f"),
    options={
        "Copies": (
            Option("create", "c", "NAME", "create a shadow copy of the cluster's CIB"),
            Option("create-empty", "e", "NAME", "create an empty shadow copy"),
            Option(
                "switch", "s", "NAME", "print the shell command that makes all tools use this copy"
            ),
            Option("reset", "r", "NAME", "overwrite a copy with the cluster's current CIB"),
            Option(
                "commit",
                "C",
                "NAME",
                "replace the cluster's configuration with a copy; needs --force",
            ),
            Option("delete", "D", "NAME", "delete a copy; needs --force"),
            Option("force", "f", "", "confirm a command that overwrites or deletes"),
            Option(
                "validate-with",
                "v",
                "SCHEMA",
                "with --create-empty: the schema, such as pacemaker-3.9",
            ),
            Option(
                "all", "a", "", "with --commit to a CIB_file: also copy the status and the version"
            ),
            AS_XML,
        ),
        "The active copy (CIB_shadow)": (
            Option("which", "w", "", "print its name"),
            Option("display", "p", "", "print its contents"),
            Option("diff", "d", "", "print its differences from the cluster's CIB, as a patch"),
            Option("file", "F", "", "print the path of its file"),
        ),
        REFUSED: (Option("edit", "E", "", "an editor on the file that --file prints"),),
        NO_EFFECT: (Option("batch", "b", "", "the tool never starts a shell"),),
    },
    examples=(
        ("-c trial", "Create a copy. Run the command that it prints, then make your changes."),
        ("-d", "Show your changes. 'crm_simulate -LS' shows their effect."),
        ("-C trial -f", "Commit the changes. Then run 'unset CIB_shadow'."),
    ),
)
FOLDER = "CIB_shadow_dir"
NAME = "CIB_shadow"
FOLDER_OF_ROOT = "/var/lib/pacemaker/cib"
"""Where Pacemaker's tools, and what is built on them, look for root's copies."""


class Shown(NamedTuple):
    """A command's text and exit status, and the same as one XML element, if it has a tag."""

    text: str = ""
    tag: str = ""
    attributes: tuple[tuple[str, str], ...] = ()
    child: str = ""
    """The tag of a child that holds `text`, a document, as CDATA."""
    status: int = 0


def shadow_path(environment: Mapping[str, str], name: str) -> str:
    """Return the file of the copy of that name."""
    folder = environment.get(FOLDER) or (
        FOLDER_OF_ROOT if _is_root(environment) else f"{environment.get('HOME')}/.cib"
    )
    return f"{folder}/shadow.{name}"


def _is_root(environment: Mapping[str, str]) -> bool:
    return environment.get("HOME", "/root") == "/root"


def crm_shadow(words: Sequence[str], ports: ToolPorts) -> Said:
    """Make, show, compare, commit or delete a copy."""
    given = parse_options(words, CRM_SHADOW.all_options)
    check_refused(given, CRM_SHADOW)
    if given.words:
        raise ToolError(f"unexpected argument '{given.words[0]}' (see --help)", EXIT_USAGE)
    shown = _run(given, ports)
    if given.get("output-as") != "xml":
        return Said(shown.text, shown.status)
    from lxml import etree

    from paceline.commands.tools.answers import Answer, request_text, result_xml
    from paceline.display.xml_answers import set_document

    elements = [etree.Element(shown.tag, dict(shown.attributes))] if shown.tag else []
    if shown.child:
        set_document(etree.SubElement(elements[0], shown.child), f"{shown.text}\n")
    elif shown.tag == "instruction":
        elements[0].text = shown.text
    answer = Answer(elements=tuple(elements), status=shown.status)
    return Said(result_xml(request_text("crm_shadow", words), answer), shown.status)


def _run(given: Given, ports: ToolPorts) -> Shown:
    """Carry out the last command."""
    commands = (*_WITH_NAME, "file", "which", "display", "diff")
    command = given.last_of(*commands)
    if not command:
        raise ToolError("specify a command (see --help)", EXIT_USAGE)
    if command in _WITH_NAME:
        wanted = given.get(command)
        if not wanted or "/" in wanted:
            raise ToolError(f"'{wanted}' is not a valid name for a shadow copy", EXIT_USAGE)
        return _WITH_NAME[command](wanted, given, ports)
    active = ports.environment.get(NAME, "")
    if not active:
        raise ToolError("No active shadow configuration defined", EXIT_NO_SUCH, is_bare=True)
    instance = (("instance", active),)
    if command == "file":
        path = shadow_path(ports.environment, active)
        return Shown(path, "shadow", (*instance, ("file", path)))
    if command == "which":
        return Shown(active, "shadow", instance)
    if command == "display":
        return Shown(_display(active, ports), "shadow", instance, "content")
    patch = _diff(active, ports)
    return Shown(patch, "shadow", instance, *(("xml-patchset", EXIT_ERROR) if patch else ("", 0)))


def _display(name: str, ports: ToolPorts) -> str:
    from paceline.cib.tree import parse_cib
    from paceline.commands.tools.documents import xml_text

    return xml_text(parse_cib(_read(name, ports)))


def _read(name: str, ports: ToolPorts) -> bytes:
    try:
        return ports.read_file(shadow_path(ports.environment, name))
    except OSError as problem:
        raise ToolError(f"Could not access shadow instance '{name}': {problem}",
                        EXIT_NO_SUCH) from problem  # fmt: skip


def _exists(name: str, ports: ToolPorts) -> bool:
    try:
        ports.read_file(shadow_path(ports.environment, name))
    except OSError:
        return False
    return True


def _write(name: str, content: bytes, ports: ToolPorts) -> Shown:
    path = shadow_path(ports.environment, name)
    try:
        ports.write_file(path, content)
    except OSError as problem:
        raise ToolError(f"Could not create '{path}': {problem}", EXIT_CANNOT_CREATE) from problem
    return _how_to_switch(name)


def _switch(name: str, _given: Given, ports: ToolPorts) -> Shown:
    _read(name, ports)
    return _how_to_switch(name)


def _how_to_switch(name: str) -> Shown:
    text = f"No shell is started. To work on the copy, paste this:\n  {NAME}={name} ; export {NAME}"
    return Shown(text, "instruction")


def _cluster(ports: ToolPorts) -> CibStore:
    """Return the configuration that the copy stands for, not the copy."""
    return ports.original_cib or ports.cib


def _create(name: str, given: Given, ports: ToolPorts) -> Shown:
    if _exists(name, ports) and not given.has("force"):
        raise ToolError(
            f"A shadow instance '{name}' already exists; --force overwrites it", EXIT_CANNOT_CREATE
        )
    from paceline.commands.request.snapshots import with_live_status
    from paceline.commands.tools.documents import empty_cib, xml_text

    if given.has("create-empty"):
        empty = empty_cib(given.get("validate-with"))
        empty.set("epoch", "0")
        return _write(name, f"{xml_text(empty)}\n".encode(), ports)
    return _write(name, with_live_status(_cluster(ports).read()), ports)


def _reset(name: str, given: Given, ports: ToolPorts) -> Shown:
    from paceline.commands.request.snapshots import with_live_status

    if not given.has("force"):
        active = ports.environment.get(NAME) or name
        if active != name:
            message = f"the active copy is '{active}', not '{name}'; use --force to reset it anyway"
            raise ToolError(message, EXIT_USAGE)
        if not _exists(name, ports):
            raise ToolError(f"there is no copy '{name}'; --force creates it", EXIT_USAGE)
    return _write(name, with_live_status(_cluster(ports).read()), ports)


def _commit(name: str, given: Given, ports: ToolPorts) -> Shown:
    """Replace the cluster's configuration by the copy's; with --all a file's whole content."""
    if not given.has("force"):
        raise ToolError(DANGEROUS, EXIT_USAGE, is_bare=True)
    from paceline.cib.diff.preserve import count_up, with_comments
    from paceline.cib.edit.live_records import keep_live_records
    from paceline.cib.parse.legacy_syntax import raise_schema
    from paceline.cib.tree import parse_cib
    from paceline.commands.tools.editing import check_service_options, check_valid, version_of_cib

    store, shadow = _cluster(ports), _read(name, ports)
    snapshot = store.read()
    root, new = parse_cib(snapshot.document), parse_cib(shadow)
    old_part, new_part = root.find("configuration"), new.find("configuration")
    if old_part is None or new_part is None:
        raise ToolError(f"'{name}' holds no configuration")
    if store.is_live and (kept := keep_live_records(new, root)):
        ports.write_err(kept)
    if given.has("all") and not store.is_live:
        if version_of_cib(new) < version_of_cib(root):
            raise ToolError(f"'{name}' is older than the CIB; commit it without --all", EXIT_OLD)
        root = new
    else:
        root.replace(old_part, new_part)
    if given.has("all") and store.is_live:
        ports.write_err("warning: --all has no effect: a running cluster keeps its own status")
    for line in raise_schema(root):
        ports.write_err(line)
    if not store.is_live:
        check_valid(snapshot.document, root, is_live=False)
        count_up(root, snapshot.document)
    document = with_comments(root, shadow)
    if store.is_live:
        check_service_options(ports, snapshot, document, warns=True)
    check_durable(store.push(document, based_on=snapshot.version), ports)
    return Shown(f"Committed '{name}' to the cluster")


def _delete(name: str, given: Given, ports: ToolPorts) -> Shown:
    if not given.has("force"):
        raise ToolError(DANGEROUS, EXIT_USAGE, is_bare=True)
    path = shadow_path(ports.environment, name)
    try:
        ports.remove_file(path)
    except FileNotFoundError:
        pass  # nothing is left to delete, which is what was wanted
    except OSError as problem:
        raise ToolError(f"Could not remove '{path}': {problem}") from problem
    if ports.environment.get(NAME) != name:
        return Shown(f"Shadow '{name}' was deleted")
    return Shown(
        f"Shadow '{name}' was deleted; it is still active here: unset {NAME}", "instruction"
    )


def _diff(name: str, ports: ToolPorts) -> str:
    from paceline.cib.diff.patches import make_patch
    from paceline.cib.edit.live_records import keep_live_records
    from paceline.cib.tree import parse_cib
    from paceline.commands.request.snapshots import with_live_status
    from paceline.commands.tools.documents import xml_text

    copy = parse_cib(_read(name, ports))
    running = parse_cib(with_live_status(_cluster(ports).read()))
    if _cluster(ports).is_live:
        keep_live_records(copy, running)
    patch = make_patch(running, copy)
    return "" if patch is None else xml_text(patch)


_WITH_NAME = {
    "create": _create,
    "create-empty": _create,
    "reset": _reset,
    "commit": _commit,
    "delete": _delete,
    "switch": _switch,
}
