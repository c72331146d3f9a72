"""Every example in the help succeeds on a cluster, and every command has an example.

Those of the programs (`simulate`, `lab`, ...) and of the low-level tools have files of their own.
"""

import re
import shlex
from collections.abc import Callable, Mapping
from copy import deepcopy
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.certificates import issue
from tests.commands.adopt.two_managers import Cluster as PacemakerCluster
from tests.commands.examples.example_cluster import NODES, ExampleCluster
from tests.commands.service.hosts_with_postgresql import install_postgresql
from tests.commands.service.hosts_with_servers import install
from tests.commands.setup_in_memory import FENCE_PASSWORD

from paceline.commands.dispatch.examples import examples_by_command, read_examples
from paceline.commands.dispatch.reading import implied_options, read_words
from paceline.commands.dispatch.table import AREAS, PROGRAMS, SUMMARIES, all_commands
from paceline.ports.node_calls import Service

LINES = [example.line for example in read_examples()]
Step = str | Callable[[ExampleCluster], object]


def new_hosts(cluster: ExampleCluster) -> None:
    cluster.run("paceline cluster destroy --all --yes")
    cluster.run("paceline host auth node1 node2 node3")


def on(host: str) -> Step:
    """Log in to another host."""
    return lambda cluster: cluster.log_in(host)


def file(name: str, text: str) -> Step:
    return lambda cluster: cluster.files.write(name, text)


def lose(*nodes: str) -> Step:
    return lambda cluster: cluster.lose(*nodes)


def bmcs(cluster: ExampleCluster) -> None:
    cluster.files.write("bmc-password", FENCE_PASSWORD)
    for number, host in enumerate(cluster.network.nodes.values(), start=201):
        host.hardware.has = replace(
            host.hardware.has, has_bmc=True, bmc_address=f"192.0.2.{number}"
        )


def token_file(cluster: ExampleCluster) -> None:
    (cluster.folder / "token.txt").write_text("0123456789abcdef" * 2)


def web_certificate(cluster: ExampleCluster) -> None:
    made = issue("*.example.com", days=(-9999, 9999))
    (cluster.folder / "web.crt").write_text(made.chain)
    (cluster.folder / "web.key").write_text(made.key)
    cluster.files.write("web.pem", made.chain + made.key)


def restart_replicas(cluster: ExampleCluster) -> None:
    """`cluster stop` makes them leave, and the hosts' services in memory cannot start them."""
    cluster.replicas.crash(*NODES)
    cluster.replicas.start(*NODES)
    cluster.replicas.rest()


def set_running(cluster: ExampleCluster) -> None:
    cluster.host.active[Service.PACELINE] = True


def edit(cluster: ExampleCluster) -> None:
    cluster.editor.replaced["192.0.2.10"] = "192.0.2.20"


def wait_for_all(cluster: ExampleCluster) -> None:
    cluster.corosync.is_waiting = True


def install_servers(cluster: ExampleCluster) -> None:
    for host in cluster.network.nodes.values():
        install(host.system, host.addresses[0])


def site_files(cluster: ExampleCluster) -> None:
    """Give each node a page, and a configuration that names certbot's files."""
    for name, host in reversed(cluster.network.nodes.items()):
        host.system.folder = cluster.folder / name
        site = "DocumentRoot /var/www/html\nSSLCertificateChainFile /etc/letsencrypt/chain.pem\n"
        host.system.write("/etc/apache2/sites-enabled/shop.conf", site)
        page = host.system.folder / "root/var/www/html/index.html"
        page.parent.mkdir(parents=True)
        page.write_text("first")


def change_page(cluster: ExampleCluster) -> None:
    (cluster.folder / "node1/root/var/www/html/index.html").write_text("second")


SHOP = (install_servers, site_files, "resource delete web", "service add web", "service sync shop")
STOP = "cluster stop --all"
UNGROUP = "resource ungroup website"
NO_FENCING = "stonith disable ipmi3"
VM = "resource create vm1 ocf:heartbeat:VirtualDomain config=/etc/libvirt/qemu/vm1.xml"
ARBITER = (on("arbiter"), "qdevice setup")
DEVICE = (*ARBITER, on("node1"), STOP, "cluster node remove node3", "quorum device add")
TICKET = ("booth setup", "booth ticket add")
RECOVERY_SITE = (
    on("dr-node1"), "host auth dr-node1 dr-node2 node1 node2 node3",
    "cluster setup recovery dr-node1 dr-node2 --start", on("node1"),
)  # fmt: skip
SBD = ("stonith sbd device setup", "stonith sbd enable")

BEFORE: Mapping[str, tuple[Step, ...]] = {
    "init": (bmcs,),
    "init node1": (ExampleCluster.forget_cluster, bmcs),
    "cluster node join": (bmcs,),
    "cluster start": (STOP, restart_replicas),
    "cluster cib-push": (
        "cluster cib original.xml", "cluster cib new.xml", "-f new.xml resource disable web",
    ),
    "cluster plan": ("cluster export", "resource delete"),
    "cluster apply": ("cluster export", "resource delete"),
    "cluster edit": (edit,),
    "cluster setup": (new_hosts,),
    "cluster node delete-remote": ("cluster node add-remote remote1 meta target-role=Stopped",),
    "cluster link update": (STOP,),
    "cluster authkey remote": ("cluster node add-remote",),
    "cluster node add-guest": (VM,),
    "cluster node delete-guest": (VM, "cluster node add-guest"),
    "cluster node rename-corosync": (STOP,),
    "cluster node rename-cib": (
        "constraint location add", STOP, "cluster node rename-corosync",
        restart_replicas, set_running,
    ),
    "cluster rename": (STOP,),
    "cluster authkey corosync": (STOP,),
    "cluster uidgid delete": ("cluster uidgid add",),
    "pcsd accept_token": (token_file,),
    "pcsd certkey": (web_certificate,),
    "pcsd deauth": (on("node4"), "host auth node1", on("node1")),
    "problem ack": ("node standby node2",),
    "problem unack": ("node standby node2", "problem ack"),
    "node unstandby": ("node standby",),
    "node unmaintenance": ("node maintenance",),
    "resource create vip": ("resource delete vip",),
    "resource create web": ("resource delete web",),
    "resource op add": ("resource op delete",),
    "resource enable": ("resource disable",),
    "resource manage": ("resource unmanage",),
    "resource group add": (UNGROUP,),
    "resource clone": (UNGROUP,),
    "resource unclone": (UNGROUP, "resource clone"),
    "resource bundle update": ("resource bundle create",),
    "resource bundle reset": ("resource bundle create",),
    "resource clear": ("resource ban",),
    "resource relocate": ("constraint location website prefers node3=1",),
    "resource debug-start": ("resource disable",),
    "resource debug-stop": ("resource disable", "resource debug-start"),
    "resource debug-promote": ("resource promotable",),
    "resource debug-demote": ("resource promotable",),
    **{
        f"{area} defaults set {verb}": (f"{area} defaults set create",)
        for area in ("resource", "resource op", "stonith", "stonith op")
        for verb in ("delete", "update")
    },
    "stonith create": ("stonith delete",),
    "stonith enable": ("stonith disable",),
    "stonith level": ("stonith level add",),
    "stonith level add": (),
    "stonith confirm": (NO_FENCING, lose("node3")),
    "stonith history": ("stonith fence",),
    "stonith schedule show": ("stonith schedule set",),
    "stonith schedule remove": ("stonith schedule set",),
    "stonith sbd enable": SBD[:1],
    "stonith sbd device message": SBD[:1],
    **{f"stonith sbd {verb}": SBD for verb in ("disable", "status", "config")},
    "stonith update-scsi-devices": (
        "stonith create scsi fence_scsi devices=/dev/disk/by-id/scsi-data1 "
        "pcmk_host_list=node1,node2,node3 meta provides=unfencing",
    ),
    "constraint location remove": ("constraint location add",),
    "constraint delete": ("constraint location add",),
    "constraint rule delete": ("constraint location db rule",),
    "constraint order delete": ("constraint order db",),
    "constraint colocation delete": ("constraint colocation add",),
    "constraint ticket delete": ("constraint ticket add",),
    "constraint order set": (UNGROUP,),
    "property unset": ("property set",),
    **{
        f"acl {words}": ("acl role create",)
        for words in ("role delete", "user create", "group create", "permission")
    },
    "acl role assign": ("acl role create", "acl user create", "acl role unassign"),
    "acl role unassign": ("acl role create", "acl user create"),
    "acl user delete": ("acl role create", "acl user create"),
    "acl group delete": ("acl role create", "acl group create"),
    "qdevice": ARBITER,
    "qdevice setup": ARBITER[:1],
    "qdevice net-client": (file("qnetd-ca.base64", "Q0E="),),
    "qdevice net-client import-certificate": (
        file("qnetd-ca.base64", "Q0E="), "qdevice net-client setup",
        file("node-p12.base64", "a2V5"),
    ),
    "quorum update": (STOP,),
    "quorum device add": DEVICE[:-1],
    "quorum device": DEVICE,
    "quorum device heuristics": (
        *DEVICE, "quorum device update heuristics mode=on exec_ping=/bin/true",
    ),
    "quorum expected-votes": (lose("node2", "node3"),),
    "quorum unblock": (lose("node2", "node3"), wait_for_all),
    "booth": TICKET,
    "booth setup": (),
    "booth ticket add": TICKET[:1],
    "booth ticket standby": (*TICKET, "constraint ticket add"),
    "booth pull": (*TICKET, "booth sync"),
    "booth delete": (*TICKET, "booth create"),
    "booth restart": (*TICKET, "booth create"),
    "config checkpoint": ("resource disable",),
    "config restore": ("config backup", "resource delete"),
    "alert update": ("alert create",),
    "alert delete": ("alert create",),
    "alert recipient": ("alert create", "alert recipient add"),
    "alert recipient add": ("alert create",),
    "alert test": ("alert mail", "alert webhook"),
    "monitoring deny": ("monitoring allow",),
    "monitoring token delete": ("monitoring token create",),
    "dr": (*RECOVERY_SITE, "dr set-recovery-site"),
    "dr set-recovery-site": RECOVERY_SITE,
    "overview others": RECOVERY_SITE,
    "foresee": (
        "stonith create pdu fence_apc_snmp ip=192.0.2.200 pcmk_host_map=node1:1;node2:2;node3:3",
        *(f"stonith level add 1 node{n} ipmi{n}" for n in (1, 2, 3)),
        *(f"stonith level add 2 node{n} pdu" for n in (1, 2, 3)),
    ),
    "service add": (install_servers, "resource delete web"),
    "cluster patch": (install_servers,),
    **{
        f"service {verb}": (install_servers, "resource delete web", "service add web")
        for verb in (
            "update", "verify", "repair",
            "list", "show", "remove", "restart", "move", "stop", "start",
        )
    },
    "service update shop --needs": (
        install_servers,
        "resource delete web",
        "service add web",
        "service add unit",
    ),
    "service maintenance": SHOP[:-1],
    "service unmaintenance": (*SHOP[:-1], "service maintenance"),
    "service sync": (*SHOP, change_page),
    "service files": (*SHOP, change_page, "service sync shop"),
    "service files remove": (*SHOP, "service files exclude"),
    "service add postgresql": (install_postgresql,),
    **{
        f"service {verb} pg": (install_postgresql, "service add postgresql")
        for verb in ("set", "update", "switchover", "rejoin")
    },
    "service check remove": ("service check add",),
    "service check failover": ("service check add",),
    "config undo": ("node attribute node1 rack=7", "node attribute node1 rack=8"),
    "tag delete": ("tag create",),
    "tag update": ("tag create",),
    "release": ("resource move-with-constraint db node3", NO_FENCING, lose("node3")),
}  # fmt: skip
"""What an example takes for granted, by the longest beginning of its line.

A step is a function, the beginning of another example, or a command line of its own.
"""


def prepare(cluster: ExampleCluster, line: str) -> None:
    fitting = [key for key in BEFORE if f"{line} ".startswith(f"{key} ")]
    for step in BEFORE[max(fitting, key=len)] if fitting else ():
        if callable(step):
            step(cluster)
        else:
            example = next((each for each in LINES if f"{each} ".startswith(f"{step} ")), step)
            cluster.run(f"paceline {example}")


def test_every_command_has_an_example() -> None:
    examples = examples_by_command(all_commands())
    shown = [command for command in all_commands() if not command.is_hidden]
    assert [command.words for command in shown if not examples[command.words]] == []
    assert [word for word in PROGRAMS if not read_examples((word,))] == []


def test_every_example_belongs_to_a_command() -> None:
    assert {line.split()[0] for line in LINES} <= set(SUMMARIES)
    assert [key for key in BEFORE if not read_examples(key.split())] == []


@pytest.mark.long
@pytest.mark.parametrize(
    "line", [line for line in LINES if line.split()[0] in set(AREAS) - {"adopt"}]
)
def test_example_succeeds_and_its_dry_run_changes_nothing(
    line: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if (
        line.startswith(("stonith", "init", "foresee"))
        and not Path("/usr/sbin/fence_ipmilan").exists()
    ):
        pytest.skip("fence-agents is not installed")
    monkeypatch.chdir(tmp_path)
    cluster = ExampleCluster(tmp_path)
    prepare(cluster, line)
    command = read_words(shlex.split(line))[1].command
    has_dry_run = "dry-run" in {*command.options, *implied_options(command.needs)}
    if has_dry_run and "--dry-run" not in line and line != "tune":  # That needs --apply for it.
        before = state_of(cluster)
        cluster.run(f"paceline --dry-run {re.sub(' --wait[^ ]*', '', line)}")
        assert state_of(cluster) == before, "the dry run changed something"
    assert "Error: " not in cluster.run(f"paceline {line}")


def state_of(cluster: ExampleCluster) -> object:
    hosts = [(x.files, x.more_files, x.active, x.enabled) for x in cluster.network.nodes.values()]
    read = cluster.replicas.pcs.read()
    return deepcopy(
        (read.version, read.status.nodes, read.status.tickets, hosts, cluster.files.texts)
    )


def test_examples_of_adopt_migrate_a_cluster() -> None:
    first, second = PacemakerCluster().nodes
    check, node, back, status, finish = (each.line for each in read_examples(("adopt",)))
    for line in (check, node, status, back, node):
        first.ok(line)
    second.ok(node)
    second.ok(finish)
