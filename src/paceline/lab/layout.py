"""Names, addresses, limits and paths of a lab. Pure."""

import re
from dataclasses import dataclass
from pathlib import Path

NODES_MIN = 1
NODES_MAX = 32
MACHINES_MAX = 4
TOKEN_MS_DEFAULT = 1000
# Corosync's own: machines are slow, and several may share a processor.
TOKEN_MS_OF_MACHINES = 3000
# Below this knet's own ping time limit (half the token) makes an idle link flap.
TOKEN_MS_MIN = 200
TOKEN_MS_MAX = 300_000
BMC_DELAY_MS_MAX = 60_000
LAB_NAME_DEFAULT = "lab"
# A unix socket's path may have 107 bytes; the name is a part of it.
LAB_NAME_PATTERN = re.compile(r"[a-z][a-z0-9-]{0,15}")

CLIENT = "client"
CLIENT_HOST = 1
ADDRESS_NAME = "worker"
ADDRESS_HOST = 30
NODE_HOST_BASE = 30
CONTROLLER_HOST_BASE = 130

# How a member's first process ends tells the keeper what to do with it.
EXIT_OFF = 0
EXIT_REBOOT = 100

# Where a node finds what its lab gave it (init's socket, the power switch, its boot id).
NODE_RUN = Path("/run/paceline-lab")
# In there: a file for each stand-in and fence device that is to fail (`paceline lab break`).
BROKEN = "broken"
# Also in there: the seconds added to each call of a fence agent (`Lab.slow_fencing`).
FENCE_CALL_S = "fence-call-seconds"
# Also in there, if the node's clock can stop: how long a plain node's has stood still (`clocks`).
CLOCK_OFFSET = "clock-offset"
# Also in there, while a machine is paused: a file that stops its watchdog (`machines/watchdog.sh`).
PAUSED = "paused"
OCF_AGENTS = Path("/usr/lib/ocf/resource.d")
NODE_ENABLED = Path("/var/lib/paceline-lab/enabled")
NODE_LOG = Path("/var/log/lab")
# What dpkg changes besides the node's disk (`own_system`).
SYSTEM_FOLDERS = (Path("/usr"), Path("/opt"), Path("/var/lib/dpkg"))
# Ours lie over /usr/sbin, so that comes first: nothing else on the machine may stand before them.
SEARCH_PATH = "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin"
# The disk that all nodes share.
NODE_SHARED_DISK = "/dev/vdb"
NODE_WATCHDOG = Path("/dev/watchdog")
# Who asks the power switch for a reset, in its ledger.
WATCHDOG = "watchdog"
LOGIN_ENVIRONMENT = {
    "HOME": "/root", "USER": "root", "LOGNAME": "root", "SHELL": "/bin/bash", "LANG": "C.UTF-8",
}  # fmt: skip

# A machine's disks and first programs; an empty disk of its own; the order of any Debian.
MACHINE_PARTS = Path("/run/paceline-machine")
MACHINE_OWN_DISK = "/dev/vdc"
MACHINE_SEARCH_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


@dataclass(frozen=True, slots=True, kw_only=True)
class Network:
    """One of the lab's networks: its bridge, the device in each node, the first three octets."""

    bridge: str
    device: str
    prefix: str


PUBLIC = Network(bridge="public", device="ens33", prefix="192.168.222")
PRIVATE = Network(bridge="private", device="ens37", prefix="172.16.1")
NETWORKS = (PUBLIC, PRIVATE)


@dataclass(frozen=True, slots=True, kw_only=True)
class BmcSpec:
    """How the BMCs of a lab behave.

    `delay_ms` passes between a power command, which a BMC acknowledges at once, and its effect.
    `shares_network`: a BMC uses its node's network port, so it is cut off with the node.
    `shares_power`: it loses power when its node crashes, though not when the node is fenced.
    """

    delay_ms: int = 0
    shares_network: bool = False
    shares_power: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class LabSpec:
    """What a lab was asked to be.

    `disk_mib` is the size of each node's private disk. It is in memory, or with `disk_folder` an
    image in that folder of the host, which loses unflushed writes in a power cut (root only).
    `has_machines`: each node has a kernel of its own, and disks of fixed sizes (`machines`).
    `has_controllers`: plain nodes have baseboard controllers too, in place of `fence_lab`.
    `has_watchdogs`: plain nodes have a watchdog too, as machines always do.
    `has_stoppable_clocks`: a node's clock can stand still while the node is paused.
    `has_own_system`: plain nodes start without Paceline, and can install packages (root only).
    """

    name: str
    nodes: int
    token_ms: int = TOKEN_MS_DEFAULT
    disk_mib: int = 256
    disk_folder: str = ""
    has_machines: bool = False
    has_controllers: bool = False
    has_watchdogs: bool = False
    has_stoppable_clocks: bool = False
    has_own_system: bool = False
    bmcs: BmcSpec = BmcSpec()

    def problems(self) -> tuple[str, ...]:
        """Return everything wrong with the request, as sentences."""
        found = []
        if not LAB_NAME_PATTERN.fullmatch(self.name):
            found.append(
                f"'{self.name}' is not a valid lab name: use a lowercase letter, followed by at"
                " most 15 lowercase letters, digits or '-'"
            )
        most, kind = (MACHINES_MAX, "machines") if self.has_machines else (NODES_MAX, "nodes")
        if not NODES_MIN <= self.nodes <= most:
            found.append(f"a lab has {NODES_MIN} to {most} {kind}, not {self.nodes}")
        if not TOKEN_MS_MIN <= self.token_ms <= TOKEN_MS_MAX:
            found.append(
                f"the token timeout must be {TOKEN_MS_MIN} to {TOKEN_MS_MAX} milliseconds, not"
                f" {self.token_ms}"
            )
        if not 0 <= self.bmcs.delay_ms <= BMC_DELAY_MS_MAX:
            found.append(
                f"the delay of the BMCs must be 0 to {BMC_DELAY_MS_MAX} milliseconds, not"
                f" {self.bmcs.delay_ms}"
            )
        if self.bmcs != BmcSpec() and not (self.has_machines or self.has_controllers):
            found.append("this lab would have no BMCs to configure: add --bmcs or --machines")
        if self.has_watchdogs and self.has_machines:
            found.append("machines have their kernel's watchdogs: leave out --watchdogs")
        if self.has_stoppable_clocks and self.has_own_system:
            found.append("plain nodes that install packages cannot have stoppable clocks")
        if self.disk_folder and self.has_own_system:
            found.append("plain nodes that install packages cannot have disk images")
        return tuple(found)

    def on_network_of(self, member: str) -> tuple[str, ...]:
        """Return a member, and its BMC if that uses the same network port."""
        is_shared = self.bmcs.shares_network and is_node(member)
        return (member, controller_of(member)) if is_shared else (member,)

    def on_power_of(self, member: str) -> tuple[str, ...]:
        """Return a member, and its BMC if that uses the same power supply."""
        is_shared = self.bmcs.shares_power and is_node(member)
        return (member, controller_of(member)) if is_shared else (member,)

    @property
    def node_names(self) -> tuple[str, ...]:
        """The cluster's nodes, in order."""
        return tuple(f"worker{number}" for number in range(1, self.nodes + 1))

    @property
    def controller_names(self) -> tuple[str, ...]:
        """The baseboard controllers, one a node."""
        has_them = self.has_machines or self.has_controllers
        return tuple(controller_of(name) for name in self.node_names if has_them)

    @property
    def member_names(self) -> tuple[str, ...]:
        """The nodes, their controllers and the client: everything with an address."""
        return (*self.node_names, *self.controller_names, CLIENT)

    def is_machine(self, member: str) -> bool:
        """Say whether a member has a kernel of its own."""
        return self.has_machines and is_node(member)


def is_node(member: str) -> bool:
    """Say whether a member is one for the cluster."""
    return member.startswith("worker")


def is_controller(member: str) -> bool:
    """Say whether a member is the baseboard controller of a machine."""
    return member.startswith("bmc")


def controller_of(node: str) -> str:
    """Return the name of a machine's baseboard controller."""
    return node.replace("worker", "bmc")


def controlled_by(controller: str) -> str:
    """Return the machine that a baseboard controller switches."""
    return controller.replace("bmc", "worker")


def why_silent(member: str, power: str) -> str:
    """Return why a member in this power state takes no command, and what helps; "" if it does."""
    return {
        "off": f"{member} is off; boot it first",
        "frozen": f"{member} is frozen; thaw it first",
        "hung": f"{member} is hung; thaw it first",
        "paused": f"{member} is paused; thaw it first",
        "panicked": f"the kernel of {member} panicked; crash and boot it first",
    }.get(power, "")


def host_number(member: str) -> int:
    """Return the last octet of a member's addresses."""
    if member == CLIENT:
        return CLIENT_HOST
    if is_controller(member):
        return CONTROLLER_HOST_BASE + int(member.removeprefix("bmc"))
    return NODE_HOST_BASE + int(member.removeprefix("worker"))


def address(member: str, network: Network) -> str:
    """Return a member's address on a network."""
    return f"{network.prefix}.{host_number(member)}"


def virtual_address() -> str:
    """Return the address that is meant for the service (`worker` in /etc/hosts)."""
    return f"{PUBLIC.prefix}.{ADDRESS_HOST}"


def hardware_address(member: str, network: Network) -> str:
    """Return a member's MAC address: locally administered, made of its address."""
    octets = (int(octet) for octet in address(member, network).split("."))
    return "02:00:" + ":".join(f"{octet:02x}" for octet in octets)


def hosts_file(spec: LabSpec) -> str:
    """Return /etc/hosts for this many nodes, in CentOS's layout."""
    lines = [
        "127.0.0.1   localhost localhost.localdomain localhost4 localhost4.localdomain4",
        "::1         localhost localhost.localdomain localhost6 localhost6.localdomain6",
        "",
        *(f"{address(name, PUBLIC)}  {name}" for name in spec.node_names),
        f"{virtual_address()}  {ADDRESS_NAME}",
        f"{address(CLIENT, PUBLIC)}  {CLIENT}",
        *(f"{address(name, PRIVATE)}  {name}" for name in spec.controller_names),
    ]
    return "\n".join(lines) + "\n"


@dataclass(frozen=True, slots=True)
class LabPaths:
    """The files of one lab on the host. `root` is the lab's own folder; nothing is outside it."""

    root: Path

    @property
    def spec(self) -> Path:
        """What was asked, and which process keeps the lab (JSON)."""
        return self.root / "lab.json"

    @property
    def control(self) -> Path:
        """The keeper's socket."""
        return self.root / "control.sock"

    @property
    def log(self) -> Path:
        """The keeper's own words."""
        return self.root / "keeper.log"

    @property
    def ledger(self) -> Path:
        """What the power switch did, a JSON object a line."""
        return self.root / "power.log"

    @property
    def programs(self) -> Path:
        """Our programs, laid over /usr/sbin in the nodes."""
        return self.root / "programs"

    @property
    def sbin(self) -> Path:
        """Where the keeper joins `programs` and the host's /usr/sbin."""
        return self.root / "sbin"

    @property
    def own_agents(self) -> Path:
        """The lab's own OCF agents."""
        return self.root / "own-agents"

    @property
    def agents(self) -> Path:
        """Where the keeper joins `own_agents` and the host's OCF agents."""
        return self.root / "agents"

    @property
    def template(self) -> Path:
        """The readable part of the host's /etc, copied once."""
        return self.disks / "etc-template"

    @property
    def copies(self) -> Path:
        """Readable copies of those parts of the installation that are private on the host."""
        return self.disks / "readable-copies"

    @property
    def disks(self) -> Path:
        """Where the keeper mounts the members' disks; the host sees it empty."""
        return self.root / "disks"

    @property
    def shared_image(self) -> Path:
        """The image behind /dev/vdb, the disk that all nodes share."""
        return self.root / "vdb.img"

    def run(self, member: str) -> Path:
        """Return the folder that a member sees as /run/paceline-lab."""
        return self.root / "run" / member

    def init_socket(self, member: str) -> Path:
        """Return the socket of a member's init."""
        return self.run(member) / "init.sock"

    def watchdog(self, member: str) -> Path:
        """Return the FIFO that a node sees as NODE_WATCHDOG, if it has one."""
        return self.run(member) / "watchdog.fifo"

    def disk(self, member: str) -> Path:
        """Return the mount point of a member's disk; mounted in the keeper's namespace only."""
        return self.disks / member

    def parts(self, member: str) -> Path:
        """Return the folder that a machine's enclosure sees as MACHINE_PARTS."""
        return self.disk(member) / "parts"

    def system(self, member: str) -> Path:
        """Return where a node's own SYSTEM_FOLDERS are mounted, if it has them."""
        return self.disk(member) / "system"

    def agent_log(self, member: str) -> Path:
        """Return the book in which the lab's agents of a node write (`logged_agent.sh`)."""
        return self.run(member) / "agents.log"

    def misbehaviour(self, member: str, resource: str) -> Path:
        """Return the file that makes a lab agent of a node misbehave."""
        return self.run(member) / "misbehave" / resource

    def logs(self, member: str) -> Path:
        """Return where the keeper puts a copy of a member's logs (JSON)."""
        return self.root / f"{member}.logs"

    def console(self, member: str) -> Path:
        """Return what a member's bwrap and init wrote, or its kernel."""
        return self.root / f"{member}.console"
