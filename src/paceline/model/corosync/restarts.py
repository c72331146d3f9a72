"""When a Corosync that has crashed is started again.

To the other nodes its return is the end of a partition, so no fencing and no watchdog relies on it
staying down. But a new Corosync is alone until its links are up. A node that may act alone would
then fence the others, or start what they run.
"""

from typing import NamedTuple

from msgspec.structs import replace

from paceline.model.address_probe import SILENT_MS_MIN
from paceline.model.corosync.corosync_conf import Section, read_nodes
from paceline.model.corosync.votes import configured_votes

PAUSES_MS = (SILENT_MS_MIN, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000)
"""Before each start of a series; the last one repeats. systemd allows five starts in 10 s.

The first lets a successor notice the silence and take a stateless address. If it heard this node
again before that, clients would wait for the new ring.
"""
SERIES_ENDS_MS = 120_000
"""A crash this long after the last start begins a new series."""
QUORUM_KEPT_MS = 120_000
"""A last node gets its quorum back if Corosync returns within this time: the longest pause fits."""
ACTS_ALONE = "a new Corosync is alone at first, and this node would then act without the others"
OWN_WATCHDOG = "corosync.conf gives it a watchdog, which is meant to reset this machine"


class Restarts(NamedTuple):
    """The starts of the present series, and the time of the last."""

    starts: int = 0
    last_ms: int = 0

    def at(self, now_ms: int) -> "Restarts":
        """Return the series that a crash at this time belongs to."""
        return self if now_ms - self.last_ms < SERIES_ENDS_MS else Restarts()

    @property
    def pause_ms(self) -> int:
        """The time from a crash to the next start."""
        return PAUSES_MS[min(self.starts, len(PAUSES_MS) - 1)]


def why_no_restart(
    conf: Section, node_id: int, *, ignores_quorum: bool, may_act_alone: bool
) -> str:
    """Return why Corosync has to stay down; "" if it need not.

    `may_act_alone`: the node was alone before the crash, or can harm no other node.
    """
    if conf.whole("resources").find_option("watchdog_device") not in (None, "off"):
        return OWN_WATCHDOG
    nodes = {str(each.nodeid): each for each in read_nodes(conf)}
    if may_act_alone or len(nodes) == 1:
        return ""
    votes = replace(configured_votes(conf, nodes), has_quorum=False)
    own = str(node_id)
    has_quorum = own not in nodes or votes.is_quorate((own,), has_device=False)
    # Corosync applies auto_tie_breaker also to a node that has just started.
    wins_tie = (
        votes.tie_breakers[:1] == (own,)
        and not votes.waits_for_all
        and votes.held((own,)) >= votes.expected_votes // 2
    )
    return ACTS_ALONE if ignores_quorum or has_quorum or wins_tie else ""
