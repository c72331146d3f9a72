"""Whether, and when, a node is confirmed off: level by level, or by its watchdog."""

from msgspec import Struct

from paceline.cib.fencing.agents import Levels
from paceline.cib.fencing.devices import FenceDevice, levels_for
from paceline.cib.fencing.paused_guests import NOTHING_EXPOSED, Exposure
from paceline.cib.fencing.shared_power import needs_power_of_target
from paceline.cib.parse.attributes import duration_ms_or
from paceline.foresight.survey.faults import FaultKind, Faults
from paceline.foresight.survey.ring import Side
from paceline.foresight.survey.steady import Steady, watchdog_ms
from paceline.model.identifiers import NodeName
from paceline.model.plan import PlannedAction
from paceline.replica.member.fencing.delays import (
    default_delay_ms,
    priority_delay_ms,
    racing_delay_ms,
)

NO_ANSWER_MS = 20_000
"""When fence agents give up on a device that does not answer: their default power_timeout."""
REFUSAL_MS = 1_000


class Fencing(Struct, frozen=True, kw_only=True):
    """One fencing: `wait_ms` pass before what succeeds begins. `tried` are the devices asked."""

    target: str
    is_done: bool
    wait_ms: int = 0
    is_by_watchdog: bool = False
    tried: tuple[str, ...] = ()
    exposure: Exposure = NOTHING_EXPOSED
    """The shared disks because of which only a device outside the target counts."""


def fence(
    steady: Steady,
    faults: Faults,
    action: PlannedAction,
    side: Side,
    *,
    has_majority: bool,
    exposure: Exposure,
) -> Fencing:
    """Return what comes of a planned fencing, when the members of `side` try."""
    target, configuration = action.node, steady.snapshot.configuration
    attributes = tuple(steady.attributes.get(target, {}).items())
    wait_ms, tried = action.fencing_delay_ms, list[str]()
    failed = steady.device_failures.get(target, frozenset())
    for member in action.fencers:
        usable = levels_for(configuration, target, attributes, executor=member)
        for level in exposure.reaching_levels(usable):
            dead = [d for d in level if _is_dead(d, target, faults) or (d.id, member) in failed]
            if dead and dead[0].id not in tried:
                wait_ms += _failing_ms(steady, dead[0], action.task, faults)
            tried += [each.id for each in level if each.id not in tried]
            if not dead:
                wait_ms += _delay_ms(steady, level, target, member)
                if len(steady.ring.votes) == 2 and len(side) == 1 and not has_majority:
                    wait_ms += _race_ms(steady, action, usable, member)
                return Fencing(target=target, is_done=True, wait_ms=wait_ms, tried=tuple(tried))
    has_watchdog = steady.snapshot.status.has_watchdog_fencing and not exposure.disks
    reset_ms = watchdog_ms(steady.options) if has_watchdog else 0
    is_reset = bool(reset_ms) and has_majority and target in steady.ring.votes
    return Fencing(
        target=target,
        is_done=is_reset,
        wait_ms=reset_ms if is_reset else wait_ms + reset_ms,
        is_by_watchdog=is_reset,
        tried=tuple(tried),
        exposure=exposure,
    )


def _failing_ms(steady: Steady, device: FenceDevice, task: str, faults: Faults) -> int:
    """Return how long a device takes to fail. One that is there usually refuses at once."""
    limit_ms = device.timeout_ms(task, steady.options.fencing_timeout_ms)
    is_silent = any(device.id in f.devices for f in faults if f.kind is not FaultKind.DEVICE)
    if steady.is_typical:
        return min(limit_ms, NO_ANSWER_MS if is_silent else REFUSAL_MS)
    return limit_ms


def _is_dead(device: FenceDevice, target: str, faults: Faults) -> bool:
    """One device may stand for the boards of several machines: only the dark one is dead."""
    return any(
        fault.kind is FaultKind.DEVICE or target in fault.nodes or not needs_power_of_target(device)
        for fault in faults
        if device.id in fault.devices
    )


def _delay_ms(
    steady: Steady, level: tuple[FenceDevice, ...], target: NodeName, member: NodeName
) -> int:
    """Return the configured delays of the cluster and of the agents."""
    members = list(steady.ring.votes)
    return sum(
        each.delay_ms(target, members.index(member), len(members))
        + duration_ms_or(dict(each.parameters).get("delay"), 0)
        for each in level
    )


def _race_ms(steady: Steady, action: PlannedAction, own: Levels, member: NodeName) -> int:
    """Return what one of two nodes adds to its configured delays, so that one of them survives."""
    target, rank = action.node, list(steady.ring.votes).index(member)
    attributes = tuple(steady.attributes.get(member, {}).items())
    theirs = levels_for(steady.snapshot.configuration, member, attributes, executor=target)
    default_ms = default_delay_ms(own, theirs, member, target, rank)
    own_ms = default_ms + racing_delay_ms(own, target, rank)
    other_ms = default_delay_ms(theirs, own, target, member, 1 - rank)
    other_ms += racing_delay_ms(theirs, member, 1 - rank)
    priority_ms = priority_delay_ms(action.fencing_delay_ms, abs(own_ms - other_ms))
    return default_ms + priority_ms - action.fencing_delay_ms
