"""Examine a server that runs on all nodes, by the service's check at the node's own address.

The routine examination reads the watch's record of that (`services.own_answers`). It sends a
request only to confirm a failure, or if there is no record. A user or a planned move asks now.
"""

from ipaddress import ip_interface
from urllib.parse import urlsplit

from msgspec import structs

from paceline.commands.request.snapshots import status_of, view_of_snapshot
from paceline.commands.service.addresses import find_own_address, is_reached_at
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Check, Job, Plan
from paceline.display.services import serving_nodes
from paceline.model.service.check_settings import parse_target
from paceline.model.service.observation import Answer, Outcome, Sighting
from paceline.model.service.readiness import SERVER_SILENT, Setup
from paceline.model.service.server_answer import points_of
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


def find_routine_pass(job: Job, node: str, key: str) -> Sighting | None:
    """Return the watch's record of a check that passes; None if the node has to be asked now."""
    seen = job.own_answers.get((node, key))
    # A failure in the record may be from before a start or a repair.
    return seen if seen and points_of(seen) else None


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
    key = stored.key if stored else ""
    if seen := find_routine_pass(job, node, key):
        return seen.outcome is Outcome.SERVED
    answer = _ask(job, node, check, own)
    if _is_silent(answer) and (clone or _is_answered_by_active_node(job, node, check)):
        _report(job, node, answer.text, clone)
    return answer.outcome is Outcome.SERVED


def _is_silent(answer: Answer) -> bool:
    """A missing page is no obstacle: it may come with the virtual IP, by a hook or a mount."""
    return not points_of(answer) and answer.outcome is not Outcome.CHECKER


def _report(job: Job, node: str, problem: str, clone: str) -> None:
    restart = f":  pcs service restart {job.name} {node}" * bool(clone)
    advice = f"See its log on {node}, or restart it{restart}"
    job.error(SERVER_SILENT, f"the server on {node} does not answer ({problem})", advice)


def _is_answered_by_active_node(job: Job, node: str, check: Check) -> bool:
    return any(
        not _is_silent(_ask(job, node, check, each.address))
        for each in status_of(job.ports.cib.read(), job.ports.now_ms()).readiness
        if each.resource == job.name and each.is_active and each.address and each.node != node
    )


def _ask(job: Job, node: str, check: Check, address: str) -> Answer:
    """Send a check from a node to another address."""
    parts, is_ipv6 = urlsplit(check.url), ":" in address
    place = (f"[{address}]" if is_ipv6 else address) + (f":{parts.port}" if parts.port else "")
    url = parts._replace(netloc=place).geturl()
    # The virtual IP selects the site, as it does for clients. An IPv6 address is no valid name.
    name = check.host or (str(parts.hostname) if url.startswith("http") and not is_ipv6 else "")
    return job.hosts.inspect((node,), InspectHost(sites=((url, name),)))[node].answers[0]
