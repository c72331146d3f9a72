"""What goes wrong with a web site on an ordinary day. Pure."""

from dataclasses import dataclass
from enum import StrEnum
from random import Random

ADDRESS, GATEWAY = "10.20.0.30", "10.20.0.1"
PAGE = "/var/www/html/index.html"
CARRIER_S, FAILOVER_S = 3.0, 20.0
"""The longest downtime after a lost carrier, and after any other trouble of the active node."""
UNNOTICED_S = 2.0
"""The client's own timeout. A trouble that should not concern it may cost one request."""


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


SERVERS = {
    "apache": Server(
        name="apache",
        unit="apache2",
        packages=("apache2", "apache2-bin", "apache2-data", "apache2-utils", "logrotate"),
        folder="/etc/apache2/conf-enabled",
        overloaded="Redirect 503 /",
    ),
    "nginx": Server(
        name="nginx",
        unit="nginx",
        packages=("logrotate",),
        folder="/etc/nginx/conf.d",
        overloaded=f"server {{ listen 80; server_name {ADDRESS}; return 503; }}",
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


POWER_CUT = Trouble(name="power cut", place=Place.ACTIVE, cause="", limit_s=FAILOVER_S)


def troubles_of(server: Server) -> list[Trouble]:
    """Return all troubles for a server."""
    unit, extra = server.unit, f"{server.folder}/trouble.conf"
    chain = (
        "add table inet trouble; add chain inet trouble in { type filter hook input priority 0; }"
    )
    reload = f"if systemctl -q is-active {unit}; then systemctl reload {unit}; fi"
    kill = f"systemctl kill -s KILL {unit}"
    route = f"ip route replace default via {GATEWAY}"
    # A server that stops waits for this request, and a busy site always has one.
    begin_request = f"exec 3<>/dev/tcp/{ADDRESS}/80; printf GET >&3; sleep 0.1"
    anywhere = {
        "cable pulled": (
            f"bash -c '{begin_request}; ip link set $PORT down'",
            "ip link set $PORT up",
        ),
        "dead path": ("ip link set $PORT nomaster", "ip link set $PORT master switch"),
        "interface disabled": ("ip link set public0 down", f"ip link set public0 up; {route}"),
        "default route lost": ("ip route delete default", route),
        "content missing": ("mv /var/www/html /var/www/away", "mv /var/www/away /var/www/html"),
        "page unreadable": (f"chmod 600 {PAGE}", f"chmod 644 {PAGE}"),
        "port blocked": (
            f"nft '{chain}; add rule inet trouble in tcp dport 80 drop'",
            "nft delete table inet trouble",
        ),
    }
    failing = {
        "server hangs": (f"systemctl kill -s STOP {unit}", "true"),
        "server crashes": (kill, "true"),
        "server stopped by hand": (f"systemctl stop {unit}", "true"),
    }
    harmless = {
        "logs rotated": f"logrotate -f /etc/logrotate.d/{unit}",
        "server reloaded": f"systemctl reload {unit}",
        "daemon killed": "systemctl kill --kill-whom=main -s KILL paceline",
        "API service restarted": "systemctl restart paceline-api",
    }
    latent = {
        "typo in the configuration": (f"echo 'Lisen 81;' >{extra}", f"rm {extra}"),
        "program missing": (f"chmod -x /usr/sbin/{unit}", f"chmod +x /usr/sbin/{unit}"),
        "unit masked": (f"systemctl mask {unit}", f"systemctl unmask {unit}"),
        "server started by hand": (f"systemctl start {unit}", f"systemctl stop {unit}"),
        "port taken": (
            "systemd-run -q --unit squatter python3 -m http.server -d /nowhere 80",
            "systemctl stop squatter",
        ),
    }
    active, standby = Place.ACTIVE, Place.STANDBY
    return [
        POWER_CUT,
        *(
            Trouble(
                name=name, place=active, cause=cause, cure=cure,
                limit_s=CARRIER_S if name in ("cable pulled", "interface disabled") else FAILOVER_S,
            )
            for name, (cause, cure) in (anywhere | failing).items()
        ),
        Trouble(
            name="crash loop", place=active, limit_s=FAILOVER_S, steady_s=12.0,
            cause=f"systemd-run -q --unit crasher sh -c 'while :; do {kill}; sleep 4; done'",
            cure="systemctl stop crasher",
        ),
        *(Trouble(name=name, place=active, cause=cause) for name, cause in harmless.items()),
        *(
            Trouble(name=name, place=standby, cause=cause, cure=cure)
            for name, (cause, cure) in (anywhere | latent).items()
        ),
        Trouble(
            name="backend down", place=Place.BOTH, limit_s=None,
            cause=f"echo '{server.overloaded}' >{extra}; {reload}", cure=f"rm {extra}; {reload}",
        ),
    ]  # fmt: skip


def draw(seed: int, troubles: list[Trouble], count: int) -> list[Trouble]:
    """Return this many troubles in a random order. Each comes once before any comes again."""
    chance, drawn = Random(seed), list[Trouble]()
    while len(drawn) < count:
        drawn += chance.sample(troubles, len(troubles))
    return drawn[:count]
