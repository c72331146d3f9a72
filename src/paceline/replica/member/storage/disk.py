"""Keep this member's durable state on its disk, and report to the others what is there (DESIGN 5).

Three things are written:

- The journal holds the configuration, the tickets and the epochs. When a write is confirmed, this
  member sends `Durable`. The log counts those entries to open a view, and `answering` counts them
  to acknowledge a change. The journal also keeps the activation records that no probe would find
  after a restart of the cluster, such as those of a node that left with resources running.
- *cib.xml* is a copy of the configuration for administrators and tools. It is read only if the
  journal is empty (`recovery`).
- The standing, in /run, says whether the journal is current. It becomes so in an opened view. That
  ends with the boot, with a clean leave, or when the watchdog is fed without quorum
  (`fencing.watchdog`). Less than a majority needs such a member to continue without the absent
  nodes (`log.views`).

Every entry that promises something about this node's disk is sent with `send_when_written`.

This module decides when to write. `journal` turns the state into records.
"""

from msgspec.structs import replace

from paceline.cib.fencing.devices import unfencing_level
from paceline.model.activation import Activation
from paceline.model.errors import check
from paceline.model.identifiers import NodeName
from paceline.replica.effects import KeepCib, KeepStanding, WriteCib, WriteJournal
from paceline.replica.events import JournalFailed, JournalWritten
from paceline.replica.identity import Identity, Stored
from paceline.replica.log.entries import Durable, ViewEntry
from paceline.replica.log.happenings import EpochRaised, Happening, StateTaken, ViewEstablished
from paceline.replica.log.journal_records import (
    DurableState,
    LeftRunning,
    durable_state,
    find_left_on_remotes,
    find_left_running,
)
from paceline.replica.log.log import Log
from paceline.replica.log.stale_nodes import follow_counted_off
from paceline.replica.log.views import View, configured_nodes
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.remotes.remote_addresses import RemoteAddresses
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.shutdown.disarming import uses_sbd
from paceline.replica.member.storage.journal import RETRY_MS, JournalKeeper
from paceline.replica.member.storage.recovery import Recovered


class Disk:
    """Decides what this member writes to its disk, and tracks what has been written."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        stored: Stored,
        recovered: Recovered,
    ) -> None:
        """Begin with what was found on the disk and in /run."""
        self._node, self._boot_id = identity.node, identity.boot_id
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._format = settings.read().format
        """The format that the configuration allowed when `_follow_format` last checked."""
        self._recovered = recovered
        """What the disk held when this daemon started. It never changes."""
        self._removed: set[NodeName] = set()
        """The nodes in the state that corosync.conf no longer lists. `_find_left_running`
        recomputes it in a view, and uses the last value between views."""
        self.addresses = RemoteAddresses(log.state)
        self._unmanaged_on: tuple[NodeName, ...] = ()
        """The nodes whose records the journal keeps after a leave. Set by `prepare_to_leave`."""
        found = recovered.state
        self._has_left = found is not None and found.has_left
        """Set by `prepare_to_leave`, cleared by `mark_current`, and stored in the journal."""
        self._bare_metal = found.bare_metal if found is not None else ()
        """Updated from the Hellos of each view, and stored in the journal."""
        self.counted_off = found.counted_off if found is not None else ()
        """Updated by `keep_counted_off`, and stored in the journal."""
        self._left_running = (found.left_running, found.left_on_remotes) if found else ((), ())
        """The activation records that each write includes: those of members, and those of remote
        nodes. Replaced by the result of `_find_left_running` when they may have changed."""
        has_journal = recovered.state is not None and not recovered.is_from_cib
        self.journal = JournalKeeper(
            is_empty=not has_journal, superseded=recovered.superseded, records=stored.records
        )
        if recovered.is_journal_stale:
            self.journal.force_checkpoint()
        self._standing = KeepStanding(
            is_current=stored.was_current and has_journal,
            promised=stored.promised,
            connection=stored.connection,
        )
        """The standing that is in /run. Set by `mark_current` and `mark_not_current`."""
        self.has_stayed = self._standing.is_current
        """Whether this boot is known to have been in an opened view, and has not left since. Unlike
        the standing, that goes on while the watchdog is fed without quorum."""
        self._retry_timer = Timer(name="journal", owner=self._write_again)

    @property
    def is_journal_damaged(self) -> bool:
        """Whether the journal may lack confirmed writes. That ends with the next confirmed one."""
        return self._recovered.is_damaged and self.journal.on_disk is None

    @property
    def is_journal_current(self) -> bool:
        """Whether this boot was in an opened view, and the others cannot count it as gone."""
        return self._standing.is_current

    @property
    def connection(self) -> str:
        """The connection to the quorum device that `keep_connection` was last given."""
        return self._standing.connection

    @property
    def may_outlive_fencing(self) -> bool:
        """Whether the others may count this node as off although no device has cut its power."""
        configuration = self._settings.whole()
        is_shut_out = configuration is not None and unfencing_level(configuration, self._node)
        return bool(is_shut_out) or self._has_self_fencing()

    @property
    def unshared_remote_records(self) -> tuple[Activation, ...]:
        """The records on remote nodes that a member with a newer journal may never have seen."""
        return self._left_running[1] if self._may_be_outdated() else ()

    @property
    def member_records(self) -> tuple[Activation, ...]:
        """The records of members that the last write of the journal includes."""
        return tuple(record for left in self._left_running[0] for record in left.records)

    def find_pausable(self) -> tuple[NodeName, ...]:
        """Return the nodes that may be virtual machines: all that are not known to be bare metal.

        Remote nodes do not report their platform. They count as virtual if any member does.
        """
        state = self._log.state
        members = tuple(name for name, _ in state.nodes.items() if name not in self._bare_metal)
        return (*members, *state.remotes.keys()) if members else ()

    def _note_platforms(self, view: View) -> None:
        kept = (x for x in self._bare_metal if x in self._log.state.nodes and x not in view.nodes)
        reported = (hello.node for hello in view.proposal.hellos if hello.is_bare_metal)
        self._bare_metal = tuple(sorted((*kept, *reported)))

    def find_custody(self) -> tuple[Activation, ...]:
        """Return the records of the nodes that count as disarmed, for `log.custody`."""
        state = self._log.state
        records = tuple(
            record
            for left in find_left_running(state, also_of=state.disarmed.value)
            for record in left.records
            if not record.is_stranded
        )
        return records if records and self._has_self_fencing() else ()

    def _has_self_fencing(self) -> bool:
        return bool(self._settings.read().watchdog_timeout_ms) or uses_sbd(self._settings)

    def _may_be_outdated(self) -> bool:
        """Return whether this node has had quorum with a state that may lose to an absent node's.

        That is so if it has promised an epoch that was never opened, and is not in a majority now.
        """
        core, view = self._log.state.core.value, self._log.view
        return core.promised > core.lineage.epoch and not (view and view.proposal.is_majority)

    @property
    def may_start_alone(self) -> bool:
        """Whether a quorum device's vote lets this node serve without the absent nodes (ADR 10).

        It never does if the journal is damaged or has never been in an opened view.

        With sbd or watchdog fencing there is one more condition: nothing may suggest that the
        others continued without this node. One of them may since have left with resources running
        and its watchdog disarmed, so that fencing it would only seem to succeed.

        A node that its watchdog has spared remembers more than one that has booted, and that may be
        outdated: a third node may have returned, or a remote node may run something else. In a pair
        it remembers only its partner's watchdog promise, which does not count (`watchdog_fencing`).
        But it does not fence a partner that may be healthy if it could not promote afterwards.
        """
        state = self._log.state
        core = state.core.value
        if self.is_journal_damaged or not core.voters:
            return False
        is_pair = len(state.nodes) == 2 and not len(state.remotes)
        remembers_others = len(state.watchdogs) and (not is_pair or self._promotes_by_changes())
        has_seen_others = self._has_left or self._left_running[0] or remembers_others
        if self._log.node_id in core.electorate and not has_seen_others:
            return True
        return not self._has_self_fencing()

    def _promotes_by_changes(self) -> bool:
        """Return whether an agent keeps promotion scores in the configuration, as PostgreSQL's.

        It cannot promote while changes are refused.
        """
        configuration = self._settings.whole()
        sets = (x for node in configuration.nodes for x in node.attributes) if configuration else ()
        return any(name.startswith("master-") for each in sets for name, _ in each.pairs)

    def begin(self) -> None:
        """Log any problem that was found in the journal, and write cib.xml."""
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

    # Results of writes

    def send_when_written(self, entry: ViewEntry) -> None:
        """Send an entry as soon as all writes so far are on disk, unless its view ends first."""
        self.journal.hold(entry)
        self._send_released()

    def cancel_sending(self, kind: type[ViewEntry]) -> bool:
        """Drop the entries of a kind that still wait for the disk. Return whether there was any."""
        return self.journal.drop_held(lambda entry: isinstance(entry, kind))

    def view_closed(self, _: Happening) -> None:
        """Drop the entries that wait for the disk, because the log would refuse them now."""
        self.journal.drop_held(lambda _entry: True)

    def written(self, event: JournalWritten) -> None:
        """Send the entries that have waited for a write."""
        self.journal.written(event.sequence)
        self._send_released()

    def _send_released(self) -> None:
        """Of several `Durable`, the last one says it all."""
        ready = self.journal.release()
        last = next((each for each in reversed(ready) if isinstance(each, Durable)), None)
        on_disk = self.journal.on_disk
        check(
            last is None or (on_disk is not None and on_disk.lineage >= last.lineage),
            "only what the journal has is reported as durable",
        )
        for entry in ready:
            if entry is last or not isinstance(entry, Durable):
                self._outlet.send(entry)

    def failed(self, event: JournalFailed) -> None:
        """Log a failed write, and retry it after `RETRY_MS`."""
        self._outlet.note("error", "journal-failed", f"cannot write the journal: {event.error}")
        self._outlet.set_timer(self._retry_timer, RETRY_MS)

    def _write_again(self) -> None:
        again = self.journal.write_again()
        if again is not None:
            self._outlet.emit(again)

    # Reasons to write

    def _write(self, write: WriteJournal) -> None:
        """Begin a write of the present state, and report it with `Durable` when it is done.

        Nothing is reported without quorum, because such a view acknowledges nothing.
        """
        self._outlet.emit(write)
        core, view = self._log.state.core.value, self._log.view
        if view is not None and view.is_quorate:
            durable = Durable(view=view.id, lineage=core.lineage, promised=core.promised)
            self.send_when_written(durable)

    def _write_state(self) -> None:
        self._write(self.journal.write_state(self._durable_state()))

    def view_established(self, happening: ViewEstablished) -> None:
        """Write what a new view begins with: the base's whole state, or just the promised epoch.

        If the base's state lacks changes that this member had, the old configuration is saved
        first, in a file of its own and in the journal.
        """
        self._follow_format()
        self._note_platforms(happening.view)
        durable = self._durable_state()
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
            self._write(self.journal.write_state(durable, lost, why))
            self._write_cib()
        elif happening.view.is_quorate:
            self._write(self.journal.write_epoch(durable, happening.view.nodes))

    def state_taken(self, _: StateTaken) -> None:
        """Write the journal and cib.xml, because the configuration or a ticket has changed."""
        self._follow_format()
        self._left_running = self._find_left_running()
        self._write_state()
        self._write_cib()

    def epoch_raised(self, _: EpochRaised) -> None:
        """Write a new lineage or electorate. The configuration and the tickets are unchanged."""
        view = self._log.view
        nodes = view.nodes if view is not None else ()
        self._write(self.journal.write_epoch(self._durable_state(), nodes))

    def prepare_to_leave(self, unmanaged_on: tuple[NodeName, ...]) -> None:
        """Write that this node is leaving, with the records of these nodes."""
        self._unmanaged_on, self._has_left, self.has_stayed = unmanaged_on, True, False
        self._left_running = self._find_left_running()
        self._write_state()

    def keep_left_running(self, _: Happening) -> None:
        """Write the state again if the activation records that it must include have changed."""
        left_running = self._find_left_running()
        if left_running != self._left_running:
            self._left_running = left_running
            self._write_state()

    def keep_counted_off(self, _: Happening) -> None:
        """Write the state again if a node has been counted as off, or such a node is back."""
        view = self._log.view
        members = view.nodes if view is not None else ()
        counted_off = follow_counted_off(self.counted_off, self._log.state, members, self._boot_id)
        if counted_off != self.counted_off:
            self.counted_off = counted_off
            self._write_state()

    def keep_remote_records(self, happening: Happening) -> None:
        """Journal each start and stop on a remote node, while this state may be outdated.

        A newer configuration may give the remote node another address, where no probe would find
        what was started at the old one. The same holds once the address has changed, because the
        running plan goes on until it is halted.
        """
        has_remotes = len(self._log.state.remotes) > 0
        if has_remotes and (self._may_be_outdated() or self.addresses.find_readdressed()):
            self.keep_left_running(happening)

    def _find_left_running(self) -> tuple[tuple[LeftRunning, ...], tuple[Activation, ...]]:
        """Return the records that the journal must keep: those of members, and of remote nodes.

        `log.journal_records` always includes the nodes that left or were not seen. This adds the
        nodes of `prepare_to_leave`, removed nodes if fencing is on, and remote nodes whose address
        has changed or may change. It also adds the disarmed nodes, because 0.7.0 goes by records.
        """
        state, view, settings = self._log.state, self._log.view, self._settings.read()
        if view is not None and (listed := dict(configured_nodes(view.proposal.hellos))):
            self._removed = {
                row.name
                for row in state.nodes.values()
                if row.node_id not in listed and row.name not in view.nodes
            }
        removed = self._removed if settings.is_fencing_on else ()
        also_of = {*self._unmanaged_on, *removed, *self.addresses.find_readdressed()}
        also_of.update(state.disarmed.value)
        if self._may_be_outdated():
            also_of |= self.addresses.find_reached()
        return find_left_running(state, also_of=also_of), find_left_on_remotes(
            state, also_of=also_of
        )

    def _durable_state(self) -> DurableState:
        durable = durable_state(self._log.state)
        on_members, on_remotes = self._left_running
        return replace(
            durable,
            left_running=on_members,
            left_on_remotes=on_remotes,
            has_left=self._has_left,
            bare_metal=self._bare_metal,
            counted_off=self.counted_off,
        )

    def _follow_format(self) -> None:
        """Force a checkpoint if the allowed format has changed, so that no older record stays."""
        allowed = self._settings.read().format
        if allowed != self._format:
            self._format = allowed
            self.journal.force_checkpoint()

    def _write_cib(self) -> None:
        state = self._log.state
        self._outlet.emit(
            WriteCib(configuration=state.configuration.value, version=state.core.value.version)
        )

    # The standing

    def mark_current(self) -> None:
        """Record that this boot is in an opened view.

        The standing includes the epoch that is on disk, so that `recovery` notices if the journal
        is later replaced by an older one.
        """
        on_disk = self.journal.on_disk
        promised = on_disk.promised if on_disk is not None else self._standing.promised
        self._store_standing(replace(self._standing, is_current=True, promised=promised))
        self.has_stayed = True
        if self._has_left:
            self._has_left = False
            self._write_state()

    def mark_not_current(self) -> None:
        """Record that the others may now acknowledge changes without this node."""
        self._store_standing(replace(self._standing, is_current=False, promised=0))

    def keep_connection(self, connection: str) -> None:
        """Record a connection to the quorum device during which the others have been heard."""
        self._store_standing(replace(self._standing, connection=connection))

    def _store_standing(self, standing: KeepStanding) -> None:
        if standing != self._standing:
            self._standing = standing
            self._outlet.emit(standing)
