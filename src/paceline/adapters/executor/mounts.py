"""Check before a `Filesystem` starts that its device holds the recorded file system."""

import shutil
from collections.abc import Mapping

from paceline.adapters.process.spawn import Command
from paceline.model.host.file_system import ACTION_META, FILE_SYSTEM, recorded_uuid
from paceline.model.plan import PlannedAction

PROBE_MS_MAX = 20_000


def wanted_uuid(action: PlannedAction) -> str:
    """Return the UUID that the device of a start must have, or ""."""
    record = dict(action.meta).get(ACTION_META, "")
    return recorded_uuid(record, _device(action)) if record else ""


def probe_command(action: PlannedAction, environment: Mapping[str, str]) -> Command:
    """Return the command that prints the UUID, which it reads from the device itself."""
    program = shutil.which("blkid", path=environment.get("PATH")) or "/sbin/blkid"
    return Command(
        argv=(program, "--probe", "--match-tag=UUID", "--output=value", "--", _device(action)),
        environment=environment,
        timeout_ms=min(action.timeout_ms, PROBE_MS_MAX),
        name="blkid",
        prints_data=True,
    )


def why_not_mounted(action: PlannedAction, output: bytes) -> str:
    """Return why the start is refused after that command has printed this, or ""."""
    found, wanted = output.decode(errors="replace").strip(), wanted_uuid(action)
    if found == wanted:
        return ""
    what = f"holds the file system {found}" if found else "is missing, unreadable or blank"
    return f"{_device(action)} {what}; {FILE_SYSTEM} names {wanted}"


def _device(action: PlannedAction) -> str:
    return dict(action.parameters).get("device", "")
