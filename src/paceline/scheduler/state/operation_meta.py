"""The options of an operation, such as its timeout, from the configuration alone."""

from collections.abc import Sequence

from paceline.cib.rule_evaluation import Moment, RuleContext, pick_values
from paceline.model.configuration import AttributeSet, Operation
from paceline.model.plan import Agent
from paceline.model.values.durations import parse_duration_ms

DEFAULT_TIMEOUT_MS = 20_000
"""The timeout of an operation that has none of its own and no default."""


def configured_meta(
    agent: Agent | None,
    operation: Operation | None,
    task: str,
    interval_ms: int,
    *,
    defaults: Sequence[AttributeSet],
    moment: Moment,
) -> dict[str, str]:
    """Return an operation's options: its meta attributes, its attributes, then the defaults."""
    context = RuleContext(moment=moment, agent=agent, operation=task, interval_ms=interval_ms)
    values: dict[str, str] = {}
    if operation is not None:
        pick_values(operation.meta, context, into=values)
        for name, value in operation.attributes:
            if name != "description":
                values.setdefault(name, value)
    pick_values(defaults, context, into=values)
    return values


def timeout_ms_of(meta: dict[str, str]) -> int:
    """Return the timeout in milliseconds that an operation's meta attributes say."""
    text = meta.get("timeout")
    if text is None:
        return DEFAULT_TIMEOUT_MS
    try:
        value = parse_duration_ms(text)
    except ValueError:
        return DEFAULT_TIMEOUT_MS
    return value if value > 0 else DEFAULT_TIMEOUT_MS
