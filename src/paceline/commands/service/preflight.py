"""Checks that every recipe shares: the virtual IP, ports, and software that is already in use."""

from collections.abc import Collection, Mapping
from ipaddress import ip_address, ip_interface

from paceline.cib.features.services import primitives_in
from paceline.cib.parse.document import read_configuration
from paceline.commands.problems.gather import Depth, gather
from paceline.commands.request.edit import read_cib
from paceline.commands.service.recipe import Job, Plan, address_of, report_missing
from paceline.display.problems import advice_text
from paceline.model.configuration import Primitive
from paceline.model.problem import flattened
from paceline.ports.host_calls import HostInspected, InspectHost
from paceline.problems.finder import find_problems

AGENT_FOLDER = "/usr/lib/ocf/resource.d"
_STARTS_NOTHING = ("no-quorum", "no-fence-device", "maintenance-mode", "stop-all-resources")
_AGENT_PACKAGES = {"heartbeat": "resource-agents", "linbit": "drbd-utils"}


def check_nodes(job: Job, plan: Plan) -> dict[str, HostInspected]:
    """Record all that would keep the plan from working, and return what was seen of the nodes."""
    refuse_if_managed(job, plan.units)
    _check_cluster(job)
    agents = _agent_paths(plan)
    hosts = job.inspect(InspectHost(programs=tuple(agents), units=plan.units, with_network=True))
    for node, host in hosts.items():
        for path, (agent, package) in agents.items():
            if path not in host.programs:
                packages = dict.fromkeys(("debian", "redhat", "suse"), package)
                report_missing(job, node, host, f"the agent {agent}", **packages)
        _check_ports(job, plan, node, host)
    if job.answers["address"]:
        _check_address(job, hosts)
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
                f"To see it: pcs resource config {primitive.id}",
            )
            job.request.findings.stop_if_errors()


def configured_primitives(job: Job) -> list[Primitive]:
    """Return all primitives of the cluster."""
    return primitives_in(read_configuration(read_cib(job.ports)).resources)


def parameter_of(primitive: Primitive, name: str) -> str:
    """Return a parameter's first value, or ""."""
    pairs = (pair for each in primitive.parameters for pair in each.pairs)
    return next((value for key, value in pairs if key == name), "")


def _check_cluster(job: Job) -> None:
    """A unit that is taken over would stay down in a cluster that starts nothing."""
    known = gather(job.ports, job.ports.cib.read(), Depth.STATUS)
    for problem in flattened(find_problems(known)):
        if problem.code in _STARTS_NOTHING:
            message = f"the cluster cannot start a service now: {problem.title}"
            job.error(problem.code, message, advice_text(problem))


def _agent_paths(plan: Plan) -> dict[str, tuple[str, str]]:
    found = {}
    for words in plan.commands:
        if words[:2] == ("resource", "create") and words[3].startswith("ocf:"):
            _, provider, name = words[3].split(":")
            if provider in _AGENT_PACKAGES:
                found[f"{AGENT_FOLDER}/{provider}/{name}"] = words[3], _AGENT_PACKAGES[provider]
    return found


def _check_ports(job: Job, plan: Plan, node: str, host: HostInspected) -> None:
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


def _check_address(job: Job, hosts: Mapping[str, HostInspected]) -> None:
    address, advice = ip_address(address_of(job)), "Choose another --address."
    for primitive in configured_primitives(job):
        if primitive.agent.agent_type.startswith("IPaddr") and parameter_of(
            primitive, "ip"
        ).lower() == str(address):
            job.error(
                "address-in-use", f"{address} is already used by resource '{primitive.id}'", advice
            )
            return
    problems = [
        problem
        for node, host in hosts.items()
        if (problem := _find_network_problem(job.answers["address"], node, host))
    ]
    for problem in dict.fromkeys(problems):
        job.error("bad-address", problem, advice)
    if problems:
        return
    node = job.nodes[0]
    seen = job.hosts.inspect((node,), InspectHost(neighbors=(str(address),)))[node]
    if hardware := seen.neighbors.get(str(address)):
        message = f"{address} is already in use: {node} gets an answer from the host {hardware}"
        job.error("address-in-use", message, advice)


def _find_network_problem(text: str, node: str, host: HostInspected) -> str:
    wanted, own = ip_interface(text), [ip_interface(each) for each in host.addresses]
    if any(each.ip == wanted.ip for each in own):
        return f"{wanted.ip} is already an address of {node}"
    networks = [each.network for each in own if wanted.ip in each.network]
    if not networks:
        known = ", ".join(dict.fromkeys(str(each.network) for each in own)) or "none"
        return f"{node} has no interface in the network of {wanted.ip} (its networks: {known})"
    network = networks[0]
    if wanted.network.prefixlen < network.prefixlen:
        return f"the network of {wanted.ip} is {network}, so use {wanted.ip}/{network.prefixlen}"
    if network.num_addresses > 2 and wanted.ip in (network[0], network[-1]):
        return f"{wanted.ip} is the network or broadcast address of {network}"
    return ""
