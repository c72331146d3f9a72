"""Give a service's systemd units as much time to start and to stop as systemd does."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from paceline.commands.service.parts import Operation, Part, Resource, resources_in
from paceline.commands.service.recipe import Job
from paceline.commands.service.unit_settings import read_pulled_in, read_settings
from paceline.model.service.readiness import UnitTimeout
from paceline.model.values.durations import format_duration
from paceline.services.unit_timeouts import (
    USUAL_MS,
    allowed_ms,
    find_long_timeouts,
    needed_ms,
    with_margin,
)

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
            sum(allowed_ms(x, "start") for x in (own, *read_pulled_in(job, node, own)))
            for node, own in by_node.items()
        ),
        "stop": max(allowed_ms(each, "stop") for each in by_node.values()),
    }
    added = {task: with_margin(ms) for task, ms in wanted_ms.items() if task not in given}
    if "stop" in added and max(needed_ms(each, "stop") for each in by_node.values()) > USUAL_MS:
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
        yield from find_long_timeouts(resource.id, read_settings(job, node, _unit_of(resource)))


def _unit_of(resource: Resource) -> str:
    return resource.agent.removeprefix(_CLASS) if resource.agent.startswith(_CLASS) else ""
