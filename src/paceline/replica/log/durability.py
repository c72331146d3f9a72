"""Decide when a change may be acknowledged, and which member is the base of a view (DESIGN 5).

An acknowledged change must survive every later view. The rules follow Raft:

1. A view with quorum promises an epoch above any that its members have promised. Each member writes
   that promise to its journal, like a vote in Raft.
2. When the promise is on enough disks (`missing_for_safety`), the view is opened, and its members'
   lineage moves to that epoch. This is like a leader's first entry of its term.
3. A change is acknowledged when it is on enough disks, by the same rule.
4. The next view continues from the member with the highest lineage (`pick_base`).

Any two opened views have a disk in common, so the later one has the higher epoch. Members that go
on without opening a view keep their old epoch, and so never outrank an acknowledged change. Where
less than a majority may open a view, `views.Hellos._find_awaited` makes it wait for the disks that
it needs.
"""

from collections.abc import Sequence

from msgspec import Struct

from paceline.model.identifiers import NodeId
from paceline.replica.log.entries import Hello, Lineage
from paceline.replica.log.tables import NodeRow, Presence

ERA = 1_000_000
"""How many epochs are skipped to outrank an absent node, whose epoch no member knows.

That happens after an administrator has confirmed that an awaited node is off, and with the first
change of a blank configuration. The absent node will not have opened a million views.
"""
WITH_RISING_EPOCHS = 9
"""From this feature level on, a Hello that was delayed over a change of the process group cannot
make a view promise an epoch again."""


def opening_epoch(lineage: Lineage, promised: int) -> int:
    """Return the epoch with which a minority opens its view: the promised one, less skipped eras.

    A skipped era enters the lineage only with the first change, which may be a forced one that has
    already been made. Until then the absent node can still win a merge. So the changes that it
    acknowledged alone are not given up unless that is necessary.

    The promise may come from a member that skipped an era long ago, and has missed later views. The
    lineage must not go back to where that one was.
    """
    if lineage.forced:
        return promised
    return max(promised - (promised // ERA - lineage.epoch // ERA) * ERA, lineage.epoch + 1)


def pick_base(hellos: Sequence[Hello]) -> Hello:
    """Return the member whose state all others continue from: the one with the highest lineage.

    Ties go to an intact journal, then to the highest position, which has followed the log longest,
    then to the lowest node id. A blank configuration loses to any other, however many views it has
    been in.

    A damaged journal still competes. Each record that was read from it has been verified, so it
    only lacks its end, and may be newer than an intact one. Usually a power loss tore that end
    before it was ever reported as durable.
    """
    return max(
        [hello for hello in hellos if not hello.is_blank] or hellos,
        key=lambda hello: (hello.lineage, not hello.is_damaged, hello.position, -hello.node_id),
    )


def forked_members(hellos: Sequence[Hello], base: Hello) -> tuple[Hello, ...]:
    """Return the members that may have changes which the base lacks, judging by lineages alone.

    Such a member has the base's epoch and number from another view, or has forced changes, or was
    outranked by a skipped era.
    """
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
    """Return whether the base has skipped an era past this lineage, and so may lack its changes."""
    era = base.lineage.epoch // ERA
    if base.promised // ERA > era and lineage.number > base.lineage.number:
        return True
    return 0 < lineage.epoch < era * ERA


class Missing(Struct, frozen=True, gc=False, kw_only=True):
    """What an acknowledgement still waits for."""

    writing: tuple[str, ...] = ()
    """The members that have not yet reported the change as durable."""
    absent: tuple[str, ...] = ()
    """The nodes that are not members, and that cannot be ignored."""

    @property
    def is_safe(self) -> bool:
        """Whether nothing is missing, so that the change may be acknowledged."""
        return not self.writing and not self.absent

    def in_words(self) -> str:
        """Return what is missing, as the end of a sentence that begins "waits for"."""
        disks = f"the disk of {', '.join(self.writing)}" if self.writing else ""
        return " and ".join(part for part in (disks, ", ".join(self.absent)) if part)


def missing_for_safety(
    *,
    durable: Sequence[NodeId],
    synced: Sequence[NodeId],
    votes: Sequence[tuple[NodeId, int]],
    nodes: Sequence[NodeRow],
) -> Missing:
    """Return what is still needed before a change is acknowledged, or a promised epoch counts.

    `durable` are the members that have it on disk, and `synced` are all members of the view.
    Nothing is missing in either of two cases:

    - The members in `durable` hold a majority of all configured votes. A quorum device is not
      counted.
    - All members have it, they hold at least half of the votes, and every absent node has left
      cleanly or is off. Less than half is not enough, because the absent nodes could later form a
      majority that knows nothing of the change.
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
