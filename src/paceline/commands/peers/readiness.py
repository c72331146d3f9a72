"""The definition of "this node is ready", for every command that starts or reboots a node.

A node is ready when the next command, or the next failure, can rely on it:

1. Its daemon has joined the cluster. A running Corosync is not enough.
2. The cluster has quorum.
3. The others count on its watchdog, if nothing else can fence it.
4. Its API service answers.

Only the first is certain to come: the other nodes may be off, and the API service disabled. So the
rest is awaited for a limited time, and then reported as a warning.
"""

import json
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from enum import Enum

from msgspec import convert

from paceline.cib.fencing.devices import levels_for
from paceline.cib.parse.document import read_configuration
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.watchdog import watched_nodes
from paceline.model.errors import UnreachableError
from paceline.model.status import ClusterStatus
from paceline.model.values.node_name import is_address
from paceline.ports.daemon import Daemon
from paceline.ports.node_calls import ReadServices, ReadStatus, ServicesRead, StatusRead
from paceline.ports.peers import PeerProblem, Trouble
from paceline.replica.member.settings import read_settings

ANSWER_MS_MAX = 10_000
POLL_MS = 200
PEER_POLL_MS = 2000
"""Asking another node for its status starts a process there."""
_NOT_LISTENING = (Trouble.REFUSED, Trouble.REJECTED, Trouble.SILENT, Trouble.BROKEN)
"""Other troubles, such as a missing token, do not end by waiting."""


class Part(Enum):
    """One condition of being ready. The value is the code of its report."""

    DAEMON = "not-started-in-time"
    QUORUM = "no-quorum"
    WATCHDOG = "watchdog-not-counted"
    API = "api-not-back"


PATIENCE_MS = {Part.QUORUM: 20_000, Part.WATCHDOG: 20_000, Part.API: 60_000}
"""How long each is awaited after the daemon has joined. The API service starts late in a boot."""
_WARNINGS = {
    Part.QUORUM: "the cluster has no quorum yet: no resources start until more nodes join",
    Part.WATCHDOG: "{nodes} cannot be fenced: no fence device, and no watchdog that counts\n"
    "  to find out why:  paceline doctor",
    Part.API: "the API service of {nodes} does not answer\n"
    "  on {nodes}, run:  systemctl enable --now paceline-api",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Missing:
    """The first condition that is not met, and by which nodes."""

    part: Part
    nodes: tuple[str, ...] = ()

    def is_awaited(self, since_join_ms: int) -> bool:
        """Say whether to wait longer, this long after the daemons have joined."""
        return self.part is Part.DAEMON or since_join_ms < PATIENCE_MS[self.part]


def wait_until_ready(
    request: Request, ports: Ports, names: Sequence[str], limit_ms: int
) -> Part | None:
    """Wait for these cluster nodes, or without names for this one. Return what is still missing.

    A missing daemon is for the caller to report. Anything else has been reported as a warning.
    """
    joined_ms = ports.monotonic_ms()
    deadline_ms = joined_ms + limit_ms
    missing: Missing | None = Missing(part=Part.DAEMON)
    while missing and (left_ms := deadline_ms - ports.monotonic_ms()) > 0:
        had_joined = missing.part is not Part.DAEMON
        missing, pause_ms = _look(ports, names, min(left_ms, ANSWER_MS_MAX))
        if not had_joined:
            joined_ms = ports.monotonic_ms()
        if missing is None or not missing.is_awaited(ports.monotonic_ms() - joined_ms):
            break
        ports.pause(min(left_ms, pause_ms))
    if missing and missing.part is not Part.DAEMON:
        text = _WARNINGS[missing.part].format(nodes=", ".join(missing.nodes))
        request.findings.warn(missing.part.value, text)
    return missing.part if missing else None


def find_missing(
    ports: Ports, names: Sequence[str], timeout_ms: int = ANSWER_MS_MAX
) -> Missing | None:
    """Look once, through this node's daemon. Raises UnreachableError."""
    missing = find_missing_in_cluster(ports.daemon, names, timeout_ms)
    return missing or (_find_silent_api(ports, names, timeout_ms) if names else None)


def find_missing_in_cluster(
    daemon: Daemon, names: Sequence[str] = (), timeout_ms: int = ANSWER_MS_MAX
) -> Missing | None:
    """Check all that a daemon knows, which is all but the API service. Raises UnreachableError."""
    state = daemon.state("configuration", "status", with_history=False, timeout_ms=timeout_ms)
    if not state.status:
        return Missing(part=Part.DAEMON)
    status = convert(state.status, ClusterStatus)
    wanted = [name.lower() for name in names or (status.local_node,)]
    joined = [node.name for node in status.nodes if node.has_joined]
    if missing := _find_in_membership(wanted, joined, is_quorate=status.is_quorate):
        return missing
    settings = read_settings(state.configuration, status.now_ms)
    if settings.is_fencing_on and settings.watchdog_timeout_ms > 0:
        configuration, watched = read_configuration(state.configuration), watched_nodes(daemon)
        unwatched = [name for name in joined if name.lower() in wanted and name not in watched]
        if nodes := tuple(name for name in unwatched if not levels_for(configuration, name, ())):
            return Missing(part=Part.WATCHDOG, nodes=nodes)
    return None


def _look(ports: Ports, names: Sequence[str], timeout_ms: int) -> tuple[Missing | None, int]:
    """Return what is missing, and how long to pause before the next look."""
    try:
        return find_missing(ports, names, timeout_ms), POLL_MS
    except UnreachableError:  # The daemon here is still starting, or was not started.
        if names and not any(map(ports.open_peers().is_local, names)):
            return _find_missing_there(ports, names, timeout_ms), PEER_POLL_MS
        return Missing(part=Part.DAEMON), POLL_MS


def _find_missing_there(ports: Ports, names: Sequence[str], timeout_ms: int) -> Missing | None:
    """Look through `status --json` of the first node, which says nothing of watchdogs."""
    asked = [(names[0], ReadStatus(is_json=True))]
    ((_, answer),) = ports.open_peers().ask(asked, StatusRead, wait_ms_max=timeout_ms)
    try:
        status = json.loads(answer.text if isinstance(answer, StatusRead) else "")
        joined = [n["name"] for n in status["nodes"] if n["is_online"] and not n["is_pending"]]
        missing = _find_in_membership(names, joined, is_quorate=status["is_quorate"])
    except (ValueError, KeyError, TypeError):
        return Missing(part=Part.DAEMON)
    return missing or _find_silent_api(ports, names, timeout_ms)


def _find_in_membership(
    wanted: Sequence[str], joined: Collection[str], *, is_quorate: bool
) -> Missing | None:
    # Nodes that corosync.conf has no names for are wanted by address, and have joined by name.
    named = {name.lower() for name in wanted if not is_address(name)}
    if not named <= {name.lower() for name in joined} or len(joined) < len(wanted):
        return Missing(part=Part.DAEMON)
    return None if is_quorate else Missing(part=Part.QUORUM)


def _find_silent_api(ports: Ports, names: Sequence[str], timeout_ms: int) -> Missing | None:
    asked = [(name, ReadServices()) for name in names]
    nodes = tuple(
        name
        for name, answer in ports.open_peers().ask(asked, ServicesRead, wait_ms_max=timeout_ms)
        if isinstance(answer, PeerProblem) and answer.trouble in _NOT_LISTENING
    )
    return Missing(part=Part.API, nodes=nodes) if nodes else None
