"""Who may do what in this node's cluster: its access control lists, also while no daemon runs."""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from paceline.adapters.auth.accounts import groups_of
from paceline.adapters.node_paths import CIB_NAME, NodePaths
from paceline.adapters.storage.durable_files import read_if_there
from paceline.cib.access import authorize as door
from paceline.cib.access.authorize import Caller, Reading
from paceline.model.errors import UnreachableError
from paceline.model.rights import Right
from paceline.ports.daemon import Daemon

if TYPE_CHECKING:
    from paceline.cib.access.history import HistoryRights

ANSWER_MS_MAX = 5_000
CIB_BYTES_MAX = 512 * 1024 * 1024


class ClusterRights:
    """The running configuration's lists; where nothing runs, those of the last one."""

    def __init__(self, paths: NodePaths, daemon: Daemon) -> None:
        """Remember where to look; nothing is read yet."""
        self._paths, self._daemon = paths, daemon

    def find_refusal(self, right: Right, user: str) -> str:
        """Return why the user has not this right, "" where he has it."""
        caller = Caller(user=user, groups=groups_of(user))
        return door.find_refusal(right, caller, self._read_configuration)

    def reading_of(self, user: str) -> Reading:
        """Return how much the user may read."""
        caller = Caller(user=user, groups=groups_of(user))
        return door.reading_of(caller, self._read_configuration())

    def find_readable(
        self, document: bytes, user: str, later: Iterable[bytes] = ()
    ) -> bytes | None:
        """Return what the user may read of an old configuration; `later` are those since."""
        return self.to_past(user).configuration(document, later)

    def to_past(self, user: str) -> "HistoryRights":
        """Return the user's rights to the history."""
        from paceline.cib.access.history import HistoryRights  # slow to load, and rarely needed

        return HistoryRights(Caller(user=user, groups=groups_of(user)), self._read_configuration())

    def remote_hosts(self, hosts: Sequence[str]) -> tuple[str, ...]:
        """Return those of the hosts that are remote or guest nodes.

        It goes by the stored configuration: a daemon that hangs must not keep administrators out.
        """
        return door.remote_hosts(hosts, self._read_stored())

    def _read_configuration(self) -> bytes:
        """Return the configuration; b"" where this node has none."""
        try:
            answer = self._daemon.state("configuration", timeout_ms=ANSWER_MS_MAX)
            if answer.is_ok:
                return answer.configuration
        except UnreachableError:
            pass
        return self._read_stored()

    def _read_stored(self) -> bytes:
        return read_if_there(self._paths.state / CIB_NAME, size_max=CIB_BYTES_MAX) or b""
