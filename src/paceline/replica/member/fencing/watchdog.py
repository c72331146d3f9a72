"""When this machine's own watchdog may be fed (docs/internals/adr/0014).

free  --stonith-watchdog-timeout is set, the own disk has it--> bound
free   fed as long as events are handled: nobody counts on its reset
bound  fed for the watchdog's own time after each proof: an own Ping came back in a quorate view
       fed, too, without quorum where nothing that needs fencing runs here (`emptiness`)
bound --this life is to be fenced, and has promised its reset--> condemned: never fed again

A daemon that starts where the option is set is bound from the beginning: others may count on what
the one before it said.
"""

from paceline.model.corosync.watchdog_times import TICK_MS, ring_ms, tick_ms, why_too_short
from paceline.model.plan import ActionKind, PlannedAction
from paceline.replica.effects import FeedWatchdog
from paceline.replica.events import WatchdogArmed
from paceline.replica.identity import Identity
from paceline.replica.log.apply_fencing import OFF_TASKS
from paceline.replica.log.entries import Guarded, Ping
from paceline.replica.log.happenings import FlightBegan, PingHeard, PongHeard, ViewEstablished
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence, Watchdog
from paceline.replica.log.views import View
from paceline.replica.member.disk import Disk
from paceline.replica.member.fencing.emptiness import Emptiness
from paceline.replica.member.fencing.watchdog_fencing import is_long_enough
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.settings import SettingsReader

ONCE_MS = 400
"""Shorter than a tick: the feeding of a free watchdog ends with the handling of events."""
TRUSTED_TICKS = 2
"""So many ticks, at most tokens, after a proof or a new view none needs another member's answer.

Nobody is lost for the others in less than two tokens: what a Corosync that stood still for so long
hands out of an old ring makes no node be fed longer than they wait.
"""
PINGS_KEPT_MAX = 50


class OwnWatchdog:
    """This member's proofs that its machine may go on."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        disk: Disk,
        emptiness: Emptiness,
    ) -> None:
        """Begin free, and with nothing proved."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._emptiness = emptiness
        self._disk = disk
        self._is_bound = False
        self._is_condemned = False
        self._fencings: set[str] = set()
        """The fencings of this node that are in flight."""
        self._is_armed = False
        self._reset_ms = 0
        self._token_ms = 0
        self._ring_ms = 0
        self._ping_count = 0
        self._ping_sent_ms: dict[int, int] = {}
        self._began_ms = 0
        self._proved_ms = 0
        self._needs_feeding_ms = 0
        self._view_ms = 0
        self._has_promised = False
        self._last_promise: tuple[str, int] = ("", 0)
        self._logged: list[str] = []
        self._tick = Timer(name="watchdog", owner=self._on_tick)

    @property
    def reset_ms(self) -> int:
        """The time limit of the watchdog that is fed; 0 where there is none, or it is not known."""
        return self._reset_ms

    @property
    def is_bound(self) -> bool:
        """Whether the watchdog is fed on proof of quorum only."""
        return self._is_bound

    @property
    def _tick_ms(self) -> int:
        return tick_ms(self._reset_ms)

    def begin(self) -> None:
        """The first event came."""
        if self._identity.has_watchdog:
            self._began_ms = self._outlet.now_ms
            self._is_bound = self._settings.read().watchdog_timeout_ms > 0
            self._on_tick()

    def armed(self, event: WatchdogArmed) -> None:
        """The device is open, and says how long it waits."""
        self._is_armed = True
        self._reset_ms, self._token_ms = event.reset_ms, event.token_ms
        self._ring_ms = event.ring_ms or ring_ms(event.token_ms)

    def view_established(self, _: ViewEstablished) -> None:
        """Everybody said Hello: what is proved in this view is of now."""
        self._view_ms = self._outlet.now_ms
        self._logged = []
        if self._is_bound and not self._proved_ms:
            # After a restart, the watchdog has been counting since the previous daemon ended.
            self._outlet.set_timer(self._tick, 0)

    def flight_began(self, happening: FlightBegan) -> None:
        """Something is in flight; a fencing of this very life ends the feeding."""
        if self._is_own_fencing(happening.flight.action):
            self._fencings.add(happening.flight.ref)
            self._follow_fencings()

    def _is_own_fencing(self, action: PlannedAction) -> bool:
        is_fencing = action.kind is ActionKind.FENCE and action.task in OFF_TASKS
        return self._identity.has_watchdog and is_fencing and action.node == self._identity.node

    def _follow_fencings(self) -> None:
        """Give up once a fencing may count on the watchdog. Without a promise it has failed."""
        state = self._log.state
        self._fencings = {ref for ref in self._fencings if ref in state.flights}
        promise = state.watchdogs.get(self._identity.node)
        has_promised = promise is not None and promise.boot_id == self._identity.boot_id
        if self._fencings and has_promised and not self._is_condemned:
            self._is_condemned = True
            # The others must also miss this node before their wait ends, so it gives up at once.
            self._outlet.emit(FeedWatchdog(until_ms=0))

    # Looking

    def _on_tick(self) -> None:
        """Feed, or ask for the proof that allows it; again after a while."""
        self._outlet.set_timer(self._tick, self._tick_ms)
        self._follow_fencings()
        self._update_binding()
        now_ms, view = self._outlet.now_ms, self._log.view
        if not self._is_bound:
            self._outlet.emit(FeedWatchdog(until_ms=now_ms + ONCE_MS))
        elif self._is_condemned:
            self._log_once(
                "error", f"{self._identity.node} must be fenced: its watchdog will reset it"
            )
        elif view is not None and view.is_quorate:
            self._send_ping(view)
        elif self._emptiness.is_proved():
            self._feed_empty()
        elif now_ms > max(self._began_ms, self._proved_ms) + (self._reset_ms or TICK_MS):
            text = (
                "quorum is not confirmed and resources may be running here: the watchdog is no "
                "longer fed and will reset this node"
            )
            self._log_once("error", text)

    def feed_if_empty(self) -> None:
        """The inbox is empty. The last stop may just have ended, with little time to spare."""
        is_overdue = self._outlet.now_ms > self._proved_ms + self._tick_ms
        if is_overdue and self._is_bound and not self._is_condemned and self._emptiness.is_proved():
            self._feed_empty()

    def _feed_empty(self) -> None:
        """Feeding costs the record of being up to date. A short loss of quorum needs neither."""
        if self._outlet.now_ms >= self._needs_feeding_ms:
            self._disk.mark_not_current()
            self._feed(self._outlet.now_ms)

    def _send_ping(self, view: View) -> None:
        """Send a word that must come back; its number is one that nobody else's has."""
        self._ping_count += 1
        self._ping_sent_ms[-self._ping_count] = self._outlet.now_ms
        for old in list(self._ping_sent_ms)[:-PINGS_KEPT_MAX]:
            del self._ping_sent_ms[old]
        self._outlet.send(Ping(view=view.id, nonce=-self._ping_count, wants_answer=True))

    def ping_heard(self, happening: PingHeard) -> None:
        """A Ping was delivered in its view."""
        if happening.sender.node_id == self._identity.node_id:
            self._ping_returned(happening.nonce, is_answered=False)

    def pong_heard(self, happening: PongHeard) -> None:
        """Another member answered this one's Ping."""
        self._ping_returned(happening.nonce, is_answered=True)

    def _ping_returned(self, nonce: int, *, is_answered: bool) -> None:
        """An own Ping was delivered in its view, or another member answered it.

        When it was sent, nobody had a newer view without this node, or the view were another.
        """
        self._follow_fencings()
        view, sent_ms = self._log.view, self._ping_sent_ms.get(nonce)
        if sent_ms is None or view is None or not view.is_quorate or self._is_condemned:
            return
        last_ms = max(self._proved_ms, self._view_ms)
        trusted_until_ms = last_ms + TRUSTED_TICKS * min(self._tick_ms, self._token_ms or TICK_MS)
        if is_answered or self._outlet.now_ms <= trusted_until_ms or len(view.nodes) == 1:
            self._needs_feeding_ms = sent_ms + self._reset_ms // 2
            self._feed(sent_ms)

    def _feed(self, proved_ms: int) -> None:
        self._proved_ms = max(self._proved_ms, proved_ms)
        self._outlet.emit(FeedWatchdog(until_ms=proved_ms + (self._reset_ms or TICK_MS)))

    # Being bound

    def _update_binding(self) -> None:
        """Promise to be fed on proof only, and tell the others, where that is worth something.

        In a quorate view all know this life, and that it promised nothing yet: there it is free.
        """
        view = self._log.view
        if view is None or not view.is_quorate or not self._is_armed or self._is_condemned:
            return
        is_wanted = self._settings.read().watchdog_timeout_ms > 0
        why_not = self._why_not_bound(view) if is_wanted else ""
        if why_not and not self._has_promised:
            self._log_once("warning", f"this node's watchdog cannot be used for fencing: {why_not}")
        elif why_not:
            self._log_once("error", f"this node's watchdog is no longer safe: {why_not}")
        if is_wanted and not why_not and self._has_on_disk():
            self._is_bound = self._has_promised = True
            self._promise(view, self._reset_ms)
        elif not self._has_promised:
            self._is_bound = False
        elif not self._reset_ms:
            self._promise(view, 0)

    def _has_on_disk(self) -> bool:
        """Say whether the next daemon of this boot would find the option, and be bound, too."""
        durable = self._log.durable.get(self._identity.node_id)
        return durable is not None and durable.lineage >= self._log.state.core.value.lineage

    def _promise(self, view: View, reset_ms: int) -> None:
        """Tell the others, once in a view, where they do not know it."""
        me = self._identity
        mine = Watchdog(boot_id=me.boot_id, incarnation=me.incarnation, reset_ms=reset_ms)
        is_sent = self._last_promise == (view.id, reset_ms)
        row = self._log.state.nodes.get(me.node)
        has_left = row is not None and row.presence is Presence.LEFT
        if is_sent or has_left or self._log.state.watchdogs.get(me.node) == mine:
            return
        self._last_promise = (view.id, reset_ms)
        self._outlet.send(
            Guarded(
                view=view.id,
                node=me.node,
                boot_id=me.boot_id,
                incarnation=me.incarnation,
                reset_ms=reset_ms,
            )
        )

    def _why_not_bound(self, view: View) -> str:
        """Return why the others could not count on the watchdog; nothing where they can."""
        settings, reset_ms = self._settings.read(), self._reset_ms
        if any(hello.is_two_node for hello in view.proposal.hellos):
            return (
                "without a quorum device, both nodes of a two-node cluster keep quorum in a split "
                "brain"
            )
        if not reset_ms:
            return "it does not report its timeout, or it stops when the process that feeds it dies"
        if not is_long_enough(Watchdog(boot_id="", incarnation=0, reset_ms=reset_ms), settings):
            return (
                f"stonith-watchdog-timeout ({settings.watchdog_timeout_ms} ms) must be at least "
                f"twice the watchdog's own timeout ({reset_ms} ms, PACELINE_WATCHDOG_TIMEOUT)"
            )
        return why_too_short(
            self._ring_ms, fencing_ms=settings.watchdog_timeout_ms, reset_ms=reset_ms
        )

    def _log_once(self, level: str, text: str) -> None:
        if text not in self._logged:
            self._logged.append(text)
            self._outlet.note(level, "watchdog", text)
