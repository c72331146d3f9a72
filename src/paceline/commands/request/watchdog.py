"""Ask this node about watchdogs: who feeds its own, and which count as fencing."""

from paceline.commands.request.contract import Ports
from paceline.model.errors import UnreachableError
from paceline.model.host.sbd_devices import devices_in, parse
from paceline.ports.daemon import Daemon
from paceline.ports.node_calls import FileName, Service


def own_watchdog_ms(ports: Ports) -> int:
    """Return the timeout of the watchdog that this node's daemon feeds; 0 if it has none."""
    if not ports.cib.is_live:
        return 0
    try:
        word = ports.daemon.internals().values.get("watchdog-ms", "")
    except UnreachableError:
        return 0
    return int(word) if word.isdecimal() else 0


def runs_diskless_sbd(ports: Ports) -> bool:
    """Return whether sbd runs on this node without a disk."""
    if not ports.cib.is_live:
        return False
    node = ports.open_node()
    if node.services.states((Service.SBD,))[0].active != "active":
        return False
    settings = (node.files.read(FileName.SBD_CONFIG) or b"").decode(errors="replace")
    return not devices_in(parse(settings))


def watched_nodes(daemon: Daemon) -> list[str]:
    """Return the nodes whose watchdogs the running cluster counts as fencing."""
    return daemon.internals().values.get("watchdogs-that-count", "").split(", ")


def announced_watchdogs_ms(daemon: Daemon) -> dict[str, int]:
    """Return the timeouts of those watchdogs; none while this node's daemon is restarting."""
    try:
        words = daemon.internals().values.get("watchdog-timeouts-ms", "").split()
    except UnreachableError:
        return {}
    return {node: int(ms) for node, _, ms in (each.rpartition("=") for each in words)}
