"""Explain, for `init` and `doctor`, that Corosync depends on a single interface. Pure."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from paceline.commands.corosync.link_addresses import find_endpoint, possible_links
from paceline.model.corosync.corosync_conf import UDP_PORT, ConfNode, Section, read_nodes
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import Interface, NodeFacts

_IMPACT = (
    "Unless that network is redundant (a bond), one failed cable or switch splits the cluster."
    " A healthy node is then fenced, and without fencing a service can run twice."
)


@dataclass(frozen=True, slots=True, kw_only=True)
class SingleLink:
    """The risk, and the lines that say what to do."""

    title: str
    fix: tuple[str, ...]

    @property
    def text(self) -> str:
        """The risk, and what follows from it."""
        return f"{self.title}. {_IMPACT}"


def find_single_link(conf: Section, facts: Mapping[str, NodeFacts]) -> SingleLink | None:
    """Return the risk if there is one link, or if all links of a node use one interface.

    `facts` may lack nodes.
    """
    nodes = read_nodes(conf)
    if len(nodes) < 2 or not all(node.addresses for node in nodes):
        return None
    interfaces = {
        node.name: facts[name].interfaces for node in nodes if (name := find_name(node.name, facts))
    }
    if len(nodes[0].addresses) == 1:
        return SingleLink(title="Corosync has only one link", fix=_fix(conf, interfaces))
    shared = [
        f"{interface} on {node.name}"
        for node in nodes
        if (interface := _find_only_interface(node, interfaces.get(node.name, ())))
    ]
    title = f"Corosync's links all use one interface ({', '.join(shared)})"
    return SingleLink(title=title, fix=_fix(conf, interfaces)) if shared else None


def _find_only_interface(node: ConfNode, interfaces: Sequence[Interface]) -> str | None:
    ends = (find_endpoint(interfaces, address) for address in node.addresses)
    used = {end.interface if end else None for end in ends}
    return used.pop() if len(used) == 1 else None


def _fix(conf: Section, interfaces: Mapping[str, Sequence[Interface]]) -> tuple[str, ...]:
    totem = conf.whole("totem")
    if totem.find_option("transport") not in (None, "knet"):
        return ("Use a bond: only the transport knet can have a second link.",)
    first = {node.name: node.addresses[0] for node in read_nodes(conf)}
    choices = possible_links(interfaces, first, totem.find_option("ip_version") or "")
    if not choices:
        return (f"Add a link on a second network:  {_command(dict.fromkeys(first, 'ADDRESS'))}",)
    return tuple(
        f"{'Or' if number else 'Add a link'}:  {_command(addresses)}"
        for number, addresses in enumerate(choices)
    )


def _command(addresses: Mapping[str, str]) -> str:
    """The port is the one that firewalls have open. Corosync would take the next one."""
    pairs = " ".join(f"{name}={address}" for name, address in addresses.items())
    return f"pcs cluster link add {pairs} options mcastport={UDP_PORT}"
