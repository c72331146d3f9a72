"""What the devices of one fencing did, in the words that go on record with it."""

import re
from collections.abc import Sequence

from paceline.model.agents.symptoms import cleaned, explaining_lines, find_symptoms
from paceline.model.operation import FenceResult
from paceline.model.status import OperationOutcome

STATUS_ON, STATUS_OFF = 0, 2
"""Exit statuses of an agent's `status`: both say that the device knows the node."""
SAID_MAX = 8
"""So many of the last answers go on record; the executor's log has all."""
REASON_CHARACTERS_MAX = 200


def is_success(result: FenceResult) -> bool:
    """Say whether the agent ended by itself, and well."""
    return result.outcome is OperationOutcome.DONE and result.rc == 0


def answer_text(device: str, task: str, result: FenceResult) -> str:
    """Return `ipmi: off took 2.3 s`, or `ipmi: off failed after 20.1 s (the agent's words)`."""
    time = f"{result.exec_ms // 1000}.{result.exec_ms % 1000 // 100} s"
    if is_success(result):
        return f"{device}: {task} took {time}"
    if task == "on" and result.outcome is OperationOutcome.NOT_SUPPORTED:
        return f"{device}: on was skipped ({result.exit_reason[:REASON_CHARACTERS_MAX]})"
    is_own_end = result.outcome is OperationOutcome.DONE
    reason = result.exit_reason or (
        f"exit status {result.rc}" if is_own_end else result.outcome.value
    )
    reason = reason[:REASON_CHARACTERS_MAX]
    # An agent's last line is often a general one, and an earlier line has the cause.
    symptom = next(find_symptoms(explaining_lines(result.output)), None)
    if symptom is not None and cleaned(reason) not in symptom.line:
        reason = f"{symptom.line[:REASON_CHARACTERS_MAX]} | {reason}"
    return f"{device}: {task} failed after {time} ({reason})"


def devices_ms(said: str) -> int:
    """Return how long the devices of an account took, without delays; 0 if it does not say."""
    times = re.findall(r"(?:^|; )\S+: \w+ (?:took|failed after) (\d{1,6})\.(\d) s", said)
    # Each time was rounded down.
    return sum(1000 * int(seconds) + 100 * (int(tenths) + 1) for seconds, tenths in times)


def account(said: Sequence[str], end: str = "") -> str:
    """Return the last answers in their order, and what else ended the fencing."""
    return "; ".join(each for each in (*said[-SAID_MAX:], end) if each)
