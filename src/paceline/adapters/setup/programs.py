"""Find and run the system's programs."""

import shutil
from collections.abc import Mapping

from paceline.adapters.host.facts import SEARCH_PATH
from paceline.adapters.process.run_command import RC_NOT_STARTED, Completed, run_bounded

PROGRAM_MS_MAX = 30_000


class Programs:
    """The programs in PATH and in the system's directories."""

    def __init__(self, environment: Mapping[str, str]) -> None:
        """Take PATH from the environment, and nothing else."""
        self._path = ":".join(filter(None, (environment.get("PATH"), SEARCH_PATH)))

    def has(self, name: str) -> bool:
        """Say whether a program is installed."""
        return shutil.which(name, path=self._path) is not None

    def run(self, name: str, *words: str, variables: Mapping[str, str] | None = None) -> Completed:
        """Run a program with English output. `variables` are the place for a password."""
        found = shutil.which(name, path=self._path)
        if found is None:
            return Completed(rc=RC_NOT_STARTED, err=f"{name} is not installed".encode())
        environment = {"PATH": self._path, "LC_ALL": "C", **(variables or {})}
        return run_bounded((found, *words), environment, PROGRAM_MS_MAX)

    def output(self, name: str, *words: str) -> str:
        """Return what a program prints; "" if it is missing or fails."""
        done = self.run(name, *words)
        return done.out.decode(errors="replace") if done.rc == 0 else ""
