"""How long watchdogs must wait so that the loss of one node does not reset the others.

A node feeds its watchdog only while Corosync delivers its messages (ADR 0014). Corosync
delivers none until it has formed a new ring and, with a quorum device, until the device has voted.
"""

from paceline.model.corosync.corosync_conf import Section
from paceline.model.corosync.ring_timers import read_timers

SYNC_TIMEOUT_MS_DEFAULT = 30_000
"""How long Corosync waits for a quorum device's vote. Source: corosync-qdevice(8)."""
DEVICE_TIMEOUT_MS_DEFAULT = 10_000
"""How long Corosync keeps a quorum device's vote that is not renewed."""
HELLOS_MS = 1000


def ring_ms(token_ms: int, *, notice_ms: int = 0, device_ms: int = 0) -> int:
    """Return how long Corosync may deliver nothing after a node is lost.

    A new ring takes up to 2.25 tokens (measured, docs/internals/design.md), or token and
    consensus together (`notice_ms`) if that is longer. The wait for a quorum device and the
    Hellos come on top.
    """
    return max(token_ms * 9 // 4, notice_ms) + device_ms + HELLOS_MS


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
    return timeout_ms * (18 if may_have_restarted else 6) // 10


def configured_ring_ms(conf: Section) -> int:
    """Return `ring_ms` for a corosync.conf."""
    timers, device = read_timers(conf), conf.whole("quorum").whole("device")
    device_ms = device_wait_ms(device.find_option("model"), device.find_option("sync_timeout"))
    return ring_ms(timers.token_ms, notice_ms=timers.noticed_ms, device_ms=device_ms)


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
