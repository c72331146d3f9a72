"""The troubles of a history. They are drawn beforehand, so both plays get the same ones."""

from dataclasses import dataclass, replace
from enum import StrEnum

from paceline.sim.chance import Chance
from paceline.sim.failover.layout import Layout

EVERYWHERE = ""
"""In place of a node: a switch, a shared backend, or a deployment to all nodes."""


class Kind(StrEnum):
    """What can go wrong."""

    CABLE = "cable"
    DEAD_PATH = "dead-path"
    """The carrier stays, and nobody answers."""
    ISLAND = "island"
    """A dead path, with one host on the node's side of it, such as a guest on its bridge."""
    GATEWAY = "gateway"
    """Only the gateway is out of reach."""
    NO_ROUTE = "no-route"
    PORT_DROPS = "port-drops"
    PORT_REJECTS = "port-rejects"
    CRASH = "crash"
    """The server dies once. The monitor finds that, and a restart cures it."""
    BROKEN = "broken"
    """The server dies, and does not start."""
    DEAF = "deaf"
    """Its unit is active, and its port is closed."""
    FROZEN = "frozen"
    BACKEND = "backend"
    """The server answers 502."""
    STUCK = "stuck"
    """The server reads requests, and waits for a backend that hangs."""
    CONTENT = "content"
    MAINTENANCE = "maintenance"
    """A maintenance page: 503 with `Retry-After`."""
    SPIKE = "spike"
    """More visitors than workers. They queue."""
    SHEDDING = "shedding"
    """A spike in which the server answers with an error if no worker is free."""
    NOT_READY = "not-ready"
    """The examination finds an obstacle that is none."""
    DNS = "dns"
    DENIED = "denied"
    """The other nodes' servers answer this node with 403."""
    API_DOWN = "api-down"
    POWER = "power"
    STANDBY = "standby"
    BAN = "ban"
    UNMANAGED = "unmanaged"
    FIREWALL = "firewall"
    """It drops IP in both directions, and ARP still works."""
    MTU = "mtu"
    """Connections are made, and the answers get lost."""
    ALLOW_LIST = "allow-list"
    """The server answers all nodes with 403, and serves the clients."""
    STALL = "stall"
    """The API service exists, and does nothing."""
    DATABASE = "database"
    """An administrator stops the database that the site needs."""
    DEPLOY = "deploy"
    """The backend restarts, on one node after the other."""
    SIGN_ON = "sign-on"
    """The sign-on provider is down. The first page fails, except for users who are signed in."""


PATHS = (Kind.CABLE, Kind.DEAD_PATH, Kind.ISLAND)
FILTERS = (Kind.PORT_DROPS, Kind.PORT_REJECTS, Kind.FIREWALL)
SPIKES = (Kind.SPIKE, Kind.SHEDDING)
SETTINGS = (Kind.STANDBY, Kind.BAN, Kind.UNMANAGED, Kind.DATABASE)
_ONLY_SCRIPTED = (Kind.FIREWALL, Kind.MTU, Kind.ALLOW_LIST, Kind.STALL, Kind.DATABASE)
"""Seeds do not draw these. Their stories state what they may cost."""
_OF_APPLICATION = (Kind.DEPLOY, Kind.SIGN_ON)
_WEIGHTS = {Kind.BACKEND: 6, Kind.CABLE: 4, Kind.SPIKE: 3, Kind.NOT_READY: 3, Kind.API_DOWN: 2}
_NEED_GATEWAY = (Kind.ISLAND, Kind.GATEWAY, Kind.NO_ROUTE)
_MAY_BE_SHARED = (
    *(Kind.CABLE, Kind.GATEWAY, Kind.BACKEND, Kind.STUCK),
    *(Kind.CONTENT, Kind.MAINTENANCE, Kind.DNS, Kind.PORT_DROPS),
)
_MAY_FLAP = (Kind.CABLE, Kind.BACKEND, Kind.DEAF, Kind.CRASH, Kind.API_DOWN)
_LENGTHS_MS = [
    ((500, 5_000), 4),
    ((5_000, 30_000), 6),
    ((30_000, 90_000), 9),
    ((90_000, 240_000), 1),
]


@dataclass(frozen=True, slots=True, kw_only=True)
class Trouble:
    """One trouble and its repair. Times count from when the service is up and checked."""

    kind: Kind
    node: str = EVERYWHERE
    at_ms: int
    until_ms: int
    part: int | None = None
    """The one network or page that it affects; None for all."""
    visitors: int = 400
    """Of a spike."""

    def __str__(self) -> str:
        """Describe it for the story."""
        if self.kind in SPIKES:
            return f"{self.kind} of {self.visitors} visitors"
        part = "" if self.part is None else f" (network or page {self.part})"
        return f"{self.kind} on {self.node or 'all nodes'}{part}"


def draw_troubles(seed: int, layout: Layout) -> list[Trouble]:
    """Return the troubles of a seed. Most of them overlap."""
    chance, found, at_ms = Chance(seed, "troubles"), list[Trouble](), 0
    kinds = [each for each in Kind if layout.has_gateway or each not in _NEED_GATEWAY]
    kinds = [each for each in kinds if each not in (*_ONLY_SCRIPTED, *_OF_APPLICATION)]
    weighted = [(each, _WEIGHTS.get(each, 1)) for each in kinds]
    # With only a few kinds, the same trouble often strikes several nodes.
    chosen = [chance.weighted(weighted) for _ in range(chance.pick([1, 2, 2, 3, 5]))]
    for kind in (*chosen, *(chance.pick(chosen) for _ in range(chance.between(0, 2)))):
        if kind is Kind.POWER and any(each.kind is kind for each in found):
            continue  # A second loss would end the quorum.
        trouble = _draw_one(chance, layout, kind, at_ms)
        length_ms = trouble.until_ms - at_ms
        is_flapping = kind in _MAY_FLAP and length_ms < 15_000 and chance.percent(30)
        period_ms = length_ms + chance.between(2_000, 20_000)
        for turn in range(chance.between(2, 5) if is_flapping else 1):
            begins_ms = at_ms + turn * period_ms
            found.append(replace(trouble, at_ms=begins_ms, until_ms=begins_ms + length_ms))
        at_ms += chance.between(0, chance.pick([1_000, 10_000, 40_000]))
    return found


def draw_application_troubles(seed: int, layout: Layout) -> list[Trouble]:
    """Return the rolling deploy and the outage of the sign-on provider that some seeds add."""
    chance, found = Chance(seed, "application"), []
    if chance.percent(20):
        at_ms, restart_ms = chance.between(0, 90_000), chance.between(2_000, 20_000)
        for node in chance.pick([layout.nodes, layout.nodes[::-1]]):
            until_ms = at_ms + restart_ms
            found.append(Trouble(kind=Kind.DEPLOY, node=node, at_ms=at_ms, until_ms=until_ms))
            at_ms = until_ms + chance.between(1_000, 10_000)
    if chance.percent(10):
        at_ms = chance.between(0, 60_000)
        until_ms = at_ms + chance.between(*chance.weighted(_LENGTHS_MS))
        found.append(Trouble(kind=Kind.SIGN_ON, at_ms=at_ms, until_ms=until_ms, part=0))
    return found


def _draw_one(chance: Chance, layout: Layout, kind: Kind, at_ms: int) -> Trouble:
    is_shared = kind in (*SPIKES, Kind.UNMANAGED) or (kind in _MAY_BE_SHARED and chance.percent(25))
    parts = 1
    if kind in (*PATHS, Kind.GATEWAY):
        parts = layout.networks
    elif kind in (Kind.BACKEND, Kind.CONTENT):
        parts = layout.pages
    length_ms = chance.between(*chance.weighted(_LENGTHS_MS))
    if kind is Kind.POWER or kind in SETTINGS or kind is Kind.NOT_READY:
        length_ms += 30_000
    return Trouble(
        kind=kind,
        node=EVERYWHERE if is_shared else chance.pick([layout.first, *layout.nodes]),
        at_ms=at_ms,
        until_ms=at_ms + (500 if kind is Kind.CRASH else length_ms),
        part=chance.between(0, parts - 1) if parts > 1 and chance.percent(70) else None,
        visitors=chance.pick([250, 350, 400, 600, 1_000]),
    )
