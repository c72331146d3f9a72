"""The steps of a rolling upgrade, and what each may cost the client. Pure."""

import itertools
import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import Enum

from paceline.lab.campaign.evidence import Mark, PowerLoss
from paceline.lab.outages import Outage

MOVE_MS_MAX = 60_000
"""How long the page may be dark where its node is stopped on purpose, or was lost: agents, a fence
device and this machine's processors take their time."""

LAST_ANSWER_MS_MAX = 1_000
"""How old the last good answer may be when a step begins: slower ones count as missing."""


class Act(Enum):
    """What a step does."""

    UPGRADE = "is upgraded"
    DOWNGRADE = "is downgraded"
    FINISH = "finishes the upgrade"
    RESTART = "all nodes are stopped and restart from their disks"
    STOP_AND_UPGRADE = "one node is refused; all are stopped, upgraded and started"
    CRASH = "the node with the web server loses power"
    CUT = "a node without the web server is isolated"


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """One step; `node` is empty where it strikes all, or whoever has, or has not, the page.

    `is_in_place`: only the daemon is restarted, and the node's services run on.
    """

    act: Act
    node: str = ""
    is_in_place: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """What came of a step, in Unix milliseconds.

    `moved`: the page's node was stopped or lost, so that the page may be dark for a while.
    """

    step: Step
    node: str
    begun_ms: float
    ended_ms: float
    moved: bool


STORY_WITH_STOP = (
    Step(act=Act.STOP_AND_UPGRADE),
    Step(act=Act.FINISH, node="worker1"),
    Step(act=Act.CRASH),
)
"""The steps from a release before the last one."""
_OF_ALL = (Act.RESTART, Act.STOP_AND_UPGRADE)


def tell_story(nodes: Sequence[str], *, remote: str = "", is_short: bool) -> tuple[Step, ...]:
    """Return the steps: up node by node, with faults while releases are mixed, and back again.

    The last node is upgraded in place, so that it runs services that the older release started.
    The long story also goes back and up once more before the upgrade is finished; in the end the
    older release begins from what this one stored. A `remote` node changes its release right after
    the first member, so it meets members of both releases.
    """
    first, *others = nodes
    up = {node: Step(act=Act.UPGRADE, node=node, is_in_place=node == nodes[-1]) for node in nodes}
    back = {node: Step(act=Act.DOWNGRADE, node=node) for node in nodes}
    finish, restart = Step(act=Act.FINISH, node=first), Step(act=Act.RESTART)
    crash, cut = Step(act=Act.CRASH), Step(act=Act.CUT)
    if is_short:
        steps = [up[first], crash, *(up[node] for node in others), restart, finish, back[first]]
    else:
        steps = [step for node in nodes for step in (up[node], crash, cut)][:-2]
        steps += [restart, back[first], up[first], finish, *back.values(), restart]
    if remote:
        steps.insert(1, Step(act=Act.UPGRADE, node=remote))
    if remote and not is_short:
        steps.insert(steps.index(finish) + 2, Step(act=Act.DOWNGRADE, node=remote))
    return tuple(steps)


def dark_in(outages: Sequence[Outage], result: Result) -> float:
    """Return for how long the page was dark in a step, in milliseconds."""
    return sum(outage.duration_ms for outage in outages if _begins_in(outage, result))


def unplanned(outages: Sequence[Outage], results: Sequence[Result]) -> list[str]:
    """Return a sentence for each time the page was dark without its node being moved or lost."""
    found = []
    for outage in outages:
        result = next((each for each in results if _begins_in(outage, each)), None)
        length = f"the web server was down for {outage.duration_ms:.0f} ms ({outage.reason})"
        if result is None:
            found.append(f"{length} before the first step, or between two steps")
        elif not result.moved:
            found.append(f"{length} while {say(result)}")
        elif outage.duration_ms > MOVE_MS_MAX:
            found.append(f"{length} while {say(result)}: the limit is {MOVE_MS_MAX} ms")
    return found


def disturbances(
    marks: Sequence[Mark], fencings: Sequence[PowerLoss], results: Sequence[Result]
) -> list[str]:
    """Return a sentence for each stop, demotion and fencing that its step does not explain."""
    found = []
    for number, (result, following) in enumerate(itertools.zip_longest(results, results[1:]), 1):
        # The checks after a step change the configuration, and belong to it.
        begun_ms, ended_ms = result.begun_ms, following.begun_ms if following else math.inf
        act = result.step.act
        may_stop = "" if act is Act.FINISH or result.step.is_in_place else result.node
        may_fence = result.node if act in (Act.CRASH, Act.CUT) else ""
        found += [
            f"{mark.resource} was {mark.event} on {mark.node} while {say(result)}"
            for mark in marks
            if begun_ms <= mark.at_ms < ended_ms
            and mark.event in ("stopped", "demoted")
            and mark.node != may_stop
            and act not in _OF_ALL
        ]
        found += [
            f"{fencing.node} was fenced in step {number}, while {say(result)}"
            for fencing in fencings
            if begun_ms <= fencing.begun_ms < ended_ms and fencing.node != may_fence
        ]
    return found


def wrong_records(
    node: str, recorded: Mapping[str, bool], running: Mapping[str, bool]
) -> list[str]:
    """Compare a node's activation records with what runs there; the values say "promoted"."""
    states = {None: "stopped", False: "started", True: "promoted"}
    return [
        f"{resource} is {states[running.get(resource)]} on {node}, and recorded as"
        f" {states[recorded.get(resource)]}"
        for resource in sorted({*recorded, *running})
        if recorded.get(resource) != running.get(resource)
    ]


def say(result: Result) -> str:
    """Return a step in words, with its node."""
    if result.step.node:
        return f"{result.node} {result.step.act.value}{' in place' * result.step.is_in_place}"
    struck = "" if result.step.act in _OF_ALL else f" ({result.node})"
    return f"{result.step.act.value}{struck}"


def table(results: Sequence[Result], outages: Sequence[Outage]) -> str:
    """Return a line for each step: how long until all was well, and how long the page was dark."""
    lines = [f"{'step':<60} {'recovery, s':>13} {'downtime, s':>12}"]
    for result in results:
        took_s = (result.ended_ms - result.begun_ms) / 1000
        dark_s = dark_in(outages, result) / 1000
        lines.append(f"{say(result):<60} {took_s:>13.1f} {dark_s:>12.3f}")
    return "\n".join(lines)


def _begins_in(outage: Outage, result: Result) -> bool:
    """An outage begins with the last good answer, which may be from before the step."""
    return result.begun_ms - LAST_ANSWER_MS_MAX <= outage.begun_ms <= result.ended_ms
