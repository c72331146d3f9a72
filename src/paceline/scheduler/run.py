"""One run: the phases in their order. `Work` carries what they make from one to the next."""

from typing import NamedTuple

from msgspec.structs import replace

from paceline.model.snapshot import Snapshot
from paceline.scheduler.placement.place import place_all
from paceline.scheduler.placement.settling import Layout, assuming, settle
from paceline.scheduler.placement.shutdown_lock import apply_shutdown_locks
from paceline.scheduler.placement.tickets import apply_tickets
from paceline.scheduler.placement.utilization import order_by_capacity, sort_by_wishes
from paceline.scheduler.reading import read_state
from paceline.scheduler.state.constraints import (
    apply_exclusive_discovery,
    apply_stickiness,
    read_colocations,
    read_locations,
)
from paceline.scheduler.state.narrowing import keep_narrow
from paceline.scheduler.state.nodes import apply_health
from paceline.scheduler.state.op_history import HistoryReader
from paceline.scheduler.state.remote import (
    keep_fillers_inside,
    suspect_lost_guests,
    suspect_lost_remotes,
)
from paceline.scheduler.state.remote_keys import ban_members_without_key
from paceline.scheduler.state.resources import (
    sort_resources,
    wanted_role,
)
from paceline.scheduler.state.working_addresses import find_working_addresses
from paceline.scheduler.transition.activations import find_unheard, order_after_activations
from paceline.scheduler.transition.anti_colocation import order_anti_colocations
from paceline.scheduler.transition.cleanup import make_cleanup_actions
from paceline.scheduler.transition.fencing import block_unfenced_starts, make_fence_actions
from paceline.scheduler.transition.former_names import order_former_names
from paceline.scheduler.transition.held_moves import (
    hold_for_fencing,
    hold_for_probes,
    hold_last_stateless,
)
from paceline.scheduler.transition.in_flight import wait_for_unwanted_flights
from paceline.scheduler.transition.leftovers import (
    block_successors,
    find_leftovers,
    order_successors,
)
from paceline.scheduler.transition.limits import block_surplus, find_families
from paceline.scheduler.transition.migration import (
    mark_migratable,
    settle_migrations,
    spread_with_migrations,
)
from paceline.scheduler.transition.notifications import make_notifications
from paceline.scheduler.transition.ordering import (
    apply_orders,
    make_collective_actions,
    order_instances,
)
from paceline.scheduler.transition.primitives import make_primitive_actions
from paceline.scheduler.transition.probe_ordering import order_probes_of_firsts
from paceline.scheduler.transition.probes import make_probes
from paceline.scheduler.transition.propagate_flags import is_possible, is_required, spread
from paceline.scheduler.transition.recurring import check_history, make_recurring, reload_agents
from paceline.scheduler.transition.remote_ordering import order_remote_actions
from paceline.scheduler.transition.remote_unknown_state import (
    Doubt,
    find_doubts,
    hold_dependents_of_lost,
    order_after_doubts,
)
from paceline.scheduler.transition.retries import make_retries
from paceline.scheduler.transition.unconfirmed import hold_dependents_of_unconfirmed
from paceline.scheduler.transition.unfencing import make_unfence_actions
from paceline.scheduler.transition.warm_moves import order_warm_moves
from paceline.scheduler.work import Kind, Resource, Role, Work


class _Placed(NamedTuple):
    """A run after its placement, with what the later phases need from before it."""

    work: Work
    reader: HistoryReader
    doubts: list[Doubt]
    unheard: list[Resource]


def decide(work: Work, reader: HistoryReader) -> Work:
    """Carry out the phases that decide, and return the result: `work`, or one that replaces it.

    A node whose daemon is silent counts as in maintenance, which can change what is decided for
    other nodes. That alone must do nothing: a cluster that is at rest otherwise stays so.
    """
    work = _decide(work, reader)
    status = work.snapshot.status
    if not any(node.is_silent for node in status.nodes) or _is_at_rest(work):
        return work
    nodes = (
        replace(node, in_maintenance=False) if node.is_silent else node for node in status.nodes
    )
    snapshot = replace(work.snapshot, status=replace(status, nodes=tuple(nodes)))
    usual = _decide(*read_state(snapshot, with_reasons=work.reasons is not None))
    kept, dropped = (usual, work) if _is_at_rest(usual) else (work, usual)
    dropped.discard()
    return kept


def _is_at_rest(work: Work) -> bool:
    actions = (action for action in work.actions if not action.is_pseudo)
    return not any(is_required(action) and is_possible(action) for action in actions)


def _decide(work: Work, reader: HistoryReader) -> Work:
    snapshot, with_reasons = work.snapshot, work.reasons is not None
    placed = _place(work, reader, None)
    settled = settle(work, lambda layout: _place(*read_state(snapshot), layout).work)
    if settled.assumed is not None:
        placed = _place(*read_state(snapshot, with_reasons=with_reasons), settled.assumed)
        work.discard()
    is_waiting = any(each.awaited for each in placed.work.working_addresses.values())
    placed.work.is_unsettled = settled.has_more or is_waiting
    _make_actions(*placed)
    return placed.work


def _place(work: Work, reader: HistoryReader, assumed: Layout | None) -> _Placed:
    """Score the nodes and place the resources, as if they ran as `assumed` if that is given."""
    for rsc in work.walk():
        _want_role(rsc)
    apply_tickets(work)
    apply_shutdown_locks(work)
    for rsc in work.walk():
        rsc.base_role = rsc.next_role
    read_locations(work)
    keep_fillers_inside(work)
    # After the locations: in an asymmetric cluster only they make a node known.
    with assuming(work, assumed):
        apply_stickiness(work)
    _hold_without_device(work)
    apply_health(work)
    ban_members_without_key(work)
    apply_exclusive_discovery(work)
    keep_narrow(work)
    doubts = find_doubts(work)
    unheard = find_unheard(work)
    read_colocations(work)
    find_working_addresses(work)
    sort_resources(work)
    with assuming(work, assumed):
        sort_by_wishes(work)
        place_all(work)
    return _Placed(work, reader, doubts, unheard)


def _make_actions(
    work: Work, reader: HistoryReader, doubts: list[Doubt], unheard: list[Resource]
) -> None:
    """Create the actions that lead to the placement, and order them."""
    suspect_lost_remotes(work)
    suspect_lost_guests(work)
    for rsc in work.primitives():
        make_primitive_actions(work, rsc)
        mark_migratable(work, rsc)
    for rsc in work.resources:
        make_collective_actions(work, rsc)
    order_by_capacity(work)
    for rsc in work.primitives():
        make_recurring(work, rsc, reader.expired_monitors)
    for rsc in work.primitives():
        check_history(work, rsc, reader.counts)
    apply_orders(work)
    hold_dependents_of_unconfirmed(work)
    make_probes(work)
    order_after_activations(work, unheard)
    order_anti_colocations(work)
    make_cleanup_actions(work, reader)
    make_retries(work, reader.counts)
    order_remote_actions(work)
    order_after_doubts(work, doubts)
    make_fence_actions(work)
    make_unfence_actions(work)
    order_probes_of_firsts(work)
    families = find_families(work)
    order_former_names(work, families)
    hold_for_fencing(work)
    order_warm_moves(work)
    spread(work)
    reload_agents(work)
    spread_with_migrations(work)
    leftovers = find_leftovers(work)
    while (
        block_unfenced_starts(work)
        or block_surplus(work, families)
        or block_successors(work, leftovers)
    ):
        spread_with_migrations(work)
    order_successors(work, leftovers)
    order_instances(work)
    settle_migrations(work)
    wait_for_unwanted_flights(work)
    hold_for_probes(work)
    hold_dependents_of_lost(work)
    make_notifications(work)
    hold_last_stateless(work)


def _want_role(rsc: Resource) -> None:
    role = wanted_role(rsc)
    if role is not Role.UNKNOWN and rsc.next_role is not Role.STOPPED:
        rsc.next_role = role
    if rsc.is_removed and (rsc.is_managed or rsc.kind is not Kind.PRIMITIVE):
        rsc.next_role = Role.STOPPED
    if rsc.is_removed_filler and rsc.clone is not None:
        rsc.next_role = Role.STOPPED


def _hold_without_device(work: Work) -> None:
    """With fencing on and nothing to fence with, nothing is touched, and all would like to stay."""
    if not work.options.fencing_enabled or work.has_fence_device:
        return
    work.note(
        "error",
        "no-fence-device",
        "Resource start-up disabled since no STONITH resources have been defined",
    )
    for rsc in work.walk():
        rsc.is_managed = False


def run(snapshot: Snapshot, *, with_reasons: bool = False) -> Work:
    """Carry out everything and return the work as it stands at the end."""
    return decide(*read_state(snapshot, with_reasons=with_reasons))


__all__ = ["decide", "run"]
