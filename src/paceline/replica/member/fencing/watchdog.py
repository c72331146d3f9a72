"""Decide when this node's watchdog is fed, so that other nodes can rely on its reset (ADR 14).

The others treat a lost node as fenced once `stonith-watchdog-timeout` has passed. That is safe only
if the node stops feeding its watchdog when it is cut off. So the node feeds it only on proof of
quorum: its own `Ping` was delivered in a view with quorum. With T as the watchdog's timeout, a
proof allows feeding until T after the `Ping` was sent. So the reset follows within 2 T.

    free --`stonith-watchdog-timeout` is set, and the watchdog is suitable--> bound
    bound --nothing was promised yet, and those conditions do not hold--> free
    bound --a fencing of this node is in flight, and this daemon has promised--> condemned

- *Free*: fed as long as the daemon handles events. No other node relies on the reset.
- *Bound*: fed only on proof, or while the node runs nothing that needs fencing (`emptiness`). The
  node makes that watchdog promise in a `Guarded` entry, and then stays bound until it exits.
- *Condemned*: never fed again.

The others may be relying on an earlier daemon's promise. So the binding is written to /run before
the promise is sent, and a write that fails removes the old record. A daemon starts free only if it
is the first of its boot or its predecessor's record says so, and the property is not set.
`watchdog_fencing` is the other nodes' side.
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
from paceline.replica.log.volatile_state import was_watchdog_free
from paceline.replica.member.fencing.emptiness import Emptiness
from paceline.replica.member.fencing.self_fencing import SelfFencing
from paceline.replica.member.fencing.watchdog_fencing import (
    TIMES_MIN,
    has_lowered_quorum,
    is_long_enough,
)
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.storage.disk import Disk

ONCE_MS = 400
"""How long a free watchdog may be fed after a tick. It is short, so that the feeding stops as soon
as the daemon stops handling events.
"""
TRUSTED_TICKS = 2
"""For this many ticks after a proof or a new view, the delivery of our own `Ping` is a proof.

After that, another member must answer it, because a Corosync that has stalled can still deliver a
message from a ring that the others have left. A tick counts as one token timeout at most, and the
others need two of those to lose a node. So within this time, no such message can keep the watchdog
fed for longer than they wait.
"""
PINGS_KEPT_MAX = 50
"""How many send times are kept. An older `Ping` is ignored when it is delivered."""


class OwnWatchdog:
    """This node's watchdog: collects proofs of quorum, and emits `FeedWatchdog`."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        disk: Disk,
        emptiness: Emptiness,
        self_fencing: SelfFencing,
        *,
        kept: bytes,
    ) -> None:
        """Start without a proof. `kept` is the previous daemon's volatile state."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._emptiness = emptiness
        self._self_fencing = self_fencing
        self._disk = disk
        is_free = identity.incarnation == 1 or was_watchdog_free(kept, identity.boot_id)
        self._is_bound = identity.has_watchdog and not is_free
        self._is_condemned = False
        self._fencings: set[str] = set()
        """The fencings of this node that are in flight; updated by `_follow_fencings`."""
        self._is_armed = False
        """The device is open. `armed` sets this and the three times below."""
        self._reset_ms = 0
        self._token_ms = 0
        self._ring_ms = 0
        self._ping_count = 0
        self._ping_sent_ms: dict[int, int] = {}
        """When each recent `Ping` was sent, by its nonce."""
        self._began_ms = 0
        self._proved_ms = 0
        """The time of the newest proof of quorum or of emptiness; 0 before the first."""
        self._needs_feeding_ms = 0
        """T/2 after the last proof of quorum. Until then, an empty node need not feed."""
        self._view_ms = 0
        """When the last view was established."""
        self._has_promised = False
        """Set for good when this daemon first decides to send `Guarded`."""
        self._last_promise: tuple[str, int] = ("", 0)
        """The view and the timeout of the last `Guarded` that was sent."""
        self._logged: list[str] = []
        """The messages that were logged since the last view was established."""
        self._tick = Timer(name="watchdog", owner=self._on_tick)

    @property
    def reset_ms(self) -> int:
        """The watchdog's own timeout; 0 if there is no watchdog or its timeout is not known."""
        return self._reset_ms

    @property
    def is_bound(self) -> bool:
        """Whether the watchdog is fed on proof of quorum only."""
        return self._is_bound

    @property
    def _tick_ms(self) -> int:
        return tick_ms(self._reset_ms)

    def begin(self) -> None:
        """Start the periodic tick, if the node has a watchdog. Called at the first event."""
        if self._identity.has_watchdog:
            self._began_ms = self._outlet.now_ms
            self._is_bound |= self._settings.read().watchdog_timeout_ms > 0
            self._on_tick()

    def reset_if_overdue(self) -> None:
        """Do what the watchdog has promised, if it is late. Called before each event.

        The watchdog of a virtual machine is paused with it. If the clock jumps afterwards, that
        shows it seconds before any other node could. A node that the others await need not fear
        them, because they do not count on its watchdog.
        """
        due_ms = self._proved_ms + TIMES_MIN * self._reset_ms
        is_promised = self._has_promised and self._proved_ms and self._reset_ms
        if not is_promised or self._outlet.now_ms <= due_ms:
            return
        if self._log.state.core.value.electorate != (self._identity.node_id,):
            late_s = (self._outlet.now_ms - due_ms) / 1000
            cause = f"its watchdog was {late_s:.1f} s overdue, as after a pause of the machine"
            self._self_fencing.reset_if_active(cause)

    def armed(self, event: WatchdogArmed) -> None:
        """Record that the device is open, with its timeout and Corosync's timers."""
        self._is_armed = True
        self._reset_ms, self._token_ms = event.reset_ms, event.token_ms
        self._ring_ms = event.ring_ms or ring_ms(event.token_ms)

    def view_established(self, _: ViewEstablished) -> None:
        """Note the time: every member has just sent a `Hello`, so the ring is known to be live."""
        self._view_ms = self._outlet.now_ms
        self._logged = []
        if self._is_bound and not self._proved_ms:
            # After a restart, the watchdog has been counting since the previous daemon ended.
            self._outlet.set_timer(self._tick, 0)

    def flight_began(self, happening: FlightBegan) -> None:
        """Stop feeding if the released action is a fencing of this node that may rely on that."""
        if self._is_own_fencing(happening.flight.action):
            self._fencings.add(happening.flight.ref)
            self._follow_fencings()

    def _is_own_fencing(self, action: PlannedAction) -> bool:
        is_fencing = action.kind is ActionKind.FENCE and action.task in OFF_TASKS
        return self._identity.has_watchdog and is_fencing and action.node == self._identity.node

    def _follow_fencings(self) -> None:
        """Become condemned if a fencing of this node is in flight, and this daemon has promised.

        The executor relies on no earlier daemon's promise (`find_watchdog`). It may then report a
        failure, and the node must stay up.
        """
        state, me = self._log.state, self._identity
        self._fencings = {ref for ref in self._fencings if ref in state.flights}
        promise = state.watchdogs.get(me.node)
        has_promised = promise and me.is_life(me.node, promise.boot_id, promise.incarnation)
        if self._fencings and has_promised and not self._is_condemned:
            self._is_condemned = True
            # The others must see this node vanish before their wait ends, so stop feeding now.
            self._outlet.emit(FeedWatchdog(until_ms=0))

    # Feeding

    def _on_tick(self) -> None:
        """Feed the watchdog or ask for a proof, as the state requires, and set the next tick."""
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
        elif self._is_starving(now_ms):
            text = (
                "quorum is not confirmed and resources may be running here: the watchdog is no "
                "longer fed and will reset this node"
            )
            self._log_once("error", text)

    def _is_starving(self, now_ms: int) -> bool:
        """Return whether the last proof has run out. A device is closed until its first feeding."""
        may_be_open = self._is_armed or self._identity.incarnation > 1
        last_ms = max(self._began_ms, self._proved_ms)
        return may_be_open and now_ms > last_ms + (self._reset_ms or TICK_MS)

    def feed_if_empty(self) -> None:
        """Feed at once if a proof is overdue and the node is empty. The inbox is empty.

        The last resource may just have stopped, and the next tick could come too late.
        """
        is_overdue = self._outlet.now_ms > self._proved_ms + self._tick_ms
        if is_overdue and self._is_bound and not self._is_condemned and self._emptiness.is_proved():
            self._feed_empty()

    def _feed_empty(self) -> None:
        """Feed without quorum, because nothing that needs fencing runs here.

        The others may count this node as off and acknowledge changes without it. So it must first
        stop counting its journal as current. To stay current through a short loss of quorum,
        nothing is done until the watchdog really needs feeding.
        """
        if self._outlet.now_ms >= self._needs_feeding_ms:
            self._disk.mark_not_current()
            self._feed(self._outlet.now_ms)

    def _send_ping(self, view: View) -> None:
        """Send a `Ping`. Its nonce is negative, to differ from those of other components."""
        self._ping_count += 1
        self._ping_sent_ms[-self._ping_count] = self._outlet.now_ms
        for old in list(self._ping_sent_ms)[:-PINGS_KEPT_MAX]:
            del self._ping_sent_ms[old]
        self._outlet.send(Ping(view=view.id, nonce=-self._ping_count, wants_answer=True))

    def ping_heard(self, happening: PingHeard) -> None:
        """Take the delivery of this member's own `Ping` as a possible proof."""
        if happening.sender.node_id == self._identity.node_id:
            self._ping_returned(happening.nonce, is_answered=False)

    def pong_heard(self, happening: PongHeard) -> None:
        """Take another member's answer to our `Ping` as a proof."""
        self._ping_returned(happening.nonce, is_answered=True)

    def _ping_returned(self, nonce: int, *, is_answered: bool) -> None:
        """Feed the watchdog if this `Ping` proves quorum (see `TRUSTED_TICKS`).

        The proof is for the time when it was sent. Had the others agreed on a view without this
        node by then, the `Ping` would not have been delivered in its view.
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

    # The promise to the other nodes

    def _update_binding(self) -> None:
        """Become bound and promise it, if the others can rely on this watchdog; else become free.

        This is decided only in a view with quorum. There the others know this incarnation, and no
        longer rely on its predecessor's promise. A daemon that has promised stays bound. If its
        watchdog then fails, or the expected votes are lowered, it withdraws the promise with a
        timeout of 0.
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
        if is_wanted and not why_not and not self._is_bound:
            # The binding is written at the end of this event, and the promise follows in the next.
            self._is_bound = True
            self._outlet.want(Turn.VOLATILE_STATE)
            self._outlet.set_timer(self._tick, 0)
        elif is_wanted and not why_not:
            self._has_promised = True
            self._promise(view, self._reset_ms)
        elif not self._has_promised:
            # A node that has missed this view may rely on an earlier promise until it is outranked.
            self._is_bound &= not self._log.is_safe
        elif not self._reset_ms or has_lowered_quorum(view):
            self._promise(view, 0)

    def _promise(self, view: View, reset_ms: int) -> None:
        """Send `Guarded` once per view, unless the replicated state already has this promise."""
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
        """Return why the others could not rely on this watchdog, or "" if they can."""
        settings, reset_ms = self._settings.read(), self._reset_ms
        if any(hello.is_two_node for hello in view.proposal.hellos):
            return (
                "without a quorum device, both nodes of a two-node cluster keep quorum in a split "
                "brain"
            )
        if has_lowered_quorum(view):
            return "the expected votes are lowered, so two partitions could have quorum"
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
