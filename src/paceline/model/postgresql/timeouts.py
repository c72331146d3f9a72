"""How long the agent waits before it takes the next step. Each is a parameter of the resource."""

import math
from collections.abc import Mapping
from dataclasses import dataclass

NO_TIMEOUT = "none"
DEFAULTS_S = {"disk_timeout": 60, "recovery_timeout": 60, "vote_timeout": 10, "consumer_timeout": 3}
"""By the names of the parameters."""
OPTIONAL = ("disk_timeout", "recovery_timeout")
"""These may be `NO_TIMEOUT`, and then never cause a failover."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Timeouts:
    """The limits, in seconds."""

    disk_s: float
    """A primary that completes no write for so long fails over."""
    recovery_s: float
    """So does one whose crash recovery takes longer."""
    vote_s: float
    """An election then goes on without the nodes that are not ready, if the mode allows that."""
    consumer_s: float
    """A shutdown then disconnects the replication clients that have not confirmed all WAL."""


def read_timeouts(parameters: Mapping[str, str]) -> Timeouts:
    """Return the limits in the resource's parameters. Raises ValueError."""

    def read(name: str) -> float:
        text = parameters.get(name) or str(DEFAULTS_S[name])
        return math.inf if text == NO_TIMEOUT else int(text)

    return Timeouts(
        disk_s=read("disk_timeout"),
        recovery_s=read("recovery_timeout"),
        vote_s=read("vote_timeout"),
        consumer_s=read("consumer_timeout"),
    )
