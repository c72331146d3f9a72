"""This node itself: services, files, facts, accounts, keys."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import TYPE_CHECKING, Protocol

from paceline.cib.access.authorize import Reading
from paceline.model.corosync.missing_vote import NoVote
from paceline.model.rights import Right
from paceline.model.secrecy.web_certificate import WebCertificate
from paceline.ports.booth import BoothTools
from paceline.ports.cluster_text import ClusterText
from paceline.ports.file_calls import ServiceFiles
from paceline.ports.history import HistoryStore
from paceline.ports.host_calls import HostSystem
from paceline.ports.log_calls import LogsRead, ReadLogs
from paceline.ports.node_calls import (
    DatagramsTried,
    FileName,
    KnownHost,
    NodeFacts,
    PeersSeen,
    RingRead,
    Service,
    ServiceAction,
    ServiceState,
    StandstillMeasured,
    TryDatagrams,
)
from paceline.ports.quorum_device import QuorumDeviceTools
from paceline.ports.sbd import SbdTools
from paceline.ports.setup import MachineSetup

if TYPE_CHECKING:
    from paceline.cib.access.history import HistoryRights


class ServiceControl(Protocol):
    """The node's service runner: systemd, or the lab's, which answers the same words."""

    def act(self, action: ServiceAction, service: Service, instance: str = "") -> str:
        """Do it and wait for its end; return "" or, in one line, why it failed."""
        ...

    def states(self, services: Sequence[Service]) -> tuple[ServiceState, ...]:
        """Return whether each runs and is enabled."""
        ...

    def begin_states(self, services: Sequence[Service]) -> Callable[[], tuple[ServiceState, ...]]:
        """Begin to ask for the states; return what waits for them. Other work fits in between."""
        ...


class NodeFiles(Protocol):
    """The files of the fixed list, and the cluster's state.

    Where a kind of file has instances, `instance` is which one: a name that is no path, else
    ValueError is raised.
    """

    def read(self, name: FileName, instance: str = "") -> bytes | None:
        """Return the content; None where there is no such file. Raises OSError."""
        ...

    def write(self, name: FileName, content: bytes, instance: str = "") -> None:
        """Replace the file as a whole, with its own owner and mode. Raises OSError."""
        ...

    def remove(self, name: FileName, instance: str = "") -> None:
        """Remove the file; one that is not there is no error. Raises OSError."""
        ...

    def instances(self, name: FileName) -> tuple[str, ...]:
        """Return which files of a kind are there, sorted. Raises OSError."""
        ...

    def has_cluster_state(self) -> bool:
        """Say whether a cluster's configuration or state is on this node."""
        ...

    def active_resources(self) -> tuple[str, ...]:
        """Return the resources that have an activation record on this node."""
        ...

    def remove_cluster(self) -> None:
        """Remove the cluster's configuration, keys and state; the node's own key stays."""
        ...


class LoginVerdict(StrEnum):
    """What PAM and the group say of a user."""

    ACCEPTED = "accepted"
    WRONG = "wrong"
    """User name and/or password."""
    NOT_A_CLUSTER_USER = "not-a-cluster-user"
    """The password is right; the user is not in the group haclient."""
    ACCOUNT_REFUSED = "account-refused"
    """The password is right; the account is expired, locked, or wants a new password."""
    BUSY = "busy"
    """Too many failures or too many at once; to be asked again later."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LoginAnswer:
    """The verdict, and PAM's own words where it was neither accepted nor wrong."""

    verdict: LoginVerdict
    detail: str = ""


class Login(Protocol):
    """Who may speak for the cluster: users of the group haclient, checked through PAM."""

    def check(self, user: str, password: str, *, source: str) -> LoginAnswer:
        """Look at once, never from a memory; takes up to seconds. `source` is who asks."""
        ...


@dataclass(frozen=True, slots=True, kw_only=True)
class TokenHolder:
    """Who holds a token, and whether it counts only with the holder's cluster certificate.

    `key` is the fingerprint of the holder's key, "" where it is not known yet.
    """

    name: str
    is_bound: bool
    key: str = ""
    is_shared: bool = False
    """An administrator gave it to several hosts: it counts with any certificate, or none."""


class TokenBook(Protocol):
    """The tokens this node gave out, hashed, and the hosts it may drive."""

    def issue(self, holder: str, key: str = "") -> str:
        """Make a token for the host with this key, and return it; only its hash is kept."""
        ...

    def accept(self, token: str, holder: str) -> None:
        """Accept a token that an administrator chose, from any host that shows it."""
        ...

    def find(self, token: str) -> TokenHolder | None:
        """Return who holds this token; None where nobody does, or it is expired."""
        ...

    def bind(self, token: str, key: str) -> None:
        """From now on the token counts only with a certificate of the cluster over this key."""
        ...

    def bind_hosts(self, names: Sequence[str]) -> None:
        """From now on the tokens of these hosts count only with their certificates."""
        ...

    def revoke(self, holders: Sequence[str]) -> None:
        """Forget every token of these hosts."""
        ...

    def known_hosts(self) -> Mapping[str, KnownHost]:
        """Return the hosts this node may drive, by name."""
        ...

    def known_addresses(self) -> Mapping[str, str]:
        """Return the addresses of hosts by name, also those that only a real pcs has noted."""
        ...

    def remember(self, hosts: Sequence[KnownHost]) -> None:
        """Keep hosts; an entry of the same name is replaced."""
        ...

    def forget(self, names: Sequence[str]) -> None:
        """Drop hosts."""
        ...


class Certificates(Protocol):
    """Keys and certificates. Every argument and result is PEM."""

    def make_authority(self, cluster_name: str) -> tuple[bytes, bytes]:
        """Make a cluster's authority; return its certificate and its key."""
        ...

    def sign(self, request: bytes, *, authority: bytes, key: bytes, name: str) -> bytes:
        """Return a certificate for the node `name` over the request's key.

        Raises ValueError where the request is none or not signed by its own key.
        """
        ...

    def request(self) -> bytes:
        """Return a signing request over this node's own key, which is made when missing."""
        ...

    def bundle_for_web(self, pem: bytes) -> tuple[bytes, WebCertificate]:
        """Return the user's chain and key as they are stored, and what they say.

        Raises ValueError with the reason why they cannot be used.
        """
        ...


class HostLook(Protocol):
    """What can be seen of this machine and from it."""

    def name(self) -> str:
        """Return the node's name: its host name, without the domain."""
        ...

    def time_ms(self) -> int:
        """Return this machine's clock: milliseconds since 1970."""
        ...

    def version(self) -> str:
        """Return the version of Paceline here."""
        ...

    def resolve(self, name: str) -> tuple[str, ...]:
        """Return the addresses that a name has here; empty where it has none."""
        ...

    def facts(self, names: Sequence[str]) -> NodeFacts:
        """Return everything; `names` are resolved. Takes up to some seconds."""
        ...

    def probe(self, targets: Sequence[tuple[str, str, int]]) -> PeersSeen:
        """Look at other nodes' services: (name, address or "", port) each, all at once."""
        ...

    def try_port(self, host: str, port: int) -> NoVote:
        """Connect to a witness, and say what came of it. Takes up to some seconds."""
        ...

    def try_datagrams(self, request: TryDatagrams) -> DatagramsTried:
        """Do one end of a test of UDP."""
        ...

    def measure_standstill(self, for_ms: int) -> StandstillMeasured:
        """Watch this machine for so long."""
        ...

    def read_ring(self, days: int) -> RingRead:
        """Return how the ring is, and what was seen of it. Raises UnreachableError."""
        ...


class Rights(Protocol):
    """Who may do what here, by the access control lists of this node's cluster."""

    def find_refusal(self, right: Right, user: str) -> str:
        """Return why the user has not this right, "" where he has it."""
        ...

    def reading_of(self, user: str) -> Reading:
        """Return how much the user may read."""
        ...

    def find_readable(
        self, document: bytes, user: str, later: Iterable[bytes] = ()
    ) -> bytes | None:
        """Return what the user may read of an old configuration; None where that is nothing.

        `later` are the versions since. If nothing is left out, it is `document` itself.
        """
        ...

    def to_past(self, user: str) -> "HistoryRights":
        """Return the user's rights to the history."""
        ...

    def remote_hosts(self, hosts: Sequence[str]) -> tuple[str, ...]:
        """Return those of the hosts that are remote or guest nodes: their tokens never count."""
        ...


class RandomBytes(Protocol):
    """The system's source of keys."""

    def __call__(self, size: int, /) -> bytes:
        """Return `size` bytes fit for keys."""
        ...


@dataclass(frozen=True, slots=True, kw_only=True)
class Node:
    """This node, all of it."""

    services: ServiceControl
    files: NodeFiles
    login: Login
    tokens: TokenBook
    certificates: Certificates
    look: HostLook
    random_bytes: RandomBytes
    quorum_device: QuorumDeviceTools
    sbd: SbdTools
    cluster_text: ClusterText
    booth: BoothTools
    rights: Rights
    past: HistoryStore
    read_logs: Callable[[ReadLogs], LogsRead]
    open_setup: Callable[[], MachineSetup]
    system: HostSystem
    open_service_files: Callable[[], ServiceFiles]
