"""`adopt` takes a web site over from Debian 13's Pacemaker 3.0 and gives it back."""

import shutil
from pathlib import Path

import pytest
from debian_roots import get_root
from real_pacemaker import SETTLE, migrate, start_pacemaker, watching
from real_things import need_programs
from two_systemd_nodes import ADDRESS, run, two_nodes, wait_for

from paceline.lab.systemd_node import SystemdNode
from paceline.lab.upgrade.history import Release
from paceline.lab.upgrade.packages import make_package

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.extra, pytest.mark.timeout(3600)]

CHECKOUT = Path(__file__).resolve().parents[2]
PACKAGES = (
    "systemd-sysv", "dbus", "iproute2", "kmod", "iputils-ping", "curl", "apache2", "pacemaker",
    "pacemaker-cli-utils", "pcs", "fence-agents-dummy",
)  # fmt: skip
PREPARE = """set -e
hostname >/var/www/html/index.html
printf '[Service]\\nExecStart=/bin/sleep infinity\\n' >/etc/systemd/system/jobs.service
systemctl daemon-reload
echo hacluster:secret | chpasswd
systemctl enable --now pcsd"""
CONFIGURE = f"""set -e
pcs cluster cib new.xml
on_file="pcs -f new.xml"
$on_file resource create address ocf:heartbeat:IPaddr2 ip={ADDRESS} cidr_netmask=24
$on_file resource create site ocf:heartbeat:apache statusurl=http://127.0.0.1/server-status
$on_file resource create jobs systemd:jobs
$on_file resource group add web address site jobs
$on_file resource create role ocf:pacemaker:Stateful promotable
$on_file resource create peer ocf:pacemaker:ping host_list=worker1 clone
$on_file constraint location web prefers worker1=100
$on_file constraint location web rule score=-INFINITY 'defined pingd and pingd lt 1'
$on_file constraint colocation add Promoted role-clone with web
$on_file constraint ticket add here web loss-policy=stop
crm_ticket --ticket here --grant --force
pcs cluster cib-push new.xml --config"""
SECOND_RULE = """set -e
paceline constraint location newer rule constraint-id=two-rules score=50 '#uname eq worker2'
paceline constraint rule add two-rules score=10 '#uname eq worker1'"""
"""Syntax that the schema of Pacemaker 3.0 has dropped."""
PROCESSES = """set -e
ps -o pid=,lstart=,comm= -p "$(cat /run/apache2/apache2.pid)"
ps -o pid=,lstart=,comm= -p "$(systemctl show --value --property MainPID jobs)"
pgrep -a corosync"""
FETCH = f"curl -fsS -m 10 http://{ADDRESS}/"


def start_site(one: SystemdNode, two: SystemdNode) -> None:
    for node in (one, two):
        run(node, PREPARE)
    start_pacemaker(one, two)
    run(one, CONFIGURE)
    wait_for(two, FETCH, "worker1")
    wait_for(one, "crm_mon -1", "Promoted: [ worker1 ]")
    run(one, SETTLE)
    assert "Pacemaker 3.0." in run(one, "pacemakerd --version")
    assert 'validate-with="pacemaker-4.' in run(one, "cibadmin --query --no-children")


def work_under_paceline(node: SystemdNode) -> None:
    """Follow the rest of the guide, and change the configuration."""
    run(node, "paceline host auth worker1 worker2 -u hacluster -p secret")
    run(node, "paceline pcsd sync-certificates")
    run(node, "paceline resource create newer ocf:heartbeat:Dummy --wait")
    run(node, f"{SECOND_RULE}\n{SETTLE}")
    # The original pcs validates crm_mon's XML against the schema of Pacemaker 3.0.0.
    assert "True" in run(node, "/usr/sbin/pcs status query resource site is-state started")
    assert 'fencing-enabled="true"' in run(node, "crm_mon --output-as=xml")


def test_no_request_fails_and_no_process_restarts(tmp_path_factory: pytest.TempPathFactory) -> None:
    need_programs("/usr/bin/dpkg-deb")
    root = get_root("pacemaker", ("--variant=apt", f"--include={','.join(PACKAGES)}"))
    package = make_package(Release(folder=CHECKOUT), tmp_path_factory.mktemp("package"))
    with two_nodes(tmp_path_factory, root=root) as (one, two):
        start_site(one, two)
        before = run(one, PROCESSES)

        with watching(two, f"{FETCH} | grep -qx worker1") as answers:
            for node in (one, two):
                shutil.copy(package, f"/proc/{node.pid}/root/tmp/paceline.deb")
                run(node, "apt-get install -qq -y --no-install-recommends ./paceline.deb")
            checked = run(one, "paceline adopt")
            assert checked.count("both decide the same") == 3
            assert "Promoted: [ worker1 ]" in migrate(one, two, "Paceline")
            assert run(one, PROCESSES) == before
            work_under_paceline(one)
            status = migrate(one, two, "Pacemaker")
            assert "Promoted: [ worker1 ]" in status
            assert "newer\t(ocf:heartbeat:Dummy):\t Started worker2" in status

        assert set(answers) == {"ok"}
        assert run(one, PROCESSES) == before
        run(one, "pcs node standby worker1")
        wait_for(two, FETCH, "worker2")
        wait_for(two, "crm_resource --resource jobs --locate", "running on: worker2")
        run(two, f"{SETTLE} && systemctl is-active jobs")
