"""`paceline init` on hosts in memory, with real commands, replicas and agent metadata."""

import dataclasses
import shlex
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.commands.command_line import TerminalInMemory
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.nodes_in_memory import PASSWORD
from tests.commands.quorum_reports import SILENT, VOTING, report
from tests.commands.setup_in_memory import FENCE_PASSWORD

from paceline.commands.dispatch.run import Session, run_words
from paceline.commands.init import command
from paceline.commands.init.fencing.kinds import POWER_KINDS
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.quorum_device import arbiter_of
from paceline.ports.node_calls import FileName, Service
from paceline.ports.setup_calls import Disk, Plug

pytestmark = [
    pytest.mark.large,
    pytest.mark.skipif(not Path("/usr/sbin/fence_pve").exists(), reason="needs fence-agents"),
]

NODES = ("node1", "node2")
INIT = "init node1 node2 --password-file pw"
LOGIN = "--fence-user admin --fence-password-file bmc"
IPMI = f"{INIT} --fencing ipmi --fence-address node1=bmc1,node2=bmc2 {LOGIN}"
VMWARE = f"{INIT} --fence-address vcenter {LOGIN}"
UUIDS = {f"node{n}": f"564d000{n}-1122-3344-5566-778899aabbcc" for n in (1, 2, 4)}
DISK = "/dev/disk/by-id/scsi-sbd"
RISK = "--reset-on-disk-outage"


class Bare(ExampleCluster):
    """Hosts that know nothing of each other, and a script that runs on the first."""

    def __init__(self, folder):
        super().__init__(folder, NODES, ())
        self.forget_cluster()
        self.members, self.corosync.quorum_text = NODES, self._quorum_text
        self.files.texts |= {"pw": PASSWORD, "bmc": f"{FENCE_PASSWORD}\n", "bad": "wrong"}
        self.hosts = self.network.nodes

    def __call__(self, line, status=0, user="root", **environment):
        terminal = TerminalInMemory()
        session = Session(program="paceline", user=user, cwd="/", environment=environment)
        words = shlex.split(line)
        ended = run_words(words, session=session, terminal=terminal, make_ports=self._ports)
        assert ended == status, terminal.screen
        assert FENCE_PASSWORD not in terminal.screen
        return terminal.screen

    def _witness_of(self, name):
        conf = self.hosts[name].files.get(FileName.COROSYNC_CONF, b"")
        return self.hosts.get(arbiter_of(parse_corosync_conf(conf.decode())))

    def voted_for(self):
        """Return the members whose client runs, and is trusted by a witness that runs."""
        return [
            name
            for name in self.members
            if (witness := self._witness_of(name))
            and witness.name not in self.network.silent
            and witness.active.get(Service.QNETD)
            and self.hosts[name].active.get(Service.QDEVICE)
            and self.hosts[name].device_keys.startswith(f"{witness.arbiter};")
        ]

    def _quorum_text(self):
        ids, voted = {NODES.index(name) + 1: name for name in self.members}, self.voted_for()
        votes = dict.fromkeys(ids, 1)
        if not self._witness_of(self.host.name):
            return report(votes, expected=2, needed=1, flags="2Node Quorate WaitForAll")
        device = {number: VOTING if name in voted else SILENT for number, name in ids.items()}
        return report(votes, expected=3, needed=2, flags="Quorate Qdevice", device=device)

    def give(self, *names, **has):
        for name in names or self.hosts:
            hardware = self.hosts[name].hardware
            hardware.has = replace(hardware.has, **has)

    def make_guests(self):
        plugs = tuple(Plug(id=f"vm {n}", name=f"vm {n}", uuid=uuid) for n, uuid in UUIDS.items())
        for name, uuid in UUIDS.items():
            self.give(name, uuid=uuid, vendor="VMware, Inc. VMware7,1")
            self.hosts[name].hardware.plugs["vcenter"] = plugs

    @property
    def has_cluster(self):
        return any(host.files or host.more_files for host in self.hosts.values())

    @property
    def is_untouched(self):
        return not self.has_cluster and not any(h.issued or h.hosts for h in self.hosts.values())


@pytest.fixture
def bare(tmp_path):
    return Bare(tmp_path)


def steps(screen):
    return [line.removeprefix("+ ") for line in screen.splitlines() if line.startswith("+ ")]


def test_bmcs_are_found_and_their_passwords_stay_out_of_the_configuration(bare):
    for number, name in enumerate(NODES, start=1):
        bare.give(name, has_bmc=True, bmc_address=f"10.0.0.{number}")
    screen = bare(f"{INIT} {LOGIN}")
    assert steps(screen)[-2:] == [
        "pcs stonith create fence-node1 fence_ipmilan ip=10.0.0.1 lanplus=1 username=admin "
        "password=lrm:// pcmk_host_list=node1 pcmk_delay_base=node1:12s",
        "pcs stonith create fence-node2 fence_ipmilan ip=10.0.0.2 lanplus=1 username=admin "
        "password=lrm:// pcmk_host_list=node2",
    ]
    assert "Web UI: https://node1:2224/" in screen
    assert "Fencing of node2 was never tested" in screen
    assert "fence-node2" in bare("cluster cib")
    for name in NODES:
        host = bare.hosts[name]
        secret = host.more_files[FileName.RESOURCE_SECRET, "fence-node2:password"]
        assert (secret.decode(), host.enabled[Service.PACELINE]) == (FENCE_PASSWORD, True)


def test_dry_run_prints_the_steps_of_the_real_run_and_leaves_no_token(bare):
    bare.host.resolves["bmc2"] = bare.host.addresses[:1]
    planned = steps(bare(f"{IPMI} --test-fencing --dry-run"))
    assert bare.is_untouched
    # Only a test can tell the delay.
    measured = "pcs stonith update fence-node1 pcmk_delay_base=node1:2200ms"
    assert steps(bare(f"{IPMI} --test-fencing")) == [*planned, measured]
    assert planned[-1] == "pcs stonith test node2 --yes"


def test_measurement_shortens_no_delay_of_a_device_behind_a_router(bare):
    bare.host.resolves["bmc2"] = ("198.51.100.7",)
    screen = bare(f"{IPMI} --test-fencing")
    assert "The delay stays at 12 s, because fence-node2 is not in a network of node1" in screen
    assert "node1:12s" in bare("cluster cib")


def test_measurement_of_the_other_device_shortens_no_delay(bare):
    bare.host.resolves |= dict.fromkeys(("bmc1", "bmc2"), bare.host.addresses[:1])
    bare(f"{IPMI.replace('init node1 node2', 'init node2 node1')} --test-fencing")
    assert "node2:12s" in bare("cluster cib")


@pytest.mark.parametrize(("asked", "stored"), [(0, "2200ms"), (5, "5000ms"), (20, "20s")])
def test_delay_that_is_asked_for_is_not_shorter_than_the_measured_one(bare, asked, stored):
    bare.host.resolves["bmc2"] = bare.host.addresses[:1]
    bare(f"{IPMI} --test-fencing --fence-delay {asked}")
    assert f"node1:{stored}" in bare("cluster cib")


def test_witness_that_is_added_later_ends_the_delay(bare):
    bare(IPMI)
    bare(f"{INIT} --qdevice arbiter")
    assert "pcmk_delay_base" not in bare("cluster cib")


def test_second_run_does_nothing(bare):
    bare(f"{IPMI} --test-fencing")
    assert steps(bare(f"{IPMI} --test-fencing")) == []


def test_run_continues_on_a_cluster_that_was_set_up_but_not_started(bare):
    bare(f"host auth node1 node2 -u hacluster -p '{PASSWORD}'")
    bare("cluster setup shop node1 node2")
    done = steps(bare(IPMI))
    assert "pcs cluster enable node1 node2" in done
    assert not [step for step in done if "setup" in step]
    assert "fence-node1" in bare("stonith config")


def test_remains_of_an_interrupted_setup_are_replaced_but_a_used_node_is_not(bare):
    bare.hosts["node2"].files[FileName.CLUSTER_CA] = b"left over"
    bare.give("node2", was_in_use=True)
    assert "node2 already belongs to" in bare(IPMI, 1)
    bare.give("node2", was_in_use=False)
    assert "node2: pcs cluster destroy" in bare(IPMI)


def test_node_of_another_cluster_is_refused_and_keeps_no_token(bare):
    bare.log_in("node2")
    bare(f"host auth node2 node4 -u hacluster -p '{PASSWORD}'")
    bare("cluster setup shop node2 node4")
    before = dict(bare.hosts["node2"].issued), dict(bare.hosts["node2"].files)
    bare.log_in("node1")
    bare.files.texts |= {"pw": PASSWORD}
    assert "node2 already belongs to the cluster 'shop' (node2, node4)" in bare(IPMI, 1)
    assert (bare.hosts["node2"].issued, bare.hosts["node2"].files) == before
    assert not bare.host.hosts


def test_pacemaker_cluster_of_the_same_nodes_is_refused(bare):
    bare(f"host auth node1 node2 -u hacluster -p '{PASSWORD}'")
    bare("cluster setup shop node1 node2")
    for name in NODES:
        del bare.hosts[name].files[FileName.CLUSTER_CA]
    assert "paceline adopt check" in bare(IPMI, 1)


@pytest.mark.parametrize(
    ("line", "error"),
    [
        (IPMI.replace("file pw", "file bad"), "node2: Username and/or password is incorrect"),
        (IPMI.replace(" --password-file pw", ""), "--password-file FILE"),
        (f"{IPMI} --sbd-disks /dev/sdb", "--sbd-disks cannot be used with --fencing ipmi"),
        (f"{INIT} --fencing ilo", "'ilo' is not one of: ipmi, redfish"),
        ("init node2 node4", "this machine (node1) is not one of the nodes"),
        ("init node1 NODE1", "named twice"),
        ("init node1", "at least two nodes"),
        ("init --add node4", "this node is not in a cluster"),
    ],
)
def test_early_mistake_changes_nothing(bare, line, error):
    assert error in bare(line, 1)
    assert bare.is_untouched


@pytest.mark.parametrize(
    ("line", "error"),
    [
        (IPMI.replace("file bmc", "file bad"), "node2 cannot use the BMC at bmc1: the user name"),
        (IPMI.replace("=bmc2", "=bmc1"), "cannot fence node2: the BMC at bmc1 is that of node1"),
        (IPMI.replace("=bmc2", "=spare"), "BMC spare reports that the power is off"),
        (IPMI.replace(",node2=bmc2", ""), "--fence-address names no BMC for node2"),
        (IPMI.replace("node2=", "node9="), "'node9=bmc2' is not NODE=VALUE"),
        (IPMI.replace("=bmc2", "=bmc2:0"), "Invalid port number"),
        (f"{IPMI} --fence-delay 5", "--fence-delay 5 needs a measurement"),
        (f"{IPMI} --fence-delay soon", "--fence-delay: use 0 to 120 seconds"),
        (f"{IPMI} --test-fencing=maybe", "'maybe' is neither yes nor no"),
        (INIT, "--fencing ipmi|redfish"),
        (f"{INIT} --fencing watchdog", "there is no watchdog device /dev/watchdog on node1, node2"),
        (f"{INIT} --fencing watchdog", "systemctl enable --now paceline-watchdog@DRIVER"),
        (f"{IPMI} --qdevice node2", "the quorum device must be outside the cluster"),
    ],
)
def test_wrong_fencing_answer_leaves_no_cluster(bare, line, error):
    bare.host.hardware.powered_off.add("spare")
    assert error in bare(line, 1)
    assert not bare.has_cluster


def test_only_root_may_run_it(bare):
    assert "only root" in bare(IPMI, 1, user="alice")


@pytest.mark.parametrize(("family", "installer"), [("debian", "apt"), ("redhat", "dnf")])
def test_missing_program_names_the_node_and_its_package(bare, family, installer):
    bare.give("node2", programs=())
    bare.hosts["node2"].system.family = family
    assert f"on node2:  {installer} install fence-agents-ipmilan ipmitool\n" in bare(IPMI, 1)
    said = bare(f"{INIT} --fencing none --qdevice arbiter", 1)
    assert f"on node2:  {installer} install corosync-qdevice\n" in said
    bare.give("node2", programs=("corosync-qdevice",))
    bare.give("arbiter", programs=())
    bare.hosts["arbiter"].system.family = family
    said = bare(f"{INIT} --fencing none --qdevice arbiter", 1)
    assert f"on arbiter:  {installer} install corosync-qnetd\n" in said
    assert not bare.has_cluster


def test_device_avoids_a_node_that_cannot_reach_its_own_bmc(bare):
    bare.hosts["node2"].hardware.unreachable.add("bmc2")
    assert steps(bare(IPMI))[-1] == "pcs constraint location fence-node2 avoids node2"


def test_firewall_is_opened_only_with_consent(bare):
    bare.give("node2", firewall="ufw", closed_ports=("5405-5412/udp",))
    assert "--open-ports would open" in bare(IPMI)
    assert bare.hosts["node2"].hardware.has.closed_ports
    assert steps(bare(f"{IPMI} --open-ports")) == ["node2: ufw allow 5405:5412/udp"]
    assert not bare.hosts["node2"].hardware.has.closed_ports


def test_vmware_guests_get_one_device_and_an_added_guest_needs_no_answer(bare):
    bare.make_guests()
    assert "confirmed by UUID" in bare(VMWARE)
    assert steps(bare("init --add node4 --password-file pw --dry-run"))[-4:] == [
        r"pcs stonith update fence-vmware "
        r"'pcmk_host_map=node1:vm\ node1;node2:vm\ node2;node4:vm\ node4'",
        "pcs cluster node add node4 --enable",
        "pcs cluster start node4 --wait=180",
        "pcs stonith update fence-vmware pcmk_delay_base=",
    ]


@pytest.mark.parametrize("method", ["redfish", "vmware", "libvirt", "proxmox"])
def test_installed_agent_accepts_the_parameters(bare, method):
    bare.make_guests()
    bare(f"{VMWARE} --fencing {method}")
    assert f"type={POWER_KINDS[method].agent}" in bare("stonith config")


def test_parameter_that_the_agent_lacks_is_found_before_the_setup(bare, monkeypatch):
    kind = dataclasses.replace(POWER_KINDS["ipmi"], parameters=(("too_new", "1"),))
    monkeypatch.setitem(POWER_KINDS, "ipmi", kind)
    assert "too_new" in bare(IPMI, 1)
    assert not bare.has_cluster


def test_swapped_plugs_are_refused(bare):
    bare.make_guests()
    screen = bare(f"{VMWARE} --fence-plug 'node1=vm node2,node2=vm node1'", 1)
    assert "the plug 'vm node2' controls node2, not node1" in screen


def test_added_node_has_its_device_before_it_is_added_and_gets_the_password(bare, monkeypatch):
    bare(IPMI)
    monkeypatch.setattr(command, "_start_nodes", lambda *_: None)  # The bus has no third replica.
    done = steps(bare(f"init --add node4 --password-file pw --fence-address bmc4 {LOGIN}"))
    (create,) = (each for each in done if each.startswith("pcs stonith create fence-node4"))
    assert done.index(create) < done.index("pcs cluster node add node4 --enable")
    for name in (*NODES, "node4"):
        assert (FileName.RESOURCE_SECRET, "fence-node4:password") in bare.hosts[name].more_files


def test_added_node_may_not_take_a_members_bmc(bare):
    bare(IPMI)
    screen = bare(f"init --add node4 --password-file pw --fence-address bmc2 {LOGIN}", 1)
    assert "the BMC at bmc2 is that of node2" in screen
    assert not bare.hosts["node4"].files


def test_fencing_can_be_left_off_and_added_later(bare):
    assert steps(bare(f"{INIT} --fencing none"))[-1] == "pcs property set stonith-enabled=false"
    assert steps(bare(INIT)) == []
    assert steps(bare(IPMI))[-1] == "pcs property set stonith-enabled=true"


@pytest.mark.parametrize(
    ("second", "options", "error"),
    [
        ({}, "", "use --overwrite-disks"),
        ({"content": "contains data (ext4)"}, "--overwrite-disks", "on node2 contains data (ext4)"),
        ({"size": 1}, "--overwrite-disks", "is not the same disk on all nodes"),
        ({"sbd_uuid": "1", "sbd_nodes": ("db1",)}, "--overwrite-disks", "another cluster (db1)"),
        ({"path": "/dev/sdz"}, "--overwrite-disks", "is not a disk on node2"),
    ],
)
def test_sbd_overwrites_only_an_empty_shared_disk_with_consent(bare, second, options, error):
    bare.give(watchdog="/dev/watchdog")
    disk = Disk(path=DISK, size=1 << 24)
    bare.host.hardware.disks, bare.hosts["node2"].hardware.disks = (
        (disk,),
        (replace(disk, **second),),
    )
    assert error in bare(f"{INIT} --fencing sbd --sbd-disks {DISK} {RISK} {options}", 1)
    assert (bare.host.disks[DISK], bare.has_cluster) == ("", False)


def share_disks(bare, count):
    bare.give(watchdog="/dev/watchdog")
    paths = [DISK, f"{DISK}2", f"{DISK}3"][:count]
    for name in NODES:
        bare.hosts[name].hardware.disks = tuple(Disk(path=x, size=1 << 24) for x in paths)
    return f"--sbd-disks {','.join(paths)} --overwrite-disks"


@pytest.mark.parametrize("count", [1, 2])
def test_sbd_with_fewer_than_three_disks_is_refused_for_a_witness(bare, count):
    screen = bare(f"{INIT} {share_disks(bare, count)}", 1)
    assert "paceline init node1 node2 --qdevice HOST --fencing watchdog" in screen
    assert (RISK in screen, bare.host.disks[DISK], bare.has_cluster) == (True, "", False)


def test_sbd_on_three_partitions_of_one_disk_is_refused(bare):
    paths = [f"{DISK}-part{number}" for number in (1, 2, 3)]
    bare.give(watchdog="/dev/watchdog")
    for name in NODES:
        bare.hosts[name].hardware.disks = tuple(Disk(path=x, size=1 << 24) for x in paths)
    assert "3 separate disks: with 1," in bare(f"{INIT} --sbd-disks {','.join(paths)}", 1)


def test_sbd_with_three_disks_needs_no_option(bare):
    assert "stonith sbd enable" in bare(f"{INIT} {share_disks(bare, 3)} --dry-run")


def test_sbd_is_suggested_and_enabled_before_the_cluster_starts(bare):
    bare.give(watchdog="/dev/watchdog")
    for name in NODES:
        bare.hosts[name].hardware.disks = (Disk(path=DISK, size=1 << 24),)
    done = steps(screen := bare(f"{INIT} --sbd-disks {DISK} --overwrite-disks {RISK}"))
    assert "With 1 SBD device" in screen.partition("What still threatens")[2]
    assert [" ".join(step.split()[1:4]) for step in done[-5:]] == [
        "stonith sbd device", "cluster setup cluster-node1", "stonith sbd enable",
        "cluster start --all", "stonith create fence-sbd",
    ]  # fmt: skip


def test_watchdogs_of_two_nodes_need_a_quorum_device_and_outlast_its_vote(bare):
    bare.give(watchdog="/dev/watchdog")
    assert "--qdevice VALUE" in bare(f"{INIT} --fencing watchdog", 1)
    done = steps(bare(f"{INIT} --fencing watchdog --qdevice arbiter --dry-run"))
    options = "timeout=1500 sync_timeout=3000"
    assert f"pcs quorum device add {options} model net host=arbiter algorithm=ffsplit" in done
    assert done[-1] == "pcs property set stonith-watchdog-timeout=15s"


class Typist(TerminalInMemory):
    def __init__(self, *answers):
        super().__init__()
        self.answers = list(answers)

    def ask(self, prompt, *, is_secret):
        self.screen += prompt
        return self.answers.pop(0) if self.answers else "n"


def test_slips_on_a_terminal_are_asked_again(bare):
    for host in bare.hosts.values():
        host.hardware.unreachable.add("typo")
    methods = ("", "?", "ilo", "IPMI")
    logins = ("admin", "wrong", FENCE_PASSWORD, "bmc1", "", FENCE_PASSWORD)
    terminal = Typist("wrong", PASSWORD, *methods, "typo", "bmc2", *logins)
    session = Session(program="paceline", user="root", cwd="/", environment={}, is_terminal=True)
    words = ["init", "node1", "node2", "--name", "c"]
    status = run_words(words, session=session, terminal=terminal, make_ports=bare._ports)
    assert status == 0, terminal.screen
    assert "passwd hacluster" in terminal.screen.partition("+ ")[0]
    assert "physical servers with a BMC" in terminal.screen
    assert "ip=bmc1" in terminal.screen
    assert "loses power takes its BMC with it" in terminal.screen


@pytest.mark.parametrize(("count", "proposed"), [(1, "watchdog"), (3, "sbd")])
def test_terminal_proposes_a_witness_unless_there_are_three_disks(bare, count, proposed):
    share_disks(bare, count)
    terminal = Typist("", "arbiter" if count == 1 else "", "y")
    session = Session(program="paceline", user="root", cwd="/", environment={}, is_terminal=True)
    words = shlex.split(f"{INIT} --dry-run")
    status = run_words(words, session=session, terminal=terminal, make_ports=bare._ports)
    assert (status, f"[{proposed}]: " in terminal.screen) == (0, True), terminal.screen
    assert ("quorum device add" in terminal.screen) == (count == 1)


def test_guests_of_one_libvirt_host_are_a_risk(bare):
    bare.make_guests()
    screen = bare(f"{VMWARE} --fencing libvirt")
    assert "are on one libvirt host" in screen
    assert "its guests cannot be fenced" in screen
