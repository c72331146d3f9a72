"""`paceline service add nfs` on a shared disk and on DRBD, with a client that holds a lock.

The other machine is also the client. The lab's machines run no generators and enable no services,
so the test does both for NFS, as installing it does.
"""

from collections.abc import Iterator

import pytest
from on_machines import boots, cluster_of_machines, done, wait_for

from paceline.lab.lab import Lab

pytestmark = [pytest.mark.machines, pytest.mark.long]

ADDRESS = "192.168.222.30"
ADD = (
    f"paceline service add nfs --address {ADDRESS}/24 --format ext4 --take-over "
    "--export-options rw,sync,no_root_squash"
)
PREPARE = """set -e
printf '[nfsd]\\ngrace-time=300\\nlease-time=15\\n' >>/etc/nfs.conf
/lib/systemd/system-generators/rpc-pipefs-generator /etc/systemd/system /tmp /tmp
systemctl daemon-reload
systemctl enable --now rpcbind.socket rpcbind nfs-server
sync"""
"""The grace period begins before the address is up, which takes long on a busy host. It ends as
soon as the client has reclaimed its lock."""
CLIENT = """cat >/root/client.py <<END
import fcntl, os, time
file = os.open("/mnt/lines", os.O_WRONLY | os.O_CREAT | os.O_SYNC)
fcntl.lockf(file, fcntl.LOCK_EX)
os.write(file, b"before\\n")
print("locked", flush=True)
while not os.path.exists("/root/go-on"):
    time.sleep(1)
os.write(file, b"after\\n")  # Fails with EIO if the lock was lost.
print("written", flush=True)
time.sleep(1000)
END
systemd-run --unit client -p StandardOutput=file:/root/client.log python3 /root/client.py"""
TRY_LOCK = "python3 -c 'import fcntl, sys; fcntl.lockf(open(sys.argv[1], \"a\"), 6)'"
DRBD = """set -e
echo 'global { usage-count no; }' >/etc/drbd.d/global_common.conf
cat >/etc/drbd.d/data.res <<END
resource data {
    device /dev/drbd0; disk /dev/vdc; meta-disk internal; net { ping-timeout 50; }
    disk { fencing resource-and-stonith; }
    handlers {
        fence-peer /usr/lib/drbd/crm-fence-peer.sh;
        after-resync-target /usr/lib/drbd/crm-unfence-peer.sh;
    }
    on worker1 { address 172.16.1.31:7789; }
    on worker2 { address 172.16.1.32:7789; }
}
END
drbdadm create-md data
drbdadm up data
sync"""
SHOW = "paceline service show nfs"


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with cluster_of_machines() as made:
        made.shell_everywhere(PREPARE)
        done(made.nodes[0], "pcs resource defaults update resource-stickiness=100")
        yield made


def cut_power_under_a_lock(lab: Lab) -> None:
    """Lock a file from the node that does not serve it, and cut the power of the other one."""
    one, two = lab.nodes
    wait_for(one, SHOW, "it can fail over")  # On a busy host, DRBD may have to resynchronize.
    shown = wait_for(one, f"paceline status wait; {SHOW}", "running on worker")
    holder, other = (one, two) if "running on worker1" in shown else (two, one)
    before = boots(lab, holder.name), boots(lab, other.name)
    done(other, f"rm -f /root/go-on /root/client.log; mount -t nfs4 {ADDRESS}:/ /mnt\n{CLIENT}")
    wait_for(other, "cat /root/client.log", "locked")

    lab.crash(holder.name)
    wait_for(other, SHOW, f"running on {other.name}")
    done(other, "touch /root/go-on")
    said = wait_for(other, "cat /root/client.log", "written|Error")
    assert "written" in said, said + other.shell("dmesg -T | grep NFS; paceline history").out
    assert "BlockingIOError" in other.shell(f"{TRY_LOCK} /srv/nfs/export/lines").err
    lines = done(other, "systemctl stop client; umount /mnt; cat /srv/nfs/export/lines")
    assert lines == "before\nafter\n"
    wait_for(other, SHOW, f"answers from {holder.name}")
    assert "Failed Resource" not in done(other, "paceline status wait; crm_mon -1")
    assert (boots(lab, holder.name) - 1, boots(lab, other.name)) == before


def test_lock_on_a_shared_disk_survives_a_power_cut(lab: Lab) -> None:
    print(done(lab.nodes[0], f"{ADD} --device /dev/vdb 2>&1"))
    cut_power_under_a_lock(lab)
    done(lab.nodes[0], "paceline service remove nfs")


def test_lock_on_drbd_survives_a_power_cut(lab: Lab) -> None:
    one = lab.nodes[0]
    lab.shell_everywhere(DRBD)
    done(one, "drbdadm wait-connect data; drbdadm new-current-uuid --clear-bitmap data/0")
    print(done(one, f"{ADD} --drbd data 2>&1"))
    cut_power_under_a_lock(lab)
