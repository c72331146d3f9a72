"""A node's watchdog devices, and which of them can fence it."""

from collections.abc import Sequence

from msgspec import Struct

from paceline.model.host.watchdog_drivers import SOFTDOG, driver_of

FIRST_DEVICE = "/dev/watchdog"
NO_WAY_OUT = (
    "cannot be disarmed, so it resets the machine after the cluster is stopped there. Load its "
    "driver with nowayout=0"
)


class WatchdogFacts(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One device, as far as it is known without opening it."""

    path: str
    identity: str = ""
    holder: str = ""
    """Another program that has it open, with its pid."""
    can_be_disarmed: bool = True
    is_armed: bool = False
    """It is counting. Without a `holder`, an earlier daemon has left it so."""
    may_be_dead: bool = False
    """It is a virtual machine's, and may never reset it. The daemon then feeds a second one."""
    why_unfit: str = ""

    @property
    def obstacle(self) -> str:
        """Why the daemon cannot use it, as a clause; "" if it can."""
        if not self.holder:
            return self.why_unfit
        setting = " for RuntimeWatchdogSec" if self.holder.endswith("(pid 1)") else ""
        return f"{self.holder} has it open{setting}, and only one program can"


def find_device(devices: Sequence[WatchdogFacts], path: str) -> WatchdogFacts | None:
    """Return the device with this path. The plain name is also an older one of watchdog0."""
    names = (path, f"{path}0") if path == FIRST_DEVICE else (path,)
    return next((each for each in devices if each.path in names), None)


def find_backup(devices: Sequence[WatchdogFacts]) -> WatchdogFacts | None:
    """Return a free device that is known to fire; softdog only if there is no other.

    One that an earlier daemon has armed comes first, because it must still be fed.
    """
    fit = (each for each in devices if not (each.may_be_dead or each.obstacle))
    return min(fit, key=lambda x: (not x.is_armed, driver_of(x.identity) == SOFTDOG), default=None)
