"""Keep a node out of the view if it was counted as off, and still runs resources (ADR 14).

Such a *stale* node was paused with its watchdog, or its fencing did not end it. The others have
recovered its resources since. If its records entered the state, the scheduler would see two copies,
and might keep the stale one or stop it cleanly, which writes old data over new. So no view forms
while it is a member. It finds that in the same Hellos, and resets itself (`member.fencing`).

Each member keeps in its journal whom it has counted as off, until it shares a view with that node.
"""

from collections.abc import Container, Sequence

from paceline.model.identifiers import NodeName
from paceline.replica.log.durability import ERA
from paceline.replica.log.entries import CountedOff, Hello
from paceline.replica.log.tables import Presence, State

WITH_STALE_NODES = 9
"""From this feature level on, no view forms with a stale node."""
ANY_BOOT = ""
"""The boot id of a node that was counted as off without having been seen."""


def follow_counted_off(
    known: Sequence[CountedOff], state: State, members: Container[NodeName], own_boot_id: str
) -> tuple[CountedOff, ...]:
    """Return what a member knew, with the nodes that are off now, and without those that are back.

    A node is also back if the state of another member shows that it has taken part since.
    """
    found = {(each.node, each.boot_id == ANY_BOOT): each for each in known}
    absent = set()
    for row in state.nodes.values():
        if row.presence is Presence.OFF:
            counted = CountedOff(node=row.name, boot_id=row.boot_id, own_boot_id=own_boot_id)
            found[row.name, row.boot_id == ANY_BOOT] = counted
        is_silent = row.presence in (Presence.OFF, Presence.UNSEEN) or not row.boot_id
        if is_silent and row.name not in members:
            absent.add(row.name)
    return tuple(each for _, each in sorted(found.items()) if each.node in absent)


def find_stale(hellos: Sequence[Hello]) -> dict[NodeName, NodeName]:
    """Return the stale members, each with a member that has counted it as off."""
    if any(hello.level < WITH_STALE_NODES for hello in hellos):
        return {}
    return {
        hello.node: other.node
        for hello in hellos
        if hello.needs_fencing
        for other in hellos
        if _is_stale_for(hello, other)
    }


def _is_stale_for(hello: Hello, other: Hello) -> bool:
    """Return whether `other` has counted `hello` as off, and that is the last word.

    A node that ran nothing is not reset when it is counted as off, and may take over later. Then it
    has been in a later view, or has counted the other as off too. Between two such nodes, a later
    view of several members decides, or an administrator's confirmation, which skips an era. Nobody
    has taken over from a node that is current, even if its daemon's restart has set its epoch back.
    """
    counted = _find_count(other, hello.node, hello.boot_id)
    if counted is None:
        return False
    own_era, other_era = hello.promised // ERA, other.promised // ERA
    if own_era != other_era:
        return own_era < other_era
    is_mutual = any(_find_count(hello, other.node, x) for x in (counted.own_boot_id, other.boot_id))
    if is_mutual:
        return hello.lineage.epoch < other.lineage.epoch and len(other.electorate) > 1
    return other.is_current or hello.lineage.epoch <= other.lineage.epoch


def _find_count(hello: Hello, node: NodeName, boot_id: str) -> CountedOff | None:
    """`ANY_BOOT` does not outlast the member's boot, because the node may have gone on since."""
    for each in hello.counted_off:
        is_any = each.boot_id == ANY_BOOT and each.own_boot_id == hello.boot_id
        if each.node == node and (each.boot_id == boot_id or is_any):
            return each
    return None
