"""A process that renews the lifetimes of addresses for as long as programs run here (ADR 26).

It outlives the daemon, so that a crash or an upgrade costs no outage. Its folder has an empty file
for each address. The daemon creates `ADDRESS.renew`, and renames it to `ADDRESS.release`. The
process then makes the address permanent and removes the file. It ends when the folder is empty,
or on SIGTERM, and leaves no lifetime behind.
"""

import fcntl
import os
import signal
import sys
import time
from collections.abc import Collection
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path

import paceline
from paceline.adapters.host.address_lifetime import FOREVER, set_lifetimes
from paceline.adapters.host.network_tables import Address
from paceline.model.address_lifetime import LIFETIME_S, RENEWAL_S

FOLDER = "address-lifetimes"
_RENEW, _RELEASE = ".renew", ".release"
_LOCK_DESCRIPTOR = 3


class AddressRenewer:
    """The daemon's side. The folder is in memory, so nothing here waits for a disk."""

    def __init__(self, runtime: Path) -> None:
        """Start nothing yet."""
        self._folder = runtime / FOLDER
        self._children: list[int] = []

    def choose(self, addresses: Collection[str]) -> None:
        """Set the addresses that have a lifetime. Raises OSError."""
        for path in self._folder.glob(f"*{_RENEW}"):
            if path.stem not in addresses:
                path.replace(path.with_suffix(_RELEASE))
        for address in addresses:
            self._folder.mkdir(mode=0o700, exist_ok=True)
            with open(self._folder / f"{address}{_RENEW}", "wb") as file:
                os.fsync(file.fileno())

    def keep_running(self) -> bool:
        """Start the process if it is missing, and say whether it has work. Raises OSError."""
        self._children = [pid for pid in self._children if not os.waitpid(pid, os.WNOHANG)[0]]
        try:
            lock = os.open(self._folder, os.O_RDONLY)
        except FileNotFoundError:
            return bool(self._children)
        try:
            with suppress(BlockingIOError):
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                if not _read_files(self._folder):
                    return bool(self._children)
                self._children.append(self._spawn(lock))
        finally:
            os.close(lock)
        return True

    def _spawn(self, lock: int) -> int:
        """It inherits the lock, and the daemon's priority: busy processors must not starve it."""
        return os.posix_spawn(
            sys.executable,
            (sys.executable, "-Pm", __name__, str(self._folder)),
            {**os.environ, "PYTHONPATH": str(Path(paceline.__file__).parents[1])},
            file_actions=((os.POSIX_SPAWN_DUP2, lock, _LOCK_DESCRIPTOR),),
            setsid=True,
            setsigmask=(),
        )


def renew(folder: Path) -> None:
    """Run until there is nothing left to do."""
    limited: set[Address] = set()
    signals: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    try:
        while files := _read_files(folder):
            released = {path: x for path, x in files.items() if path.suffix == _RELEASE}
            wanted = {x for path, x in files.items() if path not in released}
            limited |= wanted
            with suppress(OSError):  # The next round tries again.
                set_lifetimes(limited.union(released.values()) - wanted, FOREVER)
                limited = wanted
                for path in released:
                    path.unlink()
            with suppress(OSError):
                set_lifetimes(wanted, LIFETIME_S)
            time.sleep(RENEWAL_S)
            if signals:
                return
    finally:
        set_lifetimes(limited, FOREVER)


def _read_files(folder: Path) -> dict[Path, Address]:
    files = {}
    for path in folder.glob("*"):
        with suppress(ValueError):
            files[path] = ip_address(path.stem)
    return files


if __name__ == "__main__":
    renew(Path(sys.argv[1]))
