"""Roll back the syncs that a power cut has interrupted, before the daemon starts any server.

Each service gets a process of its own. A write to a frozen or hung disk cannot be interrupted, and
must hold up neither the daemon nor the other services.
"""

import math
import subprocess
import sys
import time
from pathlib import Path
from urllib.parse import unquote

from paceline.adapters.service_files.replacement import JOURNAL, Replacement
from paceline.adapters.service_files.store import FOLDER, RECOVERING, Store
from paceline.adapters.service_files.summary import forget_summary
from paceline.adapters.service_files.tree import Tree
from paceline.model.errors import InvalidRequestError

WAIT_S_MAX = 20.0
"""Well within the time that systemd gives the daemon to start."""


class Rollbacks:
    """The processes that go back to the old files of all services."""

    def __init__(self, state: Path, root: Path = Path("/")) -> None:
        """Start them."""
        self._results: dict[str, str] = {}
        self._workers: dict[str, subprocess.Popen[str]] = {}
        for name in sorted(unquote(x.parent.name) for x in state.glob(f"{FOLDER}/*/{JOURNAL}")):
            argv = (sys.executable, "-Pm", __name__, str(state), str(root), name)
            try:
                self._workers[name] = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True)
            except OSError as error:
                self._results[name] = _failure(error)

    def wait(self) -> list[str]:
        """Wait for them, at most `WAIT_S_MAX`. Return lines to log."""
        results, until_s = dict(self._results), time.monotonic() + WAIT_S_MAX
        for name, worker in self._workers.items():
            try:
                said, _ = worker.communicate(timeout=max(until_s - time.monotonic(), 0.1))
                results[name] = said or _failure(f"exit status {worker.returncode}")
            except subprocess.TimeoutExpired:
                results[name] = (
                    f"an interrupted sync is still being rolled back after {WAIT_S_MAX:.0f} s; a "
                    "disk may be frozen. The service cannot start on this node until that has ended"
                )
        return [f"service {name}: {text}" for name, text in results.items()]

    def find_running(self) -> list[str]:
        """Return the services whose rollback has not ended."""
        return [name for name, worker in self._workers.items() if worker.poll() is None]


def roll_back(state: Path, root: Path, service: str) -> str:
    """Go back to one service's old files, and say how that went."""
    store = Store(state, service)
    try:
        # The process of an earlier daemon may still be at work.
        with store.locked(math.inf if store.is_recovering() else 0), store.locked(1, RECOVERING):
            forget_summary(store)
            Replacement(Tree(root), store).roll_back(owes_reload=True)
    except (OSError, InvalidRequestError) as error:
        return _failure(error)
    return "an interrupted sync of its files was rolled back"


def _failure(reason: object) -> str:
    return f"an unfinished sync was not rolled back: {reason}"


if __name__ == "__main__":
    sys.stdout.write(roll_back(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3]))
