"""Diagnose a failed operation from its exit status and the lines that its agent printed."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from shlex import join

from paceline.display.diagnosis.advice import ADVICE
from paceline.display.diagnosis.case import Case
from paceline.display.diagnosis.changes import with_change
from paceline.display.diagnosis.databases import is_refused_promotion
from paceline.display.diagnosis.fencing import device_advice
from paceline.model.agents.diagnosis import Diagnosis, FailureKind
from paceline.model.agents.exit_status import NOT_RUNNING, rc_text
from paceline.model.agents.symptoms import INSPECTED, Symptom, cleaned, find_symptoms, is_error
from paceline.model.config_change import ConfigChange
from paceline.model.configuration import Configuration, find_effective_primitive
from paceline.model.health.problem import Remedy
from paceline.model.identifiers import base_name
from paceline.model.state import FailedOperation
from paceline.model.status import OperationOutcome

EVIDENCE_LINES_MAX = 3
_GONE = r"(?i)not running|no longer|\b(?:dead|died|stale|crashed)\b|process exited|status page"
_BY_EXIT_STATUS = {
    2: FailureKind.BAD_PARAMETER,
    4: FailureKind.PERMISSION_DENIED,
    6: FailureKind.BAD_PARAMETER,
}
"""Source: the OCF standard. Agents use 5, "not installed", for too many things to go by it."""
_WHILE_WAITING = (FailureKind.UNREACHABLE, FailureKind.MISSING_FILE, FailureKind.BAD_PARAMETER)
"""What an agent may well print while it waits for a slow service, or after that has died."""


def diagnose_operation(
    failure: FailedOperation,
    configuration: Configuration,
    *,
    others: Sequence[FailedOperation] = (),
    change: ConfigChange | None = None,
    advised_ms: int = 0,
) -> Diagnosis:
    """Return why an operation failed, and what to do.

    `others` are the resource's other failures: nodes where it failed in the same way are named too.
    `change` is the configuration change just before the failure.
    """
    symptom = _symptom(failure)
    alike = (each.node for each in others if _symptom(each).kind is symptom.kind)
    case = Case(
        failure=failure,
        primitive=find_effective_primitive(configuration, base_name(failure.resource)),
        nodes=tuple(sorted({failure.node, *alike})),
        line=symptom.line,
        advised_ms=advised_ms,
    )
    kind = symptom.kind
    if kind is FailureKind.BAD_PARAMETER and case.agent.startswith("systemd:"):
        kind = FailureKind.UNKNOWN  # A unit has no parameters: its own settings are wrong.
    cause, fixes = ADVICE[kind](case)
    if case.is_device and kind is not FailureKind.MISSING_AGENT:
        kind, line, (cause, fixes) = device_advice(case, _lines(failure), failure.exec_ms)
        case = replace(case, line=line)
    if not cause:
        cause = f"the agent gave no reason, only exit status {failure.rc} ({rc_text(failure.rc)})"
    inspected = (each for each in failure.evidence if each.startswith(INSPECTED))
    evidence = dict.fromkeys(filter(None, (case.line, *inspected, *failure.evidence)))
    found = Diagnosis(
        kind=kind,
        cause=cause,
        evidence=tuple(evidence)[:EVIDENCE_LINES_MAX],
        remedies=tuple(_remedies(case, kind, fixes)),
    )
    return with_change(found, case, change, failure.last_rc_change_ms)


def main_failure(failures: Sequence[FailedOperation]) -> FailedOperation:
    """Return the failure of a resource to diagnose.

    A failed start keeps it down, and a failed stop or monitor is often only a consequence of that.
    """
    order = {"start": 2, "stop": 1}
    return max(failures, key=lambda each: (order.get(each.task, 0), each.last_rc_change_ms))


def _lines(failure: FailedOperation) -> tuple[str, ...]:
    """A file has only the exit reason."""
    reason = cleaned(failure.exit_reason)
    is_kept = any(line[:100] in reason or reason in line for line in failure.evidence)
    return failure.evidence if is_kept or not reason else (*failure.evidence, reason)


def _best_line(failure: FailedOperation) -> str:
    """Return the first error, or else the exit reason. What systemd says itself comes last."""
    reason = cleaned(failure.exit_reason)

    def rank(line: str) -> tuple[bool, ...]:
        is_added = line not in failure.evidence or "process exited, code=" in line
        return is_added, not line.startswith("ERROR"), not is_error(line), line != reason

    # Of a run that was cut short, the last line says how far it got.
    is_cut_short = failure.outcome == OperationOutcome.TIMED_OUT
    return min(_lines(failure)[:: -1 if is_cut_short else 1], key=rank, default="")


def _symptom(failure: FailedOperation) -> Symptom:
    lines = _lines(failure)
    # What the node saw itself is surer than what the agent concluded.
    symptoms = sorted(find_symptoms(lines), key=lambda each: not each.line.startswith(INSPECTED))
    if failure.interval_ms:  # The status page did answer until now.
        symptoms = [each for each in symptoms if each.kind is not FailureKind.STATUS_PAGE]
    best = _best_line(failure)
    if (
        failure.outcome == OperationOutcome.NOT_INSTALLED
        and "not installed" in failure.exit_reason
        and not failure.exit_reason.startswith("cannot run")
    ):
        return Symptom(FailureKind.MISSING_AGENT, best)
    if is_refused_promotion(failure):
        # Its output also has the errors of asking the lost nodes, which are not the cause.
        return Symptom(FailureKind.UNKNOWN, cleaned(failure.exit_reason))
    clear = (each for each in symptoms if each.kind not in _WHILE_WAITING)
    if failure.outcome in (OperationOutcome.TIMED_OUT, OperationOutcome.UNKNOWN):
        errors_only = (each for each in symptoms if each.line.startswith("ERROR"))
        found = next(clear, None) or next(errors_only, None)
        if found and found.kind is not FailureKind.UNREACHABLE:
            return found
        if failure.outcome == OperationOutcome.TIMED_OUT:
            return Symptom(FailureKind.TIMEOUT, best)
    # Many agents report a dead process, whose pid file is still there, as a generic error.
    is_gone = not symptoms and (not lines or re.search(_GONE, best))
    if failure.interval_ms and (failure.rc == NOT_RUNNING or (failure.rc == 1 and is_gone)):
        return next(clear, Symptom(FailureKind.PROCESS_DIED, best))
    if failure.task == "asyncmon":
        return Symptom(FailureKind.PROCESS_DIED, best)
    if symptoms:
        return symptoms[0]
    return Symptom(_BY_EXIT_STATUS.get(failure.rc, FailureKind.UNKNOWN), best)


def _remedies(case: Case, kind: FailureKind, fixes: Sequence[Remedy]) -> Iterator[Remedy]:
    """Yield the fix, or else how to find it. The cleanup comes after that."""
    yield from fixes
    failure, cleanup = case.failure, case.command("cleanup")
    is_unit = case.agent.startswith("systemd:")
    own_log = join(("journalctl", "-u", case.agent.partition(":")[2])) if is_unit else ""
    if kind is FailureKind.PROCESS_DIED:
        log = own_log or "the service's own log"
        text = f"Find out why ({log} on {failure.node}), then clear the failure"
        yield Remedy(text=text, command=cleanup)
        return
    if kind is FailureKind.UNKNOWN:
        log = own_log or join(("paceline", "agent-log", case.name))
        yield Remedy(
            text=f"On {failure.node}, read the whole output and fix the cause", command=log
        )
        if not case.is_device and not is_unit:
            verb = "debug-start" if failure.task == "start" else "debug-monitor"
            text = f"Or run the agent by hand on {failure.node}, with a trace"
            if failure.task == "start":
                text += f" (only while {case.name} is stopped everywhere)"
            yield Remedy(text=text, command=case.command(verb, "--full"))
    yield Remedy(text="After the fix, clear the failure", command=cleanup)
