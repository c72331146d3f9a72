"""`crm_attribute` on the XML: cluster options, defaults, node attributes, and a file's status."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from paceline.cib.edit.option_edits import get_property_set
from paceline.cib.edit.remote_nodes import find_entry, find_node
from paceline.cib.parse.option_names import names_of
from paceline.cib.parse.options import (
    FIRST_SET,
    SET_TAG,
    find_value,
    option_sets_of,
    values_in_force,
)
from paceline.cib.rule_evaluation import Moment
from paceline.cib.tree import Element, add_element, find_section, get_section, parse_cib, remove
from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.editing import edit
from paceline.commands.tools.nvpairs import (
    Wanted,
    add_pair,
    find_pairs,
    only_pair,
    own_wanted,
    set_attributes,
)
from paceline.commands.tools.transient import Found, Selection, not_found, relative, unknown_node
from paceline.model.values.node_name import is_same_name


class Place(NamedTuple):
    """Where the sets of a section are, and the id of the set that takes new values."""

    find: Callable[[], Element | None]
    get: Callable[[], Element]
    """Like `find`, but creates what is missing."""
    tag: str
    default_set_id: str


def query(selection: Selection, ports: ToolPorts, *, is_bare: bool = False) -> list[Found]:
    """Return the stored values that are selected.

    A cluster option is looked up as the cluster does: by rules, scores and all of its names. If it
    is stored several times all are returned, unless `is_bare` asks for the one in force.
    """
    root = parse_cib(ports.cib.read().document)
    pairs = _selected(_place(root, selection), selection)
    if _is_whole_option(selection) and (is_bare or len(pairs) < 2):
        values = values_in_force(option_sets_of(root), Moment(ports.now_ms()))
        value = find_value(values, selection.name)
        return [] if value is None else [Found(selection.name, value)]
    return [Found(each.get("name", ""), each.get("value", "")) for each in pairs]


def change(selection: Selection, value: str | None, ports: ToolPorts) -> str:
    """Set the selected values, or with None delete them; return what was deleted, in words."""

    def apply(root: Element) -> str:
        place = _place(root, selection)
        wanted = Wanted(place.tag, "", selection.set_id, selection.pair_id)
        own_wanted(place.find(), wanted, selection.has)
        pairs = _to_change(place, selection, is_delete=value is None)
        if value is None:
            return "\n".join(_delete(pair, selection) for pair in pairs)
        if not selection.pattern and selection.name not in (each.get("name") for each in pairs):
            pairs += _new_pairs(root, place, selection) if selection.name else ()
        if not pairs and not (selection.pattern and find_pairs(place.find(), Wanted(place.tag))):
            raise not_found()
        for pair in pairs:
            set_attributes(pair, (("value", _as_stored(value, pair, selection)),))
        return ""

    return edit(ports, apply)


def _as_stored(value: str, pair: Element, selection: Selection) -> str:
    """Return `value++` for the other ways to count that transient attributes have."""
    step = relative(value, pair.get("name", "")) if selection.section == "status" else ""
    return f"value{step}" if step.startswith(("++", "+=")) else value


def _is_whole_option(selection: Selection) -> bool:
    """Say whether a cluster option is meant, and not one particular pair or set."""
    is_narrowed = selection.pair_id or selection.set_id or selection.pattern
    return selection.section == "crm_config" and bool(selection.name) and not is_narrowed


def _selected(place: Place, selection: Selection) -> list[Element]:
    wanted = Wanted(place.tag, "", selection.set_id, selection.pair_id)
    return [
        each for each in find_pairs(place.find(), wanted) if selection.has(each.get("name", ""))
    ]


def _to_change(place: Place, selection: Selection, *, is_delete: bool) -> list[Element]:
    """Return the existing pairs that a change is for. Raises ToolError if that is ambiguous."""
    if selection.pattern:
        return _selected(place, selection)
    candidates: Sequence[list[Element]] = [_selected(place, selection)]
    if _is_whole_option(selection):
        names = names_of(selection.name)
        candidates = [_selected(place, selection._replace(name=name)) for name in names]
        # A value under a rule is an exception to the option, not the option itself.
        plain = [[each for each in pairs if each.find("../rule") is None] for pairs in candidates]
        candidates = candidates if is_delete and not any(plain) else plain
    return [pair for pair in map(only_pair, candidates) if pair is not None]


def _new_pairs(root: Element, place: Place, selection: Selection) -> list[Element]:
    owner, set_id = place.get(), place.default_set_id
    if _is_whole_option(selection) and owner.find(f"*[@id='{set_id}']/rule") is not None:
        set_id = get_property_set(root).get("id", "")
    wanted = Wanted(place.tag, selection.name, selection.set_id, selection.pair_id)
    return [add_pair(owner, wanted, set_id)]


def _delete(pair: Element, selection: Selection) -> str:
    remove(pair)
    what = "attribute" if selection.section in ("nodes", "status") else "option"
    in_set = f" set={selection.set_id}" if selection.set_id else ""
    return (
        f"Deleted {selection.section} {what}: id={pair.get('id')}{in_set} name={pair.get('name')}"
    )


def _place(root: Element, selection: Selection) -> Place:
    """Return where the section's sets are. Raises ToolError for an unknown node."""
    section = selection.section
    node_tag = "utilization" if selection.is_utilization else "instance_attributes"
    if section == "status":
        return _status_place(root, selection.node, node_tag)
    if section == "nodes":
        return _node_place(root, selection.node, node_tag)
    is_option = section == "crm_config"
    return Place(
        lambda: find_section(root, section),
        lambda: get_section(root, section),
        SET_TAG if is_option else "meta_attributes",
        FIRST_SET if is_option else f"{section}-options",
    )


def _is_node(element: Element, name: str) -> bool:
    return bool(name) and (
        name == element.get("id") or is_same_name(name, element.get("uname", ""))
    )


def _node_place(root: Element, name: str, tag: str) -> Place:
    """A remote node gets its entry in `<nodes>` only when a value is stored."""
    entries = root.iterfind("configuration/nodes/node")
    entry = next((each for each in entries if _is_node(each, name)), None)
    node_id = find_node(root, name) if entry is None else entry.get("id")
    if node_id is None:
        raise unknown_node(name)

    def get() -> Element:
        found = find_entry(root, name) if entry is None else entry
        if found is None:
            raise unknown_node(name)
        return found

    suffix = "-utilization" if tag == "utilization" else ""
    return Place(lambda: entry, get, tag, f"nodes-{node_id}{suffix}")


def _status_place(root: Element, name: str, tag: str) -> Place:
    state = next(
        (each for each in root.iterfind("status/node_state") if _is_node(each, name)), None
    )
    if state is None and find_node(root, name) is None:
        raise unknown_node(name)
    node_id = "" if state is None else state.get("id", "")

    def find() -> Element | None:
        return None if state is None else state.find("transient_attributes")

    def get() -> Element:
        if state is None:
            raise unknown_node(name)
        found = find()
        if found is None:
            found = add_element(state, "transient_attributes", (("id", node_id),))
        return found

    suffix = "-utilization" if tag == "utilization" else ""
    return Place(find, get, tag, f"status-{node_id}{suffix}")
