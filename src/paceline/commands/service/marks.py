"""Let a service go to a node that its check has marked (`model.service.service_failover`)."""

from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import status_of
from paceline.model.errors import refusal
from paceline.model.service.service_failover import AVOID_PREFIX, FAILED_MARKS, Mark, marks_of


def clear_mark(request: Request, ports: Ports, name: str, resource: str, node: str) -> bool:
    """Say whether the check has failed on the node, and forget that unless this is a dry run.

    Raises InvalidRequestError if the node cannot reach the service's network.
    """
    mark = marks_of(status_of(ports.cib.read(), ports.now_ms()).nodes, resource).get(node)
    if not mark or mark == Mark.NOT_READY:  # `resource move` names the obstacle.
        return False
    if mark not in FAILED_MARKS:
        message = f"{node} cannot reach the network of '{name}' ({mark})"
        raise refusal("node-cut-off", message, advice=f"  See: {request.program} overview")
    if not request.has("dry-run"):
        answer = ports.daemon.set_attributes({AVOID_PREFIX + resource: None}, node=node)
        if not answer.is_ok:
            raise refusal(answer.code, f"{node} is still avoided: {answer.message}")
    return True
