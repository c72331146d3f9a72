"""Examine this node's host for its `NodeReport`. Everything here may block, so it has a thread."""

import contextlib
import hashlib
import os
import socket
import struct
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

from msgspec.structs import replace

from paceline.adapters.agents.installed import is_installed
from paceline.adapters.auth.expiry import expiry_ms
from paceline.adapters.corosync.redundancy import Redundancy
from paceline.adapters.corosync.witness_port import PortWatch
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.executor.service import unit_name
from paceline.adapters.host.boot_units import boot_links, is_enabled
from paceline.adapters.host.disks import ResourceDisks, short_disks
from paceline.adapters.host.node_files import LocalNodeFiles
from paceline.adapters.host.systemctl import SystemctlServices
from paceline.adapters.interfaces import InterfaceMemory, InterfaceWatch
from paceline.adapters.node_paths import node_paths
from paceline.adapters.storage.cib_mirror import find_superseded
from paceline.adapters.storage.offline_cib import StoppedCib
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.foresight.design.software import Needs, needs_of
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.health.node_report import (
    COROSYNC_CONF,
    COROSYNC_KEY,
    REMOTE_KEY,
    DeadInterface,
    DeviceFault,
    HookFault,
    Link,
    NodeReport,
    QuorumDevice,
    SharedFile,
    WrittenFolder,
)
from paceline.model.resource_tree import virtual_ips
from paceline.ports.node_calls import FileName, Service, ServiceAction
from paceline.services.written_folders import written_folders

NETWORK_HOLD_MS = 1_500
"""A link or a carrier must be down at two looks. A node's links never come up all at once."""
LINK_RETURN_MS_MAX = 30_000
"""Corosync takes up to about one token timeout to use a link again after its repair."""
SERVICE_HOLD_MS = 5_000
"""The quorum device and the API service get this long to start or restart."""
SETUP_MS = 5_000
"""Files and installed software change rarely and cost the most, so most looks skip them."""
SUPERSEDED_MS = 7 * 86_400_000
"""How long a configuration that was set aside is reported, unless its file is deleted."""
DIGEST_LENGTH = 8
"""As much of a key's checksum as `doctor` shows to anybody who may read."""
NAMES_MAX = 100
"""In each list of a report, which must stay one small message."""
_CREDENTIALS = struct.Struct("3i")
_SHARED_FILES = {
    COROSYNC_CONF: FileName.COROSYNC_CONF,
    COROSYNC_KEY: FileName.COROSYNC_AUTHKEY,
    REMOTE_KEY: FileName.REMOTE_AUTHKEY,
}


class Durations:
    """Remembers since when each condition has held at every look."""

    def __init__(self) -> None:
        """Begin before the first look."""
        self._before: dict[str, tuple[int, int]] = {}
        self._now: dict[str, tuple[int, int]] = {}
        self._times = (0, 0)

    def begin_look(self, *, now_ms: int, wall_ms: int) -> None:
        """Begin a look; conditions that the last one did not mention are over."""
        self._before, self._now, self._times = self._now, {}, (now_ms, wall_ms)

    def since_ms(self, condition: str, hold_ms: int = 0) -> int:
        """Note that a condition holds. Return the date of its start, or 0 until `hold_ms` after."""
        began_ms, wall_ms = self._now[condition] = self._before.get(condition, self._times)
        return wall_ms if self._times[0] - began_ms >= hold_ms else 0


class ReturningInterfaces:
    """Keeps a repaired interface in the reports until Corosync's link on it works again.

    Otherwise that link would be a new problem for some seconds, with an alert of its own.
    """

    def __init__(self) -> None:
        """Know none yet."""
        self._last_dead: dict[str, tuple[DeadInterface, int]] = {}

    def add_to(self, report: NodeReport, now_ms: int) -> NodeReport:
        """Return the report of this look, with the interfaces whose links have not returned."""
        waiting = {link.interface for link in report.broken_links}
        self._last_dead = {
            name: (interface, seen_ms)
            for name, (interface, seen_ms) in self._last_dead.items()
            if name in waiting and now_ms - seen_ms < LINK_RETURN_MS_MAX
        } | {each.name: (each, now_ms) for each in report.dead_interfaces}
        dead = (self._last_dead[name][0] for name in sorted(self._last_dead))
        return replace(report, dead_interfaces=tuple(dead))


class SelfCheck:
    """Makes this node's report. Only one thread may use it."""

    def __init__(
        self,
        node: str,
        folders: AgentFolders,
        log_folder: Path,
        environment: Mapping[str, str],
        shortage: Callable[[], str] = str,
        plan_error: Callable[[], str] = str,
        device_faults: Callable[[], tuple[DeviceFault, ...]] = tuple,
        unreached: Callable[[], tuple[tuple[str, str], ...]] = tuple,
        hook_faults: Callable[[], tuple[HookFault, ...]] = tuple,
        obstacles: Callable[[], tuple[tuple[str, str], ...]] = tuple,
    ) -> None:
        """Look at nothing yet. The functions return the report's fields of the same names."""
        self._shortage, self._plan_error = shortage, plan_error
        self._device_faults, self._unreached = device_faults, unreached
        self._hook_faults, self._obstacles = hook_faults, obstacles
        self._node, self._folders, self._environment = node, folders, environment
        self._paths = node_paths(environment)
        self._files = LocalNodeFiles(self._paths)
        self._written = (self._paths.state, log_folder, self._paths.runtime)
        self._data_folders: tuple[WrittenFolder, ...] = ()
        self._resource_disks = ResourceDisks()
        self._interface_watch = InterfaceWatch()
        self._interfaces = InterfaceMemory()
        self._returning = ReturningInterfaces()
        self._durations = Durations()
        self._corosync: Redundancy | None = None
        self._witness_port: PortWatch | None = None
        self._resolved: dict[str, str] = {}
        self._shared: dict[str, SharedFile] = {}
        self._expiries: dict[bytes, int] = {}
        self._api_pid = 0
        self._offered = self._parsed = b""
        self._needs: Needs | None = None
        self._setup = NodeReport(node=node)
        self._setup_due_ms = 0
        self._addresses: dict[int, str] = {}
        self._has_device = self._needs_key = False

    def look(self, configuration: bytes, *, now_ms: int, wall_ms: int) -> NodeReport:
        """Return the report, without what the sender adds."""
        since_ms = self._durations.since_ms
        self._durations.begin_look(now_ms=now_ms, wall_ms=wall_ms)
        with contextlib.suppress(OSError):
            if (interfaces := self._interface_watch.read_if_changed()) is not None:
                self._interfaces.update(interfaces)
        is_due = self._follow_corosync() or now_ms >= self._setup_due_ms
        # During a shortage, files that cannot be opened would be reported as missing.
        if not self._shortage() and (self._has_new_needs(configuration) or is_due):
            self._setup, self._setup_due_ms = self._read_setup(wall_ms), now_ms + SETUP_MS
        report = replace(
            self._setup,
            shortage=self._shortage(),
            plan_error=self._plan_error(),
            device_faults=self._device_faults()[:NAMES_MAX],
            hook_faults=self._hook_faults()[:NAMES_MAX],
            unreached=self._unreached()[:NAMES_MAX],
            obstacles=self._obstacles()[:NAMES_MAX],
            dead_interfaces=tuple(
                replace(each, since_ms=since)
                for each in self._interfaces.dead()[:NAMES_MAX]
                if (since := since_ms(f"interface {each.name}", NETWORK_HOLD_MS))
            ),
            disks=tuple(
                replace(each, since_ms=since_ms(f"disk {each.folder} {each.is_full}"))
                for each in short_disks(
                    self._written, self._resource_disks.look(self._data_folders)
                )
            ),
            api_down_since_ms=0 if self._is_api_up() else since_ms("api", SERVICE_HOLD_MS),
        )
        try:
            if self._corosync:
                report = self._with_corosync(report, self._corosync, now_ms)
        except UnreachableError:
            self._disconnect()
        return self._returning.add_to(report, now_ms)

    def close(self) -> None:
        """End the connections to Corosync and the kernel."""
        self._disconnect()
        self._interface_watch.close()

    def _disconnect(self) -> None:
        self._needs_key = False
        if self._corosync is not None:
            self._corosync.close()
            self._corosync = None

    def _follow_corosync(self) -> bool:
        """Connect, and read Corosync's settings if they may have changed; say whether it did."""
        try:
            corosync = self._corosync = self._corosync or Redundancy()
            if not corosync.has_changed():
                return False
            self._addresses = {n: self._resolve(x) for n, x in corosync.link_addresses().items()}
            self._has_device = corosync.has_device()
            self._needs_key = corosync.needs_key_file()
        except UnreachableError:
            self._disconnect()
            return False
        return True

    def _read_setup(self, wall_ms: int) -> NodeReport:
        """Return the part of the report that only an administrator changes."""
        files = {each.name: each for each in self._shared_files(wall_ms)}
        if not (self._needs_key or files[COROSYNC_KEY].digest):
            del files[COROSYNC_KEY]
        report = NodeReport(
            node=self._node,
            link_count=len(self._addresses),
            files=tuple(files.values()),
            certificate_ends_ms=self._certificate_ends_ms(),
            superseded=find_superseded(self._paths.state, since_ms=wall_ms - SUPERSEDED_MS),
        )
        with contextlib.suppress(OSError):
            has_edit = StoppedCib(self._paths).find_edit() is not None
            report = replace(report, has_offline_edit=has_edit)
        return self._with_software(report)

    def _with_corosync(self, report: NodeReport, corosync: Redundancy, now_ms: int) -> NodeReport:
        links = tuple(self._lasting_links(corosync.broken_links(self._addresses)))
        if corosync.restore_device_setting():  # A failure shows as a client that is not running.
            SystemctlServices(self._environment).act(ServiceAction.START, Service.QDEVICE)
        device = corosync.silent_device() if self._has_device else None
        return replace(report, broken_links=links, quorum_device=self._explained(device, now_ms))

    def _explained(self, device: QuorumDevice | None, now_ms: int) -> QuorumDevice | None:
        """Return a device whose vote has been missing for a while, with the state of its port."""
        if device is None:
            self._witness_port = None
            return None
        since = self._durations.since_ms("quorum device", SERVICE_HOLD_MS)
        if device.is_running:
            self._witness_port = self._witness_port or PortWatch()
            found = self._witness_port.look(device.host, device.port, now_ms)
            device = replace(device, found=found.value if found else "")
        return replace(device, since_ms=since) if since else None

    def _lasting_links(self, links: tuple[Link, ...]) -> Iterator[Link]:
        for link in links:
            began = {
                other: since
                for other in link.unreachable
                if (since := self._durations.since_ms(f"{link.number} {other}", NETWORK_HOLD_MS))
            }
            if not began:
                continue
            try:
                interface, networks = self._interfaces.find(link.address)
            except ValueError:  # A name that does not resolve.
                interface, networks = "", ()
            yield replace(
                link,
                interface=interface,
                networks=networks[:NAMES_MAX],
                unreachable=tuple(began),
                since_ms=min(began.values()),
            )

    def _resolve(self, name: str) -> str:
        """Return a link's address. A name is looked up once, while the network still works."""
        if name not in self._resolved:
            try:
                self._resolved[name] = str(socket.getaddrinfo(name, None)[0][4][0])
            except (OSError, ValueError):
                self._resolved[name] = name
        return self._resolved[name]

    def _read(self, name: FileName) -> bytes:
        try:
            return self._files.read(name) or b""
        except (OSError, ValueError):
            return b""

    def _shared_files(self, wall_ms: int) -> Iterator[SharedFile]:
        for name, file in _SHARED_FILES.items():
            content, before = self._read(file), self._shared.get(name)
            digest = hashlib.sha256(content).hexdigest()[:DIGEST_LENGTH] if content else ""
            if before is None or before.digest != digest:
                since_ms = wall_ms if before else 0
                self._shared[name] = SharedFile(name=name, digest=digest, since_ms=since_ms)
            yield self._shared[name]

    def _certificate_ends_ms(self) -> int:
        pems = map(self._read, (FileName.NODE_CERTIFICATE, FileName.CLUSTER_CA))
        self._expiries = {pem: self._expiries.get(pem) or expiry_ms(pem) for pem in pems}
        return min(filter(None, self._expiries.values()), default=0)

    def _is_api_up(self) -> bool:
        """A connection costs the service a process, so one is made only to learn its pid."""
        if self._api_pid and os.path.exists(f"/proc/{self._api_pid}/exe"):
            return True
        if self._shortage():  # There may be no descriptor left to ask with.
            return True
        with socket.socket(socket.AF_UNIX) as link:
            link.setblocking(False)
            try:
                link.connect(str(self._paths.command_socket))
            except OSError as error:
                self._api_pid = 0
                return isinstance(error, BlockingIOError)
            peer = link.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
        self._api_pid = _CREDENTIALS.unpack(peer)[0]
        return True

    def _with_software(self, report: NodeReport) -> NodeReport:
        links, needs = boot_links(), self._needs
        if links is not None:
            # The unit `paceline` requires Corosync, and `pacemaker` is another name for it.
            is_pacemaker = is_enabled("pacemaker.service", links)
            wanted = (
                *(() if is_pacemaker else (Service.PACELINE,)),
                Service.NODE_SERVICE,
                *((Service.QDEVICE,) if self._has_device else ()),
            )
            off = (each.value for each in wanted if not is_enabled(f"{each.value}.service", links))
            report = replace(report, not_at_boot=tuple(off))
        if needs is None:
            return report
        missing = (
            each
            for each in needs.programs
            if not any(is_installed(x, self._folders, self._environment) for x in each.split("|"))
        )
        enabled = (unit for unit in needs.units if links and is_enabled(unit_name(unit), links))
        return replace(
            report,
            has_checked_needs=True,
            missing=tuple(missing)[:NAMES_MAX],
            enabled_units=tuple(enabled)[:NAMES_MAX],
        )

    def _has_new_needs(self, configuration: bytes) -> bool:
        """Parse a configuration once it has lasted for two looks: a series of changes is free."""
        is_new = configuration == self._offered and configuration != self._parsed
        self._offered = configuration
        if is_new:
            self._parsed, self._needs = configuration, None
            with contextlib.suppress(InvalidRequestError):
                read = read_configuration(parse_cib(configuration))
                self._interfaces.follow_virtual(virtual_ips(read.resources).values())
                self._needs = needs_of(read)
                self._data_folders = written_folders(read)[:NAMES_MAX]
        return is_new
