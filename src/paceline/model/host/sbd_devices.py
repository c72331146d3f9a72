"""Read sbd's settings file, and judge its number of devices."""

from collections.abc import Mapping

MAGIC = b"SBD_SBD_"
"""How an sbd device begins. blkid does not know it."""
DEVICES_SAFE = 3
"""Without its Pacemaker watcher, sbd resets a node that loses half of its devices: sbd(8)."""
DISKLESS = "sbd without a disk is not supported: it fences nothing, and occupies the watchdog"
DISKLESS_FIX = (
    "pcs stonith sbd disable",
    "pcs cluster stop --all; pcs cluster start --all",
    "paceline init NODE... --fencing watchdog",
)
"""sbd stops only together with Corosync, so the cluster must restart."""


def parse(text: str) -> dict[str, str]:
    """Return the settings of a file, whoever wrote it."""
    found = {}
    for line in text.splitlines():
        name, equals, value = line.strip().partition("=")
        if equals and not name.startswith("#"):
            found[name.strip()] = value.strip().strip("\"'")
    return found


def devices_in(settings: Mapping[str, str]) -> tuple[str, ...]:
    """Return the devices that a file names."""
    return tuple(one.strip() for one in settings.get("SBD_DEVICE", "").split(";") if one.strip())


def few_devices_warning(count: int) -> str:
    """Return a warning if the outage of one device resets the nodes, else ""."""
    if not 0 < count < DEVICES_SAFE:
        return ""
    return (
        f"With {count} SBD device{'s' * (count > 1)}, an outage of one device that lasts longer "
        "than the watchdog timeout resets every node, because sbd runs without its Pacemaker and "
        "Corosync watchers. Use three devices on independent storage"
    )
