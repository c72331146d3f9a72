"""Find the machine's watchdog devices in sysfs. None is opened, because that would arm it."""

import contextlib
import subprocess
from pathlib import Path

from paceline.adapters.host.platform import is_guest
from paceline.adapters.watchdog.device import IPMI_PARAMETERS, read_value, why_never_resets
from paceline.adapters.watchdog.holders import find_other_holder
from paceline.model.host.watchdog_devices import (
    FIRST_DEVICE,
    WatchdogFacts,
    find_backup,
    find_device,
)
from paceline.model.host.watchdog_drivers import driver_of

_CLASS = "sys/class/watchdog"
_CARD_RESET = 0x0020
"""WDIOF_CARDRESET. Only some drivers report it, such as i6300esb, sp5100_tco and wdat_wdt."""
LOAD_SOFTDOG = ("modprobe", "softdog", "nowayout=0")
LOAD_SECONDS_MAX = 10


def read_watchdogs(root: Path = Path("/")) -> tuple[WatchdogFacts, ...]:
    """Return all devices, with /dev/watchdog first."""
    found = [_describe(root, each) for each in sorted((root / _CLASS).glob("watchdog*"))]
    first = root / FIRST_DEVICE.lstrip("/")
    # ipmi_watchdog has no entry there. It loads only if it gets the first name.
    if (root / IPMI_PARAMETERS).is_dir():
        ipmi = WatchdogFacts(
            path=FIRST_DEVICE,
            identity="IPMI",
            holder=find_other_holder(first),
            can_be_disarmed=read_value(root / IPMI_PARAMETERS / "nowayout") != "Y",
            why_unfit=why_never_resets(driver_of("IPMI"), root),
        )
        found.insert(0, ipmi)
    elif first.is_fifo():  # In a lab.
        return (WatchdogFacts(path=FIRST_DEVICE, holder=find_other_holder(first)),)
    return tuple(each for each in found if (root / each.path.lstrip("/")).exists())


def _describe(root: Path, folder: Path) -> WatchdogFacts:
    identity, path = read_value(folder / "identity"), f"dev/{folder.name}"
    state = read_value(folder / "state")
    return WatchdogFacts(
        path=f"/{path}",
        identity=identity,
        holder="" if state == "inactive" else find_other_holder(root / path),
        is_armed=state == "active",
        can_be_disarmed=read_value(folder / "nowayout") != "1",
        may_be_dead=driver_of(identity).may_be_dead_in_guest and is_guest(root),
    )


def choose_devices(path: Path) -> tuple[WatchdogFacts, ...]:
    """Return the configured device and, if that may never fire, one that does.

    softdog is loaded if the machine has no other.
    """
    devices = read_watchdogs()
    own = find_device(devices, str(path.resolve())) or WatchdogFacts(path=str(path))
    if not own.may_be_dead:
        return (own,)
    if find_backup(devices) is None:
        with contextlib.suppress(OSError, subprocess.TimeoutExpired):  # The feeder reports it.
            subprocess.run(LOAD_SOFTDOG, check=False, timeout=LOAD_SECONDS_MAX)
        devices = read_watchdogs()
    backup = find_backup(devices)
    return (own, backup) if backup else (own,)


def has_reset_machine(root: Path) -> bool:
    """Say whether a driver reports that its device caused the last reboot."""
    told = map(read_value, (root / _CLASS).glob("watchdog*/bootstatus"))
    return any(each.isdecimal() and int(each) & _CARD_RESET for each in told)
