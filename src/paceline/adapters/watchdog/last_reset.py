"""Find out whether the last boot ended with a reset by the watchdog or by the daemon."""

import contextlib
from pathlib import Path

import msgspec

from paceline.adapters.storage.durable_files import write_private
from paceline.adapters.watchdog.inventory import has_reset_machine
from paceline.adapters.watchdog.reset_record import BY_DAEMON, BY_WATCHDOG
from paceline.model.health.reset import Reset

KEPT = "last-reset.json"
"""In the runtime folder, for the later daemons of this boot."""
_KEPT_RESET: msgspec.json.Decoder[Reset | None] = msgspec.json.Decoder(Reset | None)
UNRECORDED = "the kernel or the disk hung, or the process that feeds the watchdog was killed"


class _Record(msgspec.Struct, frozen=True):
    boot_id: str
    time_ms: int
    why: str


def take_last_reset(
    state: Path, runtime: Path, boot_id: str, *, booted_ms: int, root: Path = Path("/")
) -> Reset | None:
    """Return the reset that began this boot, if one is known. No later boot will report it.

    Without a record, a driver may still know that it has reset the machine, shortly before
    `booted_ms`.
    """
    with contextlib.suppress(OSError, msgspec.DecodeError):
        return _KEPT_RESET.decode((runtime / KEPT).read_bytes())
    found = None
    for name in (BY_WATCHDOG, BY_DAEMON):  # The daemon does not wait for the watchdog.
        with contextlib.suppress(OSError, msgspec.DecodeError):
            record = msgspec.json.decode((state / name).read_bytes(), type=_Record)
            if record.boot_id != boot_id:
                is_by_watchdog = name == BY_WATCHDOG
                time_ms = record.time_ms or booted_ms
                found = Reset(time_ms=time_ms, why=record.why, is_by_watchdog=is_by_watchdog)
                (state / name).unlink()
    if found is None and has_reset_machine(root):
        found = Reset(time_ms=booted_ms, why=UNRECORDED)
    if found is not None:
        keep_reset(runtime, found)
    return found


def keep_reset(runtime: Path, reset: Reset | None) -> None:
    """Store what the later daemons of this boot are to report."""
    with contextlib.suppress(OSError):
        write_private(runtime / KEPT, msgspec.json.encode(reset), syncs=False)
