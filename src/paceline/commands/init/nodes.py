"""The machines that `init` works on: as the user names them, and as they describe themselves."""

from collections.abc import Sequence
from dataclasses import dataclass
from ipaddress import ip_address, ip_interface

from paceline.commands.peers.checks import check_node_names
from paceline.commands.request.contract import Request, UsageError
from paceline.model.values.node_name import find_name, is_address
from paceline.ports.node_calls import NodeFacts
from paceline.ports.peers import Place
from paceline.ports.setup_calls import MachineRead


@dataclass(frozen=True, slots=True, kw_only=True)
class NamedNode:
    """`NAME [addr=ADDRESS]...`, with one address for each Corosync link."""

    name: str
    addresses: tuple[str, ...] = ()

    @property
    def place(self) -> Place:
        """Where its API service is expected."""
        return Place(name=self.name, address=next(iter(self.addresses), ""))

    @property
    def words(self) -> tuple[str, ...]:
        """The node as `cluster setup` and `cluster node add` take it."""
        return self.name, *(f"addr={address}" for address in self.addresses)


@dataclass(frozen=True, slots=True, kw_only=True)
class Machine:
    """What a machine reported before anything was changed on it."""

    name: str
    facts: NodeFacts
    has: MachineRead


def check_addresses(request: Request, node: NamedNode, machine: Machine) -> None:
    """Record an error for each `addr=` that is not among the machine's global addresses."""
    own = [ip_interface(each).ip for one in machine.facts.interfaces for each in one.addresses]
    for address in filter(is_address, node.addresses):
        wanted = ip_address(address)
        if own and wanted not in own and not (wanted.is_link_local or wanted.is_loopback):
            request.findings.error(
                "address-unknown",
                f"{node.name} has no address {address} (it has {', '.join(map(str, own))})",
                advice=f"  correct addr={address}, or configure that address on {node.name}",
            )


def parse_nodes(request: Request, words: Sequence[str]) -> tuple[NamedNode, ...]:
    """Return the nodes. Raises UsageError, InvalidRequestError."""
    nodes: list[NamedNode] = []
    for word in words:
        key, equals, value = word.partition("=")
        if not equals:
            if find_name(word, (node.name for node in nodes)):
                raise UsageError(f"node '{word}' is named twice")
            nodes.append(NamedNode(name=word))
        elif key == "addr" and nodes:
            nodes[-1] = NamedNode(name=nodes[-1].name, addresses=(*nodes[-1].addresses, value))
        else:
            raise UsageError(f"'{word}' is neither a node nor its addr=ADDRESS", shows_usage=True)
    check_node_names(request.findings, [w for node in nodes for w in (node.name, *node.addresses)])
    request.findings.refuse_if_errors()
    return tuple(nodes)
