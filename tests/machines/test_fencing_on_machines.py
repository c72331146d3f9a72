"""Fencing by unchanged agents: IPMI, reservations on iSCSI disks, sbd, watchdogs.

Three machines. worker1 coordinates, serves the disks and is never fenced; a service likes worker3.
"""

import re
from collections.abc import Iterator, Sequence

import pytest
from on_machines import boots, cluster_of_machines, done, wait_for, wait_until

from paceline.lab.lab import Lab
from paceline.lab.machines.controller import fence_options

pytestmark = pytest.mark.machines

VICTIM = "worker3"
RARELY = "op monitor interval=1h timeout=120s op start timeout=120s"
SETTLE = "crm_resource --wait --timeout 200s"
TIME = r"\d+\.\d s"
TARGET = "iqn.2020-01.test.lab:disks"
DISK, OTHER_DISK, NEW_DISK = (
    f"/dev/disk/by-path/ip-192.168.222.31:3260-iscsi-{TARGET}-lun-{n}" for n in "012"
)
SERVE_DISKS = f"""
modprobe -a target_core_mod iscsi_target_mod
targetcli <<END
/backstores/fileio create a /srv/a 8M
/backstores/fileio create b /srv/b 8M
/backstores/fileio create c /srv/c 8M
/iscsi create {TARGET}
cd /iscsi/{TARGET}/tpg1
luns/ create /backstores/fileio/a
luns/ create /backstores/fileio/b
luns/ create /backstores/fileio/c
set attribute generate_node_acls=1 cache_dynamic_acls=1 demo_mode_write_protect=0
END"""
PREPARE_NODE = f"""set -e
echo InitiatorName=iqn.2020-01.test.lab:$(hostname) >/etc/iscsi/initiatorname.iscsi
mkdir -p /etc/modprobe.d
echo options softdog nowayout=0 >/etc/modprobe.d/softdog.conf
cat >/etc/systemd/system/devices.service <<END
[Unit]
Before=resource-agents-deps.target sbd.service
Wants=iscsid.service
After=iscsid.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=modprobe -a softdog iscsi_tcp sd_mod
ExecStart=iscsiadm -m discovery -t st -p 192.168.222.31 --login
ExecStart=udevadm wait {DISK} {OTHER_DISK} {NEW_DISK}
[Install]
RequiredBy=resource-agents-deps.target
END
systemctl enable --now devices
sync"""
"""At a boot the daemon has to wait for this, or the node could not let itself in."""
SOFTDOG = "/dev/watchdog1"
IPMI = " ".join(("fence_ipmilan", *fence_options(VICTIM), "power_wait=0"))
SCSI = f"fence_scsi devices={DISK} pcmk_host_list=worker1,worker2,worker3"


def prepare(lab: Lab) -> None:
    run(lab, SERVE_DISKS)
    lab.shell_everywhere(PREPARE_NODE)
    run(lab, f"pcs resource create service ocf:heartbeat:Dummy {RARELY}")
    run(lab, f"pcs constraint location service prefers {VICTIM}=100")


@pytest.fixture(scope="module")
def three() -> Iterator[Lab]:
    with cluster_of_machines(3, has_ipmi=False) as made:
        prepare(made)
        yield made


@pytest.fixture
def lab(three: Lab) -> Lab:
    """All three are online, without a fence device and with nothing on record."""
    three.heal()
    wait_for_all(three)
    run(
        three,
        """pcs stonith level clear
        devices=$(pcs stonith config | awk '$1 == "Resource:" { print $2 }')
        [ -z "$devices" ] || pcs stonith delete $devices --force
        pcs stonith history cleanup""",
    )
    return three


def run(lab: Lab, script: str) -> str:
    return done(lab.nodes[0], script)


def create(lab: Lab, **devices: str) -> None:
    for name, words in devices.items():
        run(lab, f"pcs stonith create {name} {words} {RARELY}")
    run(lab, SETTLE)


def wait_for_all(lab: Lab) -> None:
    wait_for(lab.nodes[0], "crm_mon -1", r"Online: \[ worker1 worker2 worker3 \]")
    run(lab, SETTLE)


def wait_for_service(lab: Lab, nodes: str) -> None:
    wait_for(lab.nodes[0], "crm_mon -1", rf"service\s.*Started {nodes}$")


def wait_for_history(lab: Lab, pattern: str) -> str:
    return wait_for(lab.nodes[0], "pcs stonith history", pattern)


def runners(lab: Lab, *names: str) -> list[str]:
    """Return where the service really runs, whatever the cluster thinks."""
    look = "ls /run/*/Dummy-service.state"
    return [name for name in names if lab.node(name).shell(look).is_ok]


def keys(lab: Lab, disk: str) -> list[str]:
    """Return the keys that are registered on a disk."""
    return sorted(re.findall(r"(?m)^ +0x(\w+)$", run(lab, f"sg_persist -n -k {disk}")))


def writers(lab: Lab, disk: str = DISK, names: Sequence[str] = ()) -> list[str]:
    """Return whom the disk lets write, of these nodes or of all."""
    write = f"dd if=/dev/zero of={disk} bs=4096 count=1 oflag=direct conv=nocreat"
    return [name for name in names or lab.spec.node_names if lab.node(name).shell(write).is_ok]


def fence_and_see_own_reset(lab: Lab) -> None:
    """The victim learns of its fencing while it runs the service. It is booting afterwards."""
    before = boots(lab, VICTIM)
    run(lab, f"pcs stonith fence {VICTIM}")
    wait_until(lambda: boots(lab, VICTIM) > before, "a reset")


def test_agents_know_the_node_by_its_name_when_the_host_has_a_domain(three: Lab) -> None:
    ask = ". $OCF_ROOT/lib/heartbeat/ocf-shellfuncs; hostname worker1.lab.test; ocf_local_nodename"
    assert run(three, f"OCF_ROOT=/usr/lib/ocf unshare --uts bash -c '{ask}'") == "worker1\n"


@pytest.mark.expects("node loss")
def test_node_that_a_lying_device_left_alive_resets_itself_and_its_service_ends_up_once(
    lab: Lab,
) -> None:
    lab.shell_everywhere("printf on >/run/liar")
    create(lab, liar=f"fence_dummy status_file=/run/liar pcmk_host_list={VICTIM}")
    wait_for_service(lab, VICTIM)
    fence_and_see_own_reset(lab)
    wait_for(lab.nodes[0], f"paceline why {VICTIM}", "reset itself .* was reported as fenced")
    wait_for_all(lab)
    wait_for_service(lab, VICTIM)
    assert runners(lab, *lab.spec.node_names) == [VICTIM]


# Reservations


@pytest.mark.expects("node loss")
def test_fence_scsi_shuts_a_node_out_until_it_lets_itself_in(lab: Lab) -> None:
    create(lab, disk=SCSI)
    since = "stat -c %y /run/*/Dummy-service.state"
    started = done(lab.node(VICTIM), since)
    run(lab, f"pcs stonith update-scsi-devices disk add {NEW_DISK}; {SETTLE}")
    assert done(lab.node(VICTIM), since) == started
    fence_and_see_own_reset(lab)
    wait_for_service(lab, "worker[12]")
    run(lab, SETTLE)
    others = ["worker1", "worker2"]
    assert writers(lab, names=others) == writers(lab, NEW_DISK, names=others) == others
    assert [len(set(keys(lab, each))) for each in (DISK, NEW_DISK)] == [2, 2]
    last = run(lab, "pcs stonith history").splitlines()[-1]
    assert re.search(rf"was able to reboot node worker3 .*: disk: off took {TIME}$", last)
    wait_for_all(lab)
    wait_for_service(lab, VICTIM)
    assert VICTIM in writers(lab)


def test_level_of_ipmi_and_disk_and_the_node_lets_itself_in_after_its_boot(lab: Lab) -> None:
    create(lab, disk=SCSI, ipmi=IPMI)
    run(lab, f"pcs stonith level add 1 {VICTIM} ipmi disk; pcs stonith history cleanup")
    lab.panic(VICTIM)
    fenced, *_ = wait_for_history(lab, "^worker3 was able to on node worker3").splitlines()
    assert re.findall(r"(\w+: \w+) took", fenced) == ["ipmi: off", "disk: off", "ipmi: on"]
    assert writers(lab) == list(lab.spec.node_names)


@pytest.mark.expects("node loss")
def test_fence_mpath_takes_each_node_by_its_key(lab: Lab) -> None:
    """The disk has one path: sg_persist, which has the same options, stands for mpathpersist."""
    agent = f"fence_mpath devices={OTHER_DISK} mpathpersist_path=/usr/bin/sg_persist"
    create(lab, paths=f"{agent} pcmk_host_map='worker1:a1;worker2:a2;worker3:a3'")
    assert keys(lab, OTHER_DISK) == ["a1", "a2", "a3"]
    fence_and_see_own_reset(lab)
    wait_for_service(lab, "worker[12]")
    assert keys(lab, OTHER_DISK) == ["a1", "a2"]
    wait_for_all(lab)
    wait_for_service(lab, VICTIM)
    assert keys(lab, OTHER_DISK) == ["a1", "a2", "a3"]


# A watchdog alone


def test_watchdog_resets_a_node_that_is_cut_off_before_its_service_moves(lab: Lab) -> None:
    settings = f"PACELINE_WATCHDOG={SOFTDOG}\nPACELINE_WATCHDOG_TIMEOUT=10"
    victim = lab.node(VICTIM)
    done(victim, f"echo '{settings}' >>/etc/paceline/paceline.conf; systemctl restart paceline")
    # After the reset the watchdog is free for sbd.
    done(victim, "sed -i /^PACELINE_WATCHDOG/d /etc/paceline/paceline.conf; sync")
    wait_for_all(lab)
    # With "freeze" it keeps its service: only the reset ends that.
    done(victim, "pcs property set stonith-watchdog-timeout=25s no-quorum-policy=freeze")
    wait_for(lab.nodes[0], "paceline status --internals", "watchdogs-that-count: worker3$")
    wait_for_service(lab, VICTIM)
    before = boots(lab, VICTIM)
    lab.cut(VICTIM)
    wait_until(lambda: runners(lab, "worker1", "worker2"), "the service elsewhere")
    assert boots(lab, VICTIM) == before + 1
    lab.heal()
    wait_for_history(lab, "^watchdog was able to reboot node worker3")
    run(lab, "pcs property set stonith-watchdog-timeout= no-quorum-policy=")


# sbd, which stays enabled


def test_sbd_resets_a_node_that_is_cut_off_before_its_service_moves(lab: Lab) -> None:
    victim = lab.node(VICTIM)
    run(
        lab,
        "pcs stonith sbd device setup device=/dev/vdb watchdog-timeout=10 msgwait-timeout=20 --yes",
    )
    run(lab, f"pcs stonith sbd enable device=/dev/vdb watchdog={SOFTDOG}")
    assert "sbd.service" in done(victim, "systemctl show -p Requires paceline")
    done(victim, "pcs cluster stop; pcs cluster start; sync")
    assert "worker3: YES | YES | YES" in run(lab, "pcs stonith sbd status")
    # The agent's own limit is shorter than the message takes; that of the cluster counts.
    create(lab, pill="fence_sbd devices=/dev/vdb power_timeout=5")
    wait_for_service(lab, VICTIM)
    before = boots(lab, VICTIM)
    lab.cut(VICTIM)
    wait_for_service(lab, "worker[12]")
    assert boots(lab, VICTIM) == before + 1
    wait_for_history(lab, rf"was able to reboot node worker3 .*: pill: reboot took {TIME}$")


@pytest.mark.expects("corosync", "paceline", "node loss")
def test_node_is_reset_when_sbd_stops_while_its_service_runs(lab: Lab) -> None:
    """sbd is enabled by the test above. It stops with Corosync, and then reads no message."""
    victim = lab.node(VICTIM)
    create(lab, pill="fence_sbd devices=/dev/vdb")
    before = boots(lab, VICTIM)
    done(victim, "pcs cluster stop; sleep 15; pcs cluster start")
    wait_for_service(lab, VICTIM)
    assert boots(lab, VICTIM) == before, "a clean stop resets nothing"
    done(victim, "pcs cluster kill; systemctl stop corosync")
    # The watchdog resets it. If it is back before a device was asked, no fencing is recorded.
    wait_until(lambda: runners(lab, "worker1", "worker2") or boots(lab, VICTIM) > before, "a reset")
    assert boots(lab, VICTIM) > before
    wait_for(victim, "crm_mon -1", rf"service\s.*Started {VICTIM}$")


# A power switch; last, so that nobody waits for the boot


def test_nothing_is_recovered_until_a_node_reaches_the_switch_and_a_ban_counts(lab: Lab) -> None:
    run(lab, "pcs property set stonith-action=off")
    create(lab, ipmi=f"{IPMI} pcmk_off_timeout=15s")
    wait_for_service(lab, VICTIM)
    lab.cut("worker1", "bmc3")
    lab.cut("worker2", "bmc3")
    lab.hang(VICTIM)
    failed = rf"was NOT able to off node worker3 .*: ipmi: status failed after {TIME} \(.+\)"
    wait_for(lab.nodes[0], "paceline why worker3", rf"worker1 {failed}\n  worker2 {failed}")
    assert re.search(f"worker2 {failed}", run(lab, "paceline why service"))
    assert runners(lab, "worker1", "worker2") == []
    lab.heal("worker2")
    wait_for_history(lab, rf"^worker2 was able to off node worker3 .*ipmi: off took {TIME}")
    assert lab.state.power(VICTIM) == "off"
    # Without failures on record, only the ban keeps the coordinator from trying first.
    run(lab, "pcs stonith history cleanup; pcs constraint location ipmi avoids worker1")
    history = run(lab, f"stonith_admin --reboot {VICTIM}; pcs stonith history")
    assert re.findall(r"(worker.*) node worker3", history) == ["worker2 was able to reboot"]
    assert lab.state.power(VICTIM) == "on"
