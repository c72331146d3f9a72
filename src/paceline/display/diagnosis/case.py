"""One failure with its configuration, and what a line of output names: a path, port or value."""

import re
from dataclasses import dataclass
from shlex import join

from paceline.model.agents.symptoms import INSPECTED
from paceline.model.configuration import Primitive
from paceline.model.identifiers import base_name
from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import is_secret_name
from paceline.model.state import FailedOperation

_PATH = r"(?<![\w/.:])/[\w.@+-][\w.@+/-]*"
_PATH_AT_ERROR = (
    rf"({_PATH})(?::\d+\b|[\"')]*(?::| failed)[ (\d:]*(?:No such|No space|Permission|Read-only))"
)
"""Agents join a program's whole output into one line, which then names other files too."""
_AGENT_FOLDERS = ("/usr/lib/ocf/", "/usr/share/fence/")
"""A shell begins its errors with the path of the script, which is not what is missing."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """A failure; `nodes` are all on which it failed in this way, and `line` shows the symptom.

    `primitive` is None if the resource is no longer configured, or hidden from the user.
    """

    failure: FailedOperation
    primitive: Primitive | None
    nodes: tuple[str, ...]
    line: str = ""
    advised_ms: int = 0
    """The timeout that the failed task should have, by the settings of its systemd unit."""

    @property
    def name(self) -> str:
        """The resource, as commands take it."""
        return base_name(self.failure.resource)

    @property
    def is_device(self) -> bool:
        """Whether the resource is a fence device."""
        return self.primitive is not None and self.primitive.agent.agent_class == "stonith"

    @property
    def agent(self) -> str:
        """The agent's full name; empty if it is not known."""
        if self.primitive is None:
            return ""
        agent = self.primitive.agent
        return ":".join(filter(None, (agent.agent_class, agent.provider, agent.agent_type)))

    @property
    def where(self) -> str:
        """The nodes, for a sentence."""
        *first, last = self.nodes
        if len(first) > 2:
            return f"{first[0]} and {len(first)} other nodes"
        return f"{', '.join(first)} and {last}" if first else last

    @property
    def parameters(self) -> dict[str, str]:
        """The resource's parameters, without the secret ones."""
        found: dict[str, str] = {}
        for each in self.primitive.parameters if self.primitive else ():
            for name, value in each.pairs:
                if not is_secret_name(name):
                    found.setdefault(name, Secrets().mask_value(name, value))
        return found

    @property
    def path(self) -> str:
        """The path that the line is about: the one at its error, a parameter's, or its first."""
        for found in re.finditer(_PATH_AT_ERROR, self.line):
            if not found[1].startswith(_AGENT_FOLDERS):
                return found[1]
        paths = [each.rstrip(".") for each in re.findall(_PATH, self.line)]
        paths = [each for each in paths if not each.startswith(_AGENT_FOLDERS)]
        values = self.parameters.values()
        return next((each for each in paths if each in values), paths[0] if paths else "")

    @property
    def holders(self) -> str:
        """The programs that hold the port or the mount point, if the node found them."""
        lines = (each for each in self.failure.evidence if each.startswith(INSPECTED))
        return next(filter(None, (each.partition(" is held by ")[2] for each in lines)), "")

    def find_parameter(self, text: str | None = None) -> str:
        """Return the parameter whose value or name is in the text (by default the line), or ""."""
        text = self.line if text is None else text
        parameters = self.parameters
        by_length = sorted(parameters, key=lambda name: -len(parameters[name]))
        for name in by_length:
            value = parameters[name]
            if value and re.search(rf"(?<![\w./-]){re.escape(value)}(?![\w/-]|\.\w)", text):
                return name
        for name in by_length:
            if re.search(rf"(?:\b|_RESKEY_){re.escape(name)}\b", text):
                return name
        return ""

    def setting(self, name: str) -> str:
        """Return a parameter as `name=value`."""
        return f"{name}={self.parameters[name]}"

    def command(self, verb: str, *arguments: str) -> str:
        """Return a pcs command for this resource."""
        return join(
            ("pcs", "stonith" if self.is_device else "resource", verb, self.name, *arguments)
        )
