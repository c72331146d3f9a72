"""What goes wrong with a web site on an ordinary day. Pure."""

from dataclasses import dataclass, replace
from enum import StrEnum
from random import Random

ADDRESS, GATEWAY = "10.20.0.30", "10.20.0.1"
PAGE = "/var/www/html/index.html"
CARRIER_S, FAILOVER_S = 3.0, 20.0
"""The longest downtime after a lost carrier, and after any other trouble of the active node."""
UNNOTICED_S = 2.0
"""The client's own timeout. A trouble that should not concern it may cost one request."""
WARM_S, DEADLINE_S = 12.0, 45.0
"""The same for errors beside a warm standby; and beside a cold one, or while many requests wait."""
SLOW_PATH, MAINTENANCE_FILE = "/slow", "/run/maintenance"
WORKERS = {8001: 150, 8002: 15, 8003: 30}
"""Of the backend, by port. HTTPS has few, as a large crowd's handshakes would overload the lab."""
QUEUE_MAX = {8001: 1_000, 8002: 1_000, 8003: 20}
"""How many requests may wait for a worker. Further ones are turned away."""
PUSH_PORT, PUSH_PATH = 8004, "/push/"
_PUSH = f"http://127.0.0.1:{PUSH_PORT}/"
_BACKEND, _SMALL_BACKEND, _BACKEND_WITH_SHORT_QUEUE = (
    f"http://127.0.0.1:{port}/" for port in WORKERS
)


class Place(StrEnum):
    """Where a trouble is."""

    ACTIVE = "active"
    STANDBY = "standby"
    BOTH = "both"


@dataclass(frozen=True, slots=True, kw_only=True)
class Server:
    """A web server as Debian installs it."""

    name: str
    unit: str
    packages: tuple[str, ...]
    """Those that the nodes install. The host has the rest, but must not start a server."""
    folder: str
    overloaded: str
    """A directive that makes it answer 503, as if its backend were down."""
    proxy: str
    """Directives that pass long polls to the push server, and all else to the backend."""
    https: str
    """The same on port 443, with a redirect from port 80."""
    preparation: str
    is_warm: bool = False

    def configure(self, directives: str) -> str:
        """Return the shell line that adds these directives, or for "" removes them."""
        file, unit = f"{self.folder}/setting.conf", self.unit
        change = f"echo '{directives}' >{file}" if directives else f"rm {file}"
        return f"{change}; if systemctl -q is-active {unit}; then systemctl reload {unit}; fi"


SERVERS = {
    "apache": Server(
        name="apache",
        unit="apache2",
        packages=("apache2", "apache2-bin", "apache2-data", "apache2-utils", "logrotate"),
        folder="/etc/apache2/conf-enabled",
        overloaded="Redirect 503 /",
        proxy=f"ProxyPass {PUSH_PATH} {_PUSH} retry=0\nProxyPass / {_BACKEND} retry=0",
        https=f"""
            Listen 443
            <VirtualHost *:80>
                Redirect 301 / https://{ADDRESS}/
            </VirtualHost>
            <VirtualHost *:443>
                SSLEngine on
                SSLCertificateFile /etc/ssl/site.pem
                SSLCertificateKeyFile /etc/ssl/site.key
                ProxyPass / {_SMALL_BACKEND} retry=0
            </VirtualHost>""",
        preparation="a2enmod -q proxy_http ssl && echo Listen 80 >/etc/apache2/ports.conf",
    ),
    "nginx": Server(
        name="nginx",
        unit="nginx",
        packages=("logrotate",),
        folder="/etc/nginx/conf.d",
        overloaded=f"server {{ listen 80; server_name {ADDRESS}; return 503; }}",
        proxy=f"""
            server {{
                listen 80; server_name {ADDRESS};
                location / {{ proxy_pass {_BACKEND}; }}
                location {PUSH_PATH} {{ proxy_pass {_PUSH}; }}
            }}""",
        https=f"""
            server {{ listen 80; server_name {ADDRESS}; return 301 https://$host$request_uri; }}
            server {{
                listen 443 ssl;
                ssl_certificate /etc/ssl/site.pem; ssl_certificate_key /etc/ssl/site.key;
                location / {{ proxy_pass {_SMALL_BACKEND}; }}
            }}""",
        preparation="sed -i 's/worker_connections .*/worker_connections 1000;/' /etc/nginx/*.conf",
    ),
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Trouble:
    """`cause` and `cure` are shell lines for the node, or for the switch if they name its `$PORT`.

    `limit_s` is the longest downtime; None if no node could serve the client.
    """

    name: str
    place: Place
    cause: str
    cure: str = "true"
    limit_s: float | None = UNNOTICED_S
    steady_s: float = 3.0
    """The client counts as served again when it has been for this long."""
    setting: str = ""
    """Directives that both servers have during the round."""
    visitors: int = 0
    """The size of a crowd that asks for a slow page."""
    is_turned_away: bool = False
    """The backend has no room for all of that crowd."""
    long_polls: int = 0
    """So many clients keep polling the push server."""
    stays: bool = False
    """A move would only do harm."""
    second: "Trouble | None" = None
    """What is already wrong with the standby."""
    first_cured: Place | None = None
    """If the two leave no node that can serve: the downtime counts from the cure of this one."""


POWER_CUT = "power cut"
_ROUTE = f"ip route replace default via {GATEWAY}"
_CHAIN = "add table inet trouble; add chain inet trouble in { type filter hook input priority 0; }"
# A server that stops waits for this request, and a busy site always has one.
_BEGIN_REQUEST = f"exec 3<>/dev/tcp/{ADDRESS}/80; printf GET >&3; sleep 0.1"
_NO_CARRIER = {
    "cable pulled": (f"bash -c '{_BEGIN_REQUEST}; ip link set $PORT down'", "ip link set $PORT up"),
    "interface disabled": ("ip link set public0 down", f"ip link set public0 up; {_ROUTE}"),
    "interface deleted": ("ip link delete public0", "true"),
}
_ANYWHERE = {
    POWER_CUT: ("", "true"),
    "dead path": ("ip link set $PORT nomaster", "ip link set $PORT master switch"),
    "own address lost": (
        "ip -4 address flush dev public0",
        f"ip address add $OWN dev public0; {_ROUTE}",
    ),
    "default route lost": ("ip route delete default", _ROUTE),
    "port blocked": (
        f"nft '{_CHAIN}; add rule inet trouble in tcp dport 80 drop'",
        "nft delete table inet trouble",
    ),
}
_OF_CONTENT = {
    "content missing": ("mv /var/www/html /var/www/away", "mv /var/www/away /var/www/html"),
    "page unreadable": (f"chmod 600 {PAGE}", f"chmod 644 {PAGE}"),
}
_BACKEND_STOPPED = ("systemctl stop backend", "systemctl start backend")
_BACKEND_HANGS = ("systemctl kill -s STOP backend", "systemctl kill -s CONT backend")


def troubles_of(server: Server) -> list[Trouble]:
    """Return all troubles for a server."""
    active, standby = _of_active_node(server), _of_standby(server)
    return [*active, *standby, *_of_both(server, active, standby)]


def _listed(
    place: Place, limit_s: float, lines: dict[str, tuple[str, str]], setting: str = ""
) -> list[Trouble]:
    return [
        Trouble(name=name, place=place, cause=cause, cure=cure, limit_s=limit_s, setting=setting)
        for name, (cause, cure) in lines.items()
    ]


def _of_active_node(server: Server) -> list[Trouble]:
    unit, active = server.unit, Place.ACTIVE
    kill = f"systemctl kill -s KILL {unit}"
    failing = {
        "server hangs": (f"systemctl kill -s STOP {unit}", f"systemctl kill -s CONT {unit} || :"),
        "server crashes": (kill, "true"),
        "server stopped by hand": (f"systemctl stop {unit}", "true"),
    }
    harmless = {
        "logs rotated": f"logrotate -f /etc/logrotate.d/{unit}",
        "server reloaded": f"systemctl reload {unit}",
        "daemon killed": "systemctl kill --kill-whom=main -s KILL paceline",
        "API service restarted": "systemctl restart paceline-api",
        "network settings applied": "; ".join(_ANYWHERE["own address lost"]),
    }
    staying = Trouble(
        name="", place=active, cause="true", limit_s=None, setting=server.proxy, stays=True
    )
    errors_s = WARM_S if server.is_warm else DEADLINE_S
    return [
        *_listed(active, CARRIER_S, _NO_CARRIER),
        *_listed(active, FAILOVER_S, _ANYWHERE | failing),
        *_listed(active, errors_s, _OF_CONTENT),
        *_listed(active, errors_s, {"backend stopped": _BACKEND_STOPPED}, server.proxy),
        *_listed(active, errors_s, {"HTTPS backend stopped": _BACKEND_STOPPED}, server.https),
        # The waiting requests look like load at first.
        *_listed(active, 2 * FAILOVER_S, {"HTTPS backend hangs": _BACKEND_HANGS}, server.https),
        Trouble(
            name="backend stopped with long polls", place=active, limit_s=DEADLINE_S,
            cause=f"systemctl start push; sleep 3; {_BACKEND_STOPPED[0]}",
            cure=f"systemctl stop push; {_BACKEND_STOPPED[1]}", setting=server.proxy, long_polls=15,
        ),
        Trouble(
            name="crash loop", place=active, limit_s=FAILOVER_S, steady_s=12.0,
            cause=f"systemd-run -q --unit crasher sh -c 'while :; do {kill}; sleep 4; done'",
            cure="systemctl stop crasher",
        ),
        *(Trouble(name=x, place=active, cause=cause, stays=True) for x, cause in harmless.items()),
        replace(staying, name="spike", visitors=400),
        replace(staying, name="spike with HTTPS", visitors=50, setting=server.https),
        replace(
            staying, name="full queue", visitors=60, is_turned_away=True,
            setting=server.proxy.replace(_BACKEND, _BACKEND_WITH_SHORT_QUEUE),
        ),
        replace(
            staying, name="maintenance page",
            cause=f"touch {MAINTENANCE_FILE}", cure=f"rm {MAINTENANCE_FILE}",
        ),
    ]  # fmt: skip


def _of_standby(server: Server) -> list[Trouble]:
    unit, extra = server.unit, f"{server.folder}/trouble.conf"
    latent = {
        "typo in the configuration": (f"echo 'Lisen 81;' >{extra}", f"rm {extra}"),
        "program missing": (f"chmod -x /usr/sbin/{unit}", f"chmod +x /usr/sbin/{unit}"),
        "unit masked": (f"systemctl mask {unit}", f"systemctl unmask {unit}"),
        "API service stopped": ("systemctl stop paceline-api", "systemctl start paceline-api"),
    }
    cold = {
        "server started by hand": (f"systemctl start {unit}", f"systemctl stop {unit}"),
        "port taken": (
            "systemd-run -q --unit squatter python3 -m http.server -d /nowhere 80",
            "systemctl stop squatter",
        ),
    }
    warm = {"server crashes": (f"systemctl kill -s KILL {unit}", "true")}
    lines = _NO_CARRIER | _ANYWHERE | _OF_CONTENT | latent | (warm if server.is_warm else cold)
    found = (
        *_listed(Place.STANDBY, UNNOTICED_S, lines),
        *_listed(Place.STANDBY, UNNOTICED_S, {"backend stopped": _BACKEND_STOPPED}, server.proxy),
    )
    return [replace(each, stays=True) for each in found]


def _of_both(server: Server, active: list[Trouble], standby: list[Trouble]) -> list[Trouble]:
    firsts, seconds = ({each.name: each for each in found} for found in (active, standby))
    pairs = (
        ("backend stopped", "backend stopped", Place.ACTIVE),
        ("backend stopped", "cable pulled", Place.STANDBY),
        ("cable pulled", "cable pulled", Place.STANDBY),
        ("dead path", "content missing", Place.ACTIVE),
        ("cable pulled", "API service stopped", None),
        ("server crashes", "dead path", None),
    )
    # A cold standby that has been tried in vain is left like any node with errors.
    return_s = FAILOVER_S if server.is_warm else 2 * FAILOVER_S
    return [
        Trouble(
            name="backend down", place=Place.BOTH, limit_s=None,
            cause=server.configure(server.overloaded), cure=server.configure(""),
        ),
        *(
            replace(
                firsts[first], name=f"{first} + {second}", second=seconds[second],
                first_cured=cured, limit_s=return_s if cured is Place.ACTIVE else FAILOVER_S,
            )
            for first, second, cured in pairs
        ),
    ]  # fmt: skip


def draw(seed: int, troubles: list[Trouble], count: int) -> list[Trouble]:
    """Return this many troubles in a random order. Each comes once before any comes again."""
    chance, drawn = Random(seed), list[Trouble]()
    while len(drawn) < count:
        drawn += chance.sample(troubles, len(troubles))
    return drawn[:count]
