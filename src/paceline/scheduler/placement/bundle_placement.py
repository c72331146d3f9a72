"""Where the replicas of a bundle go: containers first, then what goes with them and inside."""

from paceline.model.values.scores import INFINITY
from paceline.scheduler.placement.clones import place_instances
from paceline.scheduler.placement.colocation import this_with
from paceline.scheduler.state.resources import add_colocation
from paceline.scheduler.work import Colocation, Kind, Place, Replica, Resource, Role, Work


def place_bundle(work: Work, bundle: Resource, place: Place) -> None:
    """Place all replicas: containers, what goes with them, and what is inside."""
    if not bundle.is_provisional or bundle.is_allocating:
        return
    bundle.is_allocating = True
    for each in this_with(bundle):
        if each.primary.is_provisional:
            place(work, each.primary)
    containers = [replica.container for replica in bundle.replicas]
    place_instances(work, bundle, containers, bundle.clone_max, bundle.clone_node_max, place)
    clone = next((child for child in bundle.children if child.kind is Kind.CLONE), None)
    for replica in bundle.replicas:
        _place_companions(work, replica, place)
    if clone is not None:
        place(work, clone)
    bundle.is_provisional = False
    bundle.is_allocating = False
    bundle.next_role = max((child.next_role for child in containers), default=Role.STOPPED)


def _place_companions(work: Work, replica: Replica, place: Place) -> None:
    host = replica.container.assigned
    if replica.address is not None:
        place(work, replica.address)
    connection = replica.connection
    if connection is None:
        return
    if host is not None and host.remote_resource is not None:
        # A remote node is spoken to from one member only, also about the containers on it.
        nested = Colocation(
            f"nested:{connection.id}", INFINITY, connection, host.remote_resource, influence=True
        )
        add_colocation(work, nested)
    place(work, connection)
    if replica.instance is not None and replica.node is not None:
        # Where the container will not run the start inside is impossible (`ordering`).
        for each in replica.instance.walk():
            if replica.node.name in each.scores:
                work.score(each, replica.node.name, INFINITY, "container", replica.container.id)
