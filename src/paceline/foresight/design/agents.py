"""What the design check knows about the common agents and units.

The facts come from the agents of resource-agents 4.12, DRBD 9 and PAF 2.3.
"""

from collections.abc import Mapping
from enum import Enum, auto

from msgspec import Struct

from paceline.model.plan import Agent
from paceline.model.values.agent_name import SERVICES


class Purpose(Enum):
    """What a resource is for."""

    ADDRESS = auto()
    STORAGE = auto()
    """It makes a disk or a directory usable on its own node."""
    SERVER = auto()
    """Clients connect to it."""
    HELPER = auto()
    """It serves the node or the cluster, and is no reason for an address to be somewhere."""
    OTHER = auto()


class KnownAgent(Struct, frozen=True, kw_only=True):
    """What one agent is for and what it needs.

    `program` lists alternatives, separated by `|`; the parameter `program_parameter` replaces
    them. `units` would start the same server at boot. `data` are the directories where the server
    usually keeps what it serves. `has_primary`: clients need the promoted instance.
    """

    purpose: Purpose
    program: str = ""
    program_parameter: str = ""
    units: tuple[str, ...] = ()
    data: tuple[str, ...] = ()
    has_primary: bool = False


def _server(
    program: str, parameter: str = "", *, units: str = "", data: str = "", primary: bool = False
) -> KnownAgent:
    return KnownAgent(
        purpose=Purpose.SERVER,
        program=program,
        program_parameter=parameter,
        units=tuple(units.split()),
        data=tuple(data.split()),
        has_primary=primary,
    )


def _storage(program: str = "") -> KnownAgent:
    return KnownAgent(purpose=Purpose.STORAGE, program=program)


_WEB_DATA = "/var/www /srv/www /usr/share/nginx/html"
_POSTGRESQL_DATA = "/var/lib/postgresql /var/lib/pgsql"
_MYSQL = _server(
    "mysqld_safe|safe_mysqld|mariadbd-safe",
    "binary",
    units="mariadb mysql mysqld",
    data="/var/lib/mysql",
    primary=True,
)
_ADDRESSES = "IPaddr2 IPaddr IPv6addr"
_HELPERS = """
    ping pingd ethmonitor ifspeed controld lvmlockd clvm o2cb SysInfo HealthCPU HealthIOWait
    HealthSMART ClusterMon MailTo NodeUtilization storage-mon attribute remote Route IPsrcaddr
    SendArp portblock nfsnotify awsvip awseip aws-vpc-move-ip azure-lb gcp-vpc-move-vip
"""
_OCF: Mapping[str, KnownAgent] = {
    **dict.fromkeys(_ADDRESSES.split(), KnownAgent(purpose=Purpose.ADDRESS)),
    **dict.fromkeys(_HELPERS.split(), KnownAgent(purpose=Purpose.HELPER)),
    "Filesystem": _storage(),
    "LVM": _storage("lvm"),
    "LVM-activate": _storage("lvm"),
    "ZFS": _storage("zpool"),
    "Raid1": _storage("mdadm"),
    "mdraid": _storage("mdadm"),
    "crypt": _storage("cryptsetup"),
    "iscsi": _storage("iscsiadm"),
    "drbd": KnownAgent(
        purpose=Purpose.STORAGE, program="drbdadm", units=("drbd",), has_primary=True
    ),
    "apache": _server("apache2|httpd|httpd2", "httpd", units="apache2 httpd", data=_WEB_DATA),
    "nginx": _server("nginx", "httpd", units="nginx", data=_WEB_DATA),
    "haproxy": _server("haproxy", units="haproxy"),
    "varnish": _server("varnishd", "binary", units="varnish"),
    "Squid": _server("", "squid_exe", units="squid"),
    "tomcat": _server(""),
    "pgsql": _server(
        "/usr/bin/pg_ctl", "pgctl", units="postgresql", data=_POSTGRESQL_DATA, primary=True
    ),
    "pgsqlms": _server("/usr/bin/pg_ctl", units="postgresql", data=_POSTGRESQL_DATA, primary=True),
    "mysql": _MYSQL,
    "mariadb": _MYSQL,
    "galera": _MYSQL,
    "redis": _server(
        "/usr/bin/redis-server",
        "bin",
        units="redis redis-server",
        data="/var/lib/redis",
        primary=True,
    ),
    "rabbitmq-cluster": _server("rabbitmq-server", units="rabbitmq-server"),
    "nfsserver": _server("rpc.nfsd", units="nfs-server"),
    "exportfs": _server("exportfs"),
    "iSCSITarget": _server(""),
    "iSCSILogicalUnit": _server(""),
    "named": _server("named", "named", units="named"),
    "slapd": _server("slapd", "slapd", units="slapd", data="/var/lib/ldap"),
    "postfix": _server("postfix", "binary", units="postfix", data="/var/spool/postfix"),
    "dovecot": _server("dovecot", "binary", units="dovecot"),
    "vsftpd": _server("vsftpd", "binpath", units="vsftpd"),
    "proftpd": _server("proftpd", "binary", units="proftpd"),
    "VirtualDomain": KnownAgent(purpose=Purpose.OTHER, program="virsh"),
    "docker": KnownAgent(purpose=Purpose.OTHER, program="docker"),
    "podman": KnownAgent(purpose=Purpose.OTHER, program="podman"),
    "anything": KnownAgent(purpose=Purpose.OTHER, program_parameter="binfile"),
}
_UNITS: Mapping[str, KnownAgent] = {
    unit: KnownAgent(purpose=Purpose.SERVER, data=known.data)
    for known in (*_OCF.values(), _server("", units="smbd smb lighttpd caddy traefik"))
    for unit in known.units
    if known.purpose is Purpose.SERVER
}
_UNKNOWN = KnownAgent(purpose=Purpose.OTHER)


def unit_of(agent: Agent) -> str:
    """Return the unit that a systemd, service or lsb resource controls, without `.service`."""
    return agent.agent_type.removesuffix(".service") if agent.agent_class in SERVICES else ""


def get_known_agent(agent: Agent) -> KnownAgent:
    """Return what is known about an agent; its purpose is OTHER if nothing is."""
    if agent.agent_class == "stonith":
        return KnownAgent(purpose=Purpose.HELPER)
    if unit := unit_of(agent):
        return _storage() if unit.endswith(".mount") else _UNITS.get(unit.split("@")[0], _UNKNOWN)
    return _OCF.get(agent.agent_type, _UNKNOWN) if agent.agent_class == "ocf" else _UNKNOWN
