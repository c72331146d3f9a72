"""Recognize the failures that a database's agent has explained itself."""

from paceline.model.postgresql.report import REFUSED_PROMOTION
from paceline.model.state import FailedOperation


def is_refused_promotion(failure: FailedOperation) -> bool:
    """Say whether the agent has declined a promotion, and its exit reason says why."""
    return failure.task == "promote" and failure.exit_reason.startswith(REFUSED_PROMOTION)
