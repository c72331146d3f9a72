"""Check the storage of a service of any kind: when it is added, gets a node, or is examined."""

from collections.abc import Sequence
from contextlib import suppress

from msgspec import structs

from paceline.cib.parse.document import read_configuration
from paceline.commands.service.drbd import (
    check_in_sync,
    check_new_mirror,
    check_settings,
    find_mirrors,
)
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.mounts import (
    Mount,
    check_new_node,
    examine_mount,
    examine_mounted,
    find_mounts,
    with_uuid,
)
from paceline.commands.service.parts import resources_in
from paceline.commands.service.recipe import Job, Plan
from paceline.commands.service.unit_settings import read_settings
from paceline.display.services import serving_nodes
from paceline.display.status.view import StatusView
from paceline.model.errors import InvalidRequestError
from paceline.model.host.unit_settings import UnitSettings
from paceline.model.service.readiness import OTHER_IDS, Readiness
from paceline.model.unit_data.containers import find_call
from paceline.services.readiness import other_ids_obstacle

OWNERS_MAX = 5
"""Each costs a program in every examination."""


def check_new_storage(job: Job, plan: Plan, result: bytes) -> None:
    """Refuse the storage of a new service. `result` is the configuration with it."""
    for mirror in find_mirrors(read_configuration(result), resources_in(plan.parts)):
        check_new_mirror(job, mirror)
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
        check_in_sync(job, node, mirror.name, is_active=result.is_active)
        check_settings(job, node, mirror)
    owners = list[str]()
    for mount in find_mounts(read_configured(job), resources):
        known = mount
        with suppress(InvalidRequestError):  # The active node may have just been lost.
            known = with_uuid(job, mount, view)
            owners += _read_owners(job, plan, mount, view)
        is_outdated |= known != mount
        if result.is_active:
            examine_mounted(job, node, known)
        else:
            examine_mount(job, node, known, is_standby=is_standby)
    accounts = tuple(_read_accounts(job, plan, node, owners).items())
    return structs.replace(result, is_outdated=is_outdated, accounts=accounts)


def _compare_accounts(job: Job, plan: Plan) -> None:
    first, *others = job.nodes
    theirs = _read_accounts(job, plan, first) if others else {}
    for node in others if theirs else ():
        for name, ids in _read_accounts(job, plan, node).items():
            if theirs.get(name, ids) != ids:
                found = other_ids_obstacle(name, (node, ids), (first, theirs[name]))
                job.error(OTHER_IDS, found.text, f"{found.advice}.")


def _read_units(job: Job, plan: Plan, node: str) -> list[UnitSettings]:
    units = (x for x in resources_in(plan.parts).values() if x.agent.startswith("systemd:"))
    names = (each.agent.removeprefix("systemd:") for each in units if not each.is_own_unit)
    settings = (read_settings(job, node, each) for each in names)
    return [each for each in settings if each.get("DynamicUser") != "yes"]


def _read_owners(job: Job, plan: Plan, mount: Mount, view: StatusView) -> list[str]:
    """Return who owns the disk's top folders, if a unit starts as root and so names no user.

    A container uses numeric ids, whatever names the nodes have for them.
    """
    units = () if plan.users else _read_units(job, plan, job.nodes[0])
    as_root = (each for each in units if each.get("User") in ("", "root"))
    if all(any(map(find_call, each.commands({}))) for each in as_root):
        return []
    words = ("find", mount.directory, "-maxdepth", "1", "-type", "d", "-printf", "%u\n")
    active = serving_nodes(view, (mount.resource,))[:1]
    names = {name for node in active for name in job.query(node, *words).out.split()}
    return sorted(each for each in names if not each.isdecimal())[:OWNERS_MAX]


def _read_accounts(job: Job, plan: Plan, node: str, owners: Sequence[str] = ()) -> dict[str, str]:
    """Return the numeric ids of the users and groups that own the files on the service's disk."""
    if not plan.has_disk:
        return {}
    wanted = [("user", each) for each in (*plan.users, *owners)]
    for settings in _read_units(job, plan, node):
        wanted += (("user", settings.get("User")), ("group", settings.get("Group")))
    found = {}
    for kind, name in (each for each in dict.fromkeys(wanted) if each[1] not in ("", "root")):
        table, end = ("passwd", 4) if kind == "user" else ("group", 3)
        if ids := job.query(node, "getent", table, "--", name).out.split(":")[2:end]:
            found[f"{kind} {name}"] = ":".join(ids)
    return found
