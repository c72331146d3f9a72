"""Examine whether one node could run a configured service. It changes nothing.

The recipe plans the service for that node alone, and what it would refuse is an obstacle. So a
node is judged by the same code as in `service add`.
"""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_interface

from paceline.cib.parse.document import read_configuration
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service.addresses import find_interface, find_network_problem
from paceline.commands.service.kinds import RECIPES
from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.packet_filter import read_stance
from paceline.commands.service.preflight import check_software, check_unused_ports
from paceline.commands.service.preparing import find_missing_files
from paceline.commands.service.recipe import Job, Plan, address_of
from paceline.display.status.view import find_resources, places, primitives
from paceline.model.errors import InvalidRequestError
from paceline.model.findings import Findings
from paceline.model.health.node_report import interface_of
from paceline.model.reports import Report, Severity
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.service.readiness import FILE_MISSING, Firewall, Obstacle, Readiness
from paceline.model.service.services import Service
from paceline.ports.host_calls import HostInspected, InspectHost, RunProgram

OBSTACLES_MAX, LINES_MAX, LINE_LENGTH_MAX = 10, 5, 300
"""A result must stay one small message."""
_DEFAULT_ROUTES = ("default", "0.0.0.0/0", "0/0", "::/0")
_RULESETS = (("nft", "--stateless", "--terse", "list", "ruleset"), ("iptables-save",))


def for_one_node(job: Job, node: str) -> Job:
    """Return a job for one node, which asks no questions and keeps its findings to itself."""
    request = replace(job.request, findings=Findings(is_forced=False), is_terminal=False)
    return replace(job, nodes=(node,), request=request)


def examine(job: Job, service: Service, node: str) -> Readiness:
    """Return what keeps a node from running the service, or why that is unknown."""
    job, main = for_one_node(job, node), service.resources[0]
    setup, firewall, has_default_route, unchecked = None, {}, None, ""
    found: list[Obstacle] = []
    try:
        # A warm server runs on every node, so only the addresses tell a standby.
        if is_warm := bool(service.answers.get("warm")):
            service = replace(service, resources=service.resources[:1])
        had_part = _has_part(job, service)
        plan = RECIPES[service.kind].plan(job)
        host = check_software(job, plan)[node]
        setup = plan.examine(node) if plan.examine else None
        firewall = _read_firewall(job, plan, host)
        has_default_route = _has_default_route(job, node)
        found += _missing_files(job, plan)
        # During a move, the service's own address and server would be in its way.
        if not had_part and not _has_part(job, service):
            found += () if is_warm else _rivals(job, plan, host)
            found += _addresses(job, service, host)
    except InvalidRequestError as error:
        unchecked = "; ".join(each.message.partition("\n")[0] for each in error.reports)
    errors = (each for each in job.request.findings.reports if each.severity is Severity.ERROR)
    obstacles = (*map(_obstacle, errors), *found)[:OBSTACLES_MAX]
    return Readiness(
        resource=main,
        node=node,
        obstacles=obstacles,
        unchecked="" if obstacles else unchecked[:LINE_LENGTH_MAX],
        setup=setup,
        firewall=tuple(firewall.items()),
        has_default_route=has_default_route,
    )


def _obstacle(report: Report) -> Obstacle:
    text, *lines = (each.strip()[:LINE_LENGTH_MAX] for each in report.message.splitlines())
    return Obstacle(
        code=report.code,
        text=text.removesuffix(":"),
        evidence=tuple(lines[:LINES_MAX]),
        advice=report.advice.strip().removesuffix("."),
    )


def _has_part(job: Job, service: Service) -> bool:
    """Say whether any part of the service is active on the job's node, or anything is changing."""
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    states = tuple(
        each for name in service.resources for each in find_resources(view.resources, name)
    )
    return any(
        each.pending_task or not each.is_managed or any(on.node in job.nodes for on in places(each))
        for each in primitives(states)
        if not each.is_promotable or each.agent_type != "drbd"
    )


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


def _addresses(job: Job, service: Service, host: HostInspected) -> Iterator[Obstacle]:
    (node,) = job.nodes
    resources = with_inner(read_configuration(job.ports.cib.read().document).resources)
    for each in primitives_in(one for one in resources if one.id in service.resources):
        if each.agent.agent_type == "IPaddr2":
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
        yield Obstacle(code="bad-address", text=problem, advice=advice, command="ip address")
    elif nic and interface and interface_of(nic) not in host.interfaces.values():
        yield Obstacle(
            code="bad-interface",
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


def _read_firewall(job: Job, plan: Plan, host: HostInspected) -> dict[int, Firewall]:
    """A node without the tools has no rules."""
    if not plan.ports:
        return {}
    (node,) = job.nodes
    installed = job.inspect(InspectHost(programs=tuple(each[0] for each in _RULESETS)))[
        node
    ].programs
    rules = "\n".join(
        job.hosts.query(node, RunProgram(argv=words)).out
        for words in _RULESETS
        if words[0] in installed
    )
    address = address_of(job)
    interface = find_interface(address, host)[0] if address else ""
    return {x: read_stance(rules, address, x, interface) for x in (*plan.ports, *plan.more_ports)}
