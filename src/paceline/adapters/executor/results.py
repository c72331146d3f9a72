"""From how an agent ended to the row for the node's history."""

import msgspec

from paceline.adapters.executor.lsb import ocf_status
from paceline.adapters.executor.ocf import EXIT_REASON_CHARACTERS_MAX, find_exit_reason
from paceline.adapters.process.spawn import Ended
from paceline.model.agents.agent_output import LEFT_OUT, find_tool_error, shortened
from paceline.model.agents.symptoms import explaining_lines
from paceline.model.operation import Operation, OperationResult
from paceline.model.plan import PlannedAction
from paceline.model.secrecy.masking import masked_output
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.model.text.plain_text import without_colours
from paceline.model.values.durations import format_duration

GENERIC_ERROR = 1
NOT_IMPLEMENTED = 3
NOT_INSTALLED = 5
LOG_CHARACTERS_MAX = 8192
"""How much of an output goes to the log with a result."""
_PROBED_STATES = (7, 8)
_OWN_ROW_TASKS = frozenset({"migrate_to", "migrate_from"})
"""One-time operations that keep a row of their own beside `RSC_last_0`."""


class Answer(msgspec.Struct, frozen=True, kw_only=True):
    """What came of one run, whatever ran it."""

    outcome: OperationOutcome
    rc: int
    exit_reason: str = ""
    output: str = ""
    exec_ms: int = 0
    diagnosis: str = ""
    restart_parameters: str = ""
    restart_digest: str = ""
    """The parameters whose change needs a restart, and their digest; see `reloading`."""


def answer_of_process(ended: Ended, *, task: str, timeout_ms: int, is_lsb: bool) -> Answer:
    """Return the answer that the end of an agent's process gives."""
    printed = ended.output_start + LEFT_OUT.encode() if ended.output_start else b""
    output = without_colours((printed + ended.output).decode(errors="replace"))
    outcome, rc = OperationOutcome.DONE, ended.status
    reason = find_exit_reason(output)
    if not ended.is_gone:
        outcome, rc = OperationOutcome.UNKNOWN, GENERIC_ERROR
        reason = f"still running after its timeout ({format_duration(timeout_ms)}) and SIGKILL"
    elif ended.has_timed_out:
        outcome, rc = OperationOutcome.TIMED_OUT, GENERIC_ERROR
        reason = reason or f"no answer within {format_duration(timeout_ms)}"
    elif ended.signal:
        outcome, rc = OperationOutcome.ERROR, GENERIC_ERROR
        reason = reason or f"the agent was killed by signal {ended.signal}"
    elif is_lsb:
        rc = ocf_status(task, ended.status)
    return Answer(
        outcome=outcome,
        rc=rc,
        exit_reason=reason,
        output=output,
        exec_ms=ended.exec_ms,
        diagnosis=ended.diagnosis,
    )


def with_last_error(answer: Answer) -> Answer:
    """Return a failure with the last error that its agent logged, behind the reason it gave.

    The agents of a bundle's parts give none, or one that names no folder, port or interface.
    """
    _, mark, rest = answer.output.rpartition("ERROR: ")
    error = rest.partition("\n")[0].strip().removeprefix("Error: ")
    if answer.rc == 0 or not mark or error in answer.exit_reason:
        return answer
    reason = f"{answer.exit_reason}: {error}" if answer.exit_reason else error
    return msgspec.structs.replace(answer, exit_reason=reason[:EXIT_REASON_CHARACTERS_MAX])


def answer_of_fence_agent(ended: Ended, *, timeout_ms: int) -> Answer:
    """Return a fence agent's answer; its last words are its reason."""
    answer = answer_of_process(ended, task="", timeout_ms=timeout_ms, is_lsb=False)
    if answer.outcome is not OperationOutcome.DONE or answer.rc == 0:
        return answer
    lines = (line.strip() for line in answer.output.splitlines())
    # The agents' common library ends many a failure with this hint, whatever the cause.
    words = [line for line in lines if line and not line.endswith("use '-h' for usage")]
    reason = words[-1][:EXIT_REASON_CHARACTERS_MAX] if words else ""
    return msgspec.structs.replace(answer, exit_reason=answer.exit_reason or reason)


def not_installed(what: str) -> Answer:
    """Return the answer for an agent that is not there."""
    return Answer(
        outcome=OperationOutcome.NOT_INSTALLED,
        rc=NOT_INSTALLED,
        exit_reason=f"{what} is not installed on this node",
    )


def not_supported(why: str) -> Answer:
    """Return the answer for an action that the agent's metadata rules out: it was not run."""
    return Answer(outcome=OperationOutcome.NOT_SUPPORTED, rc=NOT_IMPLEMENTED, exit_reason=why)


def not_runnable_here(why: str) -> Answer:
    """Return the answer where this node lacks what the agent needs: others may have it."""
    return Answer(
        outcome=OperationOutcome.NOT_INSTALLED,
        rc=NOT_INSTALLED,
        exit_reason=why[:EXIT_REASON_CHARACTERS_MAX],
    )


def not_run(why: str) -> Answer:
    """Return the answer for an agent that could not be run."""
    return Answer(
        outcome=OperationOutcome.ERROR,
        rc=GENERIC_ERROR,
        exit_reason=why[:EXIT_REASON_CHARACTERS_MAX],
    )


def operation_result(
    operation: Operation,
    answer: Answer,
    *,
    last_run_ms: int,
    last_rc_change_ms: int,
    queue_ms: int,
) -> OperationResult:
    """Return the result with its history row; times in ms since 1970."""
    action, agent = operation.action, operation.action.agent
    if is_failure(answer, action):
        # All nodes keep these texts, and alerts send them. A server may quote its own passwords.
        reason, output = masked_output(answer.exit_reason), masked_output(answer.output)
        answer = msgspec.structs.replace(answer, exit_reason=reason, output=output)
    entry = HistoryEntry(
        entry_id=entry_id(action.resource, action.task, action.interval_ms),
        resource=action.resource,
        agent_class=agent.agent_class if agent else "",
        provider=agent.provider if agent else "",
        agent_type=agent.agent_type if agent else "",
        task=action.task,
        interval_ms=action.interval_ms,
        call_id=operation.call_id,
        outcome=answer.outcome,
        rc=answer.rc,
        target_rc=action.target_rc,
        exit_reason=_reason(answer, action.target_rc),
        evidence=_evidence(answer, action),
        last_run_ms=last_run_ms,
        last_rc_change_ms=last_rc_change_ms,
        exec_ms=answer.exec_ms,
        queue_ms=queue_ms,
        digest=action.digest,
        restart_digest=answer.restart_digest,
        restart_parameters=answer.restart_parameters,
        secure_digest=action.secure_digest,
        secure_parameters=action.secure_parameters,
        migrate_source=action.migrate_source,
        migrate_target=action.migrate_target,
    )
    return OperationResult(
        operation_id=operation.operation_id,
        action_id=action.id,
        entry=entry,
        diagnosis=answer.diagnosis,
        output=shortened(answer.output, LOG_CHARACTERS_MAX),
    )


def is_failure(answer: Answer, action: PlannedAction) -> bool:
    """Say whether a run failed. A probe may find a resource running, promoted or stopped."""
    is_probe = action.task == "monitor" and not action.interval_ms
    good = (0, action.target_rc, *(_PROBED_STATES if is_probe else ()))
    return answer.outcome is not OperationOutcome.DONE or answer.rc not in good


def _evidence(answer: Answer, action: PlannedAction) -> tuple[str, ...]:
    """Return the lines that all nodes keep."""
    if not answer.output or not is_failure(answer, action):
        return ()
    return explaining_lines(answer.output)


def _reason(answer: Answer, target_rc: int) -> str:
    """Return the exit reason; that of a failure also names a tool call that failed in it."""
    is_expected = answer.outcome is OperationOutcome.DONE and answer.rc in (0, target_rc)
    tool_error = "" if is_expected else find_tool_error(answer.output)
    if not tool_error:
        return answer.exit_reason
    reasons = (answer.exit_reason[: EXIT_REASON_CHARACTERS_MAX // 2], tool_error)
    return "; ".join(filter(None, reasons))[:EXIT_REASON_CHARACTERS_MAX]


def entry_id(resource: str, task: str, interval_ms: int) -> str:
    """Return the row's id: recurring operations and migrations have their own, others share."""
    if interval_ms or task in _OWN_ROW_TASKS:
        return f"{resource}_{task}_{interval_ms}"
    return f"{resource}_last_0"
