"""What the configuration says of services' files: the user's additions, and the last syncs.

The additions are two meta attributes of the service. The current generations are one cluster
property, a JSON object by service. It is a live record, so no restore or undo changes it.
"""

import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

import msgspec

from paceline.cib.edit.option_edits import set_own_properties
from paceline.cib.nvsets import update_first_set
from paceline.cib.options.cluster_options import SYNCED
from paceline.cib.options.service_meta import EXCLUDED_FILES, FILES
from paceline.cib.parse.options import own_value
from paceline.cib.tree import Element
from paceline.model.configuration import AttributeSet, Configuration
from paceline.model.resource_tree import own_meta, with_inner
from paceline.model.service.file_paths import parse_added, parse_pattern
from paceline.model.service.file_state import Generation
from paceline.model.values.stored_json import parse_stored


class Additions(NamedTuple):
    """The paths that the user has added to a service's files, and the excluded patterns."""

    paths: tuple[str, ...]
    excludes: tuple[str, ...]


def parse_generations(text: str) -> dict[str, Generation]:
    """Return all that the property holds. Raises ValueError."""
    return parse_stored(text, dict[str, Generation])


def read_generations(sets: Sequence[AttributeSet]) -> dict[str, Generation]:
    """Return the current generation of each service that was synced."""
    with suppress(ValueError):
        return parse_generations(own_value(sets, SYNCED))
    return {}


def write_generations(root: Element, generations: Mapping[str, Generation]) -> None:
    """Replace the property."""
    ordered = dict(sorted(generations.items()))
    set_own_properties(root, {SYNCED: msgspec.json.encode(ordered).decode() if ordered else ""})


def parse_paths(text: str) -> tuple[str, ...]:
    """Return the added paths of a meta attribute. Raises ValueError."""
    return tuple(map(parse_added, shlex.split(text)))


def parse_excludes(text: str) -> tuple[str, ...]:
    """Return the patterns of a meta attribute. Raises ValueError."""
    return tuple(map(parse_pattern, shlex.split(text)))


def read_additions(configuration: Configuration, resource: str) -> Additions:
    """Return those of the service with this main resource."""
    found = (own_meta(each) for each in with_inner(configuration.resources) if each.id == resource)
    meta = next(found, dict[str, str]())
    return Additions(
        tuple(_read_stored(meta.get(FILES, ""), parse_added)),
        tuple(_read_stored(meta.get(EXCLUDED_FILES, ""), parse_pattern)),
    )


def write_additions(root: Element, resource: str, additions: Additions) -> None:
    """Replace those of the service with this main resource."""
    paths, excludes = (shlex.join(dict.fromkeys(each)) for each in additions)
    for each in root.iterfind("configuration/resources//*"):
        if each.get("id") == resource:
            update_first_set(
                root, each, "meta_attributes", {FILES: paths, EXCLUDED_FILES: excludes}
            )


def _read_stored(text: str, parse: Callable[[str], str]) -> Iterator[str]:
    """Release 0.5.0 has stored invalid words too. They stay visible, and can be removed."""
    with suppress(ValueError):
        for word in shlex.split(text):
            try:
                yield parse(word)
            except ValueError:
                yield word
