"""This member's disk: the journal's writes, cib.xml, and how much this boot's copy is worth."""

from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeName
from paceline.replica.effects import KeepCib, KeepStanding, WriteCib
from paceline.replica.events import JournalFailed, JournalWritten
from paceline.replica.identity import Stored
from paceline.replica.log.entries import Durable
from paceline.replica.log.happenings import EpochRaised, Happening, StateTaken, ViewEstablished
from paceline.replica.log.journal_records import (
    DurableState,
    LeftRunning,
    durable_state,
    find_left_on_remotes,
    find_left_running,
)
from paceline.replica.log.log import Log
from paceline.replica.log.views import configured_nodes
from paceline.replica.member.journal import RETRY_MS, JournalKeeper
from paceline.replica.member.left_running import uses_sbd
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.recovery import Recovered
from paceline.replica.member.remote_addresses import RemoteAddresses
from paceline.replica.member.settings import SettingsReader


class Disk:
    """What must be on this member's disk, and what is."""

    def __init__(
        self,
        node: NodeName,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        stored: Stored,
        recovered: Recovered,
    ) -> None:
        """Begin with what the disk held."""
        self._node = node
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._format = settings.read().format
        self._recovered = recovered
        self._removed: set[NodeName] = set()
        self._addresses = RemoteAddresses(log.state)
        self._witness_of: tuple[NodeName, ...] = ()
        found = recovered.state
        self._has_left = found is not None and found.has_left
        self._left_running = (found.left_running, found.left_on_remotes) if found else ((), ())
        has_journal = recovered.state is not None and not recovered.is_from_cib
        self.journal = JournalKeeper(is_empty=not has_journal, superseded=recovered.superseded)
        if recovered.is_journal_stale:
            self.journal.force_checkpoint()
        self._standing = KeepStanding(
            is_current=stored.was_current and has_journal, promised=stored.promised
        )
        self._retry = Timer(name="journal", owner=self._write_again)

    @property
    def is_copy_damaged(self) -> bool:
        """Say whether this copy may lack what it had confirmed."""
        return self._recovered.is_damaged and self.journal.on_disk is None

    @property
    def is_copy_current(self) -> bool:
        """Say whether this boot took part in an opened view, and nobody left it behind since."""
        return self._standing.is_current

    @property
    def unshared_remote_records(self) -> tuple[Activation, ...]:
        """The records of remote nodes that a member with a newer copy may never have seen."""
        return self._left_running[1] if self._may_be_outdated() else ()

    def _may_be_outdated(self) -> bool:
        """Say whether this node has had quorum with a copy that may still lose to an absent one."""
        core, view = self._log.state.core.value, self._log.view
        return core.promised > core.lineage.epoch and not (view and view.proposal.is_majority)

    def has_left_running(self, boot_id: str) -> bool:
        """Say whether this node left with resources running earlier in this boot."""
        found = self._recovered.state.left_running if self._recovered.state is not None else ()
        own = (record for left in found if left.node == self._node for record in left.records)
        return any(record.boot_id == boot_id for record in own)

    @property
    def may_start_alone(self) -> bool:
        """Say whether this copy is good enough to fence absent nodes and serve (ADR 0010).

        With sbd or watchdogs it is not if it saw the others go on: one of them may have left
        resources running since, and would only seem to be fenced.
        """
        found = self._recovered.state
        if self.is_copy_damaged or found is None or not found.voters:
            return False
        has_seen_others = self._has_left or found.left_running or len(self._log.state.watchdogs)
        if self._log.node_id in found.electorate and not has_seen_others:
            return True
        return not (self._settings.read().watchdog_timeout_ms or uses_sbd(self._settings))

    def begin(self) -> None:
        """The first event came: say what was found, and write it for people."""
        if self._recovered.is_damaged:
            text = f"the journal was damaged: {self._recovered.detail}"
            self._outlet.note("error", "journal-damaged", text)
        if self._recovered.is_from_cib:
            version = self._log.state.core.value.version
            text = (
                f"the journal is empty: using cib.xml (version {version}) instead, unless another "
                "node has a newer copy; it does not include tickets"
            )
            self._outlet.note("error", "cib-taken", text)
        self._write_cib()

    # What the disk says

    def written(self, event: JournalWritten) -> None:
        """Our disk has more: the others may be waiting for that."""
        state, view = self.journal.written(event.sequence), self._log.view
        if state is None or view is None or not view.is_quorate:
            return
        if state.promised == self._log.state.core.value.promised:
            self._outlet.send(Durable(view=view.id, lineage=state.lineage, promised=state.promised))

    def failed(self, event: JournalFailed) -> None:
        """The disk refused: it is tried again."""
        self._outlet.note("error", "journal-failed", f"cannot write the journal: {event.error}")
        self._outlet.set_timer(self._retry, RETRY_MS)

    def _write_again(self) -> None:
        again = self.journal.write_again()
        if again is not None:
            self._outlet.emit(again)

    # What it must have

    def view_established(self, happening: ViewEstablished) -> None:
        """Bring the disk to what the view begins with: the base's state, or the new epoch."""
        self._follow_format()
        durable = self._durable()
        lost = happening.superseded
        if lost is not None:
            text = f"{happening.why_superseded}; version {lost.version} was saved but is not used"
            self._outlet.note("error", "copy-superseded", text)
            winner = durable.configuration if durable.tickets == lost.tickets else b""
            self._outlet.emit(
                KeepCib(configuration=lost.configuration, version=lost.version, winner=winner)
            )
        if happening.was_replaced:
            why = happening.why_superseded
            self._outlet.emit(self.journal.write_state(durable, lost, why))
            self._write_cib()
        elif happening.view.is_quorate:
            self._outlet.emit(self.journal.write_epoch(durable, happening.view.nodes))

    def state_taken(self, _: StateTaken) -> None:
        """The durable part of the state changed."""
        self._follow_format()
        self._left_running = self._find_left_running()
        self._outlet.emit(self.journal.write_state(self._durable()))
        self._write_cib()

    def epoch_raised(self, _: EpochRaised) -> None:
        """How far the copy is has moved, its content has not."""
        view = self._log.view
        nodes = view.nodes if view is not None else ()
        self._outlet.emit(self.journal.write_epoch(self._durable(), nodes))

    def prepare_to_leave(self, witness_of: tuple[NodeName, ...]) -> None:
        """Write that this node leaves, with the records of these members (`Left.witness_of`)."""
        self._witness_of, self._has_left = witness_of, True
        self._left_running = self._find_left_running()
        self._outlet.emit(self.journal.write_state(self._durable()))

    def keep_left_running(self, _: Happening) -> None:
        """Write the state again if the records of members that left are not the written ones."""
        left_running = self._find_left_running()
        if left_running != self._left_running:
            self._left_running = left_running
            self._outlet.emit(self.journal.write_state(self._durable()))

    def keep_remote_records(self, happening: Happening) -> None:
        """Follow each start and stop on remote nodes, while their addresses may be outdated."""
        if len(self._log.state.remotes) and self._may_be_outdated():
            self.keep_left_running(happening)

    def _find_left_running(self) -> tuple[tuple[LeftRunning, ...], tuple[Activation, ...]]:
        state, view, settings = self._log.state, self._log.view, self._settings.read()
        if view is not None and (listed := dict(configured_nodes(view.proposal.hellos))):
            self._removed = {
                row.name
                for row in state.nodes.values()
                if row.node_id not in listed and row.name not in view.nodes
            }
        removed = self._removed if settings.is_fencing_on else ()
        also_of = {*self._witness_of, *removed, *self._addresses.find_readdressed()}
        if self._may_be_outdated():
            also_of |= self._addresses.find_reached()
        return find_left_running(state, also_of=also_of), find_left_on_remotes(
            state, also_of=also_of
        )

    def _durable(self) -> DurableState:
        durable = durable_state(self._log.state)
        on_members, on_remotes = self._left_running
        return replace(
            durable, left_running=on_members, left_on_remotes=on_remotes, has_left=self._has_left
        )

    def _follow_format(self) -> None:
        """Begin the journal anew with another format: no record of the one before stays in it."""
        allowed = self._settings.read().format
        if allowed != self._format:
            self._format = allowed
            self.journal.force_checkpoint()

    def _write_cib(self) -> None:
        state = self._log.state
        self._outlet.emit(
            WriteCib(configuration=state.configuration.value, version=state.core.value.version)
        )

    # What the copy is worth

    def mark_current(self) -> None:
        """This boot takes part in an opened view: its copy is current, and as new as the disk."""
        on_disk = self.journal.on_disk
        promised = on_disk.promised if on_disk is not None else self._standing.promised
        self._keep(KeepStanding(is_current=True, promised=promised))
        if self._has_left:
            self._has_left = False
            self._outlet.emit(self.journal.write_state(self._durable()))

    def mark_not_current(self) -> None:
        """The others may go on without this node from here on."""
        self._keep(KeepStanding(is_current=False))

    def _keep(self, standing: KeepStanding) -> None:
        if standing != self._standing:
            self._standing = standing
            self._outlet.emit(standing)
