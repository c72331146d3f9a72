"""A Debian host with Apache and a shared disk, as `service add` and `service verify` see it."""

from collections.abc import Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from typing import cast
from urllib.parse import urlsplit

from paceline.model.service.observation import Answer, Outcome
from paceline.model.values.agent_name import AgentName
from paceline.ports.host_calls import (
    DiskState,
    Handshake,
    HostChange,
    HostChanged,
    HostInspected,
    InspectHost,
    Listener,
    PathKind,
    PathState,
    RunProgram,
    UnitState,
    WriteFile,
)
from paceline.ports.node import Node
from paceline.ports.setup import MachineSetup
from paceline.ports.setup_calls import MachineRead
from paceline.sim.admins.host import COROSYNC_CONF, Agents, Host
from paceline.sim.admins.process import Process
from paceline.sim.machine import Machine
from paceline.sim.pair.site import Site
from paceline.sim.pair.web import ADDRESS, OWN_IPS, PORT, ROUTER, SERVER, VIRTUAL_IP, Web

UNIT, INTERFACE, DEVICE = "apache2", "eth0", "/dev/disk/by-id/scsi-web"
CHECK_COMMAND = "/usr/local/bin/check-site"
"""It asks the node's own server for the page."""
SITE_TIMEOUT_MS = 2_000
_FILES = {
    "/etc/apache2/apache2.conf": b"Include ports.conf\n",
    "/etc/apache2/ports.conf": b"Listen 80\n",
    "/run/systemd/system": b"",
    DEVICE: b"",
}
_NOT_INSTALLED = ("nginx", "haproxy", "httpd")
_AGENTS = {
    "IPaddr2": (("ip", "cidr_netmask", "nic"), 20, 10),
    "Filesystem": (("device", "directory", "fstype", "force_unmount"), 60, 20),
    UNIT: ((), 100, 60),
}
"""Each agent's parameters, and the timeout and the monitor interval that it advises, in seconds."""
_NO_TLS = Answer(outcome=Outcome.ERROR, text="the TLS handshake failed")
_HANDSHAKES = {Outcome.UNREACHABLE: Handshake.SILENT, Outcome.REFUSED: Handshake.RESET}


class WebHost(Host):
    """One of the two nodes."""

    def __init__(self, machine: Machine, site: Site, web: Web) -> None:
        """Install Apache, and leave it stopped."""
        super().__init__(machine, site.engine)
        self.web, self.agents = web, _Agents()
        self.content |= _FILES | {COROSYNC_CONF: "\n".join(site.cluster.corosync_conf).encode()}

    def node(self, process: Process) -> Node:
        """Return the port `Node` for a process on this machine."""
        setup = cast(MachineSetup, _NoFirewall())
        return replace(
            super().node(process), system=_System(self, process), open_setup=lambda: setup
        )


class _Agents(Agents):
    def metadata(self, agent: AgentName) -> bytes:
        if agent.type not in _AGENTS:
            return super().metadata(agent)
        names, timeout_s, interval_s = _AGENTS[agent.type]
        parameters = "".join(f'<parameter name="{each}"/>' for each in names)
        return (
            f'<resource-agent name="{agent.type}"><parameters>{parameters}</parameters><actions>'
            f'<action name="start" timeout="{timeout_s}s"/>'
            f'<action name="stop" timeout="{timeout_s}s"/>'
            f'<action name="monitor" timeout="{timeout_s}s" interval="{interval_s}s"/>'
            "</actions></resource-agent>"
        ).encode()


class _NoFirewall:
    def read_machine(self, ports: Sequence[str]) -> MachineRead:
        return MachineRead()


class _System:
    """The port `HostSystem`. Programs that it does not know succeed and print nothing."""

    def __init__(self, host: WebHost, process: Process) -> None:
        self._host, self._web, self._process = host, host.web, process
        self._node = host.machine.name

    def inspect(self, request: InspectHost) -> HostInspected:
        answers = tuple(
            self._ask(str(url.hostname), SITE_TIMEOUT_MS) if url.scheme == "http" else _NO_TLS
            for url in (urlsplit(each) for each, _ in request.sites)
        )
        reached = [self._web.answer(self._node, each).outcome for each, _ in request.connections]
        is_running = self._node in self._web.nodes_of(SERVER)
        server = UnitState(is_installed=True, is_active=is_running)
        held = [VIRTUAL_IP] if self._node in self._web.nodes_of(ADDRESS) else []
        interfaces = {f"{each}/24": INTERFACE for each in (OWN_IPS[self._node], *held)}
        return HostInspected(
            family="debian",
            programs={each: each for each in request.programs if each not in _NOT_INSTALLED},
            units={each: server if each == UNIT else UnitState() for each in request.units},
            paths=self._find_paths((*request.paths, *request.files)),
            disks=dict.fromkeys(request.disks, DiskState(content="ext4", uuid="shared")),
            addresses=tuple(interfaces),
            interfaces=interfaces,
            listeners=(Listener(address="*", port=PORT, program=UNIT),) if is_running else (),
            sites=tuple(each.text for each in answers),
            answers=answers,
            handshakes=tuple(_HANDSHAKES.get(each, Handshake.ACCEPTED) for each in reached),
            commands=("",) * len(request.commands),
        )

    def change(self, change: HostChange) -> HostChanged:
        match change:
            case WriteFile():
                self._host.write(change.path, change.text)
            case RunProgram() if change.argv[0] == CHECK_COMMAND:
                answer = self._ask(OWN_IPS[self._node], change.timeout_ms)
                return HostChanged(status=0 if answer.outcome.passes else 1)
            case RunProgram() if change.argv[0] == "ip":
                return HostChanged(out=f"default via {ROUTER} dev {INTERFACE}\n")
        return HostChanged()

    def _find_paths(self, patterns: Sequence[str]) -> dict[str, PathState]:
        return {
            path: PathState(
                kind=PathKind.BLOCK_DEVICE if path == DEVICE else PathKind.FILE,
                text=content.decode(),
            )
            for path, content in self._host.content.items()
            if any(fnmatchcase(path, each) for each in patterns)
        }

    def _ask(self, address: str, timeout_ms: int) -> Answer:
        answers: list[Answer] = []
        self._web.request(self._host.machine, address, timeout_ms, answers.append)
        while not answers:
            self._process.wait_until(lambda: bool(answers), timeout_ms)
        return answers[0]
