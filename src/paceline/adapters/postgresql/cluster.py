"""The cluster as the agent uses it: PAF, node attributes and the agents' log."""

import os
import subprocess
import sys
from collections.abc import Mapping
from xml.etree import ElementTree

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.postgresql.settings import (
    ERR_INSTALLED,
    PASSWORD_VARIABLE,
    AgentError,
    Settings,
)
from paceline.model.errors import UnreachableError
from paceline.model.postgresql import ELECTION, REJOINED, Election, find_last_election


def log(text: str) -> None:
    """Write a line to the agents' log."""
    sys.stderr.write(f"{text}\n")
    sys.stderr.flush()


class Cluster:
    """One action's view of the cluster. The permanent attributes are read once, when needed."""

    def __init__(self, settings: Settings, environment: Mapping[str, str]) -> None:
        """Keep the password out of the environment, which PostgreSQL inherits from PAF."""
        self._settings = settings
        self._environment = {k: v for k, v in environment.items() if k != PASSWORD_VARIABLE}
        self._daemon = DaemonClient(environment)
        self._attributes: dict[tuple[str, str], str] | None = None
        root = environment.get("OCF_ROOT", "/usr/lib/ocf")
        self._paf = f"{root}/resource.d/heartbeat/pgsqlms"

    def check_paf(self) -> None:
        """Raise AgentError unless PAF is installed."""
        if not os.access(self._paf, os.X_OK):
            raise AgentError(f"{self._paf} is missing: install resource-agents-paf", ERR_INSTALLED)

    def run_paf(self, action: str) -> int:
        """Run an action of PAF and return its exit status."""
        return subprocess.run([self._paf, action], env=self._environment, check=False).returncode

    def notified(self, kind: str) -> set[str]:
        """Return the nodes in a list of the transition, such as `start` or `demote`."""
        return set(self._environment.get(f"OCF_RESKEY_CRM_meta_notify_{kind}_uname", "").split())

    def offline_nodes(self) -> set[str]:
        """Return the nodes that have left the cluster."""
        nodes = self._daemon.state("status").nodes
        return {str(node["name"]) for node in nodes if not node.get("is_member")}

    def last_election(self) -> Election | None:
        """Return the latest election, or None if there never was a primary."""
        name = self._name(ELECTION)
        values = {node: value for (node, key), value in self._read().items() if key == name}
        return find_last_election(values)

    def nodes_with_data(self) -> set[str]:
        """Return the nodes that have ever won an election or were copied from a primary."""
        names = {self._name(ELECTION), self._name(REJOINED)}
        return {node for node, key in self._read() if key in names}

    def has(self, attribute: str) -> bool:
        """Say whether the user has set a permission for this node."""
        return self._read().get((self._settings.node, self._name(attribute))) == "yes"

    def store(self, attribute: str, value: str) -> None:
        """Set a permanent attribute of this node. It is durable when this returns."""
        self._change(self._settings.node, self._name(attribute), "--update", value)

    def use_up(self, attribute: str) -> None:
        """Remove a permission that holds only once."""
        if self.has(attribute):
            self._change(self._settings.node, self._name(attribute), "--delete")

    def set_score(self, node: str, score: int) -> None:
        """Set a node's promotion score, where PAF keeps it."""
        self._change(node, f"master-{self._settings.resource}", f"--update={score}")

    def publish(self, attribute: str, value: str) -> None:
        """Set a private attribute for `service show`. A failure is only logged."""
        name = self._name(attribute)
        try:
            answer = self._daemon.set_attributes({name: value}, private=True)
        except UnreachableError as error:
            log(str(error))
            return
        if not answer.is_ok:
            log(f"cannot set the attribute {name}: {answer.message}")

    def _name(self, attribute: str) -> str:
        return f"{self._settings.resource}-{attribute}"

    def _change(self, node: str, name: str, *how: str) -> None:
        words = ("crm_attribute", "--node", node, "--lifetime", "forever", "--name", name, *how)
        done = subprocess.run(
            words, env=self._environment, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise AgentError(f"cannot change the attribute {name}: {done.stderr.strip()}")

    def _read(self) -> dict[tuple[str, str], str]:
        if self._attributes is None:
            answer = self._daemon.state("configuration")
            if not answer.is_ok:
                raise AgentError(f"cannot read the configuration: {answer.message}")
            root = ElementTree.fromstring(answer.configuration)
            self._attributes = {
                (node.get("uname", ""), pair.get("name", "")): pair.get("value", "")
                for node in root.iterfind(".//nodes/node")
                for pair in node.iterfind("instance_attributes/nvpair")
            }
        return self._attributes
