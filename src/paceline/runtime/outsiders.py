"""Recognise the hosts that may not administer this node, and revoke the tokens that they have.

A host is known by its name and by its address, because corosync.conf, the token and the host itself
may each call it something else. Only this node's files are read, so no daemon is needed.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from paceline.commands.booth.config_file import ARBITRATOR, parse_booth
from paceline.model.corosync.corosync_conf import Section, parse_corosync_conf, read_nodes
from paceline.model.corosync.quorum_device import arbiter_of
from paceline.model.outsiders import Outsider
from paceline.model.values.node_name import find_name, is_host_name_of
from paceline.ports.node import Node
from paceline.ports.node_calls import FileName

_IPV4_IN_IPV6 = "::ffff:"


def read_own_conf(node: Node) -> Section:
    """Return this node's corosync.conf; an empty one if it is broken, to allow its repair."""
    with suppress(OSError, ValueError):
        content = node.files.read(FileName.COROSYNC_CONF) or b""
        return parse_corosync_conf(content.decode(errors="replace"))
    return Section()


def find_outsider(node: Node, holder: str, address: str = "") -> Outsider | None:
    """Return the part of the host that has this name, or calls from this address."""
    conf = read_own_conf(node)
    if find_name(holder, (each.name for each in read_nodes(conf))):
        return None
    names = tuple(filter(None, (holder, address.removeprefix(_IPV4_IN_IPV6))))
    if node.rights.remote_hosts(names):
        return Outsider.REMOTE_NODE
    # The arbitrator comes first, because a third site's one machine is often both.
    parts = dict.fromkeys(_arbitrators(node), Outsider.ARBITRATOR)
    if witness := arbiter_of(conf):
        parts.setdefault(witness, Outsider.WITNESS)
    for host, part in parts.items():
        if _is_among(node, host, names) and not _is_member(node, conf, host):
            return part
    return None


def revoke_outsiders(node: Node) -> None:
    """Revoke the tokens of the witness and remote nodes, or they would outlast that part."""
    known = tuple(node.tokens.known_hosts())
    found = list(node.rights.remote_hosts(known) if known else ())
    if witness := arbiter_of(read_own_conf(node)):
        names = {witness, *node.look.resolve(witness), *known} - {*found}
        found += [name for name in sorted(names) if find_outsider(node, name) is Outsider.WITNESS]
    if found:
        node.tokens.revoke(found)


def revoke_removed(node: Node, old: Section, new: Section) -> None:
    """Revoke the tokens of the nodes that have left corosync.conf. A renamed one keeps its id."""
    staying = read_nodes(new)
    names, ids = [each.name for each in staying], {each.nodeid for each in staying}
    gone = [x.name for x in read_nodes(old) if x.nodeid not in ids and not find_name(x.name, names)]
    if staying and gone:
        known = node.tokens.known_hosts().values()
        keys = {host.fingerprint for host in known if find_name(host.name, gone)}
        aliases = [x.name for x in known if x.fingerprint in keys and not find_name(x.name, names)]
        node.tokens.revoke([*gone, *aliases])


def _arbitrators(node: Node) -> Iterator[str]:
    with suppress(OSError):
        for instance in node.files.instances(FileName.BOOTH_CONFIG):
            with suppress(ValueError):
                content = node.files.read(FileName.BOOTH_CONFIG, instance) or b""
                yield from parse_booth(content.decode(errors="replace")).values(ARBITRATOR)


def _is_member(node: Node, conf: Section, host: str) -> bool:
    """A trial cluster may have its witness on one of its own nodes."""
    return _is_among(node, host, [x for each in read_nodes(conf) for x in each.addresses])


def _is_among(node: Node, host: str, names: Sequence[str]) -> bool:
    """Say whether one of the names or addresses means the host."""
    if any(is_host_name_of(name, host) for name in names):
        return True
    given = {each.name: each.address for each in node.tokens.known_hosts().values()}

    def addresses(name: str) -> set[str]:
        return {name, *node.look.resolve(given.get(name, name))}

    own = addresses(host)
    return any(not own.isdisjoint(addresses(name)) for name in names)
