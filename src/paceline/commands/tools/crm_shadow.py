"""`crm_shadow`: a copy of the configuration in a file, to try changes on.

While `CIB_shadow` names a copy, all low-level tools read and write it. No shell is started: the
tool prints the line that switches this one. What reads XML is imported where it is needed: every
tool asks here where the copy is.
"""

from collections.abc import Mapping, Sequence

from paceline.commands.tools.contract import DANGEROUS, Said, ToolPorts
from paceline.commands.tools.durability import check_durable
from paceline.commands.tools.exit_statuses import EXIT_ERROR, EXIT_EXISTS, EXIT_NO_SUCH, EXIT_USAGE
from paceline.commands.tools.options import (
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
    "a copy of the configuration in a file, to try changes on",
    forms=("-c NAME | -e NAME | -s NAME | -r NAME", "-w | -p | -d | -F", "-C NAME -f | -D NAME -f"),
    options={
        "Copies": (
            Option("create", "c", "NAME", "make a copy of the cluster's configuration"),
            Option("create-empty", "e", "NAME", "make an empty one"),
            Option("switch", "s", "NAME", "print the line that makes all tools work on a copy"),
            Option("reset", "r", "NAME", "copy the cluster's configuration into it again"),
            Option("commit", "C", "NAME", "put a copy into the cluster; needs --force"),
            Option("delete", "D", "NAME", "delete a copy; needs --force"),
            Option("force", "f", "", "do what overwrites or deletes"),
            Option("validate-with", "v", "SCHEMA", "with --create-empty: like pacemaker-3.9"),
        ),
        "The copy that this shell works on": (
            Option("which", "w", "", "its name"),
            Option("display", "p", "", "what is in it"),
            Option("diff", "d", "", "what differs from the cluster's, as a patch"),
            Option("file", "F", "", "where it is"),
        ),
        REFUSED: (Option("edit", "E", "", "an editor on the file that --file names"),),
        NO_EFFECT: (
            Option("batch", "b", "", "no shell is started anyway"),
            Option("all", "a", "", "the status is the cluster's own"),
        ),
    },
    examples=(
        ("-c trial", "Begin: paste the line that it prints, then change what you like."),
        ("-d", "See what you changed; crm_simulate -LS shows what would come of it."),
        ("-C trial -f", "Put it into the cluster; then: unset CIB_shadow"),
    ),
)
FOLDER = "CIB_shadow_dir"
NAME = "CIB_shadow"
FOLDER_OF_ROOT = "/var/lib/pacemaker/cib"
"""Where Pacemaker's tools, and what is built on them, look for root's copies."""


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
    for name, act in _WITH_NAME.items():
        if given.has(name):
            wanted = given.get(name)
            if not wanted or "/" in wanted:
                raise ToolError(f"'{wanted}' is no name for a copy", EXIT_USAGE)
            return act(wanted, given, ports)
    if not any(given.has(name) for name in ("file", "which", "display", "diff")):
        raise ToolError("give a query or a command (--help)", EXIT_USAGE)
    active = ports.environment.get(NAME, "")
    if not active:
        raise ToolError("No active shadow configuration defined", EXIT_NO_SUCH, is_bare=True)
    if given.has("file"):
        return Said(shadow_path(ports.environment, active))
    if given.has("which"):
        return Said(active)
    if given.has("display"):
        return _display(active, ports)
    return _diff(active, ports)


def _display(name: str, ports: ToolPorts) -> Said:
    from paceline.cib.tree import parse_cib
    from paceline.commands.tools.documents import xml_text

    return Said(xml_text(parse_cib(_read(name, ports))))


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


def _write(name: str, content: bytes, ports: ToolPorts) -> Said:
    path = shadow_path(ports.environment, name)
    try:
        ports.write_file(path, content)
    except OSError as problem:
        raise ToolError(f"Could not create '{path}': {problem}", EXIT_ERROR) from problem
    return _switch(name, None, ports)


def _switch(name: str, _given: Given | None, _ports: ToolPorts) -> Said:
    return Said(
        f"No shell is started. To work on the copy, paste this:\n  {NAME}={name} ; export {NAME}"
    )


def _cluster(ports: ToolPorts) -> CibStore:
    """Return the configuration that the copy stands for, not the copy."""
    return ports.original_cib or ports.cib


def _create(name: str, given: Given, ports: ToolPorts) -> Said:
    if _exists(name, ports) and not given.has("force"):
        raise ToolError(
            f"A shadow instance '{name}' already exists; --force overwrites it", EXIT_EXISTS
        )
    from paceline.cib.tree import parse_cib
    from paceline.cib.xml_text import EMPTY_CIB
    from paceline.commands.request.snapshots import with_live_status
    from paceline.commands.tools.documents import xml_text

    if given.has("create-empty"):
        empty = parse_cib(EMPTY_CIB)
        empty.set("validate-with", given.get("validate-with") or empty.get("validate-with", ""))
        return _write(name, xml_text(empty).encode(), ports)
    return _write(name, with_live_status(_cluster(ports).read()), ports)


def _reset(name: str, _given: Given, ports: ToolPorts) -> Said:
    from paceline.commands.request.snapshots import with_live_status

    _read(name, ports)
    return _write(name, with_live_status(_cluster(ports).read()), ports)


def _commit(name: str, given: Given, ports: ToolPorts) -> Said:
    """Replace the cluster's configuration by the copy's."""
    if not given.has("force"):
        raise ToolError(DANGEROUS, EXIT_USAGE, is_bare=True)
    from paceline.cib.old_words import raise_schema
    from paceline.cib.saving import count_up, with_comments
    from paceline.cib.tree import parse_cib

    store = _cluster(ports)
    snapshot, shadow = store.read(), _read(name, ports)
    root, new = parse_cib(snapshot.document), parse_cib(shadow)
    old_part, new_part = root.find("configuration"), new.find("configuration")
    if old_part is None or new_part is None:
        raise ToolError(f"'{name}' holds no configuration")
    root.replace(old_part, new_part)
    for line in raise_schema(root):
        ports.write_err(line)
    if not store.is_live:
        count_up(root, snapshot.document)
    check_durable(store.push(with_comments(root, shadow), based_on=snapshot.version), ports)
    return Said(f"Committed '{name}' to the cluster")


def _delete(name: str, given: Given, ports: ToolPorts) -> Said:
    if not given.has("force"):
        raise ToolError(DANGEROUS, EXIT_USAGE, is_bare=True)
    path = shadow_path(ports.environment, name)
    try:
        ports.remove_file(path)
    except FileNotFoundError:
        pass  # nothing is left to delete, which is what was wanted
    except OSError as problem:
        raise ToolError(f"Could not remove '{path}': {problem}") from problem
    return Said(f"Shadow '{name}' was deleted; if it is active here: unset {NAME}")


def _diff(name: str, ports: ToolPorts) -> Said:
    from paceline.cib.patches import make_patch
    from paceline.cib.tree import parse_cib
    from paceline.commands.request.snapshots import with_live_status
    from paceline.commands.tools.documents import xml_text

    patch = make_patch(
        parse_cib(with_live_status(_cluster(ports).read())), parse_cib(_read(name, ports))
    )
    return Said() if patch is None else Said(xml_text(patch), status=EXIT_ERROR)


_WITH_NAME = {
    "create": _create,
    "create-empty": _create,
    "reset": _reset,
    "commit": _commit,
    "delete": _delete,
    "switch": _switch,
}
