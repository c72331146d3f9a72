"""What the cluster would do, for programs."""

from paceline.foresight.summary import changes
from paceline.model.json import Json
from paceline.model.snapshot import Snapshot
from paceline.scheduler.run import run


def action_records(cluster: Snapshot) -> list[Json]:
    """Return the lines of a transition summary; `source` and `target` are nodes."""
    return [
        {
            "verb": each.verb,
            "resource": each.resource or None,
            "source": each.source or None,
            "target": each.target or None,
            "role": each.role_now or None,
            "next_role": each.role_next or None,
            "reason": each.reason or None,
            "is_blocked": each.is_blocked,
        }
        for each in changes(run(cluster, with_reasons=True))
    ]
