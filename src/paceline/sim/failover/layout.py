"""The shape of a simulated cluster, and the configuration that `service add web` gives it."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from xml.sax.saxutils import quoteattr

from paceline.cib.options.service_meta import FAILOVER_AFTER, check_attributes
from paceline.cib.parse.document import read_configuration
from paceline.model.configuration import Configuration
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.service.services import Service
from paceline.services.failover.marks import BONUS
from paceline.services.records import record_of
from paceline.sim.chance import Chance

SERVICE, SERVER, CLONE = "web", "web-server", "web-server-clone"
DATABASE, DATABASE_UNIT = "db", "db-unit"
NETWORKS = ("192.0.2", "198.51.100")
ADDRESSES = tuple(f"{each}.100" for each in NETWORKS)
ADDRESS_IDS = ("web-ip", f"web-ip-{ADDRESSES[1]}")
PAGES = ("/", "/shop")
"""Each has its own backend, and its own check."""
FAILURES_MAX = 3
_RETRY = (f"migration-threshold={FAILURES_MAX}", "failure-timeout=60s")


@dataclass(frozen=True, slots=True, kw_only=True)
class Layout:
    """All that stays the same during a history."""

    size: int = 2
    is_warm: bool = True
    networks: int = 1
    checks: int = 1
    has_command: bool = False
    """A check command asks the node's own server for the first page."""
    wrong_checks: tuple[str, ...] = ()
    """The checks of these pages name a site that the server does not have, so they never pass."""
    needs_address: bool = False
    """The server has its site only at the virtual IP."""
    hides_traffic: bool = False
    """The kernel does not show the connections, as those of a container."""
    proxy_timeout_ms: int | None = None
    """After this long without an answer from its backend, the server answers 504."""
    long_polls: int = 0
    """So many clients wait for a push server behind the same proxy, which answers now and then."""
    websockets: int = 0
    """So many clients get a message from that push server each second."""
    shed_status: int = 503
    """What the server answers if it has no room for a request."""
    first: str = "node1"
    """The node on which the service starts."""
    prefers_first: bool = False
    """A location preference outweighs the stickiness."""
    has_gateway: bool = True
    """The clients are behind it. Otherwise the nodes know no host but each other."""
    is_busy: bool = True
    """Clients come all the time. Otherwise they are too rare to show in the kernel."""
    has_rate_limit: bool = False
    start_ms: int = 0
    """For this long after its unit has started, the server refuses connections."""
    has_database: bool = False
    """The site gives errors without this second service."""
    names_database: bool = True
    """The service was told that it needs that database."""
    failover_after: str = ""
    """The value of `service check failover --after`."""
    lag_ms: int = 20
    """The longest time that a change takes to reach the cluster, and from there a node."""

    @property
    def nodes(self) -> list[str]:
        """The nodes' names."""
        return [f"node{number + 1}" for number in range(self.size)]

    @property
    def pages(self) -> int:
        """How many pages the clients use."""
        return max(self.checks, 1)

    def own_address(self, node: str, network: int = 0) -> str:
        """Return a node's fixed address."""
        return f"{NETWORKS[network]}.{self.nodes.index(node) + 1}"


def draw_layout(seed: int) -> Layout:
    """Return the layout of a seed."""
    chance = Chance(seed, "layout")
    size = chance.pick([2, 2, 3])
    return Layout(
        size=size,
        is_warm=chance.percent(55),
        networks=chance.weighted([(1, 4), (2, 1)]),
        checks=chance.weighted([(0, 1), (1, 9), (2, 2)]),
        wrong_checks=PAGES if chance.percent(4) else (),
        first=f"node{chance.between(1, size)}",
        prefers_first=chance.percent(20),
        has_gateway=chance.percent(80),
        is_busy=chance.percent(60),
        has_rate_limit=chance.percent(25),
        start_ms=chance.weighted([(0, 7), (5_000, 2), (40_000, 1)]),
        lag_ms=chance.pick([20, 20, 80, 200]),
        shed_status=chance.pick([503, 502]),
        long_polls=15 if chance.percent(20) else 0,
        websockets=chance.pick([1, 15]) if chance.percent(20) else 0,
        proxy_timeout_ms=chance.pick([10_000, 30_000, 60_000]) if chance.percent(50) else None,
    )


def configure(
    layout: Layout,
    *,
    standby: Collection[str] = (),
    banned: Collection[str] = (),
    is_managed: bool = True,
    is_database_stopped: bool = False,
) -> Configuration:
    """Return the configuration. It has no fence device: `cluster` only waits for as long."""
    options = ("stonith-enabled=false", f"maintenance-mode={str(not is_managed).lower()}")
    nodes = (
        f'<node id="{number}" uname="{node}">'
        f"{_pairs('instance_attributes', node, ['standby=on'] if node in standby else [])}</node>"
        for number, node in enumerate(layout.nodes, 1)
    )
    database = _database(layout, is_stopped=is_database_stopped) if layout.has_database else ""
    return read_configuration(
        '<cib epoch="1" validate-with="pacemaker-3.9"><configuration>'
        f"<crm_config>{_pairs('cluster_property_set', 'options', options)}</crm_config>"
        f"<nodes>{''.join(nodes)}</nodes><resources>{_resources(layout)}{database}</resources>"
        f"<constraints>{''.join(_constraints(layout, banned))}</constraints>"
        "</configuration></cib>".encode()
    )


def _resources(layout: Layout) -> str:
    agent = 'class="ocf" provider="heartbeat" type="IPaddr2"'
    addresses = "".join(
        _primitive(ADDRESS_IDS[each], agent, f"ip={ADDRESSES[each]}", "cidr_netmask=24")
        for each in range(layout.networks)
    )
    server = _primitive(SERVER, 'class="systemd" type="nginx"')
    meta = _pairs("meta_attributes", SERVICE, _service_meta(layout))
    if not layout.is_warm:
        return f'<group id="{SERVICE}">{meta}{addresses}{server}</group>'
    return (
        f'<group id="{SERVICE}">{meta}{addresses}</group>'
        f'<clone id="{CLONE}">{_pairs("meta_attributes", CLONE, _RETRY)}{server}</clone>'
    )


def _database(layout: Layout, *, is_stopped: bool) -> str:
    """It stays on the first node, so no standby has to be examined for it."""
    answers = {"nodes": layout.first}
    record = record_of(Service(name=DATABASE, kind="unit", resources=(DATABASE,), answers=answers))
    role = f"target-role={'Stopped' if is_stopped else 'Started'}"
    meta = _pairs("meta_attributes", DATABASE, (*record, role))
    unit = _primitive(DATABASE_UNIT, 'class="systemd" type="mariadb"')
    return f'<group id="{DATABASE}">{meta}{unit}</group>'


def _service_meta(layout: Layout) -> Iterable[str]:
    yield from ("resource-stickiness=100", *_RETRY)
    answers = {"address": f"{ADDRESSES[0]}/24", "warm": "yes" if layout.is_warm else ""}
    answers["needs"] = DATABASE if layout.has_database and layout.names_database else ""
    answers["check-command"] = "check-site" if layout.has_command else ""
    resources = (SERVICE, CLONE) if layout.is_warm else (SERVICE,)
    yield from record_of(Service(name=SERVICE, kind="web", resources=resources, answers=answers))
    if layout.failover_after:
        yield f"{FAILOVER_AFTER}={layout.failover_after}"
    for page in PAGES[: layout.checks]:
        names = check_attributes(page.strip("/"))
        yield f"{names.url}=http://{ADDRESSES[0]}:80{page}"
        yield from (f"{names.strict}=true", f"{names.timeout}=4s")


def _constraints(layout: Layout, banned: Collection[str]) -> Iterable[str]:
    if layout.is_warm:
        yield f'<rsc_colocation id="with" rsc="{SERVICE}" with-rsc="{CLONE}" score="INFINITY"/>'
        yield (
            f'<rsc_order id="order" first="{SERVICE}" first-action="stop" then="{CLONE}"'
            ' then-action="stop" kind="Optional" symmetrical="false"/>'
        )
    yield (
        f'<rsc_location id="serves" rsc="{SERVICE}"><rule id="serves-rule" score="{BONUS}">'
        f'<expression id="unmarked" attribute="{AVOID_PREFIX}{SERVICE}" operation="not_defined"/>'
        "</rule></rsc_location>"
    )
    if layout.has_database:
        yield f'<rsc_location id="db-at" rsc="{DATABASE}" node="{layout.first}" score="INFINITY"/>'
    if layout.has_database and layout.names_database:
        then = CLONE if layout.is_warm else SERVICE
        yield f'<rsc_order id="needs" first="{DATABASE}" then="{then}" symmetrical="false"/>'
    if layout.prefers_first:
        yield f'<rsc_location id="prefers" rsc="{SERVICE}" node="{layout.first}" score="1000"/>'
    for node in banned:
        yield f'<rsc_location id="ban-{node}" rsc="{SERVICE}" node="{node}" score="-INFINITY"/>'


def _primitive(name: str, agent: str, *parameters: str) -> str:
    return (
        f'<primitive id="{name}" {agent}>{_pairs("instance_attributes", name, parameters)}'
        f'<operations><op id="{name}-monitor" name="monitor" interval="10s"/></operations>'
        "</primitive>"
    )


def _pairs(tag: str, owner: str, pairs: Iterable[str]) -> str:
    inner = "".join(
        f'<nvpair id="{owner}-{name}" name="{name}" value={quoteattr(value)}/>'
        for name, _, value in (each.partition("=") for each in pairs)
    )
    return f'<{tag} id="{owner}-{tag}">{inner}</{tag}>'
