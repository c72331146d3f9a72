"""Format the results of a fencing's agent calls as the text in the fencing history.

That text is replicated, and `devices_ms` and `display.diagnosis.fencing` parse it. So its form must
stay compatible between releases.
"""

import re
from collections.abc import Sequence

from paceline.model.agents.symptoms import cleaned, explaining_lines, find_symptoms
from paceline.model.operation import FenceResult
from paceline.model.status import OperationOutcome

STATUS_ON, STATUS_OFF = 0, 2
"""The exit statuses of an agent's `status`. Both show that the device knows the node."""
SAID_MAX = 8
"""How many of the last results are kept in the text. The executor's log has all of them."""
REASON_CHARACTERS_MAX = 200


def is_success(result: FenceResult) -> bool:
    """Return whether the agent ran to its end and exited with status 0."""
    return result.outcome is OperationOutcome.DONE and result.rc == 0


def answer_text(device: str, task: str, result: FenceResult) -> str:
    """Return `ipmi: off took 2.3 s`, or `ipmi: off failed after 20.1 s (the agent's error)`."""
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
    """Return the total time of the agent calls in a text from `account`; 0 if it has none."""
    times = re.findall(r"(?:^|; )\S+: \w+ (?:took|failed after) (\d{1,6})\.(\d) s", said)
    # Each time was rounded down.
    return sum(1000 * int(seconds) + 100 * (int(tenths) + 1) for seconds, tenths in times)


def account(said: Sequence[str], end: str = "") -> str:
    """Join the last results in order, followed by `end`, a remark on how the fencing ended."""
    return "; ".join(each for each in (*said[-SAID_MAX:], end) if each)
