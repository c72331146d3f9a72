"""Say for each stateless address whether its successor would take it from a lost holder."""

from typing import NamedTuple

from paceline.display.dates import length_text
from paceline.display.reasons.stateless import NO_SUCCESSOR
from paceline.foresight.duration import Length, measured_lengths
from paceline.model.address_probe import TAKEOVER_MS
from paceline.model.corosync.votes import Votes
from paceline.model.history import Timings
from paceline.model.identifiers import ResourceId
from paceline.model.plan import Succession
from paceline.model.serving import serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.stateless import find_stateless
from paceline.scheduler import schedule
from paceline.scheduler.explain.stateless import explain_stateless
from paceline.scheduler.run import run
from paceline.services.readiness import find_obstacles

UNMEASURED_START_MS = 100
"""What the agent takes to add an IPv4 address."""


class Takeover(NamedTuple):
    """The `successor` of a stateless address; without one, `why_none` is a clause."""

    successor: str = ""
    why_none: str = ""
    obstacle: str = ""
    """Why the successor is not ready."""

    @property
    def text(self) -> str:
        """The successor, or why there is none, as a clause."""
        if self.obstacle:
            return f"{self.successor} would get its address, but is not ready: {self.obstacle}"
        if self.successor:
            return f"{self.successor} can take it over at once"
        return f"no node could take it over at once, because {self.why_none}"


def find_successions(now: Snapshot) -> tuple[Succession, ...]:
    """Return the successions that the plan for this state names."""
    return schedule(now).successions if find_stateless(now.configuration) else ()


def takeover_ms(succession: Succession, length_of: Length) -> int:
    """Return the time from the holder's loss until the successor has all its addresses."""
    return TAKEOVER_MS + max(length_of(each) or UNMEASURED_START_MS for each in succession.starts)


def foresee_takeovers(now: Snapshot, votes: Votes) -> dict[str, Takeover]:
    """Return the outlook of each stateless top-level resource."""
    if not (tops := find_stateless(now.configuration)):
        return {}
    work = run(now)
    explained, found = explain_stateless(work), dict[str, Takeover]()
    for name, addresses in tops.items():
        first = next(iter(addresses), None)
        if first is None:
            continue
        holders = [node.name for node in work.by_id[first].running_on]
        if why := explained[first].why_none:
            found[name] = Takeover(why_none=NO_SUCCESSOR[why])
        elif votes.keeps_quorum(holders):
            successor = explained[first].successor
            obstacles = find_obstacles(now.status.readiness, name).get(successor, ())
            obstacle = next((each.text for each in obstacles if not each.is_shared), "")
            found[name] = Takeover(successor, obstacle=obstacle)
        else:
            found[name] = Takeover(why_none=f"quorum would be lost with {holders[0]}")
    return found


def takeover_lines(now: Snapshot, lost: str, votes: Votes, timings: Timings) -> list[str]:
    """Return what becomes of the stateless addresses of a node that dies now."""
    tops = find_stateless(now.configuration)
    held = {x.resource for x, nodes in serving_in(now.status).items() if lost in nodes}
    named = {each.resource: each for each in find_successions(now)}
    lines = []
    for name, outlook in foresee_takeovers(now, votes).items():
        if held.isdisjoint(tops[ResourceId(name)]):
            continue
        if outlook.successor and not outlook.obstacle:
            took_ms = takeover_ms(named[ResourceId(name)], measured_lengths(now.status, timings))
            lines.append(
                f"{name} is stateless, and waits neither for that nor for fencing:"
                f" {outlook.successor} takes it over, after about {length_text(took_ms)}"
                " of downtime."
            )
        else:
            lines.append(f"{name} is stateless, but {outlook.text}.")
    return lines
