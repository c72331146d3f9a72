"""`cluster rename`, `cluster node rename-corosync`, `cluster node rename-cib`: other names.

Corosync reads names when it starts, so what concerns it changes only while the cluster is stopped.
"""

import re
from collections.abc import Iterator
from dataclasses import replace

from paceline.cib.edit.option_messages import quoted
from paceline.cib.edit.remote_nodes import taken_names
from paceline.cib.tree import Element, get_configuration
from paceline.cib.tree import nodes as cib_nodes
from paceline.commands.cluster.node import forget_in_daemon
from paceline.commands.cluster.setup_words import check_cluster_name
from paceline.commands.corosync.spreading import spread_conf
from paceline.commands.peers.checks import check_node_names
from paceline.commands.peers.members import cluster_names, read_cluster_conf
from paceline.commands.quorum.witness_change import spread_to_witness
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib
from paceline.model.corosync.corosync_conf import read_nodes, with_nodes
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.node_name import find_name, is_same_name

NAMES_COUNT = 2
_PLACES: tuple[tuple[str, str], ...] = (
    ("rsc_location", "node"),
    ("fencing-level", "target"),
)
"""Elements, and their attribute that names a node. Source: the schema of the configuration."""


def rename_cluster(request: Request, ports: Ports) -> Outcome:
    """`cluster rename NAME`: on all nodes, while the cluster is stopped."""
    if len(request.arguments) != 1:
        raise UsageError
    (name,) = request.arguments
    check_cluster_name(request.findings, name)
    request.findings.stop_if_errors()
    root = read_cluster_conf(ports)
    totem = root.whole("totem")
    changed = totem.with_options((("cluster_name", name),))
    spread_to_witness(
        request,
        ports,
        root.with_sections("totem", (changed,)),
        needs_stopped=("the cluster name",),
    )
    return Outcome()


def rename_in_corosync(request: Request, ports: Ports) -> Outcome:
    """`cluster node rename-corosync OLD NEW`: on all nodes, while the cluster is stopped."""
    old, new = _names(request)
    root = read_cluster_conf(ports)
    members = read_nodes(root)
    known = {node.name for node in members}
    old = find_name(old, known) or old
    if old not in known:
        raise refusal("node-unknown", f"Node '{old}' does not appear to exist in configuration")
    if find_name(new, known - {old}):
        raise refusal("node-exists", f"Node '{new}' is already in the cluster")
    renamed = tuple(
        replace(node, name=new, is_named=True) if node.name == old else node for node in members
    )
    spread_conf(
        request,
        ports,
        with_nodes(root, renamed),
        needs_stopped=("a node name",),
        answers_as={new: old},
    )
    if request.has("dry-run"):
        return Outcome()
    request.findings.inform(
        "what-is-left",
        f"Next, change the machine's host name to '{new}', restart paceline-api on it, "
        "authenticate it again (pcs host auth), and start the cluster. Then run:  pcs cluster "
        f"node rename-cib {old} {new}\n"
        f"Until then the cluster assumes that '{old}' may still be running resources, and starts "
        "nothing.",
    )
    return Outcome()


def rename_in_cib(request: Request, ports: Ports) -> Outcome:
    """`cluster node rename-cib OLD NEW`: in everything that the configuration says of the node."""
    old, new = _names(request)
    if ports.cib.is_live:
        members = cluster_names(ports)
        if old in members or new not in members:
            request.findings.error(
                "names-differ",
                f"corosync.conf lists the nodes {quoted(members)}: rename '{old}' there first, "
                f"while the cluster is stopped:  pcs cluster node rename-corosync {old} {new}",
                is_forceable=True,
            )
        request.findings.stop_if_errors()
    unknown = edit_cib(
        request, ports, lambda root: _rename(root, old, new, is_live=ports.cib.is_live)
    )
    if unknown:
        request.findings.warn("node-unknown", unknown)
        return Outcome()
    if ports.cib.is_live and not request.has("dry-run"):
        problem = forget_in_daemon(ports, old, is_off=True)
        if problem:
            request.findings.warn(
                "node-not-forgotten", f"unable to remove {old} from the cluster status: {problem}"
            )
    return Outcome()


def _names(request: Request) -> tuple[str, str]:
    if len(request.arguments) != NAMES_COUNT:
        raise UsageError
    old, new = request.arguments
    if old == new:
        raise refusal("same-name", f"the name is already '{old}'")
    check_node_names(request.findings, (new,))
    request.findings.stop_if_errors()
    return old, new


def _rename(root: Element, old: str, new: str, *, is_live: bool) -> str:
    """Let everything that names the node name it anew; return what is to be said if nothing does.

    Raises InvalidRequestError.
    """
    named = {node.get("uname", ""): node for node in cib_nodes(root)}
    old = find_name(old, named) or old
    places = list(_namings(root, old))
    devices = list(_renamed_hosts(root, old, new))
    if old not in named and not places and not devices:
        return f"Node '{old}' does not appear to exist in configuration: nothing was changed"
    here, there = named.get(old), None if new == old else named.get(new)
    if there is not None and here is not None and (there.get("id") == here.get("id") or is_live):
        # The running cluster has added the node under its new name; what was set stays with it.
        _take_over(here, there)
    elif find_name(new, taken_names(root) - {old}):
        raise refusal("node-exists", f"'{new}' already exists")
    elif here is not None:
        here.set("uname", new)
    for element, attribute in places:
        element.set(attribute, new)
    for pair, value in devices:
        pair.set("value", value)
    return ""


def _renamed_hosts(root: Element, old: str, new: str) -> Iterator[tuple[Element, str]]:
    """Give the lists of fence devices that name the node, with their new values; plugs stay."""
    for name, follows in (("pcmk_host_list", r"[\s,;]|$"), ("pcmk_host_map", r"\s*[:=]")):
        named = re.compile(rf"(?<![^\s,;]){re.escape(old)}(?={follows})", re.IGNORECASE)
        for pair in root.iterfind(f"configuration/resources//nvpair[@name='{name}']"):
            if named.search(value := pair.get("value", "")):
                yield pair, named.sub(new, value)


def _take_over(old: Element, new: Element) -> None:
    """Let the node's element, with all that was set on it, stand for the one of its new name."""
    parent = new.getparent()
    if parent is not None:
        parent.remove(new)
    old.set("id", new.get("id", ""))
    old.set("uname", new.get("uname", ""))


def _namings(root: Element, name: str) -> Iterator[tuple[Element, str]]:
    """Give every element of the configuration that names a node, and the attribute in which."""
    configuration = get_configuration(root)
    for tag, attribute in _PLACES:
        for element in configuration.iter(tag):
            if is_same_name(element.get(attribute, ""), name):
                yield element, attribute
    for expression in configuration.iter("expression"):
        if expression.get("attribute") == "#uname" and is_same_name(
            expression.get("value", ""), name
        ):
            yield expression, "value"


COMMANDS = (
    Command(
        words="cluster rename",
        handler=rename_cluster,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<new name>",
        options=("force", "skip-offline", "request-timeout", "dry-run"),
        help="Rename the cluster on all nodes. The cluster must be stopped.",
        details="GFS2 and DLM store the cluster name on their volumes. Change it there with their "
        "own tools. With a quorum device, the nodes get certificates for the new name. If that is "
        "not possible, start the cluster with 'paceline init --qdevice' afterwards.",
    ),
    Command(
        words="cluster node rename-corosync",
        handler=rename_in_corosync,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<old name> <new name>",
        options=("skip-offline", "request-timeout", "dry-run"),
        help="Rename a node in corosync.conf on all nodes. The cluster must be stopped.",
        details="The machine's host name must be changed to match; the command prints the "
        "remaining steps. If fencing is enabled, disable it before you stop the cluster and "
        "enable it again after 'cluster node rename-cib': until then the cluster treats the old "
        "name as a lost node.",
    ),
    Command(
        words="cluster node rename-cib",
        handler=rename_in_cib,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<old name> <new name>",
        options=("force",),
        help="Rename a node throughout the cluster configuration (CIB).",
        details="Constraints, their rules and fencing levels are updated. Fence device options "
        "that name hosts (pcmk_host_list, pcmk_host_map, plug) are not changed.",
    ),
)
