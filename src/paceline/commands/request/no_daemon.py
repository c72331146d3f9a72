"""Why this node's daemon gave no answer: one that hangs is no stopped cluster."""

from paceline.model.errors import UnreachableError
from paceline.ports.daemon import AnswerLostError

NOT_RUNNING = "cluster is not currently running on this node"
NOT_RESPONDING = "the Paceline daemon on this node is not responding"


def why_no_daemon(error: UnreachableError) -> str:
    """Return the cause as a clause."""
    return NOT_RESPONDING if isinstance(error, AnswerLostError) else NOT_RUNNING
