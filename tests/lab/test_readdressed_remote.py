"""A remote node's name comes to stand for another machine, which has the same key."""

import pytest
from real_things import run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_password

pytestmark = [pytest.mark.lab, pytest.mark.long]

SETUP = (
    "pcs host auth worker1 worker2 -u hacluster -p paceline",
    "pcs cluster setup shop worker1 totem token=5000 --start --wait=60",
    "pcs stonith create power fence_lab plug=worker2 pcmk_host_list=worker2",
    "pcs cluster node add-remote worker2 --wait=60",
    "pcs resource create R ocf:lab:Service --disabled",
    "pcs constraint location R avoids worker1",
    "pcs resource enable R --wait=60",
)


def test_service_never_runs_on_both_machines() -> None:
    with CheckedLab("address", nodes=3) as lab:
        lab.wait_for_node_services()
        set_password(lab)
        member, old, new = lab.nodes

        def where() -> list[str]:
            return [e.name for e in (old, new) if e.shell("test -e /run/service/Service:R").is_ok]

        for line in SETUP:
            run(member, line)
        key = run(old, "base64 -w0 /etc/pacemaker/authkey").strip()
        run(new, f"umask 077; echo {key} | base64 -d >/etc/pacemaker/authkey")
        run(new, "systemctl start paceline-remote")
        run(member, "pcs resource update worker2 server=worker3")
        wait_until(lambda: "worker3" in where(), lambda: status(lab))
        assert where() == ["worker3"]

        run(member, "pcs resource unmanage R && pcs resource update worker2 server=worker2")
        settle(member)
        run(member, "pcs resource manage R")
        settle(member)
        assert "paceline release R worker2" in " ".join(run(member, "pcs status").split())
        assert where() == ["worker3"]
        run(new, "rm /run/service/Service:R")
        run(member, "paceline release R worker2 --yes")
        wait_until(lambda: where() == ["worker2"], lambda: status(lab))
        assert "worker2" not in run(member, "pcs stonith history")
