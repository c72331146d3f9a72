"""Create the real adapter behind each port of a command.

Both the API service and the command line call `make_ports`; the latter does so when it runs a
command in its own process. Most adapters are imported only when a command first opens their port,
to keep the start fast.
"""

import os
import time
from collections.abc import Mapping
from typing import TYPE_CHECKING, cast

from paceline.adapters.agents.metadata import InstalledAgents
from paceline.adapters.clients.daemon import ActingDaemon, DaemonClient
from paceline.adapters.clients.live_cib import LiveCib, snapshot_of
from paceline.adapters.clients.restart_file import RestartFile
from paceline.adapters.clients.runtime_folder import runtime_dir
from paceline.adapters.storage.cib_file import CibFile
from paceline.adapters.storage.local_files import LocalFiles
from paceline.cib.xml_text import EMPTY_CIB
from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.model.errors import UnreachableError
from paceline.ports.cib_store import CibSnapshot, CibStore
from paceline.ports.daemon import StateAnswer
from paceline.ports.waits import SILENT, Waits
from paceline.runtime.progress import AwaitedDaemon

if TYPE_CHECKING:  # slow to load, and most commands need none of it
    from paceline.adapters.node_paths import NodePaths
    from paceline.ports.agents import AgentRunner
    from paceline.ports.alerts import Alerts
    from paceline.ports.checkpoints import Checkpoints
    from paceline.ports.drbd import Drbd
    from paceline.ports.editor import Editor
    from paceline.ports.engine_tools import EngineTools
    from paceline.ports.file_calls import ServiceFiles
    from paceline.ports.history import Episodes, HistoryStore
    from paceline.ports.managers import Managers
    from paceline.ports.node import Certificates, Node
    from paceline.ports.processors import Processors
    from paceline.ports.report_files import ReportFiles
    from paceline.ports.setup import MachineSetup, Ssh
    from paceline.runtime.peer_client import NodePeers

COROSYNC_CONF = "/etc/corosync/corosync.conf"


def make_ports(places: Places) -> Ports:
    """Return the ports for one request."""
    session = places.session
    files = LocalFiles(session.cwd)
    acting = ActingDaemon(DaemonClient(session.environment), session.user)
    daemon = AwaitedDaemon(acting, session.waits, places.limit_ms)
    cib: CibStore
    if places.cib_file is not None:
        path = files.absolute(places.cib_file)
        cib = CibFile(
            path, shown_path=places.cib_file, if_missing=EMPTY_CIB, environment=session.environment
        )
    else:
        cib = LiveCib(daemon, user=session.user, client=session.client or session.program)
    return Ports(
        cib=cib,
        files=files,
        agents=InstalledAgents(session.environment),
        daemon=daemon,
        corosync_conf_path=places.corosync_conf
        or session.environment.get("PACELINE_COROSYNC_CONF")
        or session.environment.get("PCS.SETTINGS.corosync_conf_file")
        or COROSYNC_CONF,
        now_ms=lambda: time.time_ns() // 1_000_000,
        read_during_restart=lambda: (
            _read_during_restart(session.environment) if session.user == "root" else None
        ),
        open_node=lambda: make_node(session.environment, session.waits),
        open_peers=lambda: make_peers(
            session.environment, session.waits, request_timeout_ms=places.request_timeout_ms
        ),
        open_engine_tools=lambda: make_engine_tools(session.environment, session.waits),
        open_alerts=make_alerts,
        open_drbd=lambda: make_drbd(session.environment),
        open_report_files=lambda: make_report_files(session.environment),
        open_checkpoints=lambda: make_checkpoints(session.environment),
        open_history=lambda: make_history(session.environment),
        open_past_of=lambda node: make_past_of(node, session.environment, session.waits),
        open_agent_runner=lambda: make_agent_runner(session.environment, session.waits),
    )


def _read_during_restart(environment: Mapping[str, str]) -> CibSnapshot | None:
    """Return the cluster's state without waiting for a daemon that is restarting for an upgrade.

    That is the daemon's answer if it is already back, and otherwise the state that it saved before
    it exited. Returns None if no such restart is in progress.
    """
    last = RestartFile(runtime_dir(environment)).read()
    if last is None:
        return None
    try:
        daemon = DaemonClient(environment, waits_for_restart=False)
        return snapshot_of(daemon.state("configuration", "status"))
    except UnreachableError:
        return snapshot_of(StateAnswer(last))


def make_node(environment: Mapping[str, str], waits: Waits = SILENT) -> "Node":
    """Return the ports for this node's systemd units, files, accounts and keys."""
    from paceline.adapters.auth.acl_lookup import ClusterRights
    from paceline.adapters.auth.pam_login import PamLogin
    from paceline.adapters.auth.token_store import FileTokenBook
    from paceline.adapters.host.facts import LocalHostLook
    from paceline.adapters.host.node_files import LocalNodeFiles
    from paceline.adapters.host.report_files import LocalReportFiles
    from paceline.adapters.host.status_text import StatusProgram
    from paceline.adapters.host.system import LocalSystem
    from paceline.adapters.host.systemctl import SystemctlServices
    from paceline.adapters.node_paths import node_paths
    from paceline.adapters.programs.booth import BoothProgram
    from paceline.adapters.programs.qdevice import NssTools
    from paceline.adapters.programs.sbd import SbdProgram
    from paceline.adapters.watchdog.inventory import read_watchdogs
    from paceline.ports.node import Node

    paths = node_paths(environment)
    files, services = LocalNodeFiles(paths), SystemctlServices(environment, waits)
    look = LocalHostLook(paths, files, services, environment, read_watchdogs)
    return Node(
        services=services,
        files=files,
        login=PamLogin(),
        tokens=FileTokenBook(paths),
        certificates=cast("Certificates", _CertificatesOnDemand(paths, look.name())),
        look=look,
        random_bytes=os.urandom,
        quorum_device=NssTools(paths, environment, waits),
        sbd=SbdProgram(environment, waits),
        cluster_text=StatusProgram(environment),
        booth=BoothProgram(environment, waits),
        past=make_history(environment),
        read_logs=LocalReportFiles(environment).read_logs,
        open_setup=lambda: make_setup(environment),
        system=LocalSystem(environment),
        open_service_files=lambda: make_service_files(environment),
        rights=ClusterRights(paths, DaemonClient(environment)),
    )


class _CertificatesOnDemand:
    """A lazy proxy for `NodeCertificates`: few commands use it, and its library needs 10 MiB."""

    def __init__(self, paths: "NodePaths", name: str) -> None:
        self._paths, self._name = paths, name

    def __getattr__(self, method: str) -> object:
        from paceline.adapters.auth.certificates import NodeCertificates

        return getattr(NodeCertificates(self._paths, name=self._name), method)


def make_setup(environment: Mapping[str, str]) -> "MachineSetup":
    """Return the port with which `init` examines and prepares this machine."""
    from paceline.adapters.setup.machine import LocalMachineSetup

    return LocalMachineSetup(environment)


def make_service_files(environment: Mapping[str, str]) -> "ServiceFiles":
    """Return the port with which `service sync` reads and replaces files on this node."""
    from paceline.adapters.host.system import LocalSystem
    from paceline.adapters.node_paths import node_paths
    from paceline.adapters.service_files.requests import LocalServiceFiles

    return LocalServiceFiles(node_paths(environment).state, LocalSystem(environment))


def make_ssh(environment: Mapping[str, str], waits: Waits) -> "Ssh":
    """Return the user's ssh client. Only for commands that run in the user's process."""
    from paceline.adapters.setup.ssh import SshClient

    return SshClient(environment, waits)


def make_checkpoints(environment: Mapping[str, str]) -> "Checkpoints":
    """Return the store of old versions of the configuration."""
    from paceline.adapters.storage.checkpoints import KeptCheckpoints

    return KeptCheckpoints(environment)


def make_history(environment: Mapping[str, str]) -> "HistoryStore":
    """Return this node's history, not filtered by any user's permissions."""
    from paceline.adapters.history.reader import HistoryFileReader
    from paceline.adapters.node_paths import node_paths

    return HistoryFileReader(node_paths(environment).history)


def make_past_of(node: str, environment: Mapping[str, str], waits: Waits) -> "Episodes":
    """Return the history that another node has stored."""
    from paceline.runtime.history_ports import PeerEpisodes

    return PeerEpisodes(make_peers(environment, waits), node)


def make_editor(environment: Mapping[str, str]) -> "Editor":
    """Return the user's editor. Only for commands that run in the user's process."""
    from paceline.adapters.terminal.editor import UserEditor

    return UserEditor(environment)


def make_managers(environment: Mapping[str, str], waits: Waits) -> "Managers":
    """Return the port that controls Pacemaker and Paceline here. Only in the user's process."""
    from paceline.adapters.adoption.machine import LocalManagers
    from paceline.adapters.adoption.system import run_program

    return LocalManagers(environment, lambda words: run_program(words, waits))


def make_processors() -> "Processors":
    """Return a function that spreads work over all processors. Only in the user's process."""
    from paceline.adapters.process.process_pool import on_all_processors

    return on_all_processors


def make_agent_runner(environment: Mapping[str, str], waits: Waits) -> "AgentRunner":
    """Return the port that runs an agent directly, outside the cluster's control."""
    from paceline.adapters.agents.manual_run import AgentsByHand

    return AgentsByHand(environment, waits)


def make_engine_tools(environment: Mapping[str, str], waits: Waits) -> "EngineTools":
    """Return the port that runs Corosync's command-line tools."""
    from paceline.adapters.programs.quorumtool import QuorumTool

    return QuorumTool(environment, waits)


def make_alerts() -> "Alerts":
    """Return the port that sends alerts."""
    from paceline.adapters.alerts.sender import LocalAlerts

    return LocalAlerts()


def make_drbd(environment: Mapping[str, str]) -> "Drbd":
    """Return the port for DRBD on this machine."""
    from paceline.adapters.programs.drbd import DrbdProgram

    return DrbdProgram(environment)


def make_report_files(environment: Mapping[str, str]) -> "ReportFiles":
    """Return the port that collects this node's files and logs for a cluster report."""
    from paceline.adapters.host.report_files import LocalReportFiles

    return LocalReportFiles(environment)


def make_peers(
    environment: Mapping[str, str], waits: Waits = SILENT, *, request_timeout_ms: int = 0
) -> "NodePeers":
    """Return the port that sends requests to any node, including this one."""
    from paceline.adapters.host.node_name import own_name
    from paceline.adapters.node_paths import node_paths
    from paceline.ports.node_calls import FileName
    from paceline.runtime.node_actions import perform
    from paceline.runtime.peer_client import NodePeers

    node = make_node(environment)
    return NodePeers(
        local_name=own_name(node.files.read(FileName.COROSYNC_CONF), node.look.name()),
        host_name=node.look.name(),
        paths=node_paths(environment),
        files=node.files,
        tokens=node.tokens,
        perform=lambda request: perform(request, node),
        waits=waits,
        request_timeout_ms=request_timeout_ms,
    )
