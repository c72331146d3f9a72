"""The replicated half: entries in their order go in, the same state comes out at every member.

No local word decides here (DESIGN 3): what is accepted follows from the entries alone. An exception
while one entry is applied takes that entry back whole and counts as refused, everywhere alike.

forming --last Hello, all in step--> established
forming --last Hello, somebody not in step--> transferring --base's Transfer--> established
transferring --a descendant's Transfer, which the base waits for--> transferring
established, quorate --no copy awaited, enough disks promised its epoch--> opened
any --group changed, or Hellos disagree--> forming
"""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.events import MemberAddress
from paceline.replica.log.ancestry import WITH_ANCESTRY, is_ancestor, is_blank
from paceline.replica.log.apply_activations import WITH_ACTIVATIONS, merge_activations
from paceline.replica.log.apply_attributes import drop_private_for_older_members
from paceline.replica.log.apply_nodes import apply_departure, enter_view, note_guarded
from paceline.replica.log.apply_plans import PlanApplier
from paceline.replica.log.apply_remotes import lose_holders, merge_remote_records
from paceline.replica.log.apply_requests import apply_request
from paceline.replica.log.cleared_failures import ClearedFailures
from paceline.replica.log.descendants import find_descendant, follow_view
from paceline.replica.log.durability import (
    ERA,
    WITH_ERAS,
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
from paceline.replica.log.tables import (
    Photograph,
    Presence,
    State,
    decode_photograph,
    encode_photograph,
)
from paceline.replica.log.unnotified import drop_unnotified_for_older_members
from paceline.replica.log.views import Hellos, Proposal, View, configured_nodes, votes_of
from paceline.replica.steps import Steps, run_through

DIGEST_EVERY = 1000
"""How many entries lie between two comparisons of the members' states (DESIGN 2)."""


class Log:
    """State, view and plan of one member, changed by delivered entries only."""

    def __init__(self, state: State, node_id: NodeId) -> None:
        """Begin without a view."""
        self.state = state
        self.node_id = node_id
        self.hellos = Hellos()
        self.view: View | None = None
        self.plans = PlanApplier(state)
        self.durable: dict[NodeId, Durable] = {}
        self.last_entry = ""
        """The kind of what was delivered last."""
        self.last_cleanup: HistoryCleared | None = None
        """For the history only. It is not replicated, and decides nothing."""
        self.cleared_failures = ClearedFailures(state)
        self._awaited: tuple[NodeName, ...] = ()
        self._forming: Proposal | None = None
        self._snapshot_sender: NodeId | None = None
        self._adopter: Hello | None = None
        """The base of the forming view, if it adopts a descendant's configuration."""
        self._out_of_sync: tuple[NodeId, ...] = ()
        self._previous_hellos: tuple[Hello, ...] = ()
        self._happened: list[Happening] = []

    # What comes in

    def group_changed(self, members: tuple[MemberAddress, ...]) -> tuple[Happening, ...]:
        """The group is another from here on: the view ends, Hellos begin anew."""
        self._happened = []
        self.hellos.begin(members)
        self._previous_hellos, self._awaited = (), ()
        self._close()
        return tuple(self._happened)

    def deliver(self, sender: MemberAddress, payload: bytes) -> tuple[Happening, ...]:
        """Apply one delivered entry."""
        return run_through(self.deliver_in_steps(sender, payload))

    def deliver_in_steps(
        self, sender: MemberAddress, payload: bytes
    ) -> Steps[tuple[Happening, ...]]:
        """Apply one delivered entry; the state is of one piece again after the last step."""
        self._happened = []
        entry = decode_entry(payload)
        self.last_entry = type(entry).__name__
        if isinstance(entry, EntryError):
            self._happened.append(Garbled(sender=sender, error=entry))
        else:
            yield from self._apply_atomically(sender, entry)
        return tuple(self._happened)

    def _apply_atomically(self, sender: MemberAddress, entry: Entry) -> Steps[None]:
        """The one border: an entry is applied as a whole or refused as a whole."""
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
        if isinstance(entry, Hello):
            is_back = self.hellos.is_excluded(sender)
            if self.hellos.take(sender, entry):
                self._take_hello(is_back=is_back)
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
        before = self.state.core.value
        hello = self.hellos.find_hello(sender)
        node = hello.node if hello is not None else NodeName("")
        match entry:
            case Planned():
                code = yield from self.plans.begin_plan(view, node, entry)
            case Halted() | Results() | FenceReported() | SeenDeadline():
                code = yield from self.plans.apply(view, node, entry)
            case Left() | GraceOver():
                code = apply_departure(self.state, view, node, entry, self._happened)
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
        """Say whether changes count in the epoch of an established view."""
        view = self.view
        return view is not None and self.state.core.value.lineage.epoch_id == view.id

    @property
    def awaited(self) -> tuple[NodeName, ...]:
        """The absent nodes whose copies may be newer: no view is established, or none opened."""
        if self.view is None:
            return self._awaited
        ids = self.view.awaited_of(self.state.core.value.electorate)
        return tuple(row.name for row in self.state.nodes.values() if row.node_id in ids)

    def promised(self) -> tuple[NodeId, ...]:
        """Return the members whose disks have promised this view's epoch."""
        epoch = self.state.core.value.promised
        return tuple(n for n, report in sorted(self.durable.items()) if report.promised >= epoch)

    def behind(self) -> tuple[NodeName, ...]:
        """Return the nodes whose disks may lack some of the configuration, in their order.

        Who left, or is off for certain, is none of them: it is told before it counts again. Without
        quorum, or while other copies are awaited, nothing is acknowledged that anybody could lack.
        """
        view = self.view
        if self.awaited or (view is not None and not view.is_quorate):
            return ()
        lineage = self.state.core.value.lineage
        reports = self.durable.items() if view is not None else ()
        up_to_date = {node_id for node_id, durable in reports if durable.lineage >= lineage}
        return tuple(
            row.name
            for row in self.state.nodes.values()
            if row.node_id not in up_to_date and row.presence not in (Presence.LEFT, Presence.OFF)
        )

    def missing(self, view: View, durable: Sequence[NodeId]) -> Missing:
        """Return what it takes that something on these disks is safe."""
        return missing_for_safety(
            durable=durable,
            synced=[hello.node_id for hello in view.proposal.hellos],
            votes=votes_of(view.proposal.hellos),
            nodes=self.state.nodes.values(),
        )

    def _open_if_promised(self, view: View) -> None:
        if not view.is_quorate or self.is_open or self.awaited:
            return
        if not self.missing(view, self.promised()).is_safe:
            return
        core = self.state.core.value
        may_lag = core.level >= WITH_ERAS and not view.proposal.is_majority
        epoch = opening_epoch(core.lineage, core.promised) if may_lag else core.promised
        self.state.update_core(
            lineage=Lineage(epoch=epoch, number=core.lineage.number, epoch_id=view.id),
            electorate=tuple(sorted(member.node_id for member in view.proposal.members)),
            voters=tuple(node_id for node_id, _ in votes_of(view.proposal.hellos)),
        )
        self._happened.append(EpochRaised())
        self._happened.append(ViewOpened(view=view))

    # Views

    def _close(self) -> None:
        if self.view is not None:
            self._happened.append(ViewClosed())
        self.view = None
        self._forming = None
        self._snapshot_sender = None
        self._out_of_sync = ()
        self.plans.end_view()

    def _take_hello(self, *, is_back: bool) -> None:
        """Consider what was said; who was left out and is back makes everybody say it anew.

        Their states are still from here on, so that the new Hellos tell what each really has.
        """
        if is_back:
            self._previous_hellos = ()
            self._close()
            self.hellos.begin(self.hellos.members)
            self._happened.append(HelloWanted())
            return
        self._try_to_establish()

    def _try_to_establish(self) -> None:
        proposal = self.hellos.find_proposal()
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
            # Said again while the state is on its way: what each has is as in its newest Hello.
            self._forming = replace(self._forming, hellos=proposal.hellos)
            return
        self._close()
        self._forming = proposal
        base = pick_base(proposal.hellos)
        self._out_of_sync = (
            () if self._is_continuing(proposal) else _find_out_of_sync(proposal, base)
        )
        for hello in proposal.hellos:
            if hello.is_damaged:
                self._happened.append(CopyDamaged(node=hello.node, lineage=hello.lineage))
        if not self._out_of_sync:
            self._establish(proposal, was_replaced=False)
            return
        descendant = find_descendant(proposal.hellos, base)
        self._adopter = base if descendant is not None else None
        self._await_snapshot(proposal, descendant or base)

    def _await_snapshot(self, forming: Proposal, sender: Hello, descendant: bytes = b"") -> None:
        self._snapshot_sender = sender.node_id
        if sender.node_id == self.node_id:
            state = encode_photograph(self.state.photograph())
            self._happened.append(
                TransferWanted(view=forming.view, state=state, descendant=descendant)
            )

    def _is_continuing(self, proposal: Proposal) -> bool:
        """Say whether the members only go on: nobody's group changed since the last view.

        Corosync may tell one member alone that the others went and came: it says so in its Hello.
        """
        previous = {hello.node_id: hello.group_changes for hello in self._previous_hellos}
        return all(previous.get(h.node_id) == h.group_changes for h in proposal.hellos)

    def _report_awaited(self, proposal: Proposal) -> None:
        known = dict(configured_nodes(proposal.hellos))
        awaited = tuple(known.get(n, NodeName(f"node {n}")) for n in proposal.awaited)
        if awaited != self._awaited:
            self._awaited = awaited
            self._happened.append(CopiesAwaited(nodes=awaited))

    def _has_same_states(self, left: Proposal, right: Proposal) -> bool:
        """Say whether the members' copies are as they were when the base was chosen."""
        return [(h.lineage, h.position, h.digest) for h in left.hellos] == [
            (h.lineage, h.position, h.digest) for h in right.hellos
        ]

    def _take_transfer(self, sender: MemberAddress, entry: Transfer) -> None:
        forming = self._forming
        if forming is None or entry.view != forming.view or sender.node_id != self._snapshot_sender:
            self._refuse(sender, entry, "view-moved")
            return
        if self._adopter is not None and sender.node_id != self._adopter.node_id:
            self._await_snapshot(forming, self._adopter, descendant=entry.state)
            return
        superseded: DurableState | None = None
        why = ""
        is_out_of_sync = self._adopter is not None or self.node_id in self._out_of_sync
        if is_out_of_sync:
            base, snapshot = pick_base(forming.hellos), decode_photograph(entry.state)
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
        """Say whether this member's configuration has changes that the base's may lack."""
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
        state = self.state
        core = state.core.value
        coordinator = min(proposal.hellos, key=lambda hello: (hello.level, hello.node_id))
        is_continuing = self._is_continuing(proposal)
        promised = max(max(h.promised, h.lineage.epoch) for h in proposal.hellos)
        if is_continuing:
            # Their Hellos are from before the last view, and know nothing of its epoch.
            promised = max(promised, core.promised)
        electorate = core.electorate
        if proposal.is_quorate:
            promised += 1
            has_eras = min(hello.level for hello in proposal.hellos) >= WITH_ERAS
            if has_eras and proposal.is_vouched and not proposal.is_majority:
                promised += ERA
            members = {hello.node_id for hello in proposal.hellos}
            electorate = tuple(sorted(members.union(electorate)))
        state.update_core(
            promised=promised,
            electorate=electorate,
            # Later than all that any member knows of: results are put in order by their positions.
            position=max(core.position, *(hello.position for hello in proposal.hellos)) + 1,
            time_ms=max(core.time_ms, coordinator.time_ms),
            level=min(hello.level for hello in proposal.hellos),
            was_quorate=proposal.is_quorate,
            cluster_name=next(
                (h.cluster_name for h in proposal.hellos if h.cluster_name), core.cluster_name
            ),
        )
        if state.core.value.level < WITH_ANCESTRY:
            state.ancestry.value = ()
        drop_private_for_older_members(state)
        drop_unnotified_for_older_members(state)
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
            had_activations = core.level >= WITH_ACTIVATIONS
            merge_activations(state, proposal.hellos, had_activations=had_activations)
            merge_remote_records(state, proposal.hellos)
        self.view = View(
            proposal=proposal,
            coordinator=coordinator.node,
            nodes=tuple(sorted(hello.node for hello in proposal.hellos)),
            position=state.core.value.position,
        )
        self._forming, self._snapshot_sender, self._out_of_sync = None, None, ()
        self._previous_hellos = proposal.hellos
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


def _find_out_of_sync(proposal: Proposal, base: Hello) -> tuple[NodeId, ...]:
    """Return who must take over the base's state."""
    return tuple(
        hello.node_id
        for hello in proposal.hellos
        if (hello.lineage, hello.position, hello.digest)
        != (base.lineage, base.position, base.digest)
    )


def _describe(lineage: Lineage) -> str:
    return f"epoch {lineage.epoch}, number {lineage.number}"
