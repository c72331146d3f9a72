"""The journal lines of a systemd unit that has failed: they are what an agent's output is."""

import shutil
from collections.abc import Mapping

from paceline.adapters.executor.service import unit_name
from paceline.adapters.process.spawn import Command

TIMEOUT_MS = 1000
"""For each command. The recovery from the failure waits for them."""
LINES_MAX = 500


def journal_commands(
    unit: str, environment: Mapping[str, str], *, since_ms: int, is_fresh: bool
) -> tuple[Command, ...]:
    """Return the commands to run in turn; the last prints the lines. None without journalctl.

    If the failure `is_fresh`, journald may not have stored the last lines yet, and is waited for.
    """
    program = shutil.which("journalctl", path=environment.get("PATH"))
    if program is None:
        return ()
    read = (
        f"--unit={unit_name(unit)}", f"--since=@{since_ms // 1000}.{since_ms % 1000:03}",
        f"--lines={LINES_MAX}", "--output=cat", "--quiet", "--no-pager",
    )  # fmt: skip
    return tuple(
        Command(
            argv=(program, *arguments),
            environment=environment,
            timeout_ms=TIMEOUT_MS,
            name="journalctl",
        )
        for arguments in ((("--sync",), read) if is_fresh else (read,))
    )
