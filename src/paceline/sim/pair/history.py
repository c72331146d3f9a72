"""A set-up and its faults, as plain data. Nothing in it depends on what the cluster does."""

from enum import StrEnum
from itertools import pairwise

from msgspec import Struct
from msgspec.structs import replace

NODES = ("node1", "node2")


class Fencing(StrEnum):
    """How `init` is told to fence."""

    NONE = "no fencing"
    BMC = "BMCs"
    WATCHDOG = "a quorum device and watchdogs"
    FALLBACK = "BMCs, a quorum device and watchdogs"

    @property
    def has_bmcs(self) -> bool:
        """Whether each node can switch the other off."""
        return self in (Fencing.BMC, Fencing.FALLBACK)

    @property
    def has_witness(self) -> bool:
        """Whether there is a quorum device."""
        return self in (Fencing.WATCHDOG, Fencing.FALLBACK)


class Service(StrEnum):
    """The kind of web site that `service add` makes."""

    STATELESS = "a stateless site"
    WARM = "a warm site"
    DATA = "a site with a shared disk"


class Setup(Struct, frozen=True, kw_only=True):
    """All that stays the same during a history. The defaults are the simplest choices."""

    fencing: Fencing
    service: Service
    is_virtual: bool = False
    has_direct_link: bool = False
    """Corosync also has a cable between the nodes. All else goes through one switch."""
    has_commands: bool = False
    """The service has a check command and both hooks."""
    preferred: str = ""
    boot_ms: int = 20_000
    slower_stop_ms: int = 0
    """How much longer than usual the server takes to stop."""

    def __str__(self) -> str:
        """Describe it in one line."""
        parts = (
            f"{self.service} on {'virtual machines' if self.is_virtual else 'bare metal'}",
            self.fencing,
            "a direct link" if self.has_direct_link else "",
            "a check command and hooks" if self.has_commands else "",
            f"prefers {self.preferred}" if self.preferred else "",
            f"stops {self.slower_stop_ms / 1000:g} s slower" if self.slower_stop_ms else "",
            f"boots in {self.boot_ms / 1000:g} s",
        )
        return "; ".join(filter(None, parts))


class Kind(StrEnum):
    """What can happen, as it is printed."""

    CRASH = "{node} is dead, and its BMC works"
    UNPLUG = "{node} and its BMC have no power"
    REBOOT = "{node} is shut down"
    PAUSE = "{node} is paused"
    COROSYNC = "Corosync dies on {node}, and nobody helps"
    DAEMON = "the daemon is killed on {node}"
    CABLE = "{node} has no carrier"
    RACK = "{node} and its BMC are cut off from the switch"
    BMC = "the BMC of {node} is unreachable"
    SWITCH = "the switch is down"
    HEARTBEAT = "Corosync's packets are dropped"
    GATEWAY = "the gateway is silent"
    WITNESS = "the quorum device is unreachable"
    SERVER_DIES = "the server dies on {node}"
    NO_START = "the server dies on {node}, and cannot start"
    HANG = "the server on {node} answers nothing"
    ERRORS = "the server on {node} answers with errors"
    FIREWALL = "a firewall drops the clients' packets on {node}"
    CHANGE = "the configuration is changed on {node}"
    MOVE = "the service is told to move to {node}"

    @property
    def has_node(self) -> bool:
        """Whether it happens to one node."""
        return "{node}" in self.value

    @property
    def has_duration(self) -> bool:
        """Whether it lasts until it is repaired."""
        return self not in (Kind.DAEMON, Kind.SERVER_DIES, Kind.CHANGE, Kind.MOVE)


POWER_FAULTS = frozenset({Kind.CRASH, Kind.UNPLUG, Kind.REBOOT})
NETWORK_FAULTS = frozenset({Kind.CABLE, Kind.RACK, Kind.SWITCH})


class Fault(Struct, frozen=True, kw_only=True):
    """One event. Times count from when the service was set up; without `node` it concerns both."""

    kind: Kind
    node: str = ""
    at_ms: int = 0
    lasts_ms: int = 0

    @property
    def end_ms(self) -> int:
        """When it is repaired."""
        return self.at_ms + self.lasts_ms

    def concerns(self, node: str) -> bool:
        """Say whether it happens to a node."""
        return self.node in (node, "")

    def __str__(self) -> str:
        """Describe it, without its beginning."""
        duration = f" for {self.lasts_ms / 1000:g} s" if self.lasts_ms else ""
        return self.kind.value.format(node=self.node) + duration


class History(Struct, frozen=True, kw_only=True):
    """The input of one run. `timing` seeds the small delays, such as those of messages."""

    setup: Setup
    faults: tuple[Fault, ...]
    timing: int = 0

    @property
    def end_ms(self) -> int:
        """When the last fault is repaired."""
        return max((each.end_ms for each in self.faults), default=0)

    def __str__(self) -> str:
        """Describe it, with a line for each fault."""
        lines = (f"  {each.at_ms / 1000:9.1f} s  {each}" for each in self.faults)
        return "\n".join((f"  {self.setup}", *lines))


def cut_quiet_time(history: History, quiet_ms_max: int) -> History:
    """Shorten each stretch in which no fault begins or ends. Order and overlaps stay."""
    moments = sorted({0, *(ms for each in history.faults for ms in (each.at_ms, each.end_ms))})
    new_ms = {0: 0}
    for before, after in pairwise(moments):
        new_ms[after] = new_ms[before] + min(after - before, quiet_ms_max)
    faults = (
        replace(each, at_ms=new_ms[each.at_ms], lasts_ms=new_ms[each.end_ms] - new_ms[each.at_ms])
        for each in history.faults
    )
    return replace(history, faults=tuple(faults))
