"""The meta attribute that ties a `Filesystem` resource to the UUID of one file system.

A node mounts the device only if it holds that file system. The device is still named, because a
UUID alone is ambiguous: a snapshot, each path of a multipath disk and DRBD's backing disk have it
too. Being a meta attribute, it can be given to a running resource without a restart.
"""

FILE_SYSTEM = "paceline-file-system"
"""Its value is `DEVICE=UUID`."""
ACTION_META = "paceline_file_system"
"""Its name in the `meta` of a planned start."""


def record_of(device: str, uuid: str) -> str:
    """Return the attribute's value, or "" without a UUID."""
    return f"{device}={uuid}" if uuid else ""


def recorded_uuid(record: str, device: str) -> str:
    """Return the UUID that a device must have. It is "" after the user has chosen another one."""
    recorded, _, uuid = record.rpartition("=")
    return uuid if recorded == device else ""
