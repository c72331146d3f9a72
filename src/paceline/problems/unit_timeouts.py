"""Services whose systemd units may take longer to start or to stop than the cluster waits."""

from collections.abc import Iterator, Sequence

from paceline.cib.rule_evaluation import Moment
from paceline.foresight.design.settings import timeouts_command
from paceline.model.configuration import Configuration, Operation, Primitive
from paceline.model.health.problem import Problem, Remedy, Severity, resource
from paceline.model.resource_tree import primitives_in
from paceline.model.service.readiness import UnitTimeout
from paceline.model.values.durations import format_duration
from paceline.scheduler.state.operation_meta import configured_meta, timeout_ms_of

_CONSEQUENCES = {
    "start": "A slow start, such as a crash recovery, is aborted each time that it is tried.",
    "stop": "A slow stop counts as failed, which gets the node fenced.",
}


def unit_timeout_problems(
    configuration: Configuration, main: str, found: Sequence[UnitTimeout]
) -> Iterator[Problem]:
    """Yield a problem of the resource `main` for each such unit, by its longest timeouts."""
    for primitive in primitives_in(configuration.resources) if found else ():
        own = [each for each in found if each.resource == primitive.id]
        if short := list(_short_operations(configuration, primitive, own)):
            yield _problem(main, primitive, short)


def _short_operations(
    configuration: Configuration, primitive: Primitive, found: Sequence[UnitTimeout]
) -> Iterator[tuple[Operation, int, int]]:
    """Yield the operations with too little time, with their timeout and the advised one."""
    for task in _CONSEQUENCES:
        if not (wanted := [each for each in found if each.task == task]):
            continue
        named = (each for each in primitive.operations if each.name == task)
        operation, defaults = (
            next(named, Operation(id="", name=task)),
            configuration.operation_defaults,
        )
        has_ms = timeout_ms_of(
            configured_meta(
                primitive.agent, operation, task, 0, defaults=defaults, moment=Moment(0)
            )
        )
        if has_ms < max(each.needed_ms for each in wanted):
            yield operation, has_ms, max(each.advised_ms for each in wanted)


def _problem(
    main: str, primitive: Primitive, short: Sequence[tuple[Operation, int, int]]
) -> Problem:
    unit = primitive.agent.agent_type
    limits = " and ".join(f"{format_duration(ms)} to {each.name}" for each, ms, _ in short)
    settings = " and ".join(f"Timeout{each.name.capitalize()}Sec" for each, _, _ in short)
    return Problem(
        code="unit-timeout",
        severity=Severity.WARNING,
        subject=resource(main),
        key=primitive.id,
        title=f"the timeout of {primitive.id} is too short: the cluster gives {unit} {limits}, "
        "and systemd allows more",
        cause=" ".join(_CONSEQUENCES[each.name] for each, _, _ in short),
        remedies=(
            Remedy(
                text="Give it the unit's own time, which restarts nothing",
                command=timeouts_command(primitive.id, short),
            ),
            Remedy(text=f"Or lower the unit's {settings} on all nodes"),
        ),
    )
