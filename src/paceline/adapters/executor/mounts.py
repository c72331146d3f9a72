"""Check before a `Filesystem` starts that its device holds the recorded file system."""

import os
import shutil
from collections.abc import Iterator, Mapping

from paceline.adapters.process.spawn import Command
from paceline.model.host.file_system import ACTION_META, FILE_SYSTEM, recorded_uuid
from paceline.model.plan import PlannedAction


def wanted_uuid(action: PlannedAction) -> str:
    """Return the UUID that the device of a start must have, or ""."""
    record = dict(action.meta).get(ACTION_META, "")
    return recorded_uuid(record, _device(action)) if record else ""


def probe_commands(action: PlannedAction, environment: Mapping[str, str]) -> Iterator[Command]:
    """Yield the commands to run. The last prints the UUID, which it reads from the device itself.

    A device may be as late and as slow as the agent allows: that waits for udev too.
    """
    device = _device(action)
    settle = ("udevadm", "settle", f"--exit-if-exists={device}")
    probe = ("blkid", "--probe", "--match-tag=UUID", "--output=value", "--", device)
    for name, *arguments in (probe,) if os.path.exists(device) else (settle, probe):
        yield Command(
            argv=(shutil.which(name, path=environment.get("PATH")) or f"/sbin/{name}", *arguments),
            environment=environment,
            timeout_ms=action.timeout_ms,
            name=name,
            prints_data=True,
        )


def why_not_mounted(action: PlannedAction, output: bytes) -> str:
    """Return why the start is refused after that command has printed this, or ""."""
    found, wanted = output.decode(errors="replace").strip(), wanted_uuid(action)
    if found == wanted:
        return ""
    device = _device(action)
    if found:
        return f"{device} holds the file system {found}; {FILE_SYSTEM} names {wanted}"
    return f"`blkid --probe {device}` has failed, timed out or found no file system"


def _device(action: PlannedAction) -> str:
    return dict(action.parameters).get("device", "")
