"""Check the storage of a service of any kind: when it is added, gets a node, or is examined."""

from collections.abc import Sequence
from contextlib import suppress

from msgspec import structs

from paceline.cib.parse.document import read_configuration
from paceline.commands.service.drbd import ask_drbd, check_in_sync, check_settings, find_mirrors
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.mounts import check_new_node, examine_mount, find_mounts, with_uuid
from paceline.commands.service.parts import resources_in
from paceline.commands.service.recipe import Job, Plan
from paceline.commands.service.unit_settings import read_settings
from paceline.display.status.view import StatusView
from paceline.model.errors import InvalidRequestError
from paceline.model.service.readiness import OTHER_IDS, Readiness
from paceline.services.readiness import other_ids_obstacle


def check_new_storage(job: Job, plan: Plan, result: bytes) -> None:
    """Refuse the storage of a new service. `result` is the configuration with it."""
    for mirror in find_mirrors(read_configuration(result), resources_in(plan.parts)):
        # The recipe of another package may still have to write DRBD's files.
        for node in (each for each in job.nodes if ask_drbd(job, each, "sh-dev", mirror.name)):
            check_settings(job, node, mirror)
    _compare_accounts(job, plan)
    job.request.findings.stop_if_errors()


def check_new_nodes(job: Job, plan: Plan, nodes: Sequence[str]) -> None:
    """Record why some of the job's nodes, which are new to a service, must not get its storage."""
    resources = resources_in(plan.parts)
    for node in nodes:
        check_new_node(job, node, resources)
        for mirror in find_mirrors(read_configured(job), resources):
            check_settings(job, node, mirror)
    if nodes:
        _compare_accounts(job, plan)


def examine_storage(
    job: Job, plan: Plan, result: Readiness, view: StatusView, *, is_standby: bool
) -> Readiness:
    """Record the obstacles of a node's storage, and return its result with what was found."""
    node, resources, is_outdated = result.node, resources_in(plan.parts), result.is_outdated
    for mirror in find_mirrors(read_configured(job), resources):
        check_in_sync(job, node, mirror.name)
        check_settings(job, node, mirror)
    for mount in find_mounts(read_configured(job), resources):
        known = mount
        with suppress(InvalidRequestError):  # The active node may have just been lost.
            known = with_uuid(job, mount, view)
        is_outdated |= known != mount
        examine_mount(job, node, known, is_standby=is_standby)
    accounts = tuple(_read_accounts(job, plan, node).items())
    return structs.replace(result, is_outdated=is_outdated, accounts=accounts)


def _compare_accounts(job: Job, plan: Plan) -> None:
    first, *others = job.nodes
    theirs = _read_accounts(job, plan, first) if others else {}
    for node in others if theirs else ():
        for name, ids in _read_accounts(job, plan, node).items():
            if theirs.get(name, ids) != ids:
                found = other_ids_obstacle(name, (node, ids), (first, theirs[name]))
                job.error(OTHER_IDS, found.text, f"{found.advice}.")


def _read_accounts(job: Job, plan: Plan, node: str) -> dict[str, str]:
    """Return the numeric ids of the users and groups that own the files on the service's disk."""
    if not plan.has_disk:
        return {}
    wanted = [("user", each) for each in plan.users]
    for resource in resources_in(plan.parts).values():
        if resource.agent.startswith("systemd:") and not resource.is_own_unit:
            settings = read_settings(job, node, resource.agent.removeprefix("systemd:"))
            if settings.get("DynamicUser") != "yes":
                wanted += (("user", settings.get("User")), ("group", settings.get("Group")))
    found = {}
    for kind, name in (each for each in dict.fromkeys(wanted) if each[1] not in ("", "root")):
        table, end = ("passwd", 4) if kind == "user" else ("group", 3)
        if ids := job.query(node, "getent", table, "--", name).out.split(":")[2:end]:
            found[f"{kind} {name}"] = ":".join(ids)
    return found
