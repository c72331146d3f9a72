"""Two nodes with systemd, set up with the README's commands.

    client -- gateway -- switch --+-- public0 worker1 service0 --+
                                  +-- public0 worker2 service0 --+  (Corosync)

The client, the gateway and the switch share a network namespace. The client's address is in another
network than the nodes', so they need their default route to answer it.
"""

import os
import shutil
import socketserver
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from paceline.lab import layout, wire
from paceline.lab.members import LabError
from paceline.lab.systemd_node import SystemdNode
from paceline.lab.troubles.catalog import ADDRESS, GATEWAY, PAGE, Server

NAMES = ("worker1", "worker2")
_CLIENT = "10.21.0.1"
_STATUS_OFF = 2
_FENCE_AGENT = f"""\
#!/bin/sh
mkdir -p {layout.NODE_RUN}; ln -sf /mnt/power.sock {layout.NODE_RUN}/power.sock
exec {sys.executable} -c 'import sys; from paceline.lab.fence import main; sys.exit(main())' "$@"
"""
_BACKEND_UNIT = f"""\
[Service]
ExecStart={sys.executable} -m paceline.lab.troubles.backend {{}}
[Install]
WantedBy=multi-user.target
"""
_CERTIFICATE = (
    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365"
    f" -subj /CN={ADDRESS} -keyout site.key -out site.pem"
)
_INSTALL = f"""\
set -e
rm -f /usr/sbin/policy-rc.d
DEBIAN_FRONTEND=noninteractive dpkg -i /mnt/*.deb
install /mnt/fence_lab /usr/sbin/fence_lab
echo "served by $(hostname)" >{PAGE}
{Path(sys.executable).parent}/paceline install
ln -sf {Path(sys.executable).parent}/pcs /usr/local/bin/pcs
echo hacluster:secret | chpasswd
cp /mnt/site.key /mnt/site.pem /etc/ssl
install -m 644 /mnt/backend.service /mnt/push.service /etc/systemd/system
systemctl enable --now paceline-api backend
"""
_FORM = """\
set -e
paceline host auth worker1 worker2 -u hacluster -p secret
paceline cluster setup site worker1 worker2 totem token=3000 --start --enable --wait
paceline stonith create power fence_lab pcmk_host_list=worker1,worker2 pcmk_delay_base=worker1:2s
"""


class Site:
    """The nodes, their switch and their power."""

    def __init__(self, folder: Path, network: str) -> None:
        """Describe it; `open_site` makes it."""
        self.nodes = {name: SystemdNode(folder / name, name) for name in NAMES}
        self.entering = ("ip", "netns", "exec", network)
        self.fenced: list[str] = []
        self._network = network

    def run(self, node: str, line: str) -> str:
        """Run a shell line on a node, or on the switch if it names `$PORT`. Raises LabError.

        On a node, `$OWN` is its address in the clients' network.
        """
        if "$PORT" in line:
            return _run(*self.entering, "env", f"PORT={node}", "sh", "-c", line)
        done = self.nodes[node].run(f"OWN=10.20.0.{31 + NAMES.index(node)}/24; {line}")
        if done.returncode:
            raise LabError(f"{node}: {line}\n{done.stdout}{done.stderr}")
        return done.stdout

    def plug_in(self, name: str) -> None:
        """Connect a node that has just booted to the switch."""
        ends = f"{name} netns {self._network} type veth peer name public0"
        _run("ip", "link", "add", *ends.split(), "netns", str(self.nodes[name].pid))
        self.run(name, "ip link set $PORT master switch up")
        self.run(name, "ip address add $OWN dev public0 && ip link set public0 up")
        self.run(name, f"ip route add default via {GATEWAY}")

    def find_holders(self) -> set[str]:
        """Return the nodes that have the service's address."""
        found = set()
        for name, node in self.nodes.items():
            with suppress(OSError):  # It is off.
                if f" {ADDRESS}\n" in Path(f"/proc/{node.pid}/net/fib_trie").read_text():
                    found.add(name)
        return found

    def repair_hardware(self) -> None:
        """Switch on the nodes that have lost power, and replace deleted interfaces."""
        for name, node in self.nodes.items():
            if not node.pid:
                node.boot()
                self.plug_in(name)
                self.nodes[NAMES[0]].connect(self.nodes[NAMES[1]])
            elif node.run("ip link show public0").returncode:
                self.plug_in(name)

    def answer(self, request: wire.Request) -> wire.Answer:
        """Be the power switch. A fenced node stays off until `repair_hardware`."""
        node = self.nodes.get(request.words[0]) if request.words else None
        if node is not None and request.verb == "status":
            return wire.Answer(out="on") if node.pid else wire.Answer(code=_STATUS_OFF, out="off")
        if node is not None and request.verb in ("off", "reboot"):
            self.fenced.append(node.name)
            node.power_off()
        return wire.Answer()


@contextmanager
def open_site(server: Server) -> Iterator[Site]:
    """Yield a site whose service is running, and remove it afterwards. Raises LabError."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(TemporaryDirectory(prefix="paceline-troubles-")))
        _run(
            "apt-get",
            "download",
            "-q",
            "-o",
            "APT::Sandbox::User=root",
            *server.packages,
            cwd=folder,
        )
        _run(*_CERTIFICATE.split(), cwd=folder)
        site = Site(folder, stack.enter_context(_switch()))
        for name, node in site.nodes.items():
            (folder / name).mkdir()
            (folder / name / "fence_lab").write_text(_FENCE_AGENT)
            (folder / name / "backend.service").write_text(_BACKEND_UNIT.format(""))
            (folder / name / "push.service").write_text(_BACKEND_UNIT.format("push"))
            for file in (*folder.glob("*.deb"), *folder.glob("site.*")):
                shutil.copy(file, folder / name)
            stack.enter_context(node)
            stack.enter_context(_power_switch(site, folder / name / "power.sock"))
            site.plug_in(name)
            site.run(name, _INSTALL)
            site.run(name, f"{server.preparation} && systemctl enable --now {server.unit}")
        site.nodes[NAMES[0]].connect(site.nodes[NAMES[1]])
        site.run(NAMES[0], _FORM)
        add = f"paceline service add web --server {server.name} --address {ADDRESS}/24 --take-over"
        site.run(NAMES[0], f"{add} --warm" if server.is_warm else add)
        site.run(NAMES[0], f"paceline service files exclude web {PAGE}")
        yield site


@contextmanager
def _switch() -> Iterator[str]:
    name = f"paceline-troubles-{os.getpid()}"
    _run("ip", "netns", "add", name)
    try:
        for line in (
            "link add switch up type bridge",
            f"address add {GATEWAY}/24 dev switch",
            f"address add {_CLIENT}/32 dev switch",
            f"route add {ADDRESS} dev switch src {_CLIENT}",
        ):
            _run("ip", "-n", name, *line.split())
        # ARP requests then come from the gateway's address, as a router's do.
        _run("ip", "netns", "exec", name, "sysctl", "-q", "net.ipv4.conf.switch.arp_announce=2")
        # A port that is taken out of the bridge would still answer for the gateway.
        _run("ip", "netns", "exec", name, "sysctl", "-q", "net.ipv4.conf.all.arp_ignore=1")
        # A bridge takes the lowest hardware address of its ports, unless it has its own.
        _run("ip", "-n", name, "link", "set", "switch", "address", "02:00:00:00:00:01")
        yield name
    finally:
        _run("ip", "netns", "delete", name)


@contextmanager
def _power_switch(site: Site, path: Path) -> Iterator[None]:
    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            with suppress(OSError, wire.WireError):
                self.wfile.write(site.answer(wire.parse_request(self.rfile.readline())).line())

    with socketserver.UnixStreamServer(str(path), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def _run(*words: str, cwd: Path | None = None) -> str:
    done = subprocess.run(words, capture_output=True, text=True, cwd=cwd, check=False)
    if done.returncode:
        raise LabError(f"{' '.join(words)} failed: {done.stderr.strip()}")
    return done.stdout
