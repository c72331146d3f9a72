"""Cluster options and other name-value sets, read without the scheduler's rule evaluator.

Rules on dates and on agents are understood. A set under any other rule is skipped.
"""

from collections.abc import Iterable

from paceline.model import configuration as model
from paceline.model.plan import Agent
from paceline.model.snapshot import Snapshot
from paceline.model.values.booleans import parse_flag


def read_values(
    sets: Iterable[model.AttributeSet], now_ms: int, agent: Agent | None = None
) -> dict[str, str]:
    """Return the values that hold now. The first set that has a name decides."""
    values: dict[str, str] = {}
    for each in sets:
        if each.rule is None or holds(each.rule, now_ms, agent):
            for name, value in each.pairs:
                if value != "#default":
                    values.setdefault(name, value)
    return values


def holds(condition: model.Expression, now_ms: int, agent: Agent | None = None) -> bool:
    """Say whether a rule, or one of its expressions, is known to be true."""
    match condition:
        case model.Rule():
            results = [holds(each, now_ms, agent) for each in condition.expressions]
            return all(results) if condition.is_and or not results else any(results)
        case model.DateExpression(spec=None, start_ms=start_ms, end_ms=end_ms):
            has_begun = condition.operation == "lt" or start_ms is None or start_ms <= now_ms
            return has_begun and (condition.operation == "gt" or end_ms is None or now_ms < end_ms)
        case model.ResourceExpression() if agent is not None:
            return (
                condition.agent_class in (None, agent.agent_class)
                and condition.provider in (None, agent.provider)
                and condition.agent_type in (None, agent.agent_type)
            )
    return False


class Options:
    """The cluster options that the rules depend on."""

    def __init__(self, snapshot: Snapshot) -> None:
        """Read them as they are at the snapshot's time."""
        values = read_values(snapshot.configuration.options, snapshot.status.now_ms)
        fencing = values.get("fencing-enabled", values.get("stonith-enabled"))
        self.has_fencing = parse_flag(fencing, True)
        self.has_startup_fencing = parse_flag(values.get("startup-fencing"), True)
        self.in_maintenance = parse_flag(values.get("maintenance-mode"), False)
        self.has_probes = parse_flag(values.get("enable-startup-probes"), True)
