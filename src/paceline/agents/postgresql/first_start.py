"""The first primary of a service, and the wait of a node that may not become it.

A restored configuration records no election, just like a new one, and a reinstalled node has no
data, or the empty database of its package. So a database that no cluster has elected is used or
created only while `service add` runs, or with the permission `MAY_BEGIN`.
"""

from paceline.agents.postgresql.node import Node
from paceline.model.postgresql.election import find_objection_to_first_start
from paceline.model.postgresql.report import NO_DATABASE, Fault, Phase
from paceline.model.postgresql.standby import NO_SCORE, PRIMARY_SCORE
from paceline.ports.postgresql.settings import AgentError

LOOK_S = 2
"""Between two looks for an election or the permission."""


def initialize(node: Node) -> None:
    """Prepare the first primary. Raises AgentError if another node may have the database."""
    settings, view, ports = node.settings, node.cluster.view, node.ports
    if ports.copier.is_unfinished():
        raise AgentError("this node needs a base backup, and no election is recorded")
    if others := ports.queries.ask(settings.nodes.keys() & view.online)[0]:
        raise AgentError(f"{others[0].node} runs the database, but no election is recorded")
    peers = settings.nodes.keys() - {settings.node}
    # `service add` has examined the data of all nodes.
    if not view.is_being_added and (why := find_objection_to_first_start(peers, view.reports)):
        raise AgentError(f"no new database is set up, because {why}")
    ports.files.initialize()
    node.cluster.set_score(PRIMARY_SCORE)


def wait_for_database(node: Node) -> None:
    """Leave the data untouched until some node is elected, or this one may begin.

    Files that appear meanwhile do not end the wait, because their restore may not be complete.
    """
    cluster = node.cluster
    if not node.is_first:
        return
    while True:
        with node.logging_failure():
            cluster.refresh()
            if node.may_begin or cluster.last_election() is not None:
                break
            faults = _no_database(node)
            cluster.publish_phase(Phase.WAITING, "for the service's database", *faults)
            cluster.set_score(NO_SCORE)
        node.ports.clock.sleep(LOOK_S)
    if node.is_first:
        initialize(node)


def _no_database(node: Node) -> list[Fault]:
    """Return that the data is missing. One node says that for all, unless another has the data."""
    settings, reports = node.settings, node.cluster.view.reports.values()
    waiting = sorted({node.name, *(x.node for x in reports if x.phase is Phase.WAITING)})
    if node.name != waiting[0] or any(x.has_database or x.timeline for x in reports):
        return []
    text = (
        f"{settings.resource} waits for its data: {settings.pgdata} on {node.name} holds no "
        "database that this service has run"
    )
    return [Fault(code=NO_DATABASE, text=text)]
