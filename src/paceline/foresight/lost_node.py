"""What the cluster would do if one member died at this moment, whatever it is doing."""

from paceline.display.dates import length_text
from paceline.foresight.dry_run import foresee
from paceline.foresight.events import Events, apply_events
from paceline.foresight.survey.ring import Ring
from paceline.foresight.takeover import takeover_lines
from paceline.model.history import Timings
from paceline.model.snapshot import Snapshot

LAST = "It is the last online node, so all resources would be down."
NO_QUORUM = "The remaining nodes would have no quorum."


def foresee_loss(now: Snapshot, lost: str, ring: Ring, timings: Timings) -> list[str]:
    """Return lines as of `--dry-run`."""
    others = [each for each in now.status.nodes if each.name in ring.votes and each.name != lost]
    if not any(each.is_online for each in others):
        return [LAST]
    has_quorum = now.status.is_quorate and ring.keeps_quorum((lost,))
    then, _ = apply_events(now, Events(nodes_failed=(lost,), quorum=has_quorum))
    notice = f"Corosync would take about {length_text(ring.notice_ms)} to detect the failure."
    lines = foresee(now, then, timings, votes=ring)
    takeovers = takeover_lines(now, lost, ring, timings)
    return [notice if has_quorum else f"{notice} {NO_QUORUM}", *takeovers, *lines]
