"""Maintain the durable set of disarmed nodes, for which no watchdog and no sbd counts (ADR 28).

A node that leaves resources running stops its watchdog and sbd, so waiting for its reset would
prove nothing. The set names nodes and no resources, so an entry cannot become incomplete. It is
stored like the tickets: each change advances the lineage, and so reaches every later view once it
is acknowledged.

A `Left` adds nodes. A node removes its own entry with `Rearmed`. That of an absent node ends with
its fencing, a confirmation, or the release of its last record. `member.shutdown.disarming` is each
member's side.
"""

from collections.abc import Set

from paceline.model.identifiers import NodeName
from paceline.replica.log.apply_activations import activations_on
from paceline.replica.log.apply_requests import advance_lineage
from paceline.replica.log.tables import Presence, State
from paceline.replica.log.views import View

WITH_DISARMED = 9
"""From this feature level on, the state has the set. Below it, `custody` takes its place."""


def is_disarmed(state: State, node: NodeName) -> bool:
    """Return whether a node may be running resources without its watchdog and sbd.

    A node that left records behind counts without an entry: it may have left beside an older
    release, or before the cluster used watchdogs or sbd.
    """
    row = state.nodes.get(node)
    has_left = row is not None and row.presence in (Presence.LEFT, Presence.UNSEEN)
    return node in state.disarmed.value or (has_left and bool(activations_on(state, node)))


def set_disarmed(state: State, view: View, nodes: Set[NodeName]) -> None:
    """Replace the set, unless it is unchanged or this view cannot make durable changes."""
    if nodes != {*state.disarmed.value} and not advance_lineage(state, view, is_forced=False):
        state.disarmed.value = tuple(sorted(nodes))
