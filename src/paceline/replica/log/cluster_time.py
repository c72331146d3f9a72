"""Keep the cluster's time at the coordinator's clock, also when that clock is set back.

A time in the future was stamped by a clock that is or was wrong. Left alone, it would keep a
failure or a shutdown lock from expiring for as long as that clock was ahead. It is set to now.
"""

from msgspec.structs import replace

from paceline.model.identifiers import NodeName
from paceline.replica.log.tables import State

WITH_CLOCK_CORRECTIONS = 5
"""Below this feature level the cluster's time never goes back."""
SKEW_MS_MAX = 10_000
"""A time that is ahead by no more than this is left alone: no two clocks are equal."""
_LAST_FAILURE = "last-failure-"
_SECONDS_DIGITS_MAX = 18


def follow_clock(state: State, now_ms: int) -> None:
    """Set the cluster's time to that of a plan, and bring times in the future back to it."""
    core = state.core.value
    if core.level < WITH_CLOCK_CORRECTIONS:
        state.update_core(time_ms=max(core.time_ms, now_ms))
        return
    state.update_core(time_ms=now_ms)
    limit_ms = now_ms + SKEW_MS_MAX

    def corrected(time_ms: int) -> int:
        return now_ms if time_ms > limit_ms else time_ms

    for row in state.nodes.values():
        if max(row.since_ms, row.ring_since_ms) > limit_ms:
            since_ms, ring_since_ms = corrected(row.since_ms), corrected(row.ring_since_ms)
            state.nodes.put(row.name, replace(row, since_ms=since_ms, ring_since_ms=ring_since_ms))
    if any(each.completed_ms > limit_ms for each in state.fencing.value):
        state.fencing.value = tuple(
            replace(each, completed_ms=corrected(each.completed_ms)) for each in state.fencing.value
        )
    for resource, lock in state.locks.items():
        if lock.since_ms > limit_ms:
            state.locks.put(resource, replace(lock, since_ms=now_ms))
            state.want_plan(f"the shutdown lock of {resource} began in the future")
    for node, values in state.attributes.items():
        if ahead := [name for name, value in values if _is_failure_after(name, value, limit_ms)]:
            state.set_attributes(node, dict(values) | dict.fromkeys(ahead, str(now_ms // 1000)))
            _correct_results(state, node, now_ms)
            state.want_plan(f"a failure on {node} has a time in the future")


def _is_failure_after(name: str, value: str, limit_ms: int) -> bool:
    is_time = name.startswith(_LAST_FAILURE) and value.isdecimal()
    return is_time and (len(value) > _SECONDS_DIGITS_MAX or int(value) * 1000 > limit_ms)


def _correct_results(state: State, node: NodeName, now_ms: int) -> None:
    table = state.history_of(node)
    for key, row in table.items():
        if row.last_rc_change_ms > now_ms + SKEW_MS_MAX:
            table.put(key, replace(row, last_run_ms=now_ms, last_rc_change_ms=now_ms))
