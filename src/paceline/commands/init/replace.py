"""`cluster node replace NODE`: bring a reinstalled machine back under its old name.

    check the cluster -> reach the machine -> firewall -> authenticate -> keys and files
        -> the services' files -> enable and start

Each step skips what is there already, so the command can be repeated after an interruption.
"""

from functools import partial

from paceline.commands.cluster.refitting import refit_members
from paceline.commands.config.backup_nodes import read_cluster_files
from paceline.commands.corosync.witness_vote import check_vote
from paceline.commands.init import network
from paceline.commands.init.access import Access
from paceline.commands.init.call import check_root
from paceline.commands.init.nodes import Machine
from paceline.commands.init.quorum_device import find_plain_witness
from paceline.commands.peers.checks import check_fitness, check_own_addresses
from paceline.commands.peers.files import send_files
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.quorum.device_on_nodes import AskArbiter
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.steps import DRY_RUN_NOTICE, Steps
from paceline.commands.service.refit import refit_services
from paceline.model.corosync.corosync_conf import ConfNode, read_nodes, render_corosync_conf
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import File, FileName, FilesRead, GetFiles
from paceline.ports.peers import Place

START_S_MAX = 180
_NOT_SYNCED = (
    FileName.COROSYNC_UIDGID,
    FileName.RESOURCE_SECRET,
    FileName.BOOTH_CONFIG,
    FileName.BOOTH_KEY,
    FileName.DR_CONFIG,
)
"""The files that all nodes share, and that `cluster sync` does not always send."""


def replace_node(request: Request, ports: Ports) -> Outcome:
    """Give the machine all that the node had, and start it."""
    if len(request.arguments) != 1:
        raise UsageError("specify one node", shows_usage=True)
    check_root(request)
    members = read_nodes(read_cluster_conf(ports))
    node = _get_member(ports, members, request.arguments[0])
    if _check_gone(ports, node.name):
        return Outcome(text=f"{node.name} is online, so there is nothing to replace.")
    steps = Steps(request, ports)
    access = Access(request, ports, steps)
    try:
        machine = _reach(request, ports, access, members, node)
        witness = find_plain_witness(request, ports, steps, access)
        network.offer_ports(request, steps, access, (machine,))
        access.authenticate((machine,))
        network.stop_example_corosync(steps, access, (machine,))
    finally:
        with ports.interrupts.deferred():
            access.release()
    syncing = partial(_sync, request, ports, node.name, witness)
    steps.do(f"pcs cluster sync    # only to {node.name}", syncing)
    what = "secrets, and the settings of the daemon, booth and Corosync's users"
    steps.do(f"{node.name}: copy {what}", partial(_send_files, request, ports, node.name))
    what = "write the files of the services, and disable their units"
    steps.do(f"{node.name}: {what}", partial(refit_services, request, ports, node.name))
    steps.run("cluster", "enable", node.name)
    steps.run("cluster", "start", node.name, f"--wait={START_S_MAX}")
    if steps.is_dry_run:
        return Outcome(text=DRY_RUN_NOTICE)
    check_vote(request, ports, (node.name,))
    return Outcome(
        text=f"{node.name} has rejoined the cluster.\n"
        f"To check its fence device, which may have changed: pcs stonith test {node.name}\n"
        f"To see what it still lacks: {request.program} overview"
    )


def _get_member(ports: Ports, members: tuple[ConfNode, ...], word: str) -> ConfNode:
    name = find_name(word, (each.name for each in members))
    if name is None:
        advice = f"  to add a new node:  paceline init --add {word}"
        raise refusal("no-such-node", f"'{word}' is not a node of this cluster", advice=advice)
    if ports.open_peers().is_local(name):
        raise refusal("local-node", "a node cannot replace itself; run this on another node")
    return next(each for each in members if each.name == name)


def _check_gone(ports: Ports, name: str) -> bool:
    """Say whether the node is online. Raises InvalidRequestError if it may not be replaced yet.

    A new machine reports that nothing runs on it, which says nothing about the old one.
    """
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    state = view.node(name)
    if state is not None and state.is_unclean:
        raise refusal(
            "node-unclean",
            f"the old {name} has not been fenced, and may still be running resources",
            advice="  to see why, and what to do:  paceline overview",
        )
    # A node whose daemon is only restarting counts too: its services still run.
    if state is not None and state.is_online and not state.is_pending:
        return True
    records = (each.record for each in view.blocking_records)
    if active := [each.resource for each in records if each.node == name and not each.is_stranded]:
        raise refusal(
            "resources-active",
            f"the old {name} left the cluster without stopping {', '.join(active)}, and the new "
            "machine cannot stop anything there",
            advice=f"  fence the old machine:  pcs stonith fence {name} --off\n"
            f"  or, if you are sure that it is off or reinstalled:  pcs stonith confirm {name}",
        )
    return False


def _reach(
    request: Request, ports: Ports, access: Access, members: tuple[ConfNode, ...], node: ConfNode
) -> Machine:
    """Return the machine if it can take the node's place. The members that answer learn its key."""
    peers = ports.open_peers()
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    online = {each.name for each in view.nodes if each.is_online} | {node.name}
    known = {each.name: each for each in peers.known_hosts()}
    places = [
        Place(name=name, address=known[name].address, port=known[name].port)
        if name in known
        else Place(name=name)
        for name in (each.name for each in members if each.name in online)
    ]
    access.find_local(places)
    access.connect(places, reinstalled=node.name)
    found = access.examine((access.local, node.name), network.NODE_PORTS)
    machine, authority = found[node.name], found[access.local].has.authority
    names = machine.facts.cluster_nodes
    is_ours = machine.has.authority == authority
    if not is_ours and (machine.has.authority or (names and machine.facts.is_in_cluster)):
        raise refusal(
            "in-cluster",
            f"{node.name} belongs to another cluster ({', '.join(names)})",
            advice=f"  to take it out of that cluster, run on {node.name}:  pcs cluster destroy",
        )
    check_fitness(request.findings, node.name, machine.facts)
    check_own_addresses(request.findings, (node,), {node.name: machine.facts})
    request.findings.stop_if_errors()
    return machine


def _sync(request: Request, ports: Ports, name: str, witness: AskArbiter | None) -> None:
    """`cluster sync` itself fails while any other node is down."""
    conf = read_cluster_conf(ports)
    refit_members(request, ports, conf, (name,), witness)
    content = render_corosync_conf(conf).encode()
    send_files(request, ports, (name,), [File(name=FileName.COROSYNC_CONF, content=content)])


def _send_files(request: Request, ports: Ports, name: str) -> None:
    """The daemon's settings may differ between nodes, so the machine keeps any of its own."""
    own = ports.open_node().files
    files = [each for each in read_cluster_files(own) if each.name in _NOT_SYNCED]
    kind = FileName.DAEMON_SETTINGS
    if _has_settings(content := own.read(kind) or b""):
        ((_, found),) = ports.open_peers().ask([(name, GetFiles(names=(kind,)))], FilesRead)
        if isinstance(found, FilesRead) and not any(_has_settings(e.content) for e in found.files):
            files.append(File(name=kind, content=content))
    send_files(request, ports, (name,), files)


def _has_settings(content: bytes) -> bool:
    lines = content.decode("utf-8-sig", errors="replace").splitlines()
    return any(line.strip()[:1] not in ("", "#") for line in lines)


COMMANDS = (
    Command(
        words="cluster node replace",
        handler=replace_node,
        needs=Needs.CLUSTER,
        right=Right.ROOT,
        is_in_place=True,
        arguments="<node>",
        options=(
            "dry-run", "ssh-user=<user>", "user=<user>", "password-file=<file>",
            "open-ports[=yes|no]",
        ),
        help="Bring a reinstalled machine back into the cluster, with all keys and files.",
        details="Run it as root on another node, while the cluster is running. The machine needs "
        "Paceline, the software of the services, and the old name and addresses. It is reached "
        "with your ssh access, or else with the password of hacluster. It gets the keys, "
        "certificates, secrets and settings, and the files that 'service add' wrote; those "
        "services' units are disabled on it. Then it is enabled and started.",
    ),
)  # fmt: skip
