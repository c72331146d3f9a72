"""Choose what a member asks the fence devices, to learn whether it could fence the others.

A device's monitor runs on one node, which may be the one that the device fences. So it says
nothing about the way from the node that would need the device.
"""

from paceline.cib.fencing.devices import FenceDevice, levels_for, read_devices
from paceline.model.configuration import Configuration
from paceline.model.identifiers import OperationId
from paceline.model.operation import FenceOperation
from paceline.model.status import ClusterStatus, NodeKind, NodeStatus

TARGETS_MAX = 3
"""Each member is checked by the three before it, so the logins grow only with the nodes."""


def choose_device_checks(
    configuration: Configuration, status: ClusterStatus, *, command: str, timeout_ms: int
) -> list[FenceOperation]:
    """Return the local member's questions. None of them switches anything.

    `command` and `timeout_ms` are the cluster's `stonith-action` and `stonith-timeout`.
    """
    members = [
        x for x in status.nodes if x.kind is NodeKind.MEMBER and x.has_joined and not x.is_unclean
    ]
    index = next((i for i, each in enumerate(members) if each.name == status.local_node), None)
    if index is None or any(each.state == "pending" for each in status.fencing):
        return []
    permanent = {
        node.name: tuple(pair for each in node.attributes for pair in each.pairs)
        for node in configuration.nodes
    }
    found = []
    for target in (*members[index + 1 :], *members[:index])[:TARGETS_MAX]:
        attributes = (*permanent.get(target.name, ()), *target.attributes)
        levels = levels_for(configuration, target.name, attributes, executor=members[index].name)
        found += [
            _question(each, target, each.question_timeout_ms(command, timeout_ms))
            for each in dict.fromkeys(x for one in levels for x in one)
        ]
    return found


def find_failed_devices(status: ClusterStatus, *, anywhere: bool = False) -> dict[str, int]:
    """Return the devices whose start or monitor has failed, and when it began.

    That is on the local node, or `anywhere`.
    """
    return {
        row.resource: row.last_rc_change_ms
        for node in status.nodes
        if anywhere or node.name == status.local_node
        for row in node.history
        if row.agent_class == "stonith" and row.entry_id.endswith("_last_failure_0")
        if row.task in ("start", "monitor")
    }


def choose_retries(configuration: Configuration, status: ClusterStatus) -> tuple[str, ...]:
    """Return the failed devices that get another try, because a node that they fence is back.

    A BMC loses its power or its cable together with its node. A device that is still broken fails
    again, and that failure stays.
    """
    failed_ms = find_failed_devices(status)
    joined_ms = {str(each.name): each.member_since_ms for each in status.nodes if each.has_joined}
    return tuple(
        device.id
        for device in read_devices(configuration)
        if device.id in failed_ms
        if any(joined_ms.get(host, 0) > failed_ms[device.id] for host in device.hosts)
    )


def _question(device: FenceDevice, target: NodeStatus, timeout_ms: int) -> FenceOperation:
    return FenceOperation(
        operation_id=OperationId(f"check/{device.id}/{target.name}"),
        device=device.id,
        agent_type=device.agent_type,
        task="status" if device.switches_power else "monitor",
        target=target.name,
        parameters=device.parameters_for(target.name),
        timeout_ms=timeout_ms,
        target_id=target.node_id,
    )
