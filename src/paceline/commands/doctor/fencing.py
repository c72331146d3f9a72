"""The doctor's checks of timers, watchdog times and sbd. Pure."""

from collections.abc import Iterator

from paceline.commands.doctor.checks import Check, State
from paceline.model.corosync.corosync_conf import Section
from paceline.model.corosync.platforms import token_floor_ms, why_not_quick
from paceline.model.corosync.ring_timers import (
    DEFAULT_TIMERS_COMMAND,
    has_quick_timers,
    has_setups_step,
    read_timers,
    unfenced_warning,
)
from paceline.model.corosync.watchdog_times import configured_ring_ms, why_too_short
from paceline.model.host.sbd_devices import DISKLESS, DISKLESS_FIX, few_devices_warning
from paceline.model.host.watchdog_devices import NO_WAY_OUT, find_backup, find_device
from paceline.model.host.watchdog_drivers import SHORTENED_S_MAX, driver_of
from paceline.ports.node_calls import NodeFacts, SbdRead, Service


def check_timers(
    name: str, facts: NodeFacts, conf: Section, *, is_unfenced: bool
) -> Iterator[Check]:
    """Report timers that are too quick for the node's platform, or for a cluster without fencing.

    Quick timers that a user chose get a note; those of `cluster setup` get a warning.
    """
    platform = {name: facts.platform} if facts.platform else {}
    floor_ms, token_ms = token_floor_ms(platform), read_timers(conf).token_ms
    is_setups = has_setups_step(conf)
    if token_ms < floor_ms:
        yield Check(
            what="timers",
            state=State.WARNING,
            detail=f"the token timeout is {token_ms} ms, but {why_not_quick(platform)}",
            fix=(f"pcs cluster config update totem token={floor_ms}",),
        )
    elif is_setups and has_quick_timers(conf) and (why := why_not_quick(platform)):
        yield Check(
            what="timers",
            state=State.WARNING,
            detail=f"the token timeout of {token_ms} ms is meant for bare metal, but {why}",
            fix=(DEFAULT_TIMERS_COMMAND,),
        )
    if is_unfenced and has_quick_timers(conf):
        state = State.WARNING if is_setups else State.NOTE
        yield Check(what="timers", state=state, detail=unfenced_warning(conf))


def check_watchdog_times(facts: NodeFacts, conf: Section) -> Iterator[Check]:
    """Report watchdog fencing that does not outlast the loss of another node."""
    if why := why_too_short(
        configured_ring_ms(conf), fencing_ms=facts.watchdog_fencing_ms, reset_ms=facts.watchdog_ms
    ):
        yield Check(what="watchdog", state=State.BROKEN, detail=why)


def check_watchdog_device(facts: NodeFacts) -> Iterator[Check]:
    """Report what stands between the daemon's watchdog and a reset at the right time."""
    device = find_device(facts.watchdog_devices, facts.fed_watchdog)
    if device is None:
        return
    path, driver = facts.fed_watchdog, driver_of(device.identity)
    if device.obstacle:
        detail = f"{path} cannot fence this node: {device.obstacle}"
        yield Check(what="watchdog", state=State.BROKEN, detail=detail)
    elif device.may_be_dead:
        backup = find_backup(facts.watchdog_devices)
        instead = "no other device can be used"
        if backup is not None:
            instead = f"{backup.path} ({backup.identity}) is fed too, and counts instead"
        detail = f"{path} is a virtual machine's TCO chip, which may never fire; {instead}"
        yield Check(what="watchdog", state=State.NOTE if backup else State.BROKEN, detail=detail)
    elif device.identity and driver.countdowns > 1:
        detail = (
            f"{path} ({device.identity}) may count its timeout twice, so it gets a shorter one. If "
            f"it counts once, services get up to {SHORTENED_S_MAX} s less to stop"
        )
        yield Check(what="watchdog", state=State.NOTE, detail=detail)
    if not device.can_be_disarmed:
        yield Check(what="watchdog", state=State.WARNING, detail=f"{path} {NO_WAY_OUT}")


def check_sbd(name: str, facts: NodeFacts, sbd: SbdRead, *, is_relied_on: bool) -> Iterator[Check]:
    """Report no or too few devices, and a stopped sbd that a fence device needs."""
    if is_relied_on and facts.is_active(Service.PACELINE) and not sbd.is_running:
        restart = f"pcs cluster stop {name}; pcs cluster start {name}"
        yield Check(
            what="sbd",
            state=State.BROKEN,
            detail="not running: the sbd fence device could report this node as fenced while it is "
            "still running",
            fix=(restart,) if sbd.is_enabled else ("pcs stonith sbd enable device=...", restart),
        )
    if sbd.is_running and sbd.device_count == 0:
        yield Check(what="sbd", state=State.BROKEN, detail=DISKLESS, fix=DISKLESS_FIX)
    if (sbd.is_enabled or sbd.is_running) and (warning := few_devices_warning(sbd.device_count)):
        yield Check(what="sbd", state=State.WARNING, detail=warning)
