"""`/run/paceline/restarting`: the last state of a daemon that restarts for an upgrade.

While it exists, clients wait for the next daemon, and health checks are answered from it. The next
daemon removes it when it has joined. Every command loads this module, so it imports little.
"""

import json
import os
import time
from contextlib import suppress

from paceline.model.restart import RESTART_MS_MAX
from paceline.model.values.json import JsonRecord

NAME = "restarting"


class RestartFile:
    """The file in one runtime folder. It counts only until the restart is overdue."""

    def __init__(self, folder: str) -> None:
        """Touch nothing yet."""
        self._path = f"{folder}/{NAME}"

    def is_current(self) -> bool:
        """Say whether a restart is under way."""
        try:
            age_s = time.time() - os.stat(self._path).st_mtime
        except OSError:
            return False
        return abs(age_s) < RESTART_MS_MAX / 1000

    def read(self) -> JsonRecord | None:
        """Return the state while a restart is under way. Only root can read it."""
        try:
            with open(self._path, "rb") as file:
                state = json.load(file) if self.is_current() else None
        except (OSError, ValueError):
            return None
        return state if isinstance(state, dict) else None

    def write(self, state: JsonRecord) -> None:
        """Store a daemon's answer to `state`. A part of it reads as none. Raises OSError."""
        descriptor = os.open(self._path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
        with open(descriptor, "w", encoding="utf-8") as file:
            json.dump(state, file)

    def remove(self) -> None:
        """End the restart. If that fails, the file soon counts no longer."""
        with suppress(OSError):
            os.unlink(self._path)
