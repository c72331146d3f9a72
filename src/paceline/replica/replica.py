"""The hub of one member: routes each event to the components, and collects their effects.

`Log` holds the replicated state, and alone decides whether an entry is accepted. The components in
`member` hold what only this member knows, such as its running operations, its timers and its
clients. `Replica` creates them and connects them, and makes almost no decision itself.

One event is handled in three stages:

1. `_dispatch` passes the event to the component that it concerns.
2. If the event delivers an entry or changes the process group, `Log` applies it and returns
   happenings. Each goes to the methods that `_subscribe_to_happenings` lists for it, in that order.
3. Components that have asked for a turn do their deferred work, such as sending results or
   requesting a plan. So that work is done once, however many happenings called for it.

Work that must not rest on stale information, such as a start or a fence command, waits for the
`InboxEmpty` event. By then every queued event has been handled, including any loss of quorum.
"""

from collections.abc import Callable, Iterator
from typing import TypeVar, assert_never

from msgspec.structs import replace

from paceline.model.client_network import VirtualAddress
from paceline.model.status import ClusterStatus
from paceline.replica.effects import Effect, Leave
from paceline.replica.events import (
    AddressProbed,
    Delivered,
    DeviceConnectionRead,
    EngineConnected,
    EngineLost,
    Event,
    FenceDelayOver,
    FenceFinished,
    GroupChanged,
    InboxEmpty,
    JournalFailed,
    JournalWritten,
    LineClosed,
    LineHeard,
    LinksChanged,
    LoopStalled,
    MemberAddress,
    NetworkProbed,
    NodesConfigured,
    OperationFinished,
    PlanComputed,
    QuorumChanged,
    RingChanged,
    StartsHeld,
    Submitted,
    TimerFired,
    WatchdogArmed,
)
from paceline.replica.identity import Identity, Stored
from paceline.replica.log import happenings as happened
from paceline.replica.log.durability import ERA
from paceline.replica.log.happenings import Happening
from paceline.replica.log.journal_records import restore
from paceline.replica.log.log import Log
from paceline.replica.log.tables import State
from paceline.replica.log.views import holds_votes
from paceline.replica.log.volatile_state import restore_volatile
from paceline.replica.member.fencing.emptiness import Emptiness
from paceline.replica.member.fencing.orders import FenceOrders
from paceline.replica.member.fencing.self_fencing import SelfFencing
from paceline.replica.member.fencing.timing import find_active_addresses
from paceline.replica.member.fencing.watchdog import OwnWatchdog
from paceline.replica.member.fencing.watchdog_fencing import find_watchdog
from paceline.replica.member.operations.announcer import TEST_PREFIX, Announcer
from paceline.replica.member.operations.execution import Execution
from paceline.replica.member.outlet import Outlet, Turn
from paceline.replica.member.planning.coordinator import Coordinator
from paceline.replica.member.reporting.history_feed import HistoryFeed
from paceline.replica.member.reporting.notes import Notes
from paceline.replica.member.reporting.planned_restarts import (
    PlannedRestarts,
    holds_votes_after_restarts,
)
from paceline.replica.member.reporting.presumed import as_connected, with_presumed_rows
from paceline.replica.member.reporting.progress import ProgressWatch
from paceline.replica.member.reporting.status import (
    RowsOf,
    SharedReports,
    read_internals,
    read_shared_reports,
    read_status,
    with_private_attributes,
)
from paceline.replica.member.requests.answering import Answering
from paceline.replica.member.requests.cib_root import EMPTY_CIB
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.shutdown.disarming import Disarming
from paceline.replica.member.shutdown.leaving import Leaving
from paceline.replica.member.shutdown.needed_votes import is_losing_quorum
from paceline.replica.member.stateless.lifetimes import Lifetimes
from paceline.replica.member.stateless.successor import Successor
from paceline.replica.member.storage.disk import Disk
from paceline.replica.member.storage.inherited_failures import InheritedFailures
from paceline.replica.member.storage.recovery import recover
from paceline.replica.member.storage.volatile_keeper import VolatileKeeper
from paceline.replica.member.views.liveness import Liveness
from paceline.replica.member.views.membership import Membership
from paceline.replica.member.views.mixed_releases import MixedReleases
from paceline.replica.member.views.node_waits import NodeWaits
from paceline.replica.member.views.unused_vote import UnusedVote
from paceline.replica.requests import Shutdown
from paceline.replica.steps import Steps

LOOP_DEPTH_MAX = 10_000
"""Without Corosync, a member delivers its entries to itself. This limits how many it delivers in
one event, to break an endless loop.
"""
H = TypeVar("H", bound=Happening)


class Replica:
    """The state machine of one incarnation of a node's daemon."""

    def __init__(self, identity: Identity, stored: Stored) -> None:
        """Restore the state that earlier daemons stored. No effect comes before the first event."""
        recovered = recover(stored)
        self._identity = identity
        self._state = State(EMPTY_CIB)
        kept_rows = None
        if recovered.state is not None:
            restore(self._state, recovered.state)
            kept_rows = restore_volatile(
                self._state, stored.volatile, identity.node, identity.boot_id
            )
        self._log = log = Log(self._state, identity.node_id)
        self._liveness = Liveness()
        self._outlet = outlet = Outlet(self._state, self._liveness)
        self._settings = settings = SettingsReader(self._state, lambda: outlet.wall_ms)
        self._notes = Notes(identity, log, outlet)
        self._progress = ProgressWatch(log, outlet)
        self._disk = disk = Disk(identity, log, outlet, settings, stored, recovered)
        inherited = InheritedFailures(identity, self._state, kept_rows)
        self._execution = Execution(identity, log, outlet, settings, stored.started, inherited)
        own = self._execution.activations
        self._announcer = Announcer(identity.node, log, outlet, self._settings, own)
        self._successor = Successor(identity, log, outlet, self._execution)
        self._lifetimes = Lifetimes(identity.node, log, outlet, settings, own)
        self._restarts = PlannedRestarts(identity, log, outlet)
        self._self_fencing = self_fencing = SelfFencing(
            identity, self._state, outlet, settings, own_activations=own.all, end=self._end
        )
        self._membership = Membership(
            identity,
            log,
            outlet,
            self._liveness,
            disk,
            self._execution.activations.all,
            self._execution.lone,
            self_fencing,
        )
        self._fencing = FenceOrders(identity, log, outlet, settings, disk.find_pausable)
        self._answering = Answering(identity, log, outlet, settings, disk)
        self._waits = waits = NodeWaits(identity, log, outlet, settings)
        self._coordinator = Coordinator(identity, log, outlet, settings, waits, self.status)
        emptiness = Emptiness(identity.node, log, settings, self._execution)
        self._watchdog = watchdog = OwnWatchdog(
            identity, log, outlet, settings, disk, emptiness, self_fencing, kept=stored.volatile
        )
        self._unused_vote = UnusedVote(
            log,
            outlet,
            settings,
            corosync=self._membership.corosync,
            fencing=self._fencing,
            emptiness=emptiness,
            waits=waits,
        )
        self._disarming = disarming = Disarming(
            identity, log, outlet, settings, kept=stored.volatile
        )
        self._leaving = Leaving(
            identity,
            log,
            outlet,
            settings,
            self._execution,
            self._fencing,
            disk,
            waits,
            watchdog,
            self_fencing,
            disarming,
        )
        self._mixed = MixedReleases(
            identity,
            log,
            outlet,
            settings,
            disk,
            self._leaving,
            self_fencing,
            own_activations=own.all,
            change_group=self._change_group,
        )
        self._has_begun = False
        self._receivers: dict[type[object], tuple[Callable[..., None], ...]] = {}
        self._subscribe_to_happenings()
        keeper = VolatileKeeper(
            identity, log, outlet, inherited, watchdog, disk.addresses, disarming
        )
        self._turns: dict[Turn, Callable[[], None]] = {
            Turn.VOLATILE_STATE: keeper.keep,
            Turn.HELLO: self._membership.send_hello,
            Turn.RESULTS: self._execution.send_results,
            Turn.FENCINGS: self._fencing.send_results,
            Turn.REQUESTS: self._answering.send,
            Turn.LEAVE: self._leaving.advance,
            Turn.REARM: disarming.send_rearmed,
            Turn.PLAN: self._coordinator.plan,
        }

    # Queries, which are valid only between events

    @property
    def configuration(self) -> bytes:
        """The `<cib>` document without status."""
        return self._state.configuration.value

    @property
    def version(self) -> str:
        """The version of the configuration's content, for use in `Configure.based_on`."""
        return self._state.core.value.version

    @property
    def level(self) -> int:
        """The feature level at which the cluster works."""
        return self._state.core.value.level

    @property
    def format(self) -> int:
        """The format in which entries are sent: the configured one, if all members can read it."""
        view = self._log.view
        read = [hello.format for hello in view.proposal.hellos] if view is not None else [1]
        return min(self._settings.read().format, *read)

    @property
    def last_entry(self) -> str:
        """The kind of the entry that was delivered last, for metrics."""
        return self._log.last_entry

    def status(self) -> ClusterStatus:
        """Return the cluster's current status, as the scheduler gets it."""
        return self._read_status(None)

    def status_for_client(self, *, with_private: bool, with_history: bool) -> ClusterStatus:
        """Return the status for display, in which a planned restart does not look like a fault."""
        status = self._read_shown_status(None if with_history else lambda _node: ())
        if with_history:
            holds, failed = self._restarts.holds, self._log.cleared_failures.copies
            status = with_presumed_rows(status, holds, self._settings.whole, failed)
        return with_private_attributes(status, self._state) if with_private else status

    def active_addresses(self) -> tuple[VirtualAddress, ...]:
        """Return the virtual IPs that are active on any node."""
        return find_active_addresses(self._state)

    def shared_reports(self) -> SharedReports:
        """Return what the members have reported about their hosts."""
        shared = read_shared_reports(self._state, self._log.view)
        return shared._replace(is_reset_cleared=self._notes.is_reset_cleared)

    def make_history_feed(self) -> HistoryFeed:
        """Return a feed that reports changes of the state to the history, between events."""
        return HistoryFeed(
            self._log,
            self._read_shown_status,
            self._has_quorum,
            self._is_at_rest,
            lambda: self._outlet.is_engine_up,
        )

    def _has_quorum(self) -> bool:
        """Return whether the local Corosync is up and reports quorum, whatever the view says."""
        return self._membership.corosync.is_quorate and self._outlet.is_engine_up

    def _read_shown_status(self, rows_of: RowsOf | None) -> ClusterStatus:
        """Return the status, with quorum and remote nodes shown as kept in a planned restart."""
        status = as_connected(self._read_status(rows_of), self._restarts.holds)
        view = self._log.view
        if status.is_quorate or view is None or status.awaited or not self._has_quorum():
            return status
        return replace(status, is_quorate=holds_votes_after_restarts(view, status))

    def _read_status(self, rows_of: RowsOf | None) -> ClusterStatus:
        view = self._log.view
        awaited = self._log.awaited
        return read_status(
            self._state,
            view,
            self._settings.read(),
            local_node=self._identity.node,
            is_quorate=self._has_quorum() and (view.is_quorate if view else not awaited),
            is_losing_quorum=is_losing_quorum(self._log),
            awaited=awaited,
            behind=self._log.behind(),
            restarting=self._restarts.nodes,
            pausable=self._disk.find_pausable(),
            repetitions=self._progress.repetitions,
            now_ms=self._outlet.wall_ms,
            rows_of=rows_of,
        )

    def has_majority(self) -> bool:
        """Return whether the members hold most of the votes, and have the latest configuration."""
        view = self._log.view
        # Only a view with quorum checks for absent nodes whose journals may be newer.
        return bool(
            view and view.is_quorate and view.proposal.is_majority and not self._log.awaited
        )

    def is_vote_needed(self) -> bool:
        """Return whether the other members would have no quorum without this one."""
        if (view := self._log.view) is None:
            return True
        others = tuple(x for x in view.proposal.members if x.node_id != self._identity.node_id)
        return not holds_votes(list(view.proposal.hellos), others)

    def era(self) -> int:
        """Return how often the epoch has jumped ahead to outrank an absent node's journal."""
        return self._log.state.core.value.lineage.epoch // ERA

    def is_settled(self) -> bool:
        """Return whether there is quorum, no pending change, and no unclean or silent node."""
        status = self._read_status(lambda _node: ())
        has_doubt = any(node.is_unclean or node.is_silent for node in status.nodes)
        return status.is_quorate and not (has_doubt or self._answering.is_change_pending)

    def is_idle(self) -> bool:
        """Return whether no plan is running or needed, and no action or request is in progress."""
        return self._is_at_rest() and not self._fencing.is_busy and not self._answering.waiting

    def _is_at_rest(self) -> bool:
        """Return whether there is a view, and no plan or action is running or needed."""
        return (
            self._log.view is not None
            and self._coordinator.is_idle
            and not len(self._state.flights)
            and self._execution.is_quiet
        )

    def internals(self) -> dict[str, str]:
        """Return the internal state for display, as in `status --internals`."""
        journal, reported = self._disk.journal, self._state.watchdogs.items()
        counted = {name: x.reset_ms for name, x in reported if find_watchdog(self._state, name)}
        return read_internals(self._state, self._log.view, self._log.plans.run) | {
            "format": str(self.format),
            "on-disk": "writing" if journal.is_writing else "yes",
            "superseded-copies": journal.describe_superseded(),
            **self._coordinator.internals(),
            "operations": str(self._execution.counts()),
            "requests": str(len(self._answering.waiting)),
            "change-pending": "yes" if self._answering.is_change_pending else "",
            "barred": "after a stall" if self._membership.is_barred else "",
            "restarting": ", ".join(self._restarts.nodes),
            "awaited-copies": ", ".join(self._log.awaited),
            "watchdog-ms": str(self._watchdog.reset_ms or ""),
            "watchdog-bound": "yes" if self._watchdog.is_bound else "",
            "watchdogs-that-count": ", ".join(counted),
            "watchdog-timeouts-ms": " ".join(f"{name}={ms}" for name, ms in counted.items()),
        }

    # Events

    def handle(self, event: Event, *, now_ms: int, wall_ms: int) -> tuple[Effect, ...]:
        """Handle one event, and return the effects that the driver must carry out in order."""
        parts = self.steps(event, now_ms=now_ms, wall_ms=wall_ms)
        return tuple(effect for part in parts for effect in part)

    def steps(self, event: Event, *, now_ms: int, wall_ms: int) -> Iterator[tuple[Effect, ...]]:
        """Handle one event in short steps, and yield the effects of each.

        The state is inconsistent until the last step. So until then, the driver must neither pass
        another event nor call the queries above.
        """
        self._outlet.begin(now_ms, wall_ms)
        if self._leaving.is_over:
            return
        if not self._has_begun:
            self._has_begun = True
            self._disk.begin()
            self._watchdog.begin()
        self._watchdog.reset_if_overdue()
        for _ in () if self._leaving.is_over else self._process(event):
            yield self._outlet.take()
        yield self._outlet.take()

    def _process(self, event: Event) -> Steps[None]:
        """Dispatch an event and run the turns. Without Corosync, deliver our own entries too."""
        yield from self._dispatch(event)
        yield from self._take_turns()
        for _ in range(LOOP_DEPTH_MAX):
            payload = self._outlet.next_to_self()
            address = self._membership.corosync.address
            if payload is None or address is None:
                break
            yield from self._deliver(address, payload)
            yield from self._take_turns()

    def _take_turns(self) -> Steps[None]:
        """Run the deferred work of each component that has asked for a turn."""
        for turn in self._outlet.take_turns() if not self._leaving.is_over else ():
            yield
            self._turns[turn]()

    def _dispatch(self, event: Event) -> Steps[None]:
        match event:
            case Delivered():
                self._liveness.heard(event.sender, self._outlet.now_ms)
                yield from self._deliver(event.sender, event.payload)
            case GroupChanged():
                self._change_group(event)
            case RingChanged():
                self._membership.ring_or_quorum_changed(event)
            case QuorumChanged():
                self._membership.ring_or_quorum_changed(event)
                self._self_fencing.quorum_changed(event)
            case EngineConnected():
                self._outlet.switch(is_engine_up=True)
                self._membership.engine_connected(event)
                self._execution.lone.engine_connected()
                self._regroup(())
            case EngineLost():
                self._outlet.switch(is_engine_up=False)
                self._self_fencing.engine_lost()
                self._regroup(self._membership.engine_lost())
            case NodesConfigured():
                self._membership.nodes_configured(event)
                self._membership.device.nodes_configured(event)
                self._fencing.nodes_configured(event)
                self._successor.token_ms = self._answering.withdrawals.token_ms = event.token_ms
                self._answering.has_device = event.device_timeout_ms > 0
            case Submitted(request=Shutdown()):
                self._leaving.shutdown_requested(event)
            case Submitted():
                self._answering.submitted(event)
            case OperationFinished():
                self._execution.finished(event)
            case LineHeard():
                self._execution.links.heard(event)
            case LineClosed():
                self._execution.links.closed(event)
            case NetworkProbed() if event.operation_id.startswith(TEST_PREFIX):
                self._announcer.tested(event)
            case FenceDelayOver() | FenceFinished() | NetworkProbed():
                self._fencing.queue_event(event)
            case AddressProbed():
                self._execution.guard.probed(event)
            case LinksChanged():
                self._successor.links_changed(event)
            case PlanComputed():
                self._coordinator.computed(event)
            case JournalWritten():
                self._disk.written(event)
            case JournalFailed():
                self._disk.failed(event)
            case TimerFired():
                self._outlet.fire(event.name)
            case WatchdogArmed():
                self._watchdog.armed(event)
            case DeviceConnectionRead():
                self._membership.device.read(event)
            case InboxEmpty():
                yield from self._release()
            case StartsHeld():
                self._execution.hold_starts(event)
            case LoopStalled():
                self._membership.stalled(event)
                self._fencing.stalled(event)
            case _:
                assert_never(event)

    def _end(self, leave: Leave) -> None:
        """Make the daemon exit without the usual shutdown, and ignore all further events."""
        self._leaving.is_over = True
        self._outlet.emit(leave)

    def _release(self) -> Steps[None]:
        """Launch the work that was waiting for an empty inbox.

        A member that is barred after a stall launches none of it, because its view may be outdated.
        """
        if not self._membership.is_barred:
            is_quorate = self._membership.corosync.is_quorate
            self._fencing.advance(is_quorate=is_quorate)
            yield from self._execution.release(is_quorate=is_quorate)
            self._successor.take_over_if_due(is_quorate=is_quorate)
            self._announcer.announce_if_due(is_quorate=is_quorate)
        self._execution.guard.unheard.update_attributes(self._execution.activations)
        self._lifetimes.update()
        self._watchdog.feed_if_empty()

    # Entries and their happenings

    def _deliver(self, sender: MemberAddress, payload: bytes) -> Steps[None]:
        happenings = yield from self._log.deliver_in_steps(sender, payload)
        self._outlet.want(Turn.VOLATILE_STATE, Turn.PLAN)
        for happening in happenings:
            self._notify(happening)
            yield

    def _change_group(self, event: GroupChanged) -> None:
        self._membership.group_changed(event)
        self._disarming.group_changed(event)
        self._regroup(self._membership.corosync.members)

    def _regroup(self, members: tuple[MemberAddress, ...]) -> None:
        self._outlet.want(Turn.VOLATILE_STATE)
        for happening in self._log.group_changed(members):
            self._notify(happening)

    def _notify(self, happening: Happening) -> None:
        for receiver in self._receivers[type(happening)]:
            receiver(happening)

    def _subscribe_to_happenings(self) -> None:
        """List the receivers of each kind of happening. They are called in this order."""

        def subscribe(kind: type[H], *receivers: Callable[[H], None]) -> None:
            self._receivers[kind] = receivers

        answering, coordinator, disk = self._answering, self._coordinator, self._disk
        execution, fencing, leaving = self._execution, self._fencing, self._leaving
        membership, notes, vote = self._membership, self._notes, self._unused_vote
        progress, waits, watchdog = self._progress, self._waits, self._watchdog
        # Views
        subscribe(
            happened.ViewClosed,
            disk.view_closed,
            coordinator.view_changed,
            membership.view_closed,
            progress.view_changed,
        )
        subscribe(happened.HelloWanted, membership.hello_wanted)
        subscribe(happened.MemberDropped, membership.member_dropped)
        subscribe(
            happened.CopiesAwaited,
            notes.copies_awaited,
            answering.copies_awaited,
            vote.copies_awaited,
        )
        subscribe(happened.FoundStale, self._self_fencing.found_stale)
        subscribe(happened.FoundTooOld, self._mixed.found_too_old)
        subscribe(happened.CopyDamaged, notes.copy_damaged)
        subscribe(happened.TransferWanted, membership.transfer_wanted)
        subscribe(
            happened.ViewEstablished,
            coordinator.view_changed,
            progress.view_changed,
            disk.view_established,
            disk.keep_left_running,
            disk.keep_counted_off,
            notes.view_established,
            execution.view_established,
            fencing.view_established,
            membership.view_established,
            membership.device.view_established,
            watchdog.view_established,
            waits.view_established,
            self._restarts.view_established,
            answering.withdrawals.view_established,
            answering.view_established,
            leaving.view_established,
            self._disarming.follow,
        )
        subscribe(happened.ViewOpened, leaving.view_opened, vote.view_opened)
        # The disk
        subscribe(happened.StateTaken, disk.state_taken, self._disarming.follow)
        subscribe(happened.EpochRaised, disk.epoch_raised, disk.keep_left_running)
        subscribe(happened.DurabilityMoved, answering.durability_moved, self._disarming.follow)
        # Plans and their actions
        subscribe(
            happened.PlanBegan,
            notes.plan_began,
            fencing.plan_began,
            progress.plan_began,
            coordinator.plan_began,
            leaving.plan_began,
            answering.withdrawals.plan_began,
            execution.plan_began,
            execution.cancel_forgotten_monitors,
        )
        subscribe(
            happened.PlanEnded,
            notes.plan_ended,
            progress.plan_ended,
            execution.plan_ended,
            execution.cancel_forgotten_monitors,
        )
        subscribe(
            happened.FlightBegan,
            disk.keep_remote_records,
            watchdog.flight_began,
            fencing.flight_began,
            execution.flight_began,
            progress.flight_began,
        )
        subscribe(happened.FlightsHalted, execution.flights_halted)
        subscribe(happened.BatchApplied, execution.batch_applied, disk.keep_remote_records)
        subscribe(happened.ResourceReported, notes.resource_reported, progress.resource_reported)
        subscribe(happened.InterlockRefused, notes.interlock_refused, coordinator.interlock_refused)
        subscribe(happened.RecordReleased, notes.record_released, execution.record_released)
        subscribe(happened.FencingCleared, notes.fencing_cleared)
        subscribe(happened.FencingTooEarly, waits.fencing_too_early)
        subscribe(
            happened.FencingEnded, notes.fencing_ended, disk.keep_left_running, vote.fencing_ended
        )
        # Nodes and requests
        subscribe(
            happened.NodeChanged, disk.keep_counted_off, notes.node_changed, leaving.node_changed
        )
        subscribe(
            happened.RemoteChanged,
            notes.remote_changed,
            execution.remote_changed,
            disk.keep_left_running,
        )
        subscribe(happened.ShutdownReached, leaving.shutdown_reached)
        subscribe(happened.NodeLeft, disk.keep_left_running, leaving.node_left)
        subscribe(happened.AttributeChanged, notes.attribute_changed, progress.attribute_changed)
        subscribe(happened.AttributesSettle, coordinator.attributes_settle)
        subscribe(happened.RequestApplied, disk.keep_left_running, answering.request_applied)
        subscribe(happened.Refused, notes.refused, self._refused, self._mixed.refused)
        subscribe(happened.Garbled, notes.garbled)
        # Heartbeats and digests
        subscribe(happened.PingHeard, membership.ping_heard, watchdog.ping_heard)
        subscribe(
            happened.PongHeard,
            membership.pong_heard,
            membership.device.pong_heard,
            watchdog.pong_heard,
            leaving.pong_heard,
        )
        subscribe(happened.DigestDue, membership.digest_due)
        subscribe(happened.DigestHeard, self._digest_heard)

    def _refused(self, happening: happened.Refused) -> None:
        """Tell the components that the log has refused one of this member's entries.

        An entry that only missed its view is not reported: its sender sends it again in the next
        view, if it is still needed.
        """
        is_ours = happening.sender == self._membership.corosync.address
        if is_ours and happening.code != "view-moved":
            self._coordinator.refused(happening)
            self._execution.refused(happening)
            self._answering.refused(happening)

    def _digest_heard(self, happening: happened.DigestHeard) -> None:
        """Compare another member's state digest, and restart if ours is not the most common."""
        if self._membership.has_diverged(happening):
            text = "this node's cluster state differs from that of the other nodes"
            self._outlet.note("error", "state-differs", text)
            self._leaving.leave("restarting because the cluster state differs", exit_status=1)
