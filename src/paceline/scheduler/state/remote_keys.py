"""Phase: keep connections to remote and guest nodes off members that have no key for them."""

from paceline.model.secrecy.remote_key_attribute import NO_REMOTE_KEY
from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.work import Work


def ban_members_without_key(work: Work) -> None:
    """Ban each connection, and a guest's container, there. One that is established may stay."""
    keyless = [node for node in work.nodes if NO_REMOTE_KEY in node.attributes]
    for connection in work.primitives() if keyless else ():
        for node in keyless if connection.is_remote_connection else ():
            if node in connection.running_on and not connection.failed:
                continue
            for rsc in filter(None, (connection, connection.container)):
                work.score(rsc, node.name, MINUS_INFINITY, "no-remote-key", node.name)
