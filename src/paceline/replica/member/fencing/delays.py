"""How long a member waits before it fences, and why one of two nodes survives (ADR 23).

Two nodes that lose contact both have quorum, and both fence. A command that a device has received
takes effect whatever becomes of its sender. So one node survives only if its command takes effect
before the other sends one. The delays give one node that lead, which we assume to be longer than a
device needs to act. Each node computes the other's delays from the configuration.

1. A delay is no lead while the devices are unreachable: both agents retry, and both commands arrive
   together. So the delay counts from a device's answer to a question, however long that took.
   The leader begins without a question, so its lead grows with the slowness of the devices.
2. A node without the clients' network gives way: it lets the other's delay and the lead pass.
   So does one that has just stalled, and has thus probably caused the loss itself.
3. A node gives way after an outage too, because the other may not have noticed that, or may rejoin.
   An outage is a failed test of the network, or questions that fail for longer than the delays.
4. If both have noticed it, their agents can get through a whole gap between two retries apart.
   So the node that is to lose adds that gap.
5. A device that answers no question still gets the command. The nodes take turns at that, and a
   turn is longer than a command. From the second turn on, a node with an answer waits one more gap.
6. Such a command would arrive just when an outage ends, and hit a node that is about to rejoin.
   So a node takes no turn until its test of the network has passed for as long as a turn.

An outage that neither node notices can use up the lead. The ADR has the cases.
"""

from msgspec import Struct

from paceline.cib.fencing.agents import Levels
from paceline.cib.fencing.devices import FenceDevice
from paceline.model.client_network import VirtualAddress
from paceline.model.identifiers import NodeName
from paceline.model.values.agent_name import is_fence_plugin
from paceline.replica.member.fencing.steps import IPMI_AGENTS

TWO_NODE_DELAY_MS = 1000
"""What the node with the higher id waits if no delay is configured."""
TWO_NODE_BMC_DELAY_MS = 3000
"""The same with a BMC, which may cut the power two seconds after it has acknowledged a command."""
LEAD_MS_MIN = 5000
"""The least lead that a node leaves when it gives way, when a few more seconds matter little."""
REJOIN_MS_MIN = 5000
"""Corosync merges partitions within two tokens of a repair. Switch ports also return one by one."""
PRIORITY_PLACES = 3
"""The gaps that `priority-fencing-delay` adds. The other node cannot know that this one has it, so
it may add one gap too, which can be twice as long as ours."""
BUSY_PAUSE_MS = 500
"""The pause after a failed question while the other node may hold the device's only session."""
OUTAGE_PAUSE_MS = 5000
"""The pause after a failed question during an outage."""
TURN_START_MS = 7000
"""A command must start so early in its turn. That covers a pause and a test of the network."""
TURN_MARGIN_MS = 10_000
"""A turn is this much longer than a command, which may start late and take a moment to act."""
BACKOFF_MS = 1000
BACKOFF_MS_MAX = 60_000


class Race(Struct, frozen=True, gc=False, kw_only=True):
    """What decides between two nodes that may be fencing each other.

    `own_ms` and `other_ms` are their delays without `priority-fencing-delay`, which is
    `priority_ms`. `default_ms` is the part of this node's delays that nobody has configured.
    """

    own_ms: int
    other_ms: int
    priority_ms: int
    has_priority_delay: bool
    has_higher_id: bool
    default_ms: int = 0

    @property
    def is_second(self) -> bool:
        """Whether this node comes second, apart from priorities. Exactly one of the two does."""
        return (self.own_ms, self.has_higher_id) > (self.other_ms, not self.has_higher_id)


class Delays(Struct, frozen=True, gc=False, kw_only=True):
    """The waits of one attempt. An `age_ms` counts from the loss of the target.

    `usual_ms` applies if nothing has failed. `timeout_ms` is how long an agent of either node may
    retry, and `patience_ms` is how long a failed question is repeated in place of a backoff.
    `addresses` are the virtual IPs, whose networks the winner of a race should have.
    """

    usual_ms: int
    timeout_ms: int
    patience_ms: int = 0
    rejoin_ms: int = REJOIN_MS_MIN
    race: Race | None = None
    addresses: tuple[VirtualAddress, ...] = ()

    @property
    def place(self) -> int:
        """How many gaps this node adds; 0 for the leader."""
        if self.race is None:
            return 0
        for_priority = PRIORITY_PLACES if self.race.has_priority_delay else 0
        return for_priority + (1 if self.race.is_second else 0)

    @property
    def longest_ms(self) -> int:
        """The longest usual delay that either node can have."""
        race = self.race
        return 0 if race is None else max(race.own_ms, race.other_ms) + race.priority_ms

    @property
    def give_way_ms(self) -> int:
        """The time in which a target that is alive has rejoined, or has fenced this node."""
        race = self.race
        if race is None:
            return self.rejoin_ms
        lead_ms = max(LEAD_MS_MIN, abs(race.own_ms - race.other_ms), race.priority_ms)
        return max(self.rejoin_ms, self.longest_ms + lead_ms)

    @property
    def trial_ms(self) -> int:
        """The age at which an agent that refuses all questions at once gets the command.

        It may be able to do nothing but fence. Otherwise the command fails at once too.
        """
        return self.usual_ms + (self.give_way_ms if self.place else 0)

    def after_answer_ms(
        self,
        *,
        age_ms: int,
        asking_ms: int,
        call_ms: int,
        has_device_outage: bool,
        was_cut_off: bool,
        is_cut_off: bool,
    ) -> int:
        """Return the wait after an answer that took `call_ms`, or `asking_ms` with all failures."""
        if not has_device_outage and not was_cut_off:
            return self.usual_ms
        if self.race is None:
            return max(self.usual_ms, self.rejoin_ms)
        if is_cut_off and not has_device_outage:
            return self.usual_ms + call_ms  # It gave way before it asked, but not for a slow call.
        # An agent that doubles its waits has no gap of more than half its timeout.
        gap_ms = self.timeout_ms // 2 + OUTAGE_PAUSE_MS
        wait_ms = self.usual_ms + self.give_way_ms
        wait_ms += self.place * (min(gap_ms, 2 * asking_ms) + call_ms)
        if is_cut_off:
            # The other node may be in the last place, get its answer late, and have a slow call.
            last_place = 1 + (PRIORITY_PLACES if self.race.priority_ms else 0)
            wait_ms += self.give_way_ms + (last_place + 2) * gap_ms
        if age_ms + wait_ms >= self.round_ms - TURN_MARGIN_MS:
            wait_ms += gap_ms
        return wait_ms

    def next_turn_ms(self, age_ms: int, *, used_ms: int, failed_test_ms: int | None) -> int:
        """Return the age from which a device may get the command without having answered.

        That is the start of this node's next turn after `used_ms`. It may just have passed.
        `failed_test_ms` is the age until which the test of the network has failed, if it ever has.
        """
        start_ms = self._turn_ms if self.race is None else TURN_START_MS
        barred_ms = max(used_ms, self.usual_ms)
        if failed_test_ms is not None:
            barred_ms = max(barred_ms, failed_test_ms + self._turn_ms)
        turn = max(age_ms - start_ms, barred_ms) // self._turn_ms + 1
        if self.race is not None and self.race.is_second != (turn % 2 == 0):
            turn += 1
        return turn * self._turn_ms

    @property
    def round_ms(self) -> int:
        """The time in which each of two nodes has one turn."""
        return 2 * self._turn_ms

    @property
    def _turn_ms(self) -> int:
        return self.timeout_ms + TURN_MARGIN_MS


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
