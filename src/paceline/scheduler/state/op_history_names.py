"""Phase history: which resource the name in a node's operation history stands for.

Instances of an anonymous clone have no lasting numbers: the name without its number says which
primitive it is, and the instance is chosen while reading. A name that is not configured any more
gets a resource made for it, so that what runs there can be stopped.
"""

from paceline.model.identifiers import ResourceId
from paceline.model.plan import Agent
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.scheduler.state.resources import (
    add_instance,
    adopt_remote_node,
    default_requires,
    read_meta,
)
from paceline.scheduler.work import Kind, Node, Resource, Work


class HistoryNames:
    """Finds resources by their names in histories, and makes those that were removed."""

    def __init__(self, work: Work) -> None:
        """Begin with the configured resources."""
        self._work = work
        self._contained: list[tuple[Resource, str]] = []
        """Removed resources and their containers' names; those may come later in the history."""

    def find(self, node: Node, name: str, entries: list[HistoryEntry]) -> Resource | None:
        """Return the resource that the history's name stands for; make one if it was removed."""
        work = self._work
        rsc = work.by_id.get(name)
        if rsc is not None and rsc.kind is Kind.PRIMITIVE:
            clone = rsc.clone
            if clone is None or clone.is_unique:
                return rsc
        base = name
        stem, colon, number = name.rpartition(":")
        if colon and number.isdecimal():
            base = stem
        clone = work.anon_ids.get(base)
        if clone is not None and clone.kind is Kind.CLONE:
            inside = _replica_on(clone, node)
            # What was started before replicas were told apart is stopped under its old name.
            if inside is not None and not (clone.is_unique and name == base):
                return inside
            if not clone.is_unique and name != base and _is_recorded(node, name):
                # It was started while the clone was unique, and only that name stops it.
                numbered = _beside_sibling(clone, base, number, node) or self._surplus(clone, base)
                numbered.agent_id = ResourceId(name)
                return numbered
            if not clone.is_unique:
                return self._instance_on(clone, base, node, name)
        return self._removed(name, entries[0])

    def _instance_on(self, clone: Resource, base: str, node: Node, name: str) -> Resource:
        """Return the instance of an anonymous clone that stands for the one on this node.

        If a sibling in the same cloned group was found on the node already, it is the same
        instance; else the first that is active nowhere. A second one on the same node, and one
        that a lost node need not be fenced for, must not use up an instance that others could be:
        it is one too many.
        """
        free: Resource | None = None
        migrating = _migrating_groups(clone, node)
        for child in migrating or clone.children:
            active_on = child.active_nodes()
            is_here = node in active_on or child in migrating
            if not is_here and (active_on or free is not None):
                continue
            member = next((m for m in child.primitives() if m.agent_id == base), None)
            if member is None:
                continue
            known = member.history.get(node.name)
            if node in member.running_on and known and known[0].resource != name:
                return self._surplus(clone, base)
            if is_here:
                return member
            if not child.is_removed and all(
                not m.pending_node or m.pending_node is node for m in child.primitives()
            ):
                free = member
        is_lost = not node.is_remote and (node.is_unclean or not node.is_online)
        if node.in_maintenance and _is_recorded(node, name):
            is_lost = False  # The cluster waits for this copy, so it counts.
        if free is not None and not (is_lost and free.requires in ("nothing", "quorum")):
            return free
        return self._surplus(clone, base)

    def _surplus(self, clone: Resource, base: str) -> Resource:
        """Return a new instance beyond those that there may be, so that it is stopped."""
        child = add_instance(self._work, clone, len(clone.children))
        for each in child.walk():
            each.is_removed = True
            each.is_removed_filler = False
            each.sort_index = clone.sort_index
            if clone.is_stateless:
                each.requires, each.is_stateless = clone.requires, True
            elif each.requires == "default":
                each.requires = default_requires(self._work)
        return next(m for m in child.primitives() if m.agent_id == base)

    def _removed(self, name: str, entry: HistoryEntry) -> Resource | None:
        """Return a resource that is not configured any more, so that it can be stopped."""
        if not entry.agent_class or not entry.agent_type:
            return None
        rsc = Resource(ResourceId(name), Kind.PRIMITIVE)
        rsc.agent = Agent(
            agent_class=entry.agent_class, provider=entry.provider, agent_type=entry.agent_type
        )
        rsc.is_removed = True
        rsc.is_fence_device = entry.agent_class == "stonith"
        options = self._work.options
        rsc.is_remote_connection = entry.provider == "pacemaker" and entry.agent_type == "remote"
        # The defaults are all that is known of it: what they leave unmanaged is left alone.
        read_meta(self._work, rsc, (), None)
        if rsc.requires == "default":
            rsc.requires = default_requires(self._work)
        if not options.stop_removed or (
            options.fencing_enabled and not self._work.has_fence_device
        ):
            rsc.is_managed = False
        if entry.container:
            self._contained.append((rsc, entry.container))
            rsc.is_removed_filler = True
        rsc.sort_index = len(self._work.by_id)
        self._work.by_id[name] = rsc
        self._work.resources.append(rsc)
        adopt_remote_node(self._work, rsc)
        for filler, container_name in self._contained:
            container = self._work.by_id.get(container_name)
            if container is not None and filler.container is None:
                filler.container = container
                container.fillers.append(filler)
        return rsc


def _beside_sibling(clone: Resource, base: str, number: str, node: Node) -> Resource | None:
    """Return the member of the surplus group that has another member with that number there."""
    for group in (each for each in clone.children if each.is_removed):
        if any(
            node.name in m.history and m.agent_id.endswith(f":{number}") for m in group.children
        ):
            return next((m for m in group.children if m.agent_id == base), None)
    return None


def _migrating_groups(clone: Resource, node: Node) -> list[Resource]:
    """Return the instances of a cloned group that are migrating between this node and another.

    The members that are still here belong to the same instance as those that have arrived. So do
    both ends of a failed migration.
    """
    groups = clone.children  # The instances of a primitive have no members.
    if not groups or node.status is None or not any(m.allow_migrate for m in groups[0].children):
        return []
    changes = [each for each in node.status.history if each.task != "monitor"]
    changes.sort(key=lambda each: (each.call_id < 0, each.call_id))
    last = {each.resource: each for each in changes}
    other_ends = {
        (name, each.migrate_target if each.task == "migrate_to" else each.migrate_source)
        for name, each in last.items()
        if each.task == "migrate_to" or (each.task == "migrate_from" and _has_failed(each))
    }
    return [
        group
        for group in groups
        if any((m.agent_id, at.name) in other_ends for m in group.children for at in m.running_on)
    ]


def _has_failed(entry: HistoryEntry) -> bool:
    return entry.outcome is not OperationOutcome.PENDING and entry.rc != 0


def _is_recorded(node: Node, name: str) -> bool:
    return node.status is not None and any(one.resource == name for one in node.status.activations)


def _replica_on(clone: Resource, node: Node) -> Resource | None:
    """Return what a bundle runs inside the container that the node is, under whatever number."""
    if node.bundle is None or node.bundle is not clone.bundle:
        return None
    return next(each.instance for each in node.bundle.replicas if each.node is node)


def nodes_of_other_agent(rsc: Resource) -> list[str]:
    """Return the nodes whose history of the resource is that of an agent which it no longer has."""
    agent = rsc.agent
    if agent is None:
        return []
    return [
        node
        for node, entries in rsc.history.items()
        if (row := entries[0]).agent_type != agent.agent_type
        or row.provider != agent.provider
        or row.agent_class != agent.agent_class
    ]
