"""The clusters that the real `init` configures.

`init` needs hosts with logins, certificates and fence agents, which only the tests have. So
`tests/sim/pair/record_clusters.py` runs it and writes `clusters.json`. A test keeps that current.
"""

from collections.abc import Callable
from functools import cache
from importlib.resources import files

import msgspec

from paceline.sim.pair.history import Fencing


class Cluster(msgspec.Struct, frozen=True, kw_only=True):
    """What one call of `init` has left on the nodes. Files are given as lines."""

    fencing: Fencing
    is_virtual: bool
    watchdog_ms: int
    corosync_conf: tuple[str, ...]
    cib: tuple[str, ...]


Init = Callable[[Fencing, bool], Cluster]
"""Returns the cluster with this fencing: of virtual machines, or on bare metal."""


@cache
def read_recorded(fencing: Fencing, is_virtual: bool) -> Cluster:
    """Return the recorded cluster."""
    recorded = files("paceline.sim.pair").joinpath("clusters.json").read_bytes()
    clusters = msgspec.json.decode(recorded, type=list[Cluster])
    return next(x for x in clusters if (x.fencing, x.is_virtual) == (fencing, is_virtual))
