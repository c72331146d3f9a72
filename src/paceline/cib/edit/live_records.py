"""The live records: attributes that are stored in the configuration, and describe the present.

They say, for example, which node has a database's latest commits. An earlier value is false today,
and can get a node with old data promoted. So whatever exports or compares a configuration calls
`without_live_records`, and whatever puts one back calls `keep_live_records`. Both treat the
temporary changes of running commands in the same way, and leave out the `first_starts`.
"""

import re
from collections.abc import Collection, Iterable, Iterator
from copy import deepcopy

from paceline.cib.edit.temporary import end_changes, keep_temporary
from paceline.cib.nvsets import add_set, pair_name
from paceline.cib.options.cluster_options import SYNCED
from paceline.cib.options.node_attributes import FENCE_TEST_PROBLEM, PATCH_PROGRESS, PROMOTION_SCORE
from paceline.cib.tree import (
    Element,
    IdPool,
    add_element,
    attributes_of,
    get_section,
    nodes,
    remove,
)
from paceline.model.postgresql import attributes as postgresql

_OF_THE_CLUSTER = (PATCH_PROGRESS, FENCE_TEST_PROBLEM, SYNCED)
_OF_A_DATABASE = (PROMOTION_SCORE + "{}", *("{}-" + each for each in postgresql.PERMANENT))
_PERMISSIONS = tuple(f"-{each}" for each in postgresql.PERMISSIONS)
_OF_OTHER_AGENTS = re.compile(
    r"[^=]+-data-status=(LATEST|DISCONNECT|\w+\|\w+)"  # pgsql
    r"|[^=]+_REPL_INFO=.*"  # mysql, mariadb and redis, in a cluster property
    r"|rmq-node-attr-last-known-.+"  # rabbitmq-cluster
)
"""As NAME=VALUE, from the source of resource-agents 4.12."""

_Place = tuple[str, str]
"""A node's name, or "" for the cluster's properties, and the attribute's name."""


def live_record_names(*roots: Element) -> frozenset[str]:
    """Return the names that are live records in any of these configurations."""
    return frozenset(name for root in roots for name in (*_own_names(root), *_other_names(root)))


def database_record_names(pairs: Iterable[tuple[str, str]]) -> frozenset[str]:
    """Return the live records of each database whose election or guarantee is among these."""
    found = (postgresql.find_recorded_database(name, value) for name, value in pairs)
    return frozenset(form.format(each) for each in found if each for form in _OF_A_DATABASE)


def first_starts(root: Element) -> dict[str, Element]:
    """Return the constraints with which an unfinished `service add` lets a database begin, by id.

    In a configuration that is put back later, they would get an empty database elected.
    """
    ids = {f"{each}-{postgresql.FIRST_START}" for each in _databases(root)}
    found = root.iterfind("configuration/constraints/rsc_location")
    return {name: each for each in found if (name := each.get("id", "")) in ids}


def without_live_records(root: Element) -> Element:
    """Return a copy of a configuration that has no live records."""
    root = deepcopy(root)
    end_changes(root, lambda _: True)
    for each in first_starts(root).values():
        remove(each)
    for pairs in _find_pairs(root, live_record_names(root)).values():
        _remove_pairs(pairs)
    return root


def without_database_records(root: Element) -> Element:
    """Return a copy without what the PostgreSQL agent has recorded. The user's permissions stay."""
    root = deepcopy(root)
    names = {x for x in _database_names(root) if not x.endswith(_PERMISSIONS)}
    for pairs in _find_pairs(root, names).values():
        _remove_pairs(pairs)
    return root


def keep_live_records(root: Element, running: Element) -> str:
    """Give `root` the live records of the configuration that it replaces, and no others.

    Returns a message for the user if any differed. A resource that is new to the cluster may bring
    the records of another project's agent, which needs them after a migration from Pacemaker.
    """
    keep_temporary(root, running)
    for name, each in first_starts(root).items():
        if name not in first_starts(running):
            remove(each)
    names = live_record_names(root, running)
    now, brought = _find_pairs(running, names), _find_pairs(root, names)
    protected = {*live_record_names(running), *_own_names(root), *(name for _, name in now)}
    differing = [
        place
        for place in now | brought
        if place[1] in protected and _values(now.get(place, ())) != _values(brought.get(place, ()))
    ]
    if not differing:
        return ""
    missing = []
    for place in differing:
        wanted, found = now.get(place, []), brought.get(place, [])
        if len(wanted) == len(found) == 1:
            found[0].set("value", wanted[0].get("value", ""))
        else:
            _remove_pairs(found)
            missing += wanted
    ids = IdPool(root)
    for pair in missing:
        attributes = attributes_of(pair) | {"id": ids.take(pair.get("id", ""))}
        add_element(_get_set(root, pair, ids), "nvpair", attributes.items())
    return kept_message(name for _, name in differing)


def undo_target(before: Element, after: Element) -> Element:
    """Return what an undo goes back to. It may withdraw a permission, and keeps other records."""
    before, after = deepcopy(before), deepcopy(after)
    names = {name for name in live_record_names(after) if name.endswith(_PERMISSIONS)}
    earlier = _find_pairs(before, names)
    for place, pairs in _find_pairs(after, names).items():
        if _values(pairs) != _values(earlier.get(place, ())):
            _remove_pairs(pairs)
    keep_live_records(before, after)
    return before


def kept_message(names: Iterable[str]) -> str:
    """Return the message that these live records were not changed."""
    listed = ", ".join(sorted(set(names)))
    return f"These attributes record the cluster's present state, and are not changed: {listed}"


def _own_names(root: Element) -> Iterator[str]:
    yield from _OF_THE_CLUSTER
    yield from _database_names(root)


def _databases(root: Element) -> Iterator[str]:
    for each in root.iterfind("configuration/resources//primitive"):
        if ":".join(each.get(x, "") for x in ("class", "provider", "type")) in postgresql.AGENTS:
            yield each.get("id", "")


def _database_names(root: Element) -> Iterator[str]:
    yield from (form.format(each) for each in _databases(root) for form in _OF_A_DATABASE)
    # A database's records outlive its resource, which a later restore may bring back.
    yield from database_record_names((name, x.get("value", "")) for (_, name), x in _pairs(root))


def _other_names(root: Element) -> Iterator[str]:
    for parent in ("clone", "master", "bundle"):
        cloned = root.iterfind(f"configuration/resources/{parent}//primitive")
        yield from (PROMOTION_SCORE + each.get("id", "") for each in cloned)
    for (_, name), pair in _pairs(root):
        if _OF_OTHER_AGENTS.fullmatch(f"{name}={pair.get('value')}"):
            yield name


def _pairs(root: Element) -> Iterator[tuple[_Place, Element]]:
    for pair in root.iterfind("configuration/crm_config/cluster_property_set/nvpair"):
        yield ("", pair_name(pair)), pair
    for node in nodes(root):
        for pair in node.iterfind("instance_attributes/nvpair"):
            yield (node.get("uname", ""), pair_name(pair)), pair


def _find_pairs(root: Element, names: Collection[str]) -> dict[_Place, list[Element]]:
    found: dict[_Place, list[Element]] = {}
    for place, pair in _pairs(root):
        if place[1] in names:
            found.setdefault(place, []).append(pair)
    return found


def _values(pairs: Iterable[Element]) -> list[str | None]:
    return [each.get("value") for each in pairs]


def _remove_pairs(pairs: Iterable[Element]) -> None:
    for pair in pairs:
        nvset = next(pair.iterancestors())
        remove(nvset if len(nvset) == 1 else pair)


def _get_set(root: Element, pair: Element, ids: IdPool) -> Element:
    """Return the set for a pair of another configuration. Add it, and its node, if need be."""
    nvset, source, *_ = pair.iterancestors()
    if source.tag == "node":
        owner = _get_node(root, source)
        sets = (x for x in owner.iterfind(nvset.tag) if x.get("id") and x.find("rule") is None)
    else:  # An agent looks for its property in a set of its own.
        owner = get_section(root, "crm_config")
        sets = (x for x in owner if x.get("id") == nvset.get("id"))
    if (found := next(sets, None)) is not None:
        return found
    return add_set(root, owner, str(nvset.tag), (), set_id=ids.take(nvset.get("id", "")))


def _get_node(root: Element, source: Element) -> Element:
    for node in nodes(root):
        if node.get("uname") == source.get("uname"):
            return node
    return add_element(get_section(root, "nodes"), "node", attributes_of(source).items())
