"""Announce a daemon's restart (`daemon.upgrade`) to the other members and to local clients."""

import os
from contextlib import suppress

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.restart_file import RestartFile
from paceline.adapters.clients.runtime_folder import runtime_dir
from paceline.model.errors import UnreachableError
from paceline.model.restart import RESTART_ATTRIBUTE
from paceline.ports.daemon import Daemon

ANSWER_MS_MAX = 5_000
"""A restart does not wait longer for a cluster that cannot take its announcement."""


class Announcement:
    """The two steps. Either may fail: the restart is then reported like a crash."""

    def __init__(self, daemon: Daemon, file: RestartFile) -> None:
        """Speak for this daemon, through its socket."""
        self._daemon, self.file = daemon, file

    def tell_members(self) -> None:
        """Set the attribute, and wait until it is delivered."""
        with suppress(UnreachableError):
            state = self._daemon.state("status", with_history=False, timeout_ms=ANSWER_MS_MAX)
            for node in state.nodes:
                if node["name"] == state.status["local_node"]:
                    values = {RESTART_ATTRIBUTE: str(node["incarnation"])}
                    self._daemon.set_attributes(values, private=True, timeout_ms=ANSWER_MS_MAX)

    def tell_clients(self) -> None:
        """Store the state. It stays true only if no agent runs between now and the exit."""
        with suppress(UnreachableError, OSError):
            state = self._daemon.state("configuration", "status", timeout_ms=ANSWER_MS_MAX)
            self.file.write(state.record)


def make_announcement() -> Announcement:
    """Return the announcement of this node's daemon."""
    return Announcement(DaemonClient(), RestartFile(runtime_dir(os.environ)))
