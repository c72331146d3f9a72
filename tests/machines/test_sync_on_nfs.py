"""`service sync` tells a shared NFS folder from one that only one node uses.

worker1 serves the clients, and exports its document root to worker2. It also exports a folder in
which worker2 alone keeps its copy of another synced path.
"""

import pytest
from on_machines import cluster_of_machines, done, wait_for

pytestmark = [pytest.mark.machines, pytest.mark.long]

ROOT, SYNC = "/var/www/html", "paceline service sync web --yes 2>&1"
PAGE, OWN = f"{ROOT}/index.html", "/var/www/own"
EXPORT = f"""printf '[nfsd]\\ngrace-time=10\\nlease-time=10\\n' >>/etc/nfs.conf
/lib/systemd/system-generators/rpc-pipefs-generator /etc/systemd/system /tmp /tmp
systemctl daemon-reload
mkdir -p {ROOT} {OWN}
mkfs.ext4 -q /dev/vdc; mount /dev/vdc /mnt; mkdir /mnt/site /mnt/own
mount --bind /mnt/site {ROOT}
echo usual >{PAGE}
systemctl start rpcbind.socket rpcbind nfs-server
exportfs -o rw,sync,no_root_squash,fsid=0 '*:/mnt'"""
MOUNT = f"""mkdir -p {ROOT} {OWN}
mount -t nfs4 worker1:/site {ROOT}
mount -t nfs4 worker1:/own {OWN}"""


def test_returning_node_writes_its_own_export_and_not_the_shared_one() -> None:
    with cluster_of_machines(has_ipmi=False) as lab:
        one, two = lab.nodes
        done(one, EXPORT)
        done(two, MOUNT)
        done(one, "pcs property set stonith-enabled=false --force")
        done(one, "paceline service add web --server nginx --address 192.168.222.30/24 --take-over")
        print(done(one, f"paceline service files add web {OWN}; echo 1 >{OWN}/file; {SYNC}"))
        assert done(two, f"cat {OWN}/file") == "1\n"

        done(two, "pcs cluster stop --force")
        print(
            done(
                one, f"echo maintenance >{PAGE}; echo 2 >{OWN}/file; ! {SYNC} && echo usual >{PAGE}"
            )
        )
        done(two, "pcs cluster start")
        wait_for(two, f"cat {OWN}/file", "^2$")
        shown = wait_for(two, "paceline service files show web", "^worker2: [0-9]+ files$")
        assert shown.count("shared, so never written") == shown.count(f"written: {ROOT}") == 2, (
            shown
        )
        assert done(one, f"cat {PAGE}") == "usual\n"
        assert done(one, f"ls -A {ROOT}") == "index.html\n"
        done(two, f"umount --lazy {ROOT} {OWN}")
