"""The networks, the servers and their load. This is what clients get, whatever a check says."""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto

from paceline.sim.clock import Clock
from paceline.sim.failover.layout import Layout
from paceline.sim.failover.troubles import EVERYWHERE, FILTERS, PATHS, SPIKES, Kind, Trouble

WORKERS, BACKLOG, REQUESTS_PER_S = 150, 511, 50
"""Debian's Apache, with a page that takes three seconds."""
CLIENTS_PER_S = 5
"""The requests of a busy site without a spike."""
LOAD_TICK_MS = 500
RISE_MS, RETURN_MS = 5_000, 30_000
"""How long the visitors of a spike take to arrive, and to try again after a move."""
RECONNECT_MS = 10_000
"""How long the application goes on failing after its database has come back."""


class Response(Enum):
    """What a server does with a request that reaches it."""

    PAGE = auto()
    REFUSAL = auto()
    SILENCE = auto()
    BAD_GATEWAY = auto()
    NOT_FOUND = auto()
    MAINTENANCE = auto()
    ONLY_SIGNED_IN = auto()


_RESPONSES = {
    Kind.DEAF: Response.REFUSAL,
    Kind.FROZEN: Response.SILENCE,
    Kind.STUCK: Response.SILENCE,
    Kind.BACKEND: Response.BAD_GATEWAY,
    Kind.DEPLOY: Response.BAD_GATEWAY,
    Kind.MAINTENANCE: Response.MAINTENANCE,
    Kind.CONTENT: Response.NOT_FOUND,
    Kind.SIGN_ON: Response.ONLY_SIGNED_IN,
}
_SERVED_PERCENT = {Response.PAGE: 100, Response.ONLY_SIGNED_IN: 80}


@dataclass(slots=True)
class Server:
    """One node's web server."""

    is_started: bool = False
    is_dead: bool = False
    opens_ms: int = 0
    requests: int = 0
    """Those of a spike that are in progress or queued."""
    silent_since_ms: int | None = 0
    """None while it answers clients, if only with errors."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Sample:
    """What clients get at one moment, in percent of them. Those who queue are served."""

    holder: str
    """The node that has the first address; "" if none has."""
    served: int
    possible: Mapping[str, int]
    """What they would get from each node on which the service may run."""
    intact: frozenset[str]
    """Those of these nodes that would give all clients their page, or the maintenance page."""
    troubles: tuple[Trouble, ...]
    dropped: int
    """The requests that stops have ended so far."""


class Site:
    """Call `record` after each change."""

    def __init__(self, layout: Layout, clock: Clock) -> None:
        """Begin with nothing running."""
        self.layout, self.clock = layout, clock
        self.troubles: list[Trouble] = []
        self.servers = {node: Server() for node in layout.nodes}
        self.holders = [""] * layout.networks
        self.barred: set[str] = set()
        """The nodes that have not joined, or on which the server has failed too often."""
        self.samples: list[tuple[int, Sample]] = []
        self.story: list[tuple[int, str, str]] = []
        self.dropped = 0
        self._dropped_ms = -RETURN_MS
        self._connects_ms: int | None = 0
        """From when on the application has its database; None while that is stopped."""
        self.record()
        self._follow_load()

    def log(self, who: str, text: str) -> None:
        """Add a line to the story."""
        self.story.append((self.clock.now_ms, who, text))

    def has(self, node: str, *kinds: Kind, part: int | None = None) -> bool:
        """Say whether a node has one of these troubles: anywhere, or in one network or page."""
        return any(
            each.kind in kinds
            and each.node in (node, EVERYWHERE)
            and (part is None or each.part in (None, part))
            for each in self.troubles
        )

    def begin(self, trouble: Trouble) -> None:
        """Let a trouble strike."""
        self.troubles.append(trouble)
        if trouble.kind in (Kind.CRASH, Kind.BROKEN):
            self.servers[trouble.node].is_dead = self.servers[trouble.node].is_started
        elif trouble.kind is Kind.POWER:
            self.stop_server(trouble.node)
            self.holders = ["" if each == trouble.node else each for each in self.holders]

    def end(self, trouble: Trouble) -> None:
        """Repair a trouble. Visitors who were turned away are in no queue."""
        self.troubles.remove(trouble)
        for node, server in self.servers.items():
            if trouble.kind is Kind.SHEDDING and not self.has(node, *SPIKES):
                server.requests = min(server.requests, WORKERS)

    def start_server(self, node: str) -> bool:
        """Start a server, and say whether that worked."""
        server = self.servers[node]
        server.is_started, server.is_dead = True, self.has(node, Kind.BROKEN)
        server.opens_ms = self.clock.now_ms + self.layout.start_ms
        self.clock.after_ms(self.layout.start_ms, self.record)
        return not server.is_dead

    def stop_server(self, node: str) -> None:
        """Stop a server, which ends its requests."""
        self._drop_requests(node)
        server = self.servers[node]
        server.is_started, server.is_dead, server.requests, server.opens_ms = False, False, 0, 0

    def switch_database(self, *, is_up: bool) -> None:
        """Note that the database has started or stopped."""
        if not is_up:
            self._connects_ms = None
        elif self._connects_ms is None:
            self._connects_ms = self.clock.now_ms + RECONNECT_MS
            self.clock.after_ms(RECONNECT_MS, self.record)

    def remove_address(self, node: str, network: int) -> None:
        """Take an address away. A warm server still works off requests that nobody waits for."""
        if network == 0:
            self._drop_requests(node)
        if self.holders[network] == node:
            self.holders[network] = ""

    def is_connected(self, node: str, network: int) -> bool:
        """Say whether a node reaches the switch."""
        return not self.has(node, *PATHS, Kind.POWER, part=network)

    def response(self, node: str, page: int) -> Response:
        """Return what a node's server does now, apart from its load."""
        return self._if_started(node, page) if self.servers[node].is_started else Response.REFUSAL

    def is_pushing(self, node: str) -> bool:
        """Say whether long polls and WebSockets work on a node. They do not need the backend."""
        is_open = self.response(node, 0) is not Response.REFUSAL and not self.has(node, Kind.FROZEN)
        return node == self.holders[0] and is_open and self._is_reached(node, 0)

    def record(self) -> None:
        """Note what clients get from now on."""
        layout = self.layout
        got = [
            (node, self.response(node, page))
            for network, node in enumerate(self.holders)
            if node and self._is_reached(node, network)
            for page in range(layout.pages)
        ]
        answering = {node for node, x in got if x not in (Response.REFUSAL, Response.SILENCE)}
        for node, server in self.servers.items():
            if node in answering:
                server.silent_since_ms = None
            elif server.silent_since_ms is None:
                server.silent_since_ms = self.clock.now_ms
        responses, groups = [each for _, each in got], layout.networks * layout.pages
        forbidding = Kind.STANDBY, Kind.BAN, Kind.POWER
        allowed = (x for x in layout.nodes if x not in self.barred and not self.has(x, *forbidding))
        offers = {node: self._offer(node) for node in allowed}
        sample = Sample(
            holder=self.holders[0],
            served=_percent_served(responses, groups),
            possible={node: _percent_served(x, groups) for node, x in offers.items()},
            intact=frozenset(
                node
                for node, each in offers.items()
                if each.count(Response.PAGE) + each.count(Response.MAINTENANCE) == groups
            ),
            troubles=tuple(self.troubles),
            dropped=self.dropped,
        )
        if self.samples and self.samples[-1][1].served != sample.served:
            self.log("clients", f"{sample.served} % are served")
        self.samples.append((self.clock.now_ms, sample))

    def _if_started(self, node: str, page: int) -> Response:
        server = self.servers[node]
        if server.is_dead or self.clock.now_ms < server.opens_ms or self.has(node, Kind.BROKEN):
            return Response.REFUSAL
        if self._connects_ms is None or self.clock.now_ms < self._connects_ms:
            return Response.BAD_GATEWAY
        found = (each for kind, each in _RESPONSES.items() if self.has(node, kind, part=page))
        return next(found, Response.PAGE) if self.troubles else Response.PAGE

    def _is_reached(self, node: str, network: int) -> bool:
        barriers = Kind.GATEWAY, Kind.NO_ROUTE, Kind.MTU, *FILTERS
        return self.is_connected(node, network) and not self.has(node, *barriers, part=network)

    def _offer(self, node: str) -> list[Response]:
        """Return what each group of clients that reaches a node would get there."""
        layout = self.layout
        if layout.is_warm and not self.servers[node].is_started:
            return []
        networks = sum(self._is_reached(node, each) for each in range(layout.networks))
        return [self._if_started(node, each) for each in range(layout.pages)] * networks

    def _drop_requests(self, node: str) -> None:
        if self.is_pushing(node):
            self.dropped += self.layout.long_polls + self.layout.websockets
        if self.holders[0] == node and (requests := self.servers[node].requests):
            self.dropped += requests
            self._dropped_ms = self.clock.now_ms
            self.log("clients", f"{requests} requests in progress are lost")

    def _follow_load(self) -> None:
        """Each visitor asks again as soon as it has an answer, wherever the address is by then."""
        visitors = max((each.visitors for each in self.troubles if each.kind in SPIKES), default=0)
        rise_ms = RETURN_MS if self.clock.now_ms - self._dropped_ms < RETURN_MS else RISE_MS
        for node, server in self.servers.items():
            server.requests = max(0, server.requests - REQUESTS_PER_S * LOAD_TICK_MS // 1000)
            is_visited = visitors and node == self.holders[0] and self._is_reached(node, 0)
            if is_visited and self.response(node, 0) in (Response.PAGE, Response.SILENCE):
                arrived = REQUESTS_PER_S * LOAD_TICK_MS // 1000 + visitors * LOAD_TICK_MS // rise_ms
                server.requests = min(visitors, server.requests + arrived)
            elif server.requests > WORKERS and self.response(node, 0) is not Response.PAGE:
                server.requests = 0  # Errors take no time.
        self.clock.after_ms(LOAD_TICK_MS, self._follow_load)


def _percent_served(responses: list[Response], groups: int) -> int:
    return sum(_SERVED_PERCENT.get(each, 0) for each in responses) // groups
