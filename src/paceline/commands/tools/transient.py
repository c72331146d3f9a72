"""Node attributes as tools select them, and the transient ones of a running cluster.

Agents call these at every monitor, so nothing here loads XML.
"""

import re
from typing import NamedTuple

from paceline.commands.tools.contract import Facts, ToolPorts, check_accepted, own_node
from paceline.commands.tools.exit_statuses import EXIT_NO_SUCH, EXIT_USAGE
from paceline.commands.tools.options import Given, Option, ToolError
from paceline.model.values.patterns import parse_pattern

NOT_FOUND = "Error performing operation: No such device or address"
WAIT = Option(
    "wait", "W", "no|local|cluster", "the tool always waits until the cluster has the change"
)
_POSIX_CLASSES = {
    "alnum": "A-Za-z0-9", "alpha": "A-Za-z", "blank": r" \t", "digit": "0-9", "lower": "a-z",
    "punct": r"!-/:-@\[-`{-~", "space": r"\s", "upper": "A-Z", "xdigit": "0-9A-Fa-f",
}  # fmt: skip


class Found(NamedTuple):
    """One value that was asked for."""

    name: str
    value: str


class Selection(NamedTuple):
    """Which attributes are meant; an empty field matches everything."""

    section: str
    """crm_config, rsc_defaults, op_defaults, nodes or status."""
    node: str = ""
    name: str = ""
    pattern: re.Pattern[str] | None = None
    set_id: str = ""
    pair_id: str = ""
    is_utilization: bool = False

    def has(self, name: str) -> bool:
        """Say whether an attribute of this name is meant."""
        if self.pattern is not None:
            return self.pattern.search(name) is not None
        return self.name in ("", name)


def pattern_of(given: Given) -> re.Pattern[str] | None:
    """Return the POSIX regular expression of `--pattern`. Raises ToolError if it is invalid."""
    if not given.has("pattern"):
        return None
    text = given.get("pattern")
    for name, members in _POSIX_CLASSES.items():
        text = text.replace(f"[:{name}:]", members)
    try:
        return parse_pattern(text)
    except ValueError as problem:
        message = f"'{given.get('pattern')}' is not a regular expression: {problem}"
        raise ToolError(message, EXIT_USAGE) from problem


def check_wait(given: Given) -> None:
    """Raise ToolError if `--wait` has an unknown value."""
    if given.get("wait", "no") not in WAIT.value.split("|"):
        raise ToolError("--wait must be no, local or cluster", EXIT_USAGE)


def not_found() -> ToolError:
    """Return the error for an attribute that does not exist."""
    return ToolError(NOT_FOUND, EXIT_NO_SUCH)


def unknown_node(node: str) -> ToolError:
    """Return the error for a node that does not exist."""
    return ToolError(f"Could not map name={node or 'this node'} to a UUID", EXIT_NO_SUCH)


def relative(value: str, name: str) -> str:
    """Return `NAME++` and `NAME+=N` as the daemon takes them: `++`, `+=N`."""
    if value in (f"{name}++", "value++", "++"):
        return "++"
    for begin in (f"{name}+=", "value+=", "+="):
        if value.startswith(begin):
            return f"+={value[len(begin) :]}"
    return value


def live_attributes(node: str, ports: ToolPorts) -> dict[str, str]:
    """Return a node's transient attributes (no name: this node's) in the running cluster.

    Raises ToolError where there is no such node.
    """
    facts = Facts(ports)
    if node and facts.find_node(node) is None:
        raise unknown_node(node)
    return facts.attributes(node or facts.local_node)


def is_known_node(node: str, ports: ToolPorts) -> bool:
    """Say whether the running cluster has this node. An agent's own node costs no request."""
    if node in ("", own_node(ports)) or Facts(ports).find_node(node) is not None:
        return True
    from paceline.cib.edit.remote_nodes import find_node  # It may not have started yet.
    from paceline.cib.tree import parse_cib

    return find_node(parse_cib(ports.cib.read().document), node) is not None


def set_live(selection: Selection, value: str | None, ports: ToolPorts) -> None:
    """Set, or with None delete, transient attributes. Raises ToolError for an unknown node."""
    if not is_known_node(selection.node, ports):
        raise unknown_node(selection.node)
    names = [selection.name]
    if selection.pattern is not None:
        names = [name for name in live_attributes(selection.node, ports) if selection.has(name)]
    values = {name: None if value is None else relative(value, name) for name in names}
    if values:
        check_accepted(ports.daemon.set_attributes(values, node=selection.node))
