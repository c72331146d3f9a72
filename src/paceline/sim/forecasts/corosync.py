"""Describe the simulated Corosync in the files and reports that commands read."""

from paceline.model.identifiers import NodeId
from paceline.sim.admins.host import conf_of
from paceline.sim.engine import SimulatedEngine
from paceline.sim.machine import Machine


def conf_with_device(machine: Machine, engine: SimulatedEngine) -> bytes:
    """Return a machine's corosync.conf, with the quorum device if there is one."""
    conf, device = conf_of(machine.node_list), engine.device
    if device is None:
        return conf
    section = f"device {{\nmodel: net\nvotes: {device.votes}\nnet {{\nalgorithm: {device.algorithm}"
    conf = conf.replace(b"two_node: 1", b"")
    return conf.replace(b"quorum {", f"quorum {{\n{section}\n}}\n}}".encode())


def _device_state(engine: SimulatedEngine, node_id: NodeId) -> str:
    if engine.device is None:
        return ""
    return "A,V,NMW" if node_id in engine.device.holders else "A,NV,NMW"


def quorum_report(machine: Machine, engine: SimulatedEngine) -> str:
    """Return the parts of `corosync-quorumtool -s` that commands read; "" if it has none yet."""
    quorum = machine.daemon.last_quorum if machine.daemon is not None else None
    if quorum is None:
        return ""
    nodes = machine.node_list.nodes
    flags = {
        "Quorate": quorum.is_quorate,
        "2Node": quorum.is_two_node,
        "WaitForAll": quorum.is_two_node or engine.waits_for_all,
    }
    members = (
        f"{node_id} 1 {_device_state(engine, node_id)} {name}"
        for node_id, name in nodes
        if engine.is_up(node_id) and engine.are_linked(node_id, machine.node_id)
    )
    return "\n".join((
        f"Highest expected: {engine.nodes[machine.node_id].voter.expected}",
        f"Quorum: {quorum.quorum_votes}",
        f"Flags: {' '.join(name for name, is_set in flags.items() if is_set)}",
        *members,
    ))  # fmt: skip
