"""Probe the network before a stateless address starts, and hold the start until it is free.

A start that is waiting calls `admits` whenever the inbox is empty. Each address has these states:

    unknown --a start is waiting--> probing --no obstacle--> free --the start begins--> unknown
    free --the result is older than FRESH_MS--> probing
    probing --an obstacle--> blocked --a pause, and the start is still waiting--> probing
    blocked --two pauses, and nothing asks--> unknown

With a rival, silence alone proves nothing, because this node may be the one that is cut off. So the
probe also tests this node's network.

After a successful probe, the node *claims* the address: it keeps sending requests until the agent
has added it. Another node's probe sees them and gives way, so two probes never both succeed.
"""

from dataclasses import dataclass
from functools import partial

from paceline.model.address_probe import AddressProbe, Obstacle
from paceline.model.health.node_report import interface_of
from paceline.model.identifiers import NodeName
from paceline.model.plan import PlannedAction
from paceline.replica.effects import ClaimAddress, ProbeAddress
from paceline.replica.events import AddressProbed
from paceline.replica.identity import Identity
from paceline.replica.log.apply_activations import is_lost, is_reachable
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.stateless.unheard import UnheardAddresses

FRESH_MS = 300
"""How long a probe's result is valid. This is less than `CLAIM_MS`, for which a successful probe
keeps sending requests by itself, so that the claim has no gap.
"""
PAUSE_MS, PAUSE_MS_PER_RANK = 400, 300
"""The pause after an obstacle. It differs between nodes, so that two nodes whose probes have
collided do not collide again.
"""


@dataclass(slots=True, kw_only=True)
class _ProbeState:
    """The latest probe of one address.

    `answer` is None while the probe runs, and arrived at `answered_ms`. `blocked_since_ms` is when
    an unbroken series of obstacles began. A success clears it, and so does a change of `has_rival`.
    """

    probe: AddressProbe
    answer: AddressProbed | None = None
    answered_ms: int = 0
    blocked_since_ms: int | None = None


class AddressGuard:
    """The probes of this member, and the decision whether an address may start."""

    def __init__(self, identity: Identity, log: Log, outlet: Outlet) -> None:
        """Start with no probes."""
        self._identity, self._log, self._state = identity, log, log.state
        self._outlet = outlet
        self._probe_states: dict[str, _ProbeState] = {}
        self._probes = 0
        self.unheard = UnheardAddresses(identity.node, log, outlet)

    def admits(self, start: PlannedAction, *, has_rival: bool) -> bool:
        """Return whether the start may begin now, and begin a probe if one is needed.

        After True, the caller must begin the start, because the address is now claimed. After
        False, a probe or a timer is pending, so the caller will get another chance to ask.
        """
        address = start.probed_address
        question = self._probe_states.get(address)
        if question is not None and question.answer is None:
            return False
        if question is not None and question.answer is not None:
            age_ms = self._outlet.now_ms - question.answered_ms
            is_enough = question.probe.has_rival or not has_rival
            if not question.answer.obstacle and is_enough and age_ms <= FRESH_MS:
                del self._probe_states[address]
                self._outlet.emit(ClaimAddress(address=address, lasts_ms=2 * start.timeout_ms))
                if has_rival and not question.answer.is_heard:
                    self.unheard.add(start.resource, question.probe)
                else:
                    self.unheard.discard(start.resource)
                return True
            if question.answer.obstacle and age_ms < self._pause_ms():
                return False
        probe = self._new_probe(start, address, has_rival=has_rival)
        is_repeated = question is not None and question.probe.has_rival == has_rival
        since_ms = question.blocked_since_ms if question is not None and is_repeated else None
        self._probe_states[address] = _ProbeState(probe=probe, blocked_since_ms=since_ms)
        self._outlet.emit(ProbeAddress(probe=probe))
        return False

    def stop_begins(self, stop: PlannedAction) -> None:
        """If a stateless address stops here while another reachable node holds it, mark it.

        This node may have lost the clients' network, so the address must not return until a host
        has answered it (`unheard`).
        """
        if stop.resource not in self._log.plans.limits.stateless:
            return
        address = dict(stop.parameters).get("ip")
        if address and any(
            is_reachable(self._state, x) for x in self._other_holders(stop.resource)
        ):
            probe = self._new_probe(stop, address, has_rival=True)
            self.unheard.add(stop.resource, probe, has_given_way=True)

    def _new_probe(self, action: PlannedAction, address: str, *, has_rival: bool) -> AddressProbe:
        self._probes += 1
        interface = interface_of(dict(action.parameters).get("nic", ""))
        return AddressProbe(
            number=self._probes, address=address, has_rival=has_rival, interface=interface
        )

    def start_ended(self, start: PlannedAction) -> None:
        """End the claim. The address now answers for itself, or its start has failed."""
        self._outlet.emit(ClaimAddress(address=start.probed_address, lasts_ms=0))

    def has_rival(self, resource: str) -> bool:
        """Return whether another node may hold the address.

        That is so if one has an activation record for it, or could have taken it unnoticed: a node
        is lost or has never been seen, or this member is not in a view with quorum.
        """
        view, rows = self._log.view, self._state.nodes.values()
        if view is None or not view.is_quorate or any(x.presence is Presence.UNSEEN for x in rows):
            return True
        return bool(self._other_holders(resource)) or bool(self._lost_nodes())

    def find_lasting_obstacle(self, start: PlannedAction) -> str:
        """Return why a start must fail, or "" if it may keep waiting.

        It fails if an obstacle has lasted for its whole timeout and there is no rival, so that a
        host outside the cluster probably has the address. With a rival, it waits indefinitely.
        """
        address = start.probed_address
        question = self._probe_states.get(address)
        if question is None or question.answer is None or question.blocked_since_ms is None:
            return ""
        blocked_ms = self._outlet.now_ms - question.blocked_since_ms
        if question.probe.has_rival or blocked_ms < start.timeout_ms:
            return ""
        del self._probe_states[address]
        return _describe(address, question.answer)

    def probed(self, event: AddressProbed) -> None:
        """Record a probe's result. At an obstacle, log the first one and start the pause."""
        self.unheard.probed(event)
        question = self._probe_states.get(event.probe.address)
        if question is None or question.probe != event.probe:
            return
        address, now_ms = event.probe.address, self._outlet.now_ms
        question.answer, question.answered_ms = event, now_ms
        if event.obstacle is Obstacle.NONE:
            question.blocked_since_ms = None
            return
        if question.blocked_since_ms is None:
            question.blocked_since_ms = now_ms
            self._outlet.note("notice", "address-not-free", _describe(address, event))
        timer = Timer(name=f"probe {address}", owner=partial(self._end_pause, address, event))
        self._outlet.set_timer(timer, self._pause_ms())

    def _end_pause(self, address: str, answer: AddressProbed) -> None:
        """Set a timer to forget the obstacle. A start that still waits will probe again first."""
        timer = Timer(name=f"probe {address}", owner=partial(self._forget, address, answer))
        self._outlet.set_timer(timer, self._pause_ms())

    def _forget(self, address: str, answer: AddressProbed) -> None:
        if address in self._probe_states and self._probe_states[address].answer is answer:
            del self._probe_states[address]

    def _pause_ms(self) -> int:
        rank = sum(row.node_id < self._identity.node_id for row in self._state.nodes.values())
        return PAUSE_MS + rank * PAUSE_MS_PER_RANK

    def _other_holders(self, resource: str) -> tuple[NodeName, ...]:
        records = self._state.activations.get(resource) or ()
        return tuple(sorted(each.node for each in records if each.node != self._identity.node))

    def _lost_nodes(self) -> tuple[NodeName, ...]:
        return tuple(name for name, _ in self._state.nodes.items() if is_lost(self._state, name))


def _describe(address: str, answer: AddressProbed) -> str:
    hardware = f" ({answer.hardware})" if answer.hardware else ""
    return f"{address} cannot start here: {answer.obstacle}{hardware}"
