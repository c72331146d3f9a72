"""Which replication slots each node keeps.

The primary has one for each standby, if PostgreSQL bounds the WAL that slots retain. Each standby
has a copy of the primary's physical slots, so that they are there after a failover. PostgreSQL 17
and later can do the same for logical slots.
"""

import re
import zlib
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from paceline.model.postgresql.report import Slot, Standby

OWN_PREFIX = "paceline_"
_NAME_LENGTH_MAX = 63


@dataclass(frozen=True, slots=True, kw_only=True)
class SlotChanges:
    """Slots to drop, physical ones to create, and positions to advance to, in this order."""

    drop: tuple[str, ...] = ()
    create: tuple[str, ...] = ()
    advance: tuple[tuple[str, int], ...] = ()


def slot_of(node: str) -> str:
    """Return the name of a node's slot. It may contain only lowercase letters, digits and `_`."""
    name = OWN_PREFIX + re.sub("[^a-z0-9]", "_", node)
    if name == OWN_PREFIX + node and len(name) <= _NAME_LENGTH_MAX:
        return name
    return f"{name[: _NAME_LENGTH_MAX - 9]}_{zlib.crc32(node.encode()):08x}"


def without_own_slot(names: str, node: str) -> str:
    """Return a value of `synchronized_standby_slots` for one node.

    A primary has no slot for itself, and its logical clients would wait for that one forever.
    """
    listed = (each.strip() for each in names.split(","))
    return ",".join(each for each in listed if each.strip('"').lower() != slot_of(node))


def is_own(slot: Slot) -> bool:
    """Say whether Paceline has made a slot."""
    return slot.name.startswith(OWN_PREFIX) and not slot.is_logical


def plan_on_primary(present: Sequence[Slot], standbys: Sequence[Standby]) -> SlotChanges:
    """Return the changes that give each of these standbys a working slot."""
    wanted = {slot_of(each.node): each.flushed_lsn for each in standbys}
    idle = (each for each in present if is_own(each) and not each.is_active)
    return _plan(present, wanted, [x.name for x in idle if x.is_lost or x.name not in wanted])


def plan_on_standby(
    node: str,
    present: Sequence[Slot],
    of_primary: Sequence[Slot],
    *,
    copied: Collection[str],
    lsn: int,
) -> SlotChanges:
    """Return the changes that mirror the primary's slots.

    `copied` are the names that a primary had earlier. A slot made on this standby is left alone.
    """
    wanted = {
        each.name: min(each.restart_lsn, lsn)
        for each in of_primary
        if each.restart_lsn and not each.is_logical and each.name != slot_of(node)
    }
    failing_over = {each.name for each in of_primary if each.fails_over}

    def is_outdated(slot: Slot) -> bool:
        if slot.is_logical:  # PostgreSQL's own copy needs the name.
            return slot.name in failing_over and not slot.is_synced
        if slot.name in wanted:
            return slot.is_lost or slot.holds_rows
        return is_own(slot) or slot.name in copied

    return _plan(present, wanted, [x.name for x in present if not x.is_active and is_outdated(x)])


def _plan(present: Sequence[Slot], wanted: dict[str, int], drop: Sequence[str]) -> SlotChanges:
    kept = {each.name: each for each in present if each.name not in drop}
    idle = (x for x in kept.values() if x.restart_lsn and not (x.is_active or x.is_logical))
    return SlotChanges(
        drop=tuple(drop),
        create=tuple(name for name in wanted if name not in kept),
        advance=tuple(
            (x.name, wanted[x.name]) for x in idle if wanted.get(x.name, 0) > x.restart_lsn
        ),
    )


def find_left_behind(of_primary: Sequence[Slot], of_successor: Sequence[Slot]) -> Iterator[str]:
    """Yield the user's slots that a switchover would not take along."""
    there = {x.name for x in of_successor if x.is_synced or not x.is_logical}
    return (each.name for each in of_primary if not is_own(each) and each.name not in there)
