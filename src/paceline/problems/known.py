"""The finder's input. A field keeps its default where that knowledge was not gathered."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from paceline.display.overview.situation import Situation
from paceline.display.status.view import StatusView
from paceline.foresight.design.mistake import DesignCheck
from paceline.foresight.failover import Failover
from paceline.model.config_change import ConfigChange
from paceline.model.corosync.corosync_conf import Section
from paceline.model.health.problem import Acknowledgement, Problem
from paceline.model.history import Episode, Fencing
from paceline.model.snapshot import Snapshot

SAME_FENCING_MS = 60_000
"""The history's record of a fencing is this close to the cluster's.

The history hears of it only after Corosync has formed a membership without the node.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class CorosyncFacts:
    """This node's Corosync. The votes are read only without quorum, and are 0 otherwise."""

    conf: Section | None = None
    present_votes: int = 0
    needed_votes: int = 0
    waits_for_all: bool = False
    without_device: tuple[str, ...] = ()
    """The members that do not get the vote of the quorum device."""
    watchdog_fencing_ms: int = 0
    """stonith-watchdog-timeout."""
    watchdog_ms: int = 0
    """The timeout of the watchdog that this node feeds."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Known:
    """Everything that is known about a cluster at one moment."""

    snapshot: Snapshot
    view: StatusView
    situation: Situation | None = None
    """The scheduler's reasons. They cost one decision, so `pcs status` does without them.

    They are also left out for a user who sees only part of the configuration: they would be wrong.
    """
    plan_error: str = ""
    """Why the scheduler failed on this snapshot, if it did. Then there is no `situation`."""
    is_live: bool = True
    """False for a file."""
    sees_configuration: bool = True
    """False if ACLs hide some of it from the user: then nothing may be reported as missing."""
    episodes: Sequence[Episode] = ()
    """This node's recent history, the newest last."""
    changes: Sequence[ConfigChange] = ()
    """The configuration changes before the known failures, the newest first."""
    fencings: Mapping[str, Fencing] = field(default_factory=dict)
    """Why each node that is fenced now, or was recently, was fenced."""
    corosync: CorosyncFacts = field(default_factory=CorosyncFacts)
    fenced_ms: Mapping[str, int] = field(default_factory=dict)
    """When each node was last fenced, according to the history."""
    design: DesignCheck = field(default_factory=DesignCheck)
    failovers: Mapping[str, Failover] = field(default_factory=dict)
    """Whether each running service would survive the loss of its node, by its name."""
    acknowledgements: Mapping[str, Acknowledgement] = field(default_factory=dict)
    """By problem id."""

    @property
    def now_ms(self) -> int:
        """The moment at which this was gathered."""
        return self.view.updated_ms

    def find_fencing(self, node: str, completed_ms: int) -> Fencing | None:
        """Return the history's record of the fencing that the status dates at `completed_ms`."""
        found = self.fencings.get(node)
        return found if found and abs(found.time_ms - completed_ms) < SAME_FENCING_MS else None


Check = Callable[[Known], Iterable[Problem]]
