"""Decide whether and when a daemon restarts its Corosync after a crash.

`model.corosync.restarts` has the rules and their reasons; this module keeps the state that they
need. It is not a component of the replica. The daemon (`daemon.engine_restart`) and the simulator
each drive it with Corosync's events.
"""

from paceline.cib.parse.document import read_configuration
from paceline.model.corosync.corosync_conf import Section
from paceline.model.corosync.restarts import QUORUM_KEPT_MS, Restarts, why_no_restart
from paceline.model.stateless import find_needing_fencing
from paceline.replica.events import EngineConnected, EngineLost, Event, QuorumChanged, RingChanged
from paceline.replica.member.settings import read_settings
from paceline.replica.member.stateless.pair import PARTNER_WAIT_MS


class EngineCrashes:
    """What one daemon remembers of its Corosync across crashes."""

    def __init__(self) -> None:
        """Begin with no crash and no event."""
        self._restarts = Restarts()
        """The current series of restarts. `note_start` counts, and `plan_start` ends an old series.
        """
        self._is_lost = self._is_alone = self._is_quorate = False
        """Set by `hear`. A crash clears `_is_quorate`, but `_is_alone` keeps the last ring's."""
        self._quorum_ends_ms: int | None = None
        """Until when this node may get its quorum back. Set if it was alone and had quorum at a
        crash, and cleared when another node joins the ring."""

    def hear(self, event: Event, now_ms: int) -> None:
        """Update the state with one of Corosync's events."""
        match event:
            case EngineLost():
                if self._is_alone and self._is_quorate:
                    self._quorum_ends_ms = now_ms + QUORUM_KEPT_MS
                self._is_lost, self._is_quorate = True, False
            case EngineConnected():
                self._is_lost = False
            case RingChanged():
                self._is_alone = len(event.node_ids) == 1
                if not self._is_alone:
                    self._quorum_ends_ms = None
            case QuorumChanged():
                self._is_quorate = event.is_quorate

    def find_obstacle(self, conf: Section, node_id: int, document: bytes, wall_ms: int) -> str:
        """Return why Corosync has to stay down; an empty text if it may be restarted.

        `document` is the CIB. Raises InvalidRequestError if it cannot be read.
        """
        settings = read_settings(document, wall_ms)
        can_harm = settings.is_fencing_on or find_needing_fencing(read_configuration(document))
        return why_no_restart(
            conf,
            node_id,
            ignores_quorum=settings.no_quorum_policy == "ignore",
            may_act_alone=self._is_alone or not can_harm,
        )

    def plan_start(self, now_ms: int) -> int:
        """Return the pause before the next restart, which grows within a series of crashes."""
        self._restarts = self._restarts.at(now_ms)
        return self._restarts.pause_ms

    def note_start(self, now_ms: int) -> None:
        """Count a restart."""
        self._restarts = Restarts(self._restarts.starts + 1, now_ms)

    def is_owed_quorum(self, now_ms: int) -> bool:
        """Return whether this node had quorum alone, and its restarted Corosync has forgotten that.

        The caller may then cancel `wait_for_all`. Another node can have gained quorum meanwhile
        only through an administrator. To find such a node first, call this only after
        `wait_for_links_ms`.
        """
        is_recent = self._quorum_ends_ms is not None and now_ms < self._quorum_ends_ms
        return is_recent and not self._is_lost and not self._is_quorate


def wait_for_links_ms(token_ms: int) -> int:
    """Return how long a new Corosync needs to meet the nodes that are running."""
    return max(PARTNER_WAIT_MS, token_ms)
