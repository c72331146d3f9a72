"""What the cluster would do, for programs."""

from collections.abc import Sequence

from paceline.foresight.dry_run import Forecast
from paceline.foresight.outage import ExpectedOutage
from paceline.foresight.summary import Change, changes
from paceline.model.snapshot import Snapshot
from paceline.model.values.json import Json, JsonRecord
from paceline.scheduler.run import run


def action_records(cluster: Snapshot) -> list[Json]:
    """Return the lines of a transition summary; `source` and `target` are nodes."""
    return _actions(changes(run(cluster, with_reasons=True)))


def forecast_record(found: Forecast) -> JsonRecord:
    """Return the actions of all steps, and the outages. A `down_ms` of null means "stays down"."""
    return {
        "actions": _actions((*found.actions, *found.pending)),
        "outages": _outages(found.outages),
        "risks": [
            {"condition": each.condition, "outages": _outages(each.outages)} for each in found.risks
        ],
    }


def _actions(actions: Sequence[Change]) -> list[Json]:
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
        for each in actions
    ]


def _outages(outages: Sequence[ExpectedOutage]) -> list[Json]:
    return [
        {
            "resource": each.resource,
            "is_promoted": each.is_promotion,
            "down_ms": each.away_ms,
            "unmeasured_steps": each.unknown,
        }
        for each in outages
    ]
