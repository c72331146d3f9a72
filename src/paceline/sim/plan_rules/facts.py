"""The snapshot and the plan joined: which copies may be running when an action begins."""

from collections import defaultdict

from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.snapshot import Snapshot
from paceline.model.status import Reach
from paceline.sim.plan_rules.copies import Copy, find_copies, find_failed_nodes, find_recorded
from paceline.sim.plan_rules.graph import Graph
from paceline.sim.plan_rules.nodes import Members
from paceline.sim.plan_rules.resources import Resource, Resources
from paceline.sim.plan_rules.settings import Options


class Facts:
    """Everything that the rules ask about one plan."""

    def __init__(self, snapshot: Snapshot, plan: Plan) -> None:
        """Read the snapshot and index the plan, which must be acyclic."""
        self.snapshot = snapshot
        self.plan = plan
        self.options = Options(snapshot)
        self.resources = Resources(snapshot)
        self.members = Members(snapshot, self.options, self.resources.containers)
        self.fencings = {
            str(each.node): each
            for each in plan.actions
            if each.kind is ActionKind.FENCE and each.task != "on"
        }
        self._operations: defaultdict[str, list[PlannedAction]] = defaultdict(list)
        for action in plan.actions:
            if action.kind is ActionKind.RESOURCE and not action.interval_ms:
                self._operations[self.resources.get(action.resource).name].append(action)
        self._reconnected = {
            each.name
            for each in snapshot.status.nodes
            if each.name not in self.members.names and each.name not in self.resources.containers
            if self.operations(self.resources.get(each.name), "start")
        }
        self._unseen = {each.name for each in snapshot.status.nodes if each.reach is Reach.UNSEEN}
        self._copies: defaultdict[str, list[Copy]] = defaultdict(list)
        recorded = find_recorded(snapshot.status, self.members.down | self.members.silent)
        found = {(each.name, each.node): each for each in recorded}
        self._recorded = set(found)
        found |= {
            (each.name, each.node): each for each in find_copies(snapshot.status, self.resources)
        }
        for copy in found.values():
            self._copies[self.resources.get(copy.name).name].append(copy)
        self._in_flight = {
            action.id
            for copies in self._copies.values()
            for copy in copies
            for action in self.operations_on(copy, copy.in_flight)
        }
        self.graph = Graph(plan, self._in_flight)

    def operations(self, resource: Resource, *tasks: str) -> list[PlannedAction]:
        """Return the plan's one-time operations of a resource. A probe's task is `monitor`."""
        return [each for each in self._operations[resource.name] if each.task in tasks]

    def operations_on(self, copy: Copy, *tasks: str) -> list[PlannedAction]:
        """Return the plan's one-time operations of one copy."""
        operations = self.operations(self.resources.get(copy.name), *tasks)
        return [each for each in operations if self.is_about(each, copy)]

    def to_begin(self, *tasks: str) -> list[tuple[Resource, PlannedAction]]:
        """Return the operations that this plan will begin, each with its resource.

        Exemption: an operation in flight was begun by an earlier plan, which was checked for it.
        """
        return [
            (self.resources.get(each.resource), each)
            for operations in self._operations.values()
            for each in operations
            if each.task in tasks and not self.is_in_flight(each)
        ]

    def is_in_flight(self, action: PlannedAction) -> bool:
        """Say whether the action only continues an operation of an earlier plan."""
        return action.id in self._in_flight

    def is_same_instance(self, one: str, other: str) -> bool:
        """Say whether two names of one resource are interchangeable."""
        cloning = self.resources.get(one).cloning
        return one == other or cloning is None or not cloning.is_unique

    def is_about(self, action: PlannedAction, copy: Copy) -> bool:
        """Say whether an operation of the copy's resource acts on this copy."""
        return action.node == copy.node and self.is_same_instance(action.resource, copy.name)

    def copies(self, resource: Resource) -> list[Copy]:
        """Return the copies that may be running before the plan begins."""
        return [each for each in self._copies[resource.name] if self._counts(resource, each)]

    def reconnected(self, resource: Resource) -> list[Copy]:
        """Return the copies on remote nodes whose connection this plan opens again.

        They have run on meanwhile, even if only a record shows them, or nobody waits for them. The
        same holds if the connection still counts as open, and only its lease was lost in a merge.
        """
        nodes = self._reconnected | {x for x in self._unseen if not self._is_unreachable(x)}
        recorded = find_recorded(self.snapshot.status, nodes)
        return [
            each
            for each in (*self._copies[resource.name], *recorded)
            if each.node in nodes and self.resources.get(each.name).name == resource.name
        ]

    def recorded(self, resource: Resource) -> list[Copy]:
        """Return the copies that activation records show on nodes that are online."""
        status = self.snapshot.status
        found = find_recorded(status, [each.name for each in status.nodes if each.is_online])
        return [each for each in found if self.resources.get(each.name).name == resource.name]

    def is_out_of_reach(self, node: str) -> bool:
        """Say whether the node is lost, and this plan does not fence it."""
        return self._is_unreachable(node) and node not in self.fencings

    def _counts(self, resource: Resource, copy: Copy) -> bool:
        if copy.is_unconfirmed and resource.forgets_failures and not self.options.has_probes:
            # Exemption: once the failed probe has expired, the user has asked not to look again.
            return False
        container = self.resources.containers.get(copy.node)
        if container is not None:
            # Nothing runs in a guest whose container is stopped.
            return bool(self.copies(self.resources.get(container)))
        if not self.options.has_fencing:
            # Exemption: with fencing off the user accepts that a lost node counts as stopped.
            # The status has no records of a lost node then, only of one that left.
            return not self._is_unreachable(copy.node) or (copy.name, copy.node) in self._recorded
        # Exemption: requires=quorum or nothing asks for recovery without waiting for fencing.
        is_lost = copy.node in self.fencings or self._is_unreachable(copy.node)
        return resource.requires_fencing or not is_lost or self._was_left_behind(copy)

    def _was_left_behind(self, copy: Copy) -> bool:
        """Say whether a record shows the copy on an absent member that is not to be fenced."""
        is_unfenced = copy.node not in self.members.unclean and copy.node not in self.fencings
        return is_unfenced and (copy.name, copy.node) in self._recorded

    def _is_unreachable(self, node: str) -> bool:
        if node in self.members.names:
            return node in self.members.down or node in self.members.unclean
        return not self.copies(self.resources.get(node))

    def has_ended(self, copy: Copy, action: PlannedAction) -> bool:
        """Say whether the copy is certain to be gone when the action begins.

        A probe proves that too: one that finds anything fails, and its followers never begin.
        """
        ends = self.operations_on(copy, "stop", "monitor")
        if any(self.graph.is_before(each, action) for each in ends):
            return True
        container = self.resources.get(copy.name).container
        return self.is_node_off(copy.node, action) or self._is_emptied(container, action)

    def is_node_off(self, node: str, action: PlannedAction) -> bool:
        """Say whether the node is fenced before the action; a guest, by its container's end."""
        fencing = self.fencings.get(node)
        if fencing is not None and self.graph.is_before(fencing, action):
            return True
        return self._is_emptied(self.resources.containers.get(node, ""), action)

    def is_guest_fenced_by(self, node: str, action: PlannedAction) -> bool:
        """Say whether the action is the container's stop with which the plan fences a guest."""
        return self.resources.containers.get(node) == action.resource and any(
            (each.task, each.node) == ("guest-fenced", node) and self.graph.is_before(action, each)
            for each in self.plan.actions
        )

    def _is_emptied(self, container: str, action: PlannedAction) -> bool:
        """Say whether a container, if one is named, has been stopped when the action begins."""
        return bool(container) and all(
            # A container that is only starting has nothing left in it.
            each.in_flight == "start" or self.has_ended(each, action)
            for each in self.copies(self.resources.get(container))
        )

    def is_managed(self, copy: Copy) -> bool:
        """Say whether the cluster may stop the copy, and it was not left behind by its node."""
        return (
            self.resources.get(copy.name).is_managed
            and not self._was_left_behind(copy)
            and not self.options.in_maintenance
            and not self._is_in_maintenance(copy)
            and not self._has_unmanaged_connection(copy.node)
        )

    def _is_in_maintenance(self, copy: Copy) -> bool:
        """As in Pacemaker, what runs on a node in maintenance is unmanaged on all nodes."""
        resource = self.resources.get(copy.name)
        nodes = [copy.node]
        if resource.cloning is None:
            nodes += (each.node for each in self.copies(resource))
            nodes += find_failed_nodes(self.snapshot.status, copy.name)
        return any(each in self.members.in_maintenance for each in nodes)

    def _has_unmanaged_connection(self, node: str) -> bool:
        """Say whether a remote or guest node is in maintenance because its connection is."""
        if node in self.members.names:
            return False
        connection = self.resources.get(node)
        hosts = {each.node for each in self.copies(connection)}
        return not connection.is_managed or not hosts.isdisjoint(self.members.in_maintenance)
