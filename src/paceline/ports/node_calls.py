"""What one node may ask of another's node service: a small set of named calls, typed.

`POST /v1/NAME` with the request as JSON, answered with the call's answer as JSON, or with a
`CallRefused`. Only `hello` and `authenticate` are open to those who hold no token. Times are
milliseconds, sizes bytes. Fields may be added with a default; that is how two releases talk.
"""

from enum import StrEnum

from msgspec import Struct

from paceline.model.corosync.ring_record import Seen
from paceline.model.health.node_report import Disk as ShortDisk
from paceline.model.host.watchdog_devices import WatchdogFacts
from paceline.model.rights import Right
from paceline.model.secrecy.web_certificate import WebCertificate
from paceline.ports.file_calls import FilesHandled, HandleFiles
from paceline.ports.host_calls import ChangeHost, HostChanged, HostInspected, InspectHost
from paceline.ports.log_calls import LogsRead, ReadLogs
from paceline.ports.setup_calls import (
    DisksRead,
    MachineRead,
    OpenPorts,
    PlugsRead,
    PowerRead,
    ReadDisks,
    ReadMachine,
    ReadPlugs,
    ReadPower,
)

INSTANCE_LENGTH_MAX = 128
"""The name of one file among several of a kind."""
NAMES_MAX = 64
"""Names in one request: four times the nodes of the largest cluster."""
FILES_MAX = 16
"""Files, hosts or devices in one request."""
FILE_BYTES_MAX = 1 << 20
"""One file of the fixed list: the largest, corosync.conf, has some KB."""


class FileName(StrEnum):
    """The only files that may be sent to a node or fetched from it, by what people call them."""

    COROSYNC_CONF = "corosync.conf"
    COROSYNC_AUTHKEY = "corosync authkey"
    REMOTE_AUTHKEY = "pacemaker_remote authkey"
    PACEMAKER_AUTHKEY = "pacemaker authkey"
    """/etc/pacemaker/authkey: on a remote node, its key."""
    CLUSTER_CA = "cluster authority"
    CLUSTER_CA_KEY = "cluster authority key"
    NODE_CERTIFICATE = "node certificate"
    COROSYNC_UIDGID = "corosync uidgid"
    """Who else may speak to Corosync; one file an entry: has instances."""
    SBD_CONFIG = "sbd configuration"
    DR_CONFIG = "disaster-recovery configuration"
    BOOTH_CONFIG = "booth configuration"
    """Has instances: `booth` is `booth.conf`."""
    BOOTH_KEY = "booth key"
    """Has instances: the file's name (`booth.key`)."""
    RESOURCE_SECRET = "resource secret"
    """Has instances: see `secret_instance`."""
    DAEMON_SETTINGS = "daemon settings"
    """/etc/paceline/paceline.conf."""
    WEB_CERTIFICATE = "web certificate"
    """The user's, with its chain and key."""


def secret_instance(resource: str, parameter: str) -> str:
    """Return which file has a parameter's secret; no id contains a colon."""
    return f"{resource}:{parameter}"


class Service(StrEnum):
    """The services of a node that may be asked about or changed."""

    COROSYNC = "corosync"
    PACELINE = "paceline"
    NODE_SERVICE = "paceline-api"
    REMOTE = "paceline-remote"
    SBD = "sbd"
    QDEVICE = "corosync-qdevice"
    QNETD = "corosync-qnetd"
    BOOTH = "booth"
    """Has instances: `booth@NAME`."""
    WATCHDOG_DRIVER = "paceline-watchdog"
    """Has instances: it loads the kernel module of that name."""


CLUSTER_SERVICES = (Service.COROSYNC, Service.PACELINE, Service.NODE_SERVICE)
"""Those that every node has."""


class ServiceAction(StrEnum):
    """What may be done to a service."""

    START = "start"
    STOP = "stop"
    ENABLE = "enable"
    DISABLE = "disable"
    KILL = "kill"
    RESTART_IN_PLACE = "restart-in-place"
    """Ask the daemon to restart while its resources run on."""


class ServiceState(Struct, frozen=True, kw_only=True):
    """What the service runner says of one service, in its words (`active`, `disabled`, ...)."""

    service: Service
    active: str = "unknown"
    enabled: str = "unknown"


class Interface(Struct, frozen=True, kw_only=True):
    """A network interface; its addresses as `192.168.222.31/24`, without link-local ones."""

    name: str
    mtu: int
    is_up: bool
    addresses: tuple[str, ...] = ()
    automatic: tuple[str, ...] = ()
    """Those of its IPv6 addresses that come from SLAAC or DHCPv6."""
    temporary: tuple[str, ...] = ()
    """Those that are IPv6 privacy addresses, which the kernel replaces every day."""


class CallRefused(Struct, frozen=True, kw_only=True):
    """The node answers, but not with what was asked. `code` is a stable word."""

    code: str
    message: str


class SayHello(Struct, frozen=True, kw_only=True):
    """Who are you? Open to all: it tells no more than a mail server's greeting."""


class Hello(Struct, frozen=True, kw_only=True):
    """The node's own name and clock, and the version of its Paceline."""

    name: str
    time_ms: int
    version: str


class Authenticate(Struct, frozen=True, kw_only=True):
    """Ask for a token for the host `holder`, with the name and password of a cluster user.

    `key` is the fingerprint of the holder's key, where it is known.
    """

    user: str
    password: str
    holder: str
    key: str = ""

    def __repr__(self) -> str:
        """Leave the password out."""
        return f"Authenticate(user={self.user!r}, holder={self.holder!r})"


class Authenticated(Struct, frozen=True, kw_only=True):
    """The token, which only the holder keeps in clear."""

    token: str

    def __repr__(self) -> str:
        """Leave the token out."""
        return "Authenticated()"


class IssueTokens(Struct, frozen=True, kw_only=True):
    """Make a token for each of these hosts, so that they too can drive this node.

    `keys` are the fingerprints of the holders' keys, in their order.
    """

    holders: tuple[str, ...]
    keys: tuple[str, ...] = ()


class TokensIssued(Struct, frozen=True, kw_only=True):
    """Holder and token, in the order asked."""

    tokens: tuple[tuple[str, str], ...]

    def __repr__(self) -> str:
        """Leave the tokens out."""
        return f"TokensIssued({len(self.tokens)})"


class KnownHost(Struct, frozen=True, kw_only=True):
    """A host this one may drive: where it listens, its token for us, its key's fingerprint."""

    name: str
    address: str
    port: int
    token: str
    fingerprint: str

    def __repr__(self) -> str:
        """Leave the token out."""
        return f"KnownHost({self.name!r}, {self.address!r}, {self.port})"


class RememberHosts(Struct, frozen=True, kw_only=True):
    """Keep these hosts; an entry of the same name is replaced."""

    hosts: tuple[KnownHost, ...]


class RevokeTokens(Struct, frozen=True, kw_only=True):
    """Forget every token that was given to these hosts."""

    holders: tuple[str, ...]


class Done(Struct, frozen=True, kw_only=True):
    """It is done; `detail` may say more."""

    detail: str = ""


class ReadFacts(Struct, frozen=True, kw_only=True):
    """Look at the node. `names` are resolved there."""

    names: tuple[str, ...] = ()


COROSYNC_LOG_FOLDERS = ("/var/log/corosync", "/var/log/cluster")
"""Where Corosync's package has its log rotated: Debian's, and that of RPM systems."""


class NodeFacts(Struct, frozen=True, kw_only=True):
    """What a node says about itself.

    `missing` names what is not installed, `resolved` the addresses of each name that was asked
    for ("" where there is none), `disk_free` the bytes free where the state is kept, `watchdog` the
    device or "". `cluster_name` is corosync.conf's; `is_in_cluster` also where only state is left.
    """

    name: str
    time_ms: int
    version: str
    corosync_version: str = ""
    system: str = ""
    family: str = ""
    distribution: str = ""
    """Both as in `model.host.packages.System`."""
    missing: tuple[str, ...] = ()
    interfaces: tuple[Interface, ...] = ()
    services: tuple[ServiceState, ...] = ()
    resolved: tuple[tuple[str, tuple[str, ...]], ...] = ()
    is_in_cluster: bool = False
    cluster_name: str = ""
    cluster_nodes: tuple[str, ...] = ()
    engine_files: tuple[tuple[str, str], ...] = ()
    """Digests of Corosync's files that have to be equal on all nodes, where they are there."""
    disk_free: int = 0
    short_disks: tuple[ShortDisk, ...] = ()
    watchdog: str = ""
    agents: int = 0
    corosync_system: str = ""
    links: tuple[tuple[int, int, str], ...] = ()
    """Link, node id and state as Corosync says (`connected`, ...), where it runs; not to itself."""
    drives: tuple[str, ...] = ()
    """The hosts that this node holds a token for."""
    firewall: str = ""
    """`firewalld`, `ufw`, `nft`, or "" where none was found."""
    log_folders: tuple[str, ...] = (COROSYNC_LOG_FOLDERS[0],)
    """Which of COROSYNC_LOG_FOLDERS are there."""
    quorum: str = ""
    """The output of `corosync-quorumtool -s`, where Corosync runs."""
    platform: str = ""
    """What the node runs on (`model.corosync.platforms`)."""
    remote_key: str = ""
    """The digest of the key for remote nodes, "" if it is missing."""
    web_certificate: WebCertificate = WebCertificate()
    """The user's certificate for the web UI."""
    watchdog_ms: int = 0
    """The timeout of the watchdog that the daemon feeds, or is configured to; 0 if unknown."""
    watchdog_devices: tuple[WatchdogFacts, ...] = ()
    """Those that the kernel describes; 0.7.0 does not say."""
    fed_watchdog: str = ""
    """PACELINE_WATCHDOG."""
    watchdog_fencing_ms: int = 0
    """`stonith-watchdog-timeout` in the node's copy of the configuration.

    A daemon keeps its promise to be reset until it ends, even if the option is removed. Then this
    is twice `watchdog_ms`.
    """
    ignored_settings: tuple[tuple[str, str], ...] = ()
    """Settings for Pacemaker without effect here: file and variable, or a drop-in and ""."""
    setting_mistakes: tuple[str, ...] = ()
    """What in paceline.conf is probably not read as it was meant; 0.7.0 does not say."""

    def is_active(self, service: Service) -> bool:
        """Say whether a service runs."""
        return ServicesRead(states=self.services).is_active(service)


class File(Struct, frozen=True, kw_only=True):
    """One file of the fixed list; `instance` tells files of one kind apart where there are more."""

    name: FileName
    content: bytes
    instance: str = ""

    def __repr__(self) -> str:
        """Leave the content out: it may be a key."""
        return f"File({self.name.value!r}, {len(self.content)} bytes)"


class PutFiles(Struct, frozen=True, kw_only=True):
    """Write these files, each as a whole, in this order.

    With `instead_of`, a corosync.conf is written only where one that says the same stands.
    """

    files: tuple[File, ...]
    instead_of: bytes = b""


class GetFiles(Struct, frozen=True, kw_only=True):
    """Fetch these files; those that are not there are left out."""

    names: tuple[FileName, ...]
    instance: str = ""


class RemoveFiles(Struct, frozen=True, kw_only=True):
    """Remove these files; one that is not there is no error."""

    names: tuple[FileName, ...]
    instance: str = ""


class FilesRead(Struct, frozen=True, kw_only=True):
    """The files that are there."""

    files: tuple[File, ...]


class MakeCertificateRequest(Struct, frozen=True, kw_only=True):
    """Ask for a signing request over the node's own key, which never leaves the node."""


class CertificateRequested(Struct, frozen=True, kw_only=True):
    """The signing request, PEM."""

    request: str


class ControlServices(Struct, frozen=True, kw_only=True):
    """Do one thing to these services, in this order."""

    action: ServiceAction
    services: tuple[Service, ...]
    instance: str = ""


class ReadServices(Struct, frozen=True, kw_only=True):
    """How are the services that every node has? Cheaper than all facts.

    With `others` it is asked for these instead.
    """

    others: tuple[Service, ...] = ()


class ServicesRead(Struct, frozen=True, kw_only=True):
    """The state of each service."""

    states: tuple[ServiceState, ...]

    def is_active(self, service: Service) -> bool:
        """Say whether a service runs."""
        return any(s.service is service and s.active == "active" for s in self.states)


class DestroyCluster(Struct, frozen=True, kw_only=True):
    """Stop the cluster on the node and remove its configuration, keys and state."""

    only_if_idle: bool = False
    """Remove nothing if resources may still run there after the stop."""


class DeviceStep(StrEnum):
    """The steps in which a node gets its certificate for a quorum device."""

    AUTHORITY = "authority"
    """At the arbiter: give the authority's certificate."""
    REQUEST = "request"
    """At the node, with the authority's certificate: make a key, give a signing request."""
    SIGN = "sign"
    """At the arbiter, with the request: give the certificate."""
    ACCEPT = "accept"
    """At the node, with the certificate: keep it."""
    FORGET = "forget"
    """At the node: remove key and certificates."""
    SET_UP = "set-up"
    """At the arbiter: make the authority, unless there is one."""
    CLIENTS = "clients"
    """At the arbiter: list the clusters that are connected, and since 0.8.0 all it signed for."""


class HandleDeviceKeys(Struct, frozen=True, kw_only=True):
    """Do one step; `content` is what the step before gave."""

    step: DeviceStep
    cluster: str = ""
    content: bytes = b""


class DeviceKeysHandled(Struct, frozen=True, kw_only=True):
    """What the step gives to the next one; no key is ever among it."""

    content: bytes = b""


class ReadSbd(Struct, frozen=True, kw_only=True):
    """How is sbd here? `watchdog` ("": none) and `devices` are paths that are to be looked at."""

    watchdog: str = ""
    devices: tuple[str, ...] = ()


class SbdRead(Struct, frozen=True, kw_only=True):
    """sbd's service, and what of the paths is not what it has to be."""

    is_installed: bool
    is_enabled: bool
    is_running: bool
    watchdog_is_missing: bool = False
    missing_devices: tuple[str, ...] = ()
    device_count: int = 0
    """How many devices its settings name."""


class ReadStatus(Struct, frozen=True, kw_only=True):
    """What does `pcs status` say there? With `is_overview`: `pcs overview`, as JSON."""

    is_full: bool = False
    hides_inactive: bool = False
    is_json: bool = False
    is_overview: bool = False


class StatusRead(Struct, frozen=True, kw_only=True):
    """The text; JSON where that was asked for."""

    text: str


class ProbePeers(Struct, frozen=True, kw_only=True):
    """Look from this node at others: name and port 2224 of each, its clock, and its UDP port.

    `udp` asks whether Corosync's datagrams get through: (name, address) pairs; it is tried only
    where Corosync does not hold the port on either side.
    """

    targets: tuple[tuple[str, str, int], ...]
    """Name, address ("" means: resolve the name), port."""
    is_port_only: bool = False
    """Only connect, as to a witness. Each state is then a `model.corosync.missing_vote.NoVote`."""


class PeerSeen(Struct, frozen=True, kw_only=True):
    """One target as seen from the node that was asked.

    `state` is ok, unknown-name, refused, rejected, silent, broken or wrong-node; `clock_ms` its
    clock minus the observer's, `clock_error_ms` how far that may be off.
    """

    name: str
    address: str = ""
    port: int = 0
    state: str = "ok"
    detail: str = ""
    clock_ms: int = 0
    clock_error_ms: int = 0
    key: str = ""
    """The fingerprint of the key that answered."""


class PeersSeen(Struct, frozen=True, kw_only=True):
    """Every target, in the order asked."""

    seen: tuple[PeerSeen, ...]


class Datagrams(StrEnum):
    """The two ends of the test of Corosync's UDP port."""

    LISTEN = "listen"
    SEND = "send"


class TryDatagrams(Struct, frozen=True, kw_only=True):
    """One end of a test of UDP between nodes, done only while Corosync is down on both.

    listen: wait `wait_ms` on `port` for datagrams that begin with `token`; the answer's `heard`
    holds each sender's address and the largest size that came. send: send `token` to each address
    in datagrams of `sizes` bytes that may not be fragmented.
    """

    role: Datagrams
    port: int
    token: str
    addresses: tuple[str, ...] = ()
    wait_ms: int = 1500
    sizes: tuple[int, ...] = (64,)


class DatagramsTried(Struct, frozen=True, kw_only=True):
    """What was heard, and why nothing could be tried ("" where it could)."""

    heard: tuple[tuple[str, int], ...] = ()
    problem: str = ""


class MeasureStandstill(Struct, frozen=True, kw_only=True):
    """How long does this machine stand still? It is watched for `for_ms`, five seconds at most."""

    for_ms: int


class StandstillMeasured(Struct, frozen=True, kw_only=True):
    """The longest standstill; nothing is measured where no real-time priority can be had."""

    is_real_time: bool
    longest_ms: int = 0


class ReadRing(Struct, frozen=True, kw_only=True):
    """How is Corosync's ring, and what was seen of it in so many days?"""

    days: int


class RingRead(Struct, frozen=True, kw_only=True):
    """The timers in effect; `breaks` counts how often this Corosync began to form a ring."""

    token_ms: int
    consensus_ms: int
    members: int
    breaks: int
    seen: Seen


class PastPart(StrEnum):
    """What may be asked of another member's past: the questions of `ports.history.Episodes`."""

    EPISODES = "episodes"
    EPISODE = "episode"
    SPANS = "spans"
    MOMENT = "moment"
    INPUT = "input"


class ReadPast(Struct, frozen=True, kw_only=True):
    """Read a part of the past; `which` is the time or the number that names it."""

    part: PastPart
    which: int = 0
    limit: int = 0


class PastRead(Struct, frozen=True, kw_only=True):
    """Records of `model.history`, as msgpack, packed with zlib."""

    packed: bytes

    def __repr__(self) -> str:
        """Configurations hold passwords."""
        return f"PastRead({len(self.packed)} bytes)"


NodeRequest = (
    SayHello
    | Authenticate
    | IssueTokens
    | RememberHosts
    | RevokeTokens
    | ReadFacts
    | ReadPast
    | ReadLogs
    | PutFiles
    | GetFiles
    | RemoveFiles
    | MakeCertificateRequest
    | ControlServices
    | ReadServices
    | DestroyCluster
    | ProbePeers
    | TryDatagrams
    | HandleDeviceKeys
    | ReadSbd
    | ReadStatus
    | ReadMachine
    | ReadDisks
    | OpenPorts
    | ReadPlugs
    | ReadPower
    | MeasureStandstill
    | ReadRing
    | InspectHost
    | ChangeHost
    | HandleFiles
)
NodeAnswer = (
    Hello
    | Authenticated
    | TokensIssued
    | Done
    | NodeFacts
    | PastRead
    | LogsRead
    | FilesRead
    | CertificateRequested
    | ServicesRead
    | PeersSeen
    | DatagramsTried
    | DeviceKeysHandled
    | SbdRead
    | StatusRead
    | MachineRead
    | DisksRead
    | PlugsRead
    | PowerRead
    | StandstillMeasured
    | RingRead
    | HostInspected
    | HostChanged
    | FilesHandled
)

KEYS = frozenset({
    FileName.COROSYNC_AUTHKEY, FileName.REMOTE_AUTHKEY, FileName.CLUSTER_CA_KEY,
    FileName.RESOURCE_SECRET, FileName.PACEMAKER_AUTHKEY, FileName.WEB_CERTIFICATE,
})  # fmt: skip
"""Files that only members of the cluster may fetch."""


CALLS: tuple[tuple[str, type[NodeRequest], type[NodeAnswer], Right], ...] = (
    ("hello", SayHello, Hello, Right.NOTHING),
    ("authenticate", Authenticate, Authenticated, Right.NOTHING),
    ("issue-tokens", IssueTokens, TokensIssued, Right.EVERYTHING),
    ("remember-hosts", RememberHosts, Done, Right.EVERYTHING),
    ("revoke-tokens", RevokeTokens, Done, Right.EVERYTHING),
    ("facts", ReadFacts, NodeFacts, Right.READ),
    ("past", ReadPast, PastRead, Right.MEMBER),
    ("logs", ReadLogs, LogsRead, Right.MEMBER),
    ("put-files", PutFiles, Done, Right.EVERYTHING),
    ("get-files", GetFiles, FilesRead, Right.READ),
    ("remove-files", RemoveFiles, Done, Right.EVERYTHING),
    ("certificate-request", MakeCertificateRequest, CertificateRequested, Right.EVERYTHING),
    ("services", ControlServices, Done, Right.EVERYTHING),
    ("services-state", ReadServices, ServicesRead, Right.READ),
    ("destroy", DestroyCluster, Done, Right.EVERYTHING),
    ("probe-peers", ProbePeers, PeersSeen, Right.READ),
    ("try-datagrams", TryDatagrams, DatagramsTried, Right.READ),
    ("device-keys", HandleDeviceKeys, DeviceKeysHandled, Right.EVERYTHING),
    ("sbd", ReadSbd, SbdRead, Right.READ),
    ("status", ReadStatus, StatusRead, Right.EVERYTHING),
    ("machine", ReadMachine, MachineRead, Right.EVERYTHING),
    ("disks", ReadDisks, DisksRead, Right.EVERYTHING),
    ("open-ports", OpenPorts, Done, Right.EVERYTHING),
    ("fence-plugs", ReadPlugs, PlugsRead, Right.EVERYTHING),
    ("fence-status", ReadPower, PowerRead, Right.EVERYTHING),
    ("standstill", MeasureStandstill, StandstillMeasured, Right.READ),
    ("ring", ReadRing, RingRead, Right.READ),
    ("inspect-host", InspectHost, HostInspected, Right.READ),
    ("change-host", ChangeHost, HostChanged, Right.MEMBER),
    ("service-files", HandleFiles, FilesHandled, Right.MEMBER),
)
"""Name on the wire, request, answer, and what who asks needs: more than nothing is a token."""

OPEN_CALLS = frozenset(name for name, _, _, right in CALLS if right is Right.NOTHING)
"""Calls that need no token."""
CALL_NAMES = {request: name for name, request, _, _ in CALLS}
_RIGHTS = {request: right for _, request, _, right in CALLS}


def right_of(request: NodeRequest) -> Right:
    """Return what who asks this needs."""
    if isinstance(request, GetFiles) and not KEYS.isdisjoint(request.names):
        return Right.MEMBER
    if isinstance(request, GetFiles) and (
        FileName.BOOTH_KEY in request.names or FileName.DAEMON_SETTINGS in request.names
    ):
        return Right.EVERYTHING
    if isinstance(request, InspectHost) and request.is_privileged:
        return Right.MEMBER
    return _RIGHTS[type(request)]


def user_right_of(request: NodeRequest) -> Right:
    """Return what the user of a command needs for this node to make the call.

    A token alone never reads files or runs programs. A member does that for its commands, which
    choose the files and programs, if their user has the right to everything.
    """
    right = right_of(request)
    is_host_call = isinstance(request, InspectHost | ChangeHost | ReadLogs | HandleFiles)
    return Right.EVERYTHING if is_host_call and right is Right.MEMBER else right
