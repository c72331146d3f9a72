"""`--wait[=SECONDS]`: end only when the cluster has done what the change asks for.

Usually the cluster is soon idle, and that ends every wait. While it is busy, a command looks at
what is left to do, and does not wait for work that has nothing to do with it.

Where it concerns resources, it says where they run, and fails if that is not as configured.
"""

from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager
from functools import cache, partial
from typing import TYPE_CHECKING

from paceline.cib.tree import parse_cib
from paceline.commands.request.contract import Ports, Request, UsageError
from paceline.commands.request.places import (
    places_of,
    running_services,
    states_in,
    states_of,
    where_it_runs,
)
from paceline.commands.request.snapshots import cluster_of, with_configuration
from paceline.commands.request.unfenced import find_end_of_wait
from paceline.model.identifiers import base_name
from paceline.model.values.durations import parse_duration_ms
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.daemon import Daemon, DaemonAnswer
from paceline.ports.waits import Reasons

if TYPE_CHECKING:
    from paceline.model.state import ResourceState

WAIT_MS_DEFAULT = 60 * 60 * 1000
"""How long `--wait` waits where no time is given."""
SLICE_MS_MAX = 10_000
"""Of one question to the daemon: one that hangs is noticed after it."""
LOOK_MS = 1000
"""Between two looks at what a busy cluster has left to do."""
LOOK_SHARE = 5
"""A look runs the scheduler; in a large cluster the pause is this many times as long as that."""

DONE = DaemonAnswer({"ok": True})

States = tuple["ResourceState", ...]
Check = Callable[[States], bool]


def saying_obstacles(request: Request, ports: Ports) -> AbstractContextManager[None]:
    """Tell what the cluster waits for, while the block runs."""
    is_own = request.program != "pcs"
    return request.waits.saying(
        lambda: obstacles_of(ports.cib.read(), ports.now_ms(), names_services=is_own)
    )


def obstacles_of(snapshot: CibSnapshot, now_ms: int, *, names_services: bool = False) -> Reasons:
    """Return what the cluster waits for."""
    from paceline.problems.obstacles import obstacles  # brings the scheduler: slow

    return obstacles(cluster_of(snapshot, now_ms), names_services=names_services)


def wait_until_idle(
    request: Request,
    ports: Ports,
    limit_ms: int,
    is_done: Callable[[], bool] | None = None,
    resource_ids: Sequence[str] = (),
    *,
    unrelated: Callable[[], frozenset[str]] | None = None,
    outlasts_fencing: bool = False,
) -> DaemonAnswer:
    """Wait until the cluster has nothing more to do or `is_done`; say meanwhile what it waits for.

    The limit of `--wait` counts from the command's begin, however often that waits. Return the
    daemon's last answer: `is_ok`, or `message` says what was still under way.

    A fencing that fails is repeated for ever. Unless the wait `outlasts_fencing`, it ends when
    nothing else can be done for it. See `find_end_of_wait` for `resource_ids` and `unrelated`.
    """
    waited_ms = min(request.waits.spent_ms(), limit_ms) if request.has("wait") else 0
    find_end = partial(find_end_of_wait, ports, resource_ids, unrelated, ports.read_before_change())
    end = None if outlasts_fencing else find_end
    with saying_obstacles(request, ports):
        return ask_until_idle(ports.daemon, limit_ms, is_done, ports.monotonic_ms, waited_ms, end)


def ask_until_idle(
    daemon: Daemon,
    limit_ms: int,
    is_done: Callable[[], bool] | None,
    clock_ms: Callable[[], int],
    waited_ms: int = 0,
    find_end: Callable[[], DaemonAnswer | None] | None = None,
) -> DaemonAnswer:
    """Ask the daemon until the cluster is idle, `is_done` or time is up; return its last answer.

    An answer from `find_end` also ends the wait.
    """
    pause_ms = LOOK_MS if is_done else SLICE_MS_MAX
    while True:
        slice_ms = min(limit_ms - waited_ms, pause_ms)
        answer = daemon.wait("idle", timeout_ms=slice_ms, waited_ms=waited_ms)
        waited_ms += slice_ms
        if answer.code != "timeout":
            return answer
        if is_done:
            began_ms = clock_ms()
            if is_done():
                return DONE
            took_ms = max(0, clock_ms() - began_ms)
            waited_ms += took_ms
            pause_ms = min(max(LOOK_MS, LOOK_SHARE * took_ms), SLICE_MS_MAX)
        if find_end and (end := find_end()):
            return end
        if waited_ms >= limit_ms:
            return answer


def wait_for_resources(
    request: Request, ports: Ports, limit_ms: int, resource_ids: Sequence[str], is_right: Check
) -> DaemonAnswer:
    """Wait until each of these resources `is_right` and nothing is left to do for it.

    It also ends, with `is_ok`, when the whole cluster is idle: then they will not become right.
    """

    def is_done() -> bool:
        return are_settled(ports.cib.read(), ports.now_ms(), resource_ids, is_right)

    return wait_until_idle(request, ports, limit_ms, is_done, resource_ids)


def wait_for_change(
    request: Request,
    ports: Ports,
    limit_ms: int,
    resource_ids: Sequence[str],
    is_right: Check = lambda _states: True,
    nodes: Sequence[str] = (),
) -> DaemonAnswer:
    """Wait as `wait_for_resources` does, and also for all that the command's change sets off.

    Work that was under way before counts only if it concerns `nodes`, the resources that the
    command names or, where it names none, the change. If `resource_ids` are right when time is up,
    the wait has succeeded.
    """
    unrelated = cache(partial(_find_unrelated, ports, (*resource_ids, *request.arguments), nodes))

    def is_done() -> bool:
        return _is_only_left(ports, unrelated(), resource_ids, is_right)

    answer = wait_until_idle(request, ports, limit_ms, is_done, resource_ids, unrelated=unrelated)
    is_late = answer.code == "timeout" and bool(resource_ids)
    if is_late and are_settled(ports.cib.read(), ports.now_ms(), resource_ids, is_right):
        return DONE
    return answer


def are_settled(
    read: CibSnapshot, now_ms: int, resource_ids: Sequence[str], is_right: Check
) -> bool:
    """Say whether each of the resources `is_right`, and no operation of it runs or is planned."""
    from paceline.foresight.remaining import UNDECIDED, remaining_work  # brings the scheduler

    states = states_in(read, now_ms, resource_ids)
    if not all(map(is_right, states)):
        return False
    subjects = {UNDECIDED, *resource_ids, *_primitive_names(states)}
    return subjects.isdisjoint(remaining_work(cluster_of(read, now_ms)))


def is_stopped(states: States) -> bool:
    """Say whether a resource is active nowhere."""
    return not places_of(states)


def _primitive_names(states: Iterable[States]) -> set[str]:
    return {base_name(state.id) for each in states for state in each}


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


def wait_if_asked(
    request: Request, ports: Ports, resource_ids: Sequence[str] = (), *, nodes: Sequence[str] = ()
) -> None:
    """Wait, if asked to, until the cluster has done what the change calls for; report if not.

    Then say where `resource_ids` run. It is an error if one that is enabled runs nowhere, or one
    that is disabled still runs.
    """
    if not request.has("wait") or request.has("dry-run"):
        return
    limit_ms = wait_limit_ms(request)
    answer = wait_for_change(request, ports, limit_ms, resource_ids, _is_as_configured, nodes)
    if answer.is_ok:
        for resource_id in resource_ids:
            _tell_where_it_runs(request, resource_id, states_of(ports, resource_id))
    else:
        request.findings.error("wait-failed", answer.message)


def warn_of_downtime(request: Request, ports: Ports) -> None:
    """After `--wait`, name the resources that ran before the change and now run nowhere.

    This is for commands that are meant to move resources. As in pcs, they still succeed.
    """
    before = ports.read_before_change() if request.has("wait") else None
    if before is None or request.has("dry-run"):
        return
    now_ms = ports.now_ms()
    names = sorted(running_services(before, now_ms))
    for name, states in zip(names, states_in(ports.cib.read(), now_ms, names), strict=True):
        if states and is_stopped(states) and not _is_as_configured(states):
            message = f"{where_it_runs(name, states)}. To see why:  {request.program} why {name}"
            request.findings.warn("not-running", message)


def _find_unrelated(ports: Ports, names: Sequence[str], nodes: Sequence[str]) -> frozenset[str]:
    """Return the subjects whose work does not concern the command's change."""
    from paceline.foresight.remaining import unrelated_work  # brings the scheduler

    read, now_ms = ports.cib.read(), ports.now_ms()
    named = _primitive_names(states_in(read, now_ms, names))
    earlier = ports.read_before_change()
    if earlier is None and not named and not nodes:
        return frozenset()  # The change was made before, and any of the work may be its own.
    before = cluster_of(earlier or read, now_ms)
    after = with_configuration(before, parse_cib(read.document))
    return unrelated_work(before, after, named, nodes)


def _is_only_left(
    ports: Ports, unrelated: frozenset[str], resource_ids: Sequence[str], is_right: Check
) -> bool:
    """Say whether the resources are right, and only unrelated work is left."""
    from paceline.foresight.remaining import remaining_work

    if not unrelated:
        return False
    read, now_ms = ports.cib.read(), ports.now_ms()
    if not all(map(is_right, states_in(read, now_ms, resource_ids))):
        return False
    return unrelated.issuperset(remaining_work(cluster_of(read, now_ms)))


def _is_as_configured(states: States) -> bool:
    return any(not state.is_disabled for state in states) == bool(places_of(states))


def _is_bundle(states: States) -> bool:
    """A bundle may have more replicas than there are nodes."""
    return any(each.agent_type in ("docker", "podman") for each in states)


def _tell_where_it_runs(request: Request, resource_id: str, states: States) -> None:
    if not states:
        return
    message = where_it_runs(resource_id, states)
    if _is_as_configured(states):
        request.findings.inform("where-it-runs", message)
        # As in pcs, a group counts as running if any of its members does.
        running = {base_name(each.id) for each in states if places_of((each,))}
        first = next((x for x in states if running and base_name(x.id) not in running), None)
        if first is not None and not first.is_disabled and not _is_bundle(states):
            why = f"To see why:  {request.program} why {base_name(first.id)}"
            request.findings.warn("not-running", f"its member '{first.id}' is not running. {why}")
    else:
        advice = f"  to see why:  {request.program} why {resource_id}"
        request.findings.error("not-as-configured", message, advice=advice)
