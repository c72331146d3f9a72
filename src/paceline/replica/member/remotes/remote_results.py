"""Validate the results that a remote node sends, before they enter the replicated state.

A remote node is trusted less than a member. It may say how an operation on it has ended, and
nothing more. The resource, task and agent of a result are taken from the member's own request, and
texts and numbers are limited. Of the last operations that the node reports to a new lease holder
(`Deed`), those that no member can have requested are ignored.
"""

from msgspec.structs import replace

from paceline.model.agents.symptoms import LINE_CHARACTERS_MAX, LINES_MAX
from paceline.model.identifiers import NodeName
from paceline.model.operation import Operation, OperationResult
from paceline.model.status import OperationOutcome
from paceline.model.text.plain_text import as_plain_text, is_plain_text, one_line
from paceline.model.values.agent_name import is_chosen_by_path
from paceline.replica.activations import RELEASE_TASK
from paceline.replica.log.entries import Flight, Recalled
from paceline.replica.member.operations.results import report_result
from paceline.replica.remote.messages import CONNECTION_AGENT, Deed, plain_result

TEXT_CHARACTERS_MAX = 4096
"""The limit for each text of a result, which every member stores and may display."""
NUMBER_MAX = 2**44
"""The limit for call ids and milliseconds. As a time it is in the 26th century, and can be shown.
"""
NOT_FINAL = (OperationOutcome.PENDING, OperationOutcome.CANCELLED)
"""The outcomes that a remote node may not report as an operation's end. They count as unknown."""


def sanitize_result(operation: Operation, result: OperationResult) -> OperationResult:
    """Return the result for the operation that was requested, with the node's values limited."""
    received = result.entry
    outcome = OperationOutcome.UNKNOWN if received.outcome in NOT_FINAL else received.outcome
    expected = plain_result(operation, outcome, received.rc, wall_ms=_number(received.last_run_ms))
    entry = replace(
        expected.entry,
        exit_reason=_text(received.exit_reason),
        evidence=tuple(
            one_line(each[:LINE_CHARACTERS_MAX]) for each in received.evidence[:LINES_MAX]
        ),
        last_rc_change_ms=_number(received.last_rc_change_ms),
        exec_ms=_number(received.exec_ms),
        queue_ms=_number(received.queue_ms),
        restart_digest=_text(received.restart_digest),
        restart_parameters=_text(received.restart_parameters),
    )
    return replace(expected, entry=entry)


def is_plausible(deed: Deed) -> bool:
    """Return whether a member can have requested this operation on a remote node."""
    action, agent = deed.action, deed.action.agent
    if agent is None or agent == CONNECTION_AGENT or agent.agent_class == "stonith":
        return False
    if action.task == RELEASE_TASK:
        return False  # It only deleted a record on the node, and is not part of the history.
    is_migration = bool(action.migrate_source or action.migrate_target)
    if is_migration and is_chosen_by_path(agent.agent_class, agent.provider, agent.agent_type):
        return False  # The other end of the migration would run a program that this node chose.
    return not action.interval_ms and is_plain_text(action.resource + action.task)


def report_deed(node: NodeName, deed: Deed, *, is_start_failure_fatal: bool) -> Recalled:
    """Return the rows and the fail count that the operation's holder would have reported."""
    action = replace(deed.action, node=node)
    operation = Operation(
        operation_id=deed.result.operation_id,
        action=action,
        call_id=_number(deed.result.entry.call_id),
        node=node,
    )
    reported = report_result(
        Flight(ref="", executor=node, action=action, boot_id="", incarnation=0, position=0),
        sanitize_result(operation, deed.result),
        is_settling=False,
        is_start_failure_fatal=is_start_failure_fatal,
        recurring=(),
    )
    return Recalled(rows=reported.rows, failure=reported.failure)


def _number(number: int) -> int:
    return min(max(0, number), NUMBER_MAX)


def _text(text: str) -> str:
    return as_plain_text(text[:TEXT_CHARACTERS_MAX])
