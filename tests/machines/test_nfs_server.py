"""`paceline service add nfs` on a shared disk and on DRBD, with a client that holds a lock.

The second machine is also the client. The lab's machines run no generators and enable no services,
so the test does both for NFS, as installing it does. Standby fixes where the service starts.
"""

import pytest
from on_machines import boots, cluster_of_machines, done, wait_for

pytestmark = [pytest.mark.machines, pytest.mark.long]

ADDRESS = "192.168.222.30"
ADD = (
    f"paceline service add nfs --address {ADDRESS}/24 --format ext4 --take-over "
    "--export-options rw,sync,no_root_squash"
)
PREPARE = """set -e
printf '[nfsd]\\ngrace-time=45\\nlease-time=15\\n' >>/etc/nfs.conf
/lib/systemd/system-generators/rpc-pipefs-generator /etc/systemd/system /tmp /tmp
systemctl daemon-reload
systemctl enable --now rpcbind.socket rpcbind nfs-server
sync"""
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
    on worker1 { address 172.16.1.31:7789; }
    on worker2 { address 172.16.1.32:7789; }
}
END
drbdadm create-md data
drbdadm up data"""
SHOW = "paceline service show nfs"


def test_client_keeps_its_lock_through_a_power_cut_and_drbd_moves_too() -> None:
    with cluster_of_machines() as lab:
        one, two = lab.nodes
        lab.shell_everywhere(PREPARE)
        done(one, "pcs resource defaults update resource-stickiness=100; pcs node standby worker2")
        print(done(one, f"{ADD} --device /dev/vdb 2>&1"))
        done(one, "pcs node unstandby worker2")
        done(two, f"mount -t nfs4 {ADDRESS}:/ /mnt\n{CLIENT}")
        wait_for(two, "cat /root/client.log", "locked")

        lab.crash(one.name)
        wait_for(two, SHOW, "running on worker2")
        done(two, "touch /root/go-on")
        assert "written" in wait_for(two, "cat /root/client.log", "written|Error")
        assert "BlockingIOError" in two.shell(f"{TRY_LOCK} /srv/nfs/export/lines").err
        lines = done(two, "systemctl stop client; umount /mnt; cat /srv/nfs/export/lines")
        assert lines == "before\nafter\n"
        print(wait_for(two, f"{SHOW}; paceline history", "answers from worker1"))
        assert "Failed Resource" not in done(two, "crm_mon -1")
        done(two, "paceline service remove nfs")

        lab.shell_everywhere(DRBD)
        done(one, "drbdadm wait-connect data; drbdadm new-current-uuid --clear-bitmap data/0")
        print(done(one, f"{ADD} --drbd data 2>&1"))
        holder, other = (one, two) if "running on worker1" in done(one, SHOW) else (two, one)
        done(other, f"mount -t nfs4 {ADDRESS}:/ /mnt; echo before >/mnt/lines; sync")
        done(one, f"pcs node standby {holder.name}")
        wait_for(other, SHOW, f"running on {other.name}")
        assert done(other, "echo after >>/mnt/lines; cat /mnt/lines; umount /mnt") == lines
        assert "Failed Resource" not in done(two, "crm_mon -1")
        assert (boots(lab, one.name), boots(lab, two.name)) == (2, 1)
