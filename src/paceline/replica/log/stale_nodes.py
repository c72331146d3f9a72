"""Keep a node out of the view if it was counted as off, and still runs resources (ADR 14).

Such a *stale* node was paused with its watchdog, or its fencing did not end it. The others have
recovered its resources since. If its records entered the state, the scheduler would see two copies,
and might keep the stale one or stop it cleanly, which writes old data over new. So no view forms
while it is a member. It finds that in the same Hellos, and resets itself (`member.fencing`).
"""

from collections.abc import Sequence

from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.log.durability import ERA
from paceline.replica.log.entries import Hello
from paceline.replica.log.tables import Presence, State

WITH_STALE_NODES = 9
"""From this feature level on, no view forms with a stale node."""
ANY_BOOT = ""
"""The boot id of a node that was counted as off without having been seen."""


def list_counted_off(state: State) -> tuple[tuple[NodeId, str], ...]:
    """Return the id and the boot of each node that was fenced or confirmed to be off."""
    return tuple((x.node_id, x.boot_id) for x in state.nodes.values() if x.presence is Presence.OFF)


def find_stale(hellos: Sequence[Hello]) -> dict[NodeName, NodeName]:
    """Return the stale members, each with a member that has counted it as off."""
    if any(hello.level < WITH_STALE_NODES for hello in hellos):
        return {}
    return {
        hello.node: other.node
        for hello in hellos
        if hello.needs_fencing
        for other in hellos
        if other.node_id != hello.node_id and _is_stale_for(hello, other)
    }


def _is_stale_for(hello: Hello, other: Hello) -> bool:
    """Return whether `other` has counted `hello` as off, and that is the last word.

    A node that ran nothing is not reset when it is counted as off, and may take over later. Then it
    has counted the other as off too, or has been in a later view.
    """
    if _has_counted_off(hello, other) or _rank(hello) > _rank(other):
        return False
    return _has_counted_off(other, hello) or _has_gone_on_alone(other, hello)


def _has_counted_off(hello: Hello, target: Hello) -> bool:
    return dict(hello.counted_off).get(target.node_id) in (target.boot_id, ANY_BOOT)


def _has_gone_on_alone(hello: Hello, partner: Hello) -> bool:
    """Return whether the journal of one of two nodes shows that its partner was counted as off.

    Unlike the state of the nodes, that outlasts a reboot. A partner that has left cleanly looks the
    same there, but does not report `needs_fencing`.
    """
    is_alone = len(hello.voters) == 2 and hello.electorate == (hello.node_id,)
    is_awaited = hello.node_id in partner.electorate
    has_lost_it = hello.node_id in dict(partner.counted_off)
    return is_alone and is_awaited and not (has_lost_it or hello.is_damaged)


def _rank(hello: Hello) -> tuple[int, int]:
    """Return how recent a member's knowledge is. An administrator's confirmation counts first."""
    return hello.promised // ERA, hello.lineage.epoch
