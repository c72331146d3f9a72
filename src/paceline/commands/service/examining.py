"""Examine whether one node could run a configured service. It changes nothing.

The recipe plans the service for that node alone, and what it would refuse is an obstacle. So a
node is judged by the same code as in `service add`.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_interface

from msgspec import structs

from paceline.commands.service.addresses import (
    find_interface,
    find_network_problem,
    find_own_address,
    is_reached_at,
)
from paceline.commands.service.answers import plan_recorded
from paceline.commands.service.disk_fencing import examine_fencing
from paceline.commands.service.kinds import find_recipe_of, why_unavailable
from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.mounts import MOUNTED
from paceline.commands.service.parts import resources_in
from paceline.commands.service.plugins import recipe_failure
from paceline.commands.service.preflight import check_software, check_unused_ports
from paceline.commands.service.preparing import find_missing_files
from paceline.commands.service.recipe import Job, Plan, address_of
from paceline.commands.service.storage import examine_storage
from paceline.commands.service.sync.watching import examine_files
from paceline.commands.service.unit_timeouts import read_unit_timeouts
from paceline.commands.service.user_commands import examine_commands
from paceline.display.services import serving_nodes
from paceline.display.status.view import StatusView, find_resources, places, primitives
from paceline.model.errors import InvalidRequestError
from paceline.model.findings import Findings
from paceline.model.health.node_report import interface_of
from paceline.model.reports import Report, Severity
from paceline.model.secrecy.masking import masked_output
from paceline.model.service.readiness import (
    BAD_ADDRESS,
    BAD_INTERFACE,
    FILE_MISSING,
    RISKS,
    SERVER_SILENT,
    Obstacle,
    Readiness,
)
from paceline.model.service.services import Service
from paceline.model.state import ResourceState
from paceline.ports.host_calls import HostInspected, RunProgram

OBSTACLES_MAX, LINES_MAX, LINE_LENGTH_MAX = 10, 5, 300
"""A result must stay one small message."""
_DEFAULT_ROUTES = ("default", "0.0.0.0/0", "0/0", "::/0")
_FROM_A_MOVE = ("running-outside", "port-in-use", BAD_ADDRESS, SERVER_SILENT, "timer", MOUNTED)
"""The service itself causes these obstacles and hints while it starts or stops."""


def for_one_node(job: Job, node: str) -> Job:
    """Return a job for one node, which asks no questions and keeps its findings to itself."""
    request = replace(job.request, findings=Findings(is_forced=False), is_terminal=False)
    return replace(job.on(node), request=request)


def examine(job: Job, service: Service, node: str, view: StatusView) -> Readiness:
    """Return what keeps a node from running the service, or why that is unknown."""
    job, main = for_one_node(job, node), service.resources[0]
    result = Readiness(resource=main, node=node, is_active=node in serving_nodes(view, (main,)))
    if (recipe := find_recipe_of(service)) is None:
        why = why_unavailable(service.kind, node)
        return structs.replace(result, unchecked=masked_output(why)[:LINE_LENGTH_MAX])
    found, unchecked = list[Obstacle](), ""
    try:
        plan = plan_recorded(recipe, job)
        host = check_software(job, plan)[node]
        result = _with_facts(result, job, plan, host)
        examine_commands(job, service, plan, view)
        files, interrupted = examine_files(job, service, plan.synced, node)
        result = structs.replace(result, files=files)
        found += interrupted
        found += () if result.is_outdated else _missing_files(job, plan)
        # A warm server runs on every node, so only the addresses tell a standby.
        parts = _parts(view, (main,) if service.is_warm else service.resources)
        is_standby = not _has_part(parts, node)
        result = examine_storage(job, plan, result, view, is_standby=is_standby)
        examine_fencing(job, resources_in(plan.parts), service)
        if is_standby:
            found += () if service.is_warm else _rivals(job, plan, host)
            found += _addresses(job, parts, host)
    except InvalidRequestError as error:
        unchecked = "; ".join(each.message.partition("\n")[0] for each in error.reports)
    except Exception as error:
        if not recipe.is_of_plugin:
            raise
        # A malformed plan of another package must not end the examination of other services.
        unchecked = str(recipe_failure(service.kind, error))
    errors = [_obstacle(x) for x in job.request.findings.reports if x.severity is Severity.ERROR]
    obstacles = (*(each for each in errors if each.code not in recipe.hint_codes), *found)[
        :OBSTACLES_MAX
    ]
    return structs.replace(
        result,
        obstacles=obstacles,
        hints=tuple(each for each in errors if each.code in recipe.hint_codes),
        unchecked="" if obstacles else masked_output(unchecked)[:LINE_LENGTH_MAX],
    )


def without_moves(
    result: Readiness, service: Service, before: StatusView, after: StatusView
) -> Readiness:
    """Drop what a start or a stop of the service during its examination may have caused."""
    kept = tuple(each for each in result.obstacles if each.code not in _FROM_A_MOVE)
    hints = tuple(each for each in result.hints if each.code not in _FROM_A_MOVE)
    if (kept, hints) == (result.obstacles, result.hints):
        return result
    old, new = (_parts(each, service.resources) for each in (before, after))
    was, now = ([x.id for x in each if _is_on(x, result.node)] for each in (old, new))
    is_still = was == now and not any(each.pending_task for each in (*old, *new))
    return result if is_still else structs.replace(result, obstacles=kept, hints=hints)


def _with_facts(result: Readiness, job: Job, plan: Plan, host: HostInspected) -> Readiness:
    setup = plan.examine(result.node) if plan.examine else None
    if setup and plan.synced.is_off:
        setup = structs.replace(setup, files=())
    address, certificates = find_own_address(job, host), setup.certificates if setup else ()
    listening = {each.port for each in host.listeners if is_reached_at(each, address)}
    return structs.replace(
        result,
        setup=setup,
        expired=tuple(name for name, end_ms in certificates if end_ms <= job.ports.now_ms()),
        has_default_route=_has_default_route(job, result.node),
        is_outdated=any(each.outdated for each in plan.files),
        address=address,
        ports=tuple((each, each in listening) for each in (*plan.ports, *plan.more_ports)),
        unit_timeouts=tuple(read_unit_timeouts(job, result.node, plan.parts)),
    )


def _obstacle(report: Report) -> Obstacle:
    message = masked_output(report.message)
    text, *lines = (each.strip()[:LINE_LENGTH_MAX] for each in message.splitlines())
    advice = report.advice.strip().removesuffix(".")
    step = re.fullmatch(r"(.*?):  (pcs .*)", advice)
    step = step or re.fullmatch(r"(Run on \S+): (.*)", advice)
    return Obstacle(
        code=report.code,
        text=text.removesuffix(":"),
        evidence=tuple(lines[:LINES_MAX]),
        advice=step[1] if step else advice,
        command=step[2] if step else "",
        is_shared=report.code in RISKS,
    )


def _parts(view: StatusView, resources: Sequence[str]) -> list[ResourceState]:
    """A promotable clone beside the main resource, such as DRBD's, runs on the standbys too."""
    return [
        each
        for name in resources
        for each in primitives(tuple(find_resources(view.resources, name)))
        if name == resources[0] or not each.is_promotable
    ]


def _is_on(part: ResourceState, node: str) -> bool:
    return any(each.node == node for each in places(part))


def _has_part(parts: Sequence[ResourceState], node: str) -> bool:
    """Say whether any of these is active on a node, or anything is changing."""
    return any(each.pending_task or not each.is_managed or _is_on(each, node) for each in parts)


def _missing_files(job: Job, plan: Plan) -> Iterator[Obstacle]:
    for each in find_missing_files(job, plan):
        yield Obstacle(
            code=FILE_MISSING,
            text=f"{each.path} is missing on {each.node}",
            advice="Write it again",
            command=f"paceline service repair {job.name}",
        )


def _rivals(job: Job, plan: Plan, host: HostInspected) -> Iterator[Obstacle]:
    (node,) = job.nodes
    running = [name for name, unit in host.units.items() if unit.is_active]
    if running:
        yield Obstacle(
            code="running-outside",
            text=f"{', '.join(running)} is running outside the cluster on {node}",
            advice=f"On {node}, stop it",
            command=f"systemctl disable --now {' '.join(running)}",
        )
    check_unused_ports(job, plan, node, host)


def _addresses(job: Job, parts: Sequence[ResourceState], host: HostInspected) -> Iterator[Obstacle]:
    (node,) = job.nodes
    ids = {each.id for each in parts}
    for each in configured_primitives(job):
        if each.id in ids and each.agent.agent_type == "IPaddr2":
            yield from _address(
                each.id, parameter_of(each, "ip"), parameter_of(each, "nic"), node, host
            )


def _address(name: str, ip: str, nic: str, node: str, host: HostInspected) -> Iterator[Obstacle]:
    try:
        ip_interface(ip)
    except ValueError:
        return  # The design check reports that.
    interface, _ = find_interface(ip, host)
    if problem := find_network_problem(ip, node, host):
        advice = f"On {node}, check the addresses"
        yield Obstacle(code=BAD_ADDRESS, text=problem, advice=advice, command="ip address")
    elif nic and interface and interface_of(nic) not in host.interfaces.values():
        yield Obstacle(
            code=BAD_INTERFACE,
            text=f"{name} needs the interface {nic}, and that of {node} is {interface}",
            advice="Let the agent choose the interface, which restarts the service",
            command=f"pcs resource update {name} nic=",
        )


def _has_default_route(job: Job, node: str) -> bool | None:
    """The end-to-end check comes from the same network, and passes without one."""
    is_moved_by_cluster = any(
        each.agent.agent_type == "Route" and parameter_of(each, "destination") in _DEFAULT_ROUTES
        for each in configured_primitives(job)
    )
    if is_moved_by_cluster or not (address := address_of(job)):
        return None
    words = ("ip", "-6" if ":" in address else "-4", "route", "show", "table", "all", "default")
    shown = job.hosts.query(node, RunProgram(argv=words))
    return None if shown.status else any(x.startswith("default") for x in shown.out.splitlines())
