"""The network on which clients reach the virtual IPs: ARP, a gateway, and their faults.

It is separate from Corosync's links, so that each can fail alone. A paused machine answers nothing.
"""

from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import Protocol

from paceline.model.address_lifetime import LIFETIME_S
from paceline.model.address_probe import (
    CLAIM_MS,
    REQUEST_GAP_MS,
    REQUESTS,
    REQUESTS_MAX,
    AddressProbe,
    Obstacle,
)
from paceline.model.client_network import Connection
from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.effects import ProbeNetwork
from paceline.replica.events import AddressProbed, NetworkProbed
from paceline.sim.clock import MS, Act, Clock
from paceline.sim.services import Copy, Services

GATEWAY = NodeName("gateway")
SILENCE_MS = 1200
"""How long the real test waits for a host that does not answer."""


class Host(Protocol):
    """A machine on this network."""

    name: NodeName
    node_id: NodeId
    is_on: bool
    is_frozen: bool
    thawed_us: int


def address_of(copy: Copy) -> str:
    """Return the address that a running copy holds; "" if it is no address."""
    return next((word[3:] for word in copy.identity.split() if word.startswith("ip=")), "")


class ClientNetwork:
    """Who can hear whom, and at which node the clients look for each address."""

    def __init__(self, clock: Clock, services: Services) -> None:
        """Begin with everything connected."""
        self._clock, self._services = clock, services
        self.hosts: dict[NodeName, Host] = {}
        self.hears_others = True
        """False is an injected bug: probes hear nothing but the gateway."""
        self.has_gateway = True
        """Without one, a test of the network notices no outage: the carrier always stays."""
        self.has_local_clients = False
        """They answer a probe while the gateway is away. Otherwise all clients are behind it."""
        self.has_corosync_link = True
        """A second link of Corosync runs over it. The ring never depends on that link."""
        self.reaches_device_of: Callable[[NodeName, NodeName], bool] = lambda node, target: True
        """Whether a target's fence device answers a node's ARP, if the device has an address."""
        self._outages: Counter[NodeName] = Counter()
        self._repaired_us: dict[NodeName, int] = {}
        self._claims_us: dict[tuple[NodeName, str], int] = {}
        """Until when each node sends requests for an address."""
        self._limited: dict[NodeName, tuple[str, ...]] = {}
        self._running_kernels: dict[NodeName, int] = {}
        """Each machine of which only the programs were frozen, with its last thaw before that."""
        self.learned: dict[str, NodeName] = {}
        """By address: the node that has last announced it to the clients."""
        self.on_learned: Act = lambda: None

    def disconnect(self, name: NodeName, lasts_ms: int) -> None:
        """Take a machine, or the gateway, off the network for a while."""
        self._outages[name] += 1
        self._clock.after_ms(lasts_ms, partial(self._reconnect, name))

    def _reconnect(self, name: NodeName) -> None:
        self._outages[name] -= 1
        self._repaired_us[name] = self._clock.now_us

    def limit_lifetimes(self, name: NodeName, addresses: tuple[str, ...]) -> None:
        """Set the addresses that a machine's kernel removes when nothing renews them."""
        self._limited[name] = addresses

    def keep_kernel_running(self, name: NodeName) -> None:
        """Let a machine that was just frozen go on answering ARP, and its lifetimes run out."""
        host = self.hosts[name]
        thawed_us = self._running_kernels[name] = host.thawed_us

        def expire() -> None:
            is_still_frozen = host.is_frozen and host.thawed_us == thawed_us
            for copy in self._services.running() if is_still_frozen else ():
                if copy.node == name and address_of(copy) in self._limited.get(name, ()):
                    self._services.stop(copy.resource, name, copy.identity, what="died")

        self._clock.after_ms(LIFETIME_S * 1000, expire)

    def is_connected(self, name: NodeName) -> bool:
        """Say whether a machine, or the gateway, sends and receives now."""
        host = self.hosts.get(name)
        if host is None or self._outages[name]:
            return not self._outages[name]
        return host.is_on and (
            not host.is_frozen or self._running_kernels.get(name) == host.thawed_us
        )

    def connects(self, name: NodeName, other: NodeId) -> bool:
        """Say whether packets pass between two nodes."""
        others = (each.name for each in self.hosts.values() if each.node_id == other)
        return all(map(self.is_connected, (name, *others)))

    def was_disconnected(self, name: NodeName, since_us: int) -> bool:
        """Say whether a machine's cable has been out at any time since a moment."""
        return bool(self._outages[name]) or self._repaired_us.get(name, -1) >= since_us

    def holders(self, address: str) -> list[NodeName]:
        """Return the nodes that have an address."""
        return [copy.node for copy in self._services.running() if address_of(copy) == address]

    def announce(self, name: NodeName, address: str) -> None:
        """Send a gratuitous ARP, if the node has the address."""
        is_news = self.learned.get(address) != name
        if is_news and self.is_connected(name) and name in self.holders(address):
            self.learned[address] = name
            self.on_learned()

    def claim(self, name: NodeName, address: str, lasts_ms: int) -> None:
        """Let a node go on sending requests for an address."""
        self._claims_us[name, address] = self._clock.now_us + lasts_ms * MS

    def end_claims(self, name: NodeName) -> None:
        """The daemon that sent a node's requests is gone."""
        self._claims_us = {key: at for key, at in self._claims_us.items() if key[0] != name}

    def test(
        self,
        name: NodeName,
        probe: ProbeNetwork,
        after: Callable[[int, Act], None],
        answer: Callable[[NetworkProbed], None],
    ) -> None:
        """Ask for the gateway and the fence devices; `after` is the asking daemon's timer."""
        is_gateway_asked = self.has_gateway and probe.is_for_clients
        if not is_gateway_asked or (self.is_connected(name) and self.is_connected(GATEWAY)):
            connection = Connection.CONNECTED
        else:
            connection = Connection.NO_GATEWAY
        is_silent = bool(probe.devices) and not self.reaches_device_of(name, probe.target)
        event = NetworkProbed(
            operation_id=probe.operation_id, connection=connection, is_device_unreachable=is_silent
        )
        silences = [connection.is_lost, is_silent].count(True)
        after((1 + silences * SILENCE_MS) * MS, partial(answer, event))

    def probe(
        self,
        name: NodeName,
        probe: AddressProbe,
        after: Callable[[int, Act], None],
        answer: Callable[[AddressProbed], None],
    ) -> None:
        """Ask for an address as the real probe does; `after` is the asking daemon's timer."""

        needs_gateway = probe.has_rival and self.has_gateway

        def ask(number: int, *, is_heard: bool) -> None:
            obstacle = self._listen(name, probe.address)
            is_heard |= number <= REQUESTS and self._has_known_host(name, probe.address)
            is_awaited = needs_gateway and not is_heard
            if number < (REQUESTS_MAX if is_awaited else REQUESTS) and not obstacle:
                if not probe.is_held:
                    self.claim(name, probe.address, REQUEST_GAP_MS)
                after(REQUEST_GAP_MS * MS, partial(ask, number + 1, is_heard=is_heard))
                return
            obstacle = obstacle or (Obstacle.NO_GATEWAY if is_awaited else Obstacle.NONE)
            if not obstacle and not probe.is_held:
                self.claim(name, probe.address, CLAIM_MS)
            answer(
                AddressProbed(probe=probe, obstacle=obstacle, is_heard=is_heard and not obstacle)
            )

        if name in self.holders(probe.address) and not probe.is_held:
            answer(AddressProbed(probe=probe, obstacle=Obstacle.NONE))
        else:
            ask(0, is_heard=False)

    def _has_known_host(self, name: NodeName, address: str) -> bool:
        """Any host will do. Without a gateway, a node knows the clients once they have come."""
        if not self.is_connected(name):
            return False
        if self.has_gateway:
            return self.has_local_clients or self.is_connected(GATEWAY)
        others = (each for each in self.hosts if each != name)
        return self.learned.get(address) == name or any(map(self.is_connected, others))

    def _listen(self, name: NodeName, address: str) -> Obstacle:
        if not self.is_connected(name) or not self.hears_others:
            return Obstacle.NONE
        if any(self.is_connected(each) for each in self.holders(address) if each != name):
            return Obstacle.ANSWERED
        is_claimed = any(
            other != name and wanted == address and self.is_connected(other)
            for (other, wanted), until_us in self._claims_us.items()
            if until_us > self._clock.now_us
        )
        return Obstacle.CLAIMED if is_claimed else Obstacle.NONE
