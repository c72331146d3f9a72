"""Let a service go to a node that its check has marked (`services.failover`)."""

from collections.abc import Mapping

from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import status_of
from paceline.model.errors import refusal
from paceline.model.service.decision import AVOID_PREFIX
from paceline.services.failover.marks import FAILED_MARKS, NETWORK_MARKS, marks_of


def read_marks(ports: Ports, resource: str) -> dict[str, str]:
    """Return each node's mark; "" for none."""
    return marks_of(status_of(ports.cib.read(), ports.now_ms()).nodes, resource)


def check_connected(request: Request, name: str, node: str, marks: Mapping[str, str]) -> None:
    """Raise InvalidRequestError if a node cannot reach the network of a service."""
    if marks.get(node) in NETWORK_MARKS:
        message = f"{node} cannot reach the network of '{name}' ({marks[node]})"
        raise refusal("node-cut-off", message, advice=f"  See: {request.program} overview")


def clear_mark(request: Request, ports: Ports, name: str, resource: str, node: str) -> bool:
    """Say whether the check has failed on the node, and forget that unless this is a dry run.

    Raises InvalidRequestError.
    """
    marks = read_marks(ports, resource)
    check_connected(request, name, node, marks)
    if marks.get(node) not in FAILED_MARKS:
        return False
    if not request.has("dry-run"):
        answer = ports.daemon.set_attributes({AVOID_PREFIX + resource: None}, node=node)
        if not answer.is_ok:
            raise refusal(answer.code, f"{node} is still avoided: {answer.message}")
    return True
