"""A member is reinstalled in a cluster that has a remote node."""

import pytest
from real_things import run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_password

pytestmark = [pytest.mark.lab, pytest.mark.long]

LOGIN = "-u hacluster -p paceline"
SETUP = (
    f"pcs host auth worker1 worker2 worker3 {LOGIN}",
    "pcs cluster setup shop worker1 worker2 totem token=5000 --start --wait=60",
    "pcs stonith create power fence_lab plug=worker3 pcmk_host_list=worker3",
    "pcs cluster node add-remote worker3 --wait=60",
    "pcs constraint location worker3 prefers worker1=100",
    "pcs resource create app ocf:heartbeat:Dummy --disabled && cibsecret set app state /run/app",
    "pcs cluster uidgid add uid=hacluster",
    "echo paceline >/root/password",
    "pcs cluster stop worker2",
)
REPLACE = "paceline cluster node replace worker2 --password-file /root/password"
WIPE = "systemctl stop paceline-api; rm -rf /var/lib/paceline/* /etc/corosync/{authkey,*.conf}"
DROP_KEY = "rm -f /var/lib/paceline/cluster/remote-authkey /etc/pacemaker/authkey"


def test_reinstalled_member_gets_its_keys_and_without_them_no_remote_node_is_fenced() -> None:
    with CheckedLab("replaced", nodes=3) as lab:
        lab.wait_for_node_services()
        set_password(lab)
        first, rebuilt = lab.node("worker1"), lab.node("worker2")
        for line in SETUP:
            run(first, line)
        run(rebuilt, f"{WIPE}; {DROP_KEY}; systemctl start paceline-api")
        lab.wait_for_node_services()
        assert "Dry run" in run(first, f"{REPLACE} --dry-run")
        assert not rebuilt.shell("test -e /etc/corosync/authkey").is_ok
        assert "worker2 has rejoined" in run(first, REPLACE)
        assert "nothing to replace" in run(first, REPLACE)
        assert run(rebuilt, "cibsecret get app state") == run(first, "cibsecret get app state")
        assert "uid=hacluster" in run(rebuilt, "pcs cluster uidgid")
        assert "FAIL" not in rebuilt.shell("paceline doctor").out

        run(rebuilt, DROP_KEY)
        wait_until(lambda: "is missing on worker2" in run(first, "pcs status"), lambda: status(lab))
        run(first, "pcs node standby worker1")
        settle(first)
        assert "RemoteOFFLINE: [ worker3 ]" in run(first, "pcs status")

        run(first, "pcs cluster sync")
        wait_until(lambda: "RemoteOnline" in run(first, "pcs status"), lambda: status(lab))
        assert "worker3" not in run(first, "pcs stonith history")
