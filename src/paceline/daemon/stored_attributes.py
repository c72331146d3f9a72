"""Edit a node's permanent attributes for `store-attributes`. Runs in a thread."""

from collections.abc import Mapping

from paceline.cib.diff.preserve import with_comments
from paceline.cib.edit.remote_nodes import find_entry
from paceline.cib.parse.legacy_syntax import raise_schema
from paceline.cib.tree import Element, parse_cib, remove, serialize
from paceline.commands.tools.nvpairs import Wanted, add_pair, find_pairs, only_pair, own_wanted
from paceline.model.errors import refusal

CLIENT = "crm_attribute"
"""The status and the history show the change as they show that of any other agent."""


def with_stored(running: bytes, node: str, values: Mapping[str, str | None]) -> bytes:
    """Return the configuration as `crm_attribute` would leave it, or `running` if it is the same.

    Raises PacelineError if the node is unknown, or has one of the attributes twice.
    """
    root = parse_cib(running)
    before, entry = serialize(root), find_entry(root, node)
    if entry is None:
        raise refusal("invalid", f"the configuration has no node {node}")
    for name, value in values.items():
        _store(entry, name, value)
    if serialize(root) == before:
        return running
    raise_schema(root)
    return with_comments(root, running)


def _store(entry: Element, name: str, value: str | None) -> None:
    wanted = Wanted("instance_attributes", name)
    own_wanted(entry, wanted, lambda each: each == name)
    pair = only_pair(find_pairs(entry, wanted))
    if value is not None:
        pair = add_pair(entry, wanted, f"nodes-{entry.get('id')}") if pair is None else pair
        pair.set("value", value)
    elif pair is not None:
        remove(pair)
