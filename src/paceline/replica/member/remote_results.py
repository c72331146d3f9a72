"""What is believed of a remote node's results: how its own operations ended, and no more."""

from msgspec.structs import replace

from paceline.model.agents.symptoms import LINE_CHARACTERS_MAX, LINES_MAX
from paceline.model.identifiers import NodeName
from paceline.model.operation import Operation, OperationResult
from paceline.model.status import OperationOutcome
from paceline.model.text.plain_text import as_plain_text, is_plain_text, one_line
from paceline.model.values.agent_name import is_chosen_by_path
from paceline.replica.activations import RELEASE_TASK
from paceline.replica.log.entries import Flight, Recalled
from paceline.replica.member.results import report_result
from paceline.replica.remote.messages import CONNECTION_AGENT, Deed, plain_result

TEXT_CHARACTERS_MAX = 4096
NUMBER_MAX = 2**44
"""Of call ids and milliseconds: a time in the 26th century, which can still be shown."""
NO_ENDS = (OperationOutcome.PENDING, OperationOutcome.CANCELLED)


def sanitize_result(operation: Operation, result: OperationResult) -> OperationResult:
    """Return a result that names what was ordered, whatever the node named, within limits."""
    said = result.entry
    outcome = OperationOutcome.UNKNOWN if said.outcome in NO_ENDS else said.outcome
    ordered = plain_result(operation, outcome, said.rc, wall_ms=_number(said.last_run_ms))
    entry = replace(
        ordered.entry,
        exit_reason=_text(said.exit_reason),
        evidence=tuple(one_line(each[:LINE_CHARACTERS_MAX]) for each in said.evidence[:LINES_MAX]),
        last_rc_change_ms=_number(said.last_rc_change_ms),
        exec_ms=_number(said.exec_ms),
        queue_ms=_number(said.queue_ms),
        restart_digest=_text(said.restart_digest),
        restart_parameters=_text(said.restart_parameters),
    )
    return replace(ordered, entry=entry)


def is_plausible(deed: Deed) -> bool:
    """Say whether a member can have ordered this on a remote node."""
    action, agent = deed.action, deed.action.agent
    if agent is None or agent == CONNECTION_AGENT or agent.agent_class == "stonith":
        return False
    if action.task == RELEASE_TASK:
        return False  # It only made the node forget, and is no part of the history.
    is_migration = bool(action.migrate_source or action.migrate_target)
    if is_migration and is_chosen_by_path(agent.agent_class, agent.provider, agent.agent_type):
        return False  # The other end of the migration would run a program that this node chose.
    return not action.interval_ms and is_plain_text(action.resource + action.task)


def report_deed(node: NodeName, deed: Deed, *, is_start_failure_fatal: bool) -> Recalled:
    """Return a deed as its member would have told it."""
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
