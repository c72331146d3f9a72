"""What runs in a lab in the place of each agent. Pure.

An agent runs itself only if it is listed here and installed, and then with the lab's parameters.
"""

import re
from collections.abc import Callable, Mapping
from typing import NamedTuple

from paceline.cib.fencing.devices import FenceDevice, HostCheck
from paceline.cib.parse.attributes import duration_ms_or
from paceline.foresight.agent_effects import attribute_of_agent
from paceline.foresight.survey.steady import Steady
from paceline.lab.layout import PUBLIC
from paceline.model.identifiers import ActionId, ResourceId, base_name
from paceline.model.plan import ActionKind, Agent, PlannedAction
from paceline.model.values.node_name import find_name
from paceline.scheduler.work import Resource

STAND_IN = Agent(agent_class="ocf", provider="lab", agent_type="StandIn")
SWITCH = Agent(agent_class="stonith", agent_type="fence_lab")
ADDRESS_AGENTS = ("ocf:heartbeat:IPaddr2", "ocf:heartbeat:IPaddr")
ADDRESS_HOSTS = range(150, 255)
"""Of the lab's public network, behind all its members."""
FILE_AGENTS = tuple(
    f"ocf:{p}:{t}" for p in ("heartbeat", "pacemaker") for t in ("Dummy", "Stateful")
)
"""Without parameters they keep a file below /run, and do no more."""
TASKS = ("start", "stop", "monitor", "promote", "demote", "migrate_to", "migrate_from")
_TIMING = re.compile(r"pcmk_(delay_(base|max)|action_limit|[a-z]+_(timeout|retries))|priority")
"""The parameters of a fence device that the cluster reads for when to use it."""


class StandIn(NamedTuple):
    """What a resource becomes, and that in words."""

    agent: Agent
    parameters: Mapping[str, str]
    text: str


def agent_text(agent: Agent) -> str:
    """Return `ocf:heartbeat:apache`."""
    return ":".join(filter(None, (agent.agent_class, agent.provider, agent.agent_type)))


class StandIns:
    """Hands out stand-ins, and the lab's addresses."""

    def __init__(
        self, steady: Steady, plugs: Mapping[str, str], is_installed: Callable[[Agent], bool]
    ) -> None:
        """`plugs` are the lab's nodes by the names of the real ones."""
        self._steady, self._plugs, self._is_installed = steady, plugs, is_installed
        self._hosts = list(ADDRESS_HOSTS)

    def of(self, rsc: Resource, agent: Agent, given: Mapping[str, str]) -> StandIn:
        """Return what takes the place of a primitive with these parameters."""
        name = agent_text(agent)
        if rsc.is_fence_device:
            return self.switch(base_name(rsc.id), given)
        if name in FILE_AGENTS and self._is_installed(agent):
            return StandIn(agent, {}, "the real agent, without parameters")
        if name in ADDRESS_AGENTS and not rsc.clone and self._hosts and self._is_installed(agent):
            address = f"{PUBLIC.prefix}.{self._hosts.pop(0)}"
            parameters = {"ip": address, "cidr_netmask": "24", "nic": PUBLIC.device}
            return StandIn(agent, parameters, f"the real agent, with the address {address}")
        times = {task: ms for task in TASKS if (ms := self._took_ms(rsc, task))}
        parameters = {"stands_for": name, **{f"{task}_ms": str(ms) for task, ms in times.items()}}
        for attribute, value in attribute_of_agent(agent.agent_type, rsc.agent_id, given).items():
            parameters |= {"attribute": attribute, "value": value}
        told = ", ".join(f"{task} {ms} ms" for task, ms in times.items() if task != "monitor")
        return StandIn(STAND_IN, parameters, f"a mock agent ({told or 'no timing data'})")

    def switch(self, name: str, given: Mapping[str, str]) -> StandIn:
        """Return the lab's power switch, for the same nodes and with the same delays."""
        device = FenceDevice(
            id=ResourceId(name), agent_type="", parameters=(), special=tuple(given.items())
        )
        is_for_all = device.host_check is not HostCheck.STATIC
        nodes = [node for node in self._plugs if is_for_all or find_name(node, device.hosts)]
        parameters = {
            "device": name,
            "pcmk_host_check": HostCheck.STATIC.value,
            "pcmk_host_map": ";".join(f"{node}:{self._plugs[node]}" for node in nodes),
            "delay": str(duration_ms_or(given.get("delay"), 0) // 1000),
            **{key: value for key, value in given.items() if _TIMING.fullmatch(key)},
        }
        return StandIn(
            SWITCH, parameters, f"the lab's power switch, for {', '.join(nodes) or 'no node'}"
        )

    def _took_ms(self, rsc: Resource, task: str) -> int | None:
        return self._steady.length_of(
            PlannedAction(
                id=ActionId(0), kind=ActionKind.RESOURCE, task=task, resource=rsc.agent_id,
                agent=rsc.agent,
            )
        )  # fmt: skip
