"""`paceline init` with each other fencing method, up to the real reboot of a node.

The fence agents, ssh, libvirtd and the quorum device are real. worker3 runs them, or the stand-ins
for a Redfish BMC, vCenter and Proxmox VE, which switch the lab's power.
"""

import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest
from real_things import need_programs, run, status
from tests import fence_stand_ins
from tests.fence_stand_ins import PASSWORD, USER, certificate_command
from tests.harness.labs import CheckedLab
from tests.harness.waiting import WAIT_SECONDS_MAX, wait_until

from paceline.lab.lab import Lab, Member
from paceline.lab.ssh import allow_ssh

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]

UUIDS = {f"worker{n}": f"564d000{n}-1122-3344-5566-778899aabbcc" for n in (1, 2)}
SWAPPED = {f"worker{n}": f"0{n}004d56-2211-4433-5566-778899aabbcc" for n in (1, 2)}
OTHER_UUID = "564dffff-1122-3344-5566-778899aabbcc"
"""Of a machine that is no node, but has the name of one."""
LIBVIRTD = """\
set -e
mkdir -p /etc/libvirt/hooks /var/log/libvirt
printf '%s\\n' 'user = "root"' 'group = "root"' 'security_driver = "none"' 'namespaces = []' \\
    'cgroup_controllers = []' 'stdio_handler = "file"' >/etc/libvirt/qemu.conf
printf 'auth_unix_%s = "none"\\n' ro rw >/etc/libvirt/libvirtd.conf
getent passwd libvirt-qemu || useradd --system --user-group libvirt-qemu
cat >/etc/libvirt/hooks/qemu <<'END'
#!/bin/sh
case $1 in vm-a) node=worker1 ;; vm-b) node=worker2 ;; *) exit 0 ;; esac
case $2 in started) action=on ;; stopped) action=off ;; *) exit 0 ;; esac
/usr/sbin/fence_lab --action $action --plug $node
END
chmod +x /etc/libvirt/hooks/qemu
libvirtd --daemon
"""
"""Start libvirtd. Its guests have no operating system: a hook switches a node with each."""
DOMAIN = """\
<domain type="qemu">
  <name>{name}</name><uuid>{uuid}</uuid><memory unit="MiB">16</memory>
  <os><type arch="x86_64">hvm</type></os>
</domain>
"""
HISTORY = "pcs stonith history"
WEB_LOGIN = f"--fence-address worker3:8443 --fence-user {USER} --fence-password-file /root/fence"


@pytest.fixture
def hosts() -> Iterator[Lab]:
    need_programs("/usr/sbin/fence_pve", "/usr/sbin/sshd", "/usr/bin/corosync-qnetd")
    with CheckedLab("ways", nodes=3, watchdogs=True) as lab:
        allow_ssh(lab.nodes[0], lab.nodes[1:])
        lab.nodes[0].write_text("/root/fence", PASSWORD)
        lab.nodes[0].write_text("/root/bad", "wrong")
        yield lab


def init(lab: Lab, options: str, *, status: int = 0) -> str:
    line = f"paceline init worker1 worker2 {options}"
    done = lab.nodes[0].shell(line, timeout_s=2 * WAIT_SECONDS_MAX)
    assert done.code == status, done.out + done.err
    return done.out + done.err


def give_smbios(node: Member, vendor: str, uuid: str) -> None:
    run(
        node,
        f"""set -e; mkdir /run/class; cp -a /sys/class/net /run/class; mkdir -p /run/class/dmi/id
        echo '{vendor}' >/run/class/dmi/id/sys_vendor; echo {uuid} >/run/class/dmi/id/product_uuid
        mount --bind /run/class /sys/class""",
    )


def check_fencing_works(lab: CheckedLab, options: str) -> None:
    with lab.booting_at_once():
        said = init(lab, f"{options} --test-fencing")
    assert said.count("(confirmed by UUID)") == 2, said
    assert [entry.plug for entry in lab.ledger() if entry.verb == "off"] == ["worker2"]
    assert "w0rd" not in said + run(lab.nodes[0], "pcs cluster cib")


@pytest.mark.parametrize(
    ("vendor", "seen", "method", "swapped"),
    [
        ("VMware, Inc.", SWAPPED, "", "worker1=vm b,worker2=vm a"),
        ("QEMU", UUIDS, "--fencing proxmox", "worker1=102,worker2=101"),
        ("HPE", UUIDS, "--fencing redfish", "worker1=2,worker2=1"),
    ],
    ids=["vmware", "proxmox", "redfish"],
)
@pytest.mark.expects("node loss")
def test_machines_are_found_by_uuid(hosts: Lab, vendor, seen, method, swapped) -> None:
    *nodes, host = hosts.nodes
    for node in nodes:
        give_smbios(node, vendor, seen[node.name])
    host.write_text("/root/devices.py", Path(fence_stand_ins.__file__).read_text())
    run(host, shlex.join(certificate_command("/root/device.pem")))
    machines = [f"worker1={OTHER_UUID}"]
    machines += [
        f"vm {letter}={UUIDS[node]}={node}" for letter, node in zip("ab", UUIDS, strict=True)
    ]
    with host.start(
        ["/usr/bin/python3", "/root/devices.py", "8443", "/root/device.pem", *machines]
    ):
        wait_until(lambda: ":8443" in run(host, "ss -ltn"), lambda: "the stand-in does not listen")
        options = f"{method} {WEB_LOGIN}"
        assert "--fence-insecure" in init(hosts, options, status=1)
        options += " --fence-insecure"
        wrong = init(hosts, f"{options} --fence-plug '{swapped}'", status=1)
        assert "controls worker2, not worker1" in wrong
        check_fencing_works(hosts, options)


@pytest.mark.expects("node loss")
def test_libvirt_domains_are_found_by_uuid(hosts: Lab) -> None:
    need_programs("/usr/sbin/libvirtd", "/usr/bin/virsh", "/usr/bin/qemu-system-x86_64")
    *nodes, host = hosts.nodes
    for node in nodes:
        give_smbios(node, "QEMU", UUIDS[node.name])
    host.run(["chpasswd"], text=f"root:{PASSWORD}\n").check()
    options = "--fence-address worker3 --fence-password-file /root/"
    assert "the ssh login failed" in init(hosts, f"{options}bad", status=1)
    assert "Check that libvirtd is running" in init(hosts, f"{options}fence", status=1)
    run(host, LIBVIRTD)
    guests = {"worker1": OTHER_UUID, "vm-a": UUIDS["worker1"], "vm-b": UUIDS["worker2"]}
    for name, uuid in guests.items():
        host.write_text("/root/domain.xml", DOMAIN.format(name=name, uuid=uuid))
        run(host, f"virsh define /root/domain.xml && virsh start {name}")
    check_fencing_works(hosts, f"{options}fence")
    # A domain gets a new id with each start.
    assert run(host, "virsh domid worker1; virsh domid vm-a; virsh domid vm-b").split() == [*"124"]


def test_setup_that_was_killed_halfway_is_repeated(hosts: Lab) -> None:
    first, second, _ = hosts.nodes
    assert "--fencing" in init(hosts, "", status=1)
    run(first, "pcs cluster setup half worker1 worker2")
    run(second, "rm /etc/corosync/corosync.conf")
    assert "what an interrupted setup has left" in init(hosts, "--fencing none")
    assert "Online: [ worker1 worker2 ]" in run(second, "pcs status")


@pytest.mark.expects("node loss")
def test_watchdogs_with_a_quorum_device_pass_the_fencing_test(hosts: Lab) -> None:
    first = hosts.nodes[0]
    options = "--fencing watchdog --qdevice worker3"
    hosts.cut("worker2", "worker3", device="ens33")
    assert "worker2 cannot connect to worker3 on port 5403/tcp" in init(hosts, options, status=1)
    hosts.heal()
    assert "stonith-watchdog-timeout=23s" in init(hosts, options)
    assert "+ " not in init(hosts, options)
    words = shlex.split(f"paceline init worker1 worker2 {options} --test-fencing")
    with first.start(words) as testing:
        wait_until(hosts.watchdog_resets, lambda: status(hosts))
        wait_until(lambda: "reboot node worker2" in run(first, HISTORY), lambda: status(hosts))
        hosts.boot("worker2")
        assert "fencing works" in testing.communicate("", timeout_s=WAIT_SECONDS_MAX).check().out
    assert hosts.watchdog_resets() == ["worker2"]
