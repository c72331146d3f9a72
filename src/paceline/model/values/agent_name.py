"""The full name of an agent: `ocf:heartbeat:IPaddr2`, `systemd:nginx`, `stonith:fence_ipmilan`."""

import re
from dataclasses import dataclass

from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.model.text.plain_text import one_line
from paceline.model.values.plain_name import is_plain_name

STANDARDS = ("lsb", "nagios", "ocf", "service", "stonith", "systemd", "upstart")
"""The classes that a name may begin with."""
SERVICES = ("lsb", "service", "systemd")
"""Classes of what is there once on a node: instances of it could not be told apart."""
_PLUGIN_OF_FAMILY = re.compile(r"(?:external|rhcs)/(?!.*\.\.)\w[\w.-]{0,127}", re.ASCII)
"""Scripts that Linux-HA's program finds in a folder of its own, and starts through a shell."""
_BUILT_IN_PLUGINS = frozenset({
    "apcmaster", "apcmastersnmp", "apcsmart", "baytech", "bladehpi", "cyclades", "drac3", "ibmhmc",
    "ipmilan", "meatware", "null", "nw_rpc100s", "rcd_serial", "rps10", "ssh", "suicide", "wti_mpc",
    "wti_nps",
})  # fmt: skip
"""Known by name, so that no other program that is called so (`ssh`) is taken for the agent."""


def is_fence_plugin(agent_type: str) -> bool:
    """Say whether a fence device's type is one of Linux-HA's: `external/ipmi`, `meatware`."""
    return agent_type in _BUILT_IN_PLUGINS or _PLUGIN_OF_FAMILY.fullmatch(agent_type) is not None


def _is_installed_name(standard: str, text: str) -> bool:
    """Say whether the type stays inside the folder where agents of this class are looked for."""
    return is_plain_name(text) or (standard == "stonith" and is_fence_plugin(text))


def is_chosen_by_path(standard: str, provider: str, agent_type: str) -> bool:
    """Say whether the name can lead out of the agent folders, as `lsb:/srv/app.sh` does.

    Root runs whatever is there, so choosing such an agent needs the right to everything.
    """
    has_plain_provider = not provider or is_plain_name(provider)
    has_plain_type = not agent_type or _is_installed_name(standard, agent_type)
    return not (has_plain_provider and has_plain_type)


class AgentNameError(InvalidRequestError, ValueError):
    """A name that no agent can have."""

    def __init__(self, text: str) -> None:
        """Say so."""
        super().__init__(
            Report(code="agent-name-invalid", message=f"{text!r} is not a valid agent name")
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class AgentName:
    """Class, provider (ocf only, else empty) and type: agents are files, and these their names."""

    standard: str
    provider: str = ""
    type: str

    def __post_init__(self) -> None:
        """Raise AgentNameError for a name with control characters."""
        for part in (self.provider, self.type):
            if one_line(part) != part:
                raise AgentNameError(part)

    @property
    def is_path(self) -> bool:
        """Say whether the agent is chosen by its path."""
        return is_chosen_by_path(self.standard, self.provider, self.type)

    def __str__(self) -> str:
        """Return the name as people write it."""
        parts = (self.standard, self.provider, self.type)
        return ":".join(part for part in parts if part)


def parse_agent_name(text: str) -> AgentName:
    """Return the name that `text` says in full.

    Raises ValueError where parts are missing or too many, or the class is unknown.
    """
    parts = text.split(":")
    if parts[0] == "ocf" and len(parts) == 3 and all(parts):
        return AgentName(standard="ocf", provider=parts[1], type=parts[2])
    if parts[0] in STANDARDS and parts[0] != "ocf" and len(parts) >= 2 and all(parts):
        is_instance = parts[0] in ("service", "systemd") and "@" in parts[1]
        if len(parts) == 2 or is_instance:  # an instance's name may have colons
            return AgentName(standard=parts[0], type=":".join(parts[1:]))
    raise ValueError(f"'{text}' is not a full agent name")
