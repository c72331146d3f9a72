"""The hold: what keeps a cluster still while some nodes run Pacemaker and others Paceline.

Neither sees the other's daemons, so each would fence those nodes and start their services again.
The hold is part of the configuration, in words that both obey: it is on every disk, and holds
after a boot. It is two sets of pairs. What the cluster itself says under their names is renamed
where it stands, with its rules and ids, and gets its name back in the end.
"""

import copy
import hashlib
from collections.abc import Iterator

from msgspec import Struct, json

from paceline.cib.nvsets import add_set, pairs_of
from paceline.cib.parse.option_names import HOLD
from paceline.cib.tree import Element, get_configuration, get_section, parse_cib, remove, unique_id
from paceline.model.errors import refusal
from paceline.model.status import TicketStatus
from paceline.model.values.booleans import parse_flag
from paceline.model.values.stored_json import parse_stored

CLIENT = "adopt"
"""The one client that may end the hold."""
ASIDE = "before-adopt-"
"""Begins the name of a pair that does not count meanwhile."""
OPTIONS = {
    "maintenance-mode": "true",
    "stonith-enabled": "false",
    "fencing-enabled": "false",
    "no-quorum-policy": "freeze",
    "shutdown-lock": "false",
    "enable-startup-probes": "true",
}
DEFAULTS = {"maintenance": "true"}
"""Pacemaker cannot be made to refuse `maintenance-mode=false`; with this it has no effect."""
DEFAULTS_ID = f"{HOLD}-defaults"
SELF_WRITTEN = frozenset(
    {"dc-version", "have-watchdog", "cluster-name", "cluster-infrastructure", "last-lrm-refresh"}
)
"""Options that a cluster writes by itself."""
DIGEST_LENGTH = 16


class Origin(Struct, frozen=True, kw_only=True):
    """The cluster before its first node changed: a digest of its configuration, and its tickets."""

    digest: str
    tickets: tuple[TicketStatus, ...] = ()


def held(root: Element, origin: Origin) -> Element:
    """Return the CIB with the hold; one that it has is replaced."""
    root = released(root)
    for pair in tuple(_rivals(root)):
        pair.set("name", f"{ASIDE}{pair.get('name')}")
    options = {**OPTIONS, HOLD: json.encode(origin).decode()}
    for section, tag, set_id, pairs in (
        ("crm_config", "cluster_property_set", HOLD, options),
        ("rsc_defaults", "meta_attributes", DEFAULTS_ID, DEFAULTS),
    ):
        add_set(root, get_section(root, section), tag, pairs.items(), set_id=set_id)
    return root


def released(root: Element) -> Element:
    """Return the CIB without the hold, and without what was set against it meanwhile."""
    root = copy.deepcopy(root)
    if not is_held(root):
        return root
    for pair in tuple(_rivals(root)):
        remove(pair)
    for own in _own_sets(root):
        _dissolve(root, own)
    for pair in get_configuration(root).iterfind(".//nvpair[@name]"):
        pair.set("name", pair.get("name", "").removeprefix(ASIDE))
    if len(defaults := get_section(root, "rsc_defaults")) == 0:
        remove(defaults)
    return root


def is_held(root: Element) -> bool:
    """Say whether the CIB has a hold, be it broken."""
    return _find_mark(root) is not None


def is_intact(root: Element) -> bool:
    """Say whether all of the hold is there, and nothing says otherwise."""
    sets = _own_sets(root)
    own = {name: value for each in sets for name, value in pairs_of(each).items()}
    return (
        is_held(root)
        and own.items() >= {**OPTIONS, **DEFAULTS}.items()
        and all(each.find("rule") is None for each in sets)
        and all(OPTIONS.get(pair.get("name", "")) == pair.get("value") for pair in _rivals(root))
    )


def is_broken_by(running: bytes, submitted: bytes) -> bool:
    """Say whether a change would end a hold. Raises InvalidRequestError for what is no CIB."""
    if HOLD.encode() not in running:
        return False
    return is_intact(parse_cib(running)) and not is_intact(parse_cib(submitted))


def find_origin(root: Element) -> Origin | None:
    """Return what the hold keeps, None without one. Raises InvalidRequestError if it is garbled."""
    mark = _find_mark(root)
    try:
        return None if mark is None else parse_stored(mark.get("value", ""), Origin)
    except ValueError as problem:
        raise refusal(
            "hold-garbled",
            f"the cluster property '{HOLD}' was changed ({problem}): restore the value that it has"
            " in 'pcs config checkpoint'",
        ) from problem


def digest_of(root: Element) -> str:
    """Return a digest of what people configured: the same with the hold, and under each manager."""
    said = [
        (each.tag, sorted(each.items()))
        for each in get_configuration(released(root)).iter("*")
        if each.attrib
        and each.tag != "cluster_property_set"
        and each.get("name") not in SELF_WRITTEN
    ]
    return hashlib.sha256(json.encode(said)).hexdigest()[:DIGEST_LENGTH]


def _find_mark(root: Element) -> Element | None:
    return root.find(f"configuration/crm_config/*/nvpair[@name='{HOLD}']")


def _own_sets(root: Element) -> list[Element]:
    return [
        *root.iterfind(f"configuration/crm_config/*[@id='{HOLD}']"),
        *root.iterfind(f"configuration/rsc_defaults/*[@id='{DEFAULTS_ID}']"),
    ]


def _rivals(root: Element) -> Iterator[Element]:
    """Yield the pairs outside the hold that might count before its own."""
    own = _own_sets(root)
    for pair in root.iterfind("configuration/crm_config/*/nvpair"):
        if pair.get("name") in OPTIONS and pair.getparent() not in own:
            yield pair
    for pair in root.iterfind("configuration//meta_attributes/nvpair[@name='maintenance']"):
        if not parse_flag(pair.get("value"), False) and pair.getparent() not in own:
            yield pair


def _dissolve(root: Element, own: Element) -> None:
    """Remove a set of the hold. Pairs that tools put there, as into any first set, stay."""
    ours = {*OPTIONS, *DEFAULTS, HOLD}
    others = [(name, value) for name, value in pairs_of(own).items() if name not in ours]
    section = own.getparent()
    remove(own)
    if others and section is not None:
        add_set(root, section, own.tag, others, set_id=unique_id(root, f"{section.tag}-options"))
