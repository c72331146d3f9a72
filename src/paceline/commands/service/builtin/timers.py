"""The option `--timer`: systemd timers that run only on the service's active node.

The cluster does not run a timer itself, but a target for it, as a last member of the service's
group. The target only wants the timer, so one that fails or is missing never harms the service. It
passes its stop on to the timer and to a job that still runs, and waits for both, so the disk can
be unmounted. A database has no group, so constraints tie its targets to the primary.

Sources: systemd.unit(5) for `PropagatesStopTo` (since systemd 249), and systemd.timer(5).
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial

from paceline.cib.parse.document import read_configuration
from paceline.commands.request.edit import read_cib
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service.cleanup import remove_files
from paceline.commands.service.lookup import configured_primitives
from paceline.commands.service.parts import Colocation, Operation, Order, Part, Resource
from paceline.commands.service.recipe import UNIT_MONITOR, Job, Option, OptionType, OwnFile, Plan
from paceline.display.services import serving_nodes
from paceline.model.errors import refusal
from paceline.model.host.unit_settings import UnitSettings
from paceline.model.service.readiness import Setup
from paceline.model.service.services import TIMER_PREFIX
from paceline.ports.host_calls import InspectHost, RunProgram
from paceline.services.records import read_services

OPTION = Option(
    name="timer",
    label="Timers",
    help="Systemd timers that run only on the active node, separated by commas",
    type=OptionType.NAMES,
)
HINT = "timer"
"""The code of what an examination finds. It never makes a node not ready."""
STOP_MS_MAX = 90_000
"""systemd's default for a job. It applies to each of ExecStop, SIGTERM and ExecStopPost."""
_STOP = Operation(name="stop", interval="0s", timeout="300s")
"""The cluster fences a node on which a stop takes longer. The default would be only 20 s."""
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9:_.-]*(@[A-Za-z0-9:_.-]+)?\.timer")
_TARGET = """\
# Written by 'paceline service'. The cluster starts this on the active node of a service.
[Unit]
Description=Run {timer} on this node
DefaultDependencies=no
Wants={timer}
Before={timer} {job}
PropagatesStopTo={timer} {job}
"""


def timers_in(answers: Mapping[str, str]) -> tuple[str, ...]:
    """Return the full names of a service's timers."""
    names = filter(None, answers.get(OPTION.name, "").split(","))
    return tuple(f"{each.removesuffix('.timer')}.timer" for each in names)


def target_text(timer: str, unit: str) -> str:
    """Return the unit file of the target for a timer and the unit that it starts."""
    return _TARGET.format(timer=timer, job=unit)


def _member_id(job: Job, timer: str) -> str:
    return f"{job.name}-timer-{_stem(timer)}"


def with_timers(job: Job, plan: Plan, *, promoted: str = "") -> Plan:
    """Return a plan with the service's timers added. Raises InvalidRequestError.

    They run where the clone `promoted` is promoted, or else in the service's group.
    """
    timers, is_asked = timers_in(job.answers), job.request.has(OPTION.name)
    if not timers and not is_asked:
        return plan
    services = read_services(read_configuration(read_cib(job.ports)))
    had = timers_in(services[job.name].answers) if job.name in services else ()
    _check_names(timers, {x.name: timers_in(x.answers) for x in services.values()}, job.name)
    earlier_nodes = (services[job.name].nodes if job.name in services else ()) or job.nodes
    files = []
    for node in job.nodes:
        for timer in timers:
            settings = _show(job, node, timer)
            unit = _unit_of(timer, settings)
            files.append(OwnFile(node, _path(timer), target_text(timer, unit)))
            if timer not in had or node not in earlier_nodes:
                _check_new(job, plan, node, timer, settings, unit)
    gone = tuple(_path(x) for x in had if _path(x) not in map(_path, timers))
    return replace(
        plan,
        parts=(*plan.parts, *(x for each in timers for x in _parts(job, each, promoted))),
        resources=(*plan.resources, *(_member_id(job, each) for each in timers if promoted)),
        timers=timers,
        files=(*plan.files, *files),
        obsolete_files=gone,
        examine=partial(_examine, job, plan),
    )


def remove_targets(job: Job) -> Sequence[str]:
    """Remove the targets of a service that is gone, and say what was kept."""
    timers = timers_in(job.answers)
    remove_files(job, tuple(map(_path, timers)))
    return tuple(f"The timer {each} was kept." for each in timers)


def _stem(timer: str) -> str:
    return re.sub(r"[^A-Za-z0-9_.-]", "-", timer.removesuffix(".timer"))


def _target(timer: str) -> str:
    return f"{TIMER_PREFIX}{_stem(timer)}.target"


def _path(timer: str) -> str:
    return f"/etc/systemd/system/{_target(timer)}"


def _parts(job: Job, timer: str, promoted: str) -> Iterator[Part]:
    name = _member_id(job, timer)
    yield Resource(
        id=name,
        agent=f"systemd:{_target(timer)}",
        operations=(UNIT_MONITOR, _STOP),
        meta={"critical": "false"},
        group="" if promoted else job.name,
        is_own_unit=True,
    )
    if promoted:
        yield Colocation(
            resource=name, with_resource=promoted, with_role="Promoted", score="INFINITY"
        )
        yield Order(first=promoted, first_action="promote", then=name)


def _show(job: Job, node: str, unit: str) -> UnitSettings:
    words = ("systemctl", "show", "--property=Unit,Persistent,TimeoutStopUSec", "--", unit)
    return UnitSettings(job.hosts.query(node, RunProgram(argv=words)).out)


def _check_names(timers: Sequence[str], by_service: Mapping[str, Sequence[str]], own: str) -> None:
    taken = {_stem(x): name for name, names in by_service.items() if name != own for x in names}
    for timer in timers:
        if not _NAME.fullmatch(timer) or timer.endswith(".service.timer"):
            advice = "  To list the timers: systemctl list-unit-files --type=timer"
            name = timer.removesuffix(".timer")
            message = f"--timer: '{name}' is not the name of a timer"
            raise refusal("invalid-answer", message, advice=advice)
        if (user := taken.get(_stem(timer))) is not None:
            why = "is given twice" if user == own else f"already runs with service '{user}'"
            raise refusal("invalid-answer", f"--timer: {timer} {why}")
        taken[_stem(timer)] = own


def _check_new(
    job: Job, plan: Plan, node: str, timer: str, settings: UnitSettings, unit: str
) -> None:
    states = job.hosts.inspect((node,), InspectHost(units=(timer, unit)))[node].units
    managed = {*plan.units, *(each.agent.agent_type for each in configured_primitives(job))}
    if own_name := states[timer].name:
        message = f"--timer: on {node}, {timer} is only another name for {own_name}"
        job.error("invalid-answer", message, f"Use: --timer {own_name}")
    elif missing := [name for name, each in states.items() if not each.is_installed]:
        message = f"the unit {missing[0]} is not installed on {node}, or is masked"
        advice = f"Install it there. To check, run on {node}: systemctl cat {missing[0]}"
        job.error("not-installed", message, advice)
    elif taken := managed & {timer, unit, unit.removesuffix(".service")}:
        raise refusal("already-managed", f"--timer: the cluster itself starts {min(taken)}")
    elif fault := _find_slow_stop(job, node, unit):
        job.error("slow-stop", *fault)
    if settings.get("Persistent") == "yes" and node == job.nodes[0]:
        job.request.findings.warn(
            "timer-persistent",
            f"{timer} has Persistent=true, and each node remembers only its own runs. After a "
            f"move, {unit} may run at once although it has already run on the other node.",
        )


def _unit_of(timer: str, settings: UnitSettings) -> str:
    return settings.get("Unit") or f"{timer.removesuffix('.timer')}.service"


def _find_slow_stop(job: Job, node: str, unit: str) -> tuple[str, str] | None:
    settings = _show(job, node, unit)
    limit_ms, limit = settings.timeout_ms("stop"), settings.get("TimeoutStopUSec")
    if limit_ms is not None and limit_ms <= STOP_MS_MAX:
        return None
    return (
        f"{unit} on {node} may take too long to stop ({limit}), and the node would be fenced",
        f"Set TimeoutStopSec to {STOP_MS_MAX // 1000} or less with: systemctl edit {unit}",
    )


def _examine(job: Job, plan: Plan, node: str) -> Setup | None:
    for message, advice in _find_faults(job, node):
        job.error(HINT, message, advice)
    return plan.examine(node) if plan.examine else None


def _find_faults(job: Job, node: str) -> Iterator[tuple[str, str]]:
    timers = timers_in(job.answers)
    wanted = InspectHost(units=(*timers, *map(_target, timers)))
    states = job.hosts.inspect((node,), wanted)[node].units
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    for timer in timers:
        state, is_wanted = states[timer], states[_target(timer)].is_active
        if not state.is_installed:
            yield f"the timer {timer} is missing or masked on {node}", "Install it there."
        elif state.is_active and not is_wanted:
            message = f"the timer {timer} is running outside the cluster on {node}"
            yield message, f"Run on {node}: systemctl disable --now {timer}"
        elif state.is_enabled:
            message = f"the timer {timer} starts at boot on {node}, outside the cluster"
            yield message, f"Run on {node}: systemctl disable {timer}"
        elif is_wanted and not state.is_active and serving_nodes(view, (_member_id(job, timer),)):
            message = f"the timer {timer} is not running on {node}, the active node"
            yield message, f"Run on {node}: systemctl start {timer}"
        elif fault := _find_slow_stop(job, node, _unit_of(timer, _show(job, node, timer))):
            yield fault
