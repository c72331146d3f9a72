"""Problems that would keep the cluster from fencing a node."""

from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from shlex import join
from typing import NamedTuple

from msgspec.structs import replace

from paceline.cib.features.fence_tests import under_test
from paceline.cib.fencing.ability import Obstacle, device_faults, find_unfenceable
from paceline.cib.fencing.devices import FenceDevice, levels_for, read_devices, usable_by
from paceline.cib.fencing.paused_guests import Exposure, find_exposure
from paceline.cib.parse.option_names import FENCE_TESTS
from paceline.display.diagnosis.fencing import may_be_wrong_plug
from paceline.display.paused_guests import protection_remedies, why_unprotected
from paceline.display.problems import names_are, names_text
from paceline.display.status.last_fenced import last_fenced_of, overdue_text
from paceline.display.status.view import places, primitives
from paceline.model.configuration import Configuration, LocationConstraint, Primitive
from paceline.model.corosync.ring_timers import has_quick_timers, unfenced_warning
from paceline.model.corosync.watchdog_times import configured_ring_ms, why_too_short
from paceline.model.health.node_report import DeviceFault
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    node,
    problem_id,
)
from paceline.model.identifiers import NodeName
from paceline.model.state import NodeState
from paceline.model.stateless import find_needing_fencing, is_all_stateless
from paceline.model.values.booleans import is_true
from paceline.model.values.node_name import find_name
from paceline.problems.failures import diagnose
from paceline.problems.known import Known
from paceline.problems.services import services

_CREATE = Remedy(text="Create a fence device with one of these agents", command="pcs stonith list")


class FencingObstacle(NamedTuple):
    """Why a node cannot be fenced, in a short clause, and the cure."""

    why: str
    remedies: tuple[Remedy, ...]
    evidence: tuple[str, ...] = ()
    change: str = ""
    """A sentence about the configuration change just before the device failed."""
    is_mistake: bool = False
    """No device has failed: the configuration is at fault."""
    explanation: str = ""
    """Sentences on why the node's present fencing does not count."""


def fencing_problems(known: Known) -> Iterator[Problem]:
    """Yield what is wrong with the fencing setup. It takes the whole configuration to judge."""
    view = known.view
    if not known.sees_configuration:
        return
    needing = () if view.is_fencing_enabled else find_needing_fencing(known.snapshot.configuration)
    if needing and len(view.nodes) > 1:  # One node cannot split.
        enable = Remedy(text="Enable fencing", command="pcs property set stonith-enabled=true")
        steps = (enable,) if view.has_devices or view.has_watchdogs else (_CREATE, enable)
        yield Problem(
            code="fencing-disabled",
            severity=Severity.WARNING,
            title="fencing is disabled",
            cause="Fencing is disabled: a node that stops responding is assumed to be down. If it"
            " is still running, its resources will run on two nodes at once (split brain)."
            f" Fencing is needed for {names_text(needing)}.",
            # A change that is forced without quorum would not reach the nodes that must fence.
            remedies=steps if view.is_quorate else (),
            caused_by=("adoption",),  # Its hold disables fencing, and must not be broken.
        )
    elif view.is_fencing_enabled and not view.has_devices and not view.has_watchdogs:
        without = Remedy(
            text="If all services are stateless, or for a test, disable fencing",
            command="pcs property set stonith-enabled=false",
            warning="Without fencing, a resource can run on two nodes at once and corrupt its data",
        )
        yield Problem(
            code="no-fence-device",
            severity=Severity.WARNING,
            title="fencing is enabled, but there is no fence device",
            cause="No resource is started or stopped until the cluster can fence a node.",
            remedies=(_CREATE, without),
            caused_by=tuple(
                problem_id("invalid-property", key=name)
                for name in ("stonith-enabled", "fencing-enabled")
            ),
        )
    elif view.is_fencing_enabled and known.situation is not None:
        yield from _unfenceable(known)
    if view.is_fencing_enabled:
        yield from _device_faults(known)
    if known.is_live:
        yield from _watchdog_and_timers(known)
        yield from _tests(known)


def _unfenceable(known: Known) -> Iterator[Problem]:
    """Yield a problem for each node; nodes with the same obstacle are one incident."""
    groups: dict[FencingObstacle, list[str]] = {}
    for each in known.view.nodes:
        if (obstacle := cannot_be_fenced(known, each)) is not None:
            groups.setdefault(obstacle, []).append(each.name)
    for obstacle, names in groups.items():
        lost = tuple(problem_id(code, n) for n in names for code in ("node-lost", "node-unclean"))
        faults = device_faults(known.snapshot.status, names[0])
        plugs = [problem_id("plug-off", names[0], fault.device) for _, fault in faults]
        for name in names:
            is_first = name == names[0]
            who = names_text(names) if is_first else name
            yield Problem(
                code="unfenceable",
                severity=Severity.ERROR,
                subject=node(name),
                title=f"{who} cannot be fenced ({obstacle.why})",
                cause=f"If {name} fails, its services stay down until you intervene."
                f" {obstacle.explanation or obstacle.change * is_first}".rstrip(),
                evidence=obstacle.evidence,
                remedies=obstacle.remedies,
                affected=tuple(_at_risk(known, name)),
                caused_by=(*lost, *plugs, "opt-in-cluster")
                if is_first
                else (problem_id("unfenceable", names[0]),),
            )


def _device_faults(known: Known) -> Iterator[Problem]:
    """Yield what the members found when they asked the devices about each other."""
    status = known.snapshot.status
    if not any(each.device_faults for each in status.reports):
        return
    devices = {str(each.id): each for each in read_devices(known.snapshot.configuration)}
    for name in (each.name for each in status.nodes):
        for member, fault in device_faults(status, name):
            device = devices.get(fault.device)
            if device is not None and fault.is_off:
                yield _plug_off(known, device, name, fault.since_ms)
            elif device is not None and name in device.hosts:
                yield Problem(
                    code="fence-device-unreachable",
                    severity=Severity.WARNING,
                    subject=node(name),
                    key=f"{device.id}:{member}",
                    title=f"{member} cannot use {device.id} to fence {name}",
                    cause=f"The device does not tell {member} the power status of {name}.",
                    evidence=(fault.reason,),
                    remedies=_reach_device(known, member, fault),
                    since_ms=fault.since_ms,
                    caused_by=(
                        problem_id("unfenceable", name),
                        problem_id("resource-failed", device.id),
                    ),
                )


def _reach_device(known: Known, member: str, fault: DeviceFault) -> tuple[Remedy, ...]:
    target, show = fault.target, join(("pcs", "stonith", "config", fault.device))
    devices = read_devices(known.snapshot.configuration)
    device = next((each for each in devices if each.id == fault.device), None)
    text = f"Check the network from {member} to the device, and its login"
    if device is not None and may_be_wrong_plug(device.agent_type, fault.reason):
        text = (
            f"Check that the device knows a machine '{device.plug_of(target)}'. If {target} has "
            f"another name or a number there, put {target}:PLUG into pcmk_host_map. Otherwise, "
            f"check the network from {member} and the login"
        )
    return (Remedy(text=text, command=show),)


def _plug_off(known: Known, device: FenceDevice, name: str, since_ms: int) -> Problem:
    return Problem(
        code="plug-off",
        severity=Severity.ERROR,
        subject=node(name),
        key=device.id,
        title=f"{device.id} reports {name} as powered off, but it is running",
        cause=f"The device controls another machine, or {name} is a guest that has moved to another"
        f" host. Fencing could report success while {name} keeps running.",
        remedies=(
            Remedy(
                text="Correct its address or plug",
                command=join(("pcs", "stonith", "config", device.id)),
            ),
        ),
        affected=tuple(_at_risk(known, name)),
        since_ms=since_ms,
    )


def _at_risk(known: Known, name: str) -> Iterator[Impact]:
    for top in services(known.view):
        active = [on for each in primitives((top,)) for on in places(each)]
        needed = [on for on in active if on.role == "Promoted"] or active
        if {on.node for on in needed} == {name}:
            yield Impact(service=top.id, state=ServiceState.AT_RISK)


def needs_confirmation(known: Known, name: str) -> bool:
    """Say whether only watchdogs fence, and a node's does not count: it is unseen or awaited."""
    reasons = known.situation.node_reasons.get(name) if known.situation else None
    return reasons is not None and any(each.code == "watchdog-unknown" for each in reasons.causes)


def cannot_be_fenced(known: Known, target: NodeState) -> FencingObstacle | None:
    """Return what keeps the other members from fencing a node; None if nothing is known to."""
    snapshot, view = known.snapshot, known.view
    if target.kind == "guest" or target.name in view.replicas or not known.sees_configuration:
        return None
    found = find_unfenceable(
        snapshot.configuration, snapshot.status, target.name, target.attributes
    )
    if found is None:
        return None
    if found.obstacle is Obstacle.NO_DEVICE:
        return _without_device(known, target)._replace(is_mistake=True)
    if found.obstacle is Obstacle.PAUSABLE:
        return _pausable(known, target, found.exposure)
    if found.obstacle is Obstacle.BANNED:
        return _banned(known, target.name, found.devices)._replace(is_mistake=True)
    for device in found.devices:
        if device in view.failures_by_name:
            diagnosis = diagnose(known, device)
            why = f"{device}: {diagnosis.cause}"
            return FencingObstacle(why, diagnosis.remedies, diagnosis.evidence, diagnosis.change)
    for member, fault in device_faults(snapshot.status, target.name):
        why = f"{fault.device} reports it as powered off"
        why = why if fault.is_off else f"{fault.device} does not work from {member}"
        return FencingObstacle(why, _reach_device(known, member, fault), (fault.reason,))
    test = _test(known, "Fix the device, then test it", target.name)
    return FencingObstacle(f"{names_text(found.devices)} failed", (test,))


def _test(known: Known, text: str, name: str) -> Remedy:
    """A node cannot test its own fencing."""
    where = " on another node" * (name == known.view.local_node)
    return Remedy(text=f"{text}{where}", command=join(("pcs", "stonith", "test", name)))


def _banned(known: Known, target: str, names: Sequence[str]) -> FencingObstacle:
    configuration = known.snapshot.configuration
    devices = tuple(each for each in read_devices(configuration) if each.id in names)
    others = [n.name for n in known.view.nodes if n.kind == "member" and n.name != target]
    online = [n.name for n in known.view.nodes if n.name in others and n.is_online]
    why = f"{names_are(names)} banned from {names_text(online)}"
    for each in reversed(configuration.constraints):
        if isinstance(each, LocationConstraint) and each.score < 0 and each.node in online:
            rest = tuple(one for one in configuration.constraints if one is not each)
            if usable_by(replace(configuration, constraints=rest), devices, each.node):
                delete = join(("pcs", "constraint", "delete", each.id))
                return FencingObstacle(why, (Remedy(text="Remove the ban", command=delete),))
    allow = join(("pcs", "constraint", "location", names[0], "prefers", f"{online[0]}=0"))
    return FencingObstacle(why, (Remedy(text="Allow it on another node", command=allow),))


def _pausable(known: Known, target: NodeState, exposure: Exposure) -> FencingObstacle:
    found = _find_disabled(known, target) or FencingObstacle(
        "nothing keeps a paused virtual machine off the shared disk",
        protection_remedies(known.snapshot.configuration, target.name, exposure),
    )
    waits = "So the cluster waits until the node has rebooted, or you confirm that it is off."
    return found._replace(explanation=f"{why_unprotected(exposure)} {waits}")


def _find_disabled(known: Known, target: NodeState) -> FencingObstacle | None:
    configuration, name = known.snapshot.configuration, target.name
    levels = levels_for(_all_enabled(configuration), name, target.attributes)
    for level in find_exposure(configuration, known.snapshot.status, name).reaching_levels(levels):
        names = tuple(each.id for each in level)
        enable = Remedy(text="Enable it", command=join(("pcs", "stonith", "enable", *names)))
        return FencingObstacle(f"{names_are(names)} disabled", (enable,))
    return None


def _without_device(known: Known, target: NodeState) -> FencingObstacle:
    configuration, name = known.snapshot.configuration, target.name
    if disabled := _find_disabled(known, target):
        return disabled
    nodes = [each.name for each in known.view.nodes]
    strangers = {
        host: device
        for device in read_devices(configuration)
        for host in device.hosts
        if find_name(host, nodes) is None
    }
    for typo in get_close_matches(name, strangers, 1, cutoff=0.5):
        return _misspelt(strangers[typo], typo, name)
    return FencingObstacle("not in the host list of any fence device", (_CREATE,))


def _all_enabled(configuration: Configuration) -> Configuration:
    resources = (
        replace(each, meta=()) if isinstance(each, Primitive) else each
        for each in configuration.resources
    )
    return replace(configuration, resources=tuple(resources))


def _misspelt(device: FenceDevice, typo: str, name: NodeName) -> FencingObstacle:
    if typo in device.host_map:
        option = "pcmk_host_map"
        value = ";".join(f"{name if k == typo else k}:{v}" for k, v in device.host_map.items())
    else:
        option = "pcmk_host_list"
        value = ",".join(name if host == typo else host for host in device.hosts)
    command = join(("pcs", "stonith", "update", device.id, f"{option}={value}"))
    why = f"{option} of {device.id} has '{typo}', which is not a node"
    return FencingObstacle(why, (Remedy(text="Correct the name", command=command),))


def _watchdog_and_timers(known: Known) -> Iterator[Problem]:
    view, conf = known.view, known.corosync.conf
    if is_true(view.option("have-watchdog")) and not view.has_watchdogs:
        yield Problem(
            code="watchdog-ignored",
            severity=Severity.WARNING,
            title="have-watchdog is set, but there is no watchdog fencing",
            cause="have-watchdog is set, but this cluster has no watchdog fencing: nodes are fenced"
            " only by fence devices.",
        )
    if conf is None:
        return
    fencing_ms, reset_ms = known.corosync.watchdog_fencing_ms, known.corosync.watchdog_ms
    if why := why_too_short(configured_ring_ms(conf), fencing_ms=fencing_ms, reset_ms=reset_ms):
        yield Problem(
            code="watchdog-too-short",
            severity=Severity.ERROR,
            title="the watchdog timeout is too short for Corosync's timers",
            cause=why,
        )
    is_unfenced = not view.is_fencing_enabled and not is_all_stateless(known.snapshot.configuration)
    if is_unfenced and has_quick_timers(conf):
        yield Problem(
            code="timers-too-short",
            severity=Severity.WARNING,
            title="Corosync's timeouts are too short for a cluster without fencing",
            cause=unfenced_warning(conf),
            caused_by=("fencing-disabled",),
        )


def _tests(known: Known) -> Iterator[Problem]:
    """Without a schedule an untested node is only a hint, which `pcs status` gives to people."""
    fenced = last_fenced_of(known.view, known.fenced_ms)
    running = under_test(known.snapshot.configuration, known.now_ms)
    for each in fenced:
        if each.problem and each.node not in running:
            yield Problem(
                code="fence-test-failed",
                severity=Severity.WARNING,
                subject=node(each.node),
                title=f"the fencing test of {each.node} has not passed",
                cause=f"The fencing test of {each.node} has not passed: {each.problem}.",
                remedies=(
                    _test(
                        known,
                        "Scheduled tests are suspended until you repeat it (or add --cancel)",
                        each.node,
                    ),
                ),
                caused_by=(
                    problem_id("node-lost", each.node),
                    problem_id("unfenceable", each.node),
                ),
            )
    overdue = [each.node for each in fenced if each.is_overdue]
    if overdue and known.view.option(FENCE_TESTS):
        first = min(overdue, key=lambda each: each == known.view.local_node)
        yield Problem(
            code="fence-test-overdue",
            severity=Severity.WARNING,
            title=f"fencing of {names_text(overdue)} has not been tested recently",
            cause=overdue_text(fenced, known.now_ms),
            remedies=(_test(known, "To test it, run", first),),
        )
