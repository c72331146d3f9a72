"""`service add`, `show` and `remove` on real replicas, with the nodes' systems in memory."""

import json
import re
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import AGENTS, ExampleCluster
from tests.commands.service.hosts_with_drbd import QUESTIONS, Drbd
from tests.commands.service.hosts_with_postgresql import install_postgresql
from tests.commands.service.hosts_with_servers import DISK, RUNNING, install
from tests.commands.system_in_memory import MemorySystem

from paceline.commands.dispatch.usage import command_lines
from paceline.commands.request.design import design_of
from paceline.commands.request.options import option_name
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.service import earlier_units
from paceline.commands.service.add import COMMANDS
from paceline.ports.host_calls import (
    DiskState,
    HostChanged,
    Listener,
    PathKind,
    PathState,
    RunProgram,
    UnitState,
)
from paceline.ports.setup_calls import MachineRead

NODES = ("node1", "node2")
WEB = "paceline service add web --address 192.168.222.30/24"
NFS = f"paceline service add nfs --address 192.168.222.50/24 --device {DISK} --without-fencing"
STATUS_PAGE = "/etc/apache2/conf-enabled/paceline-status.conf"
LOOKS = (
    "drbdsetup",
    "getent",
    "uname",
    "apache2ctl",
    "nginx",
    "haproxy",
    "httpd",
    "blkid",
    "blockdev",
    "find",
    "ip",
    "openssl",
)


class Cluster(ExampleCluster):
    def __init__(self, folder: Path, nodes: tuple[str, ...] = NODES) -> None:
        super().__init__(folder, nodes, ("property set stonith-enabled=false --force",))
        self.corosync.members = self.corosync.expected = len(nodes)
        self.corosync.is_two_node = len(nodes) == 2
        for name in nodes:
            install(self.system(name), self.network.nodes[name].addresses[0])

    def system(self, name: str) -> MemorySystem:
        return self.network.nodes[name].system

    def changes(self, name: str = "node1") -> list[str]:
        """Return the paths and command lines of what was changed on a node."""
        return [
            " ".join(each.argv) if isinstance(each, RunProgram) else each.path
            for each in self.system(name).changes
            if (
                each.argv[0] not in LOOKS and each.argv[1] not in ("cat", "show", *QUESTIONS)
                if isinstance(each, RunProgram)
                else each.path != earlier_units.PATH
            )
        ]

    @property
    def versions(self) -> int:
        return len(self.replicas["node1"].cibs)

    def refused(self, line: str) -> str:
        """Run a command that must fail and change nothing."""
        before = self.versions, [self.changes(name) for name in NODES]
        said = self.run(line, 1)
        assert (self.versions, [self.changes(name) for name in NODES]) == before
        return said


def mistakes(cluster: Cluster) -> list[str]:
    snapshot = cluster_of(cluster.replicas.pcs.read(), 0)
    return [each.title for each in design_of(snapshot, AGENTS).mistakes]


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


def test_web_takes_apache_over_and_is_configured_in_one_change(cluster: Cluster) -> None:
    before = cluster.versions
    said = cluster.run(WEB)
    assert (
        "+ pcs resource create web-ip ocf:heartbeat:IPaddr2 ip=192.168.222.30 cidr_netmask=24"
        in said
    )
    assert "Service 'web' is running on node1." in said
    assert "Warning" not in said
    assert cluster.versions == before + 1
    assert cluster.changes("node2") == [STATUS_PAGE, "systemctl disable --now apache2"]
    shown = json.loads(cluster.run("paceline service show web --json"))
    assert (shown["state"], shown["check"]["url"]) == ("running", "http://192.168.222.30:80/")
    assert shown["options"] == {
        "address": "192.168.222.30/24",
        "server": "apache",
        "port": "80",
        "run-as": "agent",
    }


def test_port_is_opened_in_the_firewall_only_with_consent(cluster: Cluster) -> None:
    hardware = cluster.network.nodes["node2"].hardware
    hardware.has = MachineRead(firewall="ufw", closed_ports=("80/tcp",))
    assert "node2: ufw is active, and has no rule for 80" in cluster.run(f"{WEB} --open-ports=no")
    assert hardware.has.closed_ports
    assert "+ node2: ufw allow 80/tcp" in cluster.run(f"{WEB} --open-ports")
    assert not hardware.has.closed_ports


def test_repeated_add_changes_nothing_and_other_options_are_refused(cluster: Cluster) -> None:
    cluster.run(WEB)
    before = cluster.versions, cluster.changes()
    assert "already configured" in cluster.run(WEB)
    assert (cluster.versions, cluster.changes()) == before
    assert "already exists, with --port 80" in cluster.refused(f"{WEB} --port 81")


def test_repeated_add_prepares_a_reinstalled_node(cluster: Cluster) -> None:
    cluster.run(WEB)
    del cluster.system("node2").paths[STATUS_PAGE]
    cluster.system("node2").units["apache2"] = RUNNING
    cluster.run(WEB)
    assert cluster.changes("node2")[-2:] == [STATUS_PAGE, "systemctl disable apache2"]


@pytest.mark.parametrize("setting", ["maintenance-mode=true", "stonith-enabled=true"])
def test_nothing_is_taken_over_if_the_cluster_cannot_start_it(
    cluster: Cluster, setting: str
) -> None:
    cluster.run(f"paceline property set {setting} --force")
    assert "cannot start a service now" in cluster.refused(WEB)


def test_service_is_kept_off_remote_nodes(cluster: Cluster) -> None:
    cluster.run("paceline cluster node add-remote remote1 meta target-role=Stopped")
    assert "web remote1 score=-INFINITY" in cluster.run(f"{WEB} --dry-run")


def test_recipes_pass_the_design_check(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.run(f"{NFS} --format xfs")
    cluster.run("paceline service add unit --unit redis-server --address 192.168.222.40")
    assert mistakes(cluster) == []


def test_add_continues_after_a_step_failed(cluster: Cluster) -> None:
    system = cluster.system("node2")
    system.run = lambda program: HostChanged(status=int(program.argv[0] == "systemctl"), err="busy")
    assert "node2: 'systemctl disable --now apache2' failed" in cluster.run(WEB, 1)
    system.run = lambda _program: HostChanged()
    assert "is running on" in cluster.run(WEB)
    assert cluster.changes("node2").count(STATUS_PAGE) == 1


def test_dry_run_prints_every_step_and_changes_nothing(cluster: Cluster) -> None:
    before = cluster.versions
    said = cluster.run(f"{NFS} --format xfs --dry-run")
    assert f"+ node1: mkfs.xfs -q {DISK}" in said
    assert "+ pcs resource create nfs-notify" in said
    assert (cluster.versions, cluster.changes()) == (before, [])


def test_running_apache_is_left_alone_without_consent(cluster: Cluster) -> None:
    assert "repeat the command with --take-over" in cluster.refused(f"{WEB} --take-over=no")


@pytest.mark.parametrize(
    ("family", "advice"), [("debian", "apt install apache2"), ("redhat", "dnf install httpd")]
)
def test_missing_server_names_the_package(cluster: Cluster, family: str, advice: str) -> None:
    system = cluster.system("node2")
    system.family, system.paths = family, {}
    assert f"Run on node2: {advice}" in cluster.refused(WEB)


def test_red_hat_paths_and_the_configured_port_are_used(cluster: Cluster) -> None:
    for system in map(cluster.system, NODES):
        system.paths, system.units, system.listeners = {}, {}, ()
        system.programs.add("httpd")
        system.write("/etc/httpd/conf/httpd.conf", "#Listen 80\nListen 192.168.222.30:8080\n")
    said = cluster.run(WEB)
    assert "configfile=/etc/httpd/conf/httpd.conf statusurl=http://127.0.0.2:8080/" in said
    assert (
        "\nListen 127.0.0.2:8080\n" in system.paths["/etc/httpd/conf.d/paceline-status.conf"].text
    )


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ("--address 192.168.222.300/24", "is not an IP address"),
        ("--address 10.9.9.9/24", "node2 has no interface in the network of 10.9.9.9"),
        ("--address 192.168.222.32/24", "is already an address of node2"),
        ("--address 192.168.222.255/24", "broadcast address"),
        ("--address 192.168.222.30/16", "so use 192.168.222.30/24"),
        ("--address 192.168.222.77/24", "node1 gets an answer from the host 02:00:00:00:00:07"),
        ("--address 192.168.222.30 --port 0", "is not a port"),
        ("--address 192.168.222.30 --port 2049", "port 2049 is already in use on node1"),
        ("--address 192.168.222.30 --nodes node9", "'node9' is not one of the nodes"),
        ("--address 192.168.222.30 --server nginx", "Run on node1: apt install nginx"),
        ("--address 192.168.222.30 1st", "1st"),
    ],
)
def test_bad_answer_is_refused(cluster: Cluster, options: str, error: str) -> None:
    cluster.system("node1").neighbors["192.168.222.77"] = "02:00:00:00:00:07"
    assert error in cluster.refused(f"paceline service add web {options}")


def test_port_of_another_program_and_a_broken_configuration_are_reported_together(
    cluster: Cluster,
) -> None:
    cluster.system("node1").listeners = (Listener(address="*", port=80, program="caddy"),)
    cluster.system("node2").run = lambda _program: HostChanged(
        status=1, err="Syntax error on line 3"
    )
    said = cluster.refused(WEB)
    assert "port 80 is already in use on node1, by caddy" in said
    assert "on node2 is invalid:\n  Syntax error on line 3" in said


def test_unreachable_node_is_refused_unless_left_out(cluster: Cluster) -> None:
    cluster.network.silent.add("node2")
    assert "Unable to communicate with node2" in cluster.refused(WEB)
    assert "location-web-node2 web node2 score=-INFINITY" in cluster.run(f"{WEB} --nodes node1")


def test_what_the_cluster_already_runs_is_not_taken_over(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.run("paceline service add unit --unit redis-server")
    unit = "paceline service add unit other --unit redis-server.service"
    assert "already manages redis-server" in cluster.refused(unit)
    said = cluster.refused(f"{WEB.replace('.30', '.29')} second")
    assert "already manages apache" in said
    assert "service update web --more-addresses 192.168.222.29/24" in said
    nfs = f"paceline service add nfs --address 192.168.222.30 --device {DISK} --format xfs"
    assert "already used by resource 'web-ip'" in cluster.refused(nfs)


def test_missing_unit_is_refused(cluster: Cluster) -> None:
    cluster.system("node1").units["app"] = RUNNING
    assert "app is not installed on node2" in cluster.refused(
        "paceline service add unit --unit app"
    )


def test_blank_disk_is_formatted_once_and_only_with_the_option(cluster: Cluster) -> None:
    assert "has no file system" in cluster.refused(NFS)
    assert "nfs_server_scope=192-168-222-50" in cluster.run(f"{NFS} --format xfs")
    assert [f"mkfs.xfs -q {DISK}" in cluster.changes(name) for name in NODES] == [True, False]


def test_existing_file_system_is_kept_despite_the_option(cluster: Cluster) -> None:
    for name in NODES:
        cluster.system(name).disks[DISK] = DiskState(content="xfs", uuid="u")
    assert "which is kept" in cluster.run(f"{NFS} --format xfs")
    assert not any("mkfs" in each for each in cluster.changes())


@pytest.mark.parametrize(
    ("first", "second", "error"),
    [
        (DiskState(content="ext4"), DiskState(content="ext4"), "holds data (ext4)"),
        (DiskState(content="LVM2_member"), DiskState(content="LVM2_member"), "holds data"),
        (DiskState(), DiskState(content="xfs", uuid="u"), "not the same disk"),
        (DiskState(size_bytes=1), DiskState(size_bytes=2), "not the same disk"),
        (DiskState(problem="Input/output error"), DiskState(), "cannot read"),
        (DiskState(), DiskState(mounted_at=("/mnt",)), "mounted on node2 at /mnt"),
    ],
)
def test_doubtful_disk_is_never_formatted(
    cluster: Cluster, first: DiskState, second: DiskState, error: str
) -> None:
    cluster.system("node1").disks[DISK], cluster.system("node2").disks[DISK] = first, second
    assert error in cluster.refused(f"{NFS} --format xfs")


def test_mount_point_with_files_an_fstab_line_and_other_exports_are_refused(
    cluster: Cluster,
) -> None:
    cluster.system("node1").paths["/srv/nfs"] = PathState(kind=PathKind.DIRECTORY)
    cluster.system("node2").write("/etc/fstab", f"{DISK} /data xfs defaults 0 0\n")
    cluster.system("node2").write("/etc/exports", "# comment\n/home *(ro)\n")
    mounted = PathState(kind=PathKind.DIRECTORY, is_mount_point=True)
    cluster.system("node2").paths["/var/lib/nfs/rpc_pipefs"] = mounted
    said = cluster.refused(f"{NFS} --format xfs")
    assert "rpc_pipefs is mounted on node2" in said
    assert "/srv/nfs is not empty on node1" in said
    assert f"mount {DISK} /mnt && cp -a /srv/nfs/. /mnt" in said
    assert "/etc/fstab on node2 mounts" in said
    assert "/etc/exports on node2 has exports" in said


def test_drbd_is_promoted_before_the_group_and_probed_below_its_device(cluster: Cluster) -> None:
    mirrors = [Drbd(cluster.system(name), name) for name in NODES]
    line = (
        "paceline service add nfs --address 192.168.222.50 --drbd data --without-fencing --dry-run"
    )
    said = cluster.run(line)
    assert "device=/dev/drbd0 directory=/srv/nfs fstype=ext4" in said
    assert "+ pcs constraint order promote nfs-drbd-clone then start nfs" in said
    said = cluster.run(line.removesuffix(" --dry-run"), 1)  # These agents set no promotion score.
    assert "is configured, but is not running" in said
    assert "nfs-drbd has no primary" in said
    assert "Deprecation" not in said
    assert mistakes(cluster) == []
    cluster.run("paceline service remove nfs")
    assert "<primitive" not in cluster.run("paceline cluster cib scope=resources")
    mirrors[0].dstate = "Inconsistent/UpToDate"
    assert "is Inconsistent/UpToDate on node1" in cluster.run(line, 1)


def test_remove_deletes_the_resources_and_the_status_page_only(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.run(f"{NFS} --format xfs")
    before = cluster.changes()
    assert f"The data on {DISK} was kept." in cluster.run("paceline service remove nfs")
    cluster.run("paceline service remove web")
    assert cluster.changes() == [*before, STATUS_PAGE]
    assert STATUS_PAGE not in cluster.system("node2").paths
    assert "<primitive" not in cluster.run("paceline cluster cib scope=resources")
    assert "does not exist" in cluster.refused("paceline service remove web")


def test_check_can_be_added_to_and_removed_from_a_resource_made_by_hand(cluster: Cluster) -> None:
    cluster.run("paceline resource create vip ocf:heartbeat:IPaddr2 ip=192.168.222.9")
    add = "paceline service check add vip"
    assert "a port" in cluster.refused(f"{add} tcp://192.168.222.9")
    assert "does not log in" in cluster.refused(f"{add} http://me:secret@192.168.222.9")
    assert "the interval 'soon'" in cluster.refused(f"{add} http://192.168.222.9 --interval soon")
    cluster.run(f"{add} tcp://192.168.222.9:25 --interval 7s --timeout 3s")
    (shown,) = json.loads(cluster.run("paceline service list --json"))["services"]
    assert (shown["kind"], shown["check"]["interval_ms"], shown["check"]["timeout_ms"]) == (
        None,
        7000,
        3000,
    )
    cluster.run("paceline service check remove vip")
    assert "paceline-check" not in cluster.run("paceline resource config vip")


def test_kinds_declare_their_options_as_data(cluster: Cluster) -> None:
    kinds = json.loads(cluster.run("paceline service kinds --json"))["kinds"]
    (web,) = (each for each in kinds if each["kind"] == "web")
    options = {each["name"]: each for each in web["options"]}
    assert (options["address"]["type"], options["address"]["is_required"]) == ("address", True)
    assert options["server"]["choices"] == ["apache", "nginx", "haproxy"]


@pytest.mark.parametrize(
    ("line", "message"),
    [
        (f"{WEB} --port {'9' * 5000}", "is not a port from 1 to 65535"),
        ("paceline service add web --address 'fd00::1%x y/64'", "cannot be a virtual IP"),
        ("paceline service add unit --unit 'x;touch F'", "systemctl cat 'x;touch F'"),
    ],
    ids=["port", "scope", "unit"],
)
def test_odd_answer_is_refused_and_stays_text(cluster: Cluster, line, message) -> None:
    assert message in cluster.refused(line)


def test_clients_with_a_scope_are_refused(cluster: Cluster) -> None:
    install_postgresql(cluster)
    line = "paceline service add postgresql --address 192.168.222.40/24 --dry-run"
    assert "is not a network" in cluster.refused(f"{line} --clients 'fd00::%x trust #/64'")


def test_service_is_restarted_moved_stopped_and_started(cluster: Cluster) -> None:
    assert "not_defined paceline-avoid-web" in cluster.run(WEB)
    before = cluster.versions
    for verb in ("restart", "move", "stop"):
        assert "web-server" in cluster.run(f"paceline service {verb} web --dry-run")
    assert cluster.versions == before
    said = cluster.run("paceline service restart web")
    assert "resource restart web-server" in said
    assert "is running on node1" in said
    assert "is running on node2" in cluster.run("paceline service move web")
    assert "is not running" in cluster.run("paceline service stop web")
    assert "is running on" in cluster.run("paceline service start web")
    assert "does not exist" in cluster.refused("paceline service stop shop")


def test_service_without_an_address_restarts_on_its_node(cluster: Cluster) -> None:
    cluster.run("paceline service add unit app --unit redis-server")
    cluster.run("paceline service move app node2")
    assert "is running on node2" in cluster.run("paceline service restart app")
    assert "paceline-temporary" not in cluster.run("pcs constraint --full")


def test_port_on_another_address_is_only_a_warning(cluster: Cluster) -> None:
    cluster.system("node1").units["redis-server"] = UnitState(is_installed=True)
    cluster.system("node1").listeners = (Listener(address="127.0.0.53", port=53, program="dns"),)
    line = "paceline service add unit --unit redis-server --address 192.168.222.40 --port 53"
    assert "must listen only on 192.168.222.40" in cluster.run(line)


def test_take_over_that_fails_on_one_node_starts_the_units_again(cluster: Cluster) -> None:
    cluster.system("node2").run = lambda program: HostChanged(status=int("disable" in program.argv))
    cluster.run("paceline service add unit --unit redis-server", 1)
    assert cluster.changes()[-2:] == [f"systemctl {x} redis-server" for x in ("enable", "start")]


def test_take_over_keeps_the_link_to_a_unit_file_elsewhere(cluster: Cluster) -> None:
    link = "/etc/systemd/system/redis-server.service"
    links = [f"{name}.service /srv/redis-server.service" for name in ("redis-server", "alias")]

    def run(program: RunProgram) -> HostChanged:
        if "disable" in program.argv:
            links.clear()
        return HostChanged(out="\n".join(links) if program.argv[0] == "find" else "")

    cluster.system("node1").run = run
    cluster.run("paceline service add unit --unit redis-server")
    assert cluster.changes() == [
        "systemctl stop redis-server",
        "systemctl disable --no-reload redis-server",
        f"ln -s -- /srv/redis-server.service {link}",
        "systemctl daemon-reload",
    ]


@pytest.mark.parametrize("command", COMMANDS, ids=lambda each: each.words)
def test_help_begins_a_line_with_each_option(command):
    listed = {option_name(each) for each in command.options} - {*command.unlisted_options}
    lines = command_lines(command)
    assert {*re.findall(r"^ {10}--([\w-]+)", "\n".join(lines), re.MULTILINE)} == listed
    assert max(map(len, lines)) <= 80
