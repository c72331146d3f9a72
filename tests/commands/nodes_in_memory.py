"""Nodes without machines: services, files and tokens in memory, joined without a network.

The nodes do what `commands.node_actions` does on real ones; only their ports are made up.
"""

import dataclasses
import errno
import hashlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields
from functools import partial
from pathlib import Path

import msgspec
from tests.commands.setup_in_memory import MemoryHardware, MemorySetup
from tests.commands.system_in_memory import MemorySystem

from paceline.adapters.auth.web_certificate import bundle
from paceline.adapters.clients.peer_https import LinkError, decode_answer
from paceline.adapters.history.reader import HistoryFileReader
from paceline.adapters.service_files.requests import LocalServiceFiles
from paceline.api.node_calls import Caller, NodeCalls
from paceline.cib.access.authorize import Reading, remote_hosts
from paceline.commands.request.contract import Ports, Request, Style, UsageError
from paceline.model.corosync.corosync_conf import is_package_example
from paceline.model.corosync.missing_vote import NoVote
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.findings import Findings
from paceline.model.host.watchdog_devices import WatchdogFacts
from paceline.model.rights import Right
from paceline.model.secrecy.web_certificate import WebCertificate
from paceline.model.values.node_name import find_name
from paceline.ports.daemon import Daemon
from paceline.ports.log_calls import LogsRead
from paceline.ports.node import (
    LoginAnswer,
    LoginVerdict,
    Node,
    TokenHolder,
)
from paceline.ports.node_calls import (
    CALL_NAMES,
    CLUSTER_SERVICES,
    DatagramsTried,
    FileName,
    Interface,
    KnownHost,
    NodeFacts,
    NodeRequest,
    PeerSeen,
    PeersSeen,
    RingRead,
    Service,
    ServiceAction,
    ServiceState,
    StandstillMeasured,
    TryDatagrams,
)
from paceline.ports.peers import CALL_MS_MAX, AnswerT, Greeting, PeerProblem, Place, Trouble
from paceline.runtime.node_actions import perform
from paceline.runtime.outsiders import find_outsider
from paceline.sim.admins.host import NoServiceFiles

PASSWORD = "correct horse"


@dataclass(slots=True, kw_only=True)
class MemoryNode:
    """One node; every port of its `Node` is this object."""

    name: str
    addresses: tuple[str, str]
    network: "MemoryNetwork"
    active: dict[Service, bool] = field(default_factory=dict)
    enabled: dict[Service, bool] = field(default_factory=dict)
    files: dict[FileName, bytes] = field(default_factory=dict)
    more_files: dict[tuple[FileName, str], bytes] = field(default_factory=dict)
    """Files of kinds that have instances."""
    issued: dict[str, str] = field(default_factory=dict)
    keys: dict[str, str] = field(default_factory=dict)
    """The key of the holder of each token, where it was said."""
    bound: set[str] = field(default_factory=set)
    hosts: dict[str, KnownHost] = field(default_factory=dict)
    bound_hosts: set[str] = field(default_factory=set)
    """Whose tokens count with their certificates only."""
    weak_users: set[str] = field(default_factory=set)
    """Users of the cluster who may not do everything."""
    configuration: bytes = b""
    """The CIB that it has stored."""
    broken: set[str] = field(default_factory=set)
    """What fails here: names of files and services, `removal`, `hosts`."""
    arbiter: str = ""
    """The authority of a quorum device provider here."""
    device_clusters: set[str] = field(default_factory=set)
    device_keys: str = ""
    blocks: set[str] = field(default_factory=set)
    """The nodes whose connections to corosync-qnetd its firewall drops."""
    disks: dict[str, str] = field(default_factory=dict)
    """Block devices and watchdogs by path, and what is written there."""
    clock_ms: int = 0
    watchdog_devices: tuple[WatchdogFacts, ...] = ()
    standstill_ms: int | None = 6
    """None where it allows no real-time priority."""
    ring: RingRead | None = None
    links: tuple[tuple[int, int, str], ...] = ()
    log_folders: tuple[str, ...] = ("/var/log/corosync",)
    quorum: str = ""
    platform: str = "bare-metal"
    watchdog_ms: int = 0
    watchdog_fencing_ms: int = 0
    resolves: dict[str, tuple[str, ...]] = field(default_factory=dict)
    """Names that lead elsewhere on this node than the network has them."""
    system: MemorySystem = field(default_factory=MemorySystem)
    hardware: MemoryHardware = field(default_factory=MemoryHardware)

    # ---- services ----

    def act(self, action: ServiceAction, service: Service, instance: str = "") -> str:
        if service.value in self.broken and action is ServiceAction.START:
            return "it does not start"
        match action:
            case ServiceAction.START:
                self.active[service] = True
            case ServiceAction.STOP | ServiceAction.KILL:
                self.active[service] = False
            case ServiceAction.ENABLE:
                self.enabled[service] = True
            case ServiceAction.DISABLE:
                self.enabled[service] = False
        unit = f"{service.value}@{instance}" if instance else service.value
        self.network.log.append(f"{self.name}: {action.value} {unit}")
        return ""

    def states(self, services: Sequence[Service]) -> tuple[ServiceState, ...]:
        return tuple(
            ServiceState(
                service=service,
                active="active" if self.active.get(service) else "inactive",
                enabled="enabled" if self.enabled.get(service) else "disabled",
            )
            for service in services
        )

    def begin_states(self, services: Sequence[Service]) -> Callable[[], tuple[ServiceState, ...]]:
        return lambda: self.states(services)

    # ---- files ----

    def read(self, name: FileName, instance: str = "") -> bytes | None:
        return self.more_files.get((name, instance)) if instance else self.files.get(name)

    def write(self, name: FileName, content: bytes, instance: str = "") -> None:
        if name.value in self.broken:
            raise OSError(28, "No space left on device")
        if instance:
            self.more_files[name, instance] = content
        else:
            self.files[name] = content

    def remove(self, name: FileName, instance: str = "") -> None:
        if instance:
            self.more_files.pop((name, instance), None)
        else:
            self.files.pop(name, None)

    def instances(self, name: FileName) -> tuple[str, ...]:
        return tuple(sorted(instance for kind, instance in self.more_files if kind is name))

    def has_cluster_state(self) -> bool:
        conf = self.files.get(FileName.COROSYNC_CONF, b"")
        return bool(self.files) and not is_package_example(conf.decode())

    def active_resources(self):
        return ()

    def remove_cluster(self) -> None:
        if "removal" in self.broken:
            raise OSError(errno.EROFS, "Read-only file system", "/etc/corosync/authkey")
        self.network.log.append(f"{self.name}: removed")
        self.files.clear()

    # ---- login and tokens ----

    def check(self, user: str, password: str, *, source: str) -> LoginAnswer:
        is_right = user in ("hacluster", *self.weak_users) and password == PASSWORD
        return LoginAnswer(verdict=LoginVerdict.ACCEPTED if is_right else LoginVerdict.WRONG)

    def issue(self, holder: str, key: str = "") -> str:
        token = f"{self.name}-for-{holder}"
        self.issued[token] = holder
        self.keys[token] = key
        return token

    def find(self, token: str) -> TokenHolder | None:
        holder = self.issued.get(token)
        if holder is None:
            return None
        return TokenHolder(name=holder, is_bound=token in self.bound, key=self.keys.get(token, ""))

    def bind(self, token: str, key: str) -> None:
        self.bound.add(token)
        self.keys[token] = key

    def bind_hosts(self, names: Sequence[str]) -> None:
        self.bound_hosts.update(names)

    def revoke(self, holders: Sequence[str]) -> None:
        self.issued = {t: h for t, h in self.issued.items() if h not in holders}

    def known_addresses(self) -> Mapping[str, str]:
        return {name: host.address for name, host in self.known_hosts().items()}

    def known_hosts(self) -> Mapping[str, KnownHost]:
        return self.hosts

    def remember(self, hosts: Sequence[KnownHost]) -> None:
        if "hosts" in self.broken:
            raise OSError(errno.ENOSPC, "No space left on device", "/var/lib/paceline/hosts.json")
        self.hosts.update({host.name: host for host in hosts})

    def forget(self, names: Sequence[str]) -> None:
        self.hosts = {name: host for name, host in self.hosts.items() if name not in names}

    # ---- look ----

    def facts(self, names: Sequence[str]) -> NodeFacts:
        # Of no network, so no second link by itself.
        third = self.addresses[0].replace("192.168.222.", "10.9.0.") + "/32"
        remote_key = self.files.get(FileName.REMOTE_AUTHKEY)
        stored = self.files.get(FileName.WEB_CERTIFICATE)
        described = bundle(stored)[1] if stored else WebCertificate()
        return NodeFacts(
            name=self.name,
            time_ms=self.clock_ms,
            version="1",
            corosync_version="3.1.7",
            family=self.system.family,
            watchdog_devices=self.watchdog_devices,
            interfaces=(
                Interface(
                    name="ens33", mtu=1500, is_up=True, addresses=(f"{self.addresses[0]}/24",)
                ),
                Interface(
                    name="ens37", mtu=1500, is_up=True, addresses=(f"{self.addresses[1]}/24",)
                ),
                Interface(name="ens38", mtu=1500, is_up=True, addresses=(third,)),
            ),
            services=self.states(CLUSTER_SERVICES),
            resolved=tuple((name, self.resolve(name)) for name in names),
            is_in_cluster=self.has_cluster_state(),
            cluster_name="shop" if self.files else "",
            engine_files=tuple(
                (name.value, hashlib.sha256(content).hexdigest())
                for name, content in self.files.items()
                if name in (FileName.COROSYNC_CONF, FileName.COROSYNC_AUTHKEY)
            ),
            disk_free=1 << 40,
            agents=1,
            links=self.links,
            log_folders=self.log_folders,
            quorum=self.quorum,
            platform=self.platform,
            remote_key=hashlib.sha256(remote_key).hexdigest() if remote_key else "",
            web_certificate=described,
            watchdog_ms=self.watchdog_ms,
            watchdog_fencing_ms=self.watchdog_fencing_ms,
        )

    def resolve(self, name: str) -> tuple[str, ...]:
        found = self.network.aliases.get(name, name)
        if found in self.resolves or found not in self.network.nodes:
            return self.resolves.get(found, ())
        return self.network.nodes[found].addresses[:1]

    def probe(self, targets: Sequence[tuple[str, str, int]]) -> PeersSeen:
        return PeersSeen(
            seen=tuple(self._seen(name, address, port) for name, address, port in targets)
        )

    def _seen(self, name: str, address: str, port: int) -> PeerSeen:
        state, key = "ok", ""
        if name in self.network.aliases:
            state, key = "wrong-node", f"key of {self.network.aliases[name]}"
        if address == "127.0.0.1":
            key = f"key of {self.name}"
        if address in self.network.unreached:
            state = "silent"
        if not address and not self.resolve(name):
            state = "unknown-name"
        return PeerSeen(name=name, address=address, port=port, state=state, key=key)

    def try_port(self, host: str, port: int) -> NoVote:
        addresses, network = self.resolve(host), self.network
        found = next((x for x in network.nodes.values() if x.addresses[0] in addresses), None)
        if found is None:
            return NoVote.UNREACHED if addresses else NoVote.UNKNOWN_NAME
        if found.name in network.silent or self.name in found.blocks:
            return NoVote.UNREACHED
        return NoVote.ANSWERS if found.active.get(Service.QNETD) else NoVote.PORT_CLOSED

    def try_datagrams(self, request: TryDatagrams) -> DatagramsTried:
        others = [n for n in self.network.nodes.values() if n is not self]
        heard = tuple((address, 1472) for node in others for address in node.addresses)
        return DatagramsTried(heard=heard)

    def measure_standstill(self, for_ms: int) -> StandstillMeasured:
        found_ms = self.standstill_ms
        return StandstillMeasured(is_real_time=found_ms is not None, longest_ms=found_ms or 0)

    def read_ring(self, days: int) -> RingRead:
        if self.ring is None:
            raise UnreachableError("no Corosync")
        return self.ring

    def time_ms(self) -> int:
        return self.clock_ms

    def version(self) -> str:
        return "1"

    # ---- quorum device ----

    def is_arbiter_set_up(self) -> bool:
        return bool(self.arbiter)

    def set_up_arbiter(self) -> None:
        self.arbiter = f"authority of {self.name}"

    def serve_as_witness(self) -> None:
        self.set_up_arbiter()
        self.active[Service.QNETD] = True

    def remove_arbiter(self) -> None:
        self.arbiter = ""

    def arbiter_text(self, *, is_full: bool, cluster: str = "") -> str:
        if not self.active.get(Service.QNETD):
            raise UnreachableError("it does not run")
        return "".join(f'Cluster "{name}":\n' for name in self.device_clusters)

    def authority(self) -> bytes:
        return self.arbiter.encode()

    def sign_request(self, request: bytes, cluster: str) -> bytes:
        self.device_clusters.add(cluster)
        return f"{self.name} signs {request.decode()}".encode()

    def make_request(self, authority: bytes, cluster: str) -> bytes:
        self.device_keys = authority.decode()
        return f"{self.name} of {cluster}".encode()

    def accept(self, certificate: bytes, cluster: str) -> None:
        self.device_keys += f"; {certificate.decode()}"

    def trust(self, authority: bytes) -> None:
        self.device_keys = authority.decode()

    def import_key(self, bundle: bytes) -> None:
        if not self.device_keys:
            raise UnreachableError("there is no database")
        self.device_keys += f"; {bundle.decode()}"

    def has_certificate(self, authority: bytes, cluster: str) -> bool:
        keys = self.device_keys
        return keys.startswith(f"{authority.decode()};") and keys.endswith(f" of {cluster}")

    def forget_device(self) -> None:
        self.device_keys = ""

    def device_text(self, *, is_full: bool) -> str:
        raise UnreachableError("it does not run")

    # ---- sbd ----

    def is_installed(self) -> bool:
        return "sbd" not in self.broken

    def is_watchdog(self, path: str) -> bool:
        return path in self.disks

    def is_block_device(self, path: str) -> bool:
        return path in self.disks

    def create(self, device: str, timeouts_s: Sequence[tuple[str, str]]) -> None:
        if device not in self.disks:
            raise UnreachableError("sbd failed; please check the logs.")
        self.disks[device] = " ".join(f"{letter}={value}" for letter, value in timeouts_s)

    def send(self, device: str, node: str, message: str) -> None:
        self.disks[device] = f"0\t{node}\t{message}\n"

    def messages(self, device: str) -> str:
        return self.disks[device]

    def header(self, device: str) -> str:
        return f"==Dumping header on disk {device}\n"

    def watchdogs(self) -> tuple[str, ...]:
        return tuple(path for path in self.disks if "watchdog" in path)

    def test_watchdog(self, path: str) -> None:
        self.network.log.append(f"{self.name}: reset by {path}")

    # ---- cluster text ----

    def status(self, *, is_full: bool, hides_inactive: bool, is_json: bool = False) -> str:
        if not self.active.get(Service.PACELINE):
            raise UnreachableError("cluster is not currently running on this node")
        if is_json:
            return f'{{"coordinator": "{self.name}"}}'
        return f"Status as {self.name} sees it{', in full' * is_full}\n"

    # ---- booth ----

    booth_options: tuple[str, ...] = ()

    def knows(self, option: str) -> bool:
        return option in self.booth_options

    def ask(self, command: str, name: str, *, ticket: str = "", site: str = "") -> str:
        self.network.log.append(f"{self.name}: booth {command} {name} {ticket} {site}".rstrip())
        if "booth" in self.broken:
            raise UnreachableError("it does not answer")
        return f"{command} of {name}\n"

    # ---- rights ----

    def find_refusal(self, right: Right, user: str) -> str:
        return f"{user} may not" if user in self.weak_users else ""

    def reading_of(self, user: str) -> Reading:
        return Reading(has_status=user not in self.weak_users)

    def remote_hosts(self, hosts: Sequence[str]) -> tuple[str, ...]:
        return remote_hosts(hosts, self.configuration)

    # ---- certificates ----

    def make_authority(self, cluster_name: str) -> tuple[bytes, bytes]:
        return f"authority of {cluster_name}".encode(), b"authority key"

    def sign(self, request: bytes, *, authority: bytes, key: bytes, name: str) -> bytes:
        return b"certificate of " + name.encode()

    def request(self) -> bytes:
        return b"request of " + self.name.encode()

    def bundle_for_web(self, pem: bytes) -> tuple[bytes, WebCertificate]:
        return bundle(pem)


class _Look:
    """The node's look: `name` is a method there, and a field of the node."""

    def __init__(self, node: MemoryNode) -> None:
        self._node = node
        self.facts, self.probe, self.resolve = node.facts, node.probe, node.resolve
        self.try_port = node.try_port
        self.measure_standstill, self.read_ring = node.measure_standstill, node.read_ring
        self.try_datagrams, self.time_ms, self.version = (
            node.try_datagrams,
            node.time_ms,
            node.version,
        )

    def name(self) -> str:
        return self._node.name


class _QuorumDevice:
    """The node's quorum device: `sign` and `forget` are methods of other ports of the node, too."""

    def __init__(self, node: MemoryNode) -> None:
        self.is_arbiter_set_up, self.set_up_arbiter = node.is_arbiter_set_up, node.set_up_arbiter
        self.remove_arbiter, self.arbiter_text = node.remove_arbiter, node.arbiter_text
        self.authority, self.sign = node.authority, node.sign_request
        self.make_request, self.accept = node.make_request, node.accept
        self.trust, self.import_key = node.trust, node.import_key
        self.is_suspended = lambda: False
        self.signed_clusters = lambda: tuple(sorted(node.device_clusters))
        self.has_certificate = node.has_certificate
        self.forget, self.device_text = node.forget_device, node.device_text


def _random_bytes(size: int, /) -> bytes:
    return hashlib.shake_256(b"seed").digest(size)


@dataclass(slots=True, kw_only=True)
class MemoryNetwork:
    """Nodes by name. `silent` do not answer; addresses in `unreached` are not reached by probes."""

    nodes: dict[str, MemoryNode] = field(default_factory=dict)
    silent: set[str] = field(default_factory=set)
    unreached: set[str] = field(default_factory=set)
    misled: dict[str, str] = field(default_factory=dict)
    """A name that leads to another node."""
    aliases: dict[str, str] = field(default_factory=dict)
    """Other names of nodes: `alpha` is worker1."""
    log: list[str] = field(default_factory=list)

    def add(self, *names: str) -> None:
        for number, name in enumerate(names, start=len(self.nodes) + 1):
            addresses = (f"192.168.222.3{number}", f"172.16.1.3{number}")
            self.nodes[name] = MemoryNode(name=name, addresses=addresses, network=self)

    def node(self, name: str) -> Node:
        found = self.nodes[name]
        node = Node(
            past=HistoryFileReader(Path("/nonexistent")),
            read_logs=lambda _asked: LogsRead(),
            services=found,
            files=found,
            login=found,
            tokens=found,
            certificates=found,
            look=_Look(found),
            random_bytes=_random_bytes,
            quorum_device=_QuorumDevice(found),
            sbd=found,
            cluster_text=found,
            booth=found,
            rights=found,
            system=found.system,
            open_setup=lambda: MemorySetup(found),
            open_service_files=NoServiceFiles,
        )
        if (folder := found.system.folder) is None:
            return node
        files = LocalServiceFiles(folder / "state", found.system, folder / "root")
        return dataclasses.replace(node, open_service_files=lambda: files)


class MemoryPeers:
    """`Peers` of one node of the network; tokens are checked as the node service checks them."""

    def __init__(self, network: MemoryNetwork, local: str) -> None:
        self._network, self._local = network, local

    def local_name(self) -> str:
        return self._local

    def is_local(self, name: str) -> bool:
        host = self._network.nodes[self._local].hosts.get(name)
        is_own = host is not None and host.fingerprint == f"key of {self._local}"
        return is_own or find_name(name, (self._local,)) is not None

    def known_hosts(self) -> tuple[KnownHost, ...]:
        return tuple(self._network.nodes[self._local].hosts.values())

    def forget_hosts(self, names: Sequence[str]) -> None:
        self._network.nodes[self._local].forget(names)

    def greet(self, places: Sequence[Place]) -> Iterator[tuple[Place, Greeting | PeerProblem]]:
        for place in places:
            leads = {**self._network.aliases, **self._network.misled}
            leads |= {node.addresses[0]: name for name, node in self._network.nodes.items()}
            word = place.address or place.name
            name = leads.get(word, word)
            node = self._network.nodes.get(name)
            if node is None:
                yield place, PeerProblem(trouble=Trouble.UNKNOWN_NAME, address=place.address)
            elif name in self._network.silent:
                yield place, PeerProblem(trouble=Trouble.SILENT, address=node.addresses[0])
            else:
                yield (
                    place,
                    Greeting(
                        name=node.name,
                        version="1",
                        address=node.addresses[0],
                        port=place.port,
                        fingerprint=f"key of {node.name}",
                        clock_ms=node.clock_ms,
                        clock_error_ms=1,
                    ),
                )

    def authenticate(
        self, greetings: Sequence[Greeting], *, user: str, password: str, holder: str
    ) -> Iterator[tuple[Greeting, KnownHost | PeerProblem]]:
        for greeting in greetings:
            node = self._network.nodes[greeting.name]
            if node.check(user, password, source="").verdict is not LoginVerdict.ACCEPTED:
                wrong = "Username and/or password is incorrect"
                yield (
                    greeting,
                    PeerProblem(trouble=Trouble.REFUSED_CALL, code="wrong-password", detail=wrong),
                )
                continue
            yield (
                greeting,
                KnownHost(
                    name=greeting.name,
                    address=greeting.address,
                    port=greeting.port,
                    token=node.issue(holder, f"key of {self._local}"),
                    fingerprint=greeting.fingerprint,
                ),
            )

    def ask(
        self,
        requests: Sequence[tuple[str, NodeRequest]],
        answer: type[AnswerT],
        *,
        hosts: Sequence[KnownHost] = (),
        wait_ms_max: int = CALL_MS_MAX,
        meanwhile: Callable[[], None] | None = None,
    ) -> Iterator[tuple[str, AnswerT | PeerProblem]]:
        known = {host.name: host for host in (*self.known_hosts(), *hosts)}
        results: list[tuple[str, AnswerT | PeerProblem]] = []
        for name, request in requests:
            host = known.get(find_name(name, known) or "")
            results.append((name, self._ask(name, request, answer, host)))
        return iter(results)

    def _ask(
        self, name: str, request: NodeRequest, answer: type[AnswerT], host: KnownHost | None
    ) -> AnswerT | PeerProblem:
        node = name
        if host is not None and host.fingerprint:
            node = host.fingerprint.removeprefix("key of ")
        if find_name(name, (self._local,)) is not None:
            node = self._local
        if node != self._local:
            if host is None:
                return PeerProblem(trouble=Trouble.NOT_KNOWN)
            if node in self._network.silent:
                return PeerProblem(trouble=Trouble.SILENT, address=host.address)
            return self._call(node, host, request, answer)
        try:
            given = perform(request, self._network.node(node))
        except InvalidRequestError as error:
            first = error.reports[0]
            return PeerProblem(trouble=Trouble.REFUSED_CALL, code=first.code, detail=first.message)
        assert isinstance(given, answer)
        return given

    def _call(
        self, node: str, host: KnownHost, request: NodeRequest, answer: type[AnswerT]
    ) -> AnswerT | PeerProblem:
        """Have another node's service do it, which looks at our token and our certificate."""
        here, there = self._network.nodes[self._local], self._network.nodes[node]
        authority = there.files.get(FileName.CLUSTER_CA)
        is_shown = authority is not None and here.files.get(FileName.CLUSTER_CA) == authority
        certificate = here.files.get(FileName.NODE_CERTIFICATE, b"") if is_shown else b""
        caller = Caller(
            address=here.addresses[0],
            authorization=f"Bearer {host.token}",
            certified_name=certificate.decode().removeprefix("certificate of "),
            certified_key=f"key of {self._local}" if certificate else "",
        )
        calls = NodeCalls(
            there,
            lambda wanted, source: perform(wanted, self._network.node(node), source=source),
            has_authority=lambda: authority is not None,
            find_outsider=partial(find_outsider, self._network.node(node)),
        )
        try:
            given = calls.answer(CALL_NAMES[type(request)], msgspec.json.encode(request), caller)
        except OSError:
            detail = "internal error: see journalctl -u paceline-api on that node"
            return PeerProblem(trouble=Trouble.REFUSED_CALL, code="", detail=detail)
        place = Place(name=host.name, address=host.address, port=host.port)
        try:
            return decode_answer(place, given.status, given.body, answer)
        except LinkError as error:
            return error.problem


class _Unexpected:
    """A port that this test does not expect to be used."""

    def __getattr__(self, name: str) -> object:
        raise AssertionError(f"unexpected use of a port: {name}")


class ContentEngine:
    """Corosync's tools where only a configuration is shown to them, and it is fine."""

    def find_conf_fault(self, text: str) -> str:
        return ""

    def quorum_text(self) -> str:
        raise UnreachableError("cluster is not currently running on this node")


class Stopped(Daemon):
    """The daemon and the configuration of a cluster that does not run here."""

    is_live = True

    def ask(self, request: object, *, timeout_ms: int = 0) -> Mapping[str, object]:
        raise UnreachableError("cluster is not currently running on this node")

    def read(self) -> object:
        raise UnreachableError("cluster is not currently running on this node")


class MemoryFiles:
    """Text files of the local node: its corosync.conf."""

    def __init__(self, node: MemoryNode) -> None:
        self._node = node

    def read(self, path: str, *, bytes_max: int | None = None) -> str:
        content = self._node.files.get(FileName.COROSYNC_CONF)
        if content is None:
            raise FileNotFoundError(path)
        return content.decode()

    def write(self, path: str, text: str) -> None:
        raise AssertionError("unexpected write")

    def exists(self, path: str) -> bool:
        return FileName.COROSYNC_CONF in self._node.files


def ports_of(network: MemoryNetwork, local: str) -> Ports:
    """Return the ports of a command that runs on a node."""
    known = {
        "files": MemoryFiles(network.nodes[local]),
        "cib": Stopped(),
        "daemon": Stopped(),
        "corosync_conf_path": "/etc/corosync/corosync.conf",
        "now_ms": lambda: 1_780_315_200_000,
        "open_engine_tools": ContentEngine,
        "open_node": lambda: network.node(local),
        "open_peers": lambda: MemoryPeers(network, local),
    }
    others = {port.name: _Unexpected() for port in fields(Ports) if port.name not in known}
    del others["open_history"]  # by default none is kept
    del others["monotonic_ms"], others["pause"]  # the real clock
    del others["check_not_overtaken"]  # nobody else changes the configuration
    del others["read_during_restart"]  # no daemon restarts
    return Ports(**known, **others)


@dataclass(slots=True, kw_only=True)
class Asked:
    """A request, and what was shown for it."""

    request: Request
    shown: list[str]


def ask(
    words: str, *arguments: str, answers: Sequence[str] = (), classic: bool = False, **options: str
) -> Asked:
    """Return a request as the router would make it; options' `_` are `-`."""
    shown: list[str] = []
    left = list(answers)

    def answer(prompt: str, is_secret: bool) -> str:
        shown.append(prompt)
        if not left:
            raise UsageError("there is nobody to answer")
        return left.pop(0)

    request = Request(
        program="pcs",
        words=tuple(words.split()),
        arguments=arguments,
        options=options,
        findings=Findings(is_forced="force" in options),
        style=Style.CLASSIC if classic else Style.TODAY,
        user="root",
        cwd="/",
        environment={},
        is_terminal=bool(answers),
        progress=shown.append,
        ask=answer,
    )
    return Asked(request=request, shown=shown)
