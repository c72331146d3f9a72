"""Apply delivered entries to the state, and take each view from its Hellos to its opening.

This is the entry point of the deterministic half. Whether an entry is accepted depends only on the
entries before it, and never on a local callback (DESIGN 3). So all members reach the same state.
Each entry is applied in a transaction: an exception rolls it back, and it counts as refused.

`Log` handles the entries that form a view itself, and passes the others to the `apply_*` modules. A
view goes through these states:

    forming --the last Hello, and all members are in sync--> established
    forming --the last Hello, and a member is out of sync--> transferring
    transferring --a contributor's Transfer, which the base waits for--> transferring
    transferring --the base's Transfer--> established
    established --it has quorum, awaits no node, and enough disks have its epoch--> opened
    any --the process group changes, or the Hellos disagree--> forming

Other entries are applied only while a view is established or opened. So the members' states cannot
change between the comparison of their Hellos and the state transfer.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.model.errors import check
from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.events import MemberAddress
from paceline.replica.log.ancestry import is_ancestor, is_blank
from paceline.replica.log.apply_activations import merge_activations
from paceline.replica.log.apply_nodes import (
    apply_departure,
    enter_view,
    find_electorate,
    note_guarded,
)
from paceline.replica.log.apply_plans import PlanApplier
from paceline.replica.log.apply_remotes import lose_holders, merge_remote_records
from paceline.replica.log.apply_requests import apply_request
from paceline.replica.log.cleared_failures import ClearedFailures
from paceline.replica.log.custody import merge_custody
from paceline.replica.log.descendants import find_contributors, find_descendant, follow_view
from paceline.replica.log.disarmed import WITH_DISARMED, set_disarmed
from paceline.replica.log.durability import (
    ERA,
    WITH_RISING_EPOCHS,
    Missing,
    forked_members,
    missing_for_safety,
    opening_epoch,
    pick_base,
)
from paceline.replica.log.entries import (
    ActivationReleased,
    AttributesSet,
    Changed,
    ConfirmedOff,
    Digest,
    Durable,
    Entry,
    EntryError,
    FailureDeclared,
    FenceReported,
    FenceWanted,
    FencingForgotten,
    GraceOver,
    Guarded,
    Halted,
    Hello,
    HistoryCleared,
    Left,
    Lineage,
    NodeForgotten,
    Ping,
    Planned,
    Pong,
    Rearmed,
    Results,
    SeenDeadline,
    Suspect,
    TicketSet,
    Transfer,
    ViewEntry,
    Vouched,
    decode_entry,
)
from paceline.replica.log.happenings import (
    CopiesAwaited,
    CopyDamaged,
    DigestDue,
    DigestHeard,
    DurabilityMoved,
    EpochRaised,
    FoundStale,
    FoundTooOld,
    Garbled,
    Happening,
    HelloWanted,
    MemberDropped,
    PingHeard,
    PongHeard,
    Refused,
    StateTaken,
    TransferWanted,
    ViewClosed,
    ViewEstablished,
    ViewOpened,
)
from paceline.replica.log.journal_records import DurableState, durable_state
from paceline.replica.log.old_members import can_keep_out, find_too_old
from paceline.replica.log.tables import (
    Photograph,
    Presence,
    State,
    decode_photograph,
    encode_photograph,
)
from paceline.replica.log.views import (
    Hellos,
    Proposal,
    View,
    configured_nodes,
    votes_of,
)
from paceline.replica.steps import Steps, run_through

DIGEST_EVERY = 1000
"""The number of entries between two comparisons of the members' digests (DESIGN 2)."""


class Log:
    """One member's copy of the state, view and plan. Only Corosync's deliveries change them."""

    def __init__(self, state: State, node_id: NodeId) -> None:
        """Start without a view.

        `node_id` never affects how an entry of a view changes the state. It decides this member's
        part in a state transfer, whether it is excluded from a view, and which happenings it gets.
        """
        self.state = state
        self.node_id = node_id
        self.hellos = Hellos()
        self.view: View | None = None
        """The established view. Set by `_establish`, and cleared by `_close`."""
        self.refused_view: str | None = None
        """The id of the view that has members which are too old. Cleared by `_close`."""
        self.plans = PlanApplier(state)
        self.durable: dict[NodeId, Durable] = {}
        """Each member's latest `Durable` entry. Cleared when the next view is established."""
        self.last_entry = ""
        """The class name of the last delivered entry, for metrics."""
        self.last_cleanup: HistoryCleared | None = None
        """The last accepted cleanup, for `paceline history`. No decision depends on it."""
        self.cleared_failures = ClearedFailures(state)
        self._awaited: tuple[NodeName, ...] = ()
        """The absent nodes that keep a view from being established. Set by `_report_awaited`, and
        cleared when the process group changes or a view is established."""
        self._forming: Proposal | None = None
        """The proposal that waits for its state transfer. Set by `_try_to_establish`, and cleared
        by `_establish` and `_close`, as are `_snapshot_sender` and `_out_of_sync`."""
        self._snapshot_sender: NodeId | None = None
        """The member whose `Transfer` is expected next: a contributor, or the base."""
        self._contributed: tuple[bytes, ...] = ()
        """The snapshots that the contributors of the forming view have sent so far (`descendants`).
        Cleared by `_close`, and by the base's `Transfer`."""
        self._out_of_sync: tuple[NodeId, ...] = ()
        """The members of the forming view whose state differs from the base's."""
        self._previous_hellos: tuple[Hello, ...] = ()
        """The Hellos of the last established view, for `_is_continuing`. Cleared when the process
        group changes or an excluded member returns."""
        self._has_started_over = False
        """Set by `_start_over`, and cleared by the next view or change of the process group."""
        self._happened: list[Happening] = []
        """The happenings of the delivery that is being handled."""

    # Deliveries

    def group_changed(self, members: tuple[MemberAddress, ...]) -> tuple[Happening, ...]:
        """Close the view because the process group has changed, and start collecting Hellos."""
        self._happened = []
        self.hellos.begin(members)
        self._previous_hellos, self._awaited, self._has_started_over = (), (), False
        self._close()
        return tuple(self._happened)

    def deliver(self, sender: MemberAddress, payload: bytes) -> tuple[Happening, ...]:
        """Apply one delivered entry, and return its happenings."""
        return run_through(self.deliver_in_steps(sender, payload))

    def deliver_in_steps(
        self, sender: MemberAddress, payload: bytes
    ) -> Steps[tuple[Happening, ...]]:
        """Like `deliver`, but in steps. The state must not be read until the last step is done."""
        self._happened = []
        entry = decode_entry(payload)
        self.last_entry = type(entry).__name__
        if isinstance(entry, EntryError):
            self._happened.append(Garbled(sender=sender, error=entry))
        else:
            yield from self._apply_atomically(sender, entry)
        return tuple(self._happened)

    def _apply_atomically(self, sender: MemberAddress, entry: Entry) -> Steps[None]:
        """Apply an entry completely, or roll it back and refuse it.

        A bug raises the same exception on every member, so all of them refuse the entry. A lack of
        memory or an OS error is local, and must end this daemon instead: its state would differ. If
        the entry was one that forms a view, the view is closed too, because the fields of this
        class are not rolled back.
        """
        undo = self.state.undo
        undo.begin()
        try:
            yield from self._apply(sender, entry)
        except (MemoryError, OSError):
            raise
        except Exception as problem:
            undo.roll_back()
            self._happened = []
            detail = f"{type(problem).__name__}: {problem}"
            if isinstance(entry, Hello | Suspect | Vouched | Transfer):
                self._close()
                error = EntryError(code="internal", detail=f"{type(entry).__name__}: {detail}")
                self._happened.append(Garbled(sender=sender, error=error))
            else:
                self._refuse(sender, entry, "internal", detail)
        else:
            undo.commit()
            self.cleared_failures.forget_known()
            self.plans.free_some()

    def _apply(self, sender: MemberAddress, entry: Entry) -> Steps[None]:
        """Handle an entry that forms a view. Accept any other only in the view that it names."""
        if isinstance(entry, Hello):
            is_back = self.hellos.is_excluded(sender)
            is_taken = self.hellos.take(sender, entry)
            if is_taken and is_back:
                self.hellos.begin(self.hellos.members)
                self._start_over()
            elif is_taken:
                self._try_to_establish()
        elif isinstance(entry, Suspect):
            if self.hellos.suspect(sender, entry):
                self._happened.append(MemberDropped(address=entry.target))
                self._try_to_establish()
        elif isinstance(entry, Vouched):
            if self.hellos.vouch(sender, entry):
                self._try_to_establish()
        elif isinstance(entry, Transfer):
            self._take_transfer(sender, entry)
        elif self.view is None or entry.view != self.view.id:
            self._refuse(sender, entry, "view-moved")
        elif sender not in self.view.proposal.members:
            self._refuse(sender, entry, "not-in-view")
        else:
            self.state.update_core(position=self.state.core.value.position + 1)
            yield from self._apply_in_view(self.view, sender, entry)

    def _apply_in_view(self, view: View, sender: MemberAddress, entry: ViewEntry) -> Steps[None]:
        """Pass an entry of the established view to its handler, and report what must follow.

        That may be a write to the journal, the opening of the view, or a comparison of digests.
        """
        before, configuration = self.state.core.value, self.state.configuration.value
        hello = self.hellos.find_hello(sender)
        node = hello.node if hello is not None else NodeName("")
        match entry:
            case Planned():
                code = yield from self.plans.begin_plan(view, node, entry)
            case Halted() | Results() | FenceReported() | SeenDeadline():
                code = yield from self.plans.apply(view, node, entry)
            case Left() | GraceOver():
                code = apply_departure(self.state, view, node, entry, self._happened)
                if isinstance(entry, Left) and not code:
                    set_disarmed(self.state, view, {*self.state.disarmed.value, *entry.disarms})
            case Rearmed():
                set_disarmed(self.state, view, {*self.state.disarmed.value} - {node})
                code = ""
            case Durable():
                self.durable[sender.node_id] = entry
                self._happened.append(DurabilityMoved())
                code = ""
            case Guarded():
                note_guarded(self.state, entry)
                code = ""
            case Digest():
                self._happened.append(
                    DigestHeard(sender=sender, position=entry.position, digest=entry.digest)
                )
                code = ""
            case Ping():
                if entry.wants_answer:
                    self._happened.append(PingHeard(sender=sender, nonce=entry.nonce))
                code = ""
            case Pong():
                if entry.to == self.node_id:
                    self._happened.append(PongHeard(sender=sender, nonce=entry.nonce))
                code = ""
            case Transfer():
                code = "unexpected"
            case FenceWanted():
                code = self.plans.apply_fence_wanted(view, entry)
            case (
                Changed()
                | AttributesSet()
                | HistoryCleared()
                | FailureDeclared()
                | TicketSet()
                | FencingForgotten()
                | NodeForgotten()
                | ActivationReleased()
                | ConfirmedOff()
            ):
                if isinstance(entry, HistoryCleared):
                    self.cleared_failures.note_failed()
                code = apply_request(self.state, view, entry, self._happened)
                if isinstance(entry, HistoryCleared) and not code:
                    self.last_cleanup = entry
        self._happened.extend(self.plans.take_happenings())
        after = self.state.core.value
        if (after.lineage.number, after.lineage.forced) != (
            before.lineage.number,
            before.lineage.forced,
        ):
            self._happened.append(StateTaken())
        elif after.electorate != before.electorate:
            self._happened.append(EpochRaised())
        self._open_if_promised(view)
        lineage = self.state.core.value.lineage
        check(lineage >= before.lineage, "the lineage does not go back within a view")
        check(
            after.lineage != before.lineage or self.state.configuration.value is configuration,
            "a change of the configuration moves the lineage, so that it is written",
        )
        if code:
            self._refuse(sender, entry, code)
        position = self.state.core.value.position
        if position % DIGEST_EVERY == 0:
            self._happened.append(DigestDue(position=position, digest=self.state.digest()))

    def _refuse(self, sender: MemberAddress, entry: ViewEntry, code: str, detail: str = "") -> None:
        self._happened.append(Refused(sender=sender, entry=entry, code=code, detail=detail))

    def own_view(self, node: NodeName) -> View | None:
        """Return the established view, if this node is in it."""
        return self.view if self.view is not None and node in self.view.nodes else None

    # Epochs

    @property
    def is_open(self) -> bool:
        """Whether the view is opened, so that changes in it can be acknowledged."""
        view = self.view
        return view is not None and self.state.core.value.lineage.epoch_id == view.id

    @property
    def awaited(self) -> tuple[NodeName, ...]:
        """The absent nodes with possibly newer journals, for which no view is formed or opened."""
        if self.view is None:
            return self._awaited
        ids = self.view.awaited_of(self.state.core.value.electorate)
        return tuple(row.name for row in self.state.nodes.values() if row.node_id in ids)

    def promised(self) -> tuple[NodeId, ...]:
        """Return the members that have reported this view's epoch as promised on their disks."""
        epoch = self.state.core.value.promised
        return tuple(n for n, report in sorted(self.durable.items()) if report.promised >= epoch)

    def up_to_date(self) -> tuple[NodeId, ...]:
        """Return the members that have reported the whole durable state as on their disks."""
        lineage = self.state.core.value.lineage
        reports = sorted(self.durable.items()) if self.view is not None else ()
        return tuple(node_id for node_id, report in reports if report.lineage >= lineage)

    @property
    def is_safe(self) -> bool:
        """Whether the durable state is acknowledged, so that every later view continues from it."""
        view = self.view
        return view is not None and self.is_open and self.missing(view, self.up_to_date()).is_safe

    def behind(self) -> tuple[NodeName, ...]:
        """Return the nodes whose disks may lack a part of the configuration, sorted by name.

        A node that has left or is off is not listed, because it gets the state before it takes part
        again. The result is empty without quorum or while nodes are awaited, because no change is
        acknowledged then.
        """
        view = self.view
        if self.awaited or (view is not None and not view.is_quorate):
            return ()
        up_to_date = self.up_to_date()
        return tuple(
            row.name
            for row in self.state.nodes.values()
            if row.node_id not in up_to_date and row.presence not in (Presence.LEFT, Presence.OFF)
        )

    def missing(self, view: View, durable: Sequence[NodeId]) -> Missing:
        """Return what is still needed to acknowledge something that the nodes `durable` have.

        An awaited node is missing even after its fencing, because its journal may still win.
        """
        missing = missing_for_safety(
            durable=durable,
            synced=[hello.node_id for hello in view.proposal.hellos],
            votes=votes_of(view.proposal.hellos),
            nodes=self.state.nodes.values(),
        )
        absent = tuple(dict.fromkeys((*missing.absent, *self.awaited)))
        return Missing(writing=missing.writing, absent=absent)

    def _open_if_promised(self, view: View) -> None:
        """Open the view if it has quorum, awaits no node, and enough disks promise its epoch.

        The lineage moves to that epoch, which makes all earlier changes a part of it. This is like
        the first entry that a Raft leader commits in its term. The members become the new
        electorate.
        """
        if not view.is_quorate or self.is_open:
            return
        if not self.missing(view, self.promised()).is_safe:
            return
        core = self.state.core.value
        may_lag = not view.proposal.is_majority
        epoch = opening_epoch(core.lineage, core.promised) if may_lag else core.promised
        self.state.update_core(
            lineage=Lineage(epoch=epoch, number=core.lineage.number, epoch_id=view.id),
            electorate=find_electorate(self.state, view),
            voters=tuple(node_id for node_id, _ in votes_of(view.proposal.hellos)),
        )
        self._happened.append(EpochRaised())
        self._happened.append(ViewOpened(view=view))

    # Views

    def _close(self) -> None:
        """End the established or forming view, and halt its plan."""
        if self.view is not None:
            self._happened.append(ViewClosed())
        self.view = self.refused_view = self._forming = None
        self._snapshot_sender, self._contributed = None, ()
        self._out_of_sync = ()
        self.plans.end_view()

    def _start_over(self) -> None:
        """Have all members send a new Hello, because one that was excluded is back.

        The others have applied entries since their last one. The view is closed first, so that no
        state changes any more.
        """
        self._previous_hellos, self._has_started_over = (), True
        self._close()
        self.hellos.forget()
        self._happened.append(HelloWanted())

    def _try_to_establish(self) -> None:
        """Act on the present Hellos: keep the view, close it, or begin the next one.

        The next view is established at once if all members have the same state. Otherwise it waits
        for a state transfer.
        """
        self._happened += [FoundStale(node=x, by=by) for x, by in self.hellos.find_stale().items()]
        proposal = self.hellos.find_proposal()
        if proposal is not None and (too_old := find_too_old(proposal.hellos)):
            self._close()
            self.refused_view, is_kept_out = proposal.view, can_keep_out(proposal.hellos, too_old)
            self._happened.append(FoundTooOld(hellos=too_old, can_keep_out=is_kept_out))
            return
        if proposal is not None and self.hellos.has_readmitted(proposal):
            self._start_over()
            return
        if proposal is None or all(m.node_id != self.node_id for m in proposal.members):
            self._close()
            return
        if not proposal.may_be_established:
            self._close()
            self._report_awaited(proposal)
            return
        if self.view is not None and self.view.proposal.fits(proposal):
            return
        if (
            self._forming is not None
            and self._forming.fits(proposal)
            and self._has_same_states(self._forming, proposal)
        ):
            # A member has repeated its Hello during the transfer. The transfer stays valid, but the
            # newest Hellos have the members' present owned state.
            self._forming = replace(self._forming, hellos=proposal.hellos)
            return
        self._close()
        self._forming = proposal
        base = pick_base(proposal.hellos)
        self._out_of_sync = self._find_out_of_sync(proposal, base)
        for hello in proposal.hellos:
            if hello.is_damaged:
                self._happened.append(CopyDamaged(node=hello.node, lineage=hello.lineage))
        if not self._out_of_sync:
            self._establish(proposal, was_replaced=False)
            return
        self._await_snapshot(proposal)

    def _find_out_of_sync(self, proposal: Proposal, base: Hello) -> tuple[NodeId, ...]:
        """Return the members whose lineage, position or digest may differ from the base's.

        After `_start_over`, equal Hellos prove nothing: they may have been sent before the view
        that the returning member has missed. If any differ, the base's is from after that.
        """
        if self._is_continuing(proposal):
            return ()
        others = [hello for hello in proposal.hellos if hello.node_id != base.node_id]
        wanted = (base.lineage, base.position, base.digest)
        differing = [x for x in others if (x.lineage, x.position, x.digest) != wanted]
        if self._has_started_over:
            differing = differing or others
        return tuple(hello.node_id for hello in differing)

    def _await_snapshot(self, forming: Proposal) -> None:
        """Expect the next contributor's `Transfer`, or the base's. Send it if it is ours."""
        base = pick_base(forming.hellos)
        sender = (*find_contributors(forming.hellos, base)[len(self._contributed) :], base)[0]
        self._snapshot_sender = sender.node_id
        if sender.node_id == self.node_id:
            self._happened.append(
                TransferWanted(
                    view=forming.view,
                    state=encode_photograph(self.state.photograph()),
                    contributed=self._contributed if sender is base else (),
                    has_descendant=find_descendant(forming.hellos, base) is not None,
                )
            )

    def _is_continuing(self, proposal: Proposal) -> bool:
        """Return whether the process group has stayed the same for all members since the last view.

        Then only the ring or quorum has changed, or a member was excluded. The members have applied
        the same entries, and need no transfer. Corosync can tell a single member that the others
        left and came back, so each Hello counts the group changes that its sender has seen.
        """
        previous = {hello.node_id: hello.group_changes for hello in self._previous_hellos}
        return all(previous.get(h.node_id) == h.group_changes for h in proposal.hellos)

    def _report_awaited(self, proposal: Proposal) -> None:
        """Store the names of the nodes that the proposal awaits, and report any change."""
        known = dict(configured_nodes(proposal.hellos))
        awaited = tuple(known.get(n, NodeName(f"node {n}")) for n in proposal.awaited)
        if awaited != self._awaited:
            self._awaited = awaited
            self._happened.append(CopiesAwaited(nodes=awaited))

    def _has_same_states(self, left: Proposal, right: Proposal) -> bool:
        """Return whether each member reports the same state in both proposals."""
        return [(h.lineage, h.position, h.digest) for h in left.hellos] == [
            (h.lineage, h.position, h.digest) for h in right.hellos
        ]

    def _take_transfer(self, sender: MemberAddress, entry: Transfer) -> None:
        """Apply the expected `Transfer`.

        A contributor's snapshot is only passed to the base, which then sends its own. The base's
        snapshot replaces the state of each member that is out of sync, and establishes the view.
        After a contribution it replaces the state of all members, because none has the result yet.
        """
        forming = self._forming
        if forming is None or entry.view != forming.view or sender.node_id != self._snapshot_sender:
            self._refuse(sender, entry, "view-moved")
            return
        base = pick_base(forming.hellos)
        if sender.node_id != base.node_id:
            self._contributed += (entry.state,)
            self._await_snapshot(forming)
            return
        superseded: DurableState | None = None
        why = ""
        is_out_of_sync = bool(self._contributed) or self.node_id in self._out_of_sync
        self._contributed = ()
        if is_out_of_sync:
            snapshot = decode_photograph(entry.state)
            if self._loses_changes(forming, snapshot):
                superseded = durable_state(self.state)
                why = (
                    f"the configuration of {base.node} ({_describe(base.lineage)}) "
                    "replaces this node's"
                )
            self.state.adopt(snapshot)
        self._establish(
            forming, was_replaced=is_out_of_sync, superseded=superseded, why_superseded=why
        )

    def _loses_changes(self, forming: Proposal, base: Photograph) -> bool:
        """Return whether this member's configuration has changes that the snapshot may lack.

        The ancestry decides if it reaches back far enough. Otherwise the lineages are compared.
        """
        version = self.state.core.value.version
        if version == base.core.version or is_blank(version, self.state.ancestry.value):
            return False
        is_contained = is_ancestor(version, base.ancestry)
        if is_contained is not None:
            return not is_contained
        forked = forked_members(forming.hellos, pick_base(forming.hellos))
        return any(hello.node_id == self.node_id for hello in forked)

    def _establish(
        self,
        proposal: Proposal,
        *,
        was_replaced: bool,
        superseded: DurableState | None = None,
        why_superseded: str = "",
    ) -> None:
        """Establish a view whose members now have the same state, and request its first plan.

        With quorum, the view promises an epoch above all that its members have promised, and they
        join the electorate. A minority that relies on an administrator's confirmation skips an era
        as well. Then the nodes' states are updated, and what each member has reported about itself
        is merged in.
        """
        state = self.state
        core = state.core.value
        coordinator = min(proposal.hellos, key=lambda hello: (hello.level, hello.node_id))
        is_continuing = self._is_continuing(proposal)
        promised = max(max(h.promised, h.lineage.epoch) for h in proposal.hellos)
        if is_continuing or coordinator.level >= WITH_RISING_EPOCHS:
            # Some Hellos may be from before the last view, and so lack its epoch.
            promised = max(promised, core.promised)
        electorate = core.electorate
        if proposal.is_quorate:
            promised += 1
            if proposal.is_vouched and not proposal.is_majority:
                promised += ERA
            members = {hello.node_id for hello in proposal.hellos}
            electorate = tuple(sorted(members.union(electorate)))
        state.update_core(
            promised=promised,
            electorate=electorate,
            # Results are ordered by position, so continue above every member's position.
            position=max(core.position, *(hello.position for hello in proposal.hellos)) + 1,
            time_ms=max(core.time_ms, coordinator.time_ms),
            level=min(hello.level for hello in proposal.hellos),
            was_quorate=proposal.is_quorate,
            cluster_name=next(
                (h.cluster_name for h in proposal.hellos if h.cluster_name), core.cluster_name
            ),
        )
        if state.core.value.level < WITH_DISARMED:
            state.disarmed.value = ()
        in_sync = [
            hello.node for hello in proposal.hellos if hello.node_id not in self._out_of_sync
        ]
        me = next(hello.node for hello in proposal.hellos if hello.node_id == self.node_id)
        own_row, own_history = state.nodes.get(me), state.history.get(me)
        own_rows = own_history.values() if own_history is not None else ()
        self._happened.extend(lose_holders(state, in_sync))
        self._happened.extend(enter_view(state, proposal, is_continuing=is_continuing))
        follow_view(state, proposal)
        if not is_continuing:
            merge_activations(state, proposal.hellos)
            merge_remote_records(state, proposal.hellos)
            merge_custody(state, proposal)
        self.view = View(
            proposal=proposal,
            coordinator=coordinator.node,
            nodes=tuple(sorted(hello.node for hello in proposal.hellos)),
            position=state.core.value.position,
        )
        self._forming, self._snapshot_sender, self._out_of_sync = None, None, ()
        self._previous_hellos, self._has_started_over = proposal.hellos, False
        self.durable, self._awaited = {}, ()
        self.plans.begin_view(self.view)
        state.want_plan("a new view")
        self._happened.append(
            ViewEstablished(
                view=self.view,
                was_replaced=was_replaced,
                own_row_before=own_row,
                own_history_before=own_rows,
                superseded=superseded,
                why_superseded=why_superseded,
            )
        )
        if self.awaited:
            self._happened.append(CopiesAwaited(nodes=self.awaited))

    def holding_up(self, me: MemberAddress) -> tuple[MemberAddress, ...]:
        """Return the members that keep the next view from being established."""
        if self._snapshot_sender is not None:
            return tuple(
                m for m in self.hellos.members if m.node_id == self._snapshot_sender and m != me
            )
        return self.hellos.holding_up(me)


def _describe(lineage: Lineage) -> str:
    return f"epoch {lineage.epoch}, number {lineage.number}"
