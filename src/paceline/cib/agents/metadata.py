"""What an agent says of itself: parameters and actions, read from its metadata XML."""

from dataclasses import dataclass

from paceline.model.values.agent_name import AgentName

STATELESS_ACTIONS = frozenset({"meta-data", "status", "validate-all"})
"""Actions that are never made operations of a resource by default."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AgentParameter:
    """A parameter. `unique_group` names those that must differ together between resources."""

    name: str
    shortdesc: str = ""
    longdesc: str = ""
    type: str = "string"
    default: str | None = None
    choices: tuple[str, ...] = ()
    is_required: bool = False
    is_advanced: bool = False
    is_deprecated: bool = False
    deprecated_by: tuple[str, ...] = ()
    unique_group: str = ""
    shows_unique_group: bool = False
    is_reloadable: bool = False
    obsoletes: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class AgentAction:
    """An action that the agent supports, with what it recommends; empty where it says nothing."""

    name: str
    timeout: str = ""
    interval: str = ""
    role: str = ""
    start_delay: str = ""
    depth: str = ""
    is_automatic: bool = False
    on_target: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class AgentMetadata:
    """All that commands need to know of an agent. `exists` is false where it was made up."""

    name: AgentName
    exists: bool = True
    shortdesc: str = ""
    longdesc: str = ""
    parameters: tuple[AgentParameter, ...] = ()
    actions: tuple[AgentAction, ...] = ()
    is_ocf_1_0: bool = False

    @property
    def is_unfencing(self) -> bool:
        """Say whether a fence device of this agent has to be switched on for a node to join."""
        return any(action.name == "on" and action.is_automatic for action in self.actions)

    @property
    def unfences_on_target(self) -> bool:
        """Say whether a fence agent's `on` has to run on the node that it is for."""
        return any(action.name == "on" and action.on_target for action in self.actions)

    def lacks_action(self, name: str) -> bool:
        """Say whether the agent lists its actions, and this one is not among them."""
        return bool(self.actions) and all(action.name != name for action in self.actions)

    @property
    def is_promotable(self) -> bool:
        """Say whether it can be promoted and demoted; OCF 1.0 did not oblige agents to say so."""
        names = {action.name for action in self.actions}
        return {"promote", "demote"} <= names or self.is_ocf_1_0


def unknown_agent(name: AgentName) -> AgentMetadata:
    """Return what is assumed of an agent whose metadata cannot be had."""
    return AgentMetadata(name=name, exists=False)
