"""Keep a BMC's secrets out of the arguments of ipmitool, which every local user can read.

`fence_ipmilan` runs `ipmitool -P PASSWORD -y KEY`. So the agent gets neither. They go into its
environment, which only its own user can read, and its `ipmitool_path` becomes a script that adds
`-E` and `-K`. Source: the agent, its library `fencing`, and ipmitool(1).
"""

import os
import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

_AGENTS = frozenset({
    "fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_ilo3", "fence_ilo4", "fence_ilo5",
    "fence_imm",
})  # fmt: skip
_PROGRAMS = Path(__file__).with_name("ipmi_programs")
_IPMITOOL = "/usr/bin/ipmitool"
"""The agent's default."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AgentCall:
    """A fence agent's options, its additional environment, and the program that starts it."""

    options: Mapping[str, str] = field(repr=False)
    environment: Mapping[str, str] = field(default_factory=dict, repr=False)
    launcher: tuple[str, ...] = ()


def hide_ipmi_secrets(agent_type: str, options: Mapping[str, str]) -> AgentCall:
    """Return the call of an agent. It is unchanged unless it would pass a secret to ipmitool."""
    if agent_type not in _AGENTS:
        return AgentCall(options=options)
    rest = dict(options)
    ipmitool = _take(rest, "ipmitool_path") or _IPMITOOL
    password = _take(rest, "password", "passwd")
    script = _take(rest, "password_script", "passwd_script")
    key = _take_key(rest)
    # The agent itself reports a missing ipmitool, and then starts nothing.
    if not (password or script or key) or not os.access(ipmitool, os.X_OK):
        return AgentCall(options=options)
    _take(rest, "use_sudo", "sudo")  # It would drop the environment, and IPMI needs no privilege.
    environment = {
        "PACELINE_IPMITOOL": ipmitool,
        "PACELINE_PASSWORD_SCRIPT": script,
        "IPMITOOL_PASSWORD": password,
        "IPMI_KGKEY": key,
    }
    return AgentCall(
        options={**rest, "ipmitool_path": str(_PROGRAMS / "ipmitool")},
        environment=environment,
        launcher=(str(_PROGRAMS / "with-password"),) if script else (),
    )


def _take(options: dict[str, str], *names: str) -> str:
    """Remove an option in all its spellings, and return the value that the agent would use.

    It reads the lines in order, and removes trailing blanks and enclosing double quotes.
    """
    values = [options.pop(name) for name in sorted(options) if name.replace("-", "_") in names]
    return re.sub(r'^"(.*)"$', r"\1", values[-1].rstrip()) if values else ""


def _take_key(options: dict[str, str]) -> str:
    """Remove and return the Kg key, unless it is invalid or has a zero, which ends a variable."""
    with suppress(ValueError):
        key = bytes.fromhex(_take(dict(options), "hexadecimal_kg")).rstrip(b"\0")
        if b"\0" not in key:
            _take(options, "hexadecimal_kg")
            return os.fsdecode(key)
    return ""
