"""`--wait[=SECONDS]`: end only when the cluster has done what the change asks for.

Where it concerns resources, it says where they run, and fails if that is not as configured.
"""

from collections.abc import Sequence
from contextlib import AbstractContextManager
from typing import TYPE_CHECKING

from paceline.commands.request.contract import Ports, Request, UsageError
from paceline.commands.request.places import places_of, states_of, where_it_runs
from paceline.model.durations import parse_duration_ms
from paceline.model.json import JsonRecord
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.waits import Reasons

if TYPE_CHECKING:
    from paceline.model.state import ResourceState

WAIT_MS_DEFAULT = 60 * 60 * 1000
"""How long `--wait` waits where no time is given."""
SLICE_MS_MAX = 10_000
"""Of one question to the daemon: one that hangs is noticed after it."""


def saying_obstacles(request: Request, ports: Ports) -> AbstractContextManager[None]:
    """Tell what the cluster waits for, while the block runs."""
    return request.waits.saying(lambda: obstacles_of(ports.cib.read(), ports.now_ms()))


def obstacles_of(snapshot: CibSnapshot, now_ms: int) -> Reasons:
    """Return what the cluster waits for."""
    # These bring the scheduler, which loads slowly.
    from paceline.commands.request.snapshots import cluster_of
    from paceline.display.reasons.obstacles import obstacles

    return obstacles(cluster_of(snapshot, now_ms))


def wait_until_idle(request: Request, ports: Ports, limit_ms: int) -> JsonRecord:
    """Wait until the cluster has nothing more to do, and say meanwhile what it waits for.

    The limit of `--wait` counts from the command's begin, however often that waits. Return the
    daemon's last answer: `ok`, or `message` says what was still under way.
    """
    waited_ms = min(request.waits.spent_ms(), limit_ms) if request.has("wait") else 0
    with saying_obstacles(request, ports):
        while True:
            slice_ms = min(limit_ms - waited_ms, SLICE_MS_MAX)
            question: JsonRecord = {"do": "wait", "timeout_ms": slice_ms, "waited_ms": waited_ms}
            answer = ports.daemon.ask(question, timeout_ms=slice_ms)
            waited_ms += slice_ms
            if answer.get("code") != "timeout" or waited_ms >= limit_ms:
                return answer


def check_wait(request: Request, ports: Ports) -> None:
    """Refuse `--wait` where there is no cluster to wait for. Raises UsageError."""
    if not request.has("wait"):
        return
    wait_limit_ms(request)
    if not ports.cib.is_live:
        raise UsageError("Cannot use '-f' together with '--wait'")


def wait_limit_ms(request: Request) -> int:
    """Return how long to wait, in milliseconds. Raises UsageError where it is no duration."""
    value = request.value("wait")
    if not value:
        return WAIT_MS_DEFAULT
    try:
        return parse_duration_ms(value)
    except ValueError as error:
        message = f"'{value}' is not a valid number of seconds to wait"
        raise UsageError(message) from error


def wait_if_asked(request: Request, ports: Ports, resource_ids: Sequence[str] = ()) -> None:
    """Wait, if asked to, until the cluster has nothing more to do; report if it still has.

    Then say where the resources run. It is an error if one that is enabled runs nowhere, or one
    that is disabled still runs.
    """
    if not request.has("wait") or request.has("dry-run"):
        return
    limit_ms = wait_limit_ms(request)
    answer = wait_until_idle(request, ports, limit_ms)
    if answer.get("ok") is not True:
        message = str(answer.get("message") or "the cluster did not settle in time")
        request.findings.error("wait-failed", message)
    elif resource_ids:
        for resource_id in resource_ids:
            _tell_where_it_runs(request, resource_id, states_of(ports, resource_id))


def _tell_where_it_runs(
    request: Request, resource_id: str, states: tuple["ResourceState", ...]
) -> None:
    if not states:
        return
    should_run = any(not state.is_disabled for state in states)
    message = where_it_runs(resource_id, states)
    if should_run == bool(places_of(states)):
        request.findings.inform("where-it-runs", message)
    else:
        advice = f"  {request.program} why {resource_id}  says why"
        request.findings.error("not-as-configured", message, advice=advice)
