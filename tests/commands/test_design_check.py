"""The design check finds each mistake, its commands cure it, and sound designs raise nothing."""

import pytest
from command_line import AGENTS, AgentsInMemory, CommandLine

from paceline.cib.edit.temporary import add_location
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib, serialize
from paceline.commands.request.design import advice_of
from paceline.foresight.design.check import check_design
from paceline.foresight.design.software import NodeSoftware, needs_of
from paceline.model.temporary_change import Owner, Purpose, TemporaryChange

PARAMETERS = {
    "ocf:heartbeat:IPaddr2": "ip cidr_netmask nic",
    "ocf:heartbeat:Filesystem": "device directory fstype options force_clones",
    "ocf:heartbeat:LVM-activate": "vgname vg_access_mode activation_mode",
    "ocf:heartbeat:nginx": "configfile httpd",
    "ocf:heartbeat:mysql": "datadir",
    "ocf:heartbeat:galera": "datadir",
    "ocf:heartbeat:pgsqlms": "bindir pgdata",
    "ocf:heartbeat:nfsserver": "nfs_shared_infodir",
    "ocf:heartbeat:exportfs": "directory",
    "ocf:heartbeat:VirtualDomain": "config",
    "ocf:linbit:drbd": "drbd_resource",
    "ocf:pacemaker:controld": "",
    "systemd:haproxy": "",
    "systemd:shop": "",
}


@pytest.fixture
def pcs(monkeypatch):
    for agent, names in PARAMETERS.items():
        listed = "".join(f'<parameter name="{name}"/>' for name in names.split())
        monkeypatch.setitem(AGENTS, agent, f"<parameters>{listed}</parameters>")
    slow = '<actions><action name="monitor" timeout="40s" interval="20s"/></actions>'
    metadata = AgentsInMemory.metadata

    def with_slow_monitor(self, agent):
        found = metadata(self, agent)
        if agent.type != "Filesystem":
            return found
        return found.partition(b"<actions>")[0] + f"{slow}</resource-agent>".encode()

    monkeypatch.setattr(AgentsInMemory, "metadata", with_slow_monitor)
    return CommandLine(settles=True)


def run(pcs, *lines):
    warned = ""
    for line in lines:
        status, _, err = pcs(line.removeprefix("pcs "))
        assert status == 0, (line, err)
        warned = err
    return warned


def check(pcs, **nodes):
    configuration = read_configuration(pcs.cib.document)
    advice = advice_of(configuration, AgentsInMemory())
    return check_design(configuration, advice=advice, nodes=nodes)


def new(name, agent, options=""):
    agent = agent if ":" in agent else f"ocf:heartbeat:{agent}"
    return f"resource create {name} {agent} {options}"


def fs(name="fs", device="/dev/sdb", directory="/srv/data", fstype="ext4", more=""):
    return new(name, "Filesystem", f"device={device} directory={directory} fstype={fstype} {more}")


VIP = new("vip", "IPaddr2", "ip=192.0.2.30 cidr_netmask=24")
VIP2 = new("vip2", "IPaddr2", "ip=192.0.2.31")
WEB = new("web", "apache")
DRBD = new("disk", "ocf:linbit:drbd", "drbd_resource=r0 promotable meta notify=true --future")
PAF = new("pg", "pgsqlms", "bindir=/usr/lib/postgresql/15/bin promotable meta notify=true --future")
WITH = "constraint colocation add"

MISTAKES = {
    "address and server unrelated": ("address-apart", VIP, WEB),
    "address and server only ordered": ("address-apart", VIP, WEB, "constraint order vip then web"),
    "colocation is only a preference": ("address-apart", VIP, WEB, f"{WITH} web with vip score=50"),
    "address and unknown unit": ("address-apart", VIP, new("shop", "systemd:shop")),
    "address and cloned proxy": ("address-apart", VIP, new("lb", "systemd:haproxy", "clone")),
    "address with any instance": ("address-apart", PAF, VIP, f"{WITH} vip with pg-clone"),
    "both beside a clone": (
        "address-apart", VIP, WEB, new("dlm", "ocf:pacemaker:controld", "clone"),
        f"{WITH} vip with dlm-clone", f"{WITH} web with dlm-clone",
    ),
    "second pair forgotten": (
        "address-apart", VIP, WEB, "resource group add g vip web", VIP2, new("db", "mysql"),
    ),
    "unordered set": (
        "address-apart", VIP, WEB, "constraint colocation set vip web sequential=false",
    ),
    "order after a file system": (
        "order-without-colocation", fs(), new("app", "ocf:pacemaker:Dummy"),
        "constraint order fs then app",
    ),
    "order after an address": (
        "order-without-colocation", VIP, new("app", "ocf:pacemaker:Dummy"),
        "constraint order set vip app",
    ),
    "data directory elsewhere": ("storage-apart", fs(), new("db", "mysql", "datadir=/srv/data/db")),
    "document root elsewhere": ("storage-apart", fs(directory="/var/www/html/"), WEB),
    "mount with any DRBD instance": (
        "storage-apart", DRBD, fs(device="/dev/drbd0"), f"{WITH} fs with disk-clone",
    ),
    "mount not after DRBD": (
        "missing-order", DRBD, fs(device="/dev/drbd0"), f"{WITH} fs with Promoted disk-clone",
    ),
    "group in the wrong order": (
        "missing-order", new("vg", "LVM-activate", "vgname=v"), fs(device="/dev/v/data"),
        "resource group add g fs vg",
    ),
    "cloned ext4": ("unsafe-clone", fs(more="clone")),
    "cloned group with xfs": (
        "unsafe-clone", fs(fstype="xfs"), "resource group add g fs", "resource clone g",
    ),
    "cloned address": ("unsafe-clone", f"{VIP} clone"),
    "DRBD without notifications": (
        "clone-options", new("disk", "ocf:linbit:drbd", "drbd_resource=r0 promotable"),
    ),
    "PAF without a clone": ("clone-options", new("pg", "pgsqlms")),
    "short timeouts": ("short-timeout", f"{VIP} op monitor interval=5s timeout=5s stop timeout=1s"),
    "short default timeout": (
        "short-timeout", f"{VIP} --no-default-ops", "resource op defaults update timeout=3s",
    ),
    "prefix in the address": ("bad-address", new("vip", "IPaddr2", "ip=192.0.2.30/24")),
    "octet too large": ("bad-address", new("vip", "IPaddr2", "ip=192.168.222.300")),
    "broadcast": ("bad-address", new("vip", "IPaddr2", "ip=192.0.2.255 cidr_netmask=24")),
    "prefix too long": ("bad-address", new("vip", "IPaddr2", "ip=192.0.2.3 cidr_netmask=33")),
    "same address twice": (
        "duplicate-address", new("a", "IPaddr2", "ip=2001:db8::1"),
        new("b", "IPaddr2", "ip=2001:db8:0::1"),
    ),
    "two orders in a circle": (
        "order-cycle", new("a", "ocf:pacemaker:Dummy"), new("b", "ocf:pacemaker:Dummy"),
        "constraint order a then b", "constraint order b then a",
    ),
    "a cycle through a promotion": (
        "order-cycle", DRBD, new("a", "ocf:pacemaker:Dummy"), "constraint order a then disk-clone",
        f"{WITH} a with Promoted disk-clone", "constraint order promote disk-clone then start a",
    ),
    "an order against its group": (
        "order-cycle", VIP, WEB, "resource group add g vip web", new("x", "ocf:pacemaker:Dummy"),
        "constraint order web then x", "constraint order x then vip",
    ),
    "a server banned from the other node": (
        "no-failover", VIP, WEB, "resource group add g vip web",
        "constraint location vip avoids worker2",
    ),
    "no monitor": ("no-monitor", WEB, "resource op remove web monitor"),
}  # fmt: skip


@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_is_found_and_its_commands_cure_it(pcs, name):
    code, *lines = MISTAKES[name]
    run(pcs, *lines)
    (mistake,) = check(pcs).mistakes
    assert mistake.code == code
    commands = (each.replace("ADDRESS", "192.0.2.9") for each in mistake.commands)
    run(pcs, *(each.replace("LENGTH", "24") for each in commands))
    assert check(pcs).mistakes == ()


SOUND = {
    "the lab notes": (
        f"{VIP} op monitor interval=30s", f"{WEB} op monitor interval=1min",
        "resource op defaults update timeout=60s", f"{WITH} web with vip",
        "constraint order vip then web", "constraint location web prefers worker2=50",
    ),
    "an address alone": (VIP, VIP2),
    "a web group on a shared disk": (
        fs(directory="/var/www"), VIP, WEB, "resource group add g fs vip web",
    ),
    "a web server on DRBD": (
        DRBD, fs(device="/dev/drbd1", directory="/var/www/html"), VIP, WEB,
        f"{WITH} fs with Promoted disk-clone", "constraint order promote disk-clone then start fs",
        f"{WITH} web with fs", "constraint order fs then web", f"{WITH} web with vip",
    ),
    "NFS": (
        new("vg", "LVM-activate", "vgname=v"), fs(device="/dev/v/nfs"),
        new("nfs", "nfsserver", "nfs_shared_infodir=/srv/data/info"),
        new("export", "exportfs", "directory=/srv/data/exports"), VIP,
        "resource group add g vg fs nfs export vip",
    ),
    "PAF with a standby address": (
        PAF, VIP, VIP2, f"{WITH} vip with Promoted pg-clone",
        f"{WITH} vip2 with Unpromoted pg-clone",
        "constraint order promote pg-clone then start vip symmetrical=false",
        "constraint order demote pg-clone then stop vip symmetrical=false",
    ),
    "a cloned proxy before Galera": (
        new("db", "galera", "promotable meta promoted-max=3 --future"),
        new("lb", "systemd:haproxy", "clone"), VIP, f"{WITH} vip with lb-clone",
        "constraint order vip then lb-clone kind=Optional",
    ),
    "GFS2 with virtual machines": (
        new("dlm", "ocf:pacemaker:controld", "clone"), fs(fstype="gfs2", more="clone"),
        new("vm", "VirtualDomain", "config=/srv/data/vm.xml"),
        f"{WITH} fs-clone with dlm-clone", "constraint order dlm-clone then fs-clone",
        f"{WITH} vm with fs-clone", "constraint order fs-clone then vm",
    ),
    "an application after a database elsewhere": (
        fs(), new("db", "mysql", "datadir=/srv/data"), VIP, "resource group add back fs db vip",
        VIP2, WEB, "resource group add front vip2 web", "constraint order back then front",
    ),
    "sets": (
        fs(), VIP, new("db", "mysql", "datadir=/srv/data"),
        "constraint colocation set fs vip db", "constraint order set fs vip db",
    ),
    "cloned mounts of NFS and of local disks": (
        fs(device="192.0.2.5:/x", fstype="nfs", more="clone"),
        fs("own", directory="/cache", more="force_clones=true clone"),
    ),
    "two sites with the same directory": (
        fs(directory="/var/www"), WEB, "resource group add one fs web",
        fs("fs2", "/dev/sdc", "/var/www"), new("web2", "nginx"), "resource group add two fs2 web2",
    ),
    "only ordered after a shared file system": (
        fs(fstype="gfs2", more="clone"), new("vm", "VirtualDomain", "config=/srv/data/vm.xml"),
        "constraint order fs-clone then vm",
    ),
    "an address with a bundle": (
        "resource bundle create lb container podman image=lb replicas=2", VIP,
        f"{WITH} vip with lb", new("shop", "systemd:shop"),
    ),
    "monitors with the default timeout": (f"{fs(fstype='gfs2')} op monitor interval=10s clone",),
    "started before and promoted after": (
        PAF, new("x", "ocf:pacemaker:Dummy"), "constraint order start pg-clone then start x",
        "constraint order start x then promote pg-clone",
    ),
    "a ban that is not the last node's": (WEB, "constraint location web avoids worker2=100"),
    "a dotted netmask": (new("vip", "IPaddr2", "ip=192.0.2.3 cidr_netmask=255.255.255.0"),),
}  # fmt: skip


@pytest.mark.parametrize("name", SOUND)
def test_a_sound_design_has_no_mistake(pcs, name):
    run(pcs, *SOUND[name])
    assert check(pcs).mistakes == ()


def test_only_the_command_that_introduces_a_mistake_warns(pcs):
    assert run(pcs, VIP) == ""
    warned = run(pcs, WEB)
    assert "Nothing keeps the address vip on the same node as web" in warned
    assert "pcs constraint colocation add web with vip" in warned
    assert run(pcs, "resource meta web priority=1") == ""


def test_software_is_checked_only_where_the_resource_may_run(pcs):
    run(pcs, new("web", "nginx"), new("shop", "systemd:shop"))
    needs = needs_of(read_configuration(pcs.cib.document))
    assert needs.programs == ("nginx", "ocf:heartbeat:nginx", "systemd:shop")
    assert needs.units == ("nginx", "shop")
    nodes = {
        "worker1": NodeSoftware(enabled=frozenset({"shop"})),
        "worker2": NodeSoftware(missing=frozenset({"nginx"})),
    }
    assert [each.title for each in check(pcs, **nodes).mistakes] == [
        "web needs nginx, which is not installed on worker2",
        "shop is also enabled in systemd on worker1, as shop",
    ]
    run(pcs, "constraint location web avoids worker2")
    run(pcs, "constraint location shop rule score=-INFINITY '#uname ne worker2'")
    assert [each.code for each in check(pcs, **nodes).mistakes] == ["no-failover"]


def test_a_move_between_two_nodes_is_no_mistake(pcs):
    run(pcs, VIP, WEB, "resource group add g vip web")
    root = parse_cib(pcs.cib.document)
    add_location(root, TemporaryChange(Purpose.MOVE, "g", Owner("n")), "g", "worker1", "-INFINITY")
    pcs.cib.document = serialize(root)
    assert check(pcs).mistakes == ()


def test_a_program_on_a_mount_of_the_cluster_is_not_expected_on_every_node(pcs):
    run(pcs, fs(), new("web", "nginx", "httpd=/srv/data/nginx"))
    assert "/srv/data/nginx" not in needs_of(read_configuration(pcs.cib.document)).programs


def test_the_result_says_what_was_not_checked(pcs):
    run(pcs, new("x", "ocf:acme:Unknown", "--force"))
    assert check(pcs, worker1=NodeSoftware()).unchecked == (
        "timeouts of Unknown",
        "installed programs and units enabled at boot on worker2",
    )
