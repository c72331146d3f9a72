"""Activation records: the cluster's memory of each resource that may be active on a node.

A record is written before an agent starts or promotes a resource, and stays until something proves
that the activation is over (docs/internals/protocol.md, "Why a resource never runs twice").
"""

from collections.abc import Mapping
from enum import StrEnum

from msgspec import Struct

from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.plan import Agent
from paceline.model.service_identity import Fingerprint, Service, may_be_same, signature_of

REMOTE_PORT = 3121
MIGRATIONS = ("migrate_to", "migrate_from")


class ActiveRole(StrEnum):
    """The highest role that a resource may have on a node."""

    STARTED = "Started"
    PROMOTED = "Promoted"
    STOPPED = "Stopped"
    """Only in a report of a result: the record ends."""


class Machine(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """The machine behind a node's name.

    `id` is empty where its daemon reports none. `address` is that of a remote node's connection.
    """

    id: str = ""
    address: str = ""

    def differs_from(self, other: "Machine") -> bool:
        """Say whether the ids differ, or else the addresses where an id is missing."""
        return self.id != other.id if self.id and other.id else self.address != other.address


def address_of(node: str, connection: Mapping[str, str]) -> str:
    """Return where a remote node's connection leads, given the connection's parameters."""
    host = connection.get("server") or connection.get("addr") or node
    return f"{host.lower()} port {connection.get('port') or REMOTE_PORT}"


class Activation(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """One resource that may be active on one node, in one boot of that node.

    `resource` is the name that the agent got: `R`, or `R:1` for an instance of a unique clone.
    `parameters` are those of the start. They are None where they are not known, and in every
    status, because they can hold passwords. `migrates_from` is set until a live migration to this
    node has succeeded.
    """

    resource: ResourceId
    agent: Agent
    node: NodeName = NodeName("")
    boot_id: str = ""
    role: ActiveRole = ActiveRole.STARTED
    parameters: tuple[tuple[str, str], ...] | None = None
    migrates_from: NodeName = NodeName("")
    interrupted: str = ""
    """The operation that was killed, or whose result is unknown. No probe ends such a record."""
    fingerprint: Fingerprint | None = None
    """What identifies the service where the parameters are left out."""
    machine: Machine | None = None
    is_stranded: bool = False
    """Another machine has taken the node's name, so nothing that happens on the node is a proof."""
    beside: tuple[int, ...] = ()
    """The signatures of similar resources that have run beside this copy, and so are others."""

    @property
    def service(self) -> Service:
        """The service that may be active."""
        return Service(self.agent, self.fingerprint)

    def may_be(self, resource: str, service: Service, *, is_promotion: bool) -> bool:
        """Say whether starting or promoting another resource could be doing so to this service."""
        if not may_be_same(self.service, service):
            return False
        return signature_of(resource, service, is_promoted=is_promotion) not in self.beside


class Refusal(Struct, frozen=True, gc=False, kw_only=True):
    """A start or promotion that the interlock refused. Each one is a bug in the scheduler.

    `active_on` are the nodes whose records already use up the `allowed` number of copies.
    """

    task: str
    resource: ResourceId
    node: NodeName
    allowed: int
    active_on: tuple[NodeName, ...]
    time_ms: int = 0

    def describe(self) -> str:
        """Return one sentence for the log, the status and alerts."""
        state = "promoted" if self.task == "promote" else "active"
        where = f"it may still be {state} on {', '.join(self.active_on)}"
        why = (
            f"{where} (allowed: {self.allowed})"
            if self.active_on
            else "no instance is allowed to run"
        )
        return f"The interlock refused to {self.task} {self.resource} on {self.node}: {why}"
