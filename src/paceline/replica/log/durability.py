"""What may be acknowledged, and which copy is the base of a view (DESIGN 5).

A quorate view *promises* an epoch higher than any that its members have promised. When the promise
is on enough disks (`missing_for_safety`), the view is *opened*: its members' copies have that
epoch from that entry on (Raft's vote, and its first entry of a term). Any two views that are opened
have a promising disk in common, so that epochs order them, and a copy that counted on where
nobody else was never outranks what was acknowledged.
"""

from collections.abc import Sequence

from msgspec import Struct

from paceline.model.identifiers import NodeId
from paceline.replica.log.ancestry import WITH_ANCESTRY
from paceline.replica.log.entries import Hello, Lineage
from paceline.replica.log.tables import NodeRow, Presence

ERA = 1_000_000
"""How many epochs are skipped to outrank an absent node's copy, of which no disk here knows.

That is after a person vouched for the node, and with the first change on blank disks.
"""
WITH_ERAS = 4
"""The feature level from which epochs are skipped."""


def opening_epoch(lineage: Lineage, promised: int) -> int:
    """Return the epoch with which less than a majority opens a view.

    It takes up skipped epochs only with its first change. Until then the absent node's copy can
    still win, so that what it acknowledged alone is not given up for nothing.
    """
    if lineage.forced:
        return promised
    return promised - (promised // ERA - lineage.epoch // ERA) * ERA


def pick_base(hellos: Sequence[Hello]) -> Hello:
    """Return the member whose state all go on from: the highest lineage.

    What a damaged journal gave back is proved record by record: it lacks its end, and is still
    newer than an older copy. Most often that end was never confirmed (torn by a power loss).
    Equal lineages are told apart by intact first, who was quorate longest (position), then the
    lowest node id. A blank configuration loses to any other, however many views it has seen.
    """
    knows_blanks = all(hello.level >= WITH_ANCESTRY for hello in hellos)
    return max(
        [hello for hello in hellos if not (knows_blanks and hello.is_blank)] or hellos,
        key=lambda hello: (hello.lineage, not hello.is_damaged, hello.position, -hello.node_id),
    )


def forked_members(hellos: Sequence[Hello], base: Hello) -> tuple[Hello, ...]:
    """Return those whose copy has the base's count under another id, or changes it may lack."""
    return tuple(
        hello
        for hello in hellos
        if hello.node_id != base.node_id
        and (
            (
                (hello.lineage.epoch, hello.lineage.number)
                == (base.lineage.epoch, base.lineage.number)
                and hello.lineage.epoch_id != base.lineage.epoch_id
            )
            or hello.lineage.forced > 0
            or _is_from_skipped_era(hello.lineage, base)
        )
    )


def _is_from_skipped_era(lineage: Lineage, base: Hello) -> bool:
    """Say whether the base went on without this copy on a person's word, and may lack changes."""
    era = base.lineage.epoch // ERA
    if base.promised // ERA > era and lineage.number > base.lineage.number:
        return True
    return 0 < lineage.epoch < era * ERA


class Missing(Struct, frozen=True, gc=False, kw_only=True):
    """What an acknowledgement still waits for; safe where that is nothing.

    `writing` are members whose disks do not have it yet, `absent` are nodes that are neither
    members nor known to be down.
    """

    writing: tuple[str, ...] = ()
    absent: tuple[str, ...] = ()

    @property
    def is_safe(self) -> bool:
        """Say whether nothing is missing."""
        return not self.writing and not self.absent

    def in_words(self) -> str:
        """Return what is waited for, as it ends a sentence: "waits for ..."."""
        disks = f"the disk of {', '.join(self.writing)}" if self.writing else ""
        return " and ".join(part for part in (disks, ", ".join(self.absent)) if part)


def missing_for_safety(
    *,
    durable: Sequence[NodeId],
    synced: Sequence[NodeId],
    votes: Sequence[tuple[NodeId, int]],
    nodes: Sequence[NodeRow],
) -> Missing:
    """Return what an acknowledgement still waits for.

    A change is safe on the disks of members that hold a majority of all configured votes (a quorum
    device's not counted); else at every synced member while every absent node left cleanly or is
    confirmed off, and at least half of the votes are there (fewer may meet a majority later that
    knows nothing of them). The same makes a promise count.
    """
    total = sum(count for _, count in votes)
    held = sum(count for node_id, count in votes if node_id in durable)
    if total and held * 2 > total:
        return Missing()
    has_half = sum(count for node_id, count in votes if node_id in synced) * 2 >= total
    known = {row.node_id: row for row in nodes}

    def name_of(node_id: NodeId) -> str:
        row = known.get(node_id)
        return row.name if row is not None else f"node {node_id}"

    writing = tuple(name_of(node_id) for node_id in synced if node_id not in durable)
    present = frozenset(synced)
    absent = sorted({node_id for node_id, _ in votes} - present)
    unsafe: list[str] = []
    for node_id in absent:
        row = known.get(node_id)
        is_gone = row is not None and row.presence in (Presence.LEFT, Presence.OFF)
        if not (is_gone and has_half):
            unsafe.append(name_of(node_id))
    return Missing(writing=writing, absent=tuple(unsafe))
