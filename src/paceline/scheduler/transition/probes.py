"""Phase: probes. Where nothing at all is known of a resource on a node, it is asked for first.

A probe expects "not running". All probes of a resource (of a whole clone) come before any start of
it, and before the starts that wait for it.
"""

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.status import Reach
from paceline.model.values.booleans import parse_flag
from paceline.scheduler.actions import get_action, tie
from paceline.scheduler.state.discovery import is_unknown
from paceline.scheduler.state.remote import is_guest_to_dial, is_never_reached
from paceline.scheduler.transition.ordering import first_actions
from paceline.scheduler.work import Action, Kind, Node, Resource, Role, Tie, Work

DISCOVERY_ATTRIBUTE = "resource-discovery-enabled"


def make_probes(work: Work) -> None:
    """Create the probes on every usable node, tied before the starts."""
    if not work.options.enable_startup_probes:
        return
    nodes = [node for node in work.nodes if can_probe(node)]
    for rsc in work.resources:
        _probe(work, rsc, nodes)
    for node in work.nodes:
        may_run = can_probe(node) or is_never_reached(work, node)
        if node.is_guest and node.bundle is None and may_run:
            _order_after_host(work, node)


def _order_after_host(work: Work, guest: Node) -> None:
    """What may run in a guest that seems to be down starts once it is known whether it is.

    Should the guest be found running, then what is in it must be asked for first.
    """
    connection = guest.remote_resource
    container = connection.container if connection is not None else None
    probes = container.actions_of("monitor") if container is not None else []
    if not probes:
        return
    for rsc in work.primitives():
        siblings = [rsc] if rsc.clone is None else list(rsc.clone.primitives())
        siblings = [each for each in siblings if each.agent_id == rsc.agent_id]
        if rsc is container or rsc.container is not None or rsc.is_bundle_container:
            continue
        if is_unknown(rsc, guest, siblings) and not _guest_may_be_probed(rsc, guest):
            for start in rsc.actions_of("start"):
                for probe in probes:
                    tie(probe, start, Tie.ORDER)


def can_probe(node: Node) -> bool:
    """Say whether the node is to be asked. A pending one will be, so starts wait for it.

    A remote or guest node may say by an attribute that nothing runs there unasked.
    """
    if node.is_remote and not parse_flag(node.attributes.get(DISCOVERY_ATTRIBUTE), True):
        return False
    return node.is_online and not node.is_unclean and not _has_left(node)


def _has_left(node: Node) -> bool:
    """Say whether its daemon has left cleanly, while its Corosync still runs.

    Such a node is pending, but its daemon may stay away for good, and its activation records say
    what it left running. Only a running cluster knows this: a file has no boot ids.
    """
    state = node.status
    if state is None or not node.is_pending or not state.boot_id:
        return False
    return not (state.is_online or state.is_unheard or state.is_fenced)


def _probe(work: Work, rsc: Resource, nodes: list[Node]) -> None:
    if rsc.kind is Kind.CLONE and rsc.bundle is not None:
        _probe_replicas(work, rsc.bundle)
        return
    if rsc.kind is Kind.CLONE and not rsc.is_unique:
        _probe_clone(work, rsc, nodes)
        return
    if rsc.kind is Kind.PRIMITIVE:
        unknown = [node for node in work.narrowed.get(rsc, nodes) if node.name not in rsc.known_on]
        for node in filter(can_probe, unknown) if rsc in work.narrowed else unknown:
            if needs_probe(rsc, node, [rsc]):
                probe = probe_action(work, rsc, node)
                if rsc.is_remote_connection and rsc.container is not None and rsc.bundle:
                    # A running container that only stops is no reason to wait for its start.
                    waits = rsc.container.assigned is not None or not rsc.container.running_on
                    for start in first_actions(work, rsc.container, "start"):
                        tie(start, probe, Tie.ORDER | (Tie.BLOCKS if waits else 0))
                order_probe(work, probe, rsc.clone or rsc)
                if rsc.is_bundle_container:
                    _order_container_probe(probe, rsc)
        return
    for child in rsc.children:
        _probe(work, child, nodes)


def _order_container_probe(probe: Action, container: Resource) -> None:
    """What is inside starts once all containers to come were asked for; siblings share no node.

    Where several replicas may share a node the sibling need not wait.
    """
    bundle = container.bundle
    if bundle is None:
        return
    for child in bundle.children if container.assigned is not None else ():
        begin = child.find_action("start") if child.kind is Kind.CLONE else None
        if begin is not None:
            tie(probe, begin, Tie.ORDER)
    for sibling in (each for each in bundle.replicas if each.container is not container):
        start = sibling.container.find_action("start", probe.node)
        if start is not None and not bundle.is_unique:
            tie(probe, start, Tie.ORDER)
        if sibling.instance is not None and sibling.container.assigned is not None:
            # The answer may move the sibling: what would restart with it stops only then.
            for stop in sibling.instance.actions_of("stop"):
                tie(probe, stop, Tie.ORDER | Tie.PROBE)


def _probe_clone(work: Work, clone: Resource, nodes: list[Node]) -> None:
    """Of an anonymous clone one instance is probed on each node.

    That is the one that runs there, be it in part, else the one that will be there, else one of
    which something is known there, else the one that was placed first.
    """
    if not clone.children:
        return
    members: dict[str, list[Resource]] = {}
    for child in clone.placing_order or clone.children:
        for each in child.primitives():
            members.setdefault(each.agent_id, []).append(each)
    for siblings in members.values():
        wanted = [each for each in siblings if not each.is_removed] or siblings
        nearest = _nearest_members(wanted)
        for node in nodes:
            if not needs_probe(wanted[0], node, siblings):
                continue
            probe = probe_action(work, nearest.get(node.name, wanted[0]), node)
            order_probe(work, probe, clone)


def _nearest_members(members: list[Resource]) -> dict[str, Resource]:
    """Return by node the first member whose instance runs, else will run, else is known there."""
    running: dict[str, Resource] = {}
    assigned: dict[str, Resource] = {}
    known: dict[str, Resource] = {}
    for member in members:
        instance = member if member.is_instance or member.parent is None else member.parent
        for node in instance.active_nodes():
            running.setdefault(node.name, member)
        if member.assigned is not None:
            assigned.setdefault(member.assigned.name, member)
        for each in instance.primitives():
            for name in each.known_on:
                known.setdefault(name, member)
    return known | assigned | running


def _probe_replicas(work: Work, bundle: Resource) -> None:
    """What runs inside a container is asked for only inside, while the container is up."""
    for replica in bundle.replicas:
        node, rsc = replica.node, replica.instance
        if node is None or rsc is None or not node.is_online or not can_probe(node):
            continue
        if node.name in rsc.known_on or rsc.history.get(node.name):
            continue
        connection = replica.connection
        if connection is None or connection.next_role is Role.STOPPED:
            continue
        if replica.container.role is Role.STOPPED:
            continue
        order_probe(work, probe_action(work, rsc, node), rsc)


def needs_probe(rsc: Resource, node: Node, siblings: list[Resource]) -> bool:
    """Say whether the resource is to be asked for on the node."""
    if not is_unknown(rsc, node, siblings):
        return False
    return not node.is_guest or _guest_may_be_probed(rsc, node)


def _guest_may_be_probed(rsc: Resource, node: Node) -> bool:
    connection = node.remote_resource
    if connection is None or connection.container is None:
        return True
    container = connection.container
    if container is rsc or rsc.container is not None or node.reach is Reach.DOWN:
        return False
    if Role.STOPPED in (container.role, container.next_role) or container.failed:
        return False
    return not (container.running_on and container.assigned not in container.running_on)


def probe_action(work: Work, rsc: Resource, node: Node) -> Action:
    """Return the required probe of a resource on a node."""
    probe = get_action(work, rsc, "monitor", node)
    probe.target_rc = NOT_RUNNING
    probe.require("not known there")
    connection = node.remote_resource
    if connection is not None and connection.assigned is None and is_guest_to_dial(node):
        # The guest runs, but its connection is not going to be opened.
        probe.block("node-offline")
    return probe


def _is_same_member(one: Resource, other: Resource) -> bool:
    """Say whether two instances stand for the same configured primitive."""
    return one.configured is other.configured or one.agent_id == other.agent_id


def order_probe(work: Work, probe: Action, rsc: Resource) -> None:
    """Put the probe before every start of the resource (of all instances of a clone)."""
    members = rsc.primitives()
    if rsc.kind is Kind.CLONE and probe.resource is not None:
        members = [each for each in members if _is_same_member(each, probe.resource)]
    # Whether a remote node can be asked shows later, with its connection.
    is_unsure = not probe.is_runnable or (probe.node is not None and probe.node.reach is not None)
    for each in members:
        # What cannot be asked keeps a resource from starting, but stops none.
        kind = Tie.ORDER if is_unsure and each.is_active() else Tie.ORDER | Tie.BLOCKS
        for action in each.actions:
            if action.task == "start":
                tie(probe, action, kind)
            elif (each is probe.resource and each.is_managed) and (
                action.node is probe.node and action.interval_ms
            ):
                tie(probe, action, Tie.ORDER)
