"""Announce this node's virtual IPs repeatedly, so that no router keeps another node's MAC (ADR 26).

An address is announced several times when it starts or its situation changes, and at a long
interval after that. Only a node that is going to keep the address announces it. Otherwise it would
draw the clients away from the new holder.

An announcement is lost while the network is down, or while a switch port does not forward yet. So
announcements come with a test of the interface's carrier and gateway. Each interface has these
states:

    idle    --an announcement--> testing
    testing --connected--------> idle
    testing --not connected----> lost, and tested again every RETEST_MS
    lost    --connected: its addresses count as new, and are announced again--> idle
"""

from dataclasses import dataclass, field
from functools import lru_cache, partial

import msgspec

from paceline.model.activation import Activation
from paceline.model.client_network import VirtualAddress, find_virtual_address
from paceline.model.health.node_report import REPORT_ATTRIBUTE, NodeReport
from paceline.model.identifiers import NodeName, base_name
from paceline.replica.effects import AnnounceAddress, ProbeNetwork
from paceline.replica.events import NetworkProbed
from paceline.replica.log.apply_activations import is_lost, is_reachable
from paceline.replica.log.log import Log
from paceline.replica.member.operations.own_activations import OwnActivations
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.stateless.pair import is_pair

REPEATS_MS = (200, 800, 1_000)
"""The pauses before a new address's announcement is repeated. The first announcement can be lost,
or be overtaken by the last ones of the previous holder."""
REFRESH_MS = 20_000
"""The interval after that. It repairs what no test can see, such as an outage near some clients."""
RETEST_MS = 500
"""The pause between two tests of an interface that has lost its network."""
REJOIN_MS = 6_000
"""Without quorum or while other nodes are lost, an address is not announced for this long after a
failed test. This node was probably the one that was cut off. The others may have the address by
now, and drawing the clients back would break their connections."""
GAP_MS = 150
"""The least time between two announcements. A switch with ARP inspection allows 15 a second."""
QUEUE_MAX = 15
"""If more announcements are due, they are made together. So many addresses need a higher limit on
the switch anyway, because their agents announce them together when they start."""
TEST_PREFIX = "announce/"
"""The id of a test is this prefix and the interface. The replica routes the result by it."""


@dataclass(slots=True, kw_only=True)
class _Held:
    """An address that is active on this node and is going to stay here."""

    address: VirtualAddress
    situation: tuple[object, ...]
    """What may have misdirected the clients. If it changes, the address counts as new."""
    due_ms: int
    """When it is announced next. Set by `_announce`, and postponed by `REJOIN_MS`."""
    repeats_ms: list[int] = field(default_factory=lambda: list(REPEATS_MS))
    """The short pauses that are left. Each announcement uses one up."""
    is_settled: bool = False
    """All repeats are done, so the next announcement is only a refresh."""


class Announcer:
    """Schedules the announcements of this node's addresses, and the tests of their networks."""

    def __init__(
        self,
        node: NodeName,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        own: OwnActivations,
    ) -> None:
        """Begin with no address, so that those of an earlier daemon count as new."""
        self._node, self._log, self._state = node, log, log.state
        self._outlet, self._settings, self._own = outlet, settings, own
        self._held: dict[str, _Held] = {}
        """By resource. Rebuilt by `announce_if_due`, which keeps the unchanged ones."""
        self._testing: set[str] = set()
        """The interfaces on which an announcement starts no test. Added by `_test`, and removed 2 s
        after a test has passed, or when the interface has no address left."""
        self._lost_interfaces: set[str] = set()
        """Added by a failed test. Removed by a test that passes, or when no address is left there.
        """
        self._lost_ms: dict[str, int] = {}
        """When a test of each interface last failed. Never cleared."""
        self._position: int | None = None
        """The log position at which `_held` was built. `_request_update` clears it."""
        self._gap_timer = Timer(name="announcement gap", owner=lambda: None)
        self._next_timer = Timer(name="announce addresses", owner=self._request_update)

    def announce_if_due(self, *, is_quorate: bool) -> None:
        """Update the addresses, and make the most urgent announcement that is due.

        The replica calls this when no event is queued and the member is not barred. It does nothing
        unless the log has moved, a timer has fired, or a network has returned.
        """
        position, now_ms = self._state.core.value.position, self._outlet.now_ms
        if position == self._position or self._outlet.has_timer(self._gap_timer):
            return
        own = self._own.addresses()
        stateless = self._log.plans.limits.stateless
        kinds = {each.resource in stateless for each in own}
        kept = {x for x in kinds if self._may_keep(is_stateless=x, is_quorate=is_quorate)}
        records = [each for each in own if (each.resource in stateless) in kept]
        if own and not records:
            self._held = {}
            return
        self._position, self._held = position, self._find_held(records) if records else {}
        if not self._held:
            return
        for held in self._held.values() if self._lost_nodes() or not is_quorate else ():
            if (lost_ms := self._lost_ms.get(held.address.interface)) is not None:
                held.due_ms = max(held.due_ms, lost_ms + REJOIN_MS)
        due = [each for each in self._held.values() if each.due_ms <= now_ms]
        due.sort(key=lambda x: (-len(x.repeats_ms), x.due_ms, x.address.ip))
        for held in due if len(due) > QUEUE_MAX else due[:1]:
            self._announce(held)
        if len(due) > QUEUE_MAX:
            self._align_refreshes(now_ms)
        next_ms = min(each.due_ms for each in self._held.values())
        self._outlet.set_timer(self._next_timer, max(next_ms - now_ms, GAP_MS))
        self._outlet.set_timer(self._gap_timer, GAP_MS)

    def tested(self, event: NetworkProbed) -> None:
        """Take the result of a test. The addresses of a network that has returned count as new."""
        interface = event.operation_id.removeprefix(TEST_PREFIX)
        if event.connection.is_lost:
            self._lost_interfaces.add(interface)
            self._lost_ms[interface] = self._outlet.now_ms
            timer = Timer(name=event.operation_id, owner=partial(self._test, interface))
            self._outlet.set_timer(timer, RETEST_MS)
            return
        if interface in self._lost_interfaces:
            self._lost_interfaces.remove(interface)
            self._held = {k: x for k, x in self._held.items() if x.address.interface != interface}
            self._request_update()
        timer = Timer(name=event.operation_id, owner=partial(self._testing.discard, interface))
        self._outlet.set_timer(timer, sum(REPEATS_MS))

    def _request_update(self) -> None:
        self._position = None

    def _may_keep(self, *, is_stateless: bool, is_quorate: bool) -> bool:
        """Return whether this node is going to keep its stateless addresses, or its other ones.

        It does not keep them if it has no view, if the plan fences it, or if `no-quorum-policy`
        will stop them. Nor can it count on its other addresses while a lost node may have fenced
        it.
        """
        view, run = self._log.view, self._log.plans.run
        if view is None or (run is not None and self._node in run.fence_targets):
            return False
        settings, has_quorum = self._settings.read(), view.is_quorate and is_quorate
        is_in_pair = is_pair(view, settings)
        if is_stateless:
            has_quorum |= is_in_pair
        elif (is_in_pair or not has_quorum) and settings.is_fencing_on and self._lost_nodes():
            return False  # They may have fenced this node off its disks, and taken the address.
        return has_quorum or settings.no_quorum_policy in ("ignore", "freeze")

    def _lost_nodes(self) -> tuple[NodeName, ...]:
        return tuple(name for name, _ in self._state.nodes.items() if is_lost(self._state, name))

    def _find_held(self, records: list[Activation]) -> dict[str, _Held]:
        """Return the addresses to announce.

        Left out are those that are starting or are to be stopped here, and those that another
        reachable node has and is not going to stop.

        Another node may have drawn the clients away, and died before the log learned of it. So the
        situation includes the view and the lost nodes.
        """
        state, view, found = self._state, self._log.view, {}
        shared = (
            view.id if view else "",
            self._lost_nodes(),
            _dead_interfaces(
                dict(state.private_attributes.get(self._node) or ()).get(REPORT_ATTRIBUTE)
            ),
        )
        tasks = self._find_unfinished()
        changing = {
            x for x, node, task in tasks if node == self._node and task in ("start", "stop")
        }
        for record in records:
            parameters, name = dict(record.parameters or ()), record.resource
            address = find_virtual_address(record.agent.agent_type, parameters)
            if address is None or name in changing or parameters.get("arp_count_refresh") == "0":
                continue
            if name != base_name(name):  # The instances of a unique clone share a multicast MAC.
                continue
            others = {x.node for x in state.activations.get(name) or ()} - {self._node}
            if any(is_reachable(state, x) and (name, x, "stop") not in tasks for x in others):
                continue
            known, situation = self._held.get(name), (shared, address, others)
            if known is None or known.situation != situation:
                known = _Held(address=address, situation=situation, due_ms=self._outlet.now_ms)
            found[str(name)] = known
        return found

    def _find_unfinished(self) -> set[tuple[str, str, str]]:
        """Return (resource, node, task) of each action that is in flight or still planned."""
        run = self._log.plans.run
        in_flight = (each.action for each in self._state.flights.values())
        actions = (*in_flight, *(run.unfinished() if run is not None else ()))
        return {(each.resource, each.node, each.task) for each in actions}

    def _announce(self, held: _Held) -> None:
        """Announce an address, schedule the next time, and test its interface if that is idle."""
        held.is_settled = not held.repeats_ms
        pause_ms = REFRESH_MS if held.is_settled else held.repeats_ms.pop(0)
        held.due_ms = self._outlet.now_ms + pause_ms
        self._outlet.emit(AnnounceAddress(address=held.address.ip))
        if held.address.interface not in self._testing:
            self._test(held.address.interface)

    def _align_refreshes(self, now_ms: int) -> None:
        """Refresh all addresses at one time. Each round costs as much as all their records."""
        for held in self._held.values():
            if held.is_settled:
                held.due_ms = now_ms + REFRESH_MS - now_ms % REFRESH_MS

    def _test(self, interface: str) -> None:
        """Test an interface's network, or forget the interface if it has no address left."""
        own = tuple(x.address for x in self._held.values() if x.address.interface == interface)
        if not own:
            self._testing.discard(interface)
            self._lost_interfaces.discard(interface)
            return
        self._testing.add(interface)
        name = TEST_PREFIX + interface
        self._outlet.emit(
            ProbeNetwork(operation_id=name, addresses=own, target=self._node, devices=())
        )


@lru_cache(maxsize=1)
def _dead_interfaces(report: str | None) -> tuple[str, ...]:
    """Return the dead interfaces that a node's health report lists."""
    try:
        dead = msgspec.json.decode(report or "", type=NodeReport).dead_interfaces
    except msgspec.DecodeError:
        return ()
    return tuple(each.name for each in dead)
