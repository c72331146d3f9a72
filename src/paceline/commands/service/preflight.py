"""Checks that every recipe shares: the cluster, the agents, and ports or units that are in use."""

from collections.abc import Collection

from paceline.cib.parse.document import read_configuration
from paceline.commands.problems.gather import Depth, gather
from paceline.commands.request.edit import read_cib
from paceline.commands.service.kinds import find_recipe_of
from paceline.commands.service.lookup import configured_primitives
from paceline.commands.service.parts import resources_in
from paceline.commands.service.recipe import Job, Plan, address_of, report_missing
from paceline.display.problems import advice_text
from paceline.model.health.problem import flattened
from paceline.ports.host_calls import HostInspected, InspectHost
from paceline.problems.finder import find_problems
from paceline.services.records import read_services

AGENT_FOLDER = "/usr/lib/ocf/resource.d"
_STARTS_NOTHING = ("no-quorum", "no-fence-device", "maintenance-mode", "stop-all-resources")
_AGENT_PACKAGES = {"heartbeat": "resource-agents", "linbit": "drbd-utils"}


def check_nodes(job: Job, plan: Plan) -> dict[str, HostInspected]:
    """Record all that would keep the plan from working, and return what was seen of the nodes."""
    refuse_if_managed(job, plan.units)
    _check_cluster(job)
    hosts = check_software(job, plan)
    for node, host in hosts.items():
        check_unused_ports(job, plan, node, host)
    return hosts


def check_software(job: Job, plan: Plan) -> dict[str, HostInspected]:
    """Record the agents that are missing, and return the nodes' units and networks."""
    agents = _agent_paths(plan)
    hosts = job.inspect(InspectHost(programs=tuple(agents), units=plan.units, with_network=True))
    for node, host in hosts.items():
        for path, (agent, package) in agents.items():
            if path not in host.programs:
                report_missing(job, node, host, f"the agent {agent}", package)
    return hosts


def refuse_if_managed(job: Job, types: Collection[str]) -> None:
    """Refuse if a resource of another service runs one of these agents or units.

    Taking it over would stop it behind the cluster's back. Raises InvalidRequestError.
    """
    if job.is_configured:
        return
    names = {each.removesuffix(".service") for each in types}
    for primitive in configured_primitives(job):
        if (name := primitive.agent.agent_type.removesuffix(".service")) in names:
            job.error(
                "already-managed",
                f"the cluster already manages {name}, as resource '{primitive.id}'",
                _advice_for_second(job, primitive.id),
            )
            job.request.findings.stop_if_errors()


def _advice_for_second(job: Job, resource: str) -> str:
    services = read_services(read_configuration(read_cib(job.ports))).values()
    for each in services:
        recipe = find_recipe_of(each)
        if recipe and (advice := recipe.advise_second(job, each, resource)):
            return advice
    return f"To see it: pcs resource config {resource}"


def _check_cluster(job: Job) -> None:
    """A unit that is taken over would stay down in a cluster that starts nothing."""
    known = gather(job.ports, job.ports.cib.read(), Depth.STATUS)
    for problem in flattened(find_problems(known)):
        if problem.code in _STARTS_NOTHING:
            message = f"the cluster cannot start a service now: {problem.title}"
            job.error(problem.code, message, advice_text(problem))


def _agent_paths(plan: Plan) -> dict[str, tuple[str, str]]:
    found = {}
    for agent in (each.agent for each in resources_in(plan.parts).values()):
        match agent.split(":"):
            case ["ocf", provider, name] if provider in _AGENT_PACKAGES:
                found[f"{AGENT_FOLDER}/{provider}/{name}"] = agent, _AGENT_PACKAGES[provider]
    return found


def check_unused_ports(job: Job, plan: Plan, node: str, host: HostInspected) -> None:
    """Record the plan's ports that another program has on a node."""
    if not plan.has_server:
        return
    has_running_unit = any(unit.is_active for unit in host.units.values())
    others = [
        each
        for each in host.listeners
        if each.port in plan.ports
        and not (has_running_unit and (not plan.programs or each.program in plan.programs))
    ]
    taken = set()
    for each in others:
        if job.answers["address"] and _is_elsewhere(each.address, address_of(job)):
            job.request.findings.warn(
                "port-shared",
                f"{each.program or 'a program'} uses port {each.port} on {each.address} of {node}, "
                f"so the service must listen only on {address_of(job)}",
            )
        else:
            taken.add((each.port, each.program))
    for port, program in sorted(taken):
        job.error(
            "port-in-use",
            f"port {port} is already in use on {node}" + (f", by {program}" if program else ""),
            f"Stop that program. To see it, run on {node}: ss -ltnp sport = :{port}",
        )


def _is_elsewhere(listening: str, virtual_ip: str) -> bool:
    """Say whether a socket is bound to one other address, so that the virtual IP's port is free."""
    return listening not in ("*", "0.0.0.0", "::", virtual_ip)
