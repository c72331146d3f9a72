"""Failed operations: one problem for each resource, however many nodes it failed on."""

from collections.abc import Iterator, Sequence
from shlex import join
from typing import NamedTuple

from paceline.cib.fencing.ability import find_unfenceable
from paceline.display.problems import names_text
from paceline.display.reasons.causes import failure_text
from paceline.display.status.view import places, primitives
from paceline.model.exit_status import rc_text
from paceline.model.identifiers import base_name
from paceline.model.problem import Problem, Remedy, Severity, problem_id, resource
from paceline.model.state import FailedOperation, ResourceState
from paceline.problems.known import Known

_VERBS = ("start", "stop", "promote", "demote")


class Diagnosis(NamedTuple):
    """Why an operation failed, and the cure."""

    cause: str
    evidence: tuple[str, ...]
    remedies: tuple[Remedy, ...]


def failure_problems(known: Known) -> Iterator[Problem]:
    """Yield the failures that were not cleaned up, the newest first."""
    instances: dict[str, list[ResourceState]] = {}
    for each in primitives(known.view.resources) if known.view.failures else ():
        instances.setdefault(base_name(each.id), []).append(each)
    found = (
        _problem(known, name, instances[name], failures)
        for name, failures in known.view.failures_by_name.items()
        if name in instances
    )
    yield from sorted(found, key=lambda each: -each.since_ms)


def diagnose(known: Known, name: str) -> Diagnosis:
    """Return the diagnosis of the main failure of a resource that has failed."""
    failure = _main(known.view.failures_by_name[name])
    cleanup = join(("pcs", "resource", "cleanup", name))
    return Diagnosis(
        failure.exit_reason or rc_text(failure.rc) or failure.outcome,
        (),
        (Remedy(text="Fix the cause, then clean up", command=cleanup),),
    )


def _main(failures: Sequence[FailedOperation]) -> FailedOperation:
    """A failed start or stop keeps a resource down, so it counts before a failed monitor."""
    return max(failures, key=lambda each: (each.task in ("start", "stop"), each.last_rc_change_ms))


def _problem(
    known: Known, name: str, instances: Sequence[ResourceState], failures: Sequence[FailedOperation]
) -> Problem:
    main = _main(failures)
    diagnosis = diagnose(known, name)
    facts = {
        "node": main.node, "task": main.task, "interval_ms": str(main.interval_ms or ""),
        "rc": str(main.rc), "outcome": main.outcome,
    }  # fmt: skip
    cause = f"Its {failure_text(facts).removeprefix('its ')}."
    if others := sorted({each.node for each in failures} - {main.node}):
        cause += f" It also failed on {names_text(others)}."
    is_blocked = any(each.is_blocked and not each.is_frozen for each in instances)
    is_running = any(places(each) and not each.is_failed for each in instances)
    if is_blocked:
        cause += " The cluster is not allowed to recover it (on-fail=block)."
    elif is_running:
        cause += " It is running now."
    what = f"failed to {main.task}" if main.task in _VERBS else "has failed"
    where = "" if others or main.node in diagnosis.cause else f" on {main.node}"
    is_device = instances[0].agent_class == "stonith"
    return Problem(
        code="resource-failed",
        severity=Severity.ERROR
        if is_blocked or any(each.is_failed for each in instances)
        else Severity.WARNING,
        subject=resource(name),
        title=f"{'fence device ' * is_device}{name} {what}{where} ({diagnosis.cause})",
        cause=cause,
        evidence=diagnosis.evidence,
        remedies=diagnosis.remedies,
        since_ms=min(each.last_rc_change_ms for each in failures if each.task == main.task),
        # The connection to a remote node has the node's name.
        caused_by=_targets(known, name) if is_device else (problem_id("node-lost", name),),
    )


def _targets(known: Known, device: str) -> tuple[str, ...]:
    """A broken fence device matters because of the nodes that it leaves unfenceable."""
    snapshot = known.snapshot
    found = (
        (
            each.name,
            find_unfenceable(snapshot.configuration, snapshot.status, each.name, each.attributes),
        )
        for each in (known.view.nodes if known.situation else ())
    )
    return tuple(problem_id("unfenceable", n) for n, why in found if why and device in why.devices)
