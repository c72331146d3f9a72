"""Failed operations: one problem for each resource, however many nodes it failed on."""

from collections.abc import Iterator, Sequence

from paceline.cib.fencing.ability import find_unfenceable
from paceline.display.dates import date_text, due_text
from paceline.display.diagnosis.operations import diagnose_operation, main_failure
from paceline.display.problems import names_text
from paceline.display.reasons.causes import failure_text
from paceline.display.services import serving_nodes
from paceline.display.status.view import places, primitives
from paceline.history.changes import find_change_before
from paceline.model.agents.diagnosis import Diagnosis, FailureKind
from paceline.model.health.problem import Problem, Remedy, Severity, problem_id, resource
from paceline.model.identifiers import base_name
from paceline.model.serving import is_serving
from paceline.model.state import FailedOperation, ResourceState
from paceline.model.values.scores import INFINITY
from paceline.problems.design import CAUSES_OF_FAILURES
from paceline.problems.known import Known
from paceline.problems.network import dead_interfaces_under

_VERBS = ("start", "stop", "promote", "demote")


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
    failures = known.view.failures_by_name[name]
    main = main_failure(failures)
    configuration = known.snapshot.configuration
    change = find_change_before(known.changes, main, configuration)
    if main.interval_ms and _count(known, name) == 1 and serving_nodes(known.view, (name,)):
        change = None  # It has recovered with that change, so undoing it could only do harm.
    timeouts = (x for each in known.snapshot.status.readiness for x in each.unit_timeouts)
    advised = (x.advised_ms for x in timeouts if (x.resource, x.task) == (name, main.task))
    return diagnose_operation(
        main, configuration, others=failures, change=change, advised_ms=max(advised, default=0)
    )


def _count(known: Known, name: str) -> int:
    return sum(each.count for each in known.view.fail_counts if base_name(each.resource) == name)


def _find_expiry_ms(known: Known, name: str) -> int:
    """Return when `failure-timeout` will have cleared all failures; 0 if never or unknown."""
    times = [int(facts.get("expires_ms", 0)) for facts in _count_facts(known, name)]
    return max(times) if times and all(times) else 0


def _count_facts(known: Known, name: str) -> list[dict[str, str]]:
    parts = (each for each in known.situation.parts if each.name == name) if known.situation else ()
    return [dict(x.facts) for each in parts for x in each.reasons.causes if x.code == "fail-count"]


def _retry_text(known: Known, name: str) -> str:
    """Return a sentence about the next try of a service that no other node can run, or ""."""
    tries = [
        (min(int(facts[key]) for key in ("retry_ms", "expires_ms") if key in facts), facts["node"])
        for facts in _count_facts(known, name)
        if "retry_ms" in facts
    ]
    if not tries:
        return ""
    at_ms, node = min(tries)
    return f"The cluster tries it again on {node} {due_text(at_ms, known.now_ms)}."


def _problem(
    known: Known, name: str, instances: Sequence[ResourceState], failures: Sequence[FailedOperation]
) -> Problem:
    main = main_failure(failures)
    diagnosis = diagnose(known, name)
    facts = {
        "node": main.node, "task": main.task, "interval_ms": str(main.interval_ms or ""),
        "rc": str(main.rc), "outcome": main.outcome,
    }  # fmt: skip
    cause = f"Its {failure_text(facts).removeprefix('its ')}."
    if others := sorted({each.node for each in failures} - {main.node}):
        cause += f" It also failed on {names_text(others)}."
    is_blocked = any(each.is_blocked and not each.is_frozen for each in instances)
    running = {
        on.node for x in instances for on in places(x) if is_serving(x, on, as_promoted=False)
    }
    # Another instance of a clone says nothing about the one that failed.
    is_running = main.node in running if len(instances) > 1 else bool(running)
    if 1 < (count := _count(known, name)) < INFINITY:
        cause += f" It has failed {count} times."
    expires_ms = _find_expiry_ms(known, name)
    if is_blocked and expires_ms and main.task == "stop":
        cause += f" The cluster tries to stop it again {due_text(expires_ms, known.now_ms)}."
    elif is_blocked:
        cause += " The cluster is not allowed to recover it."
    elif is_running:
        cause += " It is running now."
    remedies = diagnosis.remedies
    if is_running and not is_blocked and expires_ms:
        cause += f" The failure expires at {date_text(expires_ms)}, and needs no cleanup."
        if diagnosis.kind is FailureKind.PROCESS_DIED:
            remedies = (Remedy(text=f"To find out why, read its own log on {main.node}"),)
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
        cause=" ".join(filter(None, (_retry_text(known, name), diagnosis.change, cause))),
        evidence=diagnosis.evidence,
        remedies=remedies,
        since_ms=min(each.last_rc_change_ms for each in failures if each.task == main.task),
        # The connection to a remote node has the node's name.
        caused_by=_targets(known, name)
        if is_device
        else (
            *(problem_id(code, name) for code in ("node-lost", *CAUSES_OF_FAILURES)),
            *dead_interfaces_under(known, name, {each.node for each in failures}),
        ),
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
