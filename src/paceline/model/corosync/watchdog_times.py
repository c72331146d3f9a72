"""The timeouts of a quorum device and of watchdogs, which all follow from Corosync's token.

A node feeds its watchdog only while Corosync delivers its messages (ADR 0014). Corosync
delivers none until it has formed a new ring and, with a quorum device, until the device has voted.

    without quorum:  last proof --> new ring, no vote --> its services stop --> fed again, or reset
    with quorum:                    new ring, vote --> the wait --> the services start

The reset comes two watchdog timeouts after the last proof, and the wait must end after it. So each
second that the services get to stop adds a second to every failover.
"""

from typing import NamedTuple

from paceline.model.corosync.corosync_conf import Section, with_two_node
from paceline.model.corosync.ring_timers import read_timers, with_safe_step

SYNC_TIMEOUT_MS_DEFAULT = 30_000
"""How long Corosync waits for a quorum device's vote. Source: corosync-qdevice(8)."""
DEVICE_TIMEOUT_MS_DEFAULT = 10_000
"""How long Corosync keeps a quorum device's vote that is not renewed."""
HELLOS_MS = 1000
STOP_MS = 10_000
"""How long the services of a node without quorum may take to stop, unless the user chooses."""
PLAN_MS = 300
"""What passes besides the stops: a view, a plan, and the feeder's margin."""
TICK_MS, TICKS = 1000, 10
"""A daemon proves its quorum this often at least, and so many times in its watchdog's timeout."""
HEARTBEAT_SPARE_MS = 500
"""A device's `timeout` is this much above the token. qnetd then drops a dead node before the new
ring is there, and a late heartbeat can still be sent again."""
DEVICE_TIMEOUT_MS_MIN = 1250
"""corosync-qdevice sends a heartbeat at most once a second, which is 0.8 of this `timeout`."""
SPARE_S = 2
"""Each further node lengthens Corosync's stall. This leaves room to add two."""
MISSED_S_MAX = 20
"""A member that was reset on request is normally missed long before Corosync's worst case."""


def ring_ms(token_ms: int, *, notice_ms: int = 0, device_ms: int = 0) -> int:
    """Return how long Corosync may deliver nothing after a node is lost.

    A new ring takes up to 2.25 tokens (measured, docs/internals/design.md), or token and
    consensus together (`notice_ms`) if that is longer. The wait for a quorum device and the
    Hellos come on top.
    """
    return _new_ring_ms(token_ms, notice_ms) + device_ms + HELLOS_MS


def _new_ring_ms(token_ms: int, notice_ms: int) -> int:
    return max(token_ms * 9 // 4, notice_ms)


def tick_ms(reset_ms: int) -> int:
    """Return how often a daemon proves its quorum; `reset_ms` is 0 if it is not known."""
    return min(TICK_MS, reset_ms // TICKS) or TICK_MS


def device_wait_ms(model: str | None, sync_timeout: str | None) -> int:
    """Return how long Corosync may wait for a quorum device with these options; 0 without one."""
    return _number(sync_timeout, SYNC_TIMEOUT_MS_DEFAULT) if model else 0


def device_timeout_ms(model: str | None, timeout: str | None) -> int:
    """Return the `timeout` of a quorum device with these options; 0 without one."""
    return _number(timeout, DEVICE_TIMEOUT_MS_DEFAULT) if model else 0


def _number(text: str | None, default: int) -> int:
    return int(text) if text is not None and text.isdecimal() else default


def shared_vote_ms(timeout_ms: int, *, may_have_restarted: bool = False) -> int:
    """Return how long a node may still count a quorum device's vote that another one has got.

    corosync-qdevice sends a heartbeat every 0.8 timeouts, and qnetd gives the vote away 1.5
    heartbeats after the last one, or at once after its own restart. The node gives it up after two
    heartbeats. If its corosync-qdevice hangs after one, Corosync does that a timeout later.
    """
    timeout_ms = timeout_ms and max(timeout_ms, DEVICE_TIMEOUT_MS_MIN)
    return timeout_ms * (18 if may_have_restarted else 6) // 10


class DeviceTimes(NamedTuple):
    """A quorum device's `timeout` and `sync_timeout`; both are 0 without one."""

    timeout_ms: int
    sync_timeout_ms: int

    @property
    def options(self) -> tuple[tuple[str, str], ...]:
        """The same as options of corosync.conf."""
        return ("timeout", str(self.timeout_ms)), ("sync_timeout", str(self.sync_timeout_ms))


class WatchdogTimes(NamedTuple):
    """PACELINE_WATCHDOG_TIMEOUT and `stonith-watchdog-timeout`."""

    watchdog_s: int
    wait_s: int


def read_device_times(conf: Section) -> DeviceTimes:
    """Return what is in effect with a corosync.conf."""
    device = conf.whole("quorum").whole("device")
    model = device.find_option("model")
    return DeviceTimes(
        device_timeout_ms(model, device.find_option("timeout")),
        device_wait_ms(model, device.find_option("sync_timeout")),
    )


def configured_ring_ms(conf: Section) -> int:
    """Return `ring_ms` for a corosync.conf."""
    timers, device_ms = read_timers(conf), read_device_times(conf).sync_timeout_ms
    return ring_ms(timers.token_ms, notice_ms=timers.noticed_ms, device_ms=device_ms)


def with_device_times(conf: Section) -> Section:
    """Return corosync.conf, which has a quorum device, with the timeouts that fit its token.

    `sync_timeout` outlasts two heartbeats, after which a node knows that it gets no answer.
    A device with heuristics keeps its timeouts, because those of its commands follow from them.
    """
    quorum = conf.whole("quorum")
    device = quorum.whole("device")
    if device.whole("heuristics").find_option("mode") not in (None, "off"):
        return conf
    timeout_ms = min(read_timers(conf).token_ms + HEARTBEAT_SPARE_MS, DEVICE_TIMEOUT_MS_DEFAULT)
    timeout_ms = max(timeout_ms, DEVICE_TIMEOUT_MS_MIN)
    device = device.with_options(DeviceTimes(timeout_ms, 2 * timeout_ms).options)
    return conf.with_sections("quorum", (quorum.with_sections("device", (device,)),))


def as_with_device(conf: Section) -> Section:
    """Return corosync.conf with the timers that it has once `init` has added a quorum device."""
    device = Section(name="device", options=(("model", "net"),))
    conf = conf.with_sections("quorum", (conf.whole("quorum").with_sections("device", (device,)),))
    return with_device_times(with_safe_step(with_two_node(conf)))


def fit_watchdog(conf: Section, stop_ms: int = STOP_MS) -> WatchdogTimes:
    """Return the shortest times that fit a corosync.conf.

    With a quorum device, they leave a node without quorum `stop_ms` to stop its services.
    """
    stall_s = _seconds(configured_ring_ms(conf))
    watchdog_s = -(-stall_s // 2)
    if not read_device_times(conf).timeout_ms:
        watchdog_s += SPARE_S
        return WatchdogTimes(watchdog_s, 2 * watchdog_s + min(stall_s, MISSED_S_MAX))
    while stop_room_ms(conf, watchdog_s) < stop_ms:
        watchdog_s += 1
    return WatchdogTimes(watchdog_s, fit_wait_s(conf, watchdog_s))


def fit_wait_s(conf: Section, watchdog_s: int) -> int:
    """Return the wait for a watchdog beside a quorum device.

    A member that is fenced on request resets after one timeout, and must then be missed in time.
    """
    lost_s = 2 * watchdog_s + _seconds(shared_vote_ms(read_device_times(conf).timeout_ms))
    return max(lost_s, watchdog_s + min(_seconds(_voted_ms(conf) + HELLOS_MS), MISSED_S_MAX))


def stop_room_ms(conf: Section, watchdog_s: int) -> int:
    """Return how long the services of a node that loses all its links may take to stop.

    It has no vote after two heartbeats. If the ring comes later, Corosync hears that at the next
    poll, which is due every half `timeout`.
    """
    device, new_ring_ms = read_device_times(conf), _configured_new_ring_ms(conf)
    no_vote_ms = max(new_ring_ms + device.timeout_ms // 2, device.timeout_ms * 16 // 10)
    no_vote_ms = min(no_vote_ms, new_ring_ms + device.sync_timeout_ms)
    reset_ms = 1000 * watchdog_s
    return 2 * reset_ms - tick_ms(reset_ms) - no_vote_ms - PLAN_MS


def takeover_ms(conf: Section, wait_s: int) -> int:
    """Return how long after a node's loss of power the others begin to start its services."""
    return _voted_ms(conf) + 1000 * wait_s


def _voted_ms(conf: Section) -> int:
    """Return when the others have a ring and the vote: qnetd must drop the dead node first."""
    return max(_configured_new_ring_ms(conf), read_device_times(conf).timeout_ms * 12 // 10)


def _configured_new_ring_ms(conf: Section) -> int:
    timers = read_timers(conf)
    return _new_ring_ms(timers.token_ms, timers.noticed_ms)


def _seconds(time_ms: int) -> int:
    return -(-time_ms // 1000)


def why_too_short(silence_ms: int, *, fencing_ms: int, reset_ms: int) -> str:
    """Say why watchdog fencing cannot outlast a silence of Corosync; "" if it can or is off.

    `fencing_ms` is stonith-watchdog-timeout, `reset_ms` a watchdog's own timeout (0: unknown).
    """
    if fencing_ms <= 0 or min(fencing_ms, 2 * reset_ms or fencing_ms) >= silence_ms:
        return ""
    own = f" and a watchdog timeout of {reset_ms / 1000:g}s" if reset_ms else ""
    least_s = -(-silence_ms // 2000)
    return (
        f"stonith-watchdog-timeout={fencing_ms / 1000:g}s{own}: too short, because Corosync can "
        f"stall for {silence_ms / 1000:g}s when a node is lost (token, consensus and any quorum "
        "device's sync_timeout). The loss of one node would then reset the others, or not be "
        f"fenced. Set PACELINE_WATCHDOG_TIMEOUT to at least {least_s} on every node, restart the "
        f"cluster, and set stonith-watchdog-timeout to at least {2 * least_s}s"
    )
