"""Collect the problem finder's input. All front ends get it here."""

from collections.abc import Sequence
from enum import IntEnum

from paceline.commands.request.contract import Ports
from paceline.commands.request.snapshots import cluster_of
from paceline.display.overview.situation import situation_of
from paceline.display.status.view import view_of
from paceline.model.errors import InvalidRequestError
from paceline.model.history import Episode
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.known import Known

EPISODES_MAX = 100
"""How far back the beginning of a problem is looked for."""


class Depth(IntEnum):
    """How much a caller can afford to find out. Each depth includes the lesser ones."""

    STATUS = 1
    """For `pcs status` and health checks, which are polled: no scheduler run, no history."""
    OVERVIEW = 2
    """Everything that this node knows. It never waits for another node."""
    DOCTOR = 3
    """Also what the other nodes must be asked for."""


def gather(ports: Ports, read: CibSnapshot, depth: Depth = Depth.OVERVIEW) -> Known:
    """Return what is known about the cluster, or the file, that `read` came from."""
    now_ms, is_live = ports.now_ms(), ports.cib.is_live
    snapshot = cluster_of(read, now_ms)
    is_deep = depth >= Depth.OVERVIEW
    situation = situation_of(snapshot) if is_deep else None
    return Known(
        snapshot=snapshot,
        view=situation.view if situation else view_of(snapshot, updated_ms=now_ms),
        situation=situation,
        is_live=is_live,
        episodes=_episodes(ports) if is_live and is_deep else (),
    )


def _episodes(ports: Ports) -> Sequence[Episode]:
    """The present is shown even if the history cannot be read; `paceline history` says why."""
    try:
        return ports.open_history().episodes(limit=EPISODES_MAX)
    except InvalidRequestError:
        return ()
