"""The history quotes the line that explains a failure, not the agent's last remark."""

import pytest

from paceline.history.causes import problem_of
from paceline.model.status import HistoryEntry, OperationOutcome

BUSY = "umount: /srv/data: target is busy."


@pytest.mark.parametrize(
    ("outcome", "evidence", "told"),
    [
        (OperationOutcome.DONE, ("trying again", BUSY), BUSY),
        (OperationOutcome.TIMED_OUT, (BUSY,), f"timed out after 10.0 s: {BUSY}"),
        (OperationOutcome.DONE, ("trying again",), "giving up"),
    ],
)
def test_line_with_a_known_symptom_comes_before_the_exit_reason(
    outcome: OperationOutcome, evidence: tuple[str, ...], told: str
) -> None:
    row = HistoryEntry(
        entry_id="disk_last_failure_0", resource="disk", agent_class="ocf", provider="heartbeat",
        agent_type="Filesystem", task="stop", call_id=1, rc=1, outcome=outcome, exec_ms=10_000,
        exit_reason="giving up", evidence=evidence,
    )  # fmt: skip
    assert problem_of(row) == told
