"""Compute how long a member waits before it fences, so that one of two nodes survives (ADR 23).

Two nodes that lose contact both keep quorum, and each fences the other. A command that a device has
received takes effect even if its sender is switched off. So a node survives only if its command
takes effect before the other node sends one. The delays give one node, the leader, that lead. It
must be longer than a device needs to act: `LEAD_MS`, unless a delay is configured. The nodes cannot
talk, so each computes the other's delays from the configuration.

An agent retries internally while its device is unreachable. A *gap* is the time between two of
those retries.

1. A fixed delay gives no lead while the devices are unreachable: both agents retry, and both
   commands arrive when the network returns. So the delay counts from the moment when a device
   answers a query. A leader without a delay sends no query, so slow devices increase its lead.
2. A node that has lost the clients' network gives way: it waits for the other node's delay plus a
   lead. So does a node that has just stalled, because it has probably caused the loss itself.
3. A node also gives way after an outage, because the other node may not have noticed the outage, or
   may be about to rejoin. An outage is a failed network test, or queries that fail for longer than
   the delays.
4. If both nodes have noticed an outage, one's agent can get through a whole gap later than the
   other's. So the node that is to lose waits for one more gap.
5. A device that answers no query may still be able to fence, so it gets the command anyway. For
   that, the time since the loss is divided into turns, which alternate between the nodes and are
   longer than a command's timeout. After an outage, a node that does have an answer adds another
   gap if its wait ends near or after the start of the second turn. The other node's unanswered
   command may be retrying by then, and can need a whole gap to arrive.
6. A command that is sent into an outage would arrive just when the outage ends, and hit a node that
   is about to rejoin. So after a failed network test, a node takes no turn until the test has
   passed for the length of a turn.
7. No test shows an outage on the way to a device behind a router. Its only sign is a slow answer,
   and the leader's command may then arrive a gap later. So the node that is to lose waits for the
   longest gap that can follow its own query. It also does if that query fails and the level is
   skipped, because the leader tries its command there twice.

The ADR lists the cases in which the lead can still be lost.
"""

import re

from msgspec import Struct

from paceline.cib.fencing.agents import Levels
from paceline.cib.fencing.devices import FenceDevice
from paceline.model.client_network import VirtualAddress
from paceline.model.identifiers import NodeName
from paceline.model.values.agent_name import is_fence_plugin

DEVICE_MS_MAX = 10_000
"""A device that nobody has measured is assumed to act within this time."""
DETECTION_SKEW_MS = 2000
"""The two sides of a partition do not notice it at the same moment."""
LEAD_MS = DEVICE_MS_MAX + DETECTION_SKEW_MS
"""The lead that wins a race with such a device."""
GAP_GROWTH_MS = 1000
"""A gap is at most this much longer than all earlier ones together.

TCP doubles its gaps from one second, and ipmitool adds a second to each.
"""
LEAD_MS_MIN = 5000
"""The smallest lead that a node grants when it gives way. A few more seconds matter little then."""
REJOIN_MS_MIN = 5000
"""The shortest wait for a node to rejoin after the network has returned.

Corosync merges partitions within two token timeouts, but switch ports may come up one by one.
"""
PRIORITY_PLACES = 3
"""How many gaps a node adds if `priority-fencing-delay` applies to it.

The other node cannot know that it applies, and may add one gap itself. That gap can be twice as
long as ours, so three of ours are needed to stay behind it.
"""
BUSY_PAUSE_MS = 500
"""The pause after a failed query, while the other node may be using the device's only session."""
OUTAGE_PAUSE_MS = 5000
"""The pause after a failed query during an outage."""
TURN_START_MS = 7000
"""In a race, a command must start within this time from the start of its turn.

That leaves room for one pause and one network test.
"""
TURN_MARGIN_MS = 10_000
"""A turn exceeds the command's timeout by this much, for a late start and the device's action."""
BACKOFF_MS = 1000
BACKOFF_MS_MAX = 60_000
"""The wait between failed attempts doubles from `BACKOFF_MS`. This limit keeps retries frequent
enough that a repaired device is soon used.
"""
_GUESS_OF_INIT = re.compile(r"[^;]+:(5|10)s")
"""The `pcmk_delay_base` that `init` stored up to 0.7.0 for a device that it had not measured."""


class Race(Struct, frozen=True, gc=False, kw_only=True):
    """The facts that decide which of two nodes fences first.

    - `own_ms` and `other_ms` are the delays of this node and the other, without
      `priority-fencing-delay`.
    - `priority_ms` is that property, and `has_priority_delay` says whether it applies to this node.
    - `has_higher_id` breaks a tie between equal delays.
    - `default_ms` is the part of this node's delay that Paceline adds without being configured to.
    """

    own_ms: int
    other_ms: int
    priority_ms: int
    has_priority_delay: bool
    has_higher_id: bool
    default_ms: int = 0

    @property
    def is_second(self) -> bool:
        """Whether this node comes second, ignoring priorities. That is true on exactly one node."""
        return (self.own_ms, self.has_higher_id) > (self.other_ms, not self.has_higher_id)


class Delays(Struct, frozen=True, gc=False, kw_only=True):
    """The inputs for the waits of one attempt. An `age_ms` is the time since the incident began.

    - `usual_ms` is this node's delay if nothing has failed.
    - `timeout_ms` is how long an agent of either node may keep retrying.
    - `patience_ms` is how long the last level's failed query is repeated, instead of a backoff.
    - `rejoin_ms` is how long a live node needs to rejoin after an outage.
    - `race` is None unless there are two nodes and the other may be fencing too.
    - `ignores_quorum`: this node fences also if it is the one that is cut off.
    - `addresses` are the active virtual IPs. The winner of a race should be on their networks.
    """

    usual_ms: int
    timeout_ms: int
    patience_ms: int = 0
    rejoin_ms: int = REJOIN_MS_MIN
    race: Race | None = None
    ignores_quorum: bool = False
    addresses: tuple[VirtualAddress, ...] = ()

    @property
    def place(self) -> int:
        """How many gaps this node adds to its wait after an outage; 0 for the leader."""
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
        """The time within which a live target has either rejoined or fenced this node."""
        race = self.race
        if race is None:
            return self.rejoin_ms
        lead_ms = max(LEAD_MS_MIN, abs(race.own_ms - race.other_ms), race.priority_ms)
        return max(self.rejoin_ms, self.longest_ms + lead_ms)

    @property
    def trial_ms(self) -> int:
        """The age at which an agent that immediately rejects all queries gets the command.

        Such an agent may support nothing but fencing. If it is broken instead, the command fails
        immediately too, and does no harm.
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
        """Return how long to wait between the devices' answer and the command (rules 1 to 5, 7).

        `call_ms` is how long the successful query took, and `asking_ms` includes the failed ones
        before it. `was_cut_off` means that this node has stalled or lost the clients' network at
        some time in the incident. `is_cut_off` means that it has stalled or still lacks that
        network.
        """
        if not has_device_outage and not was_cut_off:
            # With priorities the leader asks too, and may have got its answer while ours failed.
            has_asking_leader = self.place >= PRIORITY_PLACES
            behind_ms = self._next_gap_ms(asking_ms) if has_asking_leader else 0
            return max(self.after_query_ms(call_ms), self.usual_ms + behind_ms)
        if self.race is None:
            return max(self.usual_ms, self.rejoin_ms)
        last_place = 1 + (PRIORITY_PLACES if self.race.priority_ms else 0)
        if is_cut_off and not has_device_outage:
            # This node gave way before its query. That did not allow for a slow device, or for
            # what the other node adds after its own query, which may take twice as long.
            return self.usual_ms + call_ms + 2 * last_place * self._next_gap_ms(call_ms)
        # If an agent doubles the wait between retries, no gap exceeds half of its timeout.
        gap_ms = self.timeout_ms // 2 + OUTAGE_PAUSE_MS
        wait_ms = self.usual_ms + self.give_way_ms
        wait_ms += self.place * (min(gap_ms, 2 * asking_ms) + call_ms)
        if is_cut_off:
            # The other node may be in the last place, get its answer late, and have a slow call.
            wait_ms += self.give_way_ms + (last_place + 2) * gap_ms
        if age_ms + wait_ms >= self.round_ms - TURN_MARGIN_MS:
            wait_ms += gap_ms
        return wait_ms

    def after_query_ms(self, call_ms: int) -> int:
        """Return the usual delay, plus the time until the leader's next try (rule 7)."""
        return self.usual_ms + self.place * self._next_gap_ms(call_ms)

    def _next_gap_ms(self, call_ms: int) -> int:
        """The next try comes within the command's timeout. If none does, the leader gives way."""
        return max(0, min(call_ms + min(call_ms, GAP_GROWTH_MS), self.timeout_ms - call_ms))

    def next_turn_ms(self, age_ms: int, *, used_ms: int, failed_test_ms: int | None) -> int:
        """Return the age from which a device that has not answered may get the command.

        That is the start of this node's next turn (rules 5 and 6). It is in the past if that turn
        has begun and a command may still start in it. The node that `is_second` has the even turns
        from 2, and the other the odd ones; priorities do not change that. Without a race, every
        turn from 1 is this node's.

        `used_ms` is the age of the last such command, so that no turn is used twice.
        `failed_test_ms` is the age until which the network test has failed, or None if it never
        has.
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


def default_delay_ms(own: Levels, theirs: Levels, me: NodeName, other: NodeName, rank: int) -> int:
    """Return the delay that one of two nodes adds to its configured ones, to be `LEAD_MS` behind.

    `own` and `theirs` are the levels with which each node fences the other, and `rank` is 1 for the
    higher id. That node waits if the configured delays give neither a lead. A lead that somebody
    has chosen or measured is kept. One that `init` has guessed is lengthened, and so is that of
    `pcmk_delay_max` alone, which only asks for some random delay.
    """

    def behind_ms(ours: Levels, others: Levels) -> int:
        return racing_delay_ms(ours, other, rank) - racing_delay_ms(others, me, 1 - rank)

    first = _up_to_first_acting(own)
    first_ms = behind_ms((first,), (_up_to_first_acting(theirs),))
    is_guessed = first_ms > 0 and any(has_guessed_delay(x) or _has_random_delay(x) for x in first)
    if not is_guessed and (first_ms or not rank):
        return 0
    return max(0, LEAD_MS - min(first_ms, behind_ms(own, theirs)))


def has_guessed_delay(device: FenceDevice) -> bool:
    """Return whether the device has the name and the delay that an earlier `init` gave it."""
    delay = device.find_special("pcmk_delay_base") or ""
    return device.id.startswith("fence-") and _GUESS_OF_INIT.fullmatch(delay) is not None


def _has_random_delay(device: FenceDevice) -> bool:
    return bool(device.find_special("pcmk_delay_max")) and not device.find_special(
        "pcmk_delay_base"
    )


def priority_delay_ms(configured_ms: int, lead_ms: int) -> int:
    """Return `priority-fencing-delay`, raised so that it cannot cancel out the usual lead."""
    needed_ms = min(lead_ms, LEAD_MS)
    is_too_close = configured_ms > 0 and abs(configured_ms - lead_ms) < needed_ms
    return lead_ms + needed_ms if is_too_close else max(0, configured_ms)


def _up_to_first_acting(levels: Levels) -> tuple[FenceDevice, ...]:
    """Return the devices up to and including the first one that does more than observe."""
    devices = tuple(device for level in levels for device in level)
    first = next((i for i, each in enumerate(devices) if not each.only_observes), len(devices))
    return devices[: first + 1]


def agent_delay_ms(device: FenceDevice) -> int:
    """Return how long the agent itself would sleep before it acts: its parameter `delay`."""
    seconds = dict(device.parameters).get("delay", "")
    is_valid = seconds.isdecimal() and len(seconds) < 6 and not is_fence_plugin(device.agent_type)
    return 1000 * int(seconds) if is_valid else 0


def racing_delay_ms(levels: Levels, target: NodeName, rank: int) -> int:
    """Return the total configured delay of one of two nodes; `rank` is 1 for the higher id."""
    devices = (device for level in levels for device in _up_to_first_acting((level,)))
    return sum(each.delay_ms(target, rank, 2) + agent_delay_ms(each) for each in devices)
