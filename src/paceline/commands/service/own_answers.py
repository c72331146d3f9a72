"""Examine a server that runs on all nodes: send the service's check to the node's own address."""

from ipaddress import ip_interface
from urllib.parse import urlsplit

from msgspec import structs

from paceline.commands.request.snapshots import status_of, view_of_snapshot
from paceline.commands.service.addresses import find_own_address, is_reached_at
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Check, Job, Plan
from paceline.display.services import serving_nodes
from paceline.model.service.check_settings import PAGE_MISSING, parse_target
from paceline.model.service.observation import Outcome
from paceline.model.service.readiness import SERVER_SILENT, Setup
from paceline.ports.host_calls import InspectHost
from paceline.services.checks.configured import read_checks


def examine_answers(job: Job, plan: Plan, node: str, *, clone: str = "") -> Setup | None:
    """Do a plan's own examination, and report a server that does not answer.

    Without a `clone`, the cluster does not run the server. Clients may then reach it in a way that
    needs the virtual IP, so a node is only compared with the active one.
    """
    is_serving = _check_answers(job, node, plan.check, clone)
    setup = plan.examine(node) if plan.examine else None
    return setup and structs.replace(setup, is_serving=is_serving)


def _check_answers(job: Job, node: str, planned: Check | None, clone: str) -> bool:
    """Say whether the server serves the checked page."""
    stored = read_checks(read_configured(job)).get(job.name)
    check = Check(stored.url, stored.host) if stored and not stored.fault else planned
    virtual_ip = str(ip_interface(job.answers["address"]).ip)
    if check is None or urlsplit(check.url).hostname != virtual_ip:
        return False
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    if clone and node not in serving_nodes(view, (clone,)):
        return False
    host = job.hosts.inspect((node,), InspectHost(with_network=True))[node]
    own, port = find_own_address(job, host), parse_target(check.url).port
    sockets = [each for each in host.listeners if each.port == port]
    is_bound = any(each.address == virtual_ip for each in sockets)
    if not own or (is_bound and not any(is_reached_at(each, own) for each in sockets)):
        return False
    outcome, problem = _ask(job, node, check, own)
    if problem and (clone or _is_answered_by_active_node(job, node, check)):
        advice = "See its log, or restart it" + f": pcs resource restart {clone} {node}" * bool(
            clone
        )
        job.error(SERVER_SILENT, f"the server on {node} does not answer ({problem})", advice)
    return outcome is Outcome.SERVED


def _is_answered_by_active_node(job: Job, node: str, check: Check) -> bool:
    return any(
        not _ask(job, node, check, each.address)[1]
        for each in status_of(job.ports.cib.read(), job.ports.now_ms()).readiness
        if each.resource == job.name and each.is_active and each.address and each.node != node
    )


def _ask(job: Job, node: str, check: Check, address: str) -> tuple[Outcome | None, str]:
    """Send a check from a node to another address. Return the outcome, and any problem."""
    parts, is_ipv6 = urlsplit(check.url), ":" in address
    place = (f"[{address}]" if is_ipv6 else address) + (f":{parts.port}" if parts.port else "")
    url = parts._replace(netloc=place).geturl()
    # The virtual IP selects the site, as it does for clients. An IPv6 address is no valid name.
    name = check.host or (str(parts.hostname) if url.startswith("http") and not is_ipv6 else "")
    found = job.hosts.inspect((node,), InspectHost(sites=((url, name),)))[node]
    outcome = next((each.outcome for each in found.answers), None)
    # Never strictly: a virtual host for the virtual IP has no page at the node's own address.
    # A node of 0.4.0 gives only the text.
    problem = next((each for each in found.sites if each not in PAGE_MISSING), "")
    return outcome, "" if outcome in (Outcome.MISSING, Outcome.CHECKER) else problem
