"""The parameters that every fence device takes beside its agent's own: the fencer acts on them."""

from paceline.cib.agents.metadata import AgentParameter
from paceline.cib.options.known_option import Effect, known

ACTIONS = ("reboot", "off", "on", "list", "monitor", "status")


def _parameter(
    name: str, text: str, *, kind: str = "string", default: str | None = None, rare: bool = False
) -> AgentParameter:
    return AgentParameter(
        name=name, shortdesc=text, longdesc=text, type=kind, default=default, is_advanced=rare
    )


def _per_action(action: str) -> tuple[AgentParameter, ...]:
    usual = "the fencing's timeout (at most 120s)" if action == "status" else "stonith-timeout"
    return (
        _parameter(
            f"pcmk_{action}_action",
            f"Action to send to the agent instead of '{action}', if the agent uses another name"
            " for it.",
            default=action,
            rare=True,
        ),
        _parameter(
            f"pcmk_{action}_timeout",
            f"Timeout for '{action}' on this device, instead of {usual}.",
            kind="time",
            default="60s",
            rare=True,
        ),
        _parameter(
            f"pcmk_{action}_retries",
            f"Maximum number of attempts of '{action}' within its timeout.",
            kind="integer",
            default="2",
            rare=True,
        ),
    )


FENCER_PARAMETERS: tuple[AgentParameter, ...] = (
    _parameter(
        "pcmk_host_argument",
        "Agent parameter that receives the name of the node to fence; 'none' if there is no such"
        " parameter.",
        default="port",
        rare=True,
    ),
    _parameter(
        "pcmk_host_map",
        "Mapping of node names to ports of the device: 'n1:1;n2:2,3' means port 1 for n1, and"
        " ports 2 and 3 for n2.",
    ),
    _parameter("pcmk_host_list", "The nodes that this device can fence, separated by commas."),
    _parameter(
        "pcmk_host_check",
        "How to determine which nodes the device can fence: dynamic-list (run the agent's 'list'"
        " action), static-list (use pcmk_host_list), status (run its 'status' action for the node)"
        " or none (assume that it can fence every node).",
        default="dynamic-list",
    ),
    _parameter(
        "pcmk_delay_max",
        "Add a random delay before fencing. Together with pcmk_delay_base, the delay stays below"
        " this value.",
        kind="time",
        default="0s",
    ),
    _parameter(
        "pcmk_delay_base",
        "Fixed delay before fencing: one value, or a value per node, as in 'n1:10s;n2:5s'."
        " Different delays prevent two nodes from fencing each other at the same time (a fence"
        " race).",
        default="0s",
    ),
    _parameter(
        "pcmk_action_limit",
        "Maximum number of actions that run on this device at the same time; -1 means no limit.",
        kind="integer",
        default="1",
    ),
    *(parameter for action in ACTIONS for parameter in _per_action(action)),
)
"""In the order in which they are described."""
UNLISTED_PARAMETERS = (
    known(
        "priority", "0", "Without fencing levels, devices with a higher priority are tried first."
    ),
    known("provides", "", "It works only as a meta attribute.", Effect.WARNED),
    known("stonith-timeout", "", "Use pcmk_reboot_timeout and pcmk_off_timeout.", Effect.WARNED),
)
"""Old parameters that are kept from the agent too, but that its description does not offer."""
