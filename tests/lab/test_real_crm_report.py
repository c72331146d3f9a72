"""crmsh's `report`, unchanged, on an installed node that never had Pacemaker's daemons."""

import sys
from pathlib import Path

import pytest
from real_things import need_programs
from tests.harness.labs import CheckedSystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.large]

STEPS = (
    "[ ! -d /usr/lib/pacemaker ] || mount -t tmpfs none /usr/lib/pacemaker",
    "rm -rf /var/lib/pacemaker /var/log/pacemaker; mkdir -p /var/log/crmsh",
    f"{Path(sys.executable).with_name('paceline')} install",
    "echo hacluster:secret | chpasswd && systemctl start paceline-api",
    "paceline host auth worker1 -u hacluster -p secret",
    "paceline cluster setup shop worker1 --start --wait=100",
    "paceline property set stonith-enabled=false",
    "paceline resource create till ocf:heartbeat:Dummy --wait=100",
)


def test_report_holds_the_configuration_and_the_log(tmp_path: Path) -> None:
    need_programs("/usr/sbin/crm")
    with CheckedSystemdNode(tmp_path, "worker1") as node:

        def run(line: str) -> str:
            done = node.run(f"exec </dev/null 2>&1; export HOME=/tmp; {line}")
            assert done.returncode == 0, f"{line}\n{done.stdout}"
            return done.stdout

        for line in STEPS:
            run(line)
        said = run("crm report -f 2020-01-01 -S -E /var/log/paceline/paceline.log /tmp/seen")
        assert "Traceback" not in said
        assert "ERROR" not in said
        run("tar -C /tmp -xf /tmp/seen.tar.*")
        # Not cib.txt: crmsh writes it only if its parallel job for cib.xml happens to be first.
        shown = run("CIB_file=/tmp/seen/worker1/cib.xml crm configure show")
        assert "primitive till Dummy" in shown
        assert "cluster_name: shop" in run("cat /tmp/seen/worker1/corosync.conf")
        assert "start till" in run("cat /tmp/seen/worker1/paceline.log")
