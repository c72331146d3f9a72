"""The web site of a pair: what its servers answer, and what its clients get.

The clients are on the nodes' network. They are too few to load a server or to show in its kernel.
"""

from collections.abc import Callable
from functools import partial

from paceline.model.identifiers import NodeName
from paceline.model.plan import PlannedAction
from paceline.model.service.check_result import NO_ANSWER, REFUSED
from paceline.model.service.check_settings import CONNECT_MS_MAX
from paceline.model.service.observation import Answer, Outcome
from paceline.sim.agents import Trouble
from paceline.sim.clock import MS
from paceline.sim.machine import Machine
from paceline.sim.pair.history import NODES, Kind
from paceline.sim.pair.site import Site
from paceline.sim.services import Copy

SERVICE, ADDRESS, SERVER, DISK = "web", "web-ip", "web-server", "web-fs"
"""The resources, as `service add web` names them."""
NETWORK, ROUTER, VIRTUAL_IP, PORT = "192.0.2.0/24", "192.0.2.254", "192.0.2.30", 80
OWN_IPS = {node: f"192.0.2.{number}" for number, node in enumerate(NODES, 1)}
ANSWER_MS, RESEND_MS = 5, 1_000
ARP_CACHE_MS = 30_000
"""Without an announcement, clients look for another holder about this often."""

_PAGE = Answer(outcome=Outcome.SERVED)
_ERROR = Answer(outcome=Outcome.ERROR, text="HTTP status 502", status=502)
_REFUSAL = Answer(outcome=Outcome.REFUSED, text=REFUSED)
_SILENCE = Answer(outcome=Outcome.NO_ANSWER, text=f"{NO_ANSWER} the timeout")
_UNREACHABLE = Answer(outcome=Outcome.UNREACHABLE, text="the connection timed out")


class Web:
    """Answers requests, from the faults in force and from what the agents have started."""

    def __init__(self, site: Site) -> None:
        """Follow a site."""
        self._site, self._network = site, site.network
        site.network.has_local_clients = True
        site.services.on_start = self._announce
        site.followers.append(self._break_servers)
        for machine in site.machines:
            machine.agents.duration_ms = partial(_agent_ms, site.setup.slower_stop_ms)
        self._renew_arp_cache()

    def nodes_of(self, resource: str) -> frozenset[NodeName]:
        """Return where a resource really runs."""
        return frozenset(self._site.services.nodes_of(resource))

    def find_serving(self) -> str:
        """Return the node from which clients get their page, or ""."""
        return self._find_holder() if self.answer("", VIRTUAL_IP) is _PAGE else ""

    def find_owner(self, asker: str, address: str) -> str:
        """Return the node to which a request for an address is sent, or ""."""
        if address == VIRTUAL_IP:
            return asker if asker in self.nodes_of(ADDRESS) else self._find_holder()
        return next(name for name, own in OWN_IPS.items() if own == address)

    def answer(self, asker: str, address: str) -> Answer:
        """Return how a request ends if nothing changes. `asker` is a node, or "" for a client."""
        site, node = self._site, self.find_owner(asker, address)
        if not node or (node != asker and not self._reaches(asker, node)):
            return _UNREACHABLE
        if node not in self.nodes_of(SERVER):
            return _REFUSAL
        if site.has(node, Kind.HANG):
            return _SILENCE
        return _ERROR if site.has(node, Kind.ERRORS) else _PAGE

    def request(
        self, asker: Machine, address: str, timeout_ms: int, end: Callable[[Answer], None]
    ) -> None:
        """Make a request. One that gets no answer succeeds if a repair comes in time."""

        def send(waited_ms: int) -> None:
            answer = self.answer(asker.name, address)
            limit_ms = min(timeout_ms, CONNECT_MS_MAX) if answer is _UNREACHABLE else timeout_ms
            if answer not in (_UNREACHABLE, _SILENCE):
                asker.after(ANSWER_MS * MS, partial(end, answer))
            elif waited_ms + RESEND_MS < limit_ms:
                asker.after(RESEND_MS * MS, partial(send, waited_ms + RESEND_MS))
            else:
                asker.after((limit_ms - waited_ms) * MS, partial(end, answer))

        send(0)

    def _reaches(self, asker: str, node: str) -> bool:
        are_connected = all(self._network.is_connected(NodeName(x)) for x in (asker, node) if x)
        return are_connected and not self._site.has(node, Kind.FIREWALL)

    def _find_holder(self) -> str:
        node = self._network.learned.get(VIRTUAL_IP, "")
        return node if node in self.nodes_of(ADDRESS) else ""

    def _announce(self, copy: Copy) -> None:
        if copy.resource == ADDRESS:
            self._network.announce(copy.node, VIRTUAL_IP)

    def _renew_arp_cache(self) -> None:
        self._site.clock.after_ms(ARP_CACHE_MS, self._renew_arp_cache)
        answering = sorted(filter(self._network.is_connected, self.nodes_of(ADDRESS)))
        if answering and self._find_holder() not in answering:
            self._network.announce(answering[0], VIRTUAL_IP)

    def _break_servers(self) -> None:
        for machine in self._site.machines:
            machine.agents.troubles.clear()
            if self._site.has(machine.name, Kind.NO_START):
                machine.agents.troubles[SERVER, "start"] = Trouble("refuse", runs=10**9)
            if self._site.has(machine.name, Kind.NO_START, Kind.SERVER_DIES):
                self._site.services.stop(SERVER, machine.name, what="died")


def _agent_ms(slower_stop_ms: int, action: PlannedAction) -> tuple[int, int]:
    """The ranges are narrow, because chance would blur the comparison of two releases."""
    is_slow = action.resource in (SERVER, DISK) and action.task != "monitor"
    more_ms = slower_stop_ms if (action.resource, action.task) == (SERVER, "stop") else 0
    return (400 + more_ms, 600 + more_ms) if is_slow else (40, 80)
