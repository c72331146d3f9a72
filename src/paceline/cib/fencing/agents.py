"""Apply what fence agents say about their `on` action to the choice of devices for unfencing.

An agent's metadata can omit `on`, mark it `automatic` (every such device has to unfence the node),
or mark it `on_target` (it works only on the node that it is for).
"""

from collections.abc import Mapping

from paceline.cib.agents.metadata import AgentMetadata, unknown_agent
from paceline.cib.agents.parse import parse_metadata
from paceline.cib.fencing.devices import FenceDevice
from paceline.model.values.agent_name import AgentName

Levels = tuple[tuple[FenceDevice, ...], ...]
"""The devices to try, level by level; each level's go together."""


def read_fence_agent(agent_type: str, text: bytes) -> AgentMetadata:
    """Return a fence agent's metadata. One that prints none is assumed to have every action."""
    name = AgentName(standard="stonith", provider="", type=agent_type)
    try:
        return parse_metadata(name, text)
    except ValueError:
        return unknown_agent(name)


def unfencing_levels(
    levels: Levels,
    devices: tuple[FenceDevice, ...],
    agents: Mapping[str, AgentMetadata],
    *,
    is_on_target: bool,
    is_running: bool,
) -> Levels:
    """Return the levels to try for `on`; each has all the devices that are required.

    `devices` are all that may fence the target, and `agents` the metadata by agent type.
    `is_on_target`: the target itself runs them. `is_running`: it needs no power switched on.
    """

    def is_able(device: FenceDevice) -> bool:
        if device.is_unfencing:
            return is_running  # From another node, a disk would register that node.
        agent = agents.get(device.agent_type)
        if agent is None:
            return True
        lacks_on = device.action_for("on") == "on" and agent.lacks_action("on")
        return not lacks_on and (is_on_target or not agent.unfences_on_target)

    def is_required(device: FenceDevice) -> bool:
        agent = agents.get(device.agent_type)
        return device.is_unfencing or (agent is not None and agent.is_unfencing)

    required = tuple(each for each in devices if is_required(each) and is_able(each))
    optional = [
        kept
        for level in levels
        if (kept := tuple(each for each in level if is_able(each) and not is_required(each)))
    ]
    if required and (is_running or not optional):
        return (required,)
    return tuple((*level, *required) for level in optional)
