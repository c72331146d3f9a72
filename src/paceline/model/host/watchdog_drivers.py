"""The table of watchdog drivers, and how each must be set to reset its machine in time.

The feeder, `init` and `doctor` all read it. Source: drivers/watchdog and ipmi_watchdog.c of
Linux 6.1, and QEMU's hw/acpi/ich9_tco.c.
"""

from typing import NamedTuple


class Driver(NamedTuple):
    """What a driver's source says about its device. The defaults are for one that is not known."""

    module: str = ""
    countdowns: int = 2
    """How often the timeout may run out before the reset."""
    hides_magic_close: bool = False
    """It keeps counting when its owner dies, although it does not report WDIOF_MAGICCLOSE."""
    may_be_dead_in_guest: bool = False
    """A virtual machine may have a device that never resets it, and cannot tell."""


SOFTDOG = Driver("softdog", countdowns=1)
IPMI = Driver("ipmi_watchdog", countdowns=1, hides_magic_close=True)
DRIVERS = {
    # Most boards reset at the second expiry. QEMU's q35 machines up to type 7.2 never do.
    "iTCO_wdt": Driver("iTCO_wdt", may_be_dead_in_guest=True),
    # The firmware's table may describe that same chip.
    "wdat_wdt": Driver("wdat_wdt"),
    # It has two stages, but the driver gives each one half of the timeout.
    "i6300ESB timer": Driver("i6300esb", countdowns=1),
    "HPE iLO2+ HW Watchdog Timer": Driver("hpwdt", countdowns=1),
    "SP5100 TCO timer": Driver("sp5100_tco", countdowns=1),
    "Broadcom BCM2835 Watchdog timer": Driver("bcm2835_wdt", countdowns=1),
    "xen_wdt": Driver("xen_wdt", countdowns=1),
    "Software Watchdog": SOFTDOG,
    "IPMI": IPMI,
}
"""By the identity that the driver reports."""

SHORTENED_S_MAX = 4
"""The longest timeout for a device that may count twice. If it counts only once, the reset comes
this much early. `watchdog_times.SPARE_S` leaves room for that."""


def driver_of(identity: str) -> Driver:
    """Return what is known about the driver with this identity."""
    return DRIVERS.get(identity, Driver())


def timeouts_to_try_s(driver: Driver, promised_s: int) -> range:
    """Return the timeouts with which to keep the promise, the best first. A device may refuse some.

    Nothing is promised with 0, and the device keeps its own timeout.
    """
    if driver.countdowns == 1:
        return range(max(1, promised_s), promised_s + 1)
    return range(max(1, min(promised_s // driver.countdowns, SHORTENED_S_MAX)), promised_s + 1)


def reset_s(driver: Driver, promised_s: int, timeout_s: int) -> int:
    """Return what can be promised with the timeout that the device has taken."""
    latest_s = driver.countdowns * timeout_s
    return max(latest_s, promised_s) if driver.countdowns > 1 else latest_s
