"""A simulated machine as commands see it: systemd, its files, and the installed agents."""

import errno
from collections.abc import Callable, Sequence
from typing import Any, cast

from paceline.model.corosync.corosync_conf import ClusterConf, ConfNode, build_corosync_conf
from paceline.model.corosync.missing_vote import NoVote
from paceline.model.errors import refusal
from paceline.model.identifiers import RequestId
from paceline.model.values.agent_name import AgentName
from paceline.ports.checkpoints import Checkpoint
from paceline.ports.cib_store import CibSnapshot, PushOutcome
from paceline.ports.file_calls import Examine, FilesHandled, HandleFiles
from paceline.ports.host_calls import HostInspected, InspectHost, UnitState
from paceline.ports.node import Node
from paceline.ports.node_calls import (
    CLUSTER_SERVICES,
    FileName,
    KnownHost,
    NodeFacts,
    Service,
    ServiceAction,
    ServiceState,
)
from paceline.replica.events import NodesConfigured
from paceline.replica.requests import Shutdown
from paceline.sim.admins.absent import Absent
from paceline.sim.admins.process import Process
from paceline.sim.clock import MS
from paceline.sim.engine import SimulatedEngine
from paceline.sim.machine import Machine

COROSYNC_CONF = "/etc/corosync/corosync.conf"
START_MS_MAX = 90_000
STOP_MS_MAX = 1_800_000
"""The limits of the daemon's systemd unit."""
RESTART_MS = 1_000
DISK_FREE = 1 << 30
KEYS = (
    FileName.COROSYNC_AUTHKEY,
    FileName.REMOTE_AUTHKEY,
    FileName.CLUSTER_CA,
    FileName.CLUSTER_CA_KEY,
)
PARAMETERS = (
    "key", "ip", "state", "device", "directory", "action", "plug", "home", "server", "vgname",
    "vg_access_mode", "tag",
)  # fmt: skip


class NoServiceFiles:
    """A node without a file system. An examination finds no files, and all else is refused."""

    def handle(self, call: HandleFiles) -> FilesHandled:
        """Do what is asked. Raises InvalidRequestError."""
        if not isinstance(call.request, Examine):
            raise refusal("no-files", "this host has no files of services")
        return FilesHandled()


class Host:
    """The files of one machine, by path. They survive a loss of power."""

    def __init__(self, machine: Machine, engine: SimulatedEngine) -> None:
        """Give a member its keys and corosync.conf; a spare machine has none."""
        self.machine, self.engine = machine, engine
        self.agents = Agents()
        self.content: dict[str, bytes] = {}
        if machine.has_cluster:
            self.content = dict.fromkeys(KEYS, b"key") | {COROSYNC_CONF: conf_of(machine.node_list)}

    def read_bytes(self, path: str) -> bytes:
        """Return a file. Raises FileNotFoundError."""
        if path not in self.content:
            raise FileNotFoundError(errno.ENOENT, "No such file or directory", path)
        return self.content[path]

    def node(self, process: Process) -> Node:
        """Return the port `Node` for a process on this machine."""
        keys, absent = cast(Any, _Keys()), cast(Any, Absent("this part of a node"))
        services = _Systemd(self, process)
        return Node(
            services=services,
            files=_NodeFiles(self),
            look=cast(Any, _Look(self, services)),
            tokens=keys,
            certificates=keys,
            quorum_device=cast(Any, _DeviceClient(self)),
            login=absent,
            random_bytes=absent,
            sbd=cast(Any, _NoSbd()),
            cluster_text=absent,
            booth=absent,
            rights=keys,
            past=absent,
            read_logs=absent,
            open_setup=absent,
            open_service_files=NoServiceFiles,
            system=cast(Any, _BareSystem()),
        )

    # The port `TextFiles`.

    def read(self, path: str, *, bytes_max: int | None = None) -> str:
        """Return a file's text. Raises FileNotFoundError."""
        return self.read_bytes(path).decode()

    def write(self, path: str, text: str) -> None:
        """Replace a file."""
        self.content[path] = text.encode()

    def names_in(self, path: str) -> tuple[str, ...] | None:
        """Return None: no path is a folder."""
        return None

    def exists(self, path: str) -> bool:
        """Say whether there is such a file."""
        return path in self.content


def conf_of(node_list: NodesConfigured) -> bytes:
    """Return the corosync.conf that has this node list."""
    nodes = tuple(ConfNode(name=name, nodeid=n, addresses=(name,)) for n, name in node_list.nodes)
    return build_corosync_conf(ClusterConf(name=node_list.cluster_name, nodes=nodes)).encode()


class CibFile:
    """The port `CibStore` for `pcs -f FILE`."""

    is_live = False

    def __init__(self, host: Host, path: str) -> None:
        """Use a file of the host."""
        self._host, self._path = host, path

    def read(self) -> CibSnapshot:
        """Return the file. Raises FileNotFoundError."""
        return CibSnapshot(document=self._host.read_bytes(self._path), version="")

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Replace the file; no time passes between reading and writing it."""
        self._host.content[self._path] = document
        return PushOutcome()


class Checkpoints:
    """The port `Checkpoints`: the configurations that the machine's daemons wrote."""

    def __init__(self, machine: Machine) -> None:
        """Look at this machine."""
        self._older = machine.written_cibs[:-1]

    def all_kept(self) -> tuple[Checkpoint, ...]:
        """Return what is kept."""
        return tuple(Checkpoint(number, 0) for number in range(len(self._older)))

    def read(self, number: int) -> bytes | None:
        """Return one configuration, or None."""
        return self._older[number] if number < len(self._older) else None


class Agents:
    """The port `AgentLibrary`: every agent is installed, and all take the same parameters."""

    def standards(self) -> tuple[str, ...]:
        """Return the classes of agents."""
        return ("lsb", "ocf", "service", "systemd")

    def providers(self) -> tuple[str, ...]:
        """Return the OCF providers."""
        return ("heartbeat",)

    def agents(self, agent_class: str, provider: str = "") -> tuple[str, ...]:
        """Return nothing: agents must be named in full."""
        return ()

    def metadata(self, agent: AgentName) -> bytes:
        """Return an agent's description."""
        parameters = "".join(
            f'<parameter name="{name}"><content type="string"/></parameter>' for name in PARAMETERS
        )
        actions = "".join(
            f'<action name="{task}" timeout="6s"/>'
            for task in ("start", "stop", "promote", "demote")
        )
        return (
            '<resource-agent name="sim"><version>1.0</version>'
            f"<parameters>{parameters}</parameters>"
            f'<actions>{actions}<action name="monitor" timeout="5s" interval="10s"/></actions>'
            "</resource-agent>"
        ).encode()


class _Systemd:
    """The port `ServiceControl`. The daemon's unit requires Corosync's."""

    def __init__(self, host: Host, process: Process) -> None:
        self._machine, self._engine, self._process = host.machine, host.engine, process

    def act(self, action: ServiceAction, service: Service, instance: str = "") -> str:
        self._process.check_alive()
        if service not in (Service.COROSYNC, Service.PACELINE):
            return ""
        match action:
            case ServiceAction.START:
                return self._start(service)
            case ServiceAction.STOP:
                return self._stop(service)
            case ServiceAction.KILL if service is Service.PACELINE:
                self._machine.kill_daemon()
            case ServiceAction.KILL:
                self._machine.kill_corosync(is_clean=False, down_us=RESTART_MS * MS)
        return ""

    def states(self, services: Sequence[Service]) -> tuple[ServiceState, ...]:
        active = {
            Service.COROSYNC: self._engine.is_up(self._machine.node_id),
            Service.PACELINE: self._machine.daemon is not None,
            Service.NODE_SERVICE: True,
        }
        return tuple(
            ServiceState(
                service=each,
                active="active" if active.get(each) else "inactive",
                enabled="enabled" if each in active and self._machine.has_cluster else "disabled",
            )
            for each in services
        )

    def begin_states(self, services: Sequence[Service]) -> Callable[[], tuple[ServiceState, ...]]:
        return lambda: self.states(services)

    def _start(self, service: Service) -> str:
        machine = self._machine
        if not machine.has_cluster:
            return "the cluster's keys are missing"
        if service is Service.COROSYNC:
            self._engine.start(machine.node_id)
            return ""
        machine.start_stack()
        is_up = self._process.wait_until(lambda: machine.daemon is not None, START_MS_MAX)
        return "" if is_up else "timed out"

    def _stop(self, service: Service) -> str:
        machine, daemon = self._machine, self._machine.daemon
        machine.is_stack_wanted, machine.keeps_corosync = False, True
        if daemon is not None:
            request_id = RequestId(f"stop-{daemon.life}-{machine.boot_ms()}")
            daemon.submit(request_id, Shutdown(), lambda answer: None)
            if not self._process.wait_until(lambda: not daemon.is_alive, STOP_MS_MAX):
                return "timed out"
        if service is Service.COROSYNC:
            if machine.is_stack_wanted:
                return "the job was cancelled by a start"
            if self._engine.is_up(machine.node_id):
                self._engine.stop(machine.node_id)
        return ""


class _NodeFiles:
    """The port `NodeFiles`."""

    def __init__(self, host: Host) -> None:
        self._host = host

    def read(self, name: FileName, instance: str = "") -> bytes | None:
        return self._host.content.get(_path(name))

    def write(self, name: FileName, content: bytes, instance: str = "") -> None:
        self._host.content[_path(name)] = content
        self._host.machine.has_cluster = all(map(self._host.exists, (*KEYS, COROSYNC_CONF)))

    def remove(self, name: FileName, instance: str = "") -> None:
        self._host.content.pop(_path(name), None)

    def instances(self, name: FileName) -> tuple[str, ...]:
        return ()

    def has_cluster_state(self) -> bool:
        return self._host.machine.has_cluster

    def active_resources(self) -> tuple[str, ...]:
        return tuple(record.resource for record in self._host.machine.agents.started())

    def remove_cluster(self) -> None:
        for name in FileName:
            self.remove(name)
        self._host.machine.has_cluster = False


def _path(name: FileName) -> str:
    return COROSYNC_CONF if name is FileName.COROSYNC_CONF else name.value


class _Look:
    """The part of the port `HostLook` that adding and removing a node need."""

    def __init__(self, host: Host, services: _Systemd) -> None:
        self._machine, self._services = host.machine, services

    def facts(self, names: Sequence[str]) -> NodeFacts:
        return NodeFacts(
            name=self._machine.name,
            time_ms=self._machine.wall_ms(),
            version="",
            services=self._services.states(CLUSTER_SERVICES),
            is_in_cluster=self._machine.has_cluster,
            disk_free=DISK_FREE,
        )

    def resolve(self, name: str) -> tuple[str, ...]:
        return ()

    def try_port(self, host: str, port: int) -> NoVote:
        return NoVote.ANSWERS


class _BareSystem:
    """The part of the port for the operating system that says that no server is installed."""

    def inspect(self, request: InspectHost) -> HostInspected:
        return HostInspected(units=dict.fromkeys(request.units, UnitState()))


class _NoSbd:
    """The part of the port `SbdTools` that says that sbd is not installed."""

    def is_installed(self) -> bool:
        return False


class _DeviceClient:
    def __init__(self, host: Host) -> None:
        self._device, self._node_id = host.engine.device, host.machine.node_id

    def device_text(self, *, is_full: bool) -> str:
        is_connected = self._device is not None and self._device.is_connected(self._node_id)
        return f"State: {'Connected' if is_connected else 'Connect failed'}"

    def is_suspended(self) -> bool:
        return self._device is not None and self._node_id in self._device.stopped

    def forget(self) -> None:
        pass


class _Keys:
    """Tokens and certificates, as far as adding and removing a node need them: all are trusted."""

    def known_hosts(self) -> dict[str, KnownHost]:
        return {}

    def remember(self, hosts: Sequence[KnownHost]) -> None:
        pass

    def remote_hosts(self, hosts: Sequence[str]) -> tuple[str, ...]:
        return ()

    def revoke(self, holders: Sequence[str]) -> None:
        pass

    def bind_hosts(self, names: Sequence[str]) -> None:
        pass

    def forget(self) -> None:
        pass

    def request(self) -> bytes:
        return b"request"

    def sign(self, request: bytes, *, authority: bytes, key: bytes, name: str) -> bytes:
        return b"certificate"
