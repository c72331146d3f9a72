"""Find the fence devices that lose power together with the node that they fence.

This is the one rule behind the warnings of `init` and `foresee`, and the caveat of a failover.
"""

from paceline.cib.fencing.devices import FenceDevice, levels_for
from paceline.model.configuration import Configuration
from paceline.model.identifiers import NodeName

BMC_AGENTS = (
    "ipmi", "ilo", "idrac", "drac", "imm", "irmc", "rsa", "rsb", "redfish", "amt", "alom", "riloe",
    "ibmrsa",
)  # fmt: skip
"""How the names of fence agents begin that speak to a BMC on the machine's own power supply."""
LOGIN_AGENTS = ("ssh", "kdump")
"""And of those that need the machine's own kernel."""


def devices_lost_with(
    configuration: Configuration,
    target: NodeName,
    attributes: tuple[tuple[str, str], ...],
    *,
    has_watchdog: bool,
) -> tuple[str, ...]:
    """Return the devices that keep a node from being fenced once it has lost power.

    There are none if some level works without that power, or if the node's watchdog counts as
    fencing. The caller checks whether fencing is enabled.
    """
    levels = () if has_watchdog else levels_for(configuration, target, attributes)
    lost = [[each.id for each in level if needs_power_of_target(each)] for level in levels]
    return tuple(dict.fromkeys(name for names in lost for name in names)) if all(lost) else ()


def needs_power_of_target(device: FenceDevice) -> bool:
    """Say whether a fence device is a part of the machine that it fences."""
    return is_bmc(device) or _agent_name(device).startswith(LOGIN_AGENTS)


def is_bmc(device: FenceDevice) -> bool:
    """Say whether a fence device is the BMC of the machine that it fences."""
    name = _agent_name(device)
    return name.startswith(BMC_AGENTS) and name != "ilo_moonshot"


def _agent_name(device: FenceDevice) -> str:
    return device.agent_type.removeprefix("fence_").removeprefix("external/")
