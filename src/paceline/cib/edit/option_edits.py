"""Changing cluster options so that the change takes effect under the old and the new name."""

from collections.abc import Mapping

from paceline.cib.nvsets import add_set, update_set
from paceline.cib.parse.option_names import names_of
from paceline.cib.parse.options import FIRST_SET, SET_TAG, option_sets_of
from paceline.cib.tree import Element, find_section, get_section, remove, unique_id


def find_property_set(root: Element) -> Element | None:
    """Return the set that commands edit: of those without a rule, the one that counts first."""
    section = find_section(root, "crm_config")
    by_id = {} if section is None else {each.get("id"): each for each in section.findall(SET_TAG)}
    plain = (each.id for each in option_sets_of(root) if each.rule is None)
    return next((by_id[name] for name in plain if name in by_id), None)


def get_property_set(root: Element) -> Element:
    """Return the set that commands edit; it is created if there is none."""
    found = find_property_set(root)
    if found is not None:
        return found
    section = get_section(root, "crm_config")
    is_taken = section.find(f"{SET_TAG}[@id='{FIRST_SET}']") is not None
    return add_set(
        root, section, SET_TAG, (), set_id=unique_id(root, FIRST_SET) if is_taken else FIRST_SET
    )


def with_stored_names(root: Element, changes: Mapping[str, str]) -> dict[str, str]:
    """Return the changes, each repeated under the option's other names that the CIB uses."""
    stored = {name for each in option_sets_of(root) for name, _ in each.pairs}
    others = {
        alias: value
        for name, value in changes.items()
        for alias in names_of(name)
        if alias in stored
    }
    return {**changes, **others}


def set_own_properties(root: Element, properties: Mapping[str, str]) -> None:
    """Store values of Paceline's own in the first set, and remove them from all other sets."""
    first = get_property_set(root)
    for pair in root.findall("configuration/crm_config/*/nvpair"):
        if pair.get("name") in properties and pair.getparent() is not first:
            remove(pair)
    update_set(root, first, properties, has_short_ids=True)


def set_options(root: Element, changes: Mapping[str, str]) -> None:
    """Set options or, with an empty value, remove them."""
    update_set(root, get_property_set(root), with_stored_names(root, changes), has_short_ids=True)
