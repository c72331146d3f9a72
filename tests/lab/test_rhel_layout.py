"""The README's commands and the demo's pcs commands, through sudo, on Debian with RHEL's layout.

`rhel_layout.py` says how far the resemblance goes. Each test has fresh nodes.
"""

import shlex
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import pytest
from racks import FENCING_OPTIONS, Rack, make_rack, run_long, wait_until_whole
from real_things import need_programs
from rhel_layout import RhelRack, as_admin, get_debian_with_rhels_tools, give_rhels_layout
from two_systemd_nodes import run, wait_for

from paceline.lab.demo import constraints, forming, services, troubles
from paceline.lab.demo.scene import CLIENT, PASSWORD, VIRTUAL_ADDRESS, Scene
from paceline.lab.demo.stage import Stage, Unserved
from paceline.lab.machines import controller
from paceline.lab.members import Completed
from paceline.lab.systemd_node import SystemdNode
from paceline.lab.upgrade.history import Release
from paceline.lab.upgrade.packages import make_package

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.extra, pytest.mark.timeout(3600)]

CHECKOUT = Path(__file__).resolve().parents[2]
FETCH = f"curl -s -m 2 http://{VIRTUAL_ADDRESS}/"
INIT = f"paceline init worker1 worker2 {FENCING_OPTIONS} --open-ports"
CHAPTERS = (
    forming.play_setup, forming.play_membership, forming.play_verify, services.play_address,
    services.play_stop, services.play_defaults, services.play_apache, services.play_order,
    services.play_location, constraints.play_constraints, troubles.play_broken_apache,
    troubles.play_power_cut,
)  # fmt: skip
BLACKLIST = "blacklist softdog\ninstall softdog touch /run/softdog-loaded\n"
"""As on Ubuntu. The second line keeps the module out of this machine's kernel."""


@pytest.fixture(scope="module")
def package(tmp_path_factory: pytest.TempPathFactory) -> Path:
    need_programs("/usr/bin/ipmi_sim", "/usr/bin/rpmbuild")
    return make_package(Release(folder=CHECKOUT), tmp_path_factory.mktemp("package"), "rpm")


@pytest.fixture
def rack(tmp_path_factory: pytest.TempPathFactory, package: Path) -> Iterator[Rack]:
    with make_rack(RhelRack, tmp_path_factory, get_debian_with_rhels_tools(), package) as made:
        give_rhels_layout(made)
        yield made


def sudo(node: SystemdNode, line: str) -> str:
    return run_long(node, as_admin(f"sudo {line}"))


def refused(node: SystemdNode, line: str) -> str:
    return run_long(node, as_admin(f"! sudo {line}"))


def install(node: SystemdNode) -> None:
    run(node, "cp /mnt/*.rpm ~admin")
    sudo(node, "dnf install -y ./paceline-[0-9]*.rpm httpd")


@pytest.mark.expects("node loss")
def test_readmes_commands_make_a_site_that_survives_a_power_cut(rack: Rack) -> None:
    one, two = rack.nodes.values()
    # Without Paceline, the package with Pacemaker's agents brings its daemons.
    assert "pacemaker" in refused(one, "dnf install --assumeno pacemaker-cli").split()
    install(one)
    installed = run(one, "rpm --query --all --queryformat '%{NAME} '").split()
    assert {"pacemaker-cli", "fence-agents-virsh"} <= {*installed}
    assert "pacemaker" not in installed
    assert sudo(one, "crm_mon --version").startswith("Paceline ")

    # Only admin has ssh access. Each mistake on the way gets advice that fits this system.
    key = run(one, as_admin("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519; cat .ssh/*.pub"))
    run(two, as_admin(f"mkdir .ssh; echo '{key}' >.ssh/authorized_keys"))
    run(one, as_admin("ssh-keyscan worker2 >.ssh/known_hosts"))
    run(one, f"echo {controller.PASSWORD} >/root/bmc")
    assert "--ssh-user admin" in refused(one, INIT)
    assert "on worker2:  dnf install ./paceline-" in refused(one, f"{INIT} --ssh-user admin")
    install(two)
    run(two, "mv /usr/bin/ipmitool /root")
    assert "on worker2:  dnf install ipmitool" in refused(one, f"{INIT} --ssh-user admin")
    run(two, "mv /root/ipmitool /usr/bin")

    sudo(one, f"{INIT} --ssh-user admin")
    for node in rack.nodes.values():
        run(node, "hostname >/var/www/html/index.html")
        run(node, f"mkdir -p /etc/modprobe.d; echo '{BLACKLIST}' >/etc/modprobe.d/blacklist.conf")
        run(node, "modprobe --use-blacklist softdog; test ! -e /run/softdog-loaded")
        sudo(node, "systemctl enable --now paceline-watchdog@softdog")
    sudo(one, f"paceline service add web --address {VIRTUAL_ADDRESS}/24 --stateless --open-ports")

    # NetworkManager removes the addresses that are not its own. The node adds the virtual IP
    # again, unless it is silent for so long that the standby takes over.
    sudo(rack.nodes[run(rack.client, FETCH).strip()], "nmcli connection up ens33")
    wait_for(rack.client, FETCH, "worker")
    sudo(one, "pcs status wait")

    lost = rack.nodes[run(rack.client, FETCH).strip()]
    other = rack.other(lost)
    rack.cut_power(lost)
    wait_for(rack.client, FETCH, other.name)
    rack.boot_fenced(lost)
    wait_until_whole(other)
    run(lost, "test -e /run/softdog-loaded")
    sudo(other, f"pcs node standby {other.name} --wait")
    wait_for(rack.client, FETCH, lost.name)
    sudo(other, f"pcs node unstandby {other.name} --wait")
    sudo(other, "paceline doctor")

    sudo(one, "pcs cluster stop --all")
    sudo(one, "dnf remove -y paceline")
    assert run(one, "find /usr/sbin /etc/systemd -lname '*paceline*'") == ""


@dataclass(frozen=True)
class Served:
    """Ends the demo's failovers when the client is served. It measures no downtime."""

    client: SystemdNode
    line: str
    text: str

    def stop(self) -> Sequence[Unserved]:
        wait_for(self.client, self.line, self.text)
        return ()


def make_scene(rack: Rack) -> Scene:
    """Return the demo's scene, in which admin runs each line for a node through sudo."""

    def run_line(name: str, line: str, typed: str, seconds: float) -> Completed:
        if name != CLIENT:
            line = as_admin(f"sudo PACELINE_STYLE=classic bash -c {shlex.quote(line)}")
        node = rack.client if name == CLIENT else rack.nodes[name]
        done = node.run(f"printf %s {shlex.quote(typed)} | {line}", timeout_s=seconds)
        return Completed(code=done.returncode, out=done.stdout, err=done.stderr)

    def boot(name: str) -> None:
        rack.nodes[name].boot()
        rack.plug_in(rack.nodes[name])

    return Scene(
        stage=Stage(run_in_node=run_line, poll_seconds=1),
        crash=lambda name: rack.cut_power(rack.nodes[name]),
        boot=boot,
        watch_page=lambda: Served(rack.client, FETCH, "hello world"),
        watch_address=lambda: Served(
            rack.client, f"ping -c 1 -W 2 {VIRTUAL_ADDRESS}", "bytes from"
        ),
        shared_image="",
        shared_image_reason="these nodes have no disk",
    )


@pytest.mark.expects("node loss")
def test_pcs_commands_of_the_demo_make_a_site_that_fails_over(rack: Rack) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(install, rack.nodes.values()))
    for node in rack.nodes.values():
        sudo(node, "systemctl start pcsd.service")
        sudo(node, "systemctl enable pcsd.service")
        run(node, f"echo hacluster:{PASSWORD} | chpasswd")
    one = rack.nodes["worker1"]
    auth = f"pcs cluster auth worker1 worker2 -u hacluster -p {PASSWORD}"
    said = refused(one, auth)
    assert "Unable to communicate with worker2" in said
    assert "firewall-cmd" in said
    for node in rack.nodes.values():
        sudo(node, "firewall-cmd --permanent --add-service=high-availability --add-service=http")
        sudo(node, "firewall-cmd --reload")
    assert "worker2: Authorized" in sudo(one, auth)
    scene = make_scene(rack)
    for play in CHAPTERS:
        play(scene)
