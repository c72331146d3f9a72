"""How long a member waits before it fences, and why one of two nodes survives (ADR 23).

Two nodes that lose contact both have quorum, and both fence. A command that a device has received
takes effect whatever becomes of its sender. So one node survives only if its command takes effect
before the other sends one. The delays give one node that lead. We assume that the lead is longer
than a device needs from command to effect; a BMC that acts after 2 s needs a lead of more than 2 s.

A delay before the agent starts is no lead while the devices are unreachable: both agents start,
both retry inside, and both commands arrive when the network returns. Therefore no command is sent
before the device has answered a question that switches nothing, and the delay counts from that
answer. The device is asked throughout the delay, and once more at its end (`gate`).

1. The devices answer promptly all the time. Both nodes get their first answer at about the same
   moment, and each waits for its `usual_ms`. The lead is the configured one.
2. The outage begins before the delay. Neither node sends a command while it lasts. Afterwards the
   first answers can be far apart, because each agent may be anywhere between two retries. But a
   question ends at its timeout and the next one follows, so they are at most `_gap_ms` apart,
   whatever the agent does inside. The node that is to lose waits for that gap and for the lead on
   top of the other's wait. Both first wait long enough for Corosync to merge the partitions, so
   after a restart of the switch both fencings are cancelled (`rejoin`).
3. The outage begins during the delay. A question fails or is slow, so the waiting node starts again
   as in 2. If the leader has sent its command by then, its agent may still be retrying. That
   arrives within the gap, or the agent fails and the leader is in case 2 as well.
4. The outage begins after the delay. The node with the longer delay sends a command only if the
   other had the whole lead with reachable devices and did not use it. So only one command is out.
5. Only one node notices the outage, because it ends between their first questions. That node waits
   until the other's usual delay and the lead have passed, so by then it has been fenced, or the
   other is not going to do that.
6. A second outage starts the wait again, so the cases above apply to the last one.
7. With `priority-fencing-delay`, the wait after an outage takes minutes, so an answer that is only
   late is none. The node that certainly has the longer delay adds twice that answer's time to its
   wait, which covers a retry of the other's command. If that would exceed its `grace_ms`, it is an
   outage. In case 5 the other node waits for that grace too.

`pcmk_delay_base`, `pcmk_delay_max`, an agent's own `delay` and the default delay follow from the
configuration, so each node can compute the other's. `priority-fencing-delay` depends on the other
node's plan. After an outage the node that has it waits longest. Both have it if the favoured node's
resources have stopped meanwhile; then the other delays decide.

Each fencing level is asked on its own and all are asked at once, so the argument holds for the
first level that answers. A level that answered all the time uses the usual delay, even if others
are dead. A target that its devices report as off cannot fence anybody, so it gets no delay.
"""

from msgspec import Struct

from paceline.cib.fencing.agents import Levels
from paceline.cib.fencing.devices import FenceDevice
from paceline.model.identifiers import NodeName
from paceline.model.values.agent_name import is_fence_plugin
from paceline.replica.member.fencing.steps import IPMI_AGENTS

TWO_NODE_DELAY_MS = 1000
"""What the node with the higher id waits if no delay is configured."""
TWO_NODE_BMC_DELAY_MS = 3000
"""The same with a BMC, which may cut the power two seconds after it has acknowledged a command."""
LEAD_MS_MIN = 5000
"""The least lead after an outage of the devices, when a few more seconds matter little."""
REJOIN_MS_MIN = 5000
"""Corosync merges partitions within two tokens of a repair. Switch ports also return one by one."""
PROMPT_MS = 1500
"""An answer that takes this much longer than usual was retried: ipmitool does that after 2 s."""
SKEW_MS = 4000
"""Two nodes notice a loss up to 2 s apart, and pause for 2 s between two questions."""
BACKOFF_MS = 1000
BACKOFF_MS_MAX = 60_000


class Race(Struct, frozen=True, gc=False, kw_only=True):
    """What decides between two nodes that may be fencing each other.

    `own_ms` and `other_ms` are their delays without `priority-fencing-delay`, which is
    `priority_ms`. `question_ms` is the timeout of the other node's questions. `default_ms` is the
    part of this node's delays that nobody has configured.
    """

    own_ms: int
    other_ms: int
    priority_ms: int
    has_priority_delay: bool
    has_higher_id: bool
    question_ms: int
    default_ms: int = 0


class Delays(Struct, frozen=True, gc=False, kw_only=True):
    """The waits of one attempt. `usual_ms` applies if the devices have answered all the time."""

    usual_ms: int
    backoff_ms: int = 0
    rejoin_ms: int = REJOIN_MS_MIN
    race: Race | None = None

    def grace_ms(self) -> int:
        """Return by how much late answers may lengthen the usual wait before they are an outage."""
        race = self.race
        if not self._covers_rejoin(self.usual_ms):
            return 0
        if race is None:
            return self.usual_ms
        if not race.priority_ms:
            return 0
        priority_ms = race.priority_ms if race.has_priority_delay else -race.priority_ms
        return max(0, race.own_ms - race.other_ms + priority_ms)

    def after_outage_ms(self, elapsed_ms: int) -> int:
        """Return the wait from a device's return, `elapsed_ms` after the target was lost."""
        race = self.race
        if race is None:
            return max(self.rejoin_ms, self.usual_ms)
        longest_ms = max(race.own_ms, race.other_ms) + race.priority_ms
        lead_ms = max(LEAD_MS_MIN, abs(race.own_ms - race.other_ms), race.priority_ms)
        is_second = (race.own_ms, race.has_higher_id) > (race.other_ms, not race.has_higher_id)
        turns = 1 if is_second else 0
        if race.has_priority_delay:
            turns += 3  # The other node may take a turn, and its gap may be twice as long as ours.
        if race.priority_ms and self._covers_rejoin(longest_ms):
            longest_ms += abs(race.own_ms - race.other_ms) + race.priority_ms  # The longest grace.
        first_ms = max(self.rejoin_ms, longest_ms + lead_ms)
        return first_ms + turns * (_gap_ms(race, elapsed_ms) + lead_ms)

    def _covers_rejoin(self, wait_ms: int) -> bool:
        """Say whether a target that is alive rejoins within this wait after a late answer."""
        return wait_ms + PROMPT_MS >= self.rejoin_ms


def _gap_ms(race: Race, elapsed_ms: int) -> int:
    """Return how much later than this node the other one can get its first answer.

    An agent that doubles its waits does not wait for longer than it has been trying.
    """
    return min(race.question_ms, elapsed_ms) + SKEW_MS


def rejoin_ms(token_ms: int) -> int:
    """Return how long a node that is alive needs to rejoin after the network has returned."""
    return max(REJOIN_MS_MIN, 2 * token_ms + 2000)


def backoff_ms(failures: int) -> int:
    """Return the wait after this many failed attempts in one incident: it doubles with each."""
    return min(BACKOFF_MS_MAX, BACKOFF_MS << min(failures - 1, 10)) if failures else 0


def default_delay_ms(higher: Levels, lower: Levels, higher_node: NodeName) -> int:
    """Return what the higher of two nodes waits; `higher` and `lower` are the levels they use.

    It does not wait if the administrator has chosen its delay, or has made the lower node wait:
    that would use up the lead.
    """
    own = _up_to_first_acting(higher)
    has_own_delay = any(each.has_delay or agent_delay_ms(each) for each in own)
    if has_own_delay or racing_delay_ms((_up_to_first_acting(lower),), higher_node, 0):
        return 0
    is_bmc = any(each.agent_type in IPMI_AGENTS for each in own)
    return TWO_NODE_BMC_DELAY_MS if is_bmc else TWO_NODE_DELAY_MS


def priority_delay_ms(configured_ms: int, default_ms: int) -> int:
    """Return `priority-fencing-delay`, raised so that the default delay does not use it up."""
    return max(configured_ms, 2 * default_ms) if configured_ms > 0 else 0


def _up_to_first_acting(levels: Levels) -> tuple[FenceDevice, ...]:
    """Return the first device that acts on the target, after the observers that precede it."""
    devices = tuple(device for level in levels for device in level)
    first = next((i for i, each in enumerate(devices) if not each.only_observes), len(devices))
    return devices[: first + 1]


def agent_delay_ms(device: FenceDevice) -> int:
    """Return how long an agent would sleep before it switches: its parameter `delay`."""
    seconds = dict(device.parameters).get("delay", "")
    is_valid = seconds.isdecimal() and len(seconds) < 6 and not is_fence_plugin(device.agent_type)
    return 1000 * int(seconds) if is_valid else 0


def racing_delay_ms(levels: Levels, target: NodeName, rank: int) -> int:
    """Return the configured delays of one of two nodes; `rank` is 1 for the higher id."""
    devices = (device for level in levels for device in _up_to_first_acting((level,)))
    return sum(each.delay_ms(target, rank, 2) + agent_delay_ms(each) for each in devices)
