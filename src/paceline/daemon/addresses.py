"""Decide which virtual IPs this node puts back by itself after they were removed.

Those are the managed addresses of services. Any other fails, and is recovered as in Pacemaker.
"""

import asyncio

from paceline.adapters.executor.address_repair import RepairPolicy
from paceline.adapters.host.address_probes import AddressProbes
from paceline.adapters.host.client_network import ClientNetworks
from paceline.cib.parse.document import read_configuration
from paceline.daemon.driver import Driver
from paceline.daemon.managed import read_unmanaged
from paceline.daemon.notes import NoteLog
from paceline.model.address_probe import AddressProbe, Obstacle
from paceline.model.health.node_report import interface_of
from paceline.model.identifiers import ResourceId
from paceline.model.plan import PlannedAction
from paceline.model.resource_tree import virtual_ips, with_inner
from paceline.model.stateless import find_stateless
from paceline.model.status import ClusterStatus
from paceline.replica.events import AddressProbed
from paceline.services.failover.rule import find_failover_rules
from paceline.services.records import read_services


def repair_policy(driver: Driver, notes: NoteLog) -> RepairPolicy:
    """Return the policy that follows the replica's state."""
    # A network manager removes all addresses at once, and they share one reading.
    reading: dict[str, asyncio.Future[dict[ResourceId, bool]]] = {}
    is_stateless: dict[ResourceId, bool] = {}

    async def allows(resource: ResourceId) -> bool:
        await driver.wait_for_whole()
        replica, version = driver.replica, driver.replica.version
        status = replica.status_for_client(with_private=False, with_history=False)
        if driver.is_leaving or not (status.is_quorate or status.is_pair):
            return False
        if version not in reading:
            work = asyncio.to_thread(_read_restorable, replica.configuration, version, status)
            reading[version] = asyncio.ensure_future(work)
            reading[version].add_done_callback(lambda _: reading.pop(version))
        restorable = await reading[version]
        is_stateless.update(restorable)
        return resource in restorable and (status.is_quorate or restorable[resource])

    async def is_free(monitor: PlannedAction) -> bool:
        return not is_stateless[monitor.resource] or await is_unanswered(monitor)

    def on_restored(resource: ResourceId) -> None:
        message = f"the address of {resource} was removed outside the cluster, and is restored"
        notes.say("warning", "address-restored", message, resource=resource)

    return RepairPolicy(allows=allows, is_free=is_free, on_restored=on_restored)


async def is_unanswered(monitor: PlannedAction) -> bool:
    """Probe a monitor's address, which a successor may have taken while it was missing here."""
    loop, given = asyncio.get_running_loop(), dict(monitor.parameters)
    answer: asyncio.Future[AddressProbed] = loop.create_future()
    interface = interface_of(given.get("nic", ""))
    probe = AddressProbe(number=0, address=given["ip"], has_rival=False, interface=interface)
    AddressProbes(answer.set_result, loop, ClientNetworks()).probe(probe)
    return (await asyncio.shield(answer)).obstacle is Obstacle.NONE


def _read_restorable(
    document: bytes, version: str, status: ClusterStatus
) -> dict[ResourceId, bool]:
    """Return the addresses that may be restored, and whether each is stateless."""
    configuration = read_configuration(document)
    names = {name for each in read_services(configuration).values() for name in each.resources}
    names.update(find_failover_rules(configuration))
    addresses = virtual_ips(x for x in with_inner(configuration.resources) if x.id in names)
    unmanaged = read_unmanaged(document, version, status).resources
    stateless = {name for group in find_stateless(configuration).values() for name in group}
    return {each: each in stateless for each in addresses if each not in unmanaged}
