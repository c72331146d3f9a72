"""Ansible makes a cluster of two machines with a real systemd, and others' programs look at it.

The tests are one story, in their order.
"""

import json
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from ansible_runs import ANSIBLE, play, way_in
from real_things import PCS_CODE, need_programs
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until

from paceline.lab.systemd_node import SystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.in_order]

PLAYBOOKS = Path(__file__).with_name("playbooks")
INSTALL = f"""
set -e
cp -a /lib/systemd/system /run/units
rm -f /run/units/pacemaker.service /run/units/pcsd*
mount --bind /run/units /lib/systemd/system
rm -rf /etc/init.d/* /usr/sbin/pcs /usr/sbin/pcsd /etc/corosync/qnetd/nssdb
rm -rf /var/lib/pacemaker /var/lib/pcsd /var/log/pacemaker /etc/pacemaker
{Path(sys.executable).with_name("paceline")} install --pacemaker-unit
echo hacluster:secret | chpasswd
"""
"""In a node's own view of the files: as if Pacemaker and pcs had never been there."""


@dataclass(frozen=True, slots=True)
class Site:
    """The two nodes, and the folder of the machine that runs Ansible."""

    nodes: tuple[SystemdNode, SystemdNode]
    folder: Path

    def play(self, name: str) -> list[int]:
        """Run a playbook; return how many tasks changed something, node by node."""
        return play(self.folder, PLAYBOOKS / name)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """Two machines with Paceline installed; the second is an arbiter too."""
    need_programs(ANSIBLE, "/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    folder = tmp_path_factory.mktemp("ansible")
    with (
        CheckedSystemdNode(tmp_path_factory.mktemp("one"), "worker1") as one,
        CheckedSystemdNode(tmp_path_factory.mktemp("two"), "worker2") as two,
    ):
        one.connect(two)
        for node in (one, two):
            run(node, INSTALL)
        run(two, "pcs qdevice setup model net --start")
        hosts = {node.name: way_in(node, folder) for node in (one, two)}
        (folder / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
        yield Site((one, two), folder)


@pytest.fixture
def node(site: Site) -> SystemdNode:
    return site.nodes[0]


def run(node: SystemdNode, line: str) -> str:
    done = node.run(line)
    assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"
    return done.stdout


def wait_for(node: SystemdNode, line: str, words: str) -> None:
    wait_until(lambda: words in node.run(line).stdout, lambda: node.run(f"{line} 2>&1").stdout)


def test_calls_of_the_role_make_a_cluster_with_a_quorum_device(site: Site) -> None:
    assert all(site.play("set_up.yml"))
    for node in site.nodes:
        wait_for(node, "pcs quorum status", "Total votes:      3")
        wait_for(node, "crm_resource --locate -r web", "worker1")
        assert "stonith-watchdog-timeout=0" in run(node, "pcs property config")
        assert run(node, "ls /var/lib/pacemaker/cib") == ""


def test_export_finds_what_was_set_up(site: Site) -> None:
    assert site.play("export.yml") == [0]


def test_second_run_changes_nothing(site: Site, node: SystemdNode) -> None:
    look = "cibadmin -Q -o configuration; systemctl show -p MainPID paceline corosync"
    before = run(node, look)
    assert site.play("set_up.yml") == [0, 0]
    assert run(node, look) == before


def test_pcs_s_own_library_reads_the_answers_of_the_socket(node: SystemdNode) -> None:
    need_programs(PCS_CODE)
    read = (
        "import json, sys; from pcs.common.async_tasks.dto import TaskResultDto; "
        "from pcs.common.interface.dto import from_dict; "
        "done = from_dict(TaskResultDto, json.load(sys.stdin)); "
        "print(done.result, len(done.reports))"
    )
    post = "curl -s --unix-socket /var/run/pcsd.socket http://localhost/api/v2/task/run"
    for cluster, said in (("shop", "True 0"), ("other", "False 0"), ("", "None 1")):
        task = {
            "command_name": "quorum.device_net_certificate_check_local",
            "params": {"qnetd_host": "worker2", "cluster_name": cluster},
        }
        assert (
            run(node, f"{post} -d '{json.dumps(task)}' | /usr/bin/python3 -c '{read}'").strip()
            == said
        )


def test_exporter_has_pacemakers_metrics_with_its_defaults(node: SystemdNode) -> None:
    need_programs("/usr/bin/ha_cluster_exporter")
    run(node, "pcs node attribute worker1 rack=1; systemctl start ha_cluster_exporter")
    fetch = "curl -s http://127.0.0.1:9664/metrics"
    wait_for(node, fetch, 'ha_cluster_scrape_success{collector="pacemaker"} 1')
    metrics = run(node, fetch)
    assert set(re.findall(r"^ha_cluster_pacemaker_(\w+)", metrics, re.MULTILINE)) >= {
        "config_last_change", "fail_count", "location_constraints", "migration_threshold",
        "node_attributes", "nodes", "resources", "stonith_enabled",
    }  # fmt: skip
    assert 'node="worker1",resource="web",role="started",status="active"} 1' in metrics
    assert "ha_cluster_corosync_quorate 1" in metrics


def test_module_of_community_general_stops_and_starts(site: Site) -> None:
    assert site.play("modules.yml") == [1]


def test_both_names_of_the_service_go_together(node: SystemdNode) -> None:
    both = "systemctl is-active paceline pacemaker | xargs echo :"
    for name in ("pacemaker", "paceline"):
        run(node, f"systemctl disable --now {name}")
        assert node.run("systemctl is-active paceline").stdout == "inactive\n", "a stop waits"
        wait_for(node, both, ": inactive inactive")
        assert node.run("systemctl is-enabled paceline pacemaker").stdout == "disabled\n" * 2
        run(node, f"systemctl enable --now {name}")
        wait_for(node, both, ": active active")
        assert run(node, "systemctl is-enabled paceline pacemaker") == "enabled\n" * 2


@pytest.mark.parametrize(
    ("words", "is_restarted"),
    [
        ("reload pacemaker", False),
        ("kill -s KILL pacemaker", False),
        ("restart pacemaker", True),
        ("restart paceline", True),
        ("kill -s KILL --kill-who=main paceline", True),
    ],
)
@pytest.mark.expects("paceline")
def test_both_names_run_again_after(node: SystemdNode, words: str, is_restarted: bool) -> None:
    show = "systemctl show -p InvocationID paceline"
    before = run(node, show)
    run(node, f"systemctl reset-failed && systemctl {words}")
    if is_restarted:
        wait_until(lambda: run(node, show) != before, lambda: "it is the same daemon")
    wait_for(node, "systemctl is-active paceline pacemaker | xargs echo :", ": active active")
    assert (run(node, show) != before) is is_restarted


def test_what_is_disabled_on_the_stopped_nodes_never_starts(site: Site, node: SystemdNode) -> None:
    run(node, "pcs cluster start --all --wait && pcs cluster stop --all")
    for each in site.nodes:
        run(each, "pcs -f /var/lib/pacemaker/cib/cib.xml resource disable web")
        run(each, "systemctl start corosync")
    # Alone, with the quorum device's vote, a node would refuse the edit and start `web`.
    wait_for(node, "corosync-quorumtool -l", "worker2")
    run(node, "pcs cluster start --all --wait")
    wait_for(node, "crm_resource --locate -r db", "worker")
    history = run(node, "crm_resource --wait && cibadmin -Q -o status")
    assert "db_start_0" in history
    assert not re.search("web_(start|stop)_0", history)
