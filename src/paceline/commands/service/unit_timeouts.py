"""Give a service's systemd units as much time to start and to stop as systemd does.

systemd ends a start or a stop that hangs, so the cluster's timeout only has to come later than
systemd's. Source: `TimeoutStartSec=` and `TimeoutStopSec=` in systemd.service(5).
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from paceline.commands.service.parts import Operation, Part, Resource, resources_in
from paceline.commands.service.recipe import Job
from paceline.commands.service.unit_settings import UnitSettings, read_pulled_in, read_settings
from paceline.model.service.readiness import UnitTimeout
from paceline.model.values.durations import format_duration

SYSTEMD_DEFAULT_MS = 90_000
USUAL_MS = 100_000
"""What `resource create` gives every unit. No unit gets less."""
UNLIMITED_MS = {"start": 3_600_000, "stop": 600_000}
"""For a unit without a timeout. A start that is aborted begins again, and may never end. A stop
that hangs keeps clients waiting until this timeout has the node fenced."""
_LIMIT_MS_MAX = 86_400_000
"""A longer timeout is a way to write `infinity`."""
_MARGIN_MS_MIN, _MARGIN_SHARE = 10_000, 10
_COMMANDS = {
    "start": ("ExecCondition", "ExecStartPre", "ExecStartPost"),
    "stop": ("ExecStop", "ExecStopPost"),
}
_STARTED_AT_ONCE = ("simple", "exec", "idle")
_CLASS = "systemd:"


def with_unit_timeouts(
    job: Job, parts: Sequence[Part], *, except_for: Collection[str] = ()
) -> tuple[Part, ...]:
    """Return the parts, with the longest timeouts that their units have on any node.

    An operation that the recipe has set is kept. Call this once the plan's files are written,
    because they may be units or drop-ins. Raises InvalidRequestError.
    """
    return tuple(
        _with_timeouts(job, each)
        if isinstance(each, Resource) and _unit_of(each) and each.id not in except_for
        else each
        for each in parts
    )


def _with_timeouts(job: Job, resource: Resource) -> Resource:
    unit, given = _unit_of(resource), {each.name for each in resource.operations}
    by_node = {node: read_settings(job, node, unit) for node in job.nodes}
    wanted_ms = {
        "start": max(
            sum(_allowed_ms(x, "start") for x in (own, *read_pulled_in(job, node, own)))
            for node, own in by_node.items()
        ),
        "stop": max(_allowed_ms(each, "stop") for each in by_node.values()),
    }
    added = {task: _with_margin(ms) for task, ms in wanted_ms.items() if task not in given}
    if "stop" in added and max(_needed_ms(each, "stop") for each in by_node.values()) > USUAL_MS:
        job.request.findings.inform(
            "slow-stop",
            f"If {unit} hangs while it stops, a failover waits for up to "
            f"{format_duration(added['stop'])}. Its TimeoutStopSec decides that.",
        )
    operations = (
        Operation(name=task, interval="0s", timeout=format_duration(ms))
        for task, ms in added.items()
        if ms > USUAL_MS
    )
    return replace(resource, operations=(*resource.operations, *operations))


def read_unit_timeouts(job: Job, node: str, parts: Sequence[Part]) -> Iterator[UnitTimeout]:
    """Yield the starts and stops that need more than the usual timeout on a node."""
    for resource in filter(_unit_of, resources_in(parts).values()):
        settings = read_settings(job, node, _unit_of(resource))
        for task in _COMMANDS:
            if (needed_ms := _needed_ms(settings, task)) > USUAL_MS:
                advised_ms = _with_margin(_allowed_ms(settings, task))
                yield UnitTimeout(
                    resource=resource.id, task=task, needed_ms=needed_ms, advised_ms=advised_ms
                )


def _unit_of(resource: Resource) -> str:
    return resource.agent.removeprefix(_CLASS) if resource.agent.startswith(_CLASS) else ""


def _needed_ms(settings: UnitSettings, task: str) -> int:
    """Return the time that a unit asks for. Most have systemd's default, and use little of it."""
    is_default = settings.timeout_ms(task) == SYSTEMD_DEFAULT_MS
    return SYSTEMD_DEFAULT_MS if is_default else _limit_ms(settings, task)


def _allowed_ms(settings: UnitSettings, task: str) -> int:
    """Return how long systemd may let a start or a stop go on.

    A server that notifies systemd can extend its timeout while it makes progress
    (`EXTEND_TIMEOUT_USEC` in sd_notify(3)), and nothing shows whether it will. A stop gets no time
    for that: only the cluster's timeout helps if a process cannot be killed.
    """
    can_extend = task == "start" and settings.get("NotifyAccess") not in ("", "none")
    return max(_limit_ms(settings, task), UNLIMITED_MS[task] if can_extend else 0)


def _limit_ms(settings: UnitSettings, task: str) -> int:
    """Each command has the whole timeout, and so has the wait for the server itself."""
    timeout_ms = settings.timeout_ms(task)
    if timeout_ms is None or timeout_ms > _LIMIT_MS_MAX:
        return UNLIMITED_MS[task]
    steps = sum(map(settings.count, _COMMANDS[task]))
    if task == "stop":
        steps += 1
    elif settings.get("Type") not in _STARTED_AT_ONCE:
        steps += max(1, settings.count("ExecStart"))
    return timeout_ms * max(1, steps)


def _with_margin(ms: int) -> int:
    return (ms + max(_MARGIN_MS_MIN, ms // _MARGIN_SHARE)) // 1000 * 1000
