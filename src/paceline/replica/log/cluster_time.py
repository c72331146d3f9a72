"""Make the cluster time follow the coordinator's clock, even when that clock is set back.

The log reads no clock. Each plan carries the coordinator's time, and that becomes the cluster time.

A stored time that is in the future came from a clock that is or was wrong. It would keep a failure
or a shutdown lock from expiring for as long as that clock was ahead. So it is set to the present.
"""

from msgspec.structs import replace

from paceline.model.identifiers import NodeName
from paceline.replica.log.tables import State

SKEW_MS_MAX = 10_000
"""A time that is ahead by no more than this is left alone, because clocks always differ a
little."""
_LAST_FAILURE = "last-failure-"
_SECONDS_DIGITS_MAX = 18
"""A longer number is in the future anyway, and is not converted: `int` rejects huge ones."""


def follow_clock(state: State, now_ms: int) -> None:
    """Set the cluster time to that of a plan, and reset all stored times that are in the future."""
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
    """Return whether an attribute is the time of a last failure, and is later than `limit_ms`."""
    is_time = name.startswith(_LAST_FAILURE) and value.isdecimal()
    return is_time and (len(value) > _SECONDS_DIGITS_MAX or int(value) * 1000 > limit_ms)


def _correct_results(state: State, node: NodeName, now_ms: int) -> None:
    """Reset the times of a node's results that are in the future."""
    table = state.history_of(node)
    for key, row in table.items():
        if row.last_rc_change_ms > now_ms + SKEW_MS_MAX:
            table.put(key, replace(row, last_run_ms=now_ms, last_rc_change_ms=now_ms))
